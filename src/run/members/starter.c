/* SPDX-License-Identifier: MIT */
#include "run/members/starter.h"

#include <signal.h>
#include <string.h>

#include "base/os/signal_names.h"

/* A polling loop also runs other commands, but not for so many surveys. */
#define BUSY_MAX 3
#define KEYBOARD (SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))

enum placement { UNSURE, FOREGROUND, BACKGROUND };

static bool
ignores(const struct starter_process *p, int number)
{
	return (p->traits.ignored & SIGNAL_BIT(number)) != 0;
}

/*
 * For "&", POSIX has a script's shell ignore INT and QUIT, and open /dev/null
 * as the input.  Neither suffices alone: the program may install handlers, and
 * the shell's own caller may have ignored the signals.
 */
static enum placement
placement_of(
    const struct starter_process *parent, const struct starter_process *child)
{
	const struct traits *t = &child->traits;
	uint64_t changed = (t->ignored | t->caught) & KEYBOARD;

	if (traits_is_interactive_shell(&parent->traits))
		return t->group == parent->traits.foreground ? FOREGROUND
							     : BACKGROUND;
	if (changed == 0) /* bash restores the signals in "(step) &" */
		return child->input == TRAITS_NULL_READ ? UNSURE : FOREGROUND;
	if (child->input == TRAITS_NULL_READ)
		return BACKGROUND;
	/* zsh leaves the input alone, and so does bash for b in "a & b &". */
	if ((changed & SIGNAL_BIT(SIGQUIT)) == 0 ||
	    (child->input == TRAITS_INHERITED && !parent->bash_or_zsh))
		return FOREGROUND;
	if (ignores(parent, SIGINT))
		return UNSURE;
	if ((t->ignored & KEYBOARD) == KEYBOARD)
		return BACKGROUND;
	/* These shells always ignore QUIT.  A subshell has neither sign. */
	if (child->bash_or_zsh)
		return t->forked ? UNSURE : FOREGROUND;
	return ignores(child, SIGQUIT) ? BACKGROUND : UNSURE;
}

/* A child that a shell does not wait for is in a pipeline, or had an "&". */
static bool
is_background(const struct starter_facts *f)
{
	enum placement placement = placement_of(&f->parent, &f->child);

	return placement == BACKGROUND ||
	       (placement == UNSURE && f->parent.bash_or_zsh &&
		   !f->child.piped && !f->child.hidden);
}

/* As in "daemon & exec step": the parent's program knows of no child. */
static bool
has_replaced_shell(const struct starter_facts *f)
{
	return strcmp(f->parent.traits.name, "sleep") == 0 ||
	       (ignores(&f->child, SIGQUIT) && ignores(&f->child, SIGINT) &&
		   !ignores(&f->parent, SIGQUIT));
}

static bool
leads_session(const struct starter_process *p)
{
	return p->traits.session == p->traits.pid;
}

/* As in "child 9>&- &".  Python closes descriptors unasked, unlike a shell. */
static bool
has_closed_lock_on_purpose(const struct starter_facts *f)
{
	return f->child.closed_lock &&
	       (leads_session(&f->child) || f->child.nohup) &&
	       (traits_is_shell(&f->parent.traits) || has_replaced_shell(f));
}

static bool
are_started_alike(
    const struct starter_process *a, const struct starter_process *b)
{
	return leads_session(a) == leads_session(b) && a->nohup == b->nohup &&
	       a->redirected == b->redirected;
}

/* Such a process has yet to get its signals, streams or session. */
static bool
is_starting(const struct starter_process *p)
{
	return !p->traits.asleep &&
	       (p->traits.forked || strcmp(p->traits.name, "setsid") == 0 ||
		   strcmp(p->traits.name, "nohup") == 0);
}

/* As in "setsid child 9>&- & step", whatever the step is, even with an "&". */
static bool
runs_later_step_with_lock(const struct starter_facts *f)
{
	const struct starter_process *child = &f->child, *step = &f->sibling;
	bool had_ampersand =
	    ignores(child, SIGINT) && !ignores(&f->parent, SIGINT);

	/* In "child | step", the step may hide or redirect its input. */
	if (f->youngest || child->captured || (child->piped && !had_ampersand))
		return false;
	return has_closed_lock_on_purpose(f) && !step->closed_lock &&
	       !leads_session(step) && !is_starting(step);
}

