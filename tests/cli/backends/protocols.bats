#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=backends
# --protocol: locks of other programs.
# shellcheck disable=SC2154,SC2086,SC2034
load ../../lib/bats/common
load ../../lib/bats/rights

@test "the manual's rights for locks of libraries are enough, and none is missing unnoticed" {
	local words protocol user="--user nf-python --password-file $BATS_TEST_TMPDIR/password"
	mapfile -t words < <(rule nf-python)
	assert_equal "$($R "${words[@]}")" OK
	echo PASSWORD >"$BATS_TEST_TMPDIR/password"
	chmod 600 "$BATS_TEST_TMPDIR/password"
	$R ACL LOG RESET
	for protocol in python-redis-lock redis-py redilock; do
		hold "$lock" $user --protocol $protocol
		background "$NETFLOCK" $user --protocol $protocol "$lock" -- true
		wait_until is_told_of "$PID"
		try reset --protocol $protocol $user "$lock"
		assert_status 0
		finish "$HOLDER"
		assert_status 76
		finish
		assert_status 0
		try reset-all --force --protocol $protocol $user --match "$lock"
		assert_status 0
		try renew --protocol $protocol $user "$lock" none
		assert_status 1
	done
	assert_equal "$($R ACL LOG)" ""
	$R ACL DELUSER nf-python
}
is_told_of() { $R CLIENT LIST | grep -qE " name=netflock-$1 .*( sub=1 | cmd=blpop )"; }

@test "doctor touches no keys but those of such a lock" {
	$R ACL SETUSER near on '>x' "~$lock*" '&*' +@all
	$R ACL LOG RESET
	REDISCLI_AUTH=x try doctor --protocol redis-py --user near "$lock"
	assert_status 0
	assert_equal "$($R ACL LOG)" ""
	$R ACL DELUSER near
}

@test "a lock without an end that cannot be given back is said to stay" {
	# shellcheck disable=SC2016  # for the inner shell
	try --protocol redis-py --ttl none "$lock" -- sh -c 'echo "${NETFLOCK_TTL_MS-none}"'
	assert_output none
	hold "$lock" --protocol redis-py --ttl none --io-timeout 100ms
	server_kill
	release_holder
	assert_holder_said left-for-ever
	server_restart
}

@test "a script that gives its lock back lives on, even if the server had ended its subscription; one that may not listen is told" {
	cat >"$BATS_TEST_TMPDIR/script" <<-'EOF'
		token=$("$NETFLOCK" acquire --protocol redis-py --pid $$ "$1") || exit
		"$NETFLOCK" renew --protocol redis-py -t 1h "$1" "$token" || exit
		sleep 0.3
		$R CLIENT KILL TYPE pubsub >&2
		sleep 0.3
		$R PTTL "$1"
		"$NETFLOCK" release --protocol redis-py "$1" "$token" || exit
		sleep 0.3
		echo lives
	EOF
	export NETFLOCK R
	run --separate-stderr sh "$BATS_TEST_TMPDIR/script" "$lock"
	assert_status 0
	assert_equal "${lines[1]}" lives
	assert_between "${lines[0]}" 3500000 3600000 "ms left"
	$R ACL SETUSER deaf on '>x' '~*' resetchannels +@all
	REDISCLI_AUTH=x try acquire --protocol redis-py --user deaf --pid $$ "$lock"
	assert_status 77
	$R ACL DELUSER deaf
	assert_equal "$($R EXISTS "$lock")" 0
}

@test "netflocks can be nested whatever token was chosen; who would wait for himself is told so, and nobody else" {
	local token
	for token in é web1 'a, b'; do
		# shellcheck disable=SC2016
		run --separate-stderr "$NETFLOCK" "$lock.0" -- "$NETFLOCK" --protocol redis-py --token "$token" "$lock" -- sh -c '
			"$NETFLOCK" --protocol redis-py "$0.1" -- "$NETFLOCK" "$0.2" -- echo nested
			"$NETFLOCK" --protocol redis-py -n "$0" -- true
			echo $?
			$R SET "$0.3" "$1" >&2
			"$NETFLOCK" --protocol redis-py --token "$1" -n "$0.3" -- true
			echo $?
			$R DEL "$0.3" >&2' "$lock" "$token"
		assert_output $'nested\n64\n75'
	done
}

@test "tokens of any bytes can be chosen, and reset; an empty one is nobody's" {
	try --protocol python-redis-lock --token $'web1 \xff,' "$lock" -- $R GET "lock:$lock"
	assert_output $'web1 \xff,'
	try --protocol redis-py --token "$(printf %576s x)" "$lock" -- true
	assert_status 64
	[[ $stderr == *"(use 1 to 575 bytes)"* ]] || fail "$stderr"
	printf 'SET %s "a\\x00b" EX 100\n' "$lock" | $R
	try reset --protocol redis-py --token "$(printf 'a\0b' | sha1sum | cut -c-40)" "$lock"
	assert_status 0
	assert_equal "$($R EXISTS "$lock")" 0
	$R SET "lock:$lock" ""
	try --protocol python-redis-lock -w 300ms "$lock" -- true
	assert_status 75
	assert_equal "$($R DEL "lock:$lock")" 1
}

