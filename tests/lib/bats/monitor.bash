# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154  # common.bash sets the variables
# Everything that a server receives.

SECRET=S3CR3T

# start_monitor [SOCKET]
start_monitor() {
	MONITORED=${1:-$SERVER_DIR/s}
	background redis-cli -s "$MONITORED" MONITOR
	MONITOR=$PID REQUESTS=$OUT
	wait_for_line "$REQUESTS" '^OK'
}

# assert_sent_no_secret TEXT...: end the monitor.  The requests have each TEXT, and none has $SECRET.
assert_sent_no_secret() {
	local text
	redis-cli -s "$MONITORED" ECHO end-of-monitor >/dev/null
	wait_for_line "$REQUESTS" end-of-monitor
	kill "$MONITOR"
	finish "$MONITOR"
	assert_equal "$(grep -ao ".\{0,80\}$SECRET" "$REQUESTS")" '' 'requests with the secret' || return
	for text; do grep -qaF -- "$text" "$REQUESTS" || fail "no request has '$text'" || return; done
}
