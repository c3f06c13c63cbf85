/* SPDX-License-Identifier: MIT */
/*
 * A request, from one phase to the next: connecting, if need be, sending,
 * hearing.  What the server answers may lead to another question first.
 */
#include <poll.h>
#include <string.h>

#include "base/time/deadline.h"
#include "base/time/duration.h"
#include "redis/session/cluster.h"
#include "redis/session/replicas.h"
#include "redis/session/session_inner.h"
#include "redis/session/session_login.h"
#include "redis/session/session_optional.h"
#include "redis/session/session_restart.h"
#include "redis/url/url.h"

#define ROLE_TIME (500 * DEADLINE_MS)
/* A Sentinel takes longer than this from its decision to the promotion. */
#define CONFIRMED_TIME (100 * DEADLINE_MS)
#define REDIRECTS_MAX 5
#define DAY_MS (24 * 60 * 60 * 1000)

/* ------------------------------------------------------------------ */
/* The phases of a request.  Each gives RESULT_OK to go on with s->phase. */

static struct session_request
request_at(const struct session_batch *b, size_t i)
{
	if (b->requests != NULL)
		return b->requests[i];
	return (struct session_request){ .kind = b->kind,
		.script = b->script,
		.nkeys = b->nkeys,
		.argc = b->argc,
		.argv = b->argv + i * b->argc };
}

static enum result
ask(struct session *s, enum session_question question)
{
	static const char *const role[] = { "ROLE" };
	struct replicas_words wait;
	struct session_request q = s->request;

	if (question == QUESTION_PROBE)
		q = session_restart_probe(s);
	if (question == QUESTION_ROLE)
		q = (struct session_request){ .argc = 1, .argv = role };
	if (question == QUESTION_REPLICAS)
		q = replicas_request(s, &wait);
	if (question != QUESTION_REQUEST || s->probed)
		s->awaited = 1;
	session_greet_node(s);
	session_put(s, &q, question != QUESTION_REQUEST);
	for (size_t left = s->awaited; left > 1; left--) {
		q = request_at(s->batch, s->batch->count - left + 1);
		session_put(s, &q, false);
	}
	s->question = question;
	s->phase = PHASE_SEND;
	return RESULT_OK;
}

/* Send the request on the open connection, or what has to come before it. */
static enum result
proceed(struct session *s)
{
	bool yields = s->request.acquires && s->request.kind <= SESSION_ASK;
	enum session_restart_step step =
	    yields ? session_restart_next(s) : SESSION_RESTART_SEND;

	if (step == SESSION_RESTART_PROBE)
		return ask(s, QUESTION_PROBE);
	if (step == SESSION_RESTART_SEND)
		return ask(s, s->uncached ? QUESTION_SCRIPT : QUESTION_REQUEST);
	s->phase = PHASE_YIELD;
	return RESULT_PENDING;
}

/* The server has violated the protocol: "'db1:6379' HOW". */
static enum result
drop_broken(struct session *s, const char *how)
{
	return session_drop(s, session_fail(s, RESULT_BROKEN, "'%s' %s",
				   session_endpoint(s), how));
}

/* Whether the request counts only if the Sentinels confirm the server. */
static bool
is_guarded(const struct session *s)
{
	return s->request.script != NULL && s->request.kind <= SESSION_ASK &&
	       locator_has_sentinels(s->locator);
}

static bool
is_unconfirmed(const struct session *s)
{
	return is_guarded(s) &&
	       s->began - s->locator->sentinels.confirmed_at > CONFIRMED_TIME;
}

/*
 * A server reads 16 KiB at a time.  If it cannot send its reply to what came
 * before it drops us, and what it has not read.  So the script that it may have
 * is called first, which is short, and then with its text.
 */
static enum result
say_goodbye(struct session *s)
{
	if (s->state == SESSION_CLOSED || s->state == SESSION_SUBSCRIBED) {
		s->phase = PHASE_NONE;
		return RESULT_OK;
	}
	session_put(s, &s->request, false);
	return ask(s, QUESTION_SCRIPT);
}

