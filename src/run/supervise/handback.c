/* SPDX-License-Identifier: MIT */
#include "run/supervise/handback.h"

#include <errno.h>
#include <unistd.h>

#include "lock/lock.h"
#include "run/supervise/loop.h"
#include "run/supervise/ping.h"
#include "run/workload/script.h"

/* Whether an interruption would stop or await more than CALLER's ancestry. */
static bool
has_step(struct workload *w, pid_t caller)
{
	enum ending ending = w->ending;
	struct workload_group all = { 0 };
	size_t callers;

	w->ending = ending == ENDING_NONE ? ENDING_INTERRUPTED : ending;
	workload_signal_all(w, 0);
	w->ending = ending;
	for (const struct tree_process *p = tree_lookup(w->known, caller);
	    p != NULL; p = tree_parent(w->known, p))
		workload_group_add(&all, p->pid);
	callers = all.count;
	for (size_t i = 0; i < w->counted.count; i++)
		workload_group_add(&all, w->counted.pids[i]);
	for (size_t i = 0; i < w->kept.count; i++)
		workload_group_add(&all, w->kept.pids[i]);
	return all.count > callers || w->unseen || w->cut_short;
}

/* Only the script's own processes are served.  Returns whether to reply. */
static bool
serve(struct loop *l, int fd)
{
	struct workload *w = l->job.work;
	pid_t caller = ping_peer(fd).pid;
	enum ping_request request;
	bool is_news;

	if (w->kind != &script_kind || !lineage_is_related(&w->lineage, caller))
		return false;
	request = ping_receive(fd, l->job.lock->token, l->actions.signal_at);
	is_news = l->plan.release_at != 0
		      ? request == PING_ACQUIRE
		      : request == PING_RELEASE && has_step(w, caller);
	if (is_news)
		loop_feed(
		    l, (struct plan_event){ .kind = PLAN_ON_RETURNED,
			   .kept = true,
			   .end.to_group = l->job.page->sentry.received });
	return request >= PING_QUERY && l->plan.release_at != 0;
}

bool
handback_answer(struct loop *l, int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	bool has_replied;

	if (fd == -1)
		return errno == EAGAIN || errno == EINTR;
	has_replied = serve(l, fd) && send(fd, "", 1, MSG_NOSIGNAL) == 1;
	/* Otherwise our exit, which follows the release, is the answer. */
	if (has_replied || !plan_is_handed_back(&l->plan))
		close(fd);
	return true;
}
