/* SPDX-License-Identifier: MIT */
#include "run/supervise/census.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/proc.h"
#include "base/title.h"
#include "run/supervise/loop.h"
#include "run/workload/clients.h"
#include "run/workload/workload.h"

/* A signal handler can have run for this long before netflock notices. */
#define HANDLER_TIME (50 * DEADLINE_MS)
/* Beyond this place in a tree, only a new session is worth examining. */
#define EXAMINED_MAX 512

/* Returns whether the main process still runs. */
static bool
sample_main(struct census *c)
{
	const struct workload *w = c->loop->job.work;
	struct traits t;
	bool readable, nohup;

	if (!w->kind->adopted)
		c->main = w->observer.process;
	else if (w->ended)
		return false;
	else if (c->main.pid == 0)
		tree_identify(w->pid, &c->main);
	if (c->main.pid == 0) /* flock has not started its command yet */
		return true;
	readable = traits_read(c->main.pid, &t);
	nohup = readable && traits_is_nohup(&t);
	if (!tree_runs(&c->main))
		return false;
	if (readable) {
		c->job.handled = t.caught | t.ignored | t.blocked;
		c->main_is_nohup = nohup;
		c->main_group = t.group;
	}
	return true;
}

static void
note_end(struct census *c)
{
	const struct workload *w = c->loop->job.work;
	int64_t now = deadline_now();
	/* While a descriptor stays open, only a survey notices the end. */
	bool late = w->holders != NULL && !w->ended && c->surveyed != 0;

	c->job.running = false;
	c->end = moment_at(now, proc_newest());
	c->ending = moment_at(late ? c->surveyed : now - HANDLER_TIME, 0);
}

/* A script has no sentry on a current kernel, so its status must do. */
static uint64_t
group_signals(const struct census *c)
{
	const struct page *page = c->loop->job.page;
	uint64_t from_terminal =
	    atomic_load(&page->received) & ~atomic_load(&page->forwarded);

	if (!c->job.unwatched)
		return from_terminal | atomic_load(&page->sentry.received);
	return c->job.wstatus != -1 && WIFSIGNALED(c->job.wstatus)
		   ? SIGNAL_BIT(WTERMSIG(c->job.wstatus))
		   : INTERRUPT_SIGNALS;
}

static void
update_job(struct census *c)
{
	struct workload *w = c->loop->job.work;
	const struct page *page = c->loop->job.page;
	uint64_t requests = atomic_load(&page->received) & INTERRUPT_SIGNALS;

	if (c->job.running && !sample_main(c))
		note_end(c);
	/* A process that is still dying shows status 0. */
	if (!c->job.running && c->job.wstatus == -1 &&
	    (w->kind->adopted || !tree_lives(&c->main)))
		c->job.wstatus = workload_main_status(w);
	/*
	 * If a fatal signal has not ended it, that was sent to netflock alone.
	 */
	c->signalled = c->job.running && (requests & c->job.handled) == 0
			   ? 0
			   : atomic_load(&page->signalled);
}

static bool
is_undisturbed(struct census *c)
{
	update_job(c);
	return c->job.running && c->signalled == 0;
}

void
census_sample(struct census *c)
{
	if (!is_undisturbed(c))
		return;
	c->sampled = deadline_now();
	c->step_traps = false;
	c->clients = clients_of_process(c->main.pid);
	c->session_count = 0;
	c->nohup = (struct moment){ 0, 0 };
}

void
census_confirm(struct census *c)
{
	if (!is_undisturbed(c))
		return;
	c->surveyed = c->sampled;
	c->job.step_traps = c->step_traps;
	atomic_store(&c->loop->job.page->clients, c->clients);
}

static enum interrupt_birth
birth_of(const struct census *c, const struct tree_process *p)
{
	if (!c->job.running && moment_precedes(c->end, p))
		return INTERRUPT_AFTER_END;
	if (c->signalled != 0)
		return moment_precedes(
			   moment_at(c->signalled - HANDLER_TIME, 0), p)
			   ? INTERRUPT_IN_HANDLER
			   : INTERRUPT_BEFORE_SIGNAL;
	return !c->job.running && moment_precedes(c->ending, p)
		   ? INTERRUPT_IN_HANDLER
		   : INTERRUPT_EARLIER;
}

static bool
is_step_session(const struct census *c, pid_t session)
{
	for (size_t i = 0; i < c->session_count && i < CENSUS_SESSIONS; i++)
		if (c->sessions[i] == session)
			return true;
	return false;
}

static bool
is_job_session(const struct census *c, pid_t session)
{
	const struct workload *w = c->loop->job.work;
	pid_t own = w->kind->adopted ? w->session : c->main.session;

	/* If getsid(2) was refused, a step must not pass for a daemon. */
	if (own == -1)
		own = c->main.session > 0 ? c->main.session : session;
	return session == c->main.pid || session == own || session == -1;
}

/* Whether GROUP gets the signals that the job's caller sends to a group. */
static bool
is_job_group(const struct census *c, pid_t group)
{
	if (c->job.unwatched)
		return c->main_group == 0 || group == c->main_group;
	return group == getpgid(c->loop->job.page->front);
}

/* A session with a terminal, as sudo(8) starts one, is still the job's. */
static bool
has_left_session(const struct census *c, const struct tree_process *p)
{
	return !is_job_session(c, p->session) && !p->terminal &&
	       (p->session == p->pid || !is_step_session(c, p->session));
}

static bool
may_inherit_nohup(const struct census *c, const struct tree_process *p)
{
	return c->main_is_nohup ||
	       (c->nohup.ticks != 0 && moment_precedes(c->nohup, p));
}

