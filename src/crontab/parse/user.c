/* SPDX-License-Identifier: MIT */
#include "crontab/parse/user.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/os/search.h"
#include "crontab/parse/line.h"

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
is_caller(const struct users *u, struct span word)
{
	return span_is_listed(text_string(&u->own), word);
}

static bool
is_known(const struct users *u, struct span word)
{
	return is_caller(u, word) ||
	       span_is_listed(text_string(&u->others), word);
}

static bool
is_user(const struct users *u, struct span first, struct span second,
    const char *path)
{
	struct span program;

	if (!is_known(u, first))
		return is_second_command(u, second, path) &&
		       !begins_command(first, path);
	/* "git rm old" has no user field, but "node node app.js" has. */
	(void)span_before_last(second, '/', &program);
	return !begins_command(first, path) || span_equal(first, program) ||
	       is_second_command(u, second, path);
}

/* For a line whose FIRST word is taken for a program. */
static enum user_field
doubt(const struct users *u, struct span first, struct span second,
    const char *path, struct failure *f)
{
	const char *reason;

	if (!u->thorough)
		return USER_CALLER;
	if (!begins_command(first, path))
		reason = "is not in PATH here";
	else if (is_known(u, first) &&
		 (second.at[0] == '/' || begins_command(second, path)))
		reason = "a user has that name too";
	else
		return USER_CALLER;
	failure_set(f, STATUS_OK,
	    "'%.*s' is taken for a program, but %s: if it is a user, remove it",
	    SPAN_ARGS(first), reason);
	return USER_DOUBTFUL;
}

enum user_field
user_take_field(
    struct users *u, struct span *command, const char *path, struct failure *f)
{
	struct span rest = *command, first = line_take_word(&rest), more;
	struct span second = span_until(rest, LINE_BLANKS, &more);
	bool has_flag =
	    span_is(second, "-n") && span_trim(more, LINE_BLANKS).len > 0;

	if (!span_only(first, "._-") || span_is(first, "-n") ||
	    (continues_command(second) && !has_flag))
		return USER_CALLER;
	if (!u->loaded)
		load(u);
	if (has_flag && is_caller(u, first) && !begins_command(first, path))
		return USER_BEFORE_FLAG;
	if (has_flag || !is_user(u, first, second, path))
		return doubt(u, first, second, path, f);
	u->has_fields = true;
	*command = rest;
	if (is_caller(u, first))
		return USER_CALLER;
	failure_set(f, STATUS_CONFIG,
	    "'%.*s' is another user, and netflock changes no user (move this "
	    "line to a crontab of that user; if it is a program, give its "
	    "path)",
	    SPAN_ARGS(first));
	return USER_OTHER;
}

void
user_free(struct users *u)
{
	text_free(&u->own);
	text_free(&u->others);
}

void
user_find_name(char *dst, size_t size)
{
	struct users u = { .login = NULL };

	load(&u);
	if (u.own.len > 0)
		snprintf(dst, size, "%.*s", (int)strcspn(u.own.data + 1, " "),
		    u.own.data + 1);
	user_free(&u);
}
