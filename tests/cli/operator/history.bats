#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=operator
# netflock history: the last runs under a lock.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/process

# A column of the table, all rows, on one line.
column() { awk -v n="$1" 'NR > 1 { print $n }' <<<"$output" | xargs; }
object() { python3 -Sc 'import json, sys; r = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1" <<<"$output"; }

@test "the last runs, newest first: when, who, how long it waited and ran, how it ended, what it was" {
	local i
	for i in 0 1 2; do netflock "$lock" -- sh -c "exit $i" || :; done
	try history "$lock"
	assert_status 0
	assert_equal "$stderr" ""
	assert_output_line 'BEGAN \(UTC\) +WHO +WAITED +RAN +STATUS +COMMAND'
	assert_equal "$(column 6)" "2 1 0"
	assert_output_line "$(date -u +%Y)-[0-9]{2}-[0-9]{2} [0-9:]{8}  [^ ]+@[^ ]+:[0-9]+ +[0-9a-z]+ +[0-9a-z]+  2 +sh"
	assert_equal "$(sed 1d <<<"$output" | sort -rs -k1,2)" "$(sed 1d <<<"$output")"
}

@test "it fits 80 columns, 60, and a terminal" {
	netflock --reason "$(printf 'x%.0s' {1..200})" "$lock" -- "/bin$(printf '/.%.0s' {1..100})/true"
	local width
	for width in 80 60 40; do
		COLUMNS=$width try history "$lock"
		assert_between "$(wc -L <<<"$output")" 30 "$width" columns
		assert_equal "$(column 1)" "$(date -u +%F)"
	done
	pty --size 24x70 'expect:BEGAN' -- "$NETFLOCK" history "$lock"
	assert_status 0
	assert_between "$(tr -d '\r' <<<"$output" | sed 's/\x1b\[[0-9]*m//g' | wc -L)" 30 70
}

@test "a run that waited, one that was reset, one whose time was over" {
	hold "$lock"
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	release_holder
	finish
	hold "$lock"
	netflock reset "$lock" >/dev/null
	finish "$HOLDER"
	try -T 100ms "$lock" -- sleep 1000
	try history --json "$lock"
	assert_equal "$(object "[(run['status'], run['reset']) for run in r]")" "[(124, False), (76, True), (0, False), (0, False)]"
	assert_equal "$(object "r[2]['waited_ms'] > 0")" True
	try history "$lock"
	assert_output_line '.* 76 reset +sh +[^ ]+'
}

@test "--json: an array, an object for each run, always with the same keys" {
	netflock --reason why "$lock" -- sh -c 'echo "$NETFLOCK_FENCE"' >"$BATS_TEST_TMPDIR/fence"
	netflock "$lock" -- true
	try history --json "$lock"
	assert_status 0
	assert_equal "$(object "len(r)")" 2
	assert_equal "$(object "' '.join(sorted(r[0]))")" "began command due ended fence host name pid ran_ms reason reset reset_by reset_reason state status user waited_ms"
	assert_equal "$(object "sorted(r[0]) == sorted(r[1]) and (r[0]['reason'], r[1]['reason'], r[1]['fence'])")" "(None, 'why', $(cat "$BATS_TEST_TMPDIR/fence"))"
	assert_equal "$(object "r[0]['began'] > r[1]['ended'] and r[0]['began'].endswith('Z')")" True
	assert_equal "$(grep -c '^ {' <<<"$output")" 2 "lines with an object"
}

@test "the JSON keys are those of the manual" {
	netflock "$lock" -- true
	try history --json "$lock"
	assert_equal "$(sed -n '/^\.Ss Runs/,/^\.Sh/p' "$MAN/netflock-status.1" | sed -n 's/^\.Li //p' | tr -d ' .' | tr ',' '\n' | sed '/^$/d' | sort | xargs)" \
		"$(object "' '.join(sorted(r[0]))")"
}

@test "--keep-history: how many are kept, 20 unless it is said" {
	local i
	for i in {1..22}; do netflock "$lock" -- true; done
	try history "$lock"
	assert_equal "$(column 6 | wc -w)" 20
	netflock --keep-history 3 "$lock" -- true
	try history "$lock"
	assert_equal "$(column 6 | wc -w)" 3
	netflock --keep-history 0 "$lock" -- true
	try history "$lock"
	assert_answered_only no-runs-of
	for i in 1001 -1 x ''; do
		try --keep-history "$i" "$lock" -- true
		assert_status 64
	done
}

@test "a lock that was never held is one line, an empty array, and no error" {
	try history "$lock"
	assert_status 0
	assert_answered_only no-runs-of
	try history --json "$lock"
	assert_status 0
	assert_output "[]"
}

@test "a run that could not start is a failure, without a duration or a fence" {
	try "$lock" -- "$BATS_TEST_TMPDIR/nothing"
	looping_script "$BATS_TEST_TMPDIR/script"
	try "$lock" -- "$BATS_TEST_TMPDIR/script"
	try history --json "$lock"
	assert_equal "$(jq -c 'map([.status, .ran_ms, .fence])' <<<"$output")" '[[126,null,null],[127,null,null]]'
}

@test "successes do not push out a failure, and a history that is cut says so" {
	try "$lock" -c 'exit 7'
	for _ in {1..21}; do netflock "$lock" true; done
	try history --failed --since 12h "$lock"
	assert_equal "$(column 6)$stderr" 7
	try history "$lock"
	assert_equal "$(column 6 | wc -w)" 20
	assert_said_only history-trimmed what=runs hint='; --failed shows older failures'
	for _ in 1 2 3; do try --keep-history 2 "$lock" false; done
	try history --failed "$lock"
	assert_said_only history-trimmed what=failures hint=
}

@test "a run that does not set --keep-history or --keep-summary leaves the job's values" {
	for _ in {1..22}; do netflock --keep-history 100 --keep-summary 400d "$lock" true; done
	netflock "$lock" sleep 0.2
	netflock --with "$lock" "$lock.other" true
	netflock -s "$lock" true
	assert_equal "$(netflock history --json "$lock" | jq length)" 25
	assert_between "$($R TTL "netflock:{$lock}:freed:#summary")" $((399 * 86400)) $((400 * 86400))
	netflock --keep-history 20 "$lock" true
	netflock "$lock" true
	assert_equal "$(netflock history -q --json "$lock" | jq length)" 20
}

@test "at 80 columns, a name of 30 characters leaves room for the duration of a run" {
	local name=production/billing/invoice-run
	hold "$name"
	COLUMNS=80 try status --all "$name"
	assert_output_line "$name +held +[0-9.]+m?s .*"
	netflock reset -w "$PATIENCE" --reason 'it hangs since yesterday' "$name"
	finish "$HOLDER"
	COLUMNS=80 try history 'production/billing/*-run'
	assert_output_line "$name .* [0-9.]+m?s +76 reset .*"
	assert_between "$(wc -L <<<"$output")" 60 80 columns
}

@test "what a script did under acquire is none" {
	local token
	token=$(netflock acquire -t 30s "$lock")
	try history "$lock"
	assert_answered_only no-runs-of
	netflock release "$lock" "$token"
	try history "$lock"
	assert_answered_only no-runs-of
}

@test "a run is there from its start, while it is stopped, and when its host is gone" {
	local tree
	terms 2000
	hold "$lock" $TERMS
	try history "$lock"
	assert_output_line ".* \? +[0-9a-z.]+ +running +sh"
	try history --json "$lock"
	assert_equal "$(object "[(run['state'], run['ended'], run['status'], run['ran_ms'] >= 0) for run in r]")" "[('running', None, None, True)]"
	tree=$(process_tree "$HOLDER")
	kill -STOP $tree
	netflock reset --reason 'it hangs' "$lock" >/dev/null
	COLUMNS=150 try history "$lock"
	assert_output_line ".* stopping +sh +$(me): it hangs"
	# Nobody has taken the lock since.
	wait_until vanished
	assert_equal "$(object "[(run['reset_by'], run['reset_reason'], run['ended'] > run['began']) for run in r]")" "[('$(me)', 'it hangs', True)]"
	netflock "$lock" -- true
	try history --json "$lock"
	assert_equal "$(object "[run['state'] for run in r]")" "['ended', 'vanished']"
	kill -CONT $tree
	finish "$HOLDER"
	assert_status 76
}
vanished() {
	try history --json "$lock"
	[ "$(object "[run['state'] for run in r]")" = "['vanished']" ]
}
me() { echo "$(id -un)@$(hostname)"; }

@test "a run that lost its lock is there, with its status; so is one that reset --now took it from" {
	local tree
	terms 2000
	hold "$lock" $TERMS
	# It must not renew before the next one has come.
	tree=$(process_tree "$HOLDER")
	kill -STOP $tree
	$R DEL "netflock:{$lock}" >/dev/null
	netflock --io-timeout "${IO_TIMEOUT}ms" "$lock" -- true # the recall of the stopped holder must end within its lease
	kill -CONT $tree
	finish "$HOLDER"
	assert_status 76
	hold "$lock"
	netflock reset --now --reason why "$lock" >/dev/null
	finish "$HOLDER"
	try history --json "$lock"
	# Which of the two that overlapped ended first is chance.
	assert_equal "$(object "sorted(str((run['state'], run['status'], run['reset_reason'])) for run in r)")" \
		"[\"('ended', 0, None)\", \"('ended', 76, 'why')\", \"('lost', 76, None)\"]"
	try history "$lock"
	assert_output_line ".* 76 lost +sh"
}

@test "without a NAME: the runs of all locks, those that go on first, then the newest" {
	$R FLUSHALL >/dev/null
	try history
	assert_answered_only no-runs
	netflock "$lock.a" -- true
	hold "$lock.b"
	netflock "$lock.c" -- true
	netflock "$lock.c" -- true
	netflock "$lock.a" -- true
	# Of the last run the lock itself tells, of the one before its history.
	$R DEL "netflock:{$lock.c}" >/dev/null
	$R SET netflock:other x >/dev/null
	try history
	assert_status 0
	assert_equal "$(column 1)" "$lock.b $lock.a $lock.c $lock.a"
	assert_output_line "NAME +BEGAN \(UTC\) +WHO .*"
	try history --json
	assert_equal "$(object "[run['name'][len('$lock') + 1:] for run in r]")" "['b', 'a', 'c', 'a']"
	try history "$lock.[ab]"
	assert_equal "$(column 1)" "$lock.b $lock.a $lock.a"
	try history 'nothing.*'
	assert_output "no run matches the pattern 'nothing.*'"
	release_holder
}

@test "of very many runs the newest thousand are shown" {
	$R FLUSHALL >/dev/null
	$R EVAL 'for l = 1, 30 do for i = 1, 100 do redis.call("RPUSH", "netflock:{l" .. l .. "}:history",
		string.format("2 e %d %d 0 - i 0 1 0 20 0 1 \0c\0u\0h\0001\0c\0\0r0 0 0\0", i * 100 + l, (100 - i) * 100 + l)) end end' 0 >/dev/null
	try history --json
	assert_equal "$(object "(len(r), r[0]['name'], r[0]['ended'][-5:], r[999]['name'], r == sorted(r, key=lambda x: x['ended'], reverse=True))")" \
		"(1000, 'l30', '.930Z', 'l21', True)"
	assert_said_only history-cut count=2000
}

