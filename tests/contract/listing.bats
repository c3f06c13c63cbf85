#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# status shows which locks are held, and by whom.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

@test "status shows a lock as held, with its token, and as free after the release" {
	hold "$lock" $AS --token web1
	try status $AS "$lock"
	assert_status 0
	assert_output_line "$lock: held"
	assert_output_matches web1
	try status $AS --json "$lock"
	assert_equal "$(jq -c '.[] | [.name, .state, .holders[].token]' <<<"$output")" "[\"$lock\",\"held\",\"web1\"]"
	try status $AS --quiet "$lock"
	assert_status 0
	assert_silent
	release_holder
	try status $AS "$lock"
	assert_status 0
	assert_output_line "$lock: free"
	try status $AS --quiet "$lock"
	assert_status 1
}

@test "status --match lists each held lock that matches once, and no other" {
	local name pid holders=()
	for name in "$lock.a" "$lock.b" "other.$lock"; do
		hold "$name" $AS
		holders+=("$HOLDER")
	done
	try status $AS --names --match "$lock.*"
	assert_status 0
	assert_equal "$(sort <<<"$output")" "$lock.a"$'\n'"$lock.b"
	assert_stderr ""
	for pid in "${holders[@]}"; do
		release_holder "$pid"
		assert_status 0
	done
}

# bats test_tags=owners
@test "status and the busy message name the holder and its reason" {
	hold "$lock" $AS --reason backup
	try status $AS "$lock"
	assert_output_line "  holder   .*@.* pid $HOLDER"
	assert_output_line " +reason +backup"
	assert_busy
	assert_stderr_matches "pid $HOLDER for .* \(backup\)"
	release_holder
}
