#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,operator
# status of a crontab as a whole.  No job is due while two hosts take part, so no standby waits.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/rights

metric() { netflock status --prometheus "${@:2}" | sed -n "s/^netflock_crontab_$1{.*} //p" | xargs; }

# assert_check [LINE]: what each way to check the crontab prints.
assert_check() {
	local name
	for name in shop {,--match=}'shop/'{'*','?*'} ''; do
		try status --check ${name:+"$name"}
		assert_equal "$status:$(timeless):$stderr" "$#:${1:-}:" "--check $name" || return
	done
	assert_equal "$(metric broken)" $#
}

@test "the name of a crontab shows its hosts and jobs, also as JSON and metrics" {
	clock 03:15
	crontab "$(entry b @monthly)" "$(entry a @monthly)"
	TZ=UTC0 on_host web2
	TZ=UTC0 on_host web1
	local rest
	rest="AGE ago $(id -un) $(fleet '.hosts[0] | .zone, .file_hash')"
	try status shop
	assert_equal "$(timeless | head -n 6)" "$(printf '%s\n' 'shop: crontab on 2 hosts' ' files agree' '' \
		'HOST ROLE LAST PASS USER ZONE FILE HASH' "web1 standby $rest" "web2 active $rest")"
	assert_equal "$(tail -n +8 <<<"$output")" "$(netflock status --all 'shop/*')"
	assert_equal "$(fleet '.problem, .files_agree, (.hosts[] | .host, .role), (.jobs | map(.name) | sort[])')" \
		'null true web1 standby web2 active shop/a shop/b'
	assert_equal "$(metric host_active shop 'shop/*')" '0 1'
	assert_equal "$(netflock status --prometheus shop shop/a)" "$(netflock status --prometheus)"
	assert_equal "$(netflock status --all --names 'shop/*' | sort | xargs)" 'shop/a shop/b'
	assert_equal "$(netflock status --all --json | jq length)" 2
	assert_check
}

@test "a check of the name covers the jobs, unless a job has that name" {
	clock 03:15
	crontab "$(entry a '15 3 * * *' '' false)" "$(entry b '15 3 * * *')"
	pass
	try status --check --names shop shop/a
	assert_equal "$status:$output" 1:shop/a
	netflock --schedule '15 3 * * *' shop true
	netflock status --check shop
	assert_equal "$(fleet .)" null
}

@test "an invalid line fails the check until it is corrected, even if no job is valid" {
	clock 03:15
	netflock --schedule '15 3 * * *' other true
	crontab '61 * * * * true'
	pass
	assert_alarms shop
	crontab '61 * * * * true' "$(entry a @monthly)"
	pass
	assert_check "shop: broken: line 1 of the file on $(fleet '.hosts[0].host') is invalid"
	try status shop
	assert_output_line '  health   broken: line 1 of the file on .* is invalid'
	assert_output_line '.* ago .* [0-9a-f]{8} +1'
	try status --check --json
	assert_equal "$(jq -c 'map([.name, .health, .crontab.hosts[0].invalid_line])' <<<"$output")" '[["shop","broken",1]]'
	netflock status --check 'oth*' shop/a
	crontab "$(entry a @monthly)"
	quiet_pass
	assert_check
}

@test "another zone fails the check until its host is gone" {
	clock 03:15
	crontab "$(entry a @monthly)"
	TZ=EST5 on_host web1
	TZ=CET-1 on_host web2
	assert_check 'shop: broken: the time zones of web1 (EST5) and web2 (CET-1) differ'
	clock 03:30
	TZ=EST5 on_host web1
	assert_check
	assert_equal "$(fleet '.hosts[].role')" 'active gone'
}

@test "different commands fail the check after an hour, and different variables do not" {
	local time
	crontab A=1 "$(entry a @monthly)"
	FILE=other.cron crontab A=2 "$(entry a @monthly '' true)"
	for time in 03:{00..57..3} 03:59; do
		clock "$time"
		on_host web1
		FILE=other.cron on_host web2
	done
	assert_check
	assert_equal "$(fleet .files_agree) $(metric files_agree)" 'false 0'
	try status shop
	assert_output_line '  files    differ since 2026-03-02 03:00:[0-9]{2} UTC'
	clock 04:01
	assert_check 'shop: broken: the files on web1 and web2 have differed for AGE'
	FILE=other.cron crontab A=2 "$(entry a @monthly)"
	FILE=other.cron on_host web2
	assert_check
}

@test "status shows the pause of a crontab while it lasts" {
	clock 03:15
	crontab "$(entry a @monthly)"
	quiet_pass
	netflock --pause 2h --reason move shop
	try status shop
	[[ ${lines[1]} == '  paused   until 2026-03-02 05:15:'*' (move)' ]] || fail "$output"
	assert_equal "$(fleet .pause.reason) $(metric paused)" 'move 1'
	clock 05:16
	assert_equal "$(fleet .pause) $(metric paused)" 'null 0'
}

@test "an unreadable roster leaves the name unknown, and hides no job" {
	clock 03:15
	netflock --schedule '15 3 * * *' other true
	local before
	before=$(netflock status shop)
	$R set 'netflock:{shop/}:freed:#roster' data
	try status shop
	assert_equal "$status:$output:$stderr" "0:$before:"
	try status --prometheus
	assert_status 0
	[[ $output == *'netflock_failed{lock="other"} 0'* ]] || fail "$output"
}

@test "plain status points to idle jobs, but only on a terminal" {
	clock 03:15
	crontab "$(entry a @monthly)"
	quiet_pass
	run env TERM=xterm python3 "$TESTS/lib/tools/pty.py" -- "$NETFLOCK" status
	assert_equal "${output//$'\r'/}" "no locks in use; 'netflock status --all' lists the idle jobs"
	try status
	assert_silent
}

@test "a user with only the keys of the crontab can use its name, but no other" {
	local words command
	crontab "$(entry job "$NIGHTLY")"
	quiet_pass
	for command in status history; do
		mapfile -t words < <(rule "nf-$command")
		$R "${words[@]}" resetkeys '~netflock:{shop/*'
		REDISCLI_AUTH=PASSWORD try $command --user "nf-$command" shop
		assert_output_line '.*shop/job.*'
		REDISCLI_AUTH=PASSWORD try $command --user "nf-$command" wiki
		assert_status 77
	done
}

@test "no stored hash depends on a password in the command of a named job" {
	local password
	for password in one two; do
		$R FLUSHALL
		crontab '# netflock: job' "@daily dump --password=$password %$password"
		quiet_pass
		echo "$(fleet '.hosts[].file_hash') $($R HGET 'netflock:{shop/}:freed:#roster' catalog)" >>hashes
	done
	assert_equal "$(sort -u hashes | grep -c ' job$')" 1
}
