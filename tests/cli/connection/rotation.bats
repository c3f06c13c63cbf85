#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# A password is rotated while netflock holds a lock or waits for one.
# shellcheck disable=SC2154,SC2086,SC2016,SC2030,SC2031,SC2034
load ../../lib/bats/common
load ../../lib/bats/several

setup() {
	common_setup
	file=$BATS_TEST_TMPDIR/password
	write old
	accept old
	$R ACL LOG RESET >/dev/null
	AS=(--user app --password-file "$file")
	terms 3000
}
teardown() {
	nodes_end
	common_teardown
}

write() { (umask 077 && echo "$1" >"$file.new" && mv "$file.new" "$file"); }
accept() { $R ACL SETUSER app reset on ">$1" '~*' '&*' +@all >/dev/null; }
disconnect() { $R CLIENT KILL USER app >/dev/null; }
was_refused() { [ -n "$($R ACL LOG)" ]; }
# A connection of ours has run a request since it logged in.
is_connected() { $R CLIENT LIST TYPE normal | grep -qE ' cmd=(eval|evalsha|set|get) .*user=app'; }

# The holder has reconnected, still has the lock, and releases it.
holder_goes_on() {
	wait_until is_connected
	try "$@" -n "$lock" -- true
	assert_status 75
	release_holder
	assert_status 0
	try "$@" -n "$lock" -- true
	assert_status 0
}

@test "a holder reconnects with the new password, whatever the protocol" {
	local protocol
	for protocol in netflock redis-py python-redis-lock; do
		write old
		accept old
		hold "$lock" "${AS[@]}" $TERMS --protocol $protocol
		write new
		accept new
		disconnect
		holder_goes_on --protocol $protocol
	done
}

@test "a holder and a waiter outlast a server that changes before the file" {
	hold "$lock" "${AS[@]}"
	background netflock "${AS[@]}" "$lock" -- echo ran
	wait_for_waiters 1
	accept new
	disconnect
	wait_until was_refused
	write new
	release_holder
	assert_status 0
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" ran stdout
}

@test "the keeper of acquire --pid finds a relative password file again" {
	local token
	cd "$BATS_TEST_TMPDIR"
	background sleep 1000
	token=$(netflock acquire --user app --password-file password $TERMS --pid "$PID" "$lock")
	write new
	accept new
	disconnect
	wait_until is_connected
	try held "$lock" "$token"
	assert_status 0
	kill "$PID"
	finish
	wait_until lock_is_free
}

@test "Sentinels take their password from a file, which may change, and their refusal names that option" {
	node a
	sentinel_with_password
	NETFLOCK_URL=redis+sentinel://$(address x)/db
	try "$lock" -- true
	assert_status 77
	assert_stderr_matches "$(BEGINS='' sentence sentinel-login)"
	hold "$lock" --sentinel-password-file "$file" $TERMS
	write new
	REDISCLI_AUTH=old on x ACL SETUSER default resetpass '>new' >/dev/null
	REDISCLI_AUTH=new on x CLIENT KILL TYPE normal >/dev/null
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" "" stderr
	try --sentinel-password-file "$file" -n "$lock" -- true
	assert_status 0
}
sentinel_with_password() { REDISCLI_AUTH=old sentinel x a --requirepass old; }
