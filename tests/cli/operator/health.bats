#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator
# The summary of a job, status --all and status --max-age.  The tests move the server's clock instead of waiting.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health

HOUR=3600000 DAY=86400000
HEADER='NAME STATE LAST RESULT HOST RAN LAST SUCCESS LAST SKIP'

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
all_jobs() { netflock status --all --names "$@" | sort | paste -sd ' '; }

# -------------------------------------------------------------------------------------------------------- the summary

@test "25 failures do not push out the last success" {
	netflock "$lock" true
	success=$(job .last_success.time)
	for _ in {1..25}; do netflock "$lock" -c 'exit 3' || [ $? = 3 ]; done
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.status) | unique')" '[3]'
	assert_job 'failure 3 1 25 0'
	assert_equal "$(job .last_success.time)" "$success"
	exits 0 status --max-age 1h "$lock"
}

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

@test "--min-hold and --once-per are reasons for a skip, and their run counts once" {
	for reason in min-hold once-per; do
		lock=$reason
		netflock "--$reason" 1h "$lock" true
		exits 75 -n "--$reason" 1h "$lock" true
		assert_job 'success 0 1 0 1'
		assert_equal "$(job .last_skip.reason) $(rows)" "$reason 1"
	done
	step $((2 * HOUR))
	for lock in min-hold once-per; do
		netflock -n "--$lock" 1h "$lock" true
		assert_job 'success 0 2 0 1'
	done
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

@test "each of several runs at a time is counted once" {
	for options in --shared '--slots 2'; do
		$R FLUSHALL
		hold "$lock" $options
		first=$HOLDER
		hold "$lock" $options
		exits 75 -n "$lock" true
		release_holder "$first" 0
		assert_job 'success 0 1 0 1'
		step 1000
		release_holder "$HOLDER" 5
		assert_job 'failure 5 1 1 1'
		step 2000
		netflock "$lock" true
		assert_job 'success 0 2 1 1'
		step 0
	done
}

@test "a run or a skip does not count for the locks of --with" {
	exits 3 second -c 'exit 3'
	netflock --with second first true
	token=$(netflock acquire -t 30s second)
	exits 75 -n --with second first true
	netflock release second "$token"
	exits 1 --with second first false
	netflock --with first --with second third true
	assert_job 'failure 1 1 1 1' first
	assert_job 'failure 3 0 1 0' second
	exits 1 status --max-age 1h --names
	assert_output second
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

# -------------------------------------------------------------------------------------------------------------- --all

# prod/good has succeeded, prod/bad has failed, and test/paused was skipped.
three_jobs() {
	netflock prod/good true
	exits 2 prod/bad -c 'exit 2'
	netflock acquire -t 10d test/paused
	exits 75 -n test/paused true
}

@test "--all has a row for each job, and for each lock in use" {
	three_jobs
	netflock acquire -t 30s script
	exits 0 status --all
	host=$(awk 'NR == 3 { print $4 }' <<<"$output")
	assert_equal "${host%%.*}" "$(uname -n | cut -d. -f1)"
	assert_lines "$HEADER" "prod/bad free failure 2 $host AGE never -" "prod/good free success $host AGE AGE ago -" \
		"script held - - - - -" "test/paused held skipped $host - never AGE ago (busy)"
	assert_equal "$(all_jobs 'prod/*')" 'prod/bad prod/good'
	assert_equal "$(all_jobs --match '*d')" 'prod/bad prod/good test/paused'
	assert_equal "$(all_jobs prod/good 'prod/*' '*/g*')" 'prod/bad prod/good'
	assert_equal "$(all_jobs --prefix other)" ''
	assert_equal "$(netflock status --names | sort | xargs)" 'script test/paused'
}

@test "--all --json has the same facts, and times as numbers too" {
	began=$EPOCHSECONDS
	hold "$lock"
	exits 75 -n "$lock" true
	release_holder "$HOLDER" 7
	step $HOUR
	netflock "$lock" true
	step $((3 * HOUR))
	exits 0 status --all --json
	assert_equal "$(command jq -c '.[] | del(.. | .time?, .epoch?, .age_ms?, .ran_ms?)' <<<"$output")" "$(command jq -c . <<-EOF
		{"name": "$lock", "name_hex": null, "state": "free", "holder_count": 0, "waiters": 0, "last_result": "success",
		"host": "$host", "status": 0, "last_success": {"status": 0}, "last_failure": {"status": 7},
		"last_skip": {"reason": "busy"}, "successes": 1, "failures": 1, "skips": 1,
		"health": null, "schedule": null, "zone": null, "grace_ms": null, "last_due": null, "next_due": null, "pause": null}
	EOF
	)"
	assert_between "$(job .last_success.epoch)" $((began + 3600)) $((EPOCHSECONDS + 3600))
	assert_between "$(job .last_success.age_ms)" $((2 * HOUR)) $((2 * HOUR + 600000))
	assert_equal "$(job '.last_success, .last_failure, .last_skip | .time[:19] + "Z" == (.epoch | todate)')" 'true true true'
	assert_equal "$(job '.ran_ms >= 0, .ran_ms == .last_success.ran_ms')" 'true true'
}

@test "a narrow table of jobs keeps the name, the result and the last success" {
	netflock prod/nightly-backup true
	COLUMNS=46 exits 0 status --all
	assert_lines 'NAME LAST RESULT LAST SUCCESS' 'prod/nightly-backup success AGE ago'
}

@test "--all --watch shows each new result" {
	netflock "$lock" true
	background "$NETFLOCK" status --all --watch --interval 50ms
	wait_for_line "$OUT" "^$lock +free +success "
	exits 1 "$lock" false
	wait_for_line "$OUT" "^$lock +free +failure 1 "
	kill "$PID"
	finish
}

@test "a pattern without a match is not shown as a free lock" {
	exits 0 status 'nomatch*'
	assert_output 'nomatch*: no lock in use matches'
	exits 0 status --all 'nomatch*'
	assert_output 'nomatch*: no job matches'
	for all in '' --all; do
		exits 0 status $all --json 'nomatch*'
		assert_output '[]'
	done
}

@test "a job that is called 'prod/*' does not hide the jobs that match" {
	three_jobs
	netflock 'prod/*' true
	exits 1 status --max-age 1h --names 'prod/*'
	assert_output prod/bad
	assert_equal "$(all_jobs 'prod/*')" 'prod/* prod/bad prod/good'
}

# ---------------------------------------------------------------------------------------------------------- --max-age

@test "a success under a clock that was 300 days ahead does not keep the job healthy" {
	step $((300 * DAY))
	netflock "$lock" true
	step 0
	exits 1 status --max-age 26h --names
	assert_output "$lock"
	netflock -n "$lock" true
	exits 0 status --max-age 26h
}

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

@test "--max-age checks names, patterns or all jobs" {
	three_jobs
	netflock acquire -t 30s script
	exits 0 status --max-age 1h prod/good '*/g*'
	assert_silent
	exits 1 status --max-age 1h 'prod/*'
	assert_lines "prod/bad: no success is known; last run AGE ago on $host failed with status 2"
	exits 1 status --max-age 1h --match 'test/*'
	assert_lines "test/paused: no success is known; skipped AGE ago (busy); now held"
	exits 1 status --max-age 1h --names
	assert_equal "$(sort <<<"$output" | xargs)" 'prod/bad test/paused'
	exits 1 status --max-age 1h --json
	assert_equal "$(jq -c 'map(.name) | sort' <<<"$output")" '["prod/bad","test/paused"]'
	exits 0 status --max-age 1h --json prod/good
	assert_output '[]'
	exits 1 status --max-age 1h -q
	assert_silent
	exits 0 status --max-age 1h -q '*/g*'
	assert_silent
}

@test "--max-age fails for an unknown name, a pattern without a match and a server without jobs" {
	exits 1 status --max-age 1h
	assert_output 'no job matches'
	netflock good true
	exits 1 status --max-age 1h good typo
	assert_output 'typo: unknown job'
	exits 1 status --max-age 1h 'typo*' 'g*'
	assert_output 'typo*: no job matches'
	exits 1 status --max-age 1h --match 'typo*' good
	assert_output 'typo*: no job matches'
	exits 1 status --max-age 1h --json 'typo*'
	assert_output '[]'
	assert_stderr 'netflock: typo*: no job matches'
	exits 1 status --max-age 1h -q 'typo*'
	assert_silent
}

@test "--max-age is sorted" {
	for name in m z a-b a; do exits 1 "$name" false; done
	exits 1 status --max-age 1h --names
	assert_equal "$(xargs <<<"$output")" 'a a-b m z'
	exits 1 status --max-age 1h z --max-age 60m a --json
	assert_equal "$(jq -c 'map(.name)' <<<"$output")" '["a","z"]'
}

@test "--max-age reports once what is named twice" {
	exits 1 bad false
	exits 1 status --max-age 1h --names bad bad 'b*' '*d'
	assert_output bad
	exits 1 status --max-age 1h 'x*' 'x*'
	assert_output 'x*: no job matches'
}

@test "--max-age fails for a job whose lock is broken" {
	netflock "$lock" true
	$R SET "netflock:{$lock}" nonsense
	for operand in "$lock" 't*' ''; do
		exits 1 status --max-age 1h --names $operand
		assert_output "$lock"
	done
}

@test "--max-age fails although its reader has gone" {
	exits 1 "$lock" false
	run --separate-stderr python3 -c 'import os, subprocess, sys
reader, writer = os.pipe()
os.close(reader)
sys.exit(subprocess.call(sys.argv[1:], stdout=writer))' "$NETFLOCK" status --max-age 1h
	assert_status 1
	assert_silent
}

@test "a server that is down or refuses is not taken for a stale job" {
	for check in '--max-age 1h' "--max-age 1h $lock" "--max-age 1h -q $lock" '--max-age 1h --json' --all; do
		exits 69 status -u "unix://$PWD/none" --connect-timeout 50ms $check
		assert_output ""
		REDISCLI_AUTH=wrong exits 77 status --user nobody $check
		assert_output ""
	done
}

@test "options that contradict each other, and backends without a summary, are refused" {
	exits 64 status --all -q
	assert_said_only exclude one=--quiet other=--all
	exits 64 status --max-age 1h --watch
	assert_said_only exclude one=--max-age other=--watch
	exits 64 status --max-age 1h --prometheus
	assert_said_only exclude one=--prometheus other=--max-age
	for value in 0 -1h soon ''; do exits 64 status --max-age "$value" "$lock"; done
	for backend in --protocol={redis-py,python-redis-lock,redilock,portalocker} "--url=file:$PWD"; do
		exits 64 status "$backend" --all
		assert_said_only not-with option=--all
		exits 64 status "$backend" --max-age 1h "$lock"
		assert_said_only not-with option=--max-age
		exits 64 "$backend" --keep-summary 1d "$lock" true
		assert_said_only not-with option=--keep-summary
	done
}
