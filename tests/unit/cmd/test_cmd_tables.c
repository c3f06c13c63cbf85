/* SPDX-License-Identifier: MIT */
/* suite: tier=quick area=operator,crontab limit=120 */
/*
 * The layout of each table of status and history: its columns, their alignment,
 * and what a narrow table gives up.  Other tests name only the cells that they
 * are about, so a new column changes only its table's test in this file.
 */
#include "check.h"
#include "fixtures.h"

/* The table that a call prints at that width. */
struct layout {
	unsigned short columns; /* 0 ends an array */
	bool is_piped; /* the width is that of COLUMNS, not a terminal's */
	const char *table;
};

/* clang-format off */
#define LONG_NAME "production/billing/invoices"
#define POD "billing-worker-7d9f8c6b5-x2x9z"
#define ON(name) .owner.host = TEXT(name)

static const struct call lock_tables[] = {
	{ .name = "a script gets the fence, and no reason",
	    .words = "status", .locks = { LOCK("a", HELD(.owner.reason = TEXT("upgrade"))) },
	    .out = "NAME  STATE  HOLDER        HELD FOR  LEASE  WAITERS  FENCE  COMMAND\n"
		   "a     held   ops@db3:4711        5s    20s        0      7  pg_dump\n" },
	{ .name = "a terminal gets the reason in place of the fence",
	    .words = "status", .to = CALL_TERMINAL, .columns = 80,
	    .locks = { LOCK("nightly/billing", HELD(.owner.reason = TEXT("disk swap"))) },
	    .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS REASON COMMAND\n" ANY " disk swap pg_dump\n" },
	{ .name = "a terminal without a size has 80 columns",
	    .words = "status", .to = CALL_TERMINAL, .has_no_size = true,
	    .locks = { LOCK("a", HELD(.owner.command = TEXT("pg_dump --format custom --jobs 4 --file /srv/backup"))) },
	    .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND\n"
		     "a held ops@db3:4711 5s 20s 0 pg_dump --format custom --jobs 4…\n" },
	{ .name = "a long host name leaves room for the command",
	    .words = "status", .to = CALL_TERMINAL, .columns = 80,
	    .locks = { LOCK("/run/lock/sync-orders.lock", HELD(ON(POD), .owner.command = TEXT("./sync-orders"))) },
	    .table = ANY "\n/run/lock/sync-orders.lock held billing…b5-x2x9z " ANY " ./sync…\n" },
	{ .name = "similar host names still differ, also beside a longer one",
	    .words = "status", .to = CALL_TERMINAL, .columns = 80,
	    .locks = { LOCK("billing-export-nightly-0", HELD(ON("ip-172-131-130-244.ec2.internal"))),
		LOCK("b", HELD(ON("ip-172-132-130-244.ec2.internal"))), LOCK("c", HELD(ON(POD "-in-some-cluster"))) },
	    .table = ANY "\nb held ip-172-132-130-244 " ANY "\n" ANY " ip-172-131-130-244 " ANY "\nc held billing-…e-cluster " ANY "\n" },
	{ .name = "so do the names of locks",
	    .words = "status", .variable = "COLUMNS=40",
	    .locks = { LOCK("production/eu-1/billing/export", HELD()), LOCK("production/eu-2/billing/export", HELD()) },
	    .table = ANY "\nproducti…-1/billing/export " ANY "\nproducti…-2/billing/export " ANY "\n" },
	{ .name = "wide characters are aligned in any locale",
	    .words = "status", .variable = "LC_ALL=C", .locks = { LOCK("e✅f", HELD()), LOCK("日本", HELD()) },
	    .out = "NAME  " ANY "\ne✅f  held" ANY "\n日本  held" ANY "\n" },
	{ .name = NULL },
};

static const struct call wide_lock = { .name = "the table of locks", .words = "status --match *",
	.locks = { LOCK(LONG_NAME, .holder_total = 99,
	    HELD(.limit = 1000, .owner.host = TEXT("db3.example.org"), .owner.command = TEXT("pg_dump shop"))) } };

#define SLOTS "\n" LONG_NAME " slots 100/1000 "

/* The widths lie on either side of those at which one more thing has to go. */
static const struct layout lock_layouts[] = {
	{ .columns = 113, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS FENCE COMMAND" SLOTS "ops@db3.example.org:4711 +99 5s 20s 0 7 pg_dump shop\n" },
	{ .columns = 112, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND" SLOTS "ops@db3.example.org:4711 +99 5s 20s 0 pg_dump shop\n" },
	{ .columns = 106, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND" SLOTS "ops@db3:4711 +99 5s 20s 0 pg_dump shop\n" },
	{ .columns = 90, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND" SLOTS "ops@db3:4711 +99 5s 20s 0 pg_dum…\n" },
	{ .columns = 89, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS" SLOTS "ops@db3:4711 +99 5s 20s 0\n" },
	{ .columns = 81, .table = "NAME STATE HOLDER HELD FOR WAITERS" SLOTS "ops@db3:4711 +99 5s 0\n" },
	{ .columns = 75, .table = "NAME STATE HOLDER HELD FOR WAITERS" SLOTS "ops@db3 +99 5s 0\n" },
	{ .columns = 70, .table = "NAME STATE HOLDER WAITERS" SLOTS "ops@db3 +99 0\n" },
	{ .columns = 61, .table = "NAME STATE HOLDER" SLOTS "ops@db3 +99\n" },
	{ .columns = 41, .table = "NAME STATE HOLDER\nproduc…nvoices slots 100/1000 ops@db3 +99\n" },
	{ .columns = 20, .table = "NAME STATE HOLDER\npro…ices slots 100/1… ops@db3 +99\n" },
	{ .columns = 112, .is_piped = true, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND" SLOTS "ops@db3.example.org:4711 +99 5s 20s 0 pg_dump shop\n" },
	{ .columns = 100, .is_piped = true, .table = "NAME STATE HOLDER HELD FOR LEASE WAITERS" SLOTS "ops@db3.example.org:4711 +99 5s 20s 0\n" },
	{ .columns = 93, .is_piped = true, .table = "NAME STATE HOLDER HELD FOR WAITERS" SLOTS "ops@db3.example.org:4711 +99 5s 0\n" },
	{ .columns = 87, .is_piped = true, .table = "NAME STATE HOLDER HELD FOR WAITERS" SLOTS "ops@db3:4711 +99 5s 0\n" },
	{ .columns = 0 },
};

static const struct call job_tables[] = {
	{ .name = "the durations of a job are aligned to the right",
	    .words = "status --all", .locks = { LOCK("a", HELD(), SUCCEEDED(HOUR), SKIPPED(MINUTE), SCHEDULED(0)) },
	    .out = "NAME  STATE  RUNNING  LAST RESULT  HOST  RAN  LAST SUCCESS  LAST SKIP      HEALTH  NEXT DUE  SCHEDULE\n"
		   "a     held        5s  success      db3    2s        1h ago  1m ago (busy)  ok      in 1h     0 */2 * * * (CET)\n" },
	{ .name = "an idle job without a schedule has fewer columns",
	    .words = "status --all", .locks = { &plain_job },
	    .table = "NAME STATE LAST RESULT HOST RAN LAST SUCCESS LAST SKIP\nplain " ANY "\n" },
	{ .name = "a long host name is cut before the next due time or the line of a crontab goes",
	    .words = "status --all", .to = CALL_TERMINAL, .columns = 80, .crontabs = { &shop_with_file },
	    .locks = { LOCK("shop/a", SCHEDULED(0), SUCCEEDED(HOUR), .summary.host = TEXT(POD), .schedule.of_crontab = true) },
	    .table = "NAME STATE LAST RESULT HOST LAST SUCCESS HEALTH NEXT DUE LINE\nshop/a free success billing-wo…c6b5-x2x9z 1h ago ok in 1h 3,4\n" },
	{ .name = NULL },
};

static const struct call wide_job = { .name = "the table of jobs", .words = "status --all",
	.locks = { LOCK(LONG_NAME, HELD(), SCHEDULED(0), PAUSED, SUCCEEDED(HOUR), SKIPPED(MINUTE), .summary.host = TEXT("db3.ex.org")) } };

#define UP_TO_RESULT "NAME STATE RUNNING LAST RESULT "
#define ANY_ROW "\n" LONG_NAME " " ANY "\n"

/* The host, the next due time and the running time stay down to 80 columns. */
static const struct layout job_layouts[] = {
	{ .columns = 185, .table = ANY "\n" ANY " db3.ex.org " ANY " (CET) for 2h " ANNS_PAUSE "\n" },
	{ .columns = 184, .table = ANY "\n" ANY " db3 " ANY " (CET) for 2h " ANNS_PAUSE "\n" },
	{ .columns = 178, .table = ANY "\n" ANY " * for 2h " ANNS_PAUSE "\n" },
	{ .columns = 172, .table = UP_TO_RESULT "HOST RAN LAST SUCCESS LAST SKIP HEALTH NEXT DUE SCHEDULE PAUSE\n" ANY " * for 2h by ann@web1 (move)\n" },
	{ .columns = 142, .table = UP_TO_RESULT "HOST RAN LAST SUCCESS HEALTH NEXT DUE SCHEDULE PAUSE" ANY_ROW },
	{ .columns = 128, .table = UP_TO_RESULT "HOST LAST SUCCESS HEALTH NEXT DUE SCHEDULE PAUSE" ANY_ROW },
	{ .columns = 124, .table = UP_TO_RESULT "HOST LAST SUCCESS HEALTH NEXT DUE PAUSE\n" ANY " (move)\n" },
	{ .columns = 98, .table = UP_TO_RESULT "HOST LAST SUCCESS HEALTH NEXT DUE PAUSE\n" ANY " for 2h by…\n" },
	{ .columns = 97, .table = UP_TO_RESULT "HOST LAST SUCCESS HEALTH NEXT DUE" ANY_ROW },
	{ .columns = 80, .table = UP_TO_RESULT "HOST HEALTH NEXT DUE" ANY_ROW },
	{ .columns = 79, .table = UP_TO_RESULT "LAST SUCCESS HEALTH" ANY_ROW },
	{ .columns = 72, .table = UP_TO_RESULT "HEALTH" ANY_ROW },
	{ .columns = 59, .table = "NAME STATE LAST RESULT HEALTH" ANY_ROW },
	{ .columns = 51, .table = "NAME LAST RESULT HEALTH" ANY_ROW },
	{ .columns = 20, .table = "NAME LAST RESULT HEALTH\npro…ices success paused\n" },
	{ .columns = 100, .is_piped = true, .table = UP_TO_RESULT "LAST SUCCESS HEALTH PAUSE" ANY_ROW },
	{ .columns = 80, .is_piped = true, .table = UP_TO_RESULT "LAST SUCCESS HEALTH" ANY_ROW },
	{ .columns = 0 },
};

static const struct call long_job = { .name = "a job with long names", .words = "status --all",
	.locks = { LOCK(LONG_NAME "/reminders/letters/quarterly", HELD(), SUCCEEDED(HOUR), .summary.host = TEXT("webserver-berlin")) } };

static const struct layout long_job_layouts[] = {
	{ .columns = 80, .table = "NAME RUNNING LAST RESULT HOST\n" ANY " 5s success webse…berlin\n" },
	{ .columns = 79, .table = "NAME STATE LAST RESULT\n" ANY "\n" },
	{ .columns = 0 },
};

static const struct call host_tables[] = {
	{ .name = "the last pass of a host is aligned to the right",
	    .words = "status shop", .crontabs = { CRONTAB("shop", ONE_HOST) },
	    .out = LINES "HOST  ROLE    LAST PASS  USER  ZONE  FILE HASH\nweb1  active    30s ago  ops   CET   00000a01\n" },
	{ .name = NULL },
};

static const struct call wide_host = { .name = "the table of hosts", .words = "status shop",
	.crontabs = { CRONTAB("shop", HOSTS(1, HOST("webserver-berlin.example.org", .zone = "America/New_York", .bad_line = 4))) } };

#define UP_TO_PASS LINES "\n\nHOST ROLE LAST PASS"
#define BERLIN "\nwebserver-berlin standby 30s ago"

static const struct layout host_layouts[] = {
	{ .columns = 91, .table = UP_TO_PASS " USER ZONE FILE HASH INVALID LINE\nwebserver-berlin.example.org " ANY "\n" },
	{ .columns = 90, .table = UP_TO_PASS " USER ZONE FILE HASH INVALID LINE" BERLIN " ops America/New_York 00000a01 4\n" },
	{ .columns = 78, .table = UP_TO_PASS " USER ZONE FILE HASH" BERLIN " ops America/New_York 00000a01\n" },
	{ .columns = 65, .table = UP_TO_PASS " ZONE FILE HASH" BERLIN " America/New_York 00000a01\n" },
	{ .columns = 57, .table = UP_TO_PASS " ZONE FILE HASH" BERLIN " America/New… 00000a01\n" },
	{ .columns = 56, .table = UP_TO_PASS " FILE HASH" BERLIN " 00000a01\n" },
	{ .columns = 43, .table = UP_TO_PASS BERLIN "\n" },
	{ .columns = 20, .table = UP_TO_PASS "\nwebserv… standby 30s ago\n" },
	{ .columns = 0 },
};

static const struct call run_tables[] = {
	{ .name = "a run has every column",
	    .words = "history a",
	    .histories = { { .name = "a", RUNS(RUN(MINUTE, .status = 76, .due = NOW - HOUR, .reset = true, .by = TEXT("ann@web1"), .why = TEXT("it hangs")),
		RUN(HOUR, .status = -1, .reset = true, .by = TEXT("bob@web2"))) } },
	    .out = "BEGAN (UTC)          DUE (UTC)            WHO           WAITED  RAN  STATUS    COMMAND  RESET BY\n"
		   "2027-01-15 07:58:58  2027-01-15 07:00:00  ops@db3:4711   100ms   2s  76 reset  pg_dump  ann@web1: it hangs\n"
		   "2027-01-15 06:59:58  -                    ops@db3:4711   100ms   2s  reset     pg_dump  bob@web2\n",
	    .requests = "history a\n" },
	{ .name = "a script gets no reason, and a plain run has fewer columns",
	    .words = "history a", .histories = { { .name = "a", RUNS(RUN(0, .owner.reason = TEXT("upgrade"))) } },
	    .table = "BEGAN (UTC) WHO WAITED RAN STATUS COMMAND\n" ANY " 0 pg_dump\n" },
	{ .name = "a terminal gets the reason",
	    .words = "history a", .to = CALL_TERMINAL, .columns = 80,
	    .histories = { { .name = "a", RUNS(RUN(0, .owner.reason = TEXT("disk swap"))) } },
	    .table = "BEGAN (UTC) WHO WAITED RAN STATUS REASON COMMAND\n" ANY " disk swap pg_dump\n" },
	{ .name = "a long host name leaves room for the command",
	    .words = "history a", .to = CALL_TERMINAL, .columns = 80,
	    .histories = { { .name = "a", RUNS(RUN(0, ON(POD "-in-some-cluster"), .owner.command = TEXT("./backup-nightly"))) } },
	    .table = ANY "\n" ANY "cluster " ANY " ./backup-night" ANY "\n" },
	{ .name = "similar host names still differ, also beside a longer one",
	    .words = "history", .to = CALL_TERMINAL, .columns = 80,
	    .histories = { { .name = "billing-export-nightly-0", RUNS(RUN(0, ON("ip-172-131-130-244.ec2.internal")),
		RUN(1, ON("ip-172-132-130-244.ec2.internal")), RUN(2, ON(POD "-in-some-cluster"), .by = TEXT("ann@web1"))) } },
	    .table = ANY "\n" ANY "1-130-244 " ANY "\n" ANY "2-130-244 " ANY "\n" ANY " bil" ANY "er " ANY "\n" },
	{ .name = "a narrow table drops the seconds before the year",
	    .words = "history a", .to = CALL_TERMINAL, .columns = 74,
	    .histories = { { .name = "a", RUNS(RUN(0, .due = NOW - HOUR)) } }, .table = ANY "\n2027-01-15 07:59:58 01-15 07:00 " ANY "\n" },
	{ .name = NULL },
};

static const struct call wide_run = { .name = "the table of runs", .words = "history",
	.histories = { { .name = LONG_NAME, RUNS(RUN(0, .due = NOW - HOUR, .by = TEXT("ann@web1"), .why = TEXT("it hangs"),
	    .owner.user = TEXT("postgres"), .owner.host = TEXT("db3.example.org"), .owner.command = TEXT("pg_dump shop"))) } } };

#define UP_TO_WHO "NAME BEGAN (UTC) DUE (UTC) WHO "
#define BEGAN "\n" LONG_NAME " 2027-01-15 07:59:58 "

/* The widths lie on either side of those at which one more thing has to go. */
static const struct layout run_layouts[] = {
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
	{ .columns = 80, .is_piped = true, .table = "NAME BEGAN (UTC) WHO RAN STATUS RESET BY" BEGAN ANY "\n" },
	{ .columns = 60, .is_piped = true, .table = "NAME BEGAN (UTC) WHO STATUS RESET BY\nproductio…/invoices 01-15 07:59 " ANY "\n" },
	{ .columns = 0 },
};
/* clang-format on */

static void
check_layouts(const struct call *c, const struct layout *layouts)
{
	struct call calls[25] = {};
	char names[COUNT(calls)][100], variables[COUNT(calls)][20];

	for (size_t i = 0; layouts[i].columns > 0; i++) {
		const struct layout *l = &layouts[i];

		assert_true(i + 1 < COUNT(calls));
		snprintf(names[i], sizeof(*names), "%s at %d%s", c->name,
		    l->columns, l->is_piped ? ", piped" : "");
		snprintf(
		    variables[i], sizeof(*variables), "COLUMNS=%d", l->columns);
		calls[i] = *c;
		calls[i].name = names[i];
		calls[i].to = l->is_piped ? CALL_FILES : CALL_TERMINAL;
		calls[i].variable = l->is_piped ? variables[i] : nullptr;
		calls[i].columns = l->columns;
		calls[i].table = l->table;
	}
	check(calls);
}

TEST(the_table_of_locks_has_its_layout)
{
	check(lock_tables);
	check_layouts(&wide_lock, lock_layouts);
}

TEST(the_table_of_jobs_has_its_layout)
{
	check(job_tables);
	check_layouts(&wide_job, job_layouts);
	check_layouts(&long_job, long_job_layouts);
}

TEST(the_table_of_hosts_has_its_layout)
{
	check(host_tables);
	check_layouts(&wide_host, host_layouts);
}

TEST(the_table_of_runs_has_its_layout)
{
	check(run_tables);
	check_layouts(&wide_run, run_layouts);
}

RUN_TESTS()
