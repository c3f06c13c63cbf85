#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule
# --schedule: one start for each due time.  schedule_health.bats has the checks.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health
load ../../lib/bats/proxy
load ../../lib/bats/schedule

setup_file() { clock_setup_file; }
setup() { schedule_setup; }
teardown() {
	proxy_end
	common_teardown
}

@test "each due time starts once, however late or early a host calls" {
	for row in '03-02 03:15=0' '03-02 03:22=75' '03-03 03:14:20=75' '03-03 03:15:40=0' '03-03 23:59=75'; do
		at "2026-${row%=*}"
		fire "$NIGHTLY"
		assert_status "${row#*=}"
		assert_silent
	done
	assert_starts '2026-03-02 03:15' '2026-03-03 03:15'
	assert_job 'success 0 2 0 3'
	assert_free
}

@test "a call up to two seconds early has the coming due time" {
	host_at '2026-03-02 03:14:58'
	fire "$NIGHTLY"
	assert_starts '2026-03-02 03:15'
}

@test "the clock is read before the jitter and the wait" {
	hold "$lock"
	background "$NETFLOCK" -v --schedule '* * * * *' --jitter 1s -w 1m "$lock" -c 'echo $NETFLOCK_DUE'
	wait_for_line "$ERR" sleeping
	host_at '2026-03-02 03:19'
	wait_for_waiters 1
	release_holder
	finish
	assert_equal "$(cat "$OUT")" "$(epoch '2026-03-02 03:15')"
}

@test "of twenty simultaneous callers one starts, whether they wait, share or skip" {
	local pids options
	for options in -x '-w 1m' '--slots 3 --attempts 5'; do
		pids=()
		for _ in {1..20}; do
			# shellcheck disable=SC2086
			background "$NETFLOCK" --schedule "$NIGHTLY" $options "$lock$options" -c 'echo "$NETFLOCK_NAME" >>"$STARTS"'
			pids+=("$PID")
		done
		assert_statuses_of "0$(printf ' 75%.0s' {1..19})" "${pids[@]}"
	done
	assert_starts "$lock"{-x,'-w 1m','--slots 3 --attempts 5'}
}

@test "-E changes the status of a skip, and -v explains it" {
	fire "$NIGHTLY"
	fire "$NIGHTLY" -E 9 --report "$BATS_TEST_TMPDIR/report"
	assert_status 9
	assert_silent
	assert_equal "$(jq -r '"\(.outcome) \(.exit_status) \(.due)"' "$BATS_TEST_TMPDIR/report")" 'skipped 9 2026-03-02T03:15:00.000Z'
	fire "$NIGHTLY" -v
	assert_status 75
	assert_said_only due-claimed 'due=2026-03-02 03:15 UTC' result=succeeded
}

@test "a busy lock is a skip that claims nothing, and the next call catches up once" {
	fire "$NIGHTLY"
	at '2026-03-05 09:00'
	hold "$lock"
	fire "$NIGHTLY" -n
	assert_skipped busy
	fire "$NIGHTLY" --grace 100ms --if-unreachable wait
	assert_skipped busy
	assert_equal "$(job .skips)" 2
	fire "$NIGHTLY" -w 100ms
	assert_status 75
	assert_said_only gave-up
	release_holder
	fire "$NIGHTLY"
	fire "$NIGHTLY"
	assert_starts '2026-03-02 03:15' '2026-03-05 03:15'
}

@test "calls wait for a lock that is not held by their own job, and one of them runs" {
	local row rival options pids
	# The name and options of the holder, and the options of the calls
	for row in "$lock|" "$lock -s|--slots 1" "$lock|--connect-timeout 5s" "$lock --min-hold 1ms|" "db|--with db" \
		"other --schedule @daily --with db|--with db" "other --schedule @daily --with $lock|"; do
		read -ra rival <<<"${row%|*}"
		read -ra options <<<"${row#*|}"
		$R FLUSHALL
		: >"$STARTS"
		hold "${rival[@]}"
		pids=()
		for _ in 1 2; do
			background "$NETFLOCK" --schedule "$NIGHTLY" "${options[@]}" "$lock" -c 'echo ran >>"$STARTS"'
			pids+=("$PID")
		done
		wait_for_waiters 2
		assert_starts
		release_holder
		assert_statuses_of '0 75' "${pids[@]}"
		assert_starts ran
		assert_equal "$(job '.skips, .last_skip.reason')$(cat "$BATS_TEST_TMPDIR"/*.err)" '1 claimed' "$row"
	done
}

