#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab limit=400 early
# --crontab: a pass keeps trying while a job may be due (run/outage.h).
# These tests need the default timeouts.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/proxy

teardown() {
	proxy_end
	common_teardown
}

assert_silent_end() {
	finish
	assert_equal "$status:$(cat "$OUT" "$ERR")" 0: 'status and output'
}
# refuse REQUEST FIRST LAST: the proxy ends the connection at those requests.
refuse() {
	proxy "$1#$2-$3 => close" "${@:4}"
	NETFLOCK_URL=$PROXY background "$NETFLOCK" --crontab "$FILE" shop
}

# Within its timeouts, a pass makes at most 19 requests, and a run 11.
@test "a pass that outlasts an outage starts all that is due, and is silent" {
	crontab "$(entry nightly "$NIGHTLY")" "$(entry hourly '15 * * * *')"
	refuse roster 1 20
	assert_silent_end
	assert_noted {hourly,nightly}' 02 03:15'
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

@test "a connect timeout from any source limits a pass" {
	crontab "$(entry job '* * * * *')"
	echo 'connect-timeout = 50ms' >conf
	for option in --connect-timeout=50ms --config=conf "--url=unix://$LINK?socket_connect_timeout=0.05"; do
		NETFLOCK_URL=unix://$LINK pass -v "$option"
		assert_status 69
		assert_equal "$(grep -c 'not checked or started: shop/job$' <<<"$stderr")" 1 messages
		run ! grep 'still trying' <<<"$stderr"
	done
}
