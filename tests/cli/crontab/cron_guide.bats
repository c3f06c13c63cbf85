#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=crontab,docs
# The commands of docs/cron.md do what the page says, and so do the steps of "Moving jobs to --crontab" in CHANGES.md.
# tests/systems/guest/cron_guide.bats repeats the set-up with Debian's own packages.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

PAGE=$HERE/docs/cron.md

@test "every block of the guide has a name and a test" {
	local name
	assert_equal "$(unnamed_commands)" "" "commands outside a named block"
	while read -r name; do
		grep -qE "[( ](block|step_of) ${name}[ )]" "$BATS_TEST_FILENAME" || fail "$name: no test"
	done < <(sed -n 's/^<!-- example: \(.*\) -->$/\1/p' "$PAGE")
}

# The server's part and a host's part, in a network of their own.  The server starts with Debian's "bind".
set_up_in_namespace() {
	ip link set lo up
	ip address add 192.0.2.1/32 dev lo
	trap 'kill -KILL "$server"; wait' EXIT
	printf '%s\n' 'bind 127.0.0.1 -::1' 'save 3600 1' 'logfile log' "dir $PWD" >redis.conf
	"$TESTS/lib/tools/redis-server.sh" "$PWD/redis.conf" &
	server=$!
	until redis-cli PING &>/dev/null; do kill -0 "$server"; done
	sh -ec "$1"
	sh -ec "$2"
	redis-cli -h 192.0.2.1 PING
}

