/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/* The job that each form makes of its call, member by member. */
#include "options/call.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "base/error/failure.h"
#include "base/error/limits.h"
#include "base/time/schedule.h"
#include "options/flock.h"
#include "options/job.h"

/* The descriptors that the tables name.  200 is closed. */
enum { FD_FILE = 20, FD_PIPE, FD_SOCKET, FD_PATH, FD_EVENT, FD_OTHER };

#define NO_FILE ", not a file or a directory"
#define NOT_OPEN " is not open: redirect it to the lock file, or give a COMMAND"
#define SHARED_PATHS "flock-paths = */shared"
#define RANGE                                                             \
	"' is not supported: netflock has no fcntl or byte-range locks; " \
	"leave this path out of flock-paths"

/* Those members of the job of "netflock a c" that are not 0 or NULL. */
static const char defaults[] =
    "name=a argv=c renewed=1 default_ttl=1 ttl=30000 kill_after=5000 io=2000 "
    "limit=1 grace_ms=300000 attempts=1 keep_history=20 summary_ms=3456000000 "
    "poll_ms=-1 signal_ms=1000 wait_ms=-1 conflict_status=75 "
    "stop_timeout=5000 shutdown_grace=3000 stop_signal=15 foreground=1";

/* The tables list what differs from this, in the same form. */
static char baseline[2000];

/* Whether the baseline has the member NAME, with VALUE unless that is NULL. */
static bool
is_in_baseline(const char *name, const char *value)
{
	char key[800];

	snprintf(key, sizeof(key), " %s=%s%s", name, value != NULL ? value : "",
	    value != NULL ? " " : "");
	return strstr(baseline, key) != NULL;
}

static void
add_member(struct text *out, const char *name, const char *value)
{
	bool is_zero = value == NULL || strcmp(value, "0") == 0;

	if (is_zero && is_in_baseline(name, NULL))
		ADD_WORD(out, "%s=0", name);
	else if (!is_zero && !is_in_baseline(name, value))
		ADD_WORD(out, "%s=%s", name, value);
}

static void
add_number(struct text *out, const char *name, int64_t number)
{
	char value[24];

	snprintf(value, sizeof(value), "%lld", (long long)number);
	add_member(out, name, value);
}

#define NUMBER(of, member) add_number(out, #member, (int64_t)(of)->member)
#define TIME(of, member) add_number(out, #member, (of)->member / DEADLINE_MS)

static void
add_lock(struct text *out, const struct lock_request *l)
{
	add_member(out, "name", l->name);
	add_member(out, "argv", l->argv != NULL ? l->argv[0] : NULL);
	for (size_t i = 0; i < l->with_count; i++)
		ADD_WORD(out, "with=%s", l->with[i]);
	add_member(out, "token", l->token);
	NUMBER(l, renewed);
	NUMBER(l, handback);
	NUMBER(l, default_ttl);
	NUMBER(l, endless);
	TIME(&l->terms, ttl);
	TIME(&l->terms, kill_after);
	TIME(&l->terms, io);
	NUMBER(l, limit);
	NUMBER(l, min_hold_ms);
	NUMBER(l, once_ms);
	add_member(
	    out, "schedule", l->schedule != NULL ? l->schedule->text.at : NULL);
	NUMBER(l, grace_ms);
	NUMBER(l, attempts);
	NUMBER(l, rerun);
	NUMBER(l, keep_history);
	NUMBER(l, summary_ms);
	NUMBER(l, sets_history);
	NUMBER(l, sets_summary);
	NUMBER(l, poll_ms);
	NUMBER(l, signal_ms);
}

static void
add_waiting(struct text *out, const struct job_waiting *w)
{
	NUMBER(w, nonblock);
	NUMBER(w, expects_busy);
	NUMBER(w, wait_ms);
	NUMBER(w, jitter_ms);
	NUMBER(w, alone);
	NUMBER(w, replace);
	NUMBER(w, if_unreachable);
	NUMBER(w, retry_ms);
	NUMBER(w, conflict_status);
	NUMBER(w, skip_succeeds);
	NUMBER(w, full_attempt);
	NUMBER(w, silent);
}

static void
add_job(struct text *out, const struct job_spec *job)
{
	add_lock(out, &job->lock);
	add_waiting(out, &job->waiting);
	TIME(&job->policy, max_runtime);
	TIME(&job->policy, stop_timeout);
	TIME(&job->policy, shutdown_grace);
	NUMBER(&job->policy, stop_signal);
	NUMBER(&job->policy, warn_only);
	NUMBER(&job->policy, wait_all);
	NUMBER(&job->policy, kill_all);
	NUMBER(&job->policy, foreground);
	assert_ptr_equal(job->program.argv, job->lock.argv);
	NUMBER(&job->program, pid);
	NUMBER(&job->program, scrub);
	NUMBER(&job->program, ready);
	NUMBER(&job->program, keep_output);
	NUMBER(&job->descriptor, unlock);
	NUMBER(&job->descriptor, named);
	NUMBER(&job->descriptor, local_first);
	NUMBER(&job->descriptor, local_only);
	NUMBER(&job->descriptor, failed);
	NUMBER(&job->descriptor, owned);
	NUMBER(&job->descriptor, close);
	NUMBER(&job->descriptor, no_fork);
	NUMBER(&job->descriptor, verbose);
	NUMBER(&job->server, replicas);
	add_number(out, "fallback", job->fallback.url != NULL);
	add_member(out, "reason", job->reason);
	add_member(out, "report", job->report);
	NUMBER(job, outlives_call);
}

