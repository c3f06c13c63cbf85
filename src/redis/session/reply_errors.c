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
	const char *words;
	struct reply_verdict verdict;
	const char *advice; /* NULL for none */
};

/* Verdicts, but for their cause. */
#define NOT_NOW .result = RESULT_RETRY, .status = STATUS_UNAVAILABLE
#define ELSEWHERE NOT_NOW, .elsewhere = true
#define REFUSED .result = RESULT_REFUSED, .status = STATUS_REFUSED
#define USELESS .result = RESULT_FAILED, .status = STATUS_CONFIG
#define FAILED .result = RESULT_FAILED, .status = STATUS_UNAVAILABLE

#define MASTER "it is a replica: name its master"
#define NODE                                                            \
	"the nodes of its cluster do not agree which of them has this " \
	"lock: see CLUSTER NODES"
#define PASSWORD "the password: --password-file, REDISCLI_AUTH or the URL"
#define DISK "free space on its disk, or see its log for another cause"

/* By the word that an error begins with. */
static const struct meaning codes[] = {
	{ "LOADING", { NOT_NOW, .cause = FAILURE_LOADING },
	    "it has just started: wait until it has loaded its data" },
	{ "BUSY", { NOT_NOW },
	    "a Lua script blocks the server: SCRIPT KILL ends it; "
	    "SHUTDOWN NOSAVE loses unsaved data" },
	{ "TRYAGAIN", { NOT_NOW, .cause = FAILURE_SLOT_MOVING }, NULL },
	{ "CLUSTERDOWN", { ELSEWHERE, .cause = FAILURE_CLUSTER_DOWN },
	    "nodes of its cluster are missing: see CLUSTER INFO" },
	{ "NOREPLICAS", { NOT_NOW },
	    "it has fewer replicas than min-replicas-to-write requires" },
	{ "MISCONF", { NOT_NOW }, DISK },
	{ "OOM", { NOT_NOW, .cause = FAILURE_SERVER_FULL },
	    "raise maxmemory, or delete what is not needed" },
	{ "MASTERDOWN", { ELSEWHERE }, MASTER },
	{ "READONLY", { ELSEWHERE }, MASTER },
	{ "UNBLOCKED", { ELSEWHERE }, NULL },
	{ "MOVED", { ELSEWHERE, .cause = FAILURE_MOVED }, NODE },
	{ "ASK", { ELSEWHERE, .cause = FAILURE_ASK }, NODE },
	{ "NOAUTH", { REFUSED, .cause = FAILURE_LOGIN }, PASSWORD },
	{ "WRONGPASS", { REFUSED, .cause = FAILURE_WRONG_PASSWORD }, PASSWORD },
	{ "NOPERM", { REFUSED, .cause = FAILURE_NO_PERMISSION }, NULL },
	{ "DENIED", { REFUSED }, NULL },
	{ "WRONGTYPE", { USELESS }, NULL },
	{ "CROSSSLOT", { USELESS, .cause = FAILURE_CROSS_SLOT }, NULL },
	{ "NOSCRIPT", { FAILED, .cause = FAILURE_UNKNOWN_SCRIPT }, NULL },
};

/* By what an error of the code ERR says.  The first row that fits counts. */
static const struct meaning phrases[] = {
	/* It goes on to quote the arguments, in which any words may stand. */
	{ "ERR unknown command ", { FAILED }, NULL },
	{ "ERR AUTH ", { FAILED, .cause = FAILURE_LOGIN }, NULL },
	{ "max number of clients", { NOT_NOW }, "raise its maxclients" },
	/* Nobody may send this much before AUTH. */
	{ "unauthenticated ", { REFUSED, .cause = FAILURE_LOGIN }, PASSWORD },
	{ "ACL failure in script", { REFUSED }, NULL },
	{ EXECUTING, { REFUSED }, NULL },
	/* Its slot is on the way to another node, and so are some of its keys. */
	{ "non local key", { NOT_NOW, .cause = FAILURE_NON_LOCAL_KEY }, NULL },
	{ "accessed during rehashing",
	    { NOT_NOW, .cause = FAILURE_SLOT_MOVING }, NULL },
	/* Atomic slot migration: the old owner deletes its copy. */
	{ "slot being trimmed", { NOT_NOW }, NULL },
	{ "cluster mode", { FAILED, .cause = FAILURE_CLUSTER_MODE }, NULL },
};

static const struct meaning unknown = { .verdict = { FAILED } };

/* By the first word of TEXT; or NULL. */
static const struct meaning *
meaning_of_code(const char *text)
{
	struct span code = { text, strcspn(text, " ") };

	for (size_t i = 0; i < sizeof(codes) / sizeof(*codes); i++)
		if (span_is(code, codes[i].words))
			return &codes[i];
	return NULL;
}

static const struct meaning *
meaning_of(const char *text)
{
	const struct meaning *m = meaning_of_code(text);

	if (m != NULL)
		return m;
	/* Up to 6.2 what a script caught and returned begins with its place. */
	if (strncmp(text, "ERR ", 4) != 0 &&
	    strncmp(text, PLACE, sizeof(PLACE) - 1) != 0)
		return &unknown;
	for (size_t i = 0; i < sizeof(phrases) / sizeof(*phrases); i++)
		if (strstr(text, phrases[i].words) != NULL)
			return &phrases[i];
	/*
	 * Up to Redis 6.2 the error of a command inside a script comes wrapped:
	 * "ERR Error running script (call to f_...): @user_script:1:
	 * @user_script: 1: -OOM command not allowed ...".  Later ones begin
	 * with the code.
	 */
	for (; (text = strstr(text, ": ")) != NULL; text += 2) {
		m = meaning_of_code(text + (text[2] == '-' ? 3 : 2));
		/* A script that has run must not be sent again as unknown. */
		if (m != NULL && m->verdict.cause != FAILURE_UNKNOWN_SCRIPT)
			return m;
	}
	return &unknown;
}

struct reply_verdict
reply_judge(const char *text)
{
	return meaning_of(text)->verdict;
}

enum failure_cause
reply_cause(const struct reply *r)
{
	return reply_kind(r) == REPLY_ERROR ? reply_judge(reply_text(r)).cause
					    : FAILURE_OTHER;
}

const char *
reply_advice(const char *text)
{
	const struct meaning *m = meaning_of(text);

	if (m->advice == NULL)
		return "";
	/* A failed append-only log gives MISCONF too, but has no setting. */
	if (strcmp(m->words, "MISCONF") == 0 &&
	    strstr(text, "RDB snapshots") != NULL)
		return DISK "; CONFIG SET stop-writes-on-bgsave-error no "
			    "allows writes meanwhile";
	return m->advice;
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
