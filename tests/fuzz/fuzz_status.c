/* SPDX-License-Identifier: MIT */
/* What a hostile server says of a lock, as "status" shows it. */
#include <stdlib.h>
#include <string.h>

#include "base/table.h"
#include "cmd/status.h"
#include "fuzz.h"
#include "lock/native/netflock_snapshot.h"
#include "lock/snapshot.h"
#include "redis/reply.h"

#define CAP 4096

static void
put(struct text *out, const char *bytes, size_t len)
{
	text_format(out, "$%zu\r\n", len);
	text_add(out, bytes, len);
	text_put(out, "\r\n");
}

/* "field=value", one per line, as the reply that says so. */
static void
encode(struct fuzz_input *in, struct text *out)
{
	struct text body = { 0 };
	size_t len, n, count = 1;

	for (; in->size > 0 && count < 400; count += 2) {
		char *field = fuzz_word(in, '=', &len);
		char *value = fuzz_word(in, '\n', &n);

		put(&body, field, len);
		put(&body, value, n);
		free(field);
		free(value);
	}
	text_format(out, "*%zu\r\n", count);
	text_put(out, "$2\r\nok\r\n");
	text_add(out, text_string(&body), body.len);
	text_free(&body);
}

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
	REQUIRE(snapshot_limit(in) >= -1);
	REQUIRE((unsigned)snapshot_state(in) <= SNAPSHOT_BROKEN);
	snapshot_state_text(state, sizeof(state), in);
	REQUIRE(strlen(state) + 1 < sizeof(state));
}

static void
show(const struct snapshot *in, bool colour, size_t width)
{
	struct text out = { 0 };
	struct json json = { .out = &out };
	struct table *table = status_lock_table();
	struct table_style style = { .width = width, .header = true, .most = 9 };

	check_numbers(in);
	json_open(&json, NULL, '{');
	status_lock_json(&json, in);
	json_close(&json, '{');
	REQUIRE(fuzz_is_json(out.data, out.len));
	REQUIRE(fuzz_is_printable(out.data, out.len, false));
	text_empty(&out);
	status_lock_details(&out, in, false);
	REQUIRE(fuzz_is_printable(out.data, out.len, true));
	text_empty(&out);
	REQUIRE(status_lock_row(table, in) == 0);
	table_write(table, &style, &out);
	REQUIRE(fuzz_is_printable(out.data, out.len, true));
	/* A header and one row: no line end came in from outside. */
	REQUIRE(memchr(out.data, '\n', out.len) != NULL);
	text_empty(&out);
	status_lock_details(&out, in, colour);
	REQUIRE(!out.failed && fuzz_is_utf8(out.data, out.len));
	text_free(&out);
	table_free(table);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	uint8_t how = fuzz_byte(&in), width = fuzz_byte(&in);
	struct text made = { 0 };
	struct snapshot look;
	struct reply *r;
	size_t len;
	char *name = fuzz_word(&in, '\n', &len);

	if (how & 1)
		encode(&in, &made);
	else
		text_add(&made, (const char *)in.data, in.size);
	r = make_reply(text_string(&made), made.len);
	if (r != NULL && snapshot_take(&look, name, r) == 0) {
		show(&look, how & 2, width);
		snapshot_free(&look);
	}
	r = make_reply(text_string(&made), made.len);
	if (r != NULL && netflock_snapshot(&look, name, r) == 0) {
		show(&look, how & 2, width);
		snapshot_free(&look);
	}
	text_free(&made);
	snapshot_foreign(&look, name, len);
	show(&look, how & 2, width);
	snapshot_free(&look);
	free(name);
	return 0;
}
