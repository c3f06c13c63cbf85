/* SPDX-License-Identifier: MIT */
/* The rules that several forms share: what does not go together. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/time/deadline.h"
#include "base/time/duration.h"
#include "base/error/limits.h"
#include "lock/token.h"
#include "lock/backend.h"
#include "options/inner.h"

#define WITH_MAX (LOCK_NAMES_MAX - 1)

bool
options_check_token(const struct options *o, const char *text)
{
	if ((o->backend->can & LOCK_HAS_ANY_TOKEN) != 0)
		return *text != '\0' && strlen(text) < TOKEN_ROOM;
	return token_is_plain(text, strlen(text));
}

static bool
waits_for_server(const struct options *o)
{
	return options_number(o, OPTION_IF_UNREACHABLE) == UNREACHABLE_WAIT;
}

static int
check_patience(struct options *o)
{
	struct options_patience patience = options_patience(o);
	const char *hasty =
	    options_given(o, OPTION_NONBLOCK) ? "--nonblock" : "--wait 0";

	if (options_given(o, OPTION_NONBLOCK) && patience.wait_ms > 0)
		return options_refuse_values(o,
		    OPTIONS_LIST(OPTION_NONBLOCK, OPTION_WAIT),
		    "--nonblock and --wait %.60s exclude each other",
		    o->values[OPTION_WAIT].text);
	if (patience.nonblock && waits_for_server(o))
		return options_refuse_values(o,
		    OPTIONS_LIST(OPTION_NONBLOCK, OPTION_WAIT,
			OPTION_IF_UNREACHABLE),
		    "%s and --if-unreachable wait exclude each other", hasty);
	if (patience.nonblock && options_flag(o, OPTION_REPLACE))
		return options_refuse(o,
		    "%s and --replace exclude each other: the holder needs "
		    "time to stop",
		    hasty);
	return 0;
}

/* Who says both in the same place does not know what he wants. */
static int
check_pairs(struct options *o)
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

		if (!options_given(o, a) || !options_given(o, b) ||
		    options_given_here(o, a) != options_given_here(o, b))
			continue;
		return options_refuse_values(o, OPTIONS_LIST(a, b),
		    "%s and %s exclude each other", options_table_name(a),
		    options_table_name(b));
	}
	return 0;
}

int
options_check_limit(struct options *o)
{
	bool shared = options_limit(o) == 0;
	bool exclusive = options_given(o, OPTION_EXCLUSIVE);

	if (options_given(o, OPTION_SLOTS) && (shared || exclusive))
		options_refuse(o, "--slots %.60s and %s exclude each other",
		    options_text(o, OPTION_SLOTS),
		    shared ? "--shared" : "--exclusive");
	else if (shared && exclusive &&
		 !options_given_here(o, OPTION_EXCLUSIVE))
		options_refuse(
		    o, "--shared and --exclusive exclude each other");
	else
		return 0;
	return options_blame(
	    o, OPTIONS_LIST(OPTION_SLOTS, OPTION_SHARED, OPTION_EXCLUSIVE));
}

