# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154  # common.bash sets PID
# Real-time scheduling, with or without the right to it.
#
# $SCHEDULER is "kernel" or "emulated".  In the emulation, strace answers the scheduling calls in place of the kernel, and
# the priority of each process follows from its log.

# Run COMMAND... with the emulated scheduler, and then with the kernel's if it allows real-time priorities.
with_each_scheduler() {
	SCHEDULER=emulated "$@"
	if chrt -f 11 true 2>/dev/null; then SCHEDULER=kernel "$@"; fi
}

# Start COMMAND... in the background on one processor, with POLICY (fifo or rr) and priority 10.
background_realtime() {
	local -A numbers=([fifo]=1 [rr]=2)
	local launcher=(chrt "--$1" 10) ten
	echo "scheduler: $SCHEDULER"
	REALTIME_START="SCHED_${1^^} 10"
	if [ "$SCHEDULER" = emulated ]; then
		ten=$(python3 -c 'import struct; print(struct.pack("i", 10).hex())')
		launcher=(strace -D -f -z -qq -o "$BATS_TEST_TMPDIR/scheduling" -e 'trace=/^(sched_|clone|v?fork)'
			-e "inject=sched_getscheduler:retval=${numbers[$1]}" -e "inject=sched_getparam:poke_exit=@arg2=$ten"
			-e inject=sched_setscheduler:retval=0)
	fi
	background taskset -c "$(taskset -cp $$ | sed 's/.*[-, ]//')" "${launcher[@]}" "${@:2}"
}

# The policy and the priority of a process, for example "SCHED_RR 11".
scheduling_of() {
	if [ "$SCHEDULER" = kernel ]; then
		chrt -p "$1" | sed -nE 's/.*(policy|priority): //p' | paste -sd ' '
		return
	fi
	# A child inherits what its parent had at the fork.
	awk -F '[][ (),]+' -v pid="$1" -v start="$REALTIME_START" '
		$2 == "sched_setscheduler" { own[$3 == 0 ? $1 : $3] = $4 " " $5 }
		$2 ~ /clone|fork/ { parent[$NF] = $1; inherited[$NF] = own[$1] }
		END {
			for (found = own[pid]; found == "" && pid in parent; pid = parent[pid])
				found = inherited[pid]
			print found == "" ? start : found
		}' "$BATS_TEST_TMPDIR/scheduling"
}
priority_of() { scheduling_of "$1" | cut -d' ' -f2; }

# The process PID never sleeps, so under SCHED_FIFO only a higher priority gets its processor.  The emulation stops those
# of netflock's processes that have none.
starve_below() {
	local pid starved=()
	[ "$SCHEDULER" = emulated ] || return 0
	for pid in "$PID" "$(keeper_of)"; do
		if [ "$(priority_of "$pid")" -le "$(priority_of "$1")" ]; then starved+=("$pid"); fi
	done
	if [ ${#starved[@]} -gt 0 ]; then kill -STOP "${starved[@]}"; fi
}
