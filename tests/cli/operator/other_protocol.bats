#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,backends
# A stuck lock of a Python library is found by someone who does not know its protocol, or its exact name.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/by_hand
load ../../lib/bats/rights
load ../../lib/bats/suggested

UUID=0cc175b9c0f1b6a831c399e269772661

setup() {
	common_setup
	$R FLUSHALL >/dev/null
}

# The long timeout keeps the lookup from giving up on a slow machine.
ask() { by_hand --io-timeout 1m "$@"; }
calls() { $R INFO commandstats | sed -nE "s/^cmdstat_$1:calls=([0-9]+).*/\1/p"; }
# assert_leads_to NAME: the call that was suggested shows that lock.
assert_leads_to() {
	follow "is in use; see $CALL"
	assert_equal "${output%%$'\n'*}" "$1: held" "of $ADVICE"
}

@test "status and reset lead from each protocol to the lock of another, and leave it alone" {
	local held asked command token
	for held in netflock redis-py python-redis-lock redilock; do
		token=$(netflock acquire --protocol $held --ttl 1h "$lock")
		for asked in netflock python-redis-lock portalocker; do
			[ $asked != $held ] || continue
			for command in 0:status 1:reset; do
				try ${command#*:} --io-timeout 1m --protocol $asked "$lock"
				assert_status "${command%:*}"
				assert_said other-protocol protocol=$held
			done
			assert_leads_to "$lock"
		done
		netflock release --protocol $held "$lock" "$token"
		$R FLUSHALL
	done
}

@test "a run under the wrong protocol does not hide the library's lock" {
	$R SET "lock:$lock" $UUID
	netflock "$lock" true
	ask status "$lock"
	assert_leads_to "$lock"
}

@test "a key that was copied with its prefix leads to its lock" {
	local protocol
	$R SET lock:import Zk3vQ8mB1xTn5cWy7RaL0pDe
	for protocol in netflock python-redis-lock; do
		ask status --protocol $protocol lock:import
		assert_leads_to import
	done
	netflock acquire --ttl 1h job
	ask reset 'netflock:{job}'
	assert_leads_to job
}

@test "without a terminal, status and reset give the hint too, except in output that programs read" {
	local command
	$R SET "$lock" $UUID
	$R CONFIG RESETSTAT
	for command in status reset; do
		try $command "$lock"
		assert_said other-protocol protocol=redis-py
	done
	assert_equal "$(calls scan)" ''
	for command in 'status '{-q,--json,--check,'--max-age 1h',--names,--prometheus,'--log json'} 'reset -q' history; do
		try $command "$lock"
		[[ $stderr != *redis-py* ]] || fail "$command: $stderr"
	done
}

@test "each documented user gets the hints that it may read, and no denial" {
	local user command asked expected words
	[ -n "$($R EVAL 'return redis.acl_check_cmd and 1' 0)" ] || skip 'a script cannot check its permissions'
	$R SET "lock:$lock" $UUID
	hold "$lock" --protocol portalocker
	while read -r user command asked expected; do
		mapfile -t words < <(rule "$user")
		$R "${words[@]}"
		$R ACL LOG RESET
		NETFLOCK_URL=unix://$user:PASSWORD@$SERVER_DIR/s try "$command" --protocol "$asked" "$lock"
		assert_equal "$(sed -n 's/.*: a \(.*\) lock is in use.*/\1/p' <<<"$stderr" | xargs)" "$expected" "for $user"
		NETFLOCK_URL=unix://$user:PASSWORD@$SERVER_DIR/s ask "$command" --protocol "$asked" unknown
		assert_equal "$($R ACL LOG)" '' "for $user"
	done <<-END
		nf-status status netflock portalocker
		nf-reset reset netflock portalocker
		nf-python status redis-py python-redis-lock portalocker
	END
	release_holder
}

@test "the hint fetches no large value" {
	$R SETRANGE "$lock" 2000000 x
	$R SET "lock:$lock" $UUID
	$R CONFIG RESETSTAT
	try status "$lock"
	assert_said_only other-protocol protocol=python-redis-lock
	assert_between "$($R INFO stats | sed -nE 's/^total_net_output_bytes:([0-9]+).*/\1/p')" 1 20000 bytes
}

@test "an application's data and a released lock are not called locks in use" {
	local shared
	$R SET "$lock" '{"user": 7}'
	$R RPUSH "lock:$lock" item
	ask status "$lock"
	refute_said other-protocol
	$R FLUSHALL
	for shared in '' --shared; do
		netflock $shared "$lock" true
		try status --protocol redis-py "$lock"
		assert_stderr ''
	done
	hold "$lock" --shared
	try status "netflock:{$lock}"
	assert_said_only other-protocol lock="netflock:{$lock}" protocol=netflock
	release_holder
}

@test "-v lists the names that a search skips, and these reach the locks" {
	local command name='celery-task-lock-5f3a9c01'
	$R SET $name 3f2b8c1e-9a47-4d05-b6e3-5c8f0a1d7e92
	for command in 'status --match celery*' 'reset-all --dry-run --match celery*'; do
		try $command --protocol redis-py
		assert_stderr_matches '^[^'$'\n'']*-v lists the names\)$'
		try $command --protocol redis-py -v
		assert_said skipped-key lock=$name
	done
	try reset --protocol redis-py $name
	follow "use $CALL"
	assert_equal "$($R EXISTS $name)" 0
}

@test "a search never offers netflock's own keys" {
	local prefix protocol command key
	for prefix in netflock lock; do
		netflock --prefix $prefix --schedule '* * * * *' job true
		netflock --prefix $prefix --pause 1h job
		netflock --prefix $prefix --shared job2 true
	done
	for protocol in redis-py redilock python-redis-lock; do
		for command in 'status --names' 'reset-all --force'; do
			try $command -v --protocol $protocol --match '*'
			assert_status 0
			[[ $output$stderr != *'{job'* ]] || fail "$command with $protocol: $output$stderr"
		done
	done
	for key in $($R KEYS '*:freed:*'); do
		ask status "$key"
		refute_said other-protocol
	done
}

@test "status lists a lock of python-redis-lock whose program has chosen its id, and reset-all frees it" {
	$R SET "lock:$lock" web1 EX 600
	try status --protocol python-redis-lock --names
	assert_output "$lock"
	try reset-all --protocol python-redis-lock --force
	assert_status 0
	assert_equal "$($R EXISTS "lock:$lock")" 0
}
