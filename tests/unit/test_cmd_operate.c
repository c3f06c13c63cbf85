/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator,schedule limit=120 */
/* netflock history, reset, reset-all, --pause and --resume. */
#include "subcommands/check.h"
#include "subcommands/fixtures.h"

/* clang-format off */
#define RUN_HEADER "BEGAN (UTC) WHO WAITED RAN STATUS COMMAND\n"
#define RUNNING .end = SNAPSHOT_RUNNING, .status = -1, .ended = -1
#define VANISHED .end = SNAPSHOT_VANISHED, .status = -1, .ran_ms = -1
#define ENDED(status) ANY " " status " pg_dump\n"
#define IS_CUT(what, time) "the history is cut: " what " up to 2027-01-15 " time " UTC are not all kept (see --keep-history)"

static const struct call histories[] = {
	{ .name = "a run has every column",
	    .words = "history a",
	    .histories = { { .name = "a", RUNS(RUN(MINUTE, .status = 76, .due = NOW - HOUR, .reset = true, .by = TEXT("ann@web1"), .why = TEXT("it hangs")),
		RUN(HOUR, .status = -1, .reset = true, .by = TEXT("bob@web2"))) } },
	    .out = "BEGAN (UTC)          DUE (UTC)            WHO           WAITED  RAN  STATUS    COMMAND  RESET BY\n"
		   "2027-01-15 07:58:58  2027-01-15 07:00:00  ops@db3:4711   100ms   2s  76 reset  pg_dump  ann@web1: it hangs\n"
		   "2027-01-15 06:59:58  -                    ops@db3:4711   100ms   2s  reset     pg_dump  bob@web2\n",
	    .requests = "history a\n" },
	{ .name = "a run has every key",
	    .words = "history --json a",
	    .histories = { { .name = "a", RUNS(RUN(MINUTE, .status = 76, .due = NOW - HOUR, .reset = true, .by = TEXT("ann@web1"), .why = TEXT("it hangs"),
		.owner.reason = TEXT("upgrade"))) } },
	    .out = "[\n {`name`:`a`," OPS_JSON ",`reason`:`upgrade`,`due`:`2027-01-15T07:00:00.000Z`,`began`:`2027-01-15T07:58:58.000Z`,"
		   "`ended`:`2027-01-15T07:59:00.000Z`,`waited_ms`:100,`ran_ms`:2000,`state`:`ended`,`status`:76,`reset`:true,"
		   "`reset_by`:`ann@web1`,`reset_reason`:`it hangs`,`fence`:7}\n]\n" },
	{ .name = "only a run that did not start has no fence",
	    .words = "history --json a",
	    .histories = { { .name = "a", RUNS(RUN(1, .ran_ms = 0), RUN(2, VANISHED), RUN(3, .ran_ms = -1)) } },
	    .out = "[\n" ANY "`fence`:7},\n" ANY "`fence`:7},\n" ANY "`fence`:null}\n]\n" },
	{ .name = "running runs come first by their start, the others by their end and then their fence",
	    .words = "history",
	    .histories = { { .name = "a", RUNS(RUN(2, .status = 3, .fence = 1), RUN(HOUR, RUNNING), RUN(1, .status = 1, .began = 0)) },
		{ .name = "b", RUNS(RUN(3, .status = 5, .fence = 9), RUN(2, .status = 4, .fence = 0), RUN(2, .status = 2, .fence = 2), RUN(MINUTE, RUNNING)) } },
	    .table = "NAME " RUN_HEADER "b " ENDED("running") "a " ENDED("running") "a " ENDED("1") "b " ENDED("2") "a " ENDED("3")
		     "b " ENDED("4") "b " ENDED("5") },
	{ .name = "the order in which running runs are found does not matter",
	    .words = "history",
	    .histories = { { .name = "a", RUNS(RUN(MINUTE, RUNNING)) }, { .name = "b", RUNS(RUN(HOUR, RUNNING)) } },
	    .table = "NAME " RUN_HEADER "a " ENDED("running") "b " ENDED("running") },
	{ .name = "failures and resets are red",
	    .words = "history a", .to = CALL_COLOUR,
	    .histories = { { .name = "a", RUNS(RUN(0, RUNNING, .reset = true), RUN(1), RUN(2, .status = 1), RUN(3, .status = 1, .tolerated = true)) } },
	    .table = ANY "\n" ENDED("\033[31mstopping\033[0m") ENDED("2s 0") ENDED("\033[31m1\033[0m") ENDED("2s 1") },
	{ .name = "a narrow table drops the seconds before the year",
	    .words = "history a", .to = CALL_TERMINAL, .columns = 74,
	    .histories = { { .name = "a", RUNS(RUN(0, .due = NOW - HOUR)) } }, .table = ANY "\n2027-01-15 07:59:58 01-15 07:00 " ANY "\n" },
	{ .name = "--failed has lost and vanished runs, and older failures",
	    .words = "history --failed a",
	    .histories = { { .name = "a", RUNS(RUN(0, RUNNING), RUN(1), RUN(2, .end = SNAPSHOT_LOST), RUN(3, VANISHED),
		RUN(4, .status = 1, .tolerated = true), RUN(5, .status = 2, .older = true)), .cut = NOW - 5 } },
	    .table = RUN_HEADER ENDED("0 lost") ENDED("vanished") ENDED("2") },
	{ .name = "--since includes its boundary",
	    .words = "history --since 1h a",
	    .histories = { { .name = "a", RUNS(RUN(HOUR, .status = 1), RUN(HOUR + 1, .status = 2)), .cut = NOW - HOUR - 1 } },
	    .table = RUN_HEADER ENDED("1") },
	{ .name = "--since includes a run that goes on, however old",
	    .words = "history --since 1m a", .histories = { { .name = "a", RUNS(RUN(HOUR, RUNNING)) } }, .table = RUN_HEADER ENDED("running") },
	{ .name = "a cut within --since is reported",
	    .words = "history --since 1h a", .histories = { { .name = "a", .cut = NOW - HOUR } },
	    .out = "a: no run matches --since 1h\n", .err = "netflock: a: " IS_CUT("runs", "07:00:00") "\n", .requests = "history a\n" },
	{ .name = "older failures are left out, and mentioned",
	    .words = "history a",
	    .histories = { { .name = "a", RUNS(RUN(0), RUN(HOUR, .status = 1, .older = true)), .cut = NOW - MINUTE, .failures_cut = NOW - HOUR } },
	    .table = RUN_HEADER ENDED("0"), .err = "netflock: a: " IS_CUT("runs", "07:59:00") "; --failed shows older failures\n" },
	{ .name = "the latest cut of all locks is reported",
	    .words = "history --failed",
	    .histories = { { .name = "a", .cut = NOW, .failures_cut = NOW - MINUTE }, { .name = "b", .failures_cut = NOW - HOUR } },
	    .out = "no run matches --failed\n", .err = "netflock: " IS_CUT("failures", "07:59:00") "\n" },
	{ .name = "1000 runs are shown",
	    .words = "history --json", .histories = { { .name = "a", RUNS(RUN(0)), .copies = 999 } },
	    .out = LINES "`ended`:`2027-01-15T07:59:59.001Z`" ANY "\n]\n" },
	{ .name = "runs that are left out are counted instead of the cut",
	    .words = "history --json",
	    .histories = { { .name = "a", RUNS(RUN(HOUR)), .copies = 1999, .cut = 1 }, { .name = "b", RUNS(RUN(0)) } },
	    .out = "[\n {`name`:`b`" LINES "`ended`:`2027-01-15T06:59:59.002Z`" ANY "\n]\n",
	    .err = "netflock: 1001 older runs are not shown; narrow the list with a NAME, --failed or --since\n" },
	{ .name = "a pattern and the filters are named if nothing matches",
	    .words = "history --failed --since 1ms a*",
	    .histories = { { .name = "b", RUNS(RUN(0, .status = 1)) } }, .out = "no run matches the pattern 'a*' and --failed --since 1ms\n" },
	{ .name = "a lock with runs takes precedence over the pattern that is its name",
	    .words = "history a*",
	    .histories = { { .name = "a*", RUNS(RUN(0, .status = 1)) }, { .name = "ab", RUNS(RUN(0)) } }, .table = RUN_HEADER ENDED("1") },
	{ .name = "a crontab stands for the jobs below its name, taken literally",
	    .words = "history a\\b", .crontabs = { CRONTAB("a\\b", ONE_HOST) },
	    .histories = { { .name = "a\\b/x", RUNS(RUN(0, .status = 1)) }, { .name = "ab/x", RUNS(RUN(0)) } }, .table = "NAME " RUN_HEADER ENDED("1") },
	{ .name = "an ACL need not cover the bare name of a crontab",
	    .words = "history shop", .crontabs = { &shop }, .events = { { .on = "history shop", .fails = 77 } },
	    .histories = { { .name = "shop/a", RUNS(RUN(0)) } }, .table = "NAME " RUN_HEADER "shop/a " ENDED("0") },
	{ .name = "a refused name that is no crontab is an error",
	    .words = "history a", .events = { { .on = "history", .fails = 77 } }, .status = 77, .err = "netflock: a: no luck\n" },
	{ .name = "a job takes precedence over a crontab, whatever the filter",
	    .words = "history --failed shop", .crontabs = { &shop },
	    .histories = { { .name = "shop", RUNS(RUN(0)) } }, .out = "shop: no run matches --failed\n", .requests = "history shop\n" },
	{ .name = "a crontab without runs gets no suggestion",
	    .words = "history shop", .to = CALL_TERMINAL, .crontabs = { &shop },
	    .out = "no run matches the pattern 'shop/*'\n", .requests = "history shop\nroster shop\nlist\n" },
	{ .name = "a lock without runs gets an explanation",
	    .words = "history --io-timeout 1m a", .to = CALL_TERMINAL, .locks = { &held_a },
	    .out = "a: no runs are recorded\nnetflock: a: the lock of a descriptor or of acquire leaves no runs" ANY "\n" },
	{ .name = "a failure to read the crontab is reported",
	    .words = "history a", .to = CALL_TERMINAL, .events = { { .on = "roster", .fails = 69 } }, .status = 69,
	    .out = "netflock: a: no luck\n", .requests = "history a\nroster a\n" },
	{ .name = "so is a failed walk",
	    .words = "history", .events = { { .on = "list", .fails = 77 } }, .status = 77, .err = "netflock: no luck\n" },
	{ .name = "a write error is the only message",
	    .words = "history a", .to = CALL_FULL, .histories = { { .name = "a", .cut = NOW } }, .status = 71,
	    .err = "netflock: cannot write" ANY "\n" },
	{ .name = "a reader may leave",
	    .words = "history a", .to = CALL_NO_READER, .status = 0 },
	{ .name = NULL },
};