static void
describe_job(struct text *out)
{
	static const struct {
		const char *form;
		struct job_spec (*make)(const struct options *);
	} makers[] = {
		{ .form = "run", .make = options_job_of_command },
		{ .form = "acquire", .make = options_job_of_script },
		{ .form = "netflock FD", .make = options_job_of_descriptor },
		{ .form = "flock", .make = options_job_of_flock },
		{ .form = "netflock --crontab",
		    .make = options_job_of_crontab },
	};

	for (size_t i = 0; i < COUNT(makers); i++) {
		if (strcmp(options_form(parsed)->name, makers[i].form) == 0) {
			const struct job_spec job = makers[i].make(parsed);

			add_job(out, &job);
		}
	}
	if (options_flock(parsed)->file != NULL &&
	    options_operands(parsed)->fd != -1)
		close(options_operands(parsed)->fd);
}

/* Check how the job of LINE differs from a plain run; it becomes the baseline.
 */
static void
compare_with(const char *line, const char *differences)
{
	const struct call calls[] = { { .line = line, .result = differences } };
	struct text all = { 0 };

	snprintf(baseline, sizeof(baseline), " %s ", defaults);
	CHECK_CALLS(calls, describe_job);
	baseline[0] = '\0';
	PARSE(.line = line);
	describe_job(&all);
	snprintf(baseline, sizeof(baseline), " %s ", text_string(&all));
	text_free(&all);
}

static const struct call run_options[] = {
	{ .line = "-n a c", .result = "nonblock=1 expects_busy=1" },
	{ .line = "-w0 a c", .result = "nonblock=1 expects_busy=1 wait_ms=0" },
	{ .line = "-w1ms a c", .result = "wait_ms=1" },
	{ .line = "-E3 a c", .result = "conflict_status=3" },
	{ .line = "-E0 a c", .result = "conflict_status=0" },
	{ .line = "--if-waiting=skip a c", .result = "alone=1" },
	{ .line = "--if-waiting=wait -xeo a c" },
	{ .line = "--replace a c", .result = "replace=1" },
	{ .line = "--if-unreachable=wait a c", .result = "if_unreachable=1" },
	{ .line = "--if-unreachable=run a c", .result = "if_unreachable=2" },
	{ .line = "--jitter=2 a c", .result = "jitter_ms=2000" },
	{ .line = "--with=x --with=y --token=t a c",
	    .result = "with=x with=y token=t" },
	{ .line = "--slots=2 a c", .result = "limit=2" },
	{ .line = "--min-hold=2 a c", .result = "min_hold_ms=2000" },
	{ .line = "--once-per=10 a c", .result = "once_ms=9000" },
	{ .line = "-t30 a c", .result = "default_ttl=0" },
	{ .line = "-t6 a c",
	    .result = "default_ttl=0 ttl=6000 kill_after=1000 io=600 "
		      "stop_timeout=1000 shutdown_grace=1000" },
	{ .line = "-k4 a c",
	    .result = "kill_after=4000 stop_timeout=4000 "
		      "shutdown_grace=4000" },
	{ .line = "--stop-timeout=1m a c", .result = "stop_timeout=60000" },
	{ .line = "--stop-timeout=0 a c", .result = "stop_timeout=0" },
	{ .line = "--io-timeout=1 a c", .result = "io=1000" },
	{ .line = "-k0 a c",
	    .result = "kill_after=0 stop_timeout=0 shutdown_grace=0" },
	{ .line = "-T2 --signal=HUP a c",
	    .result = "max_runtime=2000 stop_signal=1" },
	{ .line = "--on-lost=warn a c", .result = "warn_only=1" },
	{ .line = "--wait-all a c", .result = "wait_all=1" },
	{ .line = "--kill-all a c", .result = "kill_all=1" },
	{ .line = "--scrub-env a c", .result = "scrub=1" },
	{ .line = "--ready a c", .result = "ready=1" },
	{ .line = "--keep-output=2k a c", .result = "keep_output=2048" },
	{ .line = "--keep-history=0 a c",
	    .result = "keep_history=0 sets_history=1" },
	{ .line = "--keep-summary=2 a c",
	    .result = "summary_ms=2000 sets_summary=1" },
	{ .line = "--wait-replicas=2:1s a c", .result = "replicas=2" },
	{ .line = "--fallback=/b --report=r a c",
	    .result = "fallback=1 report=r" },
	{ .line = "--reason=redis://u:secret@h a c",
	    .result = "reason=redis://u:***@h" },
	{ .line = "--protocol=redis-py --poll=2 a c",
	    .result = "poll_ms=2000" },
	{ .line = "--protocol=redis-py -t none a c",
	    .result = "default_ttl=0 endless=1" },
	{ .line = "--protocol=python-redis-lock --signal-expire=2 a c",
	    .result = "signal_ms=2000" },
	{ .line = "--schedule=@daily --attempts=3 a c",
	    .result = "schedule=@daily attempts=3 nonblock=1 retry_ms=300000" },
	{ .line = "--schedule=@daily --min-hold=2 -E0 a c",
	    .result = "min_hold_ms=2000 schedule=@daily nonblock=1 "
		      "retry_ms=300000 conflict_status=0" },
	{ .line = "--schedule=@daily --rerun --min-hold=2 -E3 a c",
	    .result = "schedule=@daily rerun=1 nonblock=1 "
		      "conflict_status=3" },
	{ .line = "--schedule=@daily --jitter=1 --grace=2 -n a c",
	    .result = "schedule=@daily grace_ms=2000 nonblock=1 "
		      "expects_busy=1 jitter_ms=1000 retry_ms=2000" },
};

