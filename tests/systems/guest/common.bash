# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034
# For the tests in the guest:   load common
#
#   block NAME           the example NAME of docs/recipes.md, or of docs/$PAGE
#   start TEXT           run a command in the background, as $JOB, with its output in ./said; "ends [STATUS]" waits for it
#   working              wait until work.sh runs, as $WORK; it is installed as backup, report, worker and step
#   queue_next           queue a second job for $lock; "next_is alone" or "next_is overlapping" waits for it
#   cut_off              the server refuses the jobs, so they lose their leases; it still serves "observe" and the second job

[ "$HOSTNAME" = netflock-guest ] || { echo 'these tests change the whole system: use "make check-guest"' >&2; exit 1; }

TREE=/netflock
UNITS=/etc/systemd/system
# It has every process that "start" has led to, so that a failed test leaves none.
CGROUP=/sys/fs/cgroup/job
OBSERVER=redis://observer:any@127.0.0.1
# The guest's own address on Docker's bridge.
export NETFLOCK_URL=redis://172.17.0.1

# The image "shop" has BusyBox and the job, but no netflock.
make_image() {
	mkdir -p /srv/shop/{bin,etc,var/run,var/spool/cron/crontabs}
	cp /bin/busybox /usr/local/bin/backup /srv/shop/bin
	chroot /srv/shop /bin/busybox --install -s /bin
	echo 'root:x:0:0::/:/bin/sh' >/srv/shop/etc/passwd
	tar -cC /srv/shop . | docker import - shop
}
setup_file() {
	local name
	for name in backup report worker step; do install "$TREE/tests/systems/guest/work.sh" "/usr/local/bin/$name"; done
	install "$TREE/build/static/netflock" /opt
	mkdir -p "$CGROUP" /usr/local/libexec/netflock
	ln -sf ../../bin/netflock /usr/local/libexec/netflock/flock
	echo 'url = redis://locks.example.com' >/etc/netflock.conf
	redis-cli ACL SETUSER observer on nopass allkeys allchannels allcommands
	[ -e /srv/shop ] || make_image
}
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	lock=nightly
	: >said
}
# bats shows the output only if the test has failed.
teardown() {
	local containers=(/var/lib/docker/containers/*)
	cat said
	echo 1 >"$CGROUP/cgroup.kill"
	kill -KILL "${NEXT:-}" "${WORK:-}" 2>/dev/null || :
	if [ -n "${unit:-}" ]; then
		systemctl stop "$unit" || :
		[ -n "${BATS_TEST_COMPLETED:-}" ] || journalctl -n 15 -u "$unit"
	fi
	[ ! -e "${containers[0]}" ] || docker rm -f "${containers[@]##*/}" || :
	server <<<$'ACL SETUSER default on\nFLUSHALL' >/dev/null
}

fail() { echo "$*" >&2; return 1; }
assert_equal() { [ "$1" = "$2" ] || fail "expected '$2', got '$1'"; }
assert_said() { grep -qE -e "$1" said || fail "not said: $1"; }
refute_said() { ! grep -E -e "$1" said; }
wait_until() {
	local deadline=$((SECONDS + 120))
	until "$@"; do
		((SECONDS < deadline)) || fail "timed out: $*" || return
		sleep 0.3
	done
}

block() { sed -n "/^<!-- example: $1 -->/,/^[^ ]/s/^    //p" "$TREE/docs/${PAGE:-recipes.md}" | grep .; }
server() { redis-cli --no-auth-warning -u "$OBSERVER" "$@"; }
observe() { NETFLOCK_URL=$OBSERVER netflock "$@"; }
cut_off() { server <<<$'ACL SETUSER default off\nCLIENT KILL USER default' >/dev/null; }

# A zombie has no program.
is_alive() { [ -e "/proc/$1/exe" ]; }
is_gone() { ! is_alive "$1"; }
start() {
	sh -c "echo 0 >$CGROUP/cgroup.procs && exec $1" >said 2>&1 3>&- &
	JOB=$!
}
ends() {
	local status=0
	wait_until is_gone "$JOB"
	wait "$JOB" || status=$?
	assert_equal "$status" "${1:-$status}"
}
find_work() { WORK=$(pgrep -n -r R,S -x working); }
working() { wait_until find_work; }
finish_work() { kill -USR1 "$WORK"; }

has_waiter() { [ "$(server ZCARD "netflock:{$lock}:queue")" -gt 0 ]; }
queue_next() {
	NETFLOCK_URL=$OBSERVER netflock -w 2m "$lock" -c "[ -e /proc/$WORK/exe ] && echo overlapping || echo alone" >next 3>&- &
	NEXT=$!
	wait_until has_waiter
}
next_is() {
	wait "$NEXT"
	assert_equal "$(<next)" "$1"
}
# The work may be stopped, or go on with the lock.  A wrong release gets three seconds to show, and then the work ends.
assert_no_overlap() {
	timeout 3 tail -s 0.3 --pid "$NEXT" -f /dev/null || finish_work || :
	next_is alone
}

assert_held() { observe status -q "$lock" || fail "$lock is not held"; }
# A lease that is left to expire has more time than this.
assert_free() { observe -w 5s "$lock" true; }
# assert_runs 'STATE STATUS'...: the history of $lock.
assert_runs() { assert_equal "$(observe history --json "$lock" | jq -r '.. | select(.state?) | "\(.state) \(.status)"' | xargs)" "$*"; }

# Its job has the lock shop/backup.
write_crontab() { printf '%s\n' '# netflock: backup' '* * * * * exec backup'; }
# install_units UNIT: install all of contrib's, unless this one is up to date.
install_units() {
	cmp -s "$TREE/contrib/systemd/$1" "$UNITS/$1" && return
	cp "$TREE"/contrib/systemd/* "$UNITS"
	systemctl daemon-reload
}
unit_is() { [ "$(systemctl show -P ActiveState "$unit")" = "$1" ]; }
