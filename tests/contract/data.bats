#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Where a lock is a plain key, a mistyped name can be an application's data. netflock neither deletes nor prints it.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# Every value has this number in it.
MARKER=48151623

data_values() {
	VALUES=("$MARKER" "{\"pin\":$MARKER}")
	# Older versions of python-redis-lock have binary ids.
	[ "$BACKEND" = python-redis-lock ] || VALUES+=($'\x01\xff'"$MARKER")
	# Every lock of python-redilock has an expiry.
	[ "$BACKEND" != redilock ] || VALUES+=("web$MARKER")
}

# try_on_data VALUE VERB ARG...: the key keeps VALUE, which is not printed as text or in hexadecimal.
try_on_data() {
	try "$2" $AS "${@:3}"
	assert_equal "$(ask GET "$KEY")" "$1" "the value after '${*:2}'"
	[[ $output$stderr != *$MARKER* && $output$stderr != *3438313531363233* ]] ||
		fail "'${*:2}' printed the value:" "$output" "$stderr"
}

# bats test_tags=key
@test "a number, JSON or binary value without expiry is deleted only by reset --token with that value" {
	local value
	data_values
	for value in "${VALUES[@]}"; do
		each_server SET "$KEY" "$value"
		try_on_data "$value" reset "$lock"
		assert_status 78
		try_on_data "$value" reset-all --force --match "$lock*"
		try_on_data "$value" run --replace "$lock" -- true
		assert_status 64
		try reset $AS --token "$value" "$lock"
		assert_status 0
		wait_until key_is_gone
	done
}

# bats test_tags=key
@test "such a value keeps the lock busy, is never printed, and no run advises a reset" {
	local value
	data_values
	for value in "${VALUES[@]}"; do
		each_server SET "$KEY" "$value"
		try_on_data "$value" run -n "$lock" -- echo ran
		assert_equal "$status $output" "75 "
		[[ $stderr == "netflock: $lock: "* && $stderr != *reset* ]] || fail "stderr: $stderr"
		try_on_data "$value" status "$lock"
		assert_output_matches "^$lock: "
		try_on_data "$value" status --json "$lock"
		assert_equal "$(jq -r '.[].name' <<<"$output")" "$lock"
		try_on_data "$value" status --match "$lock*"
		try_on_data "$value" reset-all --dry-run --match "$lock*"
	done
}

# assert_is_reset VALUE [OPTION OF SET]...
assert_is_reset() {
	each_server SET "$KEY" "$@"
	try reset $AS "$lock"
	assert_status 0
	wait_until key_is_gone
}

# bats test_tags=key
@test "reset still deletes any value with an expiry, and a token without one" {
	local value
	data_values
	for value in "${VALUES[@]}"; do assert_is_reset "$value" EX 600; done
	if [ "$BACKEND" != redilock ]; then assert_is_reset web1; fi
	if [ "$BACKEND" = python-redis-lock ]; then assert_is_reset $'\x01\xff\x80\x02abcdefghijk\xfe'; fi
}

# bats test_tags=majority
@test "a value that is data on one server is kept on all of them" {
	each_server SET "$KEY" $MARKER EX 600
	redis-cli -s "${SOCKETS##* }" PERSIST "$KEY"
	try_on_data $MARKER status "$lock"
	try_on_data $MARKER reset "$lock"
	assert_status 78
}
