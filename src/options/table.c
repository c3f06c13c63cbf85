/* SPDX-License-Identifier: MIT */
#include "options/table.h"

#include <stdio.h>
#include <string.h>

#include "base/time/duration.h"
#include "base/error/limits.h"
#include "base/time/schedule.h"
#include "lock/backend.h"

#define YEAR (INT64_C(365) * 86400 * 1000)
#define TAKES(what, how) .value = (what), .kind = OPTIONS_KIND_##how
#define CHOICES(...) .choices = (const char *const[]){ __VA_ARGS__, NULL }

/* What is added up with others is a year at most, so that no sum overflows. */
const struct options_row options_table[OPTIONS_ROWS] = {
	[OPTION_NONBLOCK] = { OPTIONS_GETTING, "n", "nonblock",
	    "do not wait if the lock is busy",
	    .taken = "nonblock,nb,nonblocking", .family = OPTIONS_WAITING },
	[OPTION_IF_WAITING] = { OPTIONS_GETTING, NULL, "if-waiting",
	    "when others wait: wait or skip (default: %s)",
	    TAKES("HOW", ACTION), CHOICES("wait", "skip"),
	    .needs = LOCK_HAS_QUEUE },
	[OPTION_REPLACE] = { OPTIONS_GETTING, NULL, "replace",
	    "stop the holder of the lock, as reset does",
	    .needs = LOCK_HAS_OWNERS, .command_line_only = true },
	[OPTION_CONFLICT] = { OPTIONS_GETTING, "E", "conflict-exit-code",
	    "exit status if the lock is busy (default: %s)", TAKES("N", STATUS),
	    .standard = "75", CHOICES("0", "75") },
	[OPTION_EXCLUSIVE] = { OPTIONS_GETTING, "xe", "exclusive",
	    "hold the lock alone (the default)", .standard = "yes",
	    .family = OPTIONS_LIMIT },
	[OPTION_SHARED] = { OPTIONS_GETTING, "s", "shared",
	    "share the lock with others that use -s", .needs = LOCK_HAS_SHARES,
	    .family = OPTIONS_LIMIT },
	/* Each script reads all holders. */
	[OPTION_SLOTS] = { OPTIONS_GETTING, NULL, "slots",
	    "allow N holders at the same time", TAKES("N", NUMBER), .least = 1,
	    .most = 10000, .needs = LOCK_HAS_SLOTS, .family = OPTIONS_LIMIT },
	[OPTION_WITH] = { OPTIONS_GETTING, NULL, "with",
	    "acquire this lock, too: all or none", TAKES("NAME", NAME),
	    .most = LIMIT_NAME, .needs = LOCK_HAS_SEVERAL,
	    .command_line_only = true },
	[OPTION_MIN_HOLD] = { OPTIONS_GETTING, NULL, "min-hold",
	    "keep the lock at least that long", TAKES("DUR", DURATION),
	    .most = YEAR, .needs = LOCK_HAS_MEMORY,
	    .guards = true },
	[OPTION_JITTER] = { OPTIONS_GETTING, NULL, "jitter",
	    "random delay before the first attempt", TAKES("DUR", DURATION),
	    .most = DURATION_MAX_MS },

	[OPTION_POLL] = { OPTIONS_GETTING, NULL, "poll",
	    "polling interval (default: %s)",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .standard = "as its library", .needs = LOCK_HAS_POLLING },

	[OPTION_WAIT] = { OPTIONS_PATIENCE, "w", "wait,timeout",
	    "wait at most that long (default: %s)", TAKES("DUR", DURATION),
	    .most = DURATION_MAX_MS, .standard = "for ever",
	    .family = OPTIONS_WAITING },
	[OPTION_REASON] = { OPTIONS_PATIENCE, NULL, "reason",
	    "a note that waiters and status show", TAKES("TEXT", TEXT),
	    .most = 200, .needs = LOCK_HAS_OWNERS },

	[OPTION_TTL] = { OPTIONS_LEASE, "t", "ttl",
	    "the lease, renewed automatically (default: %s)",
	    TAKES("DUR", LEASE), .least = -1, .most = YEAR,
	    .standard = "30s" },
	[OPTION_WAIT_REPLICAS] = { OPTIONS_LEASE, NULL, "wait-replicas",
	    "N replicas must confirm the lock, too",
	    TAKES("N", REPLICAS), .most = 100,
	    .needs = LOCK_HAS_REPLICAS, .guards = true },

	[OPTION_SIGNAL_EXPIRE] = { OPTIONS_FREEING, NULL, "signal-expire",
	    "lifetime of the wake-up signal (default: %s)",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .standard = "1s", .needs = LOCK_HAS_SIGNAL },

	[OPTION_SHELL] = { OPTIONS_RUNNING, "c", NULL,
	    "run /bin/sh -c STRING; directly after NAME",
	    TAKES("STRING", TEXT), .taken = "command", .refusal =
	    "must directly follow NAME: netflock NAME -c 'SHELL COMMAND'" },
	[OPTION_SCHEDULE] = { OPTIONS_RUNNING, NULL, "schedule",
	    "start once for each due time of this schedule",
	    TAKES("CRON", TEXT), .most = SCHEDULE_TEXT_MAX,
	    .needs = LOCK_HAS_MEMORY, .family = OPTIONS_REPETITION,
	    .command_line_only = true },
	[OPTION_ATTEMPTS] = { OPTIONS_RUNNING, NULL, "attempts",
	    "starts per due time, until success (default: %s)",
	    TAKES("N", NUMBER), .least = 1, .most = 1000000,
	    .standard = "1" },
	[OPTION_GRACE] = { OPTIONS_RUNNING, NULL, "grace",
	    "overdue after that (default: %s plus --jitter)",
	    TAKES("DUR", DURATION), .most = YEAR,
	    .standard = "5m" },
	[OPTION_RERUN] = { OPTIONS_RUNNING, NULL, "rerun",
	    "run a scheduled job now, even if it has run",
	    .needs = LOCK_HAS_MEMORY, .command_line_only = true },
	[OPTION_ONCE_PER] = { OPTIONS_RUNNING, NULL, "once-per",
	    "skip if a run has succeeded in this period",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .needs = LOCK_HAS_MEMORY, .family = OPTIONS_REPETITION,
	    .guards = true },
	[OPTION_IF_UNREACHABLE] = { OPTIONS_RUNNING, NULL, "if-unreachable",
	    "fail, wait, run (default: %s; schedules retry)",
	    TAKES("HOW", ACTION),
	    CHOICES("fail", "wait", "run") },
	[OPTION_FALLBACK] = { OPTIONS_RUNNING, NULL, "fallback",
	    "without a server: acquire the lock there",
	    TAKES("URL", URL) },
	[OPTION_MAX_RUNTIME] = { OPTIONS_RUNNING, "T", "max-runtime",
	    "stop COMMAND after that long, status 124", TAKES("DUR", DURATION),
	    .most = DURATION_MAX_MS },
	[OPTION_WAIT_ALL] = { OPTIONS_RUNNING, NULL, "wait-all",
	    "hold the lock until COMMAND's children end, too",
	    .family = OPTIONS_LEFT_BEHIND },
	[OPTION_KILL_ALL] = { OPTIONS_RUNNING, NULL, "kill-all",
	    "kill the children that COMMAND leaves behind",
	    .family = OPTIONS_LEFT_BEHIND },
	[OPTION_SCRUB_ENV] = { OPTIONS_RUNNING, NULL, "scrub-env",
	    .help = "hide the server's URL and password from COMMAND" },
	[OPTION_READY] = { OPTIONS_RUNNING, NULL, "ready",
	    .help = "tell systemd when COMMAND has been started" },
	[OPTION_REPORT] = { OPTIONS_RUNNING, NULL, "report",
	    "write the result to FILE, as JSON", TAKES("FILE", REPORT),
	    .command_line_only = true },
	[OPTION_KEEP_HISTORY] = { OPTIONS_RUNNING, NULL, "keep-history",
	    "runs that \"history\" can show (default: %s)", TAKES("N", NUMBER),
	    .most = LIMIT_RUNS, .standard = "20",
	    CHOICES("0", "20", "100", "1000"), .needs = LOCK_HAS_MEMORY },
	[OPTION_KEEP_SUMMARY] = { OPTIONS_RUNNING, NULL, "keep-summary",
	    "keep the job in \"status --all\" (default: %s)",
	    TAKES("DUR", DURATION), .most = 10 * YEAR,
	    .standard = "40d", .needs = LOCK_HAS_MEMORY },
	[OPTION_KEEP_OUTPUT] = { OPTIONS_RUNNING, NULL, "keep-output",
	    "store the output's tail, up to 64k (default: %s)",
	    TAKES("SIZE", SIZE), .most = LIMIT_OUTPUT,
	    .standard = "0", CHOICES("0", "4k", "64k"),
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_CLOSE] = { OPTIONS_RUNNING, "o", "close",
	    .help = "does nothing: COMMAND never inherits the lock" },
	[OPTION_NO_FORK] = { OPTIONS_RUNNING, "F", "no-fork", .refusal =
	    "is not possible: netflock must keep running to renew the lock" },

	[OPTION_NAME] = { OPTIONS_FILES, NULL, "name",
	    "name of the lock, instead of the file's path", TAKES("NAME", NAME),
	    .most = LIMIT_NAME },
	[OPTION_UNLOCK] = { OPTIONS_FILES, NULL, "unlock",
	    .help = "release the lock of FD" },
	[OPTION_FLOCK_PATHS] = { OPTIONS_LINK, NULL, "flock-paths",
	    "paths that flock locks across hosts", TAKES("GLOBS", PATTERNS),
	    .standard = "*" },

	[OPTION_CRONTAB] = { OPTIONS_CRONTAB, NULL, "crontab",
	    "run the due jobs of FILE, once across all hosts",
	    TAKES("FILE", PATH), .needs = LOCK_HAS_MEMORY,
	    .family = OPTIONS_REPETITION },
	[OPTION_AS_CRON] = { OPTIONS_CRONTAB, NULL, "as-cron",
	    .help = "as under cron: jobs overlap, and output is mailed" },
	[OPTION_LOOP] = { OPTIONS_CRONTAB, NULL, "loop",
	    .help = "keep running, and do that each minute" },

	[OPTION_PAUSE] = { OPTIONS_PAUSING, NULL, "pause",
	    "skip the scheduled calls of jobs for that long",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_RESUME] = { OPTIONS_PAUSING, NULL, "resume",
	    "end the pause of jobs", .needs = LOCK_HAS_MEMORY },

	[OPTION_KILL_AFTER] = { OPTIONS_STOPPING, "k", "kill-after",
	    "between TERM and KILL (default: %s)", TAKES("DUR", DURATION),
	    .most = YEAR, .standard = "ttl/6, 5s at most" },
	[OPTION_STOP_TIMEOUT] = { OPTIONS_STOPPING, NULL, "stop-timeout",
	    "as -k, after -T or a reset; may exceed --ttl",
	    TAKES("DUR", DURATION), .most = YEAR,
	    .standard = "none" },
	[OPTION_SIGNAL] = { OPTIONS_STOPPING, NULL, "signal",
	    "first signal to stop it with (default: %s)", TAKES("SIG", SIGNAL),
	    CHOICES("TERM", "INT", "HUP", "QUIT", "USR1", "USR2",
	    "KILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGUSR1",
	    "SIGUSR2", "SIGKILL") },
	[OPTION_ON_LOST] = { OPTIONS_STOPPING, NULL, "on-lost",
	    "when the lock is lost (default: %s)", TAKES("kill|warn", ACTION),
	    CHOICES("kill", "warn") },

	[OPTION_PID] = { OPTIONS_KEEPING, NULL, "pid",
	    "renew the lock while this process lives", TAKES("PID", PROCESS),
	    .least = 1, .most = INT32_MAX,
	    .needs = LOCK_HAS_KEEPER },
	[OPTION_ADD] = { OPTIONS_EXTENDING, NULL, "add",
	    "extend the lease by that much", TAKES("DUR", DURATION),
	    .least = 1, .most = YEAR, .standard = "none" },
	[OPTION_FENCE] = { OPTIONS_FENCING, NULL, "fence",
	    "print the fence number", .needs = LOCK_HAS_FENCE },

	[OPTION_JSON] = { OPTIONS_OUTPUT, NULL, "json",
	    .help = "print JSON, for programs" },
	[OPTION_WATCH] = { OPTIONS_LOOKING, NULL, "watch",
	    .help = "refresh until Ctrl-C" },
	[OPTION_INTERVAL] = { OPTIONS_LOOKING, NULL, "interval",
	    "refresh interval of --watch (default: %s)",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .standard = "1s" },
	[OPTION_NAMES] = { OPTIONS_LOOKING, NULL, "names",
	    .help = "print the names only, one per line" },
	[OPTION_ALL] = { OPTIONS_HEALTH, NULL, "all",
	    "list free jobs too, each with its last result",
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_CHECK] = { OPTIONS_HEALTH, NULL, "check",
	    "list scheduled jobs that are overdue or failed",
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_MAX_AGE] = { OPTIONS_HEALTH, NULL, "max-age",
	    "list jobs without a success in that time",
	    TAKES("DUR", DURATION), .least = 1, .most = DURATION_MAX_MS,
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_PROMETHEUS] = { OPTIONS_HEALTH, NULL, "prometheus",
	    "print metrics in the Prometheus text format",
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_FAILED] = { OPTIONS_FILTERING, NULL, "failed",
	    .help = "only runs that did not succeed" },
	[OPTION_SINCE] = { OPTIONS_FILTERING, NULL, "since",
	    "only runs that ended in that time, or still run",
	    TAKES("DUR", DURATION), .least = 1, .most = DURATION_MAX_MS },
	[OPTION_OUTPUT] = { OPTIONS_FILTERING, NULL, "output",
	    .help = "print the output of the latest failure or run" },
	[OPTION_SHOW_CONFIG] = { OPTIONS_EXAMINING, NULL, "show-config",
	    .help = "print the settings, and where each comes from" },
	[OPTION_NOW] = { OPTIONS_TAKING, NULL, "now",
	    "free at once, while the command may still run", .drastic = true },
	[OPTION_WAITERS] = { OPTIONS_TAKING, NULL, "waiters",
	    "cancel the waiters, too", .drastic = true,
	    .needs = LOCK_HAS_QUEUE },
	[OPTION_TOKEN] = { OPTIONS_CHOOSING, NULL, "token",
	    "take it from the holder with this token only",
	    TAKES("TOKEN", TOKEN) },
	[OPTION_RETIRE] = { OPTIONS_RETIRING, NULL, "retire",
	    "forget the job's schedule, summary and history",
	    .needs = LOCK_HAS_MEMORY },
	[OPTION_MATCH] = { OPTIONS_MATCHING, NULL, "match",
	    "only locks whose name matches: * ? [a-z]", TAKES("GLOB", TEXT) },
	[OPTION_DRY_RUN] = { OPTIONS_SWEEPING, NULL, "dry-run",
	    .help = "show what would be done, and change nothing" },
	[OPTION_FORCE] = { OPTIONS_SWEEPING, NULL, "force",
	    .help = "do not ask" },

	[OPTION_CONFIG] = { OPTIONS_CONNECTION, NULL, "config",
	    "read the settings from FILE only", TAKES("FILE", PATH),
	    .command_line_only = true },
	[OPTION_URL] = { OPTIONS_CONNECTION, "u", "url",
	    "redis[s]://[user[:password]@]host[:port][/db], ...",
	    TAKES("URL", URL) },
	[OPTION_USER] = { OPTIONS_CONNECTION, NULL, "user",
	    "ACL user, instead of the URL's", TAKES("NAME", USER) },
	[OPTION_PASSWORD_FILE] = { OPTIONS_CONNECTION, NULL, "password-file",
	    "the password, if the URL has none", TAKES("FILE", PATH) },
	[OPTION_SENTINEL_PASSWORD_FILE] = { OPTIONS_CONNECTION, NULL,
	    "sentinel-password-file", "the password of the Sentinels",
	    TAKES("FILE", PATH) },
	[OPTION_CACERT] = { OPTIONS_CONNECTION, NULL, "cacert",
	    "trust the CAs in FILE, not the system's", TAKES("FILE", PATH) },
	[OPTION_CERT] = { OPTIONS_CONNECTION, NULL, "cert",
	    "client certificate, if the server wants one",
	    TAKES("FILE", PATH) },
	[OPTION_KEY] = { OPTIONS_CONNECTION, NULL, "key",
	    "its private key", TAKES("FILE", PATH) },
	[OPTION_SNI] = { OPTIONS_CONNECTION, NULL, "sni",
	    "the server's name, if not the URL's host", TAKES("NAME", HOST) },
	[OPTION_INSECURE] = { OPTIONS_CONNECTION, NULL, "insecure",
	    "do not verify the server's certificate", .value = NULL },
	[OPTION_PROTOCOL] = { OPTIONS_CONNECTION, NULL, "protocol",
	    "the kind of lock (default: %s)",
	    TAKES("NAME", PROTOCOL) },
	[OPTION_CONNECT_TIMEOUT] = { OPTIONS_CONNECTION, NULL,
	    "connect-timeout",
	    "until the server first answers (default: %s)",
	    TAKES("DUR", DURATION), .least = 1, .most = YEAR,
	    .standard = "5s" },
	[OPTION_IO_TIMEOUT] = { OPTIONS_CONNECTION, NULL, "io-timeout",
	    "for one request (default: 2s)", TAKES("DUR", DURATION), .least = 1,
	    .most = YEAR, .standard = "2s, at most ttl/10" },
	[OPTION_PREFIX] = { OPTIONS_CONNECTION, NULL, "prefix",
	    "first part of the keys (default: %s)", TAKES("WORD", PREFIX),
	    .standard = "netflock" },

	[OPTION_QUIET] = { OPTIONS_MESSAGES, "q", "quiet",
	    "print only usage errors and safety warnings",
	    .family = OPTIONS_LOUDNESS },
	[OPTION_VERBOSE] = { OPTIONS_MESSAGES, "v", "verbose",
	    "report each step", .family = OPTIONS_LOUDNESS },
	[OPTION_LOG] = { OPTIONS_MESSAGES, NULL, "log",
	    "format of messages (default: %s)", TAKES("text|json", FORM),
	    CHOICES("text", "json") },
	[OPTION_SYSLOG] = { OPTIONS_MESSAGES, NULL, "syslog",
	    .help = "messages go to the system log" },
	[OPTION_HELP] = { OPTIONS_MESSAGES, "h", "help",
	    "print this help", .command_line_only = true },
	[OPTION_VERSION] = { OPTIONS_MESSAGES, "V", "version",
	    "print the version", .command_line_only = true },
	[OPTION_DUMP] = { OPTIONS_MESSAGES, NULL, .words = "dump-options" },
};

