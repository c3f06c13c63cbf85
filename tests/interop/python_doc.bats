#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What docs/python.md shows is typed in as it stands there: the example of each library, from both sides, and each command in
# its tables, which ends with the status that stands behind it.
# shellcheck disable=SC2154,SC2034,SC2016,SC2030,SC2031
load ../cli/common
load ../cli/examples

README=$HERE/docs/python.md # for readme_example

setup_file() {
	common_setup_file
	server_tcp
	export NETFLOCK_URL=$SERVER_TCP
	# Libraries that Debian does not have.
	export PYTHONPATH=$HERE/tests/interop/libraries:$HERE/tests/interop PYTHONDONTWRITEBYTECODE=1
}
setup() {
	common_setup
	examples_setup
	$R FLUSHALL
	REPORT=$BATS_TEST_TMPDIR/report LOCKS=$BATS_TEST_TMPDIR/locks
	mkdir "$LOCKS"
	mkfifo "$REPORT"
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

@test "every block and every table has a name, and a test here" {
	local blocks
	named() { sed -nE "s/^<!-- $1 -->\$/\\1/p" "$README" | sort; }
	tested() { sed -n "s/^	$1 //p" "$BATS_TEST_FILENAME" | sort; }
	blocks=$(awk '/^    / && before == "" && !inside { n++; inside = 1 } /^[^ ]/ { inside = 0 } { before = $0 } END { print n }' "$README")
	assert_equal "$(named 'example: (.*)' | grep -vc '^$')" "$blocks" "names of blocks"
	assert_equal "$(named 'commands: (.*)' | grep -vc '^$')" "$(grep -c '^| in Python | in a shell |$' "$README")" "names of tables"
	assert_equal "$(named 'commands: (.*)')" "$(tested type_in)"
	assert_equal "$(named 'example: (.*) program')" "$(tested both_sides)"
	assert_equal "$blocks" $((2 * $(tested both_sides | wc -l) + 1)) "blocks: two for each library, and the configuration"
}

# --------------------------------------------------------------------------------------------------------- the examples

# What differs from one time to the next, alike.
alike() { sed -E 's/token [^ ,]+/token T/; s/ends in [^;]+/ends in TIME/; s/[^ ]+@[^ ]+ pid [0-9]+ for [^ ]+/WHO for TIME/'; }

both_sides() {
	local shell python shown
	doc_here "$(readme_example "$1 program")" >"$STUBS/report.py"
	# Two commands, and what each prints.
	mapfile -t shown < <(readme_example "$1")
	assert_equal "${#shown[@]}" 4 lines
	shell=$(doc_here "${shown[0]#$ }") python=${shown[2]#$ }

	begin_report "$python"
	as_shell "$shell"
	assert_status 75
	assert_equal "$output" ""
	assert_equal "$(alike <<<"$stderr")" "$(alike <<<"${shown[1]}")"
	end_report
	assert_status 0

	begin_report "$shell"
	as_shell "$python"
	assert_status 0
	assert_output "${shown[3]}"
	end_report
	assert_status 0
	assert_equal "$(cat "$OUT" "$ERR")" ""
	assert_notes "$(printf '%s\n' make-report make-report)"
}

@test "python-redis-lock's example: each side is told that the other one has the lock" {
	both_sides python-redis-lock
}

@test "redis-py's example: each side is told that the other one has the lock" {
	both_sides redis-py
}

@test "python-redilock's example: each side is told that the other one has the lock" {
	both_sides redilock
}

@test "the example of portalocker's RedisLock: each side is told that the other one has the lock" {
	both_sides portalocker
}

@test "the example of portalocker's Lock: each side is told that the other one has the lock" {
	both_sides file
}

# ----------------------------------------------------------------------------------------------------------- the tables

rows() { awk -v marker="<!-- commands: $1 -->" '$0 == marker { on = 1; next } on && /^\|/ { if (++n > 2) print; next } on && n { exit }' "$README"; }

# Every command in the table of this library.  All rows that are wrong are named.
type_in() {
	local row rows wrong=0
	export NETFLOCK_CONFIG=$BATS_TEST_TMPDIR/conf
	doc_here "$(readme_example configuration)" | sed "s/^protocol = .*/protocol = $1/" >"$NETFLOCK_CONFIG"
	[ "$1" != file ] || echo "url = file:$LOCKS" >"$NETFLOCK_CONFIG"
	unset NETFLOCK_URL
	doc_here "$(readme_example "$1 program")" | sed -E 's/(["/])report"/\1busy"/' >"$STUBS/busy.py"
	stub backup
	stub count-up
	stub make
	mapfile -t rows < <(rows "$1")
	for row in "${rows[@]}"; do check_row "$row" || wrong=$((wrong + 1)); done
	end_report
	assert_equal "$wrong" 0 "rows that are wrong"
}

# In the second cell there are commands, or the reason why there are none.
check_row() {
	local cell command expected commands=0 wrong=0
	[[ $1 =~ ^\|\ [^\|]+\ \|\ ([^\|]+)\ \|$ ]] || fail "not two cells: $1" || return
	cell=${BASH_REMATCH[1]}
	while [[ $cell =~ \`([^\`]*netflock [^\`]+)\`(\ →\ ([0-9]+))? ]]; do
		command=${BASH_REMATCH[1]} expected=${BASH_REMATCH[3]:-0} commands=$((commands + 1))
		cell=${cell#*"${BASH_REMATCH[0]}"}
		in_scene "$(doc_here "$command")"
		[ "$status" = "$expected" ] || fail "$command: $status, expected: $expected" "$output" "$stderr" || wrong=1
		[[ $command != *backup* ]] || assert_equal "$(grep -c backup "$NOTES")" $((expected == 0)) "$command: backups" || wrong=1
	done
	[ "$commands" -gt 0 ] || [[ $cell == "none: "* ]] || fail "neither a command nor a reason: $1" || return
	return "$wrong"
}

# "job" is free, "busy" is a Python program's, "mine" has a token.
in_scene() {
	local token=
	if netflock -q -n busy -- true; then
		[ ! -e "$REPORT.up" ] || end_report # it has lost its lock
		begin_report "exec python3 busy.py"
	fi
	[[ $1 != *'"$token"'* || $1 == token=* ]] || token=$(netflock acquire -n mine)
	: >"$NOTES"
	run --separate-stderr in_place timeout "$(stretch "$PATIENCE")" sh -c "token=$token; $1"
	[[ $1 != *acquire* && $1 != *token* ]] || netflock reset -q job mine || :
}

@test "python-redis-lock's words: each command that stands beside them does what it says" {
	type_in python-redis-lock
}

@test "redis-py's words: each command that stands beside them does what it says" {
	type_in redis-py
}

@test "python-redilock's words: each command that stands beside them does what it says" {
	type_in redilock
}

@test "portalocker's words for RedisLock: each command that stands beside them does what it says" {
	type_in portalocker
}

@test "portalocker's words for Lock: each command that stands beside them does what it says" {
	type_in file
}

# NAME is a class of a library that is installed here: each of its words is in the table.
assert_has_words_of() {
	local word words
	words=$(/usr/bin/python3 -c 'import importlib, inspect, sys
module, name = sys.argv[1].rsplit(".", 1)
kind = getattr(importlib.import_module(module), name)
print(*{word for method in (kind.__init__, kind.acquire) for word in inspect.signature(method).parameters} - {"self"},
      *[word + "()" for word, _ in inspect.getmembers(kind, callable) if word[0] != "_"])' "$2")
	for word in $words; do rows "$1" | grep -qE "\b${word%"()"}\b" || fail "$2: nothing about $word"; done
}

@test "no word of redis-py's Lock is missing" {
	assert_has_words_of redis-py redis.lock.Lock
}

@test "no word of portalocker's locks is missing" {
	assert_has_words_of portalocker portalocker.RedisLock
	assert_has_words_of file portalocker.Lock
}
