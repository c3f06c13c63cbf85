#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=options,releases early namespaces
# Seeded command lines, environments and configuration files have the same effects as in 1.6.0: see calls/compare.py.
# TEST_SEED chooses the cases.
# shellcheck disable=SC2154,SC2016
load ../cli/common
load released

setup() {
	common_setup
	[ -z "${VARIANT:-}" ] || skip "the frozen clock must be the first library that is loaded"
	use_release 0d2e9024
}

# compare PROGRAM [OPTION]...
compare() { run "$TESTS/interop/calls/compare.py" "$OLD" "$@"; }

# assert_detected ASPECT CODE: a program that is 1.6.0 after the shell code CODE differs in this aspect only.
# The seed is fixed, because a few cases of another seed might not reach CODE.
assert_detected() {
	local dir=$BATS_TEST_TMPDIR
	ln -s "$OLD" "$dir/netflock"
	ln -s "$OLD" "$dir/flock"
	printf '#!/bin/sh\nprogram="%s/${0##*/}"\n%s\nexec "$program" "$@"\n' "$dir" "$2" >"$dir/changed"
	chmod +x "$dir/changed"
	compare "$dir/changed" --seed 1 --count 50
	echo "$output"
	assert_status 1
	[[ ${lines[-2]} =~ ^differences:\ $1=[0-9]+$ ]] || fail "expected differences in $1 only"
}

@test "calls have the same status, output, messages and requests as in 1.6.0" {
	compare "$NETFLOCK" --allow-corrections --count 1200
	echo "$output"
	assert_status 0
	assert_equal "${lines[-1]}" "0 of 1200 cases differ"
}

@test "the comparison detects a change in a request only" {
	assert_detected requests 'case $1 in job | other) set -- --keep-history 21 "$@" ;; esac'
}

@test "the comparison detects a change in a message only" {
	assert_detected stderr '[ "$1" != doctor ] || echo "netflock: one more line" >&2'
}

@test "the comparison detects a change in a status only" {
	assert_detected status '[ "$2" != --show-config ] || { "$program" "$@"; exit 99; }'
}
