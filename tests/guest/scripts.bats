#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Scripts on Linux 6.1, which tells only root how a process ended once its parent has reaped it.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

BY_PID='netflock acquire --pid $$ nightly >/dev/null'
BY_DESCRIPTOR='exec 9>lock; netflock --name nightly 9'
# The steps close the descriptor, which would keep the lock by itself.
SUBSTITUTION='x=$(exec step 9>&-)'
PROCESS_SUBSTITUTION='read -r x < <(exec step 9>&-)'
POLLING='step 9>&- & while kill -0 $!; do sleep ${PAUSE:-0.05}; done'

# start_script SHELL ACQUIRE BODY: its parent has a real-time priority, so that it reaps before netflock can see a zombie.
start_script() {
	printf '%s\n' 'echo $$ >pid' "$2 || exit" "$3" true >script
	chmod a+rwx "$BATS_RUN_TMPDIR" .
	start "chrt --reset-on-fork --fifo 1 setpriv --reuid ${user:-root} sh -c '$1 ./script; exit'"
	working
	queue_next
}

# killed_in BODY ACQUIRE SHELL:SIGNAL...
killed_in() {
	local way
	for way in "${@:3}"; do
		echo "$way"
		start_script "${way%:*}" "$2" "$1"
		kill "-${way#*:}" "$(<pid)"
		ends
		assert_no_overlap
	done
}

leaves_daemon() {
	local shell
	for shell in bash dash zsh; do
		echo "$shell"
		start_script "$shell" "$1" 'step & p=$!; sleep 300 9>&- & echo $! >daemon; wait $p'
		finish_work
		ends 0
		assert_free
		next_is alone
		is_alive "$(<daemon)"
		kill "$(<daemon)"
	done
}

@test "the kernel is Linux 6.1" { [[ $(uname -r) == 6.1.* ]]; }

@test "--pid: a script killed in a command substitution leaves no step under the next holder" {
	killed_in "$SUBSTITUTION" "$BY_PID" bash:TERM dash:KILL zsh:TERM
}

@test "--pid: a script killed in a process substitution leaves no step under the next holder" {
	killed_in "$PROCESS_SUBSTITUTION" "$BY_PID" bash:TERM zsh:KILL
}

@test "--pid: a script killed in a polling loop leaves no step under the next holder" {
	killed_in "$POLLING" "$BY_PID" bash:KILL dash:TERM 'busybox sh:TERM'
}

@test "--pid: a script that ends normally frees the lock, and its daemon lives" { leaves_daemon "$BY_PID"; }

@test "descriptor: a script killed in a command substitution leaves no step under the next holder" {
	killed_in "$SUBSTITUTION" "$BY_DESCRIPTOR" bash:TERM dash:KILL zsh:TERM
}

@test "descriptor: a script killed in a process substitution leaves no step under the next holder" {
	killed_in "$PROCESS_SUBSTITUTION" "$BY_DESCRIPTOR" bash:TERM zsh:KILL
}

@test "descriptor: a script killed in a polling loop leaves no step under the next holder" {
	killed_in "$POLLING" "$BY_DESCRIPTOR" bash:KILL dash:TERM 'busybox sh:TERM'
}

@test "descriptor: a script that ends normally frees the lock, and its daemon lives" { leaves_daemon "$BY_DESCRIPTOR"; }

@test "a plain user's script killed in a command substitution leaves no step under the next holder" {
	user=nobody
	killed_in "$SUBSTITUTION" "$BY_PID" bash:TERM dash:KILL zsh:TERM
	killed_in "$SUBSTITUTION" "$BY_DESCRIPTOR" bash:KILL
}

@test "a plain user's script killed in a process substitution leaves no step under the next holder" {
	user=nobody
	killed_in "$PROCESS_SUBSTITUTION" "$BY_PID" bash:TERM zsh:KILL
	killed_in "$PROCESS_SUBSTITUTION" "$BY_DESCRIPTOR" bash:KILL
}

# A kill between two sleeps is a limit: docs/internals/limits.md, "Scripts on older kernels".
@test "a plain user's script killed in the sleep of a polling loop leaves no step under the next holder" {
	user=nobody
	PAUSE=5 killed_in "$POLLING" "$BY_PID" bash:KILL dash:TERM
	PAUSE=5 killed_in "$POLLING" "$BY_DESCRIPTOR" bash:TERM
}

@test "a plain user's script whose group is signalled leaves no background step under the next holder" {
	local acquire body
	user=nobody
	for acquire in "$BY_PID" "$BY_DESCRIPTOR"; do
		for body in "$POLLING" 'env --default-signal sleep 300 9>&- & step 9>&- & wait'; do
			PAUSE=5 start_script 'env --default-signal setsid bash' "$acquire" "$body"
			kill -INT -- "-$(<pid)"
			ends
			assert_no_overlap
		done
	done
}

@test "a plain user's script that ends normally frees the lock, and its daemon lives" {
	user=nobody
	leaves_daemon "$BY_PID"
	leaves_daemon "$BY_DESCRIPTOR"
}
