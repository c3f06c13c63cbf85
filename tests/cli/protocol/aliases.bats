#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=protocol
# A name that is a path also stands for the resolved path.  unit/lock/test_aliases.c has duplicates and limits.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common

# $lock leads through a link to $real.  The file does not exist.
setup() {
	common_setup
	cd -P "$BATS_TEST_TMPDIR" || return
	mkdir run
	ln -s run var
	lock=$PWD/var/sync real=$PWD/run/sync
}

# shown NAME FILTER: what FILTER of jq finds in each object that status prints.
shown() { netflock status --json "$1" | jq -r ".[] | [$2] | join(\" \")"; }
has_waiters() { [ "$(shown "$1" .waiters)" = "$2" ]; }

@test "a descriptor keeps out each form that names its path through a link, or with ./ or ../" {
	local words
	printf '%s\n' "# netflock: job --with $lock" '0 0 29 2 * true' >file
	netflock --crontab file shop
	exec 9>"$lock"
	netflock -n 9
	for words in "-n $lock true" "-n -s $lock true" "-n --slots 2 $lock true" "-n --with $lock other true" \
		"acquire -n --ttl 1m $lock" "-n --name $lock 8" "-n --with $lock 8" '-n ./var/sync true' \
		"acquire -n --ttl 1m ../${PWD##*/}/run/sync" '-n --name ./run/sync 8' '-n --with ./run/sync other true' \
		'--crontab file --rerun shop/job'; do
		try $words 8>other 9>&-
		assert_status 75
		assert_matches "$stderr" "'$real' is held by" "$words"
	done
	exec 9>&-
	try -n "$lock" true
	assert_status 0
	assert_silent
}

@test "a run keeps out a descriptor and the flock link, until a reset of either name" {
	local name
	ln -s "$NETFLOCK" flock
	for name in "$lock" "$real"; do
		hold "$lock"
		try -n 9 9>"$lock"
		assert_status 75
		run -1 ./flock -n "$lock" true
		netflock reset "$name"
		finish "$HOLDER"
		assert_status 76
		./flock -n "$lock" true
	done
}

@test "./NAME keeps out its absolute path, and itself in another directory, but nothing else" {
	local row
	mkdir other
	hold ./run/sync
	cd other
	for row in "75 0 $real" '75 0 ../var/sync' '75 0 ./run/sync' "0 1 $PWD/run/sync" '0 1 ./sync' '0 1 run/sync'; do
		set -- $row
		run "-$1" netflock -n "$3" true
		run "-$2" netflock status -q "$3"
	done
	release_holder
	assert_equal "$(holder_stderr)" ''
}

@test "a job of --as-cron resolves ./NAME in its own directory" {
	printf '%s\n' "HOME=$PWD/var" '# netflock: job --with ./sync' '0 0 29 2 * true' >file
	netflock --crontab file --as-cron home
	hold "$real"
	try --crontab file --as-cron --rerun home/job
	assert_status 75
	release_holder
}

@test "status shows the holder of the resolved path under NAME, and once if it has both" {
	local name
	exec 9>"$lock"
	netflock -n 9
	for name in "$lock" ./run/sync; do
		netflock status -q "$name" "$real"
		try status "$name"
		assert_equal "${lines[0]}" "$name: held"
		assert_output_line " +with +$real"
		try status --all "$name"
		assert_output_line "[^ ]*sync +held .*"
		assert_equal "$(shown "$name" '.name, .state, .holder_count, .holders[].names[]')" "$name held 1 $real"
	done
	background "$NETFLOCK" status --watch "$lock" 9>&-
	wait_for_line "$OUT" "$lock: held"
	kill "$PID"
	exec 9>&-
	hold "$lock"
	assert_equal "$(shown "$lock" '.name, .state, .holder_count, .holders[].names[]')" "$lock held 1 $lock $real"
	release_holder
}

@test "reset takes the lock from each holder that keeps NAME out, once" {
	local row
	for row in "$real $lock -w1m" "$real ./var/sync --now" "$lock ./run/sync -w1m" "$lock $lock -w1m"; do
		set -- $row
		hold "$1"
		run -1 netflock reset --token other "$2"
		try reset --token "$(shown "$real" '.holders[].token')" "$3" "$2"
		assert_equal "$status $(grep -c 'taken from' <<<"$output") $stderr" '0 1 '
		run -1 netflock status -q "$real"
		finish "$HOLDER"
		assert_status 76
	done
}

