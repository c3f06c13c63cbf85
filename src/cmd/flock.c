/* SPDX-License-Identifier: MIT */
/*
 * The program under the name "flock".  Every form of util-linux's command line
 * is the descriptor form (descriptor.h), followed by a command if there is one
 * (run/workload/launch.h).  The texts of --verbose are those of util-linux, and
 * are buffered in the same way.
 */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/text.h"
#include "base/version.h"
#include "cmd/cmd.h"
#include "cmd/descriptor.h"
#include "cmd/print.h"
#include "run/background.h"
#include "run/descriptor/holders.h"
#include "run/job.h"
#include "run/workload/launch.h"

static const char help[] =
    "Usage: flock [OPTION]... FILE|DIRECTORY COMMAND [ARG]...\n"
    "   or: flock [OPTION]... FILE|DIRECTORY -c 'SHELL COMMAND'\n"
    "   or: flock [OPTION]... FD\n"
    "   or: flock [OPTION]... --fd FD COMMAND [ARG]...\n"
    "\n"
    "Lock a file on this host, and its path on all hosts that use the same\n"
    "Redis or Valkey server.  This is netflock with the options of flock(1).\n"
    "\n"
    "  -s, --shared                acquire a shared lock\n"
    "  -x, -e, --exclusive         acquire an exclusive lock (the default)\n"
    "  -u, --unlock                release the lock\n"
    "  -n, --nb, --nonblock        do not wait if the lock is busy\n"
    "  -w, --wait, --timeout SECS  wait at most that long\n"
    "  -E, --conflict-exit-code N  exit status if it is busy (default: 1)\n"
    "  -o, --close                 do not pass the descriptor to COMMAND\n"
    "  -F, --no-fork               replace this process with COMMAND\n"
    "  -c, --command STRING        run $SHELL -c STRING\n"
    "      --verbose               report the wait, or why it failed\n"
    "  -h, --help                  print this help\n"
    "  -V, --version               print the version\n"
    "\n"
    "The server is the first of: $NETFLOCK_URL, $REDIS_URL, url in "
    "netflock.conf,\nredis://127.0.0.1:6379.\n"
    "\n"
    "The manual: man netflock-flock\n";

static int
show(const struct options *o)
{
	struct text out = { 0 };
	int status = STATUS_OK;

	cmd_ignore_write_signals();
	if (o->show == OPTIONS_SHOW_HELP)
		text_put(&out, help);
	else
		text_format(&out, "flock from %s", version_text);
	(void)print_out(&out, &status);
	text_free(&out);
	return status;
}

static void
report_acquired(const struct options *o, int64_t took)
{
	int64_t us = took / 1000;

	printf("flock: getting lock took %" PRId64 ".%06" PRId64 " seconds\n",
	    us / 1000000, us % 1000000);
	if (o->argv != NULL)
		printf("flock: executing %s\n", o->argv[0]);
}

static bool
prepare_command(struct descriptor_call *call, struct launch *launch)
{
	struct failure f;

	if (launch_prepare(launch, &f) == 0 &&
	    holders_add_command(&call->job->work, launch->pid, &f) == 0)
		return true;
	return descriptor_abort(call, &f);
}

static int
run_command(const struct descriptor_call *call, const struct launch *launch)
{
	struct job *job = call->job;
	int wstatus = launch_run(launch);

	holders_report(&job->work, wstatus);
	close(job->fdlock.marker.fd);
	if (job->acquired != 0 && background_finish(job) == -1)
		return status_unlike(STATUS_LOST, call->o->conflict_status);
	return interrupt_status(wstatus);
}

int
cmd_flock(const struct options *o)
{
	static struct job job; /* lives as long as the process */
	struct descriptor_call call = { .o = o, .job = &job };
	struct launch launch = { .command = &job.command,
		.no_fork = o->flock.no_fork,
		.close_fd = o->flock.close ? o->fd : -1 };
	int64_t began = deadline_now();

	if (o->fd == -1)
		return show(o);
	if (!descriptor_acquire(&call)) {
		if (call.conflict && o->flock.verbose)
			message_always(NULL,
			    o->nonblock ? "failed to get lock"
					: "timeout while waiting to get lock");
		return call.status;
	}
	if ((o->argv != NULL && !prepare_command(&call, &launch)) ||
	    !descriptor_keep(&call))
		return call.status;
	if (o->flock.verbose)
		report_acquired(o, deadline_now() - began);
	return o->argv != NULL ? run_command(&call, &launch) : STATUS_OK;
}
