/* SPDX-License-Identifier: MIT */
/* What the parts of the benchmark share; bench.c says what it is about. */
#ifndef BENCH_H
#define BENCH_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#define MAX_WAITERS 1000
#define NO_GOAL (-1.0)
#define ARGV(...) ((const char *const[]){ __VA_ARGS__, NULL })

extern const char *netflock, *self;
extern char dir[64], flock_link[96], flock_file[96], log_file[96], hold_fifo[96];
extern char socket_file[96], ca_file[96];
extern char unix_url[128], tcp_url[64], localhost_url[64], tls_url[64];

/* --- base.c: results, processes */
int64_t now_ns(void);
void pause_ms(int ms);
void die(const char *format, ...) __attribute__((format(printf, 1, 2), noreturn));
double median_us(int64_t *values, size_t n); /* sorts them */
/*
 * Ratios of one thing, each from a batch of its own: enough when their middle half lies within 5 %.  Before that the figure is
 * what this machine had to do besides, too.
 */
#define RATIOS_MAX 16
struct ratios {
	double all[RATIOS_MAX];
	size_t n;
};
bool settled(struct ratios *r); /* sorts them */
void shuffle(size_t *order, size_t n); /* a random permutation of 0 to N - 1 */
void say_unsettled(struct ratios *r);
void open_results(void);
void close_results(void);
void heading(const char *text);
/* One line of the table.  The goal is an upper limit: for RELATIVE if the row is compared with another one, else for the ratio if
 * there is one, else for the value. */
struct row {
	const char *name, *what, *unit;
	double value;
	double ratio;	     /* to flock(1); 0: none */
	const char *against; /* WHAT of the other row, or NULL */
	double relative;     /* to that row */
	double goal;	     /* or NO_GOAL */
};
void show_row(const struct row *row);
void result(const char *name, const char *what, double value, const char *unit, double goal); /* a row without ratios */
char *const *environment(const char *url, const char *locale); /* overwritten by the next call */
pid_t start(char *const envp[], const char *const argv[]);
pid_t start_quietly(char *const envp[], const char *const argv[]);
pid_t start_into(char *const envp[], const char *const argv[], int fd); /* its standard output */
int64_t timed(char *const envp[], const char *const argv[]); /* ns; dies unless the exit status is 0; discards standard output */

/* --- server.c: the server, the slow link */
void start_server(void);
size_t ask(const char *command, char *reply, size_t size);
int start_monitor(void);
int free_port(void);
/* A proxy to the server with half of RTT_MS each way; its port. */
int start_link(int rtt_ms);
void stop_link(void);
int link_trips(void); /* round trips of all clients since the last call */

/* --- holders.c: who holds the lock and who waits */
struct line {
	char what[8], id[16];
	int64_t at;
	int pid;
	char state;
};

struct how {
	bool by_flock;
	const char *program; /* NULL: the netflock that is measured */
	const char *url;   /* NULL: the unix socket */
	const char *cacert; /* NULL: none */
	const char *ttl;   /* NULL: the default */
};

int stamp(int argc, char *argv[]);
size_t read_log(struct line *lines, size_t max);
void empty_log(void);
void wait_for_lines(size_t wanted);
int waiting(bool by_flock);
pid_t contend(const struct how *how, const char *id, int old);
pid_t wait_behind(const struct how *how, int number, int old);
void let_go(int holders); /* of those called "hold" */
pid_t first_child(pid_t pid);

/* --- the goals */
void bench_start(size_t batches);
void bench_start_without_locale(size_t batches);
void bench_by_script(const char *script, size_t rounds);
void bench_busy(size_t batches);
void bench_hand_over(int waiters, int rounds, double goal);
double hand_over_us(const char *program, int waiters); /* the median, while one queue drains */
void bench_baseline(void);
void bench_hand_over_tls(int waiters, int rounds);
void bench_fairness(int contenders, int seconds);
void bench_link(int rounds);
void bench_requests(void);
void bench_scripts(int rounds);
void bench_scale(int waiting, int seconds);
void bench_waiting(const char *ttl, int seconds);
void bench_kill(int rounds);
void bench_vanish(int rounds);

#endif
