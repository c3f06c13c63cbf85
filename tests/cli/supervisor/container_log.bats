#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,crontab
# With netflock as process 1, jobs reach the container's log through /proc/1/fd, and netflock still dumps no core.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086  # the helpers set variables; a form is a list of words
load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	mkdir locks
	ln -s "$NETFLOCK" netflock
	ln -s "$NETFLOCK" flock
	echo "* * * * * $PWD/job" >tab
	# Each of these runs ./job.
	FORMS=("./netflock $lock ./job" "./netflock $lock -c ./job" "./netflock --keep-output 1k $lock ./job"
		"./netflock --url file:$PWD/locks $lock ./job" "./netflock $lock ./netflock $lock.inner ./job"
		'./flock file ./job' './flock file -c ./job'
		"./netflock --crontab tab $lock.plain" "./netflock --crontab tab --as-cron $lock.cron")
}

write_job() { install <(printf '#!/bin/sh\n%s\n' "$1") job; }
NAMESPACE=(unshare --pid --fork --kill-child --mount-proc)
# By default, containers lack these capabilities, each of which opens parts of an undumpable process.
contained() { "${NAMESPACE[@]}" setpriv --bounding-set -sys_ptrace,-sys_admin,-perfmon "$@" 3>&- 4>&-; }
needs_undumpable() { [[ ${VARIANT:-} != ?san ]] || skip "a sanitizer wants its processes to be traced"; }

@test "in every form, a command can write to the output and errors of process 1" {
	needs_namespaces
	write_job 'echo out >/proc/1/fd/1; echo err >/proc/1/fd/2'
	for form in "${FORMS[@]}" './flock -F file ./job'; do
		run --separate-stderr contained $form
		assert_equal "$status:$output:$stderr" 0:out:err "$form"
	done
}

@test "so can the command of a container's ordinary user" {
	needs_root
	needs_namespaces
	local open
	open=$(mktemp -d /tmp/netflock.XXXXXX)
	cp "$NETFLOCK" "$open/netflock"
	touch log
	chown -R 65534 "$open" log
	status=0
	NETFLOCK_CONFIG=/dev/null contained --reuid 65534 --regid 65534 --clear-groups \
		"$open/netflock" --url "file:$open" "$lock" -c 'echo out >/proc/1/fd/1' >log || status=$?
	rm -r "$open"
	assert_equal "$status:$(<log)" 0:out
}

@test "the core limit of process 1 is one byte, and the command has that of the caller" {
	needs_namespaces
	write_job 'awk "/core file/ { print \$5, \$6 }" /proc/1/limits /proc/self/limits | xargs >/proc/1/fd/1'
	for form in "${FORMS[@]}"; do
		assert_equal "$(contained prlimit --core=8192:16384 $form)" '1 16384 8192 16384' "$form"
	done
	assert_equal "$(contained prlimit --core=8192:16384 ./flock -F file ./job)" '8192 16384 8192 16384'
	assert_equal "$(contained prlimit --core=0:16384 ./netflock "$lock" ./job)" '1 16384 0 16384'
	assert_equal "$(contained prlimit --core=0:0 ./netflock "$lock" ./job)" '0 0 0 0'
}

@test "no other process of netflock is open to the command, and none under an init" {
	needs_namespaces
	needs_undumpable
	write_job 'for pid in $(pgrep flock); do head -c 0 /proc/$pid/environ 2>/dev/null && echo $pid; done >open; exit 0'
	for form in "${FORMS[@]}"; do
		contained $form
		assert_equal "$(<open)" 1 "$form"
		$R FLUSHALL
		contained sh -c '"$@"; exit' - $form
		assert_equal "$(<open)" '' "$form, under an init"
	done
}

@test "--scrub-env keeps the command out of process 1" {
	needs_namespaces
	needs_undumpable
	run -0 contained ./netflock "$lock" head -c 0 /proc/1/environ
	run -1 contained ./netflock --scrub-env "$lock" head -c 0 /proc/1/environ
	[[ $output == *'Permission denied' ]]
}
