#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab early
# --crontab: a run that ends during an outage reports its result afterwards (supervise/release.h).
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

# With $GATED, a run waits for the gate.  It exits with the status in $END.
job_with() { # OPTIONS
	crontab "$(entry job '* * * * *' "$1" '[ -z "$GATED" ] || '"$BLOCK"'; exit ${END:-0}')"
}
# begin_outage [OPTION]...: a pass in the background, which loses its server once the job runs.
begin_outage() {
	terms 1500
	connect
	GATED=1 background "$NETFLOCK" -u "unix://$LINK" --crontab "$FILE" $TERMS "$@" shop
	LATE=$PID LOG=$ERR
	wait_for_line "$STARTS" .
	disconnect
}
end_in_outage() {
	begin_outage "$@"
	open_gate
}
is_free() { pause 100; ! netflock status -q "$1"; }
await_expiry() { wait_until is_free "${1:-shop/job}"; }
assert_reported() { # STATUS
	connect
	finish "$LATE"
	assert_status "$1"
	[ "$1" != 0 ] || assert_equal "$(<"$LOG")" '' messages
}
assert_history() { # ARGUMENTS STATUSES
	assert_equal "$(netflock history --json $1 | jq -r '.[].status' | xargs)" "$2" "history $1"
}

@test "a result arrives after the end of its lease, and only a failure raises an alarm" {
	local end
	job_with ''
	for end in 0 3; do
		: >"$STARTS"
		clock 03:2$end
		END=$end end_in_outage
		await_expiry
		assert_alarms job
		assert_reported $((end != 0))
		assert_equal "$(job .status shop/job)" $end status
		[ $end != 0 ] || assert_alarms
	done
	assert_history shop/job '3 0'
}

@test "a late result does not replace that of a later run" {
	local row options late later alarm
	for row in :0:3:job -s:3:0:; do
		IFS=: read -r options late later alarm <<<"$row"
		$R FLUSHALL
		: >"$STARTS"
		clock 03:15
		job_with "$options"
		END=$late end_in_outage
		await_expiry
		clock 03:16
		END=$later pass
		assert_reported $((late != 0))
		assert_alarms $alarm
		assert_equal "$(job .status shop/job)" "$later" "the last status with $row"
	done
}

@test "a reset, or another holder within the lease, still fails the run" {
	job_with ''
	end_in_outage --with db
	netflock reset --now shop/job
	await_expiry db
	assert_reported 1
	assert_alarms job
	: >"$STARTS"
	clock 03:16
	end_in_outage -t 1h
	$R FLUSHALL
	netflock shop/job true
	assert_reported 1
	grep 'did not hold it throughout' "$LOG"
}

@test "a shutdown does not wait for the report, whether it begins before or after the end of the run" {
	local moment
	job_with '--stop-timeout 1m'
	for moment in 20:before 21:after; do
		: >"$STARTS"
		clock "03:${moment%:*}"
		begin_outage --loop
		if [ "${moment#*:}" = after ]; then
			open_gate
			await_expiry
		fi
		kill "$LATE"
		wait_for_line "$LOG" 'shutting down'
		printf '\n' 1<>gate
		wait_until process_gone "$LATE"
		grep 'cannot release the lock' "$LOG"
	done
}

@test "only a log shows an outage that a run survives" {
	local options n=0 pids=() logs=()
	job_with ''
	terms 6000
	connect
	for options in '' -v '--log json'; do
		GATED=1 background "$NETFLOCK" -u "unix://$LINK" --crontab "$FILE" $TERMS $options shop$((n++))
		pids+=("$PID") logs+=("$ERR")
	done
	wait_until eval '[ "$(wc -l <"$STARTS")" = 3 ]'
	disconnect
	wait_for_line "${logs[1]}" 'cannot renew the lock'
	wait_for_line "${logs[2]}" '"event":"outage"'
	connect
	wait_for_line "${logs[2]}" '"event":"recovered"'
	printf '\n\n\n' 1<>gate
	finish "${pids[0]}"
	assert_equal "$status:$(<"${logs[0]}")" 0: 'status and messages'
}
