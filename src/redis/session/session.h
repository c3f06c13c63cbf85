/* SPDX-License-Identifier: MIT */
/*
 * A conversation with one Redis or Valkey server in RESP2: requests with
 * absolute deadlines (base/time/deadline.h) over a transport.  A session connects by
 * itself when a request needs it: AUTH, SELECT and CLIENT SETNAME then travel
 * in the same write as the request.  So does another AUTH after the password
 * file has changed.
 *
 * Steps of use: session_new(); session_call() any number of times, which waits
 * for the reply; session_free().  After a failure the next call connects anew.
 * Who has other things to wait for, too, uses session_begin(), session_watch()
 * and session_step() instead.
 * For a subscription: a call of that kind, then session_message() whenever
 * session_watch() says so.
 *
 * One request is under way at a time.  After a timeout its connection is used
 * for a SESSION_GOODBYE only, so that a late reply is never taken for that to
 * another request.  Sessions have one owner at a time, a thread or a process;
 * those that share have the same.
 */
#ifndef SESSION_H
#define SESSION_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/result.h"
#include "redis/session/reply.h"

struct failure;
struct locator_finder;
struct pollfd;
struct session;
struct transport;
struct url;
struct url_login;

struct session_settings {
	const struct url *url;	 /* with the login; outlives the session */
	const char *client_name; /* for CLIENT SETNAME; NULL for none */
	const char *prefix;	 /* of our keys and channels, to be named when
				    they are refused; NULL for "netflock",
				    "" for those of others */
	const char *name;	 /* of the lock that it is for; NULL: any */
	const char *const *with; /* ... and of further ones */
	size_t with_count;
	bool globs;	    /* a name may stand for all that match */
	int64_t connect_ns; /* budget of one connect, at most */
	/* For callers: by how much a lookup may put off their connect timeout. */
	int64_t lookup_ns;
	int64_t name_lifetime_ns; /* of a lookup's answer; 0: 5 s */
	/* See relocation.h.  NULL: an open connection ignores the name. */
	bool (*has_moved)(struct session *s);
	/*
	 * With several hosts: until a server must have answered that was just
	 * found, lest one that hangs has all the time; 0 for any.
	 */
	int64_t attempt_ns;
	/* For a URL with several hosts: discovery.h.  NULL: its first host. */
	const struct locator_finder *finder;
	bool no_cluster;     /* its nodes do not share what it is for */
	bool detects_cluster; /* even if the URL names one host (failover.h) */
	bool no_redirects;   /* MOVED and ASK are errors like others */
	int replicas;	     /* that many must have what is LASTING ... */
	int64_t replicas_ms; /* ... after that long */
};

/* The settings are copied, with the client name, but no other text or URL. */
struct session *session_new(const struct session_settings *settings);
/* One with the settings of S, which goes where S goes (session_share()). */
struct session *session_another(struct session *s);
/* Close without QUIT and free.  session_free(NULL) is fine. */
void session_free(struct session *s);
/*
 * Before it is used: S goes where WITH goes, which has the same settings and
 * outlives it.  When one of them is sent to another server, or the one for
 * requests loses its connection, that of the other counts as closed, too
 * (locator.h).
 */
void session_share(struct session *s, struct session *with);
/*
 * Before it is used: its subscription goes on, whatever becomes of the sessions
 * that it shares with.
 */
void session_keep(struct session *s);
/*
 * Before it is used: in a cluster S must reach the node that has KEY, even if one
 * address leads to several nodes.  KEY outlives S; "" is no key.
 */
void session_route(struct session *s, const char *key);
/*
 * After an ASK redirect, S goes on sending ASKING to that node.  This ends it, so
 * that the slot's owner is asked first again: the next key may still be there.
 * Returns whether S was sending it.
 */
bool session_stop_asking(struct session *s);
/* Change whether S follows MOVED and ASK (settings: no_redirects). */
void session_follow_redirects(struct session *s, bool follow);
/*
 * Its owner has acquired a lock.  A promotion that stalls no longer blocks its
 * requests (rules.md: the Sentinels confirm).
 */
