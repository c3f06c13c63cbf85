/* SPDX-License-Identifier: MIT */
#include "lock/key/key.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/status.h"

void
key_close(struct lock *lock)
{
	struct key_lock *p = (struct key_lock *)lock;

	session_free(p->ear.session);
	session_free(p->news);
	session_free(p->requests);
}

int
key_open(struct lock *lock, const struct session_settings *settings)
{
	struct key_lock *p = (struct key_lock *)lock;

	lock->fence = -1;
	p->kind = lock->backend->kind;
	if (p->kind->signal == NULL)
		p->patience.poll_ms = p->kind->poll_ms;
	p->requests = p->ear.requests = session_new(settings);
	p->ear.session = session_new(settings);
	p->news = session_new(settings);
	if (p->requests == NULL || p->ear.session == NULL || p->news == NULL)
		return -1;
	session_share(p->ear.session, p->requests);
	session_share(p->news, p->requests);
	snprintf(p->key, sizeof(p->key), "%s%s", p->kind->key, lock->want.name);
	if (p->kind->signal != NULL)
		snprintf(p->signal, sizeof(p->signal), "%s%s", p->kind->signal,
		    lock->want.name);
	return 0;
}

/* Nobody else has such a one (rules.md: a token that was chosen). */
static bool
is_random(const struct key_lock *p)
{
	return p->lock.want.token == NULL;
}

int
key_start(struct lock *lock)
{
	struct key_lock *p = (struct key_lock *)lock;
	char random[TOKEN_SIZE];

	p->held = p->uncertain = p->queued = false;
	p->patience.since = 0;
	if (!is_random(p) || p->kind->token == NULL)
		return 0;
	memcpy(random, lock->token, sizeof(random));
	snprintf(lock->token, sizeof(lock->token), "%s%s:%s", p->kind->token,
	    lock->want.name, random);
	return 0;
}

/* ------------------------------------------------------------------ */
/* Questions. */

static void
ask(struct key_lock *p, enum session_kind kind, const struct script *script,
    const char *token)
{
	const struct lock_request *want = &p->lock.want;
	bool release = script == &script_key_release;
	struct session_request q = { .kind = kind, .script = script,
		.nkeys = 1, .argv = p->words, .deadline = p->deadline,
		.lasting = !release };
	/* Whoever hears that it was touched only looks: a write may be heard, too. */
	bool looks = !release && (want->endless || p->operation == LOCK_LISTEN);

	snprintf(p->number, sizeof(p->number), "%" PRId64,
	    release ? want->signal_ms : want->terms.ttl / DEADLINE_MS);
	p->words[0] = p->key;
	/* In a cluster a server that has not both must say so in time. */
	if (script != &script_key_renew && p->kind->signal != NULL)
		p->words[q.nkeys++] = p->signal;
	q.argc = q.nkeys;
	p->words[q.argc++] = token;
	p->words[q.argc++] = looks ? "" : p->number;
	p->words[q.argc++] =
	    script == &script_key_acquire && is_random(p) ? "1" : "0";
	p->stage = KEY_ASKING;
	p->sent = deadline_now();
	session_begin(p->requests, &q);
}

/*
 * Whatever the server has of us (rules.md: a signal is passed on).  What it
 * perhaps still executes of a request without a reply is undone by what is
 * written behind it (SESSION_GOODBYE).
 */
static void
leave(struct key_lock *p, bool idle)
{
	bool ours = p->held || (p->uncertain && is_random(p));

	if (ours || p->queued)
		ask(p, idle ? SESSION_CALL : SESSION_GOODBYE,
		    &script_key_release, ours ? p->lock.token : "");
}

static void
ask_for_operation(struct key_lock *p)
{
	bool idle = p->stage != KEY_ASKING && session_is_open(p->requests);
	const char *token = p->lock.token;

	p->stage = KEY_IDLE;
	switch (p->operation) {
	case LOCK_TRY:
	case LOCK_QUEUE:
		p->uncertain = true;
		ask(p, SESSION_CALL, &script_key_acquire, token);
		break;
	case LOCK_RENEW:
		ask(p, SESSION_CALL, &script_key_renew, token);
		break;
	case LOCK_RELEASE:
		/* Somebody else may have chosen the same token, and the lock. */
		if (p->held || is_random(p))
			ask(p, SESSION_CALL, &script_key_release, token);
		break;
	case LOCK_LEAVE:
		leave(p, idle);
		break;
	default:
		break;
	}
}

/* Who holds it for a script is told when the script gives it back. */
static void
subscribe(struct key_lock *p)
{
	struct session_request q = { .kind = SESSION_SUBSCRIBE, .argc = 1,
		.argv = p->words, .deadline = p->deadline };

	snprintf(p->channel, sizeof(p->channel), "%s:%s", p->key,
	    p->lock.token);
	p->words[0] = p->channel;
	p->stage = KEY_NEWS;
	session_begin(p->news, &q);
}

static void
open_ear(struct key_lock *p)
{
	p->stage = KEY_EAR;
	if (p->kind->signal != NULL && p->operation != LOCK_LISTEN)
		key_ear_settle(&p->ear, p->deadline);
	else
		key_ear_track(&p->ear, p->deadline);
}

static void
go_on(struct key_lock *p)
{
	if (p->operation == LOCK_QUEUE || p->operation == LOCK_LISTEN ||
	    p->ear.state == EAR_BLOCKED)
		open_ear(p);
	else
		ask_for_operation(p);
}

