/* SPDX-License-Identifier: MIT */
/*
 * Rights are tried, not read: a user that has only what it needs may not look
 * them up.  Servers check rights before they look at arguments, but not
 * before they count them.  So each command comes with as many words as it
 * wants; where it would change something, one of them is such that it refuses,
 * or the key is one that nobody has.
 */
#include <stdio.h>
#include <string.h>

#include "doctor/inner.h"
#include "redis/session/grant.h"
#include "redis/session/session.h"

#define RUN 1U
#define STATUS 2U
#define RESET 4U
#define RESET_ALL 8U
#define HISTORY 16U
#define SHOWN (RUN | STATUS | RESET | RESET_ALL)
#define ALL (SHOWN | HISTORY)
#define TAKING (RESET | RESET_ALL)
#define LISTING (STATUS | RESET_ALL | HISTORY)
#define ON_CLUSTER 32U /* and nowhere else */
#define BEHIND_SENTINELS 64U /* ditto */

static const char *const commands[DOCTOR_COMMANDS] = { "run", "status",
	"reset", "reset-all", "history" };

#define KEY "\1"     /* is replaced by a key */
#define CHANNEL "\2" /* ... by a channel of the same name */

/*
 * LPUSH refuses no argument, so it would leave something behind.  The script
 * pushes only if it has found a command that the user may give and that deletes
 * the key again, or if the user has no access to the key: then both fail.
 */
#define PUSH                                                          \
	SCRIPT_FLAGS                                                  \
	"local k=ARGV[1]for _,c in ipairs({{'DEL',k},"                \
	"{'PEXPIRE',k,0},{'LTRIM',k,1,0}})do "                        \
	"local r=redis.pcall(unpack(c))"                              \
	"if type(r)=='number' or r.ok or r.err:find('access',1,true)" \
	"then redis.call('LPUSH',k,'')redis.call(unpack(c))return 1 " \
	"end end return 0"

/*
 * As docs/security.md has them; a test holds the two together.  What is
 * only good to have is not NEEDED: see there what it costs.
 */
static const struct right {
	const char *rule;
	unsigned of;	 /* whose line has it */
	unsigned needed; /* who cannot do without it */
	const char *words[8];
} rights[] = {
	{ "+eval", ALL, ALL, { "EVAL", "return", "none" } },
	{ "+evalsha", ALL, ALL, { "EVALSHA", "none", "none" } },
	{ "+scan", LISTING, LISTING, { "SCAN", "none" } },
	{ "+time", ALL, ALL, { "TIME" } },
	{ "+type", ALL, ALL, { "TYPE", KEY } },
	{ "+get", ALL, ALL, { "GET", KEY } },
	{ "+set", RUN | TAKING, RUN | TAKING, { "SET", KEY, "v", "PX", "none" } },
	{ "+del", RUN | TAKING, RUN | TAKING, { "DEL", KEY } },
	{ "+pexpire", RUN | TAKING, RUN | TAKING, { "PEXPIRE", KEY, "none" } },
	{ "+hget", ALL, ALL, { "HGET", KEY, "f" } },
	{ "+hset", RUN | TAKING, RUN | TAKING,
	    { "HSET", KEY, "f", "v", "odd" } },
	{ "+hdel", RUN | TAKING, RUN | TAKING, { "HDEL", KEY, "f" } },
	{ "+zadd", RUN | TAKING, RUN | TAKING, { "ZADD", KEY, "none", "m" } },
	{ "+zcard", ALL, ALL, { "ZCARD", KEY } },
	{ "+zrange", ALL, ALL, { "ZRANGE", KEY, "0", "0" } },
	{ "+zrank", RUN, RUN, { "ZRANK", KEY, "m" } },
	{ "+zrem", RUN | TAKING, RUN | TAKING, { "ZREM", KEY, "m" } },
	{ "+zscore", RUN, RUN, { "ZSCORE", KEY, "m" } },
	{ "+lpush", RUN | TAKING, RUN, { "EVAL", PUSH, "0", KEY } },
	{ "+ltrim", RUN | TAKING, RUN, { "LTRIM", KEY, "none", "none" } },
	{ "+lrange", STATUS | HISTORY, STATUS | HISTORY,
	    { "LRANGE", KEY, "0", "0" } },
	/* Without these, a flush causes an overlap (rules.md: a recall). */
	{ "+publish", RUN | TAKING, RUN, { "PUBLISH", CHANNEL, "" } },
	{ "+pubsub|numsub", SHOWN, RUN, { "PUBSUB", "NUMSUB", CHANNEL } },
	{ "+client|setname", ALL, 0, { "CLIENT", "SETNAME", "netflock" } },
	/* rules.md: a minority of Sentinels */
	{ "+wait", RUN | BEHIND_SENTINELS, RUN, { "WAIT", "0", "1" } },
	{ "+asking", ALL | ON_CLUSTER, 0, { "ASKING" } },
	{ "+cluster|slots", LISTING | ON_CLUSTER, LISTING,
	    { "CLUSTER", "SLOTS" } },
	{ "+cluster|nodes", LISTING | ON_CLUSTER, 0, { "CLUSTER", "NODES" } },
	/* Last: nothing else can be asked behind it. */
	{ "+subscribe", RUN, RUN, { "SUBSCRIBE", CHANNEL } },
};
#define COUNT (sizeof(rights) / sizeof(*rights))

