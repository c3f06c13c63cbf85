#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,backends
# On a bad day, the link excludes whatever util-linux's flock excludes on one host.  flock.bash explains the format.
# shellcheck disable=SC2030,SC2031  # each test has its own environment
load ../../lib/bats/common
load flock

setup() {
	common_setup
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
}

compare_mixed() { compare theirs ours ours-theirs theirs-ours; }
be_impatient() { printf '%s\n' 'connect-timeout = 100ms' 'io-timeout = 100ms' >"$NETFLOCK_CONFIG"; }
be_patient() { : >"$NETFLOCK_CONFIG"; }

# Two scripts that ignore the status and the message of "flock 9".
compare_careless_scripts() {
	compare_mixed <<-'EOF'
		(flock 9 2>/dev/null; exec stay first) 9>f & started
		$OTHER sh -c 'exec 9>f; flock 9 2>/dev/null; exec stay second' & queued_locally
		leave first; started
		/usr/bin/flock -n f true; echo "beside the second: $?"
		leave second; wait
		exec 9>f
		flock -s 9 2>/dev/null
		/usr/bin/flock -ns f true; echo "reader beside a reader: $?"
		/usr/bin/flock -n f true; echo "writer beside a reader: $?"
		flock -u 9
		/usr/bin/flock -n f true; echo "after -u: $?"
		---
		first ends
		beside the second: 1
		second ends
		reader beside a reader: 0
		writer beside a reader: 1
		after -u: 0
	EOF
}

# A file that is locked on this host gives the status of a conflict, because no server is asked.
compare_conflicts() {
	compare_mixed <<-'EOF'
		exec 9>f; flock 9 2>/dev/null
		$OTHER flock -n f echo ran; echo $?
		$OTHER flock -w 0.05 -E 3 f echo ran; echo $?
		$OTHER flock -n 8 8>f; echo $?
		---
		1
		3
		1
	EOF
}

@test "the server is down" {
	be_impatient
	export NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/nobody
	compare_careless_scripts
	compare_conflicts
}

@test "a signal ends a call that a frozen server has not answered" {
	be_patient
	server_stop
	compare theirs ours <<-'EOF'
		exec 9>f
		flock 9 & await grep -q FLOCK /proc/$$/fdinfo/9
		kill $! 2>/dev/null; wait
		/usr/bin/flock -n f true; echo "afterwards: $?"
		---
		afterwards: 1
	EOF
}

