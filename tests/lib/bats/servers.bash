# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034,SC2119,SC2120
# The servers of all bats tests; common.bash loads this.  Each server has a folder, in which tools/server.sh keeps it.
#
# The file's own server, on a unix socket:
#   server_stop; server_cont; server_kill; server_restart [OPTION]...; server_restart_empty [OPTION]...
#   server_set NAME VALUE...; server_tcp
# Further servers, each with a name, and also on TCP (several.bash builds Sentinels and clusters of them):
#   node NAME [OPTION]...     start one; "on NAME COMMAND..." is redis-cli there; node_url NAME; address NAME
#   node_pid NAME; node_kill NAME; node_back NAME [OPTION]...; nodes_end, at the latest in teardown
# Options have no blanks.  $SERVER_IN has the words that run a server elsewhere, as in faults/network.bats.

# launch_server DIR [OPTION]...: $LAUNCHED is the pid of its server.sh.  It may outlive the test, so it has no mark.
launch_server() {
	# shellcheck disable=SC2086  # a list of words
	exec_unmarked setpriv --pdeathsig KILL -- ${SERVER_IN:-} "$TESTS/lib/tools/server.sh" "$@" 3>&- 4>&- &
	LAUNCHED=$!
	wait_until test -S "$1/s" || : # await_server reports the failure
	await_server "$1"
}
# relaunch_server DIR [OPTION]...: kill the server if it runs, and start it with what it has saved.  This does not wait for it.
relaunch_server() {
	kill_server "$1"
	rm "$1/pid"
	tell_server "$1" "start ${*:2}"
	wait_for_file "$1/pid"
}
# The fifo is also opened for reading, so that this does not block if server.sh was killed.
tell_server() { echo "$2" 1<>"$1/control"; }
await_server() { wait_until server_answers "$1" || fail "the server does not answer:" "$(cat "$1/log")"; }
server_answers() { [[ $(exec "$REDIS_CLI" -s "${1:-$SERVER_DIR}/s" PING 2>/dev/null) =~ ^(PONG|NOAUTH) ]]; }
kill_server() {
	local pid
	read -r pid <"$1/pid"
	kill -KILL "$pid" 2>/dev/null || : # it may be dead
	wait_until threads_gone "$pid"
}

# -------------------------------------------------------------------------------------------------- the file's server

server_start() {
	SERVER_DIR=$(mktemp -d "${TMPDIR:-/tmp}/s.XXXXXX")
	export SERVER_DIR NETFLOCK_URL="unix://$SERVER_DIR/s" R="$REDIS_CLI -s $SERVER_DIR/s"
	launch_server "$SERVER_DIR" "$@"
	SUPERVISOR=$LAUNCHED
}
server_end() {
	[ -n "${SERVER_DIR:-}" ] || return 0
	tell_server "$SERVER_DIR" quit
	wait "$SUPERVISOR" || :
	rm -rf "$SERVER_DIR"
}
server_pid() { echo "$(<"$SERVER_DIR/pid")"; }
server_stop() { server_signal STOP; }
server_cont() { server_signal CONT; }
server_signal() {
	local pid
	read -r pid <"$SERVER_DIR/pid" && kill "-$1" "$pid"
}
server_kill() { kill_server "$SERVER_DIR"; }
# It keeps what it has saved ("$R SAVE", --appendonly yes).
server_restart() { relaunch_server "$SERVER_DIR" "$@" && await_server "$SERVER_DIR"; }
server_restart_empty() {
	server_kill
	rm -rf "$SERVER_DIR"/dump.rdb "$SERVER_DIR"/appendonlydir
	server_restart "$@"
}

# server_set NAME VALUE [NAME VALUE]...: one after the other, since Redis 6 takes one at a time.
server_set() {
	while [ $# -gt 0 ]; do
		assert_equal "$($R CONFIG SET "$1" "$2" 2>&1)" OK "CONFIG SET $1" || return
		shift 2
	done
}
needs_setting() {
	local answer
	answer=$($R CONFIG GET "$1") # a server that is gone is a failure
	[ -n "$answer" ] || skip "not on this server: it has no setting $1"
}
# For a test in which min-replicas-to-write makes the server refuse a script.
needs_min_replicas() {
	local answer
	server_set min-replicas-to-write 1
	answer=$($R EVAL 'return redis.call("DEL", KEYS[1])' 1 "$lock.none")
	server_set min-replicas-to-write 0
	[ "$answer" != 0 ] || skip "not on this server: it lets scripts write in spite of min-replicas-to-write"
}

# The server listens on TCP as well: $SERVER_PORT, $SERVER_TCP (a URL).
server_tcp() {
	SERVER_PORT=$(server_listen port)
	export SERVER_PORT SERVER_TCP="redis://127.0.0.1:$SERVER_PORT"
}
# Give this setting a free port, and print that.
server_listen() {
	local i port
	for ((i = 0; i < 20; i++)); do
		port=$(free_port)
		if server_set "$1" "$port"; then
			echo "$port"
			return 0
		fi
	done
	fail "no free port"
}
# A port that was free a moment ago.
# The port that is 10000 higher is free, too: a cluster's node needs it.  Both are below those that the kernel gives to anybody.
free_port() {
	local port used
	until
		port=$((10000 + SRANDOM % 10000))
		printf -v used ':(%04X|%04X) ' "$port" $((port + 10000))
		! grep -qsE "$used" /proc/net/tcp /proc/net/tcp6
	do :; done
	echo "$port"
}

# ---------------------------------------------------------------------------------------------------- further servers

node() {
	node_begin "$1"
	node_launch "$@"
}
# Give NAME its folder and its address.
node_begin() {
	local port
	if [ -z "${NODES_DIR:-}" ]; then
		NODES_DIR=$(mktemp -d "${TMPDIR:-/tmp}/n.XXXXXX")
		export NODES_DIR
	fi
	mkdir "$NODES_DIR/$1"
	until port=$(free_port) && ! grep -qsx "$port" "$NODES_DIR"/*/port; do :; done
	echo "$port" >"$NODES_DIR/$1/port"
	echo "${HOST:-127.0.0.1}" >"$NODES_DIR/$1/host"
}
node_launch() {
	launch_server "$NODES_DIR/$1" --bind "$(host "$1")" --port "$(port "$1")" --protected-mode no "${@:2}"
	NODES+=" $LAUNCHED"
}
node_back() {
	relaunch_server "$NODES_DIR/$1" --bind "$(host "$1")" --port "$(port "$1")" --protected-mode no "${@:2}"
	await_server "$NODES_DIR/$1"
}
node_kill() { kill_server "$NODES_DIR/$1"; }
node_pid() { cat "$NODES_DIR/$1/pid"; }
node_url() { echo "unix://$NODES_DIR/$1/s"; }
on() { "$REDIS_CLI" -s "$NODES_DIR/$1/s" "${@:2}"; }
port() { cat "$NODES_DIR/$1/port"; }
host() { cat "$NODES_DIR/$1/host"; }
address() { echo "$(host "$1"):$(port "$1")"; }
# "127.0.0.1:7001,127.0.0.1:7002" of several.
addresses() {
	local name all=
	for name; do all+=,$(address "$name"); done
	echo "${all#,}"
}
nodes_end() {
	[ -n "${NODES:-}" ] || return 0
	# shellcheck disable=SC2086  # a list of words
	{ kill -KILL $NODES; wait $NODES; } 2>/dev/null || :
	rm -rf "$NODES_DIR"
	NODES='' NODES_DIR=
}
