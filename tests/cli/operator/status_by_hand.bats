#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator
# What status and history show only on a terminal: the number of failed jobs, and the columns that a narrow one keeps.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2086,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/by_hand

# The long timeout keeps the lookup from giving up on a slow machine.
plain_status() { by_hand status --io-timeout 1m "$@"; }
heading() { head -n 1 <<<"$output" | tr -s ' '; }
assert_fits() { assert_between "$(wc -L <<<"$output")" 1 80 columns; }

@test "plain status counts the jobs that have failed or are overdue, as --check does, and the paused ones" {
	local name
	for name in failed paused; do run -3 netflock --schedule @yearly $name -c 'exit 3'; done
	netflock --pause 1w paused
	plain_status
	assert_status 0
	assert_lines 'no locks in use' "1 job has failed, and 1 job is paused; see 'netflock status --all'"
	run -1 netflock unscheduled false
	run -3 netflock --schedule @yearly other -c 'exit 3'
	netflock --schedule "$NIGHTLY" late true
	clock 03 04:00
	hold "$lock"
	plain_status
	assert_output_matches $'^NAME [^\n]*\n[^\n]* held [^\n]*\n\n'$'2 jobs have failed, 1 job is overdue, and 1 job is paused;\n'"see 'netflock status --all'$"
	try status --check
	assert_equal "$(cut -d ' ' -f 1,2 <<<"$output" | sort | xargs)" 'failed: failed late: overdue: other: failed'
	release_holder
}

@test "a script, JSON and a pattern get no count, and neither does a terminal after a success" {
	run -1 netflock "$lock" false
	try status
	assert_silent
	plain_status --json
	assert_output '[]'
	plain_status 'other*'
	assert_output 'other*: no lock in use matches'
	netflock "$lock" true
	hold other
	plain_status
	assert_line_count "$output" 2 stdout
	release_holder
}

@test "at 80 columns, status --all keeps the host and the next due time, but only on a terminal" {
	"$WITH_HOSTNAME" web1.eu-central-1.example.com "$NETFLOCK" --schedule "$NIGHTLY" shop/nightly-backup true
	"$WITH_HOSTNAME" billing-worker-7d9f8c6b5-x2x9z "$NETFLOCK" --schedule "$NIGHTLY" shop/invoices true
	by_hand status --all
	assert_fits
	assert_output_line 'shop/nightly-backup .* web1 .* in (23h59m|1d)'
	assert_output_line 'shop/invoices .* bill.*x2x9z .* in (23h59m|1d)'
	COLUMNS=80 try status --all
	assert_equal "$(heading)" 'NAME STATE LAST RESULT LAST SUCCESS HEALTH NEXT DUE SCHEDULE'
}

@test "at 80 columns, the last success makes room for a generated name and its state" {
	local job
	ln -s /bin/sh send-reminders
	crontab "* * * * * ./send-reminders -c 'echo up >started; $BLOCK'"
	background "$WITH_HOSTNAME" web1 "$NETFLOCK" --crontab "$FILE" --as-cron shop
	wait_for_line started up
	job=$(netflock status --names 'shop/*')
	by_hand status --all
	assert_fits
	assert_equal "$(heading)" 'NAME STATE RUNNING LAST RESULT HOST HEALTH NEXT DUE'
	assert_output_line "$job running .*"
	open_gate
	finish
}

@test "a long host name does not cost a lock with a long name its command" {
	ln -s /bin/sh sync-orders
	background "$WITH_HOSTNAME" shop-worker-6d4cf56db6-x7k2p "$NETFLOCK" /run/lock/sync-orders.lock ./sync-orders -c "$BLOCK"
	wait_until netflock status -q /run/lock/sync-orders.lock
	by_hand status
	assert_fits
	assert_output_line '/run/lock/sync-orders.lock .* [.]/sync.*'
	open_gate
	finish
}

@test "a long host name leaves room for the command, and is whole where there is room" {
	local host command
	ln -s /bin/sh backup-nightly
	for host in db3.eu-central-1.compute.internal.example.com billing-worker-7d9f8c6b5-x2x9z-in-some-cluster; do
		"$WITH_HOSTNAME" $host "$NETFLOCK" "${host:0:3}" ./backup-nightly -c :
		background "$WITH_HOSTNAME" $host "$NETFLOCK" nightly ./backup-nightly -c "$BLOCK"
		wait_until netflock status -q nightly
		for command in status "history ${host:0:3}"; do
			by_hand $command
			assert_fits
			assert_output_line ".*[ @]${host:0:3}[^ ]*(:[0-9]+|cluster) .* [.]/backup-night.*"
		done
		WIDTH=200 by_hand status
		assert_output_matches "@$host:"
		open_gate
		finish
	done
}

@test "at 80 columns, hosts with similar names differ, also beside a longer one" {
	local host command pid hosts=(ip-10-20-130-244 ip-10-20-131-244 ip-172-131-130-244 ip-172-132-130-244) pids=()
	hold_on() {
		background "$WITH_HOSTNAME" "$1" "$NETFLOCK" "billing-export-nightly-$2" sleep 600
		pids+=("$!")
		wait_until netflock status -q "billing-export-nightly-$2"
	}
	for host in "${hosts[@]}"; do hold_on "$host.ec2.internal" ${#pids[@]}; done
	by_hand status
	assert_fits
	for host in "${hosts[@]}"; do assert_output_line "billing.*[ @]$host .*"; done
	hold_on billing-worker-7d9f8c6b5-x2x9z-in-some-cluster 4
	netflock reset -q --now billing-export-nightly-{0..4}
	for pid in "${pids[@]}"; do
		finish "$pid"
		assert_status 76
	done
	for command in history 'status --all'; do
		by_hand $command
		assert_fits
		assert_line_count "$(grep -oE '[ @](ip|bil)[^ ]*(44|er) ' <<<"$output" | sort -u)" 5 "the hosts of: $output"
	done
}

@test "a terminal gets the reason in place of the fence, and a script gets the table without it" {
	local command
	hold "$lock" --reason 'disk swap'
	by_hand status
	assert_fits
	assert_equal "$(heading)" 'NAME STATE HOLDER HELD FOR LEASE WAITERS REASON COMMAND'
	for command in status 'reset-all --dry-run' "history $lock"; do
		by_hand $command
		assert_output_matches 'disk swap'
		try $command
		[[ $output != *'disk swap'* ]] || fail "$command has changed" "$output"
	done
	release_holder
}

@test "where the server does not know the waiters, the table has no number, and JSON keeps its value" {
	local protocol
	for protocol in redis-py python-redis-lock redilock portalocker; do
		hold "$lock" --protocol $protocol
		try status --protocol $protocol --match "$lock"
		assert_output_line "$lock +held .* \? .*"
		[[ $output != *' 0 '* ]] || fail "a number for $protocol" "$output"
		try status --json --protocol $protocol "$lock"
		assert_equal "$(jq -c '[.. | .waiters? | numbers]' <<<"$output")" '[0]'
		release_holder
	done
}
