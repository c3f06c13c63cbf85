# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016,SC2034
# The crontab "shop", under the clocks of schedule.bash.
load "$TESTS/lib/bats/clock"
load "$TESTS/lib/bats/health"
load "$TESTS/lib/bats/schedule"

setup_file() { clock_setup_file; }
setup() { crontab_setup; }
crontab_setup() {
	schedule_setup
	cd "$BATS_TEST_TMPDIR" || return
	export HOME=$PWD # as under cron
	FILE=shop.cron LINK=$PWD/link
	mkfifo gate
	# "./note WORD" records a start with its due time.
	printf '#!/bin/sh\ndate -ud "@$NETFLOCK_DUE" "+$1 %%d %%R" >>"$STARTS"\n' >note
	chmod +x note
}

# A time on the first day of the tests, or "DAY TIME" in its month.
clock() { if [ $# = 1 ]; then at "2026-03-02 $1"; else at "2026-03-$1 $2"; fi; }
crontab() { printf '%s\n' "$@" >"$FILE"; }
# entry NAME SCHEDULE [OPTIONS [MORE]]: a named job that records its starts, and then runs MORE.
entry() { printf '# netflock: %s %s\n%s ./note %s; %s\n' "${3:-}" "$1" "$2" "$1" "${4:-}"; }
pass() { try --crontab "$FILE" "$@" shop; }
on_host() { "$WITH_HOSTNAME" "$1" "$NETFLOCK" --crontab "$FILE" "${@:2}" shop; }
quiet_pass() {
	pass "$@"
	assert_equal "$status:$output:$stderr" 0:: 'status, stdout and stderr'
}
# For a test in which RLIMIT_DATA makes malloc(3) fail.
needs_data_limit() {
	[ -z "${VARIANT:-}" ] || skip "a sanitizer needs much more memory"
	not_in_gvisor 'RLIMIT_DATA'
}
# A job runs "$BLOCK" until open_gate.
BLOCK='read -r _ <gate'
open_gate() { timeout "$PATIENCE" tee gate <<<""; }
# A pass with the URL unix://$LINK reaches the server only between these two calls.
connect() { ln -sf "$SERVER_DIR/s" "$LINK"; }
disconnect() {
	rm "$LINK"
	$R CLIENT KILL TYPE normal
	$R CLIENT KILL TYPE pubsub
}

names() { netflock --crontab "$FILE" --dry-run shop | grep -o '^shop/[^ ]*'; }
watched() { job 'select(.schedule) | .name' '*' | sed 's|shop/||' | sort | xargs; }
# fleet FILTER: the values of a jq filter on the status of the crontab.
fleet() { netflock status --json shop | jq -r "[.[].crontab | $1] | map(tostring) | join(\" \")"; }
# Jobs run side by side, so the order does not count.
assert_noted() { assert_equal "$(sort "$STARTS")" "$(printf '%s\n' "$@" | sort)" starts; }
assert_alarms() { # NAME...
	try status --check --names
	assert_equal "$status $(sort <<<"${output//shop\//}" | xargs)" "$(($# > 0)) $*" alarms
}
