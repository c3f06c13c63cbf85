#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A server that refuses, is down or holds something else gives an error: no command runs, and no lock is called free.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034,SC2046  # the helpers set variables; $AS and $TERMS are lists of words
load contract

VERBS="run status reset held renew release"

# try_verb VERB OPTION...: try this subcommand on $lock.
try_verb() {
	case $1 in
	run) try "$@" -n "$lock" -- echo ran ;;
	held | renew | release) try "$@" "$lock" web1 ;;
	*) try "$@" "$lock" ;;
	esac
}

# assert_all_fail STATUS OPTION...: each of $VERBS ends with STATUS, and says why.
assert_all_fail() {
	local verb
	for verb in $VERBS; do
		try_verb $verb "${@:2}"
		assert_equal "$status" "$1" "stdout: $output; stderr: $stderr; status of $verb"
		assert_stderr_matches '^netflock: '
		[[ $output != ran && $output != *": free"* ]] || fail "$verb printed: $output"
	done
}

# bats test_tags=server,own-code
@test "without a server every subcommand exits 69" {
	assert_all_fail 69 $(as_without_servers) --connect-timeout 50ms
}

# bats test_tags=server,own-code
@test "with a wrong password every subcommand exits 77, and the holder keeps the lock" {
	hold "$lock" $AS
	add_guest
	REDISCLI_AUTH=wrong assert_all_fail 77 $AS --user guest
	assert_busy
	release_holder
	assert_status 0
}

# bats test_tags=lease
@test "a user who may not run scripts gets status 77, and the holder keeps the lock" {
	hold "$lock" $AS
	add_guest -@scripting
	REDISCLI_AUTH=secret assert_all_fail 77 $AS --user guest
	assert_busy
	release_holder
	assert_status 0
}

# bats test_tags=lease
@test "a key of another type is not a lock: status 78, and the key stays" {
	each_server RPUSH "$KEY" value
	VERBS="run reset held renew release" assert_all_fail 78 $AS
	assert_equal "$(ask LRANGE "$KEY" 0 -1)" value
}

# The server rejects AUTH, but still runs the commands that were sent behind it as the default user.
# bats test_tags=server
@test "a contender with a left-over password and the holder's token deletes nothing" {
	hold "$lock" $AS --token web1
	REDISCLI_AUTH=left-over try run $AS -n --token web1 "$lock" -- echo ran
	assert_equal "$status $output" "77 "
	try held $AS "$lock" web1
	assert_status 0
	if can key; then assert_equal "$(ask_majority GET "$KEY")" web1; fi
	assert_busy
	release_holder
	assert_status 0
}

# bats test_tags=server
@test "a search that the server refuses is an error, not an empty list" {
	local words
	hold "$lock" $AS
	add_guest -scan -pubsub
	for words in status "reset-all --force"; do
		REDISCLI_AUTH=secret try $words $AS --user guest --match "$lock*"
		assert_status 77
		assert_stderr_matches '^netflock: '
	done
	release_holder
	assert_status 0
}

# bats test_tags=key
@test "renew of a key without expiry is refused, and gives it none" {
	each_server SET "$KEY" web1
	try renew $AS "$lock" web1
	assert_status 64
	assert_equal "$(ask PTTL "$KEY")" -1
}

# bats test_tags=majority
@test "a key of another type gives the same status on several servers as on one" {
	local verb expected
	each_server RPUSH "$KEY" value
	for verb in $VERBS "status --quiet"; do
		try_verb $verb --protocol redis-py --url "unix://${SOCKETS##* }"
		expected=$status
		try_verb $verb $AS
		assert_equal "$status" "$expected" "stderr: $stderr; status of $verb"
	done
}
