/* SPDX-License-Identifier: MIT */
/*
 * Nothing is stored: to look at a lock is to ask its subscribers, and to take
 * one away is to end a connection, which is found by its name.  But netflock is
 * told, and keeps the lock until its command has ended.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/number.h"
#include "base/text/seen.h"
#include "lock/portalocker/portalocker.h"
#include "lock/walk.h"

/* Who has not answered by then is told of as such. */
#define ANSWERS (400 * DEADLINE_MS)
#define TRIES 3
/* A holder's id is the part of its connection's name that is not the lock's. */
#define ID_NETFLOCK "netflock/"
#define ID_PYTHON "lock"
#define ID_MUTE "mute" /* all subscribers that do not answer */

/* ------------------------------------------------------------------ */
/* Asking the subscribers. */

struct inquiry {
	struct operator *a;
	const char *name;
	struct portalocker_ping ping;
	struct session *answers;
	struct snapshot *in; /* takes the answers; NULL: they do not matter */
	int64_t count; /* so many got the ping */
	int64_t answered;
	bool freed;    /* PORTALOCKER_FREE has arrived */
	int64_t until; /* for the answers */
};

static enum result
begin(struct inquiry *i, struct failure *f)
{
	const char *const channel[] = { i->ping.response };
	enum result result;

	session_free(i->answers);
	i->answers = session_another(i->a->session);
	if (i->answers == NULL ||
	    portalocker_name_channel(i->ping.response, i->name) == -1)
		return lock_fail(f, STATUS_OS, "out of memory");
	subscription_begin(i->answers, channel, 1, i->a->deadline);
	while ((result = subscription_step(i->answers, f)) == RESULT_PENDING)
		if (!operator_sleep(i->a, i->answers, DEADLINE_NEVER))
			return RESULT_INTERRUPTED;
	return result;
}

static enum result
ask(struct inquiry *i, struct failure *f)
{
	struct text text = { 0 };
	const char *argv[2] = { i->name };
	struct session_request q = { .script = &script_portalocker_look,
		.nkeys = 1,
		.argc = 2,
		.argv = argv };
	struct reply *r = NULL;
	enum result result = begin(i, f);

	if (result != RESULT_OK)
		return result;
	portalocker_put_ping(&text, &i->ping);
	argv[1] = text_string(&text);
	result = walk_call(i->a, &q, &r, f);
	i->count = reply_integer(r, 0);
	i->answered = 0;
	i->until = deadline_now() + ANSWERS;
	reply_free(r);
	text_free(&text);
	return result;
}

/* ------------------------------------------------------------------ */
/* Looking. */

static void
add_holder(struct snapshot *in, const struct portalocker_answer *a,
    const char *id)
{
	struct snapshot_holder h = snapshot_new_holder;
	int64_t now_ms = deadline_now() / DEADLINE_MS;

	h.token = snapshot_string(in, a->id);
	h.id = snapshot_string(in, id);
	h.state = a->claims ? SNAPSHOT_GRANTED
	    : a->revoked    ? SNAPSHOT_REVOKED : SNAPSHOT_HELD;
	h.kind = !a->known ? SNAPSHOT_PROGRAM
	    : a->script	   ? SNAPSHOT_SCRIPT : SNAPSHOT_COMMAND;
	h.owner = snapshot_owner(in, &a->owner);
	h.held_ms = a->held_ms;
	h.lease_ms = a->lease_ms;
	h.ttl_ms = a->ttl_ms;
	if (a->replace_ms >= 0)
		h.replace_at = a->replace_ms < now_ms
		    ? (now_ms - a->replace_ms) * DEADLINE_MS : 1;
	h.limit = a->mode != PORTALOCKER_SHARED;
	h.live = true;
	h.endless = !a->known;
	snapshot_add_holder(in, &h);
}

/* A holder that does not identify itself; WHAT is shown as its command. */
static void
add_unknown(struct snapshot *in, const char *id, const char *what)
{
	struct portalocker_answer a = { .id = "unknown",
		.mode = PORTALOCKER_EXCLUSIVE,
		.held_ms = -1, .lease_ms = -1, .ttl_ms = -1, .replace_ms = -1 };

	snprintf(a.owner.command, sizeof(a.owner.command), "%s", what);
	add_holder(in, &a, id);
}

