#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The commands of "Moving to netflock" in docs/recipes.md do what the page says.
# For flock, the old command passes the same test.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load common
load clock
load examples
load recipes

FLOCK='flock -n /run/lock/sync ./sync'

private() { printf '%s\n' "${1//\/run\/lock/$BATS_TEST_TMPDIR}"; }
# excludes FIRST SECOND STATUS: while FIRST runs, SECOND ends with STATUS and does not run the job.
excludes() {
	: >"$NOTES"
	slow sync
	start a "$(private "$1")"
	runs a
	start b "$(private "$2")"
	ends b "$3"
	completes a
	assert_equal "$(grep -cx sync "$NOTES")" 1 runs
}

@test "flock without edits: the crontab locks the path on the server, and the file on this host" {
	local file text
	file=$(realpath "$BATS_TEST_TMPDIR")/sync
	private "$(block flock-paths)" >"$BATS_TEST_TMPDIR/conf"
	text=NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf$'\n'$(private "$(block flock-path)")
	text=${text/.\/sync/$STUBS/sync}
	stub sync "$NETFLOCK status -q $file && ! /usr/bin/flock -n $file true"
	as_cron "$text"
	assert_status 0
	hold "$file"
	as_cron "$text"
	assert_status 1
	assert_silent
	assert_ran sync
	release_holder
}

# in_own_system SCRIPT: with private copies of the directories that the recipe changes, and without our variables.
in_own_system() {
	run --separate-stderr unshare --mount env -u NETFLOCK_URL -u NETFLOCK_CONFIG PATH=/usr/local/bin:/usr/bin:/bin sh -ec '
		mkdir "$0/layers"
		mount -t tmpfs layers "$0/layers"
		for directory in /etc /usr /var; do
			mkdir "$0/layers$directory" "$0/layers$directory.work"
			mount -t overlay -o "lowerdir=$directory,upperdir=$0/layers$directory,workdir=$0/layers$directory.work" own "$directory"
		done
		eval "$1"' "$BATS_TEST_TMPDIR" "$1" 3>&- 4>&-
}

@test "flock without edits: in flock's own place, the link reaches sudo, su - and scripts that set PATH" {
	needs_namespaces
	needs_root
	local file calls
	file=$(realpath "$BATS_TEST_TMPDIR")/sync
	private "$(block flock-paths)" >"$BATS_TEST_TMPDIR/conf"
	calls="for call in 'sudo sh -c' 'su - root -s /bin/sh -c' 'env PATH=/usr/bin:/bin sh -c'; do
		\$call 'flock -n $file true; echo -n \$?; flock -n $file.local true; echo \$?' || :
	done; $(private "$(block flock-doctor)")"
	hold "$file"
	local first=$HOLDER
	hold "$file.local"
	in_own_system "cp '$BATS_TEST_TMPDIR/conf' /etc/netflock.conf
		install -D '$NETFLOCK' /usr/local/bin/netflock
		mkdir -p /usr/local/libexec/netflock
		ln -sf ../../bin/netflock /usr/local/libexec/netflock/flock
		PATH=/usr/local/libexec/netflock:\$PATH
		$calls
		{ $(block flock-divert); } >/dev/null 2>&1
		$calls
		flock $file.local sh -c 'readlink /proc/\$PPID/exe'"
	release_holder
	release_holder "$first"
	assert_status 0
	assert_output "$(printf '%s\n' 00 00 00 \
		"warning  flock: a shell runs '/usr/bin/flock', which locks on this host only; flock-paths has no effect unless netflock's link comes first in PATH" \
		"ok       flock: '$file' is shared across hosts only through the link" 10 10 10 \
		"ok       flock: a shell runs '/usr/bin/flock', which is netflock" "ok       flock: '$file' is shared across hosts" \
		/usr/bin/flock.distrib)"
}

