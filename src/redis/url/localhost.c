/* SPDX-License-Identifier: MIT */
#include "redis/url/localhost.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text/span.h"
#include "redis/url/resolve.h"

enum { HAS_IPV6 = 1, HAS_IPV4 = 2, HAS_OTHER = 4 };

/* Which address LINE gives localhost: one of HAS_*, or 0. */
static int
address_of_localhost(struct span line)
{
	struct span address = span_take_word(&line);

	while (line.len > 0) {
		if (!span_is_like(span_take_word(&line), "localhost"))
			continue;
		if (span_is(address, "::1"))
			return HAS_IPV6;
		return span_is(address, "127.0.0.1") ? HAS_IPV4 : HAS_OTHER;
	}
	return 0;
}

static int
is_setting(struct span line)
{
	return line.len > 0;
}

static int
is_multi_on(struct span line)
{
	return span_is(span_take_word(&line), "multi") &&
	       span_is(span_take_word(&line), "on");
}

/* The union of CLASSIFY's results for all lines, without their comments. */
static int
scan(const char *directory, const char *name, int (*classify)(struct span))
{
	char path[64], *line = NULL;
	size_t size = 0;
	int found = 0;
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/%s", directory, name);
	file = fopen(path, "re");
	if (file == NULL)
		return 0;
	while (getline(&line, &size, file) != -1) {
		struct span comment;

		found |= classify(span_trim(
		    span_until(span_of(line), "#", &comment), SPAN_SPACE));
	}
	free(line);
	(void)fclose(file);
	return found;
}

/* Whether the resolver would return both addresses, and ::1 first. */
static bool
has_default_order(const char *etc)
{
	return scan(etc, "host.conf", is_multi_on) &&
	       !scan(etc, "gai.conf", is_setting);
}

bool
localhost_find(const char *etc, uint16_t port, struct resolve_list *list)
{
	const struct resolve_address ipv6 = {
		.len = sizeof(ipv6.u.in6),
		.u.in6.sin6_family = AF_INET6,
		.u.in6.sin6_port = htons(port),
		.u.in6.sin6_addr = IN6ADDR_LOOPBACK_INIT,
	};
	const struct resolve_address ipv4 = {
		.len = sizeof(ipv4.u.in),
		.u.in.sin_family = AF_INET,
		.u.in.sin_port = htons(port),
		.u.in.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	int found = scan(etc, "hosts", address_of_localhost);

	if (found == 0 || (found & HAS_OTHER) != 0 ||
	    (found == (HAS_IPV6 | HAS_IPV4) && !has_default_order(etc)))
		return false;
	list->count = 0;
	if ((found & HAS_IPV6) != 0)
		list->at[list->count++] = ipv6;
	if ((found & HAS_IPV4) != 0)
		list->at[list->count++] = ipv4;
	return true;
}