#define OUTPUT_OF(run) "netflock: a: output of " run " on db3 at 2027-01-15 "
#define NO_OUTPUT(cause) "netflock: a: no output is kept (" cause ")\n"

static const struct call outputs[] = {
	{ .name = "the failure that ended last is printed as it is",
	    .words = "history --output a",
	    .histories = { { .name = "a", RUNS(RUN(0, .output = TEXT("good")), RUN(HOUR, .status = 1, .output = TEXT("old")),
		RUN(MINUTE, .status = 2, .output = TEXT("\033new")), RUN(MINUTE, .status = 3, .output = TEXT("tie"))) } },
	    .out = "\033new", .err = OUTPUT_OF("the latest failure: status 2") "07:59:00 UTC\n" },
	{ .name = "a running run is not the latest",
	    .words = "history --output a",
	    .histories = { { .name = "a", RUNS(RUN(0, RUNNING, .ended = NOW), RUN(MINUTE, .output = TEXT("good"))) } },
	    .out = "good", .err = OUTPUT_OF("the latest run: status 0") "07:59:00 UTC\n" },
	{ .name = "an earlier run is named as such",
	    .words = "history --output a", .histories = { { .name = "a", RUNS(RUN(0), RUN(HOUR, .output = TEXT("old"))) } },
	    .out = "old", .err = OUTPUT_OF("an earlier run: status 0") "07:00:00 UTC\n" },
	{ .name = "--failed passes over the output of a success",
	    .words = "history --output --failed a",
	    .histories = { { .name = "a", RUNS(RUN(0, .status = 1), RUN(1, .output = TEXT("good")), RUN(HOUR, .status = 2, .output = TEXT("bad"))) } },
	    .out = "bad", .err = OUTPUT_OF("an earlier run: status 2") "07:00:00 UTC; the last failure kept none\n" },
	{ .name = "a terminal gets only tabs and newlines, and a last newline",
	    .words = "history --output a", .to = CALL_TERMINAL,
	    .histories = { { .name = "a", RUNS(RUN(0, .output = TEXT("\na\r\tb\n\033c"))) } }, .out = ANY "UTC\n\na\\x0d\tb\n\\x1bc\n" },
	{ .name = "a last newline is not doubled",
	    .words = "history --output a", .to = CALL_TERMINAL,
	    .histories = { { .name = "a", RUNS(RUN(0, .output = TEXT("a\n"))) } }, .out = ANY "UTC\na\n" },
	{ .name = "--failed explains the failure, not the later run",
	    .words = "history --output --failed a",
	    .histories = { { .name = "a", RUNS(RUN(0), RUN(1, VANISHED)) } }, .err = NO_OUTPUT("the run vanished" ANY) },
	{ .name = "without it, the latest run is explained",
	    .words = "history --output a", .histories = { { .name = "a", RUNS(RUN(0), RUN(1, VANISHED)) } },
	    .err = NO_OUTPUT("run the job with --keep-output 4k") },
	{ .name = "a job whose first run goes on gets no suggestion",
	    .words = "history --output a", .to = CALL_TERMINAL,
	    .histories = { { .name = "a", RUNS(RUN(0, RUNNING)) } }, .out = NO_OUTPUT("no job of exactly this name has a finished run"),
	    .requests = "history a\n" },
	{ .name = "a crontab is no substitute for a job that is refused",
	    .words = "history --output shop", .crontabs = { &shop },
	    .events = { { .on = "history", .fails = 77 } }, .status = 77, .err = "netflock: shop: no luck\n" },
	{ .name = "a damaged history is refused",
	    .words = "history --output a", .histories = { { .name = "a", .damaged = true } }, .status = 78,
	    .err = "netflock: a: key 'k' is a hash, not a history of this version of netflock\n" },
	{ .name = "a write error is an error",
	    .words = "history --output a", .to = CALL_FULL, .histories = { { .name = "a", RUNS(RUN(0, .output = TEXT("x"))) } },
	    .status = 71, .err = ANY "\nnetflock: cannot write" ANY "\n" },
	{ .name = NULL },
};