TEST(each_option_of_a_run_changes_only_its_own_members)
{
	compare_with("a c", "");
	CHECK_CALLS(run_options, describe_job);
}

static const struct call displacements[] = {
	{ .config = "nonblock = yes",
	    .line = "--replace a c",
	    .result = "replace=1" },
	{ .config = "wait = 0",
	    .line = "--replace a c",
	    .result = "replace=1" },
	{ .config = "wait = 2",
	    .line = "--replace a c",
	    .result = "wait_ms=2000 replace=1" },
	{ .config = "nonblock = yes",
	    .line = "-w2 a c",
	    .result = "wait_ms=2000" },
	{ .config = "nonblock = yes",
	    .line = "--if-unreachable=wait a c",
	    .result = "if_unreachable=1" },
	{ .config = "wait = 0",
	    .line = "--if-unreachable=wait a c",
	    .result = "if_unreachable=1" },
	{ .config = "wait = 2",
	    .line = "--if-unreachable=wait a c",
	    .result = "wait_ms=2000 if_unreachable=1" },
	{ .config = "nonblock = yes",
	    .line = "--if-unreachable=run a c",
	    .result = "nonblock=1 expects_busy=1 if_unreachable=2" },
	{ .config = "nonblock = yes",
	    .line = "--fallback=/b a c",
	    .result = "nonblock=1 expects_busy=1 fallback=1" },
	{ .config = "if-unreachable = wait",
	    .line = "-n a c",
	    .result = "nonblock=1 expects_busy=1" },
	{ .config = "if-unreachable = wait",
	    .line = "-w0 a c",
	    .result = "nonblock=1 expects_busy=1 wait_ms=0" },
	{ .config = "if-unreachable = wait",
	    .line = "--fallback=/b a c",
	    .result = "fallback=1" },
	{ .config = "if-unreachable = wait",
	    .line = "-w2 a c",
	    .result = "wait_ms=2000 if_unreachable=1" },
	{ .config = "if-unreachable = wait\njitter = 1",
	    .line = "a c",
	    .result = "jitter_ms=1000 if_unreachable=1" },
	{ .config = "if-unreachable = run",
	    .line = "-n a c",
	    .result = "nonblock=1 expects_busy=1 if_unreachable=2" },
	{ .config = "once-per = 1h",
	    .line = "--schedule=@daily a c",
	    .result = "schedule=@daily nonblock=1 retry_ms=300000" },
	{ .config = "fallback = file:/d",
	    .line = "--slots=2 a c",
	    .result = "limit=2" },
	{ .config = "wait-all = yes",
	    .line = "--kill-all a c",
	    .result = "kill_all=1" },
	{ .config = "exclusive = yes", .line = "-s a c", .result = "limit=0" },
	{ .config = "slots = 4", .line = "a c", .result = "limit=4" },
	{ .config = "slots = 4", .line = "-x a c" },
	{ .config = "shared = yes", .line = "a c", .result = "limit=0" },
	{ .config = "shared = yes",
	    .line = "--slots=3 a c",
	    .result = "limit=3" },
	{ .config = "shared = yes\nexclusive = yes", .line = "-x a c" },
	{ .config = "jitter = 1",
	    .line = "--jitter=2 a c",
	    .result = "jitter_ms=2000" },
	{ .config = "shared = no\nscrub-env = no", .line = "a c" },
};

TEST(the_command_line_displaces_what_contradicts_it_in_a_file)
{
	compare_with("a c", "");
	CHECK_CALLS(displacements, describe_job);
}

