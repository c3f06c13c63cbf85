/* SPDX-License-Identifier: MIT */
/* A snapshot as one line, without the members that have their defaults. */
#ifndef SNAPSHOT_TEXT_H
#define SNAPSHOT_TEXT_H

#include <stdio.h>
#include <string.h>

#include "lock/snapshot.h"

/* "holder token=web1 lease=500 limit=1 program; server s1 token=web1" */
const char *snapshot_as_text(const struct snapshot *in);

static void
put_text(FILE *out, const char *key, struct span value)
{
	if (value.len > 0)
		fprintf(out, " %s=%.*s", key, (int)value.len, value.at);
}

static void
put_number(FILE *out, const char *key, int64_t value)
{
	if (value != -1)
		fprintf(out, " %s=%" PRId64, key, value);
}

static void
put_holder(FILE *out, const struct snapshot_holder *h)
{
	const struct {
		const char *word;
		bool applies;
	} flags[] = {
		{ "granted", h->state == SNAPSHOT_GRANTED },
		{ "revoked", h->state == SNAPSHOT_REVOKED },
		{ "script", h->kind == SNAPSHOT_SCRIPT },
		{ "program", h->kind == SNAPSHOT_PROGRAM },
		{ "live", h->live },
		{ "endless", h->endless },
		{ "partial", h->partial },
		{ "data", h->data },
		{ "unproven", h->unproven },
	};

	fputs("; holder", out);
	put_text(out, "token", h->token);
	put_text(out, "id", h->id);
	put_text(out, "user", h->owner.user);
	put_text(out, "command", h->owner.command);
	put_number(out, "held", h->held_ms);
	put_number(out, "lease", h->lease_ms);
	put_number(out, "ttl", h->ttl_ms);
	put_number(out, "limit", h->limit);
	for (size_t i = 0; i < sizeof(flags) / sizeof(*flags); i++)
		if (flags[i].applies)
			fprintf(out, " %s", flags[i].word);
}

const char *
snapshot_as_text(const struct snapshot *in)
{
	static char all[2048];
	FILE *out = fmemopen(memset(all, 0, sizeof(all)), sizeof(all) - 1, "w");

	if (out == NULL)
		return "out of memory";
	if (in->bad_key.len > 0)
		fprintf(out, "; %s is a %s", in->bad_key.at, in->bad_type.at);
	for (size_t i = 0; i < in->holder_count; i++)
		put_holder(out, &in->holders[i]);
	for (size_t i = 0; i < in->waiter_count; i++) {
		fputs(in->waiters[i].live ? "; waiter" : "; dead waiter", out);
		put_text(out, "token", in->waiters[i].token);
		put_text(out, "user", in->waiters[i].owner.user);
		put_number(out, "waiting", in->waiters[i].waiting_ms);
		put_number(out, "limit", in->waiters[i].limit);
	}
	for (size_t i = 0; i < in->location_count; i++) {
		const struct snapshot_location *at = &in->locations[i];

		fprintf(out, "; %s%s",
		    at->medium == SNAPSHOT_FILE ? "file " : "", at->address.at);
		put_text(out, "token", at->token);
		if (at->medium == SNAPSHOT_SERVER)
			put_number(out, "lease", at->lease_ms);
		put_text(out, "problem", at->problem);
	}
	if (in->incomplete)
		fputs("; incomplete", out);
	fclose(out);
	return all[0] != '\0' ? all + 2 : "free";
}

#endif
