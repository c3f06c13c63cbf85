/* SPDX-License-Identifier: MIT */
/*
 * --url file:DIR: the lock NAME is flock(2) on the file DIR/NAME, as flock(1)
 * and others take it.  It belongs to what our descriptor refers to, which all
 * our processes share: it lasts until one of them gives it back, or all are
 * dead.  So it never ends by time, and whoever of them survives another can stop
 * the command before anybody else gets the lock.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/failure.h"
#include "base/message.h"
#include "base/status.h"
#include "base/text.h"
#include "lock/backend.h"
#include "lock/file/file_holder.h"
#include "lock/file/file_name.h"
#include "lock/file/file_operator.h"
#include "lock/file/file_wait.h"
#include "redis/session.h"
#include "redis/url.h"

/* How often to see who has it, for those who are told whom we wait for. */
#define LOOK_AGAIN (10000 * DEADLINE_MS)
/* How often to ask if there can be no thread that waits. */
#define ASK_AGAIN (100 * DEADLINE_MS)

struct file {
	struct lock lock;
	enum lock_operation operation;
	const char *directory;
	struct text path;
	int fd;			/* has the lock; or -1 */
	pid_t pid;		/* of the process that locked it */
	struct file_wait *wait; /* while we are in the queue; or NULL */
};

static int
file_open(struct lock *lock, const struct session_settings *settings)
{
	struct file *p = (struct file *)lock;

	p->fd = -1;
	lock->fence = -1;
	lock->lease_end = DEADLINE_NEVER;
	p->directory = settings->url->directory;
	file_name_path(&p->path, p->directory, lock->want.name);
	return p->path.failed ? -1 : 0;
}

static void
file_begin(struct lock *lock, const struct lock_call *call)
{
	((struct file *)lock)->operation = call->operation;
}

/* Returns false if this is the command of one who has it. */
static bool
learn_holder(struct file *p, struct lock_outcome *out)
{
	struct lock_holder *holder = &out->holder;
	size_t count;
	struct file_holder *all =
	    file_holder_find(text_string(&p->path), &count);
	bool itself = false;

	*holder = (struct lock_holder){ .name = p->lock.want.name,
		.learned = deadline_now(), .ends_ms = -1, .state = SNAPSHOT_HELD };
	for (size_t i = 0; i < count; i++) {
		if (all[i].waits || all[i].gone)
			continue;
		holder->also += holder->known;
		if (!holder->known) {
			holder->owner = all[i].owner;
			holder->since_ms = all[i].for_ms;
			holder->known = true;
		}
		if (all[i].runs_us) {
			lock_refuse_ancestor(&all[i].owner, &out->failure);
			itself = true;
		}
	}
	free(all);
	return !itself;
}

/* It is ours. */
static enum result
take(struct file *p, enum result result)
{
	p->pid = getpid();
	file_holder_sign(p->fd, p->pid, &p->lock);
	return result;
}

static enum result
ask(struct file *p, struct lock_outcome *out)
{
	struct lock *lock = &p->lock;
	int how = lock->want.limit == 1 ? LOCK_EX : LOCK_SH;

	if (p->wait == NULL) {
		p->fd = file_wait_lock(text_string(&p->path), how | LOCK_NB);
		if (p->fd != -1)
			return take(p, RESULT_OK);
		out->reached = errno != ENOENT;
		if (errno != EWOULDBLOCK)
			return file_name_refuse("lock", text_string(&p->path),
			    errno, &out->failure);
	}
	if (!learn_holder(p, out))
		return RESULT_FAILED;
	if (p->operation == LOCK_TRY)
		return RESULT_BUSY;
	if (p->wait == NULL)
		p->wait = file_wait_new(text_string(&p->path), how);
	out->ask_again = deadline_now() +
	    (p->wait != NULL ? LOOK_AGAIN : ASK_AGAIN);
	return RESULT_WAITING;
}

/* If it could not be locked, who asks again is told why. */
static enum result
hear(struct file *p)
{
	p->fd = file_wait_end(p->wait);
	p->wait = NULL;
	return p->fd != -1 ? take(p, RESULT_GRANTED) : RESULT_BROKEN;
}

/* For all our processes at once. */
static enum result
release(struct file *p, struct failure *f)
{
	bool lost = p->fd != -1 && !file_wait_is_at(p->fd, text_string(&p->path));

	if (p->fd != -1) {
		file_holder_erase(p->fd, p->pid);
		flock(p->fd, LOCK_UN);
		close(p->fd);
		p->fd = -1;
	}
	if (!lost)
		return RESULT_OK;
	failure_set(f, STATUS_LOST, "its file was deleted or replaced");
	return RESULT_LOST;
}

static void
leave(struct file *p)
{
	p->fd = p->fd != -1 ? p->fd : file_wait_end(p->wait);
	p->wait = NULL;
	release(p, NULL);
}

static enum result
file_step(struct lock *lock, struct lock_outcome *out)
{
	struct file *p = (struct file *)lock;

	/* There is no server that could be out of reach; a directory may be. */
	out->reached = out->connected = out->subscribed = true;
	switch (p->operation) {
	case LOCK_TRY:
	case LOCK_QUEUE:
		return ask(p, out);
	case LOCK_HEAR:
		return hear(p);
	case LOCK_LEAVE:
		leave(p);
		return RESULT_OK;
	case LOCK_RELEASE:
		return release(p, &out->failure);
	default:
		return RESULT_OK;
	}
}

static int
file_watch(const struct lock *lock, struct pollfd *fds, int64_t *wake_at)
{
	const struct file *p = (const struct file *)lock;

	(void)wake_at;
	if (p->wait == NULL)
		return 0;
	fds[0] = (struct pollfd){ file_wait_fd(p->wait), POLLIN, 0 };
	return 1;
}

/*
 * Each of our processes keeps the lock, until one of them gives it back
 * (rules.md: a file's lock is shared).
 */
static void
file_abandon(struct lock *lock)
{
	(void)lock;
}

static const char *
file_warning(const struct lock *lock)
{
	const struct file *p = (const struct file *)lock;

	if (lock->want.name[0] == '/')
		return "this NAME is a path, but that file is not the one "
		       "that is locked: put the directory into --url";
	return message_verbose() && file_wait_is_remote(p->directory)
	    ? "its file is on a network file system: see 'netflock doctor'"
	    : NULL;
}

static void
file_close(struct lock *lock)
{
	struct file *p = (struct file *)lock;

	leave(p);
	text_free(&p->path);
}

const struct lock_backend lock_file = {
	.name = "file:",
	.can = LOCK_HAS_SHARES | LOCK_HAS_OWNERS,
	.size = sizeof(struct file),
	.open = file_open,
	.close = file_close,
	.begin = file_begin,
	.step = file_step,
	.watch = file_watch,
	.abandon = file_abandon,
	.warning = file_warning,
	.operator = &file_operator,
};
