#!/bin/sh
# SPDX-License-Identifier: MIT
# A private Redis on a unix socket, and jobs that want one lock: what netflock does, in ten seconds.
# usage: demo.sh     (make demo; environment: NETFLOCK, REDIS_SERVER)
set -eu
here=$(cd "$(dirname "$0")/.." && pwd)
netflock=$(realpath "$(command -v "${NETFLOCK:-$here/build/netflock}")")
dir=$(mktemp -d "${TMPDIR:-/tmp}/netflock-demo.XXXXXX")
log=$dir/log
server=
pids=
started=$(date +%s%N)

# ------------------------------------------------------------------------------------------------------------ helpers

clean_up() {
	trap - EXIT
	for pid in $pids; do
		if kill "$pid" 2>/dev/null; then wait "$pid" 2>/dev/null || :; fi
	done
	[ -z "$server" ] || kill "$server" 2>/dev/null || :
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

start_server() {
	"$here/tests/tools/redis-server.sh" --port 0 --unixsocket "$dir/s" --unixsocketperm 700 --save '' --appendonly no --dir "$dir" \
		--logfile "$dir/server.log" >"$dir/server.err" 2>&1 &
	server=$!
	until [ -S "$dir/s" ]; do
		kill -0 "$server" 2>/dev/null || { cat "$dir"/server.* >&2; exit 1; }
		sleep 0.02
	done
	export NETFLOCK_URL="unix://$dir/s"
	export NETFLOCK_CONFIG=/dev/null
	unset REDIS_URL REDISCLI_AUTH NETFLOCK_CHAIN
}

# The job that everybody wants to run: job.sh WHO SECONDS.  What it does goes to the log, with its time.
write_job() {
	cat >"$dir/job.sh" <<-EOF
	#!/bin/sh
	echo "\$(date +%s%N) \$1 begins (it waited \$NETFLOCK_WAITED_MS ms)" >>"$log"
	echo "\$\$" >"$dir/\$1.pid"
	sleep "\$2"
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

# Run netflock, say what it says, and its status.
try() {
	status=0
	"$netflock" "$@" 2>"$dir/stderr" || status=$?
	sed 's/^/            /' "$dir/stderr"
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

# Wait until the log has a line with $1.
wait_for() {
	tries=0
	until tell && grep -q "$1" "$dir/seen"; do
		tries=$((tries + 1))
		[ "$tries" -lt 1000 ] || { echo "demo: waited in vain for '$1'" >&2; exit 1; }
		sleep 0.01
	done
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
	begin db1 1
	wait_for 'db1 begins'
	begin db2 1
	wait_for 'db2 ends'
	say "    from the end of one to the start of the other: $(between 'db1 ends' 'db2 begins')"
}

skip() {
	title 'With -n a job does not wait, and status 75 means "busy". With -E 0 it is skipped silently.'
	begin db3 1
	wait_for 'db3 begins'
	show netflock -n backup -- ./job.sh cron 1
	try -n backup -- ./job.sh cron 1
	show netflock -n -E 0 backup -- ./job.sh cron 1
	try -n -E 0 backup -- ./job.sh cron 1
	wait_for 'db3 ends'
}

once_per_due_time() {
	title 'With --schedule, a job starts once for each due time, however late another host calls.'
	show "netflock --schedule '15 3 * * *' nightly -- ./job.sh early 0"
	"$netflock" --schedule '15 3 * * *' nightly -- ./job.sh early 0
	wait_for 'early ends'
	show "netflock -v --schedule '15 3 * * *' nightly -- ./job.sh late 0"
	try -v --schedule '15 3 * * *' nightly -- ./job.sh late 0
	tell
}

whole_crontab() {
	title 'With --crontab, every host reads the same file, and each due job runs on one of them.'
	printf '%s\n' '# netflock: orders' '* * * * * ./job.sh orders 0' '# netflock: report' '15 3 * * * ./job.sh report 0' >shop.cron
	chmod 644 shop.cron
	show cat shop.cron
	sed 's/^/            /' shop.cron
	# Both calls must be for the same minute, and one counts for the next from second 58 on.
	while date +%S | grep -q '5[5-9]'; do sleep 0.2; done
	for host in first second; do
		show "netflock --crontab shop.cron --as-cron shop    # the $host host"
		"$netflock" --crontab shop.cron --as-cron shop
		tell
	done
	say '    nothing is left to do in this minute'
}

kill_holder() {
	title 'Somebody kills netflock itself with -9. Its command is killed too, and the next job runs at once.'
	begin db4 60
	victim=$!
	wait_for 'db4 begins'
	begin db5 1
	sleep 0.3 # so that it waits
	show kill -9 "$victim"
	echo "$(date +%s%N) db4 is killed" >>"$log"
	kill -KILL "$victim"
	wait "$victim" 2>/dev/null || :
	wait_for 'db5 begins'
	if kill -0 "$(cat "$dir/db4.pid")" 2>/dev/null; then
		echo 'demo: the command of db4 is still there' >&2
		exit 1
	fi
	wait_for 'db5 ends'
	say "    from the kill to the next start: $(between 'db4 is killed' 'db5 begins'); the lease had 30 s to go"
}

look_and_reset() {
	title '"status" shows the holder. "reset" stops its command, and the next job runs.'
	: >"$dir/said"
	begin db6 60
	victim=$!
	wait_for 'db6 begins'
	begin db7 1
	sleep 0.3 # so that it waits
	for words in 'status' 'reset backup'; do
		show "netflock $words"
		# shellcheck disable=SC2086  # words
		"$netflock" $words | sed 's/^/            /'
	done
	wait "$victim" || sed 's/^/            /' "$dir/said"
	wait_for 'db7 ends'
}

pass_through() {
	title 'Exit status, output and terminal are those of the command.'
	show "netflock backup -- sh -c 'echo hello; exit 3'"
	try backup -- sh -c 'echo "            hello"; exit 3'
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
