#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# A reboot while two long jobs run, one under cron and one under crontab.service.  The lock server is on the same host.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

# The jobs and their records must outlast a test.  Clean up only after the reboot, which empties /run.
teardown() { :; }
teardown_file() { [ -e /run/long-jobs ] || server FLUSHALL; }
both_work() { [ "$(pgrep -cx working)" = 2 ]; }

@test "cron and crontab.service each start a long job" {
	: >/run/long-jobs
	echo '* * * * * root /usr/local/bin/netflock -n nightly /usr/local/bin/backup' >/etc/cron.d/long
	write_crontab >/etc/shop.cron
	install_units crontab.service
	systemctl start crontab
	wait_until both_work
	rm /etc/cron.d/long
	assert_held
	lock=shop/backup assert_held
}

# bats test_tags=rebooted
@test "at a reboot, crontab.service releases the lock of its job, and records the run" {
	lock=shop/backup
	assert_runs 'ended 143'
	assert_free
}

# bats test_tags=rebooted
@test "at a reboot, the run of cron's job vanishes" {
	wait_until assert_runs 'vanished null'
}
