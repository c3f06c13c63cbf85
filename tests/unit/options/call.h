/* SPDX-License-Identifier: MIT */
/*
 * Tables of calls for the real forms.  A call is parsed, but its entry point is
 * not run, so nothing is locked and no server is contacted.
 *
 * Steps of use: calls_set_up() and calls_tear_down() around the group, which
 * then runs in a directory of its own; CALLS_TEST(), or CHECK_CALLS() or
 * call_parse() in a test.
 * In all texts, "~" stands for that directory.
 */
#ifndef CALL_H
#define CALL_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmocka/scratch_directory.h"
#include "cmocka/test.h"

#include "base/error/status.h"
#include "base/message.h"
#include "base/text/text.h"
#include "forms.h"
#include "options/options.h"

#define NOT_RUN MESSAGE_NOT_RUN
#define CALL_WORDS 40

struct call {
	bool terminal; /* stdout and stderr are one */
	/* The file "conf".  Unless it has a url, NETFLOCK_URL is set. */
	const char *config;
	/*
	 * As in a shell: variables, then arguments, which may be in single
	 * quotes.  The program is netflock, unless the first word is "flock".
	 */
	const char *line;
	const char *result; /* the description of a valid call; NULL: empty */
	int status;
	const char *said; /* all messages, without "netflock: "; NULL: none */
	/* In place of these two: the message that ends in status 64, or 78. */
	const char *usage_error, *config_error;
};

typedef void call_describer(struct text *out);

static struct options *parsed;
static struct text call_messages;
static bool call_terminals[3];

/* In place of the C library's, so that no test needs a pseudo-terminal. */
int
isatty(int fd)
{
	return fd >= 0 && fd <= 2 && call_terminals[fd];
}

/* Append TEXT to OUT, with TO for each FROM. */
static inline void
call_replace(
    struct text *out, const char *text, const char *from, const char *to)
{
	for (const char *at; (at = strstr(text, from)) != NULL;
	    text = at + strlen(from))
		text_format(out, "%.*s%s", (int)(at - text), text, to);
	text_put(out, text);
}

/* Append a word to OUT, after a blank unless it is the first. */
#define ADD_WORD(out, ...)                           \
	(text_put((out), (out)->len > 0 ? " " : ""), \
	    text_format((out), __VA_ARGS__))

static inline void
write_file(const char *path, const char *content)
{
	struct text text = { 0 };
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	call_replace(&text, content, "~", scratch_path);
	fputs(text_string(&text), file);
	assert_int_equal(fclose(file), 0);
	text_free(&text);
}

static inline bool
call_take_message(void *arg, enum message_event event, const char *line)
{
	(void)arg;
	(void)event;
	text_format(&call_messages, "%s%s", call_messages.len > 0 ? "\n" : "",
	    line + strlen("netflock: "));
	return true;
}

static inline void
call_reset_environment(const char *config)
{
	static const char *const variables[] = { "NETFLOCK_URL", "REDIS_URL",
		"REDISCLI_AUTH", "NETFLOCK_CHAIN", "NETFLOCK_WRAPPED",
		"LOGNAME", "USER", "COLUMNS", "TERM", "NO_COLOR",
		"NOTIFY_SOCKET", "TZDIR", "SHELL", "SSL_CERT_FILE",
		"JOURNAL_STREAM" };

	for (size_t i = 0; i < COUNT(variables); i++)
		unsetenv(variables[i]);
	setenv("TZ", "UTC0", 1);
	setenv("PATH", "bin", 1);
	setenv("NETFLOCK_CONFIG", config != NULL ? "conf" : "/dev/null", 1);
	if (config == NULL || strstr(config, "url =") == NULL)
		setenv("NETFLOCK_URL", "/nonexistent", 1);
	if (config != NULL)
		write_file("conf", config);
}

