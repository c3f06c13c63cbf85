/* SPDX-License-Identifier: MIT */
/*
 * The program under the name "flock".  Every form of util-linux's command line
 * is the descriptor form (descriptor.c).  A path that is not shared is left to
 * the system's flock.
 */
#include <stdlib.h>
#include <string.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/text.h"
#include "base/version.h"
#include "cmd/cmd.h"
#include "cmd/print.h"
#include "run/system_flock.h"

static const char help[] =
    "Usage: flock [OPTION]... FILE|DIRECTORY COMMAND [ARG]...\n"
    "   or: flock [OPTION]... FILE|DIRECTORY -c 'SHELL COMMAND'\n"
    "   or: flock [OPTION]... FD\n"
    "   or: flock [OPTION]... --fd FD COMMAND [ARG]...\n"
    "\n"
    "Lock a file on this host, and its path on all hosts that use the same\n"
    "Redis or Valkey server.  This is netflock with the options of flock(1).\n"
    "Paths outside flock-paths in netflock.conf are locked on this host only.\n"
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

/* Returns only if there is no other flock, or with the status of a failure. */
static int
run_system_flock(const struct options *o)
{
	char *path = system_flock_find(o);
	int status = path != NULL ? STATUS_UNAVAILABLE : STATUS_USAGE;

	if (path != NULL)
		message_always(NULL, "failed to execute %s: %s", path,
		    strerror(system_flock_exec(o, path)));
	else if (o->flock.byte_range != NULL)
		message_always(NULL,
		    "option '%.60s' needs util-linux's flock, which is not in "
		    "PATH",
		    o->flock.byte_range);
	else
		status = STATUS_OK;
	free(path);
	return status;
}

/*
 * An unlock is not delegated: the path may have been shared when it was locked,
 * and it must not depend on the configuration.
 */
static int
lock_locally(const struct options *o)
{
	bool delegated = o->flock.failed == 0 && !o->unlock;
	int status = delegated ? run_system_flock(o) : STATUS_OK;
	static struct options opened; /* the job refers to it */
	struct failure f;

	if (status != STATUS_OK)
		return status;
	opened = *o;
	if (o->flock.file == NULL || options_flock_open(&opened, &f) == 0)
		return cmd_descriptor(&opened);
	message_always(NULL, "%s", f.text);
	return f.status;
}

int
cmd_flock(const struct options *o)
{
	if (o->flock.local)
		return lock_locally(o);
	return o->fd != -1 ? cmd_descriptor(o) : show(o);
}
