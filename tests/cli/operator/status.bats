#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=operator
# status on a real server or terminal: stored locks, what others left under our prefix, scale, and --watch.
# unit/cmd/test_cmd_status.c has the texts and the decisions.

# Words for inner shells; what bats and common.bash set.
# shellcheck disable=SC1003,SC2016,SC2030,SC2031,SC2086,SC2154,SC2314
load ../../lib/bats/common
load ../../lib/bats/cells

setup() {
	common_setup
	$R FLUSHALL >/dev/null
}

# Everything that differs from run to run: pids, durations, fences, tokens, times, this host's name and user.
mask() {
	sed -E -e "s/$(id -un)@$(hostname)/USER@HOST/g" -e 's/pid [0-9]+/pid PID/g' \
		-e 's/[0-9a-f]{32}/TOKEN/g' -e 's/[0-9]{16}/FENCE/g' -e 's/[0-9-]{10}T[0-9:.]{12}Z/TIME/g; s/[0-9-]{10} [0-9:]{8} UTC/TIME/g' \
		-e 's/\b([0-9]+m)?[0-9]+(\.[0-9]+)?(ms|s)\b/DUR/g' -e "s/$lock/LOCK/g"
}
# A record as netflock writes it, for whoever is not there: put_holder NAME TOKEN [FIELD VALUE]...
put_holder() {
	"$TESTS/lib/tools/locks.py" "$@" | $R --pipe >/dev/null
}

# ---------------------------------------------------------------------------------------------------------- the table

@test "a closed standard output: 71 and a line" {
	put_holder one t1
	local words
	for words in status "status --json" "status one" "reset one" "reset-all --force" --version --help help; do
		run bash -c '"$NETFLOCK" "$@" 3>&- 4>&- 2>&1 >&-' netflock $words
		assert_status 71
		assert_matches "$output" "^$(sentence unwritable)$"
	done
}

@test "each kind of stored lock has its state and its waiters, and a free one is not listed" {
	local name
	netflock free true
	put_holder cooling c1 state e kept 3600000
	put_holder granted g1 state p
	put_holder held h1
	put_holder revoked r1 state r
	put_holder shared s1 limit 0
	put_holder shared s2 limit 0
	put_holder slots s1 limit 4
	put_holder slots s2 limit 5
	for name in held shared waiting; do $R ZADD "netflock:{$name}:queue" 1 a 2 b 3 c >/dev/null; done
	try status
	assert_equal "$status $stderr" '0 '
	assert_cells 'NAME|STATE|WAITERS' 'cooling|cooling|0' 'granted|granted|0' 'held|held|3' 'revoked|revoked|0' \
		'shared|shared 2|3' 'slots|slots 2/4|0' 'waiting|waiting|3'
	try status held
	assert_output_matches 'lease ends in 59m[0-9]+s, not connected'
	assert_output_line '  queue    1. an unknown process, waiting for \?, not connected'
	try status cooling
	assert_output_matches 'kept by --min-hold for 59m[0-9]+s'
}

@test "where the server does not know the waiters, the table has no number, and JSON keeps its value" {
	local protocol
	for protocol in redis-py python-redis-lock redilock portalocker; do
		hold "$lock" --protocol $protocol
		try status --protocol $protocol --match "$lock"
		assert_cells 'STATE|WAITERS' 'held|?'
		try status --json --protocol $protocol "$lock"
		assert_equal "$(jq -c '[.. | .waiters? | numbers]' <<<"$output")" '[0]'
		release_holder
	done
}

@test "a key of another type, broken records and strange keys are named, not crashed on" {
	$R SET 'netflock:{string}' x >/dev/null
	$R SET 'netflock:{queue}:queue' x >/dev/null
	$R SET 'netflock:{open' x >/dev/null
	$R SET 'netflock:{}' x >/dev/null
	$R SET 'netflock:{cut}' '2 h 1797762303494688 1797' >/dev/null
	$R HSET 'netflock:{record}' h:x garbage >/dev/null
	$R SET unrelated x >/dev/null
	try status
	assert_status 0
	assert_cells 'NAME|STATE|COMMAND' 'cut|broken|string' 'netflock:{open|foreign|' 'netflock:{}|foreign|' \
		'queue|broken|string' 'record|broken|hash' 'string|broken|string'
	try status string queue record
	assert_status 0
	assert_answered other-type lock="string: broken" key='netflock:{string}' type=string kind=lock
	assert_answered other-type lock="queue: broken" key='netflock:{queue}:queue' type=string kind=lock
	assert_answered other-type lock="record: broken" key='netflock:{record}' type=hash kind=lock
}

