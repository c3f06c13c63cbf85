#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A lock in a directory is the file that flock(1) would lock, also if its name is encoded.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# bats test_tags=flock
@test "a name with a leading dot or a percent sign excludes flock(1) on its literal and its encoded file" {
	local name file
	for name in .app.lock:.app.lock .app.lock:%2Eapp.lock 50%:50% 50%:50%25; do
		file=$DIR/${name#*:} name=${name%:*}
		hold "$name" $AS
		run flock -n "$file" true
		assert_status 1
		release_holder
		assert_status 0
		run flock "$file" "$NETFLOCK" run $AS -q -n "$name" -- echo ran
		assert_equal "$status $output" "75 "
		run flock "$file" "$NETFLOCK" status $AS --names
		assert_output "$name"
	done
}

# bats test_tags=flock
@test "status shows such a lock once" {
	local name
	for name in .app.lock 50%; do
		hold "$name" $AS
		try status $AS --json
		assert_equal "$(jq -c 'map([.name, .state, .holders[].pid])' <<<"$output")" "[[\"$name\",\"held\",$HOLDER]]"
		release_holder
	done
}

# bats test_tags=flock
@test "a link from one of the two files to the other does not make a run wait for itself" {
	ln -s .app.lock "$DIR/%2Eapp.lock"
	touch "$DIR/.app.lock"
	try run $AS -n .app.lock -- flock -n -E 9 "$DIR/.app.lock" true
	assert_status 9
}
