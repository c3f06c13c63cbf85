#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# acquire, held, renew and release work by token, also when a token is used again.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# Acquire $lock for $SCRIPT, with --pid where the backend needs it; the token is in $output.
acquire() {
	if can lease; then try acquire $AS -t 30s "$@" "$lock"; else try acquire $AS --pid "$SCRIPT" "$@" "$lock"; fi
}

@test "held and renew accept the token of a running command, and no other" {
	local verb
	hold "$lock" $AS --token web1
	for verb in held renew; do
		try $verb $AS "$lock" web1
		assert_status 0
		try $verb $AS "$lock" web2
		assert_status 1
		assert_said unknown-token
	done
	release_holder
	assert_status 0
	try held $AS "$lock" web1
	assert_status 1
}

# bats test_tags=server
@test "a script holds the lock from acquire to release, and another token cannot release it" {
	can lease || needs_kernel pidfd
	local token verb
	start_script
	acquire
	assert_status 0
	token=$output
	try release $AS "$lock" other
	assert_status 1
	try held $AS "$lock" "$token"
	assert_status 0
	start_waiter
	try release $AS "$lock" "$token"
	assert_status 0
	assert_waiter_ran
	for verb in held renew release; do
		try $verb $AS "$lock" "$token"
		assert_status 1
	done
	end_script
}

# bats test_tags=lease
@test "renew --ttl sets the lease and renew --add extends it, up to the longest times that they take" {
	local verb year=$((365 * 24 * 3600000))
	acquire -t 30s --token web1
	assert_lease 1 30000
	try renew $AS -t 365d "$lock" web1
	assert_status 0
	assert_lease $((year - 100000)) $year
	try renew $AS --add 365d "$lock" web1
	assert_status 0
	assert_lease $((2 * year - 100000)) $((2 * year))
	for verb in held release; do
		try $verb $AS "$lock" web1
		assert_status 0
	done
}

# bats test_tags=pid
@test "acquire --pid releases the lock when the script ends" {
	needs_kernel pidfd
	start_script
	acquire --pid "$SCRIPT"
	assert_status 0
	start_waiter
	end_script
	assert_waiter_ran
}

# bats test_tags=pid
@test "acquire --pid stops the script after a reset, but not after its own release" {
	needs_kernel pidfd
	start_script
	acquire --pid "$SCRIPT" --token web1
	assert_status 0
	try release $AS "$lock" web1
	assert_status 0
	wait_until no_keeper
	if process_gone "$SCRIPT"; then fail "the script was stopped"; fi
	acquire --pid "$SCRIPT" --token web1
	assert_status 0
	try reset $AS --token web1 "$lock"
	assert_status 0
	wait_until process_gone "$SCRIPT"
	finish "$SCRIPT"
	assert_status 143
}
@test "a second run with the holder's token is kept out, and may use that token after the holder" {
	hold "$lock" $AS --token web1
	assert_busy --token web1
	start_waiter --token web1
	assert_busy
	assert_equal "$(<"$OUT")" "" "what ran beside the holder"
	release_holder
	assert_status 0
	assert_waiter_ran
	assert_available --token web1
}

# bats test_tags=pid,own-code
@test "a script that waited behind a holder with the same token is stopped when it loses the lock" {
	needs_kernel pidfd
	local first cause
	terms 1500
	for cause in reset vanish; do
		start_script
		first=$SCRIPT
		acquire --token web1
		assert_status 0
		start_script
		background "$NETFLOCK" acquire $AS $TERMS --token web1 --pid "$SCRIPT" "$lock"
		wait_until "$WAITING"
		try release $AS "$lock" web1
		assert_status 0
		finish
		assert_equal "$status $(<"$OUT")" "0 web1"
		if [ $cause = reset ]; then netflock reset $AS --token web1 "$lock"; else vanish; fi
		wait_until process_gone "$SCRIPT"
		finish "$SCRIPT"
		assert_status 143
		SCRIPT=$first end_script
		wait_until no_keeper
	done
}

# bats test_tags=lease,own-code
@test "renew --add does not change the length of later renewals" {
	local left
	acquire -t 30s --token web1
	try renew $AS --add 10m "$lock" web1
	assert_status 0
	left=$(lease_left)
	# A renewal for 30 s leaves the end where it is. One for the added time would undo this pause.
	pause 400
	try renew $AS "$lock" web1
	assert_status 0
	assert_lease 1 $((left - 390))
}

# bats test_tags=slots
@test "held, renew, release and reset --token find a token among more than 500 holders" {
	local verb
	seq 500 | xargs -P 2 -I {} "$NETFLOCK" acquire $AS --slots 1000 -t 10m --token 'other{}' "$lock" >/dev/null
	# These leases end last, so a list of the first 500 holders does not have them.
	acquire --slots 1000 -t 20m --token web1
	assert_status 0
	acquire --slots 1000 -t 20m --token web2
	assert_status 0
	for verb in held renew release; do
		try $verb $AS "$lock" web1
		assert_status 0
	done
	try reset $AS --now --token web2 "$lock"
	assert_status 0
	try status $AS --json "$lock"
	assert_equal "$(jq '.[].holder_count' <<<"$output")" 500 "holders left"
}

# In ms, they overflow 64 bits of nanoseconds, the 14 digits that Lua prints, and nearly Redis' own clock.
# bats test_tags=key,own-code
@test "the token commands, status and a waiter work with any expiry that Redis accepts" {
	local ms hour=3600000
	for ms in 9999999999000 200000000000000 9000000000000000000; do
		each_server SET "$KEY" web1 PX $ms
		try held $AS "$lock" web1
		assert_status 0
		try renew $AS "$lock" web1
		assert_status 0
		assert_lease $((ms - hour)) $ms
		try renew $AS --add 2h "$lock" web1
		assert_status 0
		assert_lease $((ms + hour)) $((ms + 3 * hour))
		try status $AS "$lock"
		assert_output_line "$lock: held"
		assert_output_matches "lease ends in [^-]"
		assert_busy
		assert_stderr_matches "lease ends in [^-]"
		start_waiter
		try release $AS "$lock" web1
		assert_status 0
		assert_waiter_ran
	done
}