static enum result
begin(struct session *s)
{
	if (s->request.kind == SESSION_GOODBYE)
		return say_goodbye(s);
	if (s->request.kind == SESSION_UNDO) {
		if (s->state == SESSION_READY || s->state == SESSION_UNFIT)
			return ask(s, QUESTION_REQUEST);
		return session_fail(s, RESULT_BROKEN,
		    "'%s' is not connected any more", session_endpoint(s));
	}
	if (!session_check(s) || s->state != SESSION_READY)
		session_close(s);
	else if (!is_unconfirmed(s))
		return proceed(s);
	s->generation = s->locator->generation;
	s->phase = PHASE_FIND;
	return RESULT_OK;
}

/* Until when there must be a connection. */
static int64_t
connected_until(const struct session *s)
{
	int64_t most = s->settings.connect_ns;

	return most > 0 && most < s->deadline - s->began ? s->began + most
							 : s->deadline;
}

static enum result
find_first(struct session *s)
{
	enum result r = RESULT_OK;

	if (locator_needs_search(s->locator) || is_unconfirmed(s))
		r = s->locator->finder->step(
		    s->locator, &s->settings, connected_until(s), &s->why);
	s->primary->down |= r != RESULT_OK && r != RESULT_PENDING;
	if (r != RESULT_OK)
		return r;
	if (session_is_open(s))
		return proceed(s);
	session_close(s);
	s->generation = s->locator->generation;
	s->attempt_ends = s->deadline;
	if (s->locator->finder != NULL && s->settings.attempt_ns > 0)
		s->attempt_ends = deadline_min(
		    s->deadline, deadline_now() + s->settings.attempt_ns);
	s->phase = PHASE_CONNECT;
	return RESULT_OK;
}

static enum result
greet_and_proceed(struct session *s)
{
	session_greet(s);
	return proceed(s);
}

static enum result
connect_first(struct session *s)
{
	enum result r = transport_open(&s->transport, s->locator,
	    deadline_min(connected_until(s), s->attempt_ends), &s->why);

	/* A server whose name is still being looked up has not been tried. */
	if (r != RESULT_OK && r != RESULT_PENDING &&
	    !addresses_are_awaited(&s->locator->addresses))
		locator_doubt(s->locator, LOCATOR_SUSPECT);
	s->primary->down |= r == RESULT_BROKEN;
	if (r != RESULT_OK)
		return r;
	s->deadline = s->attempt_ends;
	s->state = SESSION_READY;
	s->check_name_at = addresses_update_at(&s->locator->addresses);
	s->spoke = false;
	s->in.start = s->in.end = 0;
	memset(&s->scan, 0, sizeof(s->scan));
	session_restart_reset(s);
	if (!session_greet_default(s))
		return greet_and_proceed(s);
	s->question = QUESTION_LOGIN;
	s->phase = PHASE_SEND;
	return RESULT_OK;
}

static enum result
deliver(struct session *s)
{
	enum result r = session_push(s);

	/*
	 * A server that cannot send its reply to the request before drops us,
	 * and what it has not read of us: that reply is taken if it is on its
	 * way.  Nothing else is waited for.
	 */
	if (s->request.kind == SESSION_GOODBYE &&
	    (r != RESULT_OK || s->state != SESSION_STALE)) {
		s->phase = PHASE_NONE;
		return RESULT_OK;
	}
	if (r == RESULT_PENDING)
		return r;
	s->phase = PHASE_HEAR;
	/*
	 * A reply is hardly ever there yet: to wait for it first saves a call.
	 * But who hung up may have said why before.
	 */
	return r == RESULT_OK && deadline_now() < s->deadline ? RESULT_PENDING
							      : RESULT_OK;
}

/* The server's error, as the answer to the request. */
static enum result
judge_error(struct session *s, const char *text)
{
	struct reply_verdict v;

	if (s->question == QUESTION_REQUEST && s->request.script != NULL &&
	    reply_judge(text).cause == FAILURE_UNKNOWN_SCRIPT) {
		s->uncached = true;
		return s->awaited == 0 ? proceed(s)
				       : drop_broken(s, "lost a loaded script");
	}
	v = session_judge(s, text, TOPIC_REQUEST, &s->why);
	/* That is why the nodes send us to and fro, until the slot has moved. */
	if (s->redirects == REDIRECTS_MAX && s->asking_error[0] != '\0') {
		(void)session_judge(s, s->asking_error, TOPIC_ASKING, &s->why);
		s->why.status = v.status;
	}
	if (v.elsewhere)
		locator_wrong_server(s->locator, s->generation);
	/* The next attempt is to greet anew, or to go elsewhere. */
	if (v.elsewhere || v.result == RESULT_REFUSED)
		session_close(s);
	if (reply_denied(text).right != REPLY_RIGHT_ABSENT || s->awaited > 0)
		return v.result;
	/*
	 * A Sentinel has hardly any command of a server; ROLE it answers, to
	 * whoever may ask it anything.
	 */
	s->verdict = v.result;
	s->deadline = deadline_now() + ROLE_TIME;
	return ask(s, QUESTION_ROLE);
}

