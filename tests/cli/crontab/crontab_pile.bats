#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# A line whose runs hang (schedule/pile.lua).  protocols/operations/pile.py has the cases of the count.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

LINE='* * * * * echo $$ >>"$STARTS"; exec sleep 600'
have_started() { [ "$(wc -l <"$STARTS")" = "$1" ]; }
# hang RUNS: make a pass, after which so many runs have started.
hang() {
	background "$NETFLOCK" --crontab "$FILE" --as-cron --ttl 6h shop
	PASSES+=("$PID")
	wait_until have_started "$1"
}
# Repeated lines make the pile in one minute.
hang_sixty() {
	crontab 'MAILTO=""' "$(yes "$LINE" | head -n 60)"
	hang 60
	crontab 'MAILTO=""' "$LINE"
	clock 03:16
}
end_runs() {
	local pid
	xargs kill <"$STARTS"
	for pid in "${PASSES[@]}"; do finish "$pid"; done
}

@test "the 61st run that hangs fails the check unless the job is paused, and one pass warns" {
	local name
	hang_sixty
	name=$(names)
	assert_alarms
	hang 61
	assert_said_in "$ERR" piled-up job="$name" count=61
	assert_alarms "${name#shop/}"
	clock 03:17
	hang 62
	assert_equal "$(<"$ERR")" ''
	try status --check shop
	assert_status 1
	grep "^$name: failed: 62 runs have piled up.* (-T " <<<"$output"
	netflock status --prometheus | grep -Fx "netflock_failed{lock=\"$name\"} 1"
	netflock --pause 1h shop
	assert_alarms
	netflock status --prometheus | grep -Fx "netflock_failed{lock=\"$name\"} 0"
	end_runs
}
