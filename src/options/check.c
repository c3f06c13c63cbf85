/* SPDX-License-Identifier: MIT */
/* What gives way to others, and what does not go together. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/duration.h"
#include "base/limits.h"
#include "base/message.h"
#include "base/token.h"
#include "lock/backend.h"
#include "options/inner.h"

#define RETIRE_WAIT_MS 60000

bool
options_check_token(const struct options *o, const char *text)
{
	if ((o->backend->can & LOCK_HAS_ANY_TOKEN) != 0)
		return *text != '\0' && strlen(text) < TOKEN_ROOM;
	return token_is_plain(text, strlen(text));
}

/* How to wait: what the command line says counts more than a file. */
static void
settle_patience(struct options *o, const struct options_memory *m)
{
	bool here = options_given_here(m, OPTION_NONBLOCK) ||
		    options_given_here(m, OPTION_WAIT);

	/* As flock: waiting for no time at all is not waiting. */
	o->nonblock = o->nonblock || o->wait_ms == 0;
	/* A run that is still being stopped would be recorded again. */
	if (o->retire && !here)
		o->wait_ms = RETIRE_WAIT_MS;
	/* Who replaces has to wait. */
	if (o->replace && o->nonblock && !here) {
		o->nonblock = false;
		o->wait_ms = -1;
	}
}

static int
check_patience(const struct options *o, struct options_memory *m)
{
	const char *hasty =
	    options_given(m, OPTION_NONBLOCK) ? "--nonblock" : "--wait 0";

	if (options_given(m, OPTION_NONBLOCK) && o->wait_ms > 0)
		return options_refuse_values(m,
		    IDS(OPTION_NONBLOCK, OPTION_WAIT),
		    "--nonblock and --wait %.60s exclude each other",
		    m->values[OPTION_WAIT].text);
	if (o->nonblock && o->if_unreachable == UNREACHABLE_WAIT)
		return options_refuse_values(m,
		    IDS(OPTION_NONBLOCK, OPTION_WAIT, OPTION_IF_UNREACHABLE),
		    "%s and --if-unreachable wait exclude each other", hasty);
	if (o->nonblock && o->replace)
		return options_refuse(m,
		    "%s and --replace exclude each other: the holder needs "
		    "time to stop",
		    hasty);
	return 0;
}

/* Who says both in the same place does not know what he wants. */
static int
check_pairs(struct options_memory *m)
{
	static const enum options_id pairs[][2] = {
		{ OPTION_WAIT_ALL, OPTION_KILL_ALL },
		{ OPTION_TTL, OPTION_ADD },
		{ OPTION_JSON, OPTION_NAMES },
		{ OPTION_JSON, OPTION_OUTPUT },
		{ OPTION_SINCE, OPTION_OUTPUT },
		{ OPTION_PROMETHEUS, OPTION_JSON },
		{ OPTION_PROMETHEUS, OPTION_NAMES },
		{ OPTION_PROMETHEUS, OPTION_WATCH },
		{ OPTION_PROMETHEUS, OPTION_MAX_AGE },
		{ OPTION_MAX_AGE, OPTION_WATCH },
		{ OPTION_CHECK, OPTION_PROMETHEUS },
		{ OPTION_CHECK, OPTION_MAX_AGE },
		{ OPTION_CHECK, OPTION_WATCH },
		{ OPTION_SCHEDULE, OPTION_ONCE_PER },
		{ OPTION_PAUSE, OPTION_RESUME },
		{ OPTION_CRONTAB, OPTION_SCHEDULE },
		{ OPTION_CRONTAB, OPTION_ONCE_PER },
		{ OPTION_CRONTAB, OPTION_READY },
		{ OPTION_RERUN, OPTION_LOOP },
		{ OPTION_RERUN, OPTION_DRY_RUN },
		{ OPTION_RETIRE, OPTION_TOKEN },
		{ OPTION_RETIRE, OPTION_NOW },
	};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		enum options_id a = pairs[i][0], b = pairs[i][1];

		if (!options_given(m, a) || !options_given(m, b) ||
		    options_given_here(m, a) != options_given_here(m, b))
			continue;
		return options_refuse_values(m, IDS(a, b),
		    "%s and %s exclude each other", options_table_name(a),
		    options_table_name(b));
	}
	return 0;
}

