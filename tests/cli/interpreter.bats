# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016
# A command with an unusable interpreter must not acquire its lock, because other hosts would skip the job meanwhile.

load common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
}

script() { # FILE TEXT
	printf '%b' "$2" >"$1"
	chmod +x "$1"
}

assert_refused() { # STATUS WHY
	try --schedule @yearly "$lock" ./job
	assert_status "$1"
	assert_said_only cannot-run command=./job why="$2"
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0
	assert_equal "$(netflock status --all --json "$lock" | jq -c '.[0] | [.status, .last_due]')" "[$1,null]"
	try --url "unix://$PWD/no-server" "$lock" ./job
	assert_status "$1"
}

@test "a script without its interpreter gives 127 before anything is locked or claimed" {
	script wrapper '#!/no/such\n'
	for line in '#!/no/such\n' '#!/no/such' '#! \t/no/such -e\n' '#!/bin/sh\r\n' '#!sh\n' '#!./wrapper\n'; do
		script job "$line"
		assert_refused 127 'No such file or directory'
	done
	PATH=$PWD:$PATH try --url "unix://$PWD/no-server" "$lock" job
	assert_status 127
}

@test "an interpreter that is not executable gives 126 before anything is locked or claimed" {
	touch plain
	for line in '#!./plain\n' '#!/\n'; do
		script job "$line"
		assert_refused 126 'Permission denied'
	done
}

@test "a program for another libc gives 127 before anything is locked or claimed" {
	LC_ALL=C sed 's|/ld-|/no-|' /bin/true >job
	chmod +x job
	assert_refused 127 'No such file or directory'
	mv job program
	script job '#!./program\n'
	assert_refused 127 'No such file or directory'
}

@test "a program for another processor is left to exec, which may have an emulator" {
	LC_ALL=C sed 's|/ld-|/no-|' /bin/true >job
	printf '\377\177' | dd of=job bs=1 seek=18 conv=notrunc status=none
	chmod +x job
	hold "$lock"
	try -n "$lock" ./job
	assert_status 75
	release_holder
}

@test "every first line that exec or the shell accepts still runs" {
	ln -s /bin/sh relative
	script wrapper '#!/bin/sh\nexec sh "$@"\n'
	for line in '#!/bin/sh' '#! \t/bin/sh\t-e ' '#!/usr/bin/env sh' '#!relative' '#!./wrapper' '#!' '#! ' ' #!/no/such' \
		"#!$(printf '/no%.0s' {1..100})"; do
		script job "$line\nexit 42\n"
		try "$lock" ./job
		assert_equal "$status" 42 "$line"
	done
}
