/* SPDX-License-Identifier: MIT */
#include "redis/session/transport.h"

#include <ctype.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/time/deadline.h"
#include "base/time/duration.h"
#include "base/error/failure.h"
#include "base/error/status.h"
#include "redis/url/url.h"

/* A half-open connection is noticed after 25 s idle, 15 s with data sent. */
#define KEEP_IDLE_S 10
#define KEEP_INTERVAL_S 5
#define KEEP_COUNT 3
#define USER_TIMEOUT_MS 15000

/* Between two tries when a unix socket's backlog is full. */
#define BACKLOG_NS (5 * DEADLINE_MS)

static enum result
pending(struct transport *t, int fd, short events, int64_t until)
{
	t->wait = (struct pollfd){ fd, events, 0 };
	t->wake_at = until;
	return RESULT_PENDING;
}

/* ------------------------------------------------------------------ */
/* Connecting */

/* No more than helpful: a connection without them is still good. */
static void
tcp_options(int fd)
{
	const struct {
		int level, name, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },
		{ IPPROTO_TCP, TCP_KEEPIDLE, KEEP_IDLE_S },
		{ IPPROTO_TCP, TCP_KEEPINTVL, KEEP_INTERVAL_S },
		{ IPPROTO_TCP, TCP_KEEPCNT, KEEP_COUNT },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, USER_TIMEOUT_MS },
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		(void)setsockopt(fd, options[i].level, options[i].name,
		    &options[i].value, sizeof(options[i].value));
}

static void
close_socket(struct transport *t)
{
	if (t->fd != -1)
		(void)close(t->fd);
	t->fd = -1;
}

/*
 * Connect to one address, or ask what has become of that: connect(2) says it
 * when it is called again.  A unix socket whose backlog is full says EAGAIN,
 * and no event tells when it has room.
 */
static enum result
open_address(
    struct transport *t, const struct resolve_address *address, int *error)
{
	sa_family_t family = address->u.sa.sa_family;
	socklen_t len = sizeof(*error);

