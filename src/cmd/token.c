/* SPDX-License-Identifier: MIT */
/*
 * What a script does with the token that acquire gave it: renew, release, held.
 * Each asks the server who has the lock by that token, and acts on that one
 * attempt only: whoever gets the lock meanwhile is left alone, even with the
 * same token.
 *
 * A script calls netflock anew for each step, so any process with the token may
 * do this.  A renewal covers all names of the lease, and never shortens it.
 * Releasing the lease of a command is a reset.
 */
#include <inttypes.h>
#include <string.h>

#include "base/time/deadline.h"
#include "base/error/failure.h"
#include "base/message.h"
#include "base/text/text.h"
#include "lock/token.h"
#include "cmd/call/cmd.h"
#include "cmd/print/print.h"
#include "cmd/call/query.h"
#include "lock/lease.h"
#include "lock/operator.h"
#include "options/options.h"
#include "run/supervise/handback.h"

/* A longer lease counts as this long, which does not overflow in ns. */
#define CENTURY_MS (INT64_C(100) * 365 * 24 * 3600 * 1000)
/* A server adds its clock to a lease, and the sum must fit into 63 bits. */
#define LEASE_MAX_MS (INT64_MAX - 10 * CENTURY_MS)

struct lookup {
	const struct options *options;
	struct query query;
	const char *name, *token;
	struct operator server;
	struct snapshot lock;
	const struct snapshot_holder *holder; /* with our token; NULL: none */
	char id[TOKEN_ROOM];		      /* of that holder's attempt */
	int64_t asked; /* the instant before the server was asked */
};

/* A record whose id is longer than ours was not written by netflock. */
static bool
has_token(const struct snapshot_holder *holder, const char *token)
{
	return holder->state != SNAPSHOT_BROKEN && !holder->partial &&
	       span_is(holder->token, token) && holder->id.len < TOKEN_ROOM;
}

static int
find(struct lookup *l)
{
	struct failure f = { .status = STATUS_INTERNAL };

	snapshot_free(&l->lock);
	l->holder = NULL;
	l->asked = deadline_now();
	if (operator_inspect(&l->server, l->name, 0, &l->lock, &f) != RESULT_OK)
		return cmd_fail(l->name, &f);
	if (l->lock.bad_key.len > 0)
		return cmd_refuse_key(l->name, l->lock.bad_key,
		    l->lock.bad_type, "lock");
	for (size_t i = 0; i < l->lock.holder_count; i++) {
		const struct snapshot_holder *holder = &l->lock.holders[i];

		if (!has_token(holder, l->token))
			continue;
		l->holder = holder;
		memcpy(l->id, holder->id.at, holder->id.len);
	}
	return STATUS_OK;
}

/* Whether its lease goes on, however the two clocks drift. */
static bool
is_held(const struct lookup *l)
{
	struct terms left;

	if (l->holder == NULL || l->holder->state != SNAPSHOT_HELD)
		return false;
	if (l->holder->endless)
		return true;
	terms_init(&left, deadline_min(l->holder->lease_ms, CENTURY_MS), -1,
	    -1);
	return deadline_now() < terms_lease_end(&left, l->asked);
}

/* How long the keeper of the calling script may take to answer. */
static int64_t
keeper_deadline(const struct lookup *l)
{
	return deadline_now() + l->server.connect_ns;
}

/* Its keeper may be alive, although the server has no lease for it. */
static int
find_or_recall(struct lookup *l)
{
	query_open(&l->server, &l->query);
	l->server.token = l->token;
	int status = find(l);

	if (status != STATUS_OK ||
	    (l->holder != NULL && l->holder->state != SNAPSHOT_COOLING))
		return status;
	/* Only now, so that a dead mount does not delay the usual call. */
	operator_find_aliases(&l->server, l->query.names, l->query.name_count);
	return operator_recall(&l->server, l->name) ? find(l) : STATUS_OK;
}

/* Say why it is not held by this token. */
static int
refuse(const struct lookup *l)
{
	const char *why = "not held by this token (released, reset, expired or "
	    "never valid)";
	struct text by = { 0 };

	if (l->holder == NULL && snapshot_has_anonymous(&l->lock))
		return cmd_refuse_untold(l->name);
	if (l->holder != NULL && l->holder->state == SNAPSHOT_REVOKED)
		why = "not held by this token any more: it was reset";
	else if (l->holder != NULL && l->holder->state == SNAPSHOT_COOLING)
		why = "not held by this token any more: it was released";
	if (l->holder != NULL)
		print_reset_by(&by, l->holder);
	message_error(l->name, "%s%s", why, text_string(&by));
	text_free(&by);
	return CMD_NO;
}