static void
note_step(struct census *c, const struct tree_process *p,
    const struct interrupt_process *facts)
{
	if (facts->seen && c->job.running) {
		c->clients |= clients_of_process(p->pid);
		c->loop->job.page->clients |= c->clients;
	}
	c->has_traps |= p->traps != 0;
	c->cleaning |= interrupt_is_cleanup(&c->job, facts);
	if (p->session == p->pid && !is_step_session(c, p->session))
		c->sessions[c->session_count++ % CENSUS_SESSIONS] = p->session;
	if (facts->nohup && p->tie != INTERRUPT_BACKGROUND)
		c->nohup = (struct moment){ p->started, p->pid };
}

/*
 * PARENT is NULL if it is not in the job.  A nested keeper adopts orphans, too.
 */
static bool
is_orphan(const struct tree_process *p, const struct tree_process *parent)
{
	pid_t command;

	if (parent == NULL || parent->pid == getpid())
		return true;
	command =
	    parent->session == parent->pid ? title_of_keeper(parent->pid) : -1;
	return command > 0 && command != p->pid;
}

/* Add the facts that only /proc has. */
static void
examine(
    struct census *c, struct tree_process *p, struct interrupt_process *facts)
{
	struct traits t;

	if (p->started == 0) { /* hidepid shows only its session */
		update_job(c);
		facts->seen = facts->hidden = true;
		facts->birth = c->signalled != 0 ? INTERRUPT_BEFORE_SIGNAL
						 : INTERRUPT_EARLIER;
		return;
	}
	if (!traits_read(p->pid, &t))
		return;
	facts->seen = true;
	p->traps = is_job_group(c, t.group)
		       ? (uint16_t)(p->traps | interrupt_traps(&t))
		       : 0;
	facts->nohup = !may_inherit_nohup(c, p) && traits_is_nohup(&t);
	facts->forked = t.forked || p->session != p->pid;
	facts->ignores_quit = (t.ignored & SIGNAL_BIT(SIGQUIT)) != 0;
	facts->input = traits_input(p->pid, getpid(), c->loop->job.work->input);
	facts->hidden = facts->input == TRAITS_OTHER && proc_hides_fds(p->pid);
	/* A nested keeper leaves the session, but its command does not. */
	facts->essential |=
	    t.forked && p->session == p->pid && title_of_keeper(p->pid) != -1;
	if (facts->orphan && p->tie != INTERRUPT_DETACHED) {
		/* The signal that ended its parent may have ended the job. */
		update_job(c);
	} else if (!facts->orphan && p->tie != INTERRUPT_AWAITED) {
		facts->starter = starter_observe(p->parent, &t, &p->starter);
		facts->redirected = traits_is_redirected(p->pid, p->parent);
	}
	c->step_traps |= (p->step || facts->starter == STARTER_WAITS) &&
			 (t.caught & SIGNAL_BIT(SIGTERM)) != 0;
	facts->birth = birth_of(c, p);
	facts->young = moment_precedes(
	    moment_at(deadline_now() - INTERRUPT_DETACH_TIME, 0), p);
	facts->missed =
	    !p->judged && !moment_precedes(moment_at(c->surveyed, 0), p);
}

/* A workload_judge.  Parents are judged before their children. */
static void
judge(void *arg, struct tree *t, struct tree_process *p)
{
	struct census *c = arg;
	const struct workload *w = c->loop->job.work;
	const struct tree_process *parent = tree_parent(t, p);
	const struct tree_process *leader =
	    is_job_session(c, p->session) ? NULL : tree_session_leader(t, p);
	struct interrupt_process facts = { .tie = p->tie,
		.essential = p->pid == c->main.pid || p->pid == t->leader,
		.older = !p->has_lock && !moment_precedes(w->lineage.began, p),
		.inherits = (parent != NULL && parent->spared) ||
			    (leader != NULL && leader != p && leader->spared),
		.parent_traps = parent != NULL ? parent->traps : 0,
		.left_session = has_left_session(c, p) };

	c->job.step_traps |= c->step_traps;
	c->job.group_signals = group_signals(c);
	c->job.killing = w->killing;
	c->job.waiting = c->loop->plan.stage == PLAN_DRAINING &&
			 c->loop->plan.cause == PLAN_NO_CAUSE && !w->abandoned;
	facts.orphan = !facts.inherits && is_orphan(p, parent);
	facts.essential |= p->signalled;
	if (!facts.inherits && !facts.older &&
	    (p - t->known < EXAMINED_MAX || facts.left_session))
		examine(c, p, &facts);
	facts.tie = interrupt_tie(&c->job, &facts);
	p->tie = (unsigned char)facts.tie;
	p->step = facts.tie == INTERRUPT_AWAITED;
	p->spared = interrupt_spares(&c->job, &facts);
	p->judged = true;
	if (!p->spared)
		note_step(c, p, &facts);
}

void
census_begin(struct census *c, const struct loop *l)
{
	struct workload *w = l->job.work;
	struct sigaction hangup = { .sa_handler = SIG_DFL };

	/* Until the first sample, the job is taken to have our dispositions. */
	sigaction(SIGHUP, NULL, &hangup);
	*c = (struct census){ .loop = l,
		.job = { .running = true,
		    .wstatus = -1,
		    .unwatched = !w->kind->adopted,
		    .descriptor = w->holders != NULL },
		.main_is_nohup = hangup.sa_handler == SIG_IGN };
	w->judge = judge;
	w->judge_arg = c;
}
