/* SPDX-License-Identifier: MIT */
/*
 * Work whose progress can be seen from outside: every 10 ms it appends the time
 * of CLOCK_BOOTTIME, in nanoseconds, to FILE.  It ends after two minutes.
 *
 * usage: worker plain|clean|ignore|fork|count FILE
 *
 *     clean    after TERM, INT or HUP it works for one more second
 *     ignore   it ignores these signals
 *     fork     it forks every 2 ms; a child that becomes an orphan works on
 *     count    it prints a line for each TERM, and works on; its steps take
 *              100 ms, so that many workers fit into a CPU limit
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define STEPS_PER_SECOND 100

static volatile sig_atomic_t steps_left = 120 * STEPS_PER_SECOND;

static void
clean_up(int number)
{
	(void)number;
	if (steps_left > STEPS_PER_SECOND)
		steps_left = STEPS_PER_SECOND;
}

static void
sleep_ms(long ms)
{
	nanosleep(&(struct timespec){ 0, ms * 1000000 }, NULL);
}

static void
record(int fd)
{
	struct timespec now;

	clock_gettime(CLOCK_BOOTTIME, &now);
	dprintf(fd, "%lld%09ld\n", (long long)now.tv_sec, now.tv_nsec);
}

/* Returns only in a child whose parent has died. */
static void
fork_constantly(int fd)
{
	pid_t parent = getpid();

	signal(SIGCHLD, SIG_IGN);
	for (int i = 0; i < 5 * steps_left; i++) {
		if (i % 5 == 0)
			record(fd);
		if (fork() == 0) {
			sleep_ms(20);
			if (getppid() != parent)
				return;
			_exit(0);
		}
		sleep_ms(2);
	}
	_exit(0);
}

static void
print_term(int number)
{
	(void)number;
	if (write(STDOUT_FILENO, "TERM\n", 5) == -1)
		_exit(74);
}

static void
count_terms(int fd)
{
	struct sigaction action = { .sa_handler = print_term };

	sigaction(SIGTERM, &action, NULL);
	for (; steps_left > 0; steps_left -= STEPS_PER_SECOND / 10) {
		record(fd);
		sleep_ms(100);
	}
	_exit(0);
}

int
main(int argc, char **argv)
{
	struct sigaction action = { .sa_handler = clean_up };
	int fd =
	    argc == 3 ? open(argv[2], O_WRONLY | O_CREAT | O_APPEND, 0666) : -1;

	if (fd == -1)
		return 64;
	if (strcmp(argv[1], "ignore") == 0)
		action.sa_handler = SIG_IGN;
	if (strcmp(argv[1], "ignore") == 0 || strcmp(argv[1], "clean") == 0) {
		sigaction(SIGTERM, &action, NULL);
		sigaction(SIGINT, &action, NULL);
		sigaction(SIGHUP, &action, NULL);
	}
	if (strcmp(argv[1], "fork") == 0)
		fork_constantly(fd);
	if (strcmp(argv[1], "count") == 0)
		count_terms(fd);
	for (; steps_left > 0; steps_left--) {
		record(fd);
		sleep_ms(1000 / STEPS_PER_SECOND);
	}
	return 0;
}
