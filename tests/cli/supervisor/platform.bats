#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,connection
# Without a feature of the kernel, netflock works, or says so before the job starts, unless it has -q.
# doctor names the same gap.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	ln -s "$NETFLOCK" flock
	export lock
	HOST=(env)
}
refuse() { HOST+=("$TOOLS/refuse" "$@" --); }
hide() {
	needs_preload
	HOST+=(env "LD_PRELOAD=$TOOLS/childlessshim.so" "HIDDEN_FILE=$1")
}

# Each form prints "ran" as its work.
start() { # FORM [OPTION]...
	local -A forms=([command]='"$NETFLOCK" "$@" "$lock" echo ran'
		[script]='"$NETFLOCK" acquire "$@" --pid $$ "$lock" >/dev/null && echo ran'
		[descriptor]='exec 9>file; "$NETFLOCK" "$@" 9 && echo ran'
		[link]='./flock file echo ran')
	run --separate-stderr "${HOST[@]}" sh -c "${forms[$1]}" - "${@:2}" 3>&- 4>&-
	wait_until no_keeper
}
assert_work_silently() { # FORM...
	for form; do
		start $form
		assert_equal "$form:$status:$output:$stderr" "$form:0:ran:"
	done
}
assert_warns() { # FORM REGEX
	start $1
	assert_equal "$status $output" '0 ran'
	assert_stderr_lines 1
	assert_stderr_matches "$2"
}
assert_refuses() { # FORM REGEX
	start "$1"
	assert_equal "$status:$output" 71:
	assert_stderr_lines 1
	assert_stderr_matches "$2"
	assert_free
}
findings() { "${HOST[@]}" "$NETFLOCK" doctor --json | jq -r '.[] | select(.check == "kernel") | "\(.level) \(.finding)"'; }
assert_doctor_repeats_it() { assert_equal "$(findings | head -n 1)" "warning ${stderr#netflock: *: }"; }

@test "nothing is said about calls that netflock works without" {
	refuse ENOSYS close_range inotify_init1 pidfd_info process_events ptrace fchmod uname
	assert_work_silently command script descriptor link 'command --keep-output 1k'
	assert_equal "$(findings)" ''
}

@test "without a call that the supervisor needs, no work starts and doctor finds a problem" {
	for call in signalfd timerfd_create eventfd subreaper; do
		HOST=()
		refuse ENOSYS $call
		for form in command script descriptor link; do assert_refuses $form 'not implemented'; done
		assert_matches "$(findings)" '^problem .*no command can be started$'
	done
}

@test "without pidfds, only --pid is refused" {
	for words in {ENOSYS,EPERM}' '{pidfd_open,pidfd_send_signal}; do
		HOST=()
		refuse $words
		assert_work_silently command descriptor link
		assert_refuses script 'pidfds are not available'
		assert_matches "$(findings)" '^warning pidfds are not available'
	done
}

@test "without pidfds, all processes of a command are still stopped" {
	for call in pidfd_open pidfd_send_signal; do
		background "$TOOLS/refuse" EPERM $call -- "$NETFLOCK" --stop-timeout 1h "$lock" sh -c 'sh -c "echo up; exec sleep 600" & wait'
		wait_for_line "$OUT" up
		netflock reset -q "$lock"
		wait_until process_gone "$PID"
		finish
		assert_status 76
		assert_free
	done
}

@test "without open file description locks, a descriptor is refused" {
	refuse ENOSYS ofd_get ofd_set
	assert_work_silently command script link
	assert_refuses descriptor 'cannot lock the file on this host'
	assert_matches "$(findings)" '^warning .*a descriptor cannot be locked$'
}

@test "without the death signal, a command is warned" {
	refuse EPERM death_signal
	assert_work_silently 'command -q'
	assert_warns command 'the command runs on$'
	assert_doctor_repeats_it
}

