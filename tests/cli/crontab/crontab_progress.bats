#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab limit=600 early
# --crontab: a host keeps the crontab during a long edit, but only while it makes progress.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/process
load ../../lib/bats/proxy

stretch_into BATS_TEST_TIMEOUT 300 # for 10,000 jobs
BATCH=256
STEPS=4 # the requests for a renamed job: export, import, drop and define

teardown() {
	proxy_end
	common_teardown
}

# prepare_edit JOBS: host a is active, b stands by, and then the file renames all jobs.  One job is due at 03:17.
prepare_edit() {
	JOBS=$1
	crontab RELEASE=1 "$(seq -f '0 12 * * * true %g' $((JOBS - 1)))" '17 3 * * * ./note "$(uname -n)"'
	on_host a
	on_host b
	sed -i 1s/1/2/ "$FILE"
}
# delay_batches MS [RULE]: the proxy delays one reply in each batch.
delay_batches() {
	local rules
	mapfile -t rules < <(seq -f "enlist:%g:delay=$1" 2 "$BATCH" $((STEPS * JOBS)))
	proxy "${rules[@]}" "${@:2}"
	DELAYS=${#rules[@]}
}
# begin_edit [OPTION]...: host a makes its pass in the background, through the proxy.
begin_edit() {
	NETFLOCK_URL=$PROXY background "$WITH_HOSTNAME" a "$NETFLOCK" --crontab "$FILE" --ttl 1m --io-timeout 4s "$@" shop
	wait_until asked_at_least enlist 1
}
assert_active() { assert_equal "$(fleet '.hosts[] | select(.role == "active") | .host')" "$1" 'the active host'; }
# The roles afterwards would not show a takeover that host a has reversed.
standby_pass() { # TAKEOVERS
	run -0 on_host b -v
	assert_equal "$(grep -c 'this host is active now' <<<"$output")" "$1" takeovers
}
assert_kept() {
	assert_noted 'a 02 03:17'
	assert_equal "$(asked 'enlist delay=.*')" "$DELAYS" 'delayed batches'
}

check_slow_edit() { # JOBS DELAY_MS [RULE]
	prepare_edit "$1"
	delay_batches "${@:2}"
	clock 03:17
	begin_edit
	standby_pass 0
	finish
	assert_equal "$status:$(<"$ERR")" 0:
	assert_kept
}

@test "a host keeps the crontab while its edit outlasts the head start" { check_slow_edit $((2 * BATCH)) 1500; }

# The visit and the list of names precede the first heartbeat.
# bats test_tags=long
@test "a host keeps the crontab although one heartbeat is lost" {
	check_slow_edit $((2 * BATCH)) 1000 "roster:3:until=$PWD/ended"
	touch ended
	wait_until asked_at_least 'roster until=.*' 1
}

# Each step alone outlasts the head start.
# bats test_tags=long
@test "a host keeps the crontab during an edit of 10,000 jobs" { check_slow_edit 10000 150; }

# bats test_tags=long
@test "a loop keeps the crontab while its edit runs on into the standby's next minute" {
	prepare_edit $((3 * BATCH))
	delay_batches 1000
	# A step of the server's clock during the edit would look like a stall.
	clock 03:16:59
	host_at '2026-03-02 03:16:50'
	begin_edit --loop
	host_at '2026-03-02 03:17'
	standby_pass 0
	assert_active a
	wait_for_line "$ERR" 'ended after'
	kill "$PID"
	finish
	assert_status 0
	assert_kept
}

@test "a host warns if its edit has outlasted a minute in which a job was due" {
	prepare_edit 2
	proxy "enlist:1:hold=$PWD/late"
	clock 03:16
	begin_edit
	clock 03:18
	touch late
	finish
	assert_matches "$status:$(<"$ERR")" '^0:.*runs that were due meanwhile are late or lost$'
}

check_stall() { # STEP
	local request=$(($1 * 2 * BATCH - BATCH))
	prepare_edit $((2 * BATCH))
	proxy "enlist:$request:hold=$PWD/stopped"
	clock 03:17
	begin_edit
	wait_until asked_at_least enlist "$request"
	stop_process "$PID"
	touch stopped
	standby_pass 1
	assert_noted 'b 02 03:17'
	kill -CONT "$PID"
	finish
	clock 03:18
	on_host a
	on_host b
	assert_active b
	assert_noted 'b 02 03:17'
	assert_equal "$(watched | wc -w)" "$JOBS" 'watched jobs'
	assert_alarms
}

# bats test_tags=long
@test "a standby takes over from a host that stalls while it exports the old jobs" { check_stall 1; }

# bats test_tags=long
@test "a standby takes over from a host that stalls while it imports them" { check_stall 2; }

# bats test_tags=long
@test "a standby takes over from a host that stalls while it drops them" { check_stall 3; }

# bats test_tags=long
@test "a standby takes over from a host that stalls while it defines the new jobs" { check_stall 4; }
