/* SPDX-License-Identifier: MIT */
#include "base/search.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PATH "/bin:/usr/bin"
#define NESTING_MAX 6 /* five scripts and a dynamic program, as in Linux */
#define INTERPRETER_SIZE 256 /* the kernel reads no more of a "#!" line */

/* This program's ELF header, which the linker defines. */
extern const ElfW(Ehdr) own_header __asm__("__ehdr_start");

static bool
from_script(char dst[static INTERPRETER_SIZE], const char *line)
{
	size_t at = 2 + strspn(line + 2, " \t");
	size_t len = strcspn(line + at, " \t\n");

	memcpy(dst, line + at, len);
	dst[len] = '\0';
	/* With an empty or truncated name, the shell runs the file. */
	return len > 0 && at + len < INTERPRETER_SIZE;
}

static bool
from_elf(char dst[static INTERPRETER_SIZE], int fd, const ElfW(Ehdr) * header)
{
	ElfW(Phdr) segment;

	/* An emulator may find a foreign program's loader elsewhere. */
	if (memcmp(header->e_ident, own_header.e_ident, EI_OSABI) != 0 ||
	    header->e_machine != own_header.e_machine)
		return false;
	for (size_t i = 0; i < header->e_phnum; i++) {
		off_t at = (off_t)(header->e_phoff + i * sizeof(segment));
		ssize_t len;

		if (pread(fd, &segment, sizeof(segment), at) != sizeof(segment))
			break;
		if (segment.p_type != PT_INTERP)
			continue;
		len = pread(fd, dst, INTERPRETER_SIZE, (off_t)segment.p_offset);
		return len > 0 && memchr(dst, '\0', (size_t)len) != NULL;
	}
	return false;
}

/*
 * Store in DST, which may be FILE itself, the program that execve(2) needs to
 * start FILE.  Returns false if there is none, or if only exec can tell.
 */
static bool
find_interpreter(char dst[static INTERPRETER_SIZE], const char *file)
{
	union {
		char text[INTERPRETER_SIZE + 1];
		ElfW(Ehdr) elf;
	} head = { "" };
	int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	bool found;

	if (fd == -1)
		return false;
	found =
	    pread(fd, head.text, INTERPRETER_SIZE, 0) > 0 &&
	    (memcmp(head.text, "#!", 2) == 0 ? from_script(dst, head.text)
					     : from_elf(dst, fd, &head.elf));
	close(fd);
	return found;
}

/* 0 if PATH can be executed, else errno. */
static int
executable(const char *path)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return errno;
	if (!S_ISREG(st.st_mode))
		return EACCES;
	return access(path, X_OK) == -1 ? errno : 0;
}

/* A copy of PATH, or NULL (errno) if one of its interpreters cannot run. */
static char *
copy_if_startable(const char *path)
{
	char interpreter[INTERPRETER_SIZE];
	const char *p = path;

	for (int i = 0; i < NESTING_MAX && find_interpreter(interpreter, p);
	     i++) {
		p = interpreter;
		errno = executable(p);
		if (errno != 0)
			return NULL;
	}
	return strdup(path);
}

char *
search_program(const char *file, const char *directories)
{
	const char *p = directories != NULL ? directories : DEFAULT_PATH;
	char path[PATH_MAX];
	int error = ENOENT, tried;

	if (*file == '\0' || strchr(file, '/') != NULL) {
		errno = executable(file);
		return errno == 0 ? copy_if_startable(file) : NULL;
	}
	for (;; p++) {
		size_t len = strcspn(p, ":");
		int n = snprintf(path, sizeof(path), "%.*s%s%s", (int)len, p,
		    len > 0 ? "/" : "./", file);	/* "" is "." */

		tried = n < (int)sizeof(path) ? executable(path) : ENOENT;
		if (tried == 0)
			return copy_if_startable(path);
		if (tried == EACCES)
			error = EACCES;
		p += len;
		if (*p == '\0')
			break;
	}
	errno = error;
	return NULL;
}
