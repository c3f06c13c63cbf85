/* SPDX-License-Identifier: MIT */
#include "run/supervise/census.h"

#include <signal.h>
#include <unistd.h>

#include "run/supervise/loop.h"
#include "run/workload/clients.h"
#include "run/workload/workload.h"

/* How long a program may take to exit after it has ended its workers. */
#define EXIT_TIME (3000 * DEADLINE_MS)

static void
identify_main(struct census *c)
{
	const struct workload *w = c->loop->job.work;

	if (!w->kind->adopted)
		c->main = w->observer.process;
	else if (!w->ended && c->main.pid == 0)
		tree_identify(w->pid, &c->main);
}

static void
read_main(struct census *c, struct proctab_job *job)
{
	struct workload *w = c->loop->job.work;
	bool adopted = w->kind->adopted;

	identify_main(c);
	job->main = c->main.pid;
	job->session = adopted && (w->session != -1 || c->main.session <= 0)
			   ? w->session
			   : c->main.session;
	if (!c->notes.job.running || (adopted && w->ended))
		job->state = TREE_GONE;
	else /* flock may not have started its command yet */
		job->state =
		    job->main == 0 ? TREE_SEEN : tree_state_of(&c->main);
	if (job->state != TREE_GONE || c->notes.job.wstatus != -1)
		return;
	job->newest = proc_newest();
	job->late = w->holders != NULL && !w->ended;
	/* A process that is still dying shows status 0. */
	if (adopted || !tree_lives(&c->main))
		job->wstatus = workload_main_status(w);
}

static struct proctab_job
read_job(struct census *c)
{
	const struct workload *w = c->loop->job.work;
	const struct page *page = c->loop->job.page;
	const struct plan *plan = &c->loop->plan;
	struct proctab_job job = { .wstatus = -1 };

	read_main(c, &job);
	job.now = deadline_now();
	job.received = atomic_load(&page->received);
	job.to_group = (job.received & ~atomic_load(&page->forwarded)) |
		       atomic_load(&page->sentry.received);
	job.group = atomic_load(&page->signalled_group);
	if (job.group == 0 && w->kind->adopted)
		job.group = getpgid(page->front);
	job.signalled = atomic_load(&page->signalled);
	job.stopped =
	    plan->stage == PLAN_STOPPING && w->stopping ? plan->since : 0;
	job.phase = (struct triage_phase){ .sparing = w->sparing,
		.killing = w->killing,
		.lingering = w->lingering,
		.ended_normally = plan->ended_normally,
		.waiting = plan->stage == PLAN_DRAINING &&
			   !plan->ended_normally &&
			   plan->cause == PLAN_NO_CAUSE && !w->abandoned };
	return job;
}

static unsigned
clients_in(const struct proctab *s, pid_t pid)
{
	const struct proctab_process *p = proctab_find(s, pid);

	return p != NULL ? clients_named(p->traits.name) : 0;
}

void
census_sample(struct census *c)
{
	struct proctab *s = reader_begin();
	struct job_notes *n = &c->notes;

	identify_main(c);
	if (n->job.running)
		reader_add(c->main.pid);
	s->job = read_job(c);
	if (job_notes_begin(n, s))
		c->clients = clients_in(s, n->main);
	/* A task can have lost its worker before the last survey. */
	if (!n->job.running && n->has_workers && n->surveyed > EXIT_TIME)
		c->loop->job.work->lineage.daemons =
		    moment_at(n->surveyed - EXIT_TIME, 0).ticks;
}

void
census_confirm(struct census *c)
{
	struct proctab *s = reader_begin();

	s->job = read_job(c);
	if (job_notes_confirm(&c->notes, s, !c->loop->job.work->incomplete))
		atomic_store(&c->loop->job.page->clients, c->clients);
}

/*
 * Reading a large tree takes long, and must not delay a stop.  The survey just
 * before one reads only what could be spared, and only until KILL is due.  At
 * the end of a lease the last notes will do, except for the new processes of an
 * interrupted job.
 */
static bool
has_time_for(const struct census *c, const struct tree_process *p)
{
	const struct loop *l = c->loop;
	int64_t now = deadline_now();
	bool before_stop =
	    !l->job.work->stopping && l->plan.kill_at != DEADLINE_NEVER;
	bool lease_ends = !l->plan.policy->warn_only &&
			  now >= deadline_cell_term_at(&l->job.page->lease);

	if (before_stop && (now >= l->plan.kill_at ||
			       !job_notes_has_left_session(&c->notes, p)))
		return false;
	return !lease_ends || (l->job.work->sparing && !p->judged);
}

static const struct proctab *
take_snapshot(struct census *c, struct tree *t, size_t first)
{
	struct proctab *s = reader_begin();

	c->reader.finds_leaders = c->loop->plan.ended_normally;
	s->first = first;
	for (s->end = first; s->end < t->count && reader_has_room(); s->end++) {
		const struct tree_process *p = &t->known[s->end];
		enum verdict_need need = has_time_for(c, p)
					     ? verdict_needs(&c->notes, t, p)
					     : VERDICT_NOTHING;

		if (need == VERDICT_FAMILY)
			reader_add_family(&c->reader, p->parent, p->pid);
		if (need != VERDICT_NOTHING)
			reader_examine(&c->reader, p->pid);
	}
	s->job = read_job(c);
	return s;
}

static void
act_on_verdict(
    struct census *c, const struct proctab *s, const struct tree_process *p)
{
	const struct workload *w = c->loop->job.work;

	if (tree_is_spared(p))
		return;
	/* Without a tag, the link would miss the orphans that no survey saw. */
	if (triage_is_detached_worker(&p->notes))
		lineage_tag_if_free(&w->lineage, p->parent);
	if (c->notes.has_workers || w->incomplete)
		lineage_tag_if_free(&w->lineage, p->pid);
	if (p->notes.verdict == TRIAGE_WORK && p->notes.seen &&
	    c->notes.job.running) {
		c->clients |= clients_in(s, p->pid);
		c->loop->job.page->clients |= c->clients;
	}
}

/* A workload_judge. */
static size_t
judge(void *arg, struct tree *t, size_t first)
{
	struct census *c = arg;
	const struct proctab *s = take_snapshot(c, t, first);

	verdict_judge(&c->notes, t, s);
	c->loop->job.page->has_timeout = c->notes.has_timeout;
	c->loop->job.page->has_workers = c->notes.has_workers;
	for (size_t i = first; i < s->end; i++)
		act_on_verdict(c, s, &t->known[i]);
	return s->end;
}

void
census_begin(struct census *c, const struct loop *l)
{
	struct workload *w = l->job.work;
	struct sigaction hangup = { .sa_handler = SIG_DFL };
	struct proctab_stream output;

	/* Until the first sample, the job is taken to have our dispositions. */
	sigaction(SIGHUP, NULL, &hangup);
	streams_read(w->kind->adopted ? w->pid : w->lineage.root.pid,
	    STDOUT_FILENO, &output);
	*c = (struct census){ .loop = l,
		.reader = { .input = streams_of_job(w->input),
		    .is_holder = w->kind->is_holder,
		    .arg = w },
		.notes = { .job = { .running = true,
			       .wstatus = -1,
			       .unwatched = !w->kind->adopted,
			       .descriptor = w->holders != NULL },
		    .keeper = getpid(),
		    .locked = w->lineage.began,
		    .output = output.id,
		    .main_is_nohup = hangup.sa_handler == SIG_IGN } };
	w->judge = judge;
	w->judge_arg = c;
}
