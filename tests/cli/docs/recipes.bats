#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=docs
# The commands of docs/recipes.md do what the page says. moving.bats has its last section, contrib.bats its files.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

# calls DAY HOUR STATUS CRONTAB: a host runs the last line of CRONTAB at its minute of this hour, and cron mails nothing.
calls() {
	local line=${4##*$'\n'}
	at "$1" "$2" "${line%% *}"
	as_cron "$4"
	assert_equal "$status:$output$stderr" "$3:" "day $1, hour $2"
}

@test "same minute: the first host runs the job, which is overdue after its removal, until it is retired" {
	local text
	use_calendar
	text=$(here "$(readme_example cron-line)")
	stub backup
	calls 1 3 0 "$text"
	calls 1 3 75 "$text"
	calls 2 3 0 "$text"
	assert_ran 'backup --full' 'backup --full'
	at 4 0 0
	try status --check
	assert_output_matches '^nightly: overdue'
	as_shell "$(block retire)"
	assert_status 0
	assert_equal "$(netflock status --all --names)" ''
}

@test "once a day: each hour of the line has one attempt, until one succeeds" {
	local text hours hour
	use_calendar
	text=$(block once-a-day)
	read -r _ hours _ <<<"${text##*$'\n'}"
	stub report 'exit 3'
	for ((hour = ${hours%-*}; hour <= ${hours#*-}; hour++)); do
		calls 1 "$hour" 3 "$text"
		calls 1 "$hour" 75 "$text"
	done
	stub report
	calls 2 3 0 "$text"
	calls 2 4 75 "$text"
}

@test "shell syntax: a host that skips leaves the output alone, and a failed first stage fails the job" {
	use_calendar
	stub dump 'echo data; exit 3'
	as_shell "$(block pipefail)"
	assert_status 3
	as_shell "$(block pipefail)"
	assert_status 75
	assert_equal "$(zcat "$STUBS/shared.gz")" data
	assert_ran dump
}

@test "shell syntax: -c runs /bin/sh, in which >log 2>&1 keeps the lock, the output and the status" {
	stub backup 'netflock status -q nightly && echo held >&2; exit 3'
	as_shell "SHELL=/bin/bash netflock nightly -c 'echo \$0; backup >log 2>&1'"
	assert_status 3
	assert_output_matches '^(/bin/)?sh$'
	assert_equal "$(<"$STUBS/log")" held
}

@test "migrate: the next host tries after a failure, all others wait and serve, and so does a host that was off" {
	local text host
	text=$(block migrate)
	slow work
	stub manage.py '[ -e migrated ] || { ./work "$HOST" && : >migrated; }' # the file is the database
	stub serve 'echo $$ >"$HOST.pid"; [ -e migrated ] || exit 42'
	start a "$text"
	runs a
	start b "$text"
	wait_for_waiters 1 migrate
	for host in c d e; do start "$host" "${text/ -w / --jitter 30ms -w }"; done
	wait_for_waiters 4 migrate
	completes a 3
	runs b
	assert_ran 'manage.py migrate' 'work a' 'manage.py migrate' 'work b'
	completes b
	for host in c d e; do ends "$host"; done
	at 1 0 0
	start f "$text; exit" # some shells exec their last command anyway
	ends f
	assert_equal "$(grep -c work "$NOTES") $(grep -c serve "$NOTES")" '2 5' "migrations and servers"
	assert_equal "$(<"$STUBS/f.pid")" "${HOSTS[f]}" "the process of the server"
}

@test "deploy queue: in order of arrival, a waiter names the reason, and a deployment that hangs is stopped" {
	local text n
	text=$(block deploy)
	slow deploy
	for n in 1 2 3; do
		VERSION=$n start "$n" "$text"
		runs 1
		wait_for_waiters $((n - 1)) deploy
	done
	wait_for_line "$ERR" 'version 1'
	for n in 1 2 3; do completes "$n"; done
	assert_ran 'deploy 1' 'deploy 2' 'deploy 3'
	start 4 "${text/20m/100ms}"
	ends 4 124
}

@test "deploy queue: one waiter is enough for the newest version" {
	local -x VERSION=newest
	local text
	text=$(block deploy | sed "s/ -v / $(grep -o -e '--if-waiting [^`]*' "$PAGE") /")
	slow deploy
	start a "$text"
	runs a
	start b "$text"
	wait_for_waiters 1 deploy
	start c "$text"
	ends c
	completes a
	completes b
	assert_ran 'deploy newest' 'deploy newest'
}

@test "database migration: it waits for the running jobs, and later jobs wait for it" {
	local host
	slow import-orders
	slow manage.py
	for host in a b; do
		start "$host" "$(block schema 1)"
		runs "$host"
	done
	start migration "$(block schema 2)"
	wait_for_waiters 1 schema
	start c "$(block schema 1)"
	wait_for_waiters 2 schema
	for host in a b migration c; do completes "$host"; done
	assert_ran import-orders import-orders 'manage.py migrate' import-orders
}

@test "GPU slots: four jobs have four numbers, the fifth gets the free one, and another host has its own" {
	local job
	stub uname 'echo "${HOST%?}"'
	slow train 'echo "$CUDA_VISIBLE_DEVICES" >"$HOST.gpu"'
	for job in a1 a2 a3 a4 b1; do start "$job" "$(block gpu)"; done
	for job in a1 a2 a3 a4 b1; do runs "$job"; done
	start a5 "$(block gpu)"
	wait_for_waiters 1 gpu/a
	assert_equal "$(sort "$STUBS"/a?.gpu | xargs)" '0 1 2 3'
	for job in a3 a5 a1 a2 a4 b1; do completes "$job"; done
	cmp "$STUBS/a3.gpu" "$STUBS/a5.gpu"
}

@test "maintenance: a held lock keeps a job out until it is released" {
	as_shell "$(block pause-lock 1)"
	assert_status 0
	try -n nightly true
	assert_status 75
	as_shell "$(block pause-lock 2)"
	assert_status 0
	assert_free nightly
}

# The examples of netflock-crontab(5), which need this file's calendar.
use_shop() {
	use_calendar
	cd "$STUBS" || return
	echo "$1" >shop.cron
	stub sync-orders
	stub dump 'echo data; echo dumped >&2'
	printf '#!/bin/sh\ncat >/dev/null\n' | install /dev/stdin "$STUBS/sendmail"
}
pass_at() { at "$@" && as_cron "$(here "$(readme_example crontab)")"; }

@test "crontab: each job runs once, a missed one is made up, and a host that skips leaves the output alone" {
	local minute
	use_shop "$(manual_example shop-file)"
	for minute in 10 10 17 17; do
		pass_at 1 3 "$minute"
		assert_status 0
	done
	assert_silent
	assert_ran sync-orders dump
	assert_equal "$(<dump.sql)" data
	as_shell "netflock status --check $(grep -o 'shop/sync-orders-[0-9a-f]*' "$MAN/netflock-crontab.5")"
	assert_status 0
	assert_equal "$(netflock history -q --output shop/backup)" dumped
}

@test "crontab: the README's file gives its table of job health" {
	local text
	text=$(readme_example health)
	use_shop "$(readme_example crontab-file | sed "s|/srv/shared|$STUBS|")"
	stub reindex 'exit 0'
	pass_at 1 3 15
	stub dump 'exit 3'
	pass_at 2 3 15
	pass_at 2 6 30
	at 2 6 32
	as_shell "$(prompted "$text")"
	assert_equal "$(job_table <<<"$output")" "$(sed 1d <<<"$text" | job_table)"
}

@test "crontab: two jobs take turns" {
	use_shop "$(manual_example shop-turns)"
	slow dump
	slow vacuum
	start a 'exec netflock --crontab shop.cron --as-cron --loop shop'
	wait_for_waiters 1 db
	let_go a
	wait_for_line "$ERR" ended
	let_go a
	kill -TERM "$PID"
	ends a
	assert_equal "$(notes | sort | xargs)" 'dump vacuum'
}

@test "crontab: a container logs its job as process 1, and a host with cron skips that job" {
	needs_namespaces
	use_shop "$(manual_example shop-file)"
	start_container a "$(block crontab-container | sed -n 's/^CMD //p' | jq -r @sh)"
	wait_for_line "$ERR" 'shop/sync-orders-.*: ended'
	pass_at 0 0 1
	assert_status 0
	stop_container a
	ends a
	assert_ran sync-orders
}
