#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Around a client, netflock cannot stop the work, and says so.  The overlaps here also show that the tests can see one.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

# warns_only_when_stopped CLIENT ARG...
warns_only_when_stopped() {
	start "netflock $lock -- $*"
	working
	finish_work
	ends 0
	refute_said 'may go on'

	start "netflock -k 1s $lock -- $*"
	working
	queue_next
	# "docker run" passes TERM on, so the work must be one that does not end in time.
	kill -STOP "$WORK"
	observe reset "$lock"
	next_is overlapping
	ends 76
	assert_said "$1.*may go on"
}

@test "docker run: a reset warns that the work may go on, and a normal end does not" {
	warns_only_when_stopped docker run --rm --network none shop backup
}

@test "docker exec: a reset warns that the work may go on, and a normal end does not" {
	docker run -d --network none --name app shop sleep 1000
	warns_only_when_stopped docker exec app backup
}

@test "ssh: a reset warns that the work may go on, and a normal end does not" {
	warns_only_when_stopped ssh db1 backup
}

@test "systemctl start: a reset warns that the work may go on, and a normal end does not" {
	unit=unlocked
	printf '%s\n' '[Service]' Type=oneshot ExecStart=backup >"$UNITS/$unit.service"
	warns_only_when_stopped systemctl start "$unit"
}

@test "systemd-run: a reset warns that the work may go on, and a normal end does not" {
	warns_only_when_stopped systemd-run --wait backup
}

@test "TERM warns about a client that is a step of the job" {
	start "netflock $lock -c 'ssh db1 backup; true'"
	working
	kill "$JOB"
	ends 143
	assert_said 'ssh.*may go on'
}

@test "a lost lease warns about a client" {
	start "netflock --ttl 10s $lock -- ssh db1 backup"
	working
	cut_off
	ends 76
	assert_said 'ssh.*may go on'
}

@test "-T warns about a client" {
	start "netflock -T 8s $lock -- systemd-run --wait backup"
	working
	ends 124
	assert_said 'systemd-run.*may go on'
}
