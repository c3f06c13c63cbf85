#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor namespaces alone
# A real mount hangs under a job, in each form and before each kind of stop.  ps(1) hangs too, so nothing else may run meanwhile.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031,SC2016
load ../lib/bats/common
load ../lib/bats/process
load hung

setup() {
	common_setup
	needs_root
	needs_kernel wchan
	[ -w /dev/fuse ] || skip "missing privilege: /dev/fuse"
	setup_job
	mkdir share
	background python3 -S "$TESTS/lib/tools/hanging_mount.py" share
	SHARE=$PID
	wait_for_line "$OUT" mounted
}
teardown() {
	if [ -n "${SHARE:-}" ]; then
		kill -KILL "$SHARE"
		umount -l share
	fi
	common_teardown
}

STUCK='("$TOOLS/stuck" share/data >stuck.pid & wait) &'
is_waiting_in() { grep -qE "$2" "/proc/$1/wchan"; }
keeper_hangs() { process_is_in_state "$KEEPER" D || is_waiting_in "$KEEPER" 'request_wait|fuse'; }
# hang FORM: the keeper gets stuck in the lock file, or else in a step.
hang() {
	local parent
	case $1 in
	descriptor | link)
		FILE=$PWD/share/lock
		start_job "$1" 'step -k; true'
		;;
	*)
		rm -f stuck.pid
		start_job "$1" "$STUCK ${2:-step -k; true}"
		wait_until beats stuck.pid
		# Surveys read the environment of an orphan that they know.
		wait_for_survey
		read_status_field parent "$(<stuck.pid)" PPid
		kill "$parent"
		;;
	esac
	wait_for_renewal
	stop_process "$SHARE"
	[ ! -s stuck.pid ] || kill -USR1 "$(<stuck.pid)"
	wait_until keeper_hangs
}
recover() {
	kill -CONT "$SHARE"
	server_cont
	rm -f stuck.pid
}

# stops FORM KIND STATUS
stops() {
	hang "$1" "${SCRIPT:-}"
	cause "$2"
	assert_stopped_in_time
	[ "$2" != outage ] || assert_between "$(last_beat beats)" 0 $((LEASE_END + $(stall_ms))) "$1: the last beat, in ms"
	# What is stuck in the mount may still write to it.
	[ "$2" = outage ] || [ "$2" = loss ] || try -n "$lock" true
	[ "$2" = outage ] || [ "$2" = loss ] || assert_status 75
	recover
	assert_ends_with "$3"
	netflock -w 30 "$lock" true
}
each_form_stops() { for form in command script descriptor link; do stops "$form" "$1" 76; done; }

@test "a name that is a path in the mount is locked without its alias" {
	stop_process "$SHARE"
	try -n --connect-timeout "$(stretch 500)ms" "$PWD/share/lock" -- echo ran
	assert_equal "$status:$output:$stderr" 0:ran:
	for words in 'status -q' reset; do
		# shellcheck disable=SC2086
		run -1 netflock $words --connect-timeout "$(stretch 500)ms" ./share/lock "$PWD/share/lock"
	done
}

@test "a reset stops the job" { each_form_stops reset; }
@test "so does a lock that the server gives to others" { each_form_stops loss; }
@test "so does a lease that runs out" { each_form_stops outage; }

@test "so does the time limit" {
	LIMIT=$((TTL + 2000))
	OPTIONS="-T ${LIMIT}ms"
	stops command limit 124
}

@test "SIGTERM reaches the command, and the call has its status" {
	SCRIPT='exec step' stops command signal 3
}

@test "the log is on the mount too, and the server is away" {
	LOG=share/log
	for form in command link; do stops "$form" outage 76; done
}

@test "a job that has its lock runs on, and ends as usual when the mount is back" {
	for form in command script descriptor link; do
		hang "$form"
		for _ in 1 2 3 4; do wait_for_renewal; done
		[ ! -s stuck.pid ] || kill -KILL "$(<stuck.pid)"
		recover
		[ ! -e terms ] || fail "$form: it got TERM"
		pkill -KILL -P "$(ps -o ppid= -p "$(<step.pid)" | xargs)"
		finish "$JOB"
		assert_equal "$status" 0 "$form: status"
		wait_until no_keeper
		assert_free
	done
}

@test "the time limit and SIGTERM stop a command whose exec hangs" {
	printf '#!%s/share/shell\n' "$PWD" >interpreted
	chmod +x interpreted
	for stop in limit signal; do
		slow_start
		rm -f "$SLOW_GO" "$SLOW_REACHED"
		background "${SLOW[@]}" "$NETFLOCK" -T "$([ "$stop" = limit ] && echo 2s || echo 1h)" "$lock" ./interpreted
		wait_for_file "$SLOW_REACHED"
		stop_process "$SHARE"
		: >"$SLOW_GO"
		[ "$stop" = limit ] || kill -TERM "$PID"
		finish
		kill -CONT "$SHARE"
		assert_status "$([ "$stop" = limit ] && echo 124 || echo 143)"
		assert_free
	done
}
