#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,releases
# The summaries of jobs on a server that the last release uses, too.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/health
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release
}

assert_healthy() {
	for operand in "$lock" --match='*'; do
		try status --max-age 1h "$operand"
		assert_status 0
		assert_silent
	done
}
# The commands that clients have sent for ARG..., without those that scripts call.
requests() {
	local log
	"$@" || : # the server learns the scripts
	background $R MONITOR
	log=$OUT
	wait_for_line "$log" OK
	"$@" || :
	$R ECHO finished >/dev/null
	wait_for_line "$log" finished
	kill "$PID"
	finish
	grep -v ' lua\] ' "$log" | cut -s -d'"' -f2 | xargs
	rm "$log" # the next call has the same file, and must not find these lines
}

@test "a run, a failure and a skip take the same requests as with the release" {
	netflock acquire -t 1h busy
	for args in "$lock true" "$lock false" "--shared $lock true" "--with other $lock true" "-n busy true"; do
		expected=$(requests old netflock $args)
		assert_matches "$expected" EVALSHA
		assert_equal "$(requests netflock $args)" "$expected" "$args"
	done
}

@test "a success counts if the release hands the lock over to a run that fails" {
	old hold "$lock"
	background "$NETFLOCK" "$lock" false
	wait_for_waiters 1
	release_holder
	finish
	assert_healthy
	assert_equal "$(job '.successes, .failures, .skips')" '1 1 0'
}

@test "summaries open in both directions, and runs of both versions add up" {
	for side in old new old; do
		$side netflock "$lock" true
		$side try "$lock" false
		$side hold "$lock"
		$side try -n "$lock" true
		release_holder
	done
	assert_job 'success 0 6 3 3'
	assert_healthy
	old assert_healthy
	assert_json_kept "$(old netflock status --all --json)" "$(netflock status --all --json)" ago_ms age_ms
	assert_same_json history "$lock"
}

@test "claims, attempts and kept output open in both directions" {
	local sides first second call=(--schedule '0 0 29 2 *' --attempts 2 --keep-output 1k -E 9 "$lock")
	for sides in "old new" "new old"; do
		read -r first second <<<"$sides"
		$R FLUSHALL
		$first try "${call[@]}" -c 'echo broken; exit 3'
		assert_status 3
		assert_equal "$($second netflock history -q --output "$lock")" broken
		$second try status --check
		assert_status 1
		$second netflock "${call[@]}" true
		$first try "${call[@]}" true
		assert_status 9
		$first netflock status --check
		assert_json_kept "$(old netflock status --all --json)" "$(netflock status --all --json)" ago_ms age_ms
		assert_same_json history "$lock"
	done
}

@test "the release reads the results that decide a job's health as this version does" {
	local first rare=(--schedule '0 0 29 2 *')
	try "${rare[@]}" "$lock.read" false
	netflock -s "$lock.read" true
	netflock "${rare[@]}" --slots 2 "$lock.deployed" true
	try "${rare[@]}" --slots 2 "$lock.deployed" ./missing
	hold "$lock.overlap" "${rare[@]}" --slots 2
	first=$HOLDER
	netflock --schedule '* * * * *' --slots 2 "$lock.overlap" true
	release_holder "$first" 3
	old try "${rare[@]}" "$lock.repaired" false
	old netflock "${rare[@]}" --rerun "$lock.repaired" true
	for side in old new; do
		assert_equal "$($side netflock status --check --names "$lock.*" | xargs)" "$lock.overlap $lock.read" $side
	done
	old try "${rare[@]}" --slots 2 -E 9 "$lock.deployed" true
	assert_status 9
}