@test "a server that forgot who shared a lock gives it to nobody for a while: that is said, and no state is free" {
	local seconds='[0-9]+([.][0-9]+)?s'
	hold "$lock" --shared -t 10m
	$R FLUSHALL >/dev/null
	release_holder
	assert_status 0
	try -n "$lock" -- true
	assert_status 75
	assert_said_only busy-with rival=@holder-forgotten time~"$seconds"
	try -n --with "$lock" "$lock.a" -- true
	assert_status 75
	assert_said_only busy-with lock="$lock.a" rival=@holder-forgotten-other other="$lock" time~"$seconds"
	try status -q "$lock"
	assert_status 0
	try status
	assert_matches "$(cells 'STATE|LEASE')" "^forgotten[|]$seconds$"
	try status "$lock"
	assert_output_line " *the server forgot who held it: free in $seconds"
	try reset "$lock"
	assert_status 1
	assert_said_only not-held-forgotten
}

@test "names with braces, globs, newlines or 512 bytes are found and told apart" {
	local name
	for name in 'a}:queue' 'lock:[a]*?\' '}' $'two\nlines' 'übersicht' "$(printf 'n%.0s' {1..512})"; do
		put_holder "$name" t1
		try status -q "$name"
		assert_status 0
	done
	try status --json
	assert_equal "$(jq -c 'map(.name | length) | sort' <<<"$output")" '[1,8,9,9,11,512]'
	try status
	assert_equal "$(wc -l <<<"$output")" 7
	assert_output_line 'two\\x0alines .*'
}

@test "control characters and invalid UTF-8 never reach the screen" {
	put_holder $'a\e[31m\xff' t1 command $'x\e]0;evil\a\xc2\x9b' user $'\u202eops'
	try status
	assert_output_matches 'a\\x1b\[31m'
	run ! grep -qP '[\x00-\x08\x0b-\x1f\x7f]' <<<"$output"
	try status $'a\e[31m\xff'
	assert_output_matches 'x\\x1b\]0;evil\\x07'
	assert_output_matches '\\xe2\\x80\\xaeops@db3'
}

@test "huge values under our prefix are cut" {
	put_holder "$lock" t1 command "$(printf 'x%.0s' {1..100000})"
	try status "$lock"
	assert_status 0
	assert_between "${#output}" 100 1000
	$R SET 'netflock:{big}' "$(head -c 100000 /dev/zero | tr '\0' '{')" >/dev/null
	try status big
	assert_status 0
	assert_output_matches "^big: broken"
	assert_between "${#output}" 10 1000
}

@test "10,000 locks and 100,000 keys of others: all found once, fast, in constant memory" {
	$R EVAL "for i = 1, 100000 do redis.call('SET', 'other:' .. i, 'x') end" 0 >/dev/null
	"$TESTS/lib/tools/locks.py" --count 10000 job t1 | $R --pipe >/dev/null
	local start most=$BATS_TEST_TMPDIR/most
	try status --names
	assert_equal "$(sort -u <<<"$output" | wc -l)" 10000
	assert_equal "$(wc -l <<<"$output")" 10000
	start=$(now)
	python3 - "$NETFLOCK" >"$most" <<-'PY'
	import resource, subprocess, sys
	subprocess.run([sys.argv[1], "status"], stdout=subprocess.DEVNULL, check=True)
	print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
	PY
	# Under 2 s on a machine that has nothing else to do: 1 s, and the suite runs in parallel.
	assert_took $(($(now) - start)) 0 "$(stretch 6000)" "milliseconds"
	# The figure is at least the size of Python before the exec, which in gVisor exceeds the bound.
	if [ -z "${VARIANT:-}" ] && ! is_gvisor; then assert_between "$(cat "$most")" 1 16000 "KiB"; fi
	$R FLUSHALL >/dev/null
}

# ------------------------------------------------------------------------------------------------------- one in detail

