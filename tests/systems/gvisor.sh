#!/bin/sh
# SPDX-License-Identifier: MIT
# Run a command in gVisor, on a private view of this host's files and without a network.  A frozen sandbox is killed.
# usage, as root: gvisor.sh COMMAND [ARG]...     (make check-gvisor; environment: RUNSC, GVISOR_PLATFORM)
set -eu
cd "$(dirname "$0")/../.."
limit=4h
if ! unshare --net --pid --fork --mount-proc true; then
	echo 'gvisor.sh: this needs root' >&2
	exit 77
fi

# Without KVM, ptrace starts processes fastest.  The shell is process 1, and reaps orphans.
timeout --foreground -s KILL "$limit" unshare --net --pid --kill-child --mount-proc \
	"${RUNSC:-build/runsc}" --platform "${GVISOR_PLATFORM:-ptrace}" --network none --ignore-cgroups \
	'do' sh -c '"$@"; exit' sh "$@" </dev/null
