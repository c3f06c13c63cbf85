/* SPDX-License-Identifier: MIT */
#include "forms.h"

#include <stdint.h>

#include "cmd/call/cmd.h"
#include "lock/backend.h"

#define OF_DESCRIPTOR \
	OPTIONS_OF_HOLDER, OPTION_TOKEN, OPTION_NAME, OPTION_UNLOCK
#define OF_CRONTAB                                                   \
	OPTIONS_OF_RUN, OPTION_CRONTAB, OPTION_AS_CRON, OPTION_LOOP, \
	    OPTION_DRY_RUN
#define OF_RELEASE OPTIONS_OF_CLIENT, OPTION_SIGNAL_EXPIRE
#define OF_RESET \
	OF_RELEASE, OPTION_WAIT, OPTION_REASON, OPTION_NOW, OPTION_WAITERS

/* Add no subcommand: a lock of that name would change meaning. */
const struct options_form forms[] = {
	/* Its help and its errors also cover the next three forms. */
	{ .name = "run",
	    .options = OPTIONS_LIST(
		OF_DESCRIPTOR, OF_CRONTAB, OPTION_PAUSE, OPTION_RESUME),
	    .operands = OPTIONS_COMMAND,
	    .check = options_check_command,
	    .main = cmd_run,
	    .help = { .synopsis =
			  "[run] [OPTION]... NAME [--] COMMAND [ARG]...\n"
			  "[run] [OPTION]... NAME -c 'SHELL COMMAND'\n"
			  "[run] [OPTION]... FD\n"
			  "--crontab FILE [--as-cron] [--loop] [OPTION]... "
			  "NAME\n"
			  "{--pause DUR | --resume} [OPTION]... NAME...",
		.brief = "Run COMMAND while holding the lock NAME.",
		.more =
		    "The lock is kept in Redis or Valkey.  All hosts that use "
		    "that server share it.\nWith FD, it locks the path of that "
		    "descriptor until its last copy is closed.\n"
		    "With --crontab, it runs the jobs of FILE: see "
		    "'netflock help crontab'.",
		.example =
		    "# From cron on many hosts: one runs the backup, the "
		    "others skip it.\n"
		    "# For a long job, raise --ttl: it sets the outage that "
		    "the job survives.\n"
		    "netflock --schedule @daily nightly -c 'backup --full'",
		.manual = "netflock",
		.main_options = OPTIONS_LIST(OPTION_URL, OPTION_NONBLOCK,
		    OPTION_WAIT, OPTION_CONFLICT, OPTION_SCHEDULE,
		    OPTION_ATTEMPTS, OPTION_SLOTS, OPTION_MAX_RUNTIME,
		    OPTION_TTL, OPTION_VERBOSE) } },
	{ .name = "netflock FD",
	    .chosen_by = OPTIONS_BY_NUMBER,
	    .options = OPTIONS_LIST(OF_DESCRIPTOR),
	    .operands = OPTIONS_FD,
	    .needs = LOCK_HAS_HANDBACK,
	    .check = options_check_descriptor,
	    .main = cmd_descriptor },
	{ .name = "netflock --pause",
	    .chosen_by = OPTIONS_BY_OPTION,
	    .selectors = OPTIONS_LIST(OPTION_PAUSE, OPTION_RESUME),
	    .options = OPTIONS_LIST(
		OPTIONS_OF_CLIENT, OPTION_PAUSE, OPTION_RESUME, OPTION_REASON),
	    /* The reason in a file is that of runs. */
	    .settings = OPTIONS_LIST(OPTIONS_OF_CLIENT),
	    .operands = OPTIONS_NAMES,
	    .least = 1,
	    .most = SIZE_MAX,
	    .globs = true,
	    .check = options_check_query,
	    .main = cmd_pause,
	    .help = { .synopsis = "--pause DUR [OPTION]... NAME...\n"
				  "--resume [OPTION]... NAME...",
		.brief = "Pause scheduled jobs on all hosts, or resume them.",
		.more = "NAME is a job, a crontab or a pattern.  A job that is "
			"running goes on.",
		.success = "the jobs were paused or resumed",
		.no = "a NAME matches no scheduled job and no crontab",
		.example = "netflock --pause 2h --reason 'upgrade' shop",
		.manual = "netflock",
		.main_options = OPTIONS_LIST(OPTION_PAUSE, OPTION_RESUME,
		    OPTION_REASON, OPTION_URL, OPTION_HELP) } },
	{ .name = "netflock --crontab",
	    .chosen_by = OPTIONS_BY_OPTION,
	    .selectors = OPTIONS_LIST(OPTION_CRONTAB),
	    .options = OPTIONS_LIST(OF_CRONTAB),
	    .operands = OPTIONS_NAME,
	    .least = 1,
	    .most = 1,
	    .no_command = "expected one NAME and no command: a crontab's "
			  "commands come from its lines",
	    .check = options_check_crontab,
	    .main = cmd_crontab,
	    .help = { .synopsis =
			  "--crontab FILE [--as-cron] [--loop] [OPTION]... "
			  "NAME\n"
			  "--crontab FILE [--as-cron] --rerun [OPTION]... "
			  "NAME/JOB",
		.brief = "Run each due job of the crontab FILE once across all "
			 "hosts.",
		.more = "Call it from cron every minute on each host, or add "
			"--loop.  NAME names the\ncrontab.  A comment such as "
			"'# netflock: -T 1h backup' before a line gives that\n"
			"job options and a name.",
		.success =
		    "no job has failed; --rerun has the status of its job",
		.no = "a job has failed",
		.example = "netflock --crontab /etc/shop.cron --as-cron "
			   "--dry-run shop",
		.manual = "netflock-crontab",
		.main_options = OPTIONS_LIST(OPTION_CRONTAB, OPTION_AS_CRON,
		    OPTION_LOOP, OPTION_DRY_RUN, OPTION_RERUN, OPTION_GRACE,
		    OPTION_ATTEMPTS, OPTION_KEEP_OUTPUT, OPTION_URL,
		    OPTION_VERBOSE, OPTION_HELP) } },
	{ .name = "flock",
	    .chosen_by = OPTIONS_BY_PROGRAM,
	    /* Those of flock(1), and a file must not change their meaning. */
	    .options =
		OPTIONS_LIST(OPTION_NONBLOCK, OPTION_WAIT, OPTION_CONFLICT,
		    OPTION_EXCLUSIVE, OPTION_SHARED, OPTION_UNLOCK),
	    .settings = OPTIONS_LIST(OF_RELEASE, OPTIONS_OF_LEASE,
		OPTIONS_OF_STOP, OPTION_FLOCK_PATHS),
	    .operands = OPTIONS_FD,
	    .needs = LOCK_HAS_HANDBACK,
	    .check = options_check_flock,
	    .main = cmd_flock },
	{ .name = "status",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTION_JSON,
		OPTION_WATCH, OPTION_INTERVAL, OPTION_NAMES, OPTION_ALL,
		OPTION_CHECK, OPTION_MAX_AGE, OPTION_PROMETHEUS, OPTION_MATCH),
	    .operands = OPTIONS_NAMES,
	    .most = SIZE_MAX,
	    .globs = true,
	    .check = options_check_status,
	    .main = cmd_status,
	    .help = { .synopsis = "status [OPTION]... [NAME]...",
		.brief = "Show who holds each lock, and who waits for it.",
		.more =
		    "With NAME it shows the details.  NAME may be a pattern "
		    "with *, ? or [.",
		.success =
		    "the locks were shown; with -q: all of them are held",
		.no = "a job fails --check or --max-age; with -q: a lock is "
		      "not held",
		.example = "netflock status 'prod/*'",
		.manual = "netflock-status" } },
	{ .name = "reset",
	    .options = OPTIONS_LIST(OF_RESET, OPTION_TOKEN, OPTION_RETIRE),
	    /* The wait and the reason in a file are those of runs. */
	    .settings = OPTIONS_LIST(OF_RELEASE),
	    .operands = OPTIONS_NAMES,
	    .least = 1,
	    .most = SIZE_MAX,
	    .check = options_check_reset,
	    .main = cmd_reset,
	    .help = { .synopsis = "reset [OPTION]... NAME...",
		.brief = "Take locks away from their holders.",
		.more = "The holder's command is stopped, on whatever host it "
			"runs.  The lock is free\nwhen that command has ended.",
		.success = "the locks were taken away",
		.no = "a lock was not held; with --retire: a job is unknown",
		.example = "netflock reset -w 1m --reason 'it hangs' nightly",
		.manual = "netflock-status" } },
	{ .name = "reset-all",
	    .options = OPTIONS_LIST(
		OF_RESET, OPTION_MATCH, OPTION_DRY_RUN, OPTION_FORCE),
	    .settings = OPTIONS_LIST(OF_RELEASE),
	    .operands = OPTIONS_NAMES,
	    .check = options_check_reset,
	    .main = cmd_reset_all,
	    .help = { .synopsis = "reset-all [OPTION]...",
		.brief = "Take all locks away, or those that match a pattern.",
		.more = "It asks first.  Without a terminal it needs --force.",
		.success = "the locks were taken away, or there were none",
		.no = "the confirmation was declined",
		.example = "netflock reset-all --dry-run --match 'prod/*'",
		.manual = "netflock-status" } },
	{ .name = "acquire",
	    .options = OPTIONS_LIST(
		OPTIONS_OF_HOLDER, OPTION_PID, OPTION_FENCE, OPTION_TOKEN),
	    .operands = OPTIONS_NAME,
	    .least = 1,
	    .most = 1,
	    .needs = LOCK_HAS_HANDBACK,
	    .check = options_check_acquire,
	    .main = cmd_acquire,
	    .help = { .synopsis = "acquire [OPTION]... NAME",
		.brief = "Acquire a lock for a script, and print its token.",
		.more =
		    "Give --pid or --ttl.  With --pid the lock is renewed "
		    "while that process lives,\n"
		    "and that process is stopped if the lock is lost.  With "
		    "--ttl alone it is held\n"
		    "for that long: it is not renewed, unless you run "
		    "'netflock renew'.",
		.success = "the lock is held, and its token was printed",
		.example =
		    "token=$(netflock acquire -n --pid $$ import) || exit",
		.manual = "netflock-scripts" } },
	{ .name = "renew",
	    .options =
		OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTIONS_OF_LEASE, OPTION_ADD),
	    .operands = OPTIONS_HOLDER,
	    .most = 2,
	    .check = options_check_renew,
	    .main = cmd_renew,
	    .help = { .synopsis = "renew [OPTION]... NAME TOKEN",
		.brief = "Extend the lease of a lock that a script holds.",
		.success = "the lease was extended",
		.no = "this token does not hold the lock",
		.example = "netflock renew --ttl 5m import \"$token\" || exit",
		.manual = "netflock-scripts" } },
	{ .name = "release",
	    .options = OPTIONS_LIST(OF_RELEASE),
	    .operands = OPTIONS_HOLDER,
	    .most = 2,
	    .check = options_check_query,
	    .main = cmd_release,
	    .help = { .synopsis = "release [OPTION]... NAME TOKEN",
		.brief = "Release a lock that a script holds.",
		.success = "the lock was released",
		.no = "this token did not hold the lock",
		.example = "netflock release import \"$token\"",
		.manual = "netflock-scripts" } },
	{ .name = "held",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTION_FENCE),
	    .operands = OPTIONS_HOLDER,
	    .most = 2,
	    .check = options_check_query,
	    .main = cmd_held,
	    .help = { .synopsis = "held [OPTION]... NAME TOKEN",
		.brief = "Check that a script still holds its lock.",
		.success = "this token holds the lock",
		.no = "this token does not hold the lock",
		.example = "netflock held import \"$token\" || exit",
		.manual = "netflock-scripts" } },
	{ .name = "doctor",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTIONS_OF_LEASE,
		OPTION_FALLBACK, OPTION_JSON, OPTION_SHOW_CONFIG),
	    .settings = OPTIONS_LIST(OPTIONS_OF_FILE),
	    .operands = OPTIONS_NAMES,
	    .most = 1,
	    .check = options_check_doctor,
	    .main = cmd_doctor,
	    .help = { .synopsis = "doctor [OPTION]... [NAME]",
		.brief = "Check the server and your permissions, and say what "
			 "to fix.",
		.success = "no problem was found; there may be warnings",
		.no = "a problem was found, or the server cannot be reached",
		.example = "netflock doctor --url redis://locks.example.com",
		.manual = "netflock-doctor" } },
	{ .name = "history",
	    .options = OPTIONS_LIST(OPTIONS_OF_CLIENT, OPTION_JSON,
		OPTION_FAILED, OPTION_SINCE, OPTION_OUTPUT),
	    .operands = OPTIONS_NAMES,
	    .most = 1,
	    .globs = true,
	    .needs = LOCK_HAS_MEMORY,
	    .check = options_check_history,
	    .main = cmd_history,
	    .help = { .synopsis = "history [OPTION]... [NAME]",
		.brief = "Show the last runs, and how they ended.",
		.success = "the runs were shown, or there are none",
		.example = "netflock history nightly",
		.manual = "netflock-status" } },
	{ .name = "help",
	    .options = OPTIONS_LIST(OPTIONS_OF_MESSAGES),
	    .operands = OPTIONS_NAMES,
	    .most = 1,
	    .check = options_check_help,
	    .main = cmd_help,
	    .help = { .synopsis = "help [SUBCOMMAND | " OPTIONS_HELP_ALL "]",
		.brief = "Explain a subcommand, or list all options.",
		.success = "the help was printed",
		.example = "netflock help status",
		.manual = "netflock" } },
	{ .name = NULL },
};