/* What status and reset do not do together: no file says any of it. */
static int
check_looking(const struct options *o, struct options_memory *m)
{
	enum options_id kind = options_server_kind(o);

	if (o->now && o->wait_ms > 0)
		return options_refuse(m,
		    "--now and --wait %.60s exclude each other: --now frees "
		    "the lock without waiting",
		    m->values[OPTION_WAIT].text);
	if ((o->command->groups & OPTIONS_TAKING) != 0 && o->wait_ms > 0 &&
	    (o->backend->can & LOCK_HAS_OWNERS) == 0)
		return options_refuse_values(m, IDS(OPTION_WAIT, kind),
		    "--wait %.60s is not possible with %s %s: a reset frees "
		    "such a lock at once, while its holder may still be "
		    "running",
		    m->values[OPTION_WAIT].text, options_table_name(kind),
		    o->backend->name);
	if (options_given(m, OPTION_INTERVAL) && !o->watch)
		return options_refuse(m, "--interval %.60s needs --watch",
		    m->values[OPTION_INTERVAL].text);
	if (o->output && o->name_count == 0)
		return options_refuse(m, "--output needs a NAME");
	if (m->values[OPTION_MAX_AGE].changed)
		message_say(MESSAGE_WARNING, NULL,
		    "the last --max-age, %.60s, applies to all names: use one "
		    "call for each age",
		    m->values[OPTION_MAX_AGE].text);
	if (!o->quiet || (o->command->groups & OPTIONS_LOOKING) == 0 ||
	    o->max_age_ms > 0 || o->check)
		return 0;
	if (o->match != NULL && o->name_count > 0)
		return options_refuse(
		    m, "--quiet needs exact names, and cannot be used with "
		    "--match");
	if (o->watch || o->all || o->prometheus)
		return options_refuse(m, "--quiet and %s exclude each other",
		    o->watch ? "--watch" : o->all ? "--all" : "--prometheus");
	if (o->name_count > 0)
		return 0;
	return options_refuse(m,
	    "--quiet reports by its exit status whether locks are held: it "
	    "needs a NAME");
}

/* As flock: the last of -s and -x counts.  Who says both, and how many? */
static int
read_limit(struct options *o, struct options_memory *m)
{
	const struct options_value *x = &m->values[OPTION_EXCLUSIVE],
				   *s = &m->values[OPTION_SHARED],
				   *slots = &m->values[OPTION_SLOTS];
	/* Lines of a file have no order. */
	bool both = x->count > 0 && x->file != NULL;
	bool shared =
	    s->count > 0 && (x->count == 0 || both || s->turn > x->turn);

	o->limit = shared ? 0 : slots->count > 0 ? (int)slots->number : 1;
	if (slots->count > 0 && (shared || x->count > 0))
		options_refuse(m, "--slots %.60s and %s exclude each other",
		    slots->text, shared ? "--shared" : "--exclusive");
	else if (shared && both)
		options_refuse(
		    m, "--shared and --exclusive exclude each other");
	else
		return 0;
	return options_blame(
	    m, IDS(OPTION_SLOTS, OPTION_SHARED, OPTION_EXCLUSIVE));
}

