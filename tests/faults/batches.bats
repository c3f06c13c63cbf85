#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection,operator
# Calls for many jobs in a cluster of the masters a, b and c, which outlives the loss of one.
# shellcheck disable=SC2154,SC2034,SC2030,SC2031
load ../lib/bats/common
load ../lib/bats/batches

setup() {
	local name
	common_setup
	for name in a b c; do node "$name" --cluster-enabled yes --cluster-require-full-coverage no; done
	# shellcheck disable=SC2046  # a list of words
	redis-cli --cluster create $(addresses a b c | tr , ' ') --cluster-yes >/dev/null
	for name in a b c; do wait_until is_up "$name"; done
	NETFLOCK_URL=redis://$(address a)
}
teardown() {
	nodes_end
	common_teardown
}
is_up() { on "$1" CLUSTER INFO | grep -q cluster_state:ok; }
reads() { echo $(($(reads_of on a) + $(reads_of on b) + $(reads_of on c))); }

@test "calls for many jobs are batched" {
	many_jobs 600
	all_calls_are_batched
}

@test "with a node down, --pause fails once, and names each job that it has paused" {
	local named
	many_jobs 600
	node_kill b
	try --pause 1h --connect-timeout 100ms --io-timeout "$(lasting 300)ms" "${JOBS[@]}"
	assert_status 69
	assert_stderr_lines 1
	named=$(cut -d: -f1 <<<"$output" | xargs)
	assert_matches "$named" 'shop/j.* shop/j' 'the jobs'
	assert_equal "$(for name in a c; do on "$name" KEYS '*:#pause*'; done | grep -o 'shop/j[0-9]*' | sort | xargs)" "$named"
}
