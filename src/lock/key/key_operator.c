/* SPDX-License-Identifier: MIT */
/* Locks that are one key each, as operators use them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/failure.h"
#include "base/status.h"
#include "lock/key/key.h"
#include "lock/seen.h"
#include "lock/snapshot.h"
#include "lock/walk.h"

#define ARGUMENTS 4

/* A script about the lock NAME, with its arguments; R's owner is the caller. */
static enum result
ask(struct operator *a, const struct script *script, const char *name,
    const char *const arguments[ARGUMENTS], struct reply **r,
    struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	char key[LIMIT_NAME + 32], signal[LIMIT_NAME + 32];
	const char *argv[2 + ARGUMENTS] = { key };
	struct session_request q = { .script = script, .nkeys = 1,
		.lasting = script == &script_key_renew,
		.argv = argv };

	snprintf(key, sizeof(key), "%s%s", kind->key, name);
	if (script == &script_key_release && kind->signal != NULL) {
		snprintf(signal, sizeof(signal), "%s%s", kind->signal, name);
		argv[q.nkeys++] = signal;
	}
	q.argc = q.nkeys;
	for (int i = 0; i < ARGUMENTS; i++)
		argv[q.argc++] = arguments[i];
	return walk_call(a, &q, r, f);
}

static enum result
inspect(struct operator *a, const char *name, int waiters, struct snapshot *in,
    struct failure *f)
{
	const char *const arguments[ARGUMENTS] = {
		a->token != NULL ? a->token : "", "", "", "" };
	static const char chosen[] = "its program chose the token, or this "
				     "key is data and no lock";
	const struct key_kind *kind = a->backend->kind;
	struct reply *r;
	enum result result =
	    ask(a, &script_key_inspect, name, arguments, &r, f);

	(void)waiters; /* nobody knows them */
	if (result != RESULT_OK)
		return result;
	if (snapshot_take(in, name, r) == -1)
		return walk_unexpected("inspect", f);
	if (in->holder_count > 0 && kind->is_lock != NULL &&
	    !kind->is_lock(name, &in->holders[0].token))
		in->holders[0].note = (struct snapshot_text){ chosen,
			sizeof(chosen) - 1 };
	return RESULT_OK;
}

/* It is free at once: nothing there can keep it until a command has ended. */
static enum result
reset(struct operator *a, struct operator_removal *removal, struct failure *f)
{
	char signal[24];
	const char *const arguments[ARGUMENTS] = {
		removal->release ? removal->token : "", signal,
		removal->release ? "1" : "0", removal->id };
	struct reply *r;
	enum result result;

	removal->now = true;
	snprintf(signal, sizeof(signal), "%" PRId64, a->signal_ms);
	result = ask(a, &script_key_release, removal->name, arguments, &r, f);
	if (result != RESULT_OK)
		return result;
	removal->count = strcmp(reply_word(r), "ok") == 0;
	reply_free(r);
	return RESULT_OK;
}

static enum result
extend(struct operator *a, struct operator_extension *e, struct failure *f)
{
	char ttl[24];
	const char *const arguments[ARGUMENTS] = { e->token, ttl, "1", "" };
	struct reply *r;
	enum result result;

	snprintf(ttl, sizeof(ttl), "%" PRId64, e->ttl_ms);
	result = ask(a, &script_key_renew, e->name, arguments, &r, f);
	if (result != RESULT_OK)
		return result;
	e->ours = strcmp(reply_word(r), "ok") == 0;
	if (strcmp(reply_word(r), "endless") == 0) {
		failure_set(f, STATUS_USAGE, "this lock has no end that could "
		    "be moved (--ttl none)");
		result = RESULT_FAILED;
	}
	reply_free(r);
	return result;
}

/* ------------------------------------------------------------------ */
/* The walk. */

/*
 * What SCAN is to look for: all keys that MATCH may mean, which the caller looks
 * at again.  What stands in brackets means something else to a server.
 */
static void
make_pattern(char *dst, size_t size, const char *key, const char *match)
{
	int simple = (int)strcspn(match, "[\\");

	snprintf(dst, size, "%s%.*s%s", key, simple, match,
	    match[simple] != '\0' ? "*" : "");
}

static enum result
look(struct operator *a, struct operator_walk *walk, const struct reply *key,
    struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	const char *name = reply_text(key) + strlen(kind->key);
	const struct snapshot_holder *h;
	struct snapshot lock;
	enum result result;

	/* No name of a lock is like that. */
	if (strncmp(reply_text(key), kind->key, strlen(kind->key)) != 0 ||
	    strlen(reply_text(key)) != reply_length(key) ||
	    strlen(name) > LIMIT_NAME)
		return RESULT_OK;
	a->deadline = deadline_now() + a->io_ns;
	result = inspect(a, name, 0, &lock, f);
	if (result != RESULT_OK)
		return result;
	h = snapshot_first(&lock);
	if (h != NULL &&
	    (kind->is_lock == NULL || kind->is_lock(name, &h->token)) &&
	    seen_add(walk->seen, name, strlen(name)))
		walk->done = !walk->found(walk->arg, &lock);
	snapshot_free(&lock);
	return RESULT_OK;
}

static enum result
list(struct operator *a, struct operator_walk *walk, struct failure *f)
{
	const struct key_kind *kind = a->backend->kind;
	char pattern[LIMIT_NAME + 32];
	struct reply *page;
	enum result result;

	if (kind->needs_match && walk->match == NULL) {
		failure_set(f, STATUS_USAGE,
		    "with --protocol %s any key may be a lock: say which, with "
		    "--match or by their names", a->backend->name);
		return RESULT_FAILED;
	}
	make_pattern(pattern, sizeof(pattern), kind->key,
	    walk->match != NULL ? walk->match : "*");
	result = walk_scan(a, walk, pattern, &page, f);
	for (size_t i = 0; i < reply_count(reply_at(page, 1)) &&
	     result == RESULT_OK && !walk->done; i++)
		result = look(a, walk, reply_at(reply_at(page, 1), i), f);
	if (result == RESULT_OK && !walk->done)
		result = walk_advance(walk, page, f);
	reply_free(page);
	return result;
}

const struct lock_operator key_operator = {
	.inspect = inspect, .reset = reset, .extend = extend, .list = list
};
