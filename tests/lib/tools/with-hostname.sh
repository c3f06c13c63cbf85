#!/bin/sh
# SPDX-License-Identifier: MIT
# Executes a command for which the host has another name.  Only the static program needs a privilege for that.
# usage: "$WITH_HOSTNAME" NAME COMMAND [ARG]...     (lib/bats/common.bash sets that variable to the absolute path)
case $VARIANT:$NETFLOCK in
static:* | */static/*)
	# hostname(1) rejects some names that the kernel accepts.
	# shellcheck disable=SC2016  # for the inner shell
	exec unshare --uts sh -c 'python3 -Sc "import socket, sys; socket.sethostname(sys.argv[1])" "$0" && exec "$@"' "$@"
	;;
esac
export HOSTSHIM="$1" LD_PRELOAD="${0%/*}/../../../build/tools/hostshim.so${LD_PRELOAD:+:$LD_PRELOAD}"
export ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0"
shift
exec "$@"
