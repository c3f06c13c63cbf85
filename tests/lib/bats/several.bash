# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# Several servers, each with a name.
#
#   node NAME [OPTION]...     start one, on TCP, too: "address NAME"; "on NAME COMMAND..." is redis-cli there
#   sentinel NAME MASTER [LINE]...     start a Sentinel that watches the node MASTER, which it calls "db"
#   with_replicas [COMMAND]...     the node a, its replicas b and c, and the Sentinels x, y and z; COMMAND comes after a
#   in_cluster [COMMAND]      the masters a, b and c, and a replica of each, d to f; "COMMAND NAME" comes before each of them
#   lock_of NAME              the name of a lock that this master has
#   three_wait NODE...        three wait for $lock, as these nodes know; three_run_in_turn
#   node_pid NAME; node_kill NAME; node_back NAME [OPTION]...     nodes_end, at the latest in teardown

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
port() { cat "$NODES_DIR/$1/port"; }
host() { cat "$NODES_DIR/$1/host"; }
address() { echo "$(host "$1"):$(port "$1")"; }
# "127.0.0.1:7001,127.0.0.1:7002" of several.
addresses() {
	local name all=
	for name; do all+=,$(address "$name"); done
	echo "${all#,}"
}
node() {
	local name=$1
	shift
	node_begin "$name"
	# A test that ends must not take them with it, if they are the file's.
	# shellcheck disable=SC2086  # a list of words
	exec_unmarked setpriv --pdeathsig KILL -- ${SERVER_IN:-} "$TESTS/lib/tools/server.sh" "$NODES_DIR/$name" --bind "$(host "$name")" \
		--port "$(port "$name")" --protected-mode no "$@" 3>&- 4>&- &
	NODES+=" $!"
	wait_until node_answers "$name"
}
on() { "$REDIS_CLI" -s "$NODES_DIR/$1/s" "${@:2}"; }
node_answers() { [ "$(on "$1" PING 2>/dev/null)" = PONG ]; }
node_pid() { cat "$NODES_DIR/$1/pid"; }
node_kill() {
	local pid
	pid=$(node_pid "$1")
	kill -KILL "$pid" 2>/dev/null || : # it may be dead
	wait_until threads_gone "$pid"
}
node_back() {
	local name=$1
	shift
	echo "start --bind $(host "$name") --port $(port "$name") --protected-mode no $*" 1<>"$NODES_DIR/$name/control" >&1
	wait_until node_answers "$name"
}

# Sentinels that do not succeed at once try again after twice their failover-timeout.
PATIENCE=90
# For so many ms a server may be silent before the others think that it is gone.  A host that stood still for once does not make
# it longer than the tests' patience.
silence() {
	local ms
	ms=$(stretch 1000)
	echo $((ms < 10000 ? ms : 10000))
}

# The same program under another name, which keeps in its configuration what it finds out.
sentinel() {
	local name=$1 watched=$2 dir=$NODES_DIR/$1 silence
	silence=$(silence)
	shift 2
	node_begin "$name"
	printf '%s\n' "bind $(host "$name")" "port $(port "$name")" "unixsocket $dir/s" "dir $dir" "logfile $dir/log" \
		"sentinel monitor db $(host "$watched") $(port "$watched") 2" "sentinel down-after-milliseconds db $silence" \
		"sentinel failover-timeout db $((2 * silence + 3000))" "$@" >"$dir/conf"
	# shellcheck disable=SC2086  # a list of words
	exec_unmarked setpriv --pdeathsig KILL -- ${SERVER_IN:-} "$TESTS/lib/tools/redis-server.sh" "$dir/conf" --sentinel 3>&- 4>&- &
	NODES+=" $!"
	echo $! >"$dir/pid"
	wait_until node_answers "$name"
}

# For wait_until, while servers find each other: that takes seconds, and each poll starts several processes.
slowly() { "$@" || { pause 100 && false; }; }

