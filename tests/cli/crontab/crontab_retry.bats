#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab limit=400 early
# --crontab: a pass keeps trying while a job may be due (rules.md: a short outage).
# These tests need the default timeouts.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/process
load ../../lib/bats/proxy

teardown() {
	proxy_end
	common_teardown
}

each_minute() { crontab "$(entry job '* * * * *')" "$@"; }
# offline [OPTION]...: a pass in the background, which has no server until "connect".
offline() { NETFLOCK_URL=unix://$LINK background "$NETFLOCK" --crontab "$FILE" "$@" shop; }
await_retry() { wait_for_line "$ERR" '^netflock: shop: .*; still trying'; }
assert_silent_end() {
	finish
	assert_equal "$status:$(cat "$OUT" "$ERR")" 0: 'status and output'
}
assert_gave_up() {
	finish
	assert_status 69
	assert_equal "$(grep -c 'not checked or started: shop/job$' "$ERR")" 1 messages
}
# refuse REQUEST FIRST LAST: the proxy ends the connection at those requests.
refuse() {
	local rules
	mapfile -t rules < <(seq -f "$1:%g:refuse" "$2" "$3")
	proxy "${rules[@]}" "${@:4}"
	NETFLOCK_URL=$PROXY background "$NETFLOCK" --crontab "$FILE" shop
}

# Within its timeouts, a pass makes at most 19 requests, and a run 11.
@test "a pass that outlasts an outage starts all that is due, and is silent" {
	crontab "$(entry nightly "$NIGHTLY")" "$(entry hourly '15 * * * *')"
	refuse roster 1 20
	assert_silent_end
	assert_noted {hourly,nightly}' 02 03:15'
}

@test "a run outlasts an outage that has cost the reply to its claim" {
	each_minute
	refuse acquire 2 12 acquire:1:cut
	assert_silent_end
	assert_noted 'job 02 03:15'
	assert_alarms
}

# bats test_tags=long
@test "a run starts although the lease of its unanswered claim has expired" {
	crontab "$(entry job '* * * * *' '--ttl 3s')"
	refuse acquire 2 12 acquire:1:cut
	assert_silent_end
	assert_noted 'job 02 03:15'
	assert_alarms
}

# bats test_tags=long
@test "a short -w limits the wait for a holder, but not that for the server" {
	crontab "$(entry job '* * * * *' '-w 200ms')"
	refuse acquire 1 6
	assert_silent_end
	clock 03:16
	hold shop/job
	pass
	assert_stderr_matches '.*gave up after 200ms.*'
	release_holder
	assert_noted 'job 02 03:15'
}

# bats test_tags=long
@test "an outage in the midst of an edit loses no due time" {
	crontab '* * * * * ./note old'
	quiet_pass
	cp note other
	crontab '* * * * * ./other new'
	clock 03:16
	refuse enlist 1 22
	assert_silent_end
	assert_noted 'old 02 03:15' 'new 02 03:16'
}

# bats test_tags=long
@test "a job that needs no server is neither delayed nor repeated" {
	each_minute "$(entry anyway '* * * * *' '--if-unreachable run')"
	offline
	PATIENCE=30 wait_for_line "$STARTS" anyway # the pass and the run each take the connect timeout
	connect
	finish
	assert_status 0
	assert_noted {job,anyway}' 02 03:15'
}

# bats test_tags=long
@test "a pass keeps trying for the last minute of a grace" {
	crontab "$(entry job '16 3 * * *')"
	quiet_pass
	clock 03:20
	offline -v
	await_retry
	connect
	finish
	assert_noted 'job 02 03:16'
}

# bats test_tags=long
@test "a pass reports the loss once, when its minute ends" {
	each_minute
	offline -v
	await_retry
	clock 03:15:54
	assert_gave_up
}

# bats test_tags=long
@test "a loop that is stopped meanwhile reports the loss" {
	each_minute
	offline -v --loop
	await_retry
	kill "$PID"
	finish
	assert_status 0
	assert_said_in "$ERR" not-started
}

@test "a connect timeout from any source limits a pass" {
	each_minute
	echo 'connect-timeout = 50ms' >conf
	for option in --connect-timeout=50ms --config=conf "--url=unix://$LINK?socket_connect_timeout=0.05"; do
		offline -v "$option"
		assert_gave_up
		run ! grep 'still trying' "$ERR"
	done
}

# bats test_tags=long
@test "a pass makes one attempt on a terminal, or if no job is due" {
	each_minute
	NETFLOCK_URL=unix://$LINK pty -- "$NETFLOCK" -v --crontab "$FILE" shop
	assert_status 69
	echo "$output" >log
	crontab "$(entry job '0 3 * * *')"
	offline -v
	finish
	assert_status 0
	run ! grep 'still trying' log "$ERR"
}
