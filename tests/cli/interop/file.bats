#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=backends
# --url file:DIR: locks without a server, which flock(1) and Python's portalocker take, too.
# shellcheck disable=SC2154,SC2016,SC2034,SC2030,SC2031,SC2086
load ../../lib/bats/common

setup() {
	common_setup
	DIR=$BATS_TEST_TMPDIR/locks
	FILE=$DIR/$lock
	mkdir "$DIR"
	SERVER=$NETFLOCK_URL
	export NETFLOCK_URL=file:$DIR
}

# Holders that are not netflock, in the background: $PID is the only process of each.
other_flock() { other flock -F "$@" "$FILE" sh -c 'echo up; exec sleep 1000'; }
other() {
	background "$@"
	OTHER=$PID
	wait_for_line "$OUT" up
}
other_ends() {
	kill "$OTHER"
	finish "$OTHER"
}
# So many wait for the file, whoever they are.
waiters_of_file() { grep -c -- "-> FLOCK .*:$(stat -c %i "$FILE") " /proc/locks; }
wait_for_file_waiters() { wait_until file_waiters_are "$1"; }
file_waiters_are() { [ "$(waiters_of_file)" = "$1" ]; }

@test "flock(1) and netflock keep each other out" {
	hold "$lock"
	run flock -n "$FILE" true
	assert_status 1
	release_holder
	assert_status 0
	assert_equal "$(holder_stderr)" ""
	other_flock
	try -n "$lock" -- true
	assert_status 75
	other_ends
	try -n "$lock" -- true
	assert_status 0
	assert_silent
}

@test "shared locks are those of flock -s" {
	hold "$lock" --shared
	flock -ns "$FILE" true
	run flock -n "$FILE" true
	assert_status 1
	other_flock -s
	try -ns "$lock" -- true
	assert_status 0
	release_holder
	try -n "$lock" -- true
	assert_status 75
	other_ends
}

@test "those who wait get it in their order" {
	local i pids=()
	other_flock
	for i in 1 2 3 4 5; do
		background "$NETFLOCK" "$lock" -- sh -c 'echo "$1" >>"$0"' "$BATS_TEST_TMPDIR/order" "$i"
		pids+=("$PID")
		wait_for_file_waiters "$i"
	done
	other_ends
	for i in "${pids[@]}"; do finish "$i"; done
	assert_equal "$(paste -sd ' ' "$BATS_TEST_TMPDIR/order")" "1 2 3 4 5"
}

@test "netflock, flock(1) and python: never two at once" {
	local counter=$BATS_TEST_TMPDIR/counter add pids=() pid
	echo 0 >"$counter"
	# It loses what another one adds meanwhile.
	add='read -r n <"$0"; echo $((n + 1)) >"$0"'
	background bash -c 'for _ in {1..40}; do "$0" "$1" -- sh -c "$2" "$3"; done' "$NETFLOCK" "$lock" "$add" "$counter"
	pids+=("$PID")
	background bash -c 'for _ in {1..40}; do "$0" "$1" -- sh -c "$2" "$3"; done' "$NETFLOCK" "$lock" "$add" "$counter"
	pids+=("$PID")
	background bash -c 'for _ in {1..40}; do flock "$0" sh -c "$1" "$2"; done' "$FILE" "$add" "$counter"
	pids+=("$PID")
	background /usr/bin/python3 -c 'import portalocker, sys
for _ in range(40):
    with portalocker.Lock(sys.argv[1], flags=portalocker.LOCK_EX):
        n = int(open(sys.argv[2]).read())
        open(sys.argv[2], "w").write(f"{n + 1}\n")' "$FILE" "$counter"
	pids+=("$PID")
	for pid in "${pids[@]}"; do
		finish "$pid"
		assert_status 0
	done
	assert_equal "$(cat "$counter")" 160
}

@test "a file is deleted: who waits for the lock already waits for its holder still" {
	other_flock
	background "$NETFLOCK" -w "$(lasting 3000)ms" "$lock" -- true
	wait_for_file_waiters 1
	rm "$FILE"
	finish
	assert_status 75
	other_ends
}

