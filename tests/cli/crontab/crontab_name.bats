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
ran() { netflock history --json "$@" | jq -r '.[].name' | sort | xargs; }
# add_user USER [RULE]...: as docs/security.md has it.
add_user() {
	local words
	mapfile -t words < <(rule "$1")
	$R "${words[@]}" "${@:2}"
}
as() { REDISCLI_AUTH=PASSWORD try --user "$@"; }

@test "the name, or a pattern for all jobs, also pauses jobs that are added meanwhile" {
	for operand in shop 'shop/*' 'sh*'; do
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

@test "a narrower pattern, or a scheduled job with the crontab's name, pauses nothing else" {
	deploy 03:00 a b
	netflock --schedule '0 * * * *' shop true
	try --pause 1h shop 'shop/a*'
	assert_listed shop shop/a
	deploy 03:05 a b added
	assert_noted {b,added}' 02 03:05'
}

@test "each scheduled job of a crontab is listed once, and an unknown name is an error" {
	deploy 03:00 a b retired
	netflock reset --retire shop/retired
	try --pause 1h shop shop/a
	assert_listed shop/a shop/b
	try --pause 1h shoe
	assert_status 1
	assert_said_only no-scheduled-job lock=shoe
	assert_equal "$($R keys '*shoe*')" '' keys
}

@test "a job that is resumed alone stays so through edits, until the next pause" {
	deploy 03:00 a b
	netflock --pause 1d shop
	# As on a node whose clock is behind that of the roster's.
	clock 02:59:50
	netflock --resume shop/a
	deploy 03:01 a b new
	netflock --resume shop/new
	deploy 03:05 a b
	deploy 04:05 a b new
	deploy 04:06 a b
	netflock --pause 1d shop
	deploy 05:05 a b new
	assert_noted 'a 02 03:05' {a,new}' 02 04:05'
}

@test "--resume reaches the jobs that a rollback brings back, but no later pause" {
	deploy 03:00 a b old
	netflock --pause 1d shop
	deploy 03:01 a b
	try --resume shop
	assert_listed shop/a shop/b
	clock 03:02
	netflock --pause 1d shop/b
	deploy 03:03 a
	deploy 03:05 a b old
	assert_noted {a,old}' 02 03:05'
}

@test "a longer pause reaches the jobs that a rollback brings back" {
	deploy 03:00 a early late
	netflock --pause 30m shop
	deploy 03:01 a
	netflock --pause 2h shop
	deploy 03:05 a early
	deploy 04:05 a early late
	deploy 05:05 a early late
	assert_noted {a,early,late}' 02 05:05'
}

@test "history covers a crontab's present and former jobs, unless a lock has its name" {
	deploy 03:05 a old
	deploy 03:06 a
	netflock shopping true
	netflock plain/a true
	assert_equal "$(ran shop)" 'shop/a shop/old'
	assert_equal "$(ran --failed shop)$(ran plain)" ''
	netflock shop true
	assert_equal "$(ran shop)" shop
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

@test "for a user who may not read the crontab, its name is that of a lock" {
	deploy 03:05 a
	add_user nf-history resetkeys '~netflock:{shop}*'
	as nf-history history shop
	assert_equal "$status:$output:$stderr" '0:shop: no runs are recorded:'
	add_user nf-reset resetkeys '~netflock:{shop}*'
	as nf-reset --pause 1h shop
	assert_status 1
	assert_said_only no-scheduled-job lock=shop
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

@test "a crontab may have a slash in its name, even before the name of a job" {
	entry backup '5 * * * *' >"$FILE"
	clock 03:05
	netflock --crontab "$FILE" shop/backup
	deploy 03:06 backup
	netflock --schedule '* * * * *' plain/backup true
	clock 04:05
	for name in shop/backup shop/eu plain/backup; do netflock --crontab "$FILE" "$name"; done
	assert_noted 'backup 02 '{03,04,04,04}:05
}

@test "a rerun as another user than the passes' warns, and runs" {
	needs_namespaces
	deploy 03:00 a
	try --crontab "$FILE" --rerun shop/a
	assert_silent
	LOGNAME=ann USER=ann run --separate-stderr unshare --map-user 4711 "$NETFLOCK" --crontab "$FILE" --rerun shop/a
	assert_status 0
	assert_said_only rerun-user job=shop/a user=ann
	assert_noted 'a 02 02:05' 'a 02 02:05'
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
