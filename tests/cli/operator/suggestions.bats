#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator
# What a terminal is told about a name that leads to no lock.  unit/cmd/test_candidates.c has which names are related.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086
load ../../lib/bats/common
load ../../lib/bats/by_hand
load ../../lib/bats/rights

setup() {
	common_setup
	$R FLUSHALL >/dev/null
	cd -P "$BATS_TEST_TMPDIR" || return
}

# The long timeout keeps the lookup from giving up on a slow machine.
ask() { by_hand --io-timeout 1m "$@"; }
assert_suggests() { assert_said did-you-mean lock="$1" names="$2"; }
refute_suggestion() { [[ $output$stderr != *'did you mean'* ]] || fail "$output$stderr"; }
is_released() { ! netflock status -q "$1"; }
# The crontab "shop", whose jobs are not due.
make_shop() {
	printf '# netflock: %s\n0 0 29 2 * true\n' backup orders >shop.cron
	netflock --crontab shop.cron shop
}
# The user nf-reset, who may not SCAN.
ask_as_resetter() {
	local words
	mapfile -t words < <(rule nf-reset)
	$R "${words[@]}"
	REDISCLI_AUTH=PASSWORD ask --user nf-reset "$@"
}

@test "status, history, reset and --pause suggest the job of a crontab, and keep their exit status" {
	local pair
	make_shop
	for pair in 0:status 1:'status --check' 0:history 0:'history --output' 1:reset 1:'reset --retire' 1:'--pause 1h'; do
		ask ${pair#*:} backup
		assert_status "${pair%%:*}"
		assert_suggests backup "'shop/backup'"
	done
	ask status 'back*'
	assert_suggests 'back*' "'shop/backup'"
	ask status shpo
	assert_suggests shpo "'shop'"
}

@test "a path with a link leads to the lock of the descriptor, also without the file and without SCAN" {
	mkdir run
	ln -s run var
	exec 9>var/sync
	netflock -n 9
	ask history "$PWD/var/sync"
	assert_suggests "$PWD/var/sync" "'$PWD/run/sync' (in use)"
	exec 9>&-
	wait_until is_released "$PWD/run/sync"
	hold "$PWD/run/elsewhere"
	ask_as_resetter reset var/elsewhere
	assert_suggests var/elsewhere "'$PWD/run/elsewhere' (in use)"
	release_holder
	assert_status 0
}

@test "reset of a crontab's name names its running job and stops none; --retire lists all, that one first" {
	make_shop
	hold shop/orders
	ask_as_resetter reset shop
	assert_status 1
	assert_stderr_matches "^netflock: shop: is a crontab, .* use 'netflock reset --user nf-reset shop/orders'$"
	ask_as_resetter reset --retire shop
	assert_suggests shop "'shop/orders' (in use) or 'shop/backup'"
	release_holder
	assert_status 0
}

@test "a script, JSON, names, metrics and -q get no suggestion, and cause no search" {
	local words
	make_shop
	$R CONFIG RESETSTAT
	for words in status history reset; do
		try $words backup
		refute_suggestion
	done
	for words in 'status --json' 'status --names' 'status --prometheus' 'history -q' 'reset --log json'; do
		ask $words backup
		refute_suggestion
	done
	assert_equal "$($R INFO commandstats | grep -c cmdstat_scan)" 0 scans
}

@test "a name that leads to a lock or a crontab gets no suggestion, and neither does one under another prefix" {
	local words
	make_shop
	netflock backup true
	for words in 'status backup' 'history --failed backup' 'reset backup' 'status shop' 'history shop' 'status --prefix app orders'; do
		ask $words
		refute_suggestion
	done
}

@test "a call walks over the keys only once" {
	local words
	make_shop
	run -1 netflock --schedule @yearly failing false
	for words in status 'status back*' 'status bakcup ordres' 'status --match back*' 'history back*' 'reset bakcup ordres' \
		'reset --retire back*' '--pause 1h back*'; do
		$R CONFIG RESETSTAT
		ask $words
		assert_matches "$($R INFO commandstats)" 'cmdstat_scan:calls=1,' "the requests of $words"
	done
}

@test "a suggested name is escaped" {
	netflock $'a\e[2J/backup' true
	ask status backup
	assert_suggests backup "'a\\x1b[2J/backup'"
}

@test "a search that is denied adds nothing" {
	make_shop
	ask_as_resetter reset backup
	assert_status 1
	assert_said_only not-held lock=backup
}

# bats test_tags=long
@test "in a large database the searches end early, and a crontab's jobs are still found" {
	local short=(--io-timeout "$(lasting 100)ms") scans
	make_shop
	$R DEBUG POPULATE 2000000 >/dev/null
	$R CONFIG RESETSTAT
	by_hand status "${short[@]}" nothing
	assert_status 0
	scans=$($R INFO commandstats | sed -nE 's/^cmdstat_scan:calls=([0-9]+).*/\1/p')
	assert_between "$scans" 1 1500 "of 2000 pages"
	by_hand reset --retire "${short[@]}" shop
	assert_suggests shop "'shop/backup' or 'shop/orders'"
}

@test "history says why the lock of a descriptor or of acquire has no runs, but not of a job or an unknown name" {
	local name
	netflock -n 9 9>file
	netflock release script "$(netflock acquire -t 30s script)"
	netflock --keep-history 0 /srv/job true
	wait_until is_released "$PWD/file"
	for name in "$PWD/file" script; do
		ask history "$name"
		assert_status 0
		assert_said leaves-no-runs lock="$name"
	done
	for name in /srv/job unknown; do
		ask history $name
		assert_answered no-runs-of lock=$name
		refute_said leaves-no-runs lock=$name
	done
	try history "$PWD/file"
	assert_stderr ""
}
