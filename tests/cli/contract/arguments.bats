#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The arguments of a command or a script reach neither a server nor a lock file.
# shellcheck disable=SC2154,SC2086,SC2016  # the helpers set variables; $AS is a list of words
load contract
load ../../lib/bats/monitor

# bats test_tags=server
@test "no request of a command, of acquire or of a descriptor has an argument" {
	local form forms=('"$NETFLOCK" $AS "$1" -- env KEY=$2 "$NETFLOCK" status $AS "$1"')
	if can pid && kernel_has_pidfd 2>/dev/null; then forms+=('"$NETFLOCK" acquire $AS --pid $$ --ttl 1m "$1"'); fi
	if can lease; then forms+=('"$NETFLOCK" acquire $AS --ttl 1m "$1"'); fi
	if can descriptor; then forms+=('exec 9>"$BATS_TEST_TMPDIR/$1"; "$NETFLOCK" $AS 9'); fi
	start_monitor "${SOCKETS##* }"
	for form in "${!forms[@]}"; do
		sh -ec "${forms[form]}; \"\$NETFLOCK\" status \$AS \"\$1\" # $SECRET" sh "$lock.$form" $SECRET 3>&- 4>&-
	done
	assert_sent_no_secret "$lock.0"
}

# bats test_tags=owners
@test "status shows a holder's programs without arguments, and its reason without passwords" {
	try $AS --reason "load postgres://app:$SECRET@db" "$lock" -- env KEY=$SECRET "$NETFLOCK" status $AS --json "$lock"
	assert_status 0
	assert_equal "$(jq -r '.[].holders[] | .command, .reason' <<<"$output")" "$NETFLOCK"$'\nload postgres://app:***@db'
}

# bats test_tags=flock
@test "a lock file has no argument" {
	try $AS "$lock" -- sh -c 'find "$1" -type f -exec cat {} + | tr "\0" " "' $SECRET "$DIR"
	assert_status 0
	[[ $output != *$SECRET* ]] || fail "$output"
}
