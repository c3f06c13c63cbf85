#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,releases
# The summaries of jobs on a server that released programs use, too.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../cli/common
load ../cli/health
load released

setup() {
	common_setup
	$R FLUSHALL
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

# bats test_tags=long
@test "1.0.0 sees nothing foreign in a summary, and its reset-all leaves it alone" {
	use_release 02ab648
	netflock "$lock" true
	netflock expired true
	$R DEL 'netflock:{expired}'
	old try status
	assert_status 0
	assert_silent
	old try status --json
	assert_output '[]'
	old try history --json
	assert_equal "$(jq -c 'map(.name)' <<<"$output")$stderr" "[\"$lock\"]"
	assert_same_json history "$lock"
	before=$($R FLUSHALL >/dev/null; old netflock reset-all --force 2>&1)
	netflock "$lock" true
	assert_equal "$(old netflock reset-all --force 2>&1)" "$before"
	assert_job 'success 0 1 0 0'
}

assert_same_requests() { # COMMIT
	use_release "$1"
	netflock acquire -t 1h busy
	for args in "$lock true" "$lock false" "--shared $lock true" "--with other $lock true" "-n busy true"; do
		expected=$(requests old netflock $args)
		assert_matches "$expected" EVALSHA
		assert_equal "$(requests netflock $args)" "$expected" "$args"
	done
}

# bats test_tags=long
@test "a run, a failure and a skip take the same requests as with 1.0.0" {
	assert_same_requests 02ab648
}

# bats test_tags=long
@test "a run, a failure and a skip take the same requests as with 1.4.0" {
	assert_same_requests 2378856f
}

# bats test_tags=long
@test "a run, a failure and a skip take the same requests as with 1.5.0" {
	assert_same_requests 0f13ed68
}

@test "a run, a failure and a skip take the same requests as with 1.6.0" {
	assert_same_requests 0d2e9024
}

# bats test_tags=long
@test "a success under 1.0.0 counts, also after its later failure and while it holds the lock" {
	use_release 02ab648
	old netflock "$lock" true
	assert_healthy
	assert_job 'success 0 1 0 0'
	old try "$lock" false
	assert_healthy
	assert_job 'failure 1 1 1 0'
	old hold "$lock"
	assert_healthy
	release_holder "$HOLDER" 1
}

# bats test_tags=long
@test "a success under 1.0.0 counts with --shared, --slots, --min-hold and --once-per" {
	use_release 02ab648
	for options in --shared '--slots 2' '--min-hold 1h' '--once-per 1h'; do
		$R FLUSHALL
		old netflock $options "$lock" true
		assert_healthy
		assert_job 'success 0 1 0 0'
	done
}

# bats test_tags=long
@test "a success under 1.0.0 is not lost when the job then fails under this version" {
	use_release 02ab648
	old netflock "$lock" true
	success=$(job .last_success.time)
	for _ in 1 2 3; do try --keep-history 1 "$lock" false; done
	assert_job 'failure 1 1 3 0'
	assert_healthy
	assert_equal "$(job .last_success.time)" "$success"
}

assert_counted_once() { # COMMIT
	use_release "$1"
	for side in new old new old new; do $side netflock "$lock" true; done
	assert_job 'success 0 5 0 0'
	hold "$lock"
	background "$OLD" "$lock" true
	wait_for_waiters 1
	release_holder
	finish
	netflock "$lock" true
	assert_job 'success 0 8 0 0'
}

# bats test_tags=long
@test "runs of 1.0.0 and this version in turn are each counted once" {
	assert_counted_once 02ab648
}

# bats test_tags=long
@test "runs of 1.4.0 and this version in turn are each counted once" {
	assert_counted_once 2378856f
}

# bats test_tags=long
@test "runs of 1.5.0 and this version in turn are each counted once" {
	assert_counted_once 0f13ed68
}

@test "runs of 1.6.0 and this version in turn are each counted once" {
	assert_counted_once 0d2e9024
}

assert_hand_over_counts() { # COMMIT
	use_release "$1"
	old hold "$lock"
	background "$NETFLOCK" "$lock" false
	wait_for_waiters 1
	release_holder
	finish
	assert_healthy
	assert_equal "$(job '.successes, .failures, .skips')" '1 1 0'
}

# bats test_tags=long
@test "a success counts if 1.0.0 hands the lock over to a run that fails" {
	assert_hand_over_counts 02ab648
}

# bats test_tags=long
@test "a success counts if 1.4.0 hands the lock over to a run that fails" {
	assert_hand_over_counts 2378856f
}

# bats test_tags=long
@test "a success counts if 1.5.0 hands the lock over to a run that fails" {
	assert_hand_over_counts 0f13ed68
}

@test "a success counts if 1.6.0 hands the lock over to a run that fails" {
	assert_hand_over_counts 0d2e9024
}

assert_summaries_add_up() { # COMMIT
	use_release "$1"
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

# bats test_tags=long
@test "the summaries of 1.1.0 open in both directions, and runs of both versions add up" {
	assert_summaries_add_up a37e884
}

# bats test_tags=long
@test "so do the summaries of 1.2.0" {
	assert_summaries_add_up 490fd1d
}

# bats test_tags=long
@test "so do the summaries of 1.3.0" {
	assert_summaries_add_up 714850b5
}

# bats test_tags=long
@test "so do the summaries of 1.4.0" {
	assert_summaries_add_up 2378856f
}

# bats test_tags=long
@test "so do the summaries of 1.5.0" {
	assert_summaries_add_up 0f13ed68
}

@test "the summaries of 1.6.0 open in both directions, and runs of both versions add up" {
	assert_summaries_add_up 0d2e9024
}

assert_claims_open() { # COMMIT
	local sides first second call=(--schedule '0 0 29 2 *' --attempts 2 --keep-output 1k -E 9 "$lock")
	use_release "$1"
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

# bats test_tags=long
@test "the claims, attempts and kept output of 1.2.0 open in both directions" {
	assert_claims_open 490fd1d
}

# bats test_tags=long
@test "so do the claims, attempts and kept output of 1.3.0" {
	assert_claims_open 714850b5
}

# bats test_tags=long
@test "so do the claims, attempts and kept output of 1.4.0" {
	assert_claims_open 2378856f
}

# bats test_tags=long
@test "so do the claims, attempts and kept output of 1.5.0" {
	assert_claims_open 0f13ed68
}

@test "the claims, attempts and kept output of 1.6.0 open in both directions" {
	assert_claims_open 0d2e9024
}

# bats test_tags=long
@test "a lock that 1.0.0 acquires for a script is no job" {
	use_release 02ab648
	old netflock release "$lock" "$(old netflock acquire "$lock")"
	try status --all --names
	assert_silent
}

@test "jobs that last ran under 0.1 are listed and checked" {
	use_release a1bdf3a
	old netflock good true
	old try bad false
	old hold running
	try status --all --json
	assert_equal "$(jq -r 'sort_by(.name)[] | "\(.name) \(.state) \(.last_result)"' <<<"$output" | xargs)" \
		'bad free failure good free success running held null'
	try status --max-age 1h --names good bad
	assert_status 1
	assert_output bad
	release_holder
	assert_status 0
	old netflock good true
}

@test "a job keeps its summary when 0.1 has made its lock anew" {
	use_release a1bdf3a
	netflock "$lock" true
	$R DEL "netflock:{$lock}" "netflock:{$lock}:history"
	old hold "$lock"
	assert_job 'success 0 1 0 0'
	assert_healthy
	release_holder
}

assert_same_health() { # COMMIT
	local first rare=(--schedule '0 0 29 2 *')
	use_release "$1"
	try "${rare[@]}" "$lock.read" false
	netflock -s "$lock.read" true
	netflock "${rare[@]}" --slots 2 "$lock.deployed" true
	try "${rare[@]}" --slots 2 "$lock.deployed" ./missing
	hold "$lock.overlap" "${rare[@]}" --slots 2
	first=$HOLDER
	netflock --schedule '* * * * *' --slots 2 "$lock.overlap" true
	release_holder "$first" 3
	old try "${rare[@]}" "$lock.repaired" false
	old netflock "$lock.repaired" true
	for side in old new; do
		assert_equal "$($side netflock status --check --names "$lock.*" | xargs)" "$lock.overlap $lock.read" $side
	done
	old try "${rare[@]}" --slots 2 -E 9 "$lock.deployed" true
	assert_status 9
}

# bats test_tags=long
@test "1.2.0 reads the results that decide a job's health as this version does" {
	assert_same_health 490fd1d
}

# bats test_tags=long
@test "1.4.0 reads the results that decide a job's health as this version does" {
	assert_same_health 2378856f
}

# bats test_tags=long
@test "1.5.0 reads the results that decide a job's health as this version does" {
	assert_same_health 0f13ed68
}

@test "1.6.0 reads the results that decide a job's health as this version does" {
	assert_same_health 0d2e9024
}

@test "a failed job stays failed in every view, however many readers of 1.0.0 have succeeded since" {
	local view
	use_release 02ab648
	try --schedule '0 0 29 2 *' "$lock" false
	for _ in 1 2 3; do old netflock -s "$lock" true; done
	netflock acquire "$lock" >/dev/null # the table lists only locks that are in use
	for view in '' "$lock" --all "--all $lock"; do
		assert_equal "$(netflock status --json $view | jq -r '.[].health')" failed "health in 'status $view'"
	done
}

# bats test_tags=long
@test "the history shows that an old client's reader, or its failed start after a success, decides nothing" {
	local release token rare=(--schedule '0 0 29 2 *')
	health() { echo "$(job .health) $(job .health "--match=$lock")"; }
	for release in 02ab648 a37e884 490fd1d; do
		use_release $release
		lock+=.$release
		try "${rare[@]}" "$lock" false
		old netflock -s "$lock" true
		assert_equal "$(health)" 'failed failed' $release
		try "${rare[@]}" "$lock" ./missing
		token=$(netflock acquire "$lock")
		assert_equal "$(health) $(netflock status --json | jq -r '.[].health')" 'failed failed failed' $release
		netflock release "$lock" "$token"
		old netflock "$lock" true
		old netflock -s "$lock" true
		assert_equal "$(health)" 'ok ok' $release
	done
	lock+=.deployed
	old try "${rare[@]}" "$lock" ./missing
	try status --prometheus "$lock"
	assert_output_line 'netflock_failed.* 1'
	old netflock "${rare[@]}" "$lock" true
	old try "${rare[@]}" "$lock" ./missing
	assert_equal "$(health)" 'ok ok'
}

# bats test_tags=long
@test "a job with slots that has failed under 1.2.0 is repaired by a run by hand" {
	use_release 490fd1d
	old try --schedule '0 0 29 2 *' --slots 2 "$lock" false
	netflock --slots 2 "$lock" true
	assert_equal "$(job '.health, .successes')" 'ok 1'
	lock+=.later
	old try --schedule '0 0 29 2 *' --slots 2 "$lock" false
	old try "$lock" false
	netflock -s "$lock" true
	assert_equal "$(job .health)" failed
	netflock --slots 2 "$lock" true
	assert_equal "$(job .health)" ok
}
