#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The commands of docs/operations.md are run, and its errors are provoked and cured as it says.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/examples

PAGE=$HERE/docs/operations.md
README=$PAGE # for readme_example

setup() { common_setup && examples_setup && $R FLUSHALL && lock=nightly; }

# "FRAGMENT|STATUSES" for each fragment of a message in the page's tables of errors.  A warning has status 0.
entries() {
	awk -F '|' '/^#/ { on = /^### Errors/ }
		on && /^\|/ { sub(/warning/, 0, $3); n = split($2, words, "`"); for (i = 2; i < n; i += 2) print words[i] "|" $3 }' "$PAGE"
}
# The page quotes FRAGMENT with the status that netflock has just returned, and netflock has printed it.
assert_entry() {
	local statuses
	statuses=$(entries | awk -F '|' -v fragment="$1" '$1 == fragment { print $2 }')
	[ -n "$statuses" ] || fail "the page has no entry '$1'"
	[[ $stderr == *"$1"* ]] || fail "'$1' is not in: $stderr"
	grep -qw "$status" <<<"$statuses" || fail "'$1' gives status $statuses, but it is $status: $stderr"
}
provoke() { try "${@:2}" && assert_entry "$1"; }
cured() { try "$@" && assert_status 0 && assert_stderr ''; }
# explains STATUS REGEX ARG...: the page needs no entry, because the message has the cause or the cure.
explains() { try "${@:3}" && assert_status "$1" && assert_stderr_matches "$2"; }
holder_ends() { finish "$HOLDER" && stderr=$(holder_stderr); }
holder_prints() { [[ $(holder_stderr) == *"$1"* ]]; }

# A command in the page's text, and a block of commands.
typed() {
	grep -qF "\`$1\`" "$PAGE" || fail "the page does not have: $1"
	as_shell "$1"
	assert_status 0
}
# incident N: the Nth command of the block that opens the page.
incident() { readme_example incident | sed -n "$1p"; }
shows() { [[ $(netflock status nightly) =~ $1 ]]; }

@test "every command and every error on the page has a test here" {
	tested() { sed -nE "s/^	($1) '([^']*)'.*/\\2/p" "$BATS_TEST_FILENAME" | sort -u; }
	assert_equal "$(grep -oE '`netflock [^`]*' "$PAGE" | tr -d '`' | sort -u)" "$(tested typed)" commands
	assert_equal "$(grep -c '^    ' "$PAGE")" "$(grep -oE '\(incident [0-9]+' "$BATS_TEST_FILENAME" | sort -u | wc -l)" "lines of blocks"
	assert_equal "$(entries | cut -d '|' -f 1 | sort)" "$(tested 'provoke|assert_entry')" errors
}

@test "incident: the holder and its runs are shown" {
	hold nightly
	as_shell "set -e; $(incident 1)
$(incident 2)
$(incident 3)"
	assert_status 0
	assert_output_matches "nightly +held .*nightly: held.* pid $HOLDER.* running "
	release_holder
}

confirmed() { run in_place python3 -S "$TESTS/lib/tools/pty.py" 'expect:y/N' 'send:y\n' -- sh -c "$1" && assert_status 0; }

@test "incident: a crontab's jobs are stopped, and then everything else" {
	hold shop/drain
	confirmed "$(incident 7)"
	holder_ends
	assert_status 76
	hold nightly
	background "$NETFLOCK" nightly true
	wait_for_waiters 1
	as_shell "$(incident 6)"
	assert_output_matches 'nightly: held by .*would reset'
	confirmed "$(incident 8)"
	finish "$PID"
	assert_status 75
	holder_ends
	assert_status 76
	assert_equal "$(netflock status --names)" ''
}

@test "incident: a Python lock is shown and freed" {
	$R SET report 0cc175b9c0f1b6a831c399e269772661
	as_shell "$(incident 9)"
	assert_output_matches '^report: held'
	as_shell "$(incident 10)"
	assert_status 0
	assert_equal "$($R EXISTS report)" 0
}

