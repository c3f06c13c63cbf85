#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,connection
# How status copes with a server whose replies are malformed or lost.
# shellcheck disable=SC2154
load ../../lib/bats/common
load ../../lib/bats/proxy

teardown() {
	proxy_end
	common_teardown
}

@test "a malformed reply to SCAN fails the listing, which would otherwise look complete" {
	local reply
	for reply in '*1\r\n+0' '*3\r\n+0\r\n*0\r\n*0' '*2\r\n+\r\n*0' '*2\r\n+123456789012345678901234\r\n*0'; do
		proxy "scan 0 => reply $reply"
		try status --json -u "$PROXY"
		assert_equal "$status:$output:$stderr" "69::netflock: unexpected reply from the server: 'scan'" "$reply"
	done
}

@test "a listing follows the largest cursor" {
	netflock acquire -t 1h "$lock"
	proxy 'scan 0 => reply *2\r\n+18446744073709551615\r\n*0' 'scan 18446744073709551615 => rewrite 18446744073709551615 0'
	try status --names -u "$PROXY"
	assert_equal "$status:$output:$stderr" "0:$lock:"
}

@test "once the server has answered, a lost request is repeated after --io-timeout" {
	proxy 'eval.*\{second\}#1 => lose'
	try status --names -u "$PROXY" --connect-timeout "$(stretch 20000)ms" --io-timeout "$(lasting 100)ms" first second
	assert_equal "$status:${lines[*]}:$stderr" '0:first second:'
}
