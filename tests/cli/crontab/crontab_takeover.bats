#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# --crontab: a takeover repeats no due time of another zone, and no run that flock guards.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/process

BERLIN=Europe/Berlin
# Spare the next host the head start of the active one, whose loop has left.
vacate() {
	local roster='netflock:{shop/}:freed:#roster'
	$R HGET "$roster" state | sed '2,3s/.*//' | head -c -1 | $R -x HSET "$roster" state
}
# quiet_on HOST ZONE 'DAY TIME'
quiet_on() {
	clock "${3% *}" "${3#* }"
	TZ=$2 run on_host "$1" --as-cron
	assert_equal "$status:$output" 0: "the pass of $1 at $3"
}

@test "zones count only if they give a job of the file different due times" {
	local row zone times agree
	for row in "GMT0|$NIGHTLY|true" "$BERLIN|*/5 * * * *|true" "$BERLIN|$NIGHTLY|false" "$BERLIN|*/5 * * * 1-5|false"; do
		IFS='|' read -r zone times agree <<<"$row"
		$R FLUSHALL
		crontab "$(entry hourly @hourly)" "$(entry job "$times")"
		TZ=$zone on_host a
		run on_host b
		assert_equal "$(fleet .zones_agree)" "$agree" "$row"
		if $agree; then assert_output ''; else assert_output_matches "$(sentence other-zone host=a)"; fi
		try status -q --check shop
		assert_equal "$status" "$($agree && echo 0 || echo 1)"
	done
}

@test "zones with one name are told apart by their rules" {
	mkdir zoneinfo
	cp "/usr/share/zoneinfo/$BERLIN" zoneinfo/UTC
	crontab "$(entry job @monthly)"
	TZDIR=$PWD/zoneinfo on_host a
	on_host b
	assert_equal "$(fleet .problem)" 'the time zones of a (UTC = CET-1CEST,M3.5.0,M10.5.0/3) and b (UTC = UTC0) differ'
}

@test "a host in another zone runs a job once a day, whenever it takes over" {
	local time
	crontab "$(entry job "$NIGHTLY")"
	for time in 02:30 03:15 12:00; do
		$R FLUSHALL
		: >"$STARTS"
		quiet_on a $BERLIN '03 02:15'
		vacate
		clock 03 $time
		background "$WITH_HOSTNAME" b "$NETFLOCK" --crontab "$FILE" --as-cron shop
		finish
		[ $time != 02:30 ] || quiet_on b UTC '03 03:15'
		clock 04 03:00
		assert_alarms
		quiet_on b UTC '04 03:15'
		assert_noted 'job 03 02:15' 'job 04 03:15'
	done
}

@test "a standby retries a failed job only if its zone gives the same due times" {
	local row
	crontab "$(entry job '15 3,4 * * *' '--attempts 2' 'uname -n >>hosts; false')"
	for row in 'GMT0|a b' "$BERLIN|a"; do
		$R FLUSHALL
		: >hosts
		clock 03:15
		run on_host a
		clock 03:15:30
		TZ=${row%|*} run on_host b
		assert_equal "$(xargs <hosts)" "${row#*|}"
	done
}

# Start the file's job on host a, where it goes on.  Its lease outlasts the jumps of the clock.
start_on_a() {
	background "$WITH_HOSTNAME" a "$NETFLOCK" --crontab "$FILE" --as-cron "${@:--t1d}" shop
	wait_until test -d first
}
FIRST_BLOCKS="./note \$(uname -n); mkdir first 2>/dev/null || exit 0; $BLOCK"

@test "a line with flock starts on no other host while it runs, and that is no alarm" {
	crontab "15 * * * * flock -n \$(uname -n).lock true; $FIRST_BLOCKS"
	pass --as-cron --dry-run
	assert_output_line ' +mode: +plain with flock .* on one host only.'
	start_on_a
	quiet_on a UTC '02 04:15'
	vacate
	quiet_on b UTC '02 05:15'
	assert_equal "$(job .last_skip.reason '*')" busy
	try --crontab "$FILE" --as-cron --rerun "$(names)"
	assert_status 75
	assert_said_only runs-elsewhere host=a
	clock 05:30
	assert_alarms
	open_gate
	finish
	quiet_on b UTC '02 05:31'
	assert_alarms
	quiet_on b UTC '02 06:15'
	assert_noted 'a 02 03:15' 'a 02 04:15' 'b 02 06:15'
}

@test "a run whose lease has expired by a step of the clock counts, and that of a dead host does not" {
	crontab "* * * * * flock -n \$(uname -n).lock true; $FIRST_BLOCKS"
	start_on_a -t 30s
	wait_until subscriptions_are 1
	vacate
	quiet_on b UTC '02 03:16'
	# shellcheck disable=SC2046
	kill -STOP $(process_tree "$PID")
	# shellcheck disable=SC2046
	kill -KILL $(process_tree "$PID")
	finish
	quiet_on b UTC '02 03:17'
	assert_noted 'a 02 03:15' 'b 02 03:17'
}