/* A script that has no lock must not go on as if it had one. */
static int
check_script(struct options *o, struct options_memory *m)
{
	if ((o->command->groups & OPTIONS_GETTING) == 0 ||
	    o->command->operands == OPTIONS_COMMAND || o->crontab != NULL)
		return 0;
	/* In a file that is meant for those who run commands. */
	if (o->conflict_status == 0 && !options_given_here(m, OPTION_CONFLICT))
		o->conflict_status = STATUS_BUSY;
	if ((o->command->groups & OPTIONS_KEEPING) == 0)
		return 0;
	if (o->conflict_status == 0)
		return options_refuse(m,
		    "--conflict-exit-code 0 would tell the script that it has "
		    "the lock when it has not");
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		if (options_table[id].group == OPTIONS_STOPPING &&
		    options_given_here(m, id) && o->pid == 0)
			return options_refuse(m,
			    "%s needs --pid: without it a lost lock is not "
			    "detected",
			    options_table_name(id));
	if (o->pid == 0 && (o->backend->can & LOCK_HAS_REST) == 0)
		return options_refuse(m,
		    "acquire needs --pid with --protocol %s: such a lock lasts "
		    "only while a process holds it", o->backend->name);
	if (o->pid == getpid())
		return options_refuse(m,
		    "--pid %d is netflock itself: give the script's process ID",
		    (int)o->pid);
	if (o->pid == 1 && o->on_lost != OPTIONS_WARN)
		return options_refuse(m,
		    "--pid 1 cannot be stopped when the lock is lost: add "
		    "--on-lost warn, or start the container with --init");
	return 0;
}

/* " --kill-after 5s" for an option that was given, "" if it was not. */
static const char *
cite(const struct options_memory *m, enum options_id id, char *dst, size_t size)
{
	dst[0] = '\0';
	if (options_given(m, id))
		snprintf(dst, size, " %s %.60s", options_table_name(id),
		    m->values[id].text);
	return dst;
}

/* What to do when LEAST is the smallest ttl that would do. */
static void
advise(char *dst, size_t size, int64_t least)
{
	bool whole = least % 1000 == 0;

	if (least > options_table[OPTION_TTL].most)
		snprintf(dst, size, "no --ttl is long enough for that");
	else
		snprintf(dst, size,
		    "the smallest --ttl that works is %" PRId64 "%s",
		    whole ? least / 1000 : least, whole ? "s" : "ms");
}

/*
 * Whether option ID was given for the kind of lock that follows from the option
 * CHOSEN: what a file says of locks is not about those that the command line
 * alone speaks of.
 */
static bool
is_about(const struct options_memory *m, enum options_id id,
    enum options_id chosen)
{
	bool other = chosen == OPTION_PROTOCOL
			 ? options_given_here(m, chosen)
			 : m->values[chosen].file == NULL;

	return other ? options_given_here(m, id) : options_given(m, id);
}

/* --ttl none: what is counted from the lease goes by that of others. */
static int
take_endless(struct options *o, struct options_memory *m)
{
	bool renews = (o->command->groups & OPTIONS_EXTENDING) != 0;
	enum options_id chosen = options_server_kind(o);

	if (o->ttl_ms >= 0)
		return 0;
	if (renews && options_given_here(m, OPTION_TTL))
		return options_refuse(
		    m, "--ttl none is not possible with 'renew'");
	o->endless = !renews && (o->backend->can & LOCK_HAS_NO_END) != 0;
	if (!renews && !o->endless && is_about(m, OPTION_TTL, chosen))
		return options_refuse_values(m, IDS(OPTION_TTL, chosen),
		    "--ttl none is not possible with %s %s",
		    options_table_name(chosen), o->backend->name);
	(void)duration_parse(options_table_default(OPTION_TTL), &o->ttl_ms);
	return 0;
}

