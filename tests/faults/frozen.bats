#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# A process that waits in the kernel and cannot be killed: it writes to a file system that is frozen.
# shellcheck disable=SC2154,SC2086  # lists of options
load ../lib/bats/common
load ../lib/bats/process

setup() {
	common_setup
	DISK=$BATS_TEST_TMPDIR/disk MOUNTED=
	export UP=$BATS_TEST_TMPDIR/up
}
teardown() {
	if [ -n "$MOUNTED" ]; then
		fsfreeze -u "$DISK" 2>/dev/null || :
		wait_until umount "$DISK"
	fi
	common_teardown
}

mount_disk() {
	mkdir "$DISK" && truncate -s 16M "$DISK.image" && mke2fs -q "$DISK.image" && mount -o loop "$DISK.image" "$DISK"
}
in_kernel() { [ "$(state_of "$1")" = D ]; }

@test "a command that is stuck in the kernel keeps its lock until it wakes up" {
	needs_namespaces
	needs_root
	mount_disk 2>/dev/null || { echo "no file system can be mounted here"; return 0; }
	MOUNTED=yes
	terms 1500
	# shellcheck disable=SC2016  # for the inner shell
	background "$NETFLOCK" $TERMS "$lock" -- sh -c 'echo $$ >"$UP"; until [ -e "$UP.go" ]; do sleep 0.02; done; : >"$0"' "$DISK/file"
	wait_until beats "$UP"
	fsfreeze -f "$DISK"
	: >"$UP.go"
	wait_until in_kernel "$(cat "$UP")"
	kill -KILL "$(keeper_of)"
	wait_until file_said "$ERR" kept-for-stuck
	for _ in 1 2 3 4; do wait_for_renewal; done # a lease and more
	try -n "$lock" true
	assert_status 75
	fsfreeze -u "$DISK"
	finish
	assert_status 70
	assert_free
}
