#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection
# A URL with several hosts: which of them is the master, and what its replicas know.
# shellcheck disable=SC2154,SC2034
load ../../lib/bats/common
load ../../lib/bats/several

setup_file() {
	common_setup_file
	node a --repl-diskless-sync-delay 0
	node b --repl-diskless-sync-delay 0 --replicaof 127.0.0.1 "$(port a)"
	wait_until replica_follows
	sentinel x a
}
teardown_file() {
	nodes_end
	common_teardown_file
}
replica_follows() { on b INFO replication | grep -q master_link_status:up; }
runs() {
	try "$@" "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_stderr ""
	assert_matches "$(on a KEYS "netflock:{$lock}*")" "$lock" "what the master remembers of it"
	on a FLUSHALL >/dev/null
}
# fails STATUS MESSAGE [WORD=VALUE]... -- ARG...: one line, nothing run
fails() {
	take_message "${@:2}"
	try --connect-timeout "$(stretch 300)ms" "${ARGS[@]}" "$lock" -- echo ran
	assert_status "$1"
	assert_output ""
	assert_said_only "${MESSAGE[@]}"
}

@test "the master is found among several hosts, although some are down" {
	local nobody
	nobody=127.0.0.1:$(free_port)
	runs -u "redis://$nobody,$(addresses b a),$nobody/"
}

@test "as long as one of the hosts answers, there is a server: no run without the lock" {
	local nobody
	nobody=127.0.0.1:$(free_port)
	fails 69 no-master why=@is-replica server="$(address b)" -- --if-unreachable run -u "redis://$(address b),$nobody"
	try --connect-timeout 100ms --if-unreachable run -u "redis://$nobody,$nobody" "$lock" -- echo ran
	assert_status 0
	assert_output ran
}

@test "Sentinels are asked for the master by its name" {
	local sentinel
	sentinel=redis+sentinel://$(address x)
	runs -u "$sentinel/db"
	fails 78 no-master why=@unknown-master server="$(address x)" name=web -- -u "$sentinel/web"
}

@test "Sentinels may have a user and a password of their own" {
	local sentinel
	sentinel=redis+sentinel://$(address x)
	[[ $(on x ACL WHOAMI) != "ERR unknown command"* ]] || skip "not on this server: its Sentinels have no users"
	on x ACL SETUSER me on '>p&w' +@all >/dev/null
	on x ACL SETUSER default off >/dev/null
	on x CLIENT KILL USER default >/dev/null
	fails 77 no-master why~'.*refused.*' -- -u "$sentinel/db"
	try doctor -u "$sentinel/db"
	assert_status 1
	assert_output_matches "^problem +login: "
	NETFLOCK_URL="$sentinel/db?sentinel_username=me&sentinel_password=p%26w" runs
}

@test "--wait-replicas: held if so many replicas know of it; else nothing is held" {
	runs -u "redis://$(address a)" --wait-replicas 1
	runs -u "redis://$(address a)" --wait-replicas 1:500ms
	fails 69 few-replicas have=1 of=2 -- -u "redis://$(address a)" --wait-replicas 2:50ms
	runs -u "redis://$(address a)" -n
	NETFLOCK_URL=redis://$(address a)
	hold "$lock"
	# Busy is busy, whatever the replicas know.
	try -n --wait-replicas 2 "$lock" true
	assert_status 75
	release_holder
	try acquire -t 30s "$lock"
	assert_status 0
	try renew --wait-replicas 2:50ms --connect-timeout "$(stretch 300)ms" "$lock" "$output"
	assert_status 69
}

@test "--wait-replicas: doctor warns if every replica is required" {
	try doctor -u "redis://$(address a)" --wait-replicas 1
	assert_status 0
	assert_output_matches "warning +replicas: --wait-replicas requires 1; 1 connected; [^;]*running jobs are stopped"
	try doctor -u "redis://$(address a)"
	[[ $output != *replicas:* ]] || fail "$output"
}

@test "--wait-replicas: the release that records a --once-per success waits for them, and other releases do not" {
	NETFLOCK_URL=redis://$(address a)
	runs
	on a CONFIG RESETSTAT >/dev/null
	runs --wait-replicas 1 -t 10m
	runs --wait-replicas 1 -t 10m --once-per 1d
	assert_matches "$(on a INFO commandstats)" 'cmdstat_wait:calls=3,'
}

@test "--wait-replicas: a success that only the master has recorded is reported as that" {
	NETFLOCK_URL=redis://$(address a)
	# WAIT gets half of the I/O timeout.  The other half must outlast the 100 ms by which the server's timer may be late.
	terms 6000 200 600
	# shellcheck disable=SC2086  # a list of words
	hold "$lock" $TERMS --wait-replicas 1 --once-per 1d
	kill -STOP "$(node_pid b)"
	release_holder
	kill -CONT "$(node_pid b)"
	assert_status 0
	assert_matches "$(holder_stderr)" "the lock is released, but only 0 of 1 replicas"
	try -n --once-per 1d "$lock" -- echo ran
	assert_status 75
}

@test "with several hosts a waiter asks every 2 s, since a replaced master would not notify it" {
	local began
	NETFLOCK_URL=redis://$(addresses a b)
	netflock acquire -t 10m "$lock" >/dev/null
	background "$NETFLOCK" "$lock" -- true
	wait_until waiting_at a 1
	began=$(now)
	on a DEL "netflock:{$lock}:queue" "netflock:{$lock}:waiters" >/dev/null
	wait_until waiting_at a 1
	assert_took $(($(now) - began)) 0 $((2000 + $(stretch 1000))) "ms until it asked again"
	kill "$PID"
	finish
}
