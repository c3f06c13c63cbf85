#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection
# Passwords: where they may come from, and that they are seen nowhere else.
# shellcheck disable=SC2086,SC2154,SC2034,SC2314,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/process

# With what must be encoded in a URL; each also stands for its encoded form.
SECRET='s3cr%t/w@rd'
ENCODED='s3cr%25t%2Fw%40rd'

setup_file() {
	common_setup_file
	server_tcp
	$R ACL SETUSER ops reset on ">$SECRET" '~*' '&*' +@all >/dev/null
}
setup() {
	common_setup
	file=$BATS_TEST_TMPDIR/password
	(umask 077 && printf '%s\n' "$SECRET" >"$file")
}
teardown() {
	$R ACL SETUSER ops reset on ">$SECRET" '~*' '&*' +@all >/dev/null
	common_teardown
}

# Neither in $output nor in $stderr, nor in the texts that are given.
assert_no_secret() {
	local text word
	for text in "${output-}" "${stderr-}" "$@"; do
		for word in "$SECRET" "$ENCODED" s3cr w@rd w%40rd c2VjcmV0 "$(printf %s "$SECRET" | base64)"; do
			[[ $text != *"$word"* ]] || fail "'$word' in: $text"
		done
	done
}

# refused MESSAGE [WORD=VALUE]...: that password file, with 78 and this one line; nothing is locked and nothing runs.
refused() {
	$R DEL "netflock:{$lock}" >/dev/null
	try --user ops --password-file "$file" "$lock" -- echo ran
	assert_status 78
	assert_output ""
	assert_file_refused "$@"
	assert_no_secret
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0 "the lock"
}
assert_file_refused() { assert_said_only not-run trouble=@"$1" kind="password file" "${@:2}" file="$file"; }
works() {
	try --user ops --password-file "${1:-$file}" "$lock" -- echo ran
	assert_status 0
	assert_output ran
	assert_stderr ""
}

# mounted PATH: a run with the password file, while PATH is a read-only mount.
mounted() {
	run --separate-stderr unshare -m sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "$1" \
		"$NETFLOCK" -u "$SERVER_TCP" --user ops --password-file "$file" "$lock" -- echo ran 3>&- 4>&-
}

@test "a secret on a read-only mount may have the owner and mode that Docker or Kubernetes give it" {
	needs_namespaces
	needs_root
	local secret volume=$BATS_TEST_TMPDIR/volume
	for secret in 0:444 65533:444 65533:600 65533:664; do
		chown "${secret%:*}" "$file"
		chmod "${secret#*:}" "$file"
		mounted "$file"
		assert_output ran
	done
	mkdir -p "$volume/..1"
	install -m 644 "$file" "$volume/..1/password"
	ln -s ..1 "$volume/..data"
	ln -s ..data/password "$volume/password"
	file=$volume/password
	mounted "$volume"
	assert_output ran
	chmod 666 "$file"
	mounted "$volume"
	assert_status 78
	assert_file_refused unfit fault=@open-read-only
}

@test "a read-only root file system does not excuse an open password file" {
	needs_namespaces
	needs_root
	file=/bin/sh
	run --separate-stderr unshare -m sh -c 'mount -o remount,bind,ro / && exec "$@"' - \
		"$NETFLOCK" --user ops --password-file "$file" "$lock" -- echo ran 3>&- 4>&-
	assert_status 78
	assert_file_refused unfit fault=@open-read-only
}

@test "a password through a symbolic link, a pipe, a named pipe" {
	needs_root
	ln -s password "$BATS_TEST_TMPDIR/link"
	works "$BATS_TEST_TMPDIR/link"
	works <(printf '%s\n' "$SECRET")
	run --separate-stderr setpriv --reuid 65534 --regid 65534 --clear-groups bash -c \
		'"$1" -u "$2" --user ops --password-file <(printf "%s\n" "$3") "$4" -- echo ran' - "$NETFLOCK" "$SERVER_TCP" "$SECRET" "$lock" 3>&- 4>&-
	assert_status 0
	assert_output ran
	mkfifo -m 600 "$BATS_TEST_TMPDIR/fifo"
	background cp "$file" "$BATS_TEST_TMPDIR/fifo"
	works "$BATS_TEST_TMPDIR/fifo"
	finish
	ln -sf ../none "$BATS_TEST_TMPDIR/link"
	file=$BATS_TEST_TMPDIR/link
	refused cannot-open why="No such file or directory"
}

@test "ps shows no password, neither of the front nor of the keeper, and the command inherits none" {
	needs_ptrace
	local pid all
	for options in "-u redis://ops:$ENCODED@127.0.0.1:$SERVER_PORT" "--url=redis://ops:$ENCODED@127.0.0.1:$SERVER_PORT" \
		"--user ops --password-file $file"; do
		# shellcheck disable=SC2086  # words
		hold "$lock" -v $options
		all=
		for pid in $(process_tree "$HOLDER"); do
			all+=$(tr '\0' ' ' <"/proc/$pid/cmdline")
			all+=$(tr '\0' ' ' <"/proc/$pid/environ")
		done
		assert_matches "$all" "$lock"
		assert_no_secret "$all"
		assert_no_secret "$(holder_stderr)"
		release_holder
		assert_status 0
	done
}

@test "a password from the environment reaches the command unless it is scrubbed" {
	REDISCLI_AUTH=$SECRET try --user ops "$lock" -- printenv REDISCLI_AUTH
	assert_output "$SECRET"
	REDISCLI_AUTH=$SECRET try --user ops --scrub-env "$lock" -- env
	assert_status 0
	assert_no_secret
}

