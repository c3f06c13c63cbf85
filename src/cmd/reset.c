/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/error/failure.h"
#include "base/message.h"
#include "base/text/seen.h"
#include "cmd/call/cmd.h"
#include "cmd/print/print.h"
#include "cmd/call/query.h"
#include "cmd/revoke.h"
#include "cmd/selection.h"
#include "cmd/health/view.h"
#include "cmd/hints/busy_jobs.h"
#include "cmd/hints/suggest.h"
#include "lock/roster.h"
#include "options/options.h"

static bool
has_token(
    void *arg, const struct snapshot *lock, const struct snapshot_holder *h)
{
	(void)lock;
	return span_is(h->token, arg) ||
	       (h->unproven && span_is(h->id, arg));
}

struct reset {
	struct revoke revoke;
	bool retire;
	bool has_changed; /* a lock has been reset */
	const char *const *names; /* the operands, or the matching jobs */
	size_t name_count;
	struct suggest unknown;
};

/* Whether NAME is that of a crontab.  If so, its jobs have been named. */
static bool
report_crontab(struct reset *reset, const char *name)
{
	struct revoke *r = &reset->revoke;
	const struct busy_jobs_request request = { .server = &r->server,
		.connection = r->query->server, .name = name,
		.now = r->terms.now, .waiters = r->terms.waiters };

	return r->query->token == NULL && !reset->retire &&
	       busy_jobs_report(&request);
}

/* Returns the exit status. */
static int
say_not_held(struct reset *reset, const struct snapshot *lock)
{
	const struct query *q = reset->revoke.query;
	const char *name = lock->name;
	char call[ADVICE_SIZE];

	if (report_crontab(reset, name))
		return CMD_NO;
	if (snapshot_state(lock) == SNAPSHOT_FREE)
		suggest_note(&reset->unknown, name);
	if (q->token != NULL && snapshot_has_anonymous(lock))
		return cmd_refuse_untold(name);
	if (q->token != NULL)
		message_error(name, "was not held%s by token '%s'",
		    reset->revoke.terms.waiters ? " or waited for" : "",
		    q->token);
	else if (lock->hold_ms > 0)
		message_error(name, "was not held: the server forgot the "
		    "holder, and is waiting for it to renew");
	else if (cmd_is_glob(name))
		message_error(name, "was not held; for a pattern, use %s",
		    cmd_advise_match(call, q->server, name));
	else
		message_error(name, "was not held");
	return CMD_NO;
}

/*
 * A batch may have read NAME before an earlier reset took it from its holder,
 * or let one of its waiters in.
 */
static enum result
inspect(struct reset *reset, const char *name, struct snapshot *lock,
    struct failure *f)
{
	struct operator *server = &reset->revoke.server;
	enum result result;

	if (seen_has(reset->revoke.also_lost, name, strlen(name)))
		operator_dequeue(server, name);
	result = operator_inspect(server, name, 0, lock, f);
	if (result != RESULT_OK || !reset->has_changed || lock->waiting == 0)
		return result;
	snapshot_free(lock);
	operator_dequeue(server, name);
	return operator_inspect(server, name, 0, lock, f);
}

/* A live holder that the server has forgotten would otherwise come back. */
static enum result
inspect_or_recall(struct reset *reset, const char *name, struct snapshot *lock,
    struct failure *f)
{
	struct operator *server = &reset->revoke.server;
	enum result result = inspect(reset, name, lock, f);

	if (result != RESULT_OK || lock->holder_count > 0 ||
	    !operator_recall(server, name))
		return result;
	snapshot_free(lock);
	return operator_inspect(server, name, 0, lock, f);
}

/* The calls of reset_name() for a free lock.  Holders are reset one by one. */
static void
queue_reset(struct operator *server, const char *name)
{
	const struct roster_request read = { .operation = ROSTER_READ_NAMES };

	operator_queue_inspect(server, name, 0);
	operator_queue_recall(server, name);
	operator_queue_inspect(server, name, 0);
	operator_queue_roster(server, &read, name);
}

