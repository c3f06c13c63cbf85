#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# --crontab: the active host, its standbys, and the counterparts of edited jobs.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

ROSTER='netflock:{shop/}:freed:#roster'
active() { $R HGET "$ROSTER" state | sed -n '2s/.* //p'; }
last_visitor_is() { $R HGET "$ROSTER" members | sed -n 1p | grep " $1\$"; }
# release NUMBER [SCHEDULE [MORE]]: a file whose unnamed job has another name in each release.
release() { crontab "RELEASE=$1" "${2:-* * * * *} ./note \$RELEASE; ${3:-}"; }
# rounds MINUTE...: the active host makes its pass, and then the other of a and b.  Both use $OPTIONS.
rounds() {
	local minute first
	for minute; do
		clock "03:$minute"
		first=$(active)
		run on_host "${first:-a}" "${OPTIONS[@]}"
		run on_host "$(tr ab ba <<<"${first:-a}")" "${OPTIONS[@]}"
	done
}

@test "jobs stay on the active host until it does not come, and its return moves nothing" {
	crontab '* * * * * uname -n >>hosts'
	late() { # STANDBY ACTIVE
		background on_host "$1"
		wait_until last_visitor_is "$1"
		on_host "$2"
		finish
		assert_status 0
	}
	on_host a
	clock 03:16
	late b a
	clock 03:17
	on_host b
	clock 03:18
	late a b
	assert_equal "$(xargs <hosts)" 'a a b b'
}

@test "a host that dies between its minute and its jobs loses none of them" {
	release 1
	run "$WITH_HOSTNAME" a strace -o /dev/null -e inject=clone,clone3:error=EAGAIN:signal=KILL \
		"$NETFLOCK" --crontab "$FILE" shop
	assert_equal "$status $(active)" '137 a'
	clock 03:15:30
	release 2
	on_host b
	assert_noted '2 02 03:15'
}

@test "a loop that is stopped leaves the crontab to the next host" {
	release 1 "$NIGHTLY"
	background "$NETFLOCK" --crontab "$FILE" --loop shop
	wait_for_line "$ERR" 'ended after'
	kill "$PID"
	finish
	on_host b
	assert_equal "$(active)" b
	assert_noted '1 02 03:15'
}

@test "a failing host hands over, but not back until the job has succeeded" {
	crontab '* * * * * uname -n >>hosts; test -e mended'
	rounds {15..22}
	touch mended
	rounds 23
	rm mended
	rounds {24..27}
	assert_equal "$(xargs <hosts)" 'a a a b b b b b b b b b a'
}

@test "a failing host keeps the crontab while a job runs under a former name" {
	local minute=15
	OPTIONS=(--as-cron --ttl 1h)
	for comment in '' '# netflock: long'; do
		$R FLUSHALL
		crontab 'MAILTO=""' "$comment" "$minute 3 * * * ./note long$minute; $BLOCK; false"
		clock "03:$minute"
		background on_host a "${OPTIONS[@]}"
		wait_for_line "$STARTS" "long$minute"
		crontab 'MAILTO=""' "$(entry job '* * * * *' '' false)"
		rounds $((minute + 1)) $((minute + 2)) $((minute + 3))
		assert_equal "$(active)" a
		open_gate
		finish
		assert_equal "$(active)" b
		minute=25
	done
}

@test "edits and rollbacks on either host repeat no due time" {
	for minute in 15 16; do
		clock "03:$minute"
		for step in a1 b2 a2 b1 a3 a1; do
			release "${step#?}"
			on_host "${step%?}"
		done
	done
	assert_noted '1 02 03:1'{5,6}
	assert_equal "shop/$(watched)" "$(names)"
	assert_alarms
}

@test "an edited job does not overlap its running counterpart, and gets its result" {
	release 1 '15,16 3 * * *' "$BLOCK; false"
	background netflock --crontab "$FILE" --ttl 1h shop
	wait_for_line "$STARTS" 1
	release 2 '15,16 3 * * *'
	clock 03:16
	quiet_pass
	assert_alarms
	open_gate
	finish
	release 3 '15,16 3 * * *'
	clock 03:17
	quiet_pass
	assert_noted '1 02 03:15' '3 02 03:16'
	assert_equal "$(job '.failures, .successes' "$(names)")" '1 1'
}

@test "without the roster, a standby does not start its own name for a job" {
	for minute in 15 16 17; do
		clock "03:$minute"
		[ $minute != 17 ] || $R SET "$ROSTER" data
		for host in a b; do
			release $host
			run on_host $host
		done
	done
	assert_noted 'a 02 03:1'{5,6,7}
}