/* Begin the request again on a new connection, where s->locator leads now. */
static enum result
start_over(struct session *s)
{
	session_close(s);
	s->redirects++;
	s->awaited = 1;
	s->phase = PHASE_FIND;
	return RESULT_OK;
}

/* A greeting failed, and so did the request.  Another password may help. */
static enum result
after_failed_greeting(struct session *s)
{
	if (s->login_repeated || s->redirects == REDIRECTS_MAX ||
	    s->awaited > 0 || s->request.kind >= SESSION_UNDO ||
	    !session_login_has_other(s))
		return session_drop(s, s->verdict);
	s->login_repeated = true;
	s->verdict = RESULT_OK;
	return start_over(s);
}

/* A reply that is not for the caller. */
static enum result
judge(struct session *s, const struct reply *reply)
{
	if (s->question == QUESTION_ROLE &&
	    strcmp(reply_word(reply), "sentinel") == 0) {
		failure_set(&s->why, STATUS_CONFIG,
		    "'%s' is a Sentinel, which stores no locks: to find its "
		    "master, use redis+sentinel://HOST:PORT/NAME",
		    session_endpoint(s));
		s->verdict = session_drop(s, RESULT_FAILED);
	}
	if (s->question == QUESTION_ROLE)
		return s->verdict;
	if (s->verdict != RESULT_OK)
		return after_failed_greeting(s);
	if (reply_kind(reply) == REPLY_ERROR)
		return judge_error(s, reply_text(reply));
	if (s->question == QUESTION_PROBE)
		return proceed(s);
	s->state = SESSION_SUBSCRIBED;
	if (strcmp(reply_word(reply), "subscribe") == 0)
		return RESULT_OK;
	return drop_broken(s, "did not confirm the subscription");
}

/* Another server has the keys, says this one: ask that, in the same time. */
static bool
follow(struct session *s, const struct reply *reply)
{
	return reply_kind(reply) == REPLY_ERROR && s->verdict == RESULT_OK &&
	    s->question <= QUESTION_PROBE &&
	    s->request.kind <= SESSION_ASK && s->awaited == 0 &&
	    s->redirects != REDIRECTS_MAX && !s->settings.no_redirects &&
	    cluster_redirect(s->locator, reply_text(reply));
}

/* Whether REPLY is what the caller has asked for. */
static bool
is_answer(const struct session *s, const struct reply *reply)
{
	if (s->question == QUESTION_ROLE || s->question == QUESTION_PROBE ||
	    s->request.kind == SESSION_SUBSCRIBE)
		return false;
	if (s->question == QUESTION_REPLICAS)
		return true;
	return reply_kind(reply) != REPLY_ERROR ||
	       (s->request.kind == SESSION_ASK && s->verdict == RESULT_OK);
}

/* Hold REPLY back until the replicas have confirmed it, if they must. */
static enum result
replicate(struct session *s, struct reply **reply)
{
	if (!replicas_are_awaited(s, *reply))
		return RESULT_OK;
	s->held = *reply;
	*reply = NULL;
	return ask(s, QUESTION_REPLICAS);
}

/* REPLY is what the caller has asked for. */
static enum result
answer(struct session *s, struct reply **reply)
{
	if (s->question == QUESTION_REPLICAS) {
		replicas_judge(s, *reply);
		reply_free(*reply);
		*reply = s->held;
		s->held = NULL;
	} else if (s->verdict != RESULT_OK) {
		/* It was executed, though a greeting was refused. */
		s->state = SESSION_UNFIT;
	} else if (s->awaited == 0 && is_guarded(s)) {
		s->held = *reply;
		*reply = NULL;
		s->phase = PHASE_CONFIRM;
		session_stop_search(s); /* only later answers count */
	} else {
		return replicate(s, reply);
	}
	return RESULT_OK;
}

