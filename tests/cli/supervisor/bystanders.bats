#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor others=full
# for each FORM: file script descriptor link command
# Which processes an interruption stops, spares or keeps the lock for, by how they were started.
# faults/interruptions.py varies how the job is stopped.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load ../common
load ../process
load ../bystanders

@test "a daemon lives if its starter went on or exited without it" {
	check_only_safety_without wchan
	for shell in dash bash zsh; do
		start $shell 'setsid -f idle a; setsid idle b & setsid server c & nohup idle d >log 2>&1 & (nohup idle e &)
			setsid sh -c "idle f &"; python3 -c "import subprocess as s; s.Popen([\"idle\", \"g\"], start_new_session=True)"
			idle worker & (idle orphan &); idle step | cat'
		started a b c d e f g worker orphan step
		interrupt KILL
		assert_survivors a b c d e f g
	done
}

@test "a daemon lives if its launcher has waited for a thread before it exited" {
	check_only_safety_without wchan
	cat >launcher.py <<-'EOF'
		import subprocess, threading
		null = subprocess.DEVNULL
		subprocess.Popen(["idle", "daemon"], start_new_session=True, stdin=null, stdout=null, stderr=null)
		thread = threading.Thread(target=lambda: open("go").read())
		thread.start()
		thread.join()
	EOF
	start dash 'python3 launcher.py; idle step'
	started daemon
	wait_for_survey
	wait_for_survey
	echo >go
	started step
	interrupt KILL
	assert_survivors daemon
}

@test "a nohup service that handles SIGHUP lives if bash has started it" {
	check_only_safety_without wchan
	start bash 'nohup ./server service >log 2>&1 & server worker >log 2>&1 & idle step'
	started service worker step
	interrupt TERM
	assert_survivors service
}

@test "a step that the job waits for is stopped, even in its own session or under nohup" {
	check_only_safety_without wchan
	local shell job
	while read -r shell job; do
		start "$shell" "$job"
		started a b
		interrupt KILL
		assert_survivors
	done <<-'EOF'
		dash setsid server a </dev/null | setsid server b >log 2>&1
		dash nohup idle a >log 2>&1 & nohup idle b >log 2>&1 & wait
		bash setsid idle a >log 2>&1 & sleep 0.3; setsid idle b >log 2>&1 & wait
		bash idle a & x=$(exec setsid server b </dev/null)
		bash exec > >(idle a); nohup idle b >log 2>&1 & wait $!
		bash setsid server a >log 2>&1 & setsid server b >log 2>&1 & wait
		zsh setsid server a >log 2>&1 & setsid server b >log 2>&1 & wait
		dash printf 'a\nb\n' | xargs -P2 -n1 setsid server
	EOF
}

@test "a detached process keeps the lock if its starter may be waiting for it" {
	check_only_safety_without signal_masks
	local shell job
	while read -r shell job; do
		start "$shell" "$job"
		started a b
		interrupt KILL
		assert_in_doubt a
	done <<-'EOF'
		bash setsid idle a & true; (cd .; exec idle b) & wait
		bash setsid server a & server b & wait
		bash setsid idle a >log 2>&1 & perl -e '$SIG{INT} = sub {}; `echo $$ >b.pid`; sleep 600' & wait
		bash nohup idle a >log 2>&1 & server b & wait
		dash idle b & p=$!; nohup idle a >log 2>&1 & wait $p
		dash idle b & python3 -c 'import subprocess as s; s.run(["server", "a"], start_new_session=True, stdin=s.DEVNULL, stdout=s.DEVNULL, timeout=600)'
		dash idle b & python3 -c 'import subprocess as s, threading as t; t.Thread(target=s.Popen(["server", "a"], start_new_session=True, stdin=s.DEVNULL, stdout=s.DEVNULL).wait).start()'
		dash idle b & playbook 'idle a'
	EOF
}

@test "so it does if its shell follows a log, unless that has closed the descriptor for it" {
	check_only_safety_without signal_masks
	local shell job
	while read -r shell job; do
		start "$shell" "$job"
		started a b
		interrupt KILL
		assert_in_doubt_unless_closed a
	done <<-'EOF'
		dash idle b & nohup idle a >log 2>&1 & timeout 600 tail -f /dev/null | cat
		bash idle b & setsid idle a & while read -r _; do :; done < <(tail -f /dev/null)
	EOF
}

@test "without kcmp, a background sibling is still told from a step" {
	check_only_safety_without wchan
	REFUSED=kcmp start bash 'setsid idle a & true; (cd .; exec idle b) & wait'
	started a b
	interrupt KILL
	assert_in_doubt a
	REFUSED=kcmp start bash 'setsid idle a & idle b; true'
	started a b
	interrupt KILL
	assert_survivors a
}

@test "a process keeps the lock if the shell had gone on, and then waits among other children" {
	start bash 'nohup idle a >log 2>&1 & cat go; setsid server b >log 2>&1 & wait'
	started a
	echo >go
	started b
	interrupt TERM
	assert_in_doubt a b
}

@test "among many children, each gets its own verdict" {
	check_only_safety_without wchan
	local many='for i in $(seq 20); do idle "$i" & done; nohup idle a >log 2>&1 & for i in $(seq 21 40); do idle "$i" & done;'
	start dash "$many idle step"
	started {1..40} a step
	interrupt KILL
	assert_survivors a
	start dash "$many wait"
	started {1..40} a
	interrupt KILL
	assert_in_doubt a
}

