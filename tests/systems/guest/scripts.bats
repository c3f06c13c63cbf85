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
POLLING='step 9>&- & while kill -0 $!; do sleep 0.05; done'

# start_script SHELL ACQUIRE BODY: its parent has a real-time priority, so that it reaps before netflock can see a zombie.
start_script() {
	printf '%s\n' 'echo $$ >pid' "$2 || exit" "$3" true >script
	chmod a+rwx "$BATS_RUN_TMPDIR" .
	start "chrt --reset-on-fork --fifo 1 setpriv --reuid ${user:-root} sh -c '$1 ./script; exit'"
	working
	queue_next
}

is_kept_for() { observe status "$lock" | grep -q "kept for.* $1 "; }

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

# leaves_daemon ACQUIRE [PREFIX]: PREFIX starts the daemon.
leaves_daemon() {
	local shell
	for shell in bash dash zsh; do
		echo "$shell"
		start_script "$shell" "$1" 'step & p=$!; '"${2:-}"' sleep 300 9>&- & echo $! >daemon; wait $p'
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

# fails_beside_helper SHELL ACQUIRE: the helper lacks the descriptor.
fails_beside_helper() {
	start_script "$1" "$2" 'sleep 300 9>&- & echo $! >helper; step; exit 1'
	finish_work
	ends 1
}

@test "descriptor: a script that fails frees the lock beside its helper, as under flock" {
	fails_beside_helper dash "$BY_DESCRIPTOR"
	next_is alone
	is_alive "$(<helper)"
	kill "$(<helper)"
}

@test "--pid: a script that fails keeps the lock for its helper" {
	fails_beside_helper dash "$BY_PID"
	wait_until is_kept_for "$(<helper)"
	kill "$(<helper)"
	next_is alone
}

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

@test "a plain user's script killed in a polling loop leaves no step under the next holder" {
	user=nobody
	killed_in "$POLLING" "$BY_PID" bash:KILL dash:TERM
	killed_in "$POLLING" "$BY_DESCRIPTOR" bash:TERM
}

@test "a plain user's script whose group is signalled leaves no background step under the next holder" {
	local acquire body
	user=nobody
	for acquire in "$BY_PID" "$BY_DESCRIPTOR"; do
		for body in "$POLLING" 'env --default-signal sleep 300 9>&- & step 9>&- & wait'; do
			start_script 'env --default-signal setsid bash' "$acquire" "$body"
			kill -INT -- "-$(<pid)"
			ends
			assert_no_overlap
		done
	done
}

@test "a plain user's script whose group is signalled keeps the lock for a detached step" {
	local acquire
	user=nobody
	for acquire in "$BY_PID" "$BY_DESCRIPTOR"; do
		start_script 'env --default-signal setsid bash' "$acquire" 'setsid step 9>&-'
		kill -TERM -- "-$(<pid)"
		ends
		wait_until is_kept_for "$WORK"
		finish_work
		next_is alone
	done
}

@test "a plain user's script that ends normally frees the lock, and its detached daemon lives" {
	user=nobody
	leaves_daemon "$BY_PID" setsid
	leaves_daemon "$BY_DESCRIPTOR" setsid
}

# deploy SHELL ACQUIRE LAST_LINE: a plain user's script, which ends with that line.  It starts $SERVICE.
deploy() {
	echo "$*"
	user=nobody
	rm -f service log
	start_script "$1" "$2" "step; $3 echo \$! >service"
	finish_work
	ends 0
	SERVICE=$(<service)
}

@test "a plain user's deploy script that ends with a nohup service frees the lock silently" {
	local acquire shell
	for acquire in "$BY_PID" "$BY_DESCRIPTOR"; do
		for shell in bash dash; do
			deploy "$shell" "$acquire" 'nohup sleep 300 >log 2>&1 9>&- &'
			next_is alone
			assert_free
			is_alive "$SERVICE"
			assert_equal "$(<said)" ''
			kill "$SERVICE"
		done
	done
}

@test "a plain user's script that ends with a plain background process keeps the lock for it" {
	local acquire
	for acquire in "$BY_PID" "$BY_DESCRIPTOR"; do
		deploy dash "$acquire" 'sleep 300 9>&- &'
		wait_until is_kept_for "$SERVICE"
		kill "$SERVICE"
		next_is alone
	done
}
