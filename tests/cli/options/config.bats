#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=options
# Configuration files: which are read, what counts more, what is refused.
# shellcheck disable=SC2154,SC2034,SC2314,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples

setup_file() {
	common_setup_file
	unset NETFLOCK_CONFIG
}
setup() {
	common_setup
	export HOME=$BATS_TEST_TMPDIR/home XDG_CONFIG_HOME=$BATS_TEST_TMPDIR/xdg
	mkdir -p "$HOME/.config" "$XDG_CONFIG_HOME"
	file=$XDG_CONFIG_HOME/netflock.conf
	system=$BATS_TEST_TMPDIR/system.conf
}

# write FILE LINE...: with mode 600.
write() {
	local to=$1
	shift
	(umask 077 && printf '%s\n' "$@" >"$to")
}
# The lease that the command is told; ARG... are options.
lease() { try "$@" "$lock" -- printenv NETFLOCK_TTL_MS; }
assert_lease() {
	assert_equal "$stderr" "" stderr
	assert_output "$1"
}
# With /etc/netflock.conf being $system.
on_system() { LD_PRELOAD=$TOOLS/etcshim.so ETCSHIM=$system ASAN_OPTIONS+=:verify_asan_link_order=0 "$@"; }

# refused MESSAGE [WORD=VALUE]...: with 78 and this one line, before anything is locked or run; $CONFIG is a file to name.
refused() {
	$R DEL "netflock:{$lock}" >/dev/null
	try ${CONFIG:+--config "$CONFIG"} "$lock" -- echo ran
	assert_status 78
	assert_output ""
	assert_said_only not-run trouble=@"$1" "${@:2}"
	assert_equal "$($R EXISTS "netflock:{$lock}")" 0 "the lock"
}

@test "the user's file is netflock.conf in XDG_CONFIG_HOME, else in ~/.config" {
	write "$file" 'ttl = 21s'
	write "$HOME/.config/netflock.conf" 'ttl = 22s'
	lease
	assert_lease 21000
	unset XDG_CONFIG_HOME
	lease
	assert_lease 22000
	export XDG_CONFIG_HOME=relative
	lease
	assert_lease 22000
	cd "$BATS_TEST_TMPDIR"
	HOME=home lease
	assert_lease 30000
	unset HOME XDG_CONFIG_HOME
	lease
	assert_lease 30000
}

@test "the system's file is /etc/netflock.conf, and the user's counts more, line by line" {
	needs_glibc
	write "$system" 'ttl = 23s' 'reason = of the system'
	on_system lease
	assert_lease 23000
	write "$file" 'ttl = 24s'
	on_system lease
	assert_lease 24000
	on_system hold "$lock"
	try status "$lock"
	assert_output_matches 'of the system'
	release_holder
}

@test "a file that is named is the only one: --config, else NETFLOCK_CONFIG" {
	needs_glibc
	local named=$BATS_TEST_TMPDIR/named other=$BATS_TEST_TMPDIR/other
	write "$file" 'frob = yes'
	write "$system" 'frob = yes'
	write "$named" 'ttl = 27s'
	write "$other" 'ttl = 28s'
	on_system lease --config "$named"
	assert_lease 27000
	export NETFLOCK_CONFIG=$other
	on_system lease
	assert_lease 28000
	on_system lease --config "$named"
	assert_lease 27000
	on_system lease --config /dev/null
	assert_lease 30000
	export NETFLOCK_CONFIG=
	write "$file" 'ttl = 29s'
	lease
	assert_lease 29000
	lease --config <(echo 'ttl = 31s')
	assert_lease 31000
}

@test "what is wrong is said as FILE:LINE: what, by every subcommand" {
	write "$file" '# first' '' 'tll = 5s'
	refused unknown-key place="$file:3" key=tll known=ttl
	for words in status "status x" "reset x" reset-all doctor "doctor --show-config"; do
		try $words
		assert_status 78
		assert_said_only unknown-key place="$file:3" key=tll known=ttl
	done
	try --help
	assert_status 0
	try --version
	assert_status 0
}

@test "a password in the system's file is to be moved, because chmod 600 would lock other users out" {
	needs_glibc
	write "$system" 'url = redis://:s3cret@127.0.0.1:1'
	chmod 644 "$system"
	on_system refused in-file place=/etc/netflock.conf:1 trouble=@password-here fault=@open-to-move
}

@test "a file that is there and cannot be read is no missing one, but in a directory that is closed to us" {
	needs_root
	local open
	# Where anybody may go, unlike $TMPDIR and perhaps this checkout.
	open=$(mktemp -d /tmp/netflock.XXXXXX)
	chmod 755 "$open"
	cp "$NETFLOCK" "$open/netflock"
	write "$open/netflock.conf" 'frob = yes'
	as_nobody() { run --separate-stderr setpriv --reuid 65534 --regid 65534 --clear-groups "$open/netflock" -u /nowhere --connect-timeout 100ms x -- true 3>&- 4>&-; }
	XDG_CONFIG_HOME=$open as_nobody
	assert_status 78
	assert_said_only not-run trouble=@cannot-open kind=configuration file="$open/netflock.conf" why="Permission denied"
	mkdir -m 700 "$open/closed"
	mv "$open/netflock.conf" "$open/closed"
	XDG_CONFIG_HOME=$open/closed as_nobody
	rm -rf "$open"
	assert_status 69
	CONFIG=$open/none refused cannot-open kind=configuration file="$open/none" why="No such file or directory"
	CONFIG=/tmp refused unfit kind=configuration file=/tmp fault=@directory
	CONFIG=/dev/zero refused unfit kind=configuration file=/dev/zero fault=@device
}

@test "the command sees nothing of the file" {
	write "$file" "url = unix://u:s3cret@$SERVER_DIR/s"
	$R ACL SETUSER u on '>s3cret' '~*' '&*' +@all >/dev/null
	unset NETFLOCK_URL
	try "$lock" -- env
	assert_status 0
	[[ $output != *s3cret* ]] || fail "$output"
	$R ACL DELUSER u >/dev/null
}

@test "a comment ends a value, but not a reason without quotes" {
	printf '%s\n' 'ttl = 2 minutes  # a comment' 'prefix = team#1  ; a comment' 'user = "backup"  # a comment' \
		'reason = fix #12 ; all of this is the reason' >"$file"
	REDISCLI_AUTH=s3cret try doctor --show-config
	assert_output_line "ttl +2 minutes +$file:1"
	assert_output_line "prefix +team#1 +$file:2"
	assert_output_line "user +backup +$file:3"
	assert_output_line "reason +fix #12 ; all of this is the reason +$file:4"
}

@test "the manual's file is right" {
	manual_example netflock.conf | sed "s|rediss://locks.example.com|$NETFLOCK_URL|; /cacert/d; s|/etc/netflock.pw|$BATS_TEST_TMPDIR/pw|" >"$file"
	assert_equal "$(grep -c = "$file")" 3 "lines of the manual's file"
	(umask 077 && echo s3cret >"$BATS_TEST_TMPDIR/pw")
	$R CONFIG SET requirepass s3cret >/dev/null
	unset NETFLOCK_URL
	lease
	redis-cli -s "$SERVER_DIR/s" -a s3cret --no-auth-warning CONFIG SET requirepass '' >/dev/null
	assert_lease 60000
}
