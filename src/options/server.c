/* SPDX-License-Identifier: MIT */
/*
 * Which servers: what --url, --fallback, a file and the environment say, and
 * which of them wins.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/message.h"
#include "base/span.h"
#include "lock/backend.h"
#include "base/title.h"
#include "options/inner.h"
#include "redis/session/session.h"
#include "redis/topology/discovery.h"
#include "redis/url/url.h"

/* One hung request must leave time for several more. */
#define IO_SHARE_OF_TTL 6

void
options_server_find(struct options_memory *m)
{
	const struct options_value *v = &m->values[OPTION_URL];

	for (int i = 0; v->count > 1 && i < v->count; i++)
		text_format(&m->urls, "%s%s", i > 0 ? " " : "", v->all[i]);
	m->url = v->count > 1 ? text_string(&m->urls) : v->text;
	if (m->url != NULL)
		return;
	m->url = options_variable(m->url_variable = "NETFLOCK_URL");
	if (m->url == NULL)
		m->url = options_variable(m->url_variable = "REDIS_URL");
	if (m->url == NULL)
		m->url_variable = NULL;
}

const struct lock_backend *
options_server_backend(const struct options_memory *m, enum options_id id)
{
	const char *url = id == OPTION_URL && m->url != NULL
			      ? m->url
			      : m->values[id].text;
	struct span text = span_trim(span_of(url != NULL ? url : ""), SPAN_SPACE);

	if (url != NULL && id == OPTION_URL && options_urls_are_several(url))
		return &lock_quorum;
	return span_strip_prefix(&text, "file:")
		   ? &lock_file
		   : lock_backends[m->values[OPTION_PROTOCOL].number];
}

enum options_id
options_server_kind(const struct options *o)
{
	return o->backend == &lock_file || o->backend == &lock_quorum
		   ? OPTION_URL
		   : OPTION_PROTOCOL;
}

/* Where the URL of option ID was said. */
static char *
name_url(const struct options_memory *m, enum options_id id, char *dst,
    size_t size)
{
	const struct options_value *v = &m->values[id];

	if (id == OPTION_URL && m->url_variable != NULL)
		snprintf(dst, size, "$%s", m->url_variable);
	else if (v->file != NULL)
		snprintf(dst, size, "%.200s:%u: %s", v->file, v->line,
		    options_table_name(id) + 2);
	else
		snprintf(dst, size, "%s", options_table_name(id));
	return dst;
}

/*
 * A password came with option ID: say so, and do not let it stay there.  ps(1)
 * can see it until then: this only makes that time short.
 */
static void
hide_password(const struct options *o, const struct options_memory *m,
    enum options_id id)
{
	const struct options_value *v = &m->values[id];

	/* Words of argv, which are ours to write to. */
	options_urls_hide((char *)(uintptr_t)v->text);
	for (int i = 0; v->all != NULL && i < v->count; i++)
		options_urls_hide((char *)(uintptr_t)v->all[i]);
	title_publish();
	message_error(o->name,
	    "the password in %s can be read by every user of this machine "
	    "(ps): use --password-file or NETFLOCK_URL",
	    options_table_name(id));
}

/* Whether COUNT servers can be asked together; HERE: on the command line. */
static int
check_urls(const struct url *urls, int count, bool here, struct failure *f)
{
	for (int i = 0; i < count; i++) {
		const char *directory = urls[i].directory;

		/* Who reads a variable or a file may be started anywhere. */
		if (directory[0] != '\0' && directory[0] != '/' && !here)
			return failure_set(f, STATUS_CONFIG,
			    "'%.60s' is not an absolute path", directory);
		if (directory[0] != '\0' && count > 1)
			return failure_set(f, STATUS_CONFIG,
			    "the directory '%.60s' cannot be one of several "
			    "servers", directory);
		/* What replaces it is old, and may not know the last locks. */
		if (urls[i].several.hosts[0] != '\0' && count > 1)
			return failure_set(f, STATUS_CONFIG,
			    "'%.200s' cannot be one of several servers: name "
			    "one host, without replicas, Sentinels or a cluster",
			    urls[i].endpoint);
	}
	for (int i = 0; i < count; i++)
		for (int j = 0; j < i; j++)
			if (strcmp(urls[i].endpoint, urls[j].endpoint) == 0)
				return failure_set(f, STATUS_CONFIG,
				    "'%s' is named twice: it has only one vote",
				    urls[i].endpoint);
	if (count % 2 == 0)
		return failure_set(f, STATUS_CONFIG,
		    "%d servers cannot form a quorum: name an odd number, at "
		    "least 3", count);
	return 0;
}

