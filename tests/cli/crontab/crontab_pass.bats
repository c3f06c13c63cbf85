#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# --crontab: what one pass starts, and its exit status.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/process
load ../../lib/bats/rights

offline() { NETFLOCK_URL=unix://$PWD/none "$@" --connect-timeout "$(stretch 50)ms"; }

@test "a due time is made up once within its grace, and is overdue after it" {
	crontab "$(entry short '20 3 * * *' '--grace 2m')" "$(entry long '20 3 * * *')" "$(entry none '24 3 * * *' '--grace 0')"
	quiet_pass
	clock 03:24:10
	quiet_pass
	quiet_pass
	assert_noted 'long 02 03:20' 'none 02 03:24'
	assert_alarms short
}

@test "jobs run side by side, and a long one delays no other job and no later pass" {
	crontab "$(entry long '* * * * *' '--ttl 1h' "$BLOCK")" "$(entry short '* * * * *')"
	background netflock --crontab "$FILE" shop
	wait_for_line "$STARTS" long
	wait_for_line "$STARTS" short
	wait_until lock_is_free shop/short
	clock 03:16
	quiet_pass
	kill -0 "$PID"
	open_gate
	finish
	assert_status 0
	assert_noted 'long 02 03:15' 'short 02 03:1'{5,6}
}

@test "a job that fails gives status 1 and a line with its name, whatever its own status" {
	crontab "$(entry job '* * * * *' '' 'exit 69')" "$(entry fine '* * * * *')"
	pass
	assert_status 1
	assert_said_only job-failed job=shop/job status=69 line=2
	crontab "$(entry slow '* * * * *' '-T 50ms' "$BLOCK")" SHELL=/nowhere "$(entry lost '* * * * *')"
	pass
	assert_status 1
	assert_stderr_lines 2
	assert_alarms lost slow
}

@test "a job that signals its process group harms no other" {
	crontab "$(entry rude '* * * * *' '' 'exec 9>gate; kill 0')" "$(entry other '* * * * *' '' 'cat gate; ./note survived')"
	run setsid -w "$NETFLOCK" --crontab "$FILE" shop
	assert_status 1
	assert_noted {rude,other,survived}' 02 03:15'
}

@test "an attempt that fails long after the grace is retried, until none is left" {
	crontab "$(entry job '15 3 * * *' '--attempts 3 --ttl 2h' "[ \$(hostname) != a ] || $BLOCK; false")"
	background on_host a
	wait_for_line "$STARTS" job
	clock 04:00
	quiet_pass
	assert_equal "$(job .skips shop/job)" 0 'calls during the attempt'
	open_gate
	finish
	clock 05:00
	run -1 on_host b
	clock 07:00
	run -1 on_host c
	run -0 on_host d
	assert_noted 'job 02 03:15'{,,}
}

@test "with --fallback, a job claims its due time there with its own options" {
	crontab "$(entry job '* * * * *' '--ttl 40s' './note $NETFLOCK_TTL_MS')"
	for _ in 1 2; do offline pass --fallback "$NETFLOCK_URL"; done
	assert_status 0
	assert_noted {job,40000}' 02 03:15'
}

# The delays are a hash of the host, the job and the due time, so a fixed host name makes them the same in every run.
@test "--jitter spreads jobs over the passes, and each starts once" {
	local number hour
	# assert_pass_starts TIME MIN MAX
	assert_pass_starts() {
		local before
		before=$(wc -l <"$STARTS")
		clock "$1"
		run on_host web1 --jitter 20h
		assert_equal "$status:$output" 0: 'status and output'
		assert_between $(($(wc -l <"$STARTS") - before)) "$2" "$3" "starts at $1"
	}
	for number in {1..30}; do entry "$number" "$NIGHTLY"; done >"$FILE"
	assert_pass_starts 03:15 0 1
	for hour in 08 13 18 23; do assert_pass_starts "$hour:15" 3 15; done
	assert_noted {1..30}' 02 03:15'
}

@test "an idle pass makes one request, and a claimed job adds one; neither forks" {
	# The first pass defines the jobs in batches.  If one timed out, a later pass would have to repeat that work.
	local options=(--attempts 3 --ttl 10m --io-timeout "$(stretch 2000)ms")
	traced_pass() {
		$R CONFIG RESETSTAT
		ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 strace -fqq -o trace -e trace=connect,clone,clone3,fork,vfork \
			"$NETFLOCK" --crontab "$FILE" "${options[@]}" shop
		assert_equal "$(grep -oE '[a-z0-9]+\(' trace) $(scripts_run)" "connect( $1"
	}
	{ seq -f '@yearly true %g' 300 && seq -f '15 3 * * * true %g' 5; } >"$FILE"
	quiet_pass "${options[@]}"
	clock 03:15:10
	quiet_pass "${options[@]}"
	traced_pass 6
	clock 09:00
	traced_pass 1
}

@test "a damaged key fails its own job, or no job if it is the roster" {
	crontab "$(entry a '* * * * *')" "$(entry b '* * * * *')"
	$R LPUSH "$(claim_key shop/a)" data
	$R SET 'netflock:{shop/}:freed:#roster' data
	pass
	assert_status 78
	assert_stderr_lines 2
	assert_noted 'b 02 03:15'
}

@test "the documented user may do all of it, also with the keys of this crontab alone" {
	local words
	mapfile -t words < <(rule nf-run)
	$R "${words[@]}" resetkeys '~netflock:{other/*'
	crontab "$(entry old @yearly)"
	REDISCLI_AUTH=PASSWORD pass --user nf-run
	assert_status 77
	assert_stderr_matches '~netflock:\{shop/\*'
	$R ACL SETUSER nf-run resetkeys '~netflock:{shop/*'
	REDISCLI_AUTH=PASSWORD quiet_pass --user nf-run
	crontab "$(entry new '* * * * *' '--attempts 2')"
	REDISCLI_AUTH=PASSWORD quiet_pass --user nf-run
	assert_equal "$(watched)" new
	assert_noted 'new 02 03:15'
}
