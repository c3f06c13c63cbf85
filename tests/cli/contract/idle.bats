#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# netflock sleeps while it holds a lock, waits for one, or runs without one.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034,SC2030,SC2031  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# To save time, the processes of a test are watched during the same second. IDLERS maps their pids to descriptions.

# idler DESCRIPTION NAME OPTION...: a run whose command has started.
idler() {
	background "$NETFLOCK" run "${@:3}" "$2" -- sh -c 'echo up; exec sleep 1000'
	wait_for_line "$OUT" up
	IDLERS[PID]=$1
}

# The processor time of these processes and their threads, in ms.
cpu_ms() {
	local pid fields ticks=0
	for pid; do
		read -ra fields <"/proc/$pid/stat" || return
		ticks=$((ticks + fields[13] + fields[14]))
	done
	echo $((ticks * 10))
}

# A process that spins gets more than the bound even on a crowded machine. Only a sanitizer or valgrind needs a higher one.
assert_all_idle() {
	local pid trees=() before=() after bad=0 bound=100
	for pid in "${!IDLERS[@]}"; do
		trees[pid]=$(process_tree "$pid")
		before[pid]=$(cpu_ms ${trees[pid]})
	done
	sleep 1
	[ -z "${VARIANT:-}" ] || bound=$(stretch $bound)
	for pid in "${!IDLERS[@]}"; do
		after=$(cpu_ms ${trees[pid]})
		assert_between $((after - before[pid])) 0 "$bound" "${IDLERS[pid]}: ms of processor time" || bad=1
	done
	# A waiter may acquire the lock and end meanwhile.
	kill "${!IDLERS[@]}" 2>/dev/null || :
	for pid in "${!IDLERS[@]}"; do finish "$pid"; done
	return $bad
}

# The usual lease, and none where that is possible.
ttls() {
	echo 30s
	if can endless; then echo none; fi
}

@test "a holder and a waiter use almost no processor time" {
	local ttl name=$lock
	for ttl in $(ttls); do
		lock=$name.$ttl
		idler "holder with --ttl $ttl" "$lock" $AS --ttl "$ttl"
		start_waiter --ttl "$ttl"
		IDLERS[PID]="waiter with --ttl $ttl"
	done
	assert_all_idle
}

# bats test_tags=server,own-code
@test "a run without its server, on a fallback or after a loss uses almost no processor time" {
	local ttl nowhere name=$lock
	nowhere="$(as_without_servers) --connect-timeout 50ms"
	terms 1200
	for ttl in $(ttls); do
		lock=$name.$ttl KEY=$(key_of "$name.$ttl")
		idler "--on-lost warn --ttl $ttl" "$lock" $AS --on-lost warn --ttl "${ttl/30s/${TTL}ms}"
		vanish
		wait_for_line "$ERR" "lock lost"
		idler "--if-unreachable run --ttl $ttl" "$lock" $nowhere --if-unreachable run --ttl "$ttl"
		idler "--fallback --ttl $ttl" "$lock" $nowhere --fallback "file:$BATS_TEST_TMPDIR" --ttl "$ttl"
		background "$NETFLOCK" run $nowhere --if-unreachable wait --ttl "$ttl" "$lock" -- true
		IDLERS[PID]="--if-unreachable wait --ttl $ttl"
	done
	assert_all_idle
}
