# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154,SC2016,SC2119,SC2120  # bats sets status and stderr; the inner shell expands its words
# What the tests of the descriptor form share.
#
# netflock stops the holders of a descriptor, so the shell of a test never has one. It sends commands to other shells.
#
#   use_file                  $FILE is a lock file, and $lock its name; call it in setup
#   open_shell [PREFIX]...    a shell in the background ($SH) that has $FILE open as descriptor 9; PREFIX starts it
#   in_shell COMMAND          run COMMAND in $SH: $status, $output, $stderr; "netflock" is a function there
#   send COMMAND, receive     the two halves of in_shell
#   lock_shell [OPTION]...    open_shell, and lock its descriptor
#   spawn COMMAND             start COMMAND in the background of $SH: $CHILD is its pid
#   close_shell               end $SH, and wait for it
#   script_of SCRIPT [ARG]... run a bash script to its end: $status, $output, $stderr

use_file() {
	FILE=$(realpath "$BATS_TEST_TMPDIR")/file
	export FILE lock=$FILE
	: >"$FILE"
}

DEFINE_NETFLOCK='netflock() { "$NETFLOCK" "$@"; }'

open_shell() {
	local base=$BATS_TEST_TMPDIR/shell.$((BACKGROUND + 1))
	mkfifo "$base.in"
	# A shell that ignores these signals, as any in the background does, cannot dismiss a service.
	background env --default-signal=INT,QUIT "$@" bash -c "$DEFINE_NETFLOCK"'
		exec 8<>"$0.in" 9>>"$FILE"
		echo 0 >"$0.status"
		while read -r line <&8; do
			eval "$line" >"$0.out" 2>"$0.err"
			echo $? >"$0.status"
		done' "$base"
	SH=$PID SHELL_FILES[PID]=$base
	wait_until test -s "$base.status"
}

send() {
	: >"${SHELL_FILES[SH]}.status"
	echo "$1" 1<>"${SHELL_FILES[SH]}.in"
}
receive() {
	local base=${SHELL_FILES[SH]}
	wait_until test -s "$base.status" || return
	status=$(<"$base.status") output=$(<"$base.out") stderr=$(<"$base.err")
}
in_shell() {
	send "$1"
	receive
}

lock_shell() {
	open_shell
	in_shell "netflock $* 9"
	assert_status 0
}

spawn() {
	in_shell "$1 & echo \$!"
	CHILD=$output
}

close_shell() {
	send 'exit 0'
	finish "$SH"
	assert_equal "$status" 0 "status of the shell"
}

script_of() { run --separate-stderr bash -c "$DEFINE_NETFLOCK; $1" bash "${@:2}" 3>&- 4>&-; }

# A command that prints those of its arguments that are pids of running processes. One that is exiting has no program.
PRINT_RUNNING=(sh -c 'for pid; do [ ! -e "/proc/$pid/exe" ] || echo "$pid"; done' sh)
runs_sleep() { [ "$(<"/proc/$1/comm")" = sleep ]; }
