/* SPDX-License-Identifier: MIT */
#include "cmd/status/status.h"

#include "base/failure.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "cmd/status/listing.h"
#include "cmd/status/scope.h"
#include "lock/operator.h"

/* With -q, which prints nothing: whether all that were named are held. */
static int
all_held(struct operator *server, const struct options *o)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct snapshot lock;
	bool held = true;

	for (size_t i = 0; i < o->name_count; i++) {
		if (operator_inspect(server, o->names[i], 0, &lock, &f) !=
		    RESULT_OK)
			return f.status;
		held = held && snapshot_is_held(&lock);
		snapshot_free(&lock);
	}
	return held ? STATUS_OK : CMD_NO;
}

static int
list_once(struct operator *server, const struct options *o)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct listing l = { .o = o, .width = print_width(o) };
	size_t skipped[OPERATOR_SKIPS] = { 0 };

	if (status_list_print(server, &l, skipped, &f) != RESULT_OK)
		l.status = cmd_fail(NULL, &f);
	else
		cmd_warn_skipped(skipped);
	text_free(&l.out);
	if (l.status > STATUS_OK)
		return l.status;
	return l.alarm ? CMD_NO : STATUS_OK;
}

int
cmd_status(const struct options *o)
{
	struct operator server;
	int status;

	if (o->watch)
		return status_watch(o);
	cmd_ignore_write_signals();
	status = cmd_open(&server, o);
	if (status == STATUS_OK)
		status = (o->quiet && !scope_is_check(scope_of(o))
			      ? all_held
			      : list_once)(&server, o);
	operator_close(&server);
	return status;
}
