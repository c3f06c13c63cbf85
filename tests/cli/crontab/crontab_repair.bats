#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,operator
# From the alarm to the repair: the line of a job, the advice on --rerun, and the attempts that are left.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/by_hand
load ../../lib/bats/suggested

source_of() { job '.source | .file, .lines, .host' "$1"; }
attempts_left() { job '.attempts_left // 0' "$1"; }

@test "every report has the file and the lines of a job, and they follow a move that starts nothing" {
	local name call
	crontab "$NIGHTLY ./note first" "$NIGHTLY ./note secret; false" '@monthly ./note secret; false'
	on_host web1 --as-cron
	name=$(netflock status --check --names) || :
	crontab '# a remark' "$(<"$FILE")"
	on_host web1 --as-cron
	assert_noted {first,secret}' 02 03:15'
	for call in 'status --check' 'status --check shop' 'status --max-age 1h' 'status --all' {status,history}\ {shop,"$name"}; do
		# shellcheck disable=SC2086
		try $call
		assert_output_matches " $PWD/shop.cron:3,4( on web1)?($|"$'\n)'
		# shellcheck disable=SC2086
		try $call --json
		assert_output_matches '"source":\{"file":"'"$PWD"'/shop.cron","line":3,"lines":\[3,4\],"host":"web1"\}'
	done
	by_hand history "$name"
	assert_output_line "the job is at $PWD/shop.cron:3,4 on web1"
	by_hand status shop
	assert_output_line "  file     $PWD/shop.cron on web1"
	assert_output_line "$name .* 3,4"
	run -1 grep secret < <($R HGETALL 'netflock:{shop/}:freed:#roster')
}

@test "the line is that of the host that starts the job" {
	crontab "$(entry both @monthly)"
	{ entry extra @monthly && cat "$FILE"; } >other
	on_host web1
	FILE=other on_host web2
	assert_equal "$(source_of shop/both)" "$PWD/shop.cron [2] web1"
	assert_equal "$(source_of shop/extra)" "$PWD/other [2] web2"
	clock 03:16
	FILE=./other on_host web1
	assert_equal "$(source_of shop/both)" "$PWD/other [4] web1"
}

@test "the rerun that status suggests ends the alarm, which a run by hand does not" {
	FILE='my jobs'
	crontab "HOME=$PWD" "$NIGHTLY test -e repaired"
	quiet_pass --as-cron
	touch repaired
	netflock "$(names)" true
	try status --check
	assert_output_matches '; a run by hand ends the alarm only with --rerun; '
	try status "$(names)"
	suggested ' (netflock --crontab .* --as-cron --rerun .*)' "$output"
	cd /
	paste_line "$ADVICE"
	assert_status 0
	assert_alarms
}

@test "a file that no command can name is escaped, and is FILE in the advice" {
	local FILE shown
	for FILE in $'a\n\nb' /dev/stdin; do
		$R FLUSHALL
		entry a/job "$NIGHTLY" '' false | tee $'a\n\nb' | run -1 netflock --crontab "$FILE" team/shop
		try status team/shop/a/job
		shown=${FILE//$'\n'/\\\\x0a}
		assert_output_line "  line     .*$shown:2 on .*"
		assert_output_line ' +netflock --crontab FILE --rerun team/shop/a/job'
	done
}

@test "reset and status announce a retry, and the pause that they suggest delays it" {
	crontab "$(entry job "$NIGHTLY" '--attempts 3' "test -e again || $BLOCK; false")"
	background "$NETFLOCK" --crontab "$FILE" shop
	wait_for_line "$STARTS" job
	assert_equal "$(attempts_left shop/job)" 0
	by_hand reset -w 1m shop/job
	assert_output_line 'shop/job: 2 attempts are left, so a pass will start it again'
	finish
	touch again
	try status shop/job
	assert_output_line '  retry    2 attempts are left, so a pass will start it again'
	stderr=$output follow "use '(netflock --pause [^']*)'"
	clock 03:16
	quiet_pass
	try status shop/job
	assert_output_line '  retry    2 attempts are left for after the pause'
	clock 04:16
	pass
	assert_noted 'job 02 03:15'{,}
	assert_equal "$(attempts_left shop/job)" 1
}

@test "a job with --schedule shows its attempts too, but reset tells only a terminal" {
	hold "$lock" --schedule @yearly --attempts 2
	try reset -w 1m "$lock"
	assert_line_count "$output" 2 stdout
	finish "$HOLDER"
	netflock "$lock" true
	assert_equal "$(attempts_left "$lock")" 1
	EXIT=1 fire @yearly --attempts 2
	assert_equal "$(attempts_left "$lock")" 0
}
