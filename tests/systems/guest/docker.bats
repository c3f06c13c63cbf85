#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Images and containers under Docker, with its default builder.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154
load common

RUN='docker run --name app -e NETFLOCK_URL'
WITH_NETFLOCK='-v /opt/netflock:/bin/netflock:ro'

# The command of docs/install.md.
build_netflock() { (cd "$TREE" && sh -c "$(grep '^    docker build' docs/install.md)"); }
# build_app [LINES]: the image "app" is "shop" with the lines of docs/install.md, and these.
build_app() {
	build_netflock
	printf '%s\n' 'FROM shop' "$(grep '^    COPY --from' "$TREE/docs/install.md")" "$@" >Dockerfile
	docker build -t app .
}

@test "the Dockerfile makes an image that locks, and has the flock link" {
	build_netflock
	$RUN --rm netflock "$lock" -- /netflock status -q "$lock"
	assert_runs 'ended 0'
	$RUN --entrypoint /libexec/netflock/flock netflock --version | grep '^flock from'
}

@test "the two COPY lines give another image netflock and flock" {
	build_app
	$RUN app /usr/local/libexec/netflock/flock /lock netflock status -q /lock
}

@test "netflock as process 1 passes docker stop on, and then releases" {
	start "$RUN $WITH_NETFLOCK shop netflock $lock backup"
	working
	queue_next
	docker stop app
	ends 143
	assert_free
	next_is alone
}

@test "the command can write to /proc/1/fd/1 with --init, and if netflock is process 1" {
	local job="--rm $WITH_NETFLOCK shop netflock $lock -c 'echo logged >/proc/1/fd/1'"
	start "$RUN $job"
	ends 0
	assert_said '^logged$'
	start "$RUN --init $job"
	ends 0
	assert_said '^logged$'
}

start_migration() {
	lock=migrate
	start "$RUN $WITH_NETFLOCK -v $TREE/contrib/entrypoint.sh:/entrypoint.sh:ro -v /usr/local/bin/step:/manage.py:ro \
		--entrypoint /entrypoint.sh shop sh -c 'echo serving as \$\$'"
	working
	assert_held
}

@test "entrypoint.sh migrates under the lock, and then serves as process 1" {
	start_migration
	finish_work
	ends 0
	assert_said '^serving as 1$'
	assert_free
}

@test "entrypoint.sh releases the lock at docker stop, and does not serve" {
	start_migration
	docker stop app
	ends 143
	refute_said serving
	assert_free
}

# start_flock_script [OPTION OF docker run]...
start_flock_script() {
	lock=/lock
	install -m 644 /dev/stdin conf <<<'ttl = 10s'
	start "$RUN $* -v /opt/netflock:/usr/local/bin/flock:ro -v $PWD/conf:/etc/netflock.conf:ro shop \
		sh -c 'exec 9>$lock; flock 9 || exit; backup; echo next step'"
	working
	assert_held
}

loses_lease() {
	queue_next
	cut_off
	next_is alone
	ends
	refute_said '--init|next step'
}
NO_PTRACE='{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"names": ["ptrace"], "action": "SCMP_ACT_ERRNO"}]}'

@test "a lost lease stops a script with flock 9 that is process 1" {
	start_flock_script
	loses_lease
	assert_said 'lock lost: .*; stopping the job'
}

@test "if ptrace is forbidden, that script gets a warning that names --init" {
	echo "$NO_PTRACE" >profile
	start_flock_script --security-opt seccomp=profile
	wait_until grep -e 'flock: .*--init' said
}

@test "with --init it gets no warning, and a lost lease stops it without ptrace" {
	echo "$NO_PTRACE" >profile
	start_flock_script --security-opt seccomp=profile --init
	loses_lease
}

@test "docker stop of the --loop container releases the lock of a long job, and records its run" {
	lock=shop/backup
	write_crontab >shop.cron
	chmod 666 shop.cron # as in a checkout with umask 0
	build_app "$(block crontab-container)"
	start "$RUN app"
	working
	docker stop app
	ends 0
	assert_runs 'ended 143'
	assert_free
}

@test "docker stop of BusyBox crond leaves the lock of a job to expire, and its run vanishes" {
	echo "* * * * * netflock -u $NETFLOCK_URL --ttl 15s $lock backup" >root.cron
	start "$RUN $WITH_NETFLOCK --init -v $PWD/root.cron:/var/spool/cron/crontabs/root:ro shop crond -f"
	working
	docker stop app
	assert_held
	wait_until assert_runs 'vanished null'
}