/* rules.md: the Sentinels confirm */
static enum result
confirm(struct session *s, struct reply **reply)
{
	enum result r = s->locator->finder->step(
	    s->locator, &s->settings, s->deadline, &s->why);

	if (r == RESULT_PENDING)
		return r;
	if (r == RESULT_OK && !session_is_open(s))
		r = session_fail(s, RESULT_BROKEN,
		    "the master of '%s' changed during the request",
		    s->locator->url->endpoint);
	if (r != RESULT_OK)
		return session_drop(s, RESULT_BROKEN);
	*reply = s->held;
	s->held = NULL;
	s->phase = PHASE_NONE;
	return replicate(s, reply);
}

static enum result
hear(struct session *s, struct reply **reply)
{
	enum session_kind kind = s->request.kind;
	enum result r = session_hear_greetings(s);

	if (r == RESULT_RETRY)
		return start_over(s);
	if (r == RESULT_OK && s->question == QUESTION_LOGIN)
		return greet_and_proceed(s);
	if (r == RESULT_OK)
		r = session_take(s, reply);
	/* A proxy accepts connections while its server is down. */
	s->primary->down |= r == RESULT_BROKEN && !s->spoke;
	if (r == RESULT_BROKEN)
		session_optional_closed(s);
	if (r != RESULT_OK)
		return r == RESULT_PENDING ? r : session_drop(s, r);
	if (s->request.script != NULL)
		session_restart_note(s, *reply);
	if (--s->awaited == 0)
		s->phase = PHASE_NONE;
	if (kind == SESSION_GOODBYE)
		return RESULT_OK;
	session_optional_check(s, *reply);
	if (follow(s, *reply))
		r = start_over(s);
	else if (s->verdict == RESULT_OK && s->awaited == 0 && s->unread &&
	    kind != SESSION_SUBSCRIBE)
		r = drop_broken(s, "sent an unexpected extra reply");
	else if (is_answer(s, *reply))
		return answer(s, reply);
	else
		r = judge(s, *reply);
	reply_free(*reply);
	*reply = NULL;
	return r;
}

/* ------------------------------------------------------------------ */
/* Requests */

/* The request under way ends without its reply, for the reason R. */
static enum result
give_up(struct session *s, enum result r)
{
	if (r == RESULT_TIMEOUT) {
		int64_t ns =
		    s->deadline > s->began ? s->deadline - s->began : 0;
		char within[32];

		(void)session_fail(s, r, "no reply from '%s' within %s",
		    session_endpoint(s),
		    duration_format(within, sizeof(within),
			(ns + DEADLINE_MS / 2) / DEADLINE_MS));
		session_note_loss(s);
		locator_doubt(s->locator, LOCATOR_UNKNOWN);
	}
	session_forget_held(s);
	session_stop_search(s);
	/* Half a request is never executed, nothing to undo. */
	if (s->phase == PHASE_HEAR && s->verdict == RESULT_OK &&
	    s->question != QUESTION_LOGIN)
		s->state = SESSION_STALE;
	else if (s->phase != PHASE_FIND && s->phase != PHASE_CONFIRM)
		session_close(s);
	return r;
}

/* It has ended with R, but what was known before counts more. */
static enum result
finish(
    struct session *s, enum result r, struct reply **reply, struct failure *f)
{
	enum session_kind kind = s->request.kind;

	if (s->verdict != RESULT_OK)
		r = s->verdict;
	if (r != RESULT_OK)
		s->phase = PHASE_NONE;
	if (kind == SESSION_GOODBYE ||
	    (kind == SESSION_SUBSCRIBE && r != RESULT_OK))
		session_close(s);
	if (kind == SESSION_GOODBYE) {
		reply_free(*reply);
		*reply = NULL;
		return RESULT_OK;
	}
	if (f != NULL && r != RESULT_OK && r != RESULT_INTERRUPTED)
		*f = s->why;
	return r;
}

void
session_begin(struct session *s, const struct session_request *q)
{
	if (s->phase != PHASE_NONE && s->phase != PHASE_BEGIN)
		(void)give_up(s, RESULT_INTERRUPTED);
	s->request = *q;
	s->awaited = 1;
	s->redirects = 0;
	s->login_repeated = false;
	session_restart_reset(s);
	s->asking_error[0] = '\0';
	s->began = deadline_now();
	s->deadline = q->deadline;
	s->verdict = RESULT_OK;
	s->phase = PHASE_BEGIN;
}