static_assert(COUNT <= DOCTOR_RIGHTS, "there is room for all");

static bool
has_word(size_t n, const char *word)
{
	const char *const *at = rights[n].words;

	while (*at != NULL && strcmp(*at, word) != 0)
		at++;
	return *at != NULL;
}

bool
doctor_rights_probe(struct doctor_probe *p, size_t n, const char *prefix,
    const char *name, const char *random)
{
	if (n >= COUNT)
		return false;
	/* Below the lock's own name: a user may have but that one. */
	(void)snprintf(p->key, sizeof(p->key), "%s:{%s}:%s", prefix,
	    name != NULL ? name : "doctor", random);
	memcpy(p->words, rights[n].words, sizeof(p->words));
	for (const char **word = p->words; *word != NULL; word++)
		if (strcmp(*word, KEY) == 0 || strcmp(*word, CHANNEL) == 0)
			*word = p->key;
	p->for_cluster = (rights[n].of & ON_CLUSTER) != 0;
	p->for_sentinels = (rights[n].of & BEHIND_SENTINELS) != 0;
	return true;
}

/* What an error says about right N: whether it is one for want of it. */
static void
note_error(struct doctor_rights *r, size_t n, const char *text)
{
	struct reply_denial denial = reply_denied(text);
	enum failure_cause cause = reply_judge(text).cause;
	bool by_eval = denial.right != REPLY_RIGHT_COMMAND ||
		       strcmp(denial.command, "eval") == 0;

	r->full |= cause == FAILURE_SERVER_FULL;
	r->database_denied |= denial.right == REPLY_RIGHT_DATABASE;
	if (denial.right == REPLY_RIGHT_ABSENT)
		r->has[n] = DOCTOR_ABSENT;
	/* Not every server begins what a script says with NOPERM. */
	if (denial.right == REPLY_RIGHT_KEY)
		r->keys_denied = true;
	else if (denial.right == REPLY_RIGHT_CHANNEL)
		r->channels_denied = true;
	else if (by_eval && has_word(n, PUSH))
		r->has[n] = DOCTOR_UNTRIED;
	else if (denial.right == REPLY_RIGHT_COMMAND ||
		 cause == FAILURE_NO_PERMISSION)
		r->has[n] = DOCTOR_LACKS;
}

void
doctor_rights_note(
    struct doctor_rights *r, size_t n, const struct reply *reply)
{
	r->has[n] = DOCTOR_HAS;
	/* A proxy may refuse PUSH only because it declares no key. */
	if (reply == NULL)
		r->has[n] = has_word(n, PUSH) ? DOCTOR_UNTRIED : DOCTOR_ABSENT;
	else if (reply_kind(reply) == REPLY_ERROR)
		note_error(r, n, reply_text(reply));
	else if (has_word(n, PUSH) && reply_integer(reply, 1) == 0)
		r->has[n] = DOCTOR_UNTRIED;
	/* Scripts may have TIME although a proxy lacks it: the trial decides. */
	if (r->has[n] == DOCTOR_ABSENT && has_word(n, "TIME"))
		r->has[n] = DOCTOR_HAS;
	if (r->has[n] != DOCTOR_HAS)
		return;
	r->keys_tried |= has_word(n, KEY);
	/* NUMSUB is free to ask for any. */
	r->channels_tried |= has_word(n, CHANNEL) && !has_word(n, "NUMSUB");
}

