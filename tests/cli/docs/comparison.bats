#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs early
# The columns of netflock and flock in docs/internals/comparison.md say what tests/systems/bench/compare.sh sees.
# shellcheck disable=SC2154
load ../../lib/bats/common

# cell TOOL EXPERIMENT: what the page says, up to the first comma.
cell() {
	tr -d '`' <"$HERE/docs/internals/comparison.md" | awk -F ' *[|] *' -v tool="$1" -v name="$2" '
		$2 == "Experiment" { for (i = 3; i < NF; i++) if ($i == tool) column = i }
		index($2, name ":") == 1 && column { sub(/,.*/, "", $column); print $column }'
}

# check TOOL EXPERIMENT...: run each one, and compare its result with the page.
check() {
	local name says line watch
	for name in "${@:2}"; do
		says=$(cell "$1" "$name") watch=$(stretch "$PATIENCE")
		case $name:$says in
		status:*) line="exit 7 comes back as $says" ;;
		order:*) line=$says ;;
		fence:nothing) line='two holders get: nothing' ;;
		fence:*) line="two holders get: $says=[0-9]+ $says=[0-9]+" ;;
		minority:yes) line='the command runs' ;;
		*:stopped) line='the next command starts after [0-9]+ s; still running: nothing' ;;
		*:overlap) line='the next command starts after [0-9]+ s; still running: command child' ;;
		*:held) line='the next command waits; still running: command child' watch=1 ;;
		*) fail "$1 $name: the page says '$says'" ;;
		esac
		WATCH=$watch LATER=0 run --separate-stderr "$TESTS/systems/bench/compare.sh" "$1" "$name" 3>&- 4>&-
		assert_status 0
		assert_output_line "$1 $name: $line"
	done
}

@test "netflock returns the status, keeps the order and gives a fencing number" {
	check netflock status order fence
}

@test "netflock stops the command and its child before the next command starts" {
	check netflock kill revoke
	terms 3000
	OPTIONS=$TERMS check netflock cut
}

@test "a replicated lock survives a failover, and a primary alone grants a lock" {
	check netflock failover minority
}

@test "flock keeps the lock after kill -9, but not after its file is removed" {
	check flock status fence kill revoke
}
