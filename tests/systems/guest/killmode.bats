#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The advice of "Stopping a service" in docs/recipes.md.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

BY_PID='token=$(netflock acquire --pid $$ /run/job) || exit; step; true'
BY_DESCRIPTOR='exec 9>/run/job; flock 9 || exit; step; true'
BY_LINK='exec flock /run/job step'

# start_service KILLMODE SCRIPT
start_service() {
	unit=script lock=/run/job
	echo "$2" >script
	systemd-run --collect --unit "$unit" -p KillMode="$1" -E PATH="/usr/local/libexec/netflock:$PATH" sh "$PWD/script"
	working
	assert_held
}
released_at_end() {
	start_service "$@"
	finish_work
	wait_until unit_is inactive
	assert_free
}
always_released() {
	for _ in 1 2 3; do released_at_end "$@"; done
	start_service "$@"
	queue_next
	systemctl stop "$unit"
	assert_free
	next_is alone
}
released_only_at_end() {
	released_at_end "$@"
	start_service "$@"
	systemctl stop "$unit"
	is_gone "$WORK"
	assert_held
}

@test "control-group: a script with --pid releases at its end and at a stop" { always_released control-group "$BY_PID"; }

@test "control-group: a script with flock 9 releases at its end and at a stop" { always_released control-group "$BY_DESCRIPTOR"; }

@test "control-group: the flock link releases at its end and at a stop" { always_released control-group "$BY_LINK"; }

@test "mixed: netflock around a script releases at its end and at a stop" {
	always_released mixed 'exec netflock /run/job sh -c "step; true"'
}

@test "mixed: a script's release helps at its end, but a stop leaves the lock busy" {
	released_only_at_end mixed "$BY_PID"'; netflock release /run/job "$token"'
}

@test "mixed: flock -u helps at the end, but a stop leaves the lock busy" { released_only_at_end mixed "$BY_DESCRIPTOR; flock -u 9"; }

@test "mixed: the flock link releases at its end, but a stop leaves the lock busy" { released_only_at_end mixed "$BY_LINK"; }
