/* SPDX-License-Identifier: MIT */
#include "redis/localhost.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/span.h"
#include "redis/resolve.h"

enum { HAS_IPV6 = 1, HAS_IPV4 = 2, HAS_OTHER = 4 };

static struct span
take_word(struct span *rest)
{
	return span_until(span_trim(*rest, SPAN_SPACE), SPAN_SPACE, rest);
}

/* Which address LINE gives localhost: one of HAS_*, or 0. */
static int
read_line(const char *line)
{
	struct span comment, rest = span_until(span_of(line), "#", &comment);
	struct span address = take_word(&rest);

	while (rest.len > 0) {
		if (!span_is_like(take_word(&rest), "localhost"))
			continue;
		if (span_is(address, "::1"))
			return HAS_IPV6;
		return span_is(address, "127.0.0.1") ? HAS_IPV4 : HAS_OTHER;
	}
	return 0;
}

static int
read_file(const char *path)
{
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t size = 0;
	int found = 0;

	if (file == NULL)
		return 0;
	while (getline(&line, &size, file) != -1)
		found |= read_line(line);
	if (!feof(file))
		found = 0;
	free(line);
	(void)fclose(file);
	return found;
}

bool
localhost_find(const char *hosts, uint16_t port, struct resolve_list *list)
{
	int found = read_file(hosts);

	if (found == 0 || (found & HAS_OTHER) != 0)
		return false;
	list->count = 0;
	if ((found & HAS_IPV6) != 0)
		list->at[list->count++] =
		    (struct resolve_address){ .len =
						  sizeof(struct sockaddr_in6),
			    .u.in6 = { .sin6_family = AF_INET6,
				.sin6_port = htons(port),
				.sin6_addr = IN6ADDR_LOOPBACK_INIT } };
	if ((found & HAS_IPV4) != 0)
		list->at[list->count++] =
		    (struct resolve_address){ .len = sizeof(struct sockaddr_in),
			    .u.in = { .sin_family = AF_INET,
				.sin_port = htons(port),
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK) } };
	return true;
}
