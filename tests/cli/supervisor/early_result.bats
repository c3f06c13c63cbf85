#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,protocol,releases
# A run whose lock is kept is on the server when its call returns, and counts once, however the lock ends.
# shellcheck disable=SC2154,SC2016,SC2086,SC2030,SC2031,SC2034,SC2119,SC2120  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/health
load ../../lib/bats/process
load ../../lib/bats/proxy
load ../../lib/bats/several
load ../interop/released

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	printf '#!/bin/sh\nsleep 600 >/dev/null 2>&1 & echo $! >helper; echo disk full; exit "${1:-3}"\n' >job
	chmod +x job
}
teardown() {
	proxy_end
	nodes_end
	common_teardown
}

# fail_with OPTION...: the job fails beside its helper.
fail_with() {
	try --keep-output 1k "$@" "$lock" ./job
	assert_status 3
}
end_helper() {
	kill "$(<helper)"
	wait_until no_keeper
}
statuses() { netflock history --json "$@" "$lock" | jq -c 'map(.status)'; }
assert_failed_once() { # SUCCESSES
	assert_equal "$(statuses --failed) $(statuses | tr -cd 3n)" '[3] 3' 'failures, and the statuses 3 and null of all runs'
	assert_equal "$(job '.successes, .failures')" "${1:-0} 1" summary
	assert_equal "$(netflock history -q --failed --output "$lock")" 'disk full' output
}

# The lock ends in each of these ways.  A keeper that is killed stands for the end of a container, and one that is
# stopped sends its release after the next holders have replaced its record.
end_by_helper() { end_helper; }
end_by_reset() { netflock reset -q -w "$PATIENCE" "$lock"; }
end_by_force() { stop_process "$(the_keeper)" && netflock reset -q --now "$lock"; }
end_by_expiry() { kill -KILL "$(the_keeper)"; }

# check_ends old|new OPTION...: that program reads the run, ends the lock, and has it next.
check_ends() {
	local end
	use_release
	for end in helper reset force expiry; do
		lock+=.$end
		TERMS=''
		[ $end != expiry ] || terms 1200
		fail_with $TERMS "${@:2}"
		$1 assert_failed_once
		$1 "end_by_$end"
		for _ in 1 2; do $1 netflock "$lock" true; done
		[ $end != force ] || kill -CONT "$(the_keeper)"
		wait_until no_keeper
		$1 assert_failed_once 2
		[[ $end == @(helper|reset) ]] || kill "$(<helper)"
	done
}

@test "a failure and its output are recorded once" { check_ends new; }

@test "so they are with slots and a further lock, beside the last release" { check_ends old --slots 2 --with "$lock.2"; }

# bats test_tags=long
@test "and with the programs exchanged" {
	check_ends old
	check_ends new -s
}

@test "history names who has reset the lock, beside the job's own status" {
	fail_with --keep-history 1
	netflock reset -q -w "$PATIENCE" --reason stuck "$lock"
	assert_equal "$(netflock history --json "$lock" | jq -c 'map([.status, .reset_reason])')" '[[3,"stuck"]]'
}

@test "a later success ends the alarm of a sharer whose lease runs out after it" {
	use_release
	terms 1200
	fail_with $TERMS --slots 2 --schedule '0 0 29 2 *'
	netflock -q --slots 2 --schedule @daily --grace 1d "$lock" true
	end_by_expiry
	old netflock "$lock" true
	netflock status -q --check "$lock"
	kill "$(<helper)"
}

@test "status 0 after TERM is a success at once, which --once-per obeys, and -q stays silent" {
	background "$NETFLOCK" -q --once-per 1h "$lock" -c 'trap "exit 0" TERM; setsid sleep 600 & echo $! >helper; wait'
	wait_until test -s helper
	wait_for_survey
	kill "$PID"
	finish
	assert_equal "$status $(statuses) $(<"$ERR")" '0 [0] '
	kill -KILL "$(the_keeper)" "$(<helper)"
	netflock reset -q --now "$lock"
	try --once-per 1h "$lock" false
	assert_stderr_matches 'skipped: the run .* succeeded'
	assert_equal "$(job '.successes, .failures')" '1 0'
}

@test "the link's result is recorded while its descriptor stays open, and the job does not show as running" {
	local code
	ln -s "$NETFLOCK" flock
	for code in 0 3; do
		lock=$(realpath .)/$code
		NETFLOCK=./flock try "$lock" ./job $code
		assert_equal "$status $(statuses)" "$code [$code]"
		[[ $(netflock status --all "$lock") != *RUNNING* ]]
		run -75 netflock -n "$lock" true
		end_by_reset
		wait_until no_keeper
		assert_equal "$(statuses) $(job '.successes + .failures')" "[$code] 1"
	done
}

@test "a lost reply counts nothing twice, even if the release follows at once" {
	for mode in -x -s; do
		lock+=$mode
		proxy 'renew#2+ => forward; close'
		terms 30000 1000 300
		fail_with -u "$PROXY" $mode $TERMS
		assert_stderr_matches 'the server has not recorded this run yet'
		end_helper
		assert_failed_once
	done
}

@test "the call waits for a server that is slow" {
	proxy "renew#2+ => delay $(lasting 500); forward"
	fail_with -u "$PROXY" --io-timeout 1m --ttl 10m
	assert_failed_once
	end_helper
}

@test "a server that has lost the run gets it again, and one that has only lost the lease counts it once" {
	local loss
	for loss in FLUSHALL "EVAL \"for _, key in ipairs(redis.call('KEYS', '*#result')) do redis.call('DEL', key, KEYS[1]) end\" 1 netflock:{$lock}"; do
		$R FLUSHALL
		terms 1500
		fail_with $TERMS
		eval "$R $loss"
		wait_until lock_is_held
		assert_failed_once
		end_helper
		assert_failed_once
	done
}

# bats test_tags=long
@test "a failover that loses the result counts it once on the new master" {
	with_replicas
	mkfifo go
	background "$NETFLOCK" --keep-output 1k "$lock" -c 'read -r _ <go; exec ./job'
	for name in b c; do wait_until eval '[ "$(on $name EXISTS "netflock:{$lock}")" = 1 ]'; done
	on a ACL SETUSER default -psync -sync
	on a CLIENT KILL TYPE replica
	echo >go
	finish
	assert_status 3
	assert_failed_once
	node_kill a
	wait_until slowly master_is_not a
	wait_until slowly assert_failed_once
	end_helper
	assert_failed_once
}

# bats test_tags=long
@test "while its slot moves, the result waits for the end of the move" {
	local slot
	in_cluster
	lock=$(lock_of a)
	mkfifo go
	background "$NETFLOCK" --keep-output 1k "$lock" -c ': >up; read -r _ <go; exec ./job'
	wait_for_file up
	slot=$(on a CLUSTER KEYSLOT "netflock:{$lock}")
	on b CLUSTER SETSLOT "$slot" IMPORTING "$(on a CLUSTER MYID)"
	on a CLUSTER SETSLOT "$slot" MIGRATING "$(on b CLUSTER MYID)"
	echo >go
	wait_for_line "$ERR" 'keeping the lock'
	pause 300
	is_running "$PID"
	for name in a b; do on $name CLUSTER SETSLOT "$slot" STABLE; done
	finish
	assert_status 3
	assert_failed_once
	end_helper
	assert_failed_once
}
