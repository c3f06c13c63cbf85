#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab
# A loop follows its configuration files.  Database 1 of the server stands for another server.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119,SC2120
load ../../lib/bats/common
load ../../lib/bats/crontab
load ../../lib/bats/certificates

teardown() {
	nodes_end
	common_teardown
}

conf() { (umask 077 && printf '%s\n' "$@" >new.conf) && mv new.conf netflock.conf; }
use_database() { conf "url = $NETFLOCK_URL?db=$1" "${@:2}"; }
loop() { background env -u NETFLOCK_URL NETFLOCK_CONFIG=netflock.conf "$NETFLOCK" --crontab "$FILE" --loop --ttl 1h "$@" shop; }
# Here ./netflock.conf is the user's file, which may be missing.
user_loop() { background env -u NETFLOCK_CONFIG XDG_CONFIG_HOME="$PWD" "$NETFLOCK" --crontab "$FILE" --loop shop; }
# So many runs have ended, and the loop has $RUNNING others.
has_ended() { [ "$(grep -c 'ended after' "$ERR") $(pgrep -cP "$PID")" = "$1 ${RUNNING:-0}" ]; }
# tick TIME N: make the pass of that time, and wait until N runs have ended in all.
tick() {
	clock "$1"
	kill -WINCH "$PID"
	wait_until has_ended "$2"
}
each_minute() { crontab "$(entry job '* * * * *')" "$@"; }
stop() {
	kill "$PID"
	finish
	assert_status 0
}
runs() { netflock history --url "$NETFLOCK_URL?db=$1" "${@:2}" shop/job | grep -c 2026- || :; }
moves() { times_said "$ERR" server-changed; }

@test "a loop moves to another server at the next minute, leaves the old one, and logs that once" {
	each_minute
	node second --requirepass sesame
	use_database 0
	loop
	wait_until has_ended 1
	conf "url = unix://:sesame@$NODES_DIR/second/s"
	kill -HUP "$PID"
	tick 03:16 2
	try status shop
	assert_output_matches 'on 0 hosts'
	tick 03:17 3
	stop
	assert_equal "$(runs 0) $(moves) $(grep -c 03:15 "$STARTS")" '1 1 1'
	run -1 grep sesame "$ERR"
}

@test "it follows a file that appears, a swapped link, and a file that goes" {
	each_minute
	user_loop
	wait_until has_ended 1
	for prefix in one two; do echo "prefix = $prefix" >$prefix; done
	ln -s one netflock.conf
	tick 03:16 2
	ln -sf two netflock.conf
	tick 03:17 3
	tick 03:18 4
	rm netflock.conf
	tick 03:19 5
	stop
	assert_equal "$(runs 0) $(runs 0 --prefix one) $(runs 0 --prefix two) $(moves)" '2 1 2 3'
}

@test "defaults of jobs and the form of the log follow" {
	crontab '* * * * * echo "${REDIS_URL:+shown}" >>seen'
	use_database 0
	REDIS_URL=$NETFLOCK_URL loop
	wait_until has_ended 1
	use_database 0 'scrub-env = yes' 'log = json'
	tick 03:16 2
	stop
	assert_equal "$(tr '\n' , <seen) $(tail -n +3 "$ERR" | jq -r .event | xargs)" 'shown,, started ended other'
}

@test "unchanged settings keep the connection, and repeat no warning" {
	connection() { $R CLIENT LIST | grep name=netflock | cut -d' ' -f1; }
	roster() { $R HGET 'netflock:{shop/}:freed:#roster' members; }
	has_visited() { [ "$(roster)" != "${before:-}" ]; }
	crontab "$(entry job '0 0 * * *')"
	use_database 0
	loop -v --fallback "rediss://127.0.0.1:$(free_port)?ssl_cert_reqs=none"
	wait_until has_visited
	first=$(connection) before=$(roster)
	use_database 0
	tick 03:16 0
	wait_until has_visited
	assert_equal "$(connection)" "${first:?}"
	stop
	assert_equal "$(grep -c ssl_cert_reqs "$ERR")" 1
}

