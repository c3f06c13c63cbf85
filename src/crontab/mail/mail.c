/* SPDX-License-Identifier: MIT */
#include "crontab/mail/mail.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/os/search.h"
#include "base/owner.h"
#include "base/secrets/mask.h"
#include "base/text/utf8.h"
#include "crontab/mail/quoted.h"
#include "crontab/parse/call.h"
#include "crontab/parse/user.h"
#include "crontab/parse/variables.h"
#include "run/environment.h"

/* With the names, a subject stays within the 998 bytes of RFC 5322. */
#define COMMAND_SIZE 256
/* With a last character and "?=", a word has the 75 bytes of RFC 2047. */
#define WORD_FULL 61
/* With its name, a value stays within the same limit as a subject. */
#define VALUE_MAX 960
#define SEPARATORS ", \t"

static const char *const options[] = { "sendmail", "-FCronDaemon", "-i",
	"-B8BITMIME", "-oem" };

/* The value that the job sees, or NULL. */
static const char *
find_variable(const struct mail_source *s, const char *name)
{
	const char *value = variables_find(s->variables, name);
	size_t len = strlen(name);

	for (char **entry = environ; value == NULL && *entry != NULL; entry++)
		if (strncmp(*entry, name, len) == 0 && (*entry)[len] == '=')
			value = *entry + len + 1;
	return value;
}

/* Alpine's images have this SMTP client as sendmail, but no server for it. */
static bool
is_busybox(const char *path)
{
	struct stat own, busybox;

	return stat("/bin/busybox", &busybox) == 0 && stat(path, &own) == 0 &&
	       own.st_dev == busybox.st_dev && own.st_ino == busybox.st_ino;
}

static char *
find_program(const struct mail_source *s)
{
	const char *paths[] = { s->call->defaults.caller.search,
		variables_find(s->variables, "PATH"), "/usr/sbin" };

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		char *found = paths[i] != NULL
				  ? search_program("sendmail", paths[i], NULL)
				  : NULL;

		if (found != NULL && !is_busybox(found))
			return found;
		free(found);
	}
	return NULL;
}

struct route
mail_route(const struct mail_source *s)
{
	char *program = find_program(s);
	const struct route_facts facts = { .loop = s->call->loop,
		.has_sendmail = program != NULL,
		.mailto = find_variable(s, "MAILTO") };

	free(program);
	return route_choose(&facts);
}

static bool
is_control(char c)
{
	return (unsigned char)c < ' ' || c == '\x7f';
}

/* To sendmail, the others are an option, a program, a file or a list file. */
static bool
is_address(const char *text)
{
	for (const char *p = text; *p != '\0'; p++)
		if (is_control(*p))
			return false;
	return strchr("-|/:", text[strspn(text, " \"\\<")]) == NULL;
}

static bool
is_ascii(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text >= 0x80)
			return false;
	return true;
}

static void
put_text(struct text *head, struct span text)
{
	for (size_t i = 0; i < text.len; i++)
		text_add(head, is_control(text.at[i]) ? " " : text.at + i, 1);
}

/* Up to where a header can be folded: a word, and the separators after it. */
static size_t
word_length(const char *text)
{
	size_t len = strcspn(text, SEPARATORS);

	return len + strspn(text + len, SEPARATORS);
}

static bool
is_foldable(const char *text)
{
	while (*text != '\0' && word_length(text) <= VALUE_MAX)
		text += word_length(text);
	return *text == '\0';
}

/* Fold a long value.  If it has a word that is too long, use STANDARD. */
static void
put_header(struct text *head, const char *name, const char *value,
    const char *standard)
{
	size_t column = 0;

	if (value == NULL || *value == '\0' || !is_foldable(value))
		value = standard;
	text_format(head, "%s: ", name);
	for (size_t len; (len = word_length(value)) > 0; value += len) {
		if (column + len > VALUE_MAX) {
			text_put(head, "\n ");
			column = 0;
		}
		put_text(head, (struct span){ value, len });
		column += len;
	}
	text_put(head, "\n");
}

/* One encoded word of RFC 2047.  Returns the rest of TEXT. */
static const char *
put_word(struct text *head, const char *text)
{
	size_t full = head->len + WORD_FULL;
	uint32_t c;

	text_put(head, "=?UTF-8?Q?");
	while (*text != '\0' && head->len < full) {
		size_t len = utf8_decode(text, strlen(text), &c);

		if (len == 0 || c == ' ' || is_control(*text))
			text_put(head, "_");
		else if (len == 1 && strchr("=?_", *text) == NULL)
			text_add(head, text, 1);
		else
			for (size_t i = 0; i < len; i++)
				text_format(
				    head, "=%02X", (unsigned char)text[i]);
		text += len > 0 ? len : 1;
	}
	text_put(head, "?=");
	return text;
}

/* A server without SMTPUTF8 refuses a header that is not ASCII. */
static void
put_phrase(struct text *head, const char *text)
{
	if (is_ascii(text) && strstr(text, "=?") == NULL)
		put_text(head, span_of(text));
	else
		while (*(text = put_word(head, text)) != '\0')
			text_put(head, "\n ");
}

static void
put_subject(
    struct text *head, const struct mail_source *s, const struct owner *self)
{
	char command[COMMAND_SIZE];

