#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,operator
# --keep-output and history --output.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/process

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

@test "history --output prints the latest failure's, else the latest run's, and says which" {
	netflock "$lock" echo secret
	try history --output "$lock"
	assert_output ''
	assert_stderr_matches 'no output is kept'
	netflock --keep-output 1k "$lock" echo good
	try history --output "$lock"
	assert_output good
	assert_stderr_matches 'output of the latest run: status 0'
	try --keep-output 1k "$lock" -c 'printf "\033[2Jbad\n"; exit 3'
	for _ in {1..21}; do netflock --keep-output 1k "$lock" echo good; done
	try history --output "$lock"
	assert_output $'\e[2Jbad'
	assert_stderr_matches 'output of the latest failure: status 3'
	pty 'expect:\\x1b\[2Jbad' -- "$NETFLOCK" history --output "$lock"
	assert_status 0
	try "$lock" false
	try history --output "$lock"
	assert_stderr_matches 'an earlier run: status 0 .*the last failure kept none'
	netflock reset --retire "$lock"
	assert_equal "$($R KEYS "*{$lock}*#*")" ''
}

@test "history --output advises --keep-output only if that would have kept some" {
	local tree
	assert_explained() { # CAUSE [OPTION]
		try history --output "${@:2}" "$lock"
		assert_status 0
		assert_said_only no-output "cause=$1"
	}
	assert_explained 'no job of exactly this name has a finished run'
	netflock "$lock" true
	assert_explained 'run the job with --keep-output 4k'
	assert_explained 'no run has failed' --failed
	terms 2000
	# shellcheck disable=SC2086  # a list of words
	hold "$lock" $TERMS --keep-output 1k
	mapfile -t tree < <(process_tree "$HOLDER")
	kill -STOP "${tree[@]}"
	wait_until is_free
	assert_explained 'the run vanished, and output is stored only when a run reports its end'
	kill -CONT "${tree[@]}"
	finish "$HOLDER"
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

@test "after the command's end, a blocked reader delays the exit only for the rest of --max-runtime" {
	needs_glibc
	mkfifo fifo
	exec 8<>fifo
	export BOOTSHIM=$PWD/ahead
	echo 0 >ahead
	# By that clock, the command takes almost the whole hour.
	ASAN_OPTIONS+=:verify_asan_link_order=0 background sh -c 'LD_PRELOAD=$TOOLS/bootshim.so exec "$@" >fifo 8<&-' - "$NETFLOCK" \
		--keep-output 4 -T 1h --ttl 5h "$lock" -c "head -c 100000 /dev/zero; echo $((3600000 - $(lasting 3000))) >new; mv new ahead"
	wait_until test ! -e "/proc/$PID"
	finish
	assert_status 0
	assert_equal "$(head -c 100000 <&8 | wc -c)" 100000
}

@test "a daemon that keeps the pipe does not keep the lock, and its output still arrives" {
	mkfifo fifo
	netflock --keep-output 1k "$lock" -c '(read -r word <fifo; echo $word) & echo early' >out
	is_free
	assert_equal "$(kept)" early
	echo late >fifo
	wait_for_line out late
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

@test "a command that changes its user can open /dev/stdout and /dev/stderr" {
	needs_root
	try --keep-output 1k "$lock" setpriv --reuid 65534 --regid 65534 --clear-groups sh -ec 'echo a >/dev/stdout; echo b >/dev/stderr'
	assert_status 0
	assert_equal "$output $stderr" 'a b'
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
	netflock --keep-output 2 "$lock" -c 'yes & echo $! >daemon' >/dev/null
	is_free
	kill "$(<daemon)"
	assert_equal "$(kept | xargs)" y
}

@test "a wrong size, and --output without a name, are refused" {
	for size in 65k 65537 1m -1 1.5k k 99999999999999999999; do
		try --keep-output "$size" "$lock" true
		assert_status 64
		assert_stderr_lines 1
	done
	try history --output
	assert_status 64
}
