/* SPDX-License-Identifier: MIT */
#include "redis/url/resolve.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/os/task.h"
#include "base/time/deadline.h"
#include "redis/url/url.h"

/* What the helper writes: at most PIPE_BUF bytes, so it comes as a whole. */
struct answer {
	int error;  /* of getaddrinfo, 0 if none */
	int system; /* errno, if error is EAI_SYSTEM */
	struct resolve_list list;
};

static_assert(sizeof(struct answer) <= 4096, "answer exceeds PIPE_BUF");

static int
look_up(const struct url *url, int flags, struct resolve_list *list)
{
	struct addrinfo hints = { .ai_family = AF_UNSPEC,
		.ai_socktype = SOCK_STREAM,
		.ai_flags = flags | AI_NUMERICSERV };
	struct addrinfo *found = NULL;
	int error = getaddrinfo(url->host, url->port, &hints, &found);

	if (error != 0)
		return error;
	list->count = 0;
	for (const struct addrinfo *a = found;
	     a != NULL && list->count < RESOLVE_MAX; a = a->ai_next) {
		if (a->ai_addrlen > sizeof(list->at[0].u))
			continue;
		memcpy(&list->at[list->count].u, a->ai_addr, a->ai_addrlen);
		list->at[list->count++].len = a->ai_addrlen;
	}
	freeaddrinfo(found);
	return list->count > 0 ? 0 : EAI_NONAME;
}

/*
 * The helper's work: write the addresses of URL to OUT.
 *
 * AI_ADDRCONFIG spares IPv4-only hosts a query, but it does not count the
 * loopback interface: without a network it would hide 'localhost'.
 */
static void
look_up_name(const struct url *url, int out)
{
	struct answer a = { .error = EAI_NONAME };
	sigset_t all;

	/* Nobody may be there any more to read it (SIGPIPE). */
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, NULL);
	if (strcmp(url->host, "localhost") != 0)
		a.error = look_up(url, AI_ADDRCONFIG, &a.list);
	if (a.error == EAI_NONAME || a.error == EAI_ADDRFAMILY ||
	    a.error == EAI_NODATA)
		a.error = look_up(url, 0, &a.list);
	a.system = errno;
	a.list.looked_up_at = deadline_now();
	(void)!write(out, &a, sizeof(a));
}

/* Closes OUT on success.  Returns 0 or errno. */
static int
start_process(const struct url *url, int out, pid_t *pid)
{
	pid_t self = getpid();

	/*
	 * fork(2) whose child ends without SIGCHLD: that signal would look like
	 * an interrupt to whoever watches a signalfd.  All arguments are zero,
	 * so their order, which differs between architectures, does not matter.
	 */
	*pid = (pid_t)syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L);
	if (*pid == -1)
		return errno;
	/* On SPARC the child gets its parent's pid as the result. */
	if (*pid == 0 || getpid() != self) {
		task_die_with(self);
		look_up_name(url, out);
		_exit(0);
	}
	(void)close(out);
	return 0;
}

/* What a thread needs to look up a name, which may outlive whoever asked. */
struct errand {
	struct url url; /* its host and port */
	int out;
};

static void *
run_errand(void *arg)
{
	struct errand *e = arg;

	look_up_name(&e->url, e->out);
	(void)close(e->out);
	free(e);
	return NULL;
}

/* As start_process(), where no process may be forked.  Returns 0 or errno. */
static int
start_thread(const struct url *url, int out)
{
	struct errand *e = memory_zeroed(1, sizeof(*e));
	int error;

	*e = (struct errand){ *url, out };
	error = task_thread(run_errand, e);
	if (error != 0)
		free(e);
	return error;
}

void
resolve_stop(struct resolve_helper *helper)
{
	bool process = helper->pid != 0 && helper->owner == getpid();

	if (helper->owner == 0)
		return;
	(void)close(helper->fd);
	if (process)
		(void)kill(helper->pid, SIGKILL);
	while (process && waitpid(helper->pid, NULL, __WALL) == -1 &&
	       errno == EINTR)
		;
	helper->owner = 0;
}

/* Start a helper that looks up the name.  Returns 0 or errno. */
static int
start(struct resolve_helper *helper, const struct url *url)
{
	bool main_thread = getpid() == (pid_t)syscall(SYS_gettid);
	int ends[2], error;
	pid_t pid = 0;

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) == -1)
		return errno;
	error = main_thread ? start_process(url, ends[1], &pid)
			    : start_thread(url, ends[1]);
	if (error != 0) {
		(void)close(ends[0]);
		(void)close(ends[1]);
		return error;
	}
	*helper = (struct resolve_helper){ getpid(), pid, ends[0] };
	return 0;
}

enum result
resolve_url(struct resolve_helper *helper, const struct url *url,
    struct resolve_list *list, const char **why)
{
	struct answer a = { .error = EAI_SYSTEM };
	ssize_t n;

	list->looked_up_at = 0;
	if (url->unix_socket) {
		list->count = 1;
		list->at[0].len = sizeof(list->at[0].u.un);
		list->at[0].u.un.sun_family = AF_UNIX;
		memcpy(list->at[0].u.un.sun_path, url->path, sizeof(url->path));
		return RESULT_OK;
	}
	/* Since a fork(2) it is another process's, which may end it. */
	if (helper->owner != getpid())
		resolve_stop(helper);
	if (helper->owner != 0) {
		n = read(helper->fd, &a, sizeof(a));
		if (n == -1 && (errno == EAGAIN || errno == EINTR))
			return RESULT_PENDING;
		resolve_stop(helper);
		*why = "the name could not be resolved";
		if (n != (ssize_t)sizeof(a))
			return RESULT_BROKEN;
	} else if (look_up(url, AI_NUMERICHOST, list) == 0) {
		return RESULT_OK;
	} else if ((a.system = start(helper, url)) == 0) {
		return RESULT_PENDING;
	}
	*list = a.list;
	*why =
	    a.error == EAI_SYSTEM ? strerror(a.system) : gai_strerror(a.error);
	return a.error == 0 ? RESULT_OK : RESULT_BROKEN;
}