# put_runs NAME COUNT STATUS AGE: so many runs that ended AGE ms ago by the server's clock.
put_runs() {
	$R EVAL 'local ended = redis.call("TIME")[1] * 1000 - ARGV[3]
		for i = 1, ARGV[1] do redis.call("RPUSH", KEYS[1], string.format("2 e %.0f %.0f 0 - i 0 1 0 20 0 1 \0c\0u\0h\0001\0c\0\0r%d 0 0\0",
			(ended - i) * 1000, ended, ARGV[2])) end' 1 "netflock:{$1}:history" "${@:2}" >/dev/null
}

@test "an old failure behind a thousand successes is counted as left out, and --failed finds it" {
	put_runs "$lock.often" 1000 0 0
	try history "$lock.*"
	assert_equal "$stderr" ""
	put_runs "$lock.nightly" 1 3 3600000
	try history "$lock.*"
	assert_status 0
	assert_equal "$stderr" "netflock: 1 older run is not shown; narrow the list with a NAME, --failed or --since"
	try history -q "$lock.*"
	assert_equal "$stderr" ""
	try history --failed "$lock.*"
	assert_equal "$(column 1) $(column 7)" "$lock.nightly 3"
	assert_equal "$stderr" ""
}

@test "--failed shows what ended without success, and no run that goes on" {
	netflock "$lock" -- true
	try "$lock" -- false
	hold "$lock"
	netflock reset "$lock" >/dev/null
	finish "$HOLDER"
	$R EVAL 'redis.call("RPUSH", KEYS[1], "2 h 1000 2 0 - i 0 1 0 20 0 1 \0c\0u\0h\0001\0c\0\0")' 1 "netflock:{$lock}:history" >/dev/null
	hold "$lock"
	try history --failed --json "$lock"
	assert_equal "$(object "[(run['state'], run['status']) for run in r]")" "[('ended', 76), ('ended', 1), ('vanished', None)]"
	release_holder
}

