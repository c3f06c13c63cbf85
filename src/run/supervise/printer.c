/* SPDX-License-Identifier: MIT */
#include "run/supervise/printer.h"

#include <poll.h>

#include "base/message.h"
#include "base/task.h"

#define QUEUE_SIZE 1024
#define BLOCKED_PAUSE_MS 20

/* There is no mutex, because the front may fork a keeper at any time. */
static struct {
	unsigned posted, done;
	_Atomic unsigned pending;
	_Atomic bool finishing;
	bool threadless; /* tasks are pending, but no thread could be started */
	struct entry {
		printer_task *task;
		void *arg;
		struct page_message message;
	} entries[QUEUE_SIZE];
} queue;

static bool
must_wait(void)
{
	return !queue.finishing && message_blocked();
}

/* Returns whether more tasks are pending. */
static bool
run_next(void)
{
	const struct entry *e = &queue.entries[queue.done++ % QUEUE_SIZE];

	e->task(e->arg, &e->message);
	return --queue.pending > 0;
}

static void *
run_all(void *unused)
{
	do
		while (must_wait())
			poll(NULL, 0, BLOCKED_PAUSE_MS);
	while (run_next());
	return unused;
}

/* At a limit on processes, this is the only way to report that limit. */
static void
run_without_thread(void)
{
	while (queue.threadless && !must_wait())
		queue.threadless = run_next();
}

bool
printer_post(printer_task *task, void *arg, const struct page_message *m)
{
	if (queue.pending == QUEUE_SIZE)
		return false;
	queue.entries[queue.posted++ % QUEUE_SIZE] =
	    (struct entry){ .task = task, .arg = arg, .message = *m };
	if (queue.pending++ == 0 || queue.threadless)
		queue.threadless = task_thread(run_all, NULL) != 0;
	run_without_thread();
	return true;
}

void
printer_finish(void)
{
	queue.finishing = true;
	run_without_thread();
	while (queue.pending > 0)
		poll(NULL, 0, 1);
}
