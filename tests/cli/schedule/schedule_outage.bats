#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule
# Scheduled calls wait for an unreachable server, and do not pile up.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/proxy
load ../../lib/bats/schedule

RARE='0 0 29 2 *'

setup_file() { clock_setup_file; }
setup() {
	schedule_setup
	SOCKET=$SERVER_DIR/late$BATS_TEST_NUMBER
	WAITING=()
}
teardown() {
	proxy_end
	common_teardown
}

# call_with OPTION...: return when the call has noticed the outage.
call_with() {
	background "$NETFLOCK" -u "unix://$SOCKET" "$@" "$lock" -c 'echo "$NETFLOCK_NAME" >>"$STARTS"'
	WAITING+=("$PID")
	wait_for_line "$ERR" 'still trying'
}
# call SCHEDULE [OPTION]...
call() { call_with --connect-timeout 500ms --if-unreachable wait --schedule "$@"; }
# The same with the default timeouts. Only -v shows when it has noticed the outage.
plain_call() { call_with -v --schedule "$@"; }
# After use_boot_clock, "elapse SECONDS" puts the callers' timers that far ahead.
use_boot_clock() {
	export BOOTSHIM=$BATS_TEST_TMPDIR/boot
	elapse 0
	sed -i 's/clockshim\.so/bootshim.so/' "$NETFLOCK"
	step 0
}
elapse() {
	echo $(($1 * 1000)) >"$BOOTSHIM.new"
	mv "$BOOTSHIM.new" "$BOOTSHIM"
}
# silent_call ACTION [OPTION]...: a call with the default settings, whose first 6 requests meet this action of the proxy.
silent_call() {
	proxy "acquire#1-6 => $1"
	background "$NETFLOCK" -u "$PROXY" --schedule "$RARE" "${@:2}" "$lock" -c 'echo ran >>"$STARTS"'
	wait_until asked_at_least acquire 2
}
server_is_back() { ln -s "$SERVER_DIR/s" "$SOCKET"; }
assert_statuses() { assert_statuses_of "$*" "${WAITING[@]}"; }

@test "a call gives up at its next due time, also with default settings or -w alone, but not with wait and -w, or as a rerun" {
	lock=daily call "$NIGHTLY"
	lock=limited call '* * * * *' -w 1h
	lock=rerun call '* * * * *' --rerun
	lock=default plain_call '* * * * *'
	lock=only-w plain_call '* * * * *' -w 1h
	call '* * * * *'
	at '2026-03-02 03:17'
	have_given_up() { [ "$(cat "$BATS_TEST_TMPDIR"/*.err | grep -c 'the next due time has come; the command was not run')" = 3 ]; }
	wait_until have_given_up
	call '* * * * *'
	server_is_back
	assert_statuses 0 0 0 0 69 69 69
	assert_equal "$(sort "$STARTS" | xargs)" "daily limited rerun $lock"
}

@test "of the calls for one due time, one keeps waiting after the first minute" {
	local logs=()
	use_boot_clock
	lock=other call "$RARE"
	logs+=("$ERR")
	call "$RARE"
	logs+=("$ERR")
	for option in -x -w0; do
		plain_call "$RARE" $option
		logs+=("$ERR")
	done
	given_up() { [ "$(cat "${logs[@]}" | grep -c 'another call on this host keeps waiting')" = "$1" ]; }
	given_up 0
	elapse 60
	wait_until given_up 2
	server_is_back
	assert_statuses 0 0 69 69
	assert_equal "$(sort "$STARTS" | xargs)" "other $lock"
}

@test "with default settings, a call outlasts a server that is down or loading, and is silent" {
	local rule
	use_boot_clock
	for rule in close 'reply -LOADING'; do
		$R FLUSHALL
		elapse 0
		silent_call "$rule"
		elapse 240
		finish
		assert_equal "$status:$(cat "$OUT" "$ERR")" 0: "$rule"
		proxy_end
	done
	assert_starts ran ran
}

@test "a call gives up in one line when its grace or its -w is over" {
	local row
	use_boot_clock
	for row in 301: '61:--grace 1m' '31:-w 30'; do
		elapse 0
		proxy 'acquire#1+ => close'
		# shellcheck disable=SC2086
		background "$NETFLOCK" -u "$PROXY" --schedule "$RARE" ${row#*:} "$lock" true
		wait_until asked_at_least acquire 2
		elapse "${row%:*}"
		finish
		assert_equal "$status $(wc -l <"$ERR") $(grep -c 'the command was not run$' "$ERR")" '69 1 1' "$row"
		proxy_end
	done
}

@test "a call does not wait for an error that will not pass, and a signal ends its wait" {
	fire "$RARE" -u "unix://nobody:wrong@$SERVER_DIR/s"
	assert_status 77
	fire "$RARE" -u "nonsense://$SOCKET"
	assert_status 78
	plain_call "$RARE"
	kill -TERM "$PID"
	assert_statuses 143
	assert_starts
}
