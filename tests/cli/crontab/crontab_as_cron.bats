#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# --as-cron: overlap, repeated lines, the directory, and lines that do not run.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# What a user would get by mail is in $said, whether cron or netflock sends it.
cron_pass() {
	printf '#!/bin/sh\ncat >>%q\n' "$PWD/mail" >sendmail
	chmod +x sendmail
	: >mail
	PATH=$PWD:$PATH pass --as-cron "$@"
	said=$output$stderr$(<mail)
}
quiet_cron_pass() {
	cron_pass
	assert_equal "$status:$said" 0: 'status and mail'
}
has_starts() { [ "$(wc -l <"$STARTS")" = "$1" ]; }
FIRST_BLOCKS="mkdir first 2>/dev/null || exit 0; $BLOCK"
# The lease outlasts the jumps of the clock.
start_slow_run() {
	background "$NETFLOCK" --crontab "$FILE" -t 1h "$@" shop
	wait_until test -d first
}
end_slow_run() {
	open_gate
	finish
	rmdir first
}

@test "a running plain job overlaps its edited line, but keeps out a named one, with a warning" {
	local line="* * * * * ./note job; $FIRST_BLOCKS"
	crontab "$line"
	start_slow_run --as-cron
	crontab '# netflock: job' "$line"
	quiet_cron_pass
	clock 03:16
	cron_pass
	assert_matches "$said" 'shop/job: skipped the run of 2026-03-02 03:16 UTC'
	crontab '# netflock: -n job' "$line"
	clock 03:17
	quiet_cron_pass
	crontab EDITED=1 "$line"
	clock 03:18
	quiet_cron_pass
	assert_noted 'job 02 03:1'{5,8}
	end_slow_run
}

@test "a failure is an event of the JSON log, and is mailed too" {
	crontab "$(entry job '* * * * *' '' 'exit 3')"
	cron_pass --log json
	assert_equal "$(jq -r '"\(.level) \(.status)"' <<<"$stderr")" 'error 3'
	assert_matches "$(<mail)" 'failed with status 3'
}

@test "a line that stands three times runs three times at once, and a reset stops all of them" {
	local line="* * * * * ./note job; $BLOCK"
	crontab 'MAILTO=""' "$line" "$line" "$line"
	background "$NETFLOCK" --crontab "$FILE" --as-cron shop
	wait_until has_starts 3
	quiet_cron_pass
	quiet_pass
	netflock reset "$(names)"
	finish
	assert_noted 'job 02 03:15'{,,}
}

@test "the copies of a line do not start if another pass wins its due time" {
	crontab '* * * * * ./note job'{,,}
	background "$NETFLOCK" "$(names)" sh -c "$FIRST_BLOCKS"
	wait_until test -d first
	local passes=("$PID") pid
	for pid in 1 2; do
		background "$NETFLOCK" --crontab "$FILE" --as-cron -w 1h shop
		passes+=("$PID")
	done
	has_two_waiters() { [ "$($R ZCARD "netflock:{$(names)}:queue")" = 2 ]; }
	wait_until has_two_waiters
	open_gate
	for pid in "${passes[@]}"; do finish "$pid"; done
	assert_noted 'job 02 03:15'{,,}
}

@test "hosts with and without the option start each due time once, whichever is active" {
	crontab '* * * * * ./note job' '@reboot ./note boot' "$(entry named '* * * * *')"
	run on_host a
	on_host b --as-cron
	clock 03:16
	on_host a --as-cron
	run on_host b
	run on_host a
	clock 03:17
	on_host a --as-cron
	on_host b --as-cron
	assert_noted {job,named}' 02 03:1'{5,6,7}
	assert_alarms
}

@test "a job runs in the HOME above its line, also in a rerun, and netflock's own paths keep their meaning" {
	mkdir 'a b' c
	crontab '* * * * * touch none' "HOME=$PWD/a b" '* * * * * touch plain' \
		"HOME=$PWD/c" '# netflock: --report report job' '* * * * * echo >>named'
	quiet_cron_pass
	netflock --crontab "$FILE" --as-cron --rerun shop/job
	ls none 'a b/plain' report
	assert_equal "$(wc -l <c/named)" 2
	[ ! -e plain ]
	clock 03:16
	quiet_pass
	ls plain named
}

