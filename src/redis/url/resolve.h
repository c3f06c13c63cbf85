/* SPDX-License-Identifier: MIT */
/*
 * From a URL to the addresses of its server, without waiting.  getaddrinfo(3)
 * may take for ever, so a helper process calls it, which writes the answer to
 * a pipe and can be killed.  An address in digits and a unix socket need none.
 *
 * Steps of use: a struct resolve_helper, all zero; resolve_url(), and again
 * whenever its FD is readable, until it gives something else than
 * RESULT_PENDING; to give up before that, resolve_stop().
 */
#ifndef RESOLVE_H
#define RESOLVE_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <sys/un.h>

#include "base/error/result.h"

struct url;

#define RESOLVE_MAX 16

struct resolve_address {
	socklen_t len;
	union {
		struct sockaddr sa;
		struct sockaddr_in in;
		struct sockaddr_in6 in6;
		struct sockaddr_un un;
	} u;
};

struct resolve_list {
	int count;
	int64_t looked_up_at; /* deadline.h; 0: there was no name to look up */
	struct resolve_address at[RESOLVE_MAX];
};

struct resolve_helper {
	pid_t owner; /* whose it is; 0: there is none */
	pid_t pid;   /* 0: it is a thread */
	int fd;	     /* becomes readable with its answer, or its end */
};

/*
 * RESULT_OK: LIST has at least one address, in the order to try them.
 * RESULT_BROKEN: there are none; *WHY is a static text ("Name or service not
 * known").  A process is forked from its main thread only: for any other thread
 * the helper is a thread, which ends by itself.  The process sends no SIGCHLD and
 * is waited for by its pid.
 */
enum result resolve_url(struct resolve_helper *helper, const struct url *url,
    struct resolve_list *list, const char **why);
/* Kill the helper, if there is one. */
void resolve_stop(struct resolve_helper *helper);

#endif
