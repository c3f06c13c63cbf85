#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# for each RELEASE: 714850b5
# Hosts with a released program and with this one share a crontab: its job names, its roster and its pauses.
# shellcheck disable=SC2153,SC2154,SC2030,SC2031
load ../cli/common
load ../cli/crontab
load released

# Like use_release, but the released program has the test's clock too.
use_release_with_clock() {
	use_release "${RELEASE:=714850b5}"
	printf '#!/bin/sh\nCLOCKSHIM=%q LD_PRELOAD=%q exec %q "$@"\n' "$HOST_CLOCK" "$TOOLS/clockshim.so" "$OLD" >released
	chmod +x released
	OLD=$PWD/released
}

assert_same_jobs() {
	assert_json_kept "$(old netflock status --all --json)" "$(netflock status --all --json)" ago_ms age_ms
}

@test "both versions generate the same names for thousands of lines" {
	use_release_with_clock
	python3 "$TESTS/interop/crontab_lines.py" 1 4000 {"$HERE","$RELEASED"}/src/base/{programs,mask}.c >"$FILE"
	old names >old.names 2>/dev/null
	new names >new.names 2>/dev/null
	assert_between "$(wc -l <old.names)" 5000 10000 jobs
	assert_equal "$(diff old.names new.names | head)" '' 'renamed jobs'
}

@test "an unnamed job starts once for each due time, whichever version is first" {
	use_release_with_clock
	crontab 'A=1' '* * * * * cd . && nice -n 5 ./note job'
	old quiet_pass
	new quiet_pass
	clock 03:16
	new quiet_pass
	old quiet_pass
	assert_noted 'job 02 03:'{15,16}
	assert_equal "$(job '.name, .successes' '*')" "$(old names) 2"
	assert_same_jobs
}

check_roster() { # WRITER READER
	local fields=(HKEYS 'netflock:{shop/}:freed:#roster') before
	use_release_with_clock
	crontab "$(entry kept @yearly)" "$(entry gone @yearly)"
	$1 quiet_pass
	before=$($R "${fields[@]}" | grep ^names:)
	$2 quiet_pass
	assert_equal "$($R "${fields[@]}" | grep ^names:)" "$before" 'versions in the roster'
	assert_equal "$($2 watched)" 'gone kept'
	crontab "$(entry kept @yearly)" "$(entry added @yearly)"
	$2 quiet_pass
	assert_equal "$($1 watched)" 'added kept'
	$1 assert_alarms
	assert_same_jobs
}
@test "this version takes over the released roster, and retires a removed job" { check_roster old new; }
@test "the released version takes over this roster, and retires a removed job" { check_roster new old; }

@test "a job that is edited along with the upgrade keeps its claim and its failure" {
	use_release_with_clock
	crontab RELEASE=1 "$NIGHTLY ./note job; false"
	old pass
	sed -i s/=1/=2/ "$FILE"
	new quiet_pass
	assert_noted 'job 02 03:15'
	assert_equal "shop/$(watched) $(job .health "$(names)")" "$(names) failed"
}

@test "a job whose comment the released version ignores starts once at the upgrade, and keeps its failure" {
	local remark
	use_release_with_clock
	for remark in '' '# 3 attempts'; do
		$R FLUSHALL
		: >"$STARTS"
		clock 03:15
		crontab '# netflock: job' "$remark" "$NIGHTLY ./note job; false"
		old pass
		new quiet_pass
		assert_noted 'job 02 03:15'
		assert_equal "$(watched) $(job .health shop/job)" 'job failed'
	done
}

@test "a job that the released version has dropped leaves the catalog" {
	use_release_with_clock
	crontab '@daily true'
	new quiet_pass
	crontab '@hourly false'
	old quiet_pass
	new quiet_pass
	assert_equal "shop/$($R HGET 'netflock:{shop/}:freed:#roster' catalog | cut -d' ' -f7)" "$(names)"
}

check_pause() { # WRITER READER
	use_release_with_clock
	crontab '* * * * * ./note job'
	$1 quiet_pass
	$1 netflock --pause 1h --reason why 'shop/*'
	clock 03:30
	$2 quiet_pass
	assert_equal "$($2 job '.health, .pause.reason' '*')" 'paused why'
	assert_same_jobs
	$2 netflock --resume 'shop/*'
	$1 quiet_pass
	$1 assert_alarms
	clock 03:31
	$1 quiet_pass
	assert_noted 'job 02 03:'{15,31}
}
@test "this version obeys and ends a pause of the released one" { check_pause old new; }
@test "the released version obeys and ends a pause of this one" { check_pause new old; }