static int
look_up(const struct options *o, int (*act)(struct lookup *l))
{
	struct lookup l = { .options = o, .query = query_of(o),
		.name = options_operands(o)->name,
		.token = options_operands(o)->token };
	int status;

	cmd_ignore_write_signals();
	status = find_or_recall(&l);
	if (status == STATUS_OK &&
	    handback_is_pending(l.name, l.token, keeper_deadline(&l)))
		l.holder = NULL;
	if (status == STATUS_OK)
		status = act(&l);
	snapshot_free(&l.lock);
	operator_close(&l.server);
	return status;
}

/* ------------------------------------------------------------------ */

/* How long it is to last from now on; by default as long as it was made for. */
static int64_t
wanted_ms(const struct options *o, const struct snapshot_holder *holder)
{
	int64_t add_ms = options_number(o, OPTION_ADD);

	if (add_ms >= 0)
		return add_ms +
		    deadline_min(holder->lease_ms, LEASE_MAX_MS - add_ms);
	if (options_given_here(o, OPTION_TTL) || holder->ttl_ms < 0)
		return options_lease(o)->ttl_ms;
	return holder->ttl_ms;
}

static int
renew(struct lookup *l)
{
	struct operator_extension extension = {
		.name = l->name, .token = l->token, .id = l->id,
		.once = options_number(l->options, OPTION_ADD) >= 0
	};
	struct failure f;

	if (!is_held(l))
		return refuse(l);
	extension.fence = l->holder->fence;
	extension.lease_ms = wanted_ms(l->options, l->holder);
	if (operator_extend(&l->server, &extension, &f) != RESULT_OK)
		return cmd_fail(l->name, &f);
	if (!extension.ours)
		return refuse(l);
	/*
	 * The caller must not count on a lease that it did not get.  A keeper's
	 * lease is longer than its ttl anyway (rules.md: a margin).
	 */
	if (!options_given_here(l->options, OPTION_TTL) && !extension.once &&
	    l->holder->kind != SNAPSHOT_COMMAND &&
	    l->holder->kind != SNAPSHOT_SCRIPT &&
	    l->holder->lease_ms > lease_with_slew_ms(extension.lease_ms))
		message_say(MESSAGE_WARNING, l->name,
		    "not extended: the lease ends in %s, as before; give renew "
		    "the same --ttl as acquire",
		    AS_DURATION(l->holder->lease_ms).at);
	return STATUS_OK;
}

int
cmd_renew(const struct options *o)
{
	return look_up(o, renew);
}

/*
 * A script's lock is free then, and its keeper is told, unless that takes the
 * release on (design.md: a release beside a step).  A command's lock is
 * reset: nobody can give back what another process uses.
 */
static int
release(struct lookup *l)
{
	char by[200];
	struct operator_removal removal = {
		.name = l->name, .token = l->token, .id = l->id,
		.by = cmd_by(by, sizeof(by), l->query.caller),
	};
	struct failure f;

	if (l->holder == NULL || l->holder->state == SNAPSHOT_COOLING)
		return refuse(l);
	if (handback_release(l->name, l->token, keeper_deadline(l)))
		return l->holder->state == SNAPSHOT_REVOKED ? refuse(l)
							    : STATUS_OK;
	removal.release = l->holder->kind != SNAPSHOT_COMMAND;
	if (operator_reset(&l->server, &removal, &f) != RESULT_OK)
		return cmd_fail(l->name, &f);
	/* One that was reset is freed, but was not held any more. */
	return removal.count > 0 && l->holder->state != SNAPSHOT_REVOKED
		   ? STATUS_OK
		   : refuse(l);
}

int
cmd_release(const struct options *o)
{
	return look_up(o, release);
}

static int
held(struct lookup *l)
{
	struct text out = { 0 };
	int status = STATUS_OK;

	/* Whoever we run under has the lock, and one of them the token. */
	for (size_t i = 0; i < l->lock.holder_count; i++)
		if (l->lock.holders[i].ancestor &&
		    token_is_listed(l->query.caller->chain, l->token))
			return status;
	if (!is_held(l))
		return refuse(l);
	if (options_flag(l->options, OPTION_FENCE)) {
		text_format(&out, "%" PRId64 "\n", l->holder->fence);
		print_out(&out, &status);
		text_free(&out);
	}
	return status;
}

int
cmd_held(const struct options *o)
{
	return look_up(o, held);
}
