#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# Where doctor's findings come from: the connection, CONFIG or INFO, the options, several servers, a directory and PATH.
# shellcheck disable=SC2154,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/proxy
load ../../lib/bats/several

setup() {
	common_setup
	cd -P "$BATS_TEST_TMPDIR" || return
}
teardown() {
	proxy_end
	nodes_end
	server_set maxmemory 0
	common_teardown
}

doctor() { try doctor "$@"; }
# assert_finding LEVEL CHECK MESSAGE [WORD=VALUE]...
assert_finding() { assert_output_line "$1 +$2: $(answer "${@:3}")"; }
# The checks of all findings, in order.  Those of the kernel depend on the host.
assert_checks() { assert_equal "$(awk '$2 != "kernel:" { printf "%s", $2 }' <<<"$output" | tr : ' ')" "$* " checks; }
# replies COMMAND LINE...: a rule that answers COMMAND with these lines.
replies() {
	local text
	printf -v text '%s\r\n' "${@:2}"
	printf '%s => reply $%d\\r\\n%s\\r\\n' "$1" "${#text}" "$(printf '%s\\r\\n' "${@:2}")"
}

@test "a server that does not listen is reported with its addresses and the source of the URL" {
	doctor -u "$PWD/none"
	assert_status 1
	assert_checks reach flock
	assert_finding problem reach not-reached server="$PWD/none" question=@does-it-run source='command line'
	server_tcp
	server_set port 0
	NETFLOCK_URL=$SERVER_TCP doctor
	assert_finding problem reach not-reached why='connection refused' question=@does-it-run source='environment NETFLOCK_URL'
	doctor -u "redis://localhost:$SERVER_PORT"
	assert_output_line 'problem +reach: .*; tried (::1 \([^)]*\), )?127\.0\.0\.1 \(Connection refused\)(, ::1 \([^)]*\))?; is the server .*'
}

@test "a host name that is not resolved is reported as such" {
	needs_preload
	LD_PRELOAD=$TOOLS/nameshim.so doctor -u redis://hangs --connect-timeout 50ms
	assert_status 1
	assert_output_line "problem +reach: .*; $(answer is-the-name-right) The URL is from: command line"
}

@test "without HELLO and CONFIG, the facts come from INFO" {
	proxy 'hello|config => reply -ERR unknown command' "$(replies info redis_version:6.2.1 redis_mode:standalone role:slave master_host:db2 \
		master_port:7 maxmemory:999 used_memory:420 maxclients:50 connected_clients:7 connected_slaves:3 \
		maxmemory_policy:allkeys-lfu aof_enabled:1)" 'wait => reply :3'
	doctor -u "$PROXY" --wait-replicas 2
	assert_status 1
	assert_finding ok server server-is kind=redis version=6.2.1 mode=standalone
	assert_output_line "problem +role: slave of 'db2:7': it cannot grant locks; name the master"
	assert_finding ok memory memory-used percent=42
	assert_finding ok clients clients count=7 most=50
	assert_finding problem eviction evicts-managed policy=allkeys-lfu
	assert_output_line 'unknown +persistence: every change is logged \(appendonly\), but appendfsync is unknown; .*'
	assert_output_line 'ok +replicas: --wait-replicas requires 2; 3 connected; .*'
}

@test "HELLO and CONFIG count where INFO lacks a number or disagrees" {
	server_set maxmemory 99999999
	proxy 'config set => reply -ERR Unsupported CONFIG parameter: netflock-doctor' 'config get maxclients => reply *2\r\n+maxclients\r\n+60' \
		"$(replies info redis_version:1.0 redis_mode:sentinel role:slave maxmemory:unknown used_memory:25000000 connected_clients:0 \
			maxmemory_policy:allkeys-lfu aof_enabled:1)"
	doctor -u "$PROXY"
	assert_status 0
	assert_finding ok server server-is mode=standalone
	assert_finding ok role master
	assert_finding ok memory memory-used percent=25
	assert_finding ok clients clients count=0 most=60
	assert_finding ok eviction evicts-nothing
	assert_finding warning persistence may-overlap finding=@saves-nothing time=10s
}

@test "in a cluster, its size and its timeout are judged against the URL and the lease" {
	local takes='and a failover takes up to 42s \(cluster-node-timeout 20000\)'
	proxy 'hello => reply -ERR unknown command' "$(replies info redis_version:7.0.0 redis_mode:cluster)" \
		"$(replies 'cluster info' cluster_size:3)" 'config get cluster-node-timeout => reply *2\r\n+cluster-node-timeout\r\n+20000'
	doctor -u "$PROXY"
	assert_finding warning server server-of-a-cluster finding=@server-is mode=cluster
	assert_output_line "ok +outage: $(answer survives time=42s lease=52s), $takes"
	doctor -u "$PROXY" --ttl 30s
	assert_output_line "warning +outage: $(answer survives time=21s lease=30s), $takes; it would stop running jobs: .*"
}

@test "a library's lock is proved, and its kind decides which outage a job survives" {
	doctor --protocol redis-py --ttl none
	assert_status 0
	assert_checks settings reach tls login server role latency clock memory clients eviction persistence snapshots outage run flock
	assert_output_line 'ok +run: a lock of redis-py was acquired and released'
	assert_output_line 'ok +outage: a job survives any outage \(--ttl none\)'
	doctor --protocol portalocker
	assert_output_line "ok +outage: $(answer survives) if its connection stays open"
	$R ACL SETUSER reader on '>pw' '~*' '&*' +@all -set -eval -evalsha >/dev/null
	REDISCLI_AUTH=pw doctor --protocol redis-py --user reader
	assert_status 1
	assert_output_line "problem +run: .*'reader'.*"
}

