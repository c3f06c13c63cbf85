/* SPDX-License-Identifier: MIT */
/*
 * Files that hold a secret: a password, a private key.  Symbolic links are
 * followed (Kubernetes makes its secrets of them), and /dev/fd/N and named
 * pipes are read: what is judged is the opened file.  It must belong to us or
 * to root and be closed to others.  Its group may read what is root's, who
 * gave it to that group on purpose: systemd's credentials and Kubernetes'
 * fsGroup look like that.
 *
 * A file on a read-only mount may have any owner, and any mode that does not
 * let everybody write: that is how containers get their secrets, and the job
 * cannot change them.  A read-only root file system is no such mount, because
 * it says nothing about who else uses the host.
 */
#ifndef SECRET_H
#define SECRET_H

#include <stddef.h>
#include <sys/types.h>

#include "base/text/quote.h"

#define SECRET_CHMOD_SIZE (QUOTE_SIZE + sizeof("chmod go-w -- "))

struct failure;

/* Whether FD is a regular file on such a mount. */
bool secret_is_read_only(int fd);

/*
 * Read the file PATH, at most SIZE bytes, into DST.  Returns how many, or -1
 * with F set (STATUS_CONFIG), where the file is called WHAT ("password file").
 */
ssize_t secret_read(const char *what, const char *path, char *dst, size_t size,
    struct failure *f);

/*
 * The same for a configuration file that is open as FD, and stays open.  Others
 * may read it, and the user's private group may write to it.  On a read-only
 * mount it may have any mode.  Not thread-safe.
 */
ssize_t secret_read_config(
    int fd, const char *path, char *dst, size_t size, struct failure *f);
/* Why that would refuse the file FD ("belongs to another user"), or NULL. */
const char *secret_config_fault(int fd);
/*
 * Why that configuration file must not contain a password ("is open to
 * others"), or NULL.  *CAN_CHMOD is whether the user can change its mode.
 */
const char *secret_exposure(int fd, bool *can_chmod);
/* "chmod 600 PATH" for the MODE "600", as advice.  Returns DST. */
const char *secret_chmod(
    char dst[static SECRET_CHMOD_SIZE], const char *mode, const char *path);

/*
 * The password in the file PATH, without a byte order mark and one line end
 * (LF, CRLF or CR), for secret_free().  NULL with F set if the file is unfit,
 * empty or too long.  Thread-safe.
 */
char *secret_read_password(const char *path, struct failure *f);
/* Overwrite and free TEXT.  secret_free(NULL) is fine. */
void secret_free(char *text);

#endif
