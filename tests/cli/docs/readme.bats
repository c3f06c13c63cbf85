#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=docs
# What README.md shows is run as it stands there, and prints what is shown there.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples

setup() { common_setup && examples_setup && $R FLUSHALL; }

@test "every block has a name and a test" {
	local name names
	names=$(sed -n 's/^<!-- example: \(.*\) -->$/\1/p' "$README")
	# Blocks: indented lines after an empty one.
	assert_equal "$(awk '/^    / && before == "" && !inside { n++; inside = 1 } /^[^ ]/ { inside = 0 } { before = $0 } END { print n }' "$README")" \
		"$(wc -l <<<"$names")" "blocks and names"
	while read -r name; do
		[ -n "$(readme_example "$name")" ] || fail "$name: empty"
		grep -qE "readme_example $name\b" "$BATS_TEST_FILENAME" "$TESTS/cli/docs/recipes.bats" || fail "$name: no test"
	done <<<"$names"
}

@test "it has less than 200 lines" {
	[ "$(wc -l <"$README")" -lt 200 ]
}

@test "every link in the documents leads to a file, and to a heading there" {
	run python3 "$TESTS/lib/tools/links.py" "$HERE"/{.,docs,docs/internals,src}/*.md "$HERE"/tests/{*,*/*}/README.md
	assert_output ""
	printf '# A b\n[1](#a-b) [2](#c) [3](none.md)\n' >"$BATS_TEST_TMPDIR/page.md"
	run python3 "$TESTS/lib/tools/links.py" "$BATS_TEST_TMPDIR/page.md"
	assert_output $'page.md: #c\npage.md: none.md'
}

@test "start: its targets are make's, and the demo runs to its end" {
	local targets target
	targets=$(readme_example start | grep -oE '(bootstrap.sh|make) [a-z]+' | cut -d ' ' -f 2 | xargs)
	assert_equal "$targets" 'demo check install'
	for target in $targets; do grep -q "^$target:" "$HERE/Makefile" "$HERE/tests/lib/runner/rules.mk"; done
	sh -n "$HERE/bootstrap.sh"
	run --separate-stderr sh "$HERE/contrib/demo.sh" 3>&- 4>&-
	assert_status 0
	assert_equal "$(grep -oE '(early|late) begins' <<<"$output")" 'early begins'
	assert_equal "$(grep -c 'orders begins' <<<"$output")" 1 "runs of the crontab's job"
}

@test "install: all goes where it says, and away again" {
	local root=$BATS_TEST_TMPDIR/root
	[ -x "$HERE/build/netflock" ] || skip "no plain build"
	install_with install
	assert_equal "$(cd "$root" && find . -type f | sort)" "$(printf './usr/local/%s\n' bin/netflock \
		share/bash-completion/completions/netflock.bash share/fish/vendor_completions.d/netflock.fish \
		share/man/man1/netflock{-doctor,-flock,-scripts,-status,}.1 share/man/man5/netflock{-crontab,.conf}.5 \
		share/man/man7/netflock-{files,logs}.7 \
		share/netflock/lua/{acquire,release,renew,reset}.lua share/zsh/site-functions/_netflock)"
	"$root/usr/local/bin/netflock" --version | grep -q '^netflock '
	PATH=$root/usr/local/libexec/netflock:$PATH flock "$root" "$NETFLOCK" status -q "$(realpath "$root")" 3>&- 4>&-
	install_with uninstall
	assert_equal "$(find "$root" ! -type d)" ""
}
# Only the copying: the build is there.  The documents go next to $root: packages.bats looks at them.
install_with() { env -u MAKEFLAGS -u VARIANT make -s -C "$HERE" -o build/netflock "$1" DESTDIR="$root" VARIANT= PREFIX=/usr/local DOCDIR=/../doc 3>&- 4>&-; }

@test "first-lock: doctor accepts the server, and the command runs under the lock" {
	stub rsync 'netflock status -q nightly'
	as_shell "set -e; unset NETFLOCK_URL; $(here "$(readme_example first-lock)")"
	assert_status 0
	assert_stderr ""
	assert_output_line 'ok +role: master'
	assert_notes 'rsync -a /srv backup:'
}

@test "cron-line: the first host runs the whole job under the lock, and the next one skips it" {
	local text
	stub backup 'netflock status -q nightly'
	# Once a year, so that the two calls do not straddle a due time.
	text=$(here "$(readme_example cron-line)" | sed 's/15 3 \* \* \*/15 3 1 1 */g')
	for expected in 0 75; do
		as_cron "$text"
		assert_status $expected
		assert_silent
	done
	assert_notes 'backup --full'
}

@test "crontab: it runs a job of the file, which then passes the check" {
	stub sync-orders
	echo '* * * * * sync-orders' >"$STUBS/shop.cron"
	as_cron "$(here "$(readme_example crontab)")"
	assert_status 0
	assert_silent
	assert_notes sync-orders
	as_shell "$(grep -o 'netflock status --check' "$README")"
	assert_status 0
}

@test "descriptor: the script holds the lock of the path until it ends, and a second one is busy" {
	local file text
	file=$(realpath "$BATS_TEST_TMPDIR")/sync
	text=$(readme_example descriptor | sed "s|/run/lock/sync|$file|")
	stub sync "netflock status -q $file"
	as_shell "$text"
	assert_status 0
	as_shell "$text"
	assert_status 0
	hold "$file"
	as_shell "$text"
	assert_status 75
	assert_notes $'sync\nsync'
	release_holder
}

# Name, state, how many more hold it: the first line is the heading.
states() { awk '{ print $1, $2, ($2 == "slots" ? $3 " " $5 : "") }'; }

@test "status: what is shown is what is printed" {
	local pid
	hold nightly
	hold encode --slots 4
	hold encode --slots 4
	as_shell "$(readme_example status | sed -n 's/^\$ //p')"
	assert_equal "$(states <<<"$output")" "$(readme_example status | sed '/^\$ /d' | states)"
	assert_equal "$(head -n 1 <<<"$output" | xargs)" "$(readme_example status | sed -n 2p | xargs)" "the heading"
	for pid in "${!HOLD_FILES[@]}"; do release_holder "$pid"; done
}

@test "operate: holder and queue are shown, the holder is stopped, the waiter runs, and a dry run resets nothing" {
	hold nightly
	background "$NETFLOCK" nightly -- true
	wait_for_waiters 1 nightly
	netflock acquire --ttl 1h other
	as_shell "set -e; $(readme_example operate)"
	assert_status 0
	assert_matches "$output" "holder .* pid $HOLDER.*queue +1\. .* pid $PID.*other: held by .*would reset"
	netflock status -q other
	finish "$PID"
	assert_status 0
	finish "$HOLDER"
	assert_status 76
}

@test "operate: the lock of a Python library is shown with --protocol" {
	$R SET job 0cc175b9c0f1b6a831c399e269772661 PX 60000
	as_shell "$(grep -o 'netflock status --protocol [^`]*' "$README")"
	assert_status 0
	assert_output_matches '^job: held'
}
