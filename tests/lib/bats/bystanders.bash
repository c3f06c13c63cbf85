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
	# "idle NAME" stands for a step or a service, and closes the lock's descriptor.
	printf '#!/bin/sh\nexec 3>&- 9>&-; echo $$ >"$1.pid"; exec cat never\n' >idle
	# "server NAME [detach]" keeps it, and handles the signals that "&" and nohup ignore.
	cat >server <<-'EOF'
		#!/usr/bin/perl
		$SIG{$_} = sub {} for qw(HUP INT QUIT);
		require POSIX and POSIX::setsid() if $ARGV[1];
		open my $file, ">", "$ARGV[0].pid"; print $file "$$\n"; close $file;
		sleep 600;
	EOF
	chmod +x idle server
}

# start SHELL JOB: the call's parent, $PID, leads its process group and does not reap it, so that every kernel shows its status.
# The link leads its own group, by which it finds its orphans.  The call ignores the signals in $IGNORED, and its stderr is $STDERR, or else $ERR.
start() {
	local words=("$1" job) take=''
	case ${FORM:=command} in
	command) words=("$NETFLOCK" "$lock" "${words[@]}") ;;
	file) words=("$NETFLOCK" -u "file:$PWD" name "${words[@]}") ;;
	script) take='"$NETFLOCK" acquire --pid $$ "$lock" >/dev/null || exit' ;;
	descriptor) take='exec 9>file; "$NETFLOCK" '"${TERMS:-}"' 9 || exit' ;;
	link) words=(setsid flock file "${words[@]}") ;;
	link-o | link-F) words=(setsid flock "${FORM#link}" file "${words[@]}") ;;
	esac
	CASE="$FORM, $1: $2"
	rm -f ./*.pid shell call
	printf '%s\n' "$take" 'echo $$ >shell' "$2" >job
	background setsid sh -c 'trap "" HUP TERM; env --default-signal "$@" '"${STDERR:+2>$STDERR}"' & echo $! >call; exec sleep 600' \
		sh ${IGNORED:+"--ignore-signal=$IGNORED"} "${words[@]}"
	wait_until test -s shell -a -s call
}
has_descriptor() { [[ $FORM == @(descriptor|link|link-F) ]]; }
# running NAME...: wait for these processes.  "started" also waits until the keeper has seen them.
running() {
	local name
	for name; do wait_until test -s "$name.pid"; done
}
started() {
	running "$@"
	# Unless flock waits for the command, the keeper also polls, which looks like a survey until one is due.
	if [ "$FORM" = link-F ] || { [ "$FORM" = link ] && process_gone "$(<call)"; }; then pause 300; fi
	wait_for_survey
}
# interrupt SIGNAL [shell|call|group]
interrupt() {
	case ${2:-shell}:$FORM in
	group:link*) kill "-$1" -- "-$(<call)" ;;
	group:*) kill "-$1" -- "-$PID" ;;
	*) kill "-$1" "$(<"${2:-shell}")" ;;
	esac
}
shell_ends() { wait_until process_gone "$(<shell)"; }

# on_lock SUBCOMMAND [OPTION]...
on_lock() {
	if [ "$FORM" = file ]; then netflock "$@" -u "file:$PWD" name; else netflock "$@" "$lock"; fi
}
is_kept_for() { on_lock status | grep -q "kept for.* $(<"$1.pid") ("; }

# assert_survivors NAME...: exactly these run when the keeper has released the lock.  They are ended afterwards.
assert_survivors() {
	local file left=()
	wait_until no_keeper || fail "$CASE: the lock is kept" "$(<"$ERR")"
	running "$@"
	for file in *.pid; do
		process_gone "$(<"$file")" && continue
		left+=("${file%.pid}")
		kill -KILL "$(<"$file")"
	done
	wait_until process_gone "$(<call)"
	kill -PIPE "$PID"
	assert_equal "$(printf '%s\n' "${left[@]}" | sort | xargs)" "$(printf '%s\n' "$@" | sort | xargs)" "$CASE: survivors"
}
# assert_kept_for NAME...: each of these runs on, and keeps the lock until it is ended here.
assert_kept_for() {
	local name
	shell_ends
	for name; do
		wait_until is_kept_for "$name" || fail "$CASE: $name does not keep the lock" "$(<"$ERR")"
		if [ "$FORM" = file ]; then try -n -u "file:$PWD" name true; else try -n "$lock" true; fi
		assert_status 75
		! process_gone "$(<"$name.pid")" || fail "$CASE: $name was stopped"
		kill -KILL "$(<"$name.pid")"
	done
}
