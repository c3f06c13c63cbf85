#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,releases
# Hosts with the last release and with this one share a crontab: its job names, its roster and its pauses.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/crontab
load released

setup() {
	crontab_setup
	use_release_with_clock
}

assert_same_jobs() {
	assert_json_kept "$(old netflock status --all --json)" "$(netflock status --all --json)" ago_ms age_ms
}

@test "both versions generate the same names for thousands of lines" {
	local sources
	mapfile -t sources < <(find "$RELEASED/src/base" -name programs.c -o -name mask.c)
	assert_equal "${#sources[@]}" 2 'released sources'
	python3 "$TESTS/cli/interop/crontab_lines.py" "${TEST_SEED:-1}" 4000 \
		"$HERE"/src/base/{text/programs,secrets/mask}.c "${sources[@]}" >"$FILE"
	old names >old.names 2>/dev/null
	new names >new.names 2>/dev/null
	assert_between "$(wc -l <old.names)" 5000 10000 jobs
	assert_equal "$(diff old.names new.names | head)" '' 'renamed jobs'
}

@test "an unnamed job starts once for each due time, whichever version is first" {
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

has_made_pass() { [ -e "$1" ] && ! pgrep -P "$PID" >/dev/null; }
# run_loop MARK: stop it after its first pass.  The last job is new, so it runs even if all other jobs are skipped.
run_loop() {
	crontab "$(entry named '* * * * *')" '* * * * * flock -n file ./note plain' "$(entry "$1" '* * * * *' '' "touch $PWD/$1")"
	background "$NETFLOCK" --crontab "$FILE" --as-cron --loop shop
	wait_until has_made_pass "$1"
	kill "$PID"
	finish
	assert_status 0
}

@test "a loop is restarted with this version, and then with the release again, and no due time is lost or repeated" {
	local step
	for step in old-15 new-15 new-16 old-16 old-17; do
		clock "03:${step#*-}"
		${step%-*} run_loop $step
	done
	assert_noted {named,plain}' 02 03:'{15,16,17} {old,new}'-15 02 03:15' {old,new}'-16 02 03:16' 'old-17 02 03:17'
	old assert_alarms
	assert_same_jobs
}

check_roster() { # WRITER READER
	local fields=(HKEYS 'netflock:{shop/}:freed:#roster') before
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
	crontab RELEASE=1 "$NIGHTLY ./note job; false"
	old pass
	sed -i s/=1/=2/ "$FILE"
	new quiet_pass
	assert_noted 'job 02 03:15'
	assert_equal "shop/$(watched) $(job .health "$(names)")" "$(names) failed"
}

@test "a job that the released version has dropped leaves the catalog" {
	crontab '@daily true'
	new quiet_pass
	crontab '@hourly false'
	old quiet_pass
	new quiet_pass
	assert_equal "shop/$($R HGET 'netflock:{shop/}:freed:#roster' catalog | cut -d' ' -f7)" "$(names)"
}

check_pause() { # WRITER READER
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