@test "doctor checks the server, and shows the settings" {
	typed 'netflock doctor'
	assert_output_matches 'clients: .*eviction: .*persistence: '
	typed 'netflock doctor --show-config'
	for key in url prefix protocol; do assert_output_line "$key .*"; done
}

@test "a lock is busy, and a reset frees it" {
	hold nightly
	provoke 'busy: held by' -n nightly true
	provoke 'gave up after' -w "$(lasting 300)ms" nightly true
	cured -n -E 0 nightly false
	try -v -n -E 0 nightly false
	assert_said busy
	wait_until shows ', connected'
	as_shell "$(incident 4)"
	assert_status 0
	assert_free
	holder_ends
	assert_status 76
	assert_stderr_matches 'lock lost: it was reset by'
	typed 'netflock history nightly'
	assert_output_matches 'RESET BY'
	explains 1 'not held' reset nightly
}

@test "a job has run already, and is run again" {
	cured --min-hold 1h nightly true
	typed 'netflock status nightly'
	assert_output_line 'nightly: cooling'
	provoke 'kept by --min-hold' -n nightly true
	typed 'netflock status --all'
	assert_output_line 'nightly +cooling .* ago \(min-hold\)'
	typed 'netflock reset nightly'
	cured -n --once-per 1d nightly true
	provoke 'skipped:' -n --once-per 1d nightly true
	cured -n nightly true
}

@test "a script leaves its lock behind" {
	token=$(netflock acquire -t 1h nightly)
	shows 'nightly: held.*not connected'
	as_shell "$(incident 5)"
	assert_free
	provoke 'not held by this token' held nightly "$token"
	explains 64 'TOKEN is empty' release nightly ''
	as_shell 'token=$(netflock acquire -n --pid $$ nightly) && netflock held nightly "$token"'
	assert_status 0
}

@test "a descriptor or the command line of flock is wrong, or the file is busy" {
	as_flock() { NETFLOCK=$PWD/flock explains "$@"; }
	cd "$BATS_TEST_TMPDIR"
	ln -s "$NETFLOCK" flock
	explains 64 'not open' 9 9>&-
	explains 64 'a pipe' 9 9< <(:)
	explains 64 'with a descriptor' -T 1m 9 9>file
	explains 0 'absolute path' --protocol redis-py ./file true
	exec 8<file
	flock 8
	provoke 'locked by another process' -n 9 9<file
	exec 8<&-
	cured -n 9 9<file
	as_flock 66 'cannot open lock file' none/file true
	as_flock 69 'failed to execute' file ./none
	as_flock 64 'invalid timeout' -w 1m file true
}

@test "there is no server, and a job waits for it to start" {
	local late=(-u "$BATS_TEST_TMPDIR/late" --connect-timeout 100ms)
	provoke 'cannot connect' -n "${late[@]}" nightly true
	assert_stderr_matches '[Nn]o such file'
	explains 0 'WITHOUT THE LOCK' -n "${late[@]}" --if-unreachable run nightly true
	background "$NETFLOCK" -u "$BATS_TEST_TMPDIR/late" --connect-timeout "$(lasting 300)ms" --if-unreachable wait -w 10m nightly true
	wait_until file_said "$ERR" outage
	ln -s "$SERVER_DIR/s" "$BATS_TEST_TMPDIR/late"
	finish
	assert_status 0
}

