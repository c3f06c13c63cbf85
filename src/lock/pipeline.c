/* SPDX-License-Identifier: MIT */
#include "lock/pipeline.h"

#include <stdlib.h>
#include <string.h>

#include "base/error/memory.h"
#include "lock/lock.h"
#include "lock/walk.h"
#include "redis/session/session.h"

/* The requests that are sent ahead at most.  Their replies take memory. */
static constexpr size_t WINDOW = 512;

struct pipeline_entry {
	struct pipeline_entry *next;
	const char *name;
	const struct script *script;
	size_t nkeys, argc;
	size_t step;	/* its position among the requests for NAME */
	bool follows;	/* it runs after the previous entry, on the same key */
	bool is_needed; /* this step was needed for some name */
	bool was_lost;
	struct reply *reply; /* either of these is its answer */
	struct failure *refusal;
	const char *argv[];
};

struct batch {
	struct session *session;
	size_t count;
	struct session_request requests[WINDOW];
	struct pipeline_entry *entries[WINDOW];
};

static void
add(struct pipeline *p, const char *name, const struct session_request *q)
{
	struct pipeline_entry *last = p->last, *e;
	struct pipeline_entry **link = last != nullptr ? &last->next : &p->head;
	size_t size = sizeof(*e) + strlen(name) + 1;
	char *words;

	for (size_t i = 0; i < q->argc; i++)
		size += sizeof(*e->argv) + strlen(q->argv[i]) + 1;
	e = memory_need(malloc(size));
	words = (char *)(e->argv + q->argc);
	*e = (struct pipeline_entry){ .next = *link,
		.name = words,
		.script = q->script,
		.nkeys = q->nkeys,
		.argc = q->argc };
	words = stpcpy(words, name) + 1;
	for (size_t i = 0; i < q->argc; i++) {
		e->argv[i] = words;
		words = stpcpy(words, q->argv[i]) + 1;
	}
	if (last != nullptr && strcmp(last->name, name) == 0) {
		e->step = last->step + 1;
		e->follows = strcmp(last->argv[0], q->argv[0]) == 0;
	}
	*link = p->last = e;
}

static void
forget_answer(struct pipeline_entry *e)
{
	reply_free(e->reply);
	free(e->refusal);
	e->reply = nullptr;
	e->refusal = nullptr;
}

static void
remove_at(struct pipeline_entry **link)
{
	struct pipeline_entry *e = *link;

	*link = e->next;
	forget_answer(e);
	free(e);
}

void
pipeline_discard(struct pipeline *p, const char *name)
{
	p->last = nullptr;
	for (struct pipeline_entry **link = &p->head; *link != nullptr;)
		if (name == nullptr || strcmp((*link)->name, name) == 0)
			remove_at(link);
		else
			link = &(*link)->next;
}

static bool
is_request(const struct pipeline_entry *e, const struct session_request *q)
{
	bool same = e->script == q->script && e->argc == q->argc;

	for (size_t i = 0; i < q->argc && same; i++)
		same = strcmp(e->argv[i], q->argv[i]) == 0;
	return same;
}

/* Make Q the head, if it is queued.  The caller has skipped those before it. */
static bool
advance_to(struct pipeline *p, const struct session_request *q)
{
	struct pipeline_entry *found = p->head;

	while (found != nullptr && !is_request(found, q))
		found = found->next;
	if (found == nullptr)
		return false;
	while (p->head != found)
		remove_at(&p->head);
	if (!found->is_needed)
		for (auto e = found; e != nullptr; e = e->next)
			e->is_needed |= e->script == found->script &&
					e->step == found->step;
	return true;
}

static bool
is_answered(const struct pipeline_entry *e)
{
	return e->reply != nullptr || e->refusal != nullptr;
}

