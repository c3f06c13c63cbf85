/* SPDX-License-Identifier: MIT */
#include "run/supervise/census.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/proc.h"
#include "base/status.h"
#include "base/title.h"
#include "run/supervise/loop.h"
#include "run/workload/clients.h"
#include "run/workload/workload.h"

/* A signal handler can have run for this long before netflock notices. */
#define HANDLER_TIME (50 * DEADLINE_MS)
/* How long a program may take to exit after it has ended its workers. */
#define EXIT_TIME (3000 * DEADLINE_MS)
/* Beyond this place in a tree, only a new session is worth examining. */
#define EXAMINED_MAX 512

static bool
ring_has(const struct census_ring *ring, int64_t value)
{
	for (size_t i = 0; i < ring->count && i < CENSUS_RING; i++)
		if (ring->values[i] == value)
			return true;
	return false;
}

/* 0 stands for a value that /proc hides, and is not added. */
static void
ring_add(struct census_ring *ring, int64_t value)
{
	if (value != 0 && !ring_has(ring, value))
		ring->values[ring->count++ % CENSUS_RING] = value;
}

/* Returns whether the main process still runs. */
static bool
sample_main(struct census *c)
{
	const struct workload *w = c->loop->job.work;
	struct traits t;
	char name[PROC_NAME_SIZE];
	bool readable, nohup;
	uint64_t output;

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
	proc_name(c->main.pid, name);
	output = traits_output(c->main.pid);
	if (!tree_runs(&c->main))
		return false;
	if (readable) {
		c->job.handled = t.caught | t.ignored | t.blocked;
		c->main_is_nohup = nohup;
		c->main_group = t.group;
		c->main_output = output;
		c->main_is_timeout = starter_is_timeout(name);
		ring_add(&c->stacks, t.stack);
	}
	return true;
}

static void
note_end(struct census *c)
{
	struct workload *w = c->loop->job.work;
	int64_t now = deadline_now();
	/* While a descriptor stays open, only a survey notices the end. */
	bool late = w->holders != NULL && !w->ended && c->surveyed != 0;

	c->job.running = false;
	c->end = moment_at(now, proc_newest());
	c->ending = moment_at(late ? c->surveyed : now - HANDLER_TIME, 0);
	/* A task can have lost its worker before the last survey. */
	if (c->has_workers && c->surveyed > EXIT_TIME)
		w->lineage.daemons =
		    moment_at(c->surveyed - EXIT_TIME, 0).ticks;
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
	if (c->stopped != 0 && c->signalled == 0)
		c->signalled = c->stopped;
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
	c->sessions.count = 0;
	c->nohup = (struct moment){ 0, 0 };
}

void
census_confirm(struct census *c)
{
	if (!is_undisturbed(c))
		return;
	c->surveyed = c->sampled;
	if (!c->loop->job.work->incomplete)
		c->complete = c->sampled;
	c->job.step_traps = c->step_traps;
	atomic_store(&c->loop->job.page->clients, c->clients);
}

bool
census_may_have_cut_off_step(const struct census *c, int wstatus)
{
	return c->has_timeout || interrupt_status(wstatus) == STATUS_TIMEOUT ||
	       (c->has_workers && wstatus > 0);
}

static enum triage_birth
birth_of(const struct census *c, const struct tree_process *p)
{
	if (!c->job.running && moment_precedes(c->end, p))
		return TRIAGE_AFTER_END;
	if (c->signalled != 0)
		return moment_precedes(
			   moment_at(c->signalled - HANDLER_TIME, 0), p)
			   ? TRIAGE_IN_HANDLER
			   : TRIAGE_BEFORE_SIGNAL;
	return !c->job.running && moment_precedes(c->ending, p)
		   ? TRIAGE_IN_HANDLER
		   : TRIAGE_EARLIER;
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
	       (p->session == p->pid || !ring_has(&c->sessions, p->session));
}

static bool
may_inherit_nohup(const struct census *c, const struct tree_process *p)
{
	return c->main_is_nohup ||
	       (c->nohup.ticks != 0 && moment_precedes(c->nohup, p));
}

