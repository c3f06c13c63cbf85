#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A lock in a directory is the file that flock(1) would lock, also if release 1.0.0 locked an encoded name for it.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract
load ../interop/released

# bats test_tags=flock
@test "a name with a leading dot or a percent sign excludes flock(1) on that file, in both directions" {
	local name
	for name in .app.lock 50%; do
		hold "$name" $AS
		run flock -n "$DIR/$name" true
		assert_status 1
		release_holder
		assert_status 0
		run flock "$DIR/$name" "$NETFLOCK" run $AS -q -n "$name" -- echo ran
		assert_equal "$status $output" "75 "
	done
}

# bats test_tags=flock
@test "such a name still excludes release 1.0.0, in both directions" {
	not_in_gvisor 'the signalfd that older releases need'
	local lock
	use_release 02ab648
	for lock in .app.lock 50%; do
		hold "$lock" $AS
		old assert_busy
		release_holder
		assert_status 0
		old hold "$lock" $AS
		assert_busy
		release_holder
		assert_status 0
		assert_available
	done
}

# bats test_tags=flock
@test "status shows such a lock once, whoever holds it" {
	not_in_gvisor 'the signalfd that older releases need'
	local name version
	use_release 02ab648
	for name in .app.lock 50%; do
		for version in new old; do
			$version hold "$name" $AS
			try status $AS --json
			assert_equal "$(jq -c 'map([.name, .state, .holders[].pid])' <<<"$output")" "[[\"$name\",\"held\",$HOLDER]]"
			release_holder
		done
		run flock "$DIR/$name" "$NETFLOCK" status $AS --names
		assert_output "$name"
	done
}

# bats test_tags=flock
@test "a link from one of the two files to the other does not make a run wait for itself" {
	ln -s .app.lock "$DIR/%2Eapp.lock"
	touch "$DIR/.app.lock"
	try run $AS -n .app.lock -- flock -n -E 9 "$DIR/.app.lock" true
	assert_status 9
}
