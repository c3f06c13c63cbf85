#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# The recipes of "Work that a daemon does": netflock runs on the far side of the client.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

# start_recipe CLIENT [OPTIONS]: start its job with these options of netflock, and queue the next one.
start_recipe() {
	local text
	text=$(block "inside-$1")
	text=${text/ nightly / ${2:-} nightly }
	case $1 in
	docker-exec)
		sh -c "${text%$'\n'*} sleep 1000"
		text=${text##*$'\n'}
		;;
	systemctl)
		unit=backup
		echo "$text" >"$UNITS/backup.service"
		systemctl daemon-reload
		text='systemctl start backup'
		;;
	esac
	start "$text"
	working
	queue_next
}
# systemctl does not return the status of the service.
ends_with() {
	if [ -z "${unit:-}" ]; then ends "$1"; else
		ends 1
		assert_equal "$(systemctl show -P ExecMainStatus "$unit")" "$1"
	fi
}

after_reset() {
	start_recipe "$1"
	observe reset "$lock"
	next_is alone
	ends_with 76
	refute_said 'may go on'
}
after_time_limit() {
	start_recipe "$1" '-T 8s'
	next_is alone
	ends_with 124
}
after_term() {
	start_recipe "$1"
	kill "$JOB"
	ends
	assert_no_overlap
}
after_lost_lease() {
	start_recipe "$1" '--ttl 10s'
	cut_off
	next_is alone
	ends_with 76
}

@test "docker run: a reset stops the work before the next job starts" { after_reset docker-run; }
@test "docker run: -T stops the work before the next job starts" { after_time_limit docker-run; }
@test "docker run: a lost lease stops the work before the next job starts" { after_lost_lease docker-run; }
@test "docker run: after TERM to the client, the work has the lock until it ends" { after_term docker-run; }

@test "docker exec: a reset stops the work before the next job starts" { after_reset docker-exec; }
@test "docker exec: -T stops the work before the next job starts" { after_time_limit docker-exec; }
@test "docker exec: a lost lease stops the work before the next job starts" { after_lost_lease docker-exec; }
@test "docker exec: after TERM to the client, the work has the lock until it ends" { after_term docker-exec; }

@test "ssh: a reset stops the work before the next job starts" { after_reset ssh; }
@test "ssh: -T stops the work before the next job starts" { after_time_limit ssh; }
@test "ssh: a lost lease stops the work before the next job starts" { after_lost_lease ssh; }
@test "ssh: after TERM to the client, the work has the lock until it ends" { after_term ssh; }

@test "systemctl start: a reset stops the work before the next job starts" { after_reset systemctl; }
@test "systemctl start: -T stops the work before the next job starts" { after_time_limit systemctl; }
@test "systemctl start: a lost lease stops the work before the next job starts" { after_lost_lease systemctl; }
@test "systemctl start: after TERM to the client, the work has the lock until it ends" { after_term systemctl; }

@test "systemd-run: a reset stops the work before the next job starts" { after_reset systemd-run; }
@test "systemd-run: -T stops the work before the next job starts" { after_time_limit systemd-run; }
@test "systemd-run: a lost lease stops the work before the next job starts" { after_lost_lease systemd-run; }
@test "systemd-run: after TERM to the client, the work has the lock until it ends" { after_term systemd-run; }
