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

@test "flock and run-one: a skip is silent and has the old status, and a run has the command's" {
	local line
	for line in "$FLOCK" "$(block flock-after)" "$(block run-one 1)"; do
		excludes "$line" "$line" 1
		assert_equal "$(cat "$OUT" "$ERR")" "" "$line: output"
		start a "$(private "$line")"
		completes a 3
	done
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
