#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor
# "netflock FD": the name of the lock, what is refused, and how calls on one file affect each other.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $TERMS is a list of words
load ../../lib/bats/common
load ../../lib/bats/process
load ../../lib/bats/descriptor

setup() {
	common_setup
	use_file
	cd "${FILE%/*}" || return
}

assert_held() { lock_is_held "$@" || fail "'${1:-$lock}' is not held"; }
# Neither a flock(2) nor a marker.
file_is_unlocked() {
	python3 -c 'import fcntl, sys
f = open(sys.argv[1], "a")
fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
fcntl.lockf(f, fcntl.LOCK_EX | fcntl.LOCK_NB)' "$FILE"
}
# assert_refused MESSAGE: a usage error, and the server has no key.
assert_refused() {
	assert_status 64
	assert_stderr "netflock: $1"
	assert_equal "$($R DBSIZE)" 0 "keys on the server"
}
# assert_name NAME COMMAND: after COMMAND has opened descriptor 9, "netflock 9" locks NAME.
assert_name() {
	in_shell "$2; netflock -n 9"
	assert_status 0
	assert_held "$1"
}

# ----------------------------------------------------------------------------------------------------------- the name

@test "the name is the canonical path, however the file or directory was opened" {
	mkdir directory
	ln -s ../file directory/link
	open_shell
	assert_name "$FILE" 'exec 9>directory/link'
	assert_name "$FILE" 'exec 9<./directory/..//file'
	assert_name "$PWD/directory" 'exec 9<directory/'
	close_shell
}

@test "an unlinked file keeps its name, and so does a file whose name ends in (deleted)" {
	open_shell
	assert_name "$PWD/a (deleted)" 'exec 9>"a (deleted)"'
	assert_name "$PWD/b (deleted)" 'exec 9>"b (deleted)"; rm "b (deleted)"'
	assert_name "$FILE" 'exec 9>file; rm file; : >"file (deleted)"'
	script_of 'netflock -n 9 9>file'
	assert_status 75
	close_shell
}

@test "paths that are too long for a name are different locks, even if only their ends differ" {
	local long
	printf -v long '%0200d/%0200d/%0200d' 1 2 3
	mkdir -p "$long"
	open_shell
	in_shell "exec 9>$long/a; netflock 9"
	assert_status 0
	script_of 'netflock -n 9 9>"$1/b"' "$long"
	assert_status 0
	script_of 'rm "$1/a"; netflock -n 9 9>"$1/a"' "$long"
	assert_status 75
	close_shell
}

@test "--name replaces the path, so different files exclude each other" {
	export lock
	lock_shell --name "$lock.named"
	assert_held "$lock.named"
	assert_free
	script_of 'netflock -n --name "$lock.named" 9 9>other'
	assert_status 75
	close_shell
}

@test "a repeated call changes nothing, and a call with another name is refused" {
	local fence
	lock_shell
	fence=$(lock_fence)
	in_shell 'netflock -n 9'
	assert_status 0
	in_shell 'netflock --name other 9'
	assert_status 64
	assert_stderr "netflock: other: descriptor 9 holds a lock of another name: unlock it first"
	assert_free other
	assert_held
	assert_equal "$(lock_fence)" "$fence" fence
	close_shell
}

@test "another mode converts the lock, but other further names are refused" {
	local mode fence
	lock_shell --with "$lock.a" -s
	for mode in '' '--slots 2' -s; do
		fence=$(lock_fence)
		in_shell "netflock -n --with $lock.a $mode 9"
		assert_status 0
		[ "$(lock_fence)" -gt "$fence" ] || fail "'$mode' did not acquire the lock anew"
	done
	for mode in '' "--with $lock.b"; do
		in_shell "netflock -n -s $mode 9"
		assert_status 64
	done
	netflock status -q "$lock.a"
	close_shell
}

@test "a repeated call succeeds after a rename, and restores a local lock that flock(1) has removed" {
	lock_shell
	in_shell 'mv "$FILE" "$FILE.1" && netflock -n 9'
	assert_status 0
	assert_held
	in_shell 'flock -u 9 && netflock -n 9'
	assert_status 0
	run flock -n "$FILE.1" true
	assert_status 1
	close_shell
}

