#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# With --as-cron, a line without a comment does not depend on its lock (lease/advisory.lua).
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# Any mail goes to the file "mails".  The passes reach the server through $LINK.
plain() { # [COMMAND]
	printf '#!/bin/sh\ncat >>%q\n' "$PWD/mails" >sendmail
	chmod +x sendmail
	: >mails
	PATH=$PWD:$PATH
	crontab "* * * * * ${1:-exec 9<>gate; ./note run; read -r _ <&9}"
	lock=$(names)
	terms 1500
	connect
}
starts() { wc -l <"$STARTS"; }
starts_exceed() { [ "$(starts)" -gt "$1" ]; }
begin() { # [OPTION]...
	local before
	before=$(starts)
	background "$NETFLOCK" -u "unix://$LINK" --crontab "$FILE" --as-cron $TERMS "$@" "${NAME:-shop}"
	wait_until starts_exceed "$before"
}
holders_are() { [ "$(netflock status --json "$lock" | jq '.[0].holder_count')" = "$1" ]; }
assert_history() { assert_equal "$(netflock history --json "$lock" | jq -r '.[].status' | xargs)" "$*" history; }
assert_ends_well() {
	finish
	assert_equal "$status:$(cat "$OUT" "$ERR" mails)" 0: 'status and output'
	assert_alarms
}

@test "a run outlives its lease and the server's data, is not started again, and ends silently" {
	plain
	begin
	disconnect
	wait_until holders_are 0
	server_restart_empty
	connect
	wait_until holders_are 1
	quiet_pass --as-cron
	open_gate
	assert_ends_well
	assert_history 0
	assert_noted 'run 02 03:15'
}

@test "a run that misses the message of a reset stops when it reaches the server" {
	plain
	TERMS='' begin
	disconnect
	netflock reset --now "$lock"
	connect
	wait_until process_gone "$PID"
	assert_history 76
	assert_alarms "${lock#shop/}"
}

@test "an outage stops a run for which the user wants exclusion or retries, and no other" {
	local option stopped=() spared=() n=0
	plain
	for option in --with=db --on-lost=kill --attempts=2; do
		NAME=n$((n++)) begin $option
		stopped+=("$PID")
	done
	echo 'attempts = 2' >retries.conf
	NETFLOCK_CONFIG=$PWD/retries.conf NAME=retries begin
	stopped+=("$PID")
	printf '%s\n' 'slots = 2' 'on-lost = kill' 'min-hold = 1s' >other.conf
	NETFLOCK_CONFIG=$PWD/other.conf NAME=other begin
	spared+=("$PID")
	begin -s -w 1m
	spared+=("$PID")
	sed -i '1i# netflock: -s' "$FILE"
	NAME=commented begin
	disconnect
	wait_until processes_gone "${stopped[@]}" "$PID"
	wait_until holders_are 0
	connect
	printf '\n\n' 1<>gate
	for PID in "${spared[@]}"; do
		finish
		assert_status 0
	done
}

@test "what a line leaves behind is neither stopped nor awaited, however the line ends" {
	local end
	for end in : 'exit 143' 'kill $$' 'kill -9 $$'; do
		$R FLUSHALL
		plain "exec >/dev/null 2>&1; sleep 1000 & echo \$! >pid; $end"
		pass --as-cron
		holders_are 0
		run ! process_gone "$(<pid)"
		kill "$(<pid)"
	done
}

@test "a line leads its own process group, which has no process of netflock" {
	plain 'kill -0 -$$ && kill -9 0'
	pass --as-cron
	assert_history 137
}
