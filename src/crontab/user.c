/* SPDX-License-Identifier: MIT */
#include "crontab/user.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/search.h"
#include "crontab/line.h"

/* What a command can begin with, besides a program or an assignment. */
static const char shell_words[] =
    " cd . source export set umask ulimit exec eval command builtin time if "
    "for while until case exit trap read unset wait ! { [[ ";

/* Not getpwnam(3): it may ask a directory server, for each line. */
static void
load(struct users *u)
{
	FILE *file = fopen("/etc/passwd", "re");
	const struct passwd *entry;
	uid_t caller = geteuid();

	text_put(caller == 0 ? &u->own : &u->others, " root ");
	while (file != NULL && (entry = fgetpwent(file)) != NULL)
		text_format(entry->pw_uid == caller ? &u->own : &u->others,
		    " %s ", entry->pw_name);
	if (file != NULL)
		(void)fclose(file);
	if (u->own.len == 0 && u->login != NULL &&
	    !span_is_listed(text_string(&u->others), span_of(u->login)))
		text_format(&u->own, " %s ", u->login);
	u->loaded = true;
}

static bool
begins_command(struct span word, const char *path)
{
	char name[PATH_MAX], *found;
	bool exists;

	if (word.at[0] == '(' || span_has(word, '=') ||
	    span_is_listed(shell_words, word))
		return true;
	snprintf(name, sizeof(name), "%.*s", SPAN_ARGS(word));
	found = search_program(name, path, NULL);
	exists = found != NULL;
	free(found);
	return exists;
}

/* Whether WORD can only continue a command: an option, or an operator. */
static bool
continues_command(struct span word)
{
	return word.len == 0 || strchr("-|&;#%", word.at[0]) != NULL;
}

/* Whether WORD, the second of its line, can hardly be an argument. */
static bool
is_second_command(const struct users *u, struct span word, const char *path)
{
	return span_is_listed(" cd if [ ", word) ||
	       (u->has_fields &&
		   (word.at[0] == '/' || begins_command(word, path)));
}

static bool
is_user(const struct users *u, struct span first, struct span second,
    const char *path)
{
	struct span program;

	if (!span_is_listed(text_string(&u->own), first) &&
	    !span_is_listed(text_string(&u->others), first))
		return is_second_command(u, second, path) &&
		       !begins_command(first, path);
	/* "git rm old" has no user field, but "node node app.js" has. */
	(void)span_before_last(second, '/', &program);
	return !begins_command(first, path) || span_equal(first, program) ||
	       is_second_command(u, second, path);
}

int
user_take_field(
    struct users *u, struct span *command, const char *path, struct failure *f)
{
	struct span rest = *command, first = line_take_word(&rest), unused;
	struct span second = span_until(rest, LINE_BLANKS, &unused);

	if (!span_only(first, "._-") || continues_command(second))
		return 0;
	if (!u->loaded)
		load(u);
	if (!is_user(u, first, second, path)) {
		if (!u->thorough || begins_command(first, path))
			return 0;
		failure_set(f, STATUS_OK,
		    "'%.*s' is taken for a program, but is not in PATH here: "
		    "if it is a user, remove it",
		    SPAN_ARGS(first));
		return 1;
	}
	u->has_fields = true;
	*command = rest;
	if (span_is_listed(text_string(&u->own), first))
		return 0;
	return failure_set(f, STATUS_CONFIG,
	    "'%.*s' is another user, and netflock changes no user (move this "
	    "line to a crontab of that user; if it is a program, give its "
	    "path)",
	    SPAN_ARGS(first));
}

void
user_free(struct users *u)
{
	text_free(&u->own);
	text_free(&u->others);
}
