#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule,operator,releases
# Other commands under the lock of a scheduled job neither end its alarm nor raise one.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086  # lists of options
load ../../lib/bats/common
load ../../lib/bats/crontab

assert_check() { # STATUS
	run "-$1" netflock status --check "$lock"
	run "-$1" netflock status --check
}

@test "a rerun repairs the job, and the history has the other command too" {
	EXIT=3 fire "$NIGHTLY"
	netflock "$lock" true
	assert_check 1
	run -1 netflock status --max-age 1h "$lock"
	fire "$NIGHTLY" --rerun
	assert_check 0
	netflock status --max-age 1h "$lock"
	assert_job 'success 0 1 1 0'
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.status)')" '[0,0,3]'
}

# Store COMMAND's result in the job's summary, as releases up to 1.6.0 did.
count_in_summary() { # COMMAND
	local schedule="netflock:{$lock}:freed:#schedule"
	assert_equal "$($R RENAME "$schedule" aside)" OK
	try "$lock" "$1"
	assert_equal "$($R RENAME aside "$schedule")" OK
}

@test "another command that a stored summary counts does not end the alarm after a failure, a failed start or a death" {
	EXIT=3 fire "$NIGHTLY"
	count_in_summary true
	assert_equal "$(job .successes)" 1
	assert_check 1
	clock 03 03:15
	try --schedule "$NIGHTLY" "$lock" -- ./missing
	count_in_summary true
	assert_check 1
	hold "$lock" --schedule "$NIGHTLY"
	kill_holder
	clock 03 04:15
	count_in_summary true
	assert_check 1
	fire "$NIGHTLY" --rerun
	count_in_summary false
	assert_check 0
}