/*
 * Hosts that each lock in a server of their own do not keep each other out.
 * doctor judges by itself.
 */
static void
announce_default(const struct options *o)
{
	if ((o->command->groups & OPTIONS_EXAMINING) != 0)
		return;
	message_say(MESSAGE_HAZARD, o->name,
	    "no server is named: using " URL_DEFAULT ", %s; name one with "
	    "NETFLOCK_URL, or with url in netflock.conf",
	    o->chain[0] == '\0'
		? "which other hosts do not share"
		: "but the netflock that runs this command may use another "
		  "one, which --url and --scrub-env hide");
}

/* Complete the COUNT servers in effect from the files that name them too. */
static int
inherit_from_files(struct options_memory *m, int count)
{
	char source[240];

	m->server_count = count;
	name_url(m, OPTION_URL, source, sizeof(source));
	for (int i = 0; i < m->file_count; i++)
		if (options_inherit(m, &m->files[i], source) == -1)
			return -1;
	return 0;
}

/* TEXT, which option ID says, into URLS, which has room for MOST. */
static int
read_urls(const struct options *o, struct options_memory *m, enum options_id id,
    const char *text, struct url *urls, int most)
{
	struct failure *f = &m->failure;
	int count = options_urls_parse(text, urls, most, f);
	bool here = options_given_here(m, id);
	char from[240];

	if (count == -1 || check_urls(urls, count, here, f) == -1)
		return failure_set(f, f->status, "%s: %s",
		    name_url(m, id, from, sizeof(from)), f->text);
	for (int i = 0; i < count; i++) {
		/* redis://$HOST:6379, with the variable unset. */
		if (urls[i].no_host)
			message_say(MESSAGE_HAZARD, o->name,
			    "%s has no host: using %s, which other hosts do "
			    "not share",
			    name_url(m, id, from, sizeof(from)),
			    urls[i].endpoint);
		if (i > 0)
			urls[i - 1].next = &urls[i];
	}
	if (here && options_urls_have_password(text))
		hide_password(o, m, id);
	if (id == OPTION_URL && inherit_from_files(m, count) == -1)
		return -1;
	return options_access_read(o, m, id, urls, count);
}

/* An application chose MS without regard to our lease, so it is never refused. */
static bool
take_io_timeout(struct options *o, int64_t ms)
{
	struct deadline_terms terms = o->terms;

	if (terms.ttl > 0) {
		terms.io = deadline_min(
		    ms * DEADLINE_MS, terms.ttl / IO_SHARE_OF_TTL);
		ms = terms.io / DEADLINE_MS;
		if (!deadline_terms_fit(&terms) ||
		    (o->replicas_ms != INT64_MAX && o->replicas_ms > ms / 2))
			return false;
	}
	o->terms = terms;
	o->io_ms = ms;
	return true;
}

/*
 * The timeouts in the URLs of option ID; with several, the longest.  The lease
 * and its timeout stay the same with a fallback.
 */