/* " --kill-after 5s" for an option that was given, "" if it was not. */
static const char *
cite(const struct options *o, enum options_id id, char *dst, size_t size)
{
	dst[0] = '\0';
	if (options_given(o, id))
		snprintf(dst, size, " %s %.60s", options_table_name(id),
		    o->values[id].text);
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
is_about(const struct options *o, enum options_id id,
    enum options_id chosen)
{
	bool other = chosen == OPTION_PROTOCOL
			 ? options_given_here(o, chosen)
			 : o->values[chosen].file == NULL;

	return other ? options_given_here(o, id) : options_given(o, id);
}

static int
check_endless(struct options *o)
{
	enum options_id chosen = options_server_kind(o);

	if (options_number(o, OPTION_TTL) >= 0)
		return 0;
	o->lease.endless = (o->backend->can & LOCK_HAS_NO_END) != 0;
	if (o->lease.endless || !is_about(o, OPTION_TTL, chosen))
		return 0;
	return options_refuse_values(o, OPTIONS_LIST(OPTION_TTL, chosen),
	    "--ttl none is not possible with %s %s", options_table_name(chosen),
	    o->backend->name);
}

int
options_check_ttl(struct options *o)
{
	int64_t *ttl_ms = &o->lease.ttl_ms;

	*ttl_ms = options_number(o, OPTION_TTL);
	/* --ttl none: what is counted from the lease goes by that of others. */
	if (*ttl_ms < 0)
		(void)duration_parse(options_table_default(OPTION_TTL), ttl_ms);
	if (*ttl_ms > 1000)
		return 0;
	return options_refuse_values(o, OPTIONS_LIST(OPTION_TTL),
	    "--ttl %.60s is too short: a lease must be longer than 1s",
	    options_text(o, OPTION_TTL));
}

/* The lease must leave time to renew, and to stop the command. */
static int
check_terms(struct options *o)
{
	int64_t kill_after = o->values[OPTION_KILL_AFTER].number;
	int64_t io_ms = options_number(o, OPTION_IO_TIMEOUT);
	char ttl[100], kill_text[100], io[100], advice[64];

	terms_init(&o->lease.terms, o->lease.ttl_ms, kill_after, io_ms);
	if (terms_fit(&o->lease.terms))
		return 0;
	advise(advice, sizeof(advice),
	    terms_smallest_ttl_ms(kill_after, io_ms));
	if (*cite(o, OPTION_TTL, ttl, sizeof(ttl)) == '\0')
		snprintf(ttl, sizeof(ttl), " a lease of %s",
		    o->values[OPTION_TTL].text);
	return options_refuse_values(o,
	    OPTIONS_LIST(OPTION_TTL, OPTION_KILL_AFTER, OPTION_IO_TIMEOUT),
	    "too little time in%s for%s%s: %s%s", ttl,
	    cite(o, OPTION_KILL_AFTER, kill_text, sizeof(kill_text)),
	    cite(o, OPTION_IO_TIMEOUT, io, sizeof(io)), advice,
	    kill_after > 0
		? "; use --stop-timeout if this is only for --max-runtime and "
		  "resets"
		: "");
}

static int
check_replicas(struct options *o)
{
	int64_t io_ms = o->lease.terms.io / DEADLINE_MS;
	char io[32];

	if (options_replicas_fit(o, io_ms))
		return 0;
	return options_refuse_values(o,
	    OPTIONS_LIST(OPTION_WAIT_REPLICAS, OPTION_IO_TIMEOUT),
	    "--wait-replicas %.60s is too long: one request may take %s in "
	    "total (--io-timeout), and replicas get half of that",
	    options_text(o, OPTION_WAIT_REPLICAS),
	    duration_format(io, sizeof(io), io_ms));
}

int
options_check_lease(struct options *o)
{
	if (check_endless(o) == -1 || options_check_ttl(o) == -1 ||
	    check_terms(o) == -1)
		return -1;
	return check_replicas(o);
}

/* What this kind of lock cannot do, whoever asks for it. */
static int
check_backend(struct options *o,
    const struct lock_backend *backend, enum options_id chosen)
{
	unsigned lacks = ~backend->can;
	const char *by = options_table_name(chosen);

	if ((o->form->needs & lacks) != 0)
		return options_refuse(o, "'%s' is not possible with %s %s",
		    o->form->name, by, backend->name);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		if ((options_table[id].needs & lacks) == 0 ||
		    !is_about(o, id, chosen))
			continue;
		/* A run without the server is missing in its history. */
		if (chosen == OPTION_FALLBACK && id >= OPTION_KEEP_HISTORY &&
		    id <= OPTION_KEEP_OUTPUT)
			continue;
		return options_refuse_values(o, OPTIONS_LIST(id, chosen),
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
check_other_kinds(struct options *o)
{
	enum options_id id = is_about(o, OPTION_PROTOCOL, OPTION_URL)
				 ? OPTION_PROTOCOL
				 : OPTION_PREFIX;

	if (options_server_kind(o) != OPTION_URL ||
	    !is_about(o, id, OPTION_URL))
		return 0;
	return options_refuse_values(o, OPTIONS_LIST(id, OPTION_URL),
	    "%s is not possible with --url %s", options_table_name(id),
	    o->backend == &lock_file ? "file:" : o->backend->name);
}

static int
check_prefix(struct options *o)
{
	if (options_server_has_prefix(o->backend) ||
	    !options_given_here(o, OPTION_PREFIX))
		return 0;
	return options_refuse_values(o,
	    OPTIONS_LIST(OPTION_PREFIX, OPTION_PROTOCOL),
	    "--prefix is not possible with --protocol %s", o->backend->name);
}

static int
check_fallback(struct options *o)
{
	if (waits_for_server(o))
		return options_refuse_values(o,
		    OPTIONS_LIST(OPTION_FALLBACK, OPTION_IF_UNREACHABLE),
		    "--fallback and --if-unreachable wait exclude each other");
	return check_backend(
	    o, options_server_backend(o, OPTION_FALLBACK), OPTION_FALLBACK);
}

static int
check_backends(struct options *o)
{
	struct options_value *fallback = &o->values[OPTION_FALLBACK];

	if (check_other_kinds(o) == -1 || check_prefix(o) == -1 ||
	    check_backend(o, o->backend, options_server_kind(o)) == -1)
		return -1;
	if (!options_given(o, OPTION_FALLBACK) || check_fallback(o) == 0)
		return 0;
	if (fallback->file == NULL)
		return -1;
	/* A file's is for the runs that it can serve, and stops no others. */
	fallback->count = 0;
	snprintf(o->unfit_fallback, sizeof(o->unfit_fallback), "%.299s",
	    o->failure.text);
	o->failure.status = 0;
	return 0;
}

int
options_check_url_option(struct options *o)
{
	const struct options_value *url = &o->values[OPTION_URL];

	/* Somebody thinks of flock -u: no host's name, nor a path. */
	if (url->letter != '\0' && strpbrk(url->text, ".:/") == NULL &&
	    strcmp(url->text, "localhost") != 0)
		return options_refuse(o,
		    "option '-u' takes a URL, such as redis://HOST; to unlock "
		    "a descriptor: netflock --unlock FD");
	return 0;
}

int
options_check_chain(struct options *o)
{
	const char *chain = o->caller.chain;

	if (chain[0] == '\0' || options_value_is_chain(chain))
		return 0;
	return options_refuse(o,
	    "$NETFLOCK_CHAIN: invalid list of tokens '%.60s' (netflock sets it "
	    "for its command)",
	    chain);
}

int
options_check_common(struct options *o)
{
	bool any = (o->backend->can & LOCK_HAS_ANY_TOKEN) != 0;
	const char *token = options_text(o, OPTION_TOKEN);

	if (token != NULL && !options_check_token(o, token))
		return options_refuse(o,
		    "--token: invalid token '%.60s' (use 1 to %d %s)", token,
		    any ? TOKEN_ROOM - 1 : TOKEN_MAX,
		    any ? "bytes" : "of A-Z a-z 0-9 . _ : -");
	o->operands.token = token;
	if (check_backends(o) == -1 || check_patience(o) == -1)
		return -1;
	return check_pairs(o);
}

int
options_check_with(struct options *o)
{
	const char *name = o->operands.name;
	const char **with = o->values[OPTION_WITH].all;
	size_t count = (size_t)o->values[OPTION_WITH].count;
	size_t bytes = name != NULL ? strlen(name) : 0;
	bool twice;

	if (count > WITH_MAX)
		return options_refuse(o,
		    "--with was given %zu times: at most %d locks besides NAME",
		    count, WITH_MAX);
	for (size_t i = 0; i < count; i++) {
		twice = name != NULL && strcmp(with[i], name) == 0;
		for (size_t j = 0; j < i; j++)
			twice = twice || strcmp(with[i], with[j]) == 0;
		if (twice)
			return options_refuse(o,
			    "--with %.60s: this lock is named twice",
			    with[i]);
		bytes += strlen(with[i]);
	}
	if (count > 0 && bytes > LIMIT_NAMES)
		return options_refuse(o,
		    "--with: the names of all locks have %zu bytes: at most %d",
		    bytes, LIMIT_NAMES);
	return 0;
}
