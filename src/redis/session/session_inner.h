/* SPDX-License-Identifier: MIT */
/*
 * What the files of a session share:
 *
 *     session_request.c  requests, from one phase to the next
 *     session_greeting.c what is said in front of the first one
 *     session_login.c    which password AUTH sends
 *     session_optional.c going on without an inherited login
 *     session_restart.c  whether the server may have lost its locks
 *     replicas.c         which replicas must confirm a reply
 *     session.c          the connection's life, and messages
 *     session_bytes.c    what is sent, and replies out of what is received
 *     session_errors.c   what went wrong, in words
 *
 * Each calls those below it only.
 */
#ifndef SESSION_INNER_H
#define SESSION_INNER_H

#include <stddef.h>
#include <stdint.h>

#include "base/error/failure.h"
#include "base/error/limits.h"
#include "redis/session/reply.h"
#include "redis/session/session.h"
#include "redis/session/transport.h"
#include "redis/url/locator.h"

/* The connection. */
enum session_state {
	SESSION_CLOSED,
	SESSION_READY,
	SESSION_SUBSCRIBED,
	SESSION_UNFIT, /* AUTH or SELECT failed: for undo and goodbye only */
	SESSION_STALE  /* a reply is outstanding: for goodbye only */
};

/* The request under way. */
enum session_phase {
	PHASE_NONE,
	PHASE_BEGIN,
	PHASE_FIND, /* who is the right server? */
	PHASE_CONNECT,
	PHASE_YIELD,   /* holders may be restoring their locks */
	PHASE_CONFIRM, /* it has answered: is it still the right server? */
	PHASE_SEND,
	PHASE_HEAR
};

/* What the server is asked for its sake. */
enum session_question {
	QUESTION_REQUEST, /* itself; a script by its sha1 ... */
	QUESTION_SCRIPT, /* ... or as a whole, if the server has forgotten it */
	QUESTION_PROBE,	 /* whether it is up, and may have lost data */
	QUESTION_ROLE,	 /* whether a server without a command is a Sentinel */
	QUESTION_LOGIN,	 /* whether the default user has the password */
	QUESTION_REPLICAS /* how many have what was written */
};

/* What an answer is to: a greeting, in front of the first request, or that. */
enum session_topic {
	TOPIC_DEFAULT_AUTH, /* without the optional user */
	TOPIC_AUTH,
	TOPIC_SELECT,
	TOPIC_REAUTH,
	TOPIC_NAME,
	TOPIC_ROLE,
	TOPIC_ROUTE,
	TOPIC_ASKING,
	TOPIC_REQUEST
};

struct session_buffer {
	char *data;
	size_t start, end, size; /* start..end is in use */
};

struct session {
	struct session_settings settings;
	char client_name[LIMIT_NAME + 192]; /* what the settings point to */
	size_t cap;
	int interrupt; /* -1 for none; not owned */

	/* Itself, or the session that it shares with (session_share()). */
	struct session *primary;
	struct locator *locator; /* the primary's */
	/* These count only in a primary, and then for all that share it. */
	struct locator own;
	bool down; /* unreachable or loading, and it has run no script since */
	int64_t yield_until; /* no lock is acquired before */
	unsigned skipped_password; /* for this version, send the previous one */
	int64_t refused_at; /* the first of AUTH's latest refusals, or 0 */
	int64_t check_name_at; /* when settings.has_moved is due */
	struct session *probe; /* of the name's new addresses, or NULL */

	struct transport transport;
	enum session_state state;
	unsigned generation; /* of the connection, see locator.h */
	bool kept;	     /* it does not matter for a subscription */
	const char *route;   /* see session_route(); or NULL */
	/* One of each, and one more in front of a goodbye. */
	enum session_topic greetings[TOPIC_REQUEST + 1];
	int greeting_count, greetings_heard;
	/* Versions of the password file; 0 stands for its previous value. */
	unsigned password_sent, password_accepted;
	bool spoke; /* the server has sent a reply on this connection */
	struct session_buffer in, out;
	struct reply_scan scan; /* of the reply at the start of "in" */
	bool unread;		/* there are bytes that it has not seen */
	struct redisReader *reader;

