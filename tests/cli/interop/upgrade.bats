#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs,releases plain-only
# The newest upgrade table in CHANGES.md, on jobs that the last release has run.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common
load released

setup() {
	common_setup
	use_release
	cd "$BATS_TEST_TMPDIR" || return
	export lock PATH=$PWD/bin:$PATH
	mkdir bin
	# "netflock" is the program that "old" or "new" has chosen.
	printf '#!/bin/sh\nexec "$NETFLOCK" "$@"\n' >bin/netflock
	chmod +x bin/netflock
}

# The job is the script FILES.
write_job() { printf '%s\n' "$@" >FILES; }
# assert_results OLD NEW: the job's status and its last line of output, with each program.
assert_results() {
	local side
	for side in old new; do
		$side run sh FILES 3>&- 4>&-
		assert_matches "$status ${output##*$'\n'}" "^$1" "$side: $(<FILES)"$'\n'"$output"$'\nresult'
		shift
	done
}
assert_in_table() {
	grep -m 1 -A 999 '^| Who is affected' "$HERE/CHANGES.md" | sed '/^$/,$d' >table
	grep -qF "\`$1\`" table || fail "the table in CHANGES.md lacks '$1'"
}
# finds COMMAND TEXT: the table has this command, which prints TEXT with the release.
finds() {
	assert_in_table "$1"
	assert_matches "$(old sh -c "${1/NAME/$lock}" 2>&1)" "$2" "$1"
}
# assert_step EDIT RESULT: after this edit, the job has the same result with both programs.
assert_step() {
	sed -i "$1" FILES
	assert_results "$2" "$2"
}

# write_failing_job CALL SCRIPT: the job fails beside a step.  It prints whether the lock was busy then, and ends the step.
write_failing_job() {
	printf '%s\n' "$2" 'sleep .3; exit 1' >script
	write_job "$1 sh script" "netflock -qw $(lasting 500)ms \$lock true; result=\$?" \
		'until [ -s pid ]; do :; done; kill $(cat pid) 2>&- && result="$result ran"; rm pid; netflock $lock true; echo $result'
}
STEP='sleep 600 >log 2>&1 & echo $! >pid'
finds_kept() {
	assert_in_table 'kept for'
	old sh -c "$(head -n 1 FILES)" 2>/dev/null 3>&- 4>&- || :
	wait_until eval 'old netflock status "$lock" | grep -q "kept for"'
	kill "$(<pid)"
	old netflock "$lock" true
	rm pid
}

@test "a plain line with &> that may fail gets || true, and one that starts a daemon gets &" {
	write_job 'echo "@yearly $LINE" >cron; netflock --crontab cron --as-cron $lock-$$' \
		'name=$(netflock status --all --names "$lock-$$/*"); netflock --crontab cron --as-cron --rerun $name' \
		'netflock history --json $name | grep -o "\"status\":[0-9]*"'
	LINE='false &>/dev/null' assert_results '0 .*:0' '0 .*:1'
	LINE='false &>/dev/null || true' assert_results '0 .*:0' '0 .*:0'
	LINE='false &>/dev/null &' assert_results '0 .*:0' '0 .*:0'
	assert_in_table '\|\| true'
}

@test "a shell behind a wrapper gets >log 2>&1" {
	write_job 'netflock $lock nice sh -c "false &>log"'
	assert_results '0 ' '126 '
	finds "grep '&>' FILES" nice
	assert_step 's/&>log/>log 2>\&1/' '1 '
}

@test "a script under the link waits for a step that lacks the descriptor" {
	lock=$(realpath .)/file
	write_failing_job 'bash -c '\''exec -a flock "$NETFLOCK" "$@"'\'' - -o $lock' "$STEP"
	assert_results '0 75 ran' '0 0 ran'
	finds_kept
	assert_in_table 'trap wait EXIT'
	sed -i '1s/^/trap wait EXIT; /; s/600/.5/' script
	assert_results '0 0$' '0 0$'
}

@test "a command whose step must not outlast the lock gets --kill-all" {
	write_failing_job 'netflock $lock' "$STEP"
	finds_kept
	write_failing_job "netflock -T $(lasting 300)ms \$lock" "$STEP"
	assert_results '0 75 ran' '0 0 ran'
	assert_in_table '--kill-all'
	assert_step '1s/ -T / --kill-all&/' '0 0$'
}

@test "a quiet job starts its helper as the warning says" {
	write_failing_job '2>said netflock -q $lock' "$STEP"
	echo 'echo $result $(wc -l <said)' >>FILES
	assert_results '0 75 ran 0' '0 75 ran 1'
	assert_in_table 'setsid -f SERVICE >LOG 2>&1'
	sed -i '1s/.*/setsid -f sh -c '\''echo $$ >pid; exec sleep 600'\'' >log 2>\&1/' script
	assert_results '0 0 ran 0' '0 0 ran 0'
}