static void
describe_retries(struct text *out)
{
	const struct job_spec job = options_job_of_command(parsed);

	ADD_WORD(out, "%ds", (int)(job.waiting.retry_ms / 1000));
}

TEST(a_scheduled_call_tries_for_its_grace_unless_the_user_has_chosen)
{
#define DAILY "--schedule=@daily "
	static const struct call calls[] = {
		{ .line = "-w1h a c", .result = "0s" },
		{ .line = DAILY "a c", .result = "300s" },
		{ .line = DAILY "a c", .terminal = true, .result = "0s" },
		{ .line = DAILY "--grace=1h a c", .result = "3600s" },
		{ .line = DAILY "--grace=0 a c", .result = "0s" },
		{ .line = DAILY "--jitter=1h a c", .result = "300s" },
		{ .line = DAILY "-n a c", .result = "300s" },
		{ .line = DAILY "-w0 a c", .result = "300s" },
		{ .line = DAILY "-w20 a c", .result = "20s" },
		{ .line = DAILY "-w1h a c", .result = "300s" },
		{ .line = DAILY "--replace a c", .result = "300s" },
		{ .line = DAILY "--io-timeout=1 a c", .result = "300s" },
		{ .line = DAILY "--connect-timeout=5 a c", .result = "0s" },
		{ .line = DAILY "a c",
		    .config = "connect-timeout = 5",
		    .result = "0s" },
		{ .line = DAILY "-u redis://h?socket_connect_timeout=5 a c",
		    .result = "0s" },
		{ .line = DAILY "--if-unreachable=fail a c", .result = "0s" },
		{ .line = DAILY "--if-unreachable=run a c", .result = "0s" },
		{ .line = DAILY "a c",
		    .config = "if-unreachable = fail",
		    .result = "0s" },
		{ .line = DAILY "--fallback=redis://other a c",
		    .result = "0s" },
		{ .line = DAILY "--rerun a c", .result = "0s" },
	};

	CHECK_CALLS(calls, describe_retries);
}

TEST(a_script_outlives_the_call_only_with_a_pid)
{
	static const struct call calls[] = {
		{ .line = "acquire --pid=2147483647 a",
		    .result = "renewed=1 default_ttl=1 pid=2147483647 "
			      "outlives_call=1" },
		{ .line = "acquire --pid=1 --on-lost=warn -t30 a",
		    .result = "renewed=1 warn_only=1 pid=1 outlives_call=1" },
		{ .config = "conflict-exit-code = 0",
		    .line = "acquire -t30 a" },
		{ .config = "conflict-exit-code = 3",
		    .line = "acquire -t30 a",
		    .result = "conflict_status=3" },
		{ .config = "max-runtime = 1\nfallback = /b\nonce-per = 1h",
		    .line = "acquire -t30 a" },
	};

	compare_with("acquire -t30 a",
	    "argv=0 renewed=0 handback=1 default_ttl=0 "
	    "summary_ms=-1 foreground=0");
	CHECK_CALLS(calls, describe_job);
}

TEST(a_descriptor_is_locked_under_its_path_or_the_given_name)
{
	static const struct call calls[] = {
		{ .line = "--name=a 20", .result = "name=a named=1" },
		{ .line = "-E0 20", .result = "conflict_status=0" },
		{ .config = "conflict-exit-code = 0", .line = "20" },
		{ .config = "frob = 1",
		    .line = "NETFLOCK_URL=nonsense --unlock 20",
		    .result = "unlock=1" },
		{ .line = "--protocol=portalocker --name 'a b' --unlock 20",
		    .result = "name=a b unlock=1 named=1" },
		{ .line = "--protocol=portalocker --name 'a b' 20",
		    .usage_error =
			"'a b' cannot be a lock of --protocol portalocker: "
			"names must be ASCII, without spaces" },
		{ .line = "21",
		    .usage_error =
			"cannot lock descriptor 21: it is a pipe" NO_FILE },
		{ .line = "--name=a 22",
		    .usage_error =
			"cannot lock descriptor 22: it is a socket" NO_FILE },
		{ .line = "24",
		    .usage_error = "cannot lock descriptor 24: it is "
				   "anon_inode:[eventfd]" NO_FILE },
		{ .line = "23", .usage_error = "descriptor 23" NOT_OPEN },
		{ .line = "200", .usage_error = "descriptor 200" NOT_OPEN },
		/* A broken file must not look like a busy lock. */
		{ .config = "frob = 1",
		    .line = "20",
		    .config_error = "conf:1: unknown key 'frob'" },
		{ .config = "frob = 1",
		    .line = "-E78 20",
		    .status = 70,
		    .said = "conf:1: unknown key 'frob'" },
		{ .config = "frob = 1",
		    .line = "-E78 a c",
		    .config_error = "conf:1: unknown key 'frob'" NOT_RUN },
		{ .line = "-E64 200",
		    .usage_error = "descriptor 200" NOT_OPEN },
	};

	compare_with("20", "name=~/shared argv=0 summary_ms=-1 full_attempt=1 "
			   "foreground=0 outlives_call=1");
	CHECK_CALLS(calls, describe_job);
}

