/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/message.h"
#include "base/status.h"
#include "base/title.h"
#include "cmd/cmd.h"
#include "lock/backend.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED
#endif

#define WITHOUT_COMMAND \
	((OPTIONS_OF_RUN & ~OPTIONS_RUNNING) | OPTIONS_CHOOSING | OPTIONS_FILES)

/* These have no subcommand word; messages use theirs. */
static const struct options_command descriptor_form = { .word = "netflock FD",
	.main = cmd_descriptor, .groups = WITHOUT_COMMAND,
	.needs = LOCK_HAS_HANDBACK, .operands = OPTIONS_FD };
static const struct options_command flock_form = { .word = "flock",
	.main = cmd_flock, .groups = WITHOUT_COMMAND, .reads = OPTIONS_LINK,
	.needs = LOCK_HAS_HANDBACK, .operands = OPTIONS_FD };
static const struct options_command pause_form = { .word = "netflock --pause",
	.main = cmd_pause,
	.groups = OPTIONS_PAUSING | OPTIONS_EXPLAINING | OPTIONS_CONNECTION |
		  OPTIONS_MESSAGES,
	.operands = OPTIONS_NAMES, .least = 1, .most = SIZE_MAX, .globs = true };
static const struct options_command crontab_form = {
	.word = "netflock --crontab", .main = cmd_crontab,
	.groups = OPTIONS_OF_RUN | OPTIONS_CRONTAB,
	.operands = OPTIONS_NAME, .least = 1, .most = 1 };

/*
 * The first operand is a subcommand if it is exactly one of these words.  The
 * list is frozen for 1.x: a lock of that name must not change its meaning.
 */
