/* SPDX-License-Identifier: MIT */
#include "redis/url/addresses.h"

#include <string.h>

#include "base/time/backoff.h"
#include "redis/url/url.h"

/* The hosts of a URL, and the servers that they name. */
static constexpr int ANSWERS_MAX = 2 * URL_HOSTS_MAX;

struct answer {
	char host[sizeof((struct url){}.host)];
	char port[sizeof((struct url){}.port)];
	struct resolve_list list;
};

static struct {
	int count;
	int64_t waited_until;	      /* see addresses_timeout_start() */
	struct addresses *looking_up; /* a list */
	struct answer answers[ANSWERS_MAX];
} process;

static struct answer *
find_answer(const struct url *server)
{
	for (int i = 0; i < process.count; i++) {
		struct answer *answer = &process.answers[i];

		if (strcmp(answer->host, server->host) == 0 &&
		    strcmp(answer->port, server->port) == 0)
			return answer;
	}
	return nullptr;
}

static void
remember(const struct url *server, const struct resolve_list *list)
{
	struct answer *answer = find_answer(server);

	if (answer == nullptr && process.count == ANSWERS_MAX)
		return;
	if (answer == nullptr)
		answer = &process.answers[process.count++];
	memcpy(answer->host, server->host, sizeof(answer->host));
	memcpy(answer->port, server->port, sizeof(answer->port));
	answer->list = *list;
}

static void
adopt(struct addresses *a, const struct resolve_list *list)
{
	a->list = *list;
	a->fresh_until = list->looked_up_at == 0
			     ? DEADLINE_NEVER
			     : list->looked_up_at + a->lifetime_ns;
}

static bool
is_looking_up(const struct addresses *a)
{
	return a->lookup.owner != 0;
}

/* Whether the list needs no lookup, if need be by another session's answer. */
static bool
is_fresh(struct addresses *a, const struct url *server, int64_t now)
{
	const struct answer *answer =
	    a->list.count == 0 ? find_answer(server) : nullptr;

	if (answer != nullptr &&
	    now < answer->list.looked_up_at + a->lifetime_ns)
		adopt(a, &answer->list);
	return a->list.count > 0 && now < a->fresh_until;
}

enum result
addresses_update(struct addresses *a, const struct url *server)
{
	int64_t now = deadline_now();

	if (now - a->lookup_began >= ADDRESSES_LOOKUP_LIMIT)
		addresses_cancel(a);

	bool begins = !is_looking_up(a);

	if (begins && is_fresh(a, server, now))
		return RESULT_OK;
	if (begins)
		a->lookup_began = now;

	/* A name that keeps failing must not prolong a timeout for ever. */
	bool is_first = a->list.count == 0 && a->error == nullptr;
	struct resolve_list list;
	const char *why;
	enum result result = resolve_url(&a->lookup, server, &list, &why);

	if (result != RESULT_PENDING) {
		addresses_cancel(a);
	} else if (begins) {
		a->next = process.looking_up;
		process.looking_up = a;
	}
	if (result == RESULT_BROKEN) {
		a->error = why;
		a->fresh_until = now + a->lifetime_ns;
		return result;
	}
	if (is_first && now - a->lookup_began >= ADDRESSES_PROMPT)
		process.waited_until = now;
	if (result == RESULT_OK)
		adopt(a, &list);
	if (result == RESULT_OK && list.looked_up_at != 0)
		remember(server, &list);
	return result;
}

int64_t
addresses_update_at(const struct addresses *a)
{
	return is_looking_up(a) ? backoff_poll_at(a->lookup_began)
				: a->fresh_until;
}

void
addresses_expire(struct addresses *a)
{
	a->fresh_until = 0;
}

void
addresses_switch(struct addresses *a, const struct url *server)
{
	const struct answer *answer = find_answer(server);

	addresses_cancel(a);
	a->list.count = 0;
	a->error = nullptr;
	if (answer != nullptr)
		adopt(a, &answer->list);
}

void
addresses_cancel(struct addresses *a)
{
	struct addresses **link = &process.looking_up;

	while (*link != nullptr && *link != a)
		link = &(*link)->next;
	if (*link != nullptr)
		*link = a->next;
	resolve_stop(&a->lookup);
}

void
addresses_cancel_all(void)
{
	while (process.looking_up != nullptr)
		addresses_cancel(process.looking_up);
}

bool
addresses_are_awaited(const struct addresses *a)
{
	return a->list.count == 0 && is_looking_up(a);
}

bool
addresses_contain(
    const struct addresses *a, const struct resolve_address *address)
{
	for (int i = 0; i < a->list.count; i++)
		if (a->list.at[i].len == address->len &&
		    memcmp(&a->list.at[i].u, &address->u, address->len) == 0)
			return true;
	return false;
}

int64_t
addresses_timeout_start(int64_t begin, int64_t allowance_ns)
{
	return process.waited_until > begin
		   ? deadline_min(process.waited_until, begin + allowance_ns)
		   : begin;
}
