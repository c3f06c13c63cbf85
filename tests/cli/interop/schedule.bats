#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule,releases
# The last release shares the lock of a scheduled job, and leaves its claim alone.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/health
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release
}

# Due only in leap years, so that no test is likely to meet the next due time.
LEAP_DAY='0 0 29 2 *'

assert_claimed() {
	try --schedule "$LEAP_DAY" -E 9 "$lock" -- echo ran
	assert_status 9
	assert_equal "$(job .last_skip.reason)" claimed
}

@test "an old client waits for a scheduled run, and nothing that it does erases the claim" {
	hold "$lock" --schedule "$LEAP_DAY"
	old try -n "$lock" true
	assert_status 75
	release_holder
	old netflock --keep-history 0 --once-per 1s "$lock" true
	old hold "$lock" --keep-history 20
	old netflock reset --now --waiters "$lock"
	finish "$HOLDER"
	old netflock reset-all --force
	assert_claimed
	try status --check
	assert_status 0
	old try status
	assert_status 0
	assert_silent
	old try history --json "$lock"
	assert_equal "$(jq '.[0].reset' <<<"$output")" true
}

@test "of the waiters to which an old client passes the lock, one starts" {
	local pids=() statuses=() pid
	old hold "$lock"
	for _ in 1 2 3; do
		background "$NETFLOCK" --schedule "$LEAP_DAY" -w 1m "$lock" -c "echo ran >>$BATS_TEST_TMPDIR/starts"
		pids+=("$PID")
	done
	wait_for_waiters 3
	release_holder
	for pid in "${pids[@]}"; do
		finish "$pid"
		statuses+=("$status")
	done
	assert_equal "$(printf '%s\n' "${statuses[@]}" | sort -n | xargs)" '0 75 75'
	assert_equal "$(cat "$BATS_TEST_TMPDIR/starts")" ran
	assert_claimed
}

@test "an old client reads a scheduled run, counts it once, and can reset it" {
	netflock --schedule "$LEAP_DAY" "$lock" true
	old netflock "$lock" true
	netflock "$lock" true
	assert_job 'success 0 1 0 0'
	hold other --schedule "$LEAP_DAY"
	old try status --json other
	assert_equal "$(jq -r '.[0].state' <<<"$output")" held
	old netflock reset other
	finish "$HOLDER"
	assert_status 76
	assert_equal "$(job .health other)" failed
}

@test "an old client obeys a pause, and does not end it" {
	run netflock --schedule "$LEAP_DAY" "$lock" -c 'echo ran; false'
	netflock --pause 1h "$lock"
	old try --schedule "$LEAP_DAY" --attempts 2 --grace 1h "$lock" -c 'echo ran; false'
	assert_status 75
	assert_output ""
	old netflock reset-all --force
	old try status
	assert_status 0
	assert_silent
	assert_equal "$(job .health)" paused
}

@test "an old client lists and locks the jobs of a crontab, and leaves its roster alone" {
	printf '# netflock: job\n%s true\n' "$LEAP_DAY" >"$BATS_TEST_TMPDIR/crontab"
	netflock --crontab "$BATS_TEST_TMPDIR/crontab" shop
	old netflock shop/job true
	old netflock reset-all --force
	old try status
	assert_status 0
	assert_silent
	assert_equal "$(old netflock status --all --json | jq -r '.[] | .name + " " + .health')" 'shop/job ok'
	assert_equal "$(job '.name, .health' '*') $($R EXISTS 'netflock:{shop/}:freed:#roster')" 'shop/job ok 1'
}
