#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=connection,docs
# Follow the advice of docs/operations.md and of doctor on a server that also holds an application's data.
# shellcheck disable=SC2154,SC2030,SC2031  # bats sets output, and runs each test in a subshell
load ../../lib/bats/common

# Each test has its own server, because the shared one has no configuration file.
setup() {
	common_setup
	DATA=$(mktemp -d "$SERVER_DIR/XXX")
	CONF=$DATA/redis.conf
	export NETFLOCK_URL=unix://$DATA/s
	echo 'save ""' >"$CONF"
	start "$CONF"
	app SET app data
}
teardown() {
	crash
	common_teardown
}

app() { redis-cli -s "$DATA/s" "$@"; }
is_up() { [[ $(app PING) =~ PONG|NOAUTH ]]; }
info_has() { [ "$(app INFO | grep -cF "$1")" = "$(wc -l <<<"$1")" ]; }
start() {
	background "$TESTS/lib/tools/redis-server.sh" "$@" --port 0 --unixsocket "$DATA/s" --dir "$DATA"
	APP=$PID
	wait_until is_up
}
crash() { kill -KILL "$APP" && finish "$APP"; }
restart() { crash && start "$@"; }
finding() { netflock doctor | grep -E "^[a-z]+ +$1: "; }

# Run the CONFIG commands of a text and wait for its INFO fields, in the order given.
follow() {
	local words
	while read -ra words; do
		if [ "${words[0]}" = CONFIG ]; then
			assert_equal "$(app "${words[@]}")" OK "${words[*]}"
			[ "${words[2]-}" != requirepass ] || export REDISCLI_AUTH=${words[3]}
		else
			wait_until info_has "${words[0]}"$'\n'"${words[2]}"
		fi
	done < <(tr -d '`' <<<"$1" | grep -oE 'CONFIG (REWRITE|SET [a-z-]+ \w+)|aof_\w+:0 and aof_\w+:0')
}

# Stop at CONFIG REWRITE and crash.  The log is written slowly, so advice that waits too late loses the data.
follow_and_crash() {
	assert_matches "$1" 'CONFIG REWRITE'
	assert_equal "$(app CONFIG SET rdb-key-save-delay 500000)" OK
	follow "${1%%CONFIG REWRITE*} CONFIG REWRITE"
	restart "$CONF"
}

fill_cache() { app -r 100 EVAL 'return redis.call("SETRANGE", table.concat(redis.call("TIME")), 99999, "x")' 0; }

@test "preparing a server as the manual says keeps the data and requires the password after a crash" {
	app CONFIG REWRITE # writes "user default on nopass", which overrides requirepass in the file
	follow_and_crash "$(sed -n '/^## Preparing a server/,/^## /p' "$HERE/docs/operations.md")"
	assert_equal "$(app GET app)" data
	netflock -n "$lock" true
	unset REDISCLI_AUTH
	assert_matches "$(app GET app)" NOAUTH
}

@test "doctor's persistence advice keeps the data after a crash" {
	follow_and_crash "$(finding persistence)"
	assert_equal "$(app GET app)" data
	follow "$(finding persistence)" # about appendfsync
	restart "$CONF"
	assert_matches "$(finding persistence)" ^ok
}

fail_snapshot() {
	mkdir -p "$DATA/dump.rdb/full" # the new file cannot be renamed to this
	app BGSAVE
	wait_until info_has rdb_last_bgsave_status:err
}

@test "after the advice of the manual, of doctor or of the error, a failed snapshot stops no job" {
	local text
	app CONFIG SET save '3600 1'
	hold "$lock" --ttl 1h
	fail_snapshot
	try --connect-timeout 100ms "$lock.b" -- true
	assert_status 69
	for text in "$stderr" "$(finding snapshots)" "$(sed -n '/^## Preparing a server/,/^## /p' "$HERE/docs/operations.md" | grep stop-writes)"; do
		app CONFIG SET stop-writes-on-bgsave-error yes
		follow "$text"
		netflock -n "$lock.b" -- true
	done
	release_holder
	assert_status 0
}

@test "doctor's eviction advice is permanent, and warns that a full cache refuses writes" {
	app CONFIG SET maxmemory 4mb
	app CONFIG SET maxmemory-policy allkeys-lru
	app CONFIG REWRITE
	assert_equal "$(fill_cache | sort -u)" 100000
	run finding eviction
	assert_output_matches 'refuses writes.*cache'
	follow "$output"
	assert_matches "$(fill_cache)" OOM
	restart "$CONF"
	assert_matches "$(finding eviction)" ^ok
}

@test "reset-all deletes an application's string only with a Python protocol, and --dry-run shows it" {
	app SET lock:door open
	netflock reset-all --force
	try reset-all --protocol python-redis-lock --dry-run
	assert_output_matches door
	assert_equal "$(app GET lock:door)" open
	netflock reset-all --protocol python-redis-lock --force
	assert_equal "$(app EXISTS lock:door) $(app GET app)" '0 data'
}
