/* SPDX-License-Identifier: MIT */
/*
 * A host for file locks: an empty working directory, in which "proc" stands in
 * for /proc.  Extended attributes are kept in memory, and no signal is sent.
 * A program includes this once.
 *
 * Steps of use: host_begin() and host_end() around all tests, and host_reset()
 * before each.
 */
#ifndef FAKE_HOST_H
#define FAKE_HOST_H

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/os/kernel.h"
#include "base/os/proc.h"

#include "fixture.h"

/* Above any real pid. */
enum { ANN = 5000001, BOB, EVE };

struct host {
	bool gvisor;
	uint32_t file_system;
	int flock_error; /* of the next flock(2) */
	bool replaces;	 /* "d/job" during the next flock(2) */
	int signal_error, signal, signal_value;
	pid_t signalled;
	struct attribute {
		ino_t inode; /* 0: this one is unused */
		char name[40], value[2048];
		size_t size;
	} attributes[8];
} host;

struct host_process {
	pid_t pid, parent;
	const char *name; /* NULL: "netflock" */
	const char *file; /* that it has open, or NULL */
	int threads;
	bool hidden; /* its descriptors */
};

int host_begin(void **state);
int host_end(void **state);
/* Check that no descriptor has leaked, and leave only "d" and "proc/locks". */
void host_reset(void);
void host_append(const char *path, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* It has the user id 7, and was started 400 s before the test. */
void host_add_process(struct host_process p);
/* KIND is "FLOCK  ADVISORY  WRITE", for example.  Creates FILE. */
void host_add_lock(const char *kind, pid_t pid, const char *file);

static char host_directory[256];
static int host_proc_fd, host_fd_count;

static int
host_count_fds(void)
{
	int count = 0;

	for (int fd = 0; fd < 64; fd++)
		count += fcntl(fd, F_GETFD) != -1;
	return count;
}

static int
host_remove(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st, (void)type;
	return at->level > 0 ? remove(path) : 0;
}

int
host_begin(void **state)
{
	/* The arguments of capset(2), without any capability. */
	uint32_t header[2] = { 0x20080522, 0 }, none[6] = { 0 };
	const char *parent = getenv("TMPDIR");

	(void)state;
	snprintf(host_directory, sizeof(host_directory), "%s/file.XXXXXX",
	    parent != NULL ? parent : "/tmp");
	if (mkdtemp(host_directory) == NULL || chdir(host_directory) == -1)
		return -1;
	umask(0);
	/* proc.c keeps the descriptor that it opens first. */
	host_proc_fd = open(".", O_RDONLY);
	close(host_proc_fd);
	if (!proc_exists("self"))
		return -1;
	host_fd_count = host_count_fds();
	/* Then the modes of files apply to root, too. */
	return geteuid() == 0 ? (int)syscall(SYS_capset, header, none) : 0;
}

static int
host_clear(void)
{
	(void)chmod("d", 0700);
	(void)chmod(PROC_PATH("proc/%d/fd", EVE), 0700);
	return nftw(".", host_remove, 8, FTW_DEPTH | FTW_PHYS);
}

int
host_end(void **state)
{
	(void)state;
	return host_clear() == 0 && chdir("/") == 0 ? rmdir(host_directory)
						    : -1;
}

void
host_append(const char *path, const char *format, ...)
{
	FILE *file = fopen(path, "a");
	va_list args;

	assert_non_null(file);
	va_start(args, format);
	vfprintf(file, format, args);
	va_end(args);
	fclose(file);
}

void
host_reset(void)
{
	int fd;

	assert_int_equal(host_count_fds(), host_fd_count);
	memset(&host, 0, sizeof(host));
	assert_int_equal(host_clear(), 0);
	assert_true(mkdir("d", 0700) == 0 && mkdir("proc", 0700) == 0);
	host_append("proc/locks", "1: POSIX  ADVISORY  WRITE 1 0:1:1 0 EOF\n");
	fd = open("proc", O_RDONLY);
	assert_int_equal(dup2(fd, host_proc_fd), host_proc_fd);
	close(fd);
}

void
host_add_process(struct host_process p)
{
	const char *name = p.name != NULL ? p.name : "netflock";
	char target[64];

	assert_int_equal(mkdir(PROC_PATH("proc/%d", p.pid), 0700), 0);
	host_append(PROC_PATH("proc/%d/comm", p.pid), "%s\n", name);
	/* A keeper's title is one word with a blank. */
	host_append(PROC_PATH("proc/%d/cmdline", p.pid), "%s%c%d", name,
	    strcmp(name, "flock") == 0 ? '\0' : ' ', p.pid);
	host_append(PROC_PATH("proc/%d/status", p.pid), "\nUid:\t7\n");
	host_append(PROC_PATH("proc/%d/stat", p.pid),
	    "%d (%s) S %d 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 %d 0 %ld\n", p.pid,
	    name, p.parent, p.threads > 0 ? p.threads : 1,
	    600 * sysconf(_SC_CLK_TCK));
	assert_int_equal(mkdir(PROC_PATH("proc/%d/fd", p.pid), 0700), 0);
	snprintf(target, sizeof(target), "../../../%s", p.file ? p.file : "d");
	assert_int_equal(symlink(target, PROC_PATH("proc/%d/fd/3", p.pid)), 0);
	assert_int_equal(symlink("gone", PROC_PATH("proc/%d/fd/2", p.pid)), 0);
	assert_int_equal(symlink(".", PROC_PATH("proc/%d/fd/4", p.pid)), 0);
	if (p.hidden)
		assert_int_equal(chmod(PROC_PATH("proc/%d/fd", p.pid), 0), 0);
}

void
host_add_lock(const char *kind, pid_t pid, const char *file)
{
	struct stat st;

	host_append(file, "%s", "");
	assert_int_equal(stat(file, &st), 0);
	host_append("proc/locks", "2: %s %d %02x:%02x:%llu 0 EOF\n", kind, pid,
	    major(st.st_dev), minor(st.st_dev), (unsigned long long)st.st_ino);
}

/* ------------------------------------------------------------------ */
/* Replacements for calls of the system */

bool
kernel_is_gvisor(void)
{
	return host.gvisor;
}

int
statfs(const char *path, struct statfs *fs)
{
	memset(fs, 0, sizeof(*fs));
	fs->f_type = (typeof(fs->f_type))host.file_system;
	return access(path, F_OK);
}

int
sigqueue(pid_t pid, int number, union sigval value)
{
	host.signalled = pid;
	host.signal = number;
	host.signal_value = value.sival_int;
	errno = host.signal_error;
	return errno != 0 ? -1 : 0;
}

int
flock(int fd, int how)
{
	if (host.replaces) {
		host.replaces = false;
		(void)unlink("d/job");
	}
	if (host.flock_error == 0)
		return (int)syscall(SYS_flock, fd, how);
	errno = host.flock_error;
	host.flock_error = 0;
	return -1;
}

static ino_t
host_inode(int fd, const char *path)
{
	struct stat st;

	assert_int_equal(path != NULL ? stat(path, &st) : fstat(fd, &st), 0);
	return st.st_ino;
}

/* The attribute NAME of INODE, or else an unused one. */
static struct attribute *
host_attribute(ino_t inode, const char *name)
{
	struct attribute *unused = NULL;

	for (size_t i = COUNT(host.attributes); i-- > 0;) {
		struct attribute *a = &host.attributes[i];

		if (a->inode == inode && strcmp(a->name, name) == 0)
			return a;
		if (a->inode == 0)
			unused = a;
	}
	assert_non_null(unused);
	return unused;
}

static ssize_t
host_list(ino_t inode, char *names)
{
	char *end = names;

	for (size_t i = 0; i < COUNT(host.attributes); i++)
		if (host.attributes[i].inode == inode)
			end = stpcpy(end, host.attributes[i].name) + 1;
	return end - names;
}

int
fsetxattr(int fd, const char *name, const void *value, size_t size, int flags)
{
	struct attribute *a = host_attribute(host_inode(fd, NULL), name);

	assert_true(flags == 0 && size <= sizeof(a->value));
	a->inode = host_inode(fd, NULL);
	snprintf(a->name, sizeof(a->name), "%s", name);
	memcpy(a->value, value, size);
	a->size = size;
	return 0;
}

int
fremovexattr(int fd, const char *name)
{
	host_attribute(host_inode(fd, NULL), name)->inode = 0;
	return 0;
}

ssize_t
getxattr(const char *path, const char *name, void *value, size_t size)
{
	const struct attribute *a = host_attribute(host_inode(-1, path), name);

	if (a->inode == 0 || a->size > size)
		return -1;
	memcpy(value, a->value, a->size);
	return (ssize_t)a->size;
}

ssize_t
listxattr(const char *path, char *names, size_t size)
{
	(void)size;
	return host_list(host_inode(-1, path), names);
}

ssize_t
flistxattr(int fd, char *names, size_t size)
{
	(void)size;
	return host_list(host_inode(fd, NULL), names);
}

#endif
