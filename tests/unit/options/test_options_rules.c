/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=options sanitized limit=60 */
/* What each form accepts and refuses, and what it says then. */
#include "options/call.h"

#include "base/time/deadline.h"
#include "base/time/zone.h"
#include "options/job.h"

#define EXCLUDE " exclude each other"
#define WITH " is not possible with "
#define AS_LOCK(word)                                                      \
	"; to run a command under the lock '" word "': netflock run " word \
	" COMMAND"
#define UNKEPT " needs --pid: without it a lost lock is not detected"
#define UNSCHEDULED                                                          \
	" needs --schedule (to run a scheduled job now, add --rerun to its " \
	"unchanged line)"
#define ATTEMPTS                                                             \
	"--attempts and --replace exclude each other: the hosts would stop " \
	"each other's attempts"
#define SHORT " is too short: a lease must be longer than 1s"
#define NO_COMMAND                                                          \
	"expected one NAME and no command: a crontab's commands come from " \
	"its lines"
#define ZONE " (use a name such as Europe/Berlin, and install tzdata)"
#define NEVER_DUE                                                         \
	" is never due: none of its months has that day, or this host's " \
	"clock is not set"
#define UNFIT                                                              \
	"'a b' cannot be a lock of --protocol portalocker: names must be " \
	"ASCII, without spaces"
#define FLOCK_U                                                       \
	"option '-u' takes a URL, such as redis://HOST; to unlock a " \
	"descriptor: netflock --unlock FD"
#define RELATIVE                                                             \
	": this NAME is a relative path, and another spelling of that path " \
	"is another lock: use the absolute path"
#define BAD_CHAIN                                                              \
	"$NETFLOCK_CHAIN: invalid list of tokens 'a;b' (netflock sets it for " \
	"its command)"
#define QUORUM "'NETFLOCK_URL=/a /b /c'"
#define SEVERAL "given several times"

CALLS_TEST(options_that_contradict_each_other_are_refused, NULL,
    { .line = "renew -t1m --add=1m a t",
	.usage_error = "--ttl and --add" EXCLUDE },
    { .line = "history --json --output a",
	.usage_error = "--json and --output" EXCLUDE },
    { .line = "history --since=1h --output a",
	.usage_error = "--since and --output" EXCLUDE },
    { .line = "history --json --since=1h --failed" },
    { .line = "history --output --failed a" },
    { .line = "status --prometheus --json",
	.usage_error = "--prometheus and --json" EXCLUDE },
    { .line = "status --prometheus --names",
	.usage_error = "--prometheus and --names" EXCLUDE },
    { .line = "status --prometheus --watch",
	.usage_error = "--prometheus and --watch" EXCLUDE },
    { .line = "status --prometheus --max-age=1h",
	.usage_error = "--prometheus and --max-age" EXCLUDE },
    { .line = "status --max-age=1h --watch",
	.usage_error = "--max-age and --watch" EXCLUDE },
    { .line = "status --check --prometheus",
	.usage_error = "--check and --prometheus" EXCLUDE },
    { .line = "status --check --max-age=1h",
	.usage_error = "--check and --max-age" EXCLUDE },
    { .line = "status --check --watch",
	.usage_error = "--check and --watch" EXCLUDE },
    { .line = "status --check --json --all" },
    { .line = "--schedule=@daily --once-per=1h a c",
	.usage_error = "--schedule and --once-per" EXCLUDE },
    { .line = "--pause=1h --resume a",
	.usage_error = "--pause and --resume" EXCLUDE },
    { .line = "--crontab=f --schedule=@daily a",
	.usage_error = "--crontab and --schedule" EXCLUDE },
    { .line = "--crontab=f --once-per=1h a",
	.usage_error = "--crontab and --once-per" EXCLUDE },
    { .line = "--crontab=f --ready a",
	.usage_error = "--crontab and --ready" EXCLUDE },
    { .line = "--crontab=f --rerun --loop a/b",
	.usage_error = "--rerun and --loop" EXCLUDE },
    { .line = "--crontab=f --rerun --dry-run a/b",
	.usage_error = "--rerun and --dry-run" EXCLUDE },
    { .line = "reset --retire --token=t a",
	.usage_error = "--retire and --token" EXCLUDE },
    { .line = "reset --retire --now a",
	.usage_error = "--retire and --now" EXCLUDE },
    { .config = "ready = yes\nonce-per = 1h", .line = "--crontab=f a" },
    { .config = "wait-all = yes\nkill-all = yes",
	.line = "a c",
	.config_error = "conf:1: --wait-all and --kill-all" EXCLUDE NOT_RUN },
    { .line = "-n -w0 a c" },
    { .line = "-n -w1ms a c",
	.usage_error = "--nonblock and --wait 1ms" EXCLUDE },
    { .line = "-n --replace a c",
	.usage_error = "--nonblock and --replace" EXCLUDE
		       ": the holder needs time to stop" },
    { .line = "-w0 --replace a c",
	.usage_error = "--wait 0 and --replace" EXCLUDE
		       ": the holder needs time to stop" },
    { .line = "-w1ms --replace --if-unreachable=wait a c" },
    { .line = "-n --if-unreachable=run a c" },
    { .config = "wait = 0\nif-unreachable = wait",
	.line = "a c",
	.config_error =
	    "conf:1: --wait 0 and --if-unreachable wait" EXCLUDE NOT_RUN },
    { .line = "--fallback=/b --if-unreachable=wait a c",
	.usage_error = "--fallback and --if-unreachable wait" EXCLUDE },
    { .line = "acquire -s --slots=2 a",
	.usage_error = "--slots 2 and --shared" EXCLUDE },
    { .config = "slots = 2\nexclusive = yes",
	.line = "doctor",
	.config_error = "conf:1: --slots 2 and --exclusive" EXCLUDE },
    { .config = "shared = yes\nexclusive = yes",
	.line = "a c",
	.config_error = "conf:1: --shared and --exclusive" EXCLUDE NOT_RUN },
    { .config = "shared = yes\nslots = 3",
	.line = "a c",
	.config_error = "conf:2: --slots 3 and --shared" EXCLUDE NOT_RUN },
    { .config = "wait = 5m\nnonblock = yes",
	.line = "a c",
	.config_error = "conf:2: --nonblock and --wait 5m" EXCLUDE NOT_RUN },
    { .line = "--crontab=f -x --slots=2 a",
	.usage_error = "--slots 2 and --exclusive" EXCLUDE },
    { .line = "-s --slots=2 0",
	.usage_error = "--slots 2 and --shared" EXCLUDE })

