#!/bin/sh
# SPDX-License-Identifier: MIT
# Runs a command on this host's files, with the restrictions of a default Docker container that matter to the tests:
# few capabilities, no new namespaces, and a process 1 that reaps no orphans.
# usage, as root and after "make programs": container.sh COMMAND [ARG]...
set -eu
refuse=$(dirname "$0")/../../../build/tools/refuse
capabilities=-all
for name in audit_write chown dac_override fowner fsetid kill mknod net_bind_service net_raw \
	setfcap setgid setpcap setuid sys_chroot; do
	capabilities=$capabilities,+$name
done
# Process 1 is timeout(1) without a time limit, which waits only for its own child.
exec unshare --pid --mount-proc --kill-child timeout --foreground 0 \
	setpriv --bounding-set "$capabilities" "$refuse" EPERM unshare -- "$@"
