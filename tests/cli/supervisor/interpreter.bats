# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor sanitized early
# shellcheck shell=bash disable=SC2154,SC2016,SC2030,SC2031
# A command with an unusable interpreter must not acquire its lock, because other hosts would skip the job meanwhile.

load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
}

script() { # FILE TEXT
	printf '%b' "$2" >"$1"
	chmod +x "$1"
}

assert_refused() { # STATUS MESSAGE [WORD=VALUE]...
	try --schedule @yearly "$lock" ./job
	assert_status "$1"
	assert_said_only "${@:2}" command=./job
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0
	assert_equal "$(netflock status --all --json "$lock" | jq -c '.[0] | [.status, .last_due]')" "[$1,null]"
}

@test "a script without its interpreter, or a program without its loader, is refused before anything is locked or claimed" {
	local missing='why=No such file or directory'
	script job '#!/no/such\n'
	assert_refused 127 no-interpreter interpreter=/no/such "$missing"
	script job '#!/usr/bin/env no-such\n'
	assert_refused 127 no-interpreter interpreter=no-such "$missing"
	script job '#!/bin/sh\r\n'
	assert_refused 127 crlf-script "$missing"
	touch plain
	script job '#!./plain\n'
	assert_refused 126 no-interpreter 'why=Permission denied'
	LC_ALL=C sed 's|/ld-|/no-|' /bin/true >job
	assert_refused 127 no-interpreter "$missing"
	PATH=$PWD:$PATH try --url "unix://$PWD/no-server" "$lock" job
	assert_status 127
}

@test "every first line that exec or the shell accepts still runs" {
	ln -s /bin/sh relative
	script wrapper '#!/bin/sh\nexec sh "$@"\n'
	for line in '#!/bin/sh' '#! \t/bin/sh\t-e ' '#!/usr/bin/env sh' '#!/usr/bin/env  sh \t' \
		'#!/usr/bin/env -S A=b sh -e' '#!/usr/bin/env -S PATH=. relative' '#!/usr/bin/env -S -u A "sh"' '#!relative' '#!./wrapper' '#!' '#! ' ' #!/no/such' \
		"#!$(printf '/no%.0s' {1..100})"; do
		script job "$line\nexit 42\n"
		try "$lock" ./job
		assert_equal "$status" 42 "$line"
	done
}

@test "as with execvp, the search of PATH passes over a script without its interpreter, but not over an env line" {
	mkdir first second
	script second/job '#!/bin/sh\nexit 42\n'
	for line in '#!/no/such' '#!/' '#!/usr/bin/env no-such'; do
		script first/job "$line"
		expected=0
		PATH=first:second:$PATH env job || expected=$?
		PATH=first:second:$PATH try "$lock" job
		assert_status $expected
	done
}

@test "a waiter whose interpreter is missing at its turn leaves the due time to the next one" {
	script job '#!/usr/bin/env ./shell\n'
	ln -s /bin/sh shell
	hold "$lock"
	background "$NETFLOCK" --schedule @yearly -w 1m "$lock" ./job
	broken=$PID said=$ERR
	wait_for_waiters 1
	background "$NETFLOCK" --schedule @yearly -w 1m "$lock" -c 'exit 42'
	wait_for_waiters 2
	rm shell
	release_holder
	finish "$PID"
	assert_status 42
	finish "$broken"
	assert_status 127
	assert_said_in "$said" no-interpreter interpreter=./shell
}

@test "a call without its interpreter does not replace the holder" {
	script job '#!/no/such\n'
	hold "$lock"
	try --replace "$lock" ./job
	assert_status 127
	release_holder
	assert_status 0
}

# traced OPTION...: run ./job, and record each time that netflock opens it.  Connecting takes 5 ms, as over a network.
traced() {
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 strace -o trace -e 'trace=/^open,connect' -e inject=connect:delay_exit=5000 \
		"$NETFLOCK" "$@" "$lock" ./job
}
assert_opened() { assert_equal "$(grep -cF '"./job"' trace)" "$1" "${2:-opens}"; }

@test "the command is read once for a free lock, and its loader is not read" {
	needs_ptrace
	cp /bin/true job
	for option in --wait=1m --nonblock --with=other --protocol={redis-py,portalocker} "--url=file:$PWD"; do
		traced "$option"
		assert_opened 1 "$option"
	done
	run -1 grep -E '/ld-(linux|musl)' trace
}

@test "the command is read again after a wait for a holder or a server, and after --jitter" {
	needs_ptrace
	cp /bin/true job
	hold "$lock"
	background traced
	wait_for_waiters 1
	release_holder
	finish "$PID"
	assert_opened 2
	traced --url "unix://$PWD/no-server" --connect-timeout "$(lasting 200)ms" --fallback "file:$PWD"
	assert_opened 2
	traced --jitter 1ms
	assert_opened 2
}
