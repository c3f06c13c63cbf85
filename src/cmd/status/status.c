/* SPDX-License-Identifier: MIT */
#include "cmd/status/status.h"

#include "base/error/failure.h"
#include "cmd/call/cmd.h"
#include "cmd/print/print.h"
#include "cmd/call/query.h"
#include "cmd/status/listing.h"
#include "cmd/status/scope.h"
#include "cmd/hints/suggest.h"
#include "lock/operator.h"
#include "options/options.h"

/* With -q, which prints nothing: whether all that were named are held. */
static int
all_held(struct operator *server, const struct query *q)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct snapshot lock;
	bool held = true;

	for (size_t i = 0; i < q->name_count; i++)
		operator_queue_inspect(server, q->names[i], 0);
	for (size_t i = 0; i < q->name_count; i++) {
		if (operator_inspect(server, q->names[i], 0, &lock, &f) !=
		    RESULT_OK)
			return f.status;
		held = held && snapshot_is_held(&lock);
		snapshot_free(&lock);
	}
	return held ? STATUS_OK : CMD_NO;
}

static int
list_once(struct operator *server, const struct query *q,
    const struct status_mode *mode)
{
	struct failure f = { .status = STATUS_INTERNAL };
	struct suggest unknown = suggest_begin(q);
	struct listing l = { .query = q, .mode = mode,
		.unknown = mode->names_only || mode->prometheus ? NULL : &unknown,
		.width = print_width(q->caller) };
	size_t skipped[OPERATOR_SKIPS] = { 0 };

	unknown.is_check = scope_is_check(scope_of(mode));
	if (status_list_print(server, &l, skipped, &f) != RESULT_OK)
		l.status = cmd_fail(NULL, &f);
	else
		cmd_warn_skipped(skipped);
	suggest_finish(&unknown, server);
	text_free(&l.out);
	if (l.status > STATUS_OK)
		return l.status;
	return l.alarm ? CMD_NO : STATUS_OK;
}

int
cmd_status(const struct options *o)
{
	const struct query query = query_of(o);
	const struct status_mode mode = {
		.names_only = options_flag(o, OPTION_NAMES),
		.prometheus = options_flag(o, OPTION_PROMETHEUS),
		.all = options_flag(o, OPTION_ALL),
		.check = options_flag(o, OPTION_CHECK),
		.max_age_ms = options_number(o, OPTION_MAX_AGE),
		.interval_ms = options_number(o, OPTION_INTERVAL) };
	struct operator server;
	int status;

	if (options_flag(o, OPTION_WATCH))
		return status_watch(&query, &mode);
	cmd_ignore_write_signals();
	query_open(&server, &query);
	operator_find_aliases(&server, query.names, query.name_count);
	status = query.quiet && !scope_is_check(scope_of(&mode))
		     ? all_held(&server, &query)
		     : list_once(&server, &query, &mode);
	operator_close(&server);
	return status;
}
