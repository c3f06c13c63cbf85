/* SPDX-License-Identifier: MIT */
/*
 * Configuration files: which ones are read, and what is taken from them: only
 * what stronger sources leave open.  Their syntax is in files_syntax.c.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/error/memory.h"
#include "base/secrets/secret.h"
#include "options/inner.h"

#define FILE_NAME "netflock.conf"
#define SYSTEM_FILE "/etc/" FILE_NAME
#define TEXT_SIZE (OPTIONS_FILE_MAX + 1)
#define WHAT "configuration"

/* Whether FILE, which is open as FD, is the one that all users read. */
static bool
is_system_file(const struct options_file *file, int fd)
{
	struct stat ours, system;

	return strcmp(file->path, SYSTEM_FILE) == 0 ||
	       (fstat(fd, &ours) == 0 && stat(SYSTEM_FILE, &system) == 0 &&
		   ours.st_dev == system.st_dev &&
		   ours.st_ino == system.st_ino);
}

/* A password in the URL of option ID makes FILE, open as FD, a secret. */
static int
check_secret(const struct options_file *file, enum options_id id, int fd,
    struct failure *f)
{
	const struct options_value *url = &file->values[id];
	char chmod_call[SECRET_CHMOD_SIZE];
	const char *exposed;
	bool can_chmod;

	if (url->count == 0 || !options_urls_have_password(url->text))
		return 0;
	exposed = secret_exposure(fd, &can_chmod);
	if (exposed == NULL)
		return 0;
	return failure_set(f, STATUS_CONFIG,
	    "%.200s:%u: this line contains a password, but the file %s: %s",
	    file->path, url->line, exposed,
	    can_chmod && !is_system_file(file, fd)
		? secret_chmod(chmod_call, "600", file->path)
		: "move the password to a password-file");
}

static bool
is_null_device(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISCHR(st.st_mode) &&
	       st.st_rdev == makedev(1, 3);
}

static int
read_open(struct options_file *file, int fd, struct failure *f)
{
	ssize_t len;

	if (is_null_device(fd))
		return 0;
	file->text = memory_need(malloc(TEXT_SIZE));
	len = secret_read_config(fd, file->path, file->text, TEXT_SIZE, f);
	if (len == -1)
		return -1;
	if ((size_t)len > OPTIONS_FILE_MAX)
		return failure_set(f, STATUS_CONFIG,
		    WHAT " '%.200s' is longer than 64 KiB", file->path);
	file->hash = text_hash(TEXT_HASH, file->text, (size_t)len);
	if (options_file_parse(file, file->text, (size_t)len, f) == -1)
		return -1;
	if (check_secret(file, OPTION_URL, fd, f) == -1)
		return -1;
	return check_secret(file, OPTION_FALLBACK, fd, f);
}

/* A file that cannot be opened may be one that is not there. */
static bool
is_missing(const char *path, int error)
{
	struct stat st;

	if (error == ENOENT || error == ENOTDIR)
		return true;
	/* In somebody else's home: it is not ours, if it is there at all. */
	return error == EACCES && stat(path, &st) == -1 && errno == EACCES;
}

int
options_file_read(
    struct options_file *file, const char *path, bool must, struct failure *f)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY), result;
	int error = errno;

	if (fd == -1 && !must && is_missing(path, error))
		return 0;
	errno = error;
	if (fd == -1)
		return failure_set(f, STATUS_CONFIG,
		    "cannot open the " WHAT " '%.200s': %m", path);
	file->path = path;
	result = read_open(file, fd, f);
	(void)close(fd);
	return result;
}

void
options_file_free(struct options_file *file)
{
	if (file->text != NULL)
		explicit_bzero(file->text, TEXT_SIZE);
	free(file->text);
	options_inherit_free(file->replaced);
	*file = (struct options_file){ 0 };
}

/* ------------------------------------------------------------------ */
/* Which files. */

/*
 * What V, of option ID, says of a server that cannot be reached: who would try
 * on excludes who would not, whatever family they are of.
 */
enum { TRIES_ON = 1, GIVES_UP = 2 };
static unsigned
stance(enum options_id id, const struct options_value *v)
{
	if (v->count == 0)
		return 0;
	if (id == OPTION_IF_UNREACHABLE)
		return v->number == UNREACHABLE_WAIT ? TRIES_ON : 0;
	return id == OPTION_NONBLOCK || id == OPTION_FALLBACK ||
		       (id == OPTION_WAIT && v->number == 0)
		   ? GIVES_UP
		   : 0;
}

/*
 * If stronger sources replace the url of a file, urls_inherit.c decides on the
 * settings that go with it.
 */
void
options_files_apply(struct options *o,
    const struct options_value values[static OPTIONS_ROWS],
    const enum options_id *among)
{
	bool other = values[OPTION_URL].count > 0 &&
		     (options_given(o, OPTION_URL) || o->url != NULL);
	unsigned settled = options_given_families(o), said = 0, says;

	for (enum options_id id = 0; id < OPTIONS_ROWS; id++)
		said |= stance(id, &o->values[id]);
	for (enum options_id id = 0; id < OPTIONS_ROWS; id++) {
		says = stance(id, &values[id]);
		if ((values[id].line == 0 && values[id].count == 0) ||
		    options_given(o, id) || o->values[id].file != NULL ||
		    !options_table_has(among, id) ||
		    (options_table[id].family & settled) != 0 ||
		    (says != 0 && (said & ~says) != 0))
			continue;
		if (!other || id < OPTION_URL || id > OPTION_INSECURE)
			o->values[id] = values[id];
		else if (o->discarded[id] == NULL && values[id].count > 0)
			o->discarded[id] = &values[id];
	}
}

int
options_files_check_path(struct options *o, const char *path)
{
	if (o->previous == NULL || !stamp_is_stream(path))
		return 0;
	return failure_set(&o->failure, STATUS_CONFIG,
	    "'%.200s' is a pipe or a descriptor, which a loop reads only at "
	    "its start",
	    path);
}

/* PATH lives as long as the options. */
static int
read_file(struct options *o, const char *path, bool must)
{
	struct options_file *file = &o->files[o->file_count++];

	file->read_once = options_flag(o, OPTION_LOOP) && stamp_is_stream(path);
	if (options_files_check_path(o, path) == -1 ||
	    options_file_read(file, path, must, &o->failure) == -1)
		return -1;
	options_files_apply(o, file->values, options_form_settings(o->form));
	return 0;
}

/* As the XDG Base Directory Specification has it; false: nowhere. */
static bool
find_user_file(struct options *o)
{
	const char *directory = options_variable("XDG_CONFIG_HOME");
	const char *below = "";
	int len;

	if (directory == NULL || directory[0] != '/') {
		directory = options_variable("HOME");
		below = "/.config";
	}
	if (directory == NULL || directory[0] != '/')
		return false;
	len = snprintf(o->user_file, sizeof(o->user_file), "%s%s/" FILE_NAME,
	    directory, below);
	return (size_t)len < sizeof(o->user_file);
}

/* A file that is named is the only one; else the user's goes first. */
int
options_files_read(struct options *o)
{
	const char *path = o->values[OPTION_CONFIG].text;

	if (path == NULL)
		path = options_variable("NETFLOCK_CONFIG");
	if (path != NULL)
		return read_file(o, path, true);
	if (find_user_file(o) && read_file(o, o->user_file, false) == -1)
		return -1;
	return read_file(o, SYSTEM_FILE, false);
}

const char *
options_files_suggest(const struct options *o)
{
	const struct options_file *last = &o->files[o->file_count - 1];

	return last->text != NULL ? last->path : SYSTEM_FILE;
}
