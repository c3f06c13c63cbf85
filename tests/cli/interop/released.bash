# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016
# Helpers for tests against the last release, which "make suite" builds from git.

# $RELEASED is its tree and $OLD its program.
use_release() {
	RELEASED=$HERE/build/released/b99aa3eb
	OLD=$RELEASED/build/netflock
	export TURNS=$BATS_TEST_TMPDIR/turns
	[ -x "$OLD" ] || fail "$OLD is missing: run 'make suite' in a full clone"
}

# Like use_release, but the released program has the clock of schedule.bash too.
use_release_with_clock() {
	use_release
	write_clock_wrapper released "$OLD" "$HOST_CLOCK"
	OLD=$PWD/released
}

# Run a helper with the released program or the current one: "old try -n ...", "new hold ...".
old() { NETFLOCK=$OLD "$@"; }
new() { "$@"; }

# take_turn LABEL [OPTION]...: in the background, append "FENCE LABEL" to $TURNS under the lock.
take_turn() {
	background "$NETFLOCK" "${@:2}" "$lock" -- sh -c 'exec >>"$TURNS"
		flock -n 1 || echo 0 OVERLAP
		echo "$NETFLOCK_FENCE $0"
		sleep 0.02' "$1"
}

# The turns had these labels in this order, rising fences and no overlap.
assert_turns() {
	assert_equal "$(cut -d' ' -f2 "$TURNS" | xargs)" "$*" turns
	sort -cnu "$TURNS"
}

assert_exits() { # STATUS PID...
	local pid
	for pid in "${@:2}"; do
		wait_until process_gone "$pid"
		finish "$pid"
		assert_status "$1"
	done
}

# assert_json_kept OLD NEW [FIELD]...: NEW has every value of OLD at the same path; for each FIELD, one of the same type.
assert_json_kept() {
	local changed
	changed=$(jq -cn --argjson old "$1" --argjson new "$2" '
		def leaves: [tostream | select(length == 2) | if .[0][-1] | IN($ARGS.positional[]) then .[1] |= type else . end];
		if $old == [] then "nothing to compare" else ($old | leaves) - ($new | leaves) end' --args "${@:3}")
	assert_equal "$changed" "[]" "what the second lacks"
}

# assert_same_json ARG...: both programs report the same, except for what depends on the present time.
assert_same_json() {
	assert_json_kept "$(old netflock "$@" --json)" "$(netflock "$@" --json)" held_ms lease_ms waiting_ms
}

# One line for each subcommand, spelling of an option, and suggested value.
options() {
	netflock --dump-options | awk -F '\t' '$1 == "option" {
		split($2, names, ","); split($8, values, " ")
		for (n in names) {
			print $4, names[n], ($6 == "" ? "flag" : "value")
			for (v in values) print $4, names[n], "=" values[v]
		}
	}' | sort
}

# Create the ACL users that the released manual documents.
create_released_users() {
	local commands
	commands=$(awk '/^    redis-cli ACL SETUSER nf-/ { on = 1 } on { print } !/\\$/ { on = 0 }' "$RELEASED/docs/security.md")
	assert_equal "$(bash -c "${commands//redis-cli/$R}" | sort -u)" OK "ACL SETUSER"
}
as_user() { REDISCLI_AUTH=PASSWORD netflock --user "$@"; }
