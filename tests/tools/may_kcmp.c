/* SPDX-License-Identifier: MIT */
/* Exit with 0 if kcmp(2) works.  Docker's default seccomp profile denies it. */
#include <linux/kcmp.h>
#include <sys/syscall.h>
#include <unistd.h>

int
main(void)
{
	return syscall(SYS_kcmp, getpid(), getpid(), KCMP_FILES, 0L, 0L) != 0;
}