# How many follow the node NAME; whether the Sentinel NAME knows all.
followed_by() { [ "$(on "$2" INFO replication | grep -c state=online)" = "$1" ]; }
knows_all() { on "$1" SENTINEL MASTER db | paste -sd ' ' | grep -q 'num-slaves 2 num-other-sentinels 2 '; }
with_replicas() {
	local name
	node a --repl-diskless-sync-delay 0
	"$@"
	for name in b c; do node "$name" --repl-diskless-sync-delay 0 --replicaof "$(host a)" "$(port a)"; done
	wait_until slowly followed_by 2 a
	for name in x y z; do sentinel "$name" a; done
	for name in x y z; do wait_until slowly knows_all "$name"; done
	NETFLOCK_URL=redis+sentinel://$(addresses x y z)/db
}
# Which node the Sentinel x calls the master; whether that is another one than NAME, and ready.
master() { grep -lx "$(on x SENTINEL GET-MASTER-ADDR-BY-NAME db | tail -1)" "$NODES_DIR"/[abc]/port | sed 's|/port$||; s|.*/||'; }
master_is_not() { [ "$(master)" != "$1" ] && on "$(master)" ROLE | grep -qx master; }

in_cluster() {
	local name
	NODE_TIMEOUT=$(silence)
	for name in a b c d e f; do
		"${1:-:}" "$name"
		node "$name" --cluster-enabled yes --cluster-node-timeout "$NODE_TIMEOUT" --repl-diskless-sync-delay 0 \
			${HOST:+--cluster-announce-ip "$HOST"}
	done
	# shellcheck disable=SC2046,SC2086  # lists of words
	${SERVER_IN:-} redis-cli --cluster create $(addresses a b c d e f | tr , ' ') --cluster-replicas 1 --cluster-yes >"$NODES_DIR/create"
	wait_until slowly cluster_is_up
	NETFLOCK_URL=redis://$(addresses a b c)
}
cluster_is_up() {
	local name
	for name in a b c d e f; do
		on "$name" CLUSTER INFO | grep -q cluster_state:ok || return
		# It says "ok" before it has heard which nodes are replicas.
		[ "$(on "$name" CLUSTER NODES | grep -c 'slave ')" = 3 ] || return
	done
	[ "$(for name in a b c d e f; do on "$name" INFO replication; done | grep -c master_link_status:up)" = 3 ]
}
# The node that has the lock NAME; a name that begins like $lock, of a lock that NODE has.
owner() {
	local name
	for name in a b c d e f; do
		[[ $(on "$name" EXISTS "netflock:{$1}") == MOVED* ]] || echo "$name"
	done
}
lock_of() {
	local i=0
	until [ "$(owner "$lock.$i")" = "$1" ]; do i=$((i + 1)); done
	echo "$lock.$i"
}

three_wait() {
	local i name
	WAITERS=
	for i in 1 2 3; do
		# shellcheck disable=SC2016  # for the inner shell
		background "$NETFLOCK" "$lock" -- sh -c 'echo $0 >>$1' "$i" "$BATS_TEST_TMPDIR/order"
		WAITERS+=" $PID"
		for name; do wait_until waiting_at "$name" "$i"; done
	done
}
# Whether so many wait for $lock at NODE; whether so many listen there: who does not would be passed over.
waiting_at() { [ "$(printf 'READONLY\nZCARD %s\n' "netflock:{$lock}:queue" | on "$1" | tail -1)" = "$2" ]; }
listening_at() { [ "$(on "$1" PUBSUB CHANNELS "netflock:{$lock}:*" | grep -c .)" = "$2" ]; }
# Whether the holder and three waiters have moved to NODE.  A subscription is not enough: after a timeout a waiter subscribes
# under a new id, which is queued only when the promoted node's 250 ms for holders are over (rules.md: holders first).
all_moved_to() {
	local id live=0
	listening_at "$1" 4 || return
	for id in $(on "$1" ZRANGE "netflock:{$lock}:queue" 0 -1); do
		[ "$(on "$1" PUBSUB NUMSUB "netflock:{$lock}:$id" | tail -1)" != 1 ] || live=$((live + 1))
	done
	[ $live = 3 ]
}
waiters_are_done() {
	local pid
	for pid in $WAITERS; do
		wait_until process_gone "$pid"
		finish "$pid"
		assert_status 0
	done
}
# The holder ends, and not before that the three run.
three_run_in_turn() {
	[ ! -e "$BATS_TEST_TMPDIR/order" ] || fail "somebody ran beside the holder"
	release_holder "$HOLDER"
	assert_status 0
	waiters_are_done
	assert_equal "$(paste -sd ' ' "$BATS_TEST_TMPDIR/order")" "1 2 3" "the order"
}

nodes_end() {
	[ -n "${NODES:-}" ] || return 0
	# shellcheck disable=SC2086  # a list of words
	{ kill -KILL $NODES; wait $NODES; } 2>/dev/null || :
	rm -rf "$NODES_DIR"
	NODES='' NODES_DIR=
}
