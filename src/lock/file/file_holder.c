/* SPDX-License-Identifier: MIT */
#include "lock/file/file_holder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/time/deadline.h"
#include "base/os/kernel.h"
#include "base/os/proc.h"
#include "base/text/strings.h"
#include "base/text/text.h"
#include "base/os/title.h"
#include "lock/file/file_name.h"
#include "lock/file/file_openers.h"
#include "lock/lock.h"

/* ------------------------------------------------------------------ */
/* What a netflock says of itself. */

#define PROCESS "netflock" /* whatever name it was started by */
#define ATTRIBUTE "user.netflock."
#define ATTRIBUTE_SIZE 40
/*
 * Its token, since when, who it is, and its replace_at: separate strings.  Then
 * the survivors and the pid of their keeper (or 0), the limit, and the cure.
 */
#define SIGNATURE_SIZE \
	(TOKEN_ROOM + 80 + sizeof(struct owner) + LIMIT_SURVIVORS + LIMIT_CURE)

/* Several may have the file at a time: each has its own. */
static const char *
attribute(char dst[static ATTRIBUTE_SIZE], pid_t pid)
{
	snprintf(dst, ATTRIBUTE_SIZE, ATTRIBUTE "%ld", (long)pid);
	return dst;
}

/* What is left of those who were killed, or of a host that was switched off. */
static void
erase_all(int fd)
{
	char names[4096];
	ssize_t len = flistxattr(fd, names, sizeof(names));

	for (const char *at = names; at < names + len; at += strlen(at) + 1)
		if (strncmp(at, ATTRIBUTE, strlen(ATTRIBUTE)) == 0)
			(void)fremovexattr(fd, at);
}

void
file_holder_sign(int fd, pid_t pid, int64_t since, const struct lock *lock)
{
	const struct owner *o = lock->want.owner;
	char name[ATTRIBUTE_SIZE], text[SIGNATURE_SIZE];
	int len = snprintf(text, sizeof(text),
	    "%s%c%" PRId64 "%c%s%c%s%c%s%c%s%c%" PRId64, lock->token, 0,
	    since / DEADLINE_MS, 0, o->user, 0, o->host, 0, o->reason,
	    0, o->command, 0, lock->want.replace_at);

	if (pid == getpid())
		prctl(PR_SET_NAME, PROCESS);
	len += snprintf(text + len, sizeof(text) - (size_t)len, "%c%s%c%d%c%d%c%s",
	    0, lock->survivors.names, 0, pid != getpid() ? (int)getpid() : 0, 0,
	    lock->want.limit, 0, lock->survivors.cure);
	if (pid == getpid() && lock->want.limit == 1)
		erase_all(fd);
	/* If that cannot be, /proc says enough. */
	(void)fsetxattr(fd, attribute(name, pid), text, (size_t)len, 0);
}

void
file_holder_erase(int fd, pid_t pid)
{
	char name[ATTRIBUTE_SIZE];

	(void)fremovexattr(fd, attribute(name, pid));
}

/* The next string into DST. */
static void
take(const char **at, char *dst, size_t size)
{
	snprintf(dst, size, "%s", *at);
	*at += strlen(*at) + 1;
}

static int64_t
take_number(const char **at)
{
	char digits[24];

	take(at, digits, sizeof(digits));
	return strtoll(digits, NULL, 10);
}

static void
read_signature(struct file_holder *h, const char *path)
{
	/* Behind its end are as many empty strings as anybody asks for. */
	char name[ATTRIBUTE_SIZE], text[SIGNATURE_SIZE + 12] = "";
	const char *at = text;

	if (getxattr(path, attribute(name, h->pid), text, SIGNATURE_SIZE) <= 0)
		return;
	take(&at, h->token, sizeof(h->token));
	h->for_ms = deadline_now() / DEADLINE_MS - take_number(&at);
	take(&at, h->owner.user, sizeof(h->owner.user));
	take(&at, h->owner.host, sizeof(h->owner.host));
	take(&at, h->owner.reason, sizeof(h->owner.reason));
	take(&at, h->owner.command, sizeof(h->owner.command));
	h->replace_at = take_number(&at);
	take(&at, h->survivors, sizeof(h->survivors));
	h->keeper = (pid_t)take_number(&at);
	if (*at != '\0')
		h->shared = take_number(&at) != 1;
	take(&at, h->cure, sizeof(h->cure));
}

