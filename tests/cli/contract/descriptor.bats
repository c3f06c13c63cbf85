#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# "netflock FD" holds a lock until the last copy of FD is closed. The competitors have no descriptor, so that only the
# server can exclude them.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract
load ../../lib/bats/descriptor

# -n waits one I/O timeout at most for a keeper on its host, which a loaded machine may exceed.
PATIENT="-t 5m --io-timeout 30s"

@test "a descriptor is locked if the backend can do that, and refused otherwise" {
	needs_kernel lock_lists
	use_file
	script_of 'netflock "$@" 9 9>"$FILE"' $AS
	if can descriptor; then
		assert_status 0
		assert_silent
	else
		assert_status 64
		assert_stderr "netflock: 'netflock FD' is not possible with --url file:"
	fi
}

# bats test_tags=descriptor,own-code
@test "a descriptor's lock outlasts its ttl, and is released when the last copy is closed" {
	use_file
	terms 1200
	lock_shell $AS $TERMS
	spawn 'sleep 1000'
	close_shell
	assert_busy $TERMS
	try run $AS $TERMS -w "$((TTL + RENEWAL))ms" "$lock" -- true
	assert_status 75
	start_waiter $TERMS
	kill "$CHILD"
	assert_waiter_ran
}

# bats test_tags=descriptor
@test "a descriptor is not locked while a run holds its path, and --unlock releases it while it stays open" {
	use_file
	hold "$lock" $AS
	open_shell
	in_shell "netflock $AS -n 9"
	assert_status 75
	release_holder
	in_shell "netflock $AS -n 9"
	assert_status 0
	assert_busy
	in_shell 'netflock --unlock 9'
	assert_status 0
	assert_available
	close_shell
}

# bats test_tags=descriptor
@test "-n succeeds at once after the descriptor was closed" {
	use_file
	script_of 'for i in {1..10}; do
		netflock "$@" -n 9 9>"$FILE" && netflock "$@" -n 9 9>"$FILE" && netflock run "$@" -n "$FILE" true || exit
	done' $AS $PATIENT
	assert_status 0
}

# bats test_tags=pid
@test "-n succeeds at once after the script of acquire --pid has ended" {
	needs_kernel pidfd
	script_of 'for i in {1..10}; do
		(script=$BASHPID; netflock acquire -n --pid "$script" "$@"; exit) && netflock run -n "$@" true || exit
	done' $AS $PATIENT "$lock"
	assert_status 0
}

# bats test_tags=descriptor,own-code
@test "reset stops the holders of a descriptor and their children, but no daemon that has closed it" {
	needs_kernel lock_lists
	local holder step
	use_file
	terms 1500 # a quorum notices a reset only at its next renewal
	lock_shell $AS $TERMS
	spawn 'sleep 1000'
	holder=$CHILD
	spawn 'sleep 1000 9>&-'
	step=$CHILD
	spawn 'setsid sleep 1000 9>&-'
	wait_until runs_sleep "$step"
	wait_until runs_sleep "$CHILD"
	try reset $AS "$lock"
	assert_status 0
	wait_until processes_gone "$SH" "$holder" "$step"
	wait_until no_keeper
	assert_available
	! process_gone "$CHILD" || fail "the daemon was stopped"
	kill "$CHILD"
}