	text_put(head, "Subject: Cron <");
	put_text(head, span_of(self->user));
	text_format(
	    head, "@%.*s> ", (int)strcspn(self->host, ".\r\n"), self->host);
	put_phrase(head, s->name);
	text_put(head, " - ");
	put_phrase(head, mask_script(command, sizeof(command), s->command));
	text_put(head, "\n");
}

/* RFC 2045 forbids encoding such a type. */
static bool
is_composite(const char *type)
{
	struct span media = span_of(type != NULL ? type : "");

	return span_strip_prefix(&media, "multipart/") ||
	       span_strip_prefix(&media, "message/");
}

enum encoding
mail_encoding(const struct mail_source *s)
{
	if (is_composite(find_variable(s, "CONTENT_TYPE")))
		return ENCODING_NONE;
	return encoding_parse(find_variable(s, "CONTENT_TRANSFER_ENCODING"));
}

/* The job may name an ENCODING.  A composite TYPE becomes text if we encode. */
static void
put_mime(struct mail *m, const char *type, const char *encoding)
{
	if (m->encoding != ENCODING_NONE) {
		encoding = encoding_name(m->encoding);
		if (is_composite(type))
			type = NULL;
	} else if (encoding != NULL && strcasecmp(encoding, "auto") == 0) {
		encoding = NULL;
	}
	text_put(&m->head, "MIME-Version: 1.0\n");
	put_header(&m->head, "Content-Type", type, "text/plain; charset=UTF-8");
	put_header(&m->head, "Content-Transfer-Encoding", encoding, "8bit");
}

static void
put_variable(struct text *head, const char *name, const char *value)
{
	if (value == NULL || !is_ascii(value) || strlen(value) > VALUE_MAX)
		return;
	text_format(head, "X-Cron-Env: <%s=", name);
	put_text(head, span_of(value));
	text_put(head, ">\n");
}

/* Filters recognize cron's mail by these.  Cron always sets LOGNAME itself. */
static void
put_variables(struct text *head, const struct mail_source *s, const char *user)
{
	static const char *const harmless[] = { "MAILTO", "SHELL", "HOME",
		"PATH", "USER" };

	for (size_t i = 0; i < sizeof(harmless) / sizeof(*harmless); i++)
		put_variable(head, harmless[i], find_variable(s, harmless[i]));
	put_variable(head, "LOGNAME", user);
}

/* Blanks separate addresses too, except in "Name <address>". */
static int
fill_arguments(struct strings *argv, const char *from, const char *recipients,
    struct failure *f)
{
	const char *separators =
	    strpbrk(recipients, "<(") != nullptr ? "," : SEPARATORS;

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		strings_add(argv, options[i]);
	if (from != nullptr && strchr(from, ' ') == nullptr) {
		strings_add(argv, "-f");
		strings_add(argv, from);
	}
	for (struct span rest = span_of(recipients); rest.len > 0;
	    rest = span_from(rest, 1)) {
		struct span word =
		    span_trim_start(span_until(rest, separators, &rest), " \t");

		if (!route_is_recipient(word))
			continue;
		strings_add_span(argv, word);
		const char *to = argv->all[argv->count - 1];

		if (!is_address(to))
			return failure_set(f, STATUS_CONFIG,
			    "'%s' in MAILTO is not an address", to);
	}
	return 0;
}

/* The job's environment, without the server's password. */
static char **
make_environment(const struct mail_source *s)
{
	char **all = variables_list(s->variables);
	size_t count = 0, inherited = 0;

	while (all[count] != nullptr)
		count++;
	while (environ[inherited] != nullptr)
		inherited++;
	all =
	    memory_need(reallocarray(all, count + inherited + 1, sizeof(*all)));
	for (size_t i = 0; i < inherited; i++)
		if (!environment_is_secret(environ[i]) &&
		    variables_find(s->variables, environ[i]) == nullptr)
			all[count++] = environ[i];
	all[count] = nullptr;
	return all;
}

int
mail_prepare(struct mail *m, const struct mail_source *s, struct span body,
    struct failure *f)
{
	const char *login = s->call->defaults.caller.login;
	const char *to = find_variable(s, "MAILTO");
	const char *from = find_variable(s, "MAILFROM");
	struct owner self;

	owner_self(&self, login, NULL, NULL);
	user_find_name(self.user, sizeof(self.user));
	if (to == NULL)
		to = self.user;
	if (from != NULL && (!is_address(from) || !is_foldable(from)))
		from = NULL;
	*m = (struct mail){ .program = find_program(s),
		.envp = make_environment(s),
		.encoding = mail_encoding(s) };
	if (m->encoding == ENCODING_NONE && quoted_is_needed(body))
		m->encoding = ENCODING_QUOTED;
	put_header(&m->head, "From", from, "root (Cron Daemon)");
	put_header(&m->head, "To", to, "undisclosed-recipients:;");
	put_subject(&m->head, s, &self);
	put_mime(m, find_variable(s, "CONTENT_TYPE"),
	    find_variable(s, "CONTENT_TRANSFER_ENCODING"));
	text_put(&m->head, "Auto-Submitted: auto-generated\n");
	put_variables(&m->head, s, self.user);
	text_put(&m->head, "\n");
	if (m->program == NULL)
		return failure_set(f, STATUS_OS, "sendmail has been removed");
	return fill_arguments(&m->argv, from, to, f);
}

void
mail_free(struct mail *m)
{
	free(m->program);
	strings_free(&m->argv);
	free(m->envp);
	text_free(&m->head);
}