/* The lease must leave time to renew, and to stop the command. */
static int
check_terms(struct options *o, struct options_memory *m)
{
	int64_t kill_after = m->values[OPTION_KILL_AFTER].number;
	char ttl[100], kill_text[100], io[100], advice[64];

	if (((o->command->groups | o->command->reads) & OPTIONS_LEASE) == 0)
		return 0;
	if (take_endless(o, m) == -1)
		return -1;
	if (o->ttl_ms <= 1000)
		return options_refuse_values(m, IDS(OPTION_TTL),
		    "--ttl %.60s is too short: a lease must be longer than 1s",
		    m->values[OPTION_TTL].text);
	/* To renew for somebody else is not to take one. */
	if (((o->command->groups | o->command->reads) & OPTIONS_GETTING) == 0)
		return 0;
	deadline_terms(&o->terms, o->ttl_ms, kill_after, o->io_ms);
	if (deadline_terms_fit(&o->terms))
		return 0;
	advise(advice, sizeof(advice),
	    deadline_smallest_ttl_ms(kill_after, o->io_ms));
	if (*cite(m, OPTION_TTL, ttl, sizeof(ttl)) == '\0')
		snprintf(ttl, sizeof(ttl), " a lease of %s",
		    m->values[OPTION_TTL].text);
	return options_refuse_values(m,
	    IDS(OPTION_TTL, OPTION_KILL_AFTER, OPTION_IO_TIMEOUT),
	    "too little time in%s for%s%s: %s%s", ttl,
	    cite(m, OPTION_KILL_AFTER, kill_text, sizeof(kill_text)),
	    cite(m, OPTION_IO_TIMEOUT, io, sizeof(io)), advice,
	    kill_after > 0
		? "; use --stop-timeout if this is only for --max-runtime and "
		  "resets"
		: "");
}

/* "2:500ms": one request has room for twice that time. */
static int
read_replicas(struct options *o, struct options_memory *m)
{
	const char *text = m->values[OPTION_WAIT_REPLICAS].text, *time;
	char io[32];

	o->replicas_ms = INT64_MAX;
	time = text != NULL ? strchr(text, ':') : NULL;
	if (time == NULL)
		return 0;
	(void)duration_parse(time + 1, &o->replicas_ms);
	if (o->terms.io == 0 || o->replicas_ms <= o->terms.io / DEADLINE_MS / 2)
		return 0;
	duration_format(io, sizeof(io), o->terms.io / DEADLINE_MS);
	return options_refuse_values(m,
	    IDS(OPTION_WAIT_REPLICAS, OPTION_IO_TIMEOUT),
	    "--wait-replicas %.60s is too long: one request may take %s in "
	    "total (--io-timeout), and replicas get half of that",
	    text, io);
}

/* What this kind of lock cannot do, whoever asks for it. */
static int
check_backend(const struct options *o, struct options_memory *m,
    const struct lock_backend *backend, enum options_id chosen)
{
	unsigned lacks = ~backend->can;
	const char *by = options_table_name(chosen);

	if ((o->command->needs & lacks) != 0)
		return options_refuse(m, "'%s' is not possible with %s %s",
		    o->command->word, by, backend->name);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if ((options_table[id].needs & lacks) == 0 ||
		    !is_about(m, id, chosen))
			continue;
		/* A run without the server is missing in its history. */
		if (chosen == OPTION_FALLBACK && id >= OPTION_KEEP_HISTORY &&
		    id <= OPTION_KEEP_OUTPUT)
			continue;
		return options_refuse_values(m, IDS(id, chosen),
		    "%s is not possible with %s %s", options_table_name(id), by,
		    backend->name);
	}
	return 0;
}

/*
 * A directory has its own kind of lock, and so have several servers: their
 * files and keys have the names of locks.  What a file says is for other
 * servers, unless these stand there, too.
 */
static int
check_other_kinds(const struct options *o, struct options_memory *m)
{
	enum options_id id = is_about(m, OPTION_PROTOCOL, OPTION_URL)
				 ? OPTION_PROTOCOL
				 : OPTION_PREFIX;

	if (options_server_kind(o) != OPTION_URL ||
	    !is_about(m, id, OPTION_URL))
		return 0;
	return options_refuse_values(m, IDS(id, OPTION_URL),
	    "%s is not possible with --url %s", options_table_name(id),
	    o->backend == &lock_file ? "file:" : o->backend->name);
}

/* The first kind is netflock's own, whose keys have the prefix. */
static int
check_prefix(struct options *o, struct options_memory *m)
{
	if (o->backend == lock_backends[0] || o->backend == &lock_file)
		return 0;
	o->prefix = "";
	if (!options_given_here(m, OPTION_PREFIX))
		return 0;
	return options_refuse_values(m, IDS(OPTION_PREFIX, OPTION_PROTOCOL),
	    "--prefix is not possible with --protocol %s", o->backend->name);
}

