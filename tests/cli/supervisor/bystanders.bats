#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor others=ci
# for each FORM: file script descriptor link link-o link-F command
# Which processes an interruption stops, spares or keeps the lock for, by how they were started.
# faults/interruptions.py varies how the job is stopped.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/bystanders

# An interruption stops a process, or it runs on and keeps the lock, or it has left the job.  The second fate holds if the
# job's shell has the lock's descriptor, which "idle" closes.
ways() {
	cat <<-'EOF'
		background  stopped stopped  idle NAME &
		orphan      stopped stopped  (idle NAME &)
		group       stopped stopped  perl -e 'setpgrp; exec @ARGV' idle NAME &
		forked      left    left     setsid -f idle NAME
		subshell    left    left     (nohup idle NAME &)
		launched    left    left     setsid sh -c 'idle NAME &'
		descendant  left    left     setsid -f sh -c 'idle NAME; true' 3>&- 9>&-
		session     keeps   left     setsid idle NAME &
		hangup      keeps   left     nohup idle NAME &
		step        keeps   keeps    setsid idle NAME; true
	EOF
}

descriptor_number() { if [ "$FORM" = descriptor ]; then echo 9; else echo 3; fi; }

# check_ways SHELL SIGNAL TARGET: one job starts a process in each way.
check_ways() {
	local name fate other way job=''
	local -A names=()
	while read -r name fate other way; do
		[[ $way != *nohup* ]] || kernel_has_signal_masks || continue
		! has_descriptor || fate=$other
		names[$fate]+=" $name"
		job+=${way/NAME/$name}$'\n'
	done < <(ways)
	start "$1" "$job"
	started ${names[stopped]} ${names[keeps]} ${names[left]}
	interrupt "$2" "$3"
	for name in ${names[stopped]}; do wait_until process_gone "$(<"$name.pid")"; done
	wait_for_line "$ERR" "keeping the lock for.* $(<step.pid) .*; next time, start a service with 'setsid -f SERVICE >LOG 2>&1'$"
	assert_kept_for ${names[keeps]}
	assert_survivors ${names[left]}
}

@test "an interruption stops what has not detached, and what has not left keeps the lock" { check_ways bash TERM shell; }

# bats test_tags=long
@test "that holds in each shell, however it dies" {
	check_ways dash KILL shell
	check_ways zsh TERM shell
	check_ways dash HUP group
}

@test "stderr and status name the process and the cure, also if it has inherited the descriptor" {
	start dash 'setsid server service >log 2>&1 & idle step; true'
	started service step
	interrupt TERM
	wait_for_line "$ERR" "keeping the lock for.* $(<service.pid) \(server\).*; next time, start a service with 'setsid -f SERVICE >LOG 2>&1'"
	wait_until is_kept_for service
	run on_lock status
	if has_descriptor; then
		assert_output_line " *to avoid start a service with 'setsid -f SERVICE >LOG 2>&1', and close the descriptor for it, as with '$(descriptor_number)>&-'"
	else
		assert_output_line " *to avoid start a service with 'setsid -f SERVICE >LOG 2>&1'"
	fi
	assert_kept_for service
	assert_survivors
}

@test "a kept lock does not keep the caller's stderr open" {
	mkfifo pipe
	background cat pipe
	local reader=$PID
	STDERR=pipe start dash '(exec setsid idle step 2>log); true'
	started step
	interrupt TERM
	wait_until process_gone "$reader"
	assert_kept_for step
	assert_survivors
}

@test "a job that succeeds is silent, and leaves what it has started" {
	start dash 'idle a & setsid idle b & nohup idle c >log 2>&1 & setsid server d & read -r _ <go'
	started a b c d
	echo >go
	if has_descriptor; then
		assert_kept_for d
		assert_survivors a b c
	else
		assert_survivors a b c d
	fi
	assert_equal "$(cat "$OUT" "$ERR")" '' output
}

# fails SHELL STATUS: the job starts a process in each way, and its last service only just before its end.
fails() {
	start "$1" "idle a & (idle b &); setsid idle c & setsid -f idle d; read -r _ <go; setsid idle e & exit $2"
	started a b c d
	echo >go
	shell_ends
	wait_until process_gone "$(<call)"
}

is_like_flock() { [[ $FORM == @(descriptor|link*) ]]; }

@test "after a failure, what has not detached keeps the lock, unless that belongs to a descriptor" {
	fails dash 1
	if is_like_flock; then
		assert_survivors a b c d e
		return
	fi
	[ "$FORM" = script ] || grep -q 'has failed; keeping the lock for ' "$ERR" || fail "$CASE: no warning"
	assert_kept_for a b
	assert_survivors c d e
}

@test "status 143 is such a failure, unless the script has a trap that may have returned it" {
	is_like_flock || FORM=descriptor
	start dash 'idle helper & read -r _ <go; sleep 600 & kill $!; wait $!'
	started helper
	echo >go
	assert_survivors helper
	start dash 'trap "trap - TERM; sleep .2; exit 143" TERM; idle step & wait'
	started step
	interrupt TERM
	assert_kept_for step
	assert_survivors
}

# bats test_tags=long
@test "a step that detaches after the failure frees the lock" {
	! is_like_flock || FORM=script
	start dash '(read -r _ <go; setsid -f idle service) & echo $! >step.pid; exit 3'
	running step
	wait_until is_kept_for step
	echo >go
	assert_survivors service
}

