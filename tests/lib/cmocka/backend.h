/* SPDX-License-Identifier: MIT */
/*
 * A fake backend that answers the requests of lock/operator.h from memory.
 *
 * Use it for code above that interface, such as a subcommand or the pass of a
 * crontab: a test states snapshots and rosters, and no connection is opened.
 * For a real backend, a session or whatever else speaks the wire protocol, use
 * server.h.  A program includes only one of the two, once.
 *
 *	backend_reset();
 *	backend.locks[0] = LOCK("a", HELD());
 *	backend.events[0] = (struct backend_event){ "reset a", .fails = 69 };
 *	... call the code, with backend_native in lock_backends[] ...
 *	assert_string_equal(backend_requests(),
 *	    "inspect a\nreset a id=i1 token=t1 signed\n");
 *
 * The log has a line for each request, also for those of a forked child:
 *
 *	inspect a no-runs token=t1   also history, list, pause and extend
 *	reset a id=i1 now signed     also release, retire and cancel
 *	visit shop                   a roster; see backend/rosters.h
 *	[replace a, ask b]           a batch of jobs
 *
 * A request changes no lock; an event does.
 */
#ifndef TESTS_BACKEND_H
#define TESTS_BACKEND_H

#include "cmocka/snapshots.h"
#include "lock/backend.h"
#include "lock/operator.h"
#include "lock/roster.h"
#include "lock/roster_jobs.h"

#define BACKEND_LOCKS 32

/* The history of a lock. */
struct backend_history {
	const char *name;
	const struct snapshot_run *runs;
	int copies;		   /* of the last run, each 1 ms older */
	int64_t cut, failures_cut; /* 0: none */
	bool damaged;
};

/* clang-format off */
#define RUNS(...) .runs = (const struct snapshot_run[8]){ __VA_ARGS__ }
/* A list of a roster. */
#define NAMES(count, ...) { (char **)(const char *[]){ __VA_ARGS__ }, count }
/* clang-format on */

/* What happens when a request arrives whose line in the log begins like ON. */
struct backend_event {
	const char *on;
	int nth;		     /* of those requests; 0: each */
	const struct snapshot *lock; /* replaces the lock of its name */
	const char *keys;	     /* are written to backend.keyboard */
	int signal;		     /* is sent to this process */
	bool takes_a_second;
	bool hangs; /* until it is interrupted */
	int fails;  /* with this status and the text "no luck" */
};

/* A test fills this after backend_reset().  A zeroed element ends a list. */
static struct backend {
	const struct snapshot *locks[BACKEND_LOCKS];
	int copies;	 /* a walk finds the first lock so often, numbered */
	size_t unlisted; /* a walk misses so many of the first locks */
	const struct roster *crontabs[2];
	struct backend_history histories[3];
	const char *skipped[3]; /* keys with data that a walk finds */
	struct backend_event events[3];
	int keyboard;
	const char *only_crontab; /* the log omits this name */

	/* Hooks, which may be null.  This one is called for a connection. */
	void (*on_open)(const struct session_settings *settings);
	/* Called after the events of each request, which it may let fail. */
	enum result (*on_request)(
	    struct operator* a, const char *line, struct failure *f);
	/* Answers in place of "crontabs". */
	void (*fill_roster)(const struct roster_request *q, struct roster *r);
	/* Answers for one job of a batch.  A pass needs it. */
	void (*fill_job)(const struct roster_jobs *all, struct roster_job *job);

	/* A test may read these: */
	struct operator client;	   /* at the latest request */
	int requests, connections; /* the latter are open */

	int matches[3];
	int64_t cancelled; /* waiters */
} backend;

/* Forget the contents, the events, the hooks and the log. */
static inline void backend_reset(void);
/* The log since the last call.  It lasts until the next request. */
static inline char *backend_requests(void);
/* Let a hook add a line to the log. */
static inline void backend_log(const char *line);

#include "cmocka/backend/log.h"

#include "cmocka/backend/locks.h"
#include "cmocka/backend/rosters.h"

static const struct lock_backend backend_native = { .name = "native",
	.can = ~(unsigned)LOCK_HAS_ANY_TOKEN,
	.operator= &(const struct lock_operator){ .open = backend_open,
	    .close = backend_close,
	    .inspect = backend_inspect,
	    .history = backend_history,
	    .reset = backend_remove,
	    .extend = backend_extend,
	    .pause = backend_pause,
	    .roster = backend_roster,
	    .enlist = backend_enlist,
	    .list = backend_list } };

/* It knows neither jobs nor crontabs. */
static const struct lock_backend backend_library = { .name = "library",
	.operator= &(const struct lock_operator){ .open = backend_open,
	    .close = backend_close,
	    .inspect = backend_inspect,
	    .reset = backend_remove,
	    .list = backend_list } };

#endif