void
doctor_rights_lack_time(struct doctor_rights *r)
{
	for (size_t n = 0; n < COUNT; n++)
		if (has_word(n, "TIME"))
			r->has[n] = DOCTOR_ABSENT;
}

/* What one subcommand lacks; BIT is its bit in a right's "of" and "needed". */
struct verdict {
	char missing[500], absent[500]; /* rules, each behind a blank */
	struct grant grant;
	bool needed;   /* it cannot do without them */
	bool complete; /* all could be tried */
};

static void
add(char list[static 500], const char *rule)
{
	size_t used = strlen(list);

	(void)snprintf(list + used, 500 - used, " %s", rule);
}

/* A right that could not be tried (not SURE) is in the advice only. */
static void
add_missing(struct verdict *v, const char *rule, bool sure)
{
	if (sure)
		add(v->missing, rule);
	v->complete = v->complete && sure;
	grant_add(&v->grant, rule);
}

static void
list_patterns(const struct doctor_rights *r, unsigned bit,
    const struct session_settings *settings, struct verdict *v)
{
	char rule[GRANT_RULE];

	if (r->keys_denied || !r->keys_tried)
		add_missing(v,
		    grant_rule(rule, '~', settings->prefix, settings->name),
		    r->keys_denied);
	v->needed = r->keys_denied;
	if ((!r->channels_denied && r->channels_tried) ||
	    (bit & (RUN | TAKING)) == 0)
		return;
	add_missing(v, grant_rule(rule, '&', settings->prefix, settings->name),
	    r->channels_denied);
	v->needed = v->needed || (bit == RUN && r->channels_denied);
}

static void
list_commands(const struct doctor_rights *r, unsigned bit, struct verdict *v)
{
	for (size_t i = 0; i < COUNT; i++) {
		if ((rights[i].of & bit) == 0 || r->has[i] == DOCTOR_HAS)
			continue;
		if (r->has[i] == DOCTOR_ABSENT)
			add(v->absent, rights[i].rule + 1);
		else
			add_missing(
			    v, rights[i].rule, r->has[i] == DOCTOR_LACKS);
		v->needed = v->needed || (r->has[i] != DOCTOR_UNTRIED &&
					     (rights[i].needed & bit) != 0);
	}
}

/* Only run must work: others are for those who look after locks. */
void
doctor_rights_judge(const struct doctor_rights *r, size_t n, const char *user,
    const struct session_settings *settings, struct doctor_finding *f)
{
	struct verdict v = { .complete = true };
	enum doctor_level level;

	grant_begin(&v.grant, user);
	list_patterns(r, 1U << n, settings, &v);
	list_commands(r, 1U << n, &v);
	level = v.needed && n == 0 ? DOCTOR_PROBLEM : DOCTOR_WARNING;
	if (v.absent[0] != '\0') {
		judge(f, commands[n], level, "the server has no%s", v.absent);
		snprintf(f->advice, sizeof(f->advice),
		    "renamed or disabled in its configuration");
	} else if (v.missing[0] != '\0') {
		judge(f, commands[n], level, "user '%.60s' lacks%s%s", user,
		    v.missing,
		    r->keys_denied && settings->name == NULL
			? " (if it is for some locks only, name one: "
			  "netflock doctor NAME)"
		    : v.needed ? ""
			       : ", which is optional");
		snprintf(f->advice, sizeof(f->advice), "%s", v.grant.text);
	} else if (v.complete) {
		judge(f, commands[n], DOCTOR_OK,
		    "user '%.100s' has all permissions that it needs", user);
	} else {
		judge(f, commands[n], DOCTOR_UNKNOWN,
		    "not all permissions of user '%.100s' could be tested",
		    user);
	}
}