static void
note_step(struct census *c, const struct tree_process *p,
    const struct triage_process *facts)
{
	if (p->session == p->pid)
		ring_add(&c->sessions, p->session);
	/* Without a tag, the link would miss the orphans that no survey saw. */
	if (facts->worker && facts->left_session && !facts->orphan) {
		c->has_workers = true;
		lineage_tag_if_free(&c->loop->job.work->lineage, p->parent);
	}
	if (c->has_workers || c->loop->job.work->incomplete)
		lineage_tag_if_free(&c->loop->job.work->lineage, p->pid);
	if (p->verdict != TRIAGE_WORK)
		return;
	if (facts->seen && c->job.running) {
		c->clients |= clients_of_process(p->pid);
		c->loop->job.page->clients |= c->clients;
	}
	c->has_traps |= p->traps != 0;
	c->cleaning |= triage_is_cleanup(&c->job, facts);
	if (facts->nohup && p->tie != TRIAGE_WENT_ON)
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
	if (tree_is_spared(parent))
		return false;
	command =
	    parent->session == parent->pid ? title_of_keeper(parent->pid) : -1;
	return command > 0 && command != p->pid;
}

static void
examine_starter(struct census *c, const struct tree_process *parent,
    struct tree_process *p, struct triage_process *facts)
{
	struct starter_facts family;

	if (!family_read(&c->families, p, &family))
		return;
	facts->starter = starter_decide(&family, &p->starter);
	/* Until its exec, a child may not have opened its log yet. */
	p->shares_output =
	    !family.child.redirected &&
	    (!family.child.traits.forked || family.child.traits.asleep);
	p->timed_step |= starter_is_timeout(family.parent.name) ||
			 (parent->timed_step && starter_is_blocked(&family));
	p->under_timeout |= p->timed_step;
}

static bool
has_job_output(const struct census *c, pid_t pid)
{
	return c->main_output != 0 && traits_output(pid) == c->main_output;
}

/*
 * ansible-playbook forks a worker for each task.  That takes a new session, and
 * reads the task's output from a pipe, which a daemon would not write to.
 */
static bool
is_worker(const struct census *c, const struct traits *t,
    const struct triage_process *facts)
{
	/* An exiting one has no stack, and its task inherits its verdict. */
	if (t->forked && t->stack == 0)
		return facts->orphan && proc_is_exiting(t->pid);
	if (t->forked)
		return ring_has(&c->stacks, t->stack);
	if (!facts->orphan || is_job_session(c, t->session) ||
	    t->session == t->pid)
		return false;
	return proc_pipe(t->pid, STDOUT_FILENO) != 0 &&
	       !has_job_output(c, t->pid);
}

/* A nested keeper leaves the session, but its command does not. */
static void
examine_keeper(pid_t pid, struct triage_process *facts)
{
	pid_t command = title_of_keeper(pid);

	facts->essential |= command != -1;
	facts->lingers = command == pid;
}

/* Add the facts that only /proc has.  PARENT is NULL if not in the job. */
static void
examine(struct census *c, const struct tree_process *parent,
    struct tree_process *p, struct triage_process *facts)
{
	struct traits t;

