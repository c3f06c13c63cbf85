/* SPDX-License-Identifier: MIT */
#include "run/tree.h"

#include <errno.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "run/procfs.h"

/*
 * A walk needs two at the same time, for a directory and a file in it.  As many
 * again, since the other thread may take the first two for a connection.
 */
#define SPARES 4

/* If a look fails so often that is no accident. */
#define LOOKS 100

/* In /proc/PID/stat; the kernel's PF_KTHREAD. */
#define KERNEL_THREAD 0x200000u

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
	for (int i = 0; i < SPARES; i++) {
		if (spares[i] != -1)
			close(spares[i]);
		spares[i] = -1;
	}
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
static void
look(pid_t pid, struct tree_sight *sight)
{
	char path[64], text[512] = "";
	int parent, threads;
	unsigned flags;
	unsigned long long started;
	const char *p;
	char state;

	memset(sight, 0, sizeof(*sight));
	snprintf(path, sizeof(path), "%d/stat", (int)pid);
	if (procfs_read(path, text, sizeof(text)) == -1 && unclear(errno)) {
		sight->state = TREE_UNSURE;
		return;
	}
	if (*text == '\0') {
		if (kill(pid, 0) == 0 || errno != ESRCH)
			sight->state = TREE_HIDDEN;
		return;
	}
	p = strrchr(text, ')');		/* the name may hold anything */
	if (p == NULL || sscanf(p + 1, " %c %d %*d %*d %*d %*d %u %*u %*u "
	    "%*u %*u %*u %*u %*d %*d %*d %*d %d %*d %llu", &state, &parent,
	    &flags, &threads, &started) != 5)
		return;
	if ((state == 'Z' || state == 'X') && threads <= 1)
		return;
	sight->state = TREE_SEEN;
	sight->parent = parent;
	sight->started = started;
	sight->alone = threads == 1;
	sight->kernels = (flags & KERNEL_THREAD) != 0;
}

#define SLOTS ((size_t)2 * TREE_MAX)

/* Its place in T->known; -1: it is not there. */
static ssize_t
place(const struct tree *t, const struct tree_process *p)
{
	for (size_t s = (size_t)p->pid % SLOTS; t->slots[s] != 0;
	    s = (s + 1) % SLOTS) {
		size_t i = t->slots[s] - 1U;

		if (t->known[i].pid == p->pid &&
		    t->known[i].started == p->started)
			return (ssize_t)i;
	}
	return -1;
}

bool
tree_has(const struct tree *t, const struct tree_process *p)
{
	return place(t, p) != -1;
}

void
tree_add(struct tree *t, const struct tree_process *p)
{
	size_t s = (size_t)p->pid % SLOTS;

	if (t->count == TREE_MAX)
		return;
	while (t->slots[s] != 0)
		s = (s + 1) % SLOTS;
	t->known[t->count] = *p;
	t->slots[s] = (uint16_t)++t->count;
}

/* Forget all but the first COUNT. */
static void
keep_first(struct tree *t, size_t count)
{
	t->count = 0;
	memset(t->slots, 0, sizeof(t->slots));
	while (t->count < count)
		tree_add(t, &t->known[t->count]);
}

