#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# A stop signal reaches a job's traps once, and they run to their end.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2046  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	export lock
	# A second signal ends bash within its trap.
	echo 'trap "sleep 0.6 && : >restarted" EXIT; : >ready; sleep 600; true' >backup
	# It logs signals in the order of delivery.  A handler in %SIG has no mask, so the next signal could be logged first.
	cat >counter <<-'EOF'
		use POSIX;
		(my $all = POSIX::SigSet->new)->fillset;
		my $action = POSIX::SigAction->new(sub { open my $log, ">>", "got"; print $log "$_[0]\n" }, $all);
		sigaction $_, $action for SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1;
		open my $file, ">", "ready";
		select undef, undef, undef, 0.01 until -e "end";
	EOF
}

the_sentries() { pgrep -s "$PID" -r S -x group-signals; }
has_sentries() { [ "$(the_sentries | wc -l)" = "$1" ]; }
start() {
	rm -f ready restarted end
	: >got
	background env --default-signal setsid "$@"
	wait_until test -e ready
	wait_until has_sentries "${SENTRIES-1}"
}
has_got() { [ "$(wc -l <got)" -ge "$1" ]; }

# Stop signals are forwarded in order, so nothing is on its way when a later QUIT has arrived.
flush() {
	local before
	before=$(grep -c QUIT got) || true
	kill -QUIT "$PID"
	wait_until has_flushed "$before"
}
has_flushed() { [ "$(grep -c QUIT got)" -gt "$1" ]; }
assert_got() {
	flush
	: >end
	finish
	assert_status 0
	assert_equal "$(grep -v QUIT got | xargs)" "$*" signals
	assert_equal "$(pgrep -s "$PID")" "" "left in the session"
}
assert_restarted() {
	finish
	wait_until no_keeper
	[ -e restarted ] || fail "$1: the trap was cut short: $(<"$ERR")"
}

@test "a signal to the process group reaches the command once, and the next one to netflock does too" {
	for signal in TERM INT HUP; do
		start "$NETFLOCK" "$lock" perl counter
		kill "-$signal" -- "-$PID"
		wait_until has_got 1
		flush
		kill "-$signal" "$PID"
		assert_got "$signal" "$signal"
	done
}

@test "a signal to all of netflock's own processes is forwarded" {
	start "$NETFLOCK" "$lock" perl counter
	kill -TERM "$PID" $(pgrep -P "$PID")
	assert_got TERM
}

@test "signals are forwarded if the sentry is stopped or killed" {
	for signal in STOP KILL; do
		start "$NETFLOCK" "$lock" perl counter
		kill "-$signal" "$(the_sentries)"
		kill -TERM "$PID"
		assert_got TERM
	done
}

@test "a job without a trap has no sentry" {
	SENTRIES=0 start "$NETFLOCK" "$lock" -c ': >ready; sleep 600; true'
	wait_for_survey
	assert_equal "$(pgrep -P "$PID")" "$(the_keeper)" children
	kill "$PID"
	finish
	assert_status 143
}

@test "the sentry does not keep a file lock when netflock is killed" {
	start "$NETFLOCK" -u "file:$PWD" name perl counter
	kill -KILL "$PID"
	"$NETFLOCK" -u "file:$PWD" -w "$PATIENCE" name true
	wait_until has_sentries 0
}

@test "the command's EXIT trap runs to its end when timeout signals the group" {
	start timeout 600 "$NETFLOCK" "$lock" bash backup
	kill -ALRM "$PID"
	assert_restarted direct
	start timeout 600 sh -c 'sleep 600 & exec "$NETFLOCK" "$lock" bash backup'
	kill -ALRM "$PID"
	assert_restarted 'with a stand-in'
}

@test "the EXIT trap of a nested job runs to its end" {
	for target in - ''; do
		SENTRIES=2 start "$NETFLOCK" "$lock" -c '"$NETFLOCK" "$lock.2" bash backup; true'
		kill -TERM -- "$target$PID"
		assert_restarted "signal to $target$PID"
	done
}

@test "a step's trap runs to its end if it waits for an older child" {
	cat >backup <<-'EOF'
		trap 'wait; : >restarted' EXIT
		perl -e '$SIG{TERM} = sub { sleep 1; exit }; sleep 1; open my $file, ">", "ready"; sleep 600' &
		sleep 600
	EOF
	start "$NETFLOCK" "$lock" -c 'bash backup; true'
	kill -TERM -- "-$PID"
	assert_restarted wait
}

@test "a step's trap that does not end is stopped after --stop-timeout" {
	echo 'trap "sleep 600; true" EXIT; echo $$ >ready; sleep 600; true' >backup
	start "$NETFLOCK" --stop-timeout 1s "$lock" -c 'bash backup; true'
	kill -TERM -- "-$PID"
	finish
	assert_status 143
	grep -q "was interrupted; keeping the lock for .*$(<ready) (bash)" "$ERR"
	grep -q "was interrupted; stopped .*$(<ready) (bash)" "$ERR"
	assert_free
}

@test "a step with a trap that has not got the signal is stopped without that delay" {
	echo 'trap ": >restarted" EXIT; : >ready; while :; do sleep 0.05; done' >backup
	local signal target job
	while read -r signal target job; do
		start "$NETFLOCK" --stop-timeout 1h "$lock" -c "trap exit TERM; $job & wait"
		wait_for_survey
		kill "-$signal" -- "${target/PID/$PID}"
		wait_until no_keeper
		assert_restarted "$signal to $target, $job"
	done <<-'EOF'
		TERM PID bash backup
		INT -PID bash backup
		TERM -PID perl -e 'setpgrp; exec @ARGV' bash backup
	EOF
}
