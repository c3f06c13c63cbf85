#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# --crontab: which jobs are watched while files change.  Each path counts as a host.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# passes FIRST LAST FILE...: each of the hosts makes a pass in each of these minutes after 03:00, without an alarm.
passes() {
	local minute path
	for minute in $(seq "$1" "$2"); do
		clock "03:$minute:01"
		[ "$minute" = 15 ] || assert_alarms # before the first pass, a check finds no job
		for path in "${@:3}"; do FILE=$path quiet_pass; done
	done
}

@test "a new job starts nothing old, and is watched before its first run" {
	clock 20 03:15
	crontab "$(entry monthly @monthly '--grace 30d')" "$(entry recent '14 3 * * *')" "$(entry now '15 3 * * *')"
	quiet_pass
	clock 20 09:00
	assert_alarms
	assert_noted 'now 20 03:15'
	at '2026-05-02 00:00'
	assert_alarms monthly now recent
}

@test "a server that has lost its data repeats nothing, and watches the jobs again" {
	crontab "$(entry job '15 3 * * *')" "$(entry rare @yearly)"
	quiet_pass
	clock 03:16
	$R FLUSHALL
	quiet_pass
	assert_equal "$(watched)" 'job rare'
	$R DEL "$(claim_key shop/job)"
	quiet_pass
	assert_equal "$(watched)" 'job rare'
	assert_noted 'job 02 03:15'
}

@test "a changed schedule counts at once, but not for the past, and hides no failure" {
	crontab "$(entry job '15 3 * * *')" "$(entry failing '15 3 * * *' '' false)"
	pass
	clock 09:02
	sed -i 's/^15 3/0 */' "$FILE"
	quiet_pass
	assert_equal "$(job .health shop/job) $(job .health shop/failing)" 'ok failed'
	clock 10:06
	assert_equal "$(job .health shop/job)" overdue
	assert_noted {job,failing}' 02 03:15'
}

@test "an edit of another job neither hides nor loses a missed run" {
	crontab "$(entry missed '20 3 * * *')" "$(entry late '28 3 * * *')"
	quiet_pass
	clock 03:30
	entry other @daily >>"$FILE"
	quiet_pass
	assert_noted 'late 02 03:28'
	assert_alarms missed
}

@test "a removed job raises no alarm, and its history expires unless it comes back" {
	crontab "$(entry gone '* * * * *' '--keep-output 1k' 'echo text; false')" "$(entry back '15 3 2 * *')"
	pass
	clock 03:16
	pass
	crontab "$(entry other @yearly)"
	quiet_pass
	assert_alarms
	assert_equal "$(netflock history --json shop/gone | jq length)" 2
	try status --prometheus
	assert_output_line 'netflock_failed\{lock="shop/gone"\} 0'
	crontab "$(entry back '15 3 2 * *')"
	quiet_pass
	clock 10 03:00
	assert_equal "$($R KEYS '*gone*')" "$(claim_key shop/gone)"
	assert_equal "$(job '.name, .successes' '*') $($R EXISTS "$(summary_key shop/back)")" 'shop/back 1 1'
}

@test "a removed job that goes on without a schedule can fail like any other" {
	crontab "$(entry job '* * * * *')"
	quiet_pass
	crontab
	quiet_pass
	run -1 netflock shop/job false
	assert_equal "$(netflock status --prometheus | grep -c '^netflock_failed')" 0
}

@test "hosts with old and new files start each due time once, and raise no alarm" {
	FILE=a crontab "$(entry same '*/10 * * * *')" "$(entry old '*/4 * * * *')" "$(entry moved '17,23 * * * *')"
	FILE=b crontab "$(entry same '*/10 * * * *')" "$(entry new '18 * * * *')" "$(entry moved '19 * * * *')"
	passes 15 20 a b
	FILE=a quiet_pass
	assert_equal "$(watched), $(job .schedule shop/moved)" 'moved new old same, 17,23 * * * *'
	passes 21 24 b
	assert_equal "$(watched), $(job .schedule shop/moved)" 'moved new same, 19 * * * *'
	passes 30 30 b
	assert_noted 'same 02 03:'{20,30} 'old 02 03:'{16,20} 'new 02 03:18' 'moved 02 03:17'
}