@test "the clients of both names are listed in their order, and reset --waiters ends them all" {
	local name clients=() count=0
	for name in "$real" "$lock" "$real"; do
		hold "$name" -s --reason "$((++count))"
		clients+=("76 $HOLDER")
	done
	for name in "$real" "$lock" "$real"; do
		background "$NETFLOCK" --reason "$((++count))" "$name" true
		clients+=("75 $PID")
		wait_until has_waiters "$real" $((count - 3))
	done
	assert_equal "$(shown "$lock" '.holder_count, .waiters, ":", (.holders[], .queue[]).reason')" '3 3 : 1 2 3 4 5 6'
	try reset --waiters "$lock"
	assert_equal "$status ${#lines[@]} ${lines[0]}" "0 4 $lock: 3 waiters cancelled"
	for name in "${clients[@]}"; do
		finish "${name#* }"
		assert_status "${name% *}"
	done
}

@test "the holder of the resolved path is no run of the job NAME: --retire leaves it alone" {
	netflock --schedule @monthly --grace 32d "$lock" true
	hold "$real"
	netflock status --check "$lock"
	try status --prometheus "$lock"
	assert_equal "$(grep -E '^netflock_(holders|running_seconds)' <<<"$output")" "netflock_holders{lock=\"$lock\"} 1"
	try reset --retire "$lock"
	assert_equal "$status $output" "0 $lock: retired"
	release_holder
	assert_status 0
}

@test "a token works with each spelling of its path, and with its own after a change of directory" {
	local row token
	for row in "./run/sync ./run/sync run" "$real ./sync run" "./run/sync $lock /"; do
		set -- $row
		token=$(netflock acquire --ttl 1m "$1")
		cd "$3"
		run -1 netflock held "$2" other
		netflock held "$2" "$token"
		netflock renew --ttl 1h "$2" "$token"
		assert_equal "$(shown "$real" '.holders[].lease_ms > 600000')" true
		netflock release "$2" "$token"
		cd "$OLDPWD"
		netflock -n ./run/sync true
	done
}

@test "a script renews and releases both locks by its NAME, even after the link has changed" {
	local token
	token=$(netflock acquire --ttl 1m "$lock")
	ln -sfn elsewhere var
	netflock renew --ttl 1h "$lock" "$token"
	try status "$real"
	assert_output_matches 'lease ends in (59m|1h)'
	run -75 netflock -n "$lock" true
	netflock release "$lock" "$token"
	netflock -n --with "$real" "$lock" true
}

@test "the job's health and NETFLOCK_NAME stay under NAME" {
	$R FLUSHALL
	try --schedule @monthly --grace 32d "$lock" sh -c 'echo "$NETFLOCK_NAME"; exit 3'
	assert_equal "$status:$output:$stderr" "3:$lock:"
	try status --check
	assert_status 1
	assert_equal "${#lines[@]} ${output%%;*}" "1 $lock: failed with status 3"
}

@test "a call may name both paths, and a nested call for the other one does not wait for itself" {
	netflock --with "$real" "$lock" true
	try "$real" "$NETFLOCK" "$lock" true
	assert_status 64
	assert_said_only itself lock="$lock"
}

@test "a call that cannot lock the resolved path runs silently under NAME alone, and status and reset agree" {
	local words
	$R ACL SETUSER narrow on '>pw' "~netflock:{$lock}*" '&*' +@all
	hold "$real"
	for words in "-u unix://narrow:pw@$SERVER_DIR/s" '--protocol redis-py'; do
		try -n $words "$lock" "$NETFLOCK" status $words -q "$lock"
		assert_status 0
		assert_silent
		run -1 netflock status $words -q "$lock"
		try reset $words "$lock"
		assert_equal "$status $stderr" "1 netflock: $lock: was not held"
	done
	release_holder
	assert_status 0
}

@test "a call waits for a holder of the resolved path that is replacing its interpreter" {
	echo '#!./shell' >job
	chmod +x job
	hold "$real"
	background "$NETFLOCK" "$lock" ./job
	wait_until has_waiters "$real" 1
	ln -s /bin/sh shell
	release_holder
	finish "$PID"
	assert_status 0
}

@test "a waiter that is refused does not run beside the holder of the resolved path" {
	$R ACL SETUSER deaf on '>pw' '~*' '&*' +@all -subscribe
	hold "$real"
	try -w 1m -u "unix://deaf:pw@$SERVER_DIR/s" "$lock" echo ran
	assert_equal "$status:$output" 77:
	release_holder
}
