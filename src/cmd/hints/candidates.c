/* SPDX-License-Identifier: MIT */
#include "cmd/hints/candidates.h"

#include <stdio.h>
#include <string.h>

#include "base/text/span.h"
#include "base/text/text.h"
#include "cmd/call/cmd.h"
#include "crontab/parse/name.h"
#include "options/hint.h"

static bool
stands_for(const char *typed, const char *name)
{
	return strcmp(typed, name) == 0 ||
	       (cmd_is_glob(typed) && cmd_matches(typed, name, strlen(name)));
}

/* Whether END stands for what follows one of the slashes of NAME. */
static bool
ends_with(const char *name, const char *end)
{
	for (const char *slash = strchr(name, '/'); slash != NULL;
	    slash = strchr(slash + 1, '/'))
		if (stands_for(end, slash + 1))
			return true;
	return false;
}

/* Whether TYPED is a generated NAME, or its end, without the hash. */
static bool
lacks_hash(const char *typed, const char *name)
{
	char stem[LIMIT_NAME + 1];

	snprintf(
	    stem, sizeof(stem), "%.*s", SPAN_ARGS(name_without_hash(name)));
	return stands_for(typed, stem) || ends_with(stem, typed);
}

static bool
is_below(const char *name, const char *typed)
{
	size_t len = span_trim_end(span_of(typed), "/").len;

	return len > 0 && strncmp(name, typed, len) == 0 && name[len] == '/';
}

static bool
is_same_file(const char *name, const char *typed)
{
	return name[0] == '/' && typed[0] == '/' &&
	       strcmp(strrchr(name, '/'), strrchr(typed, '/')) == 0;
}

static enum candidates_rank
rank_of(const struct candidates *c, const char *name)
{
	if (stands_for(c->typed, name))
		return CANDIDATES_UNRELATED;
	if (c->resolved != NULL && stands_for(c->resolved, name))
		return CANDIDATES_RESOLVED;
	if (is_below(name, c->typed))
		return CANDIDATES_BELOW;
	if (ends_with(name, c->typed) || lacks_hash(c->typed, name) ||
	    (!cmd_is_glob(name) && ends_with(c->typed, name)))
		return CANDIDATES_SAME_END;
	if (is_same_file(name, c->typed))
		return CANDIDATES_SAME_FILE;
	if (!c->is_known && options_hint_is_mistyped(c->typed, name))
		return CANDIDATES_MISTYPED;
	return CANDIDATES_UNRELATED;
}

static bool
precedes(const struct candidate *a, const struct candidate *b)
{
	if (a->in_use != b->in_use)
		return a->in_use;
	return strcmp(a->name, b->name) < 0;
}

static size_t
shown_count(const struct candidates *c)
{
	return c->count < CANDIDATES_SHOWN ? c->count : CANDIDATES_SHOWN;
}

void
candidates_add(struct candidates *c, const char *name, bool in_use)
{
	enum candidates_rank rank = rank_of(c, name);
	struct candidate added = { .in_use = in_use };
	size_t at;

	if (rank == CANDIDATES_UNRELATED || rank < c->rank ||
	    (c->is_known && !in_use))
		return;
	if (rank > c->rank)
		c->count = 0;
	c->rank = rank;
	snprintf(added.name, sizeof(added.name), "%s", name);
	for (at = shown_count(c); at > 0 && precedes(&added, &c->first[at - 1]);
	    at--)
		if (at < CANDIDATES_SHOWN)
			c->first[at] = c->first[at - 1];
	if (at < CANDIDATES_SHOWN)
		c->first[at] = added;
	c->count++;
}

void
candidates_describe(const struct candidates *c, struct text *out)
{
	size_t shown = shown_count(c);

	for (size_t i = 0; i < shown; i++) {
		if (i > 0)
			text_put(out, i + 1 == c->count ? " or " : ", ");
		text_format(out, "'%s'%s", c->first[i].name,
		    c->first[i].in_use ? " (in use)" : "");
	}
	if (c->count > shown)
		text_format(out, " or %zu more", c->count - shown);
}
