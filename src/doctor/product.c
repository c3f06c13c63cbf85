/* SPDX-License-Identifier: MIT */
/* Redis and the servers that imitate it: which one answers, and its limits. */
#include <stdio.h>
#include <string.h>

#include "doctor/inner.h"

static const struct doctor_product products[] = {
	{ .kind = "redis", .tested = true, .oldest = 6 },
	{ .kind = "redict", .tested = true, .oldest = 6 },
	{ .kind = "valkey",
	    .marker = "valkey_version",
	    .tested = true,
	    .oldest = 6 },
	{ .kind = "kvrocks", .marker = "kvrocks_version", .on_disk = true },
	{ .kind = "dragonfly", .marker = "dragonfly_version" },
	{ .kind = "keydb", .marker = "mvcc_depth", .version = "redis_version" },
	/* Neither INFO nor CONFIG GET shows whether that option is set. */
	{ .kind = "garnet",
	    .marker = "garnet_version",
	    .caveat = "two jobs can hold one lock unless it was started with "
		      "--lua-transaction-mode, which it does not report; even "
		      "that mode does not protect --with" },
};
#define COUNT (sizeof(products) / sizeof(*products))

bool
doctor_info(const char *info, const char *field, char *dst, size_t size)
{
	size_t len = strlen(field);
	const char *line;

	for (line = info; *line != '\0'; line += strspn(line, "\r\n")) {
		size_t n = strcspn(line, "\r\n");

		if (n > len && line[len] == ':' &&
		    memcmp(line, field, len) == 0) {
			(void)snprintf(dst, size, "%.*s", (int)(n - len - 1),
			    line + len + 1);
			return true;
		}
		line += n;
	}
	return false;
}

void
doctor_identify(struct doctor_facts *facts, const char *info)
{
	char text[2];

	for (const struct doctor_product *p = products; p < products + COUNT;
	    p++) {
		if (p->marker == NULL ||
		    !doctor_info(info, p->marker, text, sizeof(text)))
			continue;
		(void)snprintf(facts->kind, sizeof(facts->kind), "%s", p->kind);
		(void)doctor_info(info,
		    p->version != NULL ? p->version : p->marker, facts->version,
		    sizeof(facts->version));
	}
}

const struct doctor_product *
doctor_product(const struct doctor_facts *facts)
{
	static const struct doctor_product unknown = { .kind = "" };

	for (size_t i = 0; i < COUNT; i++)
		if (strcmp(facts->kind, products[i].kind) == 0)
			return &products[i];
	return &unknown;
}
