/* SPDX-License-Identifier: MIT */
#include "redis/topology/discovery.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "redis/session/session.h"
#include "redis/session/transport.h"
#include "redis/topology/discovery_inner.h"
#include "redis/url/locator.h"

/*
 * If less than half of them agree, who has not answered is waited for so long
 * after the first that did, and for half of the time at most.
 */
#define SETTLE_NS (1000 * DEADLINE_MS)
/* In less time than this, silence does not show that the Sentinels are gone. */
#define SILENCE_NS (10 * DEADLINE_MS)

/* ------------------------------------------------------------------ */
/* Making and closing */

static void
stop(struct locator *locator)
{
	struct discovery *d = locator->search;

	if (d == NULL)
		return;
	for (int i = 0; i < d->count && d->running; i++) {
		struct asked *a = &d->asked[i];

		/* A distant Sentinel needs several rounds for its handshake. */
		a->late =
		    !a->ended && locator_has_sentinels(locator) &&
		    session_transport(a->session)->stage != TRANSPORT_NOWHERE;
		if (!a->ended && !a->late)
			session_close(a->session);
	}
	if (d->epoll != -1)
		(void)close(d->epoll);
	d->epoll = -1;
	d->running = d->comparing = false;
	d->repeat_at = 0;
}

static void
discovery_close(struct locator *locator)
{
	struct discovery *d = locator->search;

	stop(locator);
	for (int i = 0; d != NULL && i < d->count; i++) {
		session_close(d->asked[i].session);
		d->asked[i].late = false;
	}
}

static void
discovery_free(struct locator *locator)
{
	struct discovery *d = locator->search;

	stop(locator);
	for (int i = 0; i < d->count; i++)
		session_free(d->asked[i].session);
	free(d);
	locator->search = NULL;
}

static struct discovery *
discovery_new(struct locator *locator, const struct session_settings *settings)
{
	struct discovery *d = memory_zeroed(1, sizeof(*d));
	struct session_settings own = *settings;

	locator->search = d;
	d->epoll = -1;
	d->no_cluster = settings->no_cluster;
	own.finder = NULL;
	while (d->count < URL_HOSTS_MAX &&
	       url_nth(locator->url, d->count, &d->asked[d->count].url)) {
		struct asked *a = &d->asked[d->count++];

		own.url = &a->url;
		a->session = session_new(&own);
	}
	return d;
}

/* ------------------------------------------------------------------ */
/* Asking */

/* Wait for those who have not answered for MOST, or a SHARE of the time left. */
static void
shorten(struct discovery *d, int64_t most, int share)
{
	int64_t now = deadline_now();

	d->until = deadline_min(d->until,
	    now + deadline_min(most, (d->deadline - now) / share));
}

static void
begin(struct locator *locator, int64_t deadline)
{
	static const char *const hello[] = { "HELLO", "2" };
	static const char *const info[] = { "INFO", "replication" };
	struct discovery *d = locator->search;
	const struct session_request q = { .argc = 2,
		.argv = d->comparing ? info : hello, .deadline = deadline };

	d->running = true;
	d->heard = false;
	d->elsewhere = locator->state == LOCATOR_SUSPECT;
	d->began = deadline_now();
	d->until = d->deadline = deadline;
	d->result = RESULT_OK;
	if (discovery_has_fallback(locator))
		shorten(d, SETTLE_NS, 2);
	for (int i = 0; i < d->count; i++) {
		struct asked *a = &d->asked[i];

		a->ended = a->certain = a->outdated = false;
		a->host[0] = a->data[0] = '\0';
		if (locator_has_sentinels(locator))
			discovery_ask_sentinel(locator, a);
		else
			session_begin(a->session, &q);
	}
}

/* It is the master itself. */
static void
name_itself(struct asked *a)
{
	memcpy(a->host, a->url.host, sizeof(a->host));
	memcpy(a->port, a->url.port, sizeof(a->port));
}

/* A server may have several addresses: its data are the same, and no other's. */
static void
compare(struct asked *a, const struct reply *info)
{
	static const char field[] = "\nmaster_replid:";
	const char *text = reply_text(info), *data = strstr(text, field);

	if (strstr(text, "role:master") == NULL || data == NULL)
		return;
	name_itself(a);
	snprintf(a->data, sizeof(a->data), "%s", data + sizeof(field) - 1);
}

