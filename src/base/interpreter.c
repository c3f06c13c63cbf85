/* SPDX-License-Identifier: MIT */
#include "base/interpreter.h"

#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <unistd.h>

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

bool
interpreter_find(char dst[static INTERPRETER_SIZE], const char *file)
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
