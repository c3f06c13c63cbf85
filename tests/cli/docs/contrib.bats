#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=docs
# The files in contrib for cron, systemd, containers and Kubernetes are the recipes, and they work.
# These tests imitate systemd and Docker; tests/systems/guest runs the real ones.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes
load ../../lib/bats/process

# A recipe's crontab line with only the job's program, since units and pods have no shell.
line_in() { block "$1" | tail -n 1 | sed "s#-c '.* && \(.*\)'#-- $STUBS/\1#"; }
command_in() { line_in "$1" | cut -d' ' -f6-; }

@test "cron.d: each job of the file runs once" {
	local text row
	use_calendar
	stub backup
	stub report
	text=$(contrib cron.d/netflock | sed -nE '/^[A-Z_]+=/p; s/^(([^ ]+ ){5})root /\1/p')
	for row in 4d=0 3d=0 4d=75 3d=75; do
		as_cron "$(sed "${row%=*}" <<<"$text")"
		assert_status "${row#*=}"
		assert_silent
	done
	assert_ran 'backup --full' report
}

# start_unit HOST UNIT: only the unit names the server. Messages stay out of the system log.
start_unit() { NETFLOCK_URL='' start "$1" "$(setting "$2" Environment) exec $(setting "$2" ExecStart | sed 's/ --syslog//')"; }
unit_ends() { start_unit a "$1" && ends a "$2"; }

