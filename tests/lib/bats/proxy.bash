# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# A proxy in front of the file's server, which loses or delays what it is told to.

# proxy RULE...: $PROXY is its URL, $ASKED its log of requests; proxy_end, at the latest in teardown.
proxy() {
	ASKED=$BATS_TEST_TMPDIR/asked
	local socket=$SERVER_DIR/p$BATS_TEST_NUMBER
	PROXY=unix://$socket
	background "$TESTS/lib/tools/proxy.py" "$socket" "$SERVER_DIR/s" "$ASKED" "$HERE/build/lua" "$@"
	PROXY_PID=$PID
	wait_until test -S "$socket"
}
proxy_end() {
	[ -z "${PROXY_PID:-}" ] || { kill -CONT "$PROXY_PID" && kill "$PROXY_PID"; } 2>/dev/null || :
}
asked() { grep -cE "^$1( |$)" "$ASKED" || :; }
asked_at_least() { [ "$(asked "$1")" -ge "$2" ]; }