CALLS_TEST(a_kind_of_lock_refuses_what_it_cannot_do, NULL,
    { .line = "--protocol=redis-py --if-waiting=skip a c",
	.usage_error = "--if-waiting" WITH "--protocol redis-py" },
    { .line = "--protocol=redis-py --replace a c",
	.usage_error = "--replace" WITH "--protocol redis-py" },
    { .line = "--protocol=redis-py --reason=x a c",
	.usage_error = "--reason" WITH "--protocol redis-py" },
    { .line = "--protocol=redis-py -s a c",
	.usage_error = "--shared" WITH "--protocol redis-py" },
    { .line = "--protocol=portalocker -s --replace --reason=x "
	      "--poll=1 a c" },
    { .line = "--protocol=portalocker --slots=2 a c",
	.usage_error = "--slots" WITH "--protocol portalocker" },
    { .line = "--protocol=portalocker --with=b a c",
	.usage_error = "--with" WITH "--protocol portalocker" },
    { .line = "--protocol=portalocker --wait-replicas=1 a c",
	.usage_error = "--wait-replicas" WITH "--protocol portalocker" },
    { .line = "--protocol=redilock --min-hold=1 a c",
	.usage_error = "--min-hold" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --schedule=@daily a c",
	.usage_error = "--schedule" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --rerun a c",
	.usage_error = "--rerun" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --once-per=1h a c",
	.usage_error = "--once-per" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --keep-summary=1d a c",
	.usage_error = "--keep-summary" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --keep-output=1k a c",
	.usage_error = "--keep-output" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --crontab=f a",
	.usage_error = "--crontab" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --pause=1h a",
	.usage_error = "--pause" WITH "--protocol redilock" },
    { .line = "--protocol=redilock --resume a",
	.usage_error = "--resume" WITH "--protocol redilock" },
    { .line = "--protocol=redilock -t none a c",
	.usage_error = "--ttl none" WITH "--protocol redilock" },
    { .line = "acquire --protocol=redilock --fence a",
	.usage_error = "--fence" WITH "--protocol redilock" },
    { .line = "status --protocol=redilock --all",
	.usage_error = "--all" WITH "--protocol redilock" },
    { .line = "status --protocol=redilock --check",
	.usage_error = "--check" WITH "--protocol redilock" },
    { .line = "status --protocol=redilock --max-age=1",
	.usage_error = "--max-age" WITH "--protocol redilock" },
    { .line = "status --protocol=redilock --prometheus",
	.usage_error = "--prometheus" WITH "--protocol redilock" },
    { .line = "reset --protocol=redilock --waiters a",
	.usage_error = "--waiters" WITH "--protocol redilock" },
    { .line = "reset --protocol=redilock --retire a",
	.usage_error = "--retire" WITH "--protocol redilock" },
    { .line = "history --protocol=redilock",
	.usage_error = "'history'" WITH "--protocol redilock" },
    { .line = "--poll=1 a c",
	.usage_error = "--poll" WITH "--protocol netflock" },
    { .line = "--signal-expire=1 a c",
	.usage_error = "--signal-expire" WITH "--protocol netflock" },
    { .line = "--protocol=python-redis-lock --signal-expire=1 -t "
	      "none a c" },
    { .config = "protocol = redilock",
	.line = "-s a c",
	.usage_error = "conf:1: --shared" WITH "--protocol redilock" },
    { .config = "protocol = redilock",
	.line = "--prefix=p a c",
	.usage_error = "conf:1: --prefix" WITH "--protocol redilock" },
    { .config = "protocol = redilock\nprefix = p", .line = "a c" })

