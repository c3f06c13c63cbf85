/* SPDX-License-Identifier: MIT */

#include "base/failure.h"
#include "base/message.h"
#include "base/seen.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "cmd/revoke.h"
#include "cmd/selection.h"
#include "cmd/status/view.h"

static bool
has_token(
    void *arg, const struct snapshot *lock, const struct snapshot_holder *h)
{
	(void)lock;
	return cmd_equal(h->token, arg);
}

/* Returns the exit status for this name; F has it, too, if the server failed. */
static int
reset_name(struct revoke *r, const char *name, struct failure *f)
{
	struct snapshot lock;
	int status = STATUS_OK;
	enum result result = RESULT_OK;

	if (operator_inspect(&r->server, name, 0, &lock, f) != RESULT_OK)
		return f->status;
	if (lock.bad_key.len == 0)
		result = revoke_lock(r, &lock, f);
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
	} else if (r->taken == 0 && r->sent_home == 0 && !r->o->retire) {
		status = CMD_NO;
		if (r->o->token != NULL && snapshot_has_anonymous(&lock))
			status = cmd_refuse_untold(name);
		else if (r->gone == 0 && r->o->token != NULL)
			message_error(name, "was not held%s by token '%s'",
			    r->o->waiters ? " or waited for" : "", r->o->token);
		else if (r->gone == 0)
			message_error(name, "was not held%s",
			    lock.hold_ms > 0
				? ": the server forgot the holder, and is "
				  "waiting for it to renew"
			    : cmd_is_glob(name)
				? "; for a pattern, use netflock reset-all "
				  "--match"
				: "");
	}
	snapshot_free(&lock);
	return status;
}

/* Like reset_name(). */
static int
retire_name(struct revoke *r, const char *name, struct failure *f)
{
	struct operator_removal removal = { .name = name, .retire = true };

	if (operator_reset(&r->server, &removal, f) != RESULT_OK)
		return f->status;
	if (removal.count == 0) {
		message_error(name, "no such job is known");
		return CMD_NO;
	}
	PRINT(&r->out, AS_TEXT(name), ": retired\n");
	return STATUS_OK;
}

static int
each_name(struct revoke *r,
    int (*act)(struct revoke *, const char *, struct failure *),
    struct failure *f)
{
	int worst = STATUS_OK, status;

	for (size_t i = 0; i < r->o->name_count; i++) {
		status = act(r, r->o->names[i], f);
		if (r->o->quiet)
			text_empty(&r->out);
		if (print_out(&r->out, &worst) == -1)
			return worst;
		if (status > worst)
			worst = status;
		/* The server failed, and would for the other names, too. */
		if (status != STATUS_OK && status == f->status) {
			cmd_fail(r->o->names[i], f);
			break;
		}
	}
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
	struct revoke r = { .chosen = o->token != NULL ? has_token : NULL,
		.arg = (char *)(uintptr_t)o->token };
	struct failure f = { .status = 0 };
	struct selection jobs = { .server = &r.server, .wanted = is_job };
	struct options expanded = *o;
	int status, waited;

	cmd_ignore_write_signals();
	status = revoke_begin(&r, &expanded);
	if (status == STATUS_OK && o->retire) {
		status = selection_find(&jobs, o);
		expanded.names = jobs.names;
		expanded.name_count = jobs.count;
	}
	if (status == STATUS_OK) {
		r.server.token = o->token;
		status = each_name(&r, reset_name, &f);
		waited = revoke_wait(&r);
		status = waited > status ? waited : status;
	}
	/* After the wait, since the stopped run would be recorded again. */
	if (status == STATUS_OK && o->retire)
		status = each_name(&r, retire_name, &f);
	selection_free(&jobs);
	revoke_end(&r);
	return status;
}
