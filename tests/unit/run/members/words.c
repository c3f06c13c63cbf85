/* SPDX-License-Identifier: MIT */
/* The words of a scene (replay.h). */
#include "replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "run/members/interrupt.h"

#define IS(text) (strcmp(word, text) == 0)
#define BIT(name) SIGNAL_BIT(SIG##name)
#define KEYBOARD (BIT(INT) | BIT(QUIT))

static _Noreturn void
refuse(const char *word)
{
	fprintf(stderr, "a scene has the unknown word '%s'\n", word);
	abort();
}

void
words_describe_job(struct replay *r, const char *word)
{
	if (IS("descriptor")) {
		r->notes.job.descriptor = r->notes.job.unwatched = true;
	} else if (IS("signalled")) { /* netflock has got TERM 100 ms ago */
		r->job.received = BIT(TERM);
		r->job.signalled = r->job.now - 100 * DEADLINE_MS;
	} else if (IS("killed") || IS("terminated")) {
		r->job.state = TREE_GONE;
		r->job.wstatus = IS("killed") ? SIGKILL : SIGTERM;
		r->job.phase.sparing = true;
	} else if (IS("exit-143")) { /* which netflock can only wait after */
		r->job.state = TREE_GONE;
		r->job.wstatus = 143 << 8;
		r->job.phase.sparing = r->job.phase.waiting = true;
	} else {
		refuse(word);
	}
}

struct replay_process *
words_find(struct replay *r, const char *name)
{
	for (size_t i = 0; i < r->count; i++)
		if (strcmp(r->all[i].facts.traits.name, name) == 0)
			return &r->all[i];
	return NULL;
}

static bool
describe_program(struct proctab_process *p, const char *word)
{
	struct traits *t = &p->traits;

	if (IS("dash") || IS("bash")) {
		t->caught |= BIT(CHLD) | BIT(INT);
		p->bash_or_zsh = IS("bash");
	} else if (IS("forking")) {
		t->blocked = BIT(INT) | BIT(TERM);
	} else if (IS("trap")) {
		t->caught |= BIT(TERM);
	} else if (IS("server")) {
		t->caught |= KEYBOARD | BIT(HUP) | BIT(USR1) | BIT(CHLD);
		t->ignored = 0;
	} else if (IS("resets")) { /* its signals, as node does */
		t->caught = BIT(INT);
		t->ignored = 0;
	} else if (IS("exec")) {
		t->forked = false;
		t->stack = t->pid;
	} else if (IS("setsid")) {
		t->session = t->group = t->pid;
	} else if (IS("nohup")) {
		p->nohup = true;
	} else {
		return false;
	}
	return true;
}

static bool
describe_streams(struct proctab_process *p, const char *word)
{
	const struct proctab_stream null = { .kind = PROCTAB_NULL };
	uint64_t own = (uint64_t)p->traits.pid;

	if (IS("&") || IS("</dev/null")) {
		p->input = p->job_input = TRAITS_NULL_READ;
		p->traits.ignored |= IS("&") ? KEYBOARD : 0;
	} else if (IS("<>/dev/null")) {
		p->input = p->job_input = TRAITS_NULL;
		p->out = null;
	} else if (IS(">log")) {
		p->out = (struct proctab_stream){ PROCTAB_FILE, own };
	} else if (IS(">pipe") || IS("captured")) {
		p->out = (struct proctab_stream){ PROCTAB_PIPE, own };
		p->captured = IS("captured");
	} else if (IS("<pipe")) { /* from the process before it */
		p->in = (struct proctab_stream){ PROCTAB_PIPE, own - 1 };
		p->input = p->job_input = TRAITS_OTHER;
	} else if (IS("9>&-")) {
		p->holder = false;
	} else {
		return false;
	}
	return true;
}

/* Without any of these, it sleeps in an event loop. */
static bool
describe_activity(struct proctab_process *p, const char *word)
{
	if (IS("waits") || IS("reads")) {
		p->sleep = IS("waits") ? PROC_AWAITS_CHILD : PROC_AWAITS_PIPE;
	} else if (IS("runs") || IS("exits")) {
		p->sleep = PROC_AWAITS_UNKNOWN;
		p->traits.asleep = false;
	} else {
		return false;
	}
	if (IS("exits")) {
		p->traits.exiting = true;
		p->traits.stack = 0;
		p->out = p->err =
		    (struct proctab_stream){ .kind = PROCTAB_CLOSED };
	}
	return true;
}

/* These name another process after a colon. */
static bool
describe_relation(struct replay *r, struct proctab_process *p, const char *word)
{
	const char *colon = strchr(word, ':');
	struct replay_process *other =
	    colon != NULL ? words_find(r, colon + 1) : NULL;

	if (other != NULL && strstr(word, "fork:") == word) {
		p->traits.forked = true;
		p->traits.stack = other->facts.traits.stack;
	} else if (other != NULL && strstr(word, "awaited-by:") == word) {
		other->facts.awaited = p->traits.pid;
	} else {
		return false;
	}
	return true;
}

void
words_describe(struct replay *r, struct replay_process *p, const char *word)
{
	static const char *const verdicts[] = { [TRIAGE_WORK] = "WORK",
		[TRIAGE_DOUBTFUL] = "DOUBT",
		[TRIAGE_PRESUMED_DAEMON] = "PRESUMED",
		[TRIAGE_DAEMON] = "DAEMON" };

	for (int i = 0; i <= TRIAGE_DAEMON; i++)
		if (IS(verdicts[i])) {
			p->verdict = i;
			return;
		}
	if (IS("INSIDE") || IS("OUTSIDE")) /* the job, if its lock is lost */
		p->outside = IS("OUTSIDE");
	else if (IS("new")) /* otherwise it is half a second old */
		p->node.started =
		    moment_at(r->job.now - 20 * DEADLINE_MS, 0).ticks;
	else if (IS("newest"))
		p->node.started = moment_at(r->job.now, 0).ticks;
	else if (!describe_program(&p->facts, word) &&
		 !describe_streams(&p->facts, word) &&
		 !describe_activity(&p->facts, word) &&
		 !describe_relation(r, &p->facts, word))
		refuse(word);
}
