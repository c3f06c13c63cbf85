/* SPDX-License-Identifier: MIT */
/* Looking up a form in the table of forms. */
#include "options/form.h"

#include <string.h>

#include "options/inner.h"

static const struct options_form *
find(const struct options_form *forms, enum options_choice chosen_by,
    const char *name)
{
	for (const struct options_form *form = forms; form->name; form++)
		if (form->chosen_by == chosen_by &&
		    (name == NULL || strcmp(form->name, name) == 0))
			return form;
	return NULL;
}

const struct options_form *
options_form_of_program(const struct options_form *forms, const char *program)
{
	const char *slash = strrchr(program, '/');
	const struct options_form *form =
	    find(forms, OPTIONS_BY_PROGRAM, slash ? slash + 1 : program);

	return form != NULL ? form : forms;
}

const struct options_form *
options_form_of_word(const struct options_form *forms, const char *word)
{
	return find(forms, OPTIONS_BY_WORD, word);
}

const struct options_form *
options_form_of_topic(const struct options_form *forms, const char *word)
{
	enum options_id id = options_table_word(span_of(word));
	const struct options_form *form = options_form_of_word(forms, word);

	if (form != NULL || id == OPTIONS_ROWS)
		return form;
	return options_form_of_option(forms, id);
}

const struct options_form *
options_form_of_option(const struct options_form *forms, enum options_id id)
{
	const struct options_form *form;

	for (form = forms; form->name != NULL; form++)
		if (form->chosen_by == OPTIONS_BY_OPTION &&
		    options_table_has(form->selectors, id))
			return form;
	form = forms;
	while (form != NULL && !options_table_has(form->options, id))
		form = options_form_next(form);
	return form;
}

const struct options_form *
options_form_next(const struct options_form *form)
{
	return find(form + 1, OPTIONS_BY_WORD, NULL);
}

const struct options_form *
options_form_of_number(const struct options_form *forms)
{
	return find(forms, OPTIONS_BY_NUMBER, NULL);
}

const enum options_id *
options_form_settings(const struct options_form *form)
{
	return form->settings != NULL ? form->settings : form->options;
}

/* The selector of FORM that O has, or NULL. */
static const char *
given_selector(const struct options *o, const struct options_form *form)
{
	if (form->chosen_by != OPTIONS_BY_OPTION)
		return NULL;
	for (const enum options_id *id = form->selectors; *id != OPTIONS_ROWS;
	    id++)
		if (options_given(o, *id))
			return options_table_name(*id);
	return NULL;
}

const struct options_form *
options_form_of_selectors(const struct options *o)
{
	const struct options_form *form = o->call.forms;

	while (form->name != NULL && given_selector(o, form) == NULL)
		form++;
	return form->name != NULL ? form : NULL;
}

const char *
options_form_selector(const struct options *o)
{
	return given_selector(o, o->form);
}