void session_hold(struct session *s);
/* Delay a request that acquires until UNTIL, or by half its time at most. */
void session_yield(struct session *s, int64_t until);
/* FD readable: session_call() returns RESULT_INTERRUPTED; -1 for never. */
void session_interrupt(struct session *s, int fd);
/* The longest reply accepted, in bytes; SESSION_CAP until then. */
void session_cap(struct session *s, size_t bytes);
#define SESSION_CAP ((size_t)64 * 1024)

/* What a request is, and what it may do with the connection. */
enum session_kind {
	/* Connects if need be.  What the server refuses is a failure ... */
	SESSION_CALL,
	/* ... or here a reply like others (REPLY_ERROR). */
	SESSION_ASK,
	/*
	 * ARGV are channels.  Once the first is confirmed the session only
	 * receives: session_message().
	 */
	SESSION_SUBSCRIBE,
	/* On the open connection, whatever AUTH said; never connects. */
	SESSION_UNDO,
	/*
	 * The last word on a connection whose request got no reply in time:
	 * written behind it, so that what the server still executes of the
	 * first is undone by the second.  Waits until the deadline for what the
	 * server may be about to say, and closes.  Begin it instead of, not
	 * after, closing.  Without a connection it does nothing.
	 */
	SESSION_GOODBYE
};

/* The first line of every script, against Dragonfly's refusal (assemble.sh). */
#define SCRIPT_FLAGS "--!df flags=allow-undeclared-keys\n"

/*
 * A Lua script that the server runs.  While the server has not cached it, as
 * after a restart, each client sends the whole source, which can have 90 kB.
 */
struct script {
	const char *name;   /* "acquire" */
	const char *source;
	const char *sha1;   /* of the source, 40 hex digits */
};

struct session_request {
	enum session_kind kind;
	const struct script *script; /* or NULL: ARGV is the command */
	size_t nkeys; /* of a script: how many of ARGV are keys */
	size_t argc;
	const char *const *argv; /* both live until the request has ended */
	const size_t *lens;	 /* NULL: they are strings */
	int64_t deadline;
	/*
	 * What it gets must outlive the server, so replicas are asked, too
	 * (settings, locator_witnesses()).  It got something if the reply is a
	 * count, or begins with "held" or "ok".
	 */
	bool lasting;
	/*
	 * A script that takes a lock.  It is delayed briefly if the server may
	 * have just lost its data (rules.md: holders first).
	 */
	bool acquires;
};

/*
 * Send a request and wait for the reply.  On RESULT_OK the caller owns *REPLY
 * (reply_free); a subscription and a goodbye have none.  On any other result F
 * is set (but for INTERRUPTED) to a text that names the server.  A script is
 * sent by its sha1, and as a whole when the server does not know it yet.  If
 * REPLY is NULL, the reply is discarded.
 *
 * When AUTH or SELECT fails although the request in the same write
 * succeeded, the result is that of the failed one, *REPLY is the request's
 * reply and the connection stays open: the caller must undo what it did
 * (SESSION_UNDO).  So it is when too few replicas have what it did.  In all other failures *REPLY is NULL.  A refused
 * CLIENT SETNAME is no failure.
 *
 * Sentinels must name the server as their master before and after a script.  If
 * they stop doing so, its reply counts as lost: RESULT_BROKEN.
 */
enum result session_call(struct session *s, const struct session_request *q,
    struct reply **reply, struct failure *f);

/*
 * The same without waiting, for who has several sessions, or other things, to
 * wait for: session_begin(); then session_step() at once, and whenever
 * session_watch() says so, until it gives something else than RESULT_PENDING.
 * To begin another request gives up the one under way: that has no reply then,
 * as after a timeout.
 */
void session_begin(struct session *s, const struct session_request *q);
enum result session_step(
    struct session *s, struct reply **reply, struct failure *f);
