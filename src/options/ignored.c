/* SPDX-License-Identifier: MIT */
/*
 * Settings of files that have no effect.  doctor --show-config marks all of
 * them.  Those that can let a job run twice are worth a warning.
 */
#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "lock/backend.h"
#include "options/inner.h"
#include "redis/url/url.h"

/* The url of the first file that has one, if REDIS_URL replaces it; or NULL. */
static const struct options_value *
replaced_url(const struct options_memory *m)
{
	if (m->url_variable == NULL ||
	    strcmp(m->url_variable, "REDIS_URL") != 0)
		return NULL;
	return m->discarded[OPTION_URL];
}

/* Whether LIST names the servers of IN_EFFECT, in any order. */
static bool
names_the_same(const char *list, const struct url *in_effect)
{
	struct url urls[LIMIT_SERVERS];
	int count = options_urls_parse(list, urls, LIMIT_SERVERS, NULL);
	int total = 0, shared = 0;

	for (; in_effect != NULL; in_effect = in_effect->next, total++)
		for (int i = 0; i < count; i++)
			shared += url_is_same(&urls[i], in_effect);
	options_urls_free(urls, count);
	return count == total && shared >= total;
}

/* The same, if that moves the locks. */
static const struct options_value *
overridden_url(const struct options *o)
{
	const struct options_value *url = replaced_url(o->tables);

	return url != NULL && !names_the_same(url->text, &o->url) ? url : NULL;
}

/* Whether the kind of lock of O does without option ID, which a file sets. */
static bool
is_dropped(const struct options *o, enum options_id id)
{
	const struct options_memory *m = o->tables;
	const struct options_value *v = &m->values[id];

	if (v->file == NULL || v->count == 0)
		return false;
	if (id == OPTION_PROTOCOL)
		return options_server_kind(o) == OPTION_URL;
	if (id == OPTION_PREFIX)
		return o->backend != lock_backends[0];
	if (id == OPTION_TTL)
		return v->number < 0 && !o->endless;
	return (options_table[id].needs & ~o->backend->can) != 0;
}

/* The value of ID that was discarded with its url and not replaced. */
static const struct options_value *
discarded(const struct options_memory *m, enum options_id id)
{
	if (id == OPTION_URL || m->values[id].file != NULL)
		return NULL;
	return m->discarded[id];
}

/* "--protocol redis-py".  O is the options, or those of their fallback. */
static const char *
name_kind(const struct options *o, char *dst, size_t size)
{
	const struct options_memory *m = o->tables;
	enum options_id by =
	    o == m->fallback ? OPTION_FALLBACK : options_server_kind(o);

	snprintf(dst, size, "%s %s", options_table_name(by), o->backend->name);
	return dst;
}

/* O or its fallback, whichever is the first to drop option ID; or NULL. */
static const struct options *
dropped_by(const struct options *o, enum options_id id)
{
	if (is_dropped(o, id))
		return o;
	if (o->fallback != NULL && options_table[id].guards &&
	    is_dropped(o->fallback, id))
		return o->fallback;
	return NULL;
}

void
options_ignored_note(
    const struct options *o, enum options_id id, char *dst, size_t size)
{
	const struct options_memory *m = o->tables;
	const struct options *by = dropped_by(o, id);
	const struct options_value *url =
	    id == OPTION_URL ? overridden_url(o) : NULL;
	const struct options_value *lost = discarded(m, id);
	char kind[100];

	dst[0] = '\0';
	if (url != NULL)
		snprintf(dst, size, "overrides another server in %.200s:%u",
		    url->file, url->line);
	else if (lost != NULL)
		snprintf(dst, size,
		    "%.200s:%u is ignored with the url of that file",
		    lost->file, lost->line);
	else if (id == OPTION_FALLBACK && m->unfit_fallback[0] != '\0')
		snprintf(dst, size, "ignored: %.280s", m->unfit_fallback);
	else if (by != NULL)
		snprintf(dst, size, "ignored with %s",
		    name_kind(by, kind, sizeof(kind)));
}

static bool
find_override(const struct options *o, struct options_warning *w)
{
	const struct options_memory *m = o->tables;
	const struct options_value *url = overridden_url(o);
	char ours[160], theirs[160];

	if (url == NULL)
		return false;
	snprintf(w->text, sizeof(w->text),
	    "$REDIS_URL (%s) overrides url in %.200s:%u (%s), so jobs without "
	    "that variable do not share these locks",
	    options_urls_mask(ours, sizeof(ours), m->url, true), url->file,
	    url->line,
	    options_urls_mask(theirs, sizeof(theirs), url->text, true));
	snprintf(w->advice, sizeof(w->advice),
	    "unset REDIS_URL for netflock, or name the server of the locks in "
	    "NETFLOCK_URL or --url");
	return true;
}

/* REDIS_URL names the configured server, but brings no password of its own. */
static bool
find_lost_password(const struct options *o, struct options_warning *w)
{
	const struct options_value *v =
	    discarded(o->tables, OPTION_PASSWORD_FILE);

	if (v == NULL || replaced_url(o->tables) == NULL ||
	    url_has_secret(&o->url.login))
		return false;
	snprintf(w->text, sizeof(w->text),
	    "%.200s:%u: password-file is ignored, because $REDIS_URL replaces "
	    "the url of that file",
	    v->file, v->line);
	snprintf(w->advice, sizeof(w->advice), "unset REDIS_URL for netflock");
	return true;
}

/* Without its fallback a job fails, which is safe: only doctor mentions it. */
static bool
find_dropped(
    const struct options *o, enum options_id id, struct options_warning *w)
{
	const struct options_memory *m = o->tables;
	const struct options_value *v = &m->values[id];
	bool examines = (o->command->groups & OPTIONS_EXAMINING) != 0;
	char note[300];

	if (id == OPTION_FALLBACK ? !examines
				  : !options_table[id].guards || v->number == 0)
		return false;
	options_ignored_note(o, id, note, sizeof(note));
	if (note[0] == '\0')
		return false;
	snprintf(w->text, sizeof(w->text), "%.200s:%u: %s is %s", v->file,
	    v->line, options_table_name(id) + 2, note);
	snprintf(w->advice, sizeof(w->advice),
	    "remove it, or give this job a file of its own (--config)");
	return true;
}

void
options_warnings(const struct options *o,
    void (*report)(void *arg, const struct options_warning *), void *arg)
{
	struct options_warning w;

	if (find_override(o, &w) || find_lost_password(o, &w))
		report(arg, &w);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		if (find_dropped(o, id, &w))
			report(arg, &w);
}

static void
print_warning(void *arg, const struct options_warning *w)
{
	const char *const *name = arg;

	message_say(MESSAGE_HAZARD, *name, "%s; %s", w->text, w->advice);
}

void
options_ignored_warn(const struct options *o)
{
	const char *name = o->name;

	if ((o->command->groups & OPTIONS_EXAMINING) == 0)
		options_warnings(o, print_warning, &name);
}
