#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=harness
# tests/run in a scratch tree: which tests the headers select, and how skips and left-overs count.
# shellcheck disable=SC2154,SC2016  # bats sets $lines; text for other shells
load ../../lib/bats/common

setup() {
	common_setup
	mkdir -p "$BATS_TEST_TMPDIR"/tests/{cli,lib/mutants}
	cd "$BATS_TEST_TMPDIR" || return
	cp "$TESTS/run" tests
	cp -r "$TESTS/lib/runner" tests/lib
	echo 'MUTANTS = []' >tests/lib/mutants/table.py
}

runner() { run env -i PATH="${PATH#"$BATS_LIBEXEC":}" tests/run "$@" 3>&- 4>&-; }

# program NAME HEADER [LINE]...
program() { printf '%s\n' '#!/bin/sh' "# suite: $2" 'echo 1..1' "${@:3}" >"tests/$1.sh"; }

# bats_file TIER: each of its four tests logs its name.  Mutants name two, and two are long.
bats_file() {
	local title
	echo "# suite: tier=$1 area=base"
	for title in plain 'named(1)' long-plain 'long-named(2)'; do
		[[ $title != long* ]] || echo '# bats test_tags=long'
		echo "@""test \"$title\" { echo '$1/${title%(*}' >>ran; }"
	done
	echo "MUTANTS += [('', ['cli/$1: named(1)', 'cli/$1: named(2)'])]" >>tests/lib/mutants/table.py
} >"tests/cli/$1.bats"

assert_runs() { # OPTION TEST...
	: >ran
	runner "$1"
	assert_status 0
	assert_equal "$(sort ran)" "$(printf '%s\n' "${@:2}" | sort)"
}

@test "the second tier adds its own files and the tests that mutants name, and repeats no quick test" {
	bats_file quick
	bats_file ci
	bats_file full
	assert_runs --quick quick/{plain,named}
	assert_runs --ci ci/{plain,named} full/named {quick,ci,full}/long-named
	assert_runs --all {quick,ci,full}/{,long-}{plain,named}
}

@test "a missing or wrong header fails every tier" {
	local header
	program a 'tier=quick area=base' 'echo ok 1'
	for header in '' tier=ci area=base 'tier=slow area=base' 'tier=ci area=bass' 'tier=ci area=base erly'; do
		echo "${header:+# suite: $header}" >tests/cli/b.bats
		runner --quick
		assert_status 1
		assert_output_matches '^tests/cli/b.bats: .*header.py$'
	done
}

@test "a skip on the line before a result counts for that result alone" {
	program a 'tier=quick area=base' 'echo ok 1'
	program b 'tier=quick area=base' 'echo "# skip missing in this kernel: pidfd"; echo ok 1'
	runner --quick
	assert_equal "$status ${lines[-1]}" '0 1 passed, 0 failed, 1 skipped'
	assert_output_line 'skipped: 1: missing in this kernel: pidfd'
}

@test "skips for a missing privilege are counted by reason, and any other skip fails" {
	program a 'tier=quick area=base' 'echo ok 1'
	program b 'tier=quick area=base' '# for each WORD: x y' 'echo "ok 1 # skip missing privilege: mounts"'
	runner --quick
	assert_equal "$status ${lines[-1]}" '0 1 passed, 0 failed, 2 skipped'
	assert_output_line 'skipped: 2: missing privilege: mounts'
	program c 'tier=quick area=base' 'echo "ok 1 # skip no time"'
	program d 'tier=quick area=base' 'echo "not ok 1 # skip missing privilege: mounts"'
	runner --quick
	assert_equal "$status ${lines[-1]}" '1 1 passed, 2 failed, 2 skipped'
}

@test "a job fails if it leaves a process or a file behind" {
	program a 'tier=quick area=base' 'echo ok 1; touch "$TMPDIR/file"; setsid sleep 600 &'
	runner --quick
	assert_equal "$status ${lines[-1]}" '1 1 passed, 2 failed'
	assert_output_line 'failed: a: left processes behind:'
	assert_output_line 'failed: a: left files in .TMPDIR: file'
}
