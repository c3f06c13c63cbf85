#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# docs/troubleshooting.md has the messages of src/, and no others.  The common errors are provoked and cured as it says.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031
load common
load examples

PAGE=$HERE/docs/troubleshooting.md
README=$PAGE # for readme_example

setup() { common_setup && examples_setup && $R FLUSHALL && lock=nightly; }

compare() { run python3 "$TESTS/tools/troubleshooting.py" "$@"; }
entry() { sed -n "/^### $1\$/,/^##/p" "$PAGE"; }

# The entry with this title has a line that netflock has just printed, and its status.  After a warning, that is 0.
assert_entry() {
	local patterns statuses
	patterns=$(entry "$1" | sed -nE '/^```text/,/^```$/ { /^```/d; s/[][\\.*^$+?(){}|]/\\&/g; s/<[a-z]+>/.+/g; p; }')
	[ -n "$patterns" ] || fail "the page has no entry '$1'"
	grep -qE -e "$patterns" <<<"$stderr" || fail "'$1' does not have: $stderr"
	statuses=$(entry "$1" | sed -nE 's/^\*\*Status ([^*]*).*/\1/p')
	grep -qw "$status" <<<"${statuses/unchanged/0}" || fail "'$1' gives status $statuses, but it is $status: $stderr"
}
provoke() { try "${@:2}" && assert_entry "$1"; }
cured() { try "$@" && assert_status 0 && assert_stderr ''; }
holder_ends() { finish "$HOLDER" && stderr=$(holder_stderr); }

# A command in the page's text, and a block of commands.
typed() {
	grep -qF "\`$1\`" "$PAGE" || fail "the page does not have: $1"
	as_shell "$1"
	assert_status 0
}
example() {
	as_shell "set -e; $(readme_example "$1")
${2-}"
}
shows() { [[ $(netflock status nightly) =~ $1 ]]; }

@test "the page has every message of the source, and no other" {
	compare "$PAGE" "$HERE/src"
	[ "$status" = 0 ] || fail "$output"
}

@test "a new message, a new part of one, a changed line and a wrong status are found" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p src/base
	cp "$HERE/src/base/status.h" src/base
	echo 'failure_set(f, STATUS_OS, "no %s " "left", x); message_error(n, "too hot"); why = "it is wet";' >src/new.c
	printf '%s\n' '```text' 'no <thing> left' 'too cold' '```' '**Status 69.**' >page
	compare page src
	assert_status 1
	assert_output_line 'page: netflock cannot say this.*: too cold'
	assert_output_line 'src/new.c: add this message .*: too hot'
	assert_output_line 'src/new.c: add this message .*: it is wet'
	assert_output_line 'src/new.c: page does not give status 71 for: no %s left'
}

@test "every command on the page has a test here, and every link within the page has its heading" {
	tested() { sed -nE "s/^	$1 '([^']*)'.*/\\1/p" "$BATS_TEST_FILENAME" | sort -u; }
	assert_equal "$(grep -oE '`netflock [^`]*' "$PAGE" | tr -d '`' | sort -u)" "$(tested typed)" commands
	assert_equal "$(sed -nE 's/^<!-- example: (.*) -->/\1/p' "$PAGE" | sort)" "$(tested example)" examples
	assert_equal "$(cut -c 1-4 "$PAGE" | uniq | grep -c '^    ')" "$(tested example | wc -l)" blocks
	assert_equal "$(grep -oE '\]\(#[^)]*' "$PAGE" | cut -c 4- | grep -vxFf <(sed -nE 's/^#+ (.*)/\L\1/p' "$PAGE" | tr ' ' -))" '' links
}

@test "the first steps show the server, the settings, the holder and the runs" {
	hold nightly
	example 'first steps'
	assert_entry 'Progress notes'
	assert_output_matches 'reach: .*NETFLOCK_URL.*nightly: held.* running '
	typed 'netflock status'
	assert_output_line 'nightly +held .*'
	release_holder
	typed 'netflock doctor'
	assert_output_matches 'eviction: .*persistence: '
	typed 'netflock doctor --show-config'
	for key in url prefix protocol; do assert_output_line "$key .*"; done
	typed 'netflock --version'
	assert_output_matches TLS
}

@test "a lock is busy, and a reset frees it" {
	hold nightly
	provoke 'The lock is busy' -n nightly true
	cured -n -E 0 nightly false
	try -v -n -E 0 nightly false
	assert_said busy
	wait_until shows ', connected'
	example 'reset'
	assert_status 0
	assert_free
	holder_ends
	assert_entry 'The lock was lost'
	assert_entry 'Somebody took the lock away'
	typed 'netflock history nightly'
	assert_output_matches 'RESET BY'
	provoke 'There was nothing to reset' reset nightly
}

@test "a job has run already, and is run again" {
	cured --min-hold 1h nightly true
	typed 'netflock status nightly'
	assert_output_line 'nightly: cooling'
	provoke 'The job has run already' -n nightly true
	typed 'netflock status --all'
	assert_output_line 'nightly +cooling .* ago \(min-hold\)'
	typed 'netflock reset nightly'
	cured -n --once-per 1d nightly true
	provoke 'The job has run already' -n --once-per 1d nightly true
	typed 'netflock -n nightly -- true'
}