#define FROM_OPS "taken from ops@db3 pid 4711 (pg_dump)"
#define WHEN_ENDED "; free when its command has ended, or in 20s if its host is gone"
#define TAKEN(name) name ": " FROM_OPS WHEN_ENDED "\n"
#define RESET(name, n) "reset " name " id=i" n " token=t" n " signed\n"
#define TOGETHER .names = { TEXT("p:{a}\0p:{b}"), 2 }

static const struct snapshot free_a = SNAPSHOT("a", .exists = true), free_b = SNAPSHOT("b", .exists = true),
	shared_a = SNAPSHOT("a", HOLDERS(HOLDER("1", .limit = ZERO), HOLDER("2", .limit = ZERO))),
	a_with_b = SNAPSHOT("a", HELD(TOGETHER)), b_with_a = SNAPSHOT("b", HELD(TOGETHER, .held_ms = HOUR));

static const struct call resets[] = {
	{ .name = "every holder loses the lock, and is told by whom and why",
	    .words = "reset --reason hung a", .locks = { &shared_a },
	    .out = TAKEN("a") TAKEN("a"),
	    .requests = "inspect a\nreset a id=i1 token=t1 signed why=hung\nreset a id=i2 token=t2 signed why=hung\n" },
	{ .name = "--token stops only its holder",
	    .words = "reset --token t2 a", .locks = { &shared_a }, .out = TAKEN("a"),
	    .requests = "inspect a token=t2\n" RESET("a", "2") },
	{ .name = "each kind of holder says when the lock is free",
	    .words = "reset a",
	    .locks = { LOCK("a", HOLDERS(HOLDER("1", .kind = SNAPSHOT_SCRIPT), HOLDER("2", .kind = SNAPSHOT_LEASE, .lease_ms = ZERO),
		HOLDER("3", .lease_ms = -1), HOLDER("4", .state = SNAPSHOT_GRANTED), HOLDER("5", .state = SNAPSHOT_COOLING),
		HOLDER("6", RESET_BY_ANN), HOLDER("7", RESET_BY_ANN, SURVIVED), HOLDER("8", SURVIVED, .endless = true), HOLDER("9", PROGRAM))) },
	    .out = "a: " FROM_OPS "; free when its script has ended, or in 20s if its host is gone\n"
		   "a: " FROM_OPS "; no process to stop: free in 0s, or at once with --now\n"
		   "a: " FROM_OPS "; free when its command has ended\na: " FROM_OPS "; free now\n"
		   "a: no longer kept by --min-hold after ops@db3 pid 4711 (pg_dump); free now\n"
		   "a: already reset, " FROM_OPS WHEN_ENDED "\n"
		   "a: already reset, " FROM_OPS "; still kept for 12 (sleep); --now frees it at once\n" TAKEN("a")
		   "a: taken from token t9; free now, but its program may keep running\n" },
	{ .name = "--now says what may keep running",
	    .words = "reset --now a",
	    .locks = { LOCK("a", HOLDERS(HOLDER("1"), HOLDER("2", .kind = SNAPSHOT_LEASE), HOLDER("3", SURVIVED))) },
	    .out = "a: " FROM_OPS "; free now, but its command may keep running for up to 20s\n"
		   "a: " FROM_OPS "; free now, but its script may keep running\n"
		   "a: " FROM_OPS "; free now, but these may keep running: 12 (sleep)\n",
	    .requests = "inspect a\nreset a id=i1 token=t1 now signed\n" LINES },
	{ .name = "the lease is the one that the server had at the reset",
	    .words = "reset a", .locks = { &held_a },
	    .events = { { .on = "reset", .lock = LOCK("a", HELD(.lease_ms = ZERO)) } }, .out = ANY ", or in 0s if its host is gone\n" },
	{ .name = "waiters and holders that were not described are counted",
	    .words = "reset a", .locks = { LOCK("a", HELD(), .waiting = 1, .holder_total = 1) },
	    .out = "a: " FROM_OPS WHEN_ENDED "; 1 waiting\na: 1 more to reset: run this again\n" },
	{ .name = "a token that is empty or has a NUL is not sent",
	    .words = "reset a",
	    .locks = { LOCK("a", HOLDERS(HOLDER("1", .token = NO_TEXT), HOLDER("2", .token = TEXT("t\0u")))) }, .out = TAKEN("a") TAKEN("a"),
	    .requests = "inspect a\nreset a id=i1 signed\nreset a id=i2 signed\n" },
	{ .name = "a holder without an id matches nobody",
	    .words = "reset a", .locks = { LOCK("a", HELD(.id = NO_TEXT)) }, .status = 1, .out = "a: skipped" ANY "\n",
	    .requests = "inspect a\nreset a id=- signed\n" },
	{ .name = "a holder that has released the lock meanwhile is skipped",
	    .words = "reset a c", .locks = { &held_a }, .events = { { .on = "reset", .lock = &free_a } },
	    .status = 1, .out = "a: skipped: ops@db3 pid 4711 has already released it\n", .err = "netflock: c: was not held\n" },
	{ .name = "so is the holder of --token",
	    .words = "reset --token t1 a", .locks = { &held_a }, .events = { { .on = "reset", .lock = &free_a } },
	    .status = 1, .out = "a: skipped" ANY "\n" },
	{ .name = "a key with data is not deleted, and the other holders and names are reset",
	    .words = "reset a b",
	    .locks = { LOCK("a", HOLDERS(HOLDER("1", .data = true, .token = NO_TEXT), HOLDER("2"))), &held_b }, .status = 78, .out = TAKEN("a") TAKEN("b"),
	    .err = "netflock: a: its key holds data, not a lock, and was not deleted (if the value is a token, name it with --token)\n",
	    .requests = "inspect a\n" RESET("a", "2") "inspect b\n" RESET("b", "1") },
	{ .name = "--token deletes such a key",
	    .words = "reset --token t1 a", .locks = { LOCK("a", HELD(.data = true)) }, .out = TAKEN("a") },
	{ .name = "a holder whose token is unknown may be the one",
	    .words = "reset --token t9 a",
	    .locks = { LOCK("a", HOLDERS(HOLDER("1"), HOLDER("2", .anonymous = true))) }, .status = 69,
	    .err = "netflock: a: held by a netflock whose token is not known" ANY "\n" },
	{ .name = "a server that fails is not asked for further holders or names",
	    .words = "reset a b", .locks = { &shared_a, &held_b },
	    .events = { { .on = "reset", .fails = 69 } }, .status = 69, .err = "netflock: a: no luck\n", .requests = "inspect a\n" RESET("a", "1") },
	{ .name = "nor after a failed look",
	    .words = "reset a b", .events = { { .on = "inspect", .fails = 77 } }, .status = 77, .err = "netflock: a: no luck\n" },
	{ .name = "a lock that is not held gives 1, also before one that is",
	    .words = "reset c a", .locks = { &held_a }, .status = 1, .out = TAKEN("a"),
	    .err = "netflock: c: was not held\n" },
	{ .name = "a pattern is referred to reset-all, and a forgotten holder is explained",
	    .words = "reset a* b c", .locks = { LOCK("b", .hold_ms = 1), LOCK("c", .hold_ms = ZERO) }, .status = 1,
	    .err = "netflock: a*: was not held; for a pattern, use netflock reset-all --match \"a*\"\n"
		   "netflock: b: was not held: the server forgot the holder, and is waiting for it to renew\nnetflock: c: was not held\n" },
	{ .name = "--waiters with an unknown token says that it did not wait either",
	    .words = "reset --waiters --token t9 a", .locks = { &held_a }, .status = 1,
	    .err = "netflock: a: was not held or waited for by token 't9'\n" },
	{ .name = "a damaged lock is refused, even with a holder, and the next one is reset",
	    .words = "reset a b", .locks = { LOCK("a", DAMAGED, HELD()), &held_b }, .status = 78, .out = TAKEN("b"),
	    .err = "netflock: a: key 'k' is a hash, not a lock of this version of netflock\n", .requests = "inspect a\ninspect b\n" RESET("b", "1") },
	{ .name = "and after one that is",
	    .words = "reset a c", .locks = { &held_a }, .status = 1, .out = TAKEN("a"), .err = "netflock: c: was not held\n" },
	{ .name = "a write error ends it",
	    .words = "reset a b", .to = CALL_FULL, .locks = { &held_a, &held_b }, .status = 71, .err = "netflock: cannot write" ANY "\n",
	    .requests = "inspect a\n" RESET("a", "1") },
	{ .name = "a terminal gets a suggestion for a free lock",
	    .words = "reset --io-timeout 1m x", .to = CALL_TERMINAL, .locks = { LOCK("p/x", HELD()) }, .status = 1,
	    .out = "netflock: x: was not held\nnetflock: x: did you mean " ANY "\n" },
	{ .name = "but not for one that another token holds",
	    .words = "reset --token t9 a", .to = CALL_TERMINAL, .locks = { &held_a }, .status = 1,
	    .out = "netflock: a: was not held by token 't9'\n", .requests = "inspect a token=t9\n" },
	{ .name = "a holder's other lock is reset too",
	    .words = "reset a b", .locks = { &a_with_b, &b_with_a },
	    .out = "a: " FROM_OPS ", together with b" WHEN_ENDED "\nb: " FROM_OPS ", together with a" WHEN_ENDED "\n" },
	{ .name = "it counts as reset if the holder has released it by then",
	    .words = "reset a b", .locks = { &a_with_b, &b_with_a },
	    .events = { { .on = "reset b", .lock = &free_b } }, .out = ANY "\nb: reset together with another lock of its holder\n" },
	{ .name = "whoever has got that lock since keeps it",
	    .words = "reset a b", .locks = { &a_with_b, LOCK("b", HOLDERS(HOLDER("2", .held_ms = 1))) },
	    .out = ANY "\nb: reset together with another lock of its holder\n", .requests = "inspect a\n" RESET("a", "1") "inspect b\n" },
	{ .name = "a holder of unknown age does not",
	    .words = "reset a b", .locks = { &a_with_b, LOCK("b", HELD(.held_ms = -1)) }, .out = ANY "\n" TAKEN("b") },
	{ .name = "nor does a new holder of an unrelated lock",
	    .words = "reset a", .locks = { LOCK("a", HELD(.held_ms = ZERO)) }, .out = TAKEN("a") },
	{ .name = "--waiters cancels all waiters first, 500 at a time",
	    .words = "reset --waiters --reason why a", .locks = { LOCK("a", HELD(), .waiting = 1000) },
	    .out = "a: 1000 waiters cancelled\n" TAKEN("a"),
	    .requests = "inspect a\ncancel a id=- signed why=why\ncancel" ANY "\ncancel" ANY "\nreset a id=i1 " ANY "\n" },
	{ .name = "--waiters succeeds without a holder, and counts for each lock",
	    .words = "reset --waiters a c", .locks = { LOCK("a", .waiting = 1) }, .status = 1,
	    .out = "a: 1 waiter cancelled\n", .err = "netflock: c: was not held\n", .requests = "inspect a\ncancel a id=- signed\ninspect c\n" },
	{ .name = "waiters that left by themselves are not said to wait",
	    .words = "reset --waiters a", .locks = { LOCK("a", HELD(), .waiting = 3) },
	    .events = { { .on = "cancel", .lock = &held_a } }, .out = TAKEN("a") },
	{ .name = "the waiters of other tokens still wait",
	    .words = "reset --waiters --token t1 a", .locks = { LOCK("a", HELD(), .waiting = 3) },
	    .events = { { .on = "cancel", .lock = LOCK("a", HELD(), .waiting = 1) } }, .out = "a: 1 waiter cancelled\n" ANY "; 2 waiting\n" },
	{ .name = "if the waiters cannot be cancelled, the holder keeps the lock",
	    .words = "reset --waiters a", .locks = { LOCK("a", HELD(), .waiting = 3) },
	    .events = { { .on = "cancel", .fails = 77 } }, .status = 77, .err = "netflock: a: no luck\n", .requests = "inspect a\ncancel" ANY "\n" },
	{ .name = NULL },
};

