#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# The terminal's keys reach the processes of a job that leave the process group.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	needs_kernel signal_masks
	cd "$BATS_TEST_TMPDIR" || return
	# It leaves the group as timeout(1) does, but passes no signal on, so that its child can count them.
	cat >leader <<-'EOF'
		#!/usr/bin/perl
		setpgrp;
		exec @ARGV unless $child = fork;
		$SIG{$_} = 'IGNORE' for qw(INT QUIT);
		open my $file, ">", "leader.pid"; print $file "$$\n"; close $file;
		waitpid $child, 0;
		exit $? >> 8;
	EOF
	# It names each signal, and exits with 4 when the file "end" exists.
	cat >counter <<-'EOF'
		#!/usr/bin/perl
		$| = 1;
		$SIG{$_} = sub { print "seen $_[0]\n"; open my $file, ">", "end" if $_[0] eq $ARGV[0] } for qw(INT QUIT WINCH CONT);
		select undef, undef, undef, 0.01 until -s "leader.pid" || $ARGV[1];
		print "ready\n";
		select undef, undef, undef, 0.01 until -e "end";
		select undef, undef, undef, 0.3; # a second signal would come by then
		exit 4;
	EOF
	chmod +x leader counter
}

# typed LINE STEP...: in an interactive bash.  Sets $seen to what the job has printed, and the last status.
typed() {
	rm -f end leader.pid
	pty 'expect:^> ' "send:ulimit -c 0; $1\n" 'expect:^ready' "${@:2}" 'expect:> $' 'send:echo "seen status" $?; exit 0\n' \
		-- env --default-signal 'PS1=> ' TERM=dumb bash --norc --noediting -i
	assert_status 0
	seen=$(tr -d '\r' <<<"$output" | grep -oE 'seen (status [0-9]+|[A-Z]+)|Stopped' | paste -sd ,)
}
# same_with_netflock EXPECTED LINE STEP...
same_with_netflock() {
	local prefix
	for prefix in '' "$NETFLOCK $lock "; do
		typed "$prefix$2" "${@:3}"
		assert_equal "$seen" "$1" "$prefix$2"
	done
	assert_free
}
JOB="sh -c 'echo ready; exec sleep 600'"
ALL_KEYS=('send:\x03' 'expect:seen INT' 'send:\x1a' 'expect:Stopped.*\n> ' 'send:fg\n' 'expect:seen CONT' foreground:other 'send:\x1c')
ALL_SEEN='seen INT,Stopped,seen CONT,seen QUIT,seen status 4'

@test "each key and a new window size reach the command's whole group once" {
	same_with_netflock 'seen INT,seen WINCH,seen QUIT,seen status 4' './leader ./counter QUIT' \
		'send:\x03' 'expect:seen INT' size:30x100 'expect:seen WINCH' 'send:\x1c'
}

@test "Ctrl-Z suspends that group, and fg continues it" {
	same_with_netflock 'Stopped,seen CONT,seen status 4' './leader ./counter CONT' \
		'send:\x1a' 'expect:Stopped.*\n> ' 'send:fg\n' 'expect:seen CONT'
}

# The final "exit" keeps each shell from replacing itself.  Ctrl-\ would end dash, so that has a trap.
@test "the keys reach a group once, however it is nested" {
	local line
	echo 'trap : INT QUIT; "$@"; exit' >step
	for line in 'bash step dash step' 'bash -o pipefail -c '\''trap : INT QUIT; "$@" | (trap "" INT QUIT; cat)'\'' -' \
		"$NETFLOCK $lock.inner" "dash step $NETFLOCK $lock.inner dash step"; do
		typed "$NETFLOCK $lock $line ./leader ./counter QUIT" "${ALL_KEYS[@]}"
		assert_equal "$seen" "$ALL_SEEN" "$line"
	done
}

# bats test_tags=long
@test "a daemon gets no key, and a group whose parent passes it on gets it once" {
	local line
	for line in 'setsid' 'nohup ./leader' "$(command -v nohup) timeout 1h"; do
		echo "$line ./counter none alone >daemon & until [ -s daemon ]; do sleep 0.02; done; ./counter INT alone" >job
		rm -f daemon
		typed "$NETFLOCK $lock bash job" 'send:\x1a' 'expect:Stopped.*\n> ' 'send:fg\n' 'expect:seen CONT' foreground:other 'send:\x03'
		wait_until no_keeper
		assert_equal "$(cat daemon)" ready "$line"
	done
	echo '$SIG{INT} = sub { select undef, undef, undef, 0.1; kill INT => -$child }; setpgrp, exec @ARGV unless $child = fork; wait' >parent
	typed "$NETFLOCK $lock perl parent ./counter INT alone" 'send:\x03'
	assert_equal "$seen" 'seen INT,seen status 0'
}

# bats test_tags=long
@test "an interactive shell keeps its own job control" {
	echo './counter none alone & read -r; kill -TSTP $(ps -o ppid= $PPID); ./counter INT alone; wait; exit 3' >job
	typed "$NETFLOCK $lock bash --norc -ic '. ./job'" 'send:\n' 'expect:^ready' 'send:\x03'
	assert_equal "$seen" 'seen INT,seen status 3'
}

# Typed alone, setsid forks, so the keys would miss the job and end only the wait for it.
@test "the keys reach the job of setsid -w" {
	typed "$NETFLOCK $lock setsid -w ./counter INT alone" 'send:\x1a' 'expect:Stopped.*\n> ' 'send:fg\n' 'expect:seen CONT' \
		foreground:other 'send:\x03'
	assert_equal "$seen" 'Stopped,seen CONT,seen INT,seen status 4'
	assert_free
}

@test "Ctrl-Z is ignored where no shell could continue the job" {
	pty 'expect:^ready' 'send:\x1a' 'expect:\^Z' 'send:\x03' 'expect:seen INT' -- env --default-signal "$NETFLOCK" "$lock" ./leader ./counter INT
	assert_status 4
}

# bats test_tags=long
@test "after Ctrl-C, a step's trap finishes before the release" {
	printf '%s\n' 'trap "sleep 0.6; : >finished" EXIT' 'sleep 0.2' "$JOB" >inner # a survey sees the job first
	typed "$NETFLOCK $lock setsid -w perl -e 'exec qw(bash inner) unless fork; wait'" 'send:\x03'
	wait_until no_keeper
	[ -e finished ] || fail "the trap was cut short"
}
