/* SPDX-License-Identifier: MIT */
/* What a server's error means: to us, and to who reads our message. */
#include <ctype.h>
#include <limits.h>
#include <string.h>

#include "base/text/number.h"
#include "base/text/span.h"
#include "base/error/status.h"
#include "redis/session/reply.h"

/* Where in a script an error happened: a number follows. */
#define PLACE "@user_script:"

/* How Redis up to 7.0 begins the refusal of a command inside a script. */
#define EXECUTING "The user executing the script "

struct meaning {
	const char *code;
	struct reply_verdict verdict;
	const char *advice; /* NULL for none */
};

/* Verdicts. */
#define NOT_NOW RESULT_RETRY, STATUS_UNAVAILABLE, false
#define ELSEWHERE RESULT_RETRY, STATUS_UNAVAILABLE, true
#define REFUSED RESULT_REFUSED, STATUS_REFUSED, false
#define USELESS RESULT_FAILED, STATUS_CONFIG, false

#define MASTER "it is a replica: name its master"
#define NODE                                                            \
	"the nodes of its cluster do not agree which of them has this " \
	"lock: see CLUSTER NODES"
#define PASSWORD "the password: --password-file, REDISCLI_AUTH or the URL"

/* By the word that an error begins with. */
static const struct meaning codes[] = {
	{ "LOADING", { NOT_NOW },
	    "it has just started: wait until it has loaded its data" },
	{ "BUSY", { NOT_NOW },
	    "a Lua script blocks the server: SCRIPT KILL ends it; "
	    "SHUTDOWN NOSAVE loses unsaved data" },
	{ "TRYAGAIN", { NOT_NOW }, NULL },
	{ "CLUSTERDOWN", { ELSEWHERE },
	    "nodes of its cluster are missing: see CLUSTER INFO" },
	{ "NOREPLICAS", { NOT_NOW },
	    "it has fewer replicas than min-replicas-to-write requires" },
	{ "MISCONF", { NOT_NOW },
	    "free space on its disk, or see its log for another cause" },
	{ "OOM", { NOT_NOW }, "raise maxmemory, or delete what is not needed" },
	{ "MASTERDOWN", { ELSEWHERE }, MASTER },
	{ "READONLY", { ELSEWHERE }, MASTER },
	{ "UNBLOCKED", { ELSEWHERE }, NULL },
	{ "MOVED", { ELSEWHERE }, NODE },
	{ "ASK", { ELSEWHERE }, NODE },
	{ "NOAUTH", { REFUSED }, PASSWORD },
	{ "WRONGPASS", { REFUSED }, PASSWORD },
	{ "NOPERM", { REFUSED }, NULL },
	{ "DENIED", { REFUSED }, NULL },
	{ "WRONGTYPE", { USELESS }, NULL },
	{ "CROSSSLOT", { USELESS }, NULL },
};

/* By what an error of the code ERR says. */
static const struct meaning phrases[] = {
	{ "max number of clients", { NOT_NOW }, "raise its maxclients" },
	/* Nobody may send this much before AUTH. */
	{ "unauthenticated ", { REFUSED }, PASSWORD },
	{ "ACL failure in script", { REFUSED }, NULL },
	{ EXECUTING, { REFUSED }, NULL },
	/* Its slot is on the way to another node, and so are some of its keys. */
	{ "non local key", { NOT_NOW }, NULL },
	{ "accessed during rehashing", { NOT_NOW }, NULL },
	/* Atomic slot migration: the old owner deletes its copy. */
	{ "slot being trimmed", { NOT_NOW }, NULL },
};

static const struct meaning *
meaning_of_code(const char *text)
{
	struct span code = { text, strcspn(text, " ") };

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
		if (span_is(code, codes[i].code))
			return &codes[i];
	return NULL;
}

/* NULL: an error that we do not know. */
static const struct meaning *
meaning_of(const char *text)
{
	const struct meaning *m = meaning_of_code(text);

	/* Up to 6.2 what a script caught and returned begins with its place. */
	if (m != NULL || (strncmp(text, "ERR ", 4) != 0 &&
			     strncmp(text, PLACE, sizeof(PLACE) - 1) != 0))
		return m;
	for (size_t i = 0; i < sizeof(phrases) / sizeof(*phrases); i++)
		if (strstr(text, phrases[i].code) != NULL)
			return &phrases[i];
	/*
	 * Up to Redis 6.2 the error of a command inside a script comes wrapped:
	 * "ERR Error running script (call to f_...): @user_script:1:
	 * @user_script: 1: -OOM command not allowed ...".  Later ones begin
	 * with the code.
	 */
	for (; m == NULL && (text = strstr(text, ": ")) != NULL; text += 2)
		m = meaning_of_code(text + (text[2] == '-' ? 3 : 2));
	return m;
}

