/* SPDX-License-Identifier: MIT */
/*
 * How fast netflock is, next to flock(1), in one run; docs/internals/benchmark.md explains the rows.
 * Absolute times move from machine to machine, so the goals are ratios; the two
 * programs take turns and medians are shown.  A table goes to stdout, the same as JSON to build/bench.json.
 *
 * usage: bench NETFLOCK [MODE]           the modes are in the table above main()
 *        bench --stamp FILE ID [OLD]    the command that is run under the locks: its start and end go to FILE
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"

const char *netflock, *self;
char dir[64], flock_link[96], flock_file[96], log_file[96], hold_fifo[96];
char socket_file[96], ca_file[96];
char unix_url[128], tcp_url[64], localhost_url[64], tls_url[64];

/* Whatever is left of what was started ends up as a child of this process. */
static void
kill_the_rest(void)
{
	char path[64];
	int pid;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/self/task/%d/children", (int)getpid());
	do {
		if ((f = fopen(path, "r")) == NULL)
			return;
		while (fscanf(f, "%d", &pid) == 1)
			kill(pid, SIGKILL);
		fclose(f);
	} while (waitpid(-1, NULL, 0) > 0);
}

static void
remove_files(void)
{
	const char *const rm[] = { "rm", "-rf", dir, NULL };
	pid_t pid;

	if (posix_spawnp(&pid, rm[0], NULL, NULL, (char *const *)(uintptr_t)rm, NULL) == 0)
		waitpid(pid, NULL, 0);
}

