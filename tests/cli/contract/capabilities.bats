#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# backends.txt says what the program can do: it accepts the options of each capability, or refuses them with status 64.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

# CAPABILITY, then a command line that needs it, without the name of the lock.
probes() {
	cat <<-EOF
		lease     acquire --ttl 30s
		pid       acquire --pid $SCRIPT
		shared    run --shared
		owners    run --replace
		owners    run --reason why
		owners    reset --wait 8
		slots     run --slots 2
		with      run --with other
		memory    run --min-hold 1ms
		memory    run --once-per 1h
		memory    run --keep-history 5
		memory    history
		queue     run --if-waiting skip
		queue     reset --waiters
		fence     acquire --fence --ttl 30s
		replicas  run --wait-replicas 0
		prefix    run --prefix other
		key       run --token é
		poll      run --poll 1s
		signal    run --signal-expire 2s
		endless   run --ttl none
	EOF
}

# probe VERB [OPTION]...
probe() {
	if [ "$1" = run ]; then try "$@" $AS "$lock.$BACKGROUND" -- true; else try "$@" $AS "$lock.$BACKGROUND"; fi
	BACKGROUND=$((BACKGROUND + 1))
}

# assert_refusal VERB [OPTION]...: the message names what is refused, and what chose the backend.
assert_refusal() {
	local kind=$AS
	if can flock; then kind="--url file:"; fi
	if can majority; then kind="--url given several times"; fi
	if [ "${2:-}" = --token ]; then
		assert_stderr_matches "^netflock: --token: invalid token "
	elif [ "$*" = 'acquire --ttl 30s' ] && can pid; then
		assert_said needs-pid-always protocol="$BACKEND"
	else
		assert_stderr_matches "^netflock: ('$1'|${2:-}|${*:2}) is not possible with $kind(\$|: )"
	fi
}

@test "an option that the backend lacks is refused before anything is locked" {
	local capability words count=0
	start_script
	while read -r capability words; do
		if can "$capability"; then continue; fi
		probe $words
		assert_equal "$status" 64 "stderr: $stderr; status of '$words'"
		assert_refusal $words
		assert_stderr_lines 1
		count=$((count + 1))
	done < <(probes)
	end_script
	assert_between $count 1 100 "options refused"
	assert_equal "$(answers KEYS '*')${DIR:+$(ls -A "$DIR")}" "" "keys and files"
}

@test "an option that the backend has is accepted" {
	local capability words expected
	start_script
	while read -r capability words; do
		can "$capability" || continue
		[ "$capability" != pid ] || kernel_has_pidfd || continue
		probe $words
		case $words in reset*) expected=1 ;; *) expected=0 ;; esac # nobody holds the lock
		assert_equal "$status" $expected "stderr: $stderr; status of '$words'"
	done < <(probes)
	end_script
}

@test "the table says where the lock is stored, and has every protocol of the program" {
	local protocol protocols
	hold "$lock" $AS
	if can server; then
		assert_equal "$(ask_majority EXISTS "$KEY")" "$(can lease && echo 1 || echo 0)" "keys called '$KEY'"
	fi
	assert_equal "$(can bare-key && echo yes)" "$([ "$KEY" != "$lock" ] || echo yes)" bare-key
	assert_equal "$(can flock && echo yes)" "$([ ! -e "${DIR:-}/$lock" ] || echo yes)" flock
	assert_equal "$(can majority && echo yes)" "$([ "$(wc -w <<<"${SOCKETS:-}")" -lt 3 ] || echo yes)" majority
	release_holder
	assert_status 0
	protocols=$(netflock --dump-options | awk -F '\t' '$2 == "--protocol" && $4 == "run" { print $NF }')
	assert_matches "$protocols" '^netflock ' protocols
	for protocol in $protocols; do
		grep -q "^$protocol " "$TESTS/cli/contract/backends.txt" || fail "backends.txt has no row for $protocol"
	done
}
