#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,releases
# The last release and this version read each other's rosters, and their hosts share a crontab.
# The tests use only what the programs do and print, so they do not depend on how a roster is stored.
# Each check_* function gets "old" and "new" in either order: the first writes the roster, and is active on host a.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016
load ../../lib/bats/common
load ../../lib/bats/crontab
load released

setup() {
	crontab_setup
	use_release_with_clock
}

# edition NUMBER: a file whose unnamed job has another name in each edition.
edition() { crontab "EDITION=$1" '* * * * * ./note $EDITION'; }
# pass_on HOST [OPTION]...: a pass whose jobs find HOST in $WHERE.
pass_on() { WHERE=$1 on_host "$@"; }

assert_fleet() { # FILTER VALUES
	assert_equal "$(old fleet "$1")" "$2" "$1 in the release"
	assert_equal "$(new fleet "$1")" "$2" "$1 in this version"
}
assert_roles() { assert_fleet '.hosts[] | .host, .role' "$*"; }
assert_same_crontab() {
	assert_json_kept "$(old netflock status --json shop)" "$(netflock status --json shop)" ago_ms age_ms
}

check_whole_roster() {
	local written
	crontab "$(entry good "$NIGHTLY")" "$(entry bad "$NIGHTLY" '' false)" '@monthly ./note unnamed'
	run -1 "$1" on_host a
	{ cat "$FILE"; entry extra @monthly; echo '61 * * * * true'; } >own
	FILE=own run -78 "$1" on_host b
	TZ=EST5 $1 on_host c
	$1 netflock --pause 1h --reason why shop
	written=$($1 netflock status --json shop)
	assert_same_crontab
	assert_roles a active b standby c standby
	assert_fleet '.files_agree, .hosts[1].invalid_line, .hosts[2].zone, .pause.reason' 'false 8 EST5 why'
	assert_fleet '.jobs | map(.name) | sort[]' "$({ $1 names && echo shop/extra; } | sort | xargs)"

	# A pass of the other program adds its host, and loses nothing.
	$2 on_host d
	assert_roles a active b standby c standby d standby
	assert_json_kept "$written" "$($1 netflock status --json shop)" ago_ms age_ms
	assert_noted {good,bad}' 02 03:15'
}
@test "this version reads and keeps the hosts, jobs and pause of a released roster" { check_whole_roster old new; }
@test "the release reads and keeps the hosts, jobs and pause of this roster" { check_whole_roster new old; }

check_replaced_program() {
	crontab '* * * * * ./note $WHERE'
	$1 pass_on a
	$1 pass_on b
	$2 pass_on b
	$2 pass_on a
	assert_roles a active b standby
	clock 03:16
	$2 pass_on a
	$2 pass_on b
	assert_fleet '.files_agree, .problem, .jobs[].successes' 'true null 2'
	assert_noted 'a 02 03:'{15,16}
}
@test "hosts keep their roles and claims at an upgrade" { check_replaced_program old new; }
@test "hosts keep their roles and claims at a downgrade" { check_replaced_program new old; }

# Only the catalog can tell which of two edited jobs continues which.
check_catalog() {
	local jobs
	crontab A=1 "$NIGHTLY ./note bad; false" "$NIGHTLY ./note good"
	run -1 "$1" on_host a
	$1 netflock --pause 1h "$($1 names | tail -n 1)"
	crontab A=2 "$NIGHTLY ./note good" "$NIGHTLY ./note bad; false"
	$2 on_host a
	mapfile -t jobs < <($2 names)
	assert_fleet ".jobs | INDEX(.name) | length, (.[\"${jobs[0]}\", \"${jobs[1]}\"] | .health, .successes, .failures)" \
		'2 paused 1 0 failed 0 1'
	assert_noted {good,bad}' 02 03:15'
}
@test "this version finds the counterparts of edited jobs in a released catalog" { check_catalog old new; }
@test "the release finds the counterparts of edited jobs in this catalog" { check_catalog new old; }

check_pause() {
	crontab "$(entry first '* * * * *')"
	$1 on_host a
	$1 netflock --pause 1h --reason why shop
	crontab "$(<"$FILE")" "$(entry added '* * * * *')"
	clock 03:16
	$2 on_host a
	assert_fleet '.jobs[] | .health, .pause.reason' 'paused why paused why'
	$2 netflock --resume shop
	assert_fleet .pause null
	clock 03:17
	$1 on_host a
	assert_noted 'first 02 03:'{15,17} 'added 02 03:17'
}
@test "the release's pause of a crontab covers a job that this version adds" { check_pause old new; }
@test "this version's pause of a crontab covers a job that the release adds" { check_pause new old; }