@test "a file that is there is not changed" {
	echo data >"$FILE"
	chmod 444 "$FILE"
	touch -d 2001-01-01 "$FILE"
	before=$(stat -c '%i %s %a %Y' "$FILE")
	hold "$lock"
	assert_equal "$(cat "$FILE")" data
	release_holder
	assert_equal "$(cat "$FILE")" data
	assert_equal "$(stat -c '%i %s %a %Y' "$FILE")" "$before"
	: >"$DIR/counter" # an empty one is the command's, too
	try counter -- sh -c 'echo "$(cat "$0")1" >>"$0"' "$DIR/counter"
	assert_equal "$(cat "$DIR/counter")" 1
}

@test "a link that leads nowhere hides no other lock" {
	hold "$lock"
	ln -s self "$DIR/self"
	try status
	assert_status 0
	assert_output_matches "$lock +held"
	try reset-all --force
	assert_status 0
	finish "$HOLDER"
	assert_status 143
}

# --------------------------------------------------------------------------------------------- who has it, and reset

@test "status tells who has a lock, who waits, and the file, whatever programs they are" {
	hold "$lock" --reason "the reason"
	background "$NETFLOCK" "$lock" -- true
	waiter=$PID
	wait_for_file_waiters 1
	try status "$lock"
	assert_output_line "$lock: held"
	assert_output_line "  file     $FILE"
	assert_output_line "  holder   .*@.* pid $HOLDER"
	assert_output_line "           reason   the reason"
	assert_output_line "  queue    1. .*@.* pid $waiter, waiting for .*"
	try -n "$lock" -- true
	assert_said busy
	assert_stderr_matches "pid $HOLDER for .* \(the reason\)"
	release_holder
	finish "$waiter"
	other_flock
	try status --json
	assert_equal "$(jq -c '.[] | [.name, .state, .file, .holders[0].pid]' <<<"$output")" "[\"$lock\",\"held\",\"$FILE\",$OTHER]"
	try status -q "$lock"
	assert_status 0
	other_ends
	try status -q "$lock"
	assert_status 1
	assert_equal "$(python3 -c 'import os, sys; print(os.listxattr(sys.argv[1]))' "$FILE")" "[]"
}

@test "to look at a lock disturbs nobody" {
	: >"$FILE"
	background bash -c 'while :; do "$0" status "$1"; done' "$NETFLOCK" "$lock"
	looker=$PID
	wait_for_line "$OUT" free
	for _ in {1..50}; do flock -n "$FILE" true || fail "it was busy"; done
	kill "$looker"
	finish "$looker"
}

@test "a reset ends the command of a netflock, whose lock is free then; another program is left alone" {
	hold "$lock"
	try reset --now "$lock"
	assert_status 64
	try reset -w 10s "$lock"
	assert_status 0
	assert_answered taken "when=free when its command has ended"
	finish "$HOLDER"
	assert_status 143
	try reset "$lock"
	assert_status 1
	other_flock
	try reset "$lock"
	assert_status 69
	assert_said foreign-holder
	try --replace "$lock" -- true
	assert_status 69
	assert_stderr_matches "held by .* pid $OTHER \(.*\), which is not netflock: stop it yourself"
	other_ends
	hold "$lock"
	try --replace "$lock" -- echo ran
	assert_output ran
	finish "$HOLDER"
}

@test "reset-all: a lock that another program has is named, and left alone; the others are reset" {
	other_flock
	hold "$lock-2"
	try reset-all --dry-run
	assert_status 69
	assert_said foreign-holder
	assert_output_matches "would reset 1 of 2 locks"
	try reset-all --force
	assert_status 69
	assert_said foreign-holder
	assert_output_matches "reset 1 of 2 locks"
	finish "$HOLDER"
	assert_status 143
	other_ends
}

@test "where nothing can be written beside the file the command can still tell that it has the lock, and nobody claims that it has not" {
	local verb as=()
	: >"$FILE"
	chmod 444 "$FILE"
	[ "$(id -u)" != 0 ] || as=(setpriv --bounding-set=-all --inh-caps=-all)
	run --separate-stderr "${as[@]}" "$NETFLOCK" "$lock" -- sh -c '"$0" held "$1" "$NETFLOCK_TOKEN"' "$NETFLOCK" "$lock" 3>&- 4>&-
	assert_status 0
	for verb in 'held "$1" other' 'reset "$1" --token "$NETFLOCK_TOKEN"'; do
		run --separate-stderr "${as[@]}" "$NETFLOCK" "$lock" -- sh -c "\"\$0\" $verb" "$NETFLOCK" "$lock" 3>&- 4>&-
		assert_status 69
		assert_said_only untold
	done
	try held "$lock" x
	assert_status 1
}