@test "-n waits for a slow keeper that has outlasted many other shared holders" {
	local shells=() pids pid
	for _ in {0..11}; do
		lock_shell -s -t 10m
		shells+=("$SH")
	done
	for pid in "${shells[@]::11}"; do SH=$pid close_shell; done
	wait_until two_of_ours
	# The front first, since it would continue the keeper.
	pids="$(the_front) $(the_keeper)"
	for pid in $pids; do
		kill -STOP "$pid"
		wait_until is_stopped "$pid"
	done
	SH=${shells[11]} close_shell
	background sh -c '"$NETFLOCK" -t 10m --io-timeout 1m -n 9 9>"$FILE"'
	wait_until pinged_or_gone "$PID"
	kill -CONT "${pids#* }" "${pids% *}"
	finish
	assert_status 0
}
two_of_ours() { [ "$(ours | wc -l)" = 2 ]; }

# The last release pings this address, which has the FNV-1a hash of the name.
@test "the address of a keeper's ping socket is the released one" {
	exec 9>"$FILE"
	"$NETFLOCK" --name ping-address 9 3>&- 4>&-
	grep -q ' @netflock/ca6fe7577547821c/0$' /proc/net/unix
	"$NETFLOCK" --unlock 9
	exec 9>&-
}

# A pending connection has the address of the listener.
pinged_or_gone() { [ "$(grep -c '@netflock/.*/11$' /proc/net/unix)" -ge 2 ] || process_gone "$1"; }

# ----------------------------------------------------------------------------------------------------------- refusals

@test "a pipe, a FIFO, a socket and a closed descriptor are refused" {
	local closed="is not open: redirect it to the lock file, or give a COMMAND"
	$R FLUSHALL
	mkfifo fifo
	script_of ': | netflock 0'
	assert_refused "cannot lock descriptor 0: it is a pipe, not a file or a directory"
	script_of 'netflock 9 9<>fifo'
	assert_refused "cannot lock descriptor 9: it is a pipe, not a file or a directory"
	script_of 'python3 -c "import os, socket, sys
s = socket.socket(socket.AF_UNIX)
os.dup2(s.fileno(), 9)
os.execv(sys.argv[1], sys.argv[1:])" "$NETFLOCK" 9'
	assert_refused "cannot lock descriptor 9: it is a socket, not a file or a directory"
	script_of 'netflock 9 9>&-'
	assert_refused "descriptor 9 $closed"
	script_of 'netflock 0 <&-'
	assert_refused "descriptor 0 $closed"
}

@test "conflict-exit-code = 0 in a configuration file does not report a busy lock as acquired" {
	echo 'conflict-exit-code = 0' >conf
	hold "$lock"
	NETFLOCK_CONFIG=$PWD/conf script_of 'netflock -n 9 9>file'
	assert_status 75
	script_of 'netflock -n -E 0 9 9>file'
	assert_status 0
	release_holder
}

@test "a failure never has the status of -E, and leaves the file unlocked" {
	open_shell
	in_shell 'REDISCLI_AUTH=wrong netflock --user nobody -n 9'
	assert_status 77
	in_shell 'REDISCLI_AUTH=wrong netflock --user nobody -n -E 77 9'
	assert_status 70
	assert_stderr_lines 1
	file_is_unlocked
	close_shell
}

@test "without a server the call fails, but only after it has locked the file on this host" {
	local first call="netflock --url $PWD/nobody --connect-timeout 50ms"
	open_shell
	first=$SH
	in_shell "$call 9"
	assert_status 69
	open_shell
	in_shell "$call -n 9"
	assert_status 69
	send "$call 9"
	wait_until waits_for_file
	SH=$first close_shell
	receive
	assert_status 69
	assert_stderr_lines 1
	run -1 flock -n file true
	close_shell
}