@test "systemd: systemd-analyze verify has nothing to say about the units" {
	local name dir=$BATS_TEST_TMPDIR/units
	mkdir "$dir" "$dir.system"
	for name in "$HERE"/contrib/systemd/*; do
		sed "s|^ExecStart=netflock |ExecStart=$STUBS/netflock |" "$name" >"$dir/${name##*/}"
	done
	# The units of this machine are left out, with any warnings about them.
	echo '[Unit]' >"$dir.system/sysinit.target"
	SYSTEMD_UNIT_PATH=$dir:$dir.system TMPDIR=$BATS_TEST_TMPDIR run --separate-stderr systemd-analyze verify "$dir"/*
	assert_status 0
	assert_equal "$(grep -E 'crontab|daily|nightly|leader' <<<"$output$stderr")" ""
}

@test "systemd: the units have the times and commands of the recipes, and each timer makes up for a missed start" {
	local minute hours unit
	read -r minute hours _ < <(readme_example cron-line | tail -n 1)
	assert_equal "$(setting nightly.timer OnCalendar)" "*-*-* 0$hours:$minute"
	read -r minute hours _ < <(block once-a-day | tail -n 1)
	assert_equal "$(setting daily.timer OnCalendar)" "*-*-* 0${hours/-/..0}:0$minute"
	assert_equal "$(setting nightly.service ExecStart)" "$(PAGE=$README command_in cron-line | sed 's/^netflock/& -v -E 0/')"
	assert_equal "$(setting daily.service ExecStart)" "$(command_in once-a-day | sed 's/^netflock/& -v -E 0/')"
	for unit in nightly daily; do assert_equal "$(setting $unit.timer Persistent)" true; done
	for unit in nightly daily leader; do assert_equal "$(setting $unit.service KillMode)" mixed; done
	for unit in nightly daily; do assert_equal "$(setting $unit.service Restart)" ""; done
}

@test "systemd: a service runs its job once, and a host that boots late skips it and says why" {
	local unit
	use_calendar
	stub backup
	stub report
	for unit in nightly.service daily.service; do
		at 1 3 15
		unit_ends "$unit" 0
		at 1 23 30
		unit_ends "$unit" 0
		grep -q 'skipped: .* is claimed' "$ERR" || fail "$unit: $(<"$ERR")"
	done
	assert_ran 'backup --full' report
}

@test "leader: a standby that lacks the program fails at once" {
	slow worker true
	sh -c "$(setting leader.service ExecStartPre)"
	rm "$STUBS/worker"
	run -1 sh -c "$(setting leader.service ExecStartPre)"
}

@test "leader: a waiter tells systemd the holder, and takes over when the worker and its child have ended" {
	local manager
	lock=worker
	slow worker 'sleep 1000 & echo $! >"$HOST.child"'
	start_unit a leader.service
	runs a
	background python3 -c 'import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
print(s.recv(65536).decode())' "$BATS_TEST_TMPDIR/manager"
	manager=$OUT
	wait_until test -S "$BATS_TEST_TMPDIR/manager"
	NOTIFY_SOCKET=$BATS_TEST_TMPDIR/manager start_unit b leader.service
	wait_for_line "$manager" "^STATUS=waiting: held by .* pid ${HOSTS[a]} "
	assert_ran worker
	let_go a 3
	runs b
	process_gone "$(<"$STUBS/a.child")" || fail "the child of the old leader lives"
	ends a 3
	completes b
	assert_equal "$(setting leader.service Restart) $(setting leader.service NotifyAccess)" 'always main'
}

# Host a runs a job that has started a daemon.
running_crontab() {
	lock=shop/backup
	use_calendar
	printf '%s\n' '# netflock: backup' '@daily backup' >"$STUBS/shop.cron"
	slow backup 'echo $$ >job; setsid -f sh -c "echo \$\$ >daemon; exec sleep 1000" </dev/null >/dev/null 2>&1'
	stub sendmail 'cat >/dev/null'
	start_unit a crontab.service
	runs a
	wait_until test -s "$STUBS/daemon"
}
end_daemon() {
	! process_gone "$(<"$STUBS/daemon")" || fail "the daemon was stopped"
	kill "$(<"$STUBS/daemon")"
}
# assert_time_to_stop SECONDS COMMAND
assert_time_to_stop() {
	local -A seconds=([s]=1 [h]=3600)
	[[ $2 =~ --stop-timeout\ ([0-9]+)([sh]) ]] || fail "no --stop-timeout in: $2"
	[ "$1" -ge $((BASH_REMATCH[1] * ${seconds[${BASH_REMATCH[2]}]} + 5)) ] || fail "$1 s are too short for: $2"
}

@test "systemctl stop, KillMode=process: a crontab's job may finish, and its daemon lives" {
	assert_equal "$(setting crontab.service KillMode)" process
	assert_time_to_stop "$(setting crontab.service TimeoutStopSec | tr -d s)" "$(setting crontab.service ExecStart)"
	running_crontab
	kill -TERM "$PID"
	held || fail "the lock is gone"
	completes a
	assert_matches "$(<"$ERR")" 'shop/backup: ended .* status 0'
	assert_free
	end_daemon
}

@test "KillMode=process: if the main process is killed, so is a crontab's job, and its lock is released" {
	running_crontab
	kill -KILL "$PID"
	ends a 137
	wait_until process_gone "$(<"$STUBS/job")"
	netflock -w 20s "$lock" true # sooner than the lease would end
	end_daemon
}

heard() { [ "$(grep -c TERM "$STUBS/heard")" = "$1" ]; }

@test "entrypoint: a container serves as process 1, and not after a failure or a stop" {
	needs_namespaces
	local n
	slow manage.py 'trap "echo TERM >>heard" TERM'
	stub serve 'echo "process $$, $# argument"'
	for n in 1 2 3 4; do
		start_container "$n" "'$HERE/contrib/entrypoint.sh' ./serve 'host $n'"
		runs 1
		wait_for_waiters $((n - 1)) migrate
	done
	stop_container 2
	wait_for_waiters 2 migrate
	ends 2 143
	stop_container 1
	wait_until heard 1
	let_go 1
	ends 1 143
	completes 3 5
	completes 4
	assert_equal "$(grep serve "$NOTES"): $(<"$OUT")" 'serve host 4: process 1, 1 argument'
}

@test "entrypoint: the stop signals of other images stop a waiter and a migration" {
	needs_namespaces
	local signal n=0
	slow manage.py 'trap "echo TERM >>heard" TERM'
	for signal in QUIT WINCH INT USR1 HUP; do
		# A background job of this shell would inherit INT and QUIT as ignored.
		start_container "a$signal" "env --default-signal '$HERE/contrib/entrypoint.sh' ./serve"
		runs "a$signal"
		start_container b "env --default-signal '$HERE/contrib/entrypoint.sh' ./serve"
		wait_for_waiters 1 migrate
		stop_container b "$signal"
		ends b 143
		stop_container "a$signal" "$signal"
		wait_until heard $((++n))
		let_go "a$signal"
		ends "a$signal" 143
	done
}

@test "Kubernetes: a rollout does not count as failed while its pods may still wait" {
	local deadline minutes
	deadline=$(contrib kubernetes/init-container.yaml | sed -n 's/^  progressDeadlineSeconds: //p')
	minutes=$(pod_command init-container.yaml | sed -E 's/.* -w ([0-9]+)m .*/\1/')
	[ "$deadline" -ge $((2 * 60 * minutes)) ] || fail "$deadline s, for a wait of $minutes min and a migration"
}

