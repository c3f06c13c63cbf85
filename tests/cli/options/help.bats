#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=options
# What --help shows and leaves out; its examples run.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples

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
