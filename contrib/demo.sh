#!/bin/sh
# SPDX-License-Identifier: MIT
# A private Redis on a unix socket, and jobs that want one lock: what netflock does, in ten seconds.
# It fails if a step does not do what it says.
# usage: demo.sh     (make demo; environment: NETFLOCK, REDIS_SERVER)
set -eu
here=$(cd "$(dirname "$0")/.." && pwd)
netflock=$(realpath "$(command -v "${NETFLOCK:-$here/build/netflock}")")
dir=$(mktemp -d "${TMPDIR:-/tmp}/netflock-demo.XXXXXX")
log=$dir/log
server=
pids=
patience=20 # seconds for any one event; less than a lease
started=$(date +%s%N)

# ------------------------------------------------------------------------------------------------------------ helpers

fail() {
	echo "demo: $*" >&2
	[ ! -s "$dir/said" ] || cat "$dir/said" >&2
	exit 1
}

# within SECONDS COMMAND...: repeat the command until it succeeds.
within() {
	deadline=$(($(date +%s) + $1))
	shift
	until "$@"; do
		[ "$(date +%s)" -le "$deadline" ] || return 1
		sleep 0.01
	done
}
is_gone() { ! kill -0 "$1" 2>/dev/null; }

stop() {
	kill "$@" 2>/dev/null || :
	for pid; do within 2 is_gone "$pid" || kill -KILL "$pid" 2>/dev/null || :; done
}

# shellcheck disable=SC2046,SC2086  # lists of pids
clean_up() {
	trap - EXIT
	stop $pids
	stop $(cat "$dir"/*.pid 2>/dev/null)
	stop $server
	wait
	rm -rf "$dir"
}
trap clean_up EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

# Seconds since the demo began, on the left of everything.
at() {
	ms=$((($(date +%s%N) - started) / 1000000))
	printf '%2d.%03d  ' $((ms / 1000)) $((ms % 1000))
}
say() {
	at
	printf '%s\n' "$*"
}
show() {
	at
	printf '$ %s\n' "$*"
}
title() { printf '\n%s\n' "$*"; }

server_listens() {
	if is_gone "$server"; then fail "$(cat "$dir"/server.*)"; fi
	[ -S "$dir/s" ]
}

start_server() {
	"$here/tests/lib/tools/redis-server.sh" --port 0 --unixsocket "$dir/s" --unixsocketperm 700 --save '' --appendonly no --dir "$dir" \
		--logfile "$dir/server.log" >"$dir/server.err" 2>&1 &
	server=$!
	within "$patience" server_listens || fail 'the server did not start'
	export NETFLOCK_URL="unix://$dir/s"
	export NETFLOCK_CONFIG=/dev/null
	unset REDISCLI_AUTH NETFLOCK_CHAIN
}

# The job that everybody wants to run: job.sh WHO SECONDS.  What it does goes to the log, with its time.
# It does not end while WHO.hold exists, so that a slow machine shows the same.  WHO.pid lists its processes.
write_job() {
	cat >"$dir/job.sh" <<-EOF
	#!/bin/sh
	set -e
	echo "\$\$" >"$dir/\$1.pid"
	echo "\$(date +%s%N) \$1 begins (it waited \$NETFLOCK_WAITED_MS ms)" >>"$log"
	sh -c 'echo \$\$ >>"\$1" && exec sleep "\$2"' - "$dir/\$1.pid" "\$2"
	while [ -e "$dir/\$1.hold" ]; do sleep 0.02; done
	rm "$dir/\$1.pid"
	echo "\$(date +%s%N) \$1 ends" >>"$log"
	EOF
	chmod +x "$dir/job.sh"
}

# A job in the background.
begin() {
	show "netflock backup -- ./job.sh $* &"
	"$netflock" backup -- ./job.sh "$@" 2>>"$dir/said" &
	pids="$pids $!"
}

# finish PID STATUS WHAT: wait for a netflock, which must end with that status.
finish() {
	within "$patience" is_gone "$1" 2>/dev/null || fail "$3 did not end"
	status=0
	wait "$1" 2>/dev/null || status=$?
	pids=$(for pid in $pids; do [ "$pid" = "$1" ] || echo "$pid"; done)
	[ "$status" = "$2" ] || fail "$3 ended with status $status, not $2"
}

# call STATUS ARGUMENT...: run netflock, with its output in the file "stdout" and its messages added to "said".
call() {
	expected=$1
	shift
	"$netflock" "$@" >"$dir/stdout" 2>>"$dir/said" &
	pids="$pids $!"
	finish $! "$expected" "'netflock $*'"
}
indent() { sed 's/^/            /' "$@"; }

# The same, and print its output and its messages.
run() {
	: >"$dir/said"
	call "$@"
	indent "$dir/stdout" "$dir/said"
}

# The same, and print its status.
try() {
	run "$@"
	say "    status $status"
}

# Print what the jobs have logged since the last time.
shown=0
tell() {
	cp "$log" "$dir/seen"
	tail -n +$((shown + 1)) "$dir/seen" | while read -r ns text; do
		ms=$(((ns - started) / 1000000))
		printf '%2d.%03d      %s\n' $((ms / 1000)) $((ms % 1000)) "$text"
	done
	shown=$(wc -l <"$dir/seen")
}

has_logged_or_ended() { grep -q "$1" "$log" || is_gone "$2"; }

# Wait until the log has a line with $1, from the job of the netflock $2.
wait_for() {
	within "$patience" has_logged_or_ended "$@" || :
	tell
	grep -q "$1" "$dir/seen" || fail "waited in vain for '$1'"
}

# Since the last call, the jobs must have logged just these events, in this order.  "report" is due only at 03:15.
checked=0
expect() {
	tell
	events=$(awk -v from="$checked" 'NR > from && $2 != "report" { sub(/^[0-9]* /, ""); sub(/ \(.*/, ""); printf "%s%s", comma, $0; comma = ", " }' "$dir/seen")
	checked=$shown
	[ "$events" = "$1" ] || fail "the jobs logged '$events', not '$1'"
}

