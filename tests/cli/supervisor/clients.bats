#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# The warning about stopped clients of daemons.  Scripts stand in for them here, and tests/systems/guest has the real ones.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	export lock PATH=$PWD:$PATH
	for name in docker docker-compose podman kubectl ssh systemctl systemd-run dockerd ssh-agent; do
		printf '#!/bin/sh\n: >%s.runs; sleep "${1-600}"; exit\n' $name >$name
		chmod +x $name
	done
}

# start CLIENT COMMAND...
start() {
	rm -f ./*.runs
	background setsid env --default-signal "${@:2}"
	wait_for_file "$1.runs"
	wait_for_survey
}
assert_warned_of() {
	finish
	assert_equal "$(sed -n 's/.* while running \([^ ]*\), whose work may go on .*/\1/p' "$ERR" | xargs)" "$*" "$(<"$ERR"): clients"
}

@test "a reset names each kind of client in the tree once, and says what to do" {
	start ssh "$NETFLOCK" "$lock" -c 'docker | docker-compose | (podman; true) | timeout 600 kubectl | systemctl | systemd-run | ssh | ssh'
	for name in docker docker-compose podman kubectl systemctl systemd-run; do wait_for_file $name.runs; done
	netflock reset -q "$lock"
	assert_warned_of docker docker-compose podman kubectl ssh systemctl systemd-run
	assert_status 76
	assert_said_in "$ERR" client-stopped client=docker place='in the container'
	assert_said_in "$ERR" client-stopped client=ssh place='on the other host'
	assert_said_in "$ERR" client-stopped client=systemctl place='in the unit'
}

@test "so does the death of the keeper" {
	start docker "$NETFLOCK" "$lock" docker
	kill -KILL "$(the_keeper)"
	assert_warned_of docker
}

@test "so does a signal to netflock or to its process group" {
	for group in '' -; do
		for job in 'exec ssh' 'ssh; true' 'trap "exit 0" TERM; ssh & wait'; do
			start ssh "$NETFLOCK" "$lock" -c "$job"
			kill -TERM -- "$group$PID"
			assert_warned_of ssh
		done
	done
}

@test "so does the link" {
	ln -s "$NETFLOCK" flock
	lock=$(realpath .)/file
	start docker ./flock file docker
	netflock reset -q "$lock"
	assert_warned_of docker
}

@test "a client that ends by itself causes no warning, even if the job fails" {
	for option in -n --kill-all; do
		background "$NETFLOCK" $option "$lock" -c 'sleep 0.3 & docker 0.2; exit 3'
		assert_warned_of
		assert_status 3
	done
}

@test "nor does one that has ended before the stop, one that is spared, or a similar name" {
	start dockerd "$NETFLOCK" "$lock" -c 'docker 0.2; ssh-agent | dockerd'
	netflock reset -q "$lock"
	assert_warned_of
	start dockerd "$NETFLOCK" "$lock" -c 'setsid -f sh -c "echo \$\$ >daemon; exec ssh"; docker 0.3; dockerd'
	kill "$PID"
	assert_warned_of
	kill -- "-$(<daemon)"
}
