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
