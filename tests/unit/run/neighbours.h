/* SPDX-License-Identifier: MIT */
/*
 * Stand-ins for the modules that the front and the keeper call.  They answer
 * from "given", and add the calls that have an effect to "calls".
 */
#ifndef RUN_NEIGHBOURS_H
#define RUN_NEIGHBOURS_H

#include <stdio.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/signal_names.h"
#include "base/os/signals.h"
#include "child.h"
#include "run/supervise/ping.h"
#include "run/supervise/renewal.h"
#include "run/workload/command.h"
#include "run/workload/platform.h"
#include "run/workload/relay.h"
#include "run/workload/script.h"
#include "run/workload/survey.h"
#include "run/workload/workload.h"

#define PINGS 90

static struct given {
	struct signals_event signal; /* it is read once */
	uint64_t early;
	int told;
	bool pings_fail;
} given;
static char calls[512];

static void __attribute__((format(printf, 1, 2)))
called(const char *format, ...)
{
	size_t len = strlen(calls);
	va_list args;

	if (len > 0)
		len += (size_t)snprintf(calls + len, sizeof(calls) - len, ", ");
	va_start(args, format);
	vsnprintf(calls + len, sizeof(calls) - len, format, args);
	va_end(args);
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
pid_t
fork(void)
{
	return NOBODY;
}
pid_t
setsid(void)
{
	return 1;
}
int
setpgid(pid_t pid, pid_t group)
{
	return 0;
}
int
command_start(struct workload *w, const struct command *c,
    struct command_state *state, const struct expiry *lease, struct failure *f)
{
	return 0;
}
bool
command_retries_fork(
    const struct command *c, const struct expiry *lease, int error)
{
	return false;
}
void
descriptors_close(int *fd)
{
	*fd = -1;
}
void
descriptors_null(int count)
{
	called("null %d", count);
}
void
descriptors_close_inherited(void)
{
	called("close");
}
void
descriptors_close_own(int except)
{
}
bool
descriptors_borrow_stderr(const char *path)
{
	return true;
}
int
ping_listen(const char *name, int *index)
{
	return PINGS;
}
bool
ping_answer(int listener)
{
	called("answer");
	return !given.pings_fail;
}
const char *
platform_warning(enum platform_form form, int fd)
{
	return NULL;
}
void
relay_close_streams(const int streams[static 2])
{
	called("streams");
}
struct renewal *
renewal_new(struct lock *lock, struct expiry *lease,
    const struct plan_policy *policy, struct renewal_report *report,
    struct failure *f)
{
	called("renewal");
	return (struct renewal *)&given;
}
int
script_told(int link)
{
	return given.told;
}
int
signals_reopen(struct signals *s, uint64_t bits)
{
	return 0;
}
int
signals_watch_children(struct signals *s)
{
	return 0;
}
int
signals_watch_stops(struct signals *s)
{
	return 0;
}
int
signals_wake_by(int *end)
{
	called("wake");
	return 0;
}
uint64_t
signals_early(void)
{
	return given.early;
}
void
signals_stop(int number)
{
	called("stop %s", signal_name(number));
}
void
signals_tell_parent(pid_t parent, int number)
{
	called("tell %s", signal_name(number));
}
bool
signals_next(struct signals *s, struct signals_event *event)
{
	*event = given.signal;
	given.signal.number = 0;
	return event->number != 0;
}
void
survey_run(struct workload *w, struct survey *s, struct expiry *lease)
{
	called(lease != NULL ? "rehearse" : "survey");
}
int
workload_signal_all(struct workload *w, int signal)
{
	called("walk %d", signal);
	return 0;
}
#pragma GCC diagnostic pop

#endif
