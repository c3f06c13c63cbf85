# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154,SC2086,SC2119,SC2120  # bats sets status, output; files use $AS; lists of words
# The other side of --protocol $PROTOCOL, a Python program that wants $lock:   load ../../lib/bats/common; load peers
#
#   $AS                        makes it netflock's, too: try $AS "$lock" -- true
#   like PROTOCOL              from here on it is another one
#   python VERB [OPTION]...    peer.py from its beginning to its end; peer: the same with "run": $status, $output
#   peer_hold [OPTION]...      one that has the lock; peer_wait: one that waits.  Its pid is $PEER
#   peer_has [PEER]            does it have it by now?  (wait_until peer_has)
#   peer_end [PEER]            it gives the lock back: $status, and its last word in $output
#   wait_here [OPTION]...      a netflock in the background that waits ($PID), whose command prints the time (ms)
#   $KEY                       where the lock is

PROTOCOL=${PROTOCOL:-redis-py}
PEER_PY=$HERE/tests/cli/interop/peer.py
# The libraries are the system's: what a version manager puts in front of its python3 has none.
[ "$(type -P python3)" = /usr/bin/python3 ] || PATH=/usr/bin:/bin:$PATH

setup() { peers_setup; }
peers_setup() { common_setup && like "$PROTOCOL"; }
# From here on the other side uses this library's locks, and $AS makes them netflock's.
like() { # like PROTOCOL
	PROTOCOL=$1 AS="--protocol $1" KEY=$lock
	[ "$1" != python-redis-lock ] || KEY=lock:$lock
}

python() { python3 "$PEER_PY" "$PROTOCOL" "$1" "$lock" "${@:2}" 3>&- 4>&-; }
peer() { run --separate-stderr python "$@"; }

peer_begin() {
	local fifo=$BATS_TEST_TMPDIR/peer.$BACKGROUND
	mkfifo "$fifo"
	# shellcheck disable=SC2016  # for the inner shell
	background sh -c 'exec "$@" <>"$0"' "$fifo" python3 "$PEER_PY" "$PROTOCOL" hold "$lock" "$@"
	PEER=$PID
	PEER_FIFO[PEER]=$fifo PEER_OUT[PEER]=$OUT PEER_ERR[PEER]=$ERR
}
peer_hold() {
	peer_begin "$@"
	wait_until peer_settled
	peer_has || fail "not held: $(cat "${PEER_OUT[PEER]}" "${PEER_ERR[PEER]}")"
}
peer_has() { file_matches "${PEER_OUT[${1:-$PEER}]}" ^held; }
peer_settled() { peer_has || process_gone "$PEER"; }
peer_end() {
	local pid=${1:-$PEER}
	echo 1<>"${PEER_FIFO[pid]}" >&1
	finish "$pid"
	output=$(tail -n 1 "${PEER_OUT[pid]}") stderr=$(cat "${PEER_ERR[pid]}")
}
peer_token() { sed -n 's/^held //p' "${PEER_OUT[${1:-$PEER}]}"; }

# Run it, until somebody who was not there before has asked for the lock.
until_it_asks() {
	local known
	known=$(askers)
	"$@"
	wait_until asked_by_another "$known"
}
askers() { $R CLIENT LIST | sed -nE 's/^(id=[0-9]+) .* cmd=(set|blpop|evalsha|eval) .*/\1/p'; }
asked_by_another() { askers | grep -qvxF -e "${1:-none}"; }
peer_wait() { until_it_asks peer_begin "$@"; }
# shellcheck disable=SC2016  # for the inner shell
wait_here() { until_it_asks background "$NETFLOCK" $AS "$@" "$lock" -- sh -c 'echo $(($(date +%s%N) / 1000000))'; }
