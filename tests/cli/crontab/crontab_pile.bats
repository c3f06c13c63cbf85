#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# A line whose runs hang (rules.md: a pile of runs).  protocols/operations/pile.py has the cases of the count.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

AS_CRON=(--crontab shop.cron --as-cron --ttl 6h)
LINE='* * * * * echo $$ >>"$STARTS"; exec sleep 600'
have_started() { [ "$(wc -l <"$STARTS")" = "$1" ]; }
# hang RUNS [WRAPPER]...: make a pass, after which so many runs have started.
hang() {
	background "${@:2}" "$NETFLOCK" "${AS_CRON[@]}" shop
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

# bats test_tags=long
@test "under cron, the warning is mailed while the pass hangs, although the job's MAILTO is empty" {
	mkdir bin
	printf '#!/bin/sh\ncat >>"%s/mail"\n' "$PWD" >bin/sendmail
	chmod +x bin/sendmail
	PATH=$PWD/bin:$PATH
	hang_sixty
	MAILTO=ops hang 61 sh -c '"$@" 2>&1 | cat' -
	wait_until file_said mail piled-up
	end_runs
}

# bats test_tags=long
@test "a deployment does not end the alarm, but the end of the runs does" {
	local name
	hang_sixty
	name=$(names)
	hang 61
	crontab 'MAILTO=""' '* * * * * true'
	clock 03:17
	quiet_pass --as-cron
	run -1 netflock status --check --names shop
	assert_equal "$output" "$name"
	netflock status --prometheus | grep -Fx "netflock_failed{lock=\"$name\"} 1"
	assert_alarms "${name#shop/}"
	end_runs
	assert_alarms
	netflock status --check shop
}

# bats test_tags=long
@test "a loop logs the warning once" {
	hang_sixty
	AS_CRON+=(--loop)
	hang 61
	clock 03:17
	kill -WINCH "$PID"
	wait_until have_started 62
	assert_equal "$(grep -c 'piled up' "$ERR")" 1
	kill "$PID"
	end_runs
}