/* ------------------------------------------------------------------ */
/* What /proc says. */

/* Append the file PATH of /proc to T. */
static void
append(struct text *t, const char *path)
{
	static char page[8192]; /* the stack may be small */
	ssize_t len;
	int fd = proc_open(path);

	if (fd == -1)
		return;
	while ((len = read(fd, page, sizeof(page))) > 0)
		text_add(t, page, (size_t)len);
	close(fd);
}

static void
read_process(struct file_holder *h, const struct stat *file)
{
	char text[2048];
	int64_t began, uid;

	owner_self(&h->owner, NULL, NULL, NULL);	/* for the host */
	owner_process(&h->owner, h->pid);
	snprintf(h->token, sizeof(h->token), "%s", h->owner.pid);
	began = proc_stat(h->pid, PROC_START_TICKS);
	h->for_ms = began == -1 ? -1 : deadline_now() / DEADLINE_MS -
	    began * 1000 / sysconf(_SC_CLK_TCK);
	/* It may have left the lock to others, or its pid was reused. */
	h->gone = !file_openers_include(h->pid, file);
	proc_read(PROC_PATH("%d/comm", h->pid), text, sizeof(text));
	h->ours = !h->gone && strcmp(text, PROCESS "\n") == 0;
	h->runs_us = h->ours && proc_is_ancestor(h->pid);
	uid = proc_user(h->pid);
	if (uid != -1)
		owner_user(&h->owner, (uid_t)uid, NULL);
	else
		snprintf(h->owner.user, sizeof(h->owner.user), "somebody");
}

/*
 * What /proc/locks calls the device of FILE, which is at PATH: that of its mount.
 * Some file systems (btrfs, overlayfs) have others for stat(2).
 */
static dev_t
find_device(const char *path, const struct stat *file)
{
	char text[256];
	struct text mounts = { 0 };
	const char *at;
	unsigned high, low;
	dev_t device = file->st_dev;
	int fd = open(path, O_PATH | O_CLOEXEC);

	proc_read(PROC_PATH("%d/fdinfo/%d", getpid(), fd), text, sizeof(text));
	at = strstr(text, "mnt_id:");
	snprintf(text, sizeof(text), "\n%lu ",
	    at != NULL ? strtoul(at + strlen("mnt_id:"), NULL, 10) : 0);
	text_put(&mounts, "\n");
	append(&mounts, "self/mountinfo");
	at = strstr(text_string(&mounts), text);
	if (at != NULL && sscanf(at, "%*u %*u %u:%u", &high, &low) == 2)
		device = makedev(high, low);
	text_free(&mounts);
	if (fd != -1)
		close(fd);
	return device;
}

/* The processes found so far, and the file that is being examined. */
struct search {
	struct file_holder *all;
	size_t count;
	const char *path;
	struct stat file;
};

/*
 * "1: -> FLOCK  ADVISORY  WRITE 4711 08:01:1234 0 EOF", with an arrow if it
 * waits.
 */
static bool
parse(const struct search *s, const char *line, struct file_holder *h)
{
	const char *at = strstr(line, "FLOCK ");
	unsigned high, low;
	unsigned long long inode;
	char mode[8];
	int pid;

	if (at == NULL || sscanf(at, "FLOCK %*s %7s %d %x:%x:%llu", mode, &pid,
	    &high, &low, &inode) != 5 || inode != s->file.st_ino ||
	    makedev(high, low) != find_device(s->path, &s->file))
		return false;
	*h = (struct file_holder){ .pid = pid,
		.waits = strstr(line, "->") != NULL,
		.shared = strcmp(mode, "READ") == 0 };
	return true;
}

/*
 * Each read(2) is consistent, but returns a page at most, and lines move while
 * other locks come and go.  So a long list, in which a line may have been
 * skipped, is appended several times.
 */
static void
read_locks(struct strings *lines)
{
	struct text t = {};

	for (int pass = 0; pass == 0 || (pass < 5 && t.len > 2048); pass++)
		append(&t, "locks");
	strings_of_lines(lines, span_of(text_string(&t)));
	text_free(&t);
}

