#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=schedule,operator
# Which run decides the health of a scheduled job, and that every output of status has the same verdict.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086  # lists of options
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health
load ../../lib/bats/schedule

setup_file() { clock_setup_file; }
setup() { schedule_setup; }

# By name and in a walk, which read the server in different ways.
assert_verdict() {
	local operand alarms
	case $1 in
	ok) alarms='0 0' ;;
	overdue) alarms='1 0' ;;
	*) alarms='0 1' ;;
	esac
	try status "$lock"
	assert_output_line "(  health   |$lock: )$1([ :].*)?"
	assert_equal "$(netflock status --json "$lock" | jq -r '.[0].health')" "$1" "the lock's JSON"
	for operand in "$lock" --match="$lock"; do
		assert_equal "$(job .health "$operand")" "$1" "JSON of $operand"
		try status --all "$operand"
		assert_output_line "$lock .* $1( .*)?"
		assert_equal "$(netflock status --prometheus "$operand" | sed -nE 's/^netflock_(overdue|failed)\{.* //p' | xargs)" "$alarms"
		try status --check "$operand"
		if [ "$1" = ok ]; then
			assert_status 0
			assert_silent
		else
			assert_status 1
			assert_output_matches "^$lock: $1"
		fi
	done
}
assert_health() { assert_equal "$(job .health) $(job .health '*')" "$1 $1" "${2:-health}"; }
# attempt MINUTE OPTION...: start a minutely job at that minute, as $HOLDER.
attempt() {
	at "2026-03-02 03:$1"
	hold "$lock" --schedule '* * * * *' --grace 1d --ttl 1h "${@:2}"
}
missing() { try --schedule "$@" "$lock" -- "$BATS_TEST_TMPDIR/missing"; }

@test "a damaged key is broken in every output, among many other keys" {
	local damage
	for damage in 'SET ' 'SADD ' SADD\ :{queue,waiters,leases,holders,history} 'SADD :freed:#failures' \
		{SET,SADD}\ :freed:#{summary,schedule}; do
		echo "$damage"
		$R FLUSHALL
		$R EVAL 'for i = 1, 5000 do redis.call("SET", i, "") end' 0
		fire "$NIGHTLY"
		$R DEL "netflock:{$lock}${damage#* }"
		$R "${damage% *}" "netflock:{$lock}${damage#* }" junk
		assert_verdict broken
		try status --max-age 1h
		assert_status 1
		assert_output_matches "^$lock: broken: "
	done
}

@test "the list of locks has one with a damaged part, but not one whose job's data is damaged" {
	$R SET 'netflock:{a}:leases' junk
	$R SET 'netflock:{b}:history' junk
	try status --names
	assert_output a
}

@test "a damaged history does not hide the holder, and --retire removes it" {
	hold "$lock" --schedule "$NIGHTLY"
	$R SET "netflock:{$lock}:history" junk
	try status "$lock"
	assert_output_line '  health   broken: its stored history cannot be read'
	assert_output_line '  holder .*'
	release_holder
	netflock reset --retire "$lock"
	fire "$NIGHTLY"
	assert_health ok
}

@test "of overlapping attempts, the last to finish decides" {
	local options first second
	for options in '--slots 3' '-s --keep-history 0 --keep-summary 0' '--slots 3 --min-hold 1h'; do
		$R FLUSHALL
		attempt 15 $options
		first=$HOLDER
		attempt 16 $options
		second=$HOLDER
		attempt 17 $options
		release_holder "$HOLDER" 3
		assert_health failed "$options"
		release_holder "$second"
		assert_health ok "$options"
		release_holder "$first" 4
		assert_verdict failed
		assert_output_matches ': failed with status 4'
		fire '* * * * *' --grace 2d $options
		assert_health failed "after a change of the grace, with $options"
	done
}

@test "a waiter whose command stays missing fails the job, and never claims the due time" {
	local mode waiter
	for mode in -x -s; do
		$R FLUSHALL
		hold "$lock"
		background "$NETFLOCK" --schedule "$NIGHTLY" $mode -w 1m "$lock" ./missing
		waiter=$PID
		wait_for_waiters 1
		background $R MONITOR
		wait_for_line "$OUT" OK
		release_holder
		finish "$waiter"
		assert_status 127
		assert_health failed
		$R ECHO end-of-test
		wait_for_line "$OUT" end-of-test
		kill "$PID"
		# Even a claim that is withdrawn makes a sharer on another host skip the job.
		run -1 grep -E "\"SET\" \"[^\"]*#schedule\" .*$(epoch '2026-03-02 03:15')000 1 " "$OUT"
		fire "$NIGHTLY" $mode
		assert_status 0
		assert_health ok
	done
}

@test "a scheduled call without its command skips only for a holder that keeps it out, and is not its own job" {
	local held options expected name=$lock count=0
	while IFS='|' read -r held options expected; do
		lock=$name.$((count += 1))
		hold ${held//NAME/$lock}
		missing @daily --grace 10ms $options
		assert_equal "$status" "$expected" "'$options' behind '$held'"
		release_holder
	done <<-ROWS
		NAME||75
		NAME|-s|75
		NAME|--rerun|75
		NAME -s||75
		NAME -s|-s|127
		NAME -s|--slots 2|127
		NAME --slots 2|--slots 2|127
		NAME --schedule @daily||127
		deploy --schedule @daily --with NAME||75
	ROWS
}
