#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# The name of a crontab in --pause, --resume and history, and the name of its job in --crontab.
# shellcheck disable=SC2154,SC2016
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/rights

# deploy TIME JOB...: a pass of a file whose jobs are due at five past each hour.
deploy() {
	local name
	for name in "${@:2}"; do entry "$name" '5 * * * *'; done >"$FILE"
	clock "$1"
	quiet_pass
}
assert_listed() { assert_equal "$status:$(cut -d: -f1 <<<"$output" | xargs):$stderr" "0:$*:" 'status, jobs and stderr'; }
# add_user USER [RULE]...: as docs/security.md has it.
add_user() {
	local words
	mapfile -t words < <(rule "$1")
	$R "${words[@]}" "${@:2}"
}
as() { REDISCLI_AUTH=PASSWORD try --user "$@"; }

@test "the name, or a pattern for all jobs, also pauses jobs that are added meanwhile" {
	for operand in shop 'sh*'; do
		$R flushall
		deploy 03:00 b a
		try --pause 1h --reason upgrade "$operand"
		assert_listed shop/a shop/b
		deploy 03:05 a b new
		assert_noted
	done
	try status shop/new
	assert_output_matches 'paused.*upgrade'
	deploy 04:01 a b new
	assert_alarms
	deploy 04:05 a b new late
	assert_noted {a,b,new,late}' 02 04:05'
}

@test "the documented users can use the name, and pause even if they are limited to the crontab" {
	deploy 03:05 a
	add_user nf-history
	as nf-history history shop
	assert_status 0
	assert_output_matches shop/a
	as nf-history --pause 1h shop
	assert_status 77
	for keys in '~netflock:*' '~netflock:{shop/*'; do
		add_user nf-reset resetkeys "$keys"
		as nf-reset --pause 1h shop
		assert_listed shop/a
	done
	as nf-reset --resume other
	assert_status 77
}

@test "NAME/JOB without --rerun is refused, and nothing runs or is stored" {
	deploy 03:00 a backup
	clock 03:05
	try --crontab "$FILE" shop/backup
	assert_status 64
	assert_said_only forgotten-rerun job=shop/backup crontab=shop
	assert_equal "$($R keys '*shop/backup/*')" '' keys
	assert_noted
}

@test "a rerun runs a job that is never due, but no bad or local line" {
	crontab "$(entry off '0 0 31 2 *')" "$(entry boot @reboot)"
	clock 03:15:00
	try --crontab "$FILE" --as-cron --rerun shop/off
	assert_status 0
	try --crontab "$FILE" --as-cron --rerun shop/boot
	assert_status 64
	assert_said_only no-crontab-job job=shop/boot "file=$FILE"
	try --crontab "$FILE" --rerun shop/boot
	assert_status 78
	assert_said no-crontab-job job=shop/boot
	assert_noted 'off 02 03:15'
}
