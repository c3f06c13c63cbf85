#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# A lock that is kept for a detached process.  cli/supervisor/bystanders has which processes those are, and cli/contract/kept the backends.
# shellcheck disable=SC2154,SC2016,SC2086,SC2030,SC2031,SC2034  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/syslog

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
}

assert_kept() {
	try -n "$lock" true
	assert_status 75
	assert_stderr_matches "kept for.* $SURVIVOR \(sleep\)"
}
is_named() { netflock status "$lock" | grep -q "kept for.* $SURVIVOR "; }
end_survivor() {
	is_asleep "$SURVIVOR"
	kill "$SURVIVOR"
	wait_until no_keeper
}

@test "status names the process and the remedies, and the run is recorded with its output" {
	for mode in -x -s; do
		leave_detached "$NETFLOCK" $mode --keep-output 1k "$lock"
		wait_until is_named
		assert_kept
		try status "$lock"
		assert_output_matches "to free  'netflock reset $lock' stops them, and with --now"
		assert_equal "$(netflock status --json "$lock" | jq -r '.. | .kept_for? // empty')" "$SURVIVOR (sleep)"
		end_survivor
		try history --output "$lock"
		assert_output_matches "$SURVIVOR"
		try history "$lock"
		assert_output_matches " 143"
	done
}

@test "the preview and the question of reset-all name the process before it is stopped" {
	local url kept
	for url in "$NETFLOCK_URL" "file:$PWD"; do
		export NETFLOCK_URL=$url
		leave_detached "$NETFLOCK" "$lock"
		wait_until is_named
		kept="$lock: kept for $SURVIVOR .sleep. on $(hostname); the reset stops them"
		try reset-all --dry-run --match "$lock"
		assert_output_line "$kept"
		is_asleep "$SURVIVOR"
		run python3 -S "$TESTS/lib/tools/pty.py" "expect:to be reset: $lock\s+$kept\s+reset 1 lock.*y/N" 'send:y\n' -- \
			"$NETFLOCK" reset-all --match "$lock"
		assert_status 0
		wait_until process_gone "$SURVIVOR"
		wait_until no_keeper
	done
}

# bats test_tags=long
@test "with --wait-all, the advice fits, and reset --now promises nothing to a daemon" {
	background "$NETFLOCK" --wait-all "$lock" -c 'setsid sleep 600 & echo $!'
	wait_for_line "$OUT" .
	SURVIVOR=$(<"$OUT")
	wait_until is_named
	try status "$lock"
	assert_output_matches 'to avoid leave out --wait-all'
	try reset --now "$lock"
	assert_output_matches 'its command may keep running for up to'
	finish
	process_gone "$SURVIVOR"
}

@test "the system log has what happens after the call has returned or was killed" {
	logger_start
	local logging=("ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0" "LD_PRELOAD=$TOOLS/logshim.so" "$NETFLOCK")
	SIGNAL=KILL leave_detached "${logging[@]}" "$lock"
	wait_for_line "$LOG" "netflock was killed; keeping the lock for $SURVIVOR "
	netflock reset -q "$lock"
	wait_for_line "$LOG" "was reset.*; stopped $SURVIVOR "
	wait_until no_keeper
	terms 1200
	for way in "netflock reset -q --now $lock" server_stop; do
		leave_detached "${logging[@]}" $TERMS "$lock"
		$way
		wait_for_line "$LOG" "$(BEGINS='' sentence abandoned processes="$SURVIVOR (sleep)")"
		wait_until no_keeper
		end_survivor
	done
	server_cont
	logger_end
}

@test "a script's lock is still kept after its keeper was replaced" {
	leave_detached sh -c '"$NETFLOCK" acquire --pid $$ "$0" >/dev/null && exec "$@"' "$lock"
	wait_until is_named
	assert_kept
	local keeper
	keeper=$(the_keeper)
	kill -KILL "$keeper"
	wait_until eval '[[ $(the_keeper) != @(|$keeper) ]]'
	wait_for_survey
	wait_until is_named
	netflock reset -q -w "$PATIENCE" "$lock"
	process_gone "$SURVIVOR"
	wait_until no_keeper
}

SELF_KILLING='setsid sleep 600 & sleep 1; kill -KILL $$'

@test "as process 1, netflock stops the process and releases the lock, because nothing outlives it" {
	needs_namespaces
	run unshare --pid --fork --mount-proc "$NETFLOCK" "$lock" -c "$SELF_KILLING"
	assert_status 137
	assert_output_matches 'stopped [0-9]+ .sleep'
	assert_free
}

@test "in a container, status and reset find the lock of a file after the call has returned" {
	needs_namespaces
	run unshare --pid --fork --mount-proc sh -c 'export NETFLOCK_URL=file:$PWD
		"$NETFLOCK" name -c "$0"; "$NETFLOCK" status name && "$NETFLOCK" reset name && "$NETFLOCK" -w 60 name true' \
		"$SELF_KILLING"
	assert_status 0
	assert_output_matches 'kept for [0-9]+ .sleep'
}
