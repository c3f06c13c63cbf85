/* SPDX-License-Identifier: MIT */
/*
 * The terminal's keys, for the processes of a job that have left the caller's
 * process group, as timeout(1) does (design.md: a job's own groups).  Such a
 * process still cannot read the terminal.
 *
 * The front calls terminal_is_key() for each signal.  For a key it calls
 * terminal_signal_command(), and has the keeper call terminal_signal_groups().
 */
#ifndef TERMINAL_H
#define TERMINAL_H

#include <sys/types.h>

struct signals_event;
struct workload;

/* Whether EVENT comes from the terminal, or is job control. */
bool terminal_is_key(const struct signals_event *event);
/*
 * Returns whether COMMAND has left our group.  If so, and NUMBER is not job
 * control, its group gets that signal now, because the keeper may hang.
 */
bool terminal_signal_command(pid_t command, int number);
/* Send the signal NUMBER to the groups that are left.  FRONT is our parent. */
void terminal_signal_groups(struct workload *w, pid_t front, int number);

#endif
