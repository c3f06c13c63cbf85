/* SPDX-License-Identifier: MIT */
#include "run/supervise/printer.h"

#include <poll.h>
#include <stddef.h>
#include <stdio.h>

#include "base/message.h"
#include "base/os/descriptors.h"
#include "base/os/task.h"
#include "run/workload/script_stderr.h"

#define QUEUE_SIZE 1024
#define BLOCKED_PAUSE_MS 20

struct entry {
	enum { OWN_MESSAGE, KEEPER_MESSAGE, CLOSE_STREAMS } kind;
	const struct loop_job *job;
	bool for_script; /* the front has no stderr of its own any more */
	struct observer script;
	struct page_message message;
};

/* There is no mutex, because the front may fork a keeper at any time. */
static struct {
	unsigned posted, done;
	_Atomic unsigned pending;
	_Atomic bool finishing;
	bool threadless; /* no thread could be started for the entries */
	struct entry entries[QUEUE_SIZE];
} queue;

static bool
must_wait(void)
{
	return !queue.finishing && message_blocked();
}

/* Returns whether more entries are pending. */
static bool
run_next(void)
{
	const struct entry *e = &queue.entries[queue.done++ % QUEUE_SIZE];
	_Atomic unsigned *printed = &e->job->page->printed;
	bool borrowed = e->for_script &&
			script_stderr_borrow(&e->script, e->job->script_stderr);
	/* The keeper must not wait for a slow reader. */
	bool blocked = borrowed && message_blocked();

	*printed += e->kind == KEEPER_MESSAGE && blocked;
	if (e->kind != CLOSE_STREAMS)
		e->job->log(e->job->arg, (enum message_event)e->message.event,
		    e->message.text);
	if (e->kind == CLOSE_STREAMS || borrowed)
		descriptors_null(3);
	*printed += e->kind == KEEPER_MESSAGE && !blocked;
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
printer_explains_stop(const struct plan *p, enum message_event event)
{
	return p->cause != PLAN_NO_CAUSE && message_is_shown(event) &&
	       (event == MESSAGE_LOST || event == MESSAGE_RESET ||
		   event == MESSAGE_TIMED_OUT);
}

/* Decide whether the message E goes to the stderr of a script. */
static struct entry *
address(struct entry *e)
{
	enum message_event event = (enum message_event)e->message.event;
	const struct plan plan = page_plan(e->job->page);
	struct workload *w = e->job->work;

	e->for_script =
	    !plan.policy->foreground && !e->job->attended &&
	    (event == MESSAGE_KEPT || event == MESSAGE_KEPT_FAILURE ||
		printer_explains_stop(&plan, event));
	if (e->for_script && w->kind->find_main != NULL)
		w->kind->find_main(w);
	e->script = w->observer;
	return e;
}

static bool
post(const struct entry *e)
{
	if (queue.pending == QUEUE_SIZE)
		return false;
	queue.entries[queue.posted++ % QUEUE_SIZE] = *e;
	if (queue.pending++ == 0 || queue.threadless)
		queue.threadless = task_thread(run_all, NULL) != 0;
	run_without_thread();
	return true;
}

bool
printer_say(struct loop *l, enum message_event event, const char *text)
{
	struct entry e = { .kind = OWN_MESSAGE,
		.job = &l->job,
		.message.event = (char)event };

	snprintf(e.message.text, sizeof(e.message.text), "%s", text);
	return post(address(&e));
}

void
printer_receive(struct loop *l)
{
	struct entry e = { .kind = KEEPER_MESSAGE, .job = &l->job };
	ssize_t n;

	while (
	    (n = task_receive(l->channel, &e.message, sizeof(e.message) - 1)) >
	    (ssize_t)offsetof(struct page_message, text)) {
		((char *)&e.message)[n] = '\0';
		post(address(&e));
	}
}

void
printer_close_streams(struct loop *l)
{
	post(&(struct entry){ .kind = CLOSE_STREAMS, .job = &l->job });
}

void
printer_await(const struct page *page, int64_t until)
{
	while (page->printed < page->sent && deadline_now() < until)
		poll(NULL, 0, 1);
}

void
printer_finish(void)
{
	queue.finishing = true;
	run_without_thread();
	while (queue.pending > 0)
		poll(NULL, 0, 1);
}