	enum session_phase phase;
	enum session_question question;
	struct session_request request;
	int redirects;	  /* how often we were sent elsewhere for it */
	char asking_error[400]; /* what a node said against ASKING, or "" */
	bool login_refused;  /* AUTH was refused on this connection ... */
	bool login_repeated; /* ... and the other password has been tried */
	struct { /* of this connection; see session_optional.h */
		bool allowed;	     /* it may go on if AUTH is refused */
		enum result refusal; /* of that AUTH, or RESULT_OK */
		struct failure why;
	} optional;
	bool probed;	  /* QUESTION_PROBE has been answered ... */
	bool uncached;	  /* ... and the server lacks the script */
	int64_t resume_at; /* the end of PHASE_YIELD */
	int64_t yield_limit; /* the latest end of a yield; 0: none has begun */
	size_t awaited;	  /* replies to it that have not come */
	const struct session_batch *batch; /* it has them, if they are several */
	int64_t began;	  /* for "within 2s"; 0 before the first request */
	int64_t deadline; /* of the question */
	int64_t attempt_ends; /* until when a server that was found answers */
	/* What the request comes to, whatever is heard later; or RESULT_OK. */
	enum result verdict;
	struct failure why;
	struct reply *held; /* its reply, while replicas or Sentinels are asked */
};

/* session_greeting.c ------------------------------------------------- */

/*
 * Call this first on a new connection.  Returns true if it has queued the default
 * user's AUTH, whose reply must arrive before session_greet(): Redis 7.2 and
 * Valkey do not answer a refused AUTH while another reply is pending.
 */
bool session_greet_default(struct session *s);
/* Put who we are, and where we work, into what is sent. */
void session_greet(struct session *s);
/*
 * What any request may need in front of it: a changed password, and that we
 * were sent there, which a node forgets after each request.
 */
void session_greet_node(struct session *s);
/*
 * RESULT_OK when the next reply is that to the request.  RESULT_RETRY: the
 * connection leads to the wrong node, and s->locator has the right one.
 */
enum result session_hear_greetings(struct session *s);

/* session.c ---------------------------------------------------------- */

/*
 * Close the connection, which is of no use any more, and return R, which says
 * why: RESULT_BROKEN if that is not our own doing.
 */
enum result session_drop(struct session *s, enum result r);
void session_forget_held(struct session *s);
/* Stop the finder, if the request under way waits for it. */
void session_stop_search(struct session *s);
/* The connection was lost: other sessions must not trust theirs any more. */
void session_note_loss(const struct session *s);

/* session_bytes.c ---------------------------------------------------- */

/* Put a request behind what is to be sent. */
void session_put(
    struct session *s, const struct session_request *q, bool whole_script);
/* Send what has been put together, as far as it goes. */
enum result session_push(struct session *s);
/* Forget what has not been sent. */
void session_wipe(struct session *s);
/*
 * The next reply, an error reply included; RESULT_PENDING if it has not come.
 * On any other result the connection is of no use any more.
 */
enum result session_take(struct session *s, struct reply **reply);

/* session_errors.c --------------------------------------------------- */

const char *session_endpoint(const struct session *s);
/* Where to say why: what comes after a refusal must not overwrite its text. */
struct failure *session_reason(struct session *s);
/* Set that reason, with STATUS_UNAVAILABLE, and return R. */
#define session_fail(s, r, ...) \
	failure_as(r, session_reason(s), STATUS_UNAVAILABLE, __VA_ARGS__)
/* The same for input that is no reply: RESULT_BROKEN. */
enum result session_garbage(struct session *s);
/* What the error TEXT means, as the answer to TOPIC. */
struct reply_verdict session_judge(const struct session *s, const char *text,
    enum session_topic topic, struct failure *f);

#endif