@test "the password is wrong or not protected, and a permission is missing" {
	local file=$BATS_TEST_TMPDIR/password
	local login=(--user jobs --password-file "$file")
	$R ACL SETUSER jobs on '>secret' '~*' +@all
	$R ACL SETUSER jobs allchannels # an error before Redis 6.2, where everybody has them
	explains 78 'cannot open the password file' "${login[@]}" nightly true
	install -m 644 <(echo wrong) "$file"
	explains 78 'chmod 600' "${login[@]}" nightly true
	chmod 600 "$file"
	provoke 'WRONGPASS' "${login[@]}" nightly true
	echo secret >"$file"
	$R ACL SETUSER jobs -evalsha
	explains 77 'no permission for' "${login[@]}" nightly true
	cure=${stderr#*(redis-cli }
	$R <<<"${cure%% &&*}"
	cured "${login[@]}" nightly true
	explains 0 --password-file -v -u "unix://jobs:secret@$SERVER_DIR/s" nightly true
}

@test "the server has other data, or is full" {
	$R RPUSH 'netflock:{list}' x
	explains 78 --prefix list true
	cured --prefix other list true
	explains 78 'no database 99' -u "$NETFLOCK_URL?db=99" nightly true
	server_set maxmemory 1
	try -n --connect-timeout "$(lasting 500)ms" nightly true
	server_set maxmemory 0
	assert_status 69
	assert_stderr_matches 'raise maxmemory'
}

@test "the server loses the lock" {
	provoke 'no longer has it' --protocol redis-py nightly -c "$R DEL nightly"
	hold nightly
	wait_until shows ', connected'
	server_restart_empty
	wait_until holder_prints 'held again'
	release_holder
	assert_status 0
}

@test "the server stops answering while the command runs" {
	terms 1500
	# shellcheck disable=SC2086  # a list of words
	hold nightly $TERMS
	server_stop
	holder_ends
	assert_entry 'could not be renewed'
	provoke 'no reply from' -n --connect-timeout "$(lasting 500)ms" nightly true
}

@test "the server is down from the middle of a run to its end" {
	hold nightly
	wait_until shows ', connected'
	server_kill
	wait_until holder_prints 'cannot renew the lock'
	release_holder
	stderr=$(holder_stderr)
	server_restart
	assert_entry 'cannot release the lock'
}

@test "there is no master, and a job waits for one" {
	local hosts
	server_tcp
	hosts=(-u "redis://127.0.0.1:$SERVER_PORT,127.0.0.1:$SERVER_PORT" --connect-timeout "$(lasting 300)ms")
	server_stop
	provoke 'cannot find the master' -n "${hosts[@]}" nightly true
	background "$NETFLOCK" "${hosts[@]}" --if-unreachable wait -w 10m nightly true
	wait_until file_said "$ERR" outage
	server_cont
	finish
	assert_status 0
}

@test "the keeper is killed" {
	hold nightly
	wait_until pgrep -x -P "$HOLDER" lock-keeper
	kill -KILL "$(pgrep -x -P "$HOLDER" lock-keeper)"
	holder_ends
	assert_entry 'keeper process was killed'
}

@test "the command is missing, too slow, or asks for its own lock" {
	run -127 --separate-stderr netflock nightly no-such-command
	assert_stderr_matches 'cannot run'
	explains 126 'cannot run' nightly "$PAGE"
	explains 124 'ran longer than' -T 100ms nightly sleep 1000
	provoke 'wait for itself' nightly "$NETFLOCK" nightly true
}

@test "a variable in NETFLOCK_URL is refused until it is expanded" {
	run --separate-stderr env NETFLOCK_URL='$REDIS_URL' "$NETFLOCK" nightly true 3>&- 4>&-
	assert_entry 'bad URL'
	assert_stderr_matches NETFLOCK_URL
	cured nightly true
}

@test "the configuration or the command line is wrong" {
	install -m 600 <(echo 'ttl = "1m') "$BATS_TEST_TMPDIR/conf"
	explains 78 'conf:1: .*quotes' --config "$BATS_TEST_TMPDIR/conf" nightly true
	explains 78 %2F -u redis://:a/b@db1 nightly true
	provoke 'odd number' -u "$NETFLOCK_URL" -u "$BATS_TEST_TMPDIR/other" nightly true
	explains 78 'no such directory' -u "file:$BATS_TEST_TMPDIR/none" nightly true
	explains 64 'before NAME' nightly -n true
	explains 64 'invalid duration' -w soon nightly true
	explains 64 'smallest --ttl' -k 1m nightly true
	explains 64 '--nonblock and --wait' -n -w 1m nightly true
	explains 64 'netflock run release' release -- make all install
	cured run release -- true
}

@test "the status of a crontab names its active host" {
	netflock --crontab <(echo '0 0 29 2 * true') shop
	typed 'netflock status shop'
	assert_output_line '.* active .*'
}