/*
 * The parent waits for the child, its sibling or both.  The child may be a
 * service, or become one, unless the two are parallel steps.  Those have
 * detached alike, and run one program or write where the job does.
 */
static enum starter_state
decide_among_siblings(const struct starter_facts *f)
{
	bool detached = leads_session(&f->child) || f->child.nohup;
	bool parallel =
	    are_started_alike(&f->child, &f->sibling) &&
	    (!f->child.redirected ||
		strcmp(f->child.traits.name, f->sibling.traits.name) == 0);

	return detached && parallel ? STARTER_WAITS : STARTER_WAITS_FOR_SOME;
}

/* The parent has left the child in the background. */
static enum starter_state
decide_by_program(const char *name)
{
	static const char *const watchers[] = { "tail", "less", "watch",
		"journalctl", "inotifywait", "pidwait", "pwait", "waitpid" };

	for (size_t i = 0; i < sizeof(watchers) / sizeof(*watchers); i++)
		if (strcmp(name, watchers[i]) == 0)
			return STARTER_POLLS;
	return strcmp(name, "sleep") == 0 ? STARTER_PAUSES : STARTER_WENT_ON;
}

/* The parent is in wait(2), and has started the sibling after the child. */
static enum starter_state
decide_for_older(const struct starter_facts *f)
{
	const struct starter_process *sibling = &f->sibling;
	/* A program that is no shell starts a service without an input. */
	bool awaits_step = f->awaited == sibling->traits.pid &&
			   f->child.input >= TRAITS_NULL &&
			   sibling->input < TRAITS_NULL;
	bool disowned = has_closed_lock_on_purpose(f) && !f->child.piped;
	bool went_on = placement_of(&f->parent, sibling) == FOREGROUND &&
		       (is_background(f) || awaits_step || disowned);

	if (!went_on)
		return are_started_alike(&f->child, sibling)
			   ? decide_among_siblings(f)
			   : STARTER_MAY_WAIT;
	/* An input can be the only sign of "&". */
	if (sibling->input == TRAITS_UNKNOWN ||
	    (f->awaited == -1 && !has_replaced_shell(f)))
		return STARTER_UNKNOWN;
	return decide_by_program(f->program.name);
}

static enum starter_state
decide_in_wait(const struct starter_facts *f)
{
	if (f->awaited == f->child.traits.pid ||
	    (f->youngest && f->sibling.traits.pid == 0))
		return STARTER_WAITS;
	if (f->unlisted)
		return placement_of(&f->parent, &f->child) == FOREGROUND &&
			       !is_starting(&f->child)
			   ? STARTER_WAITS
			   : STARTER_UNKNOWN;
	if (f->youngest && is_starting(&f->child))
		return STARTER_WAITS_FOR_SOME;
	if (f->youngest)
		return f->awaited > 0 ||
			       placement_of(&f->parent, &f->child) == BACKGROUND
			   ? decide_among_siblings(f)
			   : STARTER_WAITS;
	if (is_starting(&f->sibling) ||
	    (is_starting(&f->child) && !leads_session(&f->child)))
		return STARTER_UNKNOWN;
	return decide_for_older(f);
}

bool
starter_is_visible(const struct starter_facts *f)
{
	bool hides_sleep =
	    f->sleep == PROC_AWAITS_UNKNOWN && f->parent.traits.asleep;

	return !hides_sleep && !f->unlisted && !f->child.hidden &&
	       f->awaited != -1 &&
	       (f->youngest || f->sibling.input != TRAITS_UNKNOWN);
}

