/* SPDX-License-Identifier: MIT */
#include "base/os/task.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* Enough for DNS and TLS.  The default follows ulimit -s, and may not be. */
#define STACK_SIZE 1048576

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

/* The work of task_within().  Its thread closes DONE after that. */
struct bounded {
	void (*run)(void *);
	void *arg;
	int done;
};

static int
start(pthread_t *thread, int state, void *(*run)(void *), void *arg)
{
	pthread_attr_t attributes;
	int error;

	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_SIZE);
	pthread_attr_setdetachstate(&attributes, state);
	error = pthread_create(thread, &attributes, run, arg);
	pthread_attr_destroy(&attributes);
	return error;
}

int
task_thread(void *(*run)(void *), void *arg)
{
	pthread_t thread;

	return start(&thread, PTHREAD_CREATE_DETACHED, run, arg);
}

static void *
run_bounded(void *arg)
{
	const struct bounded *work = arg;
	sigset_t all;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, NULL);
	work->run(work->arg);
	close(work->done);
	return NULL;
}

bool
task_within(int ms, void (*run)(void *), void *arg)
{
	static struct bounded work;
	int ends[2] = { -1, -1 };
	bool has_pipe = pipe2(ends, O_CLOEXEC) == 0, in_time = true;
	pthread_t thread;

	work = (struct bounded){ .run = run, .arg = arg, .done = ends[1] };
	if (!has_pipe ||
	    start(&thread, PTHREAD_CREATE_JOINABLE, run_bounded, &work) != 0) {
		close(ends[1]);
		run(arg);
	} else if (poll(&(struct pollfd){ .fd = ends[0] }, 1, ms) != 0) {
		pthread_join(thread, NULL);
	} else {
		in_time = false;
	}
	close(ends[0]);
	return in_time;
}

void
task_lock(void)
{
	pthread_mutex_lock(&mutex);
}

void
task_unlock(void)
{
	pthread_mutex_unlock(&mutex);
}

void
task_die_with(pid_t parent)
{
	pid_t now;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	now = getppid(); /* 0: the parent is in another PID namespace */
	if (now != parent && now != 0) /* it died before the prctl */
		_exit(128 + SIGKILL);
}

pid_t
task_fork(int type, int *end)
{
	int ends[2];
	pid_t pid;

	*end = -1;
	if (socketpair(AF_UNIX, type, 0, ends) == -1)
		return -1;
	pid = fork();
	close(ends[pid != 0]);
	if (pid == -1)
		close(ends[0]);
	else
		*end = ends[pid == 0];
	return pid;
}

/*
 * A peer that ends with unread messages causes ECONNRESET.  Linux reports that
 * once, before the peer's own messages, and gVisor for ever after them.
 */
ssize_t
task_receive(int end, void *dst, size_t size)
{
	ssize_t n = recv(end, dst, size, 0);

	return n == -1 && errno == ECONNRESET ? recv(end, dst, size, 0) : n;
}

int
task_after_fork(void (*run)(void))
{
	return pthread_atfork(NULL, NULL, run);
}

void *
task_share(size_t size)
{
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	return p != MAP_FAILED ? p : NULL;
}

void
task_yield(void)
{
	sched_yield();
}