@test "a daemon keeps the lock of a deleted file only if the lock has a name of its own" {
	script_of 'exec 9>file; netflock 9; sleep 1000 >/dev/null 2>&1 & echo $!; rm file'
	local daemon=$output
	wait_until lock_is_free
	kill "$daemon"
	export lock
	script_of 'exec 9>file; netflock --name "$lock.named" 9; sleep 1000 >/dev/null 2>&1 & echo $!; rm file'
	daemon=$output
	try -n "$lock.named" true
	assert_status 75
	kill "$daemon"
}

# --------------------------------------------------------------------------------------------- the caller's descriptors

@test "descriptor 0, 1 or 2 can be the lock" {
	local fd
	for fd in 0 1 2; do
		background bash -c "exec $fd<>file; \"\$NETFLOCK\" -n $fd && exec sleep 1000"
		wait_until runs_sleep "$PID"
		try -n "$lock" true
		assert_status 75
		kill "$PID"
		finish
		try -n "$lock" true
		assert_status 0
	done
	assert_equal "$(<file)" "" "content of the file"
}

@test "the keeper has none of the caller's pipes, so a command substitution ends" {
	open_shell
	in_shell 'echo "$(netflock 9 2>&1 5>&1 20>&1; echo $?)"'
	assert_output 0
	assert_held
	close_shell
}

@test "a relative --password-file works after the keeper has left the directory" {
	terms 1500
	$R ACL SETUSER guest reset on '>secret' '~*' '&*' +@all
	(umask 077 && echo secret >password)
	lock_shell $TERMS --user guest --password-file password
	wait_for_renewal
	$R CLIENT KILL USER guest
	wait_for_renewal
	wait_for_renewal
	close_shell
}

@test "the last close releases the lock at once, with or without inotify" {
	local prefix began
	for prefix in "" "$TOOLS/refuse EPERM inotify_init1 --"; do
		open_shell $prefix
		in_shell 'netflock -t 1h 9'
		assert_status 0
		sleep "$(lasting 200)e-3" # a new keeper polls for 100 ms before it turns to inotify
		assert_held
		began=$(now)
		in_shell 'exec 9>&-'
		wait_until lock_is_free
		assert_took $(($(now) - began)) 0 "$(stretch 500)" "ms until the release"
		close_shell
	done
}

# ------------------------------------------------------------------------------------------------ others on this host

@test "flock(1) finds the file locked, in the mode of the lock, until --unlock" {
	lock_shell
	run -1 flock -n -s file true
	in_shell 'netflock -s 9'
	assert_status 0
	flock -n -s file true
	run -1 flock -n file true
	in_shell 'netflock --unlock 9'
	assert_status 0
	file_is_unlocked
	assert_free
	close_shell
}

waits_for_file() { grep -q -- "-> FLOCK .*:$(stat -c %i "$FILE") " /proc/locks; }

@test "while flock(1) has the file, the call waits without the lock on the server" {
	local other
	open_shell
	other=$SH
	in_shell 'flock 9'
	open_shell
	in_shell 'netflock -n 9'
	assert_status 75
	assert_stderr_matches "its file is locked by another process on this host"
	send 'netflock 9'
	wait_until waits_for_file
	assert_free
	SH=$other close_shell
	receive
	assert_status 0
	assert_held
	close_shell
}

@test "a signal while waiting for the server or for the file leaves nothing locked" {
	local other
	hold "$lock"
	open_shell
	spawn '"$NETFLOCK" 9'
	wait_for_waiters 1
	in_shell 'kill $!; wait $!'
	assert_status 143
	release_holder
	file_is_unlocked
	assert_free

	other=$SH
	open_shell
	in_shell 'flock 9'
	SH=$other spawn '"$NETFLOCK" 9'
	wait_until waits_for_file
	SH=$other in_shell 'kill $!; wait $!'
	assert_status 143
	close_shell
	file_is_unlocked
	assert_free
	SH=$other close_shell
}

@test "concurrent calls on one description all succeed, and acquire the lock once" {
	open_shell
	in_shell 'for i in {1..8}; do { netflock 9; echo -n $?; } & done; wait'
	assert_output 00000000
	assert_held
	assert_equal "$(the_keeper | wc -l)" 1 keepers
	in_shell 'netflock --unlock 9'
	assert_free
	close_shell
}
