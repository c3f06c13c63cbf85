/* SPDX-License-Identifier: MIT */
/*
 * What the files of the URL parser share (see url.h).  A function with a
 * struct failure returns 0, or -1 with that set.
 */
#ifndef URL_INNER_H
#define URL_INNER_H

#include "base/error/failure.h"
#include "base/text/span.h"
#include "redis/url/url.h"

#define URL_USER_MAX 255

/* Quote only what cannot be a secret: "redis://me:secret" has one as port. */
#define url_bad(f, ...) failure_set(f, STATUS_CONFIG, "bad URL: " __VA_ARGS__)

/* url_decode.c ------------------------------------------------------- */

struct url_part {
	const char *name; /* for messages */
	size_t most;	  /* bytes, after decoding */
	bool controls;	  /* it may have control characters, except NUL */
	bool form;	  /* '+' is a space */
};

/* Percent-decode S into DST.  A '%' without two hex digits is literal. */
int url_decode(
    char *dst, struct span s, struct url_part part, struct failure *f);
/* The same into the strings of URL.  NULL with F set. */
const char *url_decode_string(
    struct url *url, struct span s, struct url_part part, struct failure *f);

/* url_query.c -------------------------------------------------------- */

/* Parameters that stand for parts of the URL; NULL if absent. */
struct url_query {
	const char *db, *host, *port, *path;
};

/*
 * Read TEXT, the query without its '?', into the zeroed QUERY.  The login, TLS,
 * timeouts and Sentinels go into URL, whose scheme and service are known.
 */
int url_query_read(struct url *url, struct span text, struct url_query *query,
    struct failure *f);

/* url_foreign.c ------------------------------------------------------ */

/* If TEXT is a connection string of another client, let F name its URL. */
void url_foreign_explain(struct span text, struct failure *f);

#endif
