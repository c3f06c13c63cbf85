/* SPDX-License-Identifier: MIT */
#include "crontab/children.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/deadline.h"
#include "base/message.h"
#include "base/signal_names.h"
#include "base/status.h"
#include "base/task.h"
#include "base/title.h"

struct child {
	struct child *next;
	pid_t pid;
	char name[];
};

/*
 * In a container, jobs log to /proc/1/fd/1, which they can open only if that
 * process is dumpable.  It still dumps no core.
 */
static void
expose_descriptors(struct children *c)
{
	c->exposed = getrlimit(RLIMIT_CORE, &c->core) == 0 &&
		     setrlimit(RLIMIT_CORE,
			 &(struct rlimit){ 0, c->core.rlim_max }) == 0;
	if (c->exposed)
		prctl(PR_SET_DUMPABLE, 1);
}

int
children_open(struct children *c, const struct crontab_call *call)
{
	uint64_t ignored = 0;

	if (getpid() == 1 && !call->defaults.program.scrub)
		expose_descriptors(c);
	c->name = call->name;
	/* Other services reload on these, and the loop does so anyway. */
	if (call->loop)
		ignored = SIGNAL_BIT(SIGUSR1) | SIGNAL_BIT(SIGUSR2) |
			  (isatty(STDERR_FILENO) ? 0 : SIGNAL_BIT(SIGHUP));
	if (signals_take(&c->stops) == -1 ||
	    signals_hide(&c->stops, ignored) == -1)
		return -1;
	c->all = c->stops;
	c->all.fd = -1;
	return signals_watch_children(&c->all);
}

void
children_fail(struct children *c, int status)
{
	if (status > c->status)
		c->status = status;
}

/*
 * As under cron, each job has its own session.  So its "kill 0" spares the
 * others, and Ctrl-C leaves it the time to finish.
 */
static _Noreturn void
become_job(struct children *c, const struct start *s, pid_t parent)
{
	setsid();
	task_die_with(parent);
	title_set_crontab_job();
	if (c->exposed) {
		prctl(PR_SET_DUMPABLE, 0);
		setrlimit(RLIMIT_CORE, &c->core);
	}
	signal(SIGTERM, SIG_DFL); /* it carries the shutdown */
	if (s->delay_ms > 0 &&
	    signals_sleep(&c->stops, -1, deadline_after_ms(s->delay_ms)) != 0)
		_exit(STATUS_OK);
	close(c->stops.fd);
	close(c->all.fd);
	signals_give_back(&c->stops);
	_exit(c->run(s));
}

void
children_start(struct children *c, const struct start *s)
{
	size_t size = strlen(s->name) + 1;
	pid_t parent = getpid();
	struct child *child;

	children_wait(c, 0);
	if (c->ended_by != 0)
		return;
	child = malloc(sizeof(*child) + size);
	if (child == NULL || (child->pid = fork()) == -1) {
		message_error(s->name, "cannot fork: %m" MESSAGE_NOT_RUN);
		children_fail(c, STATUS_OS);
		free(child);
		return;
	}
	memcpy(child->name, s->name, size);
	child->next = c->list;
	c->list = child;
	if (child->pid == 0)
		become_job(c, s, parent);
}

/* Process 1 also reaps orphans, which are not in the list. */
static void
remove_child(struct children *c, pid_t pid, int wstatus)
{
	struct child **link = &c->list, *child;

	while ((child = *link) != NULL && child->pid != pid)
		link = &child->next;
	if (child == NULL)
		return;
	if (WIFEXITED(wstatus)) {
		children_fail(c, WEXITSTATUS(wstatus));
	} else if (c->ended_by == 0) {
		message_error(child->name, "its netflock was killed by SIG%s",
		    signal_name(WTERMSIG(wstatus)));
		children_fail(c, CHILDREN_JOB_FAILED);
	}
	*link = child->next;
	free(child);
}

static void
shut_down(struct children *c, int number)
{
	c->ended_by = number;
	for (const struct child *one = c->list; one != NULL; one = one->next)
		sigqueue(one->pid, SIGTERM, SIGNAL_SHUTDOWN);
	message_say(MESSAGE_SHUTDOWN, c->name, "shutting down on SIG%s",
	    signal_name(number));
}

void
children_wait(struct children *c, int64_t until)
{
	struct pollfd fd;
	int number, wstatus;
	pid_t pid;

	if (deadline_poll(&fd, 0, c->all.fd, until) != -1)
		return;
	number = signals_ending(&c->all);
	if (number != 0 && c->ended_by == 0)
		shut_down(c, number);
	while ((pid = waitpid(-1, &wstatus, WNOHANG)) > 0)
		remove_child(c, pid, wstatus);
}

void
children_finish(struct children *c)
{
	children_wait(c, 0);
	while (c->list != NULL)
		children_wait(c, DEADLINE_NEVER);
}
