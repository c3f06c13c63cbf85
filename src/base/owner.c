/* SPDX-License-Identifier: MIT */
#include "base/owner.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text/json.h"
#include "base/error/limits.h"
#include "base/secrets/mask.h"
#include "base/text/number.h"
#include "base/os/proc.h"

/* Far more than is kept: only the '@' after it identifies a URL's password. */
#define COMMAND_LINE_SIZE (2 * LIMIT_PASSWORD)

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

/* The same without passwords.  TEXT and LEN are as for mask_secrets(). */
static void
copy_masked(char *dst, size_t size, const char *text, size_t len)
{
	/* Room beyond SIZE, so that copy_short() sees what was too much. */
	char line[sizeof(((struct owner *)NULL)->command) + 1];

	copy_short(dst, size, mask_secrets(line, sizeof(line), text, len));
}

static void
join_words(char *dst, size_t size, char *const *words)
{
	static char line[COMMAND_LINE_SIZE]; /* the stack may be small */
	size_t len = 0;

	for (; words != NULL && *words != NULL && len + 1 < sizeof(line);
	    words++) {
		size_t n;

		if (len > 0)
			line[len++] = '\0';
		n = strnlen(*words, sizeof(line) - 1 - len);
		memcpy(line + len, *words, n);
		len += n;
	}
	line[len] = '\0';
	copy_masked(dst, size, line, len);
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
	static char line[COMMAND_LINE_SIZE]; /* the stack may be small */
	ssize_t n = proc_read(PROC_PATH("%d/cmdline", pid), line, sizeof(line));

	snprintf(o->pid, sizeof(o->pid), "%ld", (long)pid);
	while (n > 0 && line[n - 1] == '\0')
		n--;
	if (n <= 0) {
		copy_short(o->command, sizeof(o->command), "a script");
		return;
	}
	copy_masked(o->command, sizeof(o->command), line, (size_t)n);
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