static enum starter_state
decide_now(const struct starter_facts *f)
{
	/* sudo(8) and script(1) relay the terminal of their command. */
	bool relayed =
	    leads_session(&f->child) && f->child.traits.foreground > 0;
	/* A fork that becomes a daemon gives up its parent's streams. */
	bool helper = f->child.traits.forked && f->child.traits.asleep &&
		      !f->child.redirected && f->child.input < TRAITS_NULL &&
		      !traits_is_shell(&f->parent.traits);
	bool blocked =
	    f->sleep == PROC_AWAITS_CHILD || f->sleep == PROC_AWAITS_PIPE;

	if (blocked && traits_is_shell(&f->parent.traits) &&
	    runs_later_step_with_lock(f))
		return STARTER_WENT_ON;
	if (f->sleep == PROC_AWAITS_CHILD)
		return decide_in_wait(f);
	if (f->child.captured || relayed || helper)
		return STARTER_ATTACHED;
	/* Any other program can wait for its worker in an event loop. */
	if (f->child.traits.forked || !starter_is_visible(f))
		return STARTER_UNKNOWN;
	if (!traits_is_shell(&f->parent.traits))
		return has_replaced_shell(f)
			   ? decide_by_program(f->parent.traits.name)
			   : STARTER_UNKNOWN;
	if (f->parent.traits.threaded || !f->parent.traits.asleep ||
	    !is_background(f))
		return STARTER_UNKNOWN;
	/* The shell is in $(step), or in a builtin such as "read". */
	return !f->youngest && f->sibling.captured
		   ? decide_by_program(f->program.name)
		   : STARTER_PAUSES;
}

/* Whether nothing in F, which has given STATE, suggests "child & wait". */
static bool
lacks_sign_of_wait(const struct starter_facts *f, enum starter_state state)
{
	if (state != STARTER_MAY_WAIT)
		return state > STARTER_MAY_WAIT;
	return f->sibling.input < TRAITS_UNKNOWN &&
	       placement_of(&f->parent, &f->sibling) == UNSURE;
}

enum starter_state
starter_decide(const struct starter_facts *f, struct starter_notes *notes)
{
	enum starter_state state = decide_now(f);

	if (state == STARTER_UNKNOWN)
		return state;
	notes->busy = state == STARTER_WENT_ON ? notes->busy + 1 : 0;
	if (notes->busy > BUSY_MAX)
		*notes = (struct starter_notes){ .may_wait = false };
	if (state == STARTER_PAUSES && f->sleep == PROC_AWAITS_CHILD) {
		/* One sleep after another is a polling loop. */
		notes->may_wait |=
		    notes->sleep != 0 && notes->sleep != f->program.pid;
		notes->sleep = f->program.pid;
	}
	if (state != STARTER_PAUSES && state != STARTER_WENT_ON)
		notes->may_wait = true;
	else if (notes->may_wait)
		state = STARTER_POLLS;
	notes->disowned |=
	    has_closed_lock_on_purpose(f) && lacks_sign_of_wait(f, state);
	return state == STARTER_POLLS && has_closed_lock_on_purpose(f)
		   ? STARTER_DISOWNS
		   : state;
}

/* The second case is $(sudo step), whose output is hidden. */
bool
starter_may_be_blocked(const struct starter_facts *f)
{
	return f->youngest &&
	       (f->sleep == PROC_AWAITS_CHILD ||
		   (f->sleep == PROC_AWAITS_PIPE && f->child.hidden));
}

bool
starter_is_blocked(const struct starter_facts *f)
{
	bool in_foreground = traits_is_shell(&f->parent.traits) &&
			     placement_of(&f->parent, &f->child) == FOREGROUND;

	/* gVisor shows neither the wait nor the "&". */
	if (f->parent.traits.opaque)
		return f->parent.traits.asleep && f->youngest &&
		       !leads_session(&f->child);
	return f->sleep == PROC_AWAITS_CHILD && f->youngest &&
	       (f->sibling.traits.pid == 0 || in_foreground);
}

/* A launcher that is no shell may read the first words of its daemon. */
bool
starter_reads_to_end(const struct starter_facts *f)
{
	return f->child.captured &&
	       (traits_is_shell(&f->parent.traits) ||
		   f->child.traits.session == f->parent.traits.session);
}