/* Open PATH, which is created, as descriptor FD. */
static int
open_as(const char *path, int flags, int fd)
{
	int opened = open(path, flags | O_CREAT, 0600);

	return dup2(opened, fd) == -1 || close(opened) == -1;
}

static const char *
name_of_other(void)
{
	PARSE(.line = "25");
	return options_operands(parsed)->name;
}

TEST(a_named_pipe_cannot_be_locked)
{
	static const struct call calls[] = {
		{ .line = "25",
		    .usage_error =
			"cannot lock descriptor 25: it is a pipe" NO_FILE },
	};

	assert_int_equal(mkfifo("fifo", 0600), 0);
	assert_int_equal(open_as("fifo", O_RDWR, FD_OTHER), 0);
	CHECK_CALLS(calls, NULL);
}

TEST(a_deleted_file_keeps_its_name)
{
	assert_int_equal(open_as("gone", O_RDONLY, FD_OTHER), 0);
	assert_int_equal(unlink("gone"), 0);
	assert_false(differs("unlinked", name_of_other(), "~/gone"));
	assert_int_equal(open_as("x (deleted)", O_RDONLY, FD_OTHER), 0);
	assert_false(differs("so named", name_of_other(), "~/x (deleted)"));
}

TEST(a_path_of_more_than_512_bytes_ends_in_its_hash)
{
	char path[PATH_MAX + 600], expected[PATH_MAX + 600];
	int len = snprintf(path, sizeof(path), "%s", scratch_path);

	while (len < 300) {
		len += snprintf(path + len, 102, "/%0100d", 0);
		assert_int_equal(mkdir(path, 0700), 0);
	}
	snprintf(path + len, 300, "/%0*d", LIMIT_NAME - len - 1, 0);
	assert_int_equal(open_as(path, O_RDONLY, FD_OTHER), 0);
	assert_string_equal(name_of_other(), path);
	snprintf(path + LIMIT_NAME, 2, "1");
	assert_int_equal(open_as(path, O_RDONLY, FD_OTHER), 0);
	snprintf(expected, sizeof(expected), "%.493s...%016llx", path,
	    (unsigned long long)text_hash(TEXT_HASH, path, LIMIT_NAME + 1));
	assert_string_equal(name_of_other(), expected);
}

TEST(a_standard_descriptor_that_the_caller_closed_is_not_open)
{
	static char program[] = "netflock", zero[] = "0";
	char *argv[] = { program, zero, NULL };
	struct options_call call = {
		.forms = forms, .form = forms, .argc = 2, .argv = argv
	};

	assert_int_equal(dup2(FD_FILE, STDIN_FILENO), STDIN_FILENO);
	call_reset_environment(NULL);
	for (call.closed_fds = 0; call.closed_fds < 8; call.closed_fds++) {
		options_free(parsed);
		assert_int_equal(options_parse(&parsed, &call),
		    call.closed_fds % 2 == 1 ? 64 : 0);
		assert_int_equal(
		    options_caller(parsed)->closed_fds, call.closed_fds);
	}
}

#define FLOCK_JOB                                               \
	"name=~/shared argv=0 summary_ms=-1 conflict_status=1 " \
	"full_attempt=1 silent=1 foreground=0 local_first=1 outlives_call=1"
#define WITH_FILE "argv=c summary_ms=3456000000"
#define NO_LEASE "ttl=0 kill_after=0 io=0"
#define NO_STOP "stop_timeout=0 shutdown_grace=0"
#define LOCAL "name=0 " NO_LEASE " " NO_STOP

