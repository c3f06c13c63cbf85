/* SPDX-License-Identifier: MIT */
#include "run/members/verdict.h"

#include "run/members/family.h"
#include "run/members/interrupt.h"

/* Beyond this place in a tree, only a new session is worth examining. */
#define EXAMINED_MAX 512

/* P's parent; NULL for an orphan.  A nested keeper adopts orphans, too. */
static const struct tree_process *
starter_of(
    const struct job_notes *n, struct tree *t, const struct tree_process *p)
{
	const struct tree_process *parent = tree_parent(t, p);

	if (parent == NULL || parent->pid == n->keeper)
		return NULL;
	if (!tree_is_spared(parent) && parent->notes.command > 0 &&
	    parent->notes.command != p->pid)
		return NULL;
	return parent;
}

/* The milder of the verdicts on P's starter and on its session leader. */
static enum triage_verdict
inherited_verdict(
    const struct job_notes *n, struct tree *t, const struct tree_process *p)
{
	const struct tree_process *starter = starter_of(n, t, p);
	const struct tree_process *leader = tree_session_leader(t, p);
	enum triage_verdict verdict =
	    starter != NULL ? starter->notes.verdict : TRIAGE_WORK;

	/* A loss stops a daemon that is a holder, and so must stop its step. */
	if (leader == p && starter != NULL && tree_is_spared(starter) &&
	    !starter->outside && n->job.descriptor && !n->job.phase.sparing)
		return TRIAGE_WORK;
	if (leader == NULL || leader == p ||
	    job_notes_is_own_session(n, p->session))
		return verdict;
	return leader->notes.verdict > verdict ? leader->notes.verdict
					       : verdict;
}

static bool
is_older(const struct job_notes *n, const struct tree_process *p)
{
	return !p->has_lock && !moment_precedes(n->locked, p);
}

enum verdict_need
verdict_needs(
    const struct job_notes *n, struct tree *t, const struct tree_process *p)
{
	if (inherited_verdict(n, t, p) != TRIAGE_WORK || is_older(n, p) ||
	    (p - t->known >= EXAMINED_MAX && !job_notes_has_left_session(n, p)))
		return VERDICT_NOTHING;
	return starter_of(n, t, p) == NULL || p->notes.tie == TRIAGE_AWAITED
		   ? VERDICT_PROCESS
		   : VERDICT_FAMILY;
}

/* The facts that the walk has found.  They are always known. */
static void
note_place(const struct job_notes *n, struct tree *t, struct tree_process *p,
    int64_t now)
{
	const struct tree_process *parent = tree_parent(t, p);
	struct triage_process *notes = &p->notes;

	notes->essential =
	    p->pid == n->main || p->pid == t->leader || p->signalled;
	notes->older = is_older(n, p);
	notes->orphan = starter_of(n, t, p) == NULL;
	notes->left_session = job_notes_has_left_session(n, p);
	notes->ancestor = inherited_verdict(n, t, p);
	notes->birth = job_notes_birth(n, p);
	notes->parent_traps = parent != NULL ? parent->notes.traps : 0;
	notes->under_timeout |= n->main_is_timeout ||
				(parent != NULL && parent->notes.under_timeout);
	notes->starter = STARTER_UNKNOWN;
	notes->young =
	    p->started != 0 &&
	    moment_precedes(moment_at(now - INTERRUPT_DETACH_TIME, 0), p);
	/* Under hidepid, no more will ever be known. */
	notes->seen = p->started == 0;
}

static bool
has_job_output(const struct job_notes *n, const struct proctab_process *facts)
{
	return n->output != 0 && facts->out.id == n->output;
}

/*
 * ansible-playbook forks a worker for each task.  That takes a new session, and
 * reads the task's output from a pipe, which a daemon would not write to.
 */
static bool
is_worker(
    const struct job_notes *n, const struct proctab_process *facts, bool orphan)
{
	const struct traits *t = &facts->traits;

	if (t->forked)
		return job_notes_ring_has(&n->stacks, t->stack) ||
		       (orphan && n->lacks_stack);
	return orphan && !job_notes_is_own_session(n, t->session) &&
	       t->session != t->pid && facts->out.kind == PROCTAB_PIPE &&
	       !has_job_output(n, facts);
}

static bool
may_inherit_nohup(const struct job_notes *n, const struct tree_process *p)
{
	return n->main_is_nohup ||
	       (n->nohup.ticks != 0 && moment_precedes(n->nohup, p));
}