@test "no waiter on the same host gets in during a conversion" {
	be_patient
	compare_mixed <<-'EOF'
		for modes in '-s -x' '-s -xn' '-x -s'; do
			exec 9>f
			flock ${modes% *} 9
			$OTHER flock f echo waiter runs 9>&- & queued_locally
			try ${modes#* } 9
			exec 9>&-; wait
		done
		---
		-x 9: 0
		waiter runs
		-xn 9: 0
		waiter runs
		-s 9: 0
		waiter runs
	EOF
}

@test "no waiter on the same host gets in during an upgrade that the server does not answer" {
	export FREEZE=$BATS_TEST_TMPDIR/freeze
	mkdir "$FREEZE"
	printf '%s\n' 'ttl = 1m' "connect-timeout = $(stretch 500)ms" "io-timeout = $(stretch 500)ms" >"$NETFLOCK_CONFIG"
	compare theirs ours <<-'EOF' &
		exec 9>f; flock -s 9
		/usr/bin/flock f echo waiter runs 9>&- & queued_locally
		: >"$FREEZE/$$"; await test -e "$FREEZE/done"
		flock -x 9 2>/dev/null; echo writer runs
		exec 9>&-; wait
		---
		writer runs
		waiter runs
	EOF
	local comparison=$!
	wait_until has_entries "$FREEZE" 4
	server_stop
	: >"$FREEZE/done"
	wait "$comparison"
}

@test "a broken configuration" {
	echo 'unknown = yes' >"$NETFLOCK_CONFIG"
	compare_careless_scripts
	be_patient
	NETFLOCK_URL=http://wrong compare_careless_scripts
}

@test "the server restarts without its data, under a holder and a waiter" {
	be_patient
	export RESTART=$BATS_TEST_TMPDIR/restart
	mkdir "$RESTART"
	compare theirs ours ours-theirs <<-'EOF' &
		flock f stay first 2>/dev/null & started
		$OTHER flock f stay second 2>/dev/null & queued_locally
		: >"$RESTART/$$"; await test -e "$RESTART/done"
		$OTHER flock -n f echo ran; echo $?
		leave first; started
		state "second runs"
		leave second; wait
		---
		1
		first ends
		second runs: exclusive
		second ends
	EOF
	local comparison=$!
	wait_until has_entries "$RESTART" 5
	server_restart
	: >"$RESTART/done"
	wait "$comparison"
}
has_entries() { [ "$(find "$1" -type f | wc -l)" = "$2" ]; }

@test "a script that began without the server is still excluded when the server is back" {
	be_impatient
	compare theirs ours <<-'EOF'
		(NETFLOCK_URL=unix://$PWD/nobody flock 9 2>/dev/null; exec stay first) 9>f & started
		try -n f echo ran
		(flock 9 && echo second runs) 9>f & queued_locally
		leave first; wait
		---
		-n f echo ran: 1
		first ends
		second runs
	EOF
}

@test "a daemon keeps the lock in each form, until it ends or closes the descriptor" {
	be_patient
	compare theirs ours <<-'EOF'
		for start in 'flock f' 'flock -F f' 'exec 3>f; flock 3;'; do
			sh -c "$start setsid -f sh -c 'stay daemon; exec stay closed 3>&-'"; started
			state "$start"
			leave daemon; started
			state closed
			leave closed; await is_gone $STAYING
		done
		---
		flock f: exclusive
		daemon ends
		closed: free
		closed ends
		flock -F f: exclusive
		daemon ends
		closed: free
		closed ends
		exec 3>f; flock 3;: exclusive
		daemon ends
		closed: free
		closed ends
	EOF
}

@test "a daemon does not keep the lock of a deleted file that a running script has closed" {
	be_patient
	compare theirs ours <<-'EOF'
		{ flock 9; stay daemon & started; rm f; } 9>f
		{ try -n 9; } 9>f
		leave daemon; wait
		---
		-n 9: 0
		daemon ends
	EOF
}

@test "a daemon's lock ends when the file is deleted, replaced or renamed afterwards" {
	be_patient
	compare_mixed <<-'EOF'
		for remedy in 'rm f' 'touch g; mv g f' 'mv f g'; do
			flock f setsid -f stay daemon; started
			state before
			eval "$remedy"
			$OTHER flock f echo "runs after $remedy"
			leave daemon; await is_gone $STAYING
		done
		---
		before: exclusive
		runs after rm f
		daemon ends
		before: exclusive
		runs after touch g; mv g f
		daemon ends
		before: exclusive
		runs after mv f g
		daemon ends
	EOF
}

@test "a release directory is switched while a job runs" {
	be_patient
	compare_mixed <<-'EOF'
		mkdir one two shared; ln -s ../shared/lock one/linked; ln -s ../shared/lock two/linked
		for file in current/linked current/own; do
			ln -sfn one current
			flock $file stay old & started
			ln -sfn two current
			state "$file" $file
			state "in the old release" one/${file#*/}
			leave old; wait
		done
		---
		current/linked: exclusive
		in the old release: exclusive
		old ends
		current/own: free
		in the old release: exclusive
		old ends
	EOF
}

@test "fcntl locks are independent of the lock on FILE" {
	be_patient
	compare theirs ours <<-'EOF'
		for option in -x -s -o -F; do
			flock $option f lockf f EX stay command & started
			state "with $option"
			leave command; wait
		done
		flock f setsid -f sh -c 'stay daemon; exec lockf f EX stay daemon'; started
		leave daemon; started
		state "daemon has both"
		leave daemon; await is_gone $STAYING
		for mode in SH EX; do
			lockf f $mode stay other & started
			flock -n f -c 'stay daemon &'; started
			state "beside $mode"
			leave daemon; await is_gone $STAYING
			state afterwards
			leave other; wait
		done
		---
		with -x: exclusive
		command ends
		with -s: shared
		command ends
		with -o: exclusive
		command ends
		with -F: exclusive
		command ends
		daemon ends
		daemon has both: exclusive
		daemon ends
		beside SH: exclusive
		daemon ends
		afterwards: free
		other ends
		beside EX: exclusive
		daemon ends
		afterwards: free
		other ends
	EOF
}

@test "a script that waits for the file does not disturb the command's fcntl lock" {
	be_patient
	compare theirs ours <<-'EOF'
		flock f sh -c 'stay command; lockf f EX echo command has both' & started
		(flock 9 && echo script runs) 9>>f & queued_locally
		leave command; wait
		---
		command ends
		command has both
		script runs
	EOF
}

@test "a program that takes an fcntl lock and then flock(2) does not deadlock with a script" {
	be_patient
	compare theirs ours <<-'EOF'
		/usr/bin/flock f stay first & started
		(flock 9; echo "script: $?") 9>>f >script & queued_locally
		lockf f EX sh -c 'stay program; exec /usr/bin/flock f true' & program=$!; started
		leave first; await eval '! is_awaited_locally "$(stat -c %i f)"'
		leave program; wait $program; echo "program: $?"
		wait; cat script
		---
		first ends
		program ends
		program: 0
		script: 0
	EOF
}

@test "a waiter that gives up leaves the lock that another call has put on its descriptor" {
	be_patient
	compare theirs ours <<-'EOF'
		exec 9>f
		for timeout in 1 1000; do
			/usr/bin/flock -s f stay reader 9>&- & started
			flock -w $timeout 9 & waiter=$!
			await eval 'is_gone $waiter || is_awaited_locally "$(stat -c %i f)"'
			flock -s 9
			[ $timeout = 1 ] || kill $waiter
			wait $waiter 2>/dev/null
			leave reader; wait
			/usr/bin/flock -n f true; echo "writer: $?"
			flock -u 9
		done
		---
		reader ends
		writer: 1
		reader ends
		writer: 1
	EOF
}

@test "the command repeats, converts and releases the lock of its inherited descriptor" {
	be_patient
	compare theirs ours <<-'EOF'
		for option in -n -sn -u; do
			flock f sh -c "flock $option 3 && exec stay command" & started
			state "after $option"
			leave command; wait
			state afterwards
		done
		---
		after -n: exclusive
		command ends
		afterwards: free
		after -sn: shared
		command ends
		afterwards: free
		after -u: free
		command ends
		afterwards: free
	EOF
}

@test "a reader passes a writer that waits on the same host" {
	be_patient
	compare theirs ours <<-'EOF'
		flock -s f stay reader & started
		flock f echo writer runs & queued_locally
		try -sn f echo ran
		leave reader; wait
		---
		ran
		-sn f echo ran: 0
		reader ends
		writer runs
	EOF
}
