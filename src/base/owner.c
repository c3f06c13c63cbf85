/* SPDX-License-Identifier: MIT */
#include "base/owner.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text/json.h"
#include "base/error/limits.h"
#include "base/text/number.h"
#include "base/text/programs.h"
#include "base/text/text.h"
#include "base/os/proc.h"

/* So much of another process's command line is searched for programs. */
#define COMMAND_LINE_SIZE 4096
#define WORDS_MAX 32

/* Copy TEXT to DST; what does not fit becomes "...".  SIZE is above 4. */
static void
copy_short(char *dst, size_t size, const char *text)
{
	size_t len = strlen(text);
	const char *end = len < size ? "" : "...";

	if (len >= size)
		len = size - sizeof("...");
	/* No half character stays. */
	while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
		len--;
	snprintf(dst, size, "%.*s%s", (int)len, text, end);
}

/* UNKNOWN stands for a command line that has no name of a program. */
static void
name_programs(struct owner *o, char *const *argv, const char *unknown)
{
	char list[PROGRAMS_SIZE];
	struct text names = { 0 };

	programs_list(list, argv);
	for (char *rest = list; *rest != '\0';)
		text_format(&names, "%s%s", names.len > 0 ? ", " : "",
		    strsep(&rest, "\t"));
	if (names.len == 0)
		text_put(&names, programs_is_name(argv[0]) ? argv[0] : unknown);
	copy_short(o->command, sizeof(o->command), text_string(&names));
	text_free(&names);
}

/*
 * Under sudo or su, LOGNAME may be anybody's: root is always "root".
 * No getpwuid(3): it may ask a directory server, and take seconds.
 */
void
owner_user(struct owner *o, uid_t uid, const char *login)
{
	if (uid == 0)
		copy_short(o->user, sizeof(o->user), "root");
	else if (login != NULL && login[0] != '\0')
		copy_short(o->user, sizeof(o->user), login);
	else
		snprintf(
		    o->user, sizeof(o->user), "uid%lu", (unsigned long)uid);
}

void
owner_self(
    struct owner *o, const char *login, char *const argv[], const char *reason)
{
	owner_user(o, getuid(), login);
	if (gethostname(o->host, sizeof(o->host)) == -1)
		snprintf(o->host, sizeof(o->host), "unknown");
	o->host[sizeof(o->host) - 1] = '\0';
	snprintf(o->pid, sizeof(o->pid), "%ld", (long)getpid());
	o->command[0] = '\0';
	if (argv != NULL)
		name_programs(o, argv, "a command");
	copy_short(o->reason, sizeof(o->reason), reason ? reason : "");
}

void
owner_process(struct owner *o, pid_t pid)
{
	static char line[COMMAND_LINE_SIZE]; /* the stack may be small */
	ssize_t n = proc_read(PROC_PATH("%d/cmdline", pid), line, sizeof(line));
	/* The name of a login shell begins with '-'. */
	char *argv[WORDS_MAX + 1] = { line + (line[0] == '-') };

	for (int i = 1; i < WORDS_MAX; i++) {
		char *next = strchr(argv[i - 1], '\0') + 1;

		if (next - line >= n)
			break;
		argv[i] = next;
	}
	snprintf(o->pid, sizeof(o->pid), "%ld", (long)pid);
	name_programs(o, argv, "a script");
}

char *
owner_format(char *dst, size_t size, const struct owner *o)
{
	snprintf(dst, size, "%s@%s pid %s", o->user, o->host, o->pid);
	return dst;
}

void
owner_members(struct json *j, const struct owner *o)
{
	json_string(j, "user", o->user);
	json_string(j, "host", o->host);
	json_number(
	    j, "pid", number_parse(o->pid, strlen(o->pid), LIMIT_NUMBER));
	json_string(j, "command", o->command);
	json_string(j, "reason", o->reason);
}

void
owner_json(struct json *j, const char *key, const struct owner *o)
{
	if (o == NULL) {
		json_null(j, key);
		return;
	}
	json_open(j, key, '{');
	owner_members(j, o);
	json_close(j, '{');
}
