#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# Detached processes that lack the lock's descriptor: a service that the shell has closed it for, and a step that Python has.
# shellcheck disable=SC2034,SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../common
load ../process
load ../bystanders
load ../syslog

@test "a service without the descriptor does not keep the lock while its shell follows a log, but a step does" {
	for FORM in descriptor inheriting-link; do
		start bash ': >log; { nohup idle a >log 2>&1 & tail -f log; } 3>&-'
		started a
		interrupt TERM
		assert_survivors a
		start bash 'nohup idle a >log 2>&1 3>&- & wait'
		started a
		interrupt TERM
		assert_survivors
	done
}

@test "a reset spares a service without the descriptor, whatever step follows it" {
	local shell step
	while read -r shell step; do
		FORM=descriptor CLOSE='' start "$shell" "setsid idle a & setsid server b >log 2>&1 9>&- & $step"
		started a b step
		netflock reset -q "$lock"
		assert_survivors a b
	done <<-'EOF'
		bash server step </dev/null
		dash server step & wait $!
		zsh timeout 600 server step </dev/null | cat
		dash x=$(server step)
		bash timeout 600 server step 9>&-
	EOF
}

@test "nor does it keep the lock after an interruption" {
	for FORM in descriptor inheriting-link; do
		for step in 'server step </dev/null' 'server step & wait $!'; do
			CLOSE='' start bash "setsid idle a & $step"
			started a step
			interrupt TERM
			wait_until process_gone "$(<shell)"
			kill "$(<step.pid)" || : # it has the descriptor
			assert_survivors a
		done
	done
}

@test "a reset stops a step without the descriptor that its shell waits for" {
	local shell job
	while read -r shell job; do
		FORM=descriptor CLOSE='' start "$shell" "$job"
		started a b
		netflock reset -q "$lock"
		assert_survivors
	done <<-'EOF'
		dash setsid idle a & setsid idle b & wait
		dash server a & setsid idle b
		bash exec > >(server a); setsid idle b & wait
		bash setsid idle a 2>&1 >log | server b
		dash setsid server a </dev/null 9>&- | { server b </dev/null; true; }
	EOF
}

# start_holder COMMAND [PYTHON]: COMMAND runs with the descriptor.  "poll" runs that Python, and then polls for a step.
start_holder() {
	printf '#!/usr/bin/env python3\nimport signal, subprocess\n%s\n%s\n' "${2:-}" \
		'subprocess.run(["server", "step"], start_new_session=True, timeout=600)' >poll
	chmod +x poll
	rm -f ./*.pid
	CASE=$1
	background sh -c 'env --default-signal bash -c "$0" & exec sleep 600' \
		"exec 9>file; \"\$NETFLOCK\" ${TERMS:-} 9 || exit; setsid idle daemon 9>&- & $1; true"
}

@test "reset stops the step that a holder polls for, even if that holder is a daemon" {
	for command in poll 'setsid -f poll; cat never' 'nohup poll >log 2>&1 & cat never'; do
		start_holder "$command"
		started daemon step
		netflock reset -q "$lock"
		assert_survivors daemon
	done
}

@test "so does a lost lease" {
	terms 2000
	start_holder poll
	started daemon step
	server_stop
	assert_survivors daemon
	server_cont
}

@test "the system log names what a reset spares only because its shell went on" {
	needs_preload
	logger_start
	LD_PRELOAD=$TOOLS/logshim.so start_holder 'idle step'
	started daemon step
	netflock reset -q "$lock"
	wait_for_line "$LOG" "left running without the lock.* $(<daemon.pid) "
	assert_survivors daemon
	logger_end
}

@test "reset stops a step that a holder starts after its TERM" {
	TERMS="-k $(lasting 1000)ms" start_holder poll 'signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print(subprocess.os.getpid(), file=open("holder.pid", "w"), flush=True); signal.sigwait([signal.SIGTERM])'
	started daemon holder
	netflock reset -q "$lock"
	wait_until test -s step.pid
	assert_survivors daemon
}