# Each pod has its own host name.
start_pod() {
	local variable
	variable=$(contrib "kubernetes/$2" | awk '$2 == "name:" { name = $3 } $1 == "value:" { print name "=" $2 }')
	NETFLOCK_URL='' start_container "$1" "--uts sh -c 'hostname pod-$1 && exec \"\$@\"' sh env $variable $(pod_command "$2")"
}

@test "Kubernetes: the CronJob is the recipe with retries, and its pods succeed once, whatever their zone" {
	needs_namespaces
	local hour zone
	use_calendar
	zone=$(contrib kubernetes/cronjob.yaml | sed -n 's/^  timeZone: //p')
	assert_equal "$(contrib kubernetes/cronjob.yaml | sed -n 's/^  schedule: "\(.*\)"/\1/p') $(pod_command cronjob.yaml)" \
		"$(line_in once-a-day | sed "s|--schedule '|-E 0 &TZ=$zone |")"
	stub report '[ "$HOST" != 3 ]'
	for hour in 3 4 5; do
		at 1 "$hour" 7
		TZ=TEST$hour start_pod "$hour" cronjob.yaml
		ends "$hour" $((hour == 3))
		assert_equal "$(<"$ERR")" "" stderr
	done
	assert_ran report report
}

@test "Kubernetes: the next pod's init container migrates after a failure" {
	needs_namespaces
	slow manage.py
	start_pod a init-container.yaml
	runs a
	start_pod b init-container.yaml
	wait_for_waiters 1 migrate
	completes a 3
	completes b
}

@test "Kubernetes: pods run the crontab of the ConfigMap, and one retries the job that failed in another" {
	needs_namespaces
	local text mount
	text=$(contrib kubernetes/crontab.yaml)
	assert_time_to_stop "$(sed -n 's/^ *terminationGracePeriodSeconds: //p' <<<"$text")" "$(pod_command crontab.yaml)"
	# A key of a ConfigMap is mounted as a symbolic link.
	mount=$(sed -n 's/^ *mountPath: //p' <<<"$text")
	mkdir -p "$mount/..data"
	sed -n '/^  shop.cron: |/,/^---/s/^    //p' <<<"$text" >"$mount/..data/shop.cron"
	ln -s ..data/shop.cron "$mount"
	use_calendar
	slow backup
	stub sync-orders
	NOTES=/dev/null stub sendmail 'cat >/dev/null'
	at 1 3 15
	start_pod a crontab.yaml
	runs a
	stop_container a
	let_go a 3
	ends a 0
	at 1 3 20
	start_pod b crontab.yaml
	wait_for_line "$ERR" 'shop/orders: ended'
	let_go b
	stop_container b
	ends b 0
	assert_equal "$(notes | sort | xargs)" 'backup --full backup --full sync-orders'
}