has_waiter() {
	if grep -q "$1 begins" "$log"; then fail "$1 did not wait for the lock"; fi
	timeout -s KILL "$patience" "$netflock" status | awk '$1 == "backup" && $6 == 1 { found = 1 } END { exit !found }'
}

# compete WHO SECONDS NEXT: start a job that holds the lock, and one that waits for it.  Sets $holder and $waiter.
compete() {
	begin "$1" "$2"
	holder=$!
	wait_for "$1 begins" "$holder"
	begin "$3" 1
	waiter=$!
	within "$patience" has_waiter "$3" || fail "'netflock status' does not show that $3 waits"
}

# No process of the job $1 may be left.
expect_stopped() {
	while read -r pid; do
		is_gone "$pid" || fail "the command of $1 is still there"
	done <"$dir/$1.pid"
	rm "$dir/$1.pid"
}

# Milliseconds, with a fraction, between two lines of the log.
between() {
	from=$(sed -n "s/^\([0-9]*\) $1.*/\1/p" "$log" | head -n 1)
	to=$(sed -n "s/^\([0-9]*\) $2.*/\1/p" "$log" | head -n 1)
	us=$(((to - from) / 1000))
	printf '%d.%d ms' $((us / 1000)) $((us % 1000 / 100))
}

# -------------------------------------------------------------------------------------------------------------- acts

take_turns() {
	title 'Two jobs want the same lock. They run one after the other, in order of arrival.'
	: >db1.hold
	compete db1 1 db2
	rm db1.hold
	finish "$holder" 0 db1
	wait_for 'db2 begins' "$waiter"
	finish "$waiter" 0 db2
	expect 'db1 begins, db1 ends, db2 begins, db2 ends'
	say "    from the end of one to the start of the other: $(between 'db1 ends' 'db2 begins')"
}

