# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# shellcheck disable=SC2119,SC2120,SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
# A job in the form $FORM, and what becomes of its processes after an interruption.

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	lock=$(realpath .)/file
	export lock PATH=$PWD:$PATH
	ln -s "$NETFLOCK" flock
	mkfifo go never
	# "idle NAME" stands for a step or a service.  "server NAME" also handles the signals that "&" and nohup ignore.
	printf '#!/bin/sh\nexec 3>&- 9>&-; echo $$ >"$1.pid"; exec cat never\n' >idle
	cat >server <<-'EOF'
		#!/usr/bin/perl
		$SIG{$_} = sub {} for qw(HUP INT QUIT);
		open my $file, ">", "$ARGV[0].pid"; print $file "$$\n"; close $file;
		sleep 600;
	EOF
	# Like ansible-playbook, this forks a worker that detaches for each task, and polls for its end.
	cat >playbook <<-'EOF'
		#!/usr/bin/perl
		use POSIX;
		for $task (@ARGV) {
			unless ($worker = fork) { setsid; open STDIN, "+</dev/null"; `$task`; exit }
			select undef, undef, undef, 0.05 until waitpid $worker, WNOHANG;
		}
	EOF
	chmod +x idle server playbook
}

# start SHELL JOB: the script's parent does not reap it, so that every kernel shows its status.
# No process of JOB inherits descriptor 9, unless CLOSE is empty.
start() {
	local words=("$1" job) take=''
	case ${FORM:=command} in
	command) words=("$NETFLOCK" "$lock" "${words[@]}") ;;
	file) words=("$NETFLOCK" -u "file:$PWD" name "${words[@]}") ;;
	script) take='"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null || exit' ;;
	descriptor) take='exec 9>file; flock 9 || exit' ;;
	inheriting-link) words=(setsid flock file "${words[@]}") ;;
	link) words=(setsid flock -o file "${words[@]}") ;;
	esac
	CASE="$1: $2"
	rm -f ./*.pid shell
	printf '%s\n' "$take" 'echo $$ >shell' "{ $2" "} ${CLOSE-9>&-}" >job
	background sh -c 'env --default-signal "$@" & exec sleep 600' sh ${IGNORED:+"--ignore-signal=$IGNORED"} \
		${REFUSED:+"$TOOLS/refuse" EPERM "$REFUSED" --} "${words[@]}"
}
started() {
	local name
	for name; do wait_until test -s "$name.pid"; done
	wait_for_survey
}
interrupt() { kill "-$1" "$(<shell)"; }

# Exactly these run when the keeper has released the lock.  They are ended afterwards.
assert_survivors() {
	local file left=()
	wait_until no_keeper
	for file; do wait_until test -s "$file.pid"; done
	for file in *.pid; do
		process_gone "$(<"$file")" && continue
		left+=("${file%.pid}")
		kill "$(<"$file")"
	done
	kill "$PID"
	assert_equal "${left[*]}" "$*" "$CASE: survivors"
}

lock_status() {
	if [ "$FORM" = file ]; then netflock status -u "file:$PWD" name; else netflock status "$lock"; fi
}
is_kept_for() { lock_status | grep -q "kept for.* $(<"$1.pid") ("; }
# Exactly these run on, are named, and keep the lock until they are ended.
assert_in_doubt() {
	local file
	for file in *.pid; do [[ " $* " == *" ${file%.pid} "* ]] || wait_until process_gone "$(<"$file")"; done
	case $FORM in
	script | descriptor) try -n --io-timeout 10s --ttl 5m "$lock" true ;; # this waits for the keeper's decision
	*) wait_for_line "$ERR" "keeping the lock for.* $(<"$1.pid") .*may still be at work" ;;
	esac
	for file; do
		wait_until is_kept_for "$file" || fail "$CASE: $file does not keep the lock"
		kill -KILL "$(<"$file.pid")"
	done
	assert_survivors
}
# In the descriptor form, the job's shell closes the descriptor for all that it starts.
assert_in_doubt_unless_closed() { if [ "$FORM" = descriptor ]; then assert_survivors "$@"; else assert_in_doubt "$@"; fi; }

# Without this feature of the kernel, a daemon may be stopped or keep the lock.  But no other process may outlive the lock.
# shellcheck disable=SC2317  # the tests call them
check_only_safety_without() {
	! "kernel_has_$1" || return 0
	assert_survivors() { assert_spares_at_most "$@"; }
	assert_in_doubt() { assert_spares_at_most; }
}
has_decided() { no_keeper || file_matches "$ERR" 'keeping the lock for'; }
is_gone_or_kept_for() { process_gone "$(<"$1.pid")" || is_kept_for "$1"; }
assert_spares_at_most() {
	local file
	wait_until has_decided
	for file in *.pid; do
		[[ " $* " == *" ${file%.pid} "* ]] || wait_until is_gone_or_kept_for "${file%.pid}" || fail "$CASE: $file is spared"
	done
	netflock reset-all --force -q || :
	wait_until no_keeper
	for file in *.pid; do process_gone "$(<"$file")" || kill "$(<"$file")"; done
	kill "$PID"
}
