#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends,docs
# Runs the examples and the tables of docs/python.md as they stand, from both sides.
#
# The libraries that Debian lacks are stand-ins from libraries/.  To check the page against the real ones, set REAL_PYTHON to
# an interpreter that has redis, python-redis-lock, python-redilock, portalocker, django and django-redis, and run this file.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031
load ../../lib/bats/common
load ../../lib/bats/examples

README=$HERE/docs/python.md # for readme_example

setup_file() {
	common_setup_file
	server_tcp
	export NETFLOCK_URL=$SERVER_TCP PYTHONDONTWRITEBYTECODE=1
	[ -n "${REAL_PYTHON:-}" ] || export PYTHONPATH=$HERE/tests/cli/interop/libraries:$HERE/tests/cli/interop
}
setup() {
	common_setup
	examples_setup
	$R FLUSHALL
	REPORT=$BATS_TEST_TMPDIR/report LOCKS=$BATS_TEST_TMPDIR/locks
	mkdir "$LOCKS"
	mkfifo "$REPORT"
	[ -z "${REAL_PYTHON:-}" ] || printf '#!/bin/sh\nexec "%s" "$@"\n' "$REAL_PYTHON" | install /dev/stdin "$STUBS/python3"
	# It goes on until it is told to end.
	stub make-report "exec 9<>'$REPORT'; : >'$REPORT.up'; read -r _ <&9"
}

