# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# A server that answers by the rules of tests/lib/tools/fakeredis.py, and else as the file's own.

# fake RULE...: $FAKE is its URL; the one before it ends.  fake_ends, at the latest in teardown.
fake() {
	local socket=$BATS_TEST_TMPDIR/fake
	fake_ends
	FAKE=unix://$socket
	rm -f "$socket"
	background /usr/bin/env python3 "$TESTS/lib/tools/fakeredis.py" "$socket" --forward "$SERVER_DIR/s" "$@"
	FAKE_PID=$PID
	wait_until test -S "$socket"
}
fake_ends() {
	[ -n "${FAKE_PID:-}" ] || return 0
	kill "$FAKE_PID" 2>/dev/null || :
	wait "$FAKE_PID" || :
	FAKE_PID=
}
