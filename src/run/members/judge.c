/* SPDX-License-Identifier: MIT */
#include "run/members/judge.h"

#include <string.h>
#include <unistd.h>

#include "base/os/title.h"
#include "run/members/clients.h"

/*
 * A server may handle SIGHUP, but bash and zsh leave nohup's path in "_".  dash
 * does not, so its nohup is missed if the server handles SIGHUP, or if the
 * whole job ignores that signal.
 */
static bool
names_nohup(const char *variable)
{
	return strncmp(variable, "_=/", 3) == 0 &&
	       strcmp(strrchr(variable, '/'), "/nohup") == 0;
}

/* This read can hang with the process, so it is made only where it matters. */
static bool
was_started_by_nohup(pid_t pid)
{
	static char text[32768];
	ssize_t len =
	    proc_read(PROC_PATH("%d/environ", pid), text, sizeof(text));

	for (ssize_t at = 0; at < len; at += (ssize_t)strlen(text + at) + 1)
		if (names_nohup(text + at))
			return true;
	return false;
}

/*
 * POSIX has "&" ignore INT and QUIT.  A server may handle one of them, and bash
 * always ignores QUIT.
 */
static bool
may_have_ampersand(const struct traits *t)
{
	return (t->ignored & SIGNAL_BIT(SIGINT)) != 0 ||
	       ((t->ignored & SIGNAL_BIT(SIGQUIT)) != 0 && !traits_is_shell(t));
}

/* A step that only guards itself against Ctrl-C leaves QUIT alone. */
static bool
has_ampersand(const struct traits *t)
{
	uint64_t both = SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT);

	return may_have_ampersand(t) &&
	       ((t->ignored | t->caught) & both) == both;
}

/*
 * Python and sudo close descriptors too, but they ignore no signal for it.  A
 * survey must see P with its parent.  P stays in the job if it resets the
 * signals of "&", as node does, or if its parent ignores them too.
 */
static bool
was_dismissed(const struct judge_job *job, const struct tree_process *p,
    const struct traits *traits)
{
	struct traits parent;

	return job->is_holder != NULL && !p->has_lock &&
	       has_ampersand(traits) && !job->is_holder(job->arg, p->pid) &&
	       traits_read(p->parent, &parent) &&
	       !may_have_ampersand(&parent) &&
	       job->is_holder(job->arg, p->parent) && !proc_hides_fds(p->pid);
}

/* An interactive shell ignores TERM and TSTP, and gives each job a group. */
static bool
is_other_job(const struct judge_job *job, const struct tree_process *p,
    const struct traits *traits)
{
	uint64_t both = SIGNAL_BIT(SIGTERM) | SIGNAL_BIT(SIGTSTP);

	return (job->main_traits.ignored & both) == both &&
	       p->parent == job->main &&
	       traits->group != job->main_traits.group &&
	       traits->group != job->group;
}

/* The main process may have called setsid(2) since it was started. */
static bool
has_own_session(const struct judge_job *job, const struct tree_process *p)
{
	return p->session != job->session && p->session != job->main;
}

/*
 * P's parent, or else the leader of its own session; NULL for an orphan.  A
 * keeper adopts orphans, and that of a nested call starts its command on behalf
 * of its front.
 */
static const struct tree_process *
guardian_of(const struct judge_job *job, struct tree *t, struct tree_process *p)
{
	const struct tree_process *up = tree_parent(t, p);
	pid_t command = -1;

	if (up == t->known && job->kind == FATE_COMMAND)
		up = NULL;
	if (up != NULL && up->membership == MEMBERSHIP_DETACHED)
		command = title_of_keeper(up->pid);
	if (command == p->pid && tree_parent(t, up) != NULL)
		return tree_parent(t, up);
	if (up != NULL && (command <= 0 || command == p->pid))
		return up;
	up = has_own_session(job, p) ? tree_lookup(t, p->session) : NULL;
	return up != p ? up : NULL;
}

static bool
is_undisturbed(const struct judge_job *job, const struct tree_process *p)
{
	if (job->interrupted.ticks == 0)
		return true;
	if (p->started == 0) /* /proc hides it */
		return false;
	return moment_precedes(job->interrupted, p) ||
	       (!p->judged && lineage_was_orphan(job->lineage, p));
}

