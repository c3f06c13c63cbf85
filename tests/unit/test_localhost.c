/* SPDX-License-Identifier: MIT */
#include "redis/localhost.h"

#include <netdb.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/text.h"
#include "redis/resolve.h"

/* With the hosts file CONTENTS, localhost has the addresses EXPECTED. */
static void
finds(const char *contents, const char *expected)
{
	int fd = memfd_create("hosts", MFD_CLOEXEC);
	struct resolve_list list = { 0 };
	struct text found = { 0 };
	char path[32], host[64], port[8];

	assert_true(dprintf(fd, "%s", contents) >= 0);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_int_equal(localhost_find(path, 6379, &list), *expected != '\0');
	for (int i = 0; i < list.count; i++) {
		assert_int_equal(getnameinfo(&list.at[i].u.sa, list.at[i].len,
				     host, sizeof(host), port, sizeof(port),
				     NI_NUMERICHOST | NI_NUMERICSERV),
		    0);
		assert_string_equal(port, "6379");
		text_format(&found, "%s%s", i > 0 ? " " : "", host);
	}
	assert_string_equal(text_string(&found), expected);
	text_free(&found);
	(void)close(fd);
}

static void
localhost_has_the_loopback_addresses_that_the_file_gives_it(void **state)
{
	(void)state;
	finds("127.0.0.1\tlocalhost\n::1 ip6-localhost\n", "127.0.0.1");
	finds(
	    "127.0.0.1 localhost\n::1 ip6-loopback localhost", "::1 127.0.0.1");
	finds("\n  ::1 LocalHost# a comment\n#127.0.0.1 localhost\n", "::1");
	finds(
	    "127.0.0.1 localhost \r\n192.0.2.1 db # localhost\n", "127.0.0.1");
}

static void
anything_else_is_left_to_the_resolver(void **state)
{
	struct resolve_list list;

	(void)state;
	finds("", "");
	finds("localhost\n127.0.0.1 localhost.localdomain\n", "");
	finds("127.0.0.1 localhost\n192.0.2.1 localhost\n", "");
	finds("127.0.0.2 localhost\n", "");
	assert_false(localhost_find("/nonexistent", 6379, &list));
	assert_false(localhost_find("/", 6379, &list));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
		    localhost_has_the_loopback_addresses_that_the_file_gives_it),
		cmocka_unit_test(anything_else_is_left_to_the_resolver),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