	if (t->fd == -1) {
		t->fd = socket(
		    family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		if (t->fd != -1 && family != AF_UNIX)
			tcp_options(t->fd);
	}
	if (t->fd != -1 && connect(t->fd, &address->u.sa, address->len) == 0)
		return RESULT_OK;
	*error = errno;
	/* The kernel goes on when a router says that there is no way: not we.
	 */
	if (errno == EALREADY &&
	    getsockopt(t->fd, SOL_SOCKET, SO_ERROR, error, &len) == 0 &&
	    *error == 0)
		*error = EINPROGRESS;
	if (*error == EINPROGRESS || *error == EINTR)
		return pending(t, t->fd, POLLOUT, t->until);
	if (*error == EAGAIN && family == AF_UNIX)
		return pending(t, -1, 0,
		    deadline_min(deadline_now() + BACKLOG_NS, t->until));
	return RESULT_BROKEN;
}

/* The first address that answers within its share of the time left. */
static enum result
open_addresses(struct transport *t, int *error)
{
	int count = t->addresses.count;
	enum result r = RESULT_BROKEN;

	while (r != RESULT_OK && t->tried < count) {
		int64_t now = deadline_now();

		if (t->fd == -1)
			t->until =
			    now + (t->deadline - now) / (count - t->tried);
		r = open_address(t, &t->addresses.at[t->tried], error);
		if (r == RESULT_PENDING && deadline_now() < t->until)
			return r;
		/* A last look: there may have been no time for the first. */
		if (r == RESULT_PENDING)
			r = open_address(t, &t->addresses.at[t->tried], error);
		if (r == RESULT_PENDING)
			r = RESULT_TIMEOUT;
		if (r != RESULT_OK)
			close_socket(t);
		t->errors[t->tried++] = r == RESULT_OK	      ? 0
					: r == RESULT_TIMEOUT ? ETIMEDOUT
							      : *error;
	}
	return r;
}

/*
 * Have addresses to try.  Old ones are good enough if the name cannot be
 * resolved now, or not promptly.
 */
static enum result
find_addresses(struct transport *t)
{
	struct addresses *a = &t->locator->addresses;
	enum result r = addresses_update(a, t->locator->server);

	if (a->list.count > 0)
		t->until =
		    deadline_min(t->until, a->lookup_began + ADDRESSES_PROMPT);
	if (r == RESULT_PENDING && deadline_now() < t->until)
		return pending(t, a->lookup.fd, POLLIN, t->until);
	t->addresses = a->list;
	if (t->addresses.count > 0)
		return RESULT_OK;
	/* The lookup may be older than this attempt. */
	if (t->deadline - a->lookup_began > t->budget)
		t->budget = t->deadline - a->lookup_began;
	return a->error != NULL ? RESULT_BROKEN : RESULT_TIMEOUT;
}

/* Somebody who wants locks in files may forget the word "file:". */
static bool
is_directory(const char *path)
{
	struct stat st;

	return *path != '\0' && stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Describe a connection that has run out of time. */
static enum result
timed_out(const struct transport *t, struct failure *f)
{
	const char *endpoint = t->locator->server->endpoint;
	char after[32];

	duration_format(
	    after, sizeof(after), (t->budget + DEADLINE_MS / 2) / DEADLINE_MS);
	if (t->stage == TRANSPORT_CONNECTED)
		failure_set(f, STATUS_UNAVAILABLE,
		    "no TLS with '%s': the handshake timed out after %s%s",
		    endpoint, after, locator_tls_hint(t->locator));
	else
		failure_set(f, STATUS_UNAVAILABLE,
		    "cannot connect to '%s': %stimed out after %s", endpoint,
		    t->addresses.count > 0 ? "" : "name not resolved, ", after);
	return RESULT_BROKEN;
}

/* Say why there is no connection: ERROR (errno), or else that of the lookup. */
static enum result
explain(const struct locator *locator, int error, struct failure *f)
{
	const struct url *server = locator->server;
	const char *why = locator->addresses.error;
	/* Not the network's fault: another attempt would fail as well. */
	bool ours = error == EMFILE || error == ENFILE || error == ENOMEM ||
		    error == ENOBUFS;

	if (error == ECONNREFUSED && is_directory(server->path))
		why = "it is a directory (locks in files need file: before it)";
	else if (error != 0 || why == NULL)
		why = strerror(error);
	/* "Connection refused" in the middle of a sentence. */
	failure_set(f, ours ? STATUS_OS : STATUS_UNAVAILABLE,
	    "cannot connect to '%s': %c%s", server->endpoint,
	    why[1] >= 'a' ? tolower((unsigned char)*why) : *why, why + 1);
	return RESULT_BROKEN;
}

/* The TCP or unix connection. */
static enum result
open_socket(struct transport *t, struct failure *f)
{
	enum result r = RESULT_OK;
	int error = 0;

	if (t->addresses.count == 0)
		r = find_addresses(t);
	if (r == RESULT_OK)
		r = open_addresses(t, &error);
	if (r == RESULT_PENDING)
		return r;
	if (r != RESULT_OK)
		return r == RESULT_TIMEOUT
			   ? timed_out(t, f)
			   : explain(t->locator, error, f);
	t->stage = TRANSPORT_CONNECTED;
	t->budget = t->deadline - deadline_now();
	return RESULT_OK;
}

static enum result
open_tls(struct transport *t, struct failure *f)
{
	short want = 0;
	enum result r = tls_shake_hands(t->tls, t->fd, &want, &t->security, f);

	/* Redis fails like this with "tls-session-caching no". */
	if (r == RESULT_RETRY) {
		t->opening = false;
		return pending(t, -1, 0, 0);
	}
	if (r != RESULT_PENDING)
		return r;
	if (deadline_now() < t->deadline)
		return pending(t, t->fd, want, t->deadline);
	return timed_out(t, f);
}

/* A bad file is found before the server is contacted. */
static enum result
begin(struct transport *t, struct locator *locator, int64_t deadline,
    struct failure *f)
{
	int64_t now = deadline_now();

	transport_shut(t);
	t->stage = TRANSPORT_NOWHERE;
	t->locator = locator;
	t->deadline = deadline;
	t->budget = deadline > now ? deadline - now : 0;
	t->until = deadline;
	if (locator->addresses.list.count > 0)
		t->until -= (deadline - now) / 2;
	t->addresses.count = 0;
	t->tried = 0;
	t->security.version = NULL;
	if (locator->server->tls) {
		/* The name is looked up while OpenSSL starts. */
		(void)find_addresses(t);
		t->tls = tls_new(locator, f);
	}
	t->opening = !locator->server->tls || t->tls != NULL;
	return t->opening ? RESULT_OK : RESULT_REFUSED;
}

enum result
transport_open(struct transport *t, struct locator *locator, int64_t deadline,
    struct failure *f)
{
	enum result r = t->opening ? RESULT_OK : begin(t, locator, deadline, f);

	if (r == RESULT_OK && t->stage == TRANSPORT_NOWHERE)
		r = open_socket(t, f);
	if (r == RESULT_OK && locator->server->tls)
		r = open_tls(t, f);
	if (r == RESULT_PENDING)
		return r;
	t->opening = false;
	if (r != RESULT_OK) {
		transport_shut(t);
		return r;
	}
	t->stage = TRANSPORT_READY;
	(void)pending(t, t->fd, POLLIN, DEADLINE_NEVER);
	return RESULT_OK;
}

const struct resolve_address *
transport_peer(const struct transport *t)
{
	return &t->addresses.at[t->tried - 1];
}

void
transport_shut(struct transport *t)
{
	tls_drop(t->tls);
	t->tls = NULL;
	close_socket(t);
	t->opening = false;
	(void)pending(t, -1, 0, DEADLINE_NEVER);
}

void
transport_finish(struct transport *t)
{
	(void)shutdown(t->fd, SHUT_WR);
}

/* ------------------------------------------------------------------ */
/* Bytes */

enum result
transport_send(struct transport *t, const void *buf, size_t len, size_t *sent)
{
	const char *at = buf;
	short want = POLLOUT;
	ssize_t n;

	for (*sent = 0; *sent<len; *sent += n> 0 ? (size_t)n : 0) {
		n = t->tls != NULL
			? tls_send(t->tls, at + *sent, len - *sent, &want)
			: send(t->fd, at + *sent, len - *sent, MSG_NOSIGNAL);
		if (n == -1 && errno == EAGAIN)
			return pending(t, t->fd, want, DEADLINE_NEVER);
		if (n == -1 && errno != EINTR)
			return RESULT_BROKEN;
	}
	(void)pending(t, t->fd, POLLIN, DEADLINE_NEVER);
	return RESULT_OK;
}

enum result
transport_recv(
    struct transport *t, void *buf, size_t size, size_t *len, struct failure *f)
{
	short want = POLLIN;
	ssize_t n;

	do
		n = t->tls != NULL ? tls_recv(t->tls, buf, size, &want)
				   : recv(t->fd, buf, size, 0);
	while (n == -1 && errno == EINTR);
	if (n == 0 || (n == -1 && errno != EAGAIN))
		return tls_refused(t->tls, f) ? RESULT_REFUSED : RESULT_BROKEN;
	(void)pending(t, t->fd, want, DEADLINE_NEVER);
	if (n == -1)
		return RESULT_PENDING;
	*len = (size_t)n;
	return RESULT_OK;
}

int64_t
transport_watch(const struct transport *t, struct pollfd *fd)
{
	*fd = t->wait;
	return transport_pending(t) ? 0 : t->wake_at;
}

bool
transport_pending(const struct transport *t)
{
	return tls_pending(t->tls);
}