@test "each of several servers is examined, and the lock needs a majority" {
	node a
	node b
	# New servers cannot vote, unless their age is unknown.
	on a ACL SETUSER default -info >/dev/null
	on b ACL SETUSER default -info >/dev/null
	doctor -u "$NODES_DIR/a/s" -u "$NODES_DIR/b/s" -u "$NETFLOCK_URL"
	assert_status 0
	assert_equal "$(grep -c '^ok  *run: a lock of redis-py was' <<<"$output")" 1 "servers that report their age"
	assert_finding warning run lacks-info user=default grant=@grant rules=+info
	assert_equal "$(grep -c ' outage: ' <<<"$output")" 1 "findings about an outage"
	assert_finding ok outage survives time=21s lease=30s
	assert_output_line 'ok +run: a lock on a majority of 3 servers was acquired and released'
	on a ACL SETUSER default +info >/dev/null
	on b ACL SETUSER default +info >/dev/null
	doctor -u "$NODES_DIR/a/s" -u "$NODES_DIR/b/s" -u "redis://$(address a)" --connect-timeout "$(lasting 500)ms"
	assert_status 1
	assert_finding problem server same-server one="$NODES_DIR/a/s" other="$(address a)"
	assert_equal "$(grep -c ' server: .*same server' <<<"$output")" 1 "servers that are named twice"
	doctor -u "$PWD/none" -u "$PWD/gone" -u "$PWD/lost" --connect-timeout 50ms
	assert_equal "$(grep -c '^problem  *reach: ' <<<"$output")" 3 "servers that are not reached"
	assert_output_line 'problem +run: .*'
	[[ $output != *'same server'* ]] || fail "$output"
}

@test "a directory is proved with a file that is deleted, and a named lock must be readable" {
	local file
	mkdir locks
	doctor -u "file:$PWD/locks"
	assert_status 0
	assert_checks reach run flock
	assert_output_line "ok +reach: '$PWD/locks' exists; its locks apply to this host only"
	assert_output_line 'ok +run: a new file was locked there, and deleted'
	assert_equal "$(ls -A locks)" ''
	doctor -u "file:$PWD/locks" job
	assert_output_line "ok +lock: '$PWD/locks/job'"
	# This lock has two files.
	for file in %2Ejob .job; do
		ln -s "$file" "locks/$file"
		doctor -u "file:$PWD/locks" .job
		assert_status 1
		assert_output_line "problem +lock: cannot open '$PWD/locks/$file': (Too many levels of symbolic links|Symbolic link loop)"
		rm "locks/$file"
	done
	touch locks/job
	doctor -u "file:$PWD/locks" job
	assert_status 0
}

@test "a directory that is missing, or is a file, is a problem" {
	doctor -u "file:$PWD/none" job
	assert_status 1
	assert_checks reach flock
	assert_output_line "problem +reach: '$PWD/none': no such directory; create it, writable by all users of the locks"
	touch file
	doctor -u "file:$PWD/file/below"
	assert_output_line "problem +reach: '$PWD/file/below': Not a directory; .*"
	doctor -u "file:$PWD/file"
	assert_status 1
	assert_output_line 'problem +run: cannot lock a new file there: Not a directory'
}

@test "the flock that a shell runs, and whether a path is shared, are reported" {
	local stays_local='which locks on this host only'
	mkdir ours theirs
	ln -s "$NETFLOCK" ours/flock
	echo exit >theirs/flock
	chmod +x theirs/flock
	touch here
	echo "flock-paths = $PWD/h*" >conf
	export NETFLOCK_URL=file:$PWD
	PATH=$PWD/none doctor
	assert_output_line 'ok +flock: there is none in PATH'
	PATH=$PWD/theirs:$PWD/ours doctor ./new
	assert_output_line "ok +flock: a shell runs '$PWD/theirs/flock', $stays_local"
	assert_output_line "ok +flock: '$PWD/new' is shared across hosts only through the link"
	PATH=$PWD/theirs doctor --config conf "$PWD/new"
	assert_output_line "warning +flock: .*$stays_local; flock-paths has no effect unless netflock's link comes first in PATH"
	assert_output_line "ok +flock: '$PWD/new' is local: it does not match flock-paths"
	PATH=$PWD/ours doctor --config conf here
	assert_output_line "ok +flock: a shell runs '$PWD/ours/flock', which is netflock"
	assert_output_line "ok +flock: '$PWD/here' is shared across hosts"
	doctor name
	assert_checks reach run lock flock
}

@test "--show-config aligns the sources, and moves them left on a narrow terminal" {
	local columns key=24 # the longest one and two blanks
	echo $'reason = \xc3\xbc\xff' >conf
	doctor --show-config --config conf
	assert_status 0
	assert_output_line "$(printf '%-*s%-32sdefault' $key ttl 30s)"
	assert_output_line "$(printf '%-*s' $key reason)"$'\xc3\xbc''\\xff {27}conf:1'
	for columns in 68 67 50; do
		COLUMNS=$columns doctor --show-config --ttl 1m
		assert_output_line "$(printf '%-*s%-*scommand line' $key ttl $((columns - key - 12)) 1m)"
	done
	COLUMNS=14 doctor --show-config
	assert_equal "$(grep -A1 '^ttl ' <<<"$output" | xargs)" 'ttl 30s default'
}
