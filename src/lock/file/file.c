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
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/os/ancestry.h"
#include "base/error/failure.h"
#include "base/message.h"
#include "lock/backend.h"
#include "lock/file/file_holder.h"
#include "lock/file/file_name.h"
#include "lock/file/file_wait.h"
#include "redis/session/session.h"
#include "redis/url/url.h"

/* How often to see who has it, for those who are told whom we wait for. */
#define LOOK_AGAIN (10000 * DEADLINE_MS)
/* How often to ask if there can be no thread that waits. */
#define ASK_AGAIN (100 * DEADLINE_MS)

extern const struct lock_operator file_operator;

struct file {
	struct lock lock;
	const char *directory;
	struct file_names names;
	struct file_locks locks;
	pid_t pid;		/* of the process that locked it */
	int64_t since;		/* the instant of that */
	struct file_wait *wait; /* while we are in the queue; or NULL */
};

static void
file_open(struct lock *lock, const struct session_settings *settings)
{
	struct file *p = (struct file *)lock;

	p->locks = FILE_LOCKS_NONE;
	lock->fence = -1;
	lock->lease_end = DEADLINE_NEVER;
	p->directory = settings->url->directory;
	file_name_all(&p->names, p->directory, lock->want.name);
}

/* Returns false if this is the command of one who has it. */
static bool
learn_holder(struct file *p, struct lock_outcome *out)
{
	struct lock_holder *holder = &out->holder;
	size_t count;
	struct file_holder *all = file_holder_find(&p->names, &count);
	bool itself = false;

	*holder = (struct lock_holder){ .name = p->lock.want.name,
		.learned = deadline_now(), .ends_ms = -1, .state = SNAPSHOT_HELD };
	for (size_t i = 0; i < count; i++) {
		if (all[i].waits || all[i].gone)
			continue;
		holder->also += holder->known;
		if (!holder->known || all[i].runs_us) {
			holder->owner = all[i].owner;
			holder->since_ms = all[i].for_ms;
			holder->known = true;
			memcpy(holder->survivors, all[i].survivors,
			    sizeof(holder->survivors));
		}
		itself |= all[i].runs_us && !ancestry_is_detached(all[i].pid);
	}
	free(all);
	return !itself;
}

static void
sign(struct lock *lock)
{
	const struct file *p = (struct file *)lock;

	for (int i = 0; i < FILE_NAMES_MAX; i++)
		if (p->locks.fds[i] != -1)
			file_holder_sign(p->locks.fds[i], p->pid, p->since,
			    lock);
}

/* It is ours. */
static enum result
take(struct file *p, enum result result)
{
	p->pid = getpid();
	p->since = deadline_now();
	sign(&p->lock);
	return result;
}

static enum result
ask(struct file *p, enum lock_operation operation, struct lock_outcome *out)
{
	struct lock *lock = &p->lock;
	int how = lock->want.limit == 1 ? LOCK_EX : LOCK_SH;

	if (p->wait == NULL) {
		const char *path =
		    file_wait_lock_all(&p->names, how | LOCK_NB, &p->locks);

		if (path == NULL)
			return take(p, RESULT_OK);
		out->reached = errno != ENOENT;
		if (errno != EWOULDBLOCK)
			return file_name_refuse(
			    "lock", path, errno, &out->failure);
	}
	if (!learn_holder(p, out))
		return lock_refuse_ancestor(lock, out);
	if (operation == LOCK_TRY)
		return RESULT_BUSY;
	if (p->wait == NULL)
		p->wait = file_wait_new(&p->names, how);
	out->ask_again = deadline_now() +
	    (p->wait != NULL ? LOOK_AGAIN : ASK_AGAIN);
	return RESULT_WAITING;
}

/* If it could not be locked, who asks again is told why. */
static enum result
hear(struct file *p)
{
	p->locks = file_wait_end(p->wait);
	p->wait = NULL;
	if (p->locks.fds[0] == -1 && p->locks.fds[1] == -1)
		return RESULT_BROKEN;
	return take(p, RESULT_GRANTED);
}

/* For all our processes at once. */
static enum result
release(struct file *p, struct failure *f)
{
	bool lost = false;

	for (int i = 0; i < FILE_NAMES_MAX; i++) {
		int fd = p->locks.fds[i];

		if (fd == -1)
			continue;
		lost |= !file_wait_is_at(fd, p->names.paths[i]);
		file_holder_erase(fd, p->pid);
	}
	file_wait_unlock(&p->locks);
	if (!lost)
		return RESULT_OK;
	failure_set(f, STATUS_LOST, "its file was deleted or replaced");
	return RESULT_LOST;
}

static void
leave(struct lock *lock)
{
	struct file *p = (struct file *)lock;

	if (p->wait != NULL)
		p->locks = file_wait_end(p->wait);
	p->wait = NULL;
	(void)release(p, nullptr); /* a loss does not matter any more */
}

static enum result
file_perform(struct lock *lock, const struct lock_call *call,
    struct lock_outcome *out)
{
	struct file *p = (struct file *)lock;

	/* There is no server that could be out of reach; a directory may be. */
	out->reached = out->connected = out->subscribed = true;
	switch (call->operation) {
	case LOCK_TRY:
	case LOCK_QUEUE:
		return ask(p, call->operation, out);
	case LOCK_HEAR:
		return hear(p);
	case LOCK_LEAVE:
		leave(lock);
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

static const char *
file_warning(const struct lock *lock)
{
	const struct file *p = (const struct file *)lock;

	if (lock->want.name[0] == '/')
		return "this NAME is a path, but that file is not the one "
		       "that is locked: put the directory into --url";
	return message_verbose() && file_wait_is_remote(p->directory)
	    ? "its file is on a network file system, which all hosts must "
	      "mount with locking"
	    : NULL;
}

const struct lock_backend lock_file = {
	.name = "file:",
	.can = LOCK_HAS_SHARES | LOCK_HAS_OWNERS | LOCK_HAS_SURVIVORS,
	.size = sizeof(struct file),
	.open = file_open,
	.close = leave,
	.perform = file_perform,
	.watch = file_watch,
	/* No abandon() (design.md: a file's lock is shared). */
	.publish = sign,
	.warning = file_warning,
	.operator = &file_operator,
};
