/* SPDX-License-Identifier: MIT */
/*
 * The terminal's keys, for a command that has left the caller's process group,
 * as timeout(1) and setsid(1) do.  Typed alone, it would lead the group that
 * the terminal signals, so its whole group gets them
 * (design.md: a command's own group).
 */
#ifndef TERMINAL_H
#define TERMINAL_H

#include <stdbool.h>
#include <sys/types.h>

struct signals_event;
struct workload;

/*
 * In the front: whether EVENT comes from the terminal or is job control, and
 * has missed COMMAND, which may be 0.
 */
bool terminal_has_missed(pid_t command, const struct signals_event *event);
/* Send the signal NUMBER to COMMAND, and to the group that it leads. */
void terminal_send(pid_t command, int number);
/* In the keeper, whose parent is FRONT: do to that group what Ctrl-Z does. */
void terminal_suspend(struct workload *w, pid_t front);

#endif