/* Set the variables of LINE.  Returns how many words ARGV has got. */
static inline int
call_split(const char *line, char **argv)
{
	static char words[8192], program[] = "netflock";
	struct text word = { 0 };
	char *next = words;
	int argc = 0;

	while (*line != '\0') {
		bool quoted = *line == '\'';
		size_t len = strcspn(line + quoted, quoted ? "'" : " ");
		size_t name;

		snprintf(next, len + 1, "%s", line + quoted);
		line += len + (quoted ? 2 : 0);
		line += *line == ' ';
		text_empty(&word);
		call_replace(&word, next, "~", scratch_path);
		snprintf(next, word.len + 1, "%s", text_string(&word));
		name = strspn(next, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
		if (argc == 0 && name > 1 && next[name] == '=') {
			next[name] = '\0';
			setenv(next, next + name + 1, 1);
			continue;
		}
		if (argc == 0 && strcmp(next, "flock") != 0)
			argv[argc++] = program;
		argv[argc++] = next;
		next += word.len + 1;
	}
	argv[argc] = NULL;
	text_free(&word);
	return argc;
}

/* Replace "parsed" and "call_messages".  Returns the status. */
static inline int
call_parse(const struct call *c)
{
	static char *argv[CALL_WORDS];
	struct options_call call = { .forms = forms, .argv = argv };

	options_free(parsed);
	text_empty(&call_messages);
	message_level(MESSAGE_NORMAL);
	message_form(false, false);
	call_terminals[STDOUT_FILENO] = c->terminal;
	call_terminals[STDERR_FILENO] = c->terminal;
	call_reset_environment(c->config);
	call.argc = call_split(c->line, argv);
	call.form = options_form_of_program(forms, argv[0]);
	return options_parse(&parsed, &call);
}

#define PARSE(...) \
	assert_int_equal(call_parse(&(struct call){ __VA_ARGS__ }), 0)

/* Returns whether they differ, and prints both if so. */
static inline bool
differs(const char *label, const char *actual, const char *expected)
{
	struct text text = { 0 };
	bool different;

	call_replace(&text, actual, scratch_path, "~");
	if (expected == NULL)
		expected = "";
	different = strcmp(text_string(&text), expected) != 0;
	if (different)
		fprintf(stderr, "%s\n     got: %s\nexpected: %s\n", label,
		    text_string(&text), expected);
	text_free(&text);
	return different;
}

/* CALL, with the status and the message that its kind of error implies. */
static inline struct call
call_expand(struct call call)
{
	if (call.usage_error != NULL) {
		call.status = STATUS_USAGE;
		call.said = call.usage_error;
	} else if (call.config_error != NULL) {
		call.status = STATUS_CONFIG;
		call.said = call.config_error;
	}
	return call;
}

/* DESCRIBE, or NULL, may add to the messages. */
static inline void
check_calls(const struct call *calls, size_t count, call_describer *describe)
{
	int wrong = 0;

	for (size_t i = 0; i < count; i++) {
		const struct call call = call_expand(calls[i]), *c = &call;
		struct text result = { 0 };
		int status = call_parse(c);

		if (status == 0 && describe != NULL)
			describe(&result);
		if (status != c->status) {
			fprintf(stderr, "%s\nstatus %d, expected %d\n", c->line,
			    status, c->status);
			wrong++;
		}
		wrong += differs(c->line, text_string(&result), c->result);
		wrong += differs(c->line, text_string(&call_messages), c->said);
		text_free(&result);
	}
	assert_int_equal(wrong, 0);
}

#define CHECK_CALLS(calls, describe) check_calls(calls, COUNT(calls), describe)

/* Define the test NAME, which checks the calls that follow DESCRIBE. */
#define CALLS_TEST(name, describe, ...)                             \
	TEST(name)                                                  \
	{                                                           \
		static const struct call calls[] = { __VA_ARGS__ }; \
                                                                    \
		CHECK_CALLS(calls, describe);                       \
	}

static inline int
calls_set_up(void **state)
{
	umask(077);
	message_divert(call_take_message, NULL);
	return scratch_enter(state);
}

static inline int
calls_tear_down(void **state)
{
	options_free(parsed);
	text_free(&call_messages);
	return scratch_leave(state);
}

#endif