#define STILL_HELD(name) "netflock: " name ": still held after " ANY

static const struct call waits[] = {
	{ .name = "-w asks until the holder has gone, though another has come",
	    .words = "reset -w 1h a", .locks = { &held_a },
	    .events = { { .on = "inspect", .nth = 3, .lock = LOCK("a", HOLDERS(HOLDER("2"))) } }, .out = TAKEN("a") "a: free after " ANY "\n",
	    .requests = "inspect a\n" RESET("a", "1") "inspect a token=t1\ninspect a token=t1\n" },
	{ .name = "a lock that is still held does not keep it from reporting the others",
	    .words = "reset -w 1ms a b", .locks = { &held_a, &held_b },
	    .events = { { .on = "inspect b token", .lock = &free_b } }, .status = 75, .out = TAKEN("a") TAKEN("b") "b: free after " ANY "\n",
	    .err = STILL_HELD("a") "s\n" },
	{ .name = "a lock is not free while one of its holders is left",
	    .words = "reset -w 1ms a", .locks = { &shared_a },
	    .events = { { .on = "inspect a token", .lock = &held_a } }, .status = 75, .out = TAKEN("a") TAKEN("a"), .err = STILL_HELD("a") "s\n" },
	{ .name = "with --token the lock is released, but need not be free",
	    .words = "reset -w 1h --token t2 a", .locks = { &shared_a },
	    .events = { { .on = "inspect", .nth = 2, .lock = &held_a } }, .out = TAKEN("a") "a: released after " ANY "\n" },
	{ .name = "-q waits silently",
	    .words = "reset -q -w 1h a", .locks = { &held_a }, .events = { { .on = "inspect a token", .lock = &free_a } },
	    .requests = "inspect a\n" RESET("a", "1") "inspect a token=t1\n" },
	{ .name = "a program that has not begun needs no end",
	    .words = "reset -w 1h a", .locks = { LOCK("a", HELD(PROGRAM, .state = SNAPSHOT_GRANTED)) },
	    .events = { { .on = "inspect a token", .lock = &free_a } }, .out = ANY "; free now\na: free after " ANY "\n" },
	{ .name = "nor if a server did not answer",
	    .words = "reset -w 1ms a", .locks = { &held_a },
	    .events = { { .on = "inspect a token", .lock = LOCK("a", .incomplete = true) } }, .status = 75, .out = TAKEN("a"), .err = STILL_HELD("a") "\n" },
	{ .name = "survivors are named, with --now if that helps",
	    .words = "reset -w 1ms a b",
	    .locks = { LOCK("a", HELD(SURVIVED)), LOCK("b", HELD(SURVIVED, .endless = true)) }, .status = 75, .out = TAKEN("a") TAKEN("b"),
	    .err = STILL_HELD("a") "s, for 12 (sleep); --now frees it at once\n" STILL_HELD("b") "s, for 12 (sleep)\n" },
	{ .name = "a failure ends the wait for all locks",
	    .words = "reset -w 1h a b", .locks = { &held_a, &held_b }, .events = { { .on = "inspect a token", .fails = 69 } },
	    .status = 69, .out = TAKEN("a") TAKEN("b"), .err = "netflock: a: no luck\n" },
	{ .name = "a successful wait does not hide a lock that was not held",
	    .words = "reset -w 1h c a", .locks = { &held_a },
	    .events = { { .on = "inspect a token", .lock = &free_a } }, .status = 1, .out = TAKEN("a") "a: free" ANY "\n", .err = ANY "\n" },
	{ .name = "the end of another program cannot be awaited",
	    .words = "reset -w 1h a", .locks = { LOCK("a", HELD(PROGRAM)) }, .status = 75, .out = ANY "\n",
	    .err = "netflock: cannot wait for a program that is not netflock: it was disconnected, but may still run and acquire the lock again\n" },
	{ .name = "--retire waits silently for the holder, and then forgets the job",
	    .words = "reset --retire a", .locks = { LOCK("a", HELD(), SUCCEEDED(0)) },
	    .events = { { .on = "inspect a no-runs token", .nth = 2, .lock = LOCK("a", SUCCEEDED(0)) } }, .out = TAKEN("a") "a: retired\n",
	    .requests = "inspect a no-runs\n" RESET("a", "1") "inspect a no-runs token=t1\ninspect a no-runs token=t1\nretire a\n" },
	{ .name = "--retire keeps a job whose holder outlasts -w",
	    .words = "reset --retire -w 1ms a", .locks = { LOCK("a", HELD(), SUCCEEDED(0)) }, .status = 75,
	    .out = TAKEN("a"), .err = STILL_HELD("a") "\n", .requests = LINES "token=t1\n" },
	{ .name = "--retire expands a pattern to the jobs that match, sorted",
	    .words = "reset --retire *a*", .locks = { &plain_job, &good_job, &late_job, &held_a }, .out = "late: retired\nplain: retired\n" },
	{ .name = "--retire reports a failure, and stops",
	    .words = "reset --retire good plain", .locks = { &good_job, &plain_job },
	    .events = { { .on = "retire", .fails = 69 } }, .status = 69, .err = "netflock: good: no luck\n" },
	{ .name = "--retire changes nothing if a pattern cannot be expanded",
	    .words = "reset --retire good p*", .locks = { &good_job, &plain_job },
	    .events = { { .on = "list", .fails = 77 } }, .status = 77, .err = "netflock: p*: no luck\n", .requests = "inspect p* no-runs\nlist exact match=p*\n" },
	{ .name = "--retire suggests a job for an unknown name",
	    .words = "reset --retire --io-timeout 1m x", .to = CALL_TERMINAL, .locks = { LOCK("p/x", SUCCEEDED(0)) },
	    .status = 1, .out = "netflock: x: no such job is known\nnetflock: x: did you mean " ANY "\n" },
	{ .name = "reset-all -w times out too",
	    .words = "reset-all --force -w 1ms", .locks = { &held_a }, .status = 75, .out = TAKEN("a") "reset 1 of 1 lock\n",
	    .err = STILL_HELD("a") "\n" },
	{ .name = "a signal ends its wait between two requests",
	    .words = "reset-all --force -w 1h", .locks = { &held_a },
	    .events = { { .on = "inspect", .nth = 1, .signal = SIGTERM } }, .status = -SIGTERM, .out = TAKEN("a") "reset 1 of 1 lock\n" },
	{ .name = "and during one",
	    .words = "reset-all --force -w 1h", .locks = { &held_a },
	    .events = { { .on = "inspect", .signal = SIGTERM, .hangs = true } }, .status = -SIGTERM, .out = TAKEN("a") "reset 1 of 1 lock\n" },
	{ .name = NULL },
};