@test "a call does not wait for its own job, as a rerun, or beyond the next due time" {
	hold "$lock" --ttl 2d --schedule "$NIGHTLY" --with db
	at '2026-03-03 03:15'
	fire "$NIGHTLY" --with db
	assert_skipped busy
	release_holder
	fire "$NIGHTLY" --min-hold 2d
	at '2026-03-04 03:15'
	fire "$NIGHTLY"
	assert_skipped min-hold
	assert_equal "$(job .skips)" 2

	# A host whose line has no --schedule yet has just run the job.
	netflock --min-hold 1h moving true
	lock=moving fire "$NIGHTLY" --min-hold 1h
	lock=moving assert_skipped min-hold

	lock=other
	hold "$lock"
	fire '* * * * *' --rerun
	assert_status 75
	host_at '2026-03-04 03:15:57'
	fire '* * * * *'
	assert_skipped busy
	release_holder
}

@test "a busy first call does not shut out an earlier due time" {
	hold "$lock"
	host_at '2026-03-02 03:17'
	fire '* * * * *' -n
	release_holder
	host_at '2026-03-02 03:15:10'
	fire '* * * * *'
	assert_starts '2026-03-02 03:15'
}

@test "a command that cannot be started claims nothing, and the earlier claim stays" {
	looping_script "$BATS_TEST_TMPDIR/bad"
	fire "$NIGHTLY"
	at '2026-03-03 03:15'
	for command in /no/such/command "$BATS_TEST_TMPDIR/bad"; do
		run netflock --schedule "$NIGHTLY" --min-hold 1h "$lock" -- "$command"
		assert_between "$status" 126 127
	done
	host_at '2026-03-02 03:15'
	fire "$NIGHTLY"
	assert_skipped claimed
	host_at '2026-03-03 03:15'
	fire "$NIGHTLY"
	assert_starts '2026-03-02 03:15' '2026-03-03 03:15'
}

@test "a command that ran keeps its claim, even if it exits with 127" {
	run -127 netflock --schedule "$NIGHTLY" "$lock" -c 'true; exit 127'
	fire "$NIGHTLY" -v
	assert_said_only due-failed attempt=1 attempts=1 status=127
	assert_starts
}

@test "--replace stops the run of an earlier due time, and not that of its own" {
	hold "$lock" --schedule '* * * * *' --replace --ttl 1h
	fire '* * * * *' --replace
	assert_skipped claimed
	at '2026-03-02 03:16'
	fire '* * * * *' --replace
	finish "$HOLDER"
	assert_status 76
	assert_starts '2026-03-02 03:16'
}

@test "a job that calls itself fails, instead of skipping its work" {
	try --schedule "$NIGHTLY" "$lock" -- "$NETFLOCK" --schedule "$NIGHTLY" "$lock" -- echo inner
	assert_status 64
	assert_stderr_matches 'would wait for itself'
}

@test "a run without --schedule claims nothing, changes nothing, and has no due time" {
	fire "$NIGHTLY"
	at '2026-03-03 03:15'
	stored=$($R GET "$(claim_key)")
	NETFLOCK_DUE=1 try "$lock" -c 'echo "${NETFLOCK_DUE-unset}"'
	assert_output unset
	assert_equal "$($R GET "$(claim_key)")" "$stored"
	fire "$NIGHTLY"
	assert_starts '2026-03-02 03:15' '2026-03-03 03:15'
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.due)')" '["2026-03-03T03:15:00.000Z",null,"2026-03-02T03:15:00.000Z"]'
	try history "$lock"
	assert_output_line 'BEGAN \(UTC\) +DUE \(UTC\) +WHO .*'
	assert_output_line '2026-03-02 03:1.:.. +2026-03-02 03:15:00 .*'
}

@test "a broken connection neither loses the due time nor uses up an attempt" {
	proxy 'acquire#1 => forward; close'
	EXIT=1 fire "$NIGHTLY" -u "$PROXY" --attempts 2
	assert_equal "$status $(asked acquire)" '1 2'
	fire "$NIGHTLY" --attempts 2
	assert_starts '2026-03-02 03:15'{,}
}

