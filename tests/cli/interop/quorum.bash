# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034,SC2119,SC2120
# Five servers that know nothing of each other:   load ../../lib/bats/common; load ../../lib/bats/several; load peers; load quorum
#
#   $FIVE, $THREE          URLs for $NETFLOCK_URL, which is $FIVE
#   on N COMMAND...        redis-cli on one of them, 1 to 5; token N: who has $lock there, or nothing
#   nodes_kill N...        nodes_restart N...: as nodes_kill, and then they are back, empty; nodes_stop, nodes_cont
#   age MS N...            their clocks go ahead by so much: what they have just forgotten is long ago then
# After each test all are back, empty, and an hour old.

quorum_setup_file() {
	local n
	# All that this file starts, with clocks that are right but for that of its own file.
	export SERVER_PRELOAD=$TOOLS/clockshim.so
	common_setup_file
	export FIVE='' THREE
	for n in {1..5}; do
		echo 0 >"$BATS_FILE_TMPDIR/clock.$n"
		CLOCKSHIM=$BATS_FILE_TMPDIR/clock.$n node "$n"
		FIVE+="${FIVE:+ }unix://$NODES_DIR/$n/s"
		[ "$n" != 3 ] || THREE=$FIVE
	done
}
quorum_teardown_file() {
	nodes_end
	common_teardown_file
}
quorum_setup() {
	peers_setup
	age 3600000 {1..5}
	export NETFLOCK_URL=$FIVE
}
quorum_teardown() {
	local n bad=0
	common_teardown || bad=1
	for n in {1..5}; do
		nodes_cont "$n"
		server_answers "$NODES_DIR/$n" || nodes_restart "$n"
		on "$n" FLUSHALL >/dev/null
	done
	return $bad
}

token() { on "$1" GET "$lock"; }
nodes_stop() { local n; for n; do kill -STOP "$(node_pid "$n")"; done; }
nodes_cont() { local n; for n; do kill -CONT "$(node_pid "$n")" 2>/dev/null || :; done; }
nodes_kill() { local n; for n; do node_kill "$n"; done; }
nodes_restart() {
	local n
	nodes_kill "$@"
	for n; do node_back "$n"; done
}
age() {
	local n clock
	for n in "${@:2}"; do
		clock=$BATS_FILE_TMPDIR/clock.$n
		echo $(($(cat "$clock") + $1)) >"$clock.new"
		mv "$clock.new" "$clock"
	done
}
# How many servers say that TOKEN has the lock; whether it is this many.
votes() {
	local n count=0
	for n in {1..5}; do [ "$(timeout 1 "$REDIS_CLI" -s "$NODES_DIR/$n/s" GET "$lock" 2>/dev/null)" != "$1" ] || count=$((count + 1)); done
	echo "$count"
}
votes_are() { [ "$(votes "$1")" = "$2" ]; }
# calls N COMMAND: how often server N has executed it, also in scripts.
calls() { on "$1" INFO commandstats | awk -F '[:=,]' -v name="cmdstat_$2" '$1 == name { n = $3 } END { print n + 0 }'; }
called_at_least() { [ "$(calls "$1" "$2")" -ge "$3" ]; }
