#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Processes that lack the lock's descriptor: only one that has detached, and that "&" has started without it, is dismissed.
# shellcheck disable=SC2034,SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/bystanders

# The link's descriptor is 3.  Unlike "idle", "keep" does not close it.  "handler" detaches only when it has replaced the
# signals that "&" ignores.  A survey between setsid(1) and that point would rightly dismiss it.
start_ways() { # SHELL
	printf '#!/bin/sh\necho $$ >"$1.pid"; exec cat never\n' >keep
	chmod +x keep
	start "$1" 'setsid keep session 3>&- 9>&- &
		nohup keep hangup >log 2>&1 3>&- 9>&- &
		keep attached 3>&- 9>&- &
		setsid keep holder &
		server handler detach 3>&- 9>&- &
		setsid keep foreground 3>&- 9>&-; true'
	started session hangup attached holder handler foreground
}

@test "after an interruption, a dismissed service runs on without the lock, and any other detached process keeps it" {
	for FORM in descriptor link; do
		start_ways bash
		interrupt TERM
		assert_kept_for holder
		wait_until process_gone "$(<attached.pid)"
		assert_kept_for handler foreground
		assert_survivors session hangup
	done
}

@test "a reset spares only a dismissed service" {
	FORM=descriptor
	for shell in dash bash zsh; do
		start_ways $shell
		on_lock reset -q
		assert_survivors session hangup
	done
}

@test "a script that is itself in the background dismisses nothing" {
	FORM=descriptor IGNORED=INT,QUIT
	start dash 'setsid idle service 9>&- & idle step; true'
	started service step
	interrupt TERM
	assert_kept_for service
	assert_survivors
	start dash 'setsid idle service 9>&- & idle step; true'
	started service step
	on_lock reset -q
	assert_survivors
}

@test "nor does a parent that lacks the descriptor" {
	FORM=descriptor
	start dash 'sh -c "setsid idle step & wait" 9>&-; true'
	started step
	interrupt TERM
	assert_kept_for step
	assert_survivors
}

# start_holder COMMAND [PYTHON]: COMMAND runs with the descriptor.  "poll" runs that Python, and then polls for a step.
start_holder() {
	printf '#!/usr/bin/env python3\nimport signal, subprocess\n%s\n%s\n' "${2:-}" \
		'subprocess.run(["server", "step"], start_new_session=True, timeout=600)' >poll
	chmod +x poll
	FORM=descriptor
	start bash "setsid idle daemon 9>&- & $1; true"
}

@test "reset stops the step that a holder polls for, even if that holder is a daemon" {
	for command in poll 'setsid -f poll; cat never' 'nohup poll >log 2>&1 & cat never'; do
		start_holder "$command"
		started daemon step
		on_lock reset -q
		assert_survivors daemon
	done
}

@test "reset stops a step that a holder starts after its TERM" {
	TERMS="-k $(lasting 1000)ms" start_holder poll 'signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print(subprocess.os.getpid(), file=open("holder.pid", "w"), flush=True); signal.sigwait([signal.SIGTERM])'
	started daemon holder
	on_lock reset -q
	running step
	assert_survivors daemon
}

# outlive END: a service and a step have the descriptor, and the shell then ends in that way.
outlive() {
	start dash "setsid -f server service; server step & read -r _ <go; $1"
	started service step
	echo >go
	wait_until is_kept_for service
}

@test "reset --now frees a descriptor's lock, and spares what it lists as running" {
	FORM=descriptor
	outlive 'exit 0'
	run on_lock status
	assert_output_line " *to avoid close the descriptor for a service, as with '9>&-'; deleting the file frees the lock now"
	local parent=$PID
	background "$NETFLOCK" "$lock" true # its record replaces that of the reset
	wait_for_waiters 1
	run on_lock reset --now
	assert_output_matches "may keep running: .*$(<service.pid) \(server\)"
	finish
	PID=$parent assert_survivors service step
}

# bats test_tags=long
@test "it still stops the step of an interrupted job, and a plain reset stops all" {
	for FORM in descriptor link; do
		outlive 'kill $$'
		run on_lock reset --now
		assert_output_matches 'free now, but its (script|command) may keep running for up to'
		assert_survivors service
		outlive 'exit 1'
		on_lock reset -q
		assert_survivors
	done
}

# bats test_tags=long
@test "deleting the file frees the lock of a failed job, as under flock(1), but not beside the step of a killed one" {
	FORM=descriptor
	outlive 'exit 1'
	rm file
	assert_survivors service step
	outlive 'kill $$'
	run on_lock status
	assert_output_line " *to avoid start a service with 'setsid -f SERVICE >LOG 2>&1', and close the descriptor for it, as with '9>&-'"
	rm file
	wait_until eval 'on_lock status | grep -q "kept for $(<step.pid) (server)$"'
	assert_kept_for step
	assert_survivors service
}
