#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=docs
# The examples that run unattended do their work even if the server is down when the call begins.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

# Each row has a function that prints an example as a shell command, and the arguments of that function.
UNATTENDED=(
	'from_manual report'
	'from_manual descriptor'
	'from_recipes migrate'
	'from_recipes schema 1'
	'from_recipes schema 2'
	'from_recipes deploy'
	'from_recipes gpu'
	'from_recipes cronlock'
	'from_client inside-docker-run'
	'from_client inside-docker-exec'
	'from_client inside-ssh'
	'from_client inside-systemctl'
	'from_client inside-systemd-run'
	'from_script entrypoint.sh'
	'pod_command init-container.yaml'
)
# These wait because of their schedule, so only with the default connect timeout.
SCHEDULED=(
	'from_help run'
	'from_readme cron-line'
	'from_recipes pipefail'
	'from_recipes once-a-day'
	'from_cron_d nightly'
	'from_cron_d daily'
	'from_unit nightly.service'
	'from_unit daily.service'
	'pod_command cronjob.yaml'
)

without_times() { tail -n 1 | sed -E 's/^[0-9*]+ ([^ ]+ ){4}(root )?//'; }
from_help() { here "$(netflock help "$1" | sed -n '/^Example:/,/^$/s/^  //p')"; }
from_readme() { here "$(readme_example "$1")" | without_times; }
from_manual() { manual_example "$1"; }
from_recipes() { block "$@" | without_times; }
from_client() { block "$1" | grep -o 'netflock .*'; }
from_cron_d() { contrib cron.d/netflock | grep " $1 -c " | without_times; }
from_unit() { setting "$1" ExecStart; }
from_script() { echo "'$HERE/contrib/$1' ./serve"; }

# start_examples SETTING ROW...: start them without a server. Each has this line in its netflock.conf, and its own locks.
start_examples() {
	local name row text conf
	for name in backup report dump make-report sync-files manage.py import-orders deploy train sync; do
		stub "$name" 'echo "$HOST" >>worked'
	done
	for name in serve mail mail-report; do stub "$name"; done
	: >"$STUBS/worked"
	server_kill
	for row in "${@:2}"; do
		conf=$BATS_TEST_TMPDIR/${#HOSTS[@]}.conf
		printf '%s\n' "prefix = row${#HOSTS[@]}" "$1" >"$conf"
		text=$($row)
		NETFLOCK_CONFIG=$conf start "$row" "${text//\/run\/lock/$BATS_TEST_TMPDIR}"
	done
}
# gives_up OPTION...: a call with these options loses its work.
gives_up() {
	try "$@" "$lock" true
	assert_status 69
}
# assert_work_done ROW...: when the server is back, each does its work once, and succeeds.
assert_work_done() {
	local row failed=
	server_restart
	for row; do
		finish "${HOSTS[$row]}"
		[ "$status" = 0 ] || failed+="$row: $status; "
	done
	assert_equal "$failed" '' statuses
	assert_equal "$(sort "$STUBS/worked")" "$(printf '%s\n' "$@" | sort)" "examples that did their work"
}

@test "the unattended examples wait for a server that starts late, and -w alone does not" {
	local ms
	ms=$(stretch 200)
	start_examples "connect-timeout = ${ms}ms" "${UNATTENDED[@]}"
	gives_up --connect-timeout $((3 * ms))ms -w 1h
	assert_work_done "${UNATTENDED[@]}"
}

# bats test_tags=long
@test "with default settings, they, the scheduled ones and the README's crontab outlast an outage of 10 seconds" {
	use_calendar
	at 1 3 15
	readme_example crontab-file | sed "s|/srv/shared|$STUBS|" >"$STUBS/shop.cron"
	stub reindex
	start_examples '' "${UNATTENDED[@]}" "${SCHEDULED[@]}" 'from_readme crontab'
	gives_up -w 1h
	gives_up --schedule @daily --if-unreachable fail
	assert_work_done "${UNATTENDED[@]}" "${SCHEDULED[@]}" 'from_readme crontab'
}