@test "--since shows the runs that ended in that time or go on, and combines with --failed" {
	put_runs "$lock" 1 0 3600000
	put_runs "$lock" 1 2 $((3 * 3600000))
	hold "$lock"
	try history --since 1ms "$lock"
	assert_equal "$(column 6)" running
	try history --since 2h "$lock"
	assert_equal "$(column 6)" "running 0"
	try history --since 4h --failed "$lock"
	assert_equal "$(column 6)" 2
	try history --since 2h --failed "$lock"
	assert_status 0
	assert_output "$lock: no run matches --failed --since 2h"
	try history --since 2h --failed --json "$lock"
	assert_output "[]"
	release_holder
}

@test "a narrow table drops other things before it cuts names, and cut names differ" {
	$R FLUSHALL >/dev/null
	put_runs production/billing/invoice-export 2 0 0
	put_runs production/billing/invoice-import 1 0 60000
	COLUMNS=60 try history
	assert_equal "$(column 1)" "$(echo production/billing/invoice-{export,export,import})"
	assert_output_line '[^ ]+ [0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2} u@h 0'
	COLUMNS=40 try history
	assert_equal "$(column 1)" "producti…e-export producti…e-export producti…e-import"
}

@test "what others wrote is escaped" {
	$R EVAL 'return redis.call("LPUSH", KEYS[1], "2 e 0 0 0 - i 0 1 0 20 0 1 \0c\0\27[31m\0h\n\0001\0\226\128\174\0\0rx x x\0", "junk")' \
		1 "netflock:{$lock}:history" >/dev/null
	try history "$lock"
	assert_status 0
	assert_output_line '1970-01-01 00:00:00 +\\x1b\[31m@h\\x0a:1 +\? +\? +vanished +\\xe2\\x80\\xae'
	try history --json "$lock"
	assert_equal "$(object "(len(r), r[0]['user'], r[0]['ran_ms'], r[0]['status'])")" "(1, '\\x1b[31m', None, None)"
	try history $'never\e[1m'
	assert_output "no run matches the pattern 'never\x1b[1m'"
	try history $'never\ec'
	assert_output 'never\x1bc: no runs are recorded'
}

