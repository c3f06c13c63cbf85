# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016,SC2034,SC2086,SC2206  # the helpers set variables; inner shells expand; lists of options
# A job in any form whose keeper is to hang, and what its user must see of a stop all the same.

setup_job() {
	cd "$BATS_TEST_TMPDIR" || return
	export PATH=$PWD:$PATH
	ln -s "$NETFLOCK" flock
	# It logs each TERM, and then exits, or with -k works on.
	# A child process could not exit on a mount that hangs, so there is none.
	cat >step <<-'EOF'
		#!/usr/bin/env -S python3 -S
		import os, signal, sys, time
		def log(name, text):
		    with open(name, "a") as file:
		        print(text, file=file)
		def now():
		    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
		log("step.pid", os.getpid())
		while True:
		    log("beats", f"- - {now()}")
		    if signal.sigtimedwait([signal.SIGTERM], 0.01):
		        log("terms", now() // 10**6)
		        if "-k" not in sys.argv:
		            os._exit(3)
	EOF
	chmod +x step
	FILE=$PWD/file LOG=$PWD/log OPTIONS=''
	terms 3000 700
}

# start_job FORM SCRIPT: with the lock file $FILE, the log $LOG and $OPTIONS.  Sets $JOB, $KEEPER and $FRONT.
start_job() {
	local call=(bash job) take=''
	rm -f step.pid beats terms
	FORM=$1
	case $FORM in
	command) call=("$NETFLOCK" $TERMS $OPTIONS "$lock" "${call[@]}") ;;
	script) take="\"\$NETFLOCK\" acquire $TERMS $OPTIONS --pid \$\$ $lock >/dev/null || exit" ;;
	descriptor) lock=$FILE take="exec 9>>$FILE; \"\$NETFLOCK\" $TERMS 9 || exit" ;;
	link)
		lock=$FILE
		printf 'ttl = %sms\nkill-after = %sms\nio-timeout = %sms\n' "$TTL" "$KILL_AFTER" "$IO_TIMEOUT" >conf
		call=(env "NETFLOCK_CONFIG=$PWD/conf" flock "$FILE" "${call[@]}")
		;;
	esac
	printf '%s\n' "$take" "$2" >job
	background sh -c 'exec "$@" 2>>"$0"' "$LOG" "${call[@]}"
	JOB=$PID
	wait_until beats beats || fail "the job has not started:" "$(<"$LOG")"
	KEEPER=$(the_keeper)
	read_status_field FRONT "$KEEPER" PPid
}

# cause KIND: sets $DUE, the time in ms by which a keeper that works would send TERM.
cause() {
	case $1 in
	reset) netflock reset -q "$lock" ;;
	loss) netflock reset -q --now "$lock" ;;
	outage) server_stop_under_lease ;;
	signal) kill -TERM "$JOB" ;;
	esac
	DUE=$(boottime_ms)
	case $1 in
	outage) DUE=$((LEASE_END - TTL + TERM_AT)) ;;
	limit) DUE=$(($(head -n 1 beats | cut -d ' ' -f 3) / 1000000 + LIMIT)) ;;
	esac
}

has_stopped_working() { [ "$(boottime_ms)" -gt $(($(last_beat beats) + $(lasting 300))) ]; }
# The step was dead by the end of its grace, and has not got TERM twice.
assert_stopped_in_time() {
	local late=$((200 + $(stretch 100) + $(stall_ms)))
	wait_until has_stopped_working
	[ ! -e terms ] || assert_equal "$(wc -l <terms)" 1 "$FORM: TERMs"
	assert_between "$(last_beat beats)" $((DUE - TTL / 3)) $((DUE + KILL_AFTER + late)) "$FORM: the last beat, in ms"
}

# assert_ends_with STATUS: a shell that has taken the lock itself dies of TERM or KILL instead.
# The test file's recover() then lets the keeper die.
assert_ends_with() {
	wait_until process_gone "$JOB"
	finish "$JOB"
	case $FORM in
	script | descriptor) assert_matches "$status" '^(137|143)$' ;;
	*) assert_equal "$status" "$1" "$FORM: status" ;;
	esac
	wait_until process_gone "$FRONT"
	recover
	wait_until no_keeper
}