/* Where the text of the table would not be true of a subcommand. */
static const struct {
	enum options_id id;
	const char *word, *help;
} others[] = {
	{ OPTION_CONFLICT, "acquire",
	    "exit status if busy, not 0 (default: %s)" },
	{ OPTION_CONFLICT, "run",
	    "exit status if busy or skipped (default: %s)" },
	{ OPTION_DRY_RUN, "run", "check FILE and list its jobs, without a server" },
	{ OPTION_WAIT, "run",
	    "max. wait (default: %s; --schedule: --grace)" },
	{ OPTION_WAIT, "reset", "wait until it is free, at most that long" },
	{ OPTION_WAIT, "reset-all",
	    "wait until they are free, at most that long" },
	{ OPTION_REASON, "reset", "a note for the holder and the history" },
	{ OPTION_REASON, "reset-all", "a note for holders and the history" },
	{ OPTION_TTL, "acquire",
	    "how long it is held (with --pid, default: %s)" },
	{ OPTION_TTL, "renew", "the new lease; without it, as long as before" },
	{ OPTION_FENCE, "acquire", "print the fence number, too" },
	{ OPTION_STOP_TIMEOUT, "acquire",
	    "as -k, after a reset; may exceed --ttl" },
	{ OPTION_TOKEN, "run", "the token, instead of a random one" },
	{ OPTION_TOKEN, "acquire", "the token, instead of a random one" },
	{ OPTION_QUIET, "status",
	    "print nothing; status 0: all are held, 1: not all" },
	{ OPTION_IO_TIMEOUT, "run", "for one request (default: %s)" },
	{ OPTION_IO_TIMEOUT, "acquire", "for one request (default: %s)" },
	{ OPTION_VERBOSE, "run", "report each step, and who holds the lock" },
	{ OPTION_VERBOSE, "acquire",
	    "report each step, and who holds the lock" },
	{ OPTION_FALLBACK, "doctor", "check this second server, too" },
	{ OPTION_QUIET, "doctor",
	    "print nothing; status 1: there is a problem" },
};

