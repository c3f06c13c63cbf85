#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=options
# What --help shows and leaves out; its examples run.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples
load ../../lib/bats/by_hand

setup() { common_setup && examples_setup && $R FLUSHALL; }

# Of the help on stdin: the first way to write each option.
options_shown() { sed -nE 's/^ +(--?[a-zA-Z][a-z-]*).*/\1/p'; }
example_of() { here "$(netflock help "$1" | sed -n '/^Example:/,/^$/s/^  //p')"; }

@test "help explains a crontab and a pause, and their examples run" {
	try help crontab
	assert_status 0
	assert_matches "$(options_shown <<<"$output" | xargs)" '^--crontab --as-cron --loop --dry-run --rerun '
	assert_equal "$(sed -nE 's/^ +([0-9]+)  .*/\1/p' <<<"$output" | xargs)" '0 1 64 69 70 71 77 78' statuses
	assert_equal "$(netflock help resume)" "$(netflock help pause)"
	echo '0 0 29 2 * true' >"$STUBS/shop.cron"
	netflock --crontab "$STUBS/shop.cron" shop
	as_shell "set -e; $(example_of crontab; example_of pause)"
	assert_status 0
	assert_output_matches 'next: .*: paused '
}

@test "no line of help is longer than 80 columns, and each help names a page of the manual that exists" {
	local word
	for word in '' all crontab pause $(subcommands); do
		try help $word
		assert_equal "$(awk 'length > 80' <<<"$output")" "" "long lines of help $word"
		compgen -G "$HERE/man/${lines[-1]#The manual: man }.[15]" || fail "help $word: ${lines[-1]}"
	done
}

@test "the example of each subcommand runs" {
	needs_kernel pidfd
	local word script='set -e' order='run history reset acquire renew held release status reset-all doctor help'
	assert_equal "$(xargs -n 1 <<<"$order" | sort)" "$(subcommands | sort)" "subcommands"
	for word in $order; do
		assert_matches "$(example_of "$word")" "netflock ${word#run}"
		[ "$word" != reset ] || script+=$'\nnetflock --min-hold 5m nightly true' # something to reset
		script+=$'\n'$(example_of "$word")
	done
	stub backup
	hold prod/db
	as_shell "$script"
	assert_status 0
	assert_notes "backup --full"
	assert_answered kept-no-more lock=nightly
	assert_answered would-take lock=prod/db
	lock=import assert_free
	release_holder
	assert_status 0
}

# ends_with STATUS SUBCOMMAND ARG...: it does, and its help has that status.
ends_with() {
	try "${@:2}"
	assert_status "$1"
	netflock help "$2" | grep -qE "^ +$1  " || fail "help $2 lacks status $1"
}

@test "the help of each subcommand has the statuses that it ends with" {
	local words token=0123456789abcdef0123456789abcdef
	local nowhere=(-u unix:///nonexistent --connect-timeout 50ms) wrong=(-u "unix://nobody:wrong@$SERVER_DIR/s")
	for words in 'run x true' status 'reset x' 'reset-all --force' 'acquire -t 30s x' {renew,release,held}" x $token" history; do
		set -- $words
		ends_with 64 "$1" --no-such-option
		ends_with 69 "$1" "${nowhere[@]}" "${@:2}"
		ends_with 77 "$1" "${wrong[@]}" "${@:2}"
		ends_with 78 "$1" -u http://x "${@:2}"
	done
	for words in 'status -q x' 'reset x' {renew,release,held}" x $token" "doctor ${nowhere[*]}" "doctor ${wrong[*]}"; do ends_with 1 $words; done
	ends_with 0 reset-all --force
	ends_with 0 acquire --ttl 1h x
	for words in 'run -n x true' 'acquire -t 30s -n x' 'reset -w 10ms x'; do ends_with 75 $words; done
	assert_equal "$(netflock help doctor | sed -nE 's/^ +([0-9]+)  .*/\1/p' | xargs)" "0 1 64 70 71 78"
}
