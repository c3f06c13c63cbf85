#!/bin/sh
# SPDX-License-Identifier: MIT
# A long job.  USR1 ends it normally.  After TERM it goes on for a second, so that an early release shows as an overlap.
trap 'exit 0' USR1
trap 'trap "" TERM; sleep 1; exit 143' TERM
[ -p /dev/shm/idle ] || mkfifo -m 666 /dev/shm/idle
# The tests find it by this name, also in a container.
printf working >/proc/self/comm
while :; do read -r _ <>/dev/shm/idle; done
