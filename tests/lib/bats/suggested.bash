# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034  # bats sets status, output and stderr
# Follow the advice of a message, as printed.

# suggested REGEX [TEXT]: $ADVICE is what the first group matches in TEXT, or in $stderr.
suggested() {
	assert_matches "${2-$stderr}" "$1" message || return
	ADVICE=${BASH_REMATCH[1]}
}

# paste_line LINE: run it in a shell whose "netflock" is the one under test.  Sets $status, $output and $stderr.
paste_line() {
	local bin=$BATS_TEST_TMPDIR/pasted
	[ -d "$bin" ] || { mkdir "$bin" && ln -s "$NETFLOCK" "$bin/netflock"; }
	PATH=$bin:$PATH NETFLOCK=bash try -c "$1"
}

# follow REGEX [PLACEHOLDER=VALUE]...: run the command that $stderr suggests.  It must succeed.
follow() {
	local pair
	suggested "$1" || return
	for pair in "${@:2}"; do ADVICE=${ADVICE//"${pair%%=*}"/"${pair#*=}"}; done
	paste_line "$ADVICE"
	assert_status 0 || fail "of: $ADVICE"
}

# A call of netflock in quotes.  It ends at the last one, because its words may be quoted too.
CALL="'(netflock .*)'"

# From now on, only a call with "${AT[@]}" reaches the server, and $lock needs quotes.
use_options() {
	URL=$NETFLOCK_URL
	AT=(--url "$URL" "$@")
	export NETFLOCK_URL=unix://$BATS_TEST_TMPDIR/absent
	lock="$lock it's *"
}
assert_obtainable() {
	try "${AT[@]}" -n -- "${1:-$lock}" true
	assert_status 0
}