#define QUESTION(locks) "reset " locks " on '/nonexistent/socket'"

static const struct call sweeps[] = {
	{ .name = "every holder of every lock that matches is reset",
	    .words = "reset-all --force --match [ac]", .locks = { &shared_a, &held_b, LOCK("c", .waiting = 1) },
	    .skipped = { "b", "c" }, .out = TAKEN("a") TAKEN("a") "reset 1 of 1 lock\n", .err = "netflock: skipped 1 matching key: 1 with data\n",
	    .requests = "list exact match=[ac]\nlist exact match=[ac]\n" RESET("a", "1") RESET("a", "2") },
	{ .name = "--waiters takes locks that only have waiters",
	    .words = "reset-all --force --waiters", .locks = { LOCK("a", .waiting = 1), &free_b },
	    .out = "a: 1 waiter cancelled\nreset 1 of 1 lock\n" },
	{ .name = "a damaged lock is skipped, even with a holder",
	    .words = "reset-all --force", .locks = { LOCK("a", DAMAGED, HELD()) }, .out = "no locks to reset\n",
	    .err = "netflock: key 'k' is not a lock of this version of netflock; skipped\n", .requests = "list exact\n" },
	{ .name = "holders that have gone or come since the count are told apart",
	    .words = "reset-all --force", .locks = { &held_a, &held_b },
	    .events = { { .on = "list", .nth = 2, .lock = LOCK("b", HELD(.token = TEXT("t2"))) }, { .on = "reset a", .lock = &free_a } },
	    .out = "a: skipped" ANY "\nreset 0 of 2 locks, 1 already released, 1 skipped because of a new holder\n" },
	{ .name = "a new holder with the same token keeps the lock, and all skipped keys are counted",
	    .words = "reset-all --force", .locks = { &held_a }, .skipped = { "b", "c" },
	    .events = { { .on = "list", .nth = 2, .lock = LOCK("a", HELD(.id = TEXT("i2"))) } },
	    .out = "reset 0 of 1 lock, 1 skipped because of a new holder\n", .err = "netflock: skipped 2 matching keys: 2 with data\n" },
	{ .name = "a holder of one lock keeps another that it gets later",
	    .words = "reset-all --force", .locks = { &held_a },
	    .events = { { .on = "list", .nth = 2, .lock = &held_b } }, .out = TAKEN("a") "reset 1 of 1 lock" ANY "\n" },
	{ .name = "a lock that was freed together with another counts as reset",
	    .words = "reset-all --force", .locks = { &a_with_b, &b_with_a },
	    .events = { { .on = "reset a", .lock = &free_b } }, .out = ANY "\nreset 2 of 2 locks\n" },
	{ .name = "a lock that cannot be taken is reported, and the others are reset",
	    .words = "reset-all --force", .locks = { LOCK("a", HELD(.foreign = true)), &held_b },
	    .status = 75, .out = TAKEN("b") "reset 1 of 2 locks\n", .err = "netflock: a: it is foreign\n" },
	{ .name = "-q keeps that status",
	    .words = "reset-all --force -q", .locks = { LOCK("a", HELD(.foreign = true)), &held_b }, .status = 75 },
	{ .name = "a dry run asks only about foreign holders",
	    .words = "reset-all --dry-run --waiters",
	    .locks = { LOCK("a", .waiting = 2, HOLDERS(HOLDER("1", .held_ms = ZERO), HOLDER("2", PROGRAM), HOLDER("3", .state = SNAPSHOT_COOLING),
		HOLDER("4", RESET_BY_ANN))), LOCK("b", HELD(.foreign = true)) }, .status = 75,
	    .out = "a: 2 waiters would be cancelled\na: held by ops@db3 pid 4711 for 0s (pg_dump)\na: held by token t2\n"
		   "a: kept by --min-hold for 20s after ops@db3 pid 4711 (pg_dump)\na: revoked by ops@db3 pid 4711 for 5s (pg_dump)\n"
		   "would reset 1 of 2 locks\n", .err = "netflock: b: it is foreign\n",
	    .requests = "list exact\nlist exact\nreset b id=i1 token=t1 dry signed\n" },
	{ .name = "a quiet dry run still lists the holders",
	    .words = "reset-all --dry-run -q", .locks = { &held_a }, .out = "a: held by " ANY "\n" },
	{ .name = "Y confirms, and the question warns of --now",
	    .words = "reset-all --now", .to = CALL_TERMINAL, .input = "Y\n", .locks = { &held_a },
	    .out = QUESTION("1 lock") " at once, while their holders may still be running? [y/N] " LINES "reset 1 of 1 lock\n" },
	{ .name = "so does yes",
	    .words = "reset-all", .to = CALL_TERMINAL, .input = "yes\n", .locks = { &held_a },
	    .out = QUESTION("1 lock") "? [y/N] " LINES "reset 1 of 1 lock\n" },
	{ .name = "another answer resets nothing",
	    .words = "reset-all", .to = CALL_TERMINAL, .input = "ny\n", .locks = { &held_a, &held_b }, .status = 1,
	    .out = QUESTION("2 locks") "? [y/N] netflock: nothing was reset\n", .requests = "list exact\n" },
	{ .name = "the end of the input ends the line of the question",
	    .words = "reset-all", .to = CALL_TERMINAL, .input = "\004", .locks = { &held_a }, .status = 1,
	    .out = ANY "[y/N] \nnetflock: nothing was reset\n" },
	{ .name = "a slow walk shows its progress, and erases it before other lines",
	    .words = "reset-all --force", .to = CALL_TERMINAL, .locks = { &held_a }, .events = { { .on = "list", .takes_a_second = true } },
	    .out = "\r1 locks found\033[K\r\033[K" TAKEN("a") "\r1 of 1 locks reset\033[K\r\033[Kreset 1 of 1 lock\n" },
	{ .name = "nothing is asked if there is no lock",
	    .words = "reset-all", .to = CALL_TERMINAL, .out = "no locks to reset\n" },
	{ .name = "a failed count resets nothing",
	    .words = "reset-all --force", .locks = { &held_a }, .events = { { .on = "list", .fails = 69 } }, .status = 69,
	    .err = "netflock: no luck; reset 0 of 0 locks; run it again for the rest\n", .requests = "list exact\n" },
	{ .name = "a usage error does not advise another try",
	    .words = "reset-all --force", .events = { { .on = "list", .fails = 64 } }, .status = 64,
	    .err = "netflock: no luck\n" },
	{ .name = "a failure says how far it got",
	    .words = "reset-all --force", .locks = { &held_a, &held_b, LOCK("c", HELD()) },
	    .events = { { .on = "reset b", .fails = 77 } }, .status = 77, .out = TAKEN("a"),
	    .err = "netflock: no luck; reset 1 of 3 locks; run it again for the rest\n" },
	{ .name = "a signal interrupts a reset",
	    .words = "reset-all --force", .locks = { &held_a, &held_b },
	    .events = { { .on = "reset b", .signal = SIGTERM, .hangs = true } }, .status = -SIGTERM, .out = TAKEN("a"),
	    .err = "netflock: interrupted: reset 1 of 2 locks; run it again for the rest\n" },
	{ .name = "and the second walk",
	    .words = "reset-all --force", .locks = { &held_a }, .events = { { .on = "list", .nth = 2, .signal = SIGTERM, .hangs = true } },
	    .status = -SIGTERM, .err = "netflock: interrupted: reset 0 of 1 lock; run it again for the rest\n" },
	{ .name = "a write error ends it",
	    .words = "reset-all --force", .to = CALL_FULL, .locks = { &held_a, &held_b }, .status = 71, .err = "netflock: cannot write" ANY "\n",
	    .requests = "list exact\nlist exact\n" RESET("a", "1") },
	{ .name = NULL },
};

