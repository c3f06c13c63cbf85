/* SPDX-License-Identifier: MIT */
/*
 * Nothing is stored: to look at a lock is to ask its subscribers, and to take
 * one away is to end a connection, which is found by its name.  But netflock is
 * told, and keeps the lock until its command has ended.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/number.h"
#include "base/status.h"
#include "lock/portalocker/portalocker.h"
#include "lock/seen.h"
#include "lock/snapshot.h"
#include "lock/walk.h"

/* Who has not answered by then is told of as such. */
#define ANSWERS (400 * DEADLINE_MS)
#define TRIES 3
#define ANSWERS_MAX 500
#define ID_NETFLOCK "netflock/" /* as in portalocker_inspect.lua */

/* ------------------------------------------------------------------ */
/* Asking the subscribers. */

struct inquiry {
	struct operator *a;
	const char *name;
	struct portalocker_ping ping;
	struct session *answers;
	int64_t count; /* so many got the ping */
	int64_t until; /* for the answers */
};

static enum result
begin(struct inquiry *i, struct failure *f)
{
	const char *const channel[] = { i->ping.response };
	struct session_request q = { .kind = SESSION_SUBSCRIBE,
		.argc = 1,
		.argv = channel,
		.deadline = i->a->deadline };
	struct reply *none;

	session_free(i->answers);
	i->answers = session_another(i->a->session);
	if (i->answers == NULL ||
	    portalocker_name_answers(&i->ping, i->name) == -1) {
		failure_set(f, STATUS_OS, "out of memory");
		return RESULT_FAILED;
	}
	return session_call(i->answers, &q, &none, f);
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
	i->until = deadline_now() + ANSWERS;
	reply_free(r);
	text_free(&text);
	return result;
}

/* The next answer: OK, or TIMEOUT if there will be none. */
static enum result
hear(struct inquiry *i, char text[static PORTALOCKER_MESSAGE])
{
	struct pollfd fds[2] = { [1] = { i->a->interrupt_fd, POLLIN, 0 } };

	for (;;) {
		int n = session_message(i->answers, text, PORTALOCKER_MESSAGE);
		int64_t now = deadline_now();

		if (n == 1)
			return RESULT_OK;
		if (n == -1 || now >= i->until)
			return RESULT_TIMEOUT;
		session_watch(i->answers, &fds[0]);
		if (poll(fds, 2, deadline_poll_ms(i->until, now)) > 0 &&
		    fds[1].revents != 0)
			return RESULT_INTERRUPTED;
	}
}

/* ------------------------------------------------------------------ */
/* Looking. */

/* The COUNT answers of TEXTS, each ended by NUL, as a snapshot. */
static enum result
take(struct inquiry *i, const struct text *texts, int64_t count,
    struct snapshot *in, struct failure *f)
{
	const char *argv[2 + ANSWERS_MAX], *at = text_string(texts);
	struct session_request q = { .script = &script_portalocker_inspect,
		.argc = 2 + (size_t)count,
		.argv = argv };
	struct reply *r;
	char mute[24];
	enum result result;

	snprintf(mute, sizeof(mute), "%" PRId64, i->count - count);
	argv[0] = i->a->token != NULL ? i->a->token : "";
	argv[1] = mute;
	for (int64_t n = 0; n < count; n++, at += strlen(at) + 1)
		argv[2 + n] = at;
	i->a->deadline = deadline_now() + i->a->io_ns;
	result = walk_call(i->a, &q, &r, f);
	if (result == RESULT_OK && snapshot_take(in, i->name, r) == -1)
		return walk_unexpected("inspect", f);
	return result;
}

/* Ask once: the answers, and how many.  TIMEOUT: they are not all. */
static enum result
gather(struct inquiry *i, struct text *texts, int64_t *count, struct failure *f)
{
	char text[PORTALOCKER_MESSAGE];
	enum result result = ask(i, f);

	text_empty(texts);
	*count = 0;
	if (result != RESULT_OK)
		return result == RESULT_TIMEOUT ? RESULT_BROKEN : result;
	if (i->count > ANSWERS_MAX)
		i->count = ANSWERS_MAX;
	while (result == RESULT_OK && *count < i->count) {
		result = hear(i, text);
		if (result != RESULT_OK)
			break;
		/* Who has just gone tells whoever asked. */
		if (strcmp(text, PORTALOCKER_FREE) == 0)
			continue;
		text_add(texts, text, strlen(text) + 1);
		++*count;
	}
	return result;
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	struct inquiry i = { .a = a, .name = name,
		.ping = { .message = "ping", .number = 1 } };
	struct text texts = { 0 };
	int64_t count = 0;
	enum result result = RESULT_TIMEOUT;

	(void)waiters;
	/* Who is about to renew, or to go, may have had no time for it. */
	for (int n = 0; n < TRIES && result == RESULT_TIMEOUT; n++)
		result = gather(&i, &texts, &count, f);
	if (result == RESULT_OK || result == RESULT_TIMEOUT)
		result = take(&i, &texts, count, in, f);
	text_free(&texts);
	session_free(i.answers);
	return result;
}

/* ------------------------------------------------------------------ */
/* Connections, by their names. */

struct client {
	int64_t number;
	char text[LIMIT_NAME + 192];
	const char *lock,
	    *id; /* in it; the id is as portalocker_inspect.lua has it */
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
	if (result == RESULT_OK)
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
	char text[PORTALOCKER_MESSAGE] = "";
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
	       strcmp(text, PORTALOCKER_FREE) != 0)
		result = hear(&i, text);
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
	return strcmp(removal->id, "mute") == 0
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
	failure_set(f, STATUS_BUSY,
	    "no connection has the name of this lock's holder: end its program "
	    "(redis-py 6 and later connects again without a name)");
	return RESULT_BUSY;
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
