/* SPDX-License-Identifier: MIT */
/*
 * A node of a cluster that has not the keys says which one has: "MOVED 7365
 * db2:6379", for good, or "ASK ..." while the keys are on their way there.
 */
#ifndef CLUSTER_H
#define CLUSTER_H

struct failure;
struct locator;

#define CLUSTER_HOST 256

struct cluster_target {
	char host[CLUSTER_HOST]; /* see locator_host() */
	const char *port;	 /* points into the error */
	bool asking;
};

/* False if the error TEXT is no valid redirect. */
bool cluster_parse_redirect(const char *text, struct cluster_target *to);
/* Go where the error TEXT sends us.  False if it is no such one, or odd. */
bool cluster_redirect(struct locator *locator, const char *text);
/* Whether F is about keys in a slot that is being moved. */
bool cluster_slot_is_moving(const struct failure *f);
/* Whether F shows that a server that should stand alone is in a cluster. */
bool cluster_is_sender(const struct failure *f);

#endif
