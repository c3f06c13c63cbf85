/* SPDX-License-Identifier: MIT */
/*
 * <sys/syscall.h>, with the calls that the headers of glibc 2.28 and Linux 4.18
 * lack.  Callers must expect ENOSYS from these.
 */
#ifndef SYSCALLS_H
#define SYSCALLS_H

#include <sys/syscall.h>

/*
 * Since Linux 5.1, a new call has one number on all architectures, except that
 * these add an offset.  There, -1 fails as on a kernel without the call.
 */
#if defined(__alpha__) || defined(__ia64__) || defined(__mips__) || \
    (defined(__x86_64__) && defined(__ILP32__))
#define SYSCALLS_NUMBER(common) (-1)
#else
#define SYSCALLS_NUMBER(common) (common)
#endif

#ifndef SYS_pidfd_send_signal
#define SYS_pidfd_send_signal SYSCALLS_NUMBER(424)
#endif
#ifndef SYS_pidfd_open
#define SYS_pidfd_open SYSCALLS_NUMBER(434)
#endif
#ifndef SYS_close_range
#define SYS_close_range SYSCALLS_NUMBER(436)
#endif
#ifndef SYS_pidfd_getfd
#define SYS_pidfd_getfd SYSCALLS_NUMBER(438)
#endif

#endif
