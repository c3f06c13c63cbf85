#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A sample of tests/faults/interruptions.py, with each form, each way to stop and each workload at least once.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

# cells FORM STOP/WORKLOAD...
cells() {
	local form=$1
	shift
	NETFLOCK_TIME_FACTOR=6 python3 "$TREE/tests/faults/interruptions.py" --jobs 1 "${KERNEL:---no-old-kernel}" \
		-- "${@/#/$form/}" >said 2>&1 3>&-
	assert_said "^## $# runs, 0 failed"
}

@test "an interrupted command does not overlap the next job" {
	cells command term-group/trap ctrl-c/pipeline lost-lease/ignore reset/unkillable
}

@test "an interrupted -c does not overlap the next job" {
	cells -c hangup/nohup kill-pattern/forks timeout/group
}

@test "an interrupted script with --pid does not overlap the next job" {
	cells --pid term-group/substitution kill-shell/pipeline ctrl-c/session term-all/trap timeout/sudo reset/ignore
}

@test "an interrupted script with a descriptor does not overlap the next job" {
	cells descriptor kill-shell/closed kill-group/closed-session hangup/cleanup lost-lease/closed-forks
}

@test "an interrupted command of the flock link does not overlap the next job" {
	cells link term-group/closed kill-shell/cleanup reset/session
}

@test "an interrupted script does not overlap the next job if the kernel withholds its status" {
	KERNEL=--old-kernel
	cells --pid kill-shell/substitution term-group/cleanup hangup/pipeline
	cells descriptor kill-shell/closed-forks term-all/closed timeout/closed-polled
	cells release term-group/cleanup kill-shell/session fail/pipeline
}

@test "a failed job does not overlap the next one" {
	cells command fail/pipeline fail-reset/ignore
	cells --pid fail/playbook
	cells descriptor fail/closed
	cells link fail-reset/cleanup
}

@test "a release in an EXIT trap does not overlap the next job" {
	cells release term-group/cleanup term-all/session reset/ignore fail/nohup
}

@test "nor does an unlock in the EXIT trap of a script that netflock stops" {
	cells unlock reset/ignore lost-lease/forks
}

@test "ordinary scripts end as their rows say" {
	NETFLOCK_TIME_FACTOR=6 python3 "$TREE/tests/faults/scenes.py" --jobs 2 '*/failure/ticker' '*/failure/tee; setsid*' \
		'link*/*/steps that are not awaited' >said 2>&1 3>&-
	assert_said '^ok 24 '
}
