#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol,crontab,releases
# What each release has stored opens whole.  stored/record says how it was written.
# shellcheck disable=SC2154,SC2016,SC2086,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/crontab
load released
load stored/stored

restore() { # VERSION
	VERSION=$1
	grep '^\[' "$STORED/$1.txt" | keys load
	clock 03:15:30
}
assert_busy() { # CALL...
	local call
	for call; do run -75 netflock -n $call -- true; done
}
statuses() { netflock history --json "$1" | jq -r 'map(.status) | join(" ")'; }
health() { job 'select(.schedule) | .health' 'shop/*' | sort | xargs; }

check_locks() {
	assert_json_kept "$(grep '^{' "$STORED/$VERSION.txt")" "$(report)" ago_ms age_ms held_ms lease_ms
	assert_busy '--once-per 1d daily' kept slots other
	netflock -n --slots 2 slots -- true
	netflock -n daily -- true
	assert_equal "$(statuses daily)" '0 3 0'
	if since 1.1.0; then assert_job 'success 0 2 1 1' daily; fi
}

# The script's lease covers two locks, and only one of them is named.
check_lease() {
	netflock held slots script
	netflock release slots script
	assert_busy slots other
	clock 03:46
	netflock -n --with other slots -- true
	assert_busy kept
	clock 04:16
	netflock -n kept -- true
}

check_schedules() {
	assert_equal "$(netflock history -q --output rare) $(netflock history -q --output sound)" 'broken done'
	assert_equal "$(job .health rare) $(job .health sound)" 'failed ok'
	run -9 netflock --schedule "$RARE" -E 9 sound -- true
	run -3 netflock --schedule "$RARE" --attempts 2 -E 9 rare -c 'exit 3'
	run -9 netflock --schedule "$RARE" --attempts 2 -E 9 rare -- true
}

check_crontab() {
	write_crontab
	assert_equal "$(fleet '.jobs | length')" 5
	on_host web1
	assert_noted
	assert_equal "$(health)" 'failed failed failed ok paused'
	assert_equal "$(job .health shop/distant) $(job .pause.reason shop/paused)" 'failed why'
}

check_next_night() {
	clock 03 03:15
	run -1 on_host web1
	assert_noted {distant,distant,unnamed,good}' 03 03:15'
}

check_release() { # VERSION
	restore "$1"
	check_locks
	if since 1.2.0; then check_schedules; fi
	if since 1.3.0; then check_crontab; fi
	check_lease
	if since 1.3.0; then check_next_night; fi
}

@test "the data of 0.1 opens" { check_release 0.1; }
@test "the data of 1.0.0 opens" { check_release 1.0.0; }
@test "the data of 1.1.0 opens" { check_release 1.1.0; }
@test "the data of 1.2.0 opens" { check_release 1.2.0; }
@test "the data of 1.3.0 opens" { check_release 1.3.0; }
@test "the data of 1.4.0 opens" { check_release 1.4.0; }
@test "the data of 1.5.0 opens" { check_release 1.5.0; }
@test "the data of 1.6.0 opens" { check_release 1.6.0; }
@test "the data of 2.0.0 opens" { check_release 2.0.0; }
@test "the data of 3.0.0 opens" { check_release 3.0.0; }

@test "a script renews its lease of 0.1 on all its locks, and the last release honours it" {
	use_release_with_clock
	restore 0.1
	netflock renew -t 2h slots script
	clock 05:00
	assert_busy slots other
	old assert_busy slots other '--once-per 1d daily'
	old netflock release other script
	netflock -n --with other slots -- true
}

@test "each job starts once after an upgrade from 1.3.0, although the roster still lists another old host" {
	restore 1.3.0
	write_crontab
	echo '* * * * * ./note new' >>"$FILE"
	quiet_pass --as-cron
	assert_noted 'new 02 03:15'
	on_host web1
	quiet_pass
	assert_noted 'new 02 03:15'
}

@test "what 1.4.0 has stored under Lua 5.4 opens" {
	restore 1.4.0-lua54
	assert_busy stuck
	netflock reset --now stuck
	netflock -n stuck -- true
	netflock status --max-age 1h shared
	crontab "$(entry job "$NIGHTLY")"
	on_host web1
	assert_equal "$(health)" paused
	netflock --resume shop
	clock 03 03:15
	on_host web1
	assert_noted 'job 03 03:15'
}
