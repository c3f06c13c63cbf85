#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs,releases plain-only
# The newest upgrade table in CHANGES.md, on jobs that the last release has run.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/several
load released

setup() {
	common_setup
	use_release
	cd "$BATS_TEST_TMPDIR" || return
	export lock PATH=$PWD/bin:$PATH
	mkdir bin
	# "netflock" is the program that "old" or "new" has chosen.
	printf '#!/bin/sh\nexec "$NETFLOCK" "$@"\n' >bin/netflock
	chmod +x bin/netflock
}
teardown() {
	nodes_end
	common_teardown
}

# The job is the script FILES.
write_job() { printf '%s\n' "$@" >FILES; }
# assert_results OLD NEW: the job's status and its last line of output, with each program.
assert_results() {
	local side
	for side in old new; do
		$side run sh FILES 3>&- 4>&-
		assert_matches "$status ${output##*$'\n'}" "^$1" "$side: $(<FILES)"$'\n'"$output"$'\nresult'
		shift
	done
}
assert_in_table() {
	grep -m 1 -A 999 '^| Who is affected' "$HERE/CHANGES.md" | sed '/^$/,$d' >table
	grep -qF "\`$1\`" table || fail "the table in CHANGES.md lacks '$1'"
}
# finds COMMAND TEXT: the table has this command, which prints TEXT with the release.
finds() {
	assert_in_table "$1"
	assert_matches "$(old sh -c "${1/NAME/$lock}" 2>&1)" "$2" "$1"
}
# assert_step EDIT RESULT: after this edit, the job has the same result with both programs.
assert_step() {
	sed -i "$1" FILES
	assert_results "$2" "$2"
}

@test "a call that takes its server from REDIS_URL gets NETFLOCK_URL" {
	local step='NETFLOCK_URL="$REDIS_URL"'
	export REDIS_URL=$NETFLOCK_URL
	unset NETFLOCK_URL
	write_job 'netflock $lock echo ran'
	assert_results '0 ran' '78 .*REDIS_URL'
	finds 'netflock doctor --show-config' 'url .* environment REDIS_URL'
	assert_in_table "$step"
	assert_step "s/^/$step /" '0 ran'
}

@test "a user that cannot recall a holder gets both rights" {
	local rights='+publish +pubsub|numsub'
	$R ACL SETUSER jobs reset on nopass '~*' '&*' +@all -publish >/dev/null
	write_job 'netflock doctor --user jobs >found' 'echo "$? $(grep -c "run: .*+publish" found)"'
	REDISCLI_AUTH=any assert_results '0 0 1' '0 1 1'
	# shellcheck disable=SC2086  # a list of words
	$R ACL SETUSER jobs $rights >/dev/null
	REDISCLI_AUTH=any assert_results '0 0 0' '0 0 0'
	$R ACL DELUSER jobs >/dev/null
}

@test "a user behind Sentinels gets WAIT, and a URL loses the Sentinels that no longer exist" {
	with_replicas
	on a ACL SETUSER jobs reset on nopass '~*' '&*' +@all -wait
	on x ACL SETUSER default '-sentinel|master'
	node_kill y
	node_kill z
	write_job "REDISCLI_AUTH=any netflock -u $NETFLOCK_URL --user jobs --connect-timeout $(lasting 1000)ms \$lock echo ran"
	assert_results '0 ran' '69 .*allow \+sentinel'
	assert_in_table +wait
	assert_in_table '+sentinel\|master'
	on a ACL SETUSER jobs +wait
	on x ACL SETUSER default '+sentinel|master'
	assert_results '0 ran' '0 ran'
	node_kill b
	assert_results '0 ran' '69 '
	assert_step "s/$(addresses x y z)/$(addresses x)/" '0 ran'
}

@test "a call that must give up within 5 s of a lookup that hangs gets a connect timeout" {
	needs_preload
	write_job "LD_PRELOAD=$TOOLS/nameshim.so timeout $(stretch 8000)e-3 netflock -u redis://hangs \$lock true"
	assert_results '69 ' '124 '
	finds 'netflock doctor --show-config' 'connect-timeout .* default'
	assert_in_table '--connect-timeout 5s'
	assert_step 's/ -u / --connect-timeout 5s&/' '69 '
}

@test "a scheduled job whose lock must be free soon after its host's death gets a ttl" {
	write_job 'netflock --schedule @daily $lock-$$ printenv NETFLOCK_TTL_MS'
	assert_results '0 30000$' '0 300000$'
	assert_in_table '--ttl 30s'
	assert_step 's/--schedule/--ttl 30s &/' '0 30000$'
}

@test "the helper of a job that fails is started with setsid" {
	write_job 'netflock $lock -c "sleep 600 >log 2>&1 & echo \$! >pid; exit 1"' 'netflock -w 1 $lock true; result=$?' \
		'kill $(cat pid); netflock $lock true; echo $result'
	assert_results '0 0' '0 75'
	assert_in_table '-v'
	assert_matches "$(old netflock -v "$lock" -c 'sleep 600 >log 2>&1 & echo $! >pid; exit 1' 2>&1)" 'left processes behind'
	kill "$(<pid)"
	assert_in_table 'setsid -f'
	write_job 'netflock $lock -c "setsid -f sh -c \"echo \\\$\\\$ >pid; exec sleep 600\" >log 2>&1; exit 1"' \
		'netflock -w 5 $lock true; result=$?' 'until [ -s pid ]; do :; done; kill $(cat pid); rm pid; echo $result'
	rm pid
	assert_results '0 0' '0 0'
}

@test "a script that locks a file by two spellings loses the inner lock" {
	write_job 'netflock ./FILES netflock $PWD/FILES echo ran'
	assert_results '0 ran' '64 '
	assert_matches "$(old sh FILES 2>&1)" 'this NAME is a relative path'
	assert_step 's/ netflock $PWD.FILES//' '0 ran'
}

@test "a scheduled call that must skip for another command gets -n" {
	write_job 'netflock acquire --ttl 2s $lock-$$ >token' 'netflock --schedule @yearly $lock-$$ echo ran'
	assert_results '75 $' '0 ran'
	finds 'netflock status --all' '\(busy\)'
	assert_in_table '-n'
	assert_step 's/--schedule/-n &/' '75 $'
}

@test "a rerun whose passes run outside the home gets their directory as HOME" {
	mkdir home
	printf '%s\n' '# netflock: job' '0 0 29 2 * pwd' >cron
	old netflock --crontab cron --as-cron "$lock"
	write_job 'HOME=$PWD/home netflock --crontab cron --as-cron --rerun $lock/job'
	assert_results "0 $PWD\$" "0 $PWD/home\$"
	assert_in_table HOME
	assert_step 's|/home||' "0 $PWD\$"
}

@test "a check with two ages becomes two calls, and acquire of a pattern becomes a pause" {
	old netflock --schedule @daily "$lock/a" true
	old netflock "$lock/b" true
	write_job 'netflock status --max-age 1h $lock/a --max-age 1d $lock/b'
	assert_results '0 .*applies to all names' '64 '
	assert_step 's/ --max-age 1d/ \&\& netflock status&/' '0 $'
	write_job 'netflock acquire --ttl 2s "$lock/*" >token'
	assert_results '0 .*not a pattern' '64 '
	assert_in_table '--pause'
	write_job 'netflock --pause 1h "$lock/*"'
	assert_results '0 .*paused' '0 .*paused'
}