static const struct options_command commands[] = {
	{ .word = "run", .main = cmd_run,
	    .synopsis = "[run] [OPTION]... NAME [--] COMMAND [ARG]...\n"
			"[run] [OPTION]... NAME -c 'SHELL COMMAND'\n"
			"[run] [OPTION]... FD\n"
			"--crontab FILE [--loop] [OPTION]... NAME\n"
			"{--pause DUR | --resume} [OPTION]... NAME...",
	    .brief = "Run COMMAND while holding the lock NAME.",
	    .more = "The lock is kept in Redis or Valkey.  All hosts that use "
		"that server share it.\nWith FD, it locks the path of that "
		"descriptor until its last copy is closed.\n"
		"With --crontab, it runs the jobs of FILE: see "
		"'man netflock-crontab'.",
	    .example = "# From cron on many hosts: one runs the backup, the "
		"others skip it.\n"
		"netflock --schedule '15 3 * * *' nightly "
		"-c 'find /srv | backup --full'",
	    .manual = "netflock",
	    .groups = OPTIONS_OF_RUN | OPTIONS_CHOOSING | OPTIONS_FILES |
		      OPTIONS_CRONTAB | OPTIONS_PAUSING,
	    .operands = OPTIONS_COMMAND, .with_fd = &descriptor_form,
	    .with_pause = &pause_form, .with_crontab = &crontab_form },
	{ .word = "status", .main = cmd_status,
	    .synopsis = "status [OPTION]... [NAME]...",
	    .brief = "Show who holds each lock, and who waits for it.",
	    .more = "With NAME it shows the details.  NAME may be a pattern "
		"with *, ? or [.",
	    .success = "the locks were shown; with -q: all of them are held",
	    .no = "a job fails --check or --max-age; with -q: a lock is not held",
	    .example = "netflock status 'prod/*'",
	    .manual = "netflock-status",
	    .groups = OPTIONS_OUTPUT | OPTIONS_LOOKING | OPTIONS_HEALTH |
		      OPTIONS_MATCHING | OPTIONS_CONNECTION | OPTIONS_MESSAGES,
	    .operands = OPTIONS_NAMES, .most = SIZE_MAX, .globs = true },
	{ .word = "reset", .main = cmd_reset,
	    .synopsis = "reset [OPTION]... NAME...",
	    .brief = "Take locks away from their holders.",
	    .more = "The holder's command is stopped, on whatever host it "
		"runs.  The lock is free\nwhen that command has ended.",
	    .success = "the locks were taken away",
	    .no = "a lock was not held; with --retire: a job is unknown",
	    .example = "netflock reset -w 1m --reason 'it hangs' nightly",
	    .manual = "netflock-status",
	    .groups = OPTIONS_PATIENCE | OPTIONS_TAKING | OPTIONS_CHOOSING |
		      OPTIONS_RETIRING | OPTIONS_FREEING | OPTIONS_CONNECTION |
		      OPTIONS_MESSAGES,
	    .operands = OPTIONS_NAMES, .least = 1, .most = SIZE_MAX },
	{ .word = "reset-all", .main = cmd_reset_all,
	    .synopsis = "reset-all [OPTION]...",
	    .brief = "Take all locks away, or those that match a pattern.",
	    .more = "It asks first.  Without a terminal it needs --force.",
	    .success = "the locks were taken away, or there were none",
	    .no = "the confirmation was declined",
	    .example = "netflock reset-all --dry-run --match 'prod/*'",
	    .manual = "netflock-status",
	    .groups = OPTIONS_PATIENCE | OPTIONS_TAKING | OPTIONS_MATCHING |
		      OPTIONS_SWEEPING | OPTIONS_FREEING |
		      OPTIONS_CONNECTION | OPTIONS_MESSAGES,
	    .operands = OPTIONS_NAMES },
	{ .word = "acquire", .main = cmd_acquire,
	    .synopsis = "acquire [OPTION]... NAME",
	    .brief = "Acquire a lock for a script, and print its token.",
	    .more = "With --pid the lock is renewed while that process lives, "
		"and that process is\n"
		"stopped if the lock is lost.  Without --pid it is not "
		"renewed: the lock is held\n"
		"until --ttl expires, unless you run 'netflock renew' or "
		"'netflock release'.",
	    .success = "the lock is held, and its token was printed",
	    .example = "token=$(netflock acquire -n --pid $$ import) || exit",
	    .manual = "netflock-scripts",
	    .groups = OPTIONS_GETTING | OPTIONS_PATIENCE | OPTIONS_LEASE |
		      OPTIONS_STOPPING | OPTIONS_KEEPING | OPTIONS_FENCING |
		      OPTIONS_CHOOSING | OPTIONS_FREEING | OPTIONS_CONNECTION |
		      OPTIONS_MESSAGES,
	    .needs = LOCK_HAS_HANDBACK,
	    .operands = OPTIONS_NAME, .least = 1, .most = 1 },
	{ .word = "renew", .main = cmd_renew,
	    .synopsis = "renew [OPTION]... NAME TOKEN",
	    .brief = "Extend the lease of a lock that a script holds.",
	    .success = "the lease was extended",
	    .no = "this token does not hold the lock",
	    .example = "netflock renew --ttl 5m import \"$token\" || exit",
	    .manual = "netflock-scripts",
	    .groups = OPTIONS_LEASE | OPTIONS_EXTENDING | OPTIONS_CONNECTION |
		      OPTIONS_MESSAGES,
	    .operands = OPTIONS_HOLDER, .most = 2 },
	{ .word = "release", .main = cmd_release,
	    .synopsis = "release [OPTION]... NAME TOKEN",
	    .brief = "Release a lock that a script holds.",
	    .success = "the lock was released",
	    .no = "this token did not hold the lock",
	    .example = "netflock release import \"$token\"",
	    .manual = "netflock-scripts",
	    .groups = OPTIONS_FREEING | OPTIONS_CONNECTION | OPTIONS_MESSAGES,
	    .operands = OPTIONS_HOLDER, .most = 2 },
	{ .word = "held", .main = cmd_held,
	    .synopsis = "held [OPTION]... NAME TOKEN",
	    .brief = "Check that a script still holds its lock.",
	    .success = "this token holds the lock",
	    .no = "this token does not hold the lock",
	    .example = "netflock held import \"$token\" || exit",
	    .manual = "netflock-scripts",
	    .groups = OPTIONS_FENCING | OPTIONS_CONNECTION | OPTIONS_MESSAGES,
	    .operands = OPTIONS_HOLDER, .most = 2 },
	{ .word = "doctor", .main = cmd_doctor,
	    .synopsis = "doctor [OPTION]... [NAME]",
	    .brief = "Check the server and your permissions, and say what to fix.",
	    .success = "no problem was found; there may be warnings",
	    .no = "a problem was found, or the server cannot be reached",
	    .example = "netflock doctor --url redis://locks.example.com",
	    .manual = "netflock-doctor",
	    .groups = OPTIONS_EXAMINING | OPTIONS_LEASE | OPTIONS_OUTPUT |
		      OPTIONS_CONNECTION | OPTIONS_MESSAGES,
	    .reads = OPTIONS_OF_RUN | OPTIONS_LINK,
	    .operands = OPTIONS_NAMES, .most = 1 },
	{ .word = "history", .main = cmd_history,
	    .synopsis = "history [OPTION]... [NAME]",
	    .brief = "Show the last runs, and how they ended.",
	    .success = "the runs were shown, or there are none",
	    .example = "netflock history nightly",
	    .manual = "netflock-status",
	    .groups = OPTIONS_OUTPUT | OPTIONS_FILTERING | OPTIONS_CONNECTION |
		      OPTIONS_MESSAGES,
	    .needs = LOCK_HAS_MEMORY,
	    .operands = OPTIONS_NAMES, .most = 1, .globs = true },
	{ .word = "help", .main = cmd_help,
	    .synopsis = "help [SUBCOMMAND | " OPTIONS_HELP_ALL "]",
	    .brief = "Explain a subcommand, or list all options.",
	    .success = "the help was printed",
	    .example = "netflock help status",
	    .manual = "netflock",
	    .groups = OPTIONS_MESSAGES,
	    .operands = OPTIONS_NAMES, .most = 1 },
	{ .word = NULL },
};

