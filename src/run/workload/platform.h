/* SPDX-License-Identifier: MIT */
/*
 * What netflock needs from the kernel and from /proc, where a sandbox or a
 * seccomp filter can take it away and that costs a guarantee.  A job is warned
 * of a gap that can let its work overlap, unless it has -q: the warning recurs
 * in each run.  doctor names all gaps.
 *
 * design.md (The platform) also lists what netflock works without.
 */
#ifndef PLATFORM_H
#define PLATFORM_H

#define PLATFORM_NO_PIDFD \
	"pidfds are not available: --pid cannot watch a script"
#define PLATFORM_USE_COMMAND "use 'netflock NAME COMMAND'"

enum platform_form {
	PLATFORM_COMMAND = 1 << 0,
	PLATFORM_SCRIPT = 1 << 1,     /* acquire --pid */
	PLATFORM_DESCRIPTOR = 1 << 2, /* that a shell has opened */
	PLATFORM_LINK = 1 << 3	      /* flock FILE COMMAND */
};

struct platform_gap {
	/* FD is a descriptor that has a lock, if the form has one. */
	bool (*is_present)(int fd);
	unsigned warns; /* these platform_forms */
	bool fatal;	/* no job can run */
	const char *text;
	const char *advice; /* NULL: the previous gap, for other forms */
};

/* The text of the worst gap that concerns FORM; or NULL.  FD: as above. */
const char *platform_warning(enum platform_form form, int fd);
/* For doctor: pass each gap of this host to FOUND. */
typedef void platform_found(void *arg, const struct platform_gap *gap);
void platform_examine(platform_found *found, void *arg);

#endif