CALLS_TEST(a_directory_and_a_quorum_have_their_own_kind_of_lock, NULL,
    { .line = "-u file:/d -s a c" },
    { .line = "-u file:/d --prefix=p a c",
	.usage_error = "--prefix" WITH "--url file:" },
    { .line = "-u file:/d --protocol=netflock a c",
	.usage_error = "--protocol" WITH "--url file:" },
    { .line = "-u file:/d --slots=2 a c",
	.usage_error = "--slots" WITH "--url file:" },
    { .line = "-u file:/d -t none a c",
	.usage_error = "--ttl none" WITH "--url file:" },
    { .line = "-u file:/d 0",
	.usage_error = "'netflock FD'" WITH "--url file:" },
    { .line = "acquire -u file:/d a",
	.usage_error = "'acquire'" WITH "--url file:" },
    { .config = "protocol = redis-py\nslots = 2", .line = "-u file:/d a c" },
    { .config = "url = file:/d\nprotocol = redis-py",
	.line = "a c",
	.config_error = "conf:2: --protocol" WITH "--url file:" NOT_RUN },
    { .config = "url = file:/d\nslots = 2",
	.line = "a c",
	.config_error = "conf:2: --slots" WITH "--url file:" NOT_RUN },
    { .line = QUORUM " --prefix=p a c",
	.usage_error = "--prefix" WITH "--url " SEVERAL },
    { .line = QUORUM " --protocol=redis-py a c",
	.usage_error = "--protocol" WITH "--url " SEVERAL },
    { .line = QUORUM " acquire --pid=2 a",
	.usage_error = "--pid" WITH "--url " SEVERAL },
    { .config = "prefix = p\nprotocol = redilock", .line = QUORUM " a c" },
    { .config = "url = /a /b /c\nprefix = p",
	.line = "a c",
	.config_error = "conf:2: --prefix" WITH "--url " SEVERAL NOT_RUN })

CALLS_TEST(a_fallback_must_offer_all_that_the_run_needs_except_its_records,
    NULL,
    { .line = "--fallback=file:/d --keep-history=1 "
	      "--keep-summary=1d --keep-output=1k a c" },
    { .line = "--fallback=file:/d --once-per=1h a c",
	.usage_error = "--once-per" WITH "--fallback file:" },
    { .line = "--fallback=file:/d --crontab=f a",
	.usage_error = "--crontab" WITH "--fallback file:" },
    { .line = "--fallback=/b --once-per=1h a c" },
    { .config = "fallback = file:/d", .line = "--once-per=1h a c" })

#define NO_ROOM                                                             \
	"too little time in --ttl 10s for --kill-after 0 --io-timeout 9s: " \
	"the "                                                              \
	"smallest --ttl that works is 12374ms"

