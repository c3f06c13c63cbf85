/* SPDX-License-Identifier: MIT */
/* What the table of options has for people, and what is in force. */
#include "options/show.h"

#include <argtable2.h>
#include <stdio.h>
#include <string.h>

#include "options/inner.h"

/* The line of help that the option has in the subcommand WORD. */
static void
show_line(enum options_id id, const char *word)
{
	const struct options_row *row = &options_table[id];
	char help[80];
	struct arg_hdr end = { .flag = ARG_TERMINATOR };
	struct arg_hdr hdr = { .shortopts = row->letters,
		.longopts = row->words,
		.datatype = row->value,
		.glossary = options_table_help(id, word, help, sizeof(help)),
		.flag = row->value != NULL ? ARG_HASVALUE : 0 };
	void *table[] = { &hdr, &end };

	arg_print_glossary(stdout, table,
	    row->letters ? "  %-27s %s\n" : "      %-23s %s\n");
}

void
options_show_list(const enum options_id *ids, const struct options_form *form)
{
	for (; *ids != OPTIONS_ROWS; ids++)
		show_line(*ids, form->name);
}

/* Whether the help of FORM shows option ID, and in GROUP. */
static bool
is_in(const struct options_form *form, enum options_id id,
    enum options_group group)
{
	return options_table[id].help != NULL &&
	       options_table_has(form->options, id) &&
	       options_table_group(id, form->name) == group;
}

static bool
has_group(const struct options_form *form, enum options_group group)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		if (is_in(form, id, group))
			return true;
	return false;
}

void
options_show_beyond(
    const struct options_form *form, const struct options_form *other)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		enum options_group group = options_table_group(id, form->name);

		if (is_in(form, id, group) && !has_group(other, group))
			show_line(id, form->name);
	}
}

static void
show_groups(const struct options_form *form, enum options_group first,
    enum options_group end)
{
	for (enum options_group g = first; g < end; g++) {
		if (has_group(form, g))
			printf("\n%s:\n", options_titles[g]);
		for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
			if (is_in(form, id, g))
				show_line(id, form->name);
	}
}

void
options_show_own(const struct options_form *form)
{
	show_groups(form, OPTIONS_GETTING, OPTIONS_CONNECTION);
}

void
options_show_common(const struct options_form *form)
{
	show_groups(form, OPTIONS_CONNECTION, OPTIONS_GROUPS);
}

/* The first subcommand in which option ID means what it does in FORM. */
static const struct options_form *
first_alike(const struct options_form *forms, const struct options_form *form,
    enum options_id id)
{
	const struct options_form *c = forms;
	char own[80], other[80];

	options_table_help(id, form->name, own, sizeof(own));
	while (!options_table_has(c->options, id) || strcmp(own,
	    options_table_help(id, c->name, other, sizeof(other))) != 0)
		c = options_form_next(c);
	return c;
}

void
options_show_meanings(const struct options_form *forms, enum options_id id)
{
	for (const struct options_form *first = forms; first != NULL;
	     first = options_form_next(first)) {
		int count = 0;

		for (const struct options_form *c = first; c != NULL;
		     c = options_form_next(c))
			if (options_table_has(c->options, id) &&
			    first_alike(forms, c, id) == first)
				printf("%s%s", count++ > 0 ? "|" : "In ",
				    c->name);
		if (count == 0)
			continue;
		puts(":");
		show_line(id, first->name);
	}
}

/* What the option is in the subcommand WORD. */
static void
show_option(enum options_id id, const char *word)
{
	const struct options_row *row = &options_table[id];
	const char *choice, *lead = "option\t", *p;
	char help[80];

	for (p = row->letters; p != NULL && *p != '\0'; p++, lead = ",")
		printf("%s-%c", lead, *p);
	for (struct span w = {}; options_table_next(row->words, &w); lead = ",")
		printf("%s--%.*s", lead, SPAN_ARGS(w));
	printf("\t%s\t%s\t%s", options_titles[options_table_group(id, word)],
	    word, options_table_help(id, word, help, sizeof(help)));
	if (row->value != NULL)
		printf("\t%s\t%s\t", row->value, options_value_noun(id));
	for (size_t n = 0; (choice = options_table_choice(id, n)) != NULL; n++)
		printf("%s%s", n > 0 ? " " : "", choice);
	putchar('\n');
}

