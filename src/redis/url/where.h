/* SPDX-License-Identifier: MIT */
/*
 * Which server is the right one now.  The sessions of a lock share one struct
 * where, and so talk to the same server: when one of them is sent elsewhere, or
 * loses a connection for requests, the others connect anew as well.
 *
 * Steps of use: session_new() makes it; if where_is_sought(), the finder's
 * step() until it is not RESULT_PENDING; transport_open(), which goes by it and
 * keeps what it finds out; session_free() frees the search and the redirection.
 */
#ifndef WHERE_H
#define WHERE_H

#include <stdint.h>

#include "redis/url/resolve.h"

struct failure;
struct pollfd;
struct session_settings;
struct tls;
struct url;

struct where {
	const struct url *url;	       /* as it was given; outlives it */
	const struct url *server;      /* the server itself, as far as known */
	struct resolve_list addresses; /* none before the first connection */
	bool lost;     /* the connection was: who is the right one now? */
	bool doubtful; /* they failed, or led to a wrong server: look again */
	bool unresolved; /* a connection was lost: the name may have moved */
	unsigned generation; /* rises when a connection is lost: then all that
				were made before count as closed */
	bool answered; /* something, ever, whoever it was */
	bool advised;  /* somebody who was asked for it has answered, ever */
	struct url *redirected; /* where a server has sent us, if not NULL */
	bool asking; /* ... for as long as keys are on their way there */
	bool cluster;	       /* the server is known to be a node of one */
	int64_t down_after_ms; /* as the Sentinels report it; 0: unknown */
	int64_t confirmed_at;  /* when the Sentinels last named the server */
	bool holding;	       /* see session_hold() */
	bool unsettled;	       /* they confirmed it despite a stalled promotion */
	int64_t promoted_at;   /* see session_promoted_at() */
	unsigned changes;      /* how often the server became another one */
	/* rules.md: holders first */
	bool down; /* unreachable or loading, and it has run no script since */
	int64_t yield_until; /* no lock is acquired before */
	/* session_greeting.c */
	unsigned skipped_password; /* for this version, send the previous one */
	int64_t refused_at;	   /* the first of AUTH's latest refusals, or 0 */
	/* tls.c: an open connection whose session the next one may resume. */
	const struct tls *resumable;
	const struct where_finder *finder; /* NULL: the URL names the server */
	void *search; /* the finder's own; NULL: not yet */
};

/*
 * Who finds the server that a URL does not name itself: a const table in a file
 * of its own.
 */
struct where_finder {
	/*
	 * Set W->server, asking as SETTINGS say; begun and gone on with like
	 * transport_open(), and with the same results.
	 */
	enum result (*step)(struct where *w,
	    const struct session_settings *settings, int64_t deadline,
	    struct failure *f);
	/* What step() waits for, as session_watch(). */
	int64_t (*watch)(const struct where *w, struct pollfd *fd);
	/* Give it up; it may begin anew. */
	void (*stop)(struct where *w);
	/* The same, and close the connections that it keeps in between. */
	void (*close)(struct where *w);
	void (*free)(struct where *w);
};

/*
 * Whether somebody must be asked before one can connect.  Where we were sent is
 * forgotten if it led nowhere.
 */
bool where_is_sought(struct where *w);
bool where_has_sentinels(const struct where *w);
/* It is SERVER from now on, which outlives W. */
void where_found(struct where *w, const struct url *server, bool same);
/*
 * The host that a node of a cluster means by HOST: if it knows no name, its own,
 * since the port alone is another one.
 */
const char *where_host(const struct where *w, const char *host);

/*
 * A connection for requests, of GENERATION, was lost: the server closed it, did
 * not answer in time, or talked nonsense.  Not when we closed it ourselves.
 */
void where_lost(struct where *w, unsigned generation);
/* An answer on it says that another server is the right one. */
void where_elsewhere(struct where *w, unsigned generation);
/*
 * It is this HOST from now on, for as long as that answers; ASKING: each request
 * must say that it was sent there.  False if the address is odd.  "" is the
 * server of the URL, which may have no address.
 */
bool where_redirect(
    struct where *w, const char *host, const char *port, bool asking);
/* To be put behind what a server does that expects TLS, or does not. */
const char *where_tls_hint(const struct where *w);

#endif
