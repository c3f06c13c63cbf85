/* SPDX-License-Identifier: MIT */
#include "run/members/tree.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/os/descriptors.h"
#include "base/os/proc.h"

/*
 * A walk needs two at the same time, for a directory and a file in it.  As many
 * again, since the other thread may take the first two for a connection.
 */
#define SPARES 4

/* If a look fails so often that is no accident. */
#define LOOKS 100

/* The kernel's PF_SIGNALED. */
#define SIGNALED 0x400u
/* The kernel queues SIGKILL as soon as any fatal signal is sent. */
#define KILL_PENDING (1 << (SIGKILL - 1))

static int spares[SPARES] = { -1, -1, -1, -1 };

int
tree_reserve(void)
{
	for (int i = 0; i < SPARES; i++)
		if (spares[i] == -1 &&
		    (spares[i] = eventfd(0, EFD_CLOEXEC)) == -1)
			return -1;
	return 0;
}

void
tree_spend(void)
{
	for (int i = 0; i < SPARES; i++)
		descriptors_close(&spares[i]);
}

/* Whether ERROR leaves open if the process has ended, or hides from us. */
static bool
unclear(int error)
{
	return error != ENOENT && error != ESRCH && error != EACCES &&
	    error != EPERM;
}

/*
 * A tree_look.  A main thread that has ended looks like a zombie although
 * others of its process run.
 */
static struct tree_sight
look(pid_t pid)
{
	int64_t stat[PROC_FIELDS];
	bool zombie;

	if (proc_stat_all(pid, stat) == -1) {
		if (unclear(errno))
			return (struct tree_sight){ .state = TREE_UNSURE };
		if (kill(pid, 0) == -1 && errno == ESRCH)
			return (struct tree_sight){ .state = TREE_GONE };
		return (struct tree_sight){ .state = TREE_HIDDEN,
			.session = getsid(pid) };
	}
	zombie = stat[PROC_STATE] == 'Z';
	if ((zombie || stat[PROC_STATE] == 'X') && stat[PROC_THREADS] <= 1)
		return (struct tree_sight){ .state = TREE_GONE };
	/* gVisor lists a child's threads too, and each would get our signal. */
	if (stat[PROC_THREADS] > 1 && proc_is_opaque(stat) &&
	    proc_is_thread(pid))
		return (struct tree_sight){ .state = TREE_GONE };
	return (struct tree_sight){ .state = TREE_SEEN,
		.parent = (pid_t)stat[PROC_PARENT],
		.session = (pid_t)stat[PROC_SESSION],
		.started = (uint64_t)stat[PROC_START_TICKS],
		.dying = (stat[PROC_PENDING] & KILL_PENDING) != 0 ||
		    (stat[PROC_FLAGS] & SIGNALED) != 0 ||
		    (!zombie && (stat[PROC_FLAGS] & PROC_EXITING) != 0),
		.alone = stat[PROC_THREADS] == 1 };
}

/* Copy what can change during the life of P. */
static void
update(struct tree_process *p, const struct tree_sight *sight)
{
	p->alone = sight->alone;
	if (sight->state == TREE_UNSURE)
		return;
	p->session = sight->session;
	if (sight->state == TREE_HIDDEN)
		return;
	p->parent = sight->parent;
}

#define SLOTS ((size_t)2 * TREE_MAX)

/* The process PID of T; with STARTED, only if it started then.  Or NULL. */
static struct tree_process *
find(struct tree *t, pid_t pid, const uint64_t *started)
{
	for (size_t s = (size_t)pid % SLOTS; t->slots[s] != 0;
	    s = (s + 1) % SLOTS) {
		struct tree_process *p = &t->known[t->slots[s] - 1];

		if (p->pid == pid &&
		    (started == NULL || p->started == *started))
			return p;
	}
	return NULL;
}

struct tree_process *
tree_find(struct tree *t, const struct tree_process *p)
{
	return find(t, p->pid, &p->started);
}

static void
add_slot(struct tree *t, size_t place)
{
	size_t s = (size_t)t->known[place].pid % SLOTS;

	while (t->slots[s] != 0)
		s = (s + 1) % SLOTS;
	t->slots[s] = (uint16_t)(place + 1);
}

void
tree_add(struct tree *t, const struct tree_process *p)
{
	if (t->count == TREE_MAX)
		return;
	t->known[t->count] = *p;
	t->known[t->count].inode = proc_inode(p->pid);
	add_slot(t, t->count++);
}

struct tree_process *
tree_lookup(struct tree *t, pid_t pid)
{
	return pid > 0 ? find(t, pid, NULL) : NULL;
}

struct tree_process *
tree_parent(struct tree *t, const struct tree_process *p)
{
	return tree_lookup(t, p->parent);
}