/* Whether LOCKS has a line for the file and the process PID. */
static bool
is_listed(const struct search *s, const struct strings *locks, pid_t pid)
{
	struct file_holder one;

	for (size_t i = 0; i < locks->count; i++)
		if (parse(s, locks->all[i], &one) && one.pid == pid)
			return true;
	return false;
}

/*
 * A netflock that has ended since the list was read looks like another program.
 * So keep such entries, from FIRST on, only if they are still listed.
 */
static void
drop_released(struct search *s, size_t first)
{
	struct strings locks = {};
	size_t kept = first;

	for (size_t i = first; i < s->count; i++) {
		if (!s->all[i].ours && locks.count == 0)
			read_locks(&locks);
		if (s->all[i].ours || is_listed(s, &locks, s->all[i].pid))
			s->all[kept++] = s->all[i];
	}
	strings_free(&locks);
	s->count = kept;
}

/* Whether the call H has returned, and has left FILE to its keeper. */
static bool
is_left_to_keeper(const struct file_holder *h, const struct stat *file)
{
	return h->keeper > 0 && title_of_keeper(h->keeper) == h->keeper &&
	    file_openers_include(h->keeper, file);
}

/* Add ONE, unless it has been found already. */
static void
add(struct search *s, struct file_holder one)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->all[i].pid == one.pid && s->all[i].waits == one.waits)
			return;
	read_process(&one, &s->file);
	if (!one.waits)
		read_signature(&one, s->path);
	if (!is_left_to_keeper(&one, &s->file))
		one.keeper = 0;
	one.ours |= one.keeper != 0;
	one.gone &= one.keeper == 0;
	s->all = memory_grow(s->all, s->count, sizeof(one));
	s->all[s->count++] = one;
}

/*
 * In a container, /proc/locks omits a lock whose process has exited.  gVisor has
 * no such list.
 */
static void
add_returned(struct search *s)
{
	static char names[4096]; /* the stack may be small */
	ssize_t len = listxattr(s->path, names, sizeof(names));

	for (const char *at = names; at < names + len; at += strlen(at) + 1) {
		struct file_holder one = { .pid = 0 };

		if (strncmp(at, ATTRIBUTE, strlen(ATTRIBUTE)) != 0)
			continue;
		one.pid = (pid_t)strtol(at + strlen(ATTRIBUTE), NULL, 10);
		read_signature(&one, s->path);
		if (is_left_to_keeper(&one, &s->file) ||
		    (!proc_exists("locks") &&
		    file_openers_include(one.pid, &s->file)))
			add(s, one);
	}
}

/*
 * Without /proc/locks, only the processes that have signed were found.  Any
 * other opener counts as a holder, unless it cannot be one.
 */
static void
add_openers(struct search *s)
{
	struct proc_listing pids;
	struct file_holder one = { .pid = 0 };
	bool is_exclusive =
	    s->count > 0 && s->all->ours && !s->all->waits && !s->all->shared;
	char name[PROC_NAME_SIZE];

	if (!proc_list(&pids, "."))
		return;
	while ((one.pid = file_openers_next(&pids, &s->file)) != -1) {
		bool known = false;

		for (size_t i = 0; i < s->count; i++)
			known |= s->all[i].pid == one.pid ||
			    s->all[i].keeper == one.pid;
		proc_name(one.pid, name);
		/* A netflock waits in a thread (file_wait.h). */
		one.waits = is_exclusive || (strcmp(name, PROCESS) == 0 &&
		    proc_stat(one.pid, PROC_THREADS) > 1);
		if (!known)
			add(s, one);
	}
	proc_end(&pids);
}

struct file_holder *
file_holder_find(const struct file_names *names, size_t *count)
{
	struct strings locks = {};
	struct search s = {};

	read_locks(&locks);
	for (int i = 0; i < names->count; i++) {
		size_t first = s.count;
		struct file_holder one;

		s.path = names->paths[i];
		if (stat(s.path, &s.file) == -1)
			continue;
		for (size_t line = 0; line < locks.count; line++)
			if (parse(&s, locks.all[line], &one))
				add(&s, one);
		drop_released(&s, first);
		add_returned(&s);
		if (!proc_exists("locks") && kernel_is_gvisor())
			add_openers(&s);
	}
	strings_free(&locks);
	*count = s.count;
	return s.all;
}
