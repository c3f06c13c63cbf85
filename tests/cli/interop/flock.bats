#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=backends
# The command line of util-linux's flock and of ours, compared on one host.  flock.bash explains the format.
load ../../lib/bats/common
load flock

# bats test_tags=long
@test "the command gets its arguments, input and outputs, and its status is flock's" {
	compare <<-'EOF'
		flock -x local-lock-file echo 'a b c'
		flock f printf '[%s]\n' '' 'a b' -n -- --help -c
		echo input | flock f cat
		flock f sh -c 'echo error >&2'
		for n in 1 75 76 255; do flock f sh -c "exit $n"; echo $?; done
		flock f sh -c 'exit 7'
		---
		a b c
		[]
		[a b]
		[-n]
		[--]
		[--help]
		[-c]
		input
		1
		75
		76
		255
		stderr: error
		status: 7
	EOF
}

# bats test_tags=long
@test "a missing file is created with the umask, and an existing one is left unchanged" {
	compare <<-'EOF'
		(umask 0; flock a true; umask 027; flock -s b true)
		echo content >c
		touch -d @1000 c
		flock c true
		ln -s target link
		flock link true
		stat -c '%n %a %s' a b target
		stat -c '%n %s %Y' c
		---
		a 666 0
		b 640 0
		target 644 0
		c 8 1000
	EOF
}

# bats test_tags=long
@test "-c and --command run \$SHELL, or /bin/sh without one" {
	compare <<-'EOF'
		flock f -c 'echo one; echo two | cat; exit 3'; echo $?
		flock f --command '[ "$0" = "$SHELL" ] && echo same shell'
		SHELL=/bin/echo flock f -c 'a  b'
		SHELL= flock f -c 'echo $0'
		env -u SHELL flock f -c 'echo $0'
		flock f -c ''; echo $?
		SHELL=/missing flock f -c true; echo $?
		---
		one
		two
		3
		same shell
		-c a  b
		/bin/sh
		/bin/sh
		0
		69
		stderr: flock: failed to execute /missing: No such file or directory
	EOF
}

# The soft limit on file locks is no limit in Linux, and soon becomes the job's tag (src/run/members/lineage.h).
# bats test_tags=long
@test "the command inherits the environment, limits, directory and process group unchanged" {
	compare <<-'EOF'
		report='env | grep -v ^_= | sort; umask; pwd; nice; cut -d" " -f5,6 /proc/self/stat
			sed -E "s/^(Max file locks) +[^ ]+ +/\1 /" /proc/self/limits'
		env sh -c "$report" >plain
		for option in -x -o -F; do
			flock $option f sh -c "$report" | diff plain - && echo "$option: same"
		done
		---
		-x: same
		-o: same
		-F: same
	EOF
}

# bats test_tags=long
@test "the command inherits the caller's descriptors and the lock's, and with -o only the caller's" {
	compare <<-'EOF'
		list='for n in $(seq 3 99); do [ ! -e /proc/$$/fd/$n ] || echo $n $(basename $(readlink /proc/$$/fd/$n)); done'
		exec 7>mine
		bash -c "$list" >plain
		for option in -x -F -o --close; do
			echo "with $option"
			flock $option f bash -c "$list" | diff plain - | grep '^[<>]' || :
		done
		---
		with -x
		> 3 f
		with -F
		> 3 f
		with -o
		with --close
	EOF
}

@test "the command is flock's child, and with -F it is the same process and has no children" {
	compare <<-'EOF'
		flock f sh -c 'echo $PPID >pid' & wait $!
		[ "$(cat pid)" = $! ] && echo child
		for option in -F --no-fork; do
			flock $option f sh -c 'read -r children </proc/$$/task/$$/children; echo $$$children >pid; exit 4' & wait $!
			echo $?
			[ "$(cat pid)" = $! ] && echo same process
		done
		---
		child
		4
		same process
		4
		same process
	EOF
}

# bats test_tags=long
@test "every spelling of -n and -w gives up silently" {
	compare <<-'EOF'
		flock f stay holder & started
		for options in -n --nb --nonblock --nonblocking --non '-w 0' -w0.0 '-w .007' '--wait 0.01' --timeout=1e-2 '--t .01' \
			'-n -w 600' '-w 600 -n' '-w 600 -w 0'; do
			try $options f echo ran
		done
		leave holder; wait
		try -w 0 f echo ran
		try -w .000001 f echo ran
		---
		-n f echo ran: 1
		--nb f echo ran: 1
		--nonblock f echo ran: 1
		--nonblocking f echo ran: 1
		--non f echo ran: 1
		-w 0 f echo ran: 1
		-w0.0 f echo ran: 1
		-w .007 f echo ran: 1
		--wait 0.01 f echo ran: 1
		--timeout=1e-2 f echo ran: 1
		--t .01 f echo ran: 1
		-n -w 600 f echo ran: 1
		-w 600 -n f echo ran: 1
		-w 600 -w 0 f echo ran: 1
		holder ends
		ran
		-w 0 f echo ran: 0
		ran
		-w .000001 f echo ran: 0
	EOF
}

