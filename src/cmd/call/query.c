/* SPDX-License-Identifier: MIT */
#include "cmd/call/query.h"

#include "base/time/deadline.h"
#include "lock/connection.h"
#include "lock/operator.h"
#include "options/form.h"
#include "options/options.h"

#define IO_MS 2000 /* for one request, unless --io-timeout says otherwise */

struct query
query_of(const struct options *o)
{
	const struct options_operands *operands = options_operands(o);

	return (struct query){ .server = options_server(o),
		.prefix = options_text(o, OPTION_PREFIX),
		.names = operands->names,
		.name_count = operands->name_count,
		.globs = options_form(o)->globs,
		.match = options_text(o, OPTION_MATCH),
		.token = operands->token,
		.signal_ms = options_number(o, OPTION_SIGNAL_EXPIRE),
		.caller = options_caller(o),
		/* In a file it is about messages, not about the output. */
		.quiet = options_given_here(o, OPTION_QUIET),
		.json = options_flag(o, OPTION_JSON) };
}

void
query_open(struct operator *server, const struct query *q)
{
	int64_t io_ms = q->server->io_ms >= 0 ? q->server->io_ms : IO_MS;
	struct session_settings settings =
	    connection_settings(q->server, io_ms * DEADLINE_MS);

	if (q->name_count > 0) {
		settings.name = q->names[0];
		settings.with = q->names + 1;
		settings.with_count = q->name_count - 1;
	}
	settings.globs = q->globs;
	*server = (struct operator){ .backend = q->server->backend,
		.signal_ms = q->signal_ms };
	operator_open(server, &settings);
}
