#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule,operator
# Watching scheduled jobs: status --check, --all and --prometheus, and reset --retire.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health
load ../../lib/bats/schedule

setup_file() { clock_setup_file; }
setup() { schedule_setup; }

metric() { netflock status --prometheus | sed -n "s/^netflock_$1{lock=\"$lock\"} //p"; }
# By name and in a walk, which read the server in different ways.
assert_health() {
	local operand
	for operand in "$lock" --match="$lock"; do
		assert_equal "$(job .health "$operand")" "$1" "health with $operand"
		try status --check --names "$operand"
		if [ "$1" = ok ]; then
			assert_status 0
			assert_silent
		else
			assert_status 1
			assert_output "$lock"
		fi
	done
}

@test "a job is overdue when its next due time is more than the grace ago" {
	fire "$NIGHTLY"
	at '2026-03-03 03:19'
	assert_health ok
	assert_equal "$(metric overdue)" 0
	at '2026-03-03 03:20:01'
	assert_health overdue
	assert_equal "$(metric overdue) $(metric failed)" '1 0'
	try status --check
	assert_lines "$lock: overdue: due at 2026-03-03 03:15 UTC, AGE ago; last success AGE ago"
	fire "$NIGHTLY"
	assert_health ok
}

@test "a job that has never got its lock becomes overdue" {
	hold "$lock" --ttl 1d
	fire "$NIGHTLY" -n --keep-summary 0
	assert_health ok
	at '2026-03-02 03:21'
	assert_health overdue
	assert_equal "$(job '.last_due, .next_due')" 'null 2026-03-02T03:15:00.000Z'
	release_holder
}

@test "a vanished attempt is a failure once its lease is over, even without a summary" {
	hold "$lock" --schedule "$NIGHTLY" --keep-summary 0 --min-hold 1h
	kill_holder
	assert_health ok
	at '2026-03-02 03:22'
	assert_health failed
	try status --check
	assert_output_matches "^$lock: failed: its last attempt vanished; "
}

@test "--retire stops and forgets a job, but keeps its fence, and its claim for a while" {
	netflock other true
	hold "$lock" --schedule "$NIGHTLY"
	fence=$(lock_fence)
	try reset --retire "$lock" other
	assert_status 0
	finish "$HOLDER"
	assert_status 76
	try status --all --names
	assert_silent
	assert_equal "$(netflock history --json | jq length) $(lock_fence)" "0 $fence"
	assert_between "$($R TTL "$(claim_key)")" $((399 * 86400)) $((400 * 86400))
	fire "$NIGHTLY"
	assert_skipped claimed
	assert_equal "$(job .schedule) $($R TTL "$(claim_key)")" "$NIGHTLY -1"
}

@test "a damaged claim starts nothing, fails the check, and can be retired" {
	for damage in SET LPUSH; do
		$R "$damage" "$(claim_key)" garbage
		fire "$NIGHTLY"
		assert_status 78
		assert_stderr_matches "'netflock reset --retire $lock' removes it"
		assert_free
		assert_health broken
		assert_equal "$(metric failed)" 1
		netflock reset --retire "$lock"
	done
	assert_starts
	fire "$NIGHTLY"
	assert_health ok
}

@test "a call that forgot its NAME leaves no scheduled job, but a known job of that name fails" {
	run -127 netflock --schedule "$NIGHTLY" -- echo no-such-word
	run -126 netflock --schedule "$NIGHTLY" cd /
	run -126 netflock --schedule "$NIGHTLY" /bin/sh /etc/passwd
	assert_equal "$($R KEYS '*#schedule')" ''
	netflock --schedule "$NIGHTLY" sync true
	at '2026-03-03 03:15'
	run -127 netflock --schedule "$NIGHTLY" sync no-such-word
	run -127 netflock --schedule "$NIGHTLY" echo -- no-such-word
	assert_equal "$(job '.health, .schedule' sync) $(job .health echo)" "failed $NIGHTLY failed"
	at '2026-03-03 04:00'
	assert_equal "$(netflock status --check | grep -e --retire | cut -d: -f1)" echo
}

@test "the call that --check suggests for a mistyped line ends its alarm" {
	try --schedule "$NIGHTLY" "$lock" no-such-program
	assert_status 127
	at '2026-03-03 05:00'
	try status --check
	[[ $output =~ 'if it is no job, use netflock '(.*) ]] || fail "$output"
	# shellcheck disable=SC2086
	netflock ${BASH_REMATCH[1]}
	try status --all --names
	assert_silent
}
