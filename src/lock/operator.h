/* SPDX-License-Identifier: MIT */
/*
 * Locks as an operator sees them, who holds none: look at one, walk over all,
 * take one away.  Every call has a deadline and reconnects by itself: until
 * the server's first reply within the connect timeout, after that each
 * request within the I/O timeout, and what broke is asked again for as long
 * as the connect timeout.
 *
 * Steps of use: fill the first members, operator_open(); call; operator_close().
 */
#ifndef OPERATOR_H
#define OPERATOR_H

#include <stddef.h>
#include <stdint.h>

#include "base/time/backoff.h"
#include "base/error/failure.h"
#include "base/error/result.h"
#include "base/text/strings.h"
#include "base/text/text.h"
#include "lock/pipeline.h"
#include "redis/topology/reshard.h"

struct failure;
struct snapshot;
struct snapshot_runs;
struct lock_backend;
struct nodes;
struct operator_alias;
struct roster;
struct roster_jobs;
struct roster_request;
struct seen;
struct session;
struct session_settings;

struct operator {
	/* filled by the caller; pointers outlive the struct */
	const struct lock_backend *backend;
	int64_t signal_ms; /* how long a sign that a lock is free lasts */
	const char *token; /* only clients with this token matter; NULL: all */
	bool summaries; /* fill them in; a walk then finds each known job, too */
	bool no_runs;	/* skip past runs, which need more permissions */
	bool outputs;	/* operator_history() adds the runs that kept theirs */

	const struct url *url;
	const char *prefix;
	int64_t connect_ns, lookup_ns, io_ns;
	struct session *session;
	void *state; /* private to the backend */
	int interrupt_fd;
	bool answered; /* the server has given a usable answer */
	bool walked;   /* operator_list() was called */
	/* The nodes that operator_enlist() leaves out (unreachable.h). */
	struct strings unreachable;
	struct failure node_failure; /* of the last of them */
	struct operator_alias *aliases; /* see operator_find_aliases() */
	size_t alias_count;
	struct pipeline pipeline; /* see operator_queue_inspect() */
	/* The call under way: */
	const char *alias_of; /* it inspects the alias of this name; or NULL */
	int64_t start;	  /* of the time for all its requests ... */
	int64_t until;	  /* ... and its end */
	int64_t deadline; /* of the present one */
	struct backoff backoff;
};

/* Whole pages of SCAN, whole queues, and the history, which is 3 MB at most. */
#define OPERATOR_REPLY_CAP ((size_t)4 * 1024 * 1024)

/* Asks nobody yet. */
void operator_open(struct operator *a, const struct session_settings *settings);
void operator_close(struct operator *a);
/*
 * From now on, to inspect, recall, reset or extend one of NAMES includes its
 * alias (aliases.h), unless the server would refuse that to a run.  NAMES
 * outlive A.  Call this once, after operator_open(); a dead mount delays it by
 * the connect timeout.
 */
void operator_find_aliases(
    struct operator *a, const char *const *names, size_t count);
/* For a backend that has made progress: the time for retries begins anew. */
void operator_renew_patience(struct operator *a);
/* Calls end when FD is readable; -1 for never. */
void operator_interrupt(struct operator *a, int fd);

/* Sleep until UNTIL, or until S (if not NULL) is ready.  False: interrupted. */
bool operator_sleep(
    const struct operator *a, const struct session *s, int64_t until);

/* Look at NAME, which must outlive IN; snapshot_free(IN) if it was OK. */
enum result operator_inspect(struct operator *a, const char *name, int waiters,
    struct snapshot *in, struct failure *f);

/*
 * Let live holders of NAME restore leases that the server has forgotten, or that
 * have expired, for about one I/O timeout at most (rules.md: a recall).  Returns
 * whether to inspect the lock again.
 */
bool operator_recall(struct operator *a, const char *name);

/* The last runs of NAME; snapshot_runs_free(RUNS) if it was OK. */
enum result operator_history(struct operator *a, const char *name,
    struct snapshot_runs *runs, struct failure *f);

/* One holder that is to go: this very attempt, or nobody. */
struct operator_removal {
	const char *name;
	const char *token; /* NULL: any of that id */
	const char *id;
	bool now; /* free at once, overlap and all; set if it can only be so */
	bool dry; /* only say why not, if it is foreign */
	bool release; /* no reset if it is a script's: given back for it */
	bool retire;  /* forget the job instead; count: whether one was known */
	const char *by, *why; /* for whoever loses it; or NULL */
	int64_t waiters;      /* so many of those who wait go, too, at most */
	/* the result: */
	int64_t count;	  /* 0: it was gone already */
	int64_t home;	  /* how many of those who waited went */
	bool runs;	  /* its command may run; set before: if unknown */
	int64_t lease_ms; /* what is left of its lease; -1 unknown */
};

/* BUSY: this holder cannot be made to let go; F says why.  Others may be. */
enum result operator_reset(
    struct operator *a, struct operator_removal *removal, struct failure *f);

/* The pause of a scheduled job.  The backend must have LOCK_HAS_MEMORY. */
struct operator_pause {
	const char *name;
	int64_t ms;	      /* from now on; 0 ends the pause */
	const char *by, *why; /* WHY may be NULL */
	/* the result: */
	bool scheduled; /* else nothing has changed */
	bool was_paused;
};

