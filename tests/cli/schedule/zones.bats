#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule,operator,releases
# A job runs once although its hosts use different time zones, and is broken while those give it different due times.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../interop/released

BERLIN=Europe/Berlin
SCHEDULE=$NIGHTLY

# call 'DAY TIME' HOST ZONE HEALTH [OPTION]...: at that time in UTC, the host calls the job, which then has HEALTH.
call() {
	clock "${1% *}" "${1#* }"
	TZ=$3 run "$WITH_HOSTNAME" "$2" "$NETFLOCK" -E 0 --schedule "$SCHEDULE" "${@:5}" "$lock" -c \
		"echo '$2' >>\"\$STARTS\"; exit ${EXIT:-0}"
	assert_status "${EXIT:-0}"
	assert_health "$1" "$4"
}
assert_ran_on() { assert_equal "$(xargs <"$STARTS")" "$*" 'the hosts of the runs'; }
assert_health() { # 'DAY TIME' HEALTH
	clock "${1% *}" "${1#* }"
	assert_equal "$(NETFLOCK=$READER job .health) $(NETFLOCK=$READER job .health '*')" "$2 $2" "the health at $1"
}
setup() {
	crontab_setup
	READER=$NETFLOCK
}

@test "the check names two hosts and their zones, and the job has still succeeded" {
	call '03 02:15' a $BERLIN ok
	call '03 03:15' b UTC broken
	assert_output_matches "$(sentence zone-differs zone=UTC host=a other=$BERLIN)"
	try status --check
	assert_status 1
	assert_output_matches "^$lock: broken: the time zones of a \(Europe/Berlin\) and b \(UTC\) differ; last success"
	netflock status --prometheus | grep '^netflock_failed.* 1$'
	netflock status --max-age 1h
	netflock reset --retire "$lock"
	call '03 03:16' b UTC ok
}

@test "the alarm lasts until the last host has changed" {
	call '03 02:15' a $BERLIN ok
	call '03 03:15' b UTC broken
	call '03 03:15' c UTC broken
	call '04 02:15' a $BERLIN broken
	call '04 03:15' b UTC broken
	call '04 03:15' c UTC broken
	call '05 02:15' b $BERLIN broken
	call '05 02:15' a $BERLIN broken
	call '05 03:15' c UTC broken
	call '06 02:15' a $BERLIN broken
	call '06 02:15' c $BERLIN ok
	assert_ran_on a a b a
	assert_equal "$($R KEYS '*#zones')" ''
}

@test "a rerun in the new zone ends the alarm, whichever host has changed" {
	local row
	for row in 'a UTC b' "b $BERLIN a"; do
		read -r changed zone other <<<"$row"
		$R FLUSHALL
		call '03 02:15' a $BERLIN ok
		call '03 03:15' b UTC broken
		call '03 12:00' laptop Asia/Tokyo broken --rerun
		call '03 12:00' "$other" "$zone" broken --rerun
		call '03 12:00' "$changed" "$zone" ok --rerun
		assert_equal "$(job .zone)" "$zone"
	done
}

@test "a host that is gone counts until it has missed a call" {
	call '03 02:15' a $BERLIN ok
	call '03 03:15' b UTC broken
	call '04 02:15' a $BERLIN broken
	call '04 03:15' b UTC broken
	assert_health '05 02:19' broken
	call '05 03:15' b UTC ok
	call '06 03:15' b UTC ok
	call '13 03:15' b UTC ok
	assert_ran_on a a b b b
	assert_equal "$($R KEYS '*#zones')" ''
}

@test "once the hosts are known, the alarm lasts between uneven due times" {
	SCHEDULE='0 9-10 * * *'
	call '03 01:00' a Asia/Tokyo ok
	call '03 09:00' b UTC broken
	call '03 10:00' b UTC broken
	call '04 00:00' a Asia/Tokyo broken
	call '04 01:00' a Asia/Tokyo broken
	call '04 09:00' b UTC broken
	call '04 10:00' b UTC broken
	assert_health '04 23:00' broken
	call '05 00:00' a Asia/Tokyo broken
	call '05 01:00' a Asia/Tokyo broken
	assert_health '05 08:00' broken
}

