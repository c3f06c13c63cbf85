#!/bin/bash
# SPDX-License-Identifier: MIT
# The server that the whole suite runs on: the program $REDIS_SERVER, or the one that is installed.
# usage: redis-server.sh [SERVER OPTION]...     (environment: SERVER_PRELOAD, a library for the server alone)
set -u

# Debian's redis-tools has the server under another name: it looks at what it was called as.
for name in ${REDIS_SERVER:-redis-server valkey-server redis-check-rdb valkey-check-rdb}; do
	if server=$(command -v "$name"); then break; fi
done
if [ -z "$server" ]; then
	echo "${REDIS_SERVER:-redis-server, valkey-server and redis-check-rdb (Debian: redis-tools)}: not found" >&2
	exit 1
fi
if [ -n "${SERVER_PRELOAD:-}" ]; then
	export LD_PRELOAD=$SERVER_PRELOAD
	# If the library sets the clock back, the timed waits of jemalloc's thread end at once, and it spins.
	set -- "$@" --jemalloc-bg-thread no
fi
exec -a redis-server "$server" "$@"
