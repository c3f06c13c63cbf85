/* SPDX-License-Identifier: MIT */
#include "base/secrets/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/error/failure.h"
#include "base/error/memory.h"
#include "base/secrets/group.h"
#include "base/error/limits.h"
#include "base/text/utf8.h"

/* What a file contains decides who may have access to it. */
enum content { SECRET, CONFIG, CONFIG_WITH_SECRET };

/* Why a file is refused, and what to do about it.  Each may be NULL. */
struct verdict {
	const char *fault;
	const char *instead; /* advice for a mode that chmod cannot change */
	const char *mode;    /* for chmod */
};

/* The permissions that the file has and must not have. */
static mode_t
excess_permissions(const struct stat *st, enum content content)
{
	if (content == CONFIG)
		return st->st_mode & (S_IWGRP | S_IWOTH);
	return st->st_mode & (S_IRWXO | (st->st_uid == 0 ? S_IWGRP : S_IRWXG));
}

static bool
is_read_only(int fd)
{
	struct statvfs mount;

	return fstatvfs(fd, &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

static bool
is_on_read_only_root(const struct stat *st)
{
	struct statvfs mount;
	struct stat root;

	return stat("/", &root) == 0 && root.st_dev == st->st_dev &&
	       statvfs("/", &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
}

bool
secret_is_read_only(int fd)
{
	struct stat st;

	return is_read_only(fd) && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	       !is_on_read_only_root(&st);
}

static bool
has_private_group(int fd, const struct stat *st)
{
	/* With an ACL, the group's permissions also apply to named users. */
	if (fgetxattr(fd, "system.posix_acl_access", NULL, 0) > 0)
		return false;
	return group_is_private(st->st_gid);
}

/* The verdict on a file of ours or of root that has the permissions EXCESS. */
static struct verdict
advise(const struct stat *st, enum content content, mode_t excess,
    bool read_only)
{
	struct verdict v = { .fault = "is open to its group" };

	if (content == CONFIG)
		v.fault = "can be written by others";
	else if ((excess & (S_IRWXO | S_IWGRP)) != 0)
		v.fault = "is open to others";
	if (read_only)
		v.instead = "it is read-only here, so change the mode at its "
			    "source";
	else if (S_ISFIFO(st->st_mode))
		v.instead = "create the pipe with mode 600";
	else if (st->st_uid != geteuid())
		v.instead = content == CONFIG
				? "ask root to remove that permission"
				: "ask root to give it the job's group and "
				  "mode 640";
	else
		v.mode = content == CONFIG ? "go-w" : "600";
	return v;
}

/* A file with the usual owner and mode costs one system call. */
static struct verdict
judge(int fd, enum content content)
{
	struct verdict v = { NULL, NULL, NULL };
	struct stat st;
	bool foreign, read_only;
	mode_t excess;

	if (fstat(fd, &st) == -1)
		v.fault = "cannot be examined";
	else if (S_ISDIR(st.st_mode))
		v.fault = "is a directory";
	else if (!S_ISREG(st.st_mode) && !S_ISFIFO(st.st_mode))
		v.fault = "is neither a regular file nor a pipe";
	if (v.fault != NULL)
		return v;
	foreign = st.st_uid != geteuid() && st.st_uid != 0;
	excess = excess_permissions(&st, content);
	read_only = (foreign || excess != 0) && is_read_only(fd);
	if (read_only && secret_is_read_only(fd))
		excess &= content == CONFIG ? 0 : S_IWOTH;
	else if (foreign)
		return (struct verdict){ .fault = "belongs to another user" };
	if (excess == 0 || (content != SECRET && (excess & S_IRWXO) == 0 &&
			       has_private_group(fd, &st)))
		return v;
	return advise(&st, content, excess, read_only);
}

/* All of FD, SIZE bytes at most: how many, or -1. */
static ssize_t
read_all(int fd, char *dst, size_t size)
{
	size_t len = 0;
	ssize_t n = 1;

	while (len < size && n != 0) {
		n = read(fd, dst + len, size - len);
		if (n > 0)
			len += (size_t)n;
		if (n == -1 && errno != EINTR)
			return -1;
	}
	return (ssize_t)len;
}

const char *
secret_chmod(
    char dst[static SECRET_CHMOD_SIZE], const char *mode, const char *path)
{
	char word[QUOTE_SIZE];
	/* In the user's shell, /dev/stdin and the like are other files. */
	bool is_per_process = strncmp(path, "/dev/", strlen("/dev/")) == 0 ||
			  strncmp(path, "/proc/", strlen("/proc/")) == 0;

	snprintf(dst, SECRET_CHMOD_SIZE, "chmod %s %s%s", mode,
	    path[0] == '-' ? "-- " : "",
	    is_per_process ? "FILE" : quote_word(word, path, "FILE"));
	return dst;
}

/* An open file, and how messages call it. */
struct source {
	int fd;
	enum content content;
	const char *what, *path;
};

static ssize_t
read_source(struct source file, char *dst, size_t size, struct failure *f)
{
	struct verdict v = judge(file.fd, file.content);
	char chmod_call[SECRET_CHMOD_SIZE];
	const char *advice = v.mode != NULL
				 ? secret_chmod(chmod_call, v.mode, file.path)
				 : v.instead;
	ssize_t len;

	if (v.fault != NULL)
		return failure_set(f, STATUS_CONFIG, "%s '%.200s' %s%s%s",
		    file.what, file.path, v.fault, advice != NULL ? ": " : "",
		    advice != NULL ? advice : "");
	len = read_all(file.fd, dst, size);
	if (len == -1)
		failure_set(f, STATUS_CONFIG, "cannot read the %s '%.200s': %m",
		    file.what, file.path);
	return len;
}

ssize_t
secret_read_config(
    int fd, const char *path, char *dst, size_t size, struct failure *f)
{
	return read_source(
	    (struct source){ fd, CONFIG, "configuration", path }, dst, size, f);
}

const char *
secret_config_fault(int fd)
{
	return judge(fd, CONFIG).fault;
}

const char *
secret_exposure(int fd, bool *can_chmod)
{
	struct verdict v = judge(fd, CONFIG_WITH_SECRET);

	*can_chmod = v.mode != NULL;
	return v.fault;
}

ssize_t
secret_read(const char *what, const char *path, char *dst, size_t size,
    struct failure *f)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	ssize_t len;

	if (fd == -1)
		return failure_set(f, STATUS_CONFIG,
		    "cannot open the %s '%.200s': %m", what, path);
	len = read_source(
	    (struct source){ fd, SECRET, what, path }, dst, size, f);
	(void)close(fd);
	return len;
}

/*
 * Remove what an editor adds to the LEN bytes of a password; returns the new
 * length.  A password of several lines keeps all of its CRs.
 */
static size_t
strip_password(char *text, size_t len)
{
	if (len >= strlen(UTF8_BOM) &&
	    memcmp(text, UTF8_BOM, strlen(UTF8_BOM)) == 0) {
		len -= strlen(UTF8_BOM);
		memmove(text, text + strlen(UTF8_BOM), len);
	}
	len -= len > 0 && text[len - 1] == '\n';
	if (len > 0 && memchr(text, '\r', len) == text + len - 1 &&
	    memchr(text, '\n', len) == NULL)
		len--;
	return len;
}

/* Why the LEN bytes at TEXT are not a password, or NULL. */
static const char *
check_password(const char *text, size_t len)
{
	if (len == 0)
		return "is empty";
	if (utf8_is_utf16(text, len))
		return "is in UTF-16: save it as UTF-8";
	if (memchr(text, '\0', len) != NULL)
		return "contains a NUL byte";
	return len > LIMIT_PASSWORD ? "is longer than 16 KiB" : NULL;
}

char *
secret_read_password(const char *path, struct failure *f)
{
	/* The NUL's place shows whether the file is longer still. */
	const size_t size = LIMIT_PASSWORD + sizeof(UTF8_BOM "\r\n");
	char *text = memory_need(malloc(size));
	ssize_t got = secret_read("password file", path, text, size, f);

	if (got != -1) {
		size_t len = strip_password(text, (size_t)got);
		const char *fault = check_password(text, len);

		if (fault == NULL) {
			/* secret_free() only erases up to the first NUL. */
			explicit_bzero(text + len, size - len);
			return text;
		}
		failure_set(f, STATUS_CONFIG, "password file '%.200s' %s", path,
		    fault);
	}
	explicit_bzero(text, size);
	free(text);
	return NULL;
}

void
secret_free(char *text)
{
	if (text != NULL)
		explicit_bzero(text, strlen(text));
	free(text);
}