CALLS_TEST(the_lease_must_leave_time_for_replicas_and_requests, NULL,
    { .line = "--wait-replicas=1:1s a c" },
    { .line = "--wait-replicas=1:1001ms a c",
	.usage_error = "--wait-replicas 1:1001ms is too long: one request "
		       "may take 2s in total (--io-timeout), and replicas "
		       "get half of that" },
    { .line = "--wait-replicas=1:2s --io-timeout=4s a c" },
    { .config = "io-timeout = 1s\nwait-replicas = 1:1s",
	.line = "a c",
	.config_error = "conf:2: --wait-replicas 1:1s is too long: one "
			"request may take 1s in total (--io-timeout), and "
			"replicas get half of that" NOT_RUN },
    { .line = "acquire -t1s a", .usage_error = "--ttl 1s" SHORT },
    { .line = "renew -t1s a t", .usage_error = "--ttl 1s" SHORT },
    { .line = "renew -t0 a t", .usage_error = "--ttl 0" SHORT },
    { .line = "renew -t1001ms a t" },
    { .line = "doctor -t1s", .usage_error = "--ttl 1s" SHORT },
    { .line = "--crontab=f -t1s a", .usage_error = "--ttl 1s" SHORT },
    /* The renewal after 3 s, the request, and margins of 3 % and 2
       ms. */
    { .line = "-k0 -t10s --io-timeout=9s a c", .usage_error = NO_ROOM },
    { .config = "kill-after = 0\nttl = 10s\nio-timeout = 9s",
	.line = "doctor --show-config",
	.config_error = "conf:2: " NO_ROOM },
    { .config = "kill-after = 0\nio-timeout = 9s",
	.line = "-t10s a c",
	.usage_error = "conf:1: " NO_ROOM },
    { .config = "ttl = 10s\nio-timeout = 9s", .line = "-t1m a c" },
    { .line = "-k0 -t1999ms --io-timeout=1211ms a c",
	.usage_error = "too little time in --ttl 1999ms for --kill-after "
		       "0 --io-timeout 1211ms: the smallest --ttl that "
		       "works is 2s" })

#define NO_DURATION                                                            \
	"'acquire' needs to know how long to hold the lock: add --pid $$ for " \
	"as long as the script runs, or --ttl DUR for a fixed time"

CALLS_TEST(a_script_is_refused_what_would_leave_it_unprotected, NULL,
    { .line = "acquire -k1 a", .usage_error = "--kill-after" UNKEPT },
    { .line = "acquire --stop-timeout=1 a",
	.usage_error = "--stop-timeout" UNKEPT },
    { .line = "acquire --signal=INT a", .usage_error = "--signal" UNKEPT },
    { .line = "acquire --on-lost=warn a", .usage_error = "--on-lost" UNKEPT },
    { .config = "signal = INT\nconflict-exit-code = 0",
	.line = "acquire -t30 a" },
    { .line = "acquire -E0 a",
	.usage_error = "--conflict-exit-code 0 would tell the script that "
		       "it has the lock when it has not" },
    { .line = "acquire -t30 -E1 a" },
    { .line = "acquire --protocol=portalocker a",
	.usage_error = "acquire needs --pid with --protocol portalocker: "
		       "such a lock lasts only while a process holds it" },
    { .line = "acquire --protocol=portalocker --pid=2147483647 -k1 "
	      "a" },
    { .line = "acquire -t30 --protocol=redis-py a" },
    { .line = "acquire a", .usage_error = NO_DURATION },
    { .line = "NETFLOCK_URL= acquire -q --min-hold=1h a",
	.usage_error = NO_DURATION },
    { .config = "ttl = 1h", .line = "acquire a", .usage_error = NO_DURATION },
    { .config = "ttl = none\nprotocol = redis-py",
	.line = "acquire --protocol=netflock a",
	.usage_error = NO_DURATION },
    { .config = "ttl = none", .line = "acquire --protocol=redis-py a" },
    { .line = "acquire --ttl=none --protocol=redis-py a" },
    { .line = "acquire --pid=1 a",
	.usage_error = "--pid 1 cannot be stopped when the lock is lost: add "
		       "--on-lost warn, or start the container with --init" })