@test "no output of any subcommand, with -v, as JSON or on failure, has a password in it" {
	local url=redis://ops:$ENCODED@127.0.0.1:$SERVER_PORT bad
	export REDISCLI_AUTH=
	hold "$lock"
	# One URL for each stage that can fail.  unit/redis/test_url.c has the other syntax errors.
	for bad in "$url" "redis://ops:x$ENCODED@127.0.0.1:$SERVER_PORT" "redis://ops:$SECRET@127.0.0.1:$SERVER_PORT" \
		"rediss://ops:$ENCODED@127.0.0.1:$SERVER_PORT" "$url/99" "unix://ops:$ENCODED@/none"; do
		NETFLOCK_URL=$bad try -v -n --connect-timeout 100ms "$lock" -- true
		assert_no_secret
		try -v -n --connect-timeout 100ms -u "$bad" "$lock" -- true
		assert_no_secret
		NETFLOCK_URL=$bad try -v --connect-timeout 100ms status --json
		assert_no_secret
		NETFLOCK_URL=$bad try -v --connect-timeout 100ms status "$lock"
		assert_no_secret
		NETFLOCK_URL=$bad try -v --connect-timeout 100ms reset other
		assert_no_secret
		NETFLOCK_URL=$bad try -v --connect-timeout 100ms reset-all --dry-run
		assert_no_secret
	done
	release_holder
	try "$lock" "--url=$url"
	assert_status 64
	assert_no_secret
	try "--urll=$url" "$lock"
	assert_status 64
	assert_no_secret
	try "--password=$SECRET" "$lock" -- true
	assert_status 64
	assert_no_secret
}

@test "the server's own record of the lock and of the connection has no password" {
	hold "$lock" --user ops --password-file "$file"
	assert_no_secret "$(lock_text)" "$($R CLIENT LIST)"
	release_holder
}

# Both connections are there.
listens() { [ "$($R CLIENT LIST | grep -c user=ops)" = 2 ]; }

@test "a password that is changed, and the connection lost: it is told at once, and the command stopped with its lease" {
	local began
	terms 4000
	hold "$lock" $TERMS --user ops --password-file "$file"
	wait_until listens
	$R ACL SETUSER ops resetpass '>new' >/dev/null
	began=$(now)
	$R CLIENT KILL USER ops >/dev/null
	wait_until holder_said not-renewed trouble=@refuses-user user=ops why=@wrong-password error~'WRONGPASS .*'
	assert_took $(($(now) - began)) 0 $((700 + $(stretch 400))) "ms until it is told"
	# The default user may do everything here: what it is let do in our name must not give the lock to another.
	try -w 500ms "$lock" -- echo overlap
	assert_status 75
	kill -0 "$HOLDER"
	finish "$HOLDER"
	assert_equal "$status" 76 status
	assert_no_secret "$(holder_stderr)"
	$R DEL "netflock:{$lock}" >/dev/null
}

# Whether a core of what crashes here is written at all, and into the current directory.
cores() { compgen -G 'core*' >/dev/null; }

@test "a crash of netflock leaves no core, which would have the password in it" {
	[ -z "${VARIANT:-}" ] || skip "a sanitizer wants its processes to be traced"
	cd "$BATS_TEST_TMPDIR"
	ulimit -c unlimited
	# The command gets the signal as well, and has nothing to hide.
	background "$NETFLOCK" --user ops --password-file "$file" "$lock" -- sh -c 'ulimit -c 0; echo up; exec sleep 600'
	wait_for_line "$OUT" up
	kill -SEGV "$PID"
	finish
	assert_status 139
	run ! cores
	wait_until assert_free
	bash -c 'kill -SEGV $$' 2>"$BATS_TEST_TMPDIR/said" || :
	cores || grep -q '^|' /proc/sys/kernel/core_pattern
}

@test "no process of the user can look into the front or the keeper, only into the command" {
	needs_root
	[ -z "${VARIANT:-}" ] || skip "a sanitizer wants its processes to be traced"
	local open keeper
	open=$(mktemp -d /tmp/netflock.XXXXXX)
	chmod 755 "$open"
	cp "$NETFLOCK" "$open/netflock"
	background setpriv --reuid 65534 --regid 65534 --clear-groups "$open/netflock" -u "$SERVER_TCP" "$lock" -- sleep 600
	wait_until command_runs
	rm -rf "$open"
	keeper=$(keeper_of)
	# What may be dumped belongs to its user, the rest to root.
	assert_equal "$(stat -c %u "/proc/$PID/environ" "/proc/$keeper/environ" "/proc/$(command_of)/environ" | paste -sd' ')" "0 0 65534"
	kill -TERM "$PID"
	finish
	assert_status 143
}
command_runs() { [ "$(cat "/proc/$(command_of)/comm")" = sleep ]; } 2>/dev/null

@test "it refuses to run set-uid, so that nobody borrows the files of another user" {
	needs_root
	[ -z "${VARIANT:-}" ] || skip "a sanitizer does not work set-uid"
	local copy=$BATS_TEST_TMPDIR/netflock
	cp "$NETFLOCK" "$copy"
	chown nobody "$copy"
	chmod 4755 "$copy"
	run --separate-stderr "$copy" "$lock" -- echo ran 3>&- 4>&-
	assert_status 70
	assert_output ""
	assert_said_only set-uid
	assert_free
}
