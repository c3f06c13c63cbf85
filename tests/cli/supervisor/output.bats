#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,operator
# --keep-output and history --output.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
}

kept() { netflock history -q --output "$lock"; }
is_free() { ! netflock status -q "$lock"; }

@test "any bytes pass through unchanged, and their tail is kept" {
	head -c 3000000 /dev/urandom >data
	netflock --keep-output 64k "$lock" cat data >out
	cmp data out
	kept | cmp - <(tail -c 65536 data)
	netflock --keep-output 100 "$lock" -c 'cat data >&2' >out 2>err
	cmp data err
	cmp out /dev/null
	kept | cmp - <(tail -c 100 data)
}

@test "one file for both streams keeps their order, and an error survives a backlog of stdout" {
	netflock --keep-output 1k "$lock" -c 'echo a; echo b >&2; echo c' >out 2>&1
	assert_equal "$(xargs <out) $(kept | xargs)" 'a b c a b c'
	netflock --keep-output 20 "$lock" -c 'seq 200000; echo fatal >&2' >out 2>err
	assert_equal "$(kept | tail -n 2 | xargs)" '200000 fatal'
}

@test "history --output prints the output of the latest failure, and only of a run that asked to keep it" {
	netflock "$lock" echo secret
	try history --output "$lock"
	assert_output ''
	assert_said_only no-output 'cause=run the job with --keep-output 4k'
	try history --output --failed "$lock"
	assert_said_only no-output 'cause=no run has failed'
	try --keep-output 1k "$lock" -c 'echo bad; exit 3'
	for _ in {1..21}; do netflock --keep-output 1k "$lock" echo good; done
	try history --output "$lock"
	assert_output bad
	assert_stderr_matches 'output of the latest failure: status 3'
	netflock reset --retire "$lock"
	assert_equal "$($R KEYS "*{$lock}*#*")" ''
}

@test "a blocked reader delays neither the stop nor the release, and gets all output later" {
	mkfifo fifo
	exec 8<>fifo
	status=0
	netflock --keep-output 4 -T "$(lasting 500)ms" "$lock" -c 'head -c 100000 /dev/zero; echo end; exec sleep 100' >fifo 8<&- || status=$?
	assert_status 124
	is_free
	assert_equal "$(kept)" end
	assert_equal "$(head -c 100004 <&8 | tail -c 4)" end
}

@test "a reader that leaves gives the command SIGPIPE, and output that cannot be written is a failure" {
	assert_equal "$(env --default-signal=PIPE "$NETFLOCK" --keep-output 1k "$lock" yes | head -n 1)" y
	assert_equal "$(netflock history --json "$lock" | jq '.[0].status')" 141
	run sh -c '"$0" --keep-output 1k "$1" -c "echo hi; sleep 0.5" >/dev/full' "$NETFLOCK" "$lock"
	assert_status 71
	assert_output_matches 'No space left'
}

@test "a command whose output cannot be written runs to its end, and the error is reported once" {
	for redirection in '>/dev/full' '1</dev/null'; do
		run --separate-stderr env --default-signal=PIPE sh -c "exec \"\$@\" $redirection" sh \
			"$NETFLOCK" --keep-output 7 "$lock" -c 'seq 300000 && exit 3'
		assert_status 3
		assert_stderr_lines 1
		assert_equal "$(kept)" 300000
	done
}

@test "a daemon survives the end of the terminal that its output goes to" {
	mkfifo fifo
	python3 -c 'import os, subprocess, sys
subprocess.run(sys.argv[1:], stdout=os.openpty()[1], stderr=subprocess.STDOUT, check=True)' \
		"$NETFLOCK" --keep-output 1k "$lock" setsid -f sh -c 'read -r _ <fifo; seq 300000; echo "status $?" >result'
	echo go >fifo
	wait_for_line result status
	assert_equal "$(<result)" 'status 0'
}

@test "the lines that a log filter writes after the command's end are kept" {
	# The filter writes only when its input has ended.
	for _ in {1..10}; do
		try --keep-output 1k "$lock" bash -c 'exec > >(sort -r | cat) 2>&1; echo working; echo fatal >&2; exit 3'
		assert_status 3
		assert_equal "$(kept | xargs)" 'working fatal'
	done
}

@test "a daemon that never stops writing does not keep the lock" {
	mkfifo written
	netflock --keep-output 2 "$lock" -c '(echo y; : >written; exec yes) & echo $! >daemon; cat written' >/dev/null
	is_free
	kill "$(<daemon)"
	assert_equal "$(kept | xargs)" y
}
