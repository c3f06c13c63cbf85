/* SPDX-License-Identifier: MIT */
/* What the tests' tools need and the headers of glibc 2.28 lack. */
#ifndef OLD_HEADERS_H
#define OLD_HEADERS_H

#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/time.h>

#include "../../../src/base/os/syscalls.h"

/* What the second parameter of gettimeofday() points to. */
#if defined(__GLIBC__) && __GLIBC__ == 2 && __GLIBC_MINOR__ < 31
#define TIMEZONE struct timezone
#else
#define TIMEZONE void
#endif

#ifndef PTRACE_GET_SYSCALL_INFO
#define PTRACE_GET_SYSCALL_INFO 0x420e
#endif
#define SYSCALL_INFO_ENTRY 1

/* The start of the kernel's struct ptrace_syscall_info. */
struct syscall_info {
	uint8_t op;
	uint32_t arch;
	uint64_t instruction_pointer;
	uint64_t stack_pointer;
	uint64_t number; /* if op is SYSCALL_INFO_ENTRY */
	uint64_t args[6];
};

#endif
