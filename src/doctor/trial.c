/* SPDX-License-Identifier: MIT */
/*
 * The proof that run can work: a lock that is taken as run would take it, with
 * the same patience, and given back.  Whatever keeps run from it, this finds.
 */
#include <stdio.h>

#include "base/error/failure.h"
#include "doctor/inner.h"
#include "lock/backend.h"
#include "lock/lock.h"
#include "redis/session/proxy.h"
#include "redis/session/session.h"

/* A lock that is free again is remembered; nobody will want this one. */
static void
clean_up(const struct session_settings *settings,
    const struct lock_request *request, int64_t io)
{
	char key[LIMIT_PREFIX + LIMIT_NAME + TOKEN_SIZE + sizeof(":{}:}")];
	const char *const words[] = { "DEL", key };
	const struct session_request q = { .kind = SESSION_ASK, .argc = 2,
		.argv = words, .deadline = deadline_now() + io };
	struct session *s = session_new(settings);

	(void)snprintf(
	    key, sizeof(key), "%s:{%s}", request->prefix, request->name);
	(void)session_call(s, &q, NULL, NULL);
	session_free(s);
}

/* Subscribe as a waiter must, if LOCK has a queue.  0, or -1 and F. */
static int
try_subscription(
    const struct doctor *doctor, struct lock *lock, struct failure *f)
{
	int64_t deadline =
	    deadline_now() + doctor->connect_ns + doctor->terms.io;
	struct lock_outcome out;

	if ((lock->backend->can & LOCK_HAS_QUEUE) == 0 ||
	    lock_listen(lock, deadline, false, &out) == RESULT_OK)
		return 0;
	*f = out.failure;
	(void)proxy_diagnose(doctor->settings, deadline, -1, f);
	return -1;
}

static int
take_and_return(const struct doctor *doctor, const struct lock_request *request,
    struct failure *f)
{
	struct lock_patience patience = { .nonblock = true,
		.wait_until = DEADLINE_NEVER,
		.connect_ns = doctor->connect_ns };
	struct lock *lock = lock_new(request, doctor->settings, f);
	struct lock_outcome out;
	enum result result;
	bool reached, may_wait = true;

	if (lock == NULL)
		return -1;
	result = lock_acquire(lock, &patience, &out);
	reached = out.reached;
	if (result == RESULT_OK) {
		may_wait = try_subscription(doctor, lock, f) == 0;
		result = lock_release(
		    lock, NULL, deadline_now() + doctor->terms.io, &out);
	}
	if (may_wait)
		*f = out.failure;
	/* Nobody else knows its name. */
	if (result == RESULT_BUSY)
		failure_set(f, STATUS_UNAVAILABLE,
		    "a lock with a random name is reported as busy");
	if (reached && (request->backend->can & LOCK_HAS_MEMORY) != 0)
		clean_up(doctor->settings, request, doctor->terms.io);
	lock_free(lock);
	return result == RESULT_OK && may_wait ? 0 : -1;
}

/*
 * Whether anything stands in the way of the lock that the user named.  Somebody
 * may hold it, so it is not taken.  To renew it, though we do not hold it, uses
 * the same keys and changes nothing.
 */
static int
try_named(const struct doctor *doctor, const struct lock_request *request,
    struct failure *f)
{
	struct lock *lock = lock_new(request, doctor->settings, f);
	struct lock_outcome out;
	enum result result;

	if (lock == NULL)
		return -1;
	result =
	    lock_renew(lock, deadline_now() + doctor->terms.io, false, &out);
	*f = out.failure;
	lock_free(lock);
	return result == RESULT_LOST ? 0 : -1;
}

int
doctor_lock(const struct doctor *doctor, struct failure *f)
{
	const char *below = doctor->settings->name;
	char random[TOKEN_SIZE], name[LIMIT_NAME + sizeof("}:") + TOKEN_SIZE];
	struct owner owner;
	struct lock_request request = { .backend = doctor->backend,
		.name = name,
		.prefix = doctor->settings->prefix,
		.chain = "",
		.owner = &owner,
		.terms = doctor->terms,
		.limit = 1 };

	if (token_random(random) == -1)
		return failure_set(f, STATUS_OS, "cannot get random bytes: %m");
	/*
	 * Its key begins with that of the lock that was named: the user may
	 * have rights to those keys only, and a cluster keeps both on one node.
	 */
	(void)snprintf(name, sizeof(name), "%s}:%s",
	    below != NULL ? below : "doctor", random);
	owner_self(&owner, NULL, NULL, NULL);
	(void)snprintf(owner.command, sizeof(owner.command), "netflock doctor");
	if (take_and_return(doctor, &request, f) == -1)
		return -1;
	request.name = below;
	return below != NULL ? try_named(doctor, &request, f) : 0;
}
