#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Where a lock is a plain key, a mistyped name can be an application's data. netflock deletes it only for --token.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract
load ../../lib/bats/suggested

# Every value has this number in it.
MARKER=48151623

data_values() {
	VALUES=("$MARKER" "{\"pin\":$MARKER}" $'\x01\xff'"$MARKER")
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

# assert_needs_token: only the call that reset suggests deletes the key.
assert_needs_token() {
	local words
	for words in "reset-all --force --match" "reset --now" "reset --token other" reset; do
		try $words $AS "$lock"
		assert_equal "$(ask EXISTS "$KEY")" 1 "keys after '$words'"
	done
	assert_status 78
	assert_said_only not-generated
	follow "use $CALL"
	wait_until key_is_gone
}

# bats test_tags=key
@test "any other value than a generated token is deleted only by the call that reset suggests" {
	local value
	if [ "$BACKEND" = python-redis-lock ]; then
		# Its prefix marks a lock, so a text counts as a chosen id.
		each_server SET "$KEY" 4711
		assert_needs_token
		return
	fi
	for value in 4711 2030-03-01T03:15:00Z "it's" '$HOME `id`' 'a\b' "'\$" -x '' "$(printf %0100d 0)"; do
		each_server SET "$KEY" "$value" EX 600
		assert_needs_token
	done
	each_server SET "$KEY" 'Dear customer'
	assert_needs_token
	each_server SET "$KEY" 'Dear customer' EX 600
	assert_needs_token
	assert_matches "$ADVICE" '^netflock reset --token "Dear customer" '
}

# bats test_tags=key
@test "that call does not reveal JSON, or a binary or long value, also if it expires" {
	local value
	for value in "'{\"pin\":$MARKER}'" "'$MARKER\\0\\255'" "string.rep('$MARKER', 9000)" "string.rep('\\0', 24)"; do
		each_server EVAL "redis.call('SET', KEYS[1], $value, 'EX', 600)" 1 "$KEY"
		try status $AS "$lock"
		[[ $output != *$MARKER* ]] || fail "$output"
		assert_needs_token
		assert_matches "$ADVICE" '^netflock reset --token [0-9a-f]{40} '
		[[ $output != *$MARKER* ]] || fail "$output"
	done
}

# bats test_tags=key
@test "reset deletes the library's tokens, with or without an expiry" {
	local value expiry values=(0123456789abcdef0123456789abcdef)
	[ "$BACKEND" != redilock ] || values=("_LOCK:$lock:${values[0]}")
	[ "$BACKEND" != python-redis-lock ] || values+=(web1 Zk3vQ8mB1xTn5cWy7RaL0p+/ $'\x01\xff\x80\x02abcdefghijk\xfe')
	for value in "${values[@]}"; do
		for expiry in '' 'EX 600'; do
			each_server SET "$KEY" "$value" $expiry
			try reset $AS "$lock"
			assert_status 0
			wait_until key_is_gone
		done
	done
}

# bats test_tags=majority
@test "a value that is data on one server is kept on all of them" {
	each_server SET "$KEY" $MARKER EX 600
	redis-cli -s "${SOCKETS##* }" PERSIST "$KEY"
	try_on_data $MARKER status "$lock"
	try_on_data $MARKER reset "$lock"
	assert_status 78
}
