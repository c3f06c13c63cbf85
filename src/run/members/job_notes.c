/* SPDX-License-Identifier: MIT */
#include "run/members/job_notes.h"

#include <sys/wait.h>

#include "run/members/interrupt.h"

/* A signal handler can have run for this long before netflock notices. */
#define HANDLER_TIME (50 * DEADLINE_MS)

bool
job_notes_ring_has(const struct job_notes_ring *ring, int64_t value)
{
	for (size_t i = 0; i < ring->count && i < JOB_NOTES_RING; i++)
		if (ring->values[i] == value)
			return true;
	return false;
}

void
job_notes_ring_add(struct job_notes_ring *ring, int64_t value)
{
	if (value != 0 && !job_notes_ring_has(ring, value))
		ring->values[ring->count++ % JOB_NOTES_RING] = value;
}

static void
note_main(struct job_notes *n, const struct proctab_process *p)
{
	const struct traits *t = &p->traits;

	/* A blocked signal shows no handler: shells block them to fork. */
	n->job.handled = t->caught | t->ignored;
	n->survivable = n->job.handled | t->blocked;
	n->knows_handled = !t->opaque;
	n->main_is_nohup = p->nohup;
	n->main_is_timeout = traits_is_timeout(t);
	n->group = t->group;
	n->output = p->out.id;
	job_notes_ring_add(&n->stacks, t->stack);
}

static void
note_end(struct job_notes *n, const struct proctab_job *job)
{
	bool late = job->late && n->surveyed != 0;

	n->job.running = false;
	n->end = moment_at(job->now, job->newest);
	if (job->newest == 0) /* any process of this tick may be older */
		n->end.ticks++;
	n->ending = moment_at(late ? n->surveyed : job->now - HANDLER_TIME, 0);
}

static void
note_signals(struct job_notes *n, const struct proctab_job *job)
{
	/* If a fatal signal has not ended it, netflock alone has got that. */
	bool unaffected =
	    n->job.running && n->knows_handled &&
	    (job->received & INTERRUPT_SIGNALS & n->survivable) == 0;

	if (n->job.running && n->stopped == 0)
		n->stopped = job->stopped;
	n->signalled =
	    unaffected || job->signalled == 0 ? n->stopped : job->signalled;
	/* A script has no sentry on a current kernel, so its status must do. */
	if (!n->job.unwatched) {
		n->group = job->group;
		n->job.group_signals = job->to_group;
	} else if (n->job.wstatus != -1 && WIFSIGNALED(n->job.wstatus)) {
		n->job.group_signals = SIGNAL_BIT(WTERMSIG(n->job.wstatus));
	} else {
		n->job.group_signals = INTERRUPT_SIGNALS;
	}
}

void
job_notes_update(struct job_notes *n, const struct proctab *s)
{
	const struct proctab_process *main = proctab_find(s, s->job.main);

	n->main = s->job.main;
	n->session = s->job.session;
	n->job.phase = s->job.phase;
	if (n->job.running && s->job.state == TREE_GONE)
		note_end(n, &s->job);
	n->job.unknown = n->job.running && s->job.state == TREE_UNSURE;
	if (n->job.running && main != NULL)
		note_main(n, main);
	if (!n->job.running && n->job.wstatus == -1)
		n->job.wstatus = s->job.wstatus;
	note_signals(n, &s->job);
}

static bool
is_undisturbed(const struct job_notes *n)
{
	return n->job.running && !n->job.unknown && n->signalled == 0;
}

bool
job_notes_begin(struct job_notes *n, const struct proctab *s)
{
	job_notes_update(n, s);
	if (!is_undisturbed(n))
		return false;
	n->began = s->job.now;
	n->step_traps = n->lacks_stack = false;
	n->sessions.count = 0;
	n->nohup = (struct moment){ 0, 0 };
	return true;
}

bool
job_notes_confirm(struct job_notes *n, const struct proctab *s, bool complete)
{
	job_notes_update(n, s);
	if (!is_undisturbed(n))
		return false;
	n->surveyed = n->began;
	if (complete)
		n->complete = n->began;
	n->job.step_traps = n->step_traps;
	return true;
}

enum triage_birth
job_notes_birth(const struct job_notes *n, const struct tree_process *p)
{
	enum triage_birth early =
	    n->signalled != 0 ? TRIAGE_BEFORE_SIGNAL : TRIAGE_EARLIER;
	bool in_handler =
	    n->signalled != 0
		? moment_precedes(moment_at(n->signalled - HANDLER_TIME, 0), p)
		: !n->job.running && moment_precedes(n->ending, p);

	if (p->started == 0) /* hidepid */
		return early;
	if (!n->job.running && moment_precedes(n->end, p))
		return TRIAGE_AFTER_END;
	return in_handler ? TRIAGE_IN_HANDLER : early;
}

/* -1 is a session that getsid(2) has refused to tell. */
bool
job_notes_is_own_session(const struct job_notes *n, pid_t session)
{
	return session == n->main || session == n->session || session == -1 ||
	       n->session == -1;
}

/* A session with a terminal, as sudo(8) starts one, is still the job's. */
bool
job_notes_has_left_session(
    const struct job_notes *n, const struct tree_process *p)
{
	return !job_notes_is_own_session(n, p->session) && !p->terminal &&
	       (p->session == p->pid ||
		   !job_notes_ring_has(&n->sessions, p->session));
}
