# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154,SC2119  # the helpers set and read variables
# bats runs this once, around all files of this folder. It starts the servers of $BACKEND.

setup_suite() {
	set +T # as in common_setup: bats' note of each command takes longer than the command
	IFS=$' \t\n' # bats 1.8 leaves a comma there after --filter-tags
	local BATS_TEST_DIRNAME=${BASH_SOURCE[0]%/*} BATS_FILE_TMPDIR=$BATS_SUITE_TMPDIR PATIENCE
	load contract
	load ../../lib/bats/several
	read_backend
	export AS SOCKETS DIR
	common_setup_file
	"$SET_UP"
}

teardown_suite() {
	nodes_end
	common_teardown_file
}

# ------------------------------------------------------------------------------------------------ the column "set-up"

one_server() {
	AS="--protocol $BACKEND" SOCKETS=$SERVER_DIR/s
}

# A server that has just started does not vote, so their clocks are moved ahead by an hour.
three_servers() {
	local n clock=$BATS_FILE_TMPDIR/clock
	echo 0 >"$clock"
	for n in 1 2 3; do
		SERVER_PRELOAD=$TOOLS/clockshim.so CLOCKSHIM=$clock node $n
		AS+="${AS:+ }--url unix://$NODES_DIR/$n/s" SOCKETS+=" $NODES_DIR/$n/s"
	done
	echo 3600000 >"$clock.new"
	mv "$clock.new" "$clock"
}

directory() {
	DIR=$BATS_FILE_TMPDIR/locks
	AS="--url file:$DIR"
	mkdir "$DIR"
}
