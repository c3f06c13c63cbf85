/* SPDX-License-Identifier: MIT */
/*
 * Which server now?  A locator has the answer, how far it can be trusted, the
 * server's addresses, and what the Sentinels said about it.
 *
 * The sessions of a lock share one locator, and so talk to the same server.
 * When one of them is redirected, or the connection for requests is lost, the
 * generation rises, and all older connections count as closed.
 *
 * Steps of use: locator_init().  Before each connection, if
 * locator_needs_search(), call the finder's step() until it is not
 * RESULT_PENDING; then transport_open().  Report what happens with
 * locator_lost(), locator_doubt() and the like.  Finally locator_free().
 */
#ifndef LOCATOR_H
#define LOCATOR_H

#include <stdint.h>

#include "redis/url/addresses.h"

struct failure;
struct locator;
struct pollfd;
struct session_settings;
struct tls;

/* How far "server" can be trusted.  Only a search or a redirect lowers it. */
enum locator_state {
	LOCATOR_KNOWN,
	LOCATOR_UNKNOWN, /* at first, and after a connection was lost */
	LOCATOR_SUSPECT	 /* it was unreachable, or said that it is wrong */
};

/* Who has named "server". */
enum locator_route {
	LOCATOR_DIRECT, /* the URL, or the finder */
	LOCATOR_MOVED,	/* a node of a cluster */
	LOCATOR_ASKING	/* the same, and each request needs ASKING before it */
};

/* Who has ever answered, with whatever. */
enum locator_contact {
	LOCATOR_NOBODY,
	LOCATOR_ADVISER, /* a host that the finder has asked */
	LOCATOR_SERVER
};

/* What the Sentinels said in their last round.  All zero if there are none. */
struct locator_sentinels {
	int count;	       /* in the URL */
	int votes;	       /* they named "server", or a predecessor */
	int64_t replicas;      /* that they list for it; -1: unknown */
	int64_t down_after_ms; /* 0: unknown */
	int64_t confirmed_at;  /* when that round began */
	int64_t promoted_at;   /* see session_promoted_at() */
	bool stalled;	       /* a holder ignores a promotion that hangs */
};

/* Finds the server of a URL with several hosts (discovery.h). */
struct locator_finder {
	/*
	 * Begin or continue a search, which ends with locator_found().  The
	 * results are those of transport_open().
	 */
	enum result (*step)(struct locator *locator,
	    const struct session_settings *settings, int64_t deadline,
	    struct failure *f);
	/* What step() waits for, as session_watch(). */
	int64_t (*watch)(const struct locator *locator, struct pollfd *fd);
	/* Cancel the search; another may begin. */
	void (*stop)(struct locator *locator);
	/* The same, and close the connections that it keeps in between. */
	void (*close)(struct locator *locator);
	void (*free)(struct locator *locator);
};

/* All may read it.  Only locator.c writes to it, unless a member says so. */
struct locator {
	const struct url *url;	  /* as it was given; outlives the locator */
	const struct url *server; /* the answer */
	enum locator_state state;
	enum locator_route route;
	enum locator_contact contact;
	struct addresses addresses; /* of "server" */
	struct url *redirected;	    /* the storage of a redirect's target */
	unsigned generation;
	unsigned changes; /* how often the server became another one */
	bool cluster;	  /* the server is known to be a node of one */
	bool holding;	  /* see session_hold() */

	const struct locator_finder *finder; /* NULL: the URL names one host */
	void *search;			     /* the finder's own, or NULL */
	struct locator_sentinels sentinels;  /* written by the finder */
	/* Written by tls.c: an open connection that the next one may resume. */
	const struct tls *resumable;
};

/* LOCATOR is all zero.  An answer of the resolver is fresh for LIFETIME_NS. */
void locator_init(struct locator *locator, const struct url *url,
    const struct locator_finder *finder, int64_t lifetime_ns);
void locator_free(struct locator *locator);

/*
 * Whether the finder must be asked before the next connection.  A redirect that
 * has led nowhere is dropped.
 */
bool locator_needs_search(struct locator *locator);
/* SERVER outlives LOCATOR.  SAME: it is the one that was found last. */
void locator_found(
    struct locator *locator, const struct url *server, bool same);
/*
 * Use HOST for as long as it answers, or the server of the URL if HOST is "".
 * Returns false if the address is invalid.
 */
bool locator_redirect(struct locator *locator, const char *host,
    const char *port, enum locator_route route);
/* Turn LOCATOR_ASKING into LOCATOR_MOVED, and return whether it was that. */
bool locator_stop_asking(struct locator *locator);

/*
 * The connection for requests, of GENERATION, was closed by the server, timed
 * out, or carried garbage.  Several sessions may report the same loss.
 */
void locator_lost(struct locator *locator, unsigned generation);
/* Any connection has failed: rise to STATE, and look the name up again. */
void locator_doubt(struct locator *locator, enum locator_state state);
/* A reply on a connection of GENERATION says that this is the wrong server. */
void locator_wrong_server(struct locator *locator, unsigned generation);
void locator_note_contact(struct locator *locator, enum locator_contact who);
void locator_note_cluster(struct locator *locator);
void locator_note_holding(struct locator *locator);

bool locator_has_sentinels(const struct locator *locator);
/*
 * How many replicas must have a grant or a renewal, because the Sentinels alone
 * do not confirm the master; -1 if their number is needed but unknown
 * (rules.md: a minority of Sentinels).
 */
int64_t locator_witnesses(const struct locator_sentinels *sentinels);
/* The host that a node of a cluster means by HOST; "" and "?" are its own. */
const char *locator_host(const struct locator *locator, const char *host);
/* A suffix for an error that a mismatch of TLS and plain text would explain. */
const char *locator_tls_hint(const struct locator *locator);

#endif
