#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# A script's release while one of its steps runs.  cli/contract/kept has the backends.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/bystanders

FORM=own # the job takes the lock itself
ACQUIRE='token=$("$NETFLOCK" acquire $WAIT --pid $$ "$lock") || exit'
RELEASE='"$NETFLOCK" release "$lock" "$token"'
# A step that works on after TERM.
STEP='env --ignore-signal=TERM idle step'

# with_trap TRAP BODY
with_trap() {
	rm -f released
	start bash "$ACQUIRE; trap '$1; echo \$? >released' EXIT; $2"$'\ntrue'
	running step
}
queue_observer() {
	local parent=$PID
	background "$NETFLOCK" "$lock" test ! -e "/proc/$(<step.pid)/exe"
	wait_for_waiters 1
	OBSERVER=$PID PID=$parent
}
assert_no_overlap() {
	finish "$OBSERVER"
	assert_equal "$status" 0 "$CASE: the next job ran beside the step; its status"
}

@test "a release in the EXIT trap of a killed script frees the lock only after the step" {
	local target body
	export NETFLOCK_CONFIG=$PWD/conf
	echo "kill-after = $(lasting 500)ms" >conf
	while read -r target body; do
		with_trap "$RELEASE" "${body/STEP/$STEP}"
		queue_observer
		interrupt TERM "$target"
		assert_no_overlap
		assert_equal "$(<released)" 0 "$CASE: status of the release"
		assert_survivors
	done <<-'EOF'
		shell STEP
		shell STEP & wait
		group sh -c 'STEP; true'
	EOF
}

@test "a second release or a check in the trap finds the lock released, and changes nothing" {
	with_trap "$RELEASE; $RELEASE || \"\$NETFLOCK\" held \"\$lock\" \"\$token\"" 'setsid idle step'
	interrupt TERM
	assert_kept_for step
	assert_equal "$(<released)" 1 "status of held"
	assert_survivors
}

@test "the step of a script that fails keeps the lock in spite of its trap" {
	with_trap "$RELEASE" 'set -e; idle step & read -r _ <go; false'
	echo >go
	assert_kept_for step
	assert_survivors
}

@test "a script that goes on or succeeds has released its lock, and its helper lives" {
	local rest
	for rest in 'read -r _ <go' 'exit'; do
		rm -f released
		start bash "$ACQUIRE; idle helper & $RELEASE && : >released; $rest"
		wait_for_file released
		try -n "$lock" true
		assert_status 0
		[ "$rest" = exit ] || echo >go
		assert_survivors helper
	done
}

@test "any call of the script can take one of its released locks again at once, and no other call ends the delay" {
	local call
	export WAIT="--with $lock.2"
	for call in '-n "$lock.2"' '-n --with "$lock" "$lock.3"' '-w 1 "$lock"'; do
		rm -f status
		start bash "$ACQUIRE; idle helper & $RELEASE; \"\$NETFLOCK\" $call true; echo \$? >status"
		wait_for_line status .
		assert_equal "$(<status)" 0 "$call: status"
		assert_survivors helper
	done
	with_trap "$RELEASE; \"\$NETFLOCK\" --prefix other \"\$lock\" true" 'setsid idle step'
	interrupt TERM
	assert_kept_for step
	assert_survivors
}

@test "what the script starts after its release needs no lock" {
	start bash "$ACQUIRE; idle step & $RELEASE; idle later & read -r _ <go; exit 1"
	started step later
	kill "$(<step.pid)"
	echo >go
	assert_survivors later
}

@test "a release is not put off for daemons or older processes, or if it comes from outside the script" {
	start bash "idle older & sleep 0.02; $ACQUIRE; setsid -f idle daemon; echo \$token >token; read -r _ <go
		echo \"\$($RELEASE)\"; \"\$NETFLOCK\" status -q \"\$lock\"; echo \$? >status"
	started older daemon
	echo >go
	wait_for_line status .
	assert_equal "$(<status)" 1 "status -q after the release"
	assert_survivors older daemon
	start bash "$ACQUIRE; echo \$token >token; idle step"
	running step
	netflock release "$lock" "$(<token)"
	try status -q "$lock"
	assert_status 1
	wait_until no_keeper
	kill "$(<step.pid)"
	assert_survivors
}
