# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# A proxy in front of the file's server.  tests/lib/tools/proxy.py describes its rules.

# proxy [RULE]...: $PROXY is its URL, and $ASKED its log of requests.  It replaces the one before it.
# Call proxy_end, at the latest in teardown.
proxy() {
	local socket=$SERVER_DIR/p$BATS_TEST_NUMBER
	proxy_end
	PROXY=unix://$socket ASKED=$BATS_TEST_TMPDIR/asked
	rm -f "$socket" "$ASKED"
	background "$TESTS/lib/tools/proxy.py" "$socket" --server "$SERVER_DIR/s" --log "$ASKED" "$@"
	PROXY_PID=$PID
	wait_until test -S "$socket"
}
proxy_end() {
	[ -n "${PROXY_PID:-}" ] || return 0
	{ kill -KILL "$PROXY_PID" && wait "$PROXY_PID"; } 2>/dev/null || :
	PROXY_PID=
}
# asked NAME: how many requests had that name.
asked() { grep -cE "^$1 " "$ASKED" || :; }
asked_at_least() { [ "$(asked "$1")" -ge "$2" ]; }
