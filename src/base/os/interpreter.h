/* SPDX-License-Identifier: MIT */
/* The programs that an executable file needs in order to start. */
#ifndef INTERPRETER_H
#define INTERPRETER_H

#define INTERPRETER_SIZE 256 /* the kernel reads no more of a "#!" line */

struct interpreter {
	/* What execve(2) loads: that of a "#!" line, or the dynamic loader. */
	char path[INTERPRETER_SIZE];
	/* If that is env(1), what it will search for in PATH; "": not known. */
	char program[INTERPRETER_SIZE];
	bool is_loader; /* the kernel loads no interpreter for a loader */
};

/* Returns false if FILE needs none, or if only exec can tell. */
bool interpreter_read(struct interpreter *dst, const char *file);

#endif