@test "a script leaves its lock behind" {
	token=$(netflock acquire -t 1h nightly)
	shows 'nightly: held.*not connected'
	example 'acquire' 'echo went on'
	assert_entry 'The lock is busy'
	assert_output ''
	typed 'netflock reset --now nightly'
	provoke 'The token does not hold the lock' held nightly "$token"
	provoke 'The token is missing' release nightly ''
	example 'acquire' 'netflock release nightly "$token"'
	assert_status 0
}

@test "a descriptor or the command line of flock is wrong, or the file is busy" {
	as_flock() { run --separate-stderr "$BATS_TEST_TMPDIR/flock" "${@:2}" 3>&- 4>&- && assert_entry "$1"; }
	cd "$BATS_TEST_TMPDIR"
	ln -s "$NETFLOCK" flock
	provoke 'The descriptor cannot be locked' 9 9>&-
	provoke 'The descriptor cannot be locked' 9 9< <(:)
	provoke 'An option does not fit the descriptor form' -T 1m 9 9>file
	provoke 'The name is a relative path' ./file true
	{ flock 8 && provoke 'The file is busy' -n 9 9<file; } 8<file
	cured -n 9 9<file
	as_flock 'flock cannot open the file or run the command' none/file true
	as_flock 'flock cannot open the file or run the command' file ./none
	as_flock 'The command line of flock is wrong' -w 1m file true
}

@test "there is no server" {
	local none=(-n -u "$BATS_TEST_TMPDIR/none" --connect-timeout 100ms)
	provoke 'The server cannot be reached' "${none[@]}" nightly true
	provoke 'The job ran without the server' "${none[@]}" --if-unreachable run nightly true
}

@test "the password is wrong or not protected, and a permission is missing" {
	local file=$BATS_TEST_TMPDIR/password
	local login=(--user jobs --password-file "$file")
	$R ACL SETUSER jobs on '>secret' '~*' +@all
	$R ACL SETUSER jobs allchannels # an error before Redis 6.2, where everybody has them
	provoke 'A file cannot be used' "${login[@]}" nightly true
	install -m 644 <(echo wrong) "$file"
	provoke 'A file has the wrong owner or mode' "${login[@]}" nightly true
	chmod 600 "$file"
	provoke 'The server refuses the login' "${login[@]}" nightly true
	echo secret >"$file"
	$R ACL SETUSER jobs -evalsha
	provoke 'The user lacks a permission' "${login[@]}" nightly true
	cure=${stderr#*(redis-cli }
	$R <<<"${cure%% &&*}"
	cured "${login[@]}" nightly true
	typed 'netflock doctor nightly'
	provoke 'The password is visible' -u "unix://jobs:secret@$SERVER_DIR/s" nightly true
}

@test "the server has other data, is full, or loses the lock" {
	$R RPUSH 'netflock:{list}' x
	provoke 'The key contains other data' list true
	cured --prefix other list true
	provoke 'The server lacks a command or a database' -u "$NETFLOCK_URL?db=99" nightly true
	server_set maxmemory 1
	try -n --connect-timeout "$(lasting 500)ms" nightly true
	server_set maxmemory 0
	assert_entry 'The server cannot store a lock now'
	provoke 'The server lost the lock' --protocol redis-py nightly -c "$R DEL nightly"
}

@test "the server stops answering while the command runs" {
	terms 1500
	# shellcheck disable=SC2086  # a list of words
	hold nightly $TERMS
	server_stop
	holder_ends
	assert_entry 'The lease ran out'
	provoke 'The server does not answer' -n --connect-timeout "$(lasting 500)ms" nightly true
}

@test "the command is missing, too slow, or asks for its own lock" {
	run -127 --separate-stderr netflock nightly no-such-command
	assert_entry 'The command cannot be run'
	provoke 'The command cannot be run' nightly "$PAGE"
	provoke 'The command ran too long' -T 100ms nightly sleep 1000
	provoke 'The command asks for its own lock' nightly "$NETFLOCK" nightly true
}

@test "the configuration or the command line is wrong" {
	install -m 600 <(echo 'ttl = "1m') "$BATS_TEST_TMPDIR/conf"
	provoke 'A line in netflock.conf is wrong' --config "$BATS_TEST_TMPDIR/conf" nightly true
	provoke 'The URL is wrong' -u db1:6379 nightly true
	provoke 'The password in the URL is not encoded' -u redis://:a/b@db1 nightly true
	provoke 'The list of servers is wrong' -u redis://a -u redis://b nightly true
	provoke 'The lock file cannot be used' -u "file:$BATS_TEST_TMPDIR/none" nightly true
	provoke 'The name or the command is missing' nightly -n true
	provoke 'A value is wrong' -w soon nightly true
	provoke 'The times do not fit together' -k 1m nightly true
	provoke 'Options conflict' -n -w 1m nightly true
	provoke 'The lock has the name of a subcommand' release -- make all install
	typed 'netflock run release -- true'
}
