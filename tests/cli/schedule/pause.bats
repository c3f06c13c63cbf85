#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=schedule
# --pause and --resume, and the patterns that they share with reset --retire.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/health
load ../../lib/bats/rights
load ../../lib/bats/schedule

setup_file() { clock_setup_file; }
setup() { schedule_setup; }

# By its name, in a listing, and to the check.
assert_health() {
	assert_equal "$(job .health) $(job .health '*')" "$1 $1" health
	try status --check
	case $1 in
	ok | paused) assert_equal "$status:$output" 0: ;;
	*) assert_status 1 ;;
	esac
}
scheduled() { for name; do lock=$name fire "$NIGHTLY"; done; }
paused_jobs() { job 'select(.health == "paused") | .name' '*' | sort | xargs; }

@test "a due time within a pause is skipped, not made up and not overdue, and the pause ends by itself" {
	fire "$NIGHTLY"
	at '2026-03-03 02:00'
	netflock --pause 2h "$lock"
	at '2026-03-03 03:30'
	fire "$NIGHTLY"
	assert_skipped paused
	assert_health paused
	at '2026-03-03 09:00'
	assert_health ok
	fire "$NIGHTLY" -v
	assert_said_only was-paused 'due=2026-03-03 03:15 UTC'
	at '2026-03-04 03:21'
	assert_health overdue
	fire "$NIGHTLY"
	assert_starts 2026-03-0{2,4}' 03:15'
}

@test "a pause has who, why and until when, and raises no alarm" {
	local who
	who=root@$(hostname)
	EXIT=3 fire "$NIGHTLY"
	at '2026-03-04 10:00'
	try --pause 2h --reason 'database upgrade' "$lock"
	assert_output_matches "^$lock: paused until 2026-03-04 12:00:.. UTC by $who \(database upgrade\)$"
	assert_equal "$(job '.state, .pause.by, .pause.reason, .pause.until[:16]' '*')" "free $who database upgrade 2026-03-04T12:00"
	fire "$NIGHTLY" -v
	assert_said_only paused 'until=2026-03-04 12:00 UTC' "who=$who" 'why=database upgrade'
	try status --max-age 1h
	assert_status 0
	assert_health paused
}

@test "a reason stays text" {
	fire "$NIGHTLY"
	netflock --pause 1h --reason $'"a"\n%s \\ \e[2J \xff password=secret' "$lock"
	for option in -- --all --prometheus --json; do
		try status "$option" "$lock"
		assert_output_matches 'password=\*\*\*'
		assert_equal "$(LC_ALL=C grep -c $'[\e\xff]\\|^%s' <<<"$output")" 0 "$option"
	done
}

@test "an earlier failure shows again after the pause, and its retries go on" {
	EXIT=3 fire "$NIGHTLY" --attempts 2
	netflock --pause 2h "$lock"
	fire "$NIGHTLY" --attempts 2
	assert_skipped paused
	try --resume "$lock"
	assert_lines "$lock: resumed; next due in AGE"
	assert_health failed
	fire "$NIGHTLY" --attempts 2
	assert_health ok
	try --resume "$lock"
	assert_status 0
	assert_lines "$lock: was not paused; next due in AGE"
}

@test "a running job goes on, and a waiting call or --replace is skipped" {
	hold "$lock" --schedule "$NIGHTLY" --attempts 2
	background "$NETFLOCK" --schedule "$NIGHTLY" --attempts 2 -w 1m "$lock" -c 'echo waiter >>"$STARTS"'
	local waiter=$PID
	wait_for_waiters 1
	try --pause 1h "$lock"
	assert_output_matches "; still running, and not stopped: .* pid $HOLDER$"
	host_at '2026-03-02 03:16'
	fire '* * * * *' --replace
	release_holder "$HOLDER" 3
	assert_status 3
	finish "$waiter"
	assert_status 75
	assert_starts
	assert_free
}

@test "a rerun and a run without the schedule start, and neither they nor a reset end the pause" {
	EXIT=3 fire "$NIGHTLY"
	netflock --pause 1h "$lock"
	fire "$NIGHTLY" --rerun
	try "$lock" echo ran
	assert_output ran
	netflock reset-all --force
	assert_health paused
	netflock --resume "$lock"
	assert_health ok
	assert_starts '2026-03-02 03:15'{,}
}

@test "reset --retire takes patterns, ends pauses, and leaves other locks alone" {
	scheduled shop/a other 'o*'
	netflock shop/b true
	netflock acquire --ttl 1h shop/script
	netflock --pause 1h shop/a
	try reset --retire 'shop/*' 'o*' 'typo/*'
	assert_status 1
	assert_lines {shop/a,shop/b,'o*'}': retired'
	assert_equal "$(job '.name, .state' '*' | sort | xargs)" 'other free shop/script held'
	try --pause 1h shop/a
	assert_status 1
	scheduled shop/a
	assert_equal "$(paused_jobs)" ''
}

@test "a damaged pause makes the job broken, stops no run, and is repaired by --resume" {
	local key="netflock:{$lock}:freed:#pause" day=2
	for command in SET LPUSH; do
		$R "$command" "$key" junk
		at "2026-03-0$((day++)) 03:15"
		fire "$NIGHTLY"
		assert_health broken
		netflock --resume "$lock"
		assert_health ok
	done
	assert_starts 2026-03-0{2,3}' 03:15'
}

@test "the documented users run and see a paused job, and those of reset pause and retire it" {
	local user words
	as() { REDISCLI_AUTH=PASSWORD try --user "$@"; }
	for user in nf-{run,status,reset,reset-all}; do
		mapfile -t words < <(rule "$user")
		$R "${words[@]}"
	done
	for _ in 1 2; do EXIT=3 fire "$NIGHTLY" --attempts 3 --slots 2 --min-hold 1h; done
	run netflock unscheduled false
	as nf-status --pause 1h "$lock"
	assert_status 77
	as nf-reset-all --pause 1h '*'
	assert_status 0
	as nf-status status --all
	assert_output_matches paused
	REDISCLI_AUTH=PASSWORD fire "$NIGHTLY" --user nf-run
	assert_skipped paused
	REDISCLI_AUTH=PASSWORD fire "$NIGHTLY" --user nf-run --rerun
	assert_status 0
	as nf-reset --resume "$lock"
	assert_status 0
	as nf-reset-all reset --retire '*'
	assert_status 0
}