enum result
session_step(struct session *s, struct reply **reply, struct failure *f)
{
	enum result r = RESULT_OK;

	*reply = NULL;
	while (r == RESULT_OK && *reply == NULL && s->phase != PHASE_NONE)
		r = s->phase == PHASE_BEGIN	? begin(s)
		    : s->phase == PHASE_FIND	? find_first(s)
		    : s->phase == PHASE_CONNECT ? connect_first(s)
		    : s->phase == PHASE_YIELD	? proceed(s)
		    : s->phase == PHASE_CONFIRM ? confirm(s, reply)
		    : s->phase == PHASE_SEND	? deliver(s)
						: hear(s, reply);
	if (r == RESULT_PENDING && s->phase >= PHASE_SEND &&
	    deadline_now() >= s->deadline)
		r = give_up(s, RESULT_TIMEOUT);
	return r == RESULT_PENDING ? r : finish(s, r, reply, f);
}

void
session_expire(struct session *s)
{
	s->deadline = deadline_min(s->deadline, deadline_now());
}

int64_t
session_watch(const struct session *s, struct pollfd *fd)
{
	int64_t at = transport_watch(&s->transport, fd);

	if (s->phase == PHASE_BEGIN)
		return 0;
	if (s->phase == PHASE_FIND || s->phase == PHASE_CONFIRM)
		return s->locator->finder->watch(s->locator, fd);
	if (s->phase == PHASE_YIELD) {
		fd->fd = -1;
		return s->resume_at;
	}
	if (s->phase != PHASE_NONE)
		return deadline_min(at, s->deadline);
	if (s->state == SESSION_READY || s->state == SESSION_SUBSCRIBED)
		return session_is_open(s) && !s->unread
		    ? deadline_min(at, session_check_name_at(s)) : 0;
	fd->fd = -1;
	return DEADLINE_NEVER;
}

/*
 * Step until the request has ended.  All waiting is done here, for what the
 * session needs or for an interrupt; what the session has counts first.
 */
static enum result
wait_for(struct session *s, struct reply **reply, struct failure *f)
{
	struct pollfd fds[2] = { [1] = { s->interrupt, POLLIN, 0 } };
	enum result r;

	while ((r = session_step(s, reply, f)) == RESULT_PENDING) {
		int64_t until = session_watch(s, &fds[0]);
		int ms = deadline_poll_ms(until, deadline_now());

		/* poll(2) counts without suspend: look again once a day. */
		if (ms < 0 || ms > DAY_MS)
			ms = DAY_MS;
		if (poll(fds, 2, ms) > 0 && fds[0].revents == 0)
			return finish(
			    s, give_up(s, RESULT_INTERRUPTED), reply, f);
	}
	return r;
}

enum result
session_call(struct session *s, const struct session_request *q,
    struct reply **reply, struct failure *f)
{
	struct reply *unwanted = NULL;
	enum result r;

	session_begin(s, q);
	r = wait_for(s, reply != NULL ? reply : &unwanted, f);
	reply_free(unwanted);
	return r;
}

enum result
session_many(struct session *s, const struct session_batch *b,
    int64_t deadline, struct failure *f)
{
	enum result r = RESULT_OK;

	s->batch = b;
	for (size_t i = 0; i < b->count && r == RESULT_OK; i++) {
		struct session_request q = request_at(b, i);
		struct reply *reply;

		q.deadline = i > 0 && b->reply_ns > 0
		    ? deadline_now() + b->reply_ns : deadline;
		/*
		 * The first goes alone: it greets a new connection, and teaches
		 * the server the script.
		 */
		if (i < 2) {
			session_begin(s, &q);
			s->awaited = i == 0 ? 1 : b->count - 1;
		} else {
			s->request = q;
			if (b->reply_ns > 0)
				s->deadline = q.deadline;
		}
		r = wait_for(s, &reply, f);
		if (r == RESULT_OK)
			b->each(b->arg, i, reply);
		else
			reply_free(reply);
	}
	s->batch = NULL;
	/* Replies may still come: nothing else must take them for its own. */
	if (r != RESULT_OK)
		session_close(s);
	return r;
}
