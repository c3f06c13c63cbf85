#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# No server, not a server, or one that refuses: the right status, one clear line, nothing run, nothing left behind.
# shellcheck disable=SC2086,SC2154,SC2030,SC2031,SC2016,SC2046,SC2314,SC2251,SC2034
load ../../lib/bats/common
load ../../lib/bats/several

setup_file() {
	common_setup_file
	server_tcp
}
teardown() {
	nodes_end
	[ -z "${LISTENER:-}" ] || kill "$LISTENER"
	common_teardown
}

# fails STATUS MESSAGE [WORD=VALUE]... -- ARG...: the command does not run, and this is all that is said.
fails() {
	take_message "${@:2}"
	try "${ARGS[@]}" -- echo ran
	assert_status "$1"
	assert_output ""
	assert_said_only "${MESSAGE[@]}"
}

# listen COMMAND...: what answers on a free port of 127.0.0.1 ($PORT), for each connection.
listen() {
	background python3 -c '
import socket, subprocess, sys
s = socket.socket()
s.bind(("127.0.0.1", 0))
s.listen(8)
print(s.getsockname()[1], flush=True)
while True:
    c, _ = s.accept()
    subprocess.call(sys.argv[1:], stdin=c, stdout=c, stderr=subprocess.DEVNULL)
    c.close()
' "$@"
	LISTENER=$PID
	wait_for_line "$OUT" '[0-9]'
	PORT=$(cat "$OUT")
}

# run_on_localhost BIND [ADDRESS]: in new namespaces, whose only address besides 127.0.0.1 and ::1 is ADDRESS.
run_on_localhost() {
	mount --bind hosts /etc/hosts
	ip link set lo up
	[ -z "${2:-}" ] || ip address add "$2" dev lo
	trap 'kill -KILL "$server"; wait' EXIT
	"$TESTS/lib/tools/redis-server.sh" --bind "$1" --save '' --logfile log &
	server=$!
	until redis-cli -h "$1" PING &>/dev/null; do kill -0 "$server"; done
	"$NETFLOCK" -u redis://localhost job -- echo ran
}

@test "localhost reaches a server on either loopback address, whichever addresses the host has" {
	needs_namespaces
	local bind address
	cd "$BATS_TEST_TMPDIR"
	printf '%s localhost\n' 127.0.0.1 ::1 >hosts
	export -f run_on_localhost
	for bind in 127.0.0.1 ::1; do
		for address in '' 192.0.2.1/32 2001:db8::1/128; do
			run --separate-stderr unshare --net --mount bash -ec 'run_on_localhost "$@"' - "$bind" "$address" 3>&- 4>&-
			assert_equal "$status $output" "0 ran" "server on $bind, host with '$address': $stderr"
		done
	done
}

@test "the database in the URL is used, and is another world" {
	hold "$lock" -u "$NETFLOCK_URL?db=3"
	try -n -u "$NETFLOCK_URL?db=3" "$lock" -- true
	assert_status 75
	try -n "$lock" -- true
	assert_status 0
	assert_equal "$($R -n 3 EXISTS "netflock:{$lock}")" 1
	try -n -u "$SERVER_TCP/3" "$lock" -- true
	assert_status 75
	release_holder
}

@test "a database that does not exist" {
	fails 78 no-database number=99 -- -u "$SERVER_TCP/99" "$lock"
	assert_equal "$($R EXISTS "netflock:{$lock}")" 1 "the lock's own hash, which the undone attempt left"
	assert_free
}

@test "a replica" {
	node second --replicaof 127.0.0.1 "$(free_port)" --replica-serve-stale-data yes
	fails 69 read-only -- --connect-timeout 300ms -u "$(node_url second)" "$lock"
	nodes_end
}

@test "a full server refuses a new lock, but not the renewal, release and hand-over of the ones it has" {
	node second
	terms 1500 100
	hold "$lock" -u "$(node_url second)" $TERMS
	background "$NETFLOCK" -u "$(node_url second)" "$lock" -- echo next
	wait_until second_waits
	on second CONFIG SET maxmemory 1 >/dev/null
	fails 69 full lock="other.$lock" -- --connect-timeout 300ms -u "$(node_url second)" "other.$lock"
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	finish
	assert_status 0
	assert_equal "$(cat "$OUT")" next
	nodes_end
}
second_waits() { [ "$(on second ZCARD "netflock:{$lock}:queue")" = 1 ]; }

@test "a Sentinel is named, and what to do" {
	node a
	sentinel second a
	fails 78 sentinel -- -u "$(node_url second)" "$lock"
	try status -u "$(node_url second)"
	assert_status 78
	assert_said_only sentinel-seen
}

@test "a part of a lock is of another type: 78, and nobody has the lock" {
	local part
	for part in queue waiters leases holders; do
		$R FLUSHALL >/dev/null
		$R SET "netflock:{$lock}:$part" x >/dev/null
		try -n --shared "$lock" -- echo ran
		assert_status 78
		assert_output ""
		assert_said_only other-version key="netflock:{$lock}:$part"
		assert_equal "$($R KEYS '*')" "netflock:{$lock}:$part"
	done
}

@test "a reply that trickles in does not stretch the time" {
	local began
	listen sh -c 'while printf "*"; do sleep 0.05; done'
	began=$(now)
	fails 69 lock-not-run trouble=@no-reply -- --connect-timeout 400ms -u "redis://127.0.0.1:$PORT" "$lock"
	assert_took $(($(now) - began)) 0 $((400 + $(stretch 300))) ms
}
