/* SPDX-License-Identifier: MIT */
#include "cmd/status/fleet.h"

static bool
files_differ(const struct roster_host *a, const struct roster_host *b)
{
	return !a->legacy && !b->legacy && a->content != b->content;
}

static void
find_pair(const struct roster_host *pair[2], const struct roster *r,
    bool (*differ)(const struct roster_host *, const struct roster_host *))
{
	for (size_t i = 0; i < r->host_count; i++) {
		for (size_t k = i + 1; k < r->host_count; k++) {
			const struct roster_host *a = &r->hosts[i];
			const struct roster_host *b = &r->hosts[k];

			if (a->up && b->up && differ(a, b)) {
				pair[0] = a;
				pair[1] = b;
				return;
			}
		}
	}
}

struct fleet
fleet_of(const struct roster *roster)
{
	struct fleet fleet = { .roster = roster };

	for (size_t i = 0; i < roster->host_count; i++) {
		const struct roster_host *host = &roster->hosts[i];

		fleet.hosts_up += host->up;
		fleet.files_known += host->up && !host->legacy;
		if (host->up && host->bad_line != 0 && fleet.invalid == NULL)
			fleet.invalid = host;
	}
	find_pair(fleet.zones, roster, roster_zones_differ);
	find_pair(fleet.files, roster, files_differ);
	fleet.files_overdue =
	    fleet.files[0] != NULL && roster->differs_since > 0 &&
	    roster->now - roster->differs_since >= FLEET_DEPLOYMENT_MS;
	fleet.broken = fleet.invalid != NULL || fleet.zones[0] != NULL ||
		       fleet.files_overdue;
	return fleet;
}