@test "while its shell sleeps, a process that has only nohup keeps the lock" {
	check_only_safety_without wchan
	start bash 'nohup idle a >log 2>&1 & sleep 600'
	started a
	interrupt KILL
	# Closing the lock's descriptor is a second sign of a service.
	if [[ $FORM == @(descriptor|link) ]]; then assert_survivors a; else assert_in_doubt a; fi
	start bash 'setsid idle a & nohup idle b & sleep 600'
	started a b
	interrupt KILL
	if [[ $FORM == @(descriptor|link) ]]; then assert_survivors a b; else assert_survivors a; fi
}

@test "the step of an expired timeout keeps the lock, even if the job ignores its status" {
	for rest in '' '|| exit 1'; do
		start dash "timeout 600 sh -c '(trap \"\" TERM; exec idle a); true' $rest"
		started a
		kill -ALRM "$(named timeout)"
		wait_until process_gone "$(<shell)"
		assert_in_doubt a
	done
}

@test "a timeout does not make other background processes keep the lock" {
	start dash 'idle a & timeout 600 idle step'
	started a step
	kill -ALRM "$(named timeout)"
	assert_survivors a
	# The second job is a watchdog, which is killed and leaves its child.
	start dash "timeout 600 sh -c 'idle a & (idle b; true) & cat go; kill \$!'"
	started a b
	echo >go
	assert_survivors a b
	assert_equal "$(<"$ERR")" "" stderr
}

watch_polling() {
	for _ in 1 2 3; do
		: >polls
		wait_until test -s polls
		started a
	done
}

@test "a nohup step that the script polls for keeps the lock, and a service is spared once the script has stopped polling" {
	check_only_safety_without wchan
	local poll='until [ -e up ]; do sleep 0.1; echo >>polls; done'
	for shell in dash bash; do
		rm -f up
		start $shell "nohup idle a >log 2>&1 & $poll"
		watch_polling
		interrupt KILL
		assert_in_doubt_unless_closed a
		start $shell "nohup idle a >log 2>&1 & $poll; x=\$(idle step)"
		watch_polling
		: >up
		started step
		wait_for_survey
		wait_for_survey
		interrupt KILL
		assert_survivors a
	done
}

@test "what a process inherits from a step or the job does not make it a daemon" {
	check_only_safety_without wchan
	for prefix in setsid nohup 'trap "" HUP;'; do
		start dash "$prefix"' sh -c "idle a >log 2>&1 & idle b; true"'
		started a b
		interrupt KILL
		assert_survivors
	done
}

@test "no daemon is stopped, and no step is spared, if the script's caller has ignored INT and QUIT" {
	check_only_safety_without wchan
	for shell in dash bash; do
		IGNORED=INT,QUIT start $shell 'setsid idle daemon >log 2>&1 & setsid server step; true'
		started daemon step
		interrupt KILL
		# In bash, "a & b & wait" looks the same.
		if [ $shell = bash ]; then assert_in_doubt daemon; else assert_survivors daemon; fi
		IGNORED=INT,QUIT start $shell 'setsid server a >log 2>&1 & setsid server b >log 2>&1 & wait'
		started a b
		interrupt KILL
		assert_survivors
	done
}

@test "the daemon of an EXIT trap lives, and the step that the script was waiting for does not" {
	check_only_safety_without wchan
	for restart in 'setsid -f idle daemon </dev/null' 'setsid idle daemon &' 'setsid -f idle daemon </dev/null; sleep 0.5'; do
		start bash "trap '$restart' EXIT; setsid idle step & wait"
		started step
		interrupt TERM
		assert_survivors daemon
	done
}

@test "a daemon lives if the job dies of SIGPIPE just after starting it" {
	start dash 'idle worker & read -r _ <go; setsid -f idle daemon; kill -PIPE $$'
	started worker
	echo >go
	assert_survivors daemon
}

@test "the daemon of a nested job lives" {
	check_only_safety_without wchan
	start dash '"$NETFLOCK" "$lock.2" -c "setsid -f idle daemon; setsid idle step; true"'
	started daemon step
	interrupt KILL
	assert_survivors daemon
}

# Start a detached step.  No list of children can be read until the job's shell has ended by COMMAND.
end_without_memory() {
	needs_preload
	touch short
	ENOMEM_WHILE=$PWD/short LD_PRELOAD=$TOOLS/enomemshim.so start dash 'read -r _ <go; setsid idle step; true'
	wait_until test -s shell
	wait_for_survey # the link tags its command only now
	echo >go
	started step
	wait_for_survey
	"$@"
	wait_until process_gone "$(<shell)"
	rm short
}
reset_lock() {
	if [ "$FORM" = file ]; then netflock reset -q -u "file:$PWD" name; else netflock reset -q "$lock"; fi
}

@test "a step that the surveys had no memory to find keeps the lock" {
	end_without_memory interrupt KILL
	assert_in_doubt step
}

@test "a reset stops a step that the surveys had no memory to find" {
	printf 'kill-after = 1s\n' >config # the step is found too late for TERM
	NETFLOCK_CONFIG=$PWD/config end_without_memory reset_lock
	assert_survivors
}
