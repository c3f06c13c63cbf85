/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=protocol sanitized limit=60 */
/* The bytes of a request, and the copies of them that are left in memory. */
#include <stdlib.h>
#include <string.h>

#include "cmocka/test.h"

#include <hiredis/hiredis.h>

#include "redis/session/session_inner.h"

static size_t expected_len;
static int wiped_copies;

/* This takes the place of hiredis's function. */
void
redisFreeCommand(char *cmd)
{
	for (size_t i = 0; i < expected_len; i++)
		assert_int_equal(cmd[i], 0);
	wiped_copies++;
	free(cmd);
}

static void
check(const struct session_request *q, bool whole_script, const char *bytes,
    size_t len)
{
	struct session *s = calloc(1, sizeof(*s));

	expected_len = len;
	wiped_copies = 0;
	session_put(s, q, whole_script);
	assert_int_equal(s->out.end, len);
	assert_memory_equal(s->out.data, bytes, len);
	assert_int_equal(wiped_copies, 1);
	session_wipe(s);
	for (size_t i = 0; i < len; i++)
		assert_int_equal(s->out.data[i], 0);
	free(s->out.data);
	free(s);
}

#define CHECK(q, whole_script, bytes) \
	check(q, whole_script, bytes, sizeof(bytes) - 1)

TEST(a_password_is_sent_and_then_wiped)
{
	const struct session_request q = { .argc = 2,
		.argv = (const char *[]){ "AUTH", "%s ame" } };

	CHECK(&q, false, "*2\r\n$4\r\nAUTH\r\n$6\r\n%s ame\r\n");
}

TEST(the_arguments_of_a_script_may_have_any_bytes)
{
	const struct script script = { .source = "return 1", .sha1 = "e0e1" };
	const struct session_request q = { .script = &script,
		.nkeys = 1,
		.argc = 2,
		.argv = (const char *[]){ "k\0\r\n", "" },
		.lens = (const size_t[]){ 4, 0 } };

	CHECK(&q, false,
	    "*5\r\n$7\r\nEVALSHA\r\n$4\r\ne0e1\r\n$1\r\n1\r\n"
	    "$4\r\nk\0\r\n\r\n$0\r\n\r\n");
	CHECK(&q, true,
	    "*5\r\n$4\r\nEVAL\r\n$8\r\nreturn 1\r\n$1\r\n1\r\n"
	    "$4\r\nk\0\r\n\r\n$0\r\n\r\n");
}

RUN_TESTS()