@test "with an unusable file it keeps its settings, and reports each fault once" {
	local n=1
	next() { n=$((n + 1)); tick "03:$((14 + n))" $n; }
	each_minute
	use_database 0
	loop
	wait_until has_ended 1
	for fault in 'use_database 1 garbage' 'conf quiet=yes' 'rm netflock.conf' 'mkfifo netflock.conf' \
		'use_database 1 password-file='"$PWD/gate" 'use_database 1 quiet=yes password-file='"$PWD/missing"; do
		$fault
		next
		next
	done
	assert_equal "$(runs 0) $(times_said "$ERR" settings-kept) $(moves)" '13 6 0'
	use_database 1
	next
	stop
	assert_equal "$(runs 1)" 1
}

@test "a running job keeps its old server, and holds back only the runs that its locks exclude" {
	crontab "$(entry job '15,16 3 * * *' '--with db' '[ -e open ] || flock -s fence true')" \
		"$(entry sharer '15,16 3 * * *' -s '[ -e open ] || flock -s fence true')" \
		"$(entry rival '16 3 * * *' '--with db -w 1h')" "$(entry other '16 3 * * *' '--with cache')"
	background flock fence sh -c "touch closed; $BLOCK"
	wait_for_file closed
	use_database 0
	loop
	are_blocked() { [ "$(grep -c -e "-> FLOCK .*:$(stat -c %i fence) " /proc/locks)" = 2 ]; }
	wait_until are_blocked
	touch open
	use_database 1
	RUNNING=2 tick 03:16 2
	for job in job rival; do assert_said_in "$ERR" held-back job=$job rival=shop/job; done
	assert_noted {job,sharer}' 02 03:15' {sharer,other}' 02 03:16'
	netflock status -q db
	open_gate
	wait_until has_ended 4
	run -1 netflock status -q db
	sed -i 's/--with db job/-w 1h &/' "$FILE"
	tick 03:17 6
	stop
	assert_equal "$(runs 0) $(runs 1)" '1 1'
}

@test "back on a server, it makes up only for the due times that it has missed on the other" {
	each_minute "$(entry served '16 3 * * *')" "$(entry missed '17 3 * * *')"
	use_database 0
	loop
	wait_until has_ended 1
	use_database 1
	tick 03:16 3
	conf "url = unix://$PWD/dead" 'connect-timeout = 50ms'
	tick 03:17 3
	wait_until file_said "$ERR" not-started
	use_database 0
	tick 03:18 5
	stop
	assert_noted 'job 02 03:1'{5,6,8} 'served 02 03:16' 'missed 02 03:17'
}

@test "a password from the command line or a pipe survives reloads" {
	reloads() {
		wait_until has_ended 1
		conf 'grace = 1h'
		tick "$1:16" 2
		conf 'grace = 2h'
		tick "$1:17" 3
		run -1 grep -a sesame "/proc/$PID/cmdline"
		stop
		run -1 grep 'previous settings' "$ERR"
	}
	$R ACL SETUSER cron on '>sesame' '~*' +@all
	$R ACL SETUSER cron allchannels
	each_minute
	conf
	loop --url "unix://cron:sesame@${NETFLOCK_URL#unix://}"
	reloads 03
	assert_equal "$(grep -c 'every user' "$ERR")" 1
	clock 04:15
	loop --url "$NETFLOCK_URL" --user cron --password-file <(echo sesame)
	reloads 04
}

@test "it follows the settings of TLS" {
	local CERTS=$PWD port
	port=$(free_port)
	for ca in ca stranger; do LD_PRELOAD=$TOOLS/clockshim.so certificates_ca $ca; done
	certificates_make good subjectAltName=IP:127.0.0.1
	node second --bind 127.0.0.1 --tls-port "$port" --tls-cert-file "$PWD/good.pem" --tls-key-file "$PWD/good.key" \
		--tls-ca-cert-file "$PWD/ca.pem" --tls-auth-clients no
	trust() { conf "url = rediss://127.0.0.1:$port" "cacert = $PWD/$1.pem"; }
	each_minute
	use_database 0
	loop
	wait_until has_ended 1
	trust ca
	tick 03:16 2
	trust stranger
	tick 03:17 2
	wait_for_line "$ERR" 'certificate.*not checked or started'
	trust ca
	tick 03:18 3
	stop
}