# bats test_tags=long
@test "-E sets the status of a conflict and of nothing else" {
	compare <<-'EOF'
		flock f stay holder & started
		for options in '-n -E 0' -nE255 '-n --conflict-exit-code 75' '--conf=9 -w.007' '-E 3 -E 4 -n' '-nE 010' '-FnE 5' '-onE 6'; do
			try $options f echo ran
		done
		try -nE 8 9 9<f
		leave holder; wait
		try -nE 9 f false
		---
		-n -E 0 f echo ran: 0
		-nE255 f echo ran: 255
		-n --conflict-exit-code 75 f echo ran: 75
		--conf=9 -w.007 f echo ran: 9
		-E 3 -E 4 -n f echo ran: 4
		-nE 010 f echo ran: 10
		-FnE 5 f echo ran: 5
		-onE 6 f echo ran: 6
		-nE 8 9: 8
		holder ends
		-nE 9 f false: 1
	EOF
}

# bats test_tags=long
@test "options can be bundled and abbreviated, and the last of -s, -x, -e and -u counts" {
	compare <<-'EOF'
		flock --shared f stay holder & started
		for options in -sn -nx -en -nxs -nse '-n --sh' '-n --ex' '-n --exclusive --shared' -nux -nus -nxu '-n --unlock' '-nn -ss --'; do
			try $options f true
		done
		leave holder; wait
		---
		-sn f true: 0
		-nx f true: 1
		-en f true: 1
		-nxs f true: 0
		-nse f true: 1
		-n --sh f true: 0
		-n --ex f true: 1
		-n --exclusive --shared f true: 0
		-nux f true: 1
		-nus f true: 0
		-nxu f true: 0
		-n --unlock f true: 0
		-nn -ss -- f true: 0
		holder ends
	EOF
}

@test "--verbose prints the same lines in the same order" {
	compare <<-'EOF'
		flock --verbose f echo ran
		SHELL=/bin/sh flock --verb f -c 'echo ran'
		flock --verbose -F f echo ran with -F
		exec 9>f
		flock --verbose 9
		try --verbose -n f true
		try --verbose -w 0 f true
		try --verbose -w .007 f true
		flock --verbose 9
		flock --verbose -u 9
		---
		ran
		flock: getting lock took N seconds
		flock: executing echo
		ran
		flock: getting lock took N seconds
		flock: executing /bin/sh
		ran with -F
		flock: getting lock took N seconds
		--verbose -n f true: 1
		--verbose -w 0 f true: 1
		--verbose -w .007 f true: 1
		flock: getting lock took N seconds
		flock: getting lock took N seconds
		stderr: flock: failed to get lock
		stderr: flock: failed to get lock
		stderr: flock: timeout while waiting to get lock
	EOF
}

# bats test_tags=long
@test "a wrong command line gives 64 and a message, and creates no file" {
	compare <<-'EOF'
		refused
		refused -n
		refused f
		refused 9x
		refused -z f true
		refused --url x f true
		refused --n f true
		refused --shared=1 f true
		refused -w
		refused -w '' f true
		refused -w 5s f true
		refused -E 256 f true
		refused -E -1 f true
		refused -E x f true
		refused -F -o f true
		refused -c true f
		refused f -c
		refused f -c echo more
		ls
		---
		: 64
		-n: 64
		f: 64
		9x: 64
		-z f true: 64
		--url x f true: 64
		--n f true: 64
		--shared=1 f true: 64
		-w: 64
		-w  f true: 64
		-w 5s f true: 64
		-E 256 f true: 64
		-E -1 f true: 64
		-E x f true: 64
		-F -o f true: 64
		-c true f: 64
		f -c: 64
		f -c echo more: 64
	EOF
}

# bats test_tags=long
@test "a descriptor that is not open gives 65 and a message" {
	compare <<-'EOF'
		refused 9
		refused -u 9
		refused -n 999999
		refused 0 <&-
		---
		9: 65
		-u 9: 65
		-n 999999: 65
		0: 65
	EOF
}

@test "a command that cannot be executed gives 69, and the lock is free again" {
	compare <<-'EOF'
		echo 'echo no interpreter line' >script
		try f missing-command
		try -F f ./missing
		try f ./script
		try f ''
		try f -n true
		try f -- true
		state afterwards
		chmod +x script
		try f ./script
		---
		f missing-command: 69
		-F f ./missing: 69
		f ./script: 69
		f : 69
		f -n true: 69
		f -- true: 69
		afterwards: free
		no interpreter line
		f ./script: 0
		stderr: flock: failed to execute missing-command: No such file or directory
		stderr: flock: failed to execute ./missing: No such file or directory
		stderr: flock: failed to execute ./script: Permission denied
		stderr: flock: failed to execute : No such file or directory
		stderr: flock: failed to execute -n: No such file or directory
		stderr: flock: failed to execute --: No such file or directory
	EOF
}

