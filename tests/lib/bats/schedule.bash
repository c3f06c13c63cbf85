# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016,SC2034
# Scheduled jobs, with one clock for the server and one for the callers.

NIGHTLY='15 3 * * *'

# Each test begins with an empty server, at 03:15 UTC on Monday, 2 March 2026.
schedule_setup() {
	common_setup
	needs_preload
	$R FLUSHALL >/dev/null
	export TZ=UTC STARTS=$BATS_TEST_TMPDIR/starts
	: >"$STARTS"
	HOST_CLOCK=$BATS_TEST_TMPDIR/clock
	write_clock_wrapper "$BATS_TEST_TMPDIR/netflock" "$NETFLOCK" "$HOST_CLOCK"
	NETFLOCK=$BATS_TEST_TMPDIR/netflock
	at '2026-03-02 03:15'
}

epoch() { date -ud "$1" +%s; }
offset_to() { echo $(($(epoch "$1") * 1000 - ${EPOCHREALTIME/./} / 1000)); }
# Set the callers' clock, or both, to a time in UTC.
host_at() { CLOCKSHIM=$HOST_CLOCK step "$(offset_to "$1")"; }
at() {
	step "$(offset_to "$1")"
	host_at "$1"
}

# fire SCHEDULE [OPTION]...: call the job, which notes its due time and exits with $EXIT.
fire() { try --schedule "$@" "$lock" -- sh -c 'date -ud "@$NETFLOCK_DUE" "+%F %R" >>"$STARTS"; exit "$0"' "${EXIT:-0}"; }
# The due times of all starts so far.
assert_starts() { assert_equal "$(cat "$STARTS")" "$(printf '%s\n' "$@")" starts; }
assert_skipped() { # REASON
	assert_status 75
	assert_silent
	assert_equal "$(job .last_skip.reason)" "$1"
}
# assert_statuses_of STATUSES PID...: the calls end with these statuses, in ascending order.
assert_statuses_of() {
	local pid all=()
	for pid in "${@:2}"; do
		finish "$pid"
		all+=("$status")
	done
	tail "$BATS_TEST_TMPDIR"/*.err # shown only if the test fails
	assert_equal "$(printf '%s\n' "${all[@]}" | sort -n | xargs)" "$1"
}
claim_key() { echo "netflock:{${1:-$lock}}:freed:#schedule"; }
