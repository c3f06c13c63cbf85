#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=operator
# status: the table, one lock in detail, JSON, --watch, and what others left under our prefix.

# Words for inner shells; what bats and common.bash set.
# shellcheck disable=SC1003,SC2016,SC2030,SC2031,SC2086,SC2154,SC2314
load ../../lib/bats/common

setup() {
	common_setup
	$R FLUSHALL >/dev/null
}

SCHEMA=$TESTS/lib/tools/status_schema.py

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
longest_line() { python3 -Sc 'import sys; print(max(map(len, sys.stdin.read().split("\n"))))'; }

# ---------------------------------------------------------------------------------------------------------- the table

@test "no locks: nothing is printed, status 0" {
	try status
	assert_status 0
	assert_silent
}

@test "no locks on a terminal: it says so" {
	run on_terminal -- "$NETFLOCK" status
	assert_status 0
	assert_equal "${output//$'\r'/}" "no locks"
	run on_terminal -- "$NETFLOCK" status --names
	assert_equal "$output" ""
	run on_terminal -- "$NETFLOCK" status --json
	assert_equal "${output//$'\r'/}" "[]"
}

@test "--interval without --watch: 64" {
	try status --interval 5s
	assert_status 64
	assert_said_only needs-watch option="--interval 5s"
}

@test "a closed standard output: 71 and a line" {
	put_holder one t1
	local words
	for words in status "status --json" "status one" "reset one" "reset-all --force" --version --help help; do
		run bash -c '"$NETFLOCK" "$@" 3>&- 4>&- 2>&1 >&-' netflock $words
		assert_status 71
		assert_matches "$output" "^$(sentence unwritable)$"
	done
}

@test "the table has all columns, sorted by name, and shows who holds what" {
	put_holder beta b1
	put_holder alpha a1 command "backup --full"
	try status
	assert_status 0
	assert_equal "$(mask <<<"$output" | tr -s ' ')" \
"NAME STATE HOLDER HELD FOR LEASE WAITERS FENCE COMMAND
alpha held ops@db3:4711 DUR DUR 0 FENCE backup --full
beta held ops@db3:4711 DUR DUR 0 FENCE pg_dump"
	assert_matches "$(head -1 <<<"$output")" "^NAME +STATE +HOLDER +HELD FOR +LEASE +WAITERS +FENCE +COMMAND$"
}

@test "names with emoji and East Asian letters are aligned, whatever the locale" {
	local name locale
	for name in abcd e✅f g❌h 日本; do put_holder "$name" t1; done
	for locale in LC_ALL={C,POSIX,C.UTF-8,xx_XX.UTF-8} LANG=C; do
		run --separate-stderr env -u LANG -u LC_ALL "$locale" "$NETFLOCK" status
		assert_status 0
		assert_equal "$(sed -E 's/(STATE|held).*/\1/' <<<"$output")" "NAME  STATE
abcd  held
e✅f  held
g❌h  held
日本  held" "with $locale"
	done
}

@test "the table is whole where there is no terminal, and fits the width that COLUMNS says" {
	put_holder "a-rather-long-name-of-a-lock-that-somebody-made-up" t1 host db3.a-long-domain.example.com \
		command "/usr/local/sbin/backup --full --to /srv/backup/2026"
	local columns
	try status
	assert_output_line "NAME +STATE +HOLDER +HELD FOR +LEASE +WAITERS +FENCE +COMMAND"
	assert_output_line "a-rather-long-name-of-a-lock-that-somebody-made-up .* ops@db3.a-long-domain.example.com:4711 .*/usr/local/sbin/backup --full --to /srv/backup/2026"
	for columns in 60 100 200; do
		COLUMNS=$columns try status
		assert_between "$(longest_line <<<"$output")" $((columns / 2)) $columns "at $columns"
		assert_output_matches " ops@db3"
	done
}