const char *const options_titles[OPTIONS_GROUPS] = {
	[OPTIONS_GETTING] = "Acquiring the lock",
	[OPTIONS_PATIENCE] = "Waiting",
	[OPTIONS_LEASE] = "The lease",
	[OPTIONS_FREEING] = "Releasing the lock",
	[OPTIONS_RUNNING] = "Running the command",
	[OPTIONS_FILES] = "Locking a descriptor",
	[OPTIONS_LINK] = "The flock link",
	[OPTIONS_CRONTAB] = "Running a crontab",
	[OPTIONS_PAUSING] = "Pausing scheduled jobs",
	[OPTIONS_STOPPING] = "Stopping the command",
	[OPTIONS_KEEPING] = "Keeping the lock for a script",
	[OPTIONS_EXTENDING] = "Extending the lease",
	[OPTIONS_FENCING] = "Fence number",
	[OPTIONS_OUTPUT] = "Output",
	[OPTIONS_LOOKING] = "Inspecting locks",
	[OPTIONS_HEALTH] = "Checking jobs",
	[OPTIONS_FILTERING] = "Which runs",
	[OPTIONS_EXAMINING] = "Examining",
	[OPTIONS_TAKING] = "Resetting locks",
	[OPTIONS_RETIRING] = "Retiring jobs",
	[OPTIONS_CHOOSING] = "Which holder",
	[OPTIONS_MATCHING] = "Which locks",
	[OPTIONS_SWEEPING] = "Confirmation",
	[OPTIONS_CONNECTION] = "Connection",
	[OPTIONS_MESSAGES] = "Messages",
};

