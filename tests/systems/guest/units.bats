#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The units of contrib/systemd, unchanged, under systemd.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

# start_unit UNIT LOCK
start_unit() {
	unit=$1 lock=$2
	install_units "$unit.service"
	systemctl start --no-block "$unit"
	working
	assert_held
}
ignores_sigpipe() { (("0x$(ps -o ignored= "$WORK" | tr -d ' ')" >> 12 & 1)); }

makes_up_once() {
	unit=$1 lock=$1
	install_units "$unit.timer"
	mkdir -p /var/lib/systemd/timers
	touch -d '2 days ago' "/var/lib/systemd/timers/stamp-$unit.timer"
	systemctl start "$unit.timer"
	working
	systemctl stop "$unit.timer"
	assert_held
	finish_work
	wait_until unit_is inactive
	timeout 60 systemctl start "$unit"
	assert_runs 'ended 0'
}

@test "nightly.timer makes up for a missed start, and a second start skips the job" { makes_up_once nightly; }

@test "daily.timer makes up for a missed start, and a second start skips the job" { makes_up_once daily; }

@test "stopping nightly.service releases the lock, and records the run" {
	start_unit nightly nightly
	systemctl stop nightly
	assert_runs 'ended 143'
	assert_free
}

@test "leader.service fails at once on a standby that lacks the program" {
	unit=leader lock=worker
	install_units leader.service
	token=$(netflock acquire --ttl 10m worker)
	mv /usr/local/bin/worker /usr/local/bin/worker.away
	run systemctl start leader
	systemctl stop leader
	mv /usr/local/bin/worker.away /usr/local/bin/worker
	netflock release worker "$token"
	[ "$status" != 0 ]
}

@test "leader.service leads again after each of two restarts, and hands over when it is stopped" {
	start_unit leader worker
	for _ in 1 2; do
		systemctl restart leader
		is_gone "$WORK"
		working
		assert_held
	done
	assert_runs 'running null' 'ended 143' 'ended 143'
	queue_next
	systemctl stop leader
	assert_free
	next_is alone
}

@test "a job may finish while crontab.service stops" {
	write_crontab >/etc/shop.cron
	start_unit crontab shop/backup
	systemctl stop --no-block crontab
	wait_until unit_is deactivating
	assert_held
	finish_work
	wait_until unit_is inactive
	assert_runs 'ended 0'
	assert_free
}

@test "a job of crontab.service has the variables of /etc/environment, and outlasts a reload" {
	echo 'APP_ENV="in production"' >/etc/environment
	write_crontab >/etc/shop.cron
	start_unit crontab shop/backup
	: >/etc/environment
	grep -qzx 'APP_ENV=in production' "/proc/$WORK/environ"
	systemctl reload crontab
	assert_held
	assert_equal "$(systemctl show -P NRestarts crontab)" 0
	systemctl stop --no-block crontab
	finish_work
	wait_until unit_is inactive
	assert_runs 'ended 0'
}

journal_has() { journalctl -u "$unit" -p "$1" | grep -e "$2"; }

@test "crontab.service logs a failure as a warning, but not output or a success, even if the journal lags" {
	unit=crontab lock=shop/bad
	printf '# netflock: %s\n* * * * * %s\n' good 'echo routine' bad 'exit 3' >/etc/shop.cron
	install_units crontab.service
	# The journal cannot look up the unit of a process that has exited.
	systemctl kill --signal STOP systemd-journald
	{ systemctl start crontab && wait_until assert_runs 'ended 3' && systemctl stop crontab; } || :
	systemctl kill --signal CONT systemd-journald
	wait_until journal_has warning 'shop/bad: .*status 3'
	wait_until journal_has info 'shop/good: routine'
	wait_until journal_has info 'shop/good: ended'
	! journal_has warning shop/good || fail "a routine line is a warning"
}

@test "no unit leaves SIGPIPE ignored for its job, as systemd does by default" {
	local pair
	write_crontab >/etc/shop.cron
	for pair in nightly:nightly daily:daily leader:worker crontab:shop/backup; do
		start_unit "${pair%:*}" "${pair#*:}"
		! ignores_sigpipe || fail "$unit ignores it"
		systemctl stop --no-block "$unit"
		finish_work || :
		systemctl stop "$unit"
	done
	unit=plain
	systemd-run --collect --unit "$unit" netflock plain backup
	working
	ignores_sigpipe
}
