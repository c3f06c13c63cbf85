/* SPDX-License-Identifier: MIT */
/* What the server says of a lock that is a key, and when to ask it again. */
#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/status.h"
#include "lock/key/key.h"

/* A message can be lost, and a lock without an end can be deleted. */
#define ASK_LATEST_MS 10000

static enum result
refuse(struct key_lock *p, const struct reply *reply, struct failure *f)
{
	const char *type = reply_field(reply, "type", NULL);

	p->uncertain = false;
	if (type != NULL)
		failure_set(f, STATUS_CONFIG,
		    "key '%s' is a %s, not such a lock (choose another name)",
		    p->key, type);
	else
		failure_set(f, STATUS_USAGE,
		    "held by the command that runs this one: it would wait for "
		    "itself");
	return RESULT_FAILED;
}

/*
 * Who hears that it is free would always be before those who only ask now and
 * then.  Until he has waited for a while he leaves it to them one time in four:
 * all who hear agree on which, by the token of whoever had it
 * (rules.md: one in four for those who ask).
 */
static bool
leaves_it(const struct lock *lock, const struct key_patience *patience)
{
	int64_t now = deadline_now(), two = 2 * patience->poll_ms * DEADLINE_MS;
	unsigned sum = 0;

	if (now > patience->since + two || now + two > patience->until)
		return false;
	for (const char *c = lock->holder.token; *c != '\0'; c++)
		sum += (unsigned char)*c;
	return sum % 4 == 0;
}

/* Somebody else has it, of whom the server knows a token. */
static enum result
busy(struct key_lock *p, const struct reply *reply)
{
	struct lock *lock = &p->lock;
	int64_t now = deadline_now();
	int64_t left = reply_number(reply, "ends", -1), next;
	/* Who holds it may die: then it ends, and nobody says so. */
	int64_t ends = left >= 0 ? left + 1 : DEADLINE_NEVER;

	lock->holder.learned = now;
	lock->holder.ends_ms = left;
	lock->holder.state = SNAPSHOT_HELD;
	snprintf(lock->holder.token, sizeof(lock->holder.token), "%s",
	    reply_text(reply_at(reply, 2)));
	p->uncertain = false;
	if (p->patience.since == 0)
		p->patience.since = now;
	if (p->operation == LOCK_TRY)
		return RESULT_BUSY;
	if (p->kind->signal != NULL) {
		p->queued = true;
		key_ear_block(
		    &p->ear, p->signal, deadline_min(ASK_LATEST_MS, ends));
	}
	next = deadline_min(ends,
	    key_ear_hears(&p->ear) ? ASK_LATEST_MS
				   : lock_poll_ms(lock, p->kind->poll_ms));
	lock->ask_again = now + next * DEADLINE_MS;
	return RESULT_WAITING;
}

/* Whether the script itself has said so. */
bool
key_is_returned(struct key_lock *p)
{
	char news[16];

	p->lock.returned |=
	    session_message(p->news, news, sizeof(news)) == 1;
	return p->lock.returned;
}

enum result
key_lost(struct key_lock *p, const char *word, struct failure *f)
{
	if (p->operation == LOCK_RELEASE && p->lock.maybe_released)
		return RESULT_OK;
	p->held = false;
	failure_set(f, STATUS_LOST, key_is_returned(p) ? "it was given back"
	    : strcmp(word, "lost") == 0 ? "somebody else has it now"
	    : "the server no longer has it (deleted or expired)");
	return RESULT_LOST;
}

enum result
key_answer(struct key_lock *p, const struct reply *reply, struct failure *f)
{
	struct lock *lock = &p->lock;
	const char *word = reply_word(reply);
	int64_t left;

	if (p->operation == LOCK_LEAVE)
		return RESULT_OK;
	if (strcmp(word, "wrongtype") == 0)
		return refuse(p, reply, f);
	if (strcmp(word, "busy") == 0)
		return lock_is_ancestor(lock, reply_text(reply_at(reply, 2)))
		    ? refuse(p, reply, f) : busy(p, reply);
	if (strcmp(word, "ok") != 0)
		return key_lost(p, word, f);
	p->held = true;
	/* What has no end for us may have one for others: then it is lost. */
	left = lock->want.endless ? -1 : reply_number(reply, "left", -1);
	/* Somebody has shortened it: it is to be renewed at once. */
	if (p->operation == LOCK_LISTEN && left >= 0 &&
	    deadline_after_ms(left) < lock->lease_end) {
		failure_set(f, STATUS_UNAVAILABLE, "its lease was shortened");
		return RESULT_BROKEN;
	}
	lock->server_left_ms = left;
	if (lock->want.endless)
		lock->lease_end = DEADLINE_NEVER;
	else if (p->operation != LOCK_RELEASE && p->operation != LOCK_LISTEN)
		lock->lease_end = deadline_lease(&lock->want.terms, p->sent);
	return RESULT_OK;
}

void
key_ask_soon(struct lock *lock, const struct key_patience *patience)
{
	lock->ask_again = leaves_it(lock, patience)
	    ? deadline_min(lock->ask_again,
		  deadline_after_ms(patience->poll_ms)) : 0;
}