@test "without fdinfo, a descriptor and the link are warned" {
	hide /fdinfo/
	assert_work_silently command script 'descriptor --on-lost warn' 'descriptor -q'
	assert_warns link "the command's orphans may survive$"
	assert_warns descriptor 'the script cannot be stopped$'
	assert_doctor_repeats_it
}

@test "without room for a tag, a script is warned" {
	HOST=(prlimit --locks=100)
	assert_work_silently command link 'script --on-lost warn' 'script -q' 'descriptor -q'
	for form in script descriptor; do assert_warns $form 'its orphans may survive$'; done
	assert_doctor_repeats_it
}

@test "without /proc, a script is warned like a command" {
	needs_namespaces
	needs_preload # sanitizers need /proc
	HOST=(unshare --mount sh -c 'mount -t tmpfs none /proc && exec "$@"' -)
	assert_work_silently 'command -q' 'script -q'
	for form in command script; do assert_warns $form '/proc is not mounted'; done
	assert_doctor_repeats_it
}

@test "without /proc/locks, a command still cannot wait for its own file lock" {
	hide locks
	run --separate-stderr timeout "$PATIENCE" "${HOST[@]}" "$NETFLOCK" -u "file:$PWD" job "$NETFLOCK" -u "file:$PWD" job true
	assert_stderr_matches 'would wait for itself'
	assert_matches "$(findings)" '^warning /proc/locks cannot be read'
}

@test "without /proc/locks, status does not call a file lock free" {
	hide locks
	run ! --separate-stderr "${HOST[@]}" "$NETFLOCK" status -u "file:$PWD" job
	assert_equal "$output" ''
	assert_stderr_matches 'cannot read .*/proc/locks'
}

@test "the keeper has its own session, or else its own process group" {
	leads() { [ "$(ps -o "$1=" -p "$2")" -eq "$2" ]; }
	for words in 'sid uname' 'pgid setsid'; do
		background "$TOOLS/refuse" EPERM "${words#* }" -- "$NETFLOCK" "$lock" sh -c 'echo up; exec sleep 600'
		wait_for_line "$OUT" up
		wait_until leads "${words% *}" "$(the_keeper)"
		kill "$PID"
		finish
	done
}

gaps() { "${HOST[@]}" "$NETFLOCK" doctor --json | jq -r '.[] | select(.check == "kernel") | "\(.finding); \(.advice)"'; }

@test "doctor names the gaps in /proc that cause no warning, each with its advice" {
	needs_namespaces
	needs_preload # sanitizers need /proc
	# As gVisor shows them: the environment is readable, and the terminal and its group are 0.
	HOST=(unshare --mount sh -c 'awk "{ \$7 = \$8 = 0; print }" /proc/$$/stat >stat && : >environ &&
		mount --bind stat /proc/$$/stat && mount --bind environ /proc/$$/environ && exec "$@"' -)
	assert_equal "$(gaps)" "/proc does not show ignored signals: an interruption can stop a service that was started with nohup; start services with 'setsid -f'
/proc/PID/environ is readable for all users: --scrub-env may not hide a password; keep it in a file"
}

@test "if the mode of a pipe is fixed, the output takes a FIFO in /tmp if need be, or else root is warned" {
	needs_namespaces
	local read_only='for path in $0; do mount --rbind $path $path && mount -o remount,bind,ro $path || exit; done; exec "$@"'
	for paths in /dev/shm '/dev/shm /tmp'; do
		run --separate-stderr unshare --mount sh -c "$read_only" "$paths" "$TOOLS/refuse" EPERM fchmod -- \
			"$NETFLOCK" --keep-output 1k "$lock" stat -Lc %a /dev/stdout 3>&- 4>&-
		if [ "$paths" = /dev/shm ]; then assert_equal "$output:$stderr" 666:; fi
	done
	assert_output 600
	assert_stderr_matches 'cannot set the mode of the output pipe: a command that changes its user cannot open /dev/stdout or /dev/stderr$'
}