check_simultaneous_passes() {
	local minute
	crontab '* * * * * ./note plain' "$(entry named '* * * * *')"
	$1 on_host a --as-cron
	for minute in 16 17 18; do
		clock "03:$minute"
		background "$2" on_host b --as-cron
		$1 on_host a --as-cron
		assert_exits 0 "$PID"
	done
	assert_noted {plain,named}' 02 03:'{15..18}
	assert_fleet '.files_agree, .problem, .jobs[].successes' 'true null 4 4'
}
@test "each due time starts once beside an active host of the release" { check_simultaneous_passes old new; }
@test "each due time starts once beside a standby of the release" { check_simultaneous_passes new old; }

check_takeover() {
	crontab '* * * * * ./note $WHERE'
	$1 pass_on a
	$2 pass_on b
	assert_roles a active b standby
	clock 03:16:30
	$2 pass_on b
	$1 pass_on a
	assert_roles a standby b active
	assert_noted 'a 02 03:15' 'b 02 03:16'
	assert_same_crontab
}
@test "this version takes over from a late host of the release" { check_takeover old new; }
@test "the release takes over from a late host of this version" { check_takeover new old; }

check_hand_over() {
	local minute
	crontab '* * * * * ./note $WHERE; test $WHERE = b'
	for minute in 15 16 17; do
		clock "03:$minute"
		run -1 "$1" pass_on a
		$2 pass_on b
	done
	assert_roles a standby b active
	clock 03:18
	$2 pass_on b
	$1 pass_on a
	assert_noted 'a 02 03:'{15..17} 'b 02 03:18'
}
@test "a failing host of the release hands over to this version" { check_hand_over old new; }
@test "a failing host of this version hands over to the release" { check_hand_over new old; }

@test "a crontab stays with this version although one job keeps failing, and the release can go on with its roster" {
	local minute program
	crontab '* * * * * true' "$(entry job '* * * * *' '' 'test -e mended')"
	for minute in {15..20}; do
		program=$( ((minute < 17)) && echo old || echo new)
		clock "03:$minute"
		run -1 "$program" on_host a
		old on_host b
	done
	assert_roles a active b standby
	assert_fleet '.jobs[] | select(.name == "shop/job") | .health, .failures' 'failed 6'
	touch mended
	clock 03:21
	old on_host a
	assert_roles a active b standby
	assert_alarms
}

check_rolling_edit() {
	local minute step
	local -A program=([a]=$1 [b]=$2)
	for minute in 15 16; do
		clock "03:$minute"
		for step in a1 b2 a2 b1 a3 b3; do
			edition "${step#?}"
			"${program[${step%?}]}" on_host "${step%?}"
		done
	done
	clock 03:17
	$1 on_host a
	assert_noted '1 02 03:'{15,16} '3 02 03:17'
	assert_fleet '.jobs[] | .name, .health, .successes' "$(names) ok 3"
}
@test "edits and rollbacks repeat no due time beside an active host of the release" { check_rolling_edit old new; }
@test "edits and rollbacks repeat no due time beside a standby of the release" { check_rolling_edit new old; }

check_extra_job() {
	crontab
	$1 on_host a
	edition 1
	$2 on_host b
	edition 2
	$1 on_host c
	$1 on_host a
	assert_noted '1 02 03:15'
}
@test "a job that reaches a standby of this version first starts once" { check_extra_job old new; }
@test "a job that reaches a standby of the release first starts once" { check_extra_job new old; }

# From the ninth host on, standbys are stored in the overflow.
# bats test_tags=long
@test "a large fleet stays whole through an upgrade and a downgrade, and both programs see a host that differs" {
	local minute=15 program host
	crontab '* * * * * ./note $WHERE'
	{ cat "$FILE"; entry extra @monthly; echo '61 * * * * true'; } >own
	for program in old new new old; do
		clock "03:$((minute++))"
		for host in {a..k}; do
			$program pass_on "$host"
			((minute == 16)) || assert_equal "$(new fleet '.hosts[].host')" "$(echo {a..l})" hosts
		done
		FILE=own run -78 "$program" on_host l
		assert_fleet '.files_agree, .hosts[-1].invalid_line, (.jobs | length)' 'false 4 2'
	done
	assert_same_crontab
	assert_noted 'a 02 03:'{15..18}
}

# bats test_tags=long
@test "a job of the last host stays watched when hosts of the release stop listing it" {
	local host
	crontab "$(entry job @monthly)"
	new on_host a
	for host in {b..h}; do old on_host "$host"; done
	new on_host i
	crontab
	new on_host a
	for host in {b..h}; do old on_host "$host"; done
	new on_host a
	assert_equal "$(watched)" job
	new on_host i
	new on_host a
	assert_equal "$(watched)" ''
}

@test "a job's line follows the active host, whichever program that has" {
	crontab "$(entry job @monthly)"
	new on_host a
	clock 03:16
	new on_host a
	old on_host b
	assert_equal "$(new job .source.line shop/job)" 2
	crontab '# a remark' "$(<"$FILE")"
	old on_host a
	assert_equal "$(new job .source.line shop/job)" 3
	crontab '# another' "$(<"$FILE")"
	new on_host a
	assert_equal "$(old job .source.line shop/job)" 4
}
