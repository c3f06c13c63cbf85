/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=connection sanitized limit=60 */
#include "redis/url/localhost.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "support/test.h"

#include "redis/url/resolve.h"

#include "base/text/text.h"

#define BOTH "127.0.0.1 localhost\n::1 ip6-loopback localhost"

static char etc[] = "/tmp/localhost.XXXXXX";

/* Write the file NAME; with CONTENTS NULL, remove it. */
static void
put(const char *name, const char *contents)
{
	char path[64];
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/%s", etc, name);
	(void)unlink(path);
	if (contents == NULL)
		return;
	file = fopen(path, "w");
	assert_non_null(file);
	assert_true(fputs(contents, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

/* With the hosts file CONTENTS, localhost has the addresses EXPECTED. */
static void
finds(const char *contents, const char *expected)
{
	struct resolve_list list = { .count = *expected != '\0' };
	struct text found = { 0 };
	char host[64], port[8];

	put("hosts", contents);
	assert_int_equal(localhost_find(etc, 6379, &list), *expected != '\0');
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
}

TEST(localhost_has_the_loopback_addresses_that_the_file_gives_it)
{
	finds("127.0.0.1\tlocalhost\n::1 ip6-localhost\n", "127.0.0.1");
	finds("\n  ::1 LocalHost# a comment\n#127.0.0.1 localhost\n", "::1");
	finds(
	    "127.0.0.1 localhost \r\n192.0.2.1 db # localhost\n", "127.0.0.1");
}

TEST(anything_else_is_left_to_the_resolver)
{
	finds("", "");
	finds("localhost\n127.0.0.1 localhost.localdomain\n", "");
	finds("127.0.0.1 localhost\n192.0.2.1 localhost\n", "");
	finds("127.0.0.2 localhost\n", "");
	finds(NULL, "");
}

TEST(two_addresses_are_ordered_only_with_the_default_settings)
{
	finds(BOTH, "");
	put("host.conf", "multi off\n");
	finds(BOTH, "");
	put("host.conf", "reorder on\n#multi on\n");
	finds(BOTH, "");
	put("host.conf", "multi on\nreorder off\n");
	finds(BOTH, "::1 127.0.0.1");
	put("host.conf", "order hosts,bind\nmulti on\n");
	finds(BOTH, "::1 127.0.0.1");
	put("gai.conf", "\n#precedence ::ffff:0:0/96 100\n");
	finds(BOTH, "::1 127.0.0.1");
	put("gai.conf", "precedence ::ffff:0:0/96 100\n");
	finds(BOTH, "");
	finds("::1 localhost\n::1 localhost\n", "::1");
}

static int
make_etc(void **state)
{
	(void)state;
	return mkdtemp(etc) != NULL ? 0 : -1;
}

static int
remove_etc(void **state)
{
	(void)state;
	put("hosts", NULL);
	put("host.conf", NULL);
	put("gai.conf", NULL);
	return rmdir(etc);
}

RUN_TESTS(.before_all = make_etc, .after_all = remove_etc)
