#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,backends
# Who excludes whom.  Each snippet gives the same transcript with util-linux's flock, with ours, with one of each in both
# directions, and with ours on two hosts that share only the server.  flock.bash explains the format.
load ../../lib/bats/common
load flock

setup_file() {
	flock_setup_file
	if may_create_namespaces; then other_host_start; fi
}

setup() {
	common_setup
	needs_namespaces
}

teardown_file() {
	common_teardown_file
	[ -z "${OTHER_HOST:-}" ] || kill "$OTHER_HOST"
}

compare_all() { compare theirs ours ours-theirs theirs-ours hosts; }

@test "the two hosts have different files at one path, and util-linux's flock does not exclude between them" {
	compare their-hosts <<-'EOF'
		echo here >f
		flock f stay holder & started
		flock -n f true; echo "this host: $?"
		state "other host"
		$OTHER wc -c f
		[ "$($OTHER pwd -P)" = "$(pwd -P)" ] && echo same path
		leave holder; wait
		---
		this host: 1
		other host: free
		0 f
		same path
		holder ends
	EOF
}

@test "a writer is refused beside a reader in each form, and runs after it" {
	compare_all <<-'EOF'
		flock --shared f stay reader & started
		$OTHER flock --nonblocking --conflict-exit-code 123 f echo ran; echo "non-blocking: $?"
		$OTHER flock --no-fork --nonblocking --conflict-exit-code 123 f echo ran; echo "no fork: $?"
		$OTHER flock --shared f echo ran; echo "shared: $?"
		$OTHER flock --nb --exclusive --conflict-exit-code 123 f echo ran; echo "exclusive: $?"
		$OTHER sh -c 'exec 4<>f; flock --nonblocking --exclusive --conflict-exit-code 123 4; echo "descriptor: $?"; ls'
		$OTHER flock --timeout 600 --conflict-exit-code 5 f echo writer runs & queued
		leave reader
		wait $!; echo "timeout: $?"
		wait # in the inner shell
		---
		non-blocking: 123
		no fork: 123
		ran
		shared: 0
		exclusive: 123
		descriptor: 123
		f
		reader ends
		writer runs
		timeout: 0
	EOF
}

@test "a directory is locked as in the manual's examples" {
	compare_all <<-'EOF'
		on_each_host mkdir d
		for option in -x -s; do
			flock $option d -c 'stay holder' & started
			$OTHER flock -w .007 d -c 'echo ran'; echo "exclusive: $?"
			$OTHER flock -s -w .007 d/ -c 'echo ran'; echo "shared: $?"
			leave holder; wait
		done
		exec 9<d; flock 9
		state descriptor d
		---
		exclusive: 1
		shared: 1
		holder ends
		exclusive: 1
		ran
		shared: 0
		holder ends
		descriptor: exclusive
	EOF
}

@test "a script locks itself with the manual's FLOCKER line, however its path is spelled" {
	compare_all <<-'EOF'
		printf '%s\n' "#!$SHELL" '[ "${FLOCKER}" != "$0" ] && exec env FLOCKER="$0" flock -en "$0" "$0" "$@" || :' '"$@"' >"$SYNC/job"
		on_each_host install "$SYNC/job" job
		on_each_host ln -s job link
		./job stay first & started
		for path in ./job "$PWD/job" ./link; do $OTHER "$path" echo ran; echo $?; done
		leave first; wait
		$OTHER "$PWD/job" echo 'ran  afterwards'
		---
		1
		1
		1
		first ends
		ran  afterwards
	EOF
}

@test "all paths to a file are one lock, and another file is another lock" {
	compare_all <<-'EOF'
		on_each_host sh -c 'mkdir d; : >f; ln -s f link; ln -s .. d/up'
		exec 9<link; flock 9
		state absolute "$PWD/f"
		state dots .//d/../f
		state "linked directory" d/up/f
		state "other file" d/f
		---
		absolute: exclusive
		dots: exclusive
		linked directory: exclusive
		other file: free
	EOF
}