@test "in a narrow table FENCE makes room first, then COMMAND, then LEASE, the domain and the pid, and NAME last" {
	local width holder heading
	put_holder a-name-of-26-letters-or-so t1 host db3.example.com command "/usr/local/sbin/backup --full"
	while read -r width holder heading; do
		COLUMNS=$width try status
		assert_equal "$(head -n 1 <<<"$output" | tr -s ' ')" "$heading" "the heading at $width"
		assert_output_line "a-name-of-26-letters-or-so +held +$holder( .*)?"
	done <<-END
		130 ops@db3.example.com:4711 NAME STATE HOLDER HELD FOR LEASE WAITERS FENCE COMMAND
		115 ops@db3.example.com:4711 NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND
		90 ops@db3.example.com:4711 NAME STATE HOLDER HELD FOR LEASE WAITERS COMMAND
		84 ops@db3.example.com:4711 NAME STATE HOLDER HELD FOR LEASE WAITERS
		76 ops@db3.example.com:4711 NAME STATE HOLDER HELD FOR WAITERS
		62 ops@db3:4711 NAME STATE HOLDER HELD FOR WAITERS
		60 ops@db3 NAME STATE HOLDER HELD FOR WAITERS
		50 ops@db3 NAME STATE HOLDER WAITERS
		40 ops@db3 NAME STATE HOLDER
	END
}

@test "a narrow table keeps an IP address whole" {
	put_holder a-name-of-26-letters-or-so t1 host 10.1.2.3
	put_holder b t1 host ::ffff:1.2.3.4
	COLUMNS=51 try status
	assert_equal "$(awk '{ print $3 }' <<<"$output" | xargs)" "HOLDER ops@10.1.2.3 ops@::ffff:1.2.3.4"
}

@test "names that must be cut still differ, wherever the difference is" {
	local name
	for name in {eu-1,eu-2}/production/billing/{acme,zeta}/invoices/monthly/{export,import}; do put_holder "$name" t1; done
	COLUMNS=40 try status
	assert_between "$(longest_line <<<"$output")" 30 40
	assert_equal "$(awk 'NR > 1 { print $1 }' <<<"$output" | sort -u | wc -l)" 8 "different names in: $output"
}

@test "the states: held, waiting, cooling, granted, shared, slots, revoked" {
	put_holder cooling c1 state e kept 3600000
	put_holder granted g1 state p
	put_holder revoked r1 state r
	put_holder shared s1 limit 0
	put_holder shared s2 limit 0
	put_holder slots s1 limit 4
	put_holder slots s2 limit 5
	$R ZADD 'netflock:{waiting}:queue' 5 somebody >/dev/null
	try status
	assert_output_line "cooling +cooling .*"
	assert_output_line "granted +granted .*"
	assert_output_line "revoked +revoked .*"
	assert_output_line "shared +shared 2 +ops.* \+1 .*"
	assert_output_line "slots +slots 2/4 .*"
	assert_output_line "waiting +waiting +1"
}

@test "the table counts the waiters of an exclusive, a shared and a forgotten lock" {
	local name
	put_holder exclusive e1
	put_holder shared s1 limit 0
	put_holder shared s2 limit 0
	for name in exclusive shared forgotten; do $R ZADD "netflock:{$name}:queue" 1 a 2 b 3 c >/dev/null; done
	try status
	assert_output_line "exclusive +held .* 3 +[0-9]+ +pg_dump"
	assert_output_line "shared +shared 2 .* 3 +[0-9]+ +pg_dump"
	assert_output_line "forgotten +waiting +3"
}

@test "a lock that is free is not in the table, though the server remembers it" {
	try run "$lock" true
	assert_equal "$($R EXISTS "netflock:{$lock}")" 1
	try status
	assert_silent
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
	assert_equal "$(wc -l <<<"$output")" 7
	assert_output_line "string +broken +string"
	assert_output_line "cut +broken +string"
	assert_output_line "queue +broken +string"
	assert_output_line "record +broken +hash"
	assert_output_line "netflock:\{open +foreign"
	assert_output_line "netflock:\{\} +foreign"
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
	assert_output_line "$lock +forgotten +$seconds +0"
	try status "$lock"
	assert_output_line " *the server forgot who held it: free in $seconds"
	try reset "$lock"
	assert_status 1
	assert_said_only not-held-forgotten
}

@test "names with braces, globs and newlines are found and told apart" {
	local name
	for name in 'a}:queue' 'lock:[a]*?\' '}' $'two\nlines' 'übersicht'; do
		put_holder "$name" t1
		try status -q "$name"
		assert_status 0
	done
	try status --json
	assert_equal "$("$SCHEMA" <<<"$output"; grep -c '"name"' <<<"$output")" 5
	try status
	assert_equal "$(wc -l <<<"$output")" 6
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