@test "a rollback restores the old schedule and drops the new job" {
	FILE=a crontab "$(entry job @daily)"
	FILE=b crontab "$(entry job @hourly)" "$(entry new @hourly)"
	passes 15 15 a b
	cp a b
	passes 16 16 b
	assert_equal "$(watched), $(job .schedule shop/job)" 'job, @daily'
}

@test "the alarm comes for a line that has become invalid" {
	local line
	for line in '61 3 * * * true' '20 3 * * true x' '0 20 3 * * * true' '@reboot true' '20 3 * * * nobody true' garbage \
		$'# netflock: --frob\n20 3 * * * true' $'CRON_TZ=Nowhere\n20 3 * * * true'; do
		$R FLUSHALL
		clock 03:15
		crontab '20 3 * * * true'
		quiet_pass
		crontab "$line"
		pass
		clock 03:26
		pass
		assert_equal "$(job .health '*')" overdue "$line"
	done
}

@test "the alarm comes if one of a job's two lines has become invalid" {
	local line
	for line in '20 33 * * * true x' '20 3 * * true x'; do
		$R FLUSHALL
		clock 03:15
		crontab '@yearly true x' '20 3 * * * true x'
		quiet_pass
		crontab '@yearly true x' "$line"
		clock 03:26
		pass
		assert_equal "$(job .health '*')" overdue "$line"
	done
}

@test "a change of times counts in spite of bad lines" {
	for hour in 4 5; do
		crontab garbage '@reboot true' "0 $hour * * * true"
		pass
	done
	assert_equal "$(job .schedule '*')" '0 5 * * *'
}

@test "a server whose clock is a moment behind repeats nothing after it has lost its data" {
	crontab "$(entry old '15 3 * * *')" "$(entry new '16 3 * * *')"
	quiet_pass
	$R FLUSHALL
	host_at '2026-03-02 03:16'
	quiet_pass
	quiet_pass
	assert_noted 'old 02 03:15' 'new 02 03:16'
}

@test "more attempts retry a failure only within its grace" {
	crontab "$(entry old '15 3 * * *' '' false)" "$(entry recent '15 3 * * *' '--grace 2h' false)"
	pass
	clock 04:00
	run -1 on_host other --attempts 2
	assert_noted {old,recent,recent}' 02 03:15'
	assert_alarms old recent
}

@test "a line with @reboot does not keep a removed job watched" {
	crontab '@reboot true' "$(entry job @daily)"
	pass
	crontab '@reboot true'
	pass
	assert_equal "$(watched)" ''
}

@test "a job moves from a line with --schedule to a crontab without a second run" {
	netflock --schedule "$NIGHTLY" shop/job ./note job
	crontab "$(entry job "$NIGHTLY")"
	quiet_pass
	clock 03 03:15
	quiet_pass
	try --schedule "$NIGHTLY" shop/job ./note job
	assert_silent
	assert_noted 'job 0'{2,3}' 03:15'
}

@test "hosts in different zones get a warning, unless the file names its zone" {
	entry job "$NIGHTLY" | tee a >b
	TZ=Asia/Tokyo FILE=a quiet_pass
	FILE=b pass
	assert_said_only other-zone zone=UTC
	sed -i 1iCRON_TZ=UTC a b
	clock 03 03:14
	FILE=b quiet_pass
	clock 03 03:15
	TZ=Asia/Tokyo FILE=a quiet_pass
}

@test "a server clock that was far ahead blocks no job" {
	crontab "$(entry job '20 3 * * *')"
	clock 25 12:00
	quiet_pass
	clock 03:20
	quiet_pass
	assert_noted 'job 02 03:20'
}
