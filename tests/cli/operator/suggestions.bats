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

@test "a search that is denied adds nothing" {
	make_shop
	ask_as_resetter reset backup
	assert_status 1
	assert_said_only not-held lock=backup
}
