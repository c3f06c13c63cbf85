/* SPDX-License-Identifier: MIT */
/*
 * Crontabs and their hosts in the text format of Prometheus.
 *
 * Steps of use: begin with a zeroed struct; fleet_metrics_add() for each
 * crontab, once; fleet_metrics_write(); fleet_metrics_free().
 */
#ifndef FLEET_METRICS_H
#define FLEET_METRICS_H

#include "base/text/text.h"

#define FLEET_METRICS 7

struct fleet;

struct fleet_metrics {
	struct text samples[FLEET_METRICS];
};

void fleet_metrics_add(struct fleet_metrics *m, const struct fleet *fleet);
void fleet_metrics_write(const struct fleet_metrics *m, struct text *out);
/* M is as new afterwards. */
void fleet_metrics_free(struct fleet_metrics *m);

#endif
