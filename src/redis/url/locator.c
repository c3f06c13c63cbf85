/* SPDX-License-Identifier: MIT */
#include "redis/url/locator.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "redis/url/url.h"

void
locator_init(struct locator *locator, const struct url *url,
    const struct locator_finder *finder, int64_t lifetime_ns)
{
	locator->url = locator->server = url;
	locator->state = LOCATOR_UNKNOWN;
	locator->addresses.lifetime_ns = lifetime_ns;
	if (url->several.hosts[0] != '\0')
		locator->finder = finder;
}

void
locator_free(struct locator *locator)
{
	addresses_cancel(&locator->addresses);
	if (locator->search != nullptr)
		locator->finder->free(locator);
	free(locator->redirected);
}

static void
switch_to(struct locator *locator, const struct url *server)
{
	locator->server = server;
	locator->route = LOCATOR_DIRECT;
	addresses_switch(&locator->addresses, server);
	locator->changes++;
	locator->generation++;
}

bool
locator_needs_search(struct locator *locator)
{
	if (locator->state == LOCATOR_KNOWN)
		return false;
	if (locator->route != LOCATOR_DIRECT)
		switch_to(locator, locator->url);
	return locator->finder != nullptr;
}

void
locator_found(struct locator *locator, const struct url *server, bool same)
{
	locator->state = LOCATOR_KNOWN;
	if (!same || server != locator->server)
		switch_to(locator, server);
}

bool
locator_redirect(struct locator *locator, const char *host, const char *port,
    enum locator_route route)
{
	struct url target;

	if (*host == '\0') {
		locator_found(locator, locator->url, false);
		return true;
	}
	if (!url_elsewhere(locator->url, host, port, &target))
		return false;
	/* It is reused, since an older connection may still point to it. */
	if (locator->redirected == nullptr)
		locator->redirected = memory_zeroed(1, sizeof(target));
	*locator->redirected = target;
	locator_found(locator, locator->redirected, false);
	locator->route = route;
	locator->cluster = true;
	return true;
}

bool
locator_stop_asking(struct locator *locator)
{
	if (locator->route != LOCATOR_ASKING)
		return false;
	locator->route = LOCATOR_MOVED;
	return true;
}

void
locator_lost(struct locator *locator, unsigned generation)
{
	if (generation != locator->generation)
		return;
	locator->generation++;
	locator_doubt(locator, LOCATOR_UNKNOWN);
}

void
locator_doubt(struct locator *locator, enum locator_state state)
{
	if (state > locator->state)
		locator->state = state;
	addresses_expire(&locator->addresses);
}

void
locator_wrong_server(struct locator *locator, unsigned generation)
{
	locator->changes++; /* the same name may lead to another server now */
	locator_doubt(locator, LOCATOR_SUSPECT);
	locator_lost(locator, generation);
}

void
locator_note_contact(struct locator *locator, enum locator_contact who)
{
	if (who > locator->contact)
		locator->contact = who;
}

void
locator_note_cluster(struct locator *locator)
{
	locator->cluster = true;
}

void
locator_note_holding(struct locator *locator)
{
	locator->holding = true;
}

bool
locator_has_sentinels(const struct locator *locator)
{
	return locator->finder != nullptr &&
	       locator->url->several.service[0] != '\0';
}

int64_t
locator_witnesses(const struct locator_sentinels *sentinels)
{
	bool others_may_fail_over = 2 * sentinels->votes < sentinels->count;

	return others_may_fail_over ? sentinels->replicas : 0;
}

const char *
locator_host(const struct locator *locator, const char *host)
{
	bool is_own = *host == '\0' || strcmp(host, "?") == 0;

	return is_own ? locator->server->host : host;
}

const char *
locator_tls_hint(const struct locator *locator)
{
	return locator->contact == LOCATOR_SERVER ? "" : " (is it a TLS port?)";
}
