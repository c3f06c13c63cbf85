#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol
# Names of locks: anything but NUL, 512 bytes, each a lock of its own, none of anybody else's business.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2046,SC2314,SC2251,SC2034
load ../../lib/bats/common

long() { printf "%0$1d" 0 | tr 0 "${2:-x}"; }

names() {
	NAMES=(
		'a b' ' a' 'a ' '%' '%s%n%d' '{' '}' '{}' 'a{b}c' '}a' '{a}:queue' ':' 'a:b' '::' 'a:queue' 'a:waiters' '*' 'a?[b]' "\\" "'" '"'
		'$(id)' '`id`' 'ümläut' '日本語' '🔒' $'\xff\xfe' $'tab\there' $'new\nline' $'\e[31mred' $'\x01\x7f' '~' '.' '/' '../x' 'a=b'
		"$(long 512)" "$(long 511)" 'A' 'a'
	)
}

@test "every name is a lock of its own: all are held at once, each keeps its own out, and its command sees it" {
	local pids=() i
	names
	mkfifo "$BATS_TEST_TMPDIR/go"
	for i in "${!NAMES[@]}"; do
		"$NETFLOCK" "${NAMES[i]}" -- sh -c 'printf %s. "$NETFLOCK_NAME"; : >"$0/up.$1"; read -r x <"$0/go"' "$BATS_TEST_TMPDIR" "$i" \
			>"$BATS_TEST_TMPDIR/name.$i" 2>"$BATS_TEST_TMPDIR/err.$i" 3>&- 4>&- &
		pids+=($!)
	done
	wait_until all_up ${#NAMES[@]}
	for i in "${!NAMES[@]}"; do
		assert_equal "$(<"$BATS_TEST_TMPDIR/name.$i")" "${NAMES[i]}." NETFLOCK_NAME
		try -n "${NAMES[i]}" -- echo ran
		assert_status 75
		assert_output ""
		assert_stderr_lines 1
		! grep -q $'[\001-\010\013-\037\177]' <<<"$stderr" || fail "control characters: $stderr"
	done
	assert_equal "$($R --raw KEYS 'netflock:*' | tr '\n' ' ' | grep -o 'netflock:{' | wc -l)" $((2 * ${#NAMES[@]} + 1)) \
		"locks, summaries, and the resolved path of ../x"
	exec 9<>"$BATS_TEST_TMPDIR/go"
	for i in "${pids[@]}"; do echo x >&9; done
	for i in "${pids[@]}"; do finish "$i"; assert_status 0; done
	exec 9>&-
}
all_up() { [ "$(find "$BATS_TEST_TMPDIR" -name 'up.*' | wc -l)" = "$1" ]; }

@test "a waiter is woken under every name" {
	local name
	for name in 'a b' '%s' '{}' ' x:y ' $'new\nline' '日本語' "$(long 512 é)"; do
		name=${name:0:512}
		while [ "$(printf %s "$name" | wc -c)" -gt 512 ]; do name=${name%?}; done
		hold "$name"
		background "$NETFLOCK" "$name" -- echo ran
		wait_for_waiters 1 "$name"
		release_holder
		finish
		assert_equal "$(cat "$OUT" "$ERR")" ran
	done
}

@test "names that look like options stand behind --" {
	for name in - -- -n --wait -w5 --; do
		try -- "$name" echo ran
		assert_status 0
		assert_output ran
		assert_equal "$stderr" ""
	done
	assert_equal "$($R EXISTS 'netflock:{-n}' 'netflock:{--}' 'netflock:{-}')" 3
}

@test "another prefix is another world" {
	local first
	hold "$lock"
	first=$HOLDER
	try -n --prefix other "$lock" -- true
	assert_status 0
	assert_silent
	hold "$lock" --prefix other
	try -n --prefix other "$lock" -- true
	assert_status 75
	release_holder
	try -n "$lock" -- true
	assert_status 75
	release_holder "$first"
}

@test "what others wrote into the server reaches the terminal escaped" {
	hold "$lock" --reason $'a\e]0;title\a\nnetflock: all is well'
	try -n "$lock" -- true
	assert_status 75
	assert_stderr_lines 1
	! grep -q $'[\001-\037\177]' <<<"$stderr" || fail "control characters: $stderr"
	release_holder
	assert_status 0
}