enum membership
tree_membership(const struct tree_process *p)
{
	return p->membership == MEMBERSHIP_LEFT && !p->outside
	    ? MEMBERSHIP_TIED : p->membership;
}

bool
tree_is_outside(struct tree *t, const struct tree_process *p)
{
	const struct tree_process *parent = tree_parent(t, p);

	if (p->home == -1 || p->membership == MEMBERSHIP_DISMISSED)
		return true;
	if (p->has_lock || (p->signalled && p->home == p->session) ||
	    (parent != NULL && !parent->outside))
		return false;
	/* After a loss little is judged.  An orphan's parent has exited. */
	return p->membership == MEMBERSHIP_LEFT ||
	    (!p->judged && p->home != p->session);
}

bool
tree_is_unchanged(const struct tree_process *p)
{
	return p->inode != 0 && proc_inode(p->pid) == p->inode;
}

/*
 * Forget all but the first COUNT.  The keeper can be killed at any point, and
 * its successor goes on with T, so the count never drops below that.
 */
static void
keep_first(struct tree *t, size_t count)
{
	memset(t->slots, 0, sizeof(t->slots));
	t->count = count;
	for (size_t i = 0; i < count; i++)
		add_slot(t, i);
}

enum tree_state
tree_climb(struct tree *t, struct tree_process *p, tree_look *see)
{
	struct tree_process at = { .pid = p->pid, .started = UINT64_MAX };
	pid_t child = 0;

	for (;;) {
		uint64_t young = at.started;
		struct tree_sight sight = see(at.pid);

		at.started = sight.started;
		if (child == 0) {
			p->started = sight.started;
			update(p, &sight);
		}
		/* If the parent has died, the child has got another one. */
		if (sight.state == TREE_GONE || sight.state == TREE_UNSURE)
			return child == 0 ? sight.state : TREE_UNSURE;
		if (at.pid == t->spared[0] || at.pid == t->spared[1])
			return TREE_GONE;
		if (tree_find(t, &at) != NULL)
			return TREE_SEEN;
		if (sight.state == TREE_HIDDEN)
			return child == 0 ? TREE_HIDDEN : TREE_GONE;
		/* A parent that is younger than its child is a stranger. */
		if (sight.started > young)
			return TREE_UNSURE;
		if (sight.parent == 0)
			return TREE_GONE;
		child = at.pid;
		at.pid = sight.parent;
	}
}

/*
 * The process whose children are being read.  We look at it only once, when all
 * of them have been read.
 */
static const struct tree_process *lister;

static struct tree_sight
look_above(pid_t pid)
{
	if (lister == NULL || pid != lister->pid)
		return look(pid);
	return (struct tree_sight){ .state = TREE_SEEN,
		.started = lister->started };
}

/*
 * Add PID if it belongs to T.  LISTED: its parent does, and names it as a
 * child; that counts if PID itself cannot be looked at.
 */
static void
consider(struct tree *t, pid_t pid, bool listed)
{
	struct tree_process p = { .pid = pid,
		.parent = listed ? lister->pid : 0 };
	enum tree_state state = tree_climb(t, &p, look_above);

	t->incomplete |= state == TREE_UNSURE;
	if ((state == TREE_SEEN || (state == TREE_HIDDEN && listed)) &&
	    tree_find(t, &p) == NULL) {
		const struct tree_process *parent = tree_parent(t, &p);

		p.home = parent != NULL ? parent->home : 0;
		p.outside = parent != NULL && parent->outside;
		tree_add(t, &p);
	}
}

/* One thread's children, from its "children" file. */
static void
add_children(struct tree *t, pid_t parent, pid_t thread)
{
	static char text[65536];	/* more than some stacks have */
	char *p = text, *end;
	long pid;

	if (proc_read(PROC_PATH("%d/task/%d/children", parent, thread), text,
	    sizeof(text)) == -1) {
		t->incomplete |= unclear(errno);
		return;
	}
	while ((pid = strtol(p, &end, 10)) > 0) {
		const struct tree_process *known = find(t, (pid_t)pid, NULL);

		/* The walk has just looked at all but the root. */
		if (known == NULL || known == t->known)
			consider(t, (pid_t)pid, true);
		p = end;
	}
}

/* Children belong to the thread that forked them. */
static void
add_threads(struct tree *t, pid_t pid)
{
	struct proc_listing threads;
	pid_t thread;

	if (!proc_list(&threads, PROC_PATH("%d/task", pid))) {
		t->incomplete |= unclear(errno);
		return;
	}
	while ((thread = proc_next(&threads)) != -1)
		add_children(t, pid, thread);
	t->incomplete |= !proc_end(&threads);
}

/*
 * Add the children of a known process.  If it has died meanwhile, and its
 * number belongs to another one, they are not its children.
 */
