#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator
# The round trips of a call do not grow with its names. faults/batches.bats has the cluster.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/batches
load ../../lib/bats/proxy

setup() {
	common_setup
	$R FLUSHALL
}
teardown() {
	proxy_end
	common_teardown
}

@test "calls for many jobs are batched, even if the server lacks their scripts" {
	many_jobs 200
	$R SCRIPT FLUSH
	all_calls_are_batched
}

@test "the locks of a Python library are read in batches" {
	mapfile -t JOBS < <(seq -f shop/j%03g 100)
	printf 'SET %s 0123456789abcdef0123456789abcdef EX 600\n' "${JOBS[@]}" | $R
	batched 0 100 status --protocol redis-py --names "${JOBS[@]}"
	batched 0 100 reset-all --protocol redis-py --dry-run --match 'shop/*'
}

@test "jobs that the user may not pause are named, and the others are paused" {
	many_jobs 199
	$R ACL SETUSER some on '>secret' '~netflock:{shop/}*' '~netflock:{shop/j1*' '&*' +@all
	LINE='^netflock: shop/j0.*no permission' REDISCLI_AUTH=secret batched 77 99 --user some --pause 1h shop
	assert_equal "$(paused_jobs | xargs)" "${JOBS[*]:99}"
}

@test "a request that no name needs is not sent ahead" {
	many_jobs 2
	$R ACL SETUSER exact on '>secret' '~netflock:{shop/j00?}*' '&*' +@all
	$R ACL LOG RESET
	REDISCLI_AUTH=secret try status --user exact --check "${JOBS[@]}"
	assert_equal "$status:$($R ACL LOG)" 0:
}

@test "a job counts as retired if the reply was lost in a batch" {
	many_jobs 3
	proxy 'eval.*j002\}( +| +0 +)1$#1 => forward; close'
	try reset --retire -u "$PROXY" "${JOBS[@]:0:2}"
	assert_equal "$status:${lines[*]}:$stderr" '0:shop/j001: retired shop/j002: retired:'
}

@test "reset does not take a lock twice from the holder of several names" {
	hold a --with b
	try reset --now first a b
	assert_output_line 'b: reset together with another lock of its holder'
	finish "$HOLDER"
}