/*
 * What to poll(2) for, at any time: FD, which is -1 for nothing, or the instant
 * that is returned; one that is over (0) means at once.  When no request is
 * under way, that is a message or the connection's end: call session_message()
 * if it is subscribed, else session_check().
 */
int64_t session_watch(const struct session *s, struct pollfd *fd);
/* Move the deadline of the request under way to the present. */
void session_expire(struct session *s);

/*
 * The same script, or any commands, COUNT times, all but the first in one write;
 * waits for all replies.  EACH gets every reply as it comes, and owns it; I counts from 0.
 * What fails ends it: those that EACH has not seen may have been executed or
 * not.
 */
struct session_batch {
	enum session_kind kind;	     /* SESSION_CALL or SESSION_ASK */
	const struct script *script; /* or NULL: ARGV has commands */
	size_t nkeys, argc;	 /* of each */
	const char *const *argv; /* COUNT times ARGC words */
	const struct session_request *requests; /* or these instead of the above */
	size_t count;
	int64_t reply_ns; /* unless 0, each reply gives the next that long */
	void (*each)(void *arg, size_t i, struct reply *reply);
	void *arg;
};
enum result session_many(struct session *s,
    const struct session_batch *batch, int64_t deadline, struct failure *f);
/*
 * Whether the latest REPLY to a SESSION_ASK denies a permission.  F then says
 * what it would after a SESSION_CALL.
 */
bool session_is_refusal(
    const struct session *s, const struct reply *reply, struct failure *f);

/*
 * The next message that has arrived, without waiting: 1 and TEXT (cut to
 * SIZE, NUL-terminated), 0 for none yet, -1 when the connection is gone
 * (closed by this call).  Call it until it gives 0 before polling: what has
 * been read already does not make the descriptor readable.
 */
int session_message(struct session *s, char *text, size_t size);

/*
 * Give up the subscription, for all processes that have it.  The server has let
 * go of it when session_message() says that the connection is gone.
 */
void session_hang_up(struct session *s);

/* How it is connected, to be looked at. */
const struct transport *session_transport(const struct session *s);

/*
 * Whether a server that lacks the latest locks may take over at any moment: this
 * one is unreachable or loading, or a replica is being promoted.
 */
bool session_is_unsettled(const struct session *s);
bool session_has_sentinels(const struct session *s);
/* Whether the server is known to be a node of a cluster. */
bool session_in_cluster(const struct session *s);
/* Whether the server's address came from a lookup, and so may change. */
bool session_has_name(const struct session *s);
/* Whether other servers are known that can take the place of this one. */
bool session_may_move(const struct session *s);
/*
 * When the Sentinels promoted the master, at the latest.  0 or less if they never
 * did, do not report it, or there are none.
 */
int64_t session_promoted_at(const struct session *s);
/* A number that changes whenever requests begin to go to another server. */
unsigned session_server_id(const struct session *s);
/* A number that also changes when the connection for requests is lost. */
unsigned session_generation(const struct session *s);

bool session_is_open(const struct session *s);
/*
 * Whether there ever was an answer, of whatever kind, from whomever, here or in a
 * session that shares the server with this one.
 */
bool session_answered(const struct session *s);
/* The URL's login, without an optional part that the server has refused. */
struct url_login session_effective_login(const struct session *s);
/*
 * An idle session that became readable: closes it if the server did (EOF or
 * unsolicited bytes), or if its name has moved.  Returns whether it is still
 * open.
 */
bool session_check(struct session *s);
/* When it must be called for the name's sake; session_watch() includes this. */
int64_t session_check_name_at(const struct session *s);
/*
 * Close, whatever is under way; the next call reconnects.  The server is told
 * nothing: another process that has the descriptor, too, may go on with it.
 */
void session_close(struct session *s);
/* The same, and close the connections to Sentinels, too. */
void session_abandon(struct session *s);

#endif
