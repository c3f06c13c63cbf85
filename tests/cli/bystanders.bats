#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# for each FORM: command file script descriptor link
# Which processes an interruption spares, by how they were started.  faults/interruptions.py varies how the job is stopped.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031  # the helpers set variables; inner shells expand their words
load common
load process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	lock=$(realpath .)/file
	export lock PATH=$PWD:$PATH
	ln -s "$NETFLOCK" flock
	mkfifo go
	# "idle NAME" stands for a step or a service.  "server NAME" also handles the signals that "&" and nohup ignore.
	printf '#!/bin/sh\nexec 3>&- 9>&-; echo $$ >"$1.pid"; exec sleep 600\n' >idle
	cat >server <<-'EOF'
		#!/usr/bin/perl
		$SIG{$_} = sub {} for qw(HUP INT QUIT);
		open my $file, ">", "$ARGV[0].pid"; print $file "$$\n"; close $file;
		sleep 600;
	EOF
	chmod +x idle server
}

# start SHELL JOB: the script's parent does not reap it, so that every kernel shows its status.
start() {
	local words=("$1" job) take=''
	case ${FORM:=command} in
	command) words=("$NETFLOCK" "$lock" "${words[@]}") ;;
	file) words=("$NETFLOCK" -u "file:$PWD" name "${words[@]}") ;;
	script) take='"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null || exit' ;;
	descriptor) take='exec 9>file; flock 9 || exit' ;;
	link) words=(setsid flock -o file "${words[@]}") ;;
	esac
	CASE="$1: $2"
	rm -f ./*.pid shell
	printf '%s\n' "$take" 'echo $$ >shell' "{ $2" '} 9>&-' >job
	background sh -c 'env --default-signal "$@" & exec sleep 600' sh ${IGNORED:+"--ignore-signal=$IGNORED"} "${words[@]}"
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

@test "a daemon lives if its starter went on or exited without it" {
	for shell in dash bash zsh; do
		start $shell 'setsid -f idle a; setsid idle b & setsid server c & nohup idle d >log 2>&1 & (nohup idle e &)
			setsid sh -c "idle f &"; python3 -c "import subprocess as s; s.Popen([\"idle\", \"g\"], start_new_session=True)"
			idle worker & (idle orphan &); idle step | cat'
		started a b c d e f g worker orphan step
		interrupt KILL
		assert_survivors a b c d e f g
	done
}

@test "a nohup service that handles SIGHUP lives if bash has started it" {
	start bash 'nohup ./server service >log 2>&1 & server worker >log 2>&1 & idle step'
	started service worker step
	interrupt TERM
	assert_survivors service
}

@test "a step that the job waits for is stopped, even in its own session or under nohup" {
	local shell job
	while read -r shell job; do
		start "$shell" "$job"
		started a b
		interrupt KILL
		assert_survivors
	done <<-'EOF'
		dash setsid server a </dev/null | setsid server b >log 2>&1
		dash nohup idle a >log 2>&1 & nohup idle b >log 2>&1 & wait
		bash setsid idle a >log 2>&1 & sleep 0.3; setsid server b >log 2>&1 & wait
		bash idle a & x=$(exec setsid server b </dev/null)
		bash setsid idle a & true; (cd .; exec idle b) & wait
		bash setsid server a >log 2>&1 & setsid server b >log 2>&1 & wait
		bash setsid server a & server b & wait
		bash setsid idle a >log 2>&1 & perl -e '$SIG{INT} = sub {}; `echo $$ >b.pid`; sleep 600' & wait
		zsh setsid idle a >log 2>&1 & setsid server b >log 2>&1 & wait
		dash printf 'a\nb\n' | xargs -P2 -n1 setsid server
		dash idle a & python3 -c 'import subprocess as s; s.run(["server", "b"], start_new_session=True, stdin=s.DEVNULL, stdout=s.DEVNULL, timeout=600)'
	EOF
}

# In doubt a nohup process is stopped.  But as with flock(1), one that closes the lock's descriptor gives up the lock.
assert_doubtful() {
	case $FORM in
	descriptor | link) assert_survivors "$1" ;;
	*) assert_survivors ;;
	esac
}
watch_polling() {
	for _ in 1 2 3; do
		: >polls
		wait_until test -s polls
		started a
	done
}

@test "a nohup step that the script polls for is stopped, and a service lives once the script has stopped polling" {
	local poll='until [ -e up ]; do sleep 0.1; echo >>polls; done'
	for shell in dash bash; do
		rm -f up
		start $shell "nohup idle a >log 2>&1 & $poll"
		watch_polling
		interrupt KILL
		assert_doubtful a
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

@test "a nohup step is stopped if bash may be waiting for it together with another step" {
	start bash 'nohup idle a >log 2>&1 & server b & wait'
	started a b
	interrupt KILL
	assert_doubtful a
	IGNORED=INT,QUIT start bash 'nohup idle a >log 2>&1 & idle b & wait'
	started a b
	interrupt KILL
	assert_doubtful a
}

@test "what a process inherits from a step or the job does not make it a daemon" {
	for prefix in setsid nohup 'trap "" HUP;'; do
		start dash "$prefix"' sh -c "idle a >log 2>&1 & idle b; true"'
		started a b
		interrupt KILL
		assert_survivors
	done
}

@test "daemons are told from steps if the script's caller has ignored INT and QUIT" {
	for shell in dash bash; do
		IGNORED=INT,QUIT start $shell 'setsid idle daemon >log 2>&1 & setsid server step; true'
		started daemon step
		interrupt KILL
		assert_survivors daemon
		IGNORED=INT,QUIT start $shell 'setsid idle a >log 2>&1 & setsid server b >log 2>&1 & wait'
		started a b
		interrupt KILL
		assert_survivors
	done
}

@test "the daemon of an EXIT trap lives, and the step that the script was waiting for does not" {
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
	start dash '"$NETFLOCK" "$lock.2" -c "setsid -f idle daemon; setsid idle step; true"'
	started daemon step
	interrupt KILL
	assert_survivors daemon
}
