#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# A crontab under a process limit, and one with many errors.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# limited COUNT [OPTION...]: a pass in the background, as a user who has no other process but may use the test's files.
limited() {
	needs_root
	local user=(setpriv --reuid $((40000 + $$ % 20000)) --securebits +no_setuid_fixup --inh-caps +dac_override --ambient-caps +dac_override)
	background "${user[@]}" prlimit --nproc="$1" "$NETFLOCK" --crontab "$FILE" "${@:2}" shop
}

@test "under a process limit each job starts once, and inherits that limit" {
	seq -f '15 3 * * * sleep 0.1; echo %g $(prlimit --nproc --noheadings -o SOFT) >>"$STARTS"' 30 >"$FILE"
	limited 60
	finish
	assert_equal "$status:$(<"$ERR")" 0:
	assert_equal "$(sort -n "$STARTS")" "$(seq -f '%g 60' 30)"
	assert_alarms
}

@test "a fork that fails after the claim is repeated, but not for ever" {
	failing() { strace -fqq -o trace -e "inject=?fork,?vfork,clone:error=EAGAIN:when=$1" "$NETFLOCK" --crontab "$FILE" "${@:2}"; }
	crontab '# netflock: job' '15 3 * * * echo ran >>"$STARTS"'
	run -0 failing 1 shop
	assert_noted ran
	assert_alarms
	run -71 failing 1+ --ttl 2s --rerun shop/job
	assert_noted ran
}

@test "a pass prints 20 errors and counts the rest; a dry run prints all" {
	seq -f 'bad %g' 20 >"$FILE"
	pass
	assert_equal "$status ${#stderr_lines[@]}" '78 20'
	{ seq -f 'bad %g' 500 && entry job '15 3 * * *'; } >"$FILE"
	pass
	assert_equal "$status ${#stderr_lines[@]}" '78 21'
	assert_said more-errors count=480 errors=errors
	assert_noted 'job 02 03:15'
	pass --dry-run
	assert_equal "$status ${#stderr_lines[@]}" '78 500'
}

@test "errors and local lines are counted apart, and -q hides only the local ones" {
	{ seq -f 'bad %g' 21 && seq -f '@reboot true %g' 22; } >"$FILE"
	pass --as-cron
	assert_equal "$status ${#stderr_lines[@]}" '78 42'
	assert_said more-errors count=1 errors=error
	assert_said more-errors count=2 'errors=such lines'
	echo '# edited' >>"$FILE"
	pass --as-cron -q
	assert_equal "$status ${#stderr_lines[@]}" '78 21'
}

@test "the name of a job may have 512 bytes with that of its crontab" {
	local name
	printf -v name 'n%0506d' 0
	crontab "# netflock: $name" '@daily ./note job' "# netflock: ${name}x" '@daily true'
	pass --dry-run
	assert_equal "$status:$stderr" '78:netflock: shop.cron:4: the name of the job is too long'
	try --crontab "$FILE" --rerun "shop/$name"
	assert_status 0
	assert_noted 'job 02 00:00'
}

@test "a pass reads its file from a pipe, but a loop refuses one without waiting for a writer" {
	FILE=<(entry job '* * * * *') quiet_pass
	assert_noted 'job 02 03:15'
	FILE=gate pass --loop
	assert_equal "$status:$stderr" '78:netflock: gate: not a regular file'
}