/* Neither the job's own choice counts, nor that of a trap which cleans up. */
static bool
ignores_hangup(const struct judge_job *job, const struct tree_process *p,
    const struct traits *traits)
{
	uint64_t ignored = traits->ignored & ~job->main_traits.ignored;
	bool in_trap = p->traps != 0 && job->interrupted.ticks != 0;

	return (ignored & SIGNAL_BIT(SIGHUP)) != 0 && !in_trap;
}

/* A process that has its own session counts with the group that started it. */
static bool
is_regrouped(const struct judge_job *job, const struct tree_process *p,
    const struct tree_process *guardian, const struct traits *traits)
{
	if (p->judged && traits->group == 0) /* it has ended since the walk */
		return p->regrouped;
	if (!has_own_session(job, p))
		return traits->group != job->group;
	return guardian != NULL ? guardian->regrouped : p->regrouped;
}

/* The job's own environment can name nohup, and a subshell shows that too. */
static bool
may_inherit_nohup(const struct traits *traits)
{
	for (char **variable = environ; *variable != NULL; variable++)
		if (names_nohup(*variable))
			return true;
	return traits->forked && (traits->ignored & SIGNAL_BIT(SIGHUP)) != 0;
}

static struct membership_facts
read_facts(const struct judge_job *job, struct tree *t, struct tree_process *p,
    const struct traits *traits)
{
	const struct tree_process *guardian = guardian_of(job, t, p);
	struct membership_facts f = { .previous = p->membership,
		.guardian = guardian != NULL ? guardian->membership
					     : MEMBERSHIP_ATTACHED,
		.is_new = !p->judged,
		.orphan = guardian == NULL,
		.essential =
		    p->pid == job->main || p->pid == t->leader || p->signalled,
		.older =
		    !p->has_lock && !moment_precedes(job->lineage->began, p),
		.other_job = is_other_job(job, p, traits),
		.later = job->released.ticks != 0 && p->parent == job->main &&
			 moment_precedes(job->released, p),
		.nested = guardian == NULL && title_of_keeper(p->pid) == p->pid,
		.own_session = has_own_session(job, p),
		.nohup = ignores_hangup(job, p, traits),
		.undisturbed = is_undisturbed(job, p),
		.descriptor = job->is_holder != NULL,
		.regrouped = is_regrouped(job, p, guardian, traits),
		.ending = job->ending };
	bool may_get_key = job->finds_key_targets && traits->group == p->pid;
	bool nohup_matters;

	f.dismissed = !f.essential && was_dismissed(job, p, traits);
	nohup_matters = f.orphan || f.dismissed || may_get_key ||
			fate_spares_daemons(job->ending);
	if (nohup_matters && !f.essential && !may_inherit_nohup(traits) &&
	    membership_decide(&f) == MEMBERSHIP_ATTACHED)
		f.nohup = was_started_by_nohup(p->pid);
	return f;
}

/* design.md: a running trap */
static bool
may_run_trap(const struct judge_job *job, const struct tree_process *p)
{
	pid_t group = (p->traps & job->to_group) != 0 ? getpgid(p->pid) : -1;

	return group == job->group || group == job->main_traits.group ||
	       (group != -1 && p->got_key);
}

void
judge_tree(const struct judge_job *job, struct tree *t, size_t first,
    struct judge_findings *found)
{
	for (size_t i = first; i < t->count; i++) {
		struct tree_process *p = &t->known[i];
		const struct tree_process *parent = tree_parent(t, p);
		struct traits traits = { .pid = p->pid };
		struct membership_facts facts;

		/* setsid(2) since the scan must not look like a new group. */
		if (traits_read(p->pid, &traits))
			p->session = traits.session;
		facts = read_facts(job, t, p, &traits);
		p->membership = membership_decide(&facts);
		p->regrouped = facts.regrouped;
		/* The link's command starts without a tag. */
		if (!p->judged && p->membership <= MEMBERSHIP_DETACHED)
			lineage_tag_if_free(job->lineage, p->pid);
		p->judged = true;
		p->inode = proc_inode(p->pid);
		if (p->membership == MEMBERSHIP_LEFT && job->is_holder != NULL)
			p->has_lock = job->is_holder(job->arg, p->pid);
		p->outside = tree_is_outside(t, p);
		if (p->membership != MEMBERSHIP_ATTACHED)
			continue;
		p->traps |= (uint16_t)traits_traps(&traits);
		found->has_traps |= p->traps != 0;
		found->cleaning |= parent != NULL && may_run_trap(job, parent);
		found->clients |= clients_named(traits.name);
	}
}