@test "one name: the holder, the queue in order, and the last run" {
	try run --reason "first of all" "$lock" sh -c 'exit 3'
	hold "$lock" --reason upgrade
	background "$NETFLOCK" --reason "the second" "$lock" true
	local second=$PID
	wait_for_waiters 1
	background "$NETFLOCK" "$lock" true
	local third=$PID
	wait_for_waiters 2
	wait_until connected
	try status "$lock"
	assert_status 0
	assert_equal "$(mask <<<"$output")" "LOCK: held
  holder   USER@HOST pid PID
           held for DUR, lease ends in DUR, connected
           since    TIME
           command  sh
           reason   upgrade
           token    TOKEN
           fence    FENCE
  queue    1. USER@HOST pid PID, waiting for DUR, connected: the second
           2. USER@HOST pid PID, waiting for DUR, connected: true
  last run USER@HOST pid PID
           ran DUR, ended DUR ago (TIME), status 3
           command  sh"
	assert_equal "$(netflock status --json | jq -r '.[].queue[].pid' | xargs)" "$second $third" 'the queue in a listing'
	release_holder
	finish "$second"
	finish "$third"
}
connected() { netflock status "$lock" | grep -q ', connected$'; }

# ---------------------------------------------------------------------------------------------------- on a terminal

on_terminal() { env TERM=xterm python3 -S "$TESTS/lib/tools/pty.py" "$@"; }

@test "--watch: Ctrl-Z gives the terminal back, fg draws anew, and q ends it" {
	put_holder one t1
	# In the alternate screen and out of it, and the modes of the terminal.
	run on_terminal 'expect:[$#] ' 'send:PS1="> "; '"$NETFLOCK status --watch --interval 50ms; echo status=\$?\n" \
		'expect:\x1b\[\?1049h' 'expect:one .*held' 'send:\x1a' 'expect:\x1b\[\?25h\x1b\[\?1049l' 'expect:Stopped' 'expect:status=148' \
		'send:stty -a | grep -c " icanon.* echo "; echo a""sked\n' 'expect:^asked' \
		'send:fg; echo status=$?\n' 'expect:\x1b\[\?1049h' 'expect:one .*held' 'send:q' 'expect:\x1b\[\?1049l' 'expect:status=0' \
		'send:stty -a | grep -oE " -?(icanon|echo) "; exit 0\n' -- bash --norc --noediting -i
	assert_status 0
	run ! grep -qE ' -(icanon|echo) ' <<<"$output"
}

@test "--watch in the background stops until fg, as top(1) does" {
	put_holder one t1
	run on_terminal 'expect:[$#] ' "send:$NETFLOCK status --watch --interval 50ms &\n" 'expect:[0-9]+' 'expect:[$#] ' \
		'send:until jobs | grep -q Stopped; do sleep 0.05; done; echo s""een\n' 'expect:^seen' 'expect:[$#] ' 'send:fg\n' \
		'expect:\x1b\[\?1049h' 'expect:one .*held' 'send:\x1a' 'expect:Stopped' 'expect:[$#] ' 'send:bg\n' \
		'expect:[$#] ' 'send:until jobs | grep -q Stopped; do sleep 0.05; done; echo s""een\n' 'expect:^seen' 'expect:[$#] ' 'send:fg\n' \
		'expect:one .*held' 'send:q' 'expect:[$#] ' 'send:exit 0\n' -- bash --norc --noediting -i
	assert_status 0
}

# ------------------------------------------------------------------------------------------ a server, a shell

@test "bash completes the names of the locks that there are, and is silent without a server" {
	put_holder nightly t1
	put_holder 'odd name' t1
	cat >"$BATS_TEST_TMPDIR/complete" <<-'SH'
	_init_completion() {
		words=("${COMP_WORDS[@]}") cword=$COMP_CWORD cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]}
	}
	__ltrim_colon_completions() { :; }
	timeout() { shift; "$@" --connect-timeout 5s; } # 300 ms are short on a busy machine
	. "$1"
	shift
	COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
	_netflock
	echo "${COMPREPLY[*]}"
	SH
	completed() {
		run bash "$BATS_TEST_TMPDIR/complete" "$HERE/completions/netflock.bash" "$NETFLOCK" "$@" 3>&- 4>&-
		assert_status 0
	}
	completed status ''
	assert_output_matches '(^| )nightly( |$)'
	assert_output_matches '(^| )odd\\ name( |$)'
	completed reset --now n
	assert_output nightly
	completed -u "$SERVER_DIR/none" reset ''
	assert_output ""
	completed reset-all --
	assert_matches "$output" " --match --dry-run --force "
}
