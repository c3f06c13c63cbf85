#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor
# --report FILE: one object of JSON on how it went, whatever happens.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common

setup() {
	common_setup
	FILE=$BATS_TEST_TMPDIR/report.json
}

report() { jq -r "$1" "$FILE"; }
assert_true() { assert_equal "$(report "$1")" true "$(<"$FILE"): $1"; }
assert_report() { assert_equal "$(report '"\(.outcome) \(.exit_status) \(.signal)"')" "$*" report; }
no_litter() { assert_equal "$(find "$BATS_TEST_TMPDIR" -name 'report.json.*')" "" "temporary files"; }

@test "the report of a run has the keys of the manual, with their values" {
	try --reason why --report "$FILE" "$lock" -- sh -c 'sleep 0.05; echo "$NETFLOCK_TOKEN $NETFLOCK_FENCE"; exit 3'
	assert_status 3
	assert_stderr ""
	assert_report ended 3 null
	assert_equal "$(report 'keys[]' | sort)" \
		"$(sed -n '/^\.Sh REPORTS/,/^\.Sh/s/^\.It Li //p' "$MAN/netflock-logs.7" | tr -d ' ' | tr , '\n' | sort)"
	assert_equal "$(report '"\(.token) \(.fence)"')" "$output"
	assert_equal "$(report '[.name, .locked, .command, .reason, .message] | tojson')" "[\"$lock\",true,\"sh\",\"why\",null]"
	assert_true '.renewals == 0 or .ran_ms >= 75' # the time of the first renewal
	assert_true '50 <= .ran_ms and .ran_ms <= .held_ms and .waited_ms >= 0'
	assert_true '.began <= .acquired and .acquired <= .started and .started < .ended'
	no_litter
}

@test "a call that gives up reports the holder, also if a signal has ended its wait" {
	hold "$lock"
	try -w 150ms --report "$FILE" "$lock" -- true
	assert_report busy 75 null
	assert_true ".holder.pid == $HOLDER and .waited_ms >= 150 and .locked == false"
	background "$NETFLOCK" --report "$FILE" "$lock" -- true
	wait_for_waiters 1
	kill -HUP "$PID"
	finish
	assert_status 129
	assert_report interrupted 129 HUP
	release_holder
	no_litter
}

@test "a call that fails before its command runs reports why" {
	try -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --report "$FILE" "$lock" -- true
	assert_report unreachable 69 null
	assert_matches "$lock: $(report .message)" "^$(answer no-connection)$"
	try --report "$FILE" "$lock" -- "$BATS_TEST_TMPDIR/nothing"
	assert_report not_started 127 null
	looping_script "$BATS_TEST_TMPDIR/script"
	try --report "$FILE" "$lock" -- "$BATS_TEST_TMPDIR/script"
	assert_report not_started 126 null
	assert_true '.locked and .started == null'
}

@test "a run without the lock has no token and no renewals" {
	try -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --if-unreachable run --report "$FILE" "$lock" -- true
	assert_report ended 0 null
	assert_true '.locked == false and .token == null and .renewals == null and .ran_ms >= 0'
}

@test "a reader sees the old report or the new one, never a part" {
	try --report "$FILE" "$lock" -- true
	exec 5<"$FILE"
	try --report "$FILE" "$lock" -- cp "$FILE" "$BATS_TEST_TMPDIR/during"
	cmp "$BATS_TEST_TMPDIR/during" /dev/fd/5
	if cmp -s "$FILE" "$BATS_TEST_TMPDIR/during"; then fail "the old report"; fi
	exec 5<&-
	no_litter
}

@test "its mode is what the umask leaves" {
	(umask 027 && netflock --report "$FILE" "$lock" -- true)
	assert_equal "$(stat -c %a "$FILE")" 640
}

@test "a file that cannot be written is refused before anything is locked" {
	try --report "$BATS_TEST_TMPDIR/no/report" "$lock" -- echo ran
	assert_status 78
	assert_said_only report-refused path="$BATS_TEST_TMPDIR/no/report" why="cannot be written: No such file or directory"
	local path
	mkfifo "$BATS_TEST_TMPDIR/fifo"
	ln -s "$FILE" "$BATS_TEST_TMPDIR/link"
	for path in /dev/null "$BATS_TEST_TMPDIR" "$BATS_TEST_TMPDIR/fifo" "$BATS_TEST_TMPDIR/link"; do
		try --report "$path" "$lock" -- echo ran
		assert_status 78
		assert_said_only report-refused path="$path" why="not a regular file"
	done
	assert_equal "$output" ""
	[ -c /dev/null ]
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0
	try --report '' "$lock" -- true
	assert_status 64
}

@test "a file that cannot be written any more at the end costs a line, not the status" {
	mkdir "$BATS_TEST_TMPDIR/gone"
	try --report "$BATS_TEST_TMPDIR/gone/r" "$lock" -- sh -c 'rm -r "$0"; exit 4' "$BATS_TEST_TMPDIR/gone"
	assert_status 4
	assert_said_only report-lost path="$BATS_TEST_TMPDIR/gone/r" why="No such file or directory"
	assert_free
}

@test "what is no text in a name or a command is valid JSON nevertheless" {
	try --report "$FILE" "$lock"$'\xff"\n' -- sh -c ": '"$'\x1b\xfe'"'"
	assert_status 0
	assert_equal "$(report .name_hex)" "$(printf '%s' "$lock"$'\xff"\n' | od -An -v -tx1 | tr -d ' \n')"
	assert_equal "$(LC_ALL=C tr -d '[:print:]\n' <"$FILE" | LC_ALL=C tr -d '\357\277\275' | wc -c)" 0 "raw bytes"
}
