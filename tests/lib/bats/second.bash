# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# Another server than the file's own, for one test.

# second_server [OPTION]...: $S is its URL, $RS redis-cli on it, $SECOND its pid; second_end, at the latest in teardown.
second_server() {
	local dir=$BATS_TEST_TMPDIR/second
	mkdir "$dir"
	# shellcheck disable=SC2086  # words that run it elsewhere: tests/faults/network.bats
	background ${SERVER_IN:-} "$TESTS/lib/tools/server.sh" "$dir" "$@"
	SUPERVISOR2=$PID
	S=unix://$dir/s RS="$REDIS_CLI -s $dir/s"
	wait_until second_answers
	SECOND=$(cat "$dir/pid")
}
second_answers() { [ -n "$($RS PING 2>/dev/null)" ]; }
second_end() {
	[ -n "${SUPERVISOR2:-}" ] || return 0
	echo quit 1<>"$BATS_TEST_TMPDIR/second/control" >&1
	finish "$SUPERVISOR2"
	rm -r "$BATS_TEST_TMPDIR/second"
	SUPERVISOR2=
}
# As a replica, it has all that its master has.
second_follows() { $RS INFO replication | grep -q '^master_link_status:up'; }
# How many listen for messages about $lock there.
second_is_listened_to() { [ "$($RS PUBSUB CHANNELS "netflock:{$lock}:*" | grep -c .)" = "$1" ]; }
