#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,connection
# What a holder does to its host while the server does not answer.  "make bench T=outage" measures the cost.
# shellcheck disable=SC2154,SC2016,SC2086
load ../lib/bats/common
load ../lib/bats/process

@test "in an outage, the descriptors of unrelated processes are not read until the job must be stopped" {
	needs_namespaces
	needs_ptrace
	local trace=$BATS_TEST_TMPDIR/trace beats=$BATS_TEST_TMPDIR/beats host tracer descriptors
	terms 6000
	# In a PID namespace the search is short.  The job ignores TERM, so its descriptor stays open during the search.
	background unshare --pid --mount-proc --kill-child bash -c '
		sleep infinity &
		echo $!
		(exec 9>"$0.lock"; "$NETFLOCK" "$@" 9 && exec "$TOOLS/beat" -t "$0")
		exit' "$beats" $TERMS
	host=$PID
	wait_until beats "$beats"
	descriptors="[\"/]$(cat "$OUT")/fd"
	background strace -o "$trace" -p "$(the_keeper)" -e trace=%file,kill,pidfd_send_signal
	tracer=$PID
	wait_until is_traced "$(the_keeper)"
	server_stop
	finish "$host"
	server_cont
	assert_status 137
	finish "$tracer"
	assert_equal "$(sed /SIGTERM/q "$trace" | grep -c "$descriptors")" 0 "reads before TERM"
	grep -q "$descriptors" "$trace" || fail "the trace does not show the search after TERM"
}