enum result operator_pause(
    struct operator *a, struct operator_pause *request, struct failure *f);

/* A crontab (lock/roster.h).  These need LOCK_HAS_MEMORY too. */
enum result operator_roster(struct operator *a, const struct roster_request *q,
    struct roster *roster, struct failure *f);
/*
 * Even after a failure, some of the jobs may have their state.  Once a call has
 * given up on a node of a cluster, its jobs fail at once until operator_close().
 */
enum result operator_enlist(
    struct operator *a, struct roster_jobs *jobs, struct failure *f);

/*
 * To make the calls above for many names in few round trips, first queue them
 * in their order, with the same arguments and members of A.  Then make them one
 * by one, and finally call operator_dequeue().  Queueing sends nothing, and
 * what is queued last is expected first.
 *
 * A name may have calls that turn out to be unnecessary.  Its Nth call is sent
 * ahead only once the Nth call of some name has been made.
 */
void operator_queue_inspect(struct operator *a, const char *name, int waiters);
void operator_queue_recall(struct operator *a, const char *name);
void operator_queue_retire(struct operator *a, const char *name);
void operator_queue_pause(struct operator *a, struct operator_pause request);
void operator_queue_roster(
    struct operator *a, const struct roster_request *q, const char *name);
/*
 * Send no more until all are dequeued: a call fails unless it has been
 * answered ahead.  After a failure, this shows what else has been changed.
 * Returns whether any call is still queued.
 */
bool operator_go_offline(struct operator *a);
/* Forget the queued calls for NAME, or all if it is NULL. */
void operator_dequeue(struct operator *a, const char *name);

/* A lease that is to end later: this very attempt's, or nobody's. */
struct operator_extension {
	const char *name, *token, *id;
	int64_t fence;
	int64_t lease_ms; /* at least as long from now on */
	bool once;	  /* later renewals keep their length */
	/* the result: */
	bool ours; /* it is held still */
};

enum result operator_extend(
    struct operator *a, struct operator_extension *extension, struct failure *f);

/* Why a key that a walk finds among an application's keys is not reported. */
enum operator_skip {
	OPERATOR_SKIP_TOKEN, /* a lock with a chosen token, or data */
	OPERATOR_SKIP_DATA,  /* plainly data, or not a string */
	OPERATOR_SKIP_NAME,  /* no lock can have such a name */
	OPERATOR_SKIPS
};

/*
 * Walk over everything under the prefix, in no order, each lock once: held,
 * waited for, cooling, broken, or free but remembered; and keys that belong
 * to no lock.  SCAN's promise holds: what is there from beginning to end is
 * found, even if it moves to another node, or else the walk fails.  After a
 * reconnect it starts over: repeats are left out, but for some among very many
 * locks (seen.h).
 */
struct operator_walk {
	/* filled by the caller */
	int waiters; /* how many to tell of, of each lock */
	bool exact;  /* no repeats at all, in memory that grows (seen.h) */
	const char *match; /* locks whose names match it will do; NULL: all */
	bool (*found)(void *arg, const struct snapshot *in); /* false: stop */
	/*
	 * Instead of FOUND: the last runs of each lock, which the callee frees; of
	 * those, too, of which nothing else is remembered.
	 */
	bool (*runs)(void *arg, const char *name, struct snapshot_runs *runs);
	void (*skipped)(void *arg, const char *name, size_t len,
	    enum operator_skip why); /* may be NULL */
	void *arg;
	/* the walk's own */
	char cursor[24];
	struct seen *seen;
	struct nodes *nodes; /* NULL: not known yet */
	size_t node;	     /* of them, the one that is walked over */
	struct reshard reshard;
	int64_t passes; /* over all nodes, so far */
	struct text deferred; /* keys to be read after the node's last page */
	struct seen *deferred_set;
	int64_t give_up_at; /* if it starts over without progress ... */
	size_t progress;    /* ... beyond this */
	bool done;
};

enum result operator_list(
    struct operator *a, struct operator_walk *walk, struct failure *f);

/*
 * What a backend offers for all this: the same, but asked once, until the
 * operator's deadline.
 */
struct lock_operator {
	bool pipelines; /* inspect, and what else is queued, use pipeline.h */
	/* If it needs more than the one session. */
	void (*open)(struct operator *, const struct session_settings *);
	void (*close)(struct operator *);
	enum result (*inspect)(struct operator *, const char *name, int waiters,
	    struct snapshot *, struct failure *);
	/* NULL: its holders cannot be recalled. */
	void (*recall)(struct operator *, const char *name);
	enum result (*history)(struct operator *, const char *name,
	    struct snapshot_runs *, struct failure *);
	enum result (*reset)(struct operator *, struct operator_removal *,
	    struct failure *);
	enum result (*pause)(struct operator *, struct operator_pause *,
	    struct failure *);
	enum result (*roster)(struct operator *, const struct roster_request *,
	    struct roster *, struct failure *);
	enum result (*enlist)(struct operator *, struct roster_jobs *,
	    struct failure *);
	/* NULL: such a lock has no end that could be moved. */
	enum result (*extend)(struct operator *, struct operator_extension *,
	    struct failure *);
	/* The next step of a walk; sets walk->done after the last. */
	enum result (*list)(struct operator *, struct operator_walk *,
	    struct failure *);
};

#endif