/*
 * Descriptors 0 to 2 that the caller closed would be taken by our sockets:
 * open them on /dev/null and return which, as bits, or -1.  To write to a
 * standard output that was closed is an error still.
 */
static int
open_standard(void)
{
	int closed = 0, fd;

	for (fd = 0; fd <= 2; fd++) {
		if (fcntl(fd, F_GETFD) != -1 || errno != EBADF)
			continue;
		closed |= 1 << fd;
		/* The lowest free number is FD: those below are open now. */
		if (open("/dev/null", fd == 1 ? O_RDONLY : O_RDWR) != fd)
			return -1;
	}
	return closed;
}

/* 0, or the exit status if we must not run like this. */
static int
prepare(struct options *o)
{
	int closed = open_standard();

	if (closed == -1) {
		message_always(NULL, "cannot open /dev/null for a standard "
				     "stream that is closed: %m");
		return STATUS_OS;
	}
	o->closed_fds = (unsigned)closed;
	if (getauxval(AT_SECURE) != 0) {
		message_always(NULL, "must not be installed set-uid, set-gid "
				     "or with capabilities");
		return STATUS_INTERNAL;
	}
#ifndef SANITIZED
	/* The password is in our memory: no core, no ptrace by our user. */
	prctl(PR_SET_DUMPABLE, 0);
#endif
	return STATUS_OK;
}

static void
choose_command_line(struct options *o, const char *program)
{
	const char *slash = strrchr(program, '/');

	if (strcmp(slash != NULL ? slash + 1 : program, flock_form.word) != 0)
		return;
	o->flock.called = true;
	o->command = &flock_form;
	message_program(flock_form.word);
}

int
main(int argc, char **argv)
{
	/* It goes with the process: to free it would cost time at each end. */
	static struct options o = { .commands = commands,
		.command = commands };
	int status;

	choose_command_line(&o, argc > 0 ? argv[0] : "");
	status = prepare(&o);
	if (status != STATUS_OK)
		return status;
	if (title_copy_arguments(argc, argv) == -1) {
		message_always(NULL, "out of memory");
		return STATUS_OS;
	}
	status = options_parse(&o, argc, argv);
	if (status == STATUS_OK)
		status = o.command->main(&o);
	return status;
}