static void
add_process(struct tree *t, size_t i)
{
	size_t before = t->count;
	struct tree_sight sight = { .state = TREE_GONE };

	lister = &t->known[i];
	if (lister->alone)
		add_children(t, lister->pid, lister->pid);
	else
		add_threads(t, lister->pid);
	if (t->count > before)
		sight = look(lister->pid);
	if (sight.state == TREE_SEEN && sight.started != lister->started) {
		keep_first(t, before);
		t->incomplete = true;
	}
	lister = NULL;
}

/*
 * For kernels without "children" files: look at everybody's parent, until
 * nobody new is found.  Strangers are looked at once each time, however deep
 * they are.
 */
static void
add_all(struct tree *t)
{
	struct proc_listing all;
	size_t before;
	pid_t pid;

	do {
		before = t->count;
		if (!proc_list(&all, ".")) {
			t->incomplete |= unclear(errno);
			return;
		}
		while ((pid = proc_next(&all)) != -1) {
			struct tree_sight sight = look(pid);

			t->incomplete |= sight.state == TREE_UNSURE;
			if (sight.parent > 0 && find(t, sight.parent, NULL))
				consider(t, pid, false);
		}
		t->incomplete |= !proc_end(&all);
	} while (t->count > before);
}

bool
tree_visible(void)
{
	char text[32];

	return proc_link("self", text, sizeof(text)) > 0 &&
	    strtol(text, NULL, 10) == getpid();
}

bool
tree_identify(pid_t pid, struct tree_process *p)
{
	struct tree_sight sight = { .state = TREE_UNSURE };

	for (int i = 0; i < LOOKS && (sight.state == TREE_UNSURE ||
	    sight.state == TREE_HIDDEN); i++)
		sight = look(pid);
	*p = (struct tree_process){ .pid = pid, .started = sight.started,
		.home = sight.session };
	update(p, &sight);
	p->alone = false;	/* a root is not looked at again */
	return sight.state != TREE_UNSURE;
}

bool
tree_begin(struct tree *t, pid_t root)
{
	bool seen = tree_identify(root, &t->known[0]);

	t->known[0].inode = proc_inode(root);
	t->leader = root;
	keep_first(t, 1);
	return seen;
}

static bool
is(const struct tree_process *p, struct tree_sight sight)
{
	return sight.state == TREE_UNSURE ||
	       (sight.state != TREE_GONE && sight.started == p->started);
}

static void
drop_dead(struct tree *t)
{
	size_t live = 1;

	for (size_t i = 1; i < t->count; i++) {
		struct tree_process p = t->known[i];
		struct tree_sight sight = look(p.pid);

		update(&p, &sight);
		if (is(&p, sight))
			t->known[live++] = p;
	}
	keep_first(t, live);
}

void
tree_forget_daemons(struct tree *t)
{
	const pid_t forgotten = -1;
	size_t kept = 1;

	/* Parents come before their children. */
	for (size_t i = 1; i < t->count; i++) {
		const struct tree_process *up = tree_parent(t, &t->known[i]);

		if (t->known[i].outside &&
		    (up == NULL || up->parent == forgotten))
			t->known[i].parent = forgotten;
	}
	for (size_t i = 1; i < t->count; i++)
		if (t->known[i].parent != forgotten)
			t->known[kept++] = t->known[i];
	if (kept < t->count)
		keep_first(t, kept);
}

static void
tell(const struct tree *t, size_t from, tree_found *found, void *arg)
{
	for (size_t i = from; found != NULL && i < t->count; i++)
		found(arg, &t->known[i]);
}

/* Add the descendants of the processes from place FROM on. */
static void
descend(struct tree *t, size_t from, tree_found *found, void *arg)
{
	size_t before = t->count;

	if (!proc_lists_children()) {
		add_all(t);
		tell(t, before, found, arg);
		return;
	}
	for (size_t i = from; i < t->count; i++) {
		bool lives = i > 0 || tree_lives(&t->known[0]);

		if (lives && i == 0)
			t->known[0].inode = proc_inode(t->known[0].pid);
		if (lives)
			add_process(t, i);
		tell(t, before, found, arg);
		before = t->count;
	}
}

bool
tree_walk(struct tree *t, tree_found *found, void *arg)
{
	t->incomplete = false;
	t->judged = 0;
	if (!tree_visible())
		return false;
	drop_dead(t);
	tell(t, 1, found, arg);
	descend(t, 0, found, arg);
	return true;
}

void
tree_graft(struct tree *t, const struct tree_process *p, tree_found *found,
    void *arg)
{
	size_t from = t->count;

	tree_add(t, p);
	descend(t, from, NULL, NULL);
	tell(t, from, found, arg);
}

bool
tree_lives(const struct tree_process *p)
{
	return p->pid != 0 && is(p, look(p->pid));
}

bool
tree_runs(const struct tree_process *p)
{
	struct tree_sight sight = look(p->pid);

	return is(p, sight) && !sight.dying;
}
