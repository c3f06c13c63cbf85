/* SPDX-License-Identifier: MIT */
#include "base/owner.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/number.h"
#include "base/proc.h"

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

static void
join_words(char *dst, size_t size, char *const *words)
{
	/* Room beyond SIZE, so that copy_short() sees what was too much. */
	char line[1024] = "";
	size_t len = 0;

	for (; words != NULL && *words != NULL && len < size; words++)
		len += (size_t)snprintf(line + len, sizeof(line) - len, "%s%s",
		    len > 0 ? " " : "", *words);
	copy_short(dst, size, line);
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
	join_words(o->command, sizeof(o->command), argv);
	copy_short(o->reason, sizeof(o->reason), reason ? reason : "");
}

void
owner_process(struct owner *o, pid_t pid)
{
	char line[1024];
	size_t n = proc_read(pid, "cmdline", line, sizeof(line));

	snprintf(o->pid, sizeof(o->pid), "%ld", (long)pid);
	while (n > 0 && line[n - 1] == '\0')
		n--;
	if (n == 0) {
		copy_short(o->command, sizeof(o->command), "a script");
		return;
	}
	line[n] = '\0';
	for (size_t i = 0; i < n; i++)
		if (line[i] == '\0')
			line[i] = ' ';
	copy_short(o->command, sizeof(o->command), line);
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
