#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Managed services, proxies and servers that imitate Redis (docs/guarantees.md), emulated in front of a real server.
# shellcheck disable=SC2154,SC2016
load ../../lib/bats/common
load ../../lib/bats/proxy

setup() {
	common_setup
	$R FLUSHALL >/dev/null
	$R SCRIPT FLUSH >/dev/null
}
teardown() {
	proxy_end
	common_teardown
}

# assert_finding CHECK LEVEL MESSAGE [WORD=VALUE]...: doctor has printed this line.
assert_finding() {
	local text
	text=$(BEGINS='' sentence "${@:3}")
	sed -nE "s/^$2 +$1: //p" <<<"$output" | grep -qxE -e "$text" || fail "no $2 of $1 matches '$text':" "$output"
}
# assert_refused MESSAGE [OPTION]...: run and doctor give this reason.
assert_refused() {
	try -u "$PROXY" "${@:2}" "$lock" -- true
	assert_status 69
	assert_said_only lock-not-run trouble=@"$1"
	try doctor -u "$PROXY" "${@:2}"
	assert_status 1
	assert_finding '(run|server)' problem "$1"
}
# assert_hands_over [OPTION]...: a waiter gets the lock after its holder.
assert_hands_over() {
	hold "$lock" -u "$PROXY" "$@"
	background "$NETFLOCK" -v -u "$PROXY" "$@" "$lock" -- true
	local waiter=$PID
	wait_for_line "$ERR" waiting
	release_holder
	assert_status 0
	finish "$waiter"
	assert_status 0
}

@test "Dragonfly: every script that is sent allows undeclared keys in its first line" {
	local protocol
	proxy
	$R SCRIPT FLUSH >/dev/null
	for protocol in netflock redis-py python-redis-lock portalocker; do
		hold "$lock" -u "$PROXY" --protocol $protocol
		try status -u "$PROXY" --protocol $protocol "$lock"
		assert_status 0
		release_holder
		assert_status 0
		try doctor -u "$PROXY" --protocol $protocol
		assert_status 0
	done
	try reset -u "$PROXY" "$lock"
	assert_between "$(grep -c '^[a-z_]* EVAL --!df flags=allow-undeclared-keys\\n' "$ASKED")" 10 100 scripts
	# The test for the permission +eval is no script: the server rejects its arguments.
	assert_equal "$(grep '^[a-z_]* EVAL ' "$ASKED" | grep -vE 'EVAL (--!df flags=allow-undeclared-keys\\n|return none$)')" ""
}

@test "TIME is refused in scripts: run and doctor name it, and redis-py works" {
	local call
	# The errors of a forbidden command, an unknown one, and a wrong call, which stands for any other text.
	for call in "'SAVE'" "'NOTIME'" "'TIME','x'"; do
		proxy "eval => rewrite 'TIME' $call"
		$R SCRIPT FLUSH >/dev/null
		assert_refused refuses-time
		assert_finding status warning has-no-command command=time
	done
	assert_hands_over --protocol redis-py
}

@test "SUBSCRIBE is refused: a waiter and doctor name it, and -n and redis-py work" {
	local refusal
	for refusal in "reply -unsupported command 'subscribe'" 'reply -ERR not offered here' close; do
		proxy "subscribe => $refusal"
		hold "$lock" -u "$PROXY" -n
		assert_refused refuses-subscribe
		release_holder
		assert_status 0
		assert_refused refuses-subscribe --protocol portalocker
		assert_hands_over --protocol redis-py
	done
}

@test "a proxy closes the connection at CLIENT SETNAME: run and doctor name it, and the command does not run" {
	local protocol
	proxy 'client|hello|select => close'
	for protocol in netflock redis-py portalocker; do
		assert_refused refuses-setname --protocol $protocol
	done
	try -u "$PROXY?db=2" "$lock" -- echo ran
	assert_status 69
	assert_said_only lock-not-run trouble=@refuses-setname
	assert_output ""
}