rerun() { "$@" "$NETFLOCK" --crontab "$FILE" --as-cron --rerun shop/job; }

@test "a rerun runs in the user's home, as under cron, and netflock's own paths keep their meaning" {
	local line directory
	mkdir -p home/below
	echo 'ttl = 1m' >config
	while IFS='|' read -r line directory; do
		crontab "$line" '# netflock: job' '* * * * * pwd'
		run -0 --separate-stderr rerun env HOME="$PWD/home" NETFLOCK_CONFIG=config
		assert_equal "$output" "$PWD/$directory" "$line"
	done <<-'EOF'
		|home
		HOME=""|home
		HOME=below|home/below
	EOF
	assert_equal "$(HOME=$PWD/home netflock --crontab "$FILE" --rerun shop/job)" "$PWD" 'without --as-cron'
}

@test "a rerun does not use another user's HOME that sudo has kept" {
	needs_root
	needs_namespaces
	local callers
	mkdir own alice
	chown 1234 alice
	printf '%s\n' "root:x:0:0::$PWD/own:" "alice:x:1234:0::$PWD/alice:" >passwd
	with_passwd() { unshare --mount sh -c 'mount --bind passwd /etc/passwd && exec env "$@"' - "$@"; }
	crontab '# netflock: job' '* * * * * echo "$PWD" ~'
	for callers in "HOME=$PWD/alice/" -uHOME; do
		assert_equal "$(rerun with_passwd "$callers")" "$PWD/own $PWD/own" "$callers"
	done
}

@test "in the container of a loop, a rerun stays in its directory" {
	needs_namespaces
	crontab '# netflock: job' '* * * * * pwd'
	in_container() { HOME=/ unshare --pid --fork --mount-proc sh -c '"$@"; exit' "$@"; }
	assert_equal "$(rerun in_container --loop) $(rerun in_container init)" "$PWD /"
}

@test "a job whose HOME is missing runs nowhere else, and raises an alarm" {
	crontab "HOME=$PWD/gone" "* * * * * $PWD/note job"
	cron_pass
	assert_status 1
	assert_matches "$said" "cannot run in HOME '$PWD/gone': No such file"
	has_starts 0
	assert_alarms "$(watched)"
}

@test "a job waits for the holder that recreates its HOME" {
	crontab "HOME=$PWD/gone" '# netflock: job --with app -w 1m' "* * * * * $PWD/note job"
	hold app
	background "$NETFLOCK" --crontab "$FILE" --as-cron shop
	wait_for_waiters 1 app
	mkdir gone
	release_holder
	finish "$PID"
	assert_status 0
	has_starts 1
}

@test "a bad line is mailed once, and again if it returns; the status, the check and -v always show it" {
	crontab '61 * * * * true'
	NETFLOCK_URL=unix://$PWD/down cron_pass --connect-timeout 100ms
	assert_equal "$status:$said" 78:
	cron_pass
	assert_matches "$status:$said" '^78:.*shop.cron:1: '
	clock 03:16
	cron_pass
	assert_equal "$status:$said" 78:
	assert_alarms shop
	cron_pass -v
	assert_matches "$said" 'shop.cron:1: '
	crontab '1 * * * * true'
	quiet_cron_pass
	crontab '61 * * * * true'
	cron_pass
	assert_matches "$said" 'shop.cron:1: '
}

@test "a crontab and a configuration with mode 777 are accepted only on a read-only mount" {
	needs_namespaces
	needs_root
	mkdir map
	echo '* * * * * ./note job' >map/tab
	echo 'ttl = 1m' >map/conf
	chmod 777 map/*
	mounted() { run unshare -m sh -c 'mount -o "bind,$0" map map && exec "$@"' "$1" "$NETFLOCK" "${@:2}"; }
	mounted rw --crontab map/tab shop
	assert_status 78
	mounted rw --config map/conf "$lock" true
	assert_status 78
	mounted ro --config map/conf --crontab map/tab shop
	assert_noted 'job 02 03:15'
}