static void
add_subscriber(struct snapshot *in, const struct portalocker_answer *a)
{
	struct snapshot_waiter w = snapshot_new_waiter;
	char id[sizeof(ID_NETFLOCK) + sizeof(a->id)];

	snprintf(id, sizeof(id), "%s%s", a->known ? ID_NETFLOCK : ID_PYTHON "-",
	    a->id);
	if (a->id[0] == '\0') {
		add_unknown(in, ID_PYTHON, "portalocker before 4.0");
	} else if (a->mode != PORTALOCKER_PENDING) {
		add_holder(in, a, id);
	} else {
		w.token = snapshot_string(in, a->id);
		w.owner = snapshot_owner(in, &a->owner);
		w.waiting_ms = a->held_ms;
		w.limit = 1;
		w.live = true;
		snapshot_add_waiter(in, &w);
	}
}

static bool
take_answer(void *arg, const char *text)
{
	struct inquiry *i = arg;
	struct portalocker_answer a;

	/* Who has just gone tells whoever asked. */
	if (strcmp(text, PORTALOCKER_FREE) == 0) {
		i->freed = true;
	} else if (i->in != NULL && i->answered < i->count) {
		i->answered++;
		portalocker_read_answer(text, &a);
		if (!a.guard)
			add_subscriber(i->in, &a);
	}
	return true;
}

/* Receive answers, or wait for some.  TIMEOUT: there will be no more. */
static enum result
receive(struct inquiry *i)
{
	int count = subscription_receive(i->answers, take_answer, i);

	if (count == -1 || deadline_now() >= i->until)
		return RESULT_TIMEOUT;
	return count > 0 || operator_sleep(i->a, i->answers, i->until)
	    ? RESULT_OK : RESULT_INTERRUPTED;
}

/* Ask once, and begin a snapshot of the answers.  TIMEOUT: some are missing. */
static enum result
gather(struct inquiry *i, struct failure *f)
{
	enum result result = ask(i, f);

	snapshot_begin(i->in, i->name);
	if (result != RESULT_OK)
		return result == RESULT_TIMEOUT ? RESULT_BROKEN : result;
	while (result == RESULT_OK && i->answered < i->count)
		result = receive(i);
	return i->answered < i->count ? result : RESULT_OK;
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	struct inquiry i = { .a = a, .name = name, .in = in,
		.ping = { .message = "ping", .number = 1 } };
	enum result result = gather(&i, f);
	char mute[48];

	(void)waiters;
	/* Who is about to renew, or to go, may have had no time for it. */
	for (int n = 1; n < TRIES && result == RESULT_TIMEOUT; n++) {
		snapshot_free(in);
		result = gather(&i, f);
	}
	session_free(i.answers);
	if (result != RESULT_OK && result != RESULT_TIMEOUT) {
		snapshot_free(in);
		return result;
	}
	snprintf(mute, sizeof(mute), "%" PRId64 " without an answer",
	    i.count - i.answered);
	in->hides_waiters = true;
	in->incomplete = result == RESULT_TIMEOUT;
	if (in->incomplete && a->token == NULL)
		add_unknown(in, ID_MUTE, mute);
	return snapshot_end(in, f);
}

/* ------------------------------------------------------------------ */
/* Connections, by their names. */

struct client {
	int64_t number;
	char text[LIMIT_NAME + 192];
	const char *lock,
	    *id; /* in it; as in a snapshot */
};

static bool
is_netflock(const char *id)
{
	return strncmp(id, ID_NETFLOCK, strlen(ID_NETFLOCK)) == 0;
}

/* "netflock/ID/NAME", "NAME-lock" or "NAME-lock-ID"; false if it is none. */
static bool
split(struct client *c)
{
	char *at = c->text, *next;

	if (is_netflock(at)) {
		at = strchr(at + strlen(ID_NETFLOCK), '/');
		c->id = c->text;
		c->lock = at != NULL ? at + 1 : "";
	} else {
		/* A lock may be called "a-lock-b". */
		for (next = strstr(at, "-lock"); next != NULL;
		     next = strstr(at + 1, "-lock"))
			at = next;
		c->id = at + 1;
		c->lock = c->text;
		if (at[0] != '-' ||
		    (at[5] != '\0' && (at[5] != '-' ||
					  strspn(at + 6, "0123456789abcdef") !=
					      TOKEN_SIZE - 1 ||
					  at[5 + TOKEN_SIZE] != '\0')))
			return false;
	}
	if (at != NULL)
		*at = '\0';
	return *c->lock != '\0';
}