static void
take_timeouts(struct options *o, struct options_memory *m, enum options_id id)
{
	int64_t io = 0, connect = 0;

	for (const struct url *url = &o->url; url != NULL; url = url->next) {
		io = url->wishes.io_ms > io ? url->wishes.io_ms : io;
		if (url->wishes.connect_ms > connect)
			connect = url->wishes.connect_ms;
	}
	if (!options_access_url_wins(m, id, OPTION_CONNECT_TIMEOUT))
		connect = 0;
	if (connect > 0)
		o->connect_ms = connect;
	if (id != OPTION_URL)
		return;
	if (connect > 0)
		m->values[OPTION_CONNECT_TIMEOUT].from_url = duration_format(
		    m->timeouts[0], sizeof(m->timeouts[0]), connect);
	if (io > 0 && options_access_url_wins(m, id, OPTION_IO_TIMEOUT) &&
	    take_io_timeout(o, io))
		m->values[OPTION_IO_TIMEOUT].from_url = duration_format(
		    m->timeouts[1], sizeof(m->timeouts[1]), o->io_ms);
}

/* All is as without it, but the server, and who we are there. */
static int
read_fallback(struct options *o, struct options_memory *m)
{
	struct options *other;

	if (!options_given(m, OPTION_FALLBACK))
		return 0;
	other = m->fallback = malloc(sizeof(*other));
	if (other == NULL)
		return failure_set(&m->failure, STATUS_OS, "out of memory");
	*other = *o;
	if (read_urls(o, m, OPTION_FALLBACK, m->values[OPTION_FALLBACK].text,
		&other->url, 1) == -1)
		return -1;
	other->connect_ms = m->values[OPTION_CONNECT_TIMEOUT].number;
	take_timeouts(other, m, OPTION_FALLBACK);
	other->backend = options_server_backend(m, OPTION_FALLBACK);
	if (other->backend == lock_backends[0])
		other->prefix = m->values[OPTION_PREFIX].text;
	o->fallback = other;
	return 0;
}

int
options_server_read(struct options *o, struct options_memory *m)
{
	bool unnamed;
	int room;

	if (m->url == NULL)
		m->url = m->values[OPTION_URL].text;
	unnamed = m->url == NULL;
	if (unnamed)
		m->url = URL_DEFAULT;
	/* Each takes most of a page. */
	room = options_urls_are_several(m->url) ? LIMIT_SERVERS : 1;
	m->servers = calloc((size_t)room, sizeof(*m->servers));
	if (m->servers == NULL)
		return failure_set(&m->failure, STATUS_OS, "out of memory");
	m->server_room = room;
	if (read_urls(o, m, OPTION_URL, m->url, m->servers, room) == -1)
		return -1;
	o->url = m->servers[0];
	take_timeouts(o, m, OPTION_URL);
	if (read_fallback(o, m) == -1)
		return -1;
	if (unnamed)
		announce_default(o);
	return 0;
}

void
options_server_adopt(
    struct options *job, const struct options_memory *m, const struct options *o)
{
	const struct options_memory *all = o->tables;

	job->connect_ms = o->connect_ms;
	if (all->values[OPTION_IO_TIMEOUT].from_url != NULL)
		(void)take_io_timeout(job, o->io_ms);
	if (!options_given(m, OPTION_FALLBACK))
		job->fallback = NULL;
}

void
options_derive_fallback(struct options *job, struct options *room)
{
	if (job->fallback == NULL)
		return;
	*room = *job;
	room->url = job->fallback->url;
	room->connect_ms = job->fallback->connect_ms;
	room->fallback = NULL;
	job->fallback = room;
}

struct session_settings
options_session(const struct options *o, const char *client_name)
{
	bool words = o->name == NULL && o->name_count > 0;

	return (struct session_settings){ .url = &o->url,
		.finder = &discovery,
		.no_cluster = (o->backend->can & LOCK_HAS_NODES) == 0,
		.client_name = client_name,
		.prefix = o->prefix,
		.name = words ? o->names[0] : o->name,
		.with = words ? (const char *const *)o->names + 1 : o->with,
		.with_count = words ? o->name_count - 1 : o->with_count,
		.globs = o->command->globs,
		.connect_ns = o->connect_ms * DEADLINE_MS,
		.attempt_ns = o->terms.io,
		.replicas = o->replicas,
		.replicas_ms = o->replicas_ms };
}