@test "another name of a zone, a rerun from elsewhere, and a change by the only host raise no alarm" {
	call '03 02:15' retired $BERLIN ok
	call '03 02:15' a Europe/Paris ok
	call '04 02:15' a Europe/Paris ok
	call '04 12:00' laptop America/New_York ok --rerun
	assert_equal "$(job .zone)" Europe/Paris
	call '05 02:15' a Europe/Paris ok
	call '05 03:15' a UTC ok
	call '06 03:15' a Etc/UTC ok
	assert_ran_on retired a laptop a a
}

@test "a claim counts for the nearest due time of another zone, and for no other" {
	local row calls hosts turn time host zone
	# The schedule; the calls, whose hosts are named after their zones; and those that run
	for row in "$NIGHTLY|03-03:15=UTC 04-02:15=Berlin 05-03:15=UTC|UTC Berlin UTC" \
		"$NIGHTLY|03-02:15=Berlin 03-02:30=UTC 03-03:15=UTC|Berlin" \
		"$NIGHTLY|03-03:15=UTC 03-15:15=Auckland 04-03:15=UTC 04-15:15=Auckland|UTC UTC" \
		"0 8,12 * * *|03-07:00=Berlin 03-08:00=UTC 03-12:00=UTC|Berlin UTC" \
		"0 * * * *|03-07:00=Berlin 03-08:00=UTC 03-09:00=Berlin|Berlin UTC Berlin"; do
		IFS='|' read -r SCHEDULE calls hosts <<<"$row"
		$R FLUSHALL
		: >"$STARTS"
		for turn in $calls; do
			IFS='-=' read -r day time host <<<"$turn"
			case $host in Berlin) zone=$BERLIN ;; Auckland) zone=NZST-12 ;; *) zone=UTC ;; esac
			clock "$day" "$time"
			TZ=$zone "$WITH_HOSTNAME" "$host" "$NETFLOCK" -E 0 --schedule "$SCHEDULE" "$lock" -c 'uname -n >>"$STARTS"'
		done
		assert_ran_on "$hosts"
	done
}

@test "the attempts of a due time are shared between the zones" {
	EXIT=1 call '03 02:15' a $BERLIN failed --attempts 2
	EXIT=1 call '03 03:15' b UTC broken --attempts 2
	call '03 03:16' c UTC broken --attempts 2
	assert_ran_on a b
}

@test "zones with one name are told apart by their rules" {
	mkdir -p zoneinfo/Etc
	tee zoneinfo/{,Etc/}UTC <"/usr/share/zoneinfo/$BERLIN" >/dev/null
	TZDIR=$PWD/zoneinfo call '02 02:15' a Etc/UTC ok
	call '02 03:15' b UTC broken
	assert_output_matches 'is UTC here, but host a has used Etc/UTC = CET-1CEST,'
	$R FLUSHALL
	TZDIR=$PWD/zoneinfo call '03 02:15' a UTC ok
	call '03 03:15' b UTC broken
	assert_output_matches 'is UTC = UTC0 here, but host a has used UTC = CET-1CEST,'
	try status --check
	assert_output_matches 'the time zones of a \(UTC = CET-1CEST,[^ ]*\) and b \(UTC = UTC0\) differ'
}

@test "a host with the last release counts too" {
	use_release_with_clock
	old call '03 02:15' a $BERLIN ok
	for day in 03 04 05; do
		call "$day 03:15" b UTC broken
		assert_health "$day 12:00" broken
		old call "0$((day + 1)) 02:15" a $BERLIN broken
	done
	run -1 "$OLD" status --check
	call '06 03:15' b $BERLIN ok
}

@test "a damaged list of zones raises no alarm, and is replaced" {
	$R SADD "netflock:{$lock}:freed:#zones" junk
	call '03 02:15' a $BERLIN ok
	call '03 03:15' b UTC broken
}