/* Fill B with the entries from E on that can be sent now. */
static void
fill(struct batch *b, struct pipeline_entry *e)
{
	bool is_held_back = false;

	for (size_t n = 0; n < WINDOW && e != nullptr; e = e->next) {
		is_held_back = !e->is_needed || (is_held_back && e->follows);
		n += !is_held_back;
		if (is_held_back || is_answered(e))
			continue;
		b->entries[b->count] = e;
		b->requests[b->count++] =
		    (struct session_request){ .kind = SESSION_ASK,
			    .script = e->script,
			    .nkeys = e->nkeys,
			    .argc = e->argc,
			    .argv = e->argv };
	}
}

static void
take(void *arg, size_t i, struct reply *reply)
{
	struct batch *b = arg;
	struct pipeline_entry *e = b->entries[i];
	bool is_early = i > 0 && e->follows && b->entries[i - 1]->next == e &&
			!is_answered(b->entries[i - 1]);
	struct failure why;

	/* The other keys need not have moved with the first. */
	(void)session_stop_asking(b->session);
	session_follow_redirects(b->session, false);
	if (reply_kind(reply) != REPLY_ERROR && !is_early) {
		e->reply = reply;
		return;
	}
	if (session_is_refusal(b->session, reply, &why)) {
		e->refusal = memory_need(malloc(sizeof(why)));
		*e->refusal = why;
	}
	reply_free(reply);
}

/* Sentinels confirm only the first and the last reply of a batch. */
static void
note_loss(const struct batch *b)
{
	for (size_t i = 1; i < b->count; i++) {
		if (session_has_sentinels(b->session))
			forget_answer(b->entries[i]);
		b->entries[i]->was_lost |= !is_answered(b->entries[i]);
	}
}

/* Send the head and what can go with it.  A failure is that of the head. */
static enum result
send_batch(struct operator *a, struct failure *f)
{
	struct pipeline *p = &a->pipeline;
	static struct batch b; /* too large for a small stack */
	struct session_batch all = { .requests = b.requests,
		.reply_ns = a->io_ns,
		.each = take,
		.arg = &b };
	struct failure why = { .status = STATUS_INTERNAL };
	enum result result;

	b.session = a->session;
	b.count = 0;
	fill(&b, p->head);
	all.count = b.count;
	/* One refusal after another must not keep the batch from being sent. */
	if (!p->was_refused)
		b.requests[0].kind = SESSION_CALL;
	(void)session_stop_asking(a->session);
	result = session_many(a->session, &all, a->deadline, &why);
	session_follow_redirects(a->session, true);
	p->was_refused = result == RESULT_REFUSED;
	if (result == RESULT_OK)
		return result;
	if (is_answered(p->head)) {
		note_loss(&b);
		return RESULT_OK;
	}
	if (result != RESULT_INTERRUPTED)
		*f = why;
	return result;
}

enum result
pipeline_call(struct operator *a, const char *name, struct session_request *q,
    struct reply **r, struct failure *f)
{
	struct pipeline *p = &a->pipeline;
	enum result result = RESULT_OK;
	bool is_queued;

	*r = nullptr;
	if (p->is_queueing) {
		add(p, name, q);
		return RESULT_PENDING;
	}
	p->last = nullptr;
	is_queued = advance_to(p, q);
	p->was_lost = is_queued && p->head->was_lost;
	if (p->is_offline && !(is_queued && is_answered(p->head)))
		return lock_fail(f, STATUS_UNAVAILABLE, "not sent");
	if (is_queued && !is_answered(p->head))
		result = send_batch(a, f);
	if (result != RESULT_OK)
		return result;
	if (!is_queued || !is_answered(p->head)) {
		pipeline_discard(p, name);
		return walk_call(a, q, r, f);
	}
	if (p->head->refusal != nullptr) {
		*f = *p->head->refusal;
		result = RESULT_REFUSED;
	}
	*r = p->head->reply;
	p->head->reply = nullptr;
	remove_at(&p->head);
	return result;
}
