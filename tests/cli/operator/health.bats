#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator
# What real runs leave in the summary of a job, and status --max-age.  The tests move the server's clock instead of waiting.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health

HOUR=3600000 DAY=86400000

setup_file() { clock_setup_file; }
setup() {
	common_setup
	step 0
	$R FLUSHALL
	host=$(uname -n)
	cd "$BATS_TEST_TMPDIR" || return
}

exits() { # STATUS ARG...
	try "${@:2}"
	assert_status "$1"
}
assert_kept_for() { assert_between "$($R PTTL "$(summary_key)")" $(($1 - 600000)) "$1" "TTL of the summary"; }
rows() { netflock history --json "$lock" | jq length; }
all_jobs() { netflock status --all --names | sort | paste -sd ' '; }

# -------------------------------------------------------------------------------------------------------- the summary

@test "each skip at a held lock is counted with its reason, and is no row in the history" {
	hold "$lock"
	exits 0 -n -E 0 "$lock" true
	assert_equal "$(job '.skips, .last_skip.reason')" '1 busy'
	exits 75 -w "$(lasting 100)ms" "$lock" true
	assert_equal "$(job '.skips, .last_skip.reason')" '2 timeout'
	background "$NETFLOCK" "$lock" true
	wait_for_waiters 1
	exits 75 --if-waiting skip "$lock" true
	assert_equal "$(job '.skips, .last_skip.reason')" '3 waiters'
	netflock reset --waiters --token "$(netflock status --json "$lock" | jq -r '.[0].queue[0].token')" "$lock"
	finish
	assert_equal "$(job '.skips, .last_skip.reason')" '4 cancelled'
	assert_job 'skipped null 0 0 4'
	release_holder
	assert_job 'success 0 1 0 4'
	assert_equal "$(rows)" 1
}

@test "a monthly job is known for 40 days, long after its lock has expired" {
	netflock "$lock" true
	assert_kept_for $((40 * DAY))
	step $((39 * DAY))
	assert_equal "$($R KEYS '*')" "$(summary_key)"
	assert_job 'success 0 1 0 0'
	exits 0 status --max-age 40d
	exits 1 status --max-age 31d
	assert_lines "$lock: last success AGE ago"
	step $((41 * DAY))
	assert_equal "$(all_jobs)" ""
	exits 1 status --max-age 50d "$lock"
	assert_output "$lock: unknown job"
}

@test "--keep-summary sets how long a job is known, also in a configuration file" {
	echo 'keep-summary = 400d' >conf
	netflock --config conf "$lock" true
	assert_kept_for $((400 * DAY))
	netflock --config conf --keep-summary 1h "$lock" true
	assert_kept_for $HOUR
	assert_job 'success 0 2 0 0'
	step $((2 * HOUR))
	assert_equal "$(all_jobs)" ""
	assert_equal "$(rows)" 2
	# The setting does not get in the way where it has no meaning.
	netflock --config conf --protocol redis-py "$lock" true
	netflock --config conf --url "file:$PWD" "$lock" true
	netflock --config conf status --all
}

@test "flock FILE COMMAND is a job; acquire and a descriptor are not" {
	ln -s "$NETFLOCK" flock
	file=$(realpath .)/file
	./flock "$file" true
	run ./flock "$file" -c 'exit 4'
	assert_status 4
	assert_job 'failure 4 1 1 0' "$file"
	(./flock 9) 9>descriptor
	wait_until no_process_left
	token=$(netflock acquire -t 30s script)
	exits 75 acquire -t 30s -n script
	netflock release script "$token"
	netflock release "$file" "$(netflock acquire -t 30s "$file")"
	assert_equal "$(all_jobs)" "$file"
	assert_job 'failure 4 1 1 0' "$file"
}

# ---------------------------------------------------------------------------------------------------------- --max-age

@test "--max-age is silent until the last success is too old; failures and skips do not renew it" {
	netflock "$lock" true
	step $((25 * HOUR))
	exits 0 status --max-age 26h "$lock"
	assert_silent
	exits 9 "$lock" -c 'exit 9'
	step $((27 * HOUR))
	hold "$lock"
	exits 0 -n -E 0 "$lock" true
	exits 1 status --max-age 26h "$lock"
	assert_lines "$lock: last success AGE ago; last run AGE ago on $host failed with status 9; skipped AGE ago (busy); now held"
	assert_output_matches ': last success 1d0?3h'
	assert_stderr ""
	release_holder
	exits 0 status --max-age 26h "$lock"
}