static int
check_fallback(const struct options *o, struct options_memory *m)
{
	if (o->if_unreachable == UNREACHABLE_WAIT)
		return options_refuse_values(m,
		    IDS(OPTION_FALLBACK, OPTION_IF_UNREACHABLE),
		    "--fallback and --if-unreachable wait exclude each other");
	return check_backend(
	    o, m, options_server_backend(m, OPTION_FALLBACK), OPTION_FALLBACK);
}

static int
check_backends(struct options *o, struct options_memory *m)
{
	struct options_value *fallback = &m->values[OPTION_FALLBACK];

	if (check_other_kinds(o, m) == -1 || check_prefix(o, m) == -1 ||
	    check_backend(o, m, o->backend, options_server_kind(o)) == -1)
		return -1;
	if (!options_given(m, OPTION_FALLBACK) || check_fallback(o, m) == 0)
		return 0;
	if (fallback->file == NULL)
		return -1;
	/* A file's is for the runs that it can serve, and stops no others. */
	fallback->count = 0;
	snprintf(m->unfit_fallback, sizeof(m->unfit_fallback), "%.299s",
	    m->failure.text);
	m->failure.status = 0;
	return 0;
}

static int
check_url_option(struct options_memory *m)
{
	const struct options_value *url = &m->values[OPTION_URL];

	/* Somebody thinks of flock -u: no host's name, nor a path. */
	if (url->letter != '\0' && strpbrk(url->text, ".:/") == NULL &&
	    strcmp(url->text, "localhost") != 0)
		return options_refuse(m,
		    "option '-u' takes a URL, such as redis://HOST; to unlock "
		    "a descriptor: netflock --unlock FD");
	return 0;
}

int
options_check(struct options *o, struct options_memory *m)
{
	bool any;

	o->backend = options_server_backend(m, OPTION_URL);
	settle_patience(o, m);
	any = (o->backend->can & LOCK_HAS_ANY_TOKEN) != 0;
	if (o->token != NULL && !options_check_token(o, o->token))
		return options_refuse(m,
		    "--token: invalid token '%.60s' (use 1 to %d %s)", o->token,
		    any ? TOKEN_ROOM - 1 : TOKEN_MAX,
		    any ? "bytes" : "of A-Z a-z 0-9 . _ : -");
	if (check_backends(o, m) == -1 || check_patience(o, m) == -1 ||
	    check_pairs(m) == -1 || check_looking(o, m) == -1 ||
	    read_limit(o, m) == -1 || check_script(o, m) == -1 ||
	    check_terms(o, m) == -1 || read_replicas(o, m) == -1 ||
	    options_schedule_read(o, m) == -1)
		return -1;
	return check_url_option(m);
}

int
options_check_with(const struct options *o, struct options_memory *m)
{
	size_t bytes = o->name != NULL ? strlen(o->name) : 0;
	bool twice;

	if (o->with_count > OPTIONS_WITH_MAX)
		return options_refuse(m,
		    "--with was given %zu times: at most %d locks besides NAME",
		    o->with_count, OPTIONS_WITH_MAX);
	for (size_t i = 0; i < o->with_count; i++) {
		twice = o->name != NULL && strcmp(o->with[i], o->name) == 0;
		for (size_t j = 0; j < i; j++)
			twice = twice || strcmp(o->with[i], o->with[j]) == 0;
		if (twice)
			return options_refuse(m,
			    "--with %.60s: this lock is named twice",
			    o->with[i]);
		bytes += strlen(o->with[i]);
	}
	if (o->with_count > 0 && bytes > LIMIT_NAMES)
		return options_refuse(m,
		    "--with: the names of all locks have %zu bytes: at most %d",
		    bytes, LIMIT_NAMES);
	return 0;
}