TEST(netflock_cannot_be_the_script_that_it_watches)
{
	char line[60], said[100];
	const struct call calls[] = { { .line = line, .usage_error = said } };

	snprintf(line, sizeof(line), "acquire --pid=%d a", (int)getpid());
	snprintf(said, sizeof(said),
	    "--pid %d is netflock itself: give the script's process ID",
	    (int)getpid());
	CHECK_CALLS(calls, NULL);
}

CALLS_TEST(status_history_and_reset_refuse_what_has_no_meaning, NULL,
    { .line = "status -q a" }, { .line = "status -q --check" },
    { .line = "status -q --max-age=1h --match=a*" },
    { .config = "quiet = yes", .line = "status --watch" },
    { .line = "status -q --match=a* a",
	.usage_error = "--quiet needs exact names, and cannot be used "
		       "with --match" },
    { .line = "status -q --match=a*",
	.usage_error = "--quiet reports by its exit status whether locks "
		       "are held: it needs a NAME" },
    { .line = "status -q --watch a",
	.usage_error = "--quiet and --watch" EXCLUDE },
    { .line = "status -q --all a", .usage_error = "--quiet and --all" EXCLUDE },
    { .line = "status -q --prometheus a",
	.usage_error = "--quiet and --prometheus" EXCLUDE },
    { .line = "status --interval=2",
	.usage_error = "--interval 2 needs --watch" },
    { .line = "status --interval=2 --watch" },
    { .line = "status --max-age=1h a --max-age=2h b",
	.usage_error = "--max-age applies to all names: use one call for "
		       "each age" },
    { .line = "status --max-age=1h --max-age=2h --max-age=2h",
	.usage_error = "--max-age applies to all names: use one call for "
		       "each age" },
    { .line = "status --max-age=1h a --max-age=60m b" },
    { .line = "history --output", .usage_error = "--output needs a NAME" },
    { .line = "reset --now -w1ms a",
	.usage_error = "--now and --wait 1ms" EXCLUDE
		       ": --now frees the lock without waiting" },
    { .line = "reset-all --now -w0" },
    { .config = "wait = 1m", .line = "reset --now a" },
    { .config = "wait = 1m", .line = "reset-all --now" },
    { .line = "reset --protocol=redis-py -w1 a",
	.usage_error = "--wait 1" WITH
		       "--protocol redis-py: a reset frees such a lock at "
		       "once, while its holder may still be running" },
    { .line = QUORUM " reset-all -w1",
	.usage_error = "--wait 1" WITH "--url " SEVERAL
		       ": a reset frees such a lock at once, while its "
		       "holder may still be running" },
    { .line = "reset --protocol=redis-py -w0 a" },
    { .line = "reset --protocol=portalocker -w1 a" })

CALLS_TEST(the_options_of_a_schedule_or_a_crontab_need_one, NULL,
    { .line = "--loop a c", .usage_error = "--loop needs --crontab FILE" },
    { .line = "--dry-run a c",
	.usage_error = "--dry-run needs --crontab FILE" },
    { .line = "--as-cron a c",
	.usage_error = "--as-cron needs --crontab FILE" },
    { .line = "--rerun a c", .usage_error = "--rerun" UNSCHEDULED },
    { .line = "--rerun a", .usage_error = "--rerun" UNSCHEDULED },
    { .line = "--rerun a/b c", .usage_error = "--rerun" UNSCHEDULED },
    { .line = "--attempts=2 a/b", .usage_error = "--attempts" UNSCHEDULED },
    { .line = "--grace=1m a c", .usage_error = "--grace" UNSCHEDULED },
    { .line = "--rerun a/b",
	.usage_error = "--rerun needs the options of the crontab's pass, as "
		       "in: netflock --crontab FILE --as-cron --rerun a/b" },
    { .config = "attempts = 2\ngrace = 1m", .line = "--replace a c" },
    { .line = "--schedule=@daily --replace --attempts=1 a c" },
    { .line = "--schedule=@daily --replace --attempts=2 a c",
	.usage_error = ATTEMPTS },
    { .config = "attempts = 2",
	.line = "--crontab=f --replace a",
	.usage_error = "conf:1: " ATTEMPTS },
    { .line = "--crontab=f --crontab=g a",
	.usage_error = "--crontab takes one FILE: use one call for each" },
    { .line = "--crontab=f --report=r a",
	.usage_error = "--report describes one run: give it in the "
		       "comment '# netflock:' of a job" },
    { .line = "--crontab=f --report=r --rerun a/b" },
    { .line = "--schedule=@daily --schedule=@hourly a c" },
    { .line = "--schedule '0 0 31 4 *' --schedule=@daily a c",
	.usage_error = "--schedule: '0 0 31 4 *'" NEVER_DUE },
    { .line = "--schedule '0 0 30 2 *' a c",
	.usage_error = "--schedule: '0 0 30 2 *'" NEVER_DUE },
    { .line = "--schedule '@daily;0 0 30 2 *' a c",
	.usage_error = "--schedule: '0 0 30 2 *'" NEVER_DUE })

