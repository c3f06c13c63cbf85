# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154,SC2086,SC2119,SC2120,SC2059  # bats sets status; $AS is a list of words
# What every file of the contract begins with:   load contract
#
# It reads the row of $BACKEND in backends.txt, and adds these helpers to those of lib/bats/common.bash:
#
#   $AS                       the options that choose the backend: try status $AS "$lock"
#   $KEY                      the key of $lock; key_of NAME prints that of another lock
#   can CAPABILITY            whether the backend has it
#   each_server COMMAND...    redis-cli on every server; ask COMMAND... prints the answer, which must be the same on all
#   ask_majority COMMAND...   the answer of a majority, which is all that a holder waits for
#   signal_servers SIGNAL     STOP or CONT
#   vanish                    take $lock from its holder behind netflock's back
#   start_waiter [OPTION]...  a run in the background ($PID) that waits for $lock; its command prints "ran"
#   start_job SCRIPT [OPTION]...    a run in the background ($JOB) that holds $lock for this shell script
#   start_script              a process for "acquire --pid" ($SCRIPT); end_script ends it
#   assert_busy, assert_available   whether another run gets $lock

load ../../lib/bats/common
load ../../lib/bats/process

read_backend() {
	local name
	while read -r name SET_UP KEY_FORMAT VANISH WAITING CAPABILITIES; do
		[ "$name" != "${BACKEND:-}" ] || return 0
	done <"$TESTS/cli/contract/backends.txt"
	fail "BACKEND='${BACKEND:-}' is not in backends.txt: use tests/cli/contract/run BACKEND"
}
can() { [[ " $CAPABILITIES " == *" $1 "* ]]; }
key_of() { printf "$KEY_FORMAT" "$1"; }

# The servers are shared by all files: see setup_suite.bash.
setup_file() { :; }
teardown_file() { :; }
setup() {
	local tag
	common_setup
	read_backend
	printf -v KEY -- "$KEY_FORMAT" "$lock"
	# The filter lets a misspelt tag through.
	for tag in "${BATS_TEST_TAGS[@]}"; do
		can "$tag" || fail "$BACKEND does not have the capability '$tag'"
	done
}
teardown() {
	local bad=0
	signal_servers CONT
	common_teardown || bad=1
	each_server FLUSHALL
	[ -z "${DIR:-}" ] || find "$DIR" -mindepth 1 -delete
	return $bad
}

# ------------------------------------------------------------------------------------------------ the column "vanish"

vanish() { "$VANISH"; }
# Deleting the key would not do: the holder restores a record that the server has forgotten.
end_record() { lose_lock "$lock" $(($(lock_fence "$lock") + 1)); }
delete_key() { assert_equal "$(ask_majority DEL "$KEY")" 1 "keys deleted"; }
unsubscribe() { each_server CLIENT KILL TYPE pubsub; }
delete_file() { rm "$DIR/$lock"; }

# ----------------------------------------------------------------------------------------------- the column "waiting"

# Whether $PID waits for $lock. Its message that it does comes only after a second.
is_queued() { waiters_are 1 "$lock"; }
is_listening() { answers CLIENT LIST | grep -qE " name=netflock-$PID .*( sub=[1-9]| cmd=blpop )"; }
has_pinged() { answers CLIENT LIST | grep -qE " name=netflock-$PID .* cmd=(publish|evalsha|eval) "; }
is_blocked() {
	local threads=("/proc/$PID/task/"*)
	if kernel_has_lock_lists; then
		grep -q -- "-> FLOCK .*:$(stat -c %i "$DIR/$lock") " /proc/locks
	else
		[ ${#threads[@]} = 2 ] && is_asleep "${threads[0]##*/}" && is_asleep "${threads[1]##*/}"
	fi
}

# ------------------------------------------------------------------------------------------------------------ servers

each_server() { answers "$@" >/dev/null; }
answers() {
	local socket
	for socket in ${SOCKETS:-}; do "$REDIS_CLI" -e -s "$socket" "$@" || return; done
}
ask() { answers "$@" | uniq; }
ask_majority() { answers "$@" | sort -n | awk '{ line[NR] = $0 } END { print line[(NR + 1) / 2] }'; }
key_is_gone() { [ "$(ask EXISTS "$KEY")" = 0 ]; }
signal_servers() {
	local socket
	for socket in ${SOCKETS:-}; do kill -"$1" "$(<"${socket%/s}/pid")"; done
}
# $AS for servers that are not there.
as_without_servers() {
	local options=$AS
	[[ $options == *--url* ]] || options+=" --url $NETFLOCK_URL"
	echo "${options//"unix://"/"unix://$SERVER_DIR/none"}"
}
# The user "guest" has the password "secret", and all rights but these.
add_guest() { each_server ACL SETUSER guest reset on '>secret' '~*' '&*' +@all "$@"; }

lease_left() {
	if can key; then ask_majority PTTL "$KEY"; else echo $(($(lease_end) - ${EPOCHREALTIME/./} / 1000)); fi
}
assert_lease() { assert_between "$(lease_left)" "$1" "$2" "ms left of the lease"; }

# ---------------------------------------------------------------------------------------------------------- processes

start_waiter() {
	background "$NETFLOCK" run $AS "$@" "$lock" -- echo ran
	wait_until "$WAITING"
}
assert_waiter_ran() {
	finish "$PID"
	assert_equal "$status $(<"$OUT")" "0 ran" "status and output of the waiter"
}

# The script prints a line when it is ready. $JOB_OUT and $JOB_ERR are its output.
start_job() {
	background "$NETFLOCK" run $AS "${@:2}" "$lock" -- bash -c "$1"
	JOB=$PID JOB_OUT=$OUT JOB_ERR=$ERR
	wait_for_line "$OUT" .
}
# finish_job STATUS
finish_job() {
	wait_until process_gone "$JOB"
	finish "$JOB"
	assert_equal "$status" "$1" "stderr: $(<"$JOB_ERR"); status of the job"
}

start_script() {
	background sleep 1000
	SCRIPT=$PID
}
end_script() {
	kill "$SCRIPT"
	finish "$SCRIPT"
}

assert_busy() {
	try run $AS -n "$@" "$lock" -- echo ran
	assert_status 75 && assert_output ""
}
assert_available() {
	try run $AS -n "$@" "$lock" -- echo ran
	assert_status 0 && assert_output ran
}