static void
note_process(const struct job_notes *n, struct tree_process *p,
    const struct proctab_process *facts)
{
	const struct traits *t = &facts->traits;
	struct triage_process *notes = &p->notes;
	bool in_group = n->group == 0 || t->group == n->group;

	notes->seen = true;
	notes->missed =
	    !p->judged && !moment_precedes(moment_at(n->complete, 0), p);
	notes->traps =
	    in_group ? (uint16_t)(notes->traps | interrupt_traps(t)) : 0;
	notes->nohup = facts->nohup && !may_inherit_nohup(n, p);
	notes->forked = t->forked || p->session != p->pid;
	notes->worker = is_worker(n, facts, notes->orphan);
	notes->task = notes->worker && !t->forked && n->has_workers;
	notes->server = traits_is_server(t);
	notes->ignores_quit = (t->ignored & SIGNAL_BIT(SIGQUIT)) != 0;
	notes->opaque = t->opaque;
	notes->input = facts->job_input;
	/* A nested keeper leaves the session, but its command does not. */
	notes->essential |= facts->keeper;
	notes->command = facts->command;
	notes->lingers = facts->command == p->pid;
	if (notes->tie == TRIAGE_NEW)
		notes->shares_output = has_job_output(n, facts);
	/* timeout(1) leaves a process group without a leader. */
	notes->under_timeout |= n->job.phase.ended_normally && !p->judged &&
				!in_group && facts->leaderless;
}

static void
note_family(const struct proctab *s, const struct tree_process *parent,
    struct tree_process *p)
{
	struct triage_process *notes = &p->notes;
	struct starter_facts f;
	bool gathered = family_gather(s, parent->pid, p->pid, &f);

	if (gathered && starter_is_visible(&f))
		notes->unread = false;
	else /* the launcher of a young daemon is often exiting */
		notes->unread |= notes->tie == TRIAGE_NEW && !notes->young;
	if (!gathered)
		return;
	notes->starter = starter_decide(&f, &notes->history);
	/* Until its exec, a child may not have opened its log yet. */
	notes->shares_output =
	    !f.child.redirected &&
	    (!f.child.traits.forked || f.child.traits.asleep);
	notes->timed_step |=
	    traits_is_timeout(&f.parent.traits) ||
	    (parent->notes.timed_step && starter_is_blocked(&f));
	notes->under_timeout |= notes->timed_step;
}

/* What P means for the verdicts on others.  FACTS may be NULL. */
static void
note_for_job(struct job_notes *n, const struct tree_process *p,
    const struct proctab_process *facts)
{
	const struct triage_process *notes = &p->notes;

	n->has_timeout |= notes->under_timeout;
	if (facts != NULL && !facts->traits.forked &&
	    notes->birth < TRIAGE_IN_HANDLER)
		job_notes_ring_add(&n->stacks, facts->traits.stack);
	if (tree_is_spared(p))
		return;
	n->step_traps |= facts != NULL && triage_is_step(notes) &&
			 (facts->traits.caught & SIGNAL_BIT(SIGTERM)) != 0;
	n->job.step_traps |= n->step_traps;
	n->has_workers |= triage_is_detached_worker(notes);
	if (p->session == p->pid)
		job_notes_ring_add(&n->sessions, p->session);
	if (notes->verdict != TRIAGE_WORK)
		return;
	n->has_traps |= notes->traps != 0;
	n->cleaning |= triage_is_cleanup(&n->job, notes);
	if (notes->nohup && notes->tie != TRIAGE_WENT_ON)
		n->nohup = (struct moment){ p->started, p->pid };
}

static void
judge(struct job_notes *n, struct tree *t, struct tree_process *p,
    const struct proctab *s)
{
	enum verdict_need need = verdict_needs(n, t, p);
	const struct proctab_process *facts =
	    need != VERDICT_NOTHING ? proctab_find(s, p->pid) : NULL;
	struct triage_process *notes = &p->notes;

	if (facts != NULL && !facts->examined)
		facts = NULL;
	note_place(n, t, p, s->job.now);
	if (facts != NULL)
		note_process(n, p, facts);
	if (need == VERDICT_FAMILY)
		note_family(s, tree_parent(t, p), p);
	notes->tie = triage_tie(&n->job, notes);
	notes->verdict = triage_verdict(&n->job, notes);
	notes->timed_step |=
	    n->job.phase.ended_normally && notes->verdict == TRIAGE_DOUBTFUL;
	p->judged = true;
	p->outside = verdict_is_outside(t, p);
	n->lacks_stack |= need != VERDICT_NOTHING && !notes->seen &&
			  !notes->young && n->job.running && n->signalled == 0;
	note_for_job(n, p, facts);
}

/* In a tree, parents come before their children. */
void
verdict_judge(struct job_notes *n, struct tree *t, const struct proctab *s)
{
	job_notes_update(n, s);
	for (size_t i = s->first; i < s->end; i++)
		judge(n, t, &t->known[i], s);
}

bool
verdict_is_outside(struct tree *t, const struct tree_process *p)
{
	const struct tree_process *parent = tree_parent(t, p);

	if (p->home == -1 || p->home == p->session)
		return p->home == -1;
	/* After a loss nothing is judged.  An orphan's starter has exited. */
	if (!p->judged)
		return parent == NULL || parent->outside;
	/* The shells in tmux have a terminal, so they have not "left". */
	return tree_is_spared(p) && (p->notes.left_session ||
					(parent != NULL ? parent : p)->outside);
}