void
options_show_table(const struct options_form *forms)
{
	const struct options_form *c;

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		for (c = forms; c != NULL; c = options_form_next(c)) {
			if (options_table[id].help != NULL &&
			    options_table_has(c->options, id))
				show_option(id, c->name);
		}
	}
	for (c = forms; c != NULL; c = options_form_next(c)) {
		printf("command\t%s\t%d\t%.*s\n", c->name,
		    c->most == SIZE_MAX ? -1 : (int)c->most,
		    (int)strcspn(c->help.brief, ".,\n"), c->help.brief);
	}
}

/* The password follows the option that reads one. */
#define PASSWORD_AFTER OPTION_PASSWORD_FILE

static void
say_place(struct options_setting *s, const struct options *o,
    const struct options_value *v)
{
	if (v == &o->values[OPTION_URL] && o->url_in_environment)
		snprintf(s->from, sizeof(s->from), "environment NETFLOCK_URL");
	else if (v->file != NULL)
		snprintf(
		    s->from, sizeof(s->from), "%.250s:%u", v->file, v->line);
	else
		snprintf(s->from, sizeof(s->from), "%s",
		    v->count > 0 ? "command line" : "default");
}

/* The URL that has the parameter for option ID. */
static const struct options_value *
url_of(const struct options *o, enum options_id id)
{
	const struct options_value *url = o->values[id].inherited;

	return url != NULL ? url : &o->values[OPTION_URL];
}

static void
show_password(const struct options *o,
    struct options_setting *s)
{
	const struct url_login *login = &o->servers->login;
	bool none = login->password == NULL && login->file == NULL;

	snprintf(s->key, sizeof(s->key), "password");
	snprintf(s->value, sizeof(s->value), "%s", none ? "none" : "***");
	if (none)
		snprintf(s->from, sizeof(s->from), "default");
	else if (login->file != NULL)
		snprintf(s->from, sizeof(s->from), "%.250s", login->file->path);
	else if (login->password == options_variable("REDISCLI_AUTH"))
		snprintf(s->from, sizeof(s->from), "environment REDISCLI_AUTH");
	else
		say_place(s, o, url_of(o, OPTION_PASSWORD_FILE));
}

static void
show_row(const struct options *o, enum options_id id, struct options_setting *s)
{
	const struct options_value *v = &o->values[id];
	/* Another option says what this one would. */
	bool displaced = v->count == 0 && (options_table[id].family &
					      options_given_families(o)) != 0;
	const char *text = v->from_url != NULL ? v->from_url
			   : displaced	       ? NULL
					       : v->text;

	/* The long name without its dashes. */
	snprintf(s->key, sizeof(s->key), "%s", options_table_name(id) + 2);
	say_place(s, o, v->from_url != NULL ? url_of(o, id) : v);
	options_ignored_note(o, id, s->note, sizeof(s->note));
	if (id == OPTION_URL && o->url != NULL)
		options_urls_mask(s->value, sizeof(s->value), o->url,
		    !url_has_secret(&o->servers->login));
	else if (text != NULL && options_table[id].kind == OPTIONS_KIND_URL)
		options_urls_mask(s->value, sizeof(s->value), text, true);
	else if (text != NULL)
		snprintf(s->value, sizeof(s->value), "%s", text);
	else
		snprintf(s->value, sizeof(s->value), "%s",
		    options_table[id].value != NULL ? "none" : "no");
}

bool
options_setting(const struct options *o, size_t n, struct options_setting *s)
{
	s->note[0] = '\0';
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if (!options_table_in_file(id))
			continue;
		if (n-- == 0) {
			show_row(o, id, s);
			return true;
		}
		if (id == PASSWORD_AFTER && n-- == 0) {
			show_password(o, s);
			return true;
		}
	}
	return false;
}