void
key_begin(struct lock *lock, enum lock_operation operation, int64_t deadline)
{
	struct key_lock *p = (struct key_lock *)lock;
	const struct lock_request *want = &lock->want;

	p->operation = operation;
	p->deadline = deadline;
	if (operation == LOCK_QUEUE)
		p->patience.until = deadline;
	/* Who does not hear any more, though he did, is told so. */
	if (operation == LOCK_HEAR || (operation == LOCK_LISTEN &&
		lock->listens && !session_check(p->requests)))
		p->stage = KEY_IDLE;
	else if (want->handback && want->renewed &&
		 !session_is_open(p->news) &&
		 (operation == LOCK_TRY || operation == LOCK_QUEUE ||
		     operation == LOCK_LISTEN))
		subscribe(p);
	else
		go_on(p);
}

/* ------------------------------------------------------------------ */
/* Answers. */

/* AUTH failed, yet the default user may do it, and has: take it back. */
static enum result
undo(struct key_lock *p, enum result why, const struct reply *reply)
{
	if ((p->operation != LOCK_TRY && p->operation != LOCK_QUEUE) ||
	    strcmp(reply_word(reply), "ok") != 0)
		return why;
	ask(p, SESSION_UNDO, &script_key_release, p->lock.token);
	p->stage = KEY_UNDOING;
	p->result = why;
	return RESULT_PENDING;
}

/* Its two keys are on different nodes of a cluster, unless it has a {tag}. */
static void
explain_slots(const struct key_lock *p, struct failure *f)
{
	const char *name = p->lock.want.name;
	size_t tag = strcspn(name, "}"); /* it ends at the first one */

	if (f != NULL && f->status == STATUS_CONFIG &&
	    strstr(f->text, "CROSSSLOT") != NULL)
		failure_set(f, STATUS_CONFIG,
		    "%s (on a cluster its name must have a tag: '{%.*s}')",
		    f->text, tag < 60 ? (int)tag : 60, name);
}

static enum result
hear_reply(struct key_lock *p, struct failure *f)
{
	struct reply *reply = NULL;
	bool undoing = p->stage == KEY_UNDOING;
	enum result result =
	    session_step(p->requests, &reply, undoing ? NULL : f);

	if (result == RESULT_PENDING)
		return result;
	p->stage = KEY_IDLE;
	if (result != RESULT_OK && !undoing)
		explain_slots(p, f);
	if (undoing)
		result = p->result;
	else if (result == RESULT_OK)
		result = key_answer(p, reply, f);
	else if (reply != NULL)
		result = undo(p, result, reply);
	else if (p->operation == LOCK_RELEASE)
		p->lock.maybe_released = true;
	reply_free(reply);
	return result;
}

/* While nothing is asked (rules.md: a touched key is asked for). */
static enum result
listen(struct key_lock *p, struct failure *f)
{
	enum result heard = key_ear_heard(&p->ear);
	bool returned = key_is_returned(p);

	if (heard == RESULT_BROKEN || !session_check(p->requests) ||
	    (p->operation == LOCK_LISTEN && !p->ear.denied &&
		!key_ear_hears(&p->ear)) ||
	    (p->channel[0] != '\0' && !session_is_open(p->news))) {
		failure_set(f, STATUS_UNAVAILABLE,
		    "the server closed the connection");
		return RESULT_BROKEN;
	}
	if (p->operation == LOCK_HEAR) {
		if (heard == RESULT_GRANTED)
			key_ask_soon(&p->lock, &p->patience);
		return RESULT_WAITING;
	}
	if (heard != RESULT_GRANTED && !returned)
		return RESULT_OK;
	ask(p, SESSION_CALL, &script_key_renew, p->lock.token);
	return RESULT_PENDING;
}

enum result
key_step(struct lock *lock, struct failure *f)
{
	struct key_lock *p = (struct key_lock *)lock;
	enum result result = RESULT_OK;
	struct reply *none;

	if (p->stage == KEY_NEWS) {
		result = session_step(p->news, &none, f);
		if (result != RESULT_OK)
			return result;
		go_on(p);
	}
	if (p->stage == KEY_EAR) {
		if (key_ear_step(&p->ear) == RESULT_PENDING)
			return RESULT_PENDING;
		ask_for_operation(p);
	}
	if (p->stage != KEY_IDLE)
		result = hear_reply(p, f);
	else if (p->operation == LOCK_RELEASE)
		result = key_lost(p, "lost", f);
	else if (p->operation != LOCK_LEAVE)
		result = listen(p, f);
	if (result == RESULT_PENDING)
		return result;
	lock->connected = session_is_open(p->requests);
	lock->listens = lock->connected &&
	    (p->ear.denied || p->ear.state == EAR_TRACKED);
	lock->reached = session_answered(p->requests);
	return result;
}

int
key_watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct key_lock *p = (const struct key_lock *)lock;

	if (p->stage == KEY_NEWS)
		*wake_at = session_watch(p->news, fds);
	else if (p->stage == KEY_EAR)
		*wake_at = key_ear_watch(&p->ear, fds);
	else
		*wake_at = session_watch(p->requests, fds);
	if (p->stage != KEY_IDLE)
		return 1;
	*wake_at = deadline_min(
	    *wake_at, session_watch(p->ear.session, &fds[1]));
	*wake_at = deadline_min(*wake_at, session_watch(p->news, &fds[2]));
	return 3;
}

void
key_abandon(struct lock *lock)
{
	struct key_lock *p = (struct key_lock *)lock;

	session_close(p->requests);
	session_close(p->ear.session);
	session_close(p->news);
	p->ear.state = EAR_CLOSED;
	lock->connected = lock->listens = false;
}

const char *
key_warning(const struct lock *lock)
{
	const struct key_kind *kind = lock->backend->kind;

	if (lock->want.endless)
		return "with --ttl none this lock stays if its host dies, until "
		       "'netflock reset'";
	return kind->warning != NULL ? kind->warning(lock->want.name) : NULL;
}