static void
describe_zone(struct text *out)
{
	text_put(out, options_zone(parsed)->name);
}

TEST(the_time_zone_is_the_first_word_of_the_schedule_or_else_tz)
{
	static const struct call calls[] = {
		{ .line = "TZ=AAA3 --schedule=@daily a c", .result = "AAA3" },
		{ .line = "TZ= --schedule=@daily a c", .result = "UTC" },
		{ .line = "TZ=AAA3 --schedule 'CRON_TZ=BBB4 @daily' a c",
		    .result = "BBB4" },
		{ .line = "TZ=No/Such --schedule 'TZ=BBB4 @daily' a c",
		    .result = "BBB4" },
		{ .line = "TZ=AAA3 --crontab=f a", .result = "AAA3" },
		{ .line = "TZ=No/Such a c" },
		{ .line = "TZ=No/Such --schedule=@daily a c",
		    .usage_error =
			"--schedule: unknown time zone 'No/Such' in $TZ" ZONE },
		{ .line = "TZ=No/Such --crontab=f a",
		    .usage_error = "unknown time zone 'No/Such' in $TZ" ZONE },
		{ .line = "--schedule 'TZ=No/Such @daily' a c",
		    .usage_error =
			"--schedule: unknown time zone 'No/Such'" ZONE },
		{ .line = "TZDIR=~ --schedule 'TZ=Mine @daily' a c",
		    .result = "Mine" },
		{ .line = "--schedule 'CRON_TZ= @daily' a c",
		    .usage_error = "--schedule: the time zone is empty" },
		{ .line = "--schedule '@daily; TZ=BBB4 @hourly' a c",
		    .usage_error =
			"--schedule: give the time zone once, as the first "
			"word: it applies to all schedules of the job" },
	};

	write_file("Mine", "TZif\nUTC0\n");
	CHECK_CALLS(calls, describe_zone);
}

TEST(a_call_is_for_the_latest_due_time_with_two_seconds_of_tolerance)
{
	const int64_t minute = 60000;
	int64_t before = deadline_wall_us() / 1000 + 2000, after;

	PARSE(.line = "--schedule '* * * * *' a c");
	after = deadline_wall_us() / 1000 + 2000;
	assert_int_in_range(options_job_of_command(parsed).lock.due_ms,
	    before - before % minute, after - after % minute);
}

static void
describe_operands(struct text *out)
{
	const struct options_operands *operands = options_operands(parsed);

	if (operands->name != NULL)
		ADD_WORD(out, "name=%s", operands->name);
	for (size_t i = 0; i < operands->name_count; i++)
		ADD_WORD(out, "[%s]", operands->names[i]);
	if (operands->token != NULL)
		ADD_WORD(out, "token=%s", operands->token);
	for (char **word = operands->argv; word != NULL && *word != NULL;
	    word++)
		ADD_WORD(out, "<%s>", *word);
	if (operands->separated)
		ADD_WORD(out, "separated");
}

