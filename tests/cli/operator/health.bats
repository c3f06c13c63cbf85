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

@test "a waiter that gets the lock is no skip, but one that then finds the job done is" {
	hold "$lock" --once-per 1h
	background "$NETFLOCK" --once-per 1h "$lock" true
	late=$PID
	wait_for_waiters 1
	background "$NETFLOCK" -w 1h "$lock" true
	wait_for_waiters 2
	release_holder
	finish
	assert_status 0
	finish "$late"
	assert_status 75
	assert_job 'success 0 2 0 1'
	assert_equal "$(job .last_skip.reason)" once-per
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

@test "--keep-summary 0 forgets a job, and keeps its history" {
	netflock "$lock" true
	hold "$lock" --keep-summary 0
	exits 75 -n --keep-summary 0 "$lock" true
	release_holder
	assert_equal "$(all_jobs)$($R EXISTS "$(summary_key)")" 0
	assert_equal "$(rows)" 2
}

@test "a job without a history has a summary" {
	netflock --keep-history 0 "$lock" true
	exits 1 --keep-history 0 "$lock" false
	assert_job 'failure 1 1 1 0'
}

@test "a summary takes at most 250 bytes, with the longest host name and a year of runs each minute" {
	lock=prod/nightly-backup
	printf -v host 'h%063d' 0
	at=$(($(now) - HOUR))
	$R SET "$(summary_key)" "525599 $at 59999 0 9999 $at 59999 255 999999 $at - cancelled x"
	"$WITH_HOSTNAME" "$host" "$NETFLOCK" "$lock" true 3>&- 4>&-
	assert_job 'success 0 525600 9999 999999'
	assert_equal "$(job .host)" "$host" host
	assert_between "$($R MEMORY USAGE "$(summary_key)")" 1 250 bytes
}

@test "a run that is killed outright is one failure, before and after the next run" {
	for options in '' --shared '--slots 2' '--with other'; do
		$R FLUSHALL
		step 0
		hold "$lock" -t 10m $options
		kill_holder
		assert_job 'null null 0 0 0'
		step $HOUR
		assert_job 'failure null 0 1 0'
		exits 1 status --max-age 1d "$lock"
		assert_lines "$lock: no success is known; last run AGE ago on $host vanished"
		netflock -n $options "$lock" true
		assert_job 'success 0 1 1 0'
	done
	assert_equal "$(all_jobs)" "$lock"
}

@test "a run that is reset is one failure with status 76" {
	for options in '' --shared '--with other'; do
		for reset in reset 'reset --now'; do
			$R FLUSHALL
			hold "$lock" $options
			netflock $reset "$lock"
			finish "$HOLDER"
			assert_status 76
			assert_job 'failure 76 0 1 0'
			netflock $options "$lock" true
			assert_job 'success 0 1 1 0'
		done
	done
}

@test "reset --now leaves status 76 with a shared run, and with one that has several locks" {
	hold shared --shared
	netflock reset --now shared
	finish "$HOLDER"
	hold first --with second
	netflock reset --now first
	finish "$HOLDER"
	netflock first true
	netflock shared true
	assert_equal "$(job .last_failure.status '*' | xargs)" '76 76'
}

@test "a run that is reset while another one waits is one failure" {
	for reset in reset 'reset --now'; do
		$R FLUSHALL
		hold "$lock"
		background "$NETFLOCK" "$lock" true
		wait_for_waiters 1
		netflock $reset "$lock"
		finish "$HOLDER"
		finish
		assert_equal "$(job '.successes, .failures, .skips')" '1 1 0' "$reset"
	done
}

@test "a run that takes too long is one failure with status 124" {
	exits 124 -T 50ms "$lock" sleep 100
	assert_job 'failure 124 0 1 0'
	netflock "$lock" true
	assert_job 'success 0 1 1 0'
}

@test "a run that loses its lock is one failure with status 76" {
	terms 1500
	hold "$lock" $TERMS
	lose_lock "$lock" $(($(lock_fence) + 1))
	finish "$HOLDER"
	assert_status 76
	assert_job 'failure 76 0 1 0'
	netflock "$lock" true
	assert_job 'success 0 1 1 0'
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

@test "--max-age fails for a job whose lock is broken" {
	netflock "$lock" true
	$R SET "netflock:{$lock}" nonsense
	for operand in "$lock" 't*' ''; do
		exits 1 status --max-age 1h --names $operand
		assert_output "$lock"
	done
}