/* RESULT_OK if it names a master; otherwise F says why not. */
static enum result
read_answer(struct discovery *d, struct asked *a, const char *service,
    const struct reply *reply, struct failure *f)
{
	const char *role = reply_hello(reply, "role");
	bool cluster = strcmp(reply_hello(reply, "mode"), "cluster") == 0;

	if (cluster && d->no_cluster)
		return failure_as(RESULT_FAILED, f, STATUS_CONFIG,
		    "'%s' is a node of a cluster, whose nodes do not share "
		    "such a lock: name one server",
		    a->url.endpoint);
	a->certain = cluster && !(d->elsewhere && a->was_tried);
	if (service[0] != '\0' && !discovery_read_address(a, reply))
		return failure_as(RESULT_FAILED, f, STATUS_CONFIG,
		    "the Sentinel '%s' knows no master called '%s' (see its "
		    "'sentinel monitor' line)",
		    a->url.endpoint, service);
	if (service[0] != '\0')
		return RESULT_OK;
	if (!cluster && strcmp(role, "master") != 0)
		return failure_as(RESULT_RETRY, f, STATUS_UNAVAILABLE,
		    "'%s' is a %s", a->url.endpoint,
		    *role != '\0' ? role : "Sentinel");
	name_itself(a);
	return RESULT_OK;
}

static void
hear(struct discovery *d, struct asked *a, const char *service)
{
	struct reply *reply;
	struct failure f;
	enum result r = service[0] != '\0'
	    ? discovery_step_sentinel(d, a, &reply, &f)
	    : session_step(a->session, &reply, &f);

	if (r == RESULT_PENDING)
		return;
	a->ended = true;
	a->skip_until = 0;
	d->heard |= session_answered(a->session);
	if (service[0] == '\0' || r != RESULT_OK)
		session_close(a->session);
	if (r == RESULT_OK && d->comparing)
		compare(a, reply);
	else if (r == RESULT_OK)
		r = read_answer(d, a, service, reply, &f);
	reply_free(reply);
	/* Keep why it names nobody.  What it said counts more than silence. */
	if (r != RESULT_OK &&
	    (d->result == RESULT_OK ||
		(d->result == RESULT_BROKEN && r != RESULT_BROKEN))) {
		d->result = r;
		d->why = f;
	}
	if (a->host[0] != '\0')
		shorten(d, SETTLE_NS, 2);
}

/* ------------------------------------------------------------------ */
/* Judging */

static bool
agree(const struct asked *a, const struct asked *b)
{
	if (a->data[0] != '\0')
		return strcmp(a->data, b->data) == 0;
	return strcmp(a->host, b->host) == 0 && strcmp(a->port, b->port) == 0;
}

/* Who is named most often; *RIVAL is another one named as often, or NULL. */
static const struct asked *
elect(const struct discovery *d, const struct asked **rival, int *most)
{
	const struct asked *best = NULL;

	*most = 0;
	*rival = NULL;
	for (int i = 0; i < d->count; i++) {
		const struct asked *a = &d->asked[i];
		int votes = 0;

		for (int j = 0; j < d->count && a->host[0] != '\0'; j++)
			votes += agree(a, &d->asked[j]);
		if (a->certain)
			votes = URL_HOSTS_MAX;
		if (votes > *most) {
			*most = votes;
			*rival = NULL;
			best = a;
		} else if (votes == *most && votes > 0 && !agree(a, best) &&
			   !a->certain) {
			*rival = a;
		}
	}
	return best;
}

/* Nobody is the master: R and F say why. */
static enum result
fail(const struct locator *locator, const struct asked *one,
    const struct asked *other, struct failure *f)
{
	const struct discovery *d = locator->search;
	const char *endpoint = locator->url->endpoint;

	if (one != NULL)
		return failure_as(RESULT_RETRY, f, STATUS_UNAVAILABLE,
		    "two servers claim to be the master of '%s': '%s:%s' and "
		    "'%s:%s'",
		    endpoint, one->host, one->port, other->host, other->port);
	if (d->result == RESULT_OK)
		return failure_as(RESULT_BROKEN, f, STATUS_UNAVAILABLE,
		    "cannot find the master of '%s': no server answers in time",
		    endpoint);
	failure_set_caused(f, d->why.status, d->why.cause,
	    "cannot find the master of '%s': %s", endpoint, d->why.text);
	return d->result;
}