@test "a name of 512 bytes is a name" {
	local name
	name=$(printf 'n%.0s' {1..512})
	put_holder "$name" t1
	try status
	assert_status 0
	assert_output_line "$name +held .*"
	COLUMNS=80 try status
	assert_between "$(longest_line <<<"$output")" 70 80
	try status "$name"
	assert_matches "${output%%:*}" "^n{512}$"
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

@test "status | head: who has seen enough may go" {
	put_holder --count 300 job t1
	assert_equal "$("$NETFLOCK" status --names 3>&- 4>&- | wc -l)" 300
	run bash -c 'set -o pipefail; "$NETFLOCK" status 3>&- 4>&- | head -n 1'
	assert_status 0
	assert_output_matches "^NAME"
	run bash -c '"$NETFLOCK" status >/dev/full 3>&- 4>&-'
	assert_status 71
	assert_output_line "$(sentence unwritable)"
}

# ------------------------------------------------------------------------------------------------------- one in detail

@test "one name: the holder, the queue in order, and the last run" {
	try run --reason "first of all" "$lock" sh -c 'exit 3'
	hold "$lock" --reason upgrade
	background netflock --reason "the second" "$lock" true
	local second=$PID
	wait_for_waiters 1
	background netflock "$lock" true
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
	release_holder
	finish "$second"
	finish "$third"
}
connected() { netflock status "$lock" | grep -q ', connected$'; }

@test "one name: the last run is the one that history has on top, however it ended" {
	local how tree
	terms 1500
	netflock "$lock" -- true
	for how in reset lost vanished; do
		hold "$lock" $TERMS
		case $how in
		reset) netflock reset --now "$lock" >/dev/null ;;
		lost) lose_lock "$lock" ;;
		vanished)
			tree=$(process_tree "$HOLDER")
			# Whoever is stopped cannot act on the death of another.
			kill -STOP $tree
			kill -KILL $tree
			;;
		esac
		finish "$HOLDER"
		wait_until last_run_is "$how"
		netflock "$lock" -- true
		wait_until last_run_is "status 0"
	done
}
last_run_is() { netflock status "$lock" | grep -A 1 '^  last run' | grep -q "UTC), .*$1\$"; }

@test "a pattern shows the table of the locks that match, and --match does the same" {
	local way
	put_holder prod/a t1
	put_holder prod/b t2
	put_holder test/a t3
	for way in 'prod/*' '--match=prod/*' 'prod/[ab]'; do
		try status "$way"
		assert_status 0
		assert_equal "$(awk '{ print $1 }' <<<"$output" | xargs)" "NAME prod/a prod/b" "status $way"
	done
	try status --names 'p*/a' 't*'
	assert_equal "$(sort <<<"$output" | xargs)" "prod/a test/a"
	try status --json 'prod/*' 'prod/?' '*/b'
	assert_equal "$(python3 -c 'import json, sys; print(sorted(l["name"] for l in json.load(sys.stdin)))' <<<"$output")" "['prod/a', 'prod/b']"
	# Names first, in detail.
	try status 'prod/*' test/a
	assert_equal "$(grep -oE '^(test/a: held|NAME|prod/.)' <<<"$output" | xargs)" "test/a: held NAME prod/a prod/b"
	try status 'none/*'
	assert_output "none/*: no lock in use matches"
	try status --json 'none/*'
	assert_output "[]"
	try status 'cache[eu]'
	assert_output "cache[eu]: free"$'\n'"  unknown  the server has never seen this name, or has forgotten it"
	try status --match 'none/*'
	assert_silent
	try status -q --match 'prod/*' x
	assert_status 64
}

@test "a lock whose name looks like a pattern is found by it" {
	put_holder 'a*' t1
	put_holder 'a[1]' t2
	put_holder a1 t3
	try status 'a*'
	assert_equal "$(head -n 1 <<<"$output")" "a*: held"
	refute_line '^NAME'
	try status 'a[1]'
	assert_equal "$(head -n 1 <<<"$output")" "a[1]: held"
	try status -q 'a[1]'
	assert_status 0
	try status -q 'a?'
	assert_status 1
}

@test "so is a free one that has only a last run" {
	put_holder b1 t1
	netflock --keep-summary 0 'b[1]' true
	try status 'b[1]'
	assert_equal "${lines[0]}" 'b[1]: free'
}
refute_line() { ! grep -qE "$1" <<<"$output" || fail "stdout: '$output'" "has a line '$1'"; }

