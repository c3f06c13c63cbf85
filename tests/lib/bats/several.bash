# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# Sentinels, replicas and clusters, made of the nodes of servers.bash.
#
#   sentinel NAME MASTER [OPTION]...   start a Sentinel that watches the node MASTER, which it calls "db"
#   with_replicas [COMMAND]...     the node a, its replicas b and c, and the Sentinels x, y and z; COMMAND comes after a
#   in_cluster [COMMAND]      the masters a, b and c, and a replica of each, d to f; "COMMAND NAME" comes before each of them
#   lock_of NAME              the name of a lock that this master has
#   three_wait NODE...        three wait for $lock, as these nodes know; three_run_in_turn

# Sentinels that do not succeed at once try again after twice their failover-timeout.
PATIENCE=90
# For so many ms a server may be silent before the others think that it is gone.  A host that stood still for once does not make
# it longer than the tests' patience.
silence() {
	local ms
	ms=$(stretch 1000)
	echo $((ms < 10000 ? ms : 10000))
}

sentinel() {
	local silence
	silence=$(silence)
	node_begin "$1"
	printf '%s\n' "sentinel monitor db $(host "$2") $(port "$2") 2" "sentinel down-after-milliseconds db $silence" \
		"sentinel failover-timeout db $((2 * silence + 3000))" >"$NODES_DIR/$1/conf"
	node_launch "$1" "${@:3}" --sentinel
}

# For wait_until, while servers find each other: that takes seconds, and each poll starts several processes.
slowly() { "$@" || { pause 100 && false; }; }

# How many follow the node NAME; whether the Sentinel NAME knows all.
followed_by() { [ "$(on "$2" INFO replication | grep -c state=online)" = "$1" ]; }
follows_its_master() { on "$1" INFO replication | grep -q '^master_link_status:up'; }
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