bool
options_table_has(const enum options_id *list, enum options_id id)
{
	while (list != NULL && *list != id && *list != OPTIONS_ROWS)
		list++;
	return list == NULL || *list == id;
}

enum options_group
options_table_group(enum options_id id, const char *word)
{
	if (id == OPTION_DRY_RUN && strcmp(word, "run") == 0)
		return OPTIONS_CRONTAB;
	if (id == OPTION_FALLBACK && strcmp(word, "doctor") == 0)
		return OPTIONS_EXAMINING;
	return options_table[id].group;
}

char *
options_table_help(enum options_id id, const char *word, char *dst, size_t size)
{
	const char *help = options_table[id].help, *at;

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		if (others[i].id == id && strcmp(others[i].word, word) == 0)
			help = others[i].help;
	}
	at = strstr(help, "%s");
	if (at != NULL)
		snprintf(dst, size, "%.*s%s%s", (int)(at - help), help,
		    options_table_default(id), at + 2);
	else
		snprintf(dst, size, "%s", help);
	return dst;
}

const char *
options_table_choice(enum options_id id, size_t n)
{
	const char *const *choices = options_table[id].choices;

	if (id == OPTION_PROTOCOL)
		return lock_backends[n] != NULL ? lock_backends[n]->name : NULL;
	return choices != NULL ? choices[n] : NULL;
}

