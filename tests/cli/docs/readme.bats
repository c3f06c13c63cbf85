#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=docs
# What README.md shows is run as it stands there, and prints what is shown there.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/examples

setup() { common_setup && examples_setup && $R FLUSHALL; }

@test "every example of the README, the recipes and the manual has a name, and a test that uses it" {
	local pages=("$README" "$HERE/docs/recipes.md") names used
	assert_equal "$(awk '/^<!-- example: / { named = 1; next } /^[^ \t]/ { named = 0 } /^(    |\t)/ && !named || /```|~~~/' "${pages[@]}")" \
		'' "blocks without a name"
	assert_equal "$(awk '/^\.(Bd|Dl|D1)/ != named { print FILENAME ":" FNR } { named = /^\.\\" example: / }' "$MAN"/*.[1-8])" \
		'' "displays without a name, or names without a display"
	names=$(sed -nE 's/^<!-- example: (.*) -->$/\1/p; s/^\.\\" example: //p' "${pages[@]}" "$MAN"/*.[1-8])
	used=$(grep -rohE --include={'*.bats',readme.sh} '\b((readme|manual)_example|block|from_client) [a-z][a-z.-]*' "$TESTS" | cut -d ' ' -f 2)
	assert_equal "$(grep -vxFe "$used" <<<"$names")" '' "examples without a test"
}

@test "every link in the documents leads to a file, and to a heading there" {
	run python3 "$TESTS/lib/tools/links.py" "$HERE"/{.,docs,docs/internals,src}/*.md "$HERE"/tests/{*,*/*}/README.md
	assert_output ""
	printf '# A b\n[1](#a-b) [2](#c) [3](none.md)\n' >"$BATS_TEST_TMPDIR/page.md"
	run python3 "$TESTS/lib/tools/links.py" "$BATS_TEST_TMPDIR/page.md"
	assert_output $'page.md: #c\npage.md: none.md'
}

@test "start: the demo runs to its end" {
	run --separate-stderr sh "$HERE/contrib/demo.sh" 3>&- 4>&-
	assert_status 0
	assert_equal "$(grep -oE '(early|late) begins' <<<"$output")" 'early begins'
	assert_equal "$(grep -c 'orders begins' <<<"$output")" 1 "runs of the crontab's job"
}

@test "install: each file is in its place and works, and uninstall removes only these" {
	local root=$BATS_TEST_TMPDIR/root doc=$BATS_TEST_TMPDIR/doc word
	[ -x "$HERE/build/netflock" ] || skip "no plain build"
	install_with install
	assert_equal "$(cd "$root" && find . -type f | sort)" "$(printf './usr/local/%s\n' bin/netflock \
		share/bash-completion/completions/netflock.bash share/fish/vendor_completions.d/netflock.fish \
		share/man/man1/netflock{-doctor,-flock,-scripts,-status,}.1 share/man/man5/netflock{-crontab,.conf}.5 \
		share/man/man7/netflock-{files,logs}.7 \
		share/netflock/lua/{acquire,release,renew,reset}.lua share/zsh/site-functions/_netflock)"
	"$root/usr/local/bin/netflock" --version | grep -q '^netflock '
	PATH=$root/usr/local/libexec/netflock:$PATH flock "$root" "$NETFLOCK" status -q "$(realpath "$root")" 3>&- 4>&-
	for word in $(subcommands | grep -vx -e run -e help); do
		grep -qxF ".Nm netflock Cm $word" "$root/usr/local/share/man/man1/netflock-$word.1" || fail "netflock-$word(1) is not about $word"
	done
	assert_equal "$(find "$doc" -name '*.md' -exec python3 "$TESTS/lib/tools/links.py" {} + 2>&1)" "" "links to files that are not installed"
	assert_equal "$(ls "$doc/docs/internals")" protocol.md "the pages for contributors"
	touch "$doc/mine"
	install_with uninstall
	assert_equal "$(find "$root" ! -type d)" ""
	assert_equal "$(ls "$doc")" mine
}
# Only the copying: the build is there.  The documents go next to $root.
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
