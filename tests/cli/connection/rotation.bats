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
logins() { $R INFO commandstats | sed -n 's/^cmdstat_auth:calls=\([0-9]*\).*/\1/p'; }
logins_exceed() { [ "$(logins)" -gt "$1" ]; }

refute_holder_failed() { [[ $(holder_stderr) != *"cannot release"* ]] || fail "$(holder_stderr)"; }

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

@test "a holder authenticates again when the file changes, on the connection that it has" {
	local before connections
	hold "$lock" "${AS[@]}" $TERMS
	wait_until subscribed
	before=$(logins) connections=$($R CLIENT LIST | grep user=app | cut -d ' ' -f 1)
	$R ACL SETUSER app '>new' >/dev/null
	write new
	wait_until logins_exceed "$before"
	assert_equal "$($R CLIENT LIST | grep user=app | cut -d ' ' -f 1)" "$connections" connections
	holder_goes_on
	assert_equal "$(logins)" $((before + 1)) "AUTH commands"
	assert_equal "$(holder_stderr)" "" stderr
}
subscribed() { $R CLIENT LIST TYPE pubsub | grep -q user=app; }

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

@test "a waiter subscribes again, whether the file or the server changes first" {
	hold "$lock"
	background netflock "${AS[@]}" "$lock" -- true
	wait_until subscribed
	write new
	disconnect
	PATIENCE=10 wait_until subscribed
	accept newer
	$R ACL LOG RESET >/dev/null
	$R CLIENT KILL USER app TYPE pubsub >/dev/null
	wait_until was_refused
	write newer
	PATIENCE=10 wait_until subscribed
	release_holder
	finish
	assert_status 0
}

@test "a holder that has fallen back to the old password releases with the new one" {
	local protocol
	for protocol in netflock redis-py; do
		write old
		accept old
		hold "$lock" "${AS[@]}" --ttl 5m --protocol $protocol
		write new
		disconnect
		wait_until was_refused
		wait_until is_connected
		accept new
		disconnect
		release_holder
		assert_status 0
		try --protocol $protocol -n "$lock" -- true
		assert_status 0
		$R ACL LOG RESET >/dev/null
	done
}

# bats test_tags=long
@test "a waiter whose password is revoked gives up with status 77, and a holder takes a later one" {
	hold "$lock" "${AS[@]}" --ttl 5m
	background netflock "${AS[@]}" "$lock" -- echo ran
	wait_for_waiters 1
	accept other
	disconnect
	finish
	assert_status 77
	assert_equal "$(cat "$OUT")" "" stdout
	write other
	release_holder
	assert_status 0
	refute_holder_failed
}

@test "a file that is missing, empty or open to others keeps the last good password" {
	hold "$lock" "${AS[@]}" $TERMS
	write new
	accept new
	disconnect
	wait_until is_connected
	rm "$file"
	disconnect
	wait_until is_connected
	(umask 077 && : >"$file")
	disconnect
	wait_until is_connected
	echo planted >"$file"
	chmod 666 "$file"
	disconnect
	holder_goes_on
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

@test "the servers of a quorum may change their passwords one after the other" {
	local name urls=()
	for name in a b c; do
		node $name
		on $name ACL SETUSER app on '>old' '~*' '&*' +@all >/dev/null
		urls+=(--url "redis://$(address $name)")
	done
	for name in a b c; do wait_until is_old_enough $name; done
	hold "$lock" "${urls[@]}" "${AS[@]}" $TERMS
	write new
	on a ACL SETUSER app resetpass '>new' >/dev/null
	for name in a b c; do on $name CLIENT KILL USER app >/dev/null; done
	for name in a b c; do R="on $name" wait_until is_connected; done
	for name in b c; do
		on $name ACL SETUSER app resetpass '>new' >/dev/null
		on $name CLIENT KILL USER app >/dev/null
	done
	release_holder
	assert_status 0
	# A release does not wait for a slow minority.
	assert_between "$(for name in a b c; do on $name EXISTS "$lock"; done | grep -c 0)" 2 3 "servers without the key"
}
is_old_enough() { [ "$(on "$1" INFO server | tr -d '\r' | sed -n 's/^uptime_in_seconds://p')" -gt $((TTL / 1000 + 1)) ]; }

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
