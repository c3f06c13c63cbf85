/* SPDX-License-Identifier: MIT */
#include "run/workload/starter.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/proc.h"
#include "base/signal_names.h"
#include "run/workload/traits.h"

#define STAGES_MAX 16
/* A poll is over after so many observations that have not found its sleep. */
#define NOTES_AGE_MAX 3
#define KEYBOARD (SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT))

enum placement { UNSURE, FOREGROUND, BACKGROUND };

/*
 * For "&", POSIX has a script's shell ignore INT and QUIT, and open /dev/null
 * as the input.  Neither suffices alone: the program may install handlers, and
 * the shell's own caller may have ignored the signals.
 */
static enum placement
placement_of(const struct traits *parent, const struct traits *child)
{
	uint64_t changed = (child->ignored | child->caught) & KEYBOARD;
	enum traits_input input;

	if (traits_is_interactive_shell(parent))
		return child->group == parent->foreground ? FOREGROUND
							  : BACKGROUND;
	input = traits_input(child->pid, parent->pid, STDIN_FILENO);
	if (changed == 0) /* bash restores the signals in "(step) &" */
		return input == TRAITS_NULL_READ ? UNSURE : FOREGROUND;
	if (input == TRAITS_NULL_READ)
		return BACKGROUND;
	/* zsh leaves the input alone, and so does bash for b in "a & b &". */
	if ((changed & SIGNAL_BIT(SIGQUIT)) == 0 ||
	    (input == TRAITS_INHERITED && !traits_is_bash_or_zsh(parent->pid)))
		return FOREGROUND;
	if ((parent->ignored & SIGNAL_BIT(SIGINT)) != 0)
		return UNSURE;
	if ((child->ignored & KEYBOARD) == KEYBOARD)
		return BACKGROUND;
	/* These shells always ignore QUIT.  A subshell has neither sign. */
	if (traits_is_bash_or_zsh(child->pid))
		return child->forked ? UNSURE : FOREGROUND;
	return (child->ignored & SIGNAL_BIT(SIGQUIT)) != 0 ? BACKGROUND
							   : UNSURE;
}

/* A child that a shell does not wait for is in a pipeline, or had an "&". */
static bool
is_background(const struct traits *parent, const struct traits *child)
{
	enum placement placement = placement_of(parent, child);

	return placement == BACKGROUND ||
	       (placement == UNSURE && traits_is_bash_or_zsh(parent->pid) &&
		   (proc_pipe(child->pid, STDOUT_FILENO) == 0 ||
		       !traits_is_redirected(child->pid, parent->pid)));
}

/* Between fork and exec, a child has yet to get its signals and streams. */
static bool
is_starting(const struct traits *t)
{
	return t->forked && !t->asleep;
}

/*
 * CHILD if it is in the pipeline that PARENT waits for; otherwise the first
 * stage of that pipeline, or 0.
 */
static pid_t
awaited_by(pid_t parent, pid_t child)
{
	pid_t stages[STAGES_MAX];
	size_t count = proc_awaited_children(parent, stages, STAGES_MAX);

	for (size_t i = 0; i < count; i++)
		if (stages[i] == child)
			return child;
	return count > 0 ? stages[count - 1] : 0;
}

static bool
has_no_input(const struct traits *parent, const struct traits *child)
{
	return traits_input(child->pid, parent->pid, STDIN_FILENO) >=
	       TRAITS_NULL;
}

/* Steps that run side by side, as in "a & b & wait", are started alike. */
static bool
are_alike(
    const struct traits *parent, const struct traits *a, const struct traits *b)
{
	return (a->session == a->pid) == (b->session == b->pid) &&
	       traits_is_nohup(a) == traits_is_nohup(b) &&
	       traits_is_redirected(a->pid, parent->pid) ==
		   traits_is_redirected(b->pid, parent->pid);
}

/* A service has a log of its own, whereas STEP writes where the job does. */
static bool
looks_like_service(const struct traits *parent, const struct traits *child,
    const struct traits *step)
{
	bool discards = traits_is_redirected(parent->pid, parent->pid);

	return !are_alike(parent, child, step) &&
	       traits_is_redirected(child->pid, parent->pid) &&
	       (discards || !traits_is_redirected(step->pid, parent->pid));
}

/* Whether PARENT, which waits, has left CHILD for its younger child STEP. */
static bool
has_gone_on(const struct traits *parent, const struct traits *child,
    const struct traits *step, enum placement placement)
{
	if (placement == BACKGROUND)
		return false;
	if (placement == UNSURE && !looks_like_service(parent, child, step))
		return false;
	return is_background(parent, child) ||
	       (has_no_input(parent, child) && !has_no_input(parent, step));
}

/* A shell polls if it repeats one sleep(1).  Returns whether it does. */
static bool
note_polling(struct starter_notes *notes, pid_t step)
{
	struct starter_notes now = { .sleep = step };
	char words[64] = "";
	const char *slash;

	proc_read(PROC_PATH("%d/cmdline", step), words,
	    sizeof(words) - sizeof(now.pause));
	slash = strrchr(words, '/');
	if (strcmp(slash != NULL ? slash + 1 : words, "sleep") == 0) {
		memcpy(now.pause, words + strlen(words) + 1,
		    sizeof(now.pause) - 1);
		now.polls = (notes->polls || step != notes->sleep) &&
			    strcmp(now.pause, notes->pause) == 0;
		*notes = now;
	}
	return notes->polls;
}

static enum starter_state
observe_waiting(const struct traits *parent, const struct traits *child,
    struct starter_notes *notes)
{
	pid_t pid = awaited_by(parent->pid, child->pid);
	struct traits step;
	enum placement placement;

	if (pid != child->pid) {
		if (pid == 0 || !traits_read(pid, &step) || is_starting(&step))
			return STARTER_UNCLEAR;
		placement = placement_of(parent, &step);
		if (has_gone_on(parent, child, &step, placement))
			return note_polling(notes, pid) || placement == UNSURE
				   ? STARTER_MAY_WAIT
				   : STARTER_WENT_ON;
		if (!are_alike(parent, child, &step))
			return STARTER_UNCLEAR;
	}
	/* Between two steps, a background process is the youngest child. */
	return awaited_by(parent->pid, child->pid) == pid ? STARTER_WAITS
							  : STARTER_UNCLEAR;
}

/* A shell may be busy starting steps to wait for. */
static bool
is_computing(const struct traits *t)
{
	return !traits_is_shell(t) && proc_stat(t->pid, PROC_STATE) == 'R' &&
	       proc_stat(t->pid, PROC_THREADS) == 1;
}

enum starter_state
starter_observe(
    pid_t parent, const struct traits *child, struct starter_notes *notes)
{
	enum proc_sleep sleep = proc_sleep_of(parent);
	struct traits starter;

	if (notes->age++ == NOTES_AGE_MAX)
		*notes = (struct starter_notes){ .polls = false };
	if (!traits_read(parent, &starter))
		return STARTER_UNCLEAR;
	if (sleep == PROC_AWAITS_CHILD)
		return observe_waiting(&starter, child, notes);
	/* An event loop or a poll can wait for a child, too. */
	if (!is_background(&starter, child) ||
	    traits_is_captured(child->pid, parent))
		return STARTER_UNCLEAR;
	if (!starter.asleep)
		return is_computing(&starter) ? STARTER_RUNS : STARTER_UNCLEAR;
	return sleep == PROC_AWAITS_OTHER && !notes->polls ? STARTER_WENT_ON
							   : STARTER_UNCLEAR;
}
