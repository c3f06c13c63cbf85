#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor,operator,releases
# What monitoring and the system log show while a lock is kept after the end of its job.
# shellcheck disable=SC2154,SC2016,SC2086,SC2030,SC2031,SC2034  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/health
load ../../lib/bats/process
load ../../lib/bats/syslog
load ../interop/released

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	ln -s "$NETFLOCK" flock
}

is_named() { netflock status "$lock" | grep -q "kept for.* $SURVIVOR "; }
has_failed() { [ "$(job .last_result)" = failure ]; }
metric() { netflock status --prometheus "$lock" | sed -n "s/^netflock_$1{.* //p"; }
end_survivor() {
	is_asleep "$SURVIVOR"
	kill -KILL "$SURVIVOR"
	wait_until no_keeper
}
assert_no_failure() {
	wait_until is_named
	wait_for_survey
	assert_equal "$(job '.health, .last_result, .kept_for')" "$* null"
}

@test "an interrupted job fails the check while its lock is kept, and is recorded once" {
	for mode in -x -s; do
		lock+=$mode
		leave_detached "$NETFLOCK" $mode --ttl 1h --schedule @yearly "$lock"
		returned=${EPOCHREALTIME/./}
		wait_until has_failed
		assert_took $(((${EPOCHREALTIME/./} - returned) / 1000)) 0 5000 # the next regular renewal is 10 s away
		try status --check
		assert_status 1
		assert_output_matches "$lock: failed with status 143; .*, kept for $SURVIVOR \(sleep\) on $(uname -n)"
		try status "$lock"
		assert_output_matches 'health +failed with status 143'
		try status --all "$lock"
		[[ $output != *RUNNING* ]]
		assert_equal "$(job '.health, .kept_for')" "failed $SURVIVOR (sleep)"
		assert_equal "$(metric failed):$(metric last_status):$(metric running_seconds)" 1:143:
		assert_job 'failure 143 0 1 0'
		end_survivor
		assert_job 'failure 143 0 1 0'
		assert_equal "$(job '.health, .kept_for')" 'failed null'
		assert_equal "$(netflock history --json "$lock" | jq -c 'map(.status)')" '[143]'
	done
}

@test "a job without a schedule shows the failure too, even if netflock was killed" {
	netflock "$lock" true
	SIGNAL=KILL leave_detached "$NETFLOCK" --once-per 1h --with "$lock.2" "$lock"
	wait_until has_failed
	assert_job 'failure 137 1 1 0'
	assert_equal "$(job .last_result "$lock.2")" null
	end_survivor
	assert_job 'failure 137 1 1 0'
}

@test "another sharer does not end the alarm" {
	leave_detached "$NETFLOCK" -s --schedule @yearly "$lock"
	wait_until has_failed
	netflock -s "$lock" true
	run -1 netflock status --check "$lock"
	end_survivor
}

@test "the last release reads and resets a lock that is kept after a failure" {
	use_release
	leave_detached "$NETFLOCK" --schedule @yearly "$lock"
	wait_until has_failed
	old is_named
	old netflock reset -q -w "$PATIENCE" "$lock"
	wait_until no_keeper
	old assert_job 'failure 143 0 1 0'
	assert_job 'failure 143 0 1 0'
	try status --check "$lock"
	assert_output_matches "^$lock: failed with status 143"
}

@test "a lock that the last release keeps after a failure fails the check" {
	use_release
	for mode in -x -s; do
		lock+=$mode
		leave_detached "$OLD" $mode --schedule @yearly "$lock"
		wait_until has_failed
		run -1 netflock status --check "$lock"
		end_survivor
		assert_job 'failure 143 0 1 0'
	done
}

@test "--wait-all raises no alarm, nor does a daemon that has the descriptor" {
	local job='setsid sleep 600 >/dev/null 2>&1 & echo $!'
	background "$NETFLOCK" --wait-all --schedule @yearly "$lock" -c "$job"
	wait_for_line "$OUT" .
	SURVIVOR=$(<"$OUT")
	assert_no_failure ok null
	end_survivor
	finish
	lock=$(realpath .)/file
	background ./flock file -c "$job"
	finish
	SURVIVOR=$(<"$OUT")
	assert_no_failure null success
	end_survivor
}

@test "every form logs that it keeps the lock, and those that record a result show the failure" {
	local file result call
	file=$(realpath .)/file
	logger_start
	cat >job <<-'EOF'
		#!/usr/bin/env python3
		import subprocess
		subprocess.run("echo $PPID $$ >pids; exec sleep 600", shell=True, start_new_session=True, timeout=600)
	EOF
	chmod +x job
	printf '%s\n' '# netflock: job' '* * * * * exec ./job' >jobs.cron
	while read -r lock result call; do
		rm -f pids
		background env "ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0" "LD_PRELOAD=$TOOLS/logshim.so" \
			sh -c "($call) & exec sleep 600" "$NETFLOCK" </dev/null # unreaped, so that every kernel shows the status
		wait_until test -s pids
		read -r main SURVIVOR <pids
		wait_for_survey
		kill "$main"
		wait_for_line "$LOG" "$lock: .*; keeping the lock for $SURVIVOR " || fail "$call"
		[ "$result" = none ] || wait_until has_failed
		end_survivor
		kill "$PID"
		finish
	done <<-EOF
		command   failure "\$0" command ./job
		shell     failure "\$0" -q shell -c 'exec ./job'
		shop/job  failure "\$0" --crontab jobs.cron shop
		$file.1   failure ./flock file.1 ./job
		$file.2   none    exec 9>file.2; ./flock 9; exec ./job
		$file.3   none    exec 9>file.3; "\$0" 9; exec ./job
		script    none    exec sh -c '"\$0" acquire --pid \$\$ script; exec ./job' "\$0"
		local     none    "\$0" -u "file:\$PWD" local ./job
	EOF
	logger_end
}
