#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# The terminal's modes after a job.  The shell is dash, which never restores them itself.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/process

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	echo 'stty -icanon -echo -isig -onlcr </dev/tty; : >raw; eval "$1"; exec sleep 600' >editor
	RUN="$NETFLOCK --kill-after 200ms $lock" RESET="$NETFLOCK reset $lock >/dev/null 2>&1"
}

# leaves restored|changed LINE
leaves() {
	local modes=changed
	rm -f raw
	pty 'expect:^> ' "send:stty -g >before; $2; stty -g >after; exit 0\n" -- env --default-signal 'PS1=> ' ENV= dash -i
	assert_status 0
	! cmp -s before after || modes=restored
	assert_equal "$modes" "$1" "$2"
}

@test "a reset restores the terminal, and the reason comes after the job's last output" {
	leaves restored "$RUN sh editor 'trap \"\" TERM; $RESET; sleep 0.05; printf %s\\\\\\\\n erased'"
	[[ ${lines[-1]} = *'lock lost'* ]] || fail "$output"
}

# bats test_tags=long
@test "so does every other stop, and a fatal signal" {
	leaves restored "$NETFLOCK --max-runtime 1 $lock sh editor"
	leaves restored "$RUN sh editor 'kill \$(ps -o ppid= \$PPID)'"
	leaves restored "$RUN sh editor 'kill -KILL \$PPID'"
	leaves restored "echo | $RUN sh editor '$RESET'"
	leaves restored "$RUN bash --norc -ic 'sh editor \"$RESET\"; :'"
	leaves restored "$RUN sh editor '$RESET' & fg"
	ln -s "$NETFLOCK" flock
	lock=$PWD/file
	leaves restored "./flock $lock sh editor '$NETFLOCK reset $lock'"
}

# bats test_tags=long
@test "the modes of a command that ends by itself, of a pager and of the foreground job stay" {
	local await='until [ -e raw ]; do sleep 0.02; done'
	echo ": >started; $await; $RESET; exec sleep 600" >job
	echo 'until rm started 2>/dev/null; do sleep 0.02; done; stty -icanon </dev/tty; : >raw' >other
	leaves changed "$RUN stty -echo"
	leaves changed "$RUN sh job | sh other"
	leaves changed "$RUN sh job & sh other; wait"
	leaves changed "sh -c '$RUN sh job & sh other; wait'"
	leaves changed "$RUN sh -c 'kill -STOP \$\$; . ./job'; bg; sh other; wait"
}
