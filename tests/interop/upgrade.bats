#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs,releases plain-only
# Each row of the upgrade table in CHANGES.md, in its order, on a job that the last release has run.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034,SC2119,SC2120
load ../cli/common
load ../cli/process
load ../cli/crontab
load released

setup() {
	crontab_setup
	use_release_with_clock
	export lock WITH_HOSTNAME DAY=2 PATH=$PWD/bin:$PATH
	mkdir bin
	# "netflock" is the program that "old" or "new" has chosen.
	printf '#!/bin/sh\nexec "$NETFLOCK" "$@"\n' >bin/netflock
	printf '#!/bin/sh\necho $$ >pid; exec sleep 600\n' >bin/work
	printf '#!/bin/sh\ncat >mail\n' >bin/sendmail
	chmod +x bin/*
}

# The job is the script FILES, and each of its runs has the next night.
write_job() { printf '%s\n' "$@" >FILES; }
run_job() {
	clock $((DAY += 1)) 03:15
	run sh FILES 3>&- 4>&-
}
# assert_results OLD NEW: the job's status and its last line of output, with each program.
assert_results() {
	local side
	for side in old new; do
		$side run_job
		assert_matches "$status ${output##*$'\n'}" "^$1" "$side: $(<FILES)"$'\n'"$output"$'\nresult'
		shift
	done
}
# finds COMMAND [TEXT]: the table has this command, which prints TEXT with the release.
finds() {
	grep -qF "\`$1\`" "$HERE/CHANGES.md" || fail "CHANGES.md lacks '$1'"
	assert_matches "$(old sh -c "${1/NAME/$lock}" 2>&1)" "${2:-.}" "$1"
}
warns() {
	grep -qF "\"$1\"" "$HERE/CHANGES.md" || fail "CHANGES.md lacks '$1'"
	old run_job
	assert_output_matches "$1"
}
# assert_step EDIT RESULT [ASSERTION]: after this edit, the job has the same result with both programs.
assert_step() {
	sed -i "$1" FILES
	"${3:-assert_results}" "$2" "$2"
}
CHECK='netflock status -q --check'

@test "a skip that must not fail gets -E 0" {
	write_job 'set -e' 'for host in a b; do netflock --schedule @daily $lock true; done' 'echo next step'
	assert_results '0 next step' '75 $'
	finds 'grep -e --schedule FILES'
	assert_step 's/--schedule/-E 0 &/' '0 next step'
}

@test "a plain line that fails when all is well gets || true, or flock's -E 0" {
	crontab "$NIGHTLY test -x absent && ./absent" "$NIGHTLY flock -n busy true"
	write_job 'exec 9>busy; flock 9' "netflock --crontab $FILE --as-cron shop && $CHECK"
	old run_job
	finds 'netflock status --all' 'exit 1.*exit 1'
	assert_alarms
	assert_results 0 1
	sed -i 's/absent$/& || true/; s/flock -n/& -E 0/' "$FILE"
	assert_results 0 0
}

@test "hosts in different zones name one in the schedule" {
	write_job 'TZ=Etc/GMT-1 "$WITH_HOSTNAME" a netflock -E 0 --schedule "15 * * * *" $lock true' \
		'"$WITH_HOSTNAME" b netflock -E 0 --schedule "15 * * * *" $lock true' "$CHECK"
	old run_job
	warns 'the job runs at the times of both'
	assert_results 0 1
	assert_step 's/"15/"TZ=UTC 15/' 0
}

@test "a second --schedule is removed or joined" {
	write_job "netflock -E 0 --schedule @daily --schedule @yearly \$lock echo ran"
	warns 'only the last --schedule'
	assert_results '0 netflock: only' '0 ran'
	assert_step "s/@daily --schedule @yearly/'@daily; @yearly'/" '0 ran'
	sed -i 's/@daily; //' FILES
	old run_job
	assert_results '0 $' '0 $'
}

@test "a scheduled call that must give up gets --if-unreachable fail" {
	write_job "timeout $(stretch 8000)e-3 netflock --schedule @daily \$lock true"
	old run_job
	assert_status 0
	export NETFLOCK_URL=unix://$PWD/absent
	assert_results 69 124
	assert_step 's/--schedule/--if-unreachable fail &/' 69
}

@test "a call without a server, or with two, names one" {
	local url=$NETFLOCK_URL
	write_job 'netflock $lock true'
	assert_results 0 0
	unset NETFLOCK_URL
	# With a run, the release would connect to a server that is not this test's.
	finds 'netflock doctor --show-config' 'url +redis://127.0.0.1:6379 +default'
	NETFLOCK_URL=redis://:6379 finds 'netflock doctor --show-config' 'has no host'
	new run_job
	assert_status 78
	echo "url = $url" >netflock.conf
	export NETFLOCK_CONFIG=$PWD/netflock.conf
	assert_results '0 $' '0 $'
	export REDIS_URL="$url?db=1"
	finds 'netflock doctor --show-config' 'overrides another server'
	assert_results 0 78
	NETFLOCK_URL=$url assert_results '0 $' '0 $'
}

@test "acquire gets --pid or --ttl" {
	write_job 'token=$(netflock acquire $lock) && netflock held $lock $token && netflock release $lock $token'
	assert_results 0 64
	finds 'grep -w acquire FILES'
	assert_step 's/acquire/& --pid $$/' '0 $'
	assert_step 's/--pid $\$/--ttl 1m/' '0 $'
}

@test "&> becomes > and 2>&1" {
	write_job "netflock --wait-all \$lock -c 'false &>log'"
	assert_results 0 126
	finds "grep '&>' FILES"
	assert_step 's/&>log/>log 2>\&1/' '1 $'
}

# assert_fates OLD NEW: after $END or else TERM, "work" is stopped, or it has left the job, or it keeps the lock.
assert_fates() {
	local side
	for side in old new; do
		rm -f pid
		$side background setsid env --default-signal sh FILES
		wait_until test -s pid
		wait_for_survey
		eval "${END:-kill $PID}"
		finish
		if [ "$1" = keeps ]; then try -w "$(stretch 1000)ms" "$lock" true; else try -w "$PATIENCE" "$lock" true; fi
		if process_gone "$(<pid)"; then fate=stopped; elif [ "$status" = 0 ]; then fate=left; else fate=keeps; fi
		kill -KILL "$(<pid)" || :
		pkill -KILL -s "$PID" || :
		wait_until no_keeper
		assert_equal "$fate" "$1" "$side: $(<FILES)"$'\nfate'
		shift
	done
}

@test "a service is started with setsid -f, and a detached step is stopped with --kill-all" {
	write_job "exec netflock \$lock -c 'nohup work >log 2>&1 & cat gate'"
	assert_fates left keeps
	finds 'grep -w -e nohup -e setsid FILES'
	assert_step 's/nohup\(.*\) &/setsid -f\1;/' left assert_fates
	write_job "exec netflock \$lock -c 'setsid work; true'"
	assert_fates stopped keeps
	finds 'grep -w -e nohup -e setsid -e sudo FILES'
	assert_step 's/netflock/& --kill-all/' stopped assert_fates
}

@test "under a descriptor, a step keeps it, and a script in the background starts a service with setsid -f" {
	write_job 'exec 9>file; netflock --name $lock 9' 'setsid work 9>&- & wait'
	assert_fates stopped left
	finds "grep '[0-9]>&-' FILES"
	assert_step 's/ 9>&-//' keeps assert_fates
	write_job 'trap "" INT QUIT; exec 9>file; netflock --name $lock 9' 'setsid work 9>&- & cat gate'
	END='netflock reset $lock'
	assert_fates left stopped
	assert_step 's/setsid work 9>&- &/setsid -f work 9>\&-;/' left assert_fates
}

@test "a job passes the status of timeout on" {
	write_job '[ "$1" ] || exec netflock $lock sh FILES locked' \
		"timeout 600 sh -c '(trap \"\" TERM; exec work); true' || exit 1"
	END='kill -ALRM "$(named timeout)"'
	assert_fates keeps left
	finds 'grep -w timeout FILES'
	assert_step 's/exit 1/exit/' keeps assert_fates
}

@test "a script whose status is hidden starts its service with setsid -f or nohup" {
	write_job '[ "$1" ] || exec "$TOOLS/refuse" ENOSYS pidfd_info process_events -- sh FILES hidden' \
		'netflock acquire --pid $$ $lock' 'work & read -r _ <gate'
	end_script() { open_gate && wait "$PID"; }
	END='unseen end_script'
	assert_fates left keeps
	assert_step 's/^work/nohup work/' left assert_fates
	assert_step 's/nohup work &/setsid -f work;/' left assert_fates
}

@test "a script does not lock the path of its descriptor again, and an ACL gets the resolved path" {
	ln -s . link
	lock=$PWD/link/sync
	write_job 'exec 9>$lock; netflock -w 30 9 || exit' 'netflock -w 1 $lock echo ran'
	assert_results '0 ran' 75
	finds 'realpath -m NAME' "^$(pwd -P)/sync$"
	assert_step 's/netflock -w 1 $lock //' '0 ran'
	allow() { $R ACL SETUSER job on nopass +@all "~netflock:{$1}*" "&netflock:{$1}*"; }
	allow "$lock"
	write_job 'exec 9>$lock; netflock -w 30 9 || exit' 'REDISCLI_AUTH=any netflock --user job -n $lock echo ran'
	assert_results '0 ran' '0 ran'
	allow "$(realpath -m "$lock")"
	assert_results '0 ran' 75
}

@test "a reset of a chosen token gets --token" {
	write_job '$R SET $lock worker-7 EX 600 && netflock reset --protocol redis-py $lock'
	assert_results 0 '78 .*--token worker-7'
	finds 'netflock status --protocol redis-py NAME' 'its program chose the token'
	assert_step 's/reset/& --token worker-7/' '0 .*free now'
}

@test "runs are told apart by --reason, and only the release stores a secret" {
	write_job 'netflock $lock true https://example.com/SECRET && netflock history --json $lock | sed -n 2p'
	assert_results '0 .*SECRET"' '0 .*"command":"true"'
	finds 'netflock history' 'COMMAND.*SECRET'
	assert_step 's/^netflock/& --reason europe/' '0 .*europe'
}

@test "on a terminal, a name like a subcommand gets run" {
	write_job 'python3 "$TESTS/tools/pty.py" -- netflock logs true'
	assert_results 0 64
	finds 'netflock status --all' $'\nlogs '
	assert_step 's/logs/run &/' 0
}

@test "a script decodes a crontab's mail" {
	crontab MAILTO=ops "$NIGHTLY seq -s ' ' 400"
	write_job "netflock --crontab $FILE --as-cron shop && cat mail >>MAILBOX" 'cat mail | grep -qx "$(seq -s " " 400)"'
	assert_results 0 1
	finds "awk 'length > 998' MAILBOX" '^1 2 .* 400$'
	assert_step 's/cat mail |/python3 -m quopri -d mail |/' 0
}

@test "a job that another command has repaired is rerun" {
	old try --schedule @daily "$lock" false
	old netflock "$lock" true
	old netflock status --check
	finds 'netflock history NAME' ':..  -  .* 0 +true.* 1 +false'
	assert_alarms "$lock"
	netflock --schedule @daily --rerun "$lock" true
	assert_alarms
	old assert_alarms
}
