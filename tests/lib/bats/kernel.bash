# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# "needs_kernel FEATURE..." skips a test where the kernel lacks one of these, as gVisor does.  common.bash loads this file.
# The probes do not ask netflock, which could be wrong.

needs_kernel() {
	local feature
	for feature; do
		declare -F "kernel_has_$feature" >/dev/null || fail "there is no probe for '$feature'" || return
		"kernel_has_$feature" 2>/dev/null || skip "missing in this kernel: $feature"
	done
}

is_gvisor() { [ -e /proc/sentry-meminfo ]; }
# For a FEATURE that has no simple probe.
not_in_gvisor() { ! is_gvisor || skip "missing in this kernel: $1"; }

kernel_has_pidfd() { python3 -Sc 'import os; os.pidfd_open(os.getpid())'; }
kernel_has_pidfd_getfd() { # of a process that is no descendant
	grep -q "^Seccomp:.0" /proc/self/status &&
		python3 -Sc 'import ctypes, os, sys; sys.exit(ctypes.CDLL(None).syscall(438, os.pidfd_open(os.getppid()), 2, 0) < 0)'
}
# /proc/locks, and the locks in /proc/PID/fdinfo.
kernel_has_lock_lists() { [ -e /proc/locks ]; }
# What a process sleeps for.
kernel_has_wchan() { [ -e /proc/self/wchan ]; }
# The ignored, caught and blocked signals in /proc.
kernel_has_signal_masks() { grep -q ^SigIgn /proc/self/status; }