/* The work is done in a child: so it is tidied up after errors and Ctrl-C, too.  Returns in the child. */
static void
supervise(void)
{
	sigset_t all, old;
	int signo, status = 1 << 8;
	pid_t worker, pid;

	sigemptyset(&all);
	sigaddset(&all, SIGINT);
	sigaddset(&all, SIGTERM);
	sigaddset(&all, SIGHUP);
	sigaddset(&all, SIGCHLD);
	sigprocmask(SIG_BLOCK, &all, &old);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	if ((worker = fork()) == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		sigprocmask(SIG_SETMASK, &old, NULL);
		return;
	}
	for (bool done = worker == -1; !done;) {
		sigwait(&all, &signo);
		done = signo != SIGCHLD;
		while (!done && (pid = waitpid(-1, &status, WNOHANG)) > 0)
			done = pid == worker;
		if (signo != SIGCHLD)
			status = (128 + signo) << 8;
	}
	kill_the_rest();
	remove_files();
	exit(WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

/* Thousands of connections, for us and the server: enough, or as many as we may have. */
static void
raise_limit(void)
{
	struct rlimit files = { 25000, 25000 };

	if (setrlimit(RLIMIT_NOFILE, &files) == 0 || getrlimit(RLIMIT_NOFILE, &files) == -1)
		return;
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

static void
set_up(const char *program)
{
	static char path[4096], target[4096];
	ssize_t n = readlink("/proc/self/exe", path, sizeof(path) - 1);

	self = n > 0 ? path : "build/bench";
	netflock = program;
	strcpy(dir, "/tmp/nfbench.XXXXXX");
	if (mkdtemp(dir) == NULL)
		die("%s: %s", dir, strerror(errno));
	supervise();
	signal(SIGPIPE, SIG_IGN);
	snprintf(flock_file, sizeof(flock_file), "%s/lock", dir);
	snprintf(flock_link, sizeof(flock_link), "%s/flock", dir);
	if (realpath(program, target) == NULL || symlink(target, flock_link) == -1)
		die("%s: %s", flock_link, strerror(errno));
	snprintf(log_file, sizeof(log_file), "%s/log", dir);
	snprintf(hold_fifo, sizeof(hold_fifo), "%s/fifo", dir);
	if (mkfifo(hold_fifo, 0600) == -1)
		die("%s: %s", hold_fifo, strerror(errno));
	close(open(flock_file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
	open_results();
	raise_limit();
	start_server();
}

static void
show_load(const char *when)
{
	double load[3] = { 0, 0, 0 };

	if (getloadavg(load, 3) > 0)
		result("machine", when, load[0], "", NO_GOAL);
}

static void
context(void)
{
	char info[8192], *version;

	ask("INFO server", info, sizeof(info));
	version = strstr(info, "_version:");
	printf("%ld processors, server %.*s\n", sysconf(_SC_NPROCESSORS_ONLN),
	    version != NULL ? (int)strcspn(version + 9, "\r") : 1, version != NULL ? version + 9 : "?");
}

enum effort { QUICK, NORMAL, FULL };

static size_t
batches(enum effort effort)
{
	return effort == QUICK ? 1 : RATIOS_MAX;
}

static void
start_rows(enum effort effort)
{
	bench_start(batches(effort));
	bench_start_without_locale(batches(effort));
}

static void
hand_over_rows(enum effort effort)
{
	const double goal = 1.40;
	bool quick = effort == QUICK;

	heading("hand-over: from the end of one command to the start of the next, LANG=C.UTF-8");
	bench_hand_over(1, quick ? 5 : 120, NO_GOAL);
	bench_hand_over(20, quick ? 1 : 12, goal);
	bench_hand_over(50, quick ? 1 : 8, goal);
	if (!quick)
		bench_hand_over(200, 4, goal);
	if (effort == FULL)
		bench_hand_over(1000, 1, NO_GOAL);
	bench_hand_over_tls(20, quick ? 1 : 8);
}

static void
baseline_rows(enum effort effort)
{
	if (effort == QUICK)
		return;
	heading("a wrap and a hand-over relative to 3.0.0, medians");
	bench_baseline();
}

static void
job_rows(enum effort effort)
{
	heading("job health: a tenth of the jobs is held and a tenth is failing, medians");
	bench_by_script("tests/systems/bench/jobs.py", effort == QUICK ? 1 : 3);
}

static void
server_rows(enum effort effort)
{
	heading("the server's processor time for one call, medians");
	bench_by_script("tests/systems/bench/cost.py", effort == QUICK ? 5 : 40);
	heading("a burst of calls for 100 scheduled jobs, with warm and empty script caches");
	bench_by_script("tests/systems/bench/burst.py", effort == QUICK ? 1000 : 5000);
}

static void
crontab_rows(enum effort effort)
{
	heading("a crontab: a pass and an idle loop, medians");
	bench_by_script("tests/systems/bench/crontab.py", effort == QUICK ? 1 : 9);
}

static void
fleet_rows(enum effort effort)
{
	heading("an idle pass among 1,000 hosts and among 3: the server's time and bytes");
	bench_by_script("tests/systems/bench/fleet.py", effort == FULL ? 15 : 3);
}

/* The seconds are a multiple of the 3 s between renewals. */
static void
idle_rows(enum effort effort)
{
	heading("an idle holder: wake-ups per second, once its job is ten seconds old");
	bench_by_script("tests/systems/bench/idle.py", effort == QUICK ? 6 : 15);
}

static void
outage_rows(enum effort effort)
{
	if (effort == QUICK)
		return;
	heading("an outage of 10 s: the processor time of 50 holders among 3,000 other processes");
	bench_by_script("tests/systems/bench/outage.py", 10);
}

static void
supervisor_rows(enum effort effort)
{
	if (effort == QUICK)
		return;
	heading("watching a job: processor time relative to 3.0.0, medians");
	bench_by_script("tests/systems/bench/supervisor.py", 3);
}

static void
link_rows(enum effort effort)
{
	bench_link(effort == QUICK ? 3 : 9);
	heading("calls for many jobs: round trips");
	bench_by_script("tests/systems/bench/many.py", 200);
	if (effort != QUICK)
		bench_by_script("tests/systems/bench/many.py", 5000);
}

static void
all_rows(enum effort effort)
{
	bool quick = effort == QUICK;

	start_rows(effort);
	hand_over_rows(effort);
	baseline_rows(effort);
	link_rows(effort);
	heading("requests: round trips, and commands (several travel in one write)");
	bench_requests();
	heading("what locks cost the server");
	bench_scripts(quick ? 50 : 400);
	bench_scale(quick ? 500 : 10000, quick ? 1 : 3);
	server_rows(effort);
	job_rows(effort);
	crontab_rows(effort);
	if (!quick)
		fleet_rows(effort);
	heading("killed with SIGKILL, vanished");
	bench_kill(quick ? 3 : 15);
	bench_vanish(quick ? 1 : 5);
	heading("fairness: as many contenders at any time, each replaced when it is done");
	bench_fairness(8, quick ? 1 : 4);
	bench_fairness(32, quick ? 1 : 4);
	if (!quick)
		bench_fairness(200, 6);
	heading("waiting and holding");
	bench_waiting("1200ms", quick ? 3 : 10);
	bench_waiting("30s", quick ? 3 : 20);
	idle_rows(effort);
	outage_rows(effort);
	supervisor_rows(effort);
	heading("a busy lock, -n");
	bench_busy(batches(effort));
	heading("peers, in turn with netflock");
	bench_by_script("tests/systems/bench/peers.py", quick ? 3 : 15);
	heading("Python libraries: what they cost, and netflock with their locks");
	bench_by_script("tests/systems/bench/libraries.py", quick ? 3 : 9);
	heading("Sentinels, a cluster and five servers that vote, next to the plain URL of one server");
	bench_by_script("tests/systems/bench/topologies.py", quick ? 3 : 15);
}

static const struct mode {
	const char *name;
	void (*measure)(enum effort);
	enum effort effort;
} modes[] = {
	{ "all", all_rows, NORMAL }, /* the default */
	{ "quick", all_rows, QUICK },
	{ "full", all_rows, FULL },
	{ "start", start_rows, NORMAL },
	{ "hand-over", hand_over_rows, NORMAL },
	{ "baseline", baseline_rows, NORMAL },
	{ "slow-link", link_rows, NORMAL },
	{ "server", server_rows, NORMAL },
	{ "jobs", job_rows, NORMAL },
	{ "crontab", crontab_rows, NORMAL },
	{ "fleet", fleet_rows, NORMAL },
	{ "idle", idle_rows, NORMAL },
	{ "outage", outage_rows, NORMAL },
	{ "supervisor", supervisor_rows, NORMAL },
	{ .name = NULL },
};

/* Exits if the arguments are wrong. */
static const struct mode *
chosen_mode(int argc, char *argv[])
{
	if (argc == 2)
		return modes;
	for (const struct mode *mode = modes; argc == 3 && mode->name != NULL; mode++)
		if (strcmp(argv[2], mode->name) == 0)
			return mode;
	fputs("usage: bench NETFLOCK [", stderr);
	for (const struct mode *mode = modes; mode->name != NULL; mode++)
		fprintf(stderr, "%s%s", mode->name, mode[1].name != NULL ? " | " : "]\n");
	exit(64);
}

int
main(int argc, char *argv[])
{
	const struct mode *mode;

	if (argc >= 4 && strcmp(argv[1], "--stamp") == 0)
		return stamp(argc, argv);
	mode = chosen_mode(argc, argv);
	setvbuf(stdout, NULL, _IOLBF, 0);
	set_up(argv[1]);
	context();
	show_load("load average before");
	mode->measure(mode->effort);
	heading("disturbance");
	show_load("load average after");
	close_results();
	return 0;
}