@test "doctor tells whether locks can be had there, and who shares them" {
	try doctor
	assert_status 0
	assert_output_line "ok       reach: .*$DIR.* this host.*"
	assert_output_line "ok       run: .*"
	assert_equal "$(ls "$DIR")" ""
	try doctor -u "file:$DIR/none"
	assert_status 1
	assert_output_line "problem  reach: .*$DIR/none.*: no such directory.*"
}

@test "doctor reports a lock file that cannot be opened, and a directory that takes no new file" {
	try doctor "$lock"
	assert_status 0
	assert_output_line "ok       lock: '$FILE.*'"
	ln -s "$FILE" "$FILE"
	try doctor "$lock"
	assert_status 1
	assert_output_line "problem  lock: cannot open '$FILE': .*"
	try doctor -u file:/dev/null
	assert_status 1
	assert_output_line "problem  run: cannot lock a new file there: .*"
}

# ---------------------------------------------------------------------------------------------------------- --fallback

nowhere() { try -u "unix://$BATS_TEST_TMPDIR/nobody" --connect-timeout 100ms --fallback "file:$DIR" "$@"; }

@test "without a server the lock is taken elsewhere, and everybody is told" {
	local report=$BATS_TEST_TMPDIR/report
	nowhere --report "$report" "$lock" -- sh -c 'flock -n "$0" true; echo "$? $NETFLOCK_HELD $NETFLOCK_FALLBACK"' "$FILE"
	assert_status 0
	assert_output "1 1 1"
	assert_said_only fallen-back "there=$DIR"
	assert_equal "$(jq -c '[.locked, .fallback]' "$report")" "[true,true]"
	server_stop
	try -u "$SERVER" --connect-timeout 200ms --fallback "file:$DIR" --report "$report" "$lock" -- sh -c 'echo "$NETFLOCK_WAITED_MS"'
	server_cont
	assert_between "$output" 200 10000 "ms waited"
	assert_equal "$(jq .waited_ms "$report")" "$output"
	nowhere -q --log json "$lock" -- true
	assert_equal "$(jq -r .event <<<"$stderr")" fallback
	other_flock
	nowhere -n "$lock" -- true
	assert_status 75
	began=$(now)
	nowhere -w 400ms "$lock" -- true
	assert_status 75
	assert_took $(($(now) - began)) 400 "$(stretch 500)" "ms waited"
	other_ends
}

@test "a server that answers is the only one, whatever it says" {
	NETFLOCK_URL=$SERVER
	hold "$lock"
	try -n --fallback "file:$DIR" "$lock" -- true
	assert_status 75
	release_holder
	try --fallback "file:$DIR" "$lock" -- sh -c 'echo "$NETFLOCK_FALLBACK"'
	assert_output 0
	try -u "${SERVER/unix:\/\//unix:\/\/:wrong@}" --fallback "file:$DIR" "$lock" -- true
	assert_status 77
	assert_equal "$(ls "$DIR")" ""
}

@test "without a server and without the other one nothing runs, unless that is wanted" {
	nowhere --fallback "unix://$BATS_TEST_TMPDIR/neither" "$lock" -- echo ran
	assert_status 69
	assert_output ""
	nowhere --fallback "unix://$BATS_TEST_TMPDIR/neither" --if-unreachable run "$lock" -- sh -c 'echo "$NETFLOCK_HELD $NETFLOCK_FALLBACK"'
	assert_status 0
	assert_output "0 0"
}

@test "a fallback whose directory is missing cannot be reached, either" {
	nowhere --fallback "file:$DIR/none" "$lock" -- echo ran
	assert_status 78
	assert_output ""
	nowhere --fallback "file:$DIR/none" --if-unreachable run "$lock" -- echo ran
	assert_status 0
	assert_output ran
	try -u "file:$DIR/none" --if-unreachable run "$lock" -- echo ran
	assert_status 78
}

@test "slots that a configuration file gives to other locks let nobody in besides who has a file alone" {
	local conf="--config $BATS_TEST_TMPDIR/conf"
	echo slots = 4 >"$BATS_TEST_TMPDIR/conf"
	hold "$lock" $conf
	try -n $conf "$lock" -- true
	assert_status 75
	release_holder
	nowhere $conf "$lock" -- flock -ns "$FILE" true
	assert_status 1
	hold "$lock" --shared
	try $conf --replace "$lock" -- true
	assert_status 0
	finish "$HOLDER"
	assert_status 143
}
