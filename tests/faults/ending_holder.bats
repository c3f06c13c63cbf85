#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=backends
# --url file:DIR: a holder that ends while another call examines it.
# shellcheck disable=SC2154  # bats and the helpers set variables
load ../lib/bats/common

setup() {
	common_setup
	needs_ptrace
	needs_kernel lock_lists
	cd "$BATS_TEST_TMPDIR" || return
	export NETFLOCK_URL=file:$PWD ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0
}

is_paused_or_done() { grep -q 'stopped by SIGSTOP\|^+++ exited' trace; }

# end_holder_after READ ARG...: run netflock, and end the holder after that read of /proc/locks.
end_holder_after() {
	local call
	hold "$lock"
	: >trace
	background strace -D -q -o trace -P /proc/locks -e trace=close -e "inject=close:signal=STOP:when=$1" "$NETFLOCK" "${@:2}"
	call=$PID
	wait_until is_paused_or_done
	kill "$HOLDER" 2>/dev/null || :
	finish "$HOLDER"
	kill -CONT "$call" 2>/dev/null || :
	finish "$call"
}

@test "--replace runs its command if the holder ends by itself meanwhile" {
	local read
	for read in 1 2 3 4; do
		end_holder_after "$read" --replace "$lock" echo ran
		assert_equal "$status $(cat "$OUT" "$ERR")" "0 ran" "the result after read $read"
	done
}

@test "reset does not take a holder that has just ended for another program" {
	local read
	for read in 1 2 3; do
		end_holder_after "$read" reset "$lock"
		[[ $status == [01] ]] || fail "status $status after read $read: $(<"$ERR")"
	done
}

@test "status does not show a holder that has just ended" {
	end_holder_after 1 status "$lock"
	assert_equal "$(head -n 1 "$OUT")" "$lock: free"
}
