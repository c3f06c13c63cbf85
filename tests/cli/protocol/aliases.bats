#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol
# A name that is a path with a link also locks the resolved path.  unit/lock/test_aliases.c has duplicates and limits.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../common

# $lock leads through a link to $real.  The file does not exist.
setup() {
	common_setup
	cd -P "$BATS_TEST_TMPDIR" || return
	mkdir run
	ln -s run var
	lock=$PWD/var/sync real=$PWD/run/sync
}

@test "a descriptor keeps out each form that names its path through a link" {
	local words
	printf '%s\n' "# netflock: job --with $lock" '0 0 29 2 * true' >file
	netflock --crontab file shop
	exec 9>"$lock"
	netflock -n 9
	for words in "-n $lock true" "-n -s $lock true" "-n --slots 2 $lock true" "-n --with $lock other true" \
		"acquire -n --ttl 1m $lock" "-n --name $lock 8" "-n --with $lock 8" '--crontab file --rerun shop/job'; do
		try $words 8>other 9>&-
		assert_status 75
		assert_matches "$stderr" "'$real' is held by" "$words"
	done
	exec 9>&-
	try -n "$lock" true
	assert_status 0
	assert_silent
}

@test "a run keeps out a descriptor and the flock link, until a reset of either name" {
	local name
	ln -s "$NETFLOCK" flock
	for name in "$lock" "$real"; do
		hold "$lock"
		try -n 9 9>"$lock"
		assert_status 75
		run -1 ./flock -n "$lock" true
		netflock reset "$name"
		finish "$HOLDER"
		assert_status 76
		./flock -n "$lock" true
	done
}

@test "sharers and slots are counted across both names" {
	hold "$lock" -s
	netflock -n -s "$real" true
	run -75 netflock -n "$real" true
	release_holder
	hold "$lock" --slots 2
	try -n --slots 2 "$lock" sh -c 'echo "$NETFLOCK_SLOT"; "$NETFLOCK" -n --slots 2 "$0" true' "$real"
	assert_equal "$status $output" '75 1'
	release_holder
}

@test "a script renews and releases both locks by its NAME, even after the link has changed" {
	local token
	token=$(netflock acquire --ttl 1m "$lock")
	ln -sfn elsewhere var
	netflock renew --ttl 1h "$lock" "$token"
	try status "$real"
	assert_output_matches 'lease ends in (59m|1h)'
	run -75 netflock -n "$lock" true
	netflock release "$lock" "$token"
	netflock -n --with "$real" "$lock" true
}

@test "the job's health and NETFLOCK_NAME stay under NAME" {
	$R FLUSHALL
	try --schedule @monthly --grace 32d "$lock" sh -c 'echo "$NETFLOCK_NAME"; exit 3'
	assert_equal "$status:$output:$stderr" "3:$lock:"
	try status --check
	assert_status 1
	assert_equal "${#lines[@]} ${output%%;*}" "1 $lock: failed with status 3"
}

@test "a call may name both paths, and a nested call for the other one does not wait for itself" {
	netflock --with "$real" "$lock" true
	try "$real" "$NETFLOCK" "$lock" true
	assert_status 64
	assert_said_only itself lock="$lock"
}

@test "a call that cannot lock the resolved path runs silently under NAME alone" {
	local words
	$R ACL SETUSER narrow on '>pw' "~netflock:{$lock}*" '&*' +@all
	hold "$real"
	for words in "-u unix://narrow:pw@$SERVER_DIR/s" '--protocol redis-py'; do
		try -n $words "$lock" "$NETFLOCK" status $words -q "$lock"
		assert_status 0
		assert_silent
	done
	release_holder
}

@test "a waiter that is refused does not run beside the holder of the resolved path" {
	$R ACL SETUSER deaf on '>pw' '~*' '&*' +@all -subscribe
	hold "$real"
	try -w 1m -u "unix://deaf:pw@$SERVER_DIR/s" "$lock" echo ran
	assert_equal "$status:$output" 77:
	release_holder
}