@test "server and host: doctor finds only the missing TLS, and the settings are permanent" {
	needs_namespaces
	local server host line
	needs_root
	stub apt
	stub chown
	stub su 'exec sh -c "$3"'
	server=$(block server) host=$(NETFLOCK_URL=redis://192.0.2.1 && block host)
	export -f set_up_in_namespace
	run --separate-stderr in_place env -u NETFLOCK_URL NETFLOCK_CONFIG="$STUBS/netflock.conf" \
		unshare --net bash -ec 'set_up_in_namespace "$@"' - "${server//\/etc/$STUBS}" "${host//\/etc/$STUBS}"
	assert_status 0
	assert_equal "$(grep -cx OK <<<"$output")" "$(grep -c ' CONFIG ' <<<"$server")" "lines with OK"
	assert_equal "$(grep -oE '^(warning|problem|unknown) +[a-z-]+' <<<"$output" | xargs)" 'warning tls'
	assert_output_line 'NOAUTH .*'
	for line in 'appendonly yes' 'appendfsync always' 'stop-writes-on-bgsave-error no' 'requirepass "[0-9a-f]{64}"'; do
		grep -qxE "$line" "$STUBS/redis.conf" || fail "not in redis.conf: $line"
	done
	assert_equal "$(grep '^bind 127' "$STUBS/redis.conf")" '' "the old bind line"
}

# step_of NAME [N]: the block, for this test's user and directories.
step_of() {
	local text
	text=$(block "$@")
	text=${text//'/srv/shared'/$BATS_TEST_TMPDIR}
	echo "${text//'-g deploy'/-g $(id -g)}"
}
# The user's shell, in the home directory.
typed() { run --separate-stderr cron_environment NETFLOCK_URL="$NETFLOCK_URL" PATH="$STUBS:/usr/bin:/bin" sh -ec "$1"; }
succeeds() { typed "$1" && assert_status 0; }
# cron_at DAY HOUR MINUTE [LINES]: cron starts the last of these lines, which are in a crontab with the pass.
cron_at() {
	at "$1" "$2" "$3"
	as_cron "NETFLOCK_URL=$NETFLOCK_URL"$'\n'"$(step_of pass | sed '$d')"$'\n'"${4:-$(step_of pass)}"
}
install_file() {
	echo "$1" >shop.cron
	succeeds "$(step_of install)"
}
# The guide's file is installed, and has had a pass at 03:10.  $1 may replace the line of that pass.
use_shop() {
	use_calendar
	cd "$BATS_TEST_TMPDIR/home" || return
	stub sync-orders 'echo synced'
	stub dump 'echo data'
	printf '#!/bin/sh\ncat >>%q\n' "$PWD/mail" >"$STUBS/sendmail"
	chmod +x "$STUBS/sendmail"
	install_file "$(step_of file)"
	cron_at 1 3 10 "${1-}"
	assert_equal "$(tail -n 1 mail)" synced
}
dump_fails() { stub dump 'echo no database >&2; exit 3'; }
health_of() { netflock status --json "$1" | jq -r '.[].health'; }

@test "the copy of a crontab is listed, and a wrong line is named" {
	use_calendar
	cd "$BATS_TEST_TMPDIR/home"
	shown file >old
	stub crontab 'cat old'
	stub dump
	succeeds "$(step_of copy)"
	at 0 3 5
	succeeds "$(block dry-run)"
	assert_output_matches '^shop/orders .* next: +[0-9-]+ 03:10 UTC.shop/backup .* next: +[0-9-]+ 03:15 UTC$'
	echo '61 * * * * late' >>shop.cron
	typed "$(block dry-run)"
	assert_status 78
	assert_stderr_matches 'shop.cron:5: '
}

@test "a line that raises a false alarm does not in its rewritten form, which still shows a failure" {
	local rows row forms
	mapfile -t rows < <(sed -n '/^<!-- table: quiet-lines/,/^#/ s/^| `\(.*\)` | `\(.*\)` |$/\1\t\2/p' "$PAGE" | sed 's,\\|,|,g')
	assert_equal "${#rows[@]}" 2 rows
	use_shop
	for row in "${rows[@]}"; do
		IFS=$'\t' read -ra forms <<<"$row"
		$R FLUSHALL
		rm -f job
		install_file "$(printf '# netflock: %s\n* * * * * %s\n' before "${forms[0]}" after "${forms[1]}")"
		cron_at 1 4 0 "$(step_of pass | sed 's/netflock --crontab/flock job.lock &/; $!d')"
		assert_equal "$(health_of shop/before) $(health_of shop/after)" 'failed ok' "$row"
		printf '#!/bin/sh\nexit 1\n' | install /dev/stdin job
		$R FLUSHALL # both lines would compete for job.lock
		install_file "$(printf '# netflock: after\n* * * * * %s\n' "${forms[1]}")"
		cron_at 1 4 1
		assert_equal "$(health_of shop/after)" failed "$row"
	done
}

@test "the PATH of the pass reaches only the jobs for which the file sets none" {
	use_shop
	install_file $'* * * * * echo "$PATH" >inherited\nPATH=/own:/bin\n* * * * * echo "$PATH" >own'
	cron_at 1 4 0
	assert_equal "PATH=$(<inherited)" "$(step_of pass 1)"
	assert_equal "$(<own)" /own:/bin
}

@test "a plain line that fails in silence raises an alarm, but causes no mail" {
	use_shop
	rm mail
	install_file '* * * * * exit 1'
	cron_at 1 4 0
	assert_silent
	[ ! -e mail ]
	run -1 netflock status -q --check shop
}

@test "in a long outage, each pass has output for cron to mail while a job is due or within its grace" {
	local row
	use_shop
	for row in '20 69 1' '21 69 1' '27 0 0'; do
		at 1 3 "${row%% *}" 55 # a pass keeps trying until second 54
		as_cron "NETFLOCK_URL=unix://$PWD/down"$'\n'"$(step_of pass)"
		assert_equal "${row%% *} $status $(grep -c 'cannot connect' <<<"$stderr")" "$row" 'minute, status and errors'
	done
}

# pass_on HOST: the line of the pass, with that host name.
pass_on() { step_of pass | sed "s|netflock .*|'$WITH_HOSTNAME' $1 &|"; }
# The output of "status shop", without times, users, zones and hashes.
crontab_view() {
	sed -E '/^NAME/,$d; s/ +[^ ]+ ago .*//; /^HOST/s/ +/ /g' <<<"$1"
	sed -n '/^NAME/,$p' <<<"$1" | job_table
}

@test "three hosts run each job once, and status lists the hosts, and a job before its first run" {
	local text host
	use_shop "$(pass_on web1)"
	for host in web3 web2 web1; do cron_at 1 3 12 "$(pass_on "$host")"; done
	text=$(block status)
	succeeds "$(prompted "$text")"
	assert_equal "$(crontab_view "$output")" "$(crontab_view "$(sed 1d <<<"$text")")"
	for host in web1 web2 web3; do cron_at 1 3 15 "$(pass_on "$host")"; done
	assert_ran sync-orders dump
	assert_equal "$(<"$BATS_TEST_TMPDIR/shop.sql")" data
}

@test "mail: a success sends none, and a failure sends the output" {
	use_shop
	rm mail
	install_file "$(step_of mail)"
	cron_at 1 4 0
	assert_silent
	assert_ran sync-orders sync-orders
	[ ! -e mail ]
	stub sync-orders 'echo no database; exit 3'
	cron_at 1 4 10
	assert_silent
	assert_matches "$(<mail)" 'To: ops@example.com.*no database.*shop/orders: failed with status 3'
}

# assert_monitors DAY HOUR MINUTE MAIL: the check mails these names and their first words.  Without any, the monitor is pinged.
assert_monitors() {
	: >"$NOTES"
	cron_at "$1" "$2" "$3" "$(step_of check)"
	assert_equal "$(awk '{ print $1 $2 }' <<<"$output" | xargs)$stderr" "$4" mail
	cron_at "$1" "$2" "$3" "$(step_of ping)"
	assert_silent
	assert_equal "$(grep -c '^curl .* https://monitor.example.com/shop$' "$NOTES")" $((${#4} == 0)) pings
}

@test "check and ping: they tell of a job that has failed or is overdue, and of no other" {
	use_shop
	stub curl
	assert_monitors 1 3 11 ''
	dump_fails
	cron_at 1 3 15
	assert_monitors 1 3 16 shop/backup:failed
	assert_monitors 1 3 26 'shop/backup:failed shop/orders:overdue:'
	stub dump
	cron_at 1 3 30
	succeeds "$(step_of rerun)"
	assert_monitors 1 3 31 ''
}

@test "check and ping: an outage of the server causes a mail, and no ping" {
	local down=unix://$BATS_TEST_TMPDIR/down
	stub curl
	NETFLOCK_URL=$down cron_at 0 0 0 "$(step_of check | sed 's/status/& --connect-timeout 100ms/')"
	assert_stderr_matches 'cannot connect'
	NETFLOCK_URL=$down cron_at 0 0 0 "$(step_of ping | sed 's/status/& --connect-timeout 100ms/')"
	assert_status 69
	assert_ran
}

@test "a failure is read, and a rerun or a further attempt repairs it" {
	use_shop
	dump_fails
	cron_at 1 3 15
	typed "$(step_of failure 1)"
	assert_output_matches '^shop/backup: failed with status 3'
	succeeds "$(step_of failure 2)"
	assert_output_matches ' 3 +dump'
	succeeds "$(step_of failure 3)"
	assert_output 'no database'
	stub dump
	succeeds "$(step_of rerun)"
	assert_equal "$(health_of shop/backup)" ok
	install_file "$(step_of file | sed 's/--keep-output/--attempts 3 &/; /orders/d')"
	dump_fails
	: >"$NOTES"
	cron_at 2 3 15
	stub dump
	cron_at 2 3 16
	cron_at 2 3 17
	assert_ran dump dump
	assert_equal "$(health_of shop/backup)" ok
}

# backup_runs DAY: host a runs the backup, with a lease that outlasts the test's jumps in time.
backup_runs() {
	slow dump 'cd "$(dirname "$0")"'
	at "$1" 3 15
	start a "exec $(step_of pass | sed -n 's/^\* .* netflock /netflock -t 3d /p')"
	runs a
}

@test "pause: a running job can be waited for, and the runs within the pause are skipped without an alarm" {
	use_shop
	backup_runs 1
	at 2 2 0
	succeeds "$(step_of pause)"
	assert_output_line 'shop/backup: paused .*still running.*'
	start b "exec $(step_of watch)"
	wait_for_line "$OUT" 'shop/backup +held'
	let_go a
	wait_for_line "$OUT" 'no lock in use'
	kill -TERM "$PID"
	finish "$PID"
	ends a
	stub dump
	: >"$NOTES"
	cron_at 2 3 15
	netflock status --check
	succeeds "$(step_of resume)"
	cron_at 2 3 16
	assert_ran
	cron_at 3 3 15
	assert_equal "$(grep -c dump "$NOTES")" 1 backups
}

@test "a host is taken out: its job is shown and stopped, and counts as failed" {
	use_shop
	backup_runs 1
	succeeds "$(step_of host-out)"
	assert_output_matches "HOLDER.*shop/backup +held +[^ ]+@$(uname -n | cut -d . -f 1)"
	ends a 1
	assert_equal "$(health_of shop/backup)" failed
}

# The job of the README, but due every minute.  old_line and new_line MINUTE are hosts before and after their move.
every_minute() { sed 's/15 3 \* \* \*/* * * * */g'; }
old_line() { cron_at 1 0 "$1" "$(PAGE=$README block cron-line | every_minute)"; }
new_line() { cron_at 1 0 "$1"; }
upgrade_step() { PAGE=$HERE/CHANGES.md block "$1"; }
# The hosts already make passes, with a file that does not have the job yet.
before_the_move() {
	use_calendar
	cd "$BATS_TEST_TMPDIR/home" || return
	stub backup "date -ud @\$NETFLOCK_DUE +%-M >>$PWD/minutes"
	install_file ''
	old_line 1
	new_line 1
}
install_moved_file() { install_file "$(upgrade_step moved-file | every_minute)"; }

@test "moving to --crontab: each minute has one run, while the hosts change one after the other" {
	before_the_move
	succeeds "$(upgrade_step moved-pause)"
	install_moved_file
	old_line 2
	new_line 2
	new_line 3
	old_line 3
	new_line 4
	succeeds "$(upgrade_step moved-retire)"
	new_line 5
	assert_equal "$(xargs <minutes)" '1 2 3 4 5'
	succeeds 'netflock status --check'
	assert_equal "$(netflock status --all --names)" shop/nightly
}

@test "moving to --crontab: the job runs twice if the file comes before the pause, or the old job is retired too early" {
	before_the_move
	install_moved_file
	old_line 2
	new_line 2
	succeeds "$(upgrade_step moved-pause; upgrade_step moved-retire)"
	old_line 3
	new_line 3
	assert_equal "$(xargs <minutes)" '1 2 2 3 3'
}