#define PAUSE(name) "pause " name " 3600000 signed\ninspect " name " no-runs\n"
#define NO_JOB(name) "netflock: " name ": no scheduled job matches ('netflock status --all' lists the jobs)\n"

static const struct call pauses[] = {
	{ .name = "a pause names the holders that still run",
	    .words = "--pause 2h --reason move a",
	    .locks = { LOCK("a", SCHEDULED(0), PAUSED, HOLDERS(HOLDER("1", .state = SNAPSHOT_COOLING), HOLDER("2", .owner.pid = TEXT("2")),
		HOLDER("3", .owner.pid = TEXT("3")))) },
	    .out = "a: paused " ANNS_PAUSE "; still running, and not stopped: ops@db3 pid 2; still running, and not stopped: ops@db3 pid 3\n",
	    .requests = "pause a 7200000 signed why=move\ninspect a no-runs\n" },
	{ .name = "a pause that is over by then has no end",
	    .words = "--pause 1ms good", .locks = { &good_job }, .out = "good: paused\n" },
	{ .name = "a pause without a reason has no parentheses",
	    .words = "--pause 1h a", .locks = { LOCK("a", SCHEDULED(0), PAUSED, .schedule.pause.why = NO_TEXT) },
	    .out = "a: paused until 2027-01-15 10:00:00 UTC by ann@web1\n" },
	{ .name = "a resume has the next due time, if there is one",
	    .words = "--resume paused late a", .locks = { &paused_job, &late_job, LOCK("a", .schedule.known = true) },
	    .out = "paused: resumed; next due in 1h\nlate: was not paused; next due 10m ago\na: was not paused\n",
	    .requests = "pause paused 0 signed\n" LINES },
	{ .name = "-q prints nothing",
	    .words = "--pause 1h -q good", .locks = { &good_job }, .requests = PAUSE("good") },
	{ .name = "operands keep their order, and only the matches of each are sorted",
	    .words = "--pause 1h paused *e* g* late",
	    .locks = { &late_job, &plain_job, &failed_job, &paused_job, &good_job },
	    .out = "paused: " ANY "\nfailed: paused\nlate: paused\ngood: paused\n" },
	{ .name = "a job takes precedence over the pattern that is its name",
	    .words = "--pause 1h g*", .locks = { &good_job, LOCK("g*", SCHEDULED(0)) },
	    .out = "g*: paused\n", .requests = "inspect g* no-runs\n" PAUSE("g*") },
	{ .name = "a pattern without a match stands for itself, also after one with a match",
	    .words = "--pause 1h g* x*", .locks = { &good_job }, .status = 1,
	    .out = "good: paused\n", .err = NO_JOB("x*") },
	{ .name = "a pattern includes a damaged lock, which may have a schedule",
	    .words = "--pause 1h *", .locks = { LOCK("a", DAMAGED), &good_job },
	    .events = { { .on = "pause a", .fails = 78 } }, .status = 78, .out = "good: paused\n", .err = "netflock: a: no luck\n" },
	{ .name = "nothing is paused if a pattern cannot be looked up",
	    .words = "--pause 1h good x*", .locks = { &good_job }, .events = { { .on = "inspect x*", .fails = 69 } },
	    .status = 69, .err = "netflock: x*: no luck\n", .requests = "inspect x* no-runs\n" },
	{ .name = "an outage ends it, and what was paused is reported",
	    .words = "--pause 1h good late failed", .locks = { &good_job, &late_job, &failed_job },
	    .events = { { .on = "pause late", .fails = 69 } }, .status = 69, .out = "good: paused\n", .err = "netflock: late: no luck\n" },
	{ .name = "the worst status counts",
	    .words = "--pause 1h good x", .locks = { &good_job }, .events = { { .on = "inspect good", .fails = 77 } }, .status = 77,
	    .err = "netflock: good: no luck\n" NO_JOB("x") },
	{ .name = "a crontab is paused before its jobs, which are sorted",
	    .words = "--pause 1h --reason move shop", .crontabs = { &shop }, .locks = { &shop_a, &shop_b },
	    .out = "shop/a: paused\nshop/b: paused\n",
	    .requests = "pause shop " ANY "\nroster shop\npause-crontab shop 3600000 " ANY "@" ANY "\nmove\npause shop/a " LINES },
	{ .name = "a job of a crontab that has no schedule yet is no error",
	    .words = "--resume shop", .crontabs = { &shop }, .locks = { &shop_b },
	    .out = "shop/b: was not paused" ANY "\n", .requests = LINES "pause-crontab shop 0 " ANY "\n\npause shop/a 0 signed\npause shop/b" LINES },
	{ .name = "one that cannot be paused is",
	    .words = "--pause 1h shop", .crontabs = { &shop }, .locks = { &shop_b },
	    .events = { { .on = "pause shop/a", .fails = 77 } }, .status = 77, .out = "shop/b: paused\n", .err = "netflock: shop/a: no luck\n" },
	{ .name = "an ACL need not cover the bare name of a crontab",
	    .words = "--pause 1h shop", .crontabs = { &shop }, .locks = { &shop_a },
	    .events = { { .on = "pause shop ", .fails = 77 } }, .out = "shop/a: paused\n" },
	{ .name = "a pattern pauses each crontab that it covers first",
	    .words = "--pause 1h *", .crontabs = { &shop },
	    .locks = { &shop_a, &shop_roster, LOCK("wiki/", .exists = false) }, .out = "shop/a: paused\n",
	    .requests = "inspect * no-runs\nlist exact match=*\npause-crontab shop " ANY "\n\npause-crontab wiki " ANY "\n\n"
			PAUSE("shop/a") "pause shop/b 3600000 signed\n" },
	{ .name = "a pattern for some jobs leaves their crontab alone",
	    .words = "--pause 1h shop/a*", .crontabs = { &shop }, .locks = { &shop_a, &shop_b, &shop_roster },
	    .out = "shop/a: paused\n", .requests = "inspect shop/a* no-runs\nlist" ANY "\n" PAUSE("shop/a") },
	{ .name = "an outage at the first crontab ends it",
	    .words = "--pause 1h *", .locks = { &shop_a, &shop_roster, LOCK("wiki/", .exists = false) },
	    .events = { { .on = "pause-crontab", .fails = 69 } }, .status = 69, .err = "netflock: shop: no luck\n" },
	{ .name = "an outage does not mean that there is no crontab",
	    .words = "--pause 1h x", .events = { { .on = "roster", .fails = 69 } }, .status = 69,
	    .err = "netflock: x: no luck\n" },
	{ .name = "a terminal gets a suggestion",
	    .words = "--pause 1h --io-timeout 1m a", .to = CALL_TERMINAL, .locks = { &shop_a }, .status = 1,
	    .out = NO_JOB("a") "netflock: a: did you mean " ANY "\n" },
	{ .name = "all jobs are paused although the reader has gone",
	    .words = "--pause 1h good late", .to = CALL_NO_READER, .locks = { &good_job, &late_job },
	    .requests = PAUSE("good") PAUSE("late") },
	{ .name = "a write error is an error",
	    .words = "--pause 1h good", .to = CALL_FULL, .locks = { &good_job }, .status = 71, .err = "netflock: cannot write" ANY "\n" },
	{ .name = NULL },
};

