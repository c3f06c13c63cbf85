#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=docs
# The manual's examples are run as they stand there.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples

# The names of locks are the examples' own: each test begins with an empty server.
setup() { common_setup && examples_setup && $R FLUSHALL; }

PAGES=("$MAN"/*.[1-8])

# "netflock-reset 1": the names of all pages, and the references to our pages in these files.
page_names() { awk '$1 == ".Dt" { section = $3 } $1 == ".Sh" { on = $2 == "NAME" } on && $1 == ".Nm" { print $2, section }' "${PAGES[@]}"; }
references() { grep -ohE '\bXr netflock[^ ]* [^ ]+' "$@" | cut -d ' ' -f 2-; }

@test "every cross reference leads somewhere" {
	local page
	assert_equal "$(references "${PAGES[@]}" | grep -vxFf <(page_names))" "" "pages that do not exist"
	for page in "${PAGES[@]}"; do
		assert_equal "$(sed -nE 's/( [).,;:])+$//; s/^\.(.* )?Sx //p' "$page" | grep -vxFf <(sed -n 's/^\.S[hs] //p' "$page"))" "" \
			"$page: sections that do not exist"
	done
	assert_equal "$(grep -rohE '\bnetflock[a-z.-]*\([1-8]\)' "$HERE"/*.md "$HERE"/{docs,src,contrib} | tr '(' ' ' | tr -d ')' |
		grep -vxFf <(page_names))" "" "pages that other documents name"
}

@test "scripts: a report is made and mailed" {
	stub make-report 'echo "a report of $NETFLOCK_NAME"'
	stub mail "cat >>$NOTES"
	as_shell "$(manual_example report)"
	assert_status 0
	assert_equal "$(notes | sort)" "$(printf '%s\n' 'a report of report' 'mail -s report ops' 'make-report' | sort)"
}

@test "scripts: one that runs itself under a lock does so once, with its arguments" {
	as_script "$(manual_example deploy)" 'to the moon'
	assert_status 0
	assert_output "deploying to the moon"
	# "$0" is not on the PATH then, and need not be executable.
	manual_example deploy >"$STUBS/deploy.sh"
	run --separate-stderr in_place sh deploy.sh 'to the moon'
	assert_status 0
	assert_output "deploying to the moon"
	hold deploy
	as_script "$(manual_example deploy)" x
	assert_status 75
	assert_equal "$output" ""
	release_holder
}

@test "scripts: one that runs itself under a lock does not trust the variables of a holder that has ended" {
	local stale
	manual_example deploy >"$STUBS/deploy.sh"
	mapfile -t stale < <(netflock deploy env | grep ^NETFLOCK_)
	hold deploy
	run --separate-stderr in_place env "${stale[@]}" sh deploy.sh x
	assert_equal "$status $output" "75 "
	release_holder
	run --separate-stderr in_place env "${stale[@]}" sh deploy.sh x
	assert_equal "$status $output $stderr" "0 deploying x "
	run --separate-stderr in_place netflock deploy sh deploy.sh x
	assert_equal "$status $output $stderr" "0 deploying x "
	# Without a server it must not restart itself for ever.
	printf '%s\n' 'if-unreachable = run' 'connect-timeout = 100ms' >"$STUBS/conf"
	run --separate-stderr in_place env NETFLOCK_CONFIG="$STUBS/conf" NETFLOCK_URL=/none sh deploy.sh x
	assert_equal "$status $output" "69 "
}

@test "scripts: a lock for a part of one" {
	stub fetch-orders 'netflock status --names'
	stub import-orders 'netflock status --json import | grep -o "\"lease_ms\":29" || :'
	stub mail-report 'netflock status import'
	as_script "$(manual_example import)"
	assert_status 0
	assert_equal "$stderr" ""
	assert_equal "$(head -n 2 <<<"$output")" "$(printf '%s\n' import '"lease_ms":29')"
	assert_matches "$output" 'import: free'
	assert_notes "$(printf '%s\n' fetch-orders import-orders mail-report)"
	hold import
	as_script "$(manual_example import)"
	assert_status 75
	release_holder
}

@test "scripts: a subshell holds the lock of its descriptor, and only until it ends" {
	local file
	file=$(realpath "$BATS_TEST_TMPDIR")/sync
	stub sync-files "netflock status -q $file"
	as_shell "$(manual_example descriptor | sed "s|/run/lock/sync|$file|") && netflock -n $file true"
	assert_status 0
	assert_silent
	assert_notes sync-files
}

@test "the page that flock --help names exists" {
	ln -s "$NETFLOCK" "$STUBS/flock"
	[ -f "$MAN/$("$STUBS/flock" --help | sed -n 's/^The manual: man //p').1" ]
}

@test "scripts: one whose lock is lost does not go on" {
	# A child of it that ignores TERM: the output is read until that is dead, too.
	stub fetch-orders '(trap "" TERM; exec sleep 1000) & netflock reset -q import; wait; sleep 1000'
	stub import-orders
	as_script "$(manual_example import | sed 's/acquire/& -k 200ms/')"
	assert_status 143
	assert_notes fetch-orders
	wait_until no_process_left # the keeper releases the lock after the output has ended
	assert_free import
}

@test "scripts: busy, lost and failed are told apart" {
	local text
	text=$(manual_example rotate)
	stub rotate-keys
	as_shell "$text"
	assert_status 0
	assert_silent
	stub rotate-keys 'exit 5'
	as_shell "$text"
	assert_status 1
	assert_stderr failed
	stub rotate-keys 'netflock reset rotate; sleep 1000'
	as_shell "$text"
	assert_status 1
	assert_stderr_matches 'the lock was lost: were the keys rotated twice\?$'
	hold rotate
	as_shell "$text"
	assert_status 0
	assert_output "another host does it"
	release_holder
}

@test "when things fail: no command is 127 or 126 before any server is asked" {
	try -u unix:///nonexistent/socket "$lock" -- no-such-command
	assert_status 127
	try -u unix:///nonexistent/socket "$lock" -- /etc/passwd
	assert_status 126
}

@test "when things fail: a failed release keeps the command's status" {
	terms 3000 500 100
	hold "$lock" $TERMS
	server_stop
	release_holder "$HOLDER" 5
	server_cont
	assert_status 5
	assert_holder_said not-released
}