const char *
options_table_default(enum options_id id)
{
	const char *otherwise = options_table[id].standard;

	return otherwise != NULL ? otherwise : options_table_choice(id, 0);
}

bool
options_table_next(const char *list, struct span *word)
{
	if (word->at != nullptr)
		list = word->at + word->len + (word->at[word->len] == ',');
	if (list != nullptr)
		*word = (struct span){ list, strcspn(list, ",") };
	return word->len > 0;
}

const char *
options_table_words(enum options_id id)
{
	const struct options_row *row = &options_table[id];

	return row->taken != NULL ? row->taken : row->words;
}

/* The first option whose long name is WORD or, unless WHOLE, begins so. */
static enum options_id
find_word(struct span word, bool whole)
{
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		const char *list = options_table_words(id);

		for (struct span w = {}; options_table_next(list, &w);)
			if ((whole ? w.len == word.len : w.len >= word.len) &&
			    memcmp(w.at, word.at, word.len) == 0)
				return id;
	}
	return OPTIONS_ROWS;
}

enum options_id
options_table_word(struct span word)
{
	return find_word(word, true);
}

static enum options_id
find_letter(char letter)
{
	enum options_id id = 0;

	while (id < OPTIONS_ROWS && (options_table[id].letters == NULL ||
	    strchr(options_table[id].letters, letter) == NULL))
		id++;
	return id;
}

enum options_id
options_table_spelled(const char *text)
{
	const char *word = strncmp(text, "--", 2) == 0 ? text + 2 : text;
	enum options_id id = text[0] == '-' && strlen(text) == 2
	    ? find_letter(text[1]) : options_table_word(span_of(word));

	return id < OPTIONS_ROWS && options_table[id].help != NULL
	    ? id : OPTIONS_ROWS;
}

bool
options_table_abbreviates(const char *word)
{
	struct span name = { word, strcspn(word, "=") };

	return find_word(name, true) == OPTIONS_ROWS &&
	       find_word(name, false) != OPTIONS_ROWS;
}

const char *
options_table_name(enum options_id id)
{
	static char names[OPTIONS_ROWS][32];
	const char *words = options_table[id].words;

	if (words == NULL)
		return "-c";
	snprintf(names[id], sizeof(names[id]), "--%.*s",
	    (int)strcspn(words, ","), words);
	return names[id];
}

bool
options_table_in_file(enum options_id id)
{
	const struct options_row *row = &options_table[id];

	return row->words != NULL && row->help != NULL &&
	       row->refusal == NULL && !row->command_line_only &&
	       options_table_has(OPTIONS_LIST(OPTIONS_OF_FILE), id);
}