/* BEST is named. */
static enum result
found(struct locator *locator, const struct asked *best, struct failure *f)
{
	struct discovery *d = locator->search;
	bool same = discovery_is_found(d, best);

	if (!url_elsewhere(locator->url, best->host, best->port, &d->found))
		return failure_as(RESULT_BROKEN, f, STATUS_UNAVAILABLE,
		    "'%s': the master has an invalid address",
		    locator->url->endpoint);
	for (int i = 0; i < d->count; i++)
		d->asked[i].was_tried = &d->asked[i] == best;
	if (locator_has_sentinels(locator))
		discovery_adopt(locator, best->view.epoch);
	locator_found(locator, &d->found, same);
	return RESULT_OK;
}

/* One descriptor that is readable when a connection has something. */
static enum result
watch_all(struct discovery *d)
{
	d->wake_at = d->until;
	if (d->epoll != -1)
		(void)close(d->epoll);
	d->epoll = epoll_create1(EPOLL_CLOEXEC);
	for (int i = 0; i < d->count; i++) {
		struct pollfd fd = { -1, 0, 0 };
		struct epoll_event event = { 0 };

		if (d->asked[i].ended)
			continue;
		d->wake_at = deadline_min(
		    d->wake_at, session_watch(d->asked[i].session, &fd));
		event.events = (uint32_t)fd.events;
		if (fd.fd != -1)
			(void)epoll_ctl(d->epoll, EPOLL_CTL_ADD, fd.fd, &event);
	}
	return RESULT_PENDING;
}

/* Take what has come; returns whether that is all that is to be waited for. */
static bool
hear_all(struct locator *locator)
{
	struct discovery *d = locator->search;
	bool all = true;

	for (int i = 0; i < d->count; i++)
		if (!d->asked[i].ended)
			hear(d, &d->asked[i], locator->url->several.service);
	for (int i = 0; i < d->count; i++)
		all = all && (d->asked[i].ended ||
				 (discovery_has_fallback(locator) &&
				     d->began < d->asked[i].skip_until));
	return all;
}

/* The round of questions is over.  BEST and RIVAL are as elect() gives them. */
static enum result
conclude(struct locator *locator, const struct asked *best,
    const struct asked *rival, struct failure *f)
{
	struct discovery *d = locator->search;
	enum result r;

	if (d->heard)
		locator_note_contact(locator, LOCATOR_ADVISER);
	stop(locator);
	r = locator_has_sentinels(locator) ? discovery_end_round(locator, f)
					   : RESULT_OK;
	if (r != RESULT_OK)
		return r;
	if (best != NULL && rival == NULL)
		return found(locator, best, f);
	if (best != NULL || !discovery_has_fallback(locator) ||
	    d->until - d->began < SILENCE_NS)
		return fail(locator, best, rival, f);
	/* No Sentinel names a master (rules.md: the Sentinels confirm). */
	locator->sentinels.confirmed_at = d->began;
	locator_found(locator, &d->found, true);
	return RESULT_OK;
}

static enum result
step(struct locator *locator, const struct session_settings *settings,
    int64_t deadline, struct failure *f)
{
	struct discovery *d = locator->search;
	bool sentinels = locator_has_sentinels(locator);
	const struct asked *best, *rival;
	int votes, outdated;
	bool all;

	if (d == NULL)
		d = discovery_new(locator, settings);
	if (deadline_now() < d->repeat_at)
		return RESULT_PENDING;
	if (!d->running)
		begin(locator, deadline);
	all = hear_all(locator);
	outdated = sentinels ? discovery_discard_outdated(d) : 0;
	best = elect(d, &rival, &votes);
	if (2 * votes > d->count)
		shorten(d, sentinels ? STRAGGLER_NS : 0, 4);
	if (!all && deadline_now() < d->until)
		return watch_all(d);
	if (rival != NULL && !sentinels && !d->comparing) {
		d->comparing = true;
		begin(locator, deadline);
		return step(locator, settings, deadline, f);
	}
	/* Those that have yet to learn of a failover know of no later one. */
	if (sentinels) {
		locator->sentinels.count = d->count;
		locator->sentinels.votes = votes + outdated;
	}
	return conclude(locator, best, rival, f);
}

static int64_t
watch(const struct locator *locator, struct pollfd *fd)
{
	const struct discovery *d = locator->search;

	*fd = (struct pollfd){ d->epoll, POLLIN, 0 };
	return d->wake_at;
}

const struct locator_finder discovery = { .step = step,
	.watch = watch,
	.stop = stop,
	.close = discovery_close,
	.free = discovery_free };
