#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# What systemd(1) is told through NOTIFY_SOCKET.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2153
load ../../lib/bats/common

# A service manager at this address: each word that it gets is a line of $WORDS; $WORDS.sender has the pid of who said the last.
manager_start() {
	export NOTIFY_SOCKET=$1 WORDS=$BATS_TEST_TMPDIR/words.$RANDOM
	background python3 -c 'import socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
s.bind(sys.argv[1])
with open(sys.argv[2], "wb", buffering=0) as f:
    while True:
        word, control, *_ = s.recvmsg(65536, 64)
        with open(sys.argv[2] + ".sender", "w") as sender:
            print(struct.unpack("3i", control[0][2])[0], file=sender)
        f.write(word + b"\n")' "$NOTIFY_SOCKET" "$WORDS"
	MANAGER=$PID
	wait_for_file "$WORDS"
}
manager_end() {
	kill "$MANAGER"
	finish "$MANAGER"
}

@test "--ready: the service manager sees who is waited for, and is told when the command has been started" {
	hold "$lock"
	manager_start "$BATS_TEST_TMPDIR/manager"
	background "$NETFLOCK" --ready "$lock" -- true
	wait_for_line "$WORDS" "^STATUS=waiting: held by .* pid $HOLDER "
	release_holder
	finish
	assert_status 0
	wait_for_line "$WORDS" '^READY=1$'
	assert_equal "$(sed 's/:.*//' "$WORDS")" "$(printf '%s\n' 'STATUS=waiting' 'STATUS=the lock is held' READY=1)"
	assert_equal "$(cat "$ERR")" ""
	manager_end
}

@test "without --ready it is left to the command to say that it is ready: it has the same NOTIFY_SOCKET" {
	manager_start "$BATS_TEST_TMPDIR/manager"
	try "$lock" -- sh -c 'echo "$NOTIFY_SOCKET"'
	assert_output "$NOTIFY_SOCKET"
	try --ready "$lock" -- "$BATS_TEST_TMPDIR/nothing"
	assert_status 127
	# The last word, after which nothing can come.
	try --ready "$lock" -- true
	wait_for_line "$WORDS" READY=1
	assert_equal "$(cat "$WORDS")" "$(printf '%s\n' 'STATUS=the lock is held' 'STATUS=the lock is held' READY=1)"
	manager_end
}

@test "the reason that others give is no word to the service manager" {
	background "$NETFLOCK" --reason $'a\nREADY=1\nb' "$lock" -- sh -c ': >"$0.up"; until [ -e "$0" ]; do sleep 0.02; done' "$BATS_TEST_TMPDIR/go"
	local holder=$PID
	wait_for_file "$BATS_TEST_TMPDIR/go.up"
	manager_start "$BATS_TEST_TMPDIR/manager"
	background "$NETFLOCK" "$lock" -- true
	wait_for_line "$WORDS" 'STATUS=waiting: .*\\x0aREADY=1\\x0a'
	assert_equal "$(grep -c '^READY' "$WORDS")" 0
	: >"$BATS_TEST_TMPDIR/go"
	finish "$holder"
	finish
	manager_end
}

@test "a service manager that is gone, or takes nothing, costs neither time nor the run, and that is said" {
	NOTIFY_SOCKET=$BATS_TEST_TMPDIR/nobody try --ready "$lock" -- true
	assert_status 0
	assert_said_only not-notified "socket=$BATS_TEST_TMPDIR/nobody"
	# Who runs it by hand has no service manager.
	try --ready "$lock" -- true
	assert_status 0
	assert_silent
	full_socket "$BATS_TEST_TMPDIR/full"
	local manager=$PID
	NOTIFY_SOCKET=$BATS_TEST_TMPDIR/full try --ready "$lock" -- true
	assert_status 0
	assert_said_only not-notified "socket=$BATS_TEST_TMPDIR/full"
	kill "$manager"
	finish "$manager"
}

@test "--ready: a service manager whose queue is full gets every message later, and holds up no stop" {
	local start
	for start in exec 'sleep 1 & exec'; do
		manager_start "$BATS_TEST_TMPDIR/manager.${#start}"
		kill -STOP "$MANAGER"
		python3 -c 'import socket, sys
while True: socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(b"x", socket.MSG_DONTWAIT, sys.argv[1])' "$NOTIFY_SOCKET" 2>/dev/null || :
		run -124 --separate-stderr sh -c "$start"' "$NETFLOCK" --ready --max-runtime 0.1 "$0" -- sleep 600' "$lock"
		assert_said not-notified "socket=$NOTIFY_SOCKET"
		background sh -c "$start"' "$NETFLOCK" --ready "$0" -- sh -c "echo up; exec sleep 600"' "$lock"
		wait_for_line "$OUT" up
		kill -CONT "$MANAGER"
		wait_for_line "$WORDS" '^READY=1$'
		assert_equal "$(grep -v '^x' "$WORDS"; cat "$WORDS.sender")" "$(printf '%s\n' 'STATUS=the lock is held' READY=1 "$PID")"
		kill "$PID"
		finish
		assert_equal "$(cat "$ERR")" ""
		manager_end
	done
}