TEST(the_link_takes_the_options_of_flock)
{
	static const struct call calls[] = {
		{ .line = "flock -s 20", .result = "limit=0" },
		{ .line = "flock --sh 20", .result = "limit=0" },
		{ .line = "flock -s -x 20" },
		{ .line = "flock -s -e 20" },
		{ .line = "flock -s --exclusive 20" },
		{ .line = "flock -x -s 20", .result = "limit=0" },
		{ .line = "flock -u -s 20", .result = "limit=0" },
		{ .line = "flock -u -x 20" },
		{ .line = "flock -n 20",
		    .result = "nonblock=1 expects_busy=1 wait_ms=0" },
		{ .line = "flock --nb -w5 20",
		    .result = "nonblock=1 expects_busy=1 wait_ms=0" },
		{ .line = "flock --nonblock 20",
		    .result = "nonblock=1 expects_busy=1 wait_ms=0" },
		{ .line = "flock -w0 20",
		    .result = "nonblock=1 expects_busy=1 wait_ms=0" },
		{ .line = "flock --wait 1.5 20", .result = "wait_ms=1500" },
		{ .line = "flock --timeout=0.0001 20", .result = "wait_ms=1" },
		{ .line = "flock -w 8999999999 20",
		    .result = "wait_ms=8999999999000" },
		{ .line = "flock -w 9000000000 20" },
		{ .line = "flock -E0 20", .result = "conflict_status=0" },
		{ .line = "flock --conflict-exit-code 255 20",
		    .result = "conflict_status=255" },
		{ .line = "flock -E 010 20", .result = "conflict_status=10" },
		{ .line = "flock -o 20", .result = "close=1" },
		{ .line = "flock --close 20", .result = "close=1" },
		{ .line = "flock -F 20", .result = "no_fork=1" },
		{ .line = "flock --no-fork 20", .result = "no_fork=1" },
		{ .line = "flock --verbose -- 20", .result = "verbose=1" },
		{ .line = "flock shared c",
		    .result = WITH_FILE " owned=1 outlives_call=0" },
		{ .line = "flock new c -n",
		    .result =
			"name=~/new " WITH_FILE " owned=1 outlives_call=0" },
		{ .line = "flock . c",
		    .result = "name=~ " WITH_FILE " owned=1 outlives_call=0" },
		{ .line = "flock --fd 20 c", .result = WITH_FILE },
		{ .line = "flock --fd=20 -c x",
		    .result = "argv=/bin/sh summary_ms=3456000000" },
		{ .line = "SHELL=zsh flock shared --command x",
		    .result = "argv=zsh summary_ms=3456000000 owned=1 "
			      "outlives_call=0" },
		{ .config = "nonblock = yes\nshared = yes\nconflict-exit-code "
			    "= 3\nreason = x",
		    .line = "flock 20" },
		{ .config = "signal = INT\nttl = 30",
		    .line = "flock 20",
		    .result = "default_ttl=0 stop_signal=2" },
	};

	compare_with("flock 20", FLOCK_JOB);
	CHECK_CALLS(calls, describe_job);
}

TEST(the_link_uses_no_server_for_an_unlock_or_a_local_path)
{
	static const struct call calls[] = {
		{ .line = "flock -u 20",
		    .result = LOCAL " unlock=1 local_only=1" },
		{ .config = "frob = 1",
		    .line = "flock -s --unlock 21",
		    .result = "name=0 " NO_LEASE " limit=0 " NO_STOP
			      " unlock=1 local_only=1" },
		{ .line = "flock -u no/such c",
		    .result =
			"name=0 argv=c " NO_LEASE
			" summary_ms=3456000000 " NO_STOP
			" unlock=1 local_only=1 owned=1 outlives_call=0" },
		{ .config = SHARED_PATHS, .line = "flock 20" },
		{ .config = SHARED_PATHS,
		    .line = "flock shared c",
		    .result = WITH_FILE " owned=1 outlives_call=0" },
		{ .config = SHARED_PATHS,
		    .line = "flock no/such c",
		    .result = "name=0 argv=c " NO_LEASE
			      " summary_ms=3456000000 " NO_STOP
			      " local_only=1 owned=1 outlives_call=0" },
		{ .config = "flock-paths = /other",
		    .line = "flock 20",
		    .result = LOCAL " local_only=1" },
		{ .config = "flock-paths = /other",
		    .line = "flock -u --fcntl 20",
		    .result = LOCAL " local_only=1" },
		/* After an error, the descriptor is still locked on this host.
		 */
		{ .config = "frob = 1",
		    .line = "flock 20",
		    .result = LOCAL " local_only=1 failed=78",
		    .said = "conf:1: unknown key 'frob'" },
		{ .config = "frob = 1",
		    .line = "flock -E78 20",
		    .result = "name=0 " NO_LEASE " conflict_status=78 " NO_STOP
			      " local_only=1 failed=70",
		    .said = "conf:1: unknown key 'frob'" },
		{ .config = "ttl = 1",
		    .line = "flock 20",
		    .result = "name=0 default_ttl=0 " NO_LEASE " " NO_STOP
			      " local_only=1 failed=78",
		    .said = "conf:1: --ttl 1 is too short: a lease must be "
			    "longer than 1s" },
		{ .line = "flock 21",
		    .result = "name=0 local_only=1 failed=65",
		    .said = "cannot lock descriptor 21: it is a pipe" NO_FILE },
		{ .line = "flock 200",
		    .result = "name=0 local_only=1 failed=65",
		    .said = "200: Bad file descriptor" },
		{ .config = SHARED_PATHS,
		    .line = "flock 200",
		    .result = LOCAL " local_only=1 failed=65",
		    .said = "200: Bad file descriptor" },
	};

	compare_with("flock 20", FLOCK_JOB);
	CHECK_CALLS(calls, describe_job);
}

