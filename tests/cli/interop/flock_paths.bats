#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=backends
# The setting flock-paths: which paths the link shares, and what it does with the others.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154  # words for inner shells; what bats and common.bash set
load ../../lib/bats/common
load flock

setup() {
	common_setup
	cd -P "$BATS_TEST_TMPDIR" || return
	export NETFLOCK_CONFIG=$PWD/conf
	share /nowhere
}

share() { echo "flock-paths = $*" >"$NETFLOCK_CONFIG"; }
try_flock() { run --separate-stderr "$OURS/flock" "$@" 3>&- 4>&-; }
# assert_lock shared|local PATH: in both forms, and according to doctor before the file exists.
assert_lock() {
	local kind='"$NETFLOCK" status -q "$(realpath "$0")" && echo shared || echo local'
	assert_matches "$(netflock doctor "./$2")" "flock: '$(realpath "$2")' is $1" "doctor"
	try_flock "$2" sh -c "$kind" "$2"
	assert_equal "$output" "$1" "$2 with a command"
	assert_equal "$(PATH=$OURS:$PATH sh -c "exec 9<\"\$0\"; flock 9; $kind; flock -u 9" "$2")" "$1" "$2 as a descriptor"
}

@test "only the paths that match are locked on the server" {
	mkdir -p a/deep b 'c d' e
	share "$PWD/a/*.lock, $PWD/b/  $PWD/c\\ d/f:$PWD/[xy]  # a comment"
	local path
	for path in a/1.lock a/deep/1.lock b/f 'c d/f' x; do assert_lock shared "$path"; done
	for path in a/1.locked b e/1.lock b/../z 'c d/g'; do assert_lock local "$path"; done
}

@test "all spellings of a file get one answer, also through a link in the pattern" {
	mkdir -p releases/{1,2} other
	ln -s releases/1 current
	ln -s ../releases/1/new.lock other/in
	ln -s ../../other/pid releases/1/pid
	share "$PWD/current/*.lock $PWD/current/pid"
	assert_lock shared current/a.lock
	assert_lock shared releases/1/b.lock
	assert_lock shared other/in
	assert_lock shared other/pid
	assert_lock local releases/2/a.lock
}

@test "a comma or a colon also separates before a star" {
	share "$PWD/x,*.pid:*.lock $PWD/a\\:*"
	local path
	for path in x 1.pid 1.lock a:1; do assert_lock shared "$path"; done
	assert_lock local y
}

@test "a wildcard also stands for symbolic links, to files and to directories" {
	mkdir -p app shop/{1,2} data
	ln -s ../data/linked app/a.lock
	ln -s 1 shop/current
	share "$PWD/app/*.lock $PWD/s*/current/*.lock"
	assert_lock shared app/a.lock
	assert_lock shared data/linked
	assert_lock shared shop/current/new.lock
	assert_lock local data/other
	assert_lock local shop/2/new.lock
}

@test "without /proc, -u releases the local lock" {
	needs_namespaces
	run --separate-stderr unshare --mount sh -c 'exec 9>f; /usr/bin/flock 9; mount -t tmpfs none /proc
		ASAN_OPTIONS=detect_leaks=0 "$0" -u 9 && /usr/bin/flock -n f echo free' "$OURS/flock" 3>&- 4>&-
	assert_output free
}

@test "-u releases a lock whose path is no longer shared" {
	share "$PWD/f"
	run "$OURS/flock" f sh -c 'echo "flock-paths = /nowhere" >conf; "$0" -u 3; "$NETFLOCK" -n "$PWD/f" /usr/bin/flock -n f echo free' \
		"$OURS/flock" 3>&- 4>&-
	assert_output free
}

@test "a local path needs no server, no valid URL and no background process" {
	local NETFLOCK_URL=http://wrong
	try_flock f sh -c 'readlink /proc/$PPID/exe; cat /proc/$PPID/task/*/children | wc -w'
	assert_output "$(realpath "$THEIRS/flock")"$'\n'1
	assert_stderr ''
	compare <<-'EOF'
		exec 9>f; flock 9
		state locked
		try -u 9
		state unlocked
		: | try 0
		env | sort >before; flock f env | sort | diff before - | grep -v ' _=' | grep '^[<>]' || :
		---
		locked: exclusive
		-u 9: 0
		unlocked: free
		0: 0
	EOF
}

@test "the other flock gets the whole command line, with the options for byte ranges" {
	mkdir other
	printf '%s\n' '#!/bin/sh' 'printf "[%s]" "$@"; exit 7' >other/flock
	chmod +x other/flock
	PATH=$OURS:$PWD/other:$PATH try_flock --fcntl --start 5 --length=2 -w1 f -c 'a  b'
	assert_status 7
	assert_output '[--fcntl][--start][5][--length=2][-w1][f][-c][a  b]'
	PATH=$PWD/other:$PATH try_flock --fcntl -u 9 9>g
	assert_output '[--fcntl][-u][9]'
	[ ! -e f ]
}

@test "the link never runs itself: not through another link, a copy or a wrapper" {
	mkdir link copy wrapper
	ln -s "$NETFLOCK" link/flock
	cp "$NETFLOCK" copy/flock
	printf '%s\n' '#!/bin/sh' 'echo wrapper; exec "${0%/*}/../copy/flock" "$@"' >wrapper/flock
	chmod +x wrapper/flock
	run env PATH="$PWD/link:$PWD/copy::$PWD/wrapper" /usr/bin/timeout "$PATIENCE" flock f /bin/sh -c '/bin/readlink /proc/$PPID/exe'
	assert_output "wrapper"$'\n'"$(realpath "$THEIRS/flock")"
}

