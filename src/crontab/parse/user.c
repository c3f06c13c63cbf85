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

	strings_add(caller == 0 ? &u->own : &u->others, "root");
	while (file != NULL && (entry = fgetpwent(file)) != NULL)
		strings_add(entry->pw_uid == caller ? &u->own : &u->others,
		    entry->pw_name);
	if (file != NULL)
		(void)fclose(file);
	if (u->own.count == 0 && u->login != NULL &&
	    !strings_has(&u->others, u->login))
		strings_add(&u->own, u->login);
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
has_user(const struct strings *users, struct span word)
{
	for (size_t i = 0; i < users->count; i++)
		if (span_is(word, users->all[i]))
			return true;
	return false;
}

static bool
is_known(const struct users *u, struct span word)
{
	return has_user(&u->own, word) || has_user(&u->others, word);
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
	if (has_flag && has_user(&u->own, first) &&
	    !begins_command(first, path))
		return USER_BEFORE_FLAG;
	if (has_flag || !is_user(u, first, second, path))
		return doubt(u, first, second, path, f);
	u->has_fields = true;
	*command = rest;
	if (has_user(&u->own, first))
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
	strings_free(&u->own);
	strings_free(&u->others);
}

void
user_find_name(char *dst, size_t size)
{
	struct users u = { .login = NULL };

	load(&u);
	if (u.own.count > 0)
		snprintf(dst, size, "%s", u.own.all[0]);
	user_free(&u);
}