CALLS_TEST(each_form_takes_its_own_operands, describe_operands,
    { .line = "--token=t a - x", .result = "name=a token=t <-> <x>" },
    { .line = "a -- c", .result = "name=a <c> separated" },
    { .line = "all c", .result = "name=all <c>" },
    { .line = "SHELL=/bin/zsh a -c x",
	.result = "name=a </bin/sh> <-c> <x> separated" },
    { .line = "2147483648",
	.usage_error = "no COMMAND to run under the lock '2147483648': "
		       "netflock NAME COMMAND" },
    { .line = "status a - b", .result = "[a] [-] [b]" },
    { .line = "status -- a -q", .result = "[a] [-q]" },
    { .line = "status a --", .result = "[a]" },
    { .line = "--resume a b -q c", .result = "[a] [b] [c]" },
    { .line = "reset a b --token=t", .result = "[a] [b] token=t" },
    { .line = "history a", .result = "[a]" },
    { .line = "doctor a", .result = "[a]" },
    { .line = "acquire a -n -t30", .result = "name=a [a]" },
    { .line = "--crontab=f a --loop", .result = "name=a [a]" },
    { .line = "held a t", .result = "name=a [a] token=t" },
    { .line = "release -- -a -t", .result = "name=-a [-a] token=-t" },
    { .line = "release --protocol=redis-py a 't u'",
	.result = "name=a [a] token=t u" },
    { .line = "--protocol=redis-py --token 't u' a c",
	.result = "name=a token=t u <c>" },
    { .line = "-V all", .result = "[all]" },
    { .line = "run -h all", .result = "[run]" },
    { .line = "status -h all", .result = "[status]" })

CALLS_TEST(too_few_or_too_many_operands_are_refused, NULL,
    { .line = "reset", .usage_error = "'reset' needs a NAME" },
    { .line = "acquire", .usage_error = "'acquire' needs a NAME" },
    { .line = "--pause=1h", .usage_error = "'--pause' needs a NAME" },
    { .line = "--resume", .usage_error = "'--resume' needs a NAME" },
    { .line = "--crontab=f", .usage_error = "'--crontab' needs a NAME" },
    { .line = "--crontab=f a b", .usage_error = NO_COMMAND },
    { .line = "--crontab=f a -- b", .usage_error = NO_COMMAND },
    { .line = "--crontab=f a -c b", .usage_error = NO_COMMAND },
    { .line = "--resume a -- b",
	.usage_error = "--resume takes names of jobs, and no command" },
    { .line = "acquire a b c",
	.usage_error = "'acquire' does not take 'b'" AS_LOCK("acquire") },
    { .line = "history a b",
	.usage_error = "'history' does not take 'b'" AS_LOCK("history") },
    { .line = "doctor a b",
	.usage_error = "'doctor' does not take 'b'" AS_LOCK("doctor") },
    { .line = "reset-all a",
	.usage_error = "'reset-all' takes a pattern only with --match: "
		       "netflock reset-all --match \"a*\"; for one lock: "
		       "netflock reset NAME" },
    { .line = "reset-all a? b",
	.usage_error = "'reset-all' takes a pattern only with --match: "
		       "netflock reset-all --match \"a?\"; for one lock: "
		       "netflock reset NAME" },
    { .line = "held",
	.usage_error = "'held' needs a NAME and a TOKEN, which acquire "
		       "prints" },
    { .line = "renew a",
	.usage_error = "'renew' needs a NAME and a TOKEN, which acquire "
		       "prints" },
    { .line = "release -- a",
	.usage_error = "'release' runs no command; to run one under the "
		       "lock 'release': netflock run release -- COMMAND" },
    { .line = "release a ''",
	.usage_error = "the TOKEN is empty: 'acquire' did not get the lock" },
    { .line = "release a ./t",
	.usage_error = "'release' takes a NAME and a TOKEN, not './t'" AS_LOCK(
	    "release") },
    { .line = "held a t u",
	.usage_error = "'held' takes a NAME and a TOKEN, not 'u'" AS_LOCK(
	    "held") },
    { .line = "held '' t",
	.usage_error = "the NAME of the lock is empty: there is no default" },
    { .line = "reset a ''",
	.usage_error = "the NAME of the lock is empty: there is no default" },
    { .line = "--protocol=portalocker 'a b' c", .usage_error = UNFIT },
    { .line = "status --protocol=portalocker a 'a b'", .usage_error = UNFIT },
    { .line = "acquire --with=a a",
	.usage_error = "--with a: this lock is named twice" },
    { .line = "--with=b --with=b a c",
	.usage_error = "--with b: this lock is named twice" })