# The document's server and directory are ours here.
doc_here() {
	local text=${1//'/run/lock'/$LOCKS}
	text=${text//'redis_host="db1"'/"redis_host=\"127.0.0.1\", redis_port=$SERVER_PORT"}
	text=${text//'host="db1"'/"host=\"127.0.0.1\", port=$SERVER_PORT"}
	text=${text//db1:6379/db1}
	printf '%s\n' "${text//db1/"127.0.0.1:$SERVER_PORT"}"
}

begin_report() {
	rm -f "$REPORT.up"
	background in_place sh -c "$1"
	wait_for_file "$REPORT.up"
}
end_report() {
	echo 1<>"$REPORT" >&1
	finish
}

# The rows of a table, with the cells separated by "|" alone.  The first row is the heading.
table() {
	awk -v marker="<!-- table: $1 -->" '$0 == marker { on = 1; next } on && /^\|/ { if (++n != 2) print; next } on && n { exit }' \
		"$README" | sed -E 's/ *\| */|/g; s/^\|//'
}

# --------------------------------------------------------------------------------------------------------- the examples

# Replaces what differs between runs.
alike() { sed -E 's/token [^ ,]+/token T/; s/ends in [^;]+/ends in TIME/; s/[^ ]+@[^ ]+ pid [0-9]+ for [^ ]+/WHO for TIME/; s/\(\/[^ ]+ /(python3 /'; }

both_sides() { # both_sides EXAMPLE HOLDER
	local shell
	doc_here "$(readme_example "$1 program")" >"$STUBS/report.py"
	shell=$(doc_here "$(readme_example "$1")")

	begin_report "python3 report.py"
	as_shell "$shell"
	assert_status 75
	assert_equal "$output" ""
	stderr=$(alike <<<"$stderr")
	assert_said_only busy lock=report "holder=$2"
	end_report
	assert_status 0

	begin_report "$shell"
	as_shell "python3 report.py"
	assert_status 0
	assert_output "somebody else makes the report"
	end_report
	assert_status 0
	assert_equal "$(cat "$OUT" "$ERR")" ""
	assert_notes "$(printf '%s\n' make-report make-report)"
}

@test "python-redis-lock's example: each side is told that the other one has the lock" {
	both_sides python-redis-lock "token T, its lease ends in TIME"
}

@test "redis-py's example: each side is told that the other one has the lock" {
	both_sides redis-py "token T, its lease ends in TIME"
}

@test "python-redilock's example: each side is told that the other one has the lock" {
	both_sides redilock "token T, its lease ends in TIME"
}

@test "the example of portalocker's RedisLock: each side is told that the other one has the lock" {
	both_sides portalocker 'an unknown process'
}

@test "the example of portalocker's Lock: each side is told that the other one has the lock" {
	both_sides file "WHO for TIME (report.py)"
}

# Whether the server has run this command at least so often since its statistics were reset.
called() { [ "$($R INFO commandstats | sed -nE "s/^cmdstat_$1:calls=([0-9]+).*/\\1/p" | grep . || echo 0)" -ge "$2" ]; }
# Redis 8 counts a blocking command only when it returns, so the statistics do not show a blocked client.
blocks_in_blpop() { $R CLIENT LIST | grep -q ' flags=b .* cmd=blpop '; }
# Whether a Python program waits: it blocks, repeats its SET, or has probed portalocker's channel repeatedly.
python_waits() { blocks_in_blpop || called set 2 || called subscribe 4; }

# While the command $1 holds the lock, report.py waits.  Then it makes its report.
assert_python_waits_for() {
	local holder
	: >"$NOTES"
	begin_report "$1"
	holder=$PID
	$R CONFIG RESETSTAT
	background in_place python3 report.py
	wait_until python_waits
	assert_notes make-report
	rm "$REPORT.up"
	echo 1<>"$REPORT" >&1
	finish "$holder"
	assert_status 0
	wait_for_file "$REPORT.up"
	end_report
	assert_status 0
	assert_notes "$(printf '%s\n' make-report make-report)"
}

# --------------------------------------------------------------------------------------------------------------- Django

django_excludes() { # django_excludes BACKEND CALL COMMAND [CACHE OPTIONS]
	local call=$2
	[[ $call == *create* ]] || call="with $call: create()"
	cat >"$STUBS/report.py" <<-END
		import subprocess
		from django.conf import settings
		settings.configure(CACHES={"default": dict(BACKEND="$1", LOCATION="$NETFLOCK_URL", ${4:-})})
		from django.core.cache import cache
		def create(): return subprocess.call(["make-report"])
		$call
	END
	$R FLUSHALL
	begin_report "python3 report.py"
	as_shell "$(sed 's/^netflock /&-n /; s/make-report$/true/' <<<"$3")"
	assert_status 75
	end_report
	assert_status 0

	$R FLUSHALL # a cached value would need no lock
	assert_python_waits_for "$3"
}

@test "each lock of a Django cache and the command beside it exclude each other" {
	local rows row backend call command
	mapfile -t rows < <(table django | sed 1d | tr -d '`')
	assert_equal "${#rows[@]}" 3 rows
	for row in "${rows[@]}"; do
		IFS='|' read -r backend call command _ <<<"$row"
		django_excludes "$backend" "$call" "$command"
	done
}

@test "only django-redis's own backend puts KEY_PREFIX and VERSION into the name" {
	local options='KEY_PREFIX="shop", VERSION=2' call='cache.lock("report")'
	django_excludes django_redis.cache.RedisCache "$call" 'netflock --protocol redis-py shop:2:report -- make-report' "$options"
	django_excludes redis_lock.django_cache.RedisCache "$call" 'netflock --protocol python-redis-lock report -- make-report' "$options"
}

# --------------------------------------------------------------------------------------------------------- the features

# "COMMAND|CELL" for each feature that this library has.
features_of() {
	table features | awk -F'|' -v library="$1" '
		NR == 1 { for (i = 2; i <= NF; i++) if ($i == library) column = i; next }
		column && $column != "" { print $1 "|" $column }'
}

# Runs the commands for this library's features, and those on standard input.  Reports all that fail.
type_in() {
	local line lines wrong=0
	mapfile -t lines < <(features_of "$1" | cut -d'|' -f1 | tr -d '`')
	[ "$1" = file ] || [ "${#lines[@]}" -gt 0 ] || fail "no column for $1"
	mapfile -t -O "${#lines[@]}" lines
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
	printf 'url = %s\nprotocol = %s\n' "$NETFLOCK_URL" "$1" >"$NETFLOCK_CONFIG"
	[ "$1" != file ] || echo "url = file:$LOCKS" >"$NETFLOCK_CONFIG"
	unset NETFLOCK_URL
	doc_here "$(readme_example "$1 program")" | sed -E 's/(["/])report"/\1busy"/' >"$STUBS/busy.py"
	stub backup
	for line in "${lines[@]}"; do check_command "$line" || wrong=$((wrong + 1)); done
	end_report
	assert_equal "$wrong" 0 "commands that are wrong"
}

check_command() { # check_command 'COMMAND [→ STATUS]'
	local command=${1% → *} expected=0
	[ "$command" = "$1" ] || expected=${1##* → }
	in_scene "$(doc_here "$command")"
	[ "$status" = "$expected" ] || fail "$command: $status, expected: $expected" "$output" "$stderr" || return
	[[ $command != *backup* ]] || assert_equal "$(grep -c backup "$NOTES")" $((expected == 0)) "$command: backups"
}

# "job" is free, "busy" is a Python program's, "mine" has a token.
in_scene() {
	local token=
	if netflock -q -n busy -- true; then
		[ ! -e "$REPORT.up" ] || end_report # it has lost its lock
		begin_report "exec python3 busy.py"
	fi
	[[ $1 != *'"$token"'* || $1 == token=* ]] || token=$(netflock acquire -n -t 30s "${OWNER[@]}" mine)
	: >"$NOTES"
	run --separate-stderr in_place timeout "$(stretch "$PATIENCE")" sh -c "token=$token; $1"
	[[ $1 != *acquire* && $1 != *token* ]] || netflock reset -q job mine || :
}

@test "python-redis-lock's features: each command ends with the status that is shown" {
	type_in python-redis-lock <<-'END'
		netflock -w 0 busy -- backup → 75
		netflock job -- sh -c 'test -n "$NETFLOCK_TOKEN"'
		netflock status -q busy
		netflock status -q job → 1
		netflock held mine "$token"
		netflock renew mine "$token"
		netflock reset-all --dry-run
		netflock job -- netflock job -- backup → 64
		netflock release busy "$token" → 1
		token=$(netflock acquire -t none job); netflock renew job "$token" → 64
		netflock -n -w 5 job -- backup → 64
		netflock -u valkey://db1 job -- backup
	END
}

@test "redis-py's features: each command ends with the status that is shown" {
	type_in redis-py <<-'END'
		netflock job -- sh -c 'test -n "$NETFLOCK_TOKEN"'
		netflock status -q busy
		netflock status -q job → 1
		netflock status --match '*'
		netflock renew mine "$token"
		netflock release busy "$token" → 1
		netflock hits:lock -- backup
		netflock -w 5 a -- netflock -w 5 b -- backup
		netflock reset busy
	END
}

@test "python-redilock's features: each command ends with the status that is shown" {
	type_in redilock <<-'END'
		netflock -t none job -- backup → 64
		netflock release busy "$token" → 1
		netflock job -- netflock job -- backup → 64
		netflock a:b -- backup
		netflock reset busy
	END
}

@test "the features of portalocker's RedisLock: each command ends with the status that is shown" {
	local OWNER=(--pid "$BASHPID")
	type_in portalocker <<-'END'
		netflock 'two words' -- backup → 64
		netflock -u redis://db1/5 -n busy -- backup → 75
		netflock -s -n busy -- backup → 75
		netflock --io-timeout 1 job -- backup
		netflock -u unix:///run/lock/no-server --connect-timeout 1 job -- backup → 69
		netflock job -- netflock job -- backup → 64
		netflock --on-lost warn job -- backup
		netflock --fallback file:/run/lock job -- backup
		netflock reset busy
	END
}

@test "the features of portalocker's Lock have commands, too" {
	type_in file <<-'END'
		netflock -w 1 busy -- backup → 75
		netflock -s job -- backup
		netflock job -- sh -c 'date >>/run/lock/job'
		netflock acquire job → 64
		netflock status busy
	END
}

# Each method and parameter in the library's column exists in this class.  Cells that name a version are left out.
assert_words_exist() { # assert_words_exist LIBRARY MODULE CLASS
	local word words known
	known=$(in_place python3 -c 'import importlib, inspect, sys
kind = getattr(importlib.import_module(sys.argv[1]), sys.argv[2])
for name, method in inspect.getmembers(kind, inspect.isfunction):
    print(name + "(", *[word + "=" for word in inspect.signature(method).parameters], sep="\n")' "$2" "$3")
	words=$(features_of "$1" | cut -d'|' -f2 | grep -v since | grep -oE '[a-z_]+[(=]')
	for word in $words; do grep -qxF "$word" <<<"$known" || fail "$3 has no $word"; done
}
