/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "redis/session/session_inner.h"
#include "redis/url/url.h"

#define NAME_LIFETIME (5000 * DEADLINE_MS)

/* ------------------------------------------------------------------ */
/* Making and closing */

struct session *
session_new(const struct session_settings *settings)
{
	struct session *s = memory_zeroed(1, sizeof(*s));

	s->settings = *settings;
	if (settings->client_name != NULL) {
		snprintf(s->client_name, sizeof(s->client_name), "%s",
		    settings->client_name);
		s->settings.client_name = s->client_name;
	}
	s->cap = SESSION_CAP;
	s->interrupt = -1;
	locator_init(&s->own, settings->url, settings->finder,
	    settings->name_lifetime_ns > 0 ? settings->name_lifetime_ns
					   : NAME_LIFETIME);
	s->primary = s;
	s->locator = &s->own;
	s->transport.fd = -1;
	transport_shut(&s->transport);
	return s;
}

struct session *
session_another(struct session *s)
{
	struct session *other = session_new(&s->settings);

	session_share(other, s);
	return other;
}

void
session_free(struct session *s)
{
	if (s == NULL)
		return;
	session_wipe(s);
	session_forget_held(s);
	transport_shut(&s->transport);
	session_free(s->probe);
	locator_free(&s->own);
	reply_forget(&s->reader);
	free(s->out.data);
	free(s->in.data);
	free(s);
}

void
session_share(struct session *s, struct session *with)
{
	s->primary = with->primary;
	s->locator = with->locator;
}

bool
session_stop_asking(struct session *s)
{
	return locator_stop_asking(s->locator);
}

void
session_follow_redirects(struct session *s, bool follow)
{
	s->settings.no_redirects = !follow;
}

void
session_keep(struct session *s)
{
	s->kept = true;
}

void
session_route(struct session *s, const char *key)
{
	s->route = key;
}

void
session_hold(struct session *s)
{
	locator_note_holding(s->locator);
}

void
session_yield(struct session *s, int64_t until)
{
	if (until > s->primary->yield_until)
		s->primary->yield_until = until;
}

void
session_interrupt(struct session *s, int fd)
{
	s->interrupt = fd;
}

void
session_cap(struct session *s, size_t bytes)
{
	s->cap = bytes;
}

void
session_forget_held(struct session *s)
{
	reply_free(s->held);
	s->held = NULL;
}

void
session_stop_search(struct session *s)
{
	if ((s->phase == PHASE_FIND || s->phase == PHASE_CONFIRM) &&
	    s->locator->finder != NULL)
		s->locator->finder->stop(s->locator);
}

void
session_close(struct session *s)
{
	/* It was never used.  After a fork, each write would copy a page. */
	if (s->began == 0)
		return;
	session_stop_search(s);
	session_free(s->probe);
	s->probe = NULL;
	transport_shut(&s->transport);
	session_wipe(s);
	session_forget_held(s);
	s->state = SESSION_CLOSED;
	s->phase = PHASE_NONE;
}

void
session_abandon(struct session *s)
{
	session_close(s);
	if (s->locator->finder != NULL)
		s->locator->finder->close(s->locator);
}

void
session_note_loss(const struct session *s)
{
	locator_doubt(s->locator, LOCATOR_KNOWN);
	/* Requests get on without messages, which others may be denied. */
	if (s->primary == s)
		locator_lost(s->locator, s->generation);
}

enum result
session_drop(struct session *s, enum result r)
{
	if (r == RESULT_BROKEN)
		session_note_loss(s);
	session_close(s);
	return r;
}

const struct transport *
session_transport(const struct session *s)
{
	return &s->transport;
}

bool
session_is_unsettled(const struct session *s)
{
	return s->primary->down || s->locator->sentinels.stalled;
}

bool
session_in_cluster(const struct session *s)
{
	return s->locator->cluster;
}

bool
session_has_name(const struct session *s)
{
	return s->locator->addresses.list.looked_up_at != 0;
}

bool
session_may_move(const struct session *s)
{
	return s->locator->finder != NULL || s->locator->cluster;
}

bool
session_has_sentinels(const struct session *s)
{
	return locator_has_sentinels(s->locator);
}

int64_t
session_promoted_at(const struct session *s)
{
	return s->locator->sentinels.promoted_at;
}

unsigned
session_server_id(const struct session *s)
{
	return s->locator->changes;
}

unsigned
session_generation(const struct session *s)
{
	return s->locator->generation;
}

bool
session_is_open(const struct session *s)
{
	return (s->state == SESSION_READY || s->state == SESSION_SUBSCRIBED) &&
	       (s->kept || s->generation == s->locator->generation);
}

bool
session_answered(const struct session *s)
{
	return s->locator->contact != LOCATOR_NOBODY;
}

int64_t
session_check_name_at(const struct session *s)
{
	bool follows = s->settings.has_moved != NULL && s->primary == s;

	return follows && s->state == SESSION_READY ? s->check_name_at
						    : DEADLINE_NEVER;
}

static bool
has_moved(struct session *s)
{
	return deadline_now() >= session_check_name_at(s) &&
	       s->settings.has_moved(s);
}

bool
session_check(struct session *s)
{
	char byte;
	size_t n;

	if (s->state != SESSION_READY || s->phase > PHASE_BEGIN)
		return session_is_open(s);
	if (!session_is_open(s))
		session_close(s);
	else if (s->unread || transport_recv(&s->transport, &byte, 1, &n,
				  NULL) != RESULT_PENDING || has_moved(s))
		(void)session_drop(s, RESULT_BROKEN);
	return s->state == SESSION_READY;
}

int
session_message(struct session *s, char *text, size_t size)
{
	struct reply *reply = NULL;
	enum result r;
	bool message;

	if (s->state != SESSION_SUBSCRIBED)
		return -1;
	do {
		reply_free(reply);
		reply = NULL;
		r = session_is_open(s) ? session_take(s, &reply)
				       : RESULT_BROKEN;
		/* A second channel is confirmed by a reply of its own. */
	} while (r == RESULT_OK && strcmp(reply_word(reply), "subscribe") == 0);
	if (r == RESULT_PENDING)
		return 0;
	message = r == RESULT_OK && reply_count(reply) == 3 &&
		  strcmp(reply_word(reply), "message") == 0;
	if (message)
		snprintf(text, size, "%s", reply_text(reply_at(reply, 2)));
	else
		(void)session_drop(s, RESULT_BROKEN);
	reply_free(reply);
	return message ? 1 : -1;
}

void
session_hang_up(struct session *s)
{
	transport_finish(&s->transport);
}
