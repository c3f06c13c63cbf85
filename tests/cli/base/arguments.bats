#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=base
# Only the names of a command's programs are stored.  unit/base/test_programs.c has the shell syntax, and
# contract/arguments.bats the other backends.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/monitor

setup() {
	local program
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	mkdir bin
	for program in curl ssh sudo dump pack; do ln -s /bin/true bin/$program; done
	ln -s "$NETFLOCK" flock
	PATH=$PWD/bin:$PATH
}

last_command() { netflock history --json "${1:-$lock}" | jq -r '.[0].command'; }

# What is stored, and a shell command.
ROWS=(
	'curl|curl -d @report.json https://hooks.example.com/T01/S3CR3T'
	'curl|true && curl "https://example.com/cron.php?key=S3CR3T"'
	'dump, pack|KEY=S3CR3T dump S3CR3T 2>S3CR3T | pack -k S3CR3T # ; S3CR3T'
	'pack|echo S3CR3T | env KEY=S3CR3T timeout 1h pack S3CR3T'
	'dump|sudo -u S3CR3T dump S3CR3T'
	'ssh|ssh db "dump; S3CR3T"'
	'dump|for key in S3CR3T; do dump $key; done'
	'dump|dump "$(echo "a; S3CR3T")"'
	'dump|dump; case a in b | S3CR3T) pack ;; esac'
	'/bin/sh|sudo -p S3CR3T dump'
)

@test "the history of a shell command has its programs, and no request has an argument" {
	local row count=0
	start_monitor
	for row in "${ROWS[@]}" $'dump|dump <<END\nS3CR3T\nEND' "dump, pack|dump $(printf 'S3CR3T %.0s' {1..9000}); pack"; do
		netflock "$lock.$((++count))" -c "${row#*|}"
		assert_equal "$(last_command "$lock.$count")" "${row%%|*}" "the command for ${row:0:80}"
	done
	assert_sent_no_secret 'dump, pack'
}

@test "the command gets its arguments, but the history and the report do not" {
	try --report report "$lock" -- echo $SECRET
	assert_output $SECRET
	assert_equal "$(last_command) $(jq -r .command report)" 'echo echo'
}

@test "a waiter sends no argument" {
	hold "$lock"
	start_monitor
	background "$NETFLOCK" "$lock" -- dump $SECRET
	local waiter=$PID
	wait_for_waiters 1
	release_holder
	finish "$waiter"
	assert_sent_no_secret dump
}

@test "the claim of a due time sends no argument" {
	start_monitor
	netflock --schedule '* * * * *' "$lock" -c "dump; sudo -p $SECRET pack"
	assert_sent_no_secret 'dump\t'
}

@test "the flock link sends no argument" {
	start_monitor
	./flock file dump $SECRET 3>&- 4>&-
	./flock file -c "pack $SECRET" 3>&- 4>&-
	assert_sent_no_secret dump pack
}

@test "a crontab sends no argument, input or variable" {
	printf '%s\n' "KEY=$SECRET" "* * * * * dump $SECRET%$SECRET" '# netflock: named' "* * * * * pack $SECRET # $SECRET" \
		"61 * * * * curl $SECRET" >shop.cron
	start_monitor
	try --crontab shop.cron "$lock"
	assert_equal "$(last_command "$lock/named")" pack
	assert_sent_no_secret "$lock/dump-"
}

@test "a failed start sends no argument that stands in place of the program" {
	start_monitor
	run -127 netflock --keep-output 1k "$lock" "dump $SECRET"
	run -127 netflock --keep-output 1k "$lock" KEY=$SECRET dump
	run -127 netflock --keep-output 1k curl $SECRET
	run -127 netflock --keep-output 1k "$lock" ./missing $SECRET
	assert_equal "$(netflock history --json "$lock" | jq -c 'map(.command)')" '["./missing",null,null]'
	assert_sent_no_secret "cannot run './missing'"
}

@test "the arguments of another program that holds a file lock are not shown" {
	run flock "$lock" env KEY=$SECRET "$NETFLOCK" status -u "file:$PWD" --json "$lock"
	assert_equal "$(jq -r '.[].holders[].command' <<<"$output")" "$NETFLOCK"
}

URL=postgres://app:hunter2@db/shop

assert_masked() {
	[[ $1 == *'postgres://app:***@db/shop'* ]] || fail "the masked URL is missing: $1"
	[[ $1 != *hunter2* ]] || fail "the password is shown: $1"
}

@test "the reason of a reset is masked" {
	hold "$lock"
	try reset --reason "moved to $URL" "$lock"
	assert_status 0
	finish "$HOLDER"
	assert_masked "$(holder_stderr)"
	assert_masked "$(netflock history --json "$lock")"
}

@test "a shell command that was given without -c is masked in the error, which has the hint" {
	try "$lock" "psql $URL"
	assert_status 127
	assert_said_only shell-command
	assert_masked "$stderr"
}