/* The next connection of a lock in what CLIENT LIST says, a line for each. */
static bool
next_client(const char **at, struct client *c)
{
	while (**at != '\0') {
		const char *line = *at, *name = strstr(line, " name=");
		size_t len = strcspn(line, "\n");

		*at = line + len + (line[len] != '\0');
		if (name == NULL || name > line + len)
			continue;
		name += strlen(" name=");
		snprintf(c->text, sizeof(c->text), "%.*s",
		    (int)strcspn(name, " \n"), name);
		/* "id=12 ..." */
		number_leading(
		    line + strcspn(line, "=") + 1, LIMIT_NUMBER, &c->number);
		if (split(c))
			return true;
	}
	return false;
}

static enum result
list_clients(struct operator *a, struct reply **r, struct failure *f)
{
	static const char *const argv[] = { "CLIENT", "LIST" };
	struct session_request q = { .argc = 2, .argv = argv };

	return walk_call(a, &q, r, f);
}

static enum result
end_client(struct operator *a, const struct client *c, int64_t *count,
    struct failure *f)
{
	char number[24];
	const char *const argv[] = { "CLIENT", "KILL", "ID", number };
	struct session_request q = { .argc = 4, .argv = argv };
	struct reply *r;
	enum result result;

	snprintf(number, sizeof(number), "%" PRId64, c->number);
	result = walk_call(a, &q, &r, f);
	*count += reply_integer(r, 0);
	reply_free(r);
	return result;
}

/* ------------------------------------------------------------------ */
/* Taking it away. */

/* A netflock keeps the lock until its command has ended. */
static enum result
tell(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	struct inquiry i = { .a = a, .name = removal->name };
	struct portalocker_ping *p = &i.ping;
	enum result result;

	snprintf(p->message, sizeof(p->message), "%s",
	    removal->release ? "release" : "reset");
	/* Who gives it back may want to have it again at once. */
	p->number = removal->release ? INT32_MAX : 1;
	snprintf(p->id, sizeof(p->id), "%s", removal->id + strlen(ID_NETFLOCK));
	if (removal->by != NULL)
		snprintf(p->by, sizeof(p->by),
		    removal->why != NULL ? " by %s (%s)" : " by %s",
		    removal->by, removal->why);
	result = ask(&i, f);
	removal->count = i.count > 0;
	while (result == RESULT_OK && i.count > 0 && removal->release &&
	    !i.freed)
		result = receive(&i);
	session_free(i.answers);
	/* A command takes its time to end. */
	return result == RESULT_TIMEOUT && i.count > 0 ? RESULT_OK : result;
}

/*
 * Who gives no answer may be any connection, but for those of netflocks if they
 * are TOLD instead.
 */
static bool
is_meant(
    const struct client *c, const struct operator_removal *removal, bool told)
{
	if (strcmp(c->lock, removal->name) != 0)
		return false;
	return strcmp(removal->id, ID_MUTE) == 0
		   ? !told || !is_netflock(c->id)
		   : strcmp(c->id, removal->id) == 0;
}

static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	bool told = !removal->now;
	struct client c;
	struct reply *r;
	const char *at;
	enum result result;

	if (told && is_netflock(removal->id))
		return tell(a, removal, f);
	removal->now = true;
	result = list_clients(a, &r, f);
	for (at = reply_text(r); result == RESULT_OK && next_client(&at, &c);)
		if (is_meant(&c, removal, told))
			result = end_client(a, &c, &removal->count, f);
	reply_free(r);
	if (result != RESULT_OK || removal->count > 0)
		return result;
	return failure_as(RESULT_BUSY, f, STATUS_BUSY,
	    "no connection has the name of this lock's holder: end its program "
	    "(redis-py 6 and later connects again without a name)");
}

/* ------------------------------------------------------------------ */

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	struct client c;
	struct snapshot lock;
	struct reply *r;
	const char *at;
	enum result result = list_clients(a, &r, f);

	for (at = reply_text(r);
	     result == RESULT_OK && !walk->done && next_client(&at, &c);) {
		if (!seen_add(walk->seen, c.lock, strlen(c.lock)))
			continue;
		a->deadline = deadline_now() + a->io_ns;
		result = inspect(a, c.lock, walk->waiters, &lock, f);
		if (result != RESULT_OK)
			break;
		if (lock.holder_count > 0 || lock.waiting > 0)
			walk->done = !walk->found(walk->arg, &lock);
		snapshot_free(&lock);
	}
	reply_free(r);
	walk->done |= result == RESULT_OK;
	return result;
}

const struct lock_operator portalocker_operator = {
	.inspect = inspect, .reset = reset, .list = list
};
