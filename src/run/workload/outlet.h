/* SPDX-License-Identifier: MIT */
/*
 * A pipe for a command's output.  Opening /dev/stderr checks the mode of that
 * pipe, so it must admit a command that changes its user, as with "sudo -u".
 */
#ifndef OUTLET_H
#define OUTLET_H

/*
 * As pipe2(2) with O_CLOEXEC.  It succeeds even if other users cannot be
 * admitted; root then gets a warning about the lock NAME.
 */
int outlet_open(int ends[static 2], const char *name);
/*
 * Close the read end, so that writers get SIGPIPE.  Returns a handle for
 * outlet_reject_writers(), or -1 if that is not needed.
 */
int outlet_close(int in);
/* Unless HANDLE is -1, this runs until the process exits. */
void outlet_reject_writers(int handle);

#endif