/* Returns the exit status for this name; F has it, too, if the server failed. */
static int
reset_name(struct reset *reset, const char *name, struct failure *f)
{
	struct revoke *r = &reset->revoke;
	struct snapshot lock;
	int status = STATUS_OK;
	enum result result = RESULT_OK;

	if (inspect_or_recall(reset, name, &lock, f) != RESULT_OK) {
		/* An ACL for the jobs of a crontab does not cover its name. */
		if (f->status != STATUS_REFUSED || !report_crontab(reset, name))
			return f->status;
		f->status = STATUS_OK;
		return CMD_NO;
	}
	if (lock.bad_key.len == 0)
		result = revoke_lock(r, &lock, f);
	reset->has_changed |= r->taken > 0 || r->sent_home > 0;
	if (lock.bad_key.len > 0) {
		status = cmd_refuse_key(
		    name, lock.bad_key, lock.bad_type, "lock");
	} else if (result == RESULT_BUSY) {
		status = cmd_fail(name, f);
		f->status = STATUS_OK;
	} else if (result != RESULT_OK) {
		status = f->status;
	} else if (r->taken == 0 && r->gone == 0 &&
		   seen_has(r->also_lost, lock.name, lock.name_len)) {
		PRINT(&r->out, AS_NAME(&lock),
		    ": reset together with another lock of its holder\n");
	} else if (r->taken == 0 && r->sent_home == 0 && !reset->retire) {
		status = r->gone > 0 ? CMD_NO : say_not_held(reset, &lock);
	}
	snapshot_free(&lock);
	return status;
}

/* Like reset_name(). */
static int
retire_name(struct reset *reset, const char *name, struct failure *f)
{
	struct revoke *r = &reset->revoke;
	struct operator_removal removal = { .name = name, .retire = true };

	if (operator_reset(&r->server, &removal, f) != RESULT_OK)
		return f->status;
	if (removal.count == 0) {
		message_error(name, "no such job is known");
		suggest_note(&reset->unknown, name);
		return CMD_NO;
	}
	PRINT(&r->out, span_of(name), ": retired\n");
	return STATUS_OK;
}

static int
each_name(struct reset *reset, void (*queue)(struct operator *, const char *),
    int (*act)(struct reset *, const char *, struct failure *),
    struct failure *f)
{
	struct revoke *r = &reset->revoke;
	int worst = STATUS_OK, status;
	bool has_failed = false;

	for (size_t i = 0; i < reset->name_count; i++)
		queue(&r->server, reset->names[i]);
	for (size_t i = 0; i < reset->name_count; i++) {
		status = act(reset, reset->names[i], f);
		if (r->query->quiet)
			text_empty(&r->out);
		if (print_out(&r->out, &worst) == -1)
			break;
		if (has_failed)
			continue;
		if (status > worst)
			worst = status;
		/* The server failed, and would for the other names, too. */
		has_failed = status != STATUS_OK && status == f->status;
		if (!has_failed)
			continue;
		cmd_fail(reset->names[i], f);
		/* Go on only to name the jobs that a batch has retired. */
		if (act != retire_name || !operator_go_offline(&r->server))
			break;
	}
	operator_dequeue(&r->server, NULL);
	return worst;
}

static bool
is_job(const struct view *v)
{
	return v->is_job;
}

int
cmd_reset(const struct options *o)
{
	const struct query query = query_of(o);
	struct reset reset = { .retire = options_flag(o, OPTION_RETIRE),
		.names = query.names, .name_count = query.name_count,
		.unknown = suggest_begin(&query),
		.revoke = { .query = &query, .terms = revoke_terms(o),
			.chosen = query.token != NULL ? has_token : NULL,
			.arg = (char *)(uintptr_t)query.token } };
	struct revoke *r = &reset.revoke;
	struct failure f = { .status = 0 };
	struct selection jobs = { .server = &r->server, .wanted = is_job,
		.unknown = &reset.unknown };
	int status = STATUS_OK, waited;

	cmd_ignore_write_signals();
	revoke_begin(r);
	/* Whoever holds only the alias is no run of the job to retire. */
	if (!reset.retire) {
		operator_find_aliases(
		    &r->server, query.names, query.name_count);
	} else {
		status = selection_find(&jobs, &query);
		reset.names = (const char *const *)jobs.names.all;
		reset.name_count = jobs.names.count;
	}
	if (status == STATUS_OK) {
		r->server.token = query.token;
		status = each_name(&reset, queue_reset, reset_name, &f);
		waited = revoke_wait(r);
		status = waited > status ? waited : status;
	}
	/* After the wait, since the stopped run would be recorded again. */
	if (status == STATUS_OK && reset.retire)
		status =
		    each_name(&reset, operator_queue_retire, retire_name, &f);
	suggest_finish(&reset.unknown, &r->server);
	selection_free(&jobs);
	revoke_end(r);
	return status;
}