	if (p->started == 0) { /* hidepid shows only its session */
		update_job(c);
		facts->seen = facts->hidden = true;
		facts->birth =
		    c->signalled != 0 ? TRIAGE_BEFORE_SIGNAL : TRIAGE_EARLIER;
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
	facts->worker = is_worker(c, &t, facts);
	facts->task = facts->worker && !t.forked && c->has_workers;
	/* A runtime with threads, such as Go's, handles every signal. */
	facts->server = p->alone && traits_is_server(&t);
	facts->ignores_quit = (t.ignored & SIGNAL_BIT(SIGQUIT)) != 0;
	facts->input = traits_input(p->pid, getpid(), c->loop->job.work->input);
	facts->hidden = facts->input == TRAITS_OTHER && proc_hides_fds(p->pid);
	if (t.forked && p->session == p->pid)
		examine_keeper(p->pid, facts);
	if (p->tie == TRIAGE_NEW)
		p->shares_output = has_job_output(c, p->pid);
	/* The signal that ended an orphan's parent may have ended the job. */
	if (facts->orphan && p->tie != TRIAGE_LEFT)
		update_job(c);
	else if (parent != NULL && !facts->orphan && p->tie != TRIAGE_AWAITED)
		examine_starter(c, parent, p, facts);
	/* timeout(1) leaves a process group without a leader. */
	p->under_timeout |= c->job.ended_normally && !p->judged &&
			    !is_job_group(c, t.group) && getpgid(t.group) == -1;
	c->step_traps |= (p->step || facts->starter == STARTER_WAITS) &&
			 (t.caught & SIGNAL_BIT(SIGTERM)) != 0;
	facts->birth = birth_of(c, p);
	facts->young = moment_precedes(
	    moment_at(deadline_now() - INTERRUPT_DETACH_TIME, 0), p);
	facts->missed =
	    !p->judged && !moment_precedes(moment_at(c->complete, 0), p);
	if (!t.forked && facts->birth < TRIAGE_IN_HANDLER)
		ring_add(&c->stacks, t.stack);
}

static void
follow_plan(struct census *c)
{
	const struct workload *w = c->loop->job.work;
	const struct plan *plan = &c->loop->plan;

	if (plan->stage == PLAN_STOPPING && w->stopping && c->job.running &&
	    c->stopped == 0)
		c->stopped = plan->since;
	c->job.step_traps |= c->step_traps;
	c->job.group_signals = group_signals(c);
	c->job.killing = w->killing;
	c->job.lingering = w->lingering;
	c->job.ended_normally = plan->ended_normally;
	c->job.waiting = plan->stage == PLAN_DRAINING &&
			 !plan->ended_normally &&
			 plan->cause == PLAN_NO_CAUSE && !w->abandoned;
}

/* The milder of the verdicts on P's parent and on its session leader. */
static enum triage_verdict
inherited_verdict(const struct census *c, struct tree *t,
    const struct tree_process *p, bool orphan)
{
	const struct tree_process *parent = tree_parent(t, p);
	const struct tree_process *leader = tree_session_leader(t, p);
	enum triage_verdict verdict = orphan ? TRIAGE_WORK : parent->verdict;

	if (leader == NULL || leader == p || is_job_session(c, p->session))
		return verdict;
	return leader->verdict > verdict ? leader->verdict : verdict;
}

static void
judge(struct census *c, struct tree *t, struct tree_process *p)
{
	const struct workload *w = c->loop->job.work;
	const struct tree_process *parent = tree_parent(t, p);
	struct triage_process facts = { .tie = p->tie,
		.previous = p->verdict,
		.essential = p->pid == c->main.pid || p->pid == t->leader ||
			     p->signalled,
		.older = !p->has_lock && !moment_precedes(w->lineage.began, p),
		.orphan = is_orphan(p, parent),
		.parent_traps = parent != NULL ? parent->traps : 0,
		.left_session = has_left_session(c, p) };

	follow_plan(c);
	facts.ancestor = inherited_verdict(c, t, p, facts.orphan);
	p->under_timeout |=
	    c->main_is_timeout || (parent != NULL && parent->under_timeout);
	if (facts.ancestor == TRIAGE_WORK && !facts.older &&
	    (p - t->known < EXAMINED_MAX || facts.left_session))
		examine(c, parent, p, &facts);
	facts.shares_output = p->shares_output;
	facts.under_timeout = p->under_timeout;
	facts.timed_step = p->timed_step;
	facts.tie = triage_tie(&c->job, &facts);
	p->tie = (unsigned char)facts.tie;
	p->step =
	    facts.tie == TRIAGE_AWAITED || facts.tie == TRIAGE_CONTESTED ||
	    (facts.tie <= TRIAGE_UNCLEAR && facts.worker && !facts.orphan);
	p->verdict = triage_verdict(&c->job, &facts);
	p->timed_step |= c->job.ended_normally && p->verdict == TRIAGE_DOUBTFUL;
	p->judged = true;
	c->has_timeout |= p->under_timeout;
	if (!tree_is_spared(p))
		note_step(c, p, &facts);
}

/*
 * The survey just before a stop delays its first signal.  It needs verdicts
 * only on processes that could be spared, and only until KILL is due.
 */
static bool
would_delay_stop(const struct census *c, const struct tree_process *p)
{
	int64_t kill_at = c->loop->plan.kill_at;

	return !c->loop->job.work->stopping && kill_at != DEADLINE_NEVER &&
	       (!has_left_session(c, p) || deadline_now() >= kill_at);
}

/*
 * A workload_judge; parents come before their children.  Judging a large tree
 * takes long, and must not delay the stop at the end of a lease.  Only an
 * interrupted job needs verdicts then, and the last ones will do.
 */
static void
judge_if_time(void *arg, struct tree *t, struct tree_process *p)
{
	struct census *c = arg;
	const struct loop *l = c->loop;
	bool lease_ends =
	    !l->plan.policy->warn_only &&
	    deadline_now() >= deadline_cell_term_at(&l->job.page->lease);

	if (would_delay_stop(c, p))
		return;
	if (!lease_ends || (l->job.work->sparing && !p->judged))
		judge(c, t, p);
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
		.main_output = traits_output(
		    w->kind->adopted ? w->pid : w->lineage.root.pid),
		.main_is_nohup = hangup.sa_handler == SIG_IGN };
	w->judge = judge_if_time;
	w->judge_arg = c;
}
