#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# A master with two replicas, and three Sentinels that make one of them the master when it is gone.
# shellcheck disable=SC2086,SC2154,SC2034,SC2016
load ../lib/bats/common
load ../lib/bats/process
load ../lib/bats/several
load ../lib/bats/examples
load ../lib/bats/rights

setup() {
	common_setup
	terms 3000 200 200
	BEATS=$BATS_TEST_TMPDIR/beats
	with_replicas
}
teardown() {
	nodes_end
	common_teardown
}
all_moved() { all_moved_to "$(master)"; }

# The master gets this signal.
all_go_on_at_the_new_master() {
	hold "$lock" -t 10m --io-timeout 2s # it takes as long as the Sentinels need to be sure
	three_wait b c
	kill "-$1" "$(node_pid a)"
	wait_until master_is_not a
	wait_until all_moved
	three_run_in_turn
}
@test "the master dies: who holds a lock keeps it, and who waits gets it in turn, at the new one" { all_go_on_at_the_new_master KILL; }
@test "the master hangs: who holds a lock and who waits for it leave it for the new one" { all_go_on_at_the_new_master STOP; }

# The first node dies, and the others hang.
nobody_is_disturbed_without() {
	local name
	hold "$lock"
	three_wait a
	node_kill "$1"
	for name in "${@:2}"; do kill -STOP "$(node_pid "$name")"; done
	try -n "$lock" -- echo ran
	assert_status 75
	three_run_in_turn
	assert_equal "$(holder_stderr)" ""
}
@test "two of three Sentinels die or hang: nobody is disturbed who has the manual's ACL line, and doctor insists on its +wait" {
	local words
	mapfile -t words < <(rule nf-run)
	on a "${words[@]}" -wait >/dev/null
	NETFLOCK_URL=${NETFLOCK_URL/\/\////nf-run:PASSWORD@}
	try doctor
	assert_output_line "problem +run: user 'nf-run' lacks \+wait;.*"
	on a "${words[@]}" >/dev/null
	nobody_is_disturbed_without x y
}

@test "two Sentinels and a replica are gone, as behind a partition: nothing starts, and the message says why" {
	node_kill x
	node_kill y
	node_kill b
	try --connect-timeout "$(lasting 1000)ms" --io-timeout "$(lasting 200)ms" "$lock" -- echo ran
	assert_status 69
	assert_output ""
	assert_said_only cut-off votes=1 have=1
	try status -q "$lock"
	assert_status 1
}

@test "the manual's example runs its command when both replicas have the lock" {
	examples_setup
	stub backup "for port in $(port b) $(port c); do $(command -v redis-cli) -p \$port EXISTS 'netflock:{nightly}'; done"
	# On a busy machine the replicas may be too late for the first attempt.
	(umask 077 && printf '%s\n' 'if-unreachable = wait' "wait = $(stretch 30000)ms" >"$BATS_TEST_TMPDIR/conf")
	NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf as_shell "$(README=$HERE/docs/guarantees.md readme_example sentinel | sed "s|s1,s2,s3/locks|$(addresses x y z)/db|")"
	assert_status 0
	assert_output "$(printf '%s\n' 1 1)"
}

nobody_replicates() {
	on a ACL SETUSER default -psync -sync >/dev/null
	on a CLIENT KILL TYPE replica >/dev/null
	wait_until followed_by 0 a
}

# bats test_tags=long
@test "a lock that the new master has never heard of is restored by its holder" {
	nobody_replicates
	hold "$lock" -t 10m
	node_kill a
	wait_until master_is_not a
	wait_until holder_said restored
	assert_equal "$(on "$(master)" EXISTS "netflock:{$lock}")" 1
	release_holder
	assert_status 0
}

# bats test_tags=long
@test "somebody is at the new master before the holder that it has never heard of: two run, and the first is stopped in time, 76" {
	nobody_replicates
	# The only Sentinel that it knows is late with the news.
	background "$NETFLOCK" -u "redis+sentinel://$(address z)/db" -t 10m -k 200ms --io-timeout 2s "$lock" -- "$TOOLS/beat" -t "$BEATS"
	wait_for_file "$BEATS"
	kill -STOP "$(node_pid z)"
	node_kill a
	wait_until master_is_not a
	try -n -u "redis+sentinel://$(address x)/db" "$lock" -- "$TOOLS/beat" "$BEATS" 20
	kill -CONT "$(node_pid z)"
	assert_status 0
	finish
	assert_status 76
	run python3 "$TESTS/lib/tools/overlap.py" "$BEATS"
	assert_output_matches "2 sections, 1 faults"
	# Renewal interval, I/O timeout, grace (rules.md: no long overlap).
	run python3 "$TESTS/lib/tools/overlap.py" --bound $((10000 + 2000 + 200 + $(stall_ms))) "$BEATS"
	assert_status 0
}

# A Sentinel can accept the command and then abort the failover.  While one is under way it refuses another.
replace_master() {
	[ "$(master)" = "$1" ] || return 0
	on x SENTINEL FAILOVER db >/dev/null
	return 1
}

# The Sentinels can replace the new master at once, so each look asks them again.
master_has_replicas() { followed_by 2 "$(master)"; }

sections() { cut -d ' ' -f 2 "$BEATS" | sort -u | wc -l; }
more_sections() { [ "$(sections)" -gt $(($1 + 5)) ]; }

# bats test_tags=long
@test "one fail-over after the other: with --wait-replicas, who wants the lock never has it beside somebody else" {
	local how old i loops=()
	terms 4000
	for i in {1..6}; do
		background bash -c 'until [ -e "$0.end" ]; do "$@"; done' "$BEATS" \
			"$NETFLOCK" $TERMS --wait-replicas 1 --if-unreachable wait "$lock" -- "$TOOLS/beat" "$BEATS" 100
		loops+=("$PID")
	done
	wait_for_file "$BEATS"
	for how in KILL STOP planned; do
		wait_until more_sections "$(sections)"
		old=$(master)
		if [ "$how" = planned ]; then wait_until replace_master "$old"; else kill "-$how" "$(node_pid "$old")"; fi
		wait_until master_is_not "$old"
		case $how in
		KILL) node_back "$old" --repl-diskless-sync-delay 0 ;;
		STOP) kill -CONT "$(node_pid "$old")" ;;
		esac
		wait_until slowly master_has_replicas
	done
	wait_until more_sections "$(sections)"
	: >"$BEATS.end"
	for i in "${loops[@]}"; do finish "$i"; done
	run python3 "$TESTS/lib/tools/overlap.py" "$BEATS"
	assert_status 0
}
