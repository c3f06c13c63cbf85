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

@test "the command line counts more than the environment, that more than a file, that more than the default" {
	local url=$NETFLOCK_URL
	write "$file" "url = unix:///nowhere/file" 'ttl = 25s'
	lease
	assert_lease 25000
	lease --ttl 26s
	assert_lease 26000
	export NETFLOCK_URL=unix:///nowhere/environment
	lease -u "$url"
	assert_lease 25000
	try --connect-timeout 100ms "$lock" -- true
	assert_status 69
	assert_stderr_matches "/nowhere/environment"
	unset NETFLOCK_URL
	try --connect-timeout 100ms "$lock" -- true
	assert_status 69
	assert_stderr_matches "/nowhere/file"
	write "$file" "url = $url"
	lease
	assert_lease 30000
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

@test "options of a file exist in no other way than those of the command line" {
	write "$file" 'nonblock = yes' 'conflict-exit-code = 3' 'verbose = no'
	hold "$lock"
	try "$lock" -- true
	assert_status 3
	try -w 1s -E 4 "$lock" -- true
	assert_status 4
	release_holder
}

@test "one file serves all subcommands" {
	write "$file" 'ttl = 1s' 'nonblock = yes' 'prefix = jobs' 'quiet = yes'
	$R SET 'jobs:{x}' '2 n 1 0 0 - - 0 1 0 - 0 1 ' >/dev/null
	try status x
	assert_status 0
	assert_output_matches '^x: '
	try status
	assert_status 0
	try reset x
	assert_status 1
	try reset-all --force
	assert_status 0
	$R DEL 'jobs:{x}' >/dev/null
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
	write "$file" 'ttl = 5x'
	refused in-file place="$file:1" trouble=@bad-value option=ttl kind=duration value=5x values=@durations
	write "$file" 'url = redis://:password@db 1'
	refused in-file place="$file:1" trouble=@url-with-blank
	write "$file" 'on-lost = ignore'
	refused in-file place="$file:1" trouble=@bad-value option=on-lost kind=action value=ignore values="kill or warn"
	write "$file" $'reason = \e[31m'
	lease
	assert_lease 30000
	write "$file" $'on-lost = \e[31m'
	refused in-file place="$file:1" trouble=@bad-value option=on-lost kind=action value='\x1b[31m' values="kill or warn"
}

@test "what does not go together names the file" {
	write "$file" 'wait = 5m' 'nonblock = yes'
	refused in-file place="$file:2" trouble=@exclude one=--nonblock other="--wait 5m"
	write "$file" 'ttl = 1s'
	refused in-file place="$file:1" trouble=@short-lease time=1s
	write "$file" 'ttl = 10s' 'io-timeout = 9s'
	refused in-file place="$file:1" trouble=@short-of-room lease="--ttl 10s" times="--io-timeout 9s"
	lease --ttl 1m
	assert_lease 60000
	write "$file" 'cacert = /etc/ssl/ca.pem'
	refused in-file place="$file:1" trouble=@needs-tls option=--cacert
	write "$file" 'user = me'
	refused in-file place="$file:1" trouble=@no-password user=me
}

@test "a password in a file that others can read is refused, and never shown" {
	write "$file" 'ttl = 30s' 'url = redis://:s3cret@127.0.0.1:1'
	for mode in 644 604; do
		chmod "$mode" "$file"
		refused in-file place="$file:2" trouble=@password-here fault=@open-to-others
		[[ $stderr != *s3cret* ]] || fail "$stderr"
	done
	chmod 600 "$file"
	unset NETFLOCK_URL
	try --connect-timeout 100ms "$lock" -- echo ran
	assert_status 69
}

@test "a file that is another user's or that others can write is refused" {
	needs_root
	write "$file" 'ttl = 30s'
	chgrp 65533 "$file"
	chmod 664 "$file"
	refused unfit kind=configuration file="$file" fault=@open-to-write
	chmod 646 "$file"
	refused unfit kind=configuration file="$file" fault=@open-to-write
	chmod 644 "$file"
	lease
	assert_lease 30000
	chown 65534 "$file"
	refused unfit kind=configuration file="$file" fault=@of-another
}

@test "the user's private group may write to the file, unless somebody else is in it" {
	needs_namespaces
	needs_root
	cd "$BATS_TEST_TMPDIR"
	with_groups() {
		echo 'root:x:0:0::/:/bin/sh' >passwd
		echo "$1" >group
		run --separate-stderr unshare -m sh -c 'mount --bind passwd /etc/passwd && mount --bind group /etc/group && exec "$@"' - \
			"$NETFLOCK" "$lock" -- printenv NETFLOCK_TTL_MS 3>&- 4>&-
	}
	(umask 002 && echo 'ttl = 21s' >"$file")
	with_groups root:x:0:
	assert_lease 21000
	with_groups root:x:0:bob
	assert_status 78
	assert_said_only not-run trouble=@unfit kind=configuration file="$file" fault=@open-to-write
}

@test "a password in the system's file is to be moved, because chmod 600 would lock other users out" {
	needs_glibc
	write "$system" 'url = redis://:s3cret@127.0.0.1:1'
	chmod 644 "$system"
	on_system refused in-file place=/etc/netflock.conf:1 trouble=@password-here fault=@open-to-move
}

@test "a file from a Windows editor is read, and --show-config has the values without quotes and comments" {
	write "$file" $'\xef\xbb\xbf; site\r' $'[netflock]\r' $'TTL = 2 minutes # long\r' $'Wait_All = On\r' $'prefix = "jobs" ; ours\r'
	lease
	assert_lease 120000
	try doctor --show-config
	assert_output_line "ttl +2 minutes +$file:3"
	assert_output_line "wait-all +yes +$file:4"
	assert_output_line "prefix +jobs +$file:5"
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

@test "what goes with a server is not told to another one" {
	write "$file" 'url = redis://somewhere.invalid' 'user = me' 'password-file = /nowhere' 'prefix = jobs'
	try "$lock" -- printenv NETFLOCK_HELD
	assert_status 0
	assert_stderr ""
	assert_equal "$($R EXISTS "jobs:{$lock}")" 1 "the lock under the file's prefix"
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

@test "the comments in the manual end where it says" {
	manual_example comments >"$file"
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