@test "a key of another type is named, status 78" {
	$R SET "netflock:{$lock}:history" x >/dev/null
	netflock "$lock" -- true
	try history "$lock"
	assert_status 78
	assert_said_only other-type key="netflock:{$lock}:history" type=string kind=history
}

@test "it is no lock: neither status nor reset-all see it" {
	netflock "$lock" -- true
	netflock "$lock" -- true
	$R DEL "netflock:{$lock}" >/dev/null
	try status
	refute_stderr_line .
	[[ $output != *"$lock"* ]]
	try reset-all --force
	assert_status 0
	assert_equal "$stderr" ""
	try history "$lock"
	assert_equal "$(column 6)" 0
}

@test "it lives as long as the lock is remembered" {
	netflock "$lock" -- true
	netflock --once-per 30d "$lock" -- true
	assert_between "$($R PTTL "netflock:{$lock}")" $((34 * 24 * 3600000 - 60000)) $((34 * 24 * 3600000))
	assert_between "$($R PTTL "netflock:{$lock}:history")" $((34 * 24 * 3600000 - 60000)) $((34 * 24 * 3600000))
}

@test "it needs one NAME at most, and a server" {
	try history a b
	assert_status 64
	try history -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms "$lock"
	assert_status 69
	assert_said_only no-connection
}

@test "it shows who reset a script's lock and why, and no script that released its own" {
	needs_kernel pidfd
	local rows='[.[] | [.state, .status, .reset, .reset_reason]]' token
	token=$(netflock acquire -t 30s "$lock")
	netflock release "$lock" "$token"
	netflock acquire -t 30s "$lock"
	netflock reset --now --reason lease "$lock"
	background sleep 1000
	netflock acquire --pid "$PID" "$lock"
	netflock reset -w "$PATIENCE" --reason keeper "$lock"
	finish
	# shellcheck disable=SC2016
	background bash -c 'exec 9>"$1"; "$0" --name "$2" 9 && : >"$1.up" && exec sleep 1000' "$NETFLOCK" "$BATS_TEST_TMPDIR/f" "$lock"
	wait_for_file "$BATS_TEST_TMPDIR/f.up"
	netflock reset -w "$PATIENCE" --reason descriptor "$lock"
	finish
	netflock "$lock" -- true
	assert_equal "$(netflock history --json "$lock" | jq -c "$rows")" \
		'[["ended",0,false,null],["ended",null,true,"descriptor"],["ended",null,true,"keeper"],["ended",null,true,"lease"]]'
	try history --failed "$lock"
	assert_output_line '.* reset +.*@.*: keeper'
	assert_equal "$(netflock status --all --json "$lock" | jq -c '.[0] | [.successes, .failures]')" '[1,0]'
}