@test "a reset frees these locks at once, and is not waited for" {
	local verb
	hold "$lock" --protocol redis-py
	for verb in "reset $lock" "reset-all --force --match $lock"; do
		try $verb --protocol redis-py -w 8
		assert_status 64
		assert_said unawaited option="--wait 8" protocol=redis-py
	done
	release_holder
	assert_status 0
}

# -------------------------------------------------------------------------------------------------------- the scripts

# lua SCRIPT COUNT KEY... ARG...: the elements of its reply on one line.
lua() {
	local words
	mapfile -t words < <($R EVAL "$(<"$HERE/build/lua/$1.lua")" "${@:2}")
	echo "${words[*]}"
}
server_info() { $R INFO server | sed -nE "s/^$1:([0-9a-f]+).*/\\1/p"; }
assert_expiry() { assert_between "$($R PTTL "${3:-$lock}")" "$1" "$2" "ms left"; }
SHA1_OF_A=86f7e437faa5a7fce15d1ddcb9eaeaea377667b8

@test "a key is acquired only if it is free, or has a token that nobody else can have" {
	assert_equal "$(lua key_acquire 1 "$lock" a 0 1 '')" 'ok -1 '
	assert_equal "$(lua key_acquire 1 "$lock" a 0 1 '')" 'ok -1 '
	assert_equal "$(lua key_acquire 1 "$lock" a 600000 '' '')" "busy -1 a $SHA1_OF_A"
	assert_equal "$(lua key_acquire 1 "$lock" b 600000 1 '')" "busy -1 a $SHA1_OF_A"
	assert_equal "$(lua key_acquire 1 "$lock" a 600000 1 '')" 'ok -1 '
	assert_expiry 300000 600000
	$R SET "$lock" "$(printf %0700d 0)"
	assert_matches "$(lua key_inspect 1 "$lock" '' 0 '' '')" '^busy -1 0{601} [0-9a-f]{40}$'
	$R RPUSH "$lock.list" a
	assert_equal "$(lua key_acquire 1 "$lock.list" list 600000 1 '')" 'wrongtype -1 list'
	assert_equal "$(lua key_release 1 "$lock.list" list 1000 '' '')" lost
}

@test "a server votes only with enough uptime, and tells its run id" {
	local id uptime word ms rest
	id=$(server_info run_id) uptime=$(server_info uptime_in_seconds)
	read -r word ms rest < <(lua key_acquire 1 "$lock" a 600000 1 $((uptime + 1000)))
	assert_equal "$word $rest" "young $id"
	assert_between "$ms" 700000 1000000 "ms until it votes"
	assert_equal "$(lua key_inspect 1 "$lock" '' 0 '' 0)" gone
	assert_equal "$(lua key_acquire 1 "$lock" a 0 1 "$uptime")" "ok -1  $id"
	assert_equal "$(lua key_acquire 1 "$lock" b 0 1 $((uptime + 1000)))" "busy -1 a $SHA1_OF_A"
}

@test "a renewal reports the lease that was left, never shortens it, and creates no key" {
	assert_equal "$(lua key_renew 1 "$lock" a 600000 '' '')" gone
	$R SET "$lock" a
	assert_equal "$(lua key_renew 1 "$lock" b 600000 '' '')" lost
	assert_equal "$(lua key_renew 1 "$lock" a 600000 1 '')" endless
	assert_equal "$(lua key_renew 1 "$lock" a 0 '' '')" 'ok -1'
	assert_equal "$(lua key_renew 1 "$lock" a 600000 '' '')" 'ok -1'
	assert_matches "$(lua key_renew 1 "$lock" a 200000 1 '')" '^ok [3-6][0-9]{5}$'
	assert_expiry 300000 600000
}

@test "a release needs the token or its digest, leaves one signal, and notifies a keeper only if it is asked to" {
	local signal=$lock.signal
	$R CONFIG RESETSTAT
	$R MSET "$lock" '' "$signal" other
	assert_equal "$(lua key_release 2 "$lock" "$signal" '' 600000 returned '')" lost
	assert_equal "$($R GET "$signal")" other
	$R SET "$lock" a
	assert_equal "$(lua key_release 2 "$lock" "$signal" '' 600000 '' $SHA1_OF_A)" ok
	assert_expiry 300000 600000 "$signal"
	assert_equal "$(lua key_release 2 "$lock" "$signal" a 2000000 returned '')" gone
	assert_expiry 1700000 2000000 "$signal"
	assert_equal "$($R LRANGE "$signal" 0 -1)" 1
	assert_equal "$(lua portalocker_look 1 "$lock" '') $($R EXISTS "$lock")" '0 0'
	[[ $($R INFO commandstats) != *cmdstat_publish* ]] || fail "something was published"
}

@test "a replica does not say that a lock is free, lost or without subscribers" {
	local replies=() reply
	server_tcp
	$R SET "$lock" a
	$R REPLICAOF 127.0.0.1 "$SERVER_PORT"
	replies+=("$(lua key_renew 1 "$lock" b 1000 '' '')" "$(lua key_renew 1 "$lock.free" b 1000 '' '')")
	replies+=("$(lua key_release 1 "$lock" b 1000 '' '')" "$(lua key_acquire 1 "$lock.free" b 1000 1 1000000)")
	replies+=("$(lua portalocker_look 1 "$lock.free" '')")
	$R REPLICAOF NO ONE
	for reply in "${replies[@]}"; do assert_matches "$reply" READONLY; done
}
