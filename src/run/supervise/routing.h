/* SPDX-License-Identifier: MIT */
/*
 * Where the front of a command sends each signal that it receives
 * (design.md: each signal once).
 *
 * Steps of use: routing_begin() after the fork of the keeper; routing_route()
 * for each signal; routing_catch_up() at routing_due().
 */
#ifndef ROUTING_H
#define ROUTING_H

#include "run/supervise/forward.h"
#include "run/supervise/loop.h"

struct routing {
	struct loop *loop;
	pid_t keeper;
	uint64_t early; /* what the terminal sent before there was a keeper */
	struct forward forward;
};

void routing_begin(struct routing *r, struct loop *l, pid_t keeper);
/* WATCHING: the keeper runs the plan, so the front may be suspended. */
void routing_route(
    struct routing *r, const struct signals_event *event, bool watching);
/* Send a signal, or PAGE_*, to the keeper. */
void routing_tell_keeper(const struct routing *r, int number);
int64_t routing_due(const struct routing *r);
/* Send the signals that the keeper has not claimed in time. */
void routing_catch_up(struct routing *r);

#endif
