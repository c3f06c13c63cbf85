/* SPDX-License-Identifier: MIT */
#include "base/os/timed_read.h"

#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/os/proc.h"
#include "base/os/task.h"
#include "base/time/deadline.h"

#define PATIENCE_US 20000
/* Until then a read may only be slow, so a second one waits for it too. */
#define SLOW_US 100000

/* While it is busy, its thread writes the last three members. */
struct worker {
	struct worker *next;
	_Atomic bool busy;
	sem_t start, done;
	timed_read_function *read;
	char path[PROC_PATH_SIZE];
	int64_t began_us;
	size_t size;
	ssize_t result;
	int error;
	char data[65536];
};

static struct worker *workers;

static void *
work(void *arg)
{
	struct worker *w = arg;

	for (;;) {
		if (sem_wait(&w->start) == -1)
			continue;
		w->result = w->read(w->path, w->data, w->size);
		w->error = errno;
		w->busy = false;
		sem_post(&w->done);
	}
	return NULL;
}

/* The worker that hangs on PATH, or else an idle one, or NULL. */
static struct worker *
worker_for(const char *path)
{
	struct worker *w, *idle = NULL;

	for (w = workers; w != NULL; w = w->next)
		if (!w->busy)
			idle = w;
		else if (strcmp(w->path, path) == 0)
			return w;
	if (idle != NULL || (w = calloc(1, sizeof(*w))) == NULL)
		return idle;
	if (sem_init(&w->start, 0, 0) == -1 || sem_init(&w->done, 0, 0) == -1 ||
	    task_thread(work, w) != 0) {
		free(w);
		return NULL;
	}
	w->next = workers;
	return workers = w;
}

/* Returns whether W is idle now. */
static bool
await_result(struct worker *w)
{
	int64_t us = deadline_wall_us() + PATIENCE_US;
	struct timespec until = { .tv_sec = (time_t)(us / 1000000),
		.tv_nsec = (long)(us % 1000000) * 1000 };

	while (w->busy && us < w->began_us + SLOW_US &&
	       sem_timedwait(&w->done, &until) == 0)
		;
	return !w->busy;
}

static bool
call(struct worker *w, timed_read_function *read, const char *path, size_t size)
{
	w->read = read;
	w->size = size < sizeof(w->data) ? size : sizeof(w->data);
	snprintf(w->path, sizeof(w->path), "%s", path);
	w->began_us = deadline_wall_us();
	w->busy = true;
	sem_post(&w->start);
	return await_result(w);
}

ssize_t
timed_read(timed_read_function *read, const char *path, char *dst, size_t size)
{
	long pid = strtol(path, NULL, 10);
	struct worker *w = pid > 0 && pid != getpid() ? worker_for(path) : NULL;

	if (w == NULL)
		return read(path, dst, size);
	*dst = '\0';
	if (!await_result(w) || !call(w, read, path, size)) {
		errno = ETIMEDOUT;
		return -1;
	}
	memcpy(dst, w->data, w->result > 0 ? (size_t)w->result + 1 : 0);
	errno = w->error;
	return w->result;
}