# bats test_tags=long
@test "a file that cannot be opened gives 66, or 73 on a read-only or full file system" {
	needs_namespaces
	compare <<-'EOF'
		ln -s loop loop
		: >secret; chmod 0 secret
		mkdir ro full
		try missing/f echo ran
		try secret/f echo ran
		try loop echo ran
		try '' echo ran
		setpriv --inh-caps -all --bounding-set -dac_override,-dac_read_search flock secret echo ran; echo $?
		unshare -m sh -c 'mount -t tmpfs -o ro ro ro; flock ro/f echo ran; echo $?; flock ro echo ran on the directory
			mount -t tmpfs -o nr_inodes=1 full full; flock full/f echo ran; echo $?'
		---
		missing/f echo ran: 66
		secret/f echo ran: 66
		loop echo ran: 66
		 echo ran: 66
		66
		73
		ran on the directory
		73
		stderr: flock: cannot open lock file missing/f: No such file or directory
		stderr: flock: cannot open lock file secret/f: Not a directory
		stderr: flock: cannot open lock file loop: Too many levels of symbolic links
		stderr: flock: cannot open lock file : No such file or directory
		stderr: flock: cannot open lock file secret: Permission denied
		stderr: flock: cannot open lock file ro/f: Read-only file system
		stderr: flock: cannot open lock file full/f: No space left on device
	EOF
}

# bats test_tags=long
@test "a file that the user may only read, or only write, can be locked" {
	compare <<-'EOF'
		: >readable; chmod 400 readable
		: >writable; chmod 200 writable
		setpriv --inh-caps -all --bounding-set -dac_override,-dac_read_search sh -c '
			flock readable flock -n readable true; echo $?
			exec 9>>writable; flock 9; echo $?; flock -n 8 8>>writable; echo $?'
		---
		1
		0
		1
	EOF
}

@test "a command that a signal ends gives 128 plus its number, and flock itself exits normally" {
	compare <<-'EOF'
		ulimit -c 0
		for name in HUP INT QUIT KILL PIPE TERM; do
			flock f sh -c "kill -s $name \$\$"
			echo "$name: $?"
		done
		state afterwards
		---
		HUP: 129
		INT: 130
		QUIT: 131
		KILL: 137
		PIPE: 141
		TERM: 143
		afterwards: free
	EOF
}

# bats test_tags=long
@test "a signal ends a flock that waits, and its command never runs" {
	compare <<-'EOF'
		exec 9>f
		for name in HUP INT TERM KILL USR1; do
			flock 9
			env --default-signal flock f echo ran 9>&- & queued
			signal $name $!
			flock -u 9
			flock f true
		done
		---
		HUP: 129
		INT: 130
		TERM: 143
		KILL: 137
		USR1: 138
	EOF
}

# bats test_tags=long
@test "the command inherits ignored and blocked signals, except an ignored SIGCHLD" {
	compare <<-'EOF'
		for option in -x -F; do
			flock $option f grep -E '^Sig(Blk|Ign)' /proc/self/status
			env --ignore-signal=HUP,PIPE,TERM,CHLD --block-signal=USR1 flock $option f grep -E '^Sig(Blk|Ign)' /proc/self/status
		done | sed -E 's/\s.{9}/ /'
		env --ignore-signal=CHLD flock f sh -c 'exit 3'
		---
		SigBlk: 0000000
		SigIgn: 0000000
		SigBlk: 0000200
		SigIgn: 0005001
		SigBlk: 0000000
		SigIgn: 0000000
		SigBlk: 0000200
		SigIgn: 0005001
		status: 3
	EOF
}

# bats test_tags=long
@test "flock works with closed standard descriptors" {
	compare <<-'EOF'
		flock f sh -c 'flock -n f true; echo "stdin closed: $?"' <&-
		flock f sh -c 'flock -n f true; echo "stderr closed: $?"' 2>&-
		flock f sh -c 'flock -n f true; exit $(($? + 4))' <&- >&- 2>&-; echo "all closed: $?"
		exec 9>f
		flock 9 <&- >&- 2>&-; echo "descriptor: $?"
		state locked
		wc -c f
		---
		stdin closed: 1
		stderr closed: 1
		all closed: 5
		descriptor: 0
		locked: exclusive
		0 f
	EOF
}

# bats test_tags=long
@test "-n succeeds at once after a close, an exit or -u, in every round" {
	compare <<-'EOF'
		rounds=0
		for round in $(seq 15); do
			exec 9>f; flock -n 9 || break; exec 9>&-
			(flock -sn 9) 9>f || break
			flock -nF f true || break
			flock -w 0 f true || break
			exec 8>f; flock -n 8 || break; flock -u 8
			rounds=$round
		done
		echo $rounds
		---
		15
	EOF
}

# bats test_tags=long
@test "a waiter does not get in between when an exclusive lock becomes shared" {
	compare <<-'EOF'
		exec 9>f; flock 9
		flock f echo waiter runs 9>&- & queued
		try -s 9
		flock -n f true; echo "exclusive: $?"
		echo closing
		exec 9>&-
		wait # in the inner shell
		---
		-s 9: 0
		exclusive: 1
		closing
		waiter runs
	EOF
}