struct reply_verdict
reply_judge(const char *text)
{
	const struct meaning *m = meaning_of(text);

	if (m != NULL)
		return m->verdict;
	return (
	    struct reply_verdict){ RESULT_FAILED, STATUS_UNAVAILABLE, false };
}

const char *
reply_advice(const char *text)
{
	const struct meaning *m = meaning_of(text);

	/* A failed append-only log gives MISCONF too, but has no setting. */
	if (m != NULL && strcmp(m->code, "MISCONF") == 0 &&
	    strstr(text, "RDB snapshots") != NULL)
		return "free space on its disk, or see its log for another "
		       "cause; CONFIG SET stop-writes-on-bgsave-error no "
		       "allows writes meanwhile";
	return m != NULL && m->advice != NULL ? m->advice : "";
}

const char *
reply_core(const char *text, size_t *len)
{
	const char *end = strstr(text, " script: "), *at = text;

	/*
	 * Redis 7: "OOM command ... script: 6b1b..., on @user_script:71.";
	 * Valkey 9: "OOM command ... script: on @user_script:71."
	 */
	if (end == NULL || strstr(end, " on " PLACE) == NULL)
		end = text + strlen(text);
	/* Before: "ERR Error ... @user_script:71: @user_script: 71: -OOM ..."
	 */
	while ((at = strstr(at, PLACE)) != NULL && at < end) {
		at += sizeof(PLACE) - 1;
		at += strspn(at, " 0123456789");
		at += strspn(at, ": -");
		text = at;
	}
	while (end > text && end[-1] == ' ')
		end--;
	*len = (size_t)(end - text);
	return text;
}

/* ------------------------------------------------------------------ */
/* Which right is missing. */

/*
 * As Redis 6.2 ("this user has no permissions to access one of the keys used
 * as arguments"), 7.0 and from 7.2 on ("No permissions to access a key") say
 * it; in a script up to 7.0 "... can't access at least one of the keys
 * mentioned in the command arguments", "... can't publish to the channel
 * mentioned in the command".
 */
static const struct {
	const char *phrase;
	enum reply_right right;
} rights[] = {
	{ "unknown command '", REPLY_RIGHT_ABSENT },
	{ "unknown command `", REPLY_RIGHT_ABSENT },
	{ "unsupported command '", REPLY_RIGHT_ABSENT }, /* Envoy */
	{ "Unknown Redis command called from", REPLY_RIGHT_ABSENT },
	{ "permissions to run the '", REPLY_RIGHT_COMMAND },
	{ EXECUTING "can't run this command", REPLY_RIGHT_COMMAND },
	{ "permissions to access one of the keys", REPLY_RIGHT_KEY },
	{ "permissions to access a key", REPLY_RIGHT_KEY },
	{ EXECUTING "can't access at least one of the keys", REPLY_RIGHT_KEY },
	{ "permissions to access one of the channels", REPLY_RIGHT_CHANNEL },
	{ "permissions to access a channel", REPLY_RIGHT_CHANNEL },
	{ EXECUTING "can't publish to the channel", REPLY_RIGHT_CHANNEL },
	{ "permissions to access database", REPLY_RIGHT_DATABASE },
};

/* Copy the command's name at FROM, in lower case, if STOP ends it. */
static void
copy_command(struct reply_denial *d, const char *from, char stop)
{
	size_t n = 0;

	while (isalpha((unsigned char)from[n]) || memchr("|_-", from[n], 3))
		n++;
	if (n >= sizeof(d->command) || from[n] != stop)
		n = 0;
	for (size_t i = 0; i < n; i++)
		d->command[i] = (char)tolower((unsigned char)from[i]);
	d->command[n] = '\0';
}

/* "script: 6b1b..., on @user_script:34." */
static unsigned
script_line(const char *text)
{
	const char *at = strstr(text, PLACE);
	int64_t line;

	if (at == NULL)
		return 0;
	at += sizeof(PLACE) - 1;
	(void)number_leading(at + (*at == ' '), INT_MAX, &line);
	return line > 0 ? (unsigned)line : 0;
}

struct reply_denial
reply_denied(const char *text)
{
	struct reply_denial d = { REPLY_RIGHT_UNKNOWN, "", 0 };
	const char *at, *end;
	size_t i = 0;

	while ((at = strstr(text, rights[i].phrase)) == NULL)
		if (++i == sizeof(rights) / sizeof(*rights))
			return d;
	d.right = rights[i].right;
	at += strlen(rights[i].phrase);
	d.line = script_line(text);
	if (at[-1] == '\'' || at[-1] == '`')
		copy_command(&d, at, at[-1]);
	/* Our scripts say what they tried in the end: "... [HGETALL]". */
	end = strrchr(at, '[');
	if (d.right <= REPLY_RIGHT_COMMAND && *d.command == '\0' && end)
		copy_command(&d, end + 1, ']');
	return d;
}