CALLS_TEST(the_link_refuses_what_flock_refuses, NULL,
    { .line = "flock",
	.usage_error = "requires file descriptor, file or directory" },
    { .line = "flock -n",
	.usage_error = "requires file descriptor, file or directory" },
    { .line = "flock file", .usage_error = "bad file descriptor: 'file'" },
    { .line = "flock 20x", .usage_error = "bad file descriptor: '20x'" },
    { .line = "flock ''", .usage_error = "bad file descriptor: ''" },
    { .line = "flock -- -2", .usage_error = "bad file descriptor: '-2'" },
    { .line = "flock 2147483648",
	.usage_error = "bad file descriptor: '2147483648'" },
    { .line = "flock --fd x c", .usage_error = "bad file descriptor: 'x'" },
    { .line = "flock --fd 20", .usage_error = "--fd needs a COMMAND" },
    { .line = "flock -w '' 20", .usage_error = "invalid timeout value: ''" },
    { .line = "flock -w 1s 20", .usage_error = "invalid timeout value: '1s'" },
    { .line = "flock -w -1 20", .usage_error = "invalid timeout value: '-1'" },
    { .line = "flock -w nan 20",
	.usage_error = "invalid timeout value: 'nan'" },
    { .line = "flock -E 256 20",
	.usage_error = "invalid exit code: '256' (use 0 to 255)" },
    { .line = "flock -E -1 20",
	.usage_error = "invalid exit code: '-1' (use 0 to 255)" },
    { .line = "flock -w", .usage_error = "option '-w' requires a value" },
    { .line = "flock -n --ttl=1m 20",
	.usage_error = "unknown option '--ttl=1m'" },
    { .line = "flock -c x shared", .usage_error = "unknown option '-c'" },
    { .line = "flock shared -c",
	.usage_error = "option '-c' requires a value" },
    { .line = "flock shared -c x y",
	.usage_error = "option '-c' takes exactly one argument, but 'y' "
		       "follows: quote the whole shell command" },
    { .line = "flock -oF shared c",
	.usage_error = "the --no-fork and --close options are incompatible" },
    { .line = "flock --fcntl 20", .usage_error = "option '--fcntl" RANGE },
    { .line = "flock --start 1 shared c",
	.usage_error = "option '--start" RANGE },
    { .line = "flock -u --length=1 20",
	.usage_error = "option '--length=1" RANGE },
    { .line = "flock -u 200",
	.status = 65,
	.said = "200: Bad file descriptor" },
    { .line = "flock no/such c",
	.status = 66,
	.said = "cannot open lock file no/such: No such file or "
		"directory" },
    { .config = "frob = 1",
	.line = "flock shared c",
	.config_error = "conf:1: unknown key 'frob'" },
    { .config = "url = file:/d",
	.line = "flock shared c",
	.usage_error = "'flock' is not possible with --url file:" })

static void
describe_request(struct text *out)
{
	if (options_flag(parsed, OPTION_HELP))
		ADD_WORD(out, "help");
	if (options_flag(parsed, OPTION_VERSION))
		ADD_WORD(out, "version");
	if (options_flock(parsed)->wrapped)
		ADD_WORD(out, "wrapped");
}

CALLS_TEST(the_link_notices_help_version_and_its_own_wrapper, describe_request,
    { .config = "frob = 1", .line = "flock -h -V --frob", .result = "help" },
    { .line = "flock --help", .result = "help" },
    { .line = "flock -n -V -h", .result = "version" },
    { .line = "flock --version", .result = "version" },
    { .line = "NETFLOCK_WRAPPED=1 flock 20", .result = "wrapped" })

TEST(the_link_creates_its_file_for_all_users_and_lets_the_command_inherit_it)
{
	struct rlimit limit, none = { 0 };
	struct failure f;
	struct stat st;
	int fd;

	umask(0);
	fd = options_flock_open("created", &f);
	umask(077);
	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(st.st_mode, S_IFREG | 0666);
	assert_int_equal(fcntl(fd, F_GETFD), 0);
	assert_int_equal(fcntl(fd, F_GETFL) & O_ACCMODE, O_RDONLY);
	close(fd);

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none.rlim_max = limit.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	fd = options_flock_open("created", &f);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(fd, -1);
	assert_int_equal(f.status, 71);
}

/* The variable COMMENT has what follows "# netflock:". */
static struct options *
parse_comment(void)
{
	struct failure f;
	struct options *job = options_of_comment(parsed, getenv("COMMENT"), &f);

	if (job == NULL)
		message_always(NULL, "status %d: %s", f.status, f.text);
	return job;
}

static void
describe_commented_job(struct text *out)
{
	struct options *commented = parse_comment();

	if (commented != NULL) {
		const struct job_spec job = options_job_of_crontab(commented);

		add_job(out, &job);
	}
	options_free(commented);
}

