#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor
# for each FORM: file script descriptor link command
# The races of unit/run/members/scenes.h, with real processes.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../common
load ../process
load ../bystanders

# next_task_and_die [worker]: with that word, the worker dies too.
next_task_and_die() {
	local victims
	victims=$(pgrep -P "$(<shell)")
	: >go
	wait_until test -s a.pid
	victims+=${1:+ $(pgrep -P "$victims")}
	interrupt TERM
	for pid in $victims; do
		kill -KILL "$pid"
		wait_until process_gone "$pid"
	done
	wait_until process_gone "$(<shell)"
}

@test "a forked worker that the keeper has never seen keeps the lock, and so does its task" {
	for victim in '' worker; do
		start bash "trap : EXIT; playbook 'cat go' 'idle a'"
		wait_until eval '[ "$(named cat)" ]'
		wait_for_survey
		unseen next_task_and_die $victim
		assert_in_doubt a
	done
}

# slow_to_die [worker]: a dying process has no streams any more while the kernel closes its inotify instances.
slow_to_die() {
	cat >slow.py <<-'EOF'
		import ctypes, os, sys, time
		if sys.argv[1:] and os.fork() == 0:
		    os.setsid()
		    os.dup2(os.open(os.devnull, os.O_RDWR), 0)
		    print(os.getpid(), file=open("a.pid", "w"), flush=True)
		else:
		    libc = ctypes.CDLL(None)
		    for _ in range(10):
		        libc.inotify_add_watch(libc.inotify_init(), b"never", 1)
		    print(os.getpid(), file=open("b.pid", "w"), flush=True)
		time.sleep(600)
	EOF
	echo python3 slow.py "$@"
}

@test "a worker keeps the lock although its parent is slow to die" {
	start dash "$(slow_to_die worker); true"
	started a b
	interrupt KILL
	assert_in_doubt a
}

has_no_memory() { [ -z "$(tr -d '\0' <"/proc/$1/cmdline")" ]; }
next_task_and_die_slowly() {
	next_task_and_die ''
	kill -KILL "$(<b.pid)"
	wait_until has_no_memory "$(<b.pid)"
}

# While the kernel frees its memory, a dying process has no stack, but still has its streams.
@test "a task is not spared because its worker is slow to die" {
	cat >slow.py <<-'EOF'
		import mmap, os, subprocess
		for task, pages in (["cat", "go"], 1), (["idle", "a"], 100000):
		    if os.fork() == 0:
		        os.setsid()
		        os.dup2(os.open(os.devnull, os.O_RDWR), 0)
		        memory = mmap.mmap(-1, pages * 4096, mmap.MAP_SHARED | mmap.MAP_POPULATE)
		        print(os.getpid(), file=open("b.pid", "w"), flush=True)
		        os._exit(subprocess.call(task, stdout=subprocess.PIPE))
		    os.wait()
	EOF
	start dash 'python3 slow.py; true'
	wait_until eval '[ "$(named cat)" ]'
	wait_for_survey
	unseen next_task_and_die_slowly
	# It is stopped only if the keeper still finds the worker.
	wait_until is_gone_or_kept_for a
	kill -KILL "$(<a.pid)" || process_gone "$(<a.pid)"
	assert_survivors
}

@test "a service does not pass for the parallel step of a sibling that is slow to die" {
	start dash "setsid idle a & setsid $(slow_to_die) >log & wait \$!; tail -f /dev/null"
	started a b
	kill "$(<b.pid)"
	wait_until eval '[ "$(named tail)" ]'
	wait_for_survey
	interrupt KILL
	assert_in_doubt_unless_closed a
}
