#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# A cluster: three masters, which have some of the locks each, and a replica for each of them.
# shellcheck disable=SC2154,SC2034,SC2016
load ../lib/bats/common
load ../lib/bats/health
load ../lib/bats/rights
load ../lib/bats/several

setup_file() {
	common_setup_file
	in_cluster
}
setup() {
	local name
	common_setup
	for name in a b c d e f; do kill -CONT "$(node_pid "$name")"; done
	wait_until slowly cluster_is_up
}
teardown_file() {
	nodes_end
	common_teardown_file
}

# The cluster must not notice the outage, since a failover would end it.
without_failover() {
	local usual
	usual=$(on a CONFIG GET cluster-node-timeout | tail -1)
	everywhere CONFIG SET cluster-node-timeout 600000
	"$@"
	everywhere CONFIG SET cluster-node-timeout "$usual"
}
while_c_hangs() {
	kill -STOP "$(node_pid c)"
	"$@"
	kill -CONT "$(node_pid c)"
}
# crontab_on NODE: the crontab $lock has its roster there.  Of its due jobs, those in $SOUND are not on c.
crontab_on() {
	local i
	until [ "$(owner "$lock/")" = "$1" ]; do lock+=x; done
	FILE=$BATS_TEST_TMPDIR/crontab
	seq -f '0 0 29 2 * : %g' 900 >"$FILE"
	for i in {1..20}; do printf '# netflock: %s\n* * * * * echo %s\n' "$i" "$i"; done >>"$FILE"
	SOUND=$(for i in {1..20}; do [[ $(on c EXISTS "{$lock/$i}") != MOVED* ]] || echo "$i"; done)
}
minute_has_left() { [ $(((60 - EPOCHSECONDS % 60) * 1000)) -gt "$1" ]; } # MS
short_pass() {
	local timeout
	timeout=$(lasting 500)
	# New jobs do not start if the pass defines them only in the next minute (rules.md: nothing old starts).
	PATIENCE=60 wait_until minute_has_left $((4 * timeout + 5000))
	try --crontab "$FILE" --io-timeout "${timeout}ms" --connect-timeout "${timeout}ms" "$lock"
}
assert_sound_jobs_ran() {
	assert_status 69
	assert_equal "$(sort -n <<<"$output")" "$SOUND"
	assert_stderr_matches ".*'$(address c)'.*not checked or started.*"
}

@test "whatever node has a lock, it is taken, shown, remembered and taken away" {
	local name locks=() holders=()
	for name in a b c; do
		locks+=("$(lock_of "$name")")
		hold "${locks[-1]}"
		holders+=("$HOLDER")
	done
	try -n "${locks[1]}" true
	assert_status 75
	try status --names
	assert_equal "$(sort <<<"$output")" "$(printf '%s\n' "${locks[@]}" | sort)" "all locks"
	try status -q "${locks[@]}"
	assert_status 0
	try reset "${locks[0]}"
	assert_status 0
	finish "${holders[0]}"
	assert_status 76
	try reset-all --force
	assert_status 0
	for name in 1 2; do
		finish "${holders[name]}"
		assert_status 76
	done
	try history --json
	for name in "${locks[@]}"; do assert_matches "$output" "\"$name\"" history; done
}

@test "a crontab defines, runs and drops its jobs on all nodes" {
	local file=$BATS_TEST_TMPDIR/crontab
	watched() { job 'select(.schedule) | .name' "$lock/*" | grep -c .; }
	{ seq -f '* * * * * echo %g $NETFLOCK_DUE' 20 && seq -f '0 0 29 2 * : %g' 300; } >"$file"
	netflock --crontab "$file" "$lock" >"$file.out"
	netflock --crontab "$file" "$lock" >>"$file.out"
	assert_equal "$(cut -d ' ' -f 1 "$file.out" | sort -un)" "$(seq 20)"
	assert_equal "$(sort "$file.out" | uniq -d)" '' 'second starts'
	assert_equal "$(watched)" 320
	echo '0 0 29 2 * : 1' >"$file"
	netflock --crontab "$file" "$lock"
	assert_equal "$(watched)" 1
}