# bats test_tags=long
@test "a service that handles SIGHUP has detached if bash has started it with nohup" {
	start bash '(nohup server a >log 2>&1 3>&- 9>&- &); nohup server b >log 2>&1 & server c 3>&- 9>&- & wait'
	started a b c
	interrupt TERM
	assert_kept_for b
	assert_survivors a
}

# bats test_tags=long
@test "a job that is itself under nohup is stopped, and its daemon lives" {
	IGNORED=HUP start dash 'setsid -f idle daemon; idle a & (idle b &); idle c; true'
	started daemon a b c
	interrupt KILL
	assert_survivors daemon
}

# bats test_tags=long
@test "so is a subshell of a script that bash has started with nohup" {
	local job='( (exec 3>&- 9>&-; echo $BASHPID >a.pid; read -r _ <never) &); idle b; true'
	printf '#!/bin/bash\nnohup bash "$@"\n' >launch
	chmod +x launch
	FORM=script start ./launch "$job"
	started a b
	interrupt KILL
	assert_survivors
}

# bats test_tags=long
@test "the step of an expired timeout keeps the lock if the job exits with its status, and nothing is stopped" {
	local job='idle a & timeout 600 sh -c "(trap \"\" TERM; exec idle step); true"'
	start dash "$job; exit"
	started a step
	kill -ALRM "$(named timeout)"
	if is_like_flock; then
		assert_kept_for step
		assert_survivors a
	else
		assert_kept_for a step
		assert_survivors
	fi
	start dash "$job || true"
	started a step
	kill -ALRM "$(named timeout)"
	assert_survivors a step
}

# A survey between the ends of sh and of the job would find an orphan before any interruption, which leaves.
expire_timeout() {
	expire() { kill -ALRM "$(named timeout)" && shell_ends; }
	unseen expire
}

# bats test_tags=long
@test "so does its detached step, but no service that the job has started outside it" {
	start dash 'setsid idle a & nohup idle b >log 2>&1 & timeout 600 sh -c "setsid idle step; true"; exit'
	started a b step
	expire_timeout
	assert_kept_for step
	assert_survivors a b
}

# bats test_tags=long
@test "nor does a service that started its session in the middle of a survey" {
	needs_preload
	cat >late <<-'EOF'
		use POSIX; POSIX::close($_) for 3, 9;
		$SIG{USR1} = sub { setsid };
		open my $file, ">", "a.pid"; print $file "$$\n"; close $file;
		sleep 600 while 1;
	EOF
	SETSID_TARGET=$PWD/target LD_PRELOAD=$TOOLS/setsidshim.so start dash 'perl late & timeout 600 sh -c "setsid idle step; true"; exit'
	started a step
	sleep 8 # surveys are now a second apart, so the next one comes after the job's end
	unseen ln -s "$(<a.pid)/stat" target
	has_session() { [ "$(ps -o sid= -p "$1")" -eq "$1" ]; }
	wait_until has_session "$(<a.pid)"
	wait_until is_asleep "$(the_keeper)"
	expire_timeout
	assert_kept_for step
	assert_survivors a
}

# bats test_tags=long
@test "a signal to the group interrupts the job although its main process ignores it, as in system(3)" {
	[ "${FORM:=script}" != link-o ] || FORM='link' # with -o, the lock ends with flock, as under flock(1)
	start dash 'trap "" TERM; env --default-signal sh -c "setsid idle step; true"; echo $$ >failed.pid; read -r _ <go; exit 1'
	started step
	interrupt TERM group
	started failed
	echo >go
	assert_kept_for step
	assert_survivors
}

# bats test_tags=long
@test "a daemon lives if a trap starts it after netflock has seen the signal" {
	for restart in 'setsid -f idle daemon' 'setsid idle daemon &'; do
		start bash "trap 'echo \$\$ >trap.pid; read -r _ <go; $restart' EXIT; idle step & wait"
		started step
		interrupt TERM group
		running trap
		# With -o, the lock and its keeper end with flock.
		if [ "$FORM" = link-o ]; then wait_until no_keeper; else started trap; fi
		echo >go
		shell_ends
		assert_survivors daemon
	done
}

# bats test_tags=long
@test "the daemon of a nested job lives, and its detached step keeps the lock" {
	start dash '"$NETFLOCK" "$lock.2" -c "setsid -f idle daemon; idle worker & setsid idle step; true" 3>&- 9>&-; true'
	started daemon worker step
	interrupt KILL
	wait_until process_gone "$(<worker.pid)"
	assert_kept_for step
	assert_survivors daemon
}

# Start a detached step.  No list of children can be read until the job's shell has ended by COMMAND.
end_without_memory() {
	needs_preload
	touch short
	ENOMEM_WHILE=$PWD/short LD_PRELOAD=$TOOLS/enomemshim.so start dash 'read -r _ <go; setsid idle step; true'
	started # the first survey tags the link's command
	echo >go
	started step
	wait_for_survey
	"$@"
	shell_ends
	rm short
}

# bats test_tags=long
@test "a reset stops a step that the surveys had no memory to find" {
	printf 'kill-after = 1s\n' >config # the step is found too late for TERM
	NETFLOCK_CONFIG=$PWD/config end_without_memory on_lock reset -q
	assert_survivors
}