@test "a free lock says so, and who ran last" {
	try status never
	assert_output "never: free"$'\n'"  unknown  the server has never seen this name, or has forgotten it"
	try run "$lock" true
	try status "$lock"
	assert_equal "$(mask <<<"$output")" "LOCK: free
  last run USER@HOST pid PID
           ran DUR, ended DUR ago (TIME), status 0
           command  true"
}

@test "a lock that is cooling says for how long" {
	try run --min-hold 30s "$lock" true
	try status "$lock"
	assert_matches "$(mask <<<"$output")" "LOCK: cooling
  holder   USER@HOST pid PID
           acquired DUR ago, kept by --min-hold for DUR
           since    TIME
           command  true"
}

@test "a queue without a lock is shown: the server forgot the holder" {
	$R ZADD "netflock:{$lock}:queue" 5 somebody >/dev/null
	try status "$lock"
	assert_output "$lock: waiting
  queue    1. an unknown process, waiting for ?, not connected"
}

@test "a holder that is gone is not connected" {
	put_holder "$lock" t1
	try status "$lock"
	assert_output_matches "lease ends in 59m5[0-9]s, not connected"
}

# ----------------------------------------------------------------------------------------------------- for programs

@test "-q tells by its status: 0 if all are held, cooling counts" {
	put_holder a t1
	put_holder b t1 state e kept 3600000
	try status -q a b
	assert_status 0
	assert_silent
	try status a b free -q
	assert_status 1
	assert_silent
	$R SET 'netflock:{c}' x >/dev/null
	try status -q c
	assert_status 1
	try status -q
	assert_status 64
	assert_said_only quiet-of-what
}

@test "--json: an array, one object per lock, as the manual documents it" {
	try status --json
	assert_status 0
	assert_output "[]"
	local began
	began=$(now)
	put_holder a t1 reason why
	$R SET 'netflock:{b}' x >/dev/null
	$R HSET 'netflock:{c}' h:x garbage >/dev/null
	$R SET 'netflock:{d' x >/dev/null
	$R ZADD 'netflock:{e}:queue' 5 somebody >/dev/null
	try run --min-hold 30s "$lock" true
	try status --json
	"$SCHEMA" <<<"$output"
	assert_equal "$(grep -c '"name":' <<<"$output")" 6
	try status --json a "$lock" free
	assert_equal "$("$SCHEMA" 0.state 0.holders.0.pid 0.holders.0.reason 1.state 1.last_run.status 2.state <<<"$output" | xargs)" \
		"held 4711 why cooling 0 free"
	assert_between "$("$SCHEMA" 0.holders.0.held_ms <<<"$output")" 5000 $((5000 + $(now) - began)) held_ms
}

@test "--json: times of the holder and the queue are UTC, by the server's clock" {
	hold "$lock"
	background netflock "$lock" true
	wait_for_waiters 1
	try status --json "$lock"
	run "$SCHEMA" 0.holders.0.since 0.queue.0.since 0.queue.0.position <<<"$output"
	assert_matches "$output" "^$(date -u +%Y-%m-%dT)[0-9:.]+Z
$(date -u +%Y-%m-%dT)[0-9:.]+Z
1$"
	release_holder
	finish
}

@test "--json: invalid UTF-8 is replaced, and the exact name is there in hex" {
	put_holder $'a\xff\xfe"\\\n\u202e' t1 command $'\xc0\x80\e'
	try status --json
	assert_equal "$("$SCHEMA" 0.name_hex <<<"$output")" "61fffe225c0ae280ae"
	try status --json $'a\xff\xfe"\\\n\u202e'
	assert_equal "$("$SCHEMA" 0.state <<<"$output")" "held"
}

@test "--names: one per line" {
	put_holder b t1
	put_holder a t1
	try status --names
	assert_equal "$(sort <<<"$output")" "a
b"
	try status --names --json
	assert_status 64
}

# ---------------------------------------------------------------------------------------------------- on a terminal

on_terminal() { env TERM=xterm python3 -S "$TESTS/lib/tools/pty.py" "$@"; }