CALLS_TEST(an_option_of_another_form_is_refused, NULL,
    { .line = "-T1 0",
	.usage_error = "option '-T' is not possible with a descriptor" },
    { .line = "--fallback=/b 0",
	.usage_error = "option '--fallback' is not possible with a "
		       "descriptor" },
    { .line = "--resume -n a",
	.usage_error = "option '-n' is not possible with --resume" },
    { .line = "--crontab=f --token=t a",
	.usage_error = "option '--token' is not possible with --crontab" },
    { .line = "--resume a --frob", .usage_error = "unknown option '--frob'" },
    { .line = "reset -n a",
	.usage_error = "'reset' takes no option '-n', see netflock help "
		       "reset" },
    { .line = "reset --wait-all a",
	.usage_error = "'reset' takes no option '--wait-all', see "
		       "netflock help reset" },
    { .line = "reset --watch a",
	.usage_error = "'reset' takes no option '--watch', see netflock "
		       "help reset" },
    { .line = "reset --noww a",
	.usage_error = "unknown option '--noww' (did you mean '--now'?)" },
    { .line = "status --match=a --reason=x",
	.usage_error = "'status' takes no option '--reason', see netflock "
		       "help status" },
    { .line = "status --history", .usage_error = "unknown option '--history'" },
    { .line = "--history",
	.usage_error = "unknown option '--history' (did you mean "
		       "'netflock history'?)" },
    { .line = "status --retries", .usage_error = "unknown option '--retries'" },
    { .line = "--Retries=3 a c",
	.usage_error = "unknown option '--Retries' (did you mean "
		       "'--attempts'?)" },
    { .terminal = true,
	.line = "-p 1 a c",
	.usage_error = "unknown option '-p' (did you mean '--url'?)" },
    { .terminal = true,
	.line = "--expire 1 a c",
	.usage_error = "unknown option '--expire' (did you mean '--ttl'?)" },
    { .terminal = true,
	.line = "status --expire 1",
	.usage_error = "unknown option '--expire'" },
    { .line = "-p 1 a c", .usage_error = "unknown option '-p'" },
    { .line = "-u 9 status", .usage_error = FLOCK_U },
    { .line = "doctor -u db1", .usage_error = FLOCK_U })

TEST(a_token_may_be_as_long_as_its_kind_of_lock_allows)
{
	static const struct {
		const char *protocol;
		int most;
		const char *unit;
	} rows[] = {
		{ .protocol = "netflock",
		    .most = 128,
		    .unit = "of A-Z a-z 0-9 . _ : -" },
		{ .protocol = "redis-py", .most = 575, .unit = "bytes" },
	};
	char line[700], said[200];
	const struct call calls[] = { { .line = line, .usage_error = said } };

	for (size_t i = 0; i < COUNT(rows); i++) {
		snprintf(line, sizeof(line), "--protocol=%s --token=%0*d a c",
		    rows[i].protocol, rows[i].most, 0);
		PARSE(.line = line);
		snprintf(line, sizeof(line), "--protocol=%s --token=%0*d a c",
		    rows[i].protocol, rows[i].most + 1, 0);
		snprintf(said, sizeof(said),
		    "--token: invalid token '%060d' (use 1 to %d %s)", 0,
		    rows[i].most, rows[i].unit);
		CHECK_CALLS(calls, NULL);
	}
}

TEST(only_a_relative_path_of_an_existing_file_is_warned_of)
{
	static const struct call calls[] = {
		{ .line = "dir/file c", .said = "dir/file" RELATIVE },
		{ .line = "acquire -t30 dir/file",
		    .said = "dir/file" RELATIVE },
		{ .line = "--protocol redis-py ./file c",
		    .said = "./file" RELATIVE },
		{ .line = "./file c" },
		{ .line = "-q dir/file c" },
		{ .line = "file c" },
		{ .line = "~/file c" },
		{ .line = "dir/missing c" },
		{ .line = "status dir/file" },
	};

	assert_int_equal(mkdir("dir", 0700), 0);
	write_file("dir/file", "");
	write_file("file", "");
	CHECK_CALLS(calls, NULL);
}

CALLS_TEST(a_damaged_chain_is_refused_even_in_a_dry_run, NULL,
    { .line = "NETFLOCK_CHAIN=a;b status", .usage_error = BAD_CHAIN },
    { .line = "NETFLOCK_CHAIN=a;b doctor", .usage_error = BAD_CHAIN },
    { .line = "NETFLOCK_CHAIN=a;b --crontab=f --dry-run a",
	.usage_error = BAD_CHAIN },
    { .line = "NETFLOCK_URL=nonsense --crontab=f --dry-run a" })

RUN_TESTS(.before_all = calls_set_up, .after_all = calls_tear_down)