@test "long paths that differ only at the end are different locks" {
	compare_all <<-'EOF'
		long=$(printf %0250d/%0250d/%0250d 0 0 0)
		on_each_host mkdir -p $long
		exec 9>$long/f; flock 9
		state same $long/f
		state different $long/g
		---
		same: exclusive
		different: free
	EOF
}

@test "copies of a descriptor share the lock, and a second open does not" {
	compare_all <<-'EOF'
		exec 9>f; flock 9
		exec 8>&9 7>f
		try -n 8
		try -n 7
		try -u 7
		exec 9>&- 7>&-
		state "one copy left"
		(flock -u 8)
		state "unlocked by a subshell"
		flock 8
		exec 8>&-
		state_after_close "no copy left"
		---
		-n 8: 0
		-n 7: 1
		-u 7: 0
		one copy left: exclusive
		unlocked by a subshell: free
		no copy left: free
	EOF
}

@test "a lock is converted between shared and exclusive" {
	compare_all <<-'EOF'
		exec 9>f
		flock -s 9; state first
		flock -xn 9; state up
		flock -sn 9; state down
		exec 9>&-
		state_after_close closed
		---
		first: shared
		up: exclusive
		down: shared
		closed: free
	EOF
}

@test "a conversion that fails loses the shared lock" {
	compare_all <<-'EOF'
		$OTHER flock -s f stay reader & started
		exec 9>f; flock -s 9
		try -xn 9
		leave reader; wait
		state afterwards
		---
		-xn 9: 1
		reader ends
		afterwards: free
	EOF
}

@test "a conversion to exclusive waits for the other reader" {
	compare_all <<-'EOF'
		$OTHER flock -s f stay reader & started
		exec 9>f; flock -s 9
		try -x 9 & queued
		leave reader; wait
		state afterwards
		---
		reader ends
		-x 9: 0
		afterwards: exclusive
	EOF
}

@test "a background child keeps the lock after the command has ended" {
	compare_all <<-'EOF'
		flock f -c 'stay child &'; echo $?; started
		state "child runs"
		$OTHER flock f echo waiter runs & queued
		leave child; wait
		---
		0
		child runs: exclusive
		child ends
		waiter runs
	EOF
}

@test "a background child does not keep the lock with -o, with 3>&- or after -u" {
	compare_all <<-'EOF'
		child() { started; "$@"; leave child; await is_gone $STAYING; }
		flock -o f -c 'stay child &'; child state_after_close "with -o"
		flock f -c 'stay child 3>&- &'; child state_after_command_closed "with 3>&-"
		(flock 9; stay child & flock -u 9) 9>f; child state_after_close "after -u"
		---
		with -o: free
		child ends
		with 3>&-: free
		child ends
		after -u: free
		child ends
	EOF
}

@test "a command that closes its descriptor still holds the lock, except with -F" {
	compare_all <<-'EOF'
		flock f sh -c 'exec stay command 3>&-' & started
		state forked
		leave command; wait
		flock -F f sh -c 'exec stay command 3>&-' & started
		state_after_command_closed "with -F"
		leave command; wait
		---
		forked: exclusive
		command ends
		with -F: free
		command ends
	EOF
}

@test "a signal to flock does not reach the command, which keeps the lock unless -o is given" {
	compare_all <<-'EOF'
		for name in TERM KILL; do
			flock f stay command & started
			signal $name $!
			state "command runs"
			leave command; await is_gone $STAYING
		done
		flock -o f stay command & started
		signal TERM $!
		state_after_close "with -o"
		leave command; await is_gone $STAYING
		---
		TERM: 143
		command runs: exclusive
		command ends
		KILL: 137
		command runs: exclusive
		command ends
		TERM: 143
		with -o: free
		command ends
	EOF
}

@test "competing jobs never overlap" {
	compare_all <<-'EOF'
		job='mkdir "$SYNC/inside" && echo >>"$SYNC/count" && rmdir "$SYNC/inside"'
		loop='for round in 1 2 3; do flock f -c "$0"; (flock 9 && eval "$0") 9>f; done'
		for party in "" "" "$OTHER" "$OTHER"; do $party "$SHELL" -c "$loop" "$job" & done
		wait # in the inner shell
		wc -l <"$SYNC/count"
		---
		24
	EOF
}
