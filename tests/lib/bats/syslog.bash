# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154
# A system log: each message is a line of $LOG.
logger_start() {
	needs_glibc
	export LOGSHIM=$BATS_TEST_TMPDIR/log.socket LOG=$BATS_TEST_TMPDIR/log
	background python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
with open(sys.argv[2], "wb", buffering=0) as f:
    while True:
        f.write(s.recv(65536) + b"\n")' "$LOGSHIM" "$LOG"
	LOGGER=$PID
	wait_for_file "$LOG"
}
logger_end() {
	kill "$LOGGER"
	finish "$LOGGER"
}
logged() {
	ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0" LD_PRELOAD=$TOOLS/logshim.so "$NETFLOCK" "$@" 3>&- 4>&-
}
