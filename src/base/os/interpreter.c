/* SPDX-License-Identifier: MIT */
#include "base/os/interpreter.h"

#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BLANKS " \t"
/* "env -S" splits at these. */
#define SPACES " \t\r\v\f"

/* This program's ELF header, which the linker defines. */
extern const ElfW(Ehdr) own_header __asm__("__ehdr_start");

/* The first word of "env -S WORDS" that is no assignment; "": not known. */
static const char *
first_operand(char *words)
{
	char *rest = NULL;

	for (const char *word = strtok_r(words, SPACES, &rest); word != NULL;
	    word = strtok_r(NULL, SPACES, &rest)) {
		if (*word == '-' || strpbrk(word, "\\'\"$#") != NULL ||
		    strncmp(word, "PATH=", strlen("PATH=")) == 0)
			break;
		if (strchr(word, '=') == NULL)
			return word;
	}
	return "";
}

/* The kernel passes the REST of the line, trimmed, as one argument. */
static const char *
program_of_env(char *rest)
{
	char *argument = rest + strspn(rest, BLANKS);
	size_t len = strlen(argument);

	while (len > 0 && strchr(BLANKS, argument[len - 1]) != NULL)
		argument[--len] = '\0';
	if (strncmp(argument, "-S", 2) == 0)
		return first_operand(argument + 2);
	return *argument == '-' || strchr(argument, '=') != NULL ? ""
								 : argument;
}

static bool
from_script(struct interpreter *dst, char *line)
{
	size_t end = strcspn(line, "\n"), at = 2 + strspn(line + 2, BLANKS);
	size_t len = strcspn(line + at, BLANKS "\n");

	line[end] = '\0';
	snprintf(dst->path, sizeof(dst->path), "%.*s", (int)len, line + at);
	if (end < INTERPRETER_SIZE && (strcmp(dst->path, "/usr/bin/env") == 0 ||
					  strcmp(dst->path, "/bin/env") == 0))
		snprintf(dst->program, sizeof(dst->program), "%s",
		    program_of_env(line + at + len));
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

bool
interpreter_read(struct interpreter *dst, const char *file)
{
	union {
		char text[INTERPRETER_SIZE + 1];
		ElfW(Ehdr) elf;
	} head = { "" };
	int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	bool found;

	if (fd == -1)
		return false;
	found = pread(fd, head.text, INTERPRETER_SIZE, 0) > 0;
	dst->program[0] = '\0';
	dst->is_loader = memcmp(head.text, "#!", 2) != 0;
	if (found)
		found = dst->is_loader ? from_elf(dst->path, fd, &head.elf)
				       : from_script(dst, head.text);
	close(fd);
	return found;
}