@test "a hung node costs a crontab's pass one request, and the jobs of the other nodes start" {
	crontab_on a
	mv "$FILE" "$FILE.new"
	seq -f '0 1 29 2 * : old %g' 30 >"$FILE" # the pass has to drop these first
	netflock --crontab "$FILE" "$lock"
	mv "$FILE.new" "$FILE"
	on c CONFIG RESETSTAT
	without_failover while_c_hangs short_pass
	assert_sound_jobs_ran
	assert_equal "$(on c INFO commandstats | grep -o 'evalsha:calls=[0-9]*')" evalsha:calls=1
}

@test "if the node of a crontab's roster hangs, the jobs of the other nodes start" {
	crontab_on c
	NETFLOCK_URL=redis://$(address a) without_failover while_c_hangs short_pass
	assert_sound_jobs_ran
}

@test "a pass starts the jobs of the other nodes, and then those of a node that comes back within the minute" {
	local node
	sound_jobs_ran() { [ "$(sort -n "$OUT")" = "$SOUND" ]; }
	begin_pass() {
		PATIENCE=60 wait_until minute_has_left 45000
		NETFLOCK_URL=redis://$(address a) background "$NETFLOCK" --crontab "$FILE" "$lock"
		PATIENCE=60 wait_until sound_jobs_ran
	}
	for node in a c; do
		crontab_on $node
		without_failover while_c_hangs begin_pass
		finish
		assert_equal "$status:$(<"$ERR")" 0: 'status and messages'
		assert_equal "$(sort -n "$OUT")" "$(seq 20)"
	done
}

@test "the default lease covers a failover of the cluster, also if the URL names only the node that has the lock" {
	local url left
	lock=$(lock_of b)
	on b CONFIG SET cluster-node-timeout 15000 >/dev/null
	for url in "$NETFLOCK_URL" "redis://$(address a)" "redis://$(address b)"; do
		netflock -u "$url" "$lock" -- sh -c 'echo "$NETFLOCK_TTL_MS"'
	done >"$BATS_TEST_TMPDIR/leases"
	hold "$lock" -u "redis://$(address b)" --ttl 12s
	try status --json "$lock"
	left=$(jq '.. | .lease_ms? // empty' <<<"$output")
	release_holder
	on b CONFIG SET cluster-node-timeout "$(on a CONFIG GET cluster-node-timeout | tail -1)" >/dev/null
	assert_equal "$(xargs <"$BATS_TEST_TMPDIR/leases")" "41000 41000 41000"
	# Even with a ttl of its own, the lease has 1.5 node timeouts more on the server.
	assert_between "$left" $((13000 + 22500 - 3000 - $(stretch 2000))) $((13000 + 22500))
}

everywhere() {
	local name
	for name in a b c d e f; do assert_equal "$(on "$name" "$@")" OK "$*"; done
}
user_of_the_manual() {
	local words
	needs_setting acl-pubsub-default
	mapfile -t words < <(rule "$1")
	everywhere "${words[@]}"
}
as() { REDISCLI_AUTH=PASSWORD try "$2" --user "$1" "${@:3}"; }

@test "to list all locks a user needs a right more than on one server: status and doctor name it" {
	user_of_the_manual nf-status
	as nf-status status
	assert_status 77
	assert_stderr_matches "$(answer no-right what~'CLUSTER( SLOTS)?')" # Redis 6 names no subcommand
	as nf-status doctor
	assert_output_line "warning +status: user 'nf-status' lacks [+]asking [+]cluster[|]slots [+]cluster[|]nodes; .*"
	everywhere ACL SETUSER nf-status +asking '+cluster|slots'
	as nf-status status
	assert_status 0
	everywhere ACL SETUSER nf-status '+cluster|nodes'
	as nf-status doctor
	assert_output_line "ok +status: .*"
}

