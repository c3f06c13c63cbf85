/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol,operator limit=120 */
/* What a hostile server says of a lock, as "status" shows it. */
#include <stdlib.h>
#include <string.h>

#include "cmd/print/table.h"
#include "cmd/print/state.h"
#include "cmd/status/status.h"
#include "cmd/health/view.h"
#include "fuzz.h"
#include "lock/connection.h"
#include "lock/native/netflock_snapshot.h"
#include "lock/snapshot.h"
#include "redis/session/reply.h"

#define CAP 4096

static struct reply *
make_reply(const char *bytes, size_t len)
{
	struct redisReader *reader = NULL;
	struct reply_scan scan = { 0 };
	struct reply *r = NULL;

	if (reply_scan(&scan, bytes, len, (size_t)1 << 20) == REPLY_WHOLE)
		r = reply_parse(&reader, bytes, scan.at);
	reply_forget(&reader);
	return r;
}

static void
check_numbers(const struct snapshot *in)
{
	char state[48];

	REQUIRE(in->waiting >= (int64_t)in->waiter_count);
	REQUIRE(in->foreign || in->holder_total >= (int64_t)in->holder_count);
	REQUIRE(state_limit(in) >= -1);
	REQUIRE((unsigned)snapshot_state(in) <= SNAPSHOT_BROKEN);
	state_text(state, sizeof(state), in);
	REQUIRE(strlen(state) + 1 < sizeof(state));
}

static void
show(const struct snapshot *in, bool colour, size_t width)
{
	struct text out = { 0 };
	struct json json = { .out = &out };
	struct table table = status_lock_table;
	struct view view = view_of(in);

	table.width = width;
	table.header = true;
	check_numbers(in);
	json_open(&json, NULL, '{');
	status_lock_json(&json, &view);
	json_close(&json, '{');
	REQUIRE(fuzz_is_json(out.data, out.len));
	REQUIRE(fuzz_is_printable(out.data, out.len, false));
	text_empty(&out);
	status_lock_details(&out, &(struct connection){ 0 }, &view, false);
	REQUIRE(fuzz_is_printable(out.data, out.len, true));
	text_empty(&out);
	status_lock_row(&table, &view);
	table_write(&table, 9, &out);
	REQUIRE(fuzz_is_printable(out.data, out.len, true));
	/* A header and one row: no line end came in from outside. */
	REQUIRE(memchr(out.data, '\n', out.len) != NULL);
	text_empty(&out);
	status_lock_details(&out, &(struct connection){ 0 }, &view, colour);
	REQUIRE(fuzz_is_utf8(out.data, out.len));
	text_free(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	uint8_t how = fuzz_byte(&in), width = fuzz_byte(&in);
	struct snapshot look;
	struct reply *r;
	size_t len;
	char *name = fuzz_word(&in, '\n', &len);

	r = make_reply((const char *)in.data, in.size);
	if (r != NULL && netflock_snapshot(&look, name, r) == 0) {
		show(&look, how & 2, width);
		snapshot_free(&look);
	}
	snapshot_foreign(&look, name, len);
	show(&look, how & 2, width);
	snapshot_free(&look);
	free(name);
	return 0;
}
