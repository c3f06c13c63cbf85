#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Processes that detach or lose their parent at about the time of an interruption, and programs under other names.
# shellcheck disable=SC2034,SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/bystanders

# flock -o is missing, because a signal to its group ends flock, which releases the lock beside the job's trap.
TRAPPING_FORMS=(command script descriptor link link-F)
FORMS=("${TRAPPING_FORMS[@]}" link-o)

# start_late SHELL JOB: the keeper has seen the shell, and JOB runs after "go_on".
start_late() {
	start "$1" "read -r _ <go; $2"
	started
}
# go_on NAME SIGNAL TARGET: interrupt the job as soon as that process runs.
go_on() {
	echo >go
	running "$1"
	interrupt "$2" "$3"
}
# Netflock's clock goes back by 10 s, so no regular survey is due when the keeper continues.
go_on_before_next_survey() {
	echo 0 >ahead
	go_on "$@"
}

@test "a service that setsid -f has started just before a signal to netflock alone has left" {
	needs_preload
	echo 10000 >ahead
	BOOTSHIM=$PWD/ahead LD_PRELOAD=$TOOLS/bootshim.so start_late dash 'setsid -f idle service; idle step; true'
	unseen go_on_before_next_survey step TERM call
	assert_survivors service
}

@test "a detached step that has started just before a signal to netflock alone keeps the lock" {
	start_late dash 'setsid idle step; true'
	unseen go_on step TERM call
	assert_kept_for step
	assert_survivors
}

go_on_and_die() {
	go_on "$@"
	shell_ends
}

@test "a detached step that has started just before a signal to the group keeps the lock" {
	for FORM in "${FORMS[@]}"; do
		start_late dash 'setsid idle step; true'
		unseen go_on_and_die step TERM group
		assert_kept_for step
		assert_survivors
	done
}

# bats test_tags=long
@test "if only the shell is signalled, a new step keeps the lock, and so does the service of its EXIT trap" {
	for FORM in "${FORMS[@]}"; do
		start_late bash 'trap "setsid -f idle service" EXIT; setsid idle step; true'
		unseen go_on_and_die step TERM shell
		running service
		assert_kept_for step service
		assert_survivors
	done
}

# The step's parent dies of the signal, and the script's trap then lasts for several surveys.
LONG_TRAP='trap "echo $$ >trap.pid; read -r _ <go; exit 1" TERM'
# Without a sentry yet, netflock forwards the group's TERM.  If that comes late, the trap runs again, and needs a line too.
assert_kept_after_trap() {
	started trap
	{ printf '\n\n' >&7 && shell_ends; } 7<>go
	assert_kept_for step
	assert_survivors
}

@test "a detached step keeps the lock if its parent dies of a signal to the group, and the script runs a long trap" {
	for FORM in "${TRAPPING_FORMS[@]}"; do
		start dash "$LONG_TRAP; sh -c 'setsid idle step; true'"
		started step
		interrupt TERM group
		assert_kept_after_trap
	done
}

# A dying process still has its children while the kernel closes its inotify instances.
# bats test_tags=long
@test "a detached worker keeps the lock although its parent is slow to die" {
	cat >slow.py <<-'EOF'
		import ctypes, os, time
		if os.fork() == 0:
		    os.setsid()
		    os.closerange(3, 10)
		    print(os.getpid(), file=open("worker.pid", "w"), flush=True)
		else:
		    libc = ctypes.CDLL(None)
		    for _ in range(10):
		        libc.inotify_add_watch(libc.inotify_init(), b"never", 1)
		    print(os.getpid(), file=open("parent.pid", "w"), flush=True)
		time.sleep(600)
	EOF
	for FORM in "${FORMS[@]}"; do
		start dash 'python3 slow.py; true'
		started worker parent
		interrupt TERM group
		assert_kept_for worker
		assert_survivors
	done
}