static const struct call wide_run = { .name = "the table of runs", .words = "history",
	.histories = { { .name = LONG_NAME, RUNS(RUN(0, .due = NOW - HOUR, .by = TEXT("ann@web1"), .why = TEXT("it hangs"),
	    .owner.user = TEXT("postgres"), .owner.host = TEXT("db3.example.org"), .owner.command = TEXT("pg_dump shop"))) } } };

#define UP_TO_WHO "NAME BEGAN (UTC) DUE (UTC) WHO "
#define BEGAN "\n" LONG_NAME " 2027-01-15 07:59:58 "

/* The widths lie on either side of those at which one more thing has to go. */
static const struct call_layout run_layouts[] = {
	{ .columns = 147, .table = ANY BEGAN "2027-01-15 07:00:00 postgres@db3.example.org:4711 " ANY "\n" },
	{ .columns = 146, .table = ANY BEGAN "2027-01-15 07:00:00 postgres@db3:4711 " ANY "\n" },
	{ .columns = 135, .table = ANY BEGAN "2027-01-15 07:00:00 postgres@db3:4711 " ANY "\n" },
	{ .columns = 134, .table = ANY BEGAN "2027-01-15 07:00 " ANY "\n" },
	{ .columns = 130, .table = UP_TO_WHO "WAITED RAN STATUS COMMAND RESET BY" BEGAN "01-15 07:00 " ANY "\n" },
	{ .columns = 125, .table = UP_TO_WHO "RAN STATUS COMMAND RESET BY" BEGAN ANY " pg_dump shop ann@web1: it hangs\n" },
	{ .columns = 115, .table = UP_TO_WHO "RAN STATUS COMMAND RESET BY" BEGAN ANY " pg_dum… ann@web1: it hangs\n" },
	{ .columns = 114, .table = UP_TO_WHO "RAN STATUS RESET BY" BEGAN ANY " ann@web1: it hangs\n" },
	{ .columns = 97, .table = UP_TO_WHO "RAN STATUS RESET BY" BEGAN ANY "db3:4711 2s 0 ann@web…\n" },
	{ .columns = 96, .table = UP_TO_WHO "RAN STATUS RESET BY" BEGAN ANY " postgres@db3 " ANY "\n" },
	{ .columns = 91, .table = "NAME BEGAN (UTC) WHO RAN STATUS RESET BY" BEGAN ANY "\n" },
	{ .columns = 80, .table = "NAME BEGAN (UTC) WHO RAN STATUS RESET BY" BEGAN ANY "\n" },
	{ .columns = 79, .table = "NAME BEGAN (UTC) WHO STATUS RESET BY" BEGAN ANY "\n" },
	{ .columns = 75, .table = ANY "\n" LONG_NAME " 2027-01-15 07:59 " ANY "\n" },
	{ .columns = 72, .table = ANY "\n" LONG_NAME " 01-15 07:59 " ANY "\n" },
	{ .columns = 20, .table = "NAME BEGAN (UTC) WHO STATUS RESET BY\npro…ices 01-15 07:59 postgres@db3 0 ann@web…\n" },
	{ .columns = 0 },
};
/* clang-format on */

