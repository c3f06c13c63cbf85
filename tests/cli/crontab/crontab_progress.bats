#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab limit=600 early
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
# delay_batches MS: the proxy delays one reply in each batch.
delay_batches() {
	local rules
	mapfile -t rules < <(seq -f "enlist#%g => forward; delay $1" 2 "$BATCH" $((STEPS * JOBS)))
	proxy "${rules[@]}"
	DELAYS=${#rules[@]}
}
# Host a makes its pass in the background, through the proxy.
begin_edit() {
	NETFLOCK_URL=$PROXY background "$WITH_HOSTNAME" a "$NETFLOCK" --crontab "$FILE" --ttl 1m --io-timeout 4s shop
	wait_until asked_at_least enlist 1
}
assert_active() { assert_equal "$(fleet '.hosts[] | select(.role == "active") | .host')" "$1" 'the active host'; }
# The roles afterwards would not show a takeover that host a has reversed.
standby_pass() { # TAKEOVERS
	run -0 on_host b -v
	assert_equal "$(grep -c 'this host is active now' <<<"$output")" "$1" takeovers
}

# Each step alone outlasts the head start.
@test "a host keeps the crontab during an edit of 10,000 jobs" {
	prepare_edit 10000
	delay_batches 150
	clock 03:17
	begin_edit
	standby_pass 0
	finish
	assert_equal "$status:$(<"$ERR")" 0:
	assert_noted 'a 02 03:17'
	assert_equal "$(asked 'enlist .* delay')" "$DELAYS" 'delayed batches'
}

@test "a standby takes over from a host that stalls while it imports the renamed jobs" {
	local request=$((3 * BATCH)) # after two batches of exports and one of imports
	prepare_edit $((2 * BATCH))
	proxy "enlist#$request => forward; hold $PWD/stopped"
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