@test "flock: the differences that netflock(1) lists are real" {
	local option
	cd "$STUBS"
	stub shell
	SHELL=$STUBS/shell netflock job -c true
	[ ! -e job ] || fail "netflock created the file"
	SHELL=$STUBS/shell flock job -c true
	assert_ran 'shell -c true'
	run flock ./job flock -n "$PWD/job" true
	assert_status 1
	try ./job "$NETFLOCK" -n "$PWD/job" flock -n job true
	assert_status 0
	assert_said_only relative-name lock=./job
	run flock job ./none
	assert_status 69
	run -127 netflock job ./none
	for option in -F --nonbl; do
		flock "$option" job true
		try "$option" job true
		assert_status 64
	done
}

@test "flock: before and after, a background process keeps the lock, and busy is status 1" {
	local text
	slow work
	stub sync 'echo $$ >pid; ./work &'
	for text in "$FLOCK" "$(block flock-after)" "$(block flock-file)"; do
		start a "$(private "$text")"
		runs a
		wait_until process_gone "$(<"$STUBS/pid")"
		start b "$(private "$text")"
		ends b 1
		assert_equal "$(cat "$OUT" "$ERR")" ""
		completes a
		flock "$BATS_TEST_TMPDIR/sync" true # the background process has ended
	done
	assert_ran sync work sync work sync work
}

@test "flock returns while a daemon lives, and --wait-all does not" {
	slow work
	stub sync 'echo $$ >pid; setsid ./work </dev/null >/dev/null 2>&1 &'
	start a "$(private "$FLOCK")"
	runs a
	ends a 0
	let_go a
	flock "$BATS_TEST_TMPDIR/sync" true
	start b "$(block flock-after)"
	runs b
	wait_until process_gone "$(<"$STUBS/pid")"
	netflock status -q sync
	kill -0 "${HOSTS[b]}"
	completes b
}

@test "flock: it and netflock exclude each other on the same file" {
	excludes "$FLOCK" "$(block flock-file)" 1
	excludes "$(block flock-file)" "$FLOCK" 1
}

@test "flock 9: before and after, only the first step is locked, and the second one always runs" {
	local text before='(flock -n 9 || exit; ./sync) 9>/run/lock/sync; ./mail-report'
	local after=${before/flock/netflock}
	stub mail-report "netflock -n 9 9>$BATS_TEST_TMPDIR/sync || exit 42"
	for text in "$before" "$after"; do
		excludes "$text" "$text" 42
		assert_ran sync mail-report mail-report
	done
	excludes "$after" "$FLOCK" 1
}

@test "run-one: a second run is refused, or it replaces the first" {
	excludes "$(block run-one 1)" "$(block run-one 1)" 1
	start a "$(block run-one 1)"
	runs a
	start b "$(block run-one 2)"
	completes b
	ends a 76
}

@test "solo: a second run is skipped silently, except on another host" {
	excludes "$(block run-one 3)" "$(block run-one 3)" 0
	assert_equal "$(cat "$OUT" "$ERR")" ""
	stub uname 'echo "$HOST"'
	start a "$(block run-one 3)"
	runs a
	start b "$(block run-one 3)"
	completes b
	completes a
}

@test "cronlock: a second run has status 200, also for a while after the first" {
	excludes "$(block cronlock)" "$(block cronlock)" 200
	stub sync
	at 0 10 0
	as_shell "$(block cronlock)"
	assert_status 0
	at 0 10 0
	as_shell "$(block cronlock)"
	assert_status 200
}

@test "consul lock: two run in a shell, the third waits, and input and status are passed on" {
	local host
	slow sync
	stub mail-report 'echo "$NETFLOCK_HELD $(cat)"'
	for host in a b; do
		start "$host" "$(block consul)"
		runs "$host"
	done
	start c "echo input | $(block consul)"
	wait_for_waiters 1 service/sync
	completes a 3
	completes c
	completes b 4
	assert_equal "$(<"$OUT")" '1 input'
}
