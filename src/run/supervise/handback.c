/* SPDX-License-Identifier: MIT */
#include "run/supervise/handback.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text/text.h"
#include "lock/lock.h"
#include "run/supervise/loop.h"
#include "run/supervise/ping.h"

#define ADDRESS_SIZE 24
/* A script has a keeper for each of its locks, which leave gaps as they end. */
#define GAP 16
/* How long a caller may take to send its message after it has connected. */
#define MESSAGE_TIME (1000 * DEADLINE_MS)

enum request { RELEASE, QUERY, FINISH };

/* Any user can listen, so the texts are sent only as hashes. */
struct message {
	uint64_t request, name;
	uint64_t holder; /* its token; for FINISH, its prefix */
};

static uint64_t
hash_of(const char *text)
{
	return text_hash(TEXT_HASH, text, strlen(text));
}

/* No lock's name has a newline. */
static const char *
address_of(uint64_t tag, char text[static ADDRESS_SIZE])
{
	snprintf(text, ADDRESS_SIZE, "\n%" PRIx64, tag);
	return text;
}

static bool
ask(enum request request, const char *name, const char *holder, int64_t until)
{
	uint64_t tag = lineage_own_tag();
	char address[ADDRESS_SIZE];

	return tag != 0 &&
	       ping_keepers(&(struct ping){ .name = address_of(tag, address),
		   .gap = GAP,
		   .until = until,
		   .interrupt_fd = -1,
		   .message = &(struct message){ request, hash_of(name),
		       hash_of(holder) },
		   .size = sizeof(struct message) });
}

bool
handback_release(const char *name, const char *token, int64_t until)
{
	return ask(RELEASE, name, token, until);
}

bool
handback_is_pending(const char *name, const char *token, int64_t until)
{
	return ask(QUERY, name, token, until);
}

void
handback_finish(const struct lock_request *want, int64_t until)
{
	ask(FINISH, want->name, want->prefix, until);
	for (size_t i = 0; i < want->with_count; i++)
		ask(FINISH, want->with[i], want->prefix, until);
}

int
handback_listen(const struct loop *l)
{
	char address[ADDRESS_SIZE];
	int index;

	return ping_listen(
	    address_of(l->job.work->lineage.tag, address), &index);
}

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

static bool
is_about(const struct message *m, const struct lock *lock)
{
	const struct lock_request *want = &lock->want;
	bool has_name = m->name == hash_of(want->name);

	for (size_t i = 0; i < want->with_count; i++)
		has_name |= m->name == hash_of(want->with[i]);
	return has_name &&
	       m->holder ==
		   hash_of(m->request == FINISH ? want->prefix : lock->token);
}

/* Returns the caller at FD if it is in the script and means our lock; or 0. */
static pid_t
receive(const struct loop *l, int fd, struct message *m)
{
	int64_t until =
	    deadline_min(deadline_now() + MESSAGE_TIME, l->actions.signal_at);
	struct pollfd fds[2] = { { fd, POLLIN, 0 } };
	pid_t caller = ping_peer(fd).pid;

	if (!lineage_is_related(&l->job.work->lineage, caller))
		return 0;
	deadline_poll(fds, 1, -1, until);
	if (recv(fd, m, sizeof(*m), MSG_DONTWAIT) != sizeof(*m))
		return 0;
	return is_about(m, l->job.lock) ? caller : 0;
}

/* The first event puts the release off, and a second one makes it due. */
static void
feed(struct loop *l)
{
	loop_feed(l, (struct plan_event){ .kind = PLAN_ON_RETURNED,
			 .kept = true,
			 .end.to_group = l->job.page->sentry.received });
}

bool
handback_answer(struct loop *l, int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	struct message m;
	pid_t caller;

	if (fd == -1)
		return errno == EAGAIN || errno == EINTR;
	caller = receive(l, fd, &m);
	if (caller == 0) {
		close(fd);
		return true;
	}
	if (m.request == FINISH && plan_is_handed_back(&l->plan)) {
		feed(l);
		return true; /* our exit after the release is the answer */
	}
	if (m.request == RELEASE && l->plan.release_at == 0 &&
	    has_step(l->job.work, caller)) {
		l->job.work->released = moment_now();
		feed(l);
	}
	if (l->plan.release_at != 0)
		send(fd, "", 1, MSG_NOSIGNAL);
	close(fd);
	return true;
}

/* Only the search in has_step() finds a new orphan, but that costs more. */
void
handback_review(struct loop *l)
{
	unsigned steps = 1U << MEMBERSHIP_ATTACHED | 1U << MEMBERSHIP_DETACHED;
	struct workload *w = l->job.work;

	if (plan_is_handed_back(&l->plan) && (w->memberships & steps) == 0 &&
	    !has_step(w, 0))
		feed(l);
}