static void
history_shows_runs_and_their_output(void **state)
{
	(void)state;
	check(histories);
	check(outputs);
	check_layouts(&wide_run, run_layouts);
}

static void
resets_take_locks_away(void **state)
{
	(void)state;
	check(resets);
	check(waits);
	check(sweeps);
}

static void
jobs_are_paused_and_resumed(void **state)
{
	(void)state;
	check(pauses);
}

static void
a_crontab_has_no_job_whose_name_is_longer_than_512_bytes(void **state)
{
	char jobs[2][512], requests[600];
	const struct roster roster = {
		.name = "shop", ONE_HOST, .names = NAMES(2, jobs[0], jobs[1])
	};
	const struct call calls[2] = { { .name = "only one job is paused",
	    .words = "--pause 1h shop",
	    .crontabs = { &roster },
	    .requests = requests } };

	(void)state;
	snprintf(jobs[0], sizeof(jobs[0]), "%0507d", 1);
	snprintf(jobs[1], sizeof(jobs[1]), "%0508d", 2);
	snprintf(requests, sizeof(requests),
	    LINES "\n\npause shop/%0507d 3600000 signed\n", 1);
	check(calls);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(history_shows_runs_and_their_output),
		cmocka_unit_test(resets_take_locks_away),
		cmocka_unit_test(jobs_are_paused_and_resumed),
		cmocka_unit_test(
		    a_crontab_has_no_job_whose_name_is_longer_than_512_bytes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