@test "a claim whose connection goes silent is made again on a new one, and runs once" {
	proxy 'acquire#1 => forward; mute' 'release#1 => close'
	try -u "$PROXY" --connect-timeout "$(stretch 1200)ms" --schedule @daily -w 1m "$lock" -- echo ran
	assert_equal "$status $output $(asked acquire)" '0 ran 2'
	assert_job 'success 0 1 0 0'
}

@test "a caller that never gets its reply leaves the due time to another host" {
	proxy 'acquire#1+ => forward; mute'
	fire "$NIGHTLY" -u "$PROXY" --connect-timeout 1s
	assert_status 69
	wait_until assert_free
	fire "$NIGHTLY"
	assert_starts '2026-03-02 03:15'
}

@test "a success is not repeated if its release is refused for a while" {
	proxy 'release#1-8 => reply -LOADING'
	fire "$NIGHTLY" -u "$PROXY" --attempts 2 --io-timeout 200ms --if-unreachable fail
	assert_status 0
	assert_silent
	at '2026-03-02 04:00'
	fire "$NIGHTLY" --attempts 2
	assert_starts '2026-03-02 03:15'
}

@test "a changed schedule takes effect at once, and hosts that disagree are warned" {
	fire "$NIGHTLY"
	at '2026-03-02 05:00'
	fire '0 5 * * *' -q
	assert_status 0
	assert_said_only schedule-differs 'new=0 5 * * *' "old=$NIGHTLY" "host=$(hostname)"
	assert_starts '2026-03-02 03:15' '2026-03-02 05:00'
	TZ=Asia/Tokyo fire '0 6 * * *'
	assert_said_only schedule-differs zone=Asia/Tokyo other=UTC
	assert_equal "$(job '.schedule, .zone')" '0 6 * * * Asia/Tokyo'
}

@test "a second --schedule adds its times, and is the same job as one with a semicolon" {
	for time in '02 03:00' '02 08:30' '03 03:00'; do
		at "2026-03-$time"
		fire 'TZ=Asia/Tokyo 0 12 * * *' --schedule '30 17 * * *'
		assert_status 0
		assert_silent
		assert_equal "$(job '.zone, .schedule')" 'Asia/Tokyo 0 12 * * *; 30 17 * * *'
		fire 'TZ=Asia/Tokyo 0 12 * * *; 30 17 * * *'
		assert_skipped claimed
	done
	assert_starts '2026-03-02 03:00' '2026-03-02 08:30' '2026-03-03 03:00'
}

@test "a second program under the same name is warned, whether the first has ended or still runs" {
	for option in -x -s; do
		$R FLUSHALL
		netflock --schedule "$NIGHTLY" $option "$lock" -c 'cd / && nice uname | cat'
		netflock "$lock" true
		try --schedule "$NIGHTLY" $option -q "$lock" -c 'cd / && nice id | cat'
		assert_status 75
		assert_said_only other-program first=uname second=id
	done
	at '2026-03-03 03:15'
	try --schedule "$NIGHTLY" --attempts 2 "$lock" -- env -u NETFLOCK_CHAIN "$NETFLOCK" --schedule "$NIGHTLY" --attempts 2 "$lock" id
	assert_said_only other-program second=id
	assert_equal "$(job .last_skip.reason)" busy
}

@test "a password that is mistaken for a program is not stored with the claim" {
	run netflock --schedule "$NIGHTLY" "$lock" -c 'id; true || python3 --token SECRET job.py'
	run $R GET "$(claim_key)"
	assert_equal "${lines[-1]}" $'id\t'
}

@test "other arguments, another host, another due time, a retry and a rerun are not warned" {
	quiet() {
		try --schedule "$NIGHTLY" "$@"
		assert_stderr ''
	}
	quiet "$lock" -- touch "$BATS_TEST_TMPDIR/monday"
	quiet "$lock" -c '/usr/bin/touch tuesday && uname'
	run --separate-stderr "$WITH_HOSTNAME" other "$NETFLOCK" --schedule "$NIGHTLY" "$lock" id
	assert_skipped claimed
	at '2026-03-03 03:15'
	quiet "$lock" false
	quiet --attempts 2 "$lock" true
	quiet --rerun "$lock" id
	quiet "$lock" true
	assert_job 'success 0 3 1 3'
}
