#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,options
# What a call does before it asks for its lock, and what it reports if it gets no further.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # lists of options
load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	printf '#!./shell\nexit 42\n' >job
	chmod +x job
	# These keep the probe and the record from giving up on a slow machine.
	printf '%s\n' 'ttl = 10m' 'io-timeout = 1m' 'connect-timeout = 4m' >conf
	export NETFLOCK_CONFIG=$PWD/conf
}

runs_of() { netflock history --json "$1" | jq -c 'map(.status)'; }

@test "a call waits for a holder that rebuilds its program, and then runs it" {
	local options command count=0 waiters=()
	lock=$(pwd -P)/$lock
	ln -s . link
	mkdir bin
	: >unfinished
	hold "$lock"
	while IFS='|' read -r options command; do
		PATH=$PWD/bin:$PATH background "$NETFLOCK" $options "$command"
		waiters+=("$PID")
		wait_for_waiters $((count += 1))
	done <<-ROWS
		$lock|bin/report
		$lock|report
		$lock|./unfinished
		-s -w 1m $lock|bin/report
		--slots 2 --jitter 1ms $lock|bin/report
		--once-per 1h --with $lock once|bin/report
		--schedule @yearly -w 1m --with $lock yearly|bin/report
		$PWD/link/${lock##*/}|bin/report
	ROWS
	echo 'exit 42' | tee unfinished >bin/report
	chmod +x unfinished bin/report
	release_holder
	for PID in "${waiters[@]}"; do
		finish
		assert_status 42
	done
	assert_equal "$(cat background.*.err)" ''
	netflock reset -q --retire yearly
}

@test "a waiter says with -v and on a terminal that its program is missing" {
	local warning="cannot run './missing': No such file or directory; it is looked up again once the lock is acquired"
	hold "$lock"
	background "$NETFLOCK" -v "$lock" ./missing
	wait_for_line "$ERR" "^netflock: $lock: $warning\$"
	kill "$PID"
	finish
	run python3 -S "$TESTS/lib/tools/pty.py" "expect:$warning" 'send:\x03' -- env --default-signal "$NETFLOCK" "$lock" ./missing
	assert_output_matches "$warning"
	try -vn "$lock" true
	refute_stderr_line '.*looked up.*'
	release_holder
}

@test "without its program, a call gives up on a busy lock as usual, unless it would replace the holder" {
	local options expected
	hold "$lock"
	while IFS='|' read -r options expected; do
		try $options "$lock" ./missing
		assert_equal "$status${stderr:+ message}" "$expected" "$options"
	done <<-ROWS
		-n|75 message
		-n -E 0|0
		--replace|127 message
		-u /nonexistent --fallback $NETFLOCK_URL -n --connect-timeout 1s|75 message
	ROWS
	release_holder
	assert_status 0
}

@test "a program that is still missing when the lock is acquired fails its job, and keeps nothing" {
	hold "$lock"
	background "$NETFLOCK" --once-per 1h --min-hold 1h --report report "$lock" ./missing
	wait_for_waiters 1
	release_holder
	finish "$PID"
	assert_status 127
	assert_equal "$(<"$ERR")" "netflock: $lock: cannot run './missing': No such file or directory"
	assert_equal "$(jq -r .outcome report) $(runs_of "$lock")" 'not_started [127,0]'
	try -n --once-per 1h "$lock" -c 'exit 42'
	assert_status 42
}

@test "a waiter does not store an argument in place of its program" {
	hold "$lock"
	background "$NETFLOCK" --keep-output 1k "$lock" -- -pSECRET
	wait_for_waiters 1
	netflock status --json "$lock" >stored
	release_holder
	finish "$PID"
	assert_status 127
	netflock history --json "$lock" >>stored
	netflock history --output "$lock" >>stored || :
	run -1 grep SECRET stored
}

@test "a call without its interpreter waits for an unreachable server only with --if-unreachable wait" {
	try -u /nonexistent --if-unreachable wait -w 50ms "$lock" ./job
	assert_status 69
	try -u /nonexistent --if-unreachable run -w 50ms "$lock" ./job
	assert_status 127
	assert_said_only no-interpreter command=./job
	try -u /nonexistent --if-unreachable wait -w 50ms histroy missing
	assert_said_only cannot-run-word lock=histroy command=missing word=history
}

@test "a failed start is recorded with its message, unless it looks like a mistyped subcommand" {
	try --keep-output 1k "$lock" missing
	assert_status 127
	assert_equal "$(runs_of "$lock")" '[127]'
	assert_equal "$(netflock history --output "$lock" 2>/dev/null)" "netflock: cannot run 'missing': No such file or directory"
	try histroy missing
	assert_said_only cannot-run-word lock=histroy command=missing word=history
	assert_equal "$(runs_of histroy)" '[]'
	try histroy ./missing
	assert_equal "$(runs_of histroy)" '[127]'
	try stauts .
	assert_status 126
	assert_stderr_matches 'a shell command needs -c'
}

@test "a failed start stores its schedule, unless the name looks like the first word of the command" {
	try --schedule @yearly "$lock" missing
	assert_status 127
	try --schedule @yearly cd missing
	assert_status 127
	try status --check --names
	assert_equal "$status $output" "1 $lock"
}

@test "a refused command line has its status in the JSON log" {
	try --config /dev/null --log json --ttl 1s "$lock" true
	assert_status 64
	assert_equal "$(jq -c '[.status, .waited_ms, .held_ms, .fence]' <<<"$stderr")" '[64,null,null,null]'
}

@test "a standard stream that the caller closed can be neither written nor locked" {
	status=0
	netflock --version >&- 2>said || status=$?
	assert_status 71
	assert_said_in said unwritable why='Bad file descriptor'
	for call in '0 <&-' '1 >&-' '2 2>&-'; do
		status=0
		eval "netflock $call" 2>/dev/null || status=$?
		assert_equal "$status" 64 "$call"
	done
}