skip() {
	title 'With -n a job does not wait, and status 75 means "busy". With -E 0 it is skipped silently.'
	: >db3.hold
	begin db3 1
	holder=$!
	wait_for 'db3 begins' "$holder"
	show netflock -n backup -- ./job.sh cron 1
	try 75 -n backup -- ./job.sh cron 1
	show netflock -n -E 0 backup -- ./job.sh cron 1
	try 0 -n -E 0 backup -- ./job.sh cron 1
	[ -z "$(cat stdout said)" ] || fail 'the skip was not silent'
	rm db3.hold
	finish "$holder" 0 db3
	expect 'db3 begins, db3 ends'
}

once_per_due_time() {
	title 'With --schedule, a job starts once for each due time, however late another host calls.'
	show "netflock --schedule '15 3 * * *' nightly -- ./job.sh early 0"
	run 0 --schedule '15 3 * * *' nightly -- ./job.sh early 0
	expect 'early begins, early ends'
	show "netflock -v --schedule '15 3 * * *' nightly -- ./job.sh late 0"
	try 75 -v --schedule '15 3 * * *' nightly -- ./job.sh late 0
	expect ''
}

whole_crontab() {
	title 'With --crontab, every host reads the same file, and each due job runs on one of them.'
	printf '%s\n' '# netflock: orders' '* * * * * ./job.sh orders 0' '# netflock: report' '15 3 * * * ./job.sh report 0' >shop.cron
	chmod 644 shop.cron
	show cat shop.cron
	indent shop.cron
	# Both calls must be for the same minute, and one counts for the next from second 58 on.
	while date +%S | grep -q '5[5-9]'; do sleep 0.2; done
	due='orders begins, orders ends'
	for host in first second; do
		show "netflock --crontab shop.cron --as-cron shop    # the $host host"
		run 0 --crontab shop.cron --as-cron shop
		expect "$due"
		due=
	done
	say '    nothing is left to do in this minute'
}

kill_holder() {
	title 'Somebody kills netflock itself with -9. Its command is killed too, and the next job runs at once.'
	compete db4 60 db5
	show kill -9 "$holder"
	echo "$(date +%s%N) db4 is killed" >>"$log"
	kill -KILL "$holder"
	finish "$holder" 137 db4
	wait_for 'db5 begins' "$waiter"
	expect_stopped db4
	finish "$waiter" 0 db5
	expect 'db4 begins, db4 is killed, db5 begins, db5 ends'
	say "    from the kill to the next start: $(between 'db4 is killed' 'db5 begins'); the lease had 30 s to go"
}

look_and_reset() {
	title '"status" shows the holder. "reset" stops its command, and the next job runs.'
	compete db6 60 db7
	show netflock status
	run 0 status
	grep -q "^backup  *held .*:$holder .*job.sh" stdout || fail "'netflock status' does not show the holder"
	show netflock reset backup
	call 0 reset backup
	indent stdout
	finish "$holder" 76 db6
	indent said
	wait_for 'db7 begins' "$waiter"
	expect_stopped db6
	finish "$waiter" 0 db7
	expect 'db6 begins, db7 begins, db7 ends'
}

pass_through() {
	title 'Exit status, output and terminal are those of the command.'
	show "netflock backup -- sh -c 'echo hello; exit 3'"
	try 3 backup -- sh -c 'echo hello; exit 3'
	[ "$(cat stdout)" = hello ] || fail 'the output is not that of the command'
}

cd "$dir"
: >"$log"
write_job
start_server
echo "A private server listens on $dir/s. 'job.sh NAME N' works for N seconds."
take_turns
skip
once_per_due_time
whole_crontab
kill_holder
look_and_reset
pass_through
title 'That is all. The server and its files are gone again.'