# other_flock FILE SCRIPT
other_flock() {
	printf '%s\n' '#!/bin/sh' "$2" >"$1"
	chmod +x "$1"
}

@test "the other flock is the first in PATH that is not netflock's, also under the name that dpkg-divert gives it" {
	mkdir empty wrapper a b
	install /dev/null empty/flock
	other_flock wrapper/flock 'echo "$NETFLOCK_URL"'
	other_flock a/flock.distrib 'echo "a, diverted"'
	other_flock b/flock 'echo "b $NETFLOCK_WRAPPED $FIRST $LAST"; [ -e /proc/$$/fd/0 ] || echo closed'
	other_flock b/flock.distrib 'echo "b, diverted"'
	assert_equal "$(env PATH="$PWD/empty:$PWD/wrapper:$PWD/a:$PWD/b" "$OURS/flock" f true)" 'a, diverted'
	assert_equal "$(env -i FIRST=1 PATH="$PWD/b" NETFLOCK_CONFIG=conf NETFLOCK_URL="$NETFLOCK_URL" LAST=2 "$OURS/flock" f true <&-)" \
		$'b 1 1 2\nclosed'
	assert_equal "$(env -u PATH "$OURS/flock" f /bin/sh -c '/bin/readlink /proc/$PPID/exe')" "$(realpath "$THEIRS/flock")"
	looping_script "$PWD/a/flock"
	run --separate-stderr env PATH="$PWD/a" "$OURS/flock" g /bin/echo ran
	assert_equal "$status $output" "69 "
	BEGINS='flock: ' assert_said_only flock-no-exec command="$PWD/a/flock" why~'.*ymbolic link.*'
	[ ! -e g ]
}

@test "the link answers --help and --version itself, and fails if it cannot print them" {
	local line
	try_flock --version
	assert_equal "$status $output" "0 flock from $(netflock --version)"
	try_flock --help
	assert_status 0
	assert_stderr ''
	for line in 'Usage: flock .* FILE.DIRECTORY COMMAND' "   or: flock .* -c 'SHELL COMMAND'" '   or: flock .*\.\.\. FD' \
		'   or: flock .* --fd FD COMMAND' 'Lock a file on this host' 'Redis or Valkey server' 'Paths outside flock-paths' \
		'  -s, --shared ' '  -x, -e, --exclusive .*\(the default\)' '  -u, --unlock ' '  -n, --nb, --nonblock ' \
		'  -w, --wait, --timeout SECS ' '  -E, --conflict-exit-code N .*\(default: 1\)' '  -o, --close ' '  -F, --no-fork ' \
		'  -c, --command STRING ' '      --verbose ' '  -h, --help ' '  -V, --version ' \
		'The server is the first of: .NETFLOCK_URL, url in netflock.conf\.'; do
		assert_output_line "$line.*"
	done
	run sh -c '"$0" --help >/dev/full' "$OURS/flock"
	assert_status "$(netflock --help 2>/dev/null >/dev/full; echo $?)"
	[ "$status" != 0 ]
}

@test "without another flock, the link locks a local path itself" {
	needs_namespaces
	cp "$(realpath "$THEIRS/flock")" real
	run --separate-stderr unshare --mount env NETFLOCK_URL=http://wrong PATH=/usr/bin:/bin sh -c '
		mount --bind "$NETFLOCK" /usr/bin/flock
		flock f ./real -n f true; echo "command: $?"
		flock -s f ./real -ns f true; echo "shared: $?"
		flock f sh -c "exit 7"; echo "status: $?"
		exec 9>f; flock 9; ./real -n f true; echo "descriptor: $?"
		flock -n -E 3 f true; echo "-n: $?"
		flock -w 0.01 f true; echo "-w: $?"
		flock -u 9; ./real -n f true; echo "unlocked: $?"
		flock missing/f true; echo "no file: $?"
		flock --fcntl f true; echo "--fcntl: $?"' 3>&- 4>&-
	assert_equal "$(xargs <<<"$output")" "command: 1 shared: 0 status: 7 descriptor: 1 -n: 3 -w: 1 unlocked: 0 no file: 66 --fcntl: 64"
	assert_stderr_lines 2
	BEGINS='flock: ' assert_said flock-no-open file=missing/f 'why=No such file or directory'
	BEGINS='flock: ' assert_said flock-needs-other option=--fcntl
}

@test "a pattern that can match no absolute path is an error of the file, and the setting is no option" {
	local list
	# shellcheck disable=SC2088  # the tilde is not to be expanded
	for list in 'run/lock/*' '~/lock' '/my files/*' '/a, b' ','; do
		share "$list"
		try_flock f echo ran
		assert_status 78
		assert_stderr_matches "^flock: $NETFLOCK_CONFIG:1: flock-paths: invalid list of patterns .*begin each with / or \*"
		assert_stderr_lines 1
	done
	[ ! -e f ]
	NETFLOCK_CONFIG=/dev/null try --flock-paths '*' "$lock" true
	assert_status 64
}

@test "doctor says which flock a shell runs, also without a server" {
	local NETFLOCK_URL=unix://$PWD/nobody
	PATH=$OURS:$PATH try doctor --connect-timeout 1ms /f
	assert_output_line "ok       flock: a shell runs '$OURS/flock', which is netflock"
	assert_output_line "ok       flock: '/f' is local: it does not match flock-paths"
	PATH=$THEIRS:$PATH try doctor --connect-timeout 1ms name
	assert_matches "${lines[-1]}" "^warning  flock: a shell runs '$THEIRS/flock', which locks on this host only; flock-paths has no effect"
	try doctor --show-config
	assert_output_matches "flock-paths +/nowhere +$NETFLOCK_CONFIG:1"
}