@test "a user who may not follow a slot that moves is told which right he lacks, and gets the lock when the move is over" {
	local slot name
	user_of_the_manual nf-run
	as nf-run doctor
	assert_status 0
	assert_output_line "warning +run: user 'nf-run' lacks [+]asking, .*"
	lock=$(lock_of a)
	slot=$(on a CLUSTER KEYSLOT "{$lock}")
	on a FLUSHALL
	on b CLUSTER SETSLOT "$slot" IMPORTING "$(on a CLUSTER MYID)"
	on a CLUSTER SETSLOT "$slot" MIGRATING "$(on b CLUSTER MYID)"
	as nf-run run --connect-timeout "$(lasting 500)ms" "$lock" -- echo ran
	assert_status 69
	assert_said_only lacks user=nf-run what=ASKING rule=+asking
	as nf-run doctor --connect-timeout "$(lasting 500)ms" "$lock"
	assert_status 1
	assert_output_line "problem +run: .*$(answer no-right what=ASKING)"
	REDISCLI_AUTH=PASSWORD background "$NETFLOCK" --user nf-run --if-unreachable wait "$lock" -- echo ran
	wait_for_line "$ERR" ASKING
	for name in b a c; do on "$name" CLUSTER SETSLOT "$slot" NODE "$(on b CLUSTER MYID)"; done
	finish
	assert_equal "$status $(cat "$OUT")" "0 ran"
}

# What a node says of the others: their addresses, their names, or only their ports.
announce() {
	local name
	for name in a b c; do
		on "$name" CONFIG SET cluster-announce-hostname localhost
		on "$name" CONFIG SET cluster-preferred-endpoint-type "$1"
	done
}
# Redis 6.0 has none: whatever is asked for, its nodes announce addresses.
names_are_known() {
	local name
	[ -z "$(on a CONFIG GET cluster-announce-hostname)" ] ||
		[ "$(for name in a b c; do on "$name" CLUSTER SHARDS; done | grep -c localhost)" -ge 9 ]
}

@test "the nodes announce names, or nothing but their ports: each lock is found" {
	local how name
	for how in hostname unknown-endpoint ip; do
		announce "$how" >/dev/null
		wait_until names_are_known
		for name in a b c; do
			try "$(lock_of "$name")" -- echo "$how"
			assert_output "$how"
		done
	done
}

replica_of() {
	local name
	for name in d e f; do
		if on "$name" ROLE | sed -n 3p | grep -qx "$(port "$1")"; then echo "$name"; fi
	done
}
# all_go_on_at_the_replica NODE SIGNAL
all_go_on_at_the_replica() {
	local replica
	replica=$(replica_of "$1") lock=$(lock_of "$1")
	hold "$lock" -t 10m --io-timeout 2s # it takes as long as the other nodes need to be sure
	three_wait "$replica"
	# A holder that subscribes during the fault moves before any renewal fails, and has nothing to report.
	wait_until listening_at "$1" 4
	kill "-$2" "$(node_pid "$1")"
	wait_until holder_said renewed
	wait_until all_moved_to "$replica"
	three_run_in_turn
}

@test "the replicas hang: nobody is disturbed, and a newcomer who asks them, too, finds the lock" {
	local replicas=("$(node_pid d)" "$(node_pid e)" "$(node_pid f)")
	lock=$(lock_of b)
	hold "$lock"
	three_wait b
	kill -STOP "${replicas[@]}"
	try -n -u "redis://$(addresses d e f a)" "$lock" -- echo ran
	assert_status 75
	three_run_in_turn
	assert_equal "$(holder_stderr)" ""
}

# bats test_tags=long
@test "the node that has the lock hangs: who holds it and who waits leave it for its replica" { all_go_on_at_the_replica b STOP; }

@test "the node that has the lock dies: who holds it keeps it, and who waits gets it, at its replica" {
	# All that is known is one other node.
	NETFLOCK_URL=redis://$(address a)
	all_go_on_at_the_replica c KILL
}
