#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The commands of "Moving to netflock" in docs/recipes.md do what the page says.
# For flock, the old command passes the same test. Debian lacks the other tools; see docs/internals/testing.md.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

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
	done; $(private "$(block flock-doctor)") | grep flock:"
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
	try ./job "$NETFLOCK" -n job flock -n job true
	assert_status 0
	assert_silent
	run flock job ./none
	assert_status 69
	run -127 netflock job ./none
	for option in -F --nonbl; do
		flock "$option" job true
		try "$option" job true
		assert_status 64
	done
}

# Each row has the status of a skip, and a line that acts as flock. run-one calls flock, and solo passes on a socket.
like_flock() {
	mapfile -t ROWS < <(private "$(printf '%s\n' "1 $FLOCK" "1 $(block flock-after)" "1 $(block run-one 1)" "0 $(block run-one 3)")")
}
# A step of a stub that starts ./work as gpg starts its agent: in a new session, and without inherited descriptors.
START_DAEMON='python3 -c "import subprocess; subprocess.Popen([\"./work\"], start_new_session=True)"'

@test "flock, run-one, solo: a skip is silent and has the old status, and a run has the command's" {
	local row
	like_flock
	for row in "${ROWS[@]}"; do
		excludes "${row#* }" "${row#* }" "${row%% *}"
		assert_equal "$(cat "$OUT" "$ERR")" "" "$row: output"
		start a "${row#* }"
		completes a 3
	done
}

@test "flock, run-one, solo: the call returns, and a background process keeps the lock until it ends" {
	local row
	like_flock
	slow work
	stub sync '[ "$HOST" != a ] || ./work &'
	for row in "${ROWS[@]}"; do
		: >"$NOTES"
		start a "${row#* }"
		runs a
		ends a 0
		start b "${row#* }"
		ends b "${row%% *}"
		assert_ran sync work
		let_go a
		wait_until no_process_left
		start b "${row#* }"
		ends b 0
		assert_ran sync work sync
		wait_until no_process_left
	done
}

@test "no line waits for a daemon that closes its descriptors, or lets it keep the lock" {
	local row
	like_flock
	slow work
	stub sync '[ "$HOST" != a ] || '"$START_DAEMON"
	stub mail-report
	for row in "${ROWS[@]#* }" "$(private "$(block run-one 2)")" "$(block cronlock | sed s/40s/1ms/)" "$(block consul | sed 's/slots 2/slots 1/')"; do
		: >"$NOTES"
		start a "$row"
		runs a
		ends a 0
		start b "$row"
		ends b 0
		assert_equal "$(grep -cx sync "$NOTES")" 2 "$row: runs"
		let_go a
		wait_until no_process_left
	done
}

@test "only the line for cronlock hides an error of the server" {
	local row
	echo 'connect-timeout = 100ms' >"$STUBS/conf"
	stub sync
	while read -r row; do
		NETFLOCK_CONFIG=$STUBS/conf NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/none as_shell "$(private "$row")"
		assert_status 69
		assert_stderr_matches 'cannot connect'
	done < <(block flock-after && block run-one && block consul | sed s/10m/200ms/)
	NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/none as_shell "$(block cronlock | sed s/50s/100ms/)"
	assert_equal "$status:$stderr" 69:
	assert_notes ''
}

@test "flock: with connect-timeout in netflock.conf, the line waits for the server" {
	echo 'connect-timeout = 1m' >"$STUBS/conf"
	stub sync
	server_kill
	NETFLOCK_CONFIG=$STUBS/conf start a "$(private "$(block flock-after)")"
	try "$lock" true # takes the default timeout
	server_restart
	assert_status 69
	ends a 0
	assert_ran sync
}

@test "flock: the line is kept out by another host, and by flock on this one" {
	hold "$(realpath "$BATS_TEST_TMPDIR")/sync"
	as_shell "$(private "$(block flock-after)")"
	assert_status 1
	assert_silent
	release_holder
	excludes "$FLOCK" "$(block flock-after)" 1
	excludes "$(block flock-after)" "$FLOCK" 1
}

@test "flock: with only the word replaced, a skip has a message and status 75, and a background process has no lock" {
	local text=${FLOCK/flock/netflock}
	excludes "$text" "$text" 75
	grep -q busy "$ERR"
	slow work
	stub sync './work &'
	start a "$(private "$text")"
	runs a
	ends a 0
	assert_free "$BATS_TEST_TMPDIR/sync"
	let_go a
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

@test "run-this-one: a second run ends the first with SIGTERM, and also its background process" {
	local text
	text=$(private "$(block run-one 2)")
	slow sync
	start a "$text"
	runs a
	start b "$text"
	ends a 143
	completes b 3
	stub sync '[ "$HOST" != a ] || { sleep 1000 & echo $! >pid; }'
	start a "$text"
	ends a 0
	start b "$text"
	ends b 0
	process_gone "$(<"$STUBS/pid")" || fail "the background process lives"
}

@test "run-this-one: a job that ignores SIGTERM is killed" {
	local text
	text=$(private "$(block run-one 2)")
	stub sync '[ "$HOST" = b ] || { trap "" TERM; echo $$ >pid; exec sleep 1000; }'
	start a "${text/--replace/& -k 200ms}"
	wait_until test -s "$STUBS/pid"
	start b "$text"
	ends b 0
	process_gone "$(<"$STUBS/pid")" || fail "the job lives"
	finish "${HOSTS[a]}"
}

@test "solo: another host runs the job too" {
	stub uname 'echo "$HOST"'
	slow sync
	start a "$(private "$(block run-one 3)")"
	runs a
	start b "$(private "$(block run-one 3)")"
	completes b
	completes a
}

@test "cronlock: a second run is skipped silently with status 200 until the grace has ended" {
	excludes "$(block cronlock)" "$(block cronlock)" 200
	assert_equal "$(cat "$OUT" "$ERR")" ""
	stub sync 'exit 3'
	at 0 10 0
	as_shell "$(block cronlock)"
	assert_status 3
	at 0 10 0 20
	as_shell "$(block cronlock)"
	assert_status 200
	assert_silent
	at 0 10 1
	as_shell "$(block cronlock)"
	assert_status 3
}

@test "consul lock: two run in a shell, the third waits or gives up with status 1, and input and status are passed on" {
	local host
	slow sync
	stub mail-report 'echo "$NETFLOCK_HELD $(cat)"'
	for host in a b; do
		start "$host" "$(block consul)"
		runs "$host"
	done
	as_shell "$(block consul | sed s/10m/200ms/)"
	assert_status 1
	assert_stderr_matches 'gave up'
	start c "echo input | $(block consul)"
	wait_for_waiters 1 service/sync
	completes a 3
	completes c
	completes b 4
	assert_equal "$(<"$OUT")" '1 input'
}
