/* SPDX-License-Identifier: MIT */
#include "crontab/parse/settings.h"

#include <search.h>
#include <string.h>

#include "base/error/memory.h"
#include "base/text/text.h"
#include "crontab/parse/arena.h"
#include "crontab/parse/policy.h"
#include "options/job.h"
#include "options/options.h"

struct pool_entry {
	const char *key;
	struct settings_comment value;
};

struct settings_pool {
	const struct options *all;
	const struct settings *standard; /* of a line without a comment */
	struct settings plain;
	/* Trees of entries: by a comment, and by options_comment_key(). */
	void *by_text, *by_options;
	struct arena *arena;
};

/* ------------------------------------------------------------------ */
/* From options to settings. */

static struct due_terms
terms_of(const struct job_spec *spec)
{
	enum job_unreachable unreachable = spec->waiting.if_unreachable;
	struct due_terms terms = { .grace_ms = spec->lock.grace_ms,
		.jitter_ms = spec->waiting.jitter_ms,
		.attempts = spec->lock.attempts,
		.outage = DUE_FAILS };

	if (unreachable == UNREACHABLE_WAIT)
		terms.outage = DUE_WAITS;
	if (unreachable == UNREACHABLE_RUN || spec->fallback.url != NULL)
		terms.outage = DUE_RUNS_UNCLAIMED;
	return terms;
}

static struct policy_facts
facts_of(const struct options *o, bool plain)
{
	return (struct policy_facts){ .plain = plain,
		.sets_exclusion = options_given_here(o, OPTION_EXCLUSIVE) ||
				  options_given_here(o, OPTION_SLOTS) ||
				  options_given_here(o, OPTION_REPLACE) ||
				  options_given_here(o, OPTION_MIN_HOLD),
		.sets_on_lost = options_given_here(o, OPTION_ON_LOST) };
}

static const char **
copy_with(struct arena *a, const struct lock_request *lock)
{
	const char **with = arena_allocate(a, lock->with_count * sizeof(*with));

	for (size_t i = 0; i < lock->with_count; i++)
		with[i] = arena_copy(a, lock->with[i]);
	return with;
}

/* A struct options is too large to keep, so the result has its own strings. */
static const struct settings *
resolve(struct arena *a, const struct options *o)
{
	struct settings *s = arena_allocate(a, sizeof(*s));
	struct job_spec spec = options_job_of_crontab(o);
	struct text text = { 0 };

	spec.lock.name = NULL;
	spec.lock.with = copy_with(a, &spec.lock);
	spec.reason = arena_copy(a, spec.reason);
	spec.report = arena_copy(a, spec.report);
	if (options_flag(o, OPTION_DRY_RUN))
		options_comment_describe(&text, o);
	*s = (struct settings){ .spec = policy_apply(spec, facts_of(o, false)),
		.terms = terms_of(&spec),
		.overlaps = spec.lock.limit != 1,
		.text = arena_copy(a, text.data) };
	text_free(&text);
	return s;
}

static struct settings
make_plain(struct settings s, const struct options *all)
{
	s.spec = policy_apply(s.spec, facts_of(all, true));
	s.overlaps = s.spec.lock.limit != 1;
	s.starts_copies = s.spec.lock.limit == 0;
	return s;
}

/* Only the spec changes: the pass and a dry run go by the options as given. */
static const struct settings *
drop_with(struct settings_pool *pool, const struct settings *s, size_t index)
{
	struct settings *own = arena_allocate(pool->arena, sizeof(*own));
	const char **with = copy_with(pool->arena, &s->spec.lock);

	*own = *s;
	with[index] = with[--own->spec.lock.with_count];
	own->spec.lock.with = with;
	own->spec =
	    policy_apply(own->spec, facts_of(pool->all, s == &pool->plain));
	return own;
}

/* ------------------------------------------------------------------ */
/* The pool. */

static int
compare_entries(const void *a, const void *b)
{
	const struct pool_entry *one = a, *other = b;

	return strcmp(one->key, other->key);
}

/* The value of KEY, which is zeroed if it is new. */
static struct settings_comment *
look_up(struct arena *a, void **tree, const char *key)
{
	const struct pool_entry wanted = { .key = key };
	struct pool_entry *const *slot = tfind(&wanted, tree, compare_entries);
	struct pool_entry *entry;

	if (slot != NULL)
		return &(*slot)->value;
	entry = arena_allocate(a, sizeof(*entry));
	entry->key = arena_copy(a, key);
	(void)memory_need(tsearch(entry, tree, compare_entries));
	return &entry->value;
}

/* The settings of all comments that differ from O only in the job's name. */
static const struct settings *
intern(struct settings_pool *pool, const struct options *o)
{
	struct text key = { 0 };

	options_comment_key(&key, o);
	struct settings_comment *known =
	    look_up(pool->arena, &pool->by_options, text_string(&key));

	text_free(&key);
	if (known->settings == NULL)
		known->settings = resolve(pool->arena, o);
	return known->settings;
}

const struct settings_comment *
settings_of_comment(
    struct settings_pool *pool, const char *text, struct failure *f)
{
	struct settings_comment *c = look_up(pool->arena, &pool->by_text, text);

	if (c->settings == NULL) {
		struct options *o = options_of_comment(pool->all, text, f);
		const struct options_operands *operands;

		if (o == NULL)
			return NULL;
		operands = options_operands(o);
		c->name = operands->name_count > 0
			      ? arena_copy(pool->arena, operands->names[0])
			      : "";
		c->settings = intern(pool, o);
		options_free(o);
	}
	return c;
}

struct settings_pool *
settings_open(const struct options *all, struct arena *a, struct failure *f)
{
	struct settings_pool *pool = arena_allocate(a, sizeof(*pool));
	const struct settings_comment *empty;

	pool->all = all;
	pool->arena = a;
	empty = settings_of_comment(pool, "", f);
	if (empty == NULL) {
		settings_close(pool);
		return NULL;
	}
	pool->standard = empty->settings;
	pool->plain = make_plain(*pool->standard, all);
	return pool;
}

const struct settings *
settings_default(const struct settings_pool *pool)
{
	return pool->standard;
}

/* The operand of a rerun is the job's lock, which --with cannot repeat. */
static bool
is_lock_of(const struct options *all, const char *lock, const char *job)
{
	const char *crontab = options_operands(all)->name;
	size_t len = strlen(crontab);

	return !options_flag(all, OPTION_RERUN) &&
	       strncmp(lock, crontab, len) == 0 && lock[len] == '/' &&
	       strcmp(lock + len + 1, job) == 0;
}

const struct settings *
settings_of_job(struct settings_pool *pool, const struct settings *s,
    const char *name, bool plain)
{
	if (plain)
		s = &pool->plain;
	/* --with may name this job, which has that lock already. */
	for (size_t i = 0; i < s->spec.lock.with_count; i++)
		if (is_lock_of(pool->all, s->spec.lock.with[i], name))
			return drop_with(pool, s, i);
	return s;
}

static void
leave_to_arena(void *entry)
{
	(void)entry;
}

void
settings_close(struct settings_pool *pool)
{
	if (pool == NULL)
		return;
	tdestroy(pool->by_text, leave_to_arena);
	tdestroy(pool->by_options, leave_to_arena);
}
