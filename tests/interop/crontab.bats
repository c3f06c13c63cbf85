#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,releases others=full
# for each RELEASE: 714850b5 2378856f 0f13ed68 0d2e9024
# Hosts with a released program and with this one share a crontab: its job names, its roster and its pauses.
# shellcheck disable=SC2153,SC2154,SC2030,SC2031
load ../cli/common
load ../cli/crontab
load released

: "${RELEASE:=0d2e9024}"

assert_same_jobs() {
	assert_json_kept "$(old netflock status --all --json)" "$(netflock status --all --json)" ago_ms age_ms
}

@test "both versions generate the same names for thousands of lines" {
	local sources
	use_release_with_clock "$RELEASE"
	mapfile -t sources < <(find "$RELEASED/src/base" -name programs.c -o -name mask.c)
	assert_equal "${#sources[@]}" 2 'released sources'
	python3 "$TESTS/interop/crontab_lines.py" "${TEST_SEED:-1}" 4000 \
		"$HERE"/src/{base/text/programs,base/secrets/mask,crontab/parse/frozen}.c "${sources[@]}" >"$FILE"
	old names >old.names 2>/dev/null
	new names >new.names 2>/dev/null
	assert_between "$(wc -l <old.names)" 5000 10000 jobs
	assert_equal "$(diff old.names new.names | head)" '' 'renamed jobs'
}

@test "an unnamed job starts once for each due time, whichever version is first" {
	use_release_with_clock "$RELEASE"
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
	use_release_with_clock "$RELEASE"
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
	use_release_with_clock "$RELEASE"
	crontab RELEASE=1 "$NIGHTLY ./note job; false"
	old pass
	sed -i s/=1/=2/ "$FILE"
	new quiet_pass
	assert_noted 'job 02 03:15'
	assert_equal "shop/$(watched) $(job .health "$(names)")" "$(names) failed"
}

# bats test_tags=long
@test "a job whose comment 1.3.0 ignores starts once at the upgrade, and keeps its failure" {
	local remark
	use_release_with_clock 714850b5
	for remark in '' '# 3 attempts'; do
		$R FLUSHALL
		: >"$STARTS"
		clock 03:15
		crontab '# netflock: job' "$remark" "$NIGHTLY ./note job; false"
		old pass
		new quiet_pass
		clock 03:16
		new quiet_pass
		assert_noted 'job 02 03:15'
		assert_equal "$(watched) $(job .health shop/job)" 'job failed'
	done
}

released_on_host() { NETFLOCK=$OLD run -78 on_host "$1"; }

# bats test_tags=long
@test "such a job starts once while the hosts are upgraded one by one, and then gets its name" {
	local generated
	use_release_with_clock 714850b5
	crontab '# netflock: job' '' '* * * * * ./note job'
	released_on_host b
	generated=$(watched)
	on_host a --as-cron
	for minute in 16 17 18 40; do # the last one follows an outage
		clock "03:$minute"
		on_host a --as-cron
		released_on_host b
	done
	assert_equal "$(watched)" "$generated"
	assert_alarms
	run -0 on_host a -v
	assert_matches "$output" 'host b made its last pass with netflock 1.3.0'
	for minute in 41 42 43; do
		clock "03:$minute"
		on_host a --as-cron
		on_host b --as-cron
	done
	assert_noted 'job 02 03:'{15,16,17,18,40,41,42,43}
	assert_equal "$(watched)" job
	assert_alarms
}

# bats test_tags=long
@test "such a job follows a host that goes back to 1.3.0, and stays exclusive" {
	use_release_with_clock 714850b5
	crontab '# netflock: job' '' '20 3 * * * ./note job; false'
	on_host a --as-cron
	released_on_host b
	for minute in 16 20; do
		clock "03:$minute"
		run "-$((minute == 20))" on_host a --as-cron
		released_on_host b
	done
	assert_noted 'job 02 03:20'
	assert_alarms "$(watched)"
	run -1 netflock --crontab "$FILE" --rerun "shop/$(watched)"
	assert_noted 'job 02 03:'{20,20}
}

# bats test_tags=long
@test "a job keeps its name beside a 1.3.0 host whose file has the comment directly before it" {
	use_release_with_clock 714850b5
	crontab '# netflock: job' '* * * * * ./note job'
	NETFLOCK=$OLD on_host b
	sed -i 1G "$FILE"
	clock 03:16
	on_host a
	assert_equal "$(watched)" job
	assert_noted 'job 02 03:'{15,16}
}

@test "a job that the released version has dropped leaves the catalog" {
	use_release_with_clock "$RELEASE"
	crontab '@daily true'
	new quiet_pass
	crontab '@hourly false'
	old quiet_pass
	new quiet_pass
	assert_equal "shop/$($R HGET 'netflock:{shop/}:freed:#roster' catalog | cut -d' ' -f7)" "$(names)"
}

check_pause() { # WRITER READER
	use_release_with_clock "$RELEASE"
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
