#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab,operator
# status of a crontab as a whole.  No job is due while two hosts take part, so no standby waits.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

metric() { netflock status --prometheus "${@:2}" | sed -n "s/^netflock_crontab_$1{.*} //p" | xargs; }

@test "the name of a crontab shows its hosts and jobs, also as JSON and metrics" {
	clock 03:15
	crontab "$(entry b @monthly)" "$(entry a @monthly)"
	TZ=UTC0 on_host web2
	TZ=UTC0 on_host web1
	local name rest
	rest="AGE ago $(id -un) $(fleet '.hosts[0] | .zone, .file_hash')"
	try status shop
	assert_equal "$(timeless | head -n 6)" "$(printf '%s\n' 'shop: crontab on 2 hosts' ' files agree' '' \
		'HOST ROLE LAST PASS USER ZONE FILE HASH' "web1 standby $rest" "web2 active $rest")"
	assert_equal "$(tail -n +8 <<<"$output")" "$(netflock status --all 'shop/*')"
	assert_equal "$(fleet '.problem, .files_agree, (.hosts[] | .host, .role), (.jobs | map(.name) | sort[])')" \
		'null true web1 standby web2 active shop/a shop/b'
	assert_equal "$(metric host_active shop 'shop/*')" '0 1'
	assert_equal "$(netflock status --prometheus shop shop/a)" "$(netflock status --prometheus)"
	assert_equal "$(netflock status --all --names 'shop/*' | sort | xargs)" 'shop/a shop/b'
	assert_equal "$(netflock status --all --json | jq length)" 2
	for name in shop {,--match=}'shop/'{'*','?*'} ''; do
		try status --check ${name:+"$name"}
		assert_equal "$status:$output:$stderr" 0:: "--check $name"
	done
	assert_equal "$(metric broken)" 0
}

@test "a crontab shows all of its jobs, even more than one batch of requests" {
	seq -f '@yearly true %g' 800 >"$FILE"
	quiet_pass --ttl 10m --io-timeout "$(stretch 2000)ms"
	assert_equal "$(fleet '.jobs | length')" 800
}

@test "no stored hash depends on a password in the command of a named job" {
	local password
	for password in one two; do
		$R FLUSHALL
		crontab '# netflock: job' "@daily dump --password=$password %$password"
		quiet_pass
		echo "$(fleet '.hosts[].file_hash') $($R HGET 'netflock:{shop/}:freed:#roster' catalog)" >>hashes
	done
	assert_equal "$(sort -u hashes | grep -c ' job$')" 1
}