@test "colour only on a terminal, and not with NO_COLOR or TERM=dumb" {
	put_holder a t1
	run on_terminal -- "$NETFLOCK" status
	assert_output_matches $'\e\\[32mheld\e\\[0m'
	NO_COLOR=1 run on_terminal -- "$NETFLOCK" status
	refute_escape
	run on_terminal -- env TERM=dumb "$NETFLOCK" status
	refute_escape
	TERM=xterm try status
	refute_escape
}
refute_escape() {
	[[ $output != *$'\e'* ]] || fail "an escape: $output"
	assert_output_matches held
}

@test "the table takes the terminal's width, from 60 columns up" {
	put_holder "a-rather-long-name-of-a-lock-that-somebody-made-up" t1 host db3.a-long-domain.example.com \
		command "/usr/local/sbin/backup --full --to /srv/backup/2026"
	local columns
	for columns in 60 80 120; do
		NO_COLOR=1 run on_terminal --size "24x$columns" -- "$NETFLOCK" status
		assert_between "$(longest_line <<<"$output")" $((columns - 10)) "$columns" "at $columns"
	done
}

@test "--watch draws in place, and Ctrl-C leaves the terminal clean" {
	put_holder one t1
	run on_terminal 'expect:one .*held' 'expect:one .*held' 'send:\x03' -- "$NETFLOCK" status --watch --interval 100ms
	assert_status 130
	assert_matches "$output" $'^\e\\[\\?1049h\e\\[\\?25l\e\\[H'
	assert_matches "$output" $'\e\\[0m\e\\[\\?25h\e\\[\\?1049l'
}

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

@test "--watch survives the server's absence with a line" {
	put_holder one t1
	server_stop
	background on_terminal "expect:$(answer no-reply)" 'expect:one .*held' 'send:\x03' -- \
		"$NETFLOCK" status --watch --interval 50ms --connect-timeout 300ms
	wait_for_line "$OUT" "$(answer no-reply)"
	server_cont
	finish
	assert_equal "$status" 130
}

@test "--watch sees what changes, and fits the screen" {
	local i
	for i in 1 2 3 4 5 6 7 8 9; do put_holder "job$i" t1; done
	background on_terminal --size 6x70 'expect:and 6 more' 'size:24x100' 'expect:job9' 'expect:fresh' 'send:\x03' -- \
		"$NETFLOCK" status --watch --interval 50ms
	wait_for_line "$OUT" 'job9'
	put_holder fresh t1
	finish
	assert_equal "$status" 130
}

@test "--watch without a terminal prints one look after the other" {
	put_holder one t1
	run bash -c '"$NETFLOCK" status --watch --interval 10ms --json 3>&- 4>&- | head -n 6'
	assert_equal "$(grep -c '"name":"one"' <<<"$output")" 2
	refute_escape
}

# -------------------------------------------------------------------------------------------------- options, servers

@test "options stand anywhere, before the subcommand and behind the names" {
	put_holder a t1
	try --json status a
	assert_status 0
	assert_output_matches '^\['
	try status a --json
	assert_status 0
	assert_output_matches '^\['
	try status --prefix other
	assert_silent
}

@test "what looks like a command is told about run" {
	try status a -- ls
	assert_status 64
	assert_said_only command-behind command=status
	try status a --frob
	assert_status 64
	assert_said_only unknown-option option=--frob command=status
}

@test "no server: 69 and one line; no permission: 77" {
	try status -u "unix://$SERVER_DIR/none" --connect-timeout 100ms
	assert_status 69
	assert_stderr_lines 1
	assert_equal "$output" ""
	try status --json -u "unix://$SERVER_DIR/none" --connect-timeout 100ms
	assert_status 69
	assert_equal "$output" "" "no empty array for what could not be asked"
	$R ACL SETUSER blind on '>pw' '~*' '+@all' -scan >/dev/null
	REDISCLI_AUTH=pw try status --user blind
	assert_status 77
	assert_stderr_lines 1
	REDISCLI_AUTH=wrong try status --user blind
	assert_status 77
	REDISCLI_AUTH=pw try status --user blind "$lock"
	assert_status 0
	$R ACL DELUSER blind >/dev/null
}

@test "a frozen server: 69 within --connect-timeout" {
	local start
	server_stop
	start=$(now)
	try status --connect-timeout 300ms
	server_cont
	assert_status 69
	assert_took $(($(now) - start)) 300 "$(stretch 600)" milliseconds
}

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