TEST(a_comment_overrides_the_options_of_its_crontab)
{
	static const struct call calls[] = {
		{ .line = "COMMENT= --crontab=f -T2 --fallback=/b a",
		    .result = "max_runtime=2000 fallback=1" },
		{ .line = "COMMENT=-T1 --crontab=f -T2 a",
		    .result = "max_runtime=1000" },
		{ .line = "COMMENT=-w1 --crontab=f -n a",
		    .result = "nonblock=0 wait_ms=1000" },
		{ .config = "slots = 2\nkeep-output = 1",
		    .line = "COMMENT=-s --crontab=f a",
		    .result = "limit=0 keep_output=1" },
		{ .line = "COMMENT=--with=z --crontab=f --with=x --with=y a",
		    .result = "with=x with=y with=z" },
		{ .line = "COMMENT=--reason=redis://:pw@h --crontab=f a",
		    .result = "reason=redis://:***@h" },
		{ .line = "COMMENT=--wait-replicas=1 --crontab=f a",
		    .result = "replicas=1" },
		{ .line = "COMMENT=--if-unreachable=wait --crontab=f "
			  "--fallback=/b a",
		    .result = "if_unreachable=1" },
		{ .line = "COMMENT=-T1 --crontab=f -u "
			  "unix:///s?socket_timeout=4 a",
		    .result = "io=4000 max_runtime=1000" },
		{ .line = "COMMENT=-t18 --crontab=f -u "
			  "unix:///s?socket_timeout=4 a",
		    .result = "default_ttl=0 ttl=18000 kill_after=3000 io=3000 "
			      "stop_timeout=3000" },
		{ .line = "COMMENT=--with=a --crontab=f a",
		    .said = "status 64: --with a: this lock is named twice" },
		{ .line = "COMMENT=-t1 --crontab=f a",
		    .said = "status 64: --ttl 1 is too short: a lease must be "
			    "longer than 1s" },
		{ .line = "COMMENT=--replace --crontab=f --attempts=2 a",
		    .said =
			"status 64: --attempts and --replace exclude each "
			"other: the hosts would stop each other's attempts" },
		{ .line = "COMMENT=--slots=0 --crontab=f a",
		    .said = "status 64: --slots: out-of-range number '0' (1 to "
			    "10000)" },
		{ .line = "COMMENT=--prefix=p --crontab=f a",
		    .said = "status 64: --prefix is not possible for a single "
			    "job of a crontab" },
		{ .line = "COMMENT=--frob --crontab=f a",
		    .said = "status 64: unknown option '--frob'" },
		{ .line = "'COMMENT=x y' --crontab=f a",
		    .said = "status 64: '# netflock:' takes options and one "
			    "name, but 'y' follows 'x'" },
		{ .line = "COMMENT=\"\" --crontab=f a",
		    .said = "status 64: the name of the job is empty" },
		{ .line = "COMMENT=\"x --crontab=f a",
		    .said = "status 64: a quote is not closed" },
	};

	compare_with("--crontab=f a", "argv=0 nonblock=1 foreground=0");
	CHECK_CALLS(calls, describe_commented_job);
}

/* "[NAME] OPTIONS IN EFFECT | KEY" */
static void
describe_comment(struct text *out)
{
	struct options *job = parse_comment();
	struct text options = { 0 };

	assert_non_null(job);
	if (options_operands(job)->name_count > 0)
		text_format(out, "[%s] ", options_operands(job)->names[0]);
	options_comment_describe(&options, job);
	text_format(out, "%s | ", text_string(&options));
	options_comment_key(out, job);
	text_free(&options);
	options_free(job);
}

CALLS_TEST(a_comment_is_split_as_by_a_shell_and_listed_as_it_was_written,
    describe_comment,
    { .line = "'COMMENT= \t-T 1h\tx  -s # -n' --crontab=f a",
	.result = "[x] -s -T 1h | -T\n1h\n-s\n" },
    { .line = "COMMENT=x#y --crontab=f a", .result = "[x#y]  | " },
    { .line = "'COMMENT=--reason \"a b\"c' --crontab=f a",
	.result = "--reason 'a bc' | --reason\na bc\n" },
    { .line = "COMMENT=--reason=\"it's\"'\"' --crontab=f a",
	.result = "--reason it's\" | --reason=it's\"\n" },
    { .line = "'COMMENT=--with x x' --crontab=f --with=y -n a",
	.result = "[x] -n --with y --with x | --with\nx\n" },
    { .config = "jitter = 1",
	.line = "COMMENT=--max-runtime=1 --crontab=f -v --prefix=p a",
	.result = "--max-runtime 1 | --max-runtime=1\n" })

static int
set_up(void **state)
{
	int ends[2];

	return calls_set_up(state) || open_as("shared", O_RDONLY, FD_FILE) ||
	       open_as("shared", O_PATH, FD_PATH) || pipe(ends) == -1 ||
	       dup2(ends[0], FD_PIPE) == -1 ||
	       socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == -1 ||
	       dup2(ends[0], FD_SOCKET) == -1 ||
	       dup2(eventfd(0, 0), FD_EVENT) == -1;
}

RUN_TESTS(.before_all = set_up, .after_all = calls_tear_down)