enum tree_state
tree_climb(struct tree *t, struct tree_process *p, tree_look *see)
{
	struct tree_process at = { .pid = p->pid, .started = UINT64_MAX };
	pid_t child = 0;

	for (;;) {
		uint64_t young = at.started;
		struct tree_sight sight;
		ssize_t known;

		see(at.pid, &sight);
		at.started = sight.started;
		if (child == 0) {
			p->started = sight.started;
			p->alone = sight.alone;
		}
		/* If the parent has died, the child has got another one. */
		if (sight.state == TREE_GONE || sight.state == TREE_UNSURE)
			return child == 0 ? sight.state : TREE_UNSURE;
		if (at.pid == t->spared[0] || at.pid == t->spared[1])
			return TREE_GONE;
		known = place(t, &at);
		if (known != -1)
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

static void
look_above(pid_t pid, struct tree_sight *sight)
{
	if (lister == NULL || pid != lister->pid) {
		look(pid, sight);
		return;
	}
	memset(sight, 0, sizeof(*sight));
	sight->state = TREE_SEEN;
	sight->started = lister->started;
}

/*
 * Add PID if it belongs to T.  LISTED: its parent does, and names it as a
 * child; that counts if PID itself cannot be looked at.
 */
static void
consider(struct tree *t, pid_t pid, bool listed)
{
	struct tree_process p = { .pid = pid };
	enum tree_state state = tree_climb(t, &p, look_above);

	t->incomplete |= state == TREE_UNSURE;
	if ((state == TREE_SEEN || (state == TREE_HIDDEN && listed)) &&
	    place(t, &p) == -1)
		tree_add(t, &p);
}

/* One thread's children, from its "children" file. */
static void
add_children(struct tree *t, pid_t parent, pid_t thread)
{
	static char text[65536];	/* more than some stacks have */
	char path[64], *p = text, *end;
	long pid;

	snprintf(path, sizeof(path), "%d/task/%d/children", (int)parent,
	    (int)thread);
	if (procfs_read(path, text, sizeof(text)) == -1) {
		t->incomplete |= unclear(errno);
		return;
	}
	while ((pid = strtol(p, &end, 10)) > 0) {
		consider(t, (pid_t)pid, true);
		p = end;
	}
}

/* Children belong to the thread that forked them. */
static void
add_threads(struct tree *t, pid_t pid)
{
	struct procfs_listing threads;
	char path[64];
	pid_t thread;

	snprintf(path, sizeof(path), "%d/task", (int)pid);
	if (!procfs_list(&threads, path)) {
		t->incomplete |= unclear(errno);
		return;
	}
	while ((thread = procfs_next(&threads)) != -1)
		add_children(t, pid, thread);
	t->incomplete |= !procfs_end(&threads);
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
		look(lister->pid, &sight);
	if (sight.state == TREE_SEEN && sight.started != lister->started) {
		keep_first(t, before);
		t->incomplete = true;
	}
	lister = NULL;
}

static bool
has_known_parent(struct tree *t, pid_t pid)
{
	struct tree_sight sight;

	look(pid, &sight);
	t->incomplete |= sight.state == TREE_UNSURE;
	for (size_t i = 0; i < t->count; i++)
		if (sight.state == TREE_SEEN &&
		    t->known[i].pid == sight.parent)
			return true;
	return false;
}

/*
 * For kernels without "children" files: look at everybody's parent, until
 * nobody new is found.  Strangers are looked at once each time, however deep
 * they are.
 */
static void
add_all(struct tree *t)
{
	struct procfs_listing all;
	size_t before;
	pid_t pid;

	do {
		before = t->count;
		if (!procfs_list(&all, ".")) {
			t->incomplete |= unclear(errno);
			return;
		}
		while ((pid = procfs_next(&all)) != -1)
			if (has_known_parent(t, pid))
				consider(t, pid, false);
		t->incomplete |= !procfs_end(&all);
	} while (t->count > before);
}

static bool
has_children_files(void)
{
	char path[64];

	snprintf(path, sizeof(path), "self/task/%d/children",
	    (int)getpid());
	return procfs_exists(path);
}

bool
tree_visible(void)
{
	char text[32];

	return procfs_link("self", text, sizeof(text)) > 0 &&
	    strtol(text, NULL, 10) == getpid();
}

bool
tree_identify(pid_t pid, struct tree_process *p)
{
	struct tree_sight sight = { .state = TREE_UNSURE };

	for (int i = 0; i < LOOKS && (sight.state == TREE_UNSURE ||
	    sight.state == TREE_HIDDEN); i++)
		look(pid, &sight);
	*p = (struct tree_process){ pid, sight.started, false };
	return sight.state != TREE_UNSURE;
}

bool
tree_begin(struct tree *t, pid_t root)
{
	bool seen = tree_identify(root, &t->known[0]);

	keep_first(t, 1);
	return seen;
}

static bool
is(const struct tree_process *p, const struct tree_sight *sight)
{
	return sight->state == TREE_UNSURE || (sight->state != TREE_GONE &&
	    sight->started == p->started);
}

static void
drop_dead(struct tree *t)
{
	size_t live = 1;

	for (size_t i = 1; i < t->count; i++) {
		struct tree_process p = t->known[i];
		struct tree_sight sight;

		look(p.pid, &sight);
		p.alone = sight.alone;
		if (is(&p, &sight))
			t->known[live++] = p;
	}
	keep_first(t, live);
}

static void
tell(const struct tree *t, size_t from, tree_found *found, void *arg)
{
	for (size_t i = from; found != NULL && i < t->count; i++)
		found(arg, &t->known[i]);
}

bool
tree_walk(struct tree *t, tree_found *found, void *arg)
{
	size_t before;

	t->incomplete = false;
	if (!tree_visible())
		return false;
	drop_dead(t);
	tell(t, 1, found, arg);
	before = t->count;
	if (!has_children_files()) {
		add_all(t);
		tell(t, before, found, arg);
		return true;
	}
	for (size_t i = 0; i < t->count; i++) {
		if (i > 0 || tree_lives(&t->known[0]))
			add_process(t, i);
		tell(t, before, found, arg);
		before = t->count;
	}
	return true;
}

bool
tree_lives(const struct tree_process *p)
{
	struct tree_sight sight = { .state = TREE_GONE };

	if (p->pid != 0)
		look(p->pid, &sight);
	return is(p, &sight);
}

bool
tree_is_kernels(pid_t pid)
{
	struct tree_sight sight;

	look(pid, &sight);
	return sight.kernels;
}
