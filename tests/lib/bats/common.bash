# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154,SC2119,SC2120,SC2015  # bats sets status, output, stderr; files call with options
# What every bats file begins with: load ../../lib/bats/common
#
# It gives the file a private server ($NETFLOCK_URL; "$R GET x" is redis-cli on it) and every test a lock name of its own
# ($lock), and fails a test that leaves a process, a connection or a sanitizer's report behind.  A file that
# needs more defines setup_file, setup, teardown ... after the load and calls common_setup_file, common_setup, ... itself.
#
#   try ARG...                run netflock: $status, $output, $stderr
#   netflock ARG...           the same without "run" (for pipelines, background)
#   hold NAME [OPTION]...     a holder in the background: $HOLDER is its pid; release_holder [PID [STATUS]] ends its
#                             command with STATUS, waits for it and sets $status
#   background CMD...         any command: $PID, its output in $OUT and $ERR (files); finish [PID] waits, sets $status
#   wait_until CMD...         until CMD succeeds, at most $PATIENCE seconds; wait_for_line FILE REGEX; wait_for_waiters N [NAME]
#   "$WITH_HOSTNAME" NAME CMD...   run a program for which the host has that name
#   needs_root, needs_namespaces, needs_ptrace   skip a test that lacks a privilege: privileges.bash
#   needs_kernel FEATURE...   skip a test where the kernel lacks that: kernel.bash
#   terms TTL [KILL_AFTER [IO_TIMEOUT]]   $TERMS, options for a short lease; when what is due under it
#   server_restart, server_set, node NAME ...   the file's server, and further ones: servers.bash
#   assert_status, assert_output, assert_stderr, ... : below
#   assert_took MS MIN MAX    a time bound, the only failure that may be retried; for safety bounds: assert_between, stall_ms
#   assert_said MESSAGE [WORD=VALUE]...    stderr has this line of tests/lib/bats/messages.txt; assert_said_only: and no other;
#                             assert_answered: stdout has it (without the "netflock: " of a message);
#                             holder_said, assert_holder_said, file_said FILE, assert_said_in FILE: of others
# A background process must not hold bats' descriptors 3 and 4: hold, background and netflock see to that.

bats_require_minimum_version 1.8.0 # tags

# These helpers run for thousands of tests, so the common ones avoid subshells and external programs.
pushd "${BASH_SOURCE[0]%/*}/../../.." >/dev/null || return
HERE=$PWD
popd >/dev/null || return
# LD_PRELOAD cannot name a path with a space, so such a tree is used through a link.
if [[ $HERE == *' '* ]]; then
	[ -L "$BATS_RUN_TMPDIR/tree" ] || ln -s "$HERE" "$BATS_RUN_TMPDIR/tree"
	NETFLOCK=${NETFLOCK:+${NETFLOCK/#"$HERE"/$BATS_RUN_TMPDIR/tree}}
	HERE=$BATS_RUN_TMPDIR/tree
fi
umask 022 # the modes of files that tests write must not depend on the caller
# bats loads this file again for each test, which must keep what setup_file has exported.
if [ "${ENVIRONMENT_OF_RUN:-}" != "$BATS_RUN_TMPDIR" ]; then
	# shellcheck source=tests/lib/runner/environment.sh
	. "$HERE/tests/lib/runner/environment.sh"
	export ENVIRONMENT_OF_RUN=$BATS_RUN_TMPDIR
fi
export NETFLOCK=${NETFLOCK:-$HERE/build/netflock}
export TOOLS=$HERE/build/tools
export TESTS=$HERE/tests
REDIS_CLI=$TOOLS/query # starts faster
# The processes of a test inherit this as a resource limit (tools/marked.c).  A pid would not be unique across PID namespaces.
PROCESS_MARK=$(((1 << 32) + SRANDOM))
WITH_HOSTNAME=$TESTS/lib/tools/with-hostname.sh
MAN=$HERE/man # the pages of the manual
PATIENCE=${PATIENCE:-30} # seconds on an idle machine; spent only when something fails
# shellcheck source=tests/lib/bats/privileges.bash
. "$TESTS/lib/bats/privileges.bash"
# shellcheck source=tests/lib/bats/kernel.bash
. "$TESTS/lib/bats/kernel.bash"
# shellcheck source=tests/lib/bats/servers.bash
. "$TESTS/lib/bats/servers.bash"

# ---------------------------------------------------------------------------------------------------- files and tests

setup_file() { common_setup_file; }
teardown_file() { common_teardown_file; }
setup() { common_setup; }
teardown() { common_teardown; }

# Arguments: further server options.
common_setup_file() {
	local - name
	set +T # see common_setup
	for name in "${!NETFLOCK_@}"; do
		case $name in NETFLOCK_BUILD | NETFLOCK_TIME_FACTOR* | NETFLOCK_JOB) ;; *) unset "$name" ;; esac
	done
	export NETFLOCK_CONFIG=/dev/null # whatever this machine's netflock.conf says
	# netflock takes the name of an ordinary user from the environment, and a container does not set it.
	if [ "$UID" != 0 ] && name=$(id -un 2>/dev/null); then export LOGNAME=$name; fi
	export REPORTS=$BATS_FILE_TMPDIR/reports
	mkdir "$REPORTS"
	export ASAN_OPTIONS="log_path=$REPORTS/asan:abort_on_error=0:detect_leaks=1"
	export UBSAN_OPTIONS="log_path=$REPORTS/ubsan:print_stacktrace=1"
	export TSAN_OPTIONS="log_path=$REPORTS/tsan:die_after_fork=0:second_deadlock_stack=1"
	[ -x "$NETFLOCK" ] || fail "$NETFLOCK: not there: run make"
	[ -x "$TOOLS/marked" ] || fail "$TOOLS/marked: not there: run make programs"
	server_start "$@"
}

common_teardown_file() {
	server_end
}

common_setup() {
	local stalls=()
	[ ! -e "$STALL_LOG" ] || mapfile stalls <"$STALL_LOG"
	EARLIER_STALLS=${#stalls[@]} MISSED_BOUNDS=$BATS_FILE_TMPDIR/missed.$BASHPID
	# bats notes the line of each command, which takes longer than the command: for those of the test it may, not for ours.
	set +T
	declare -ft "$BATS_TEST_NAME"
	lock=t$BATS_TEST_NUMBER.$BASHPID
	ulimit -S -m "$PROCESS_MARK"
	declare -gA HOLD_FILES=()
	BACKGROUND=0
	RANDOM=${TEST_SEED:-1}
}

process_is_in_state() {
	local line
	read -r line <"/proc/$1/stat" && [[ ${line##*) } == "$2"* ]]
}
# bats cancels the watchdog of a test with a signal, which is lost if the watchdog has not run yet, as next to a real-time job.
# It would then keep the file's output open until the test's time limit.
watchdog_has_run() { [ ! -e "/proc/${BATS_killer_pid:-none}" ] || process_is_in_state "$BATS_killer_pid" S; }

common_teardown() {
	local left bad=0
	wait_until watchdog_has_run
	server_cont 2>/dev/null
	[ -n "${BATS_TEST_COMPLETED:-}" ] || PATIENCE=1 # it has failed already
	if ! wait_until no_process_left; then
		left=$(processes_left)
		echo "processes left behind by this test:" >&2
		# shellcheck disable=SC2086  # a list of words
		ps -o pid,ppid,stat,args -p ${left//$'\n'/ } >&2
		# shellcheck disable=SC2086
		kill -KILL $left 2>/dev/null
		bad=1
	fi
	if ! wait_until no_connection_left; then
		echo "connections left behind by this test:" >&2
		$R CLIENT LIST >&2
		$R CLIENT KILL TYPE normal >/dev/null
		$R CLIENT KILL TYPE pubsub >/dev/null
		bad=1
	fi
	no_report_left || bad=1
	if [ -e "$MISSED_BOUNDS" ]; then
		cat "$MISSED_BOUNDS" >&2
		# Retry once if nothing else went wrong, and a stall was longer than "stretch" makes up for.
		if [ $bad = 0 ] && [ -n "${BATS_TEST_COMPLETED:-}" ] && [ "$(stall_ms)" -ge 300 ]; then
			BATS_TEST_RETRIES=1
			echo "## $BATS_TEST_DESCRIPTION: missed a time bound after a stall of $(stall_ms) ms" >&3
		fi
		rm "$MISSED_BOUNDS"
		bad=1
	fi
	return $bad
}

# processes_left [NAME]...: the pids of what this test started and still lives, except for the calling shells.
processes_left() { "$TOOLS/marked" "$PROCESS_MARK" "$@" || [ $? = 1 ]; }
no_process_left() {
	local result=0
	"$TOOLS/marked" "$PROCESS_MARK" "$@" >/dev/null || result=$?
	[ $result = 1 ]
}
# exec_unmarked COMMAND... &: start a process that does not count as this test's.
exec_unmarked() {
	ulimit -S -m hard
	exec "$@"
}

# No client but the one that asks, if there is a server: netflock that has lost the mark is found by its connection.
# shellcheck disable=SC2086  # a list of words
no_connection_left() { [[ $(exec $R CLIENT LIST 2>/dev/null) != *$'\n'* ]]; }

# Sanitizers write to files, since the keeper's stderr is closed.
no_report_left() {
	local file bad=0
	for file in "$REPORTS"/*; do
		[ -e "$file" ] || continue
		if [ -s "$file" ]; then
			echo "${file##*/}:" >&2
			cat "$file" >&2
			bad=1
		fi
		rm -f "$file"
	done
	return $bad
}

# -------------------------------------------------------------------------------------------------- running processes

netflock() { "$NETFLOCK" "$@" 3>&- 4>&-; }

# gojq starts ten times as fast as jq 1.6.  It sorts the keys of objects, so a test of their order uses "command jq".
if hash gojq 2>/dev/null; then jq() { gojq "$@"; }; fi

subcommands() { netflock --dump-options | awk -F '\t' '$1 == "command" { print $2 }'; }
# For a test that has a library loaded before the others, or one of glibc's own calls fail.
needs_glibc() { case $NETFLOCK in */static/*) skip "a static program has all its libraries in it" ;; esac; }
# For one that loads it with LD_PRELOAD, before all others.
needs_preload() {
	needs_glibc
	[ -z "${VARIANT:-}" ] || skip "the shim must be loaded before the sanitizer"
}

# This sets the same variables as "run --separate-stderr netflock", which would start mktemp(1).
try() {
	local try_stderr=$BATS_TEST_TMPDIR/separate-stderr-$SRANDOM
	output=$(netflock "$@" 2>>"$try_stderr") && status=0 || status=$?
	read -d '' -r stderr <"$try_stderr" || :
	split_lines lines "$output"
	split_lines stderr_lines "$stderr"
}
# split_lines ARRAY TEXT: empty lines are dropped.
split_lines() {
	local - IFS=$'\n'
	local -n split_result=$1
	set -f
	# shellcheck disable=SC2206  # "read" would make a system call for each byte
	split_result=($2)
}

background() {
	BACKGROUND=$((BACKGROUND + 1))
	OUT=$BATS_TEST_TMPDIR/background.$BACKGROUND.out
	ERR=$BATS_TEST_TMPDIR/background.$BACKGROUND.err
	"$@" >"$OUT" 2>"$ERR" 3>&- 4>&- &
	PID=$!
}

# A datagram socket at this path that is full, and that nobody reads: $PID has it.
full_socket() {
	background python3 -c 'import socket, sys, time
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1])
c = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
c.connect(sys.argv[1])
c.setblocking(False)
try:
    while True:
        c.send(b"x")
except BlockingIOError:
    print("full", flush=True)
time.sleep(1000)' "$1"
	wait_for_line "$OUT" full
}

# Wait for a background process and set $status.  A wait without a pid would be for bats' own watch over the test, too.
finish() {
	status=0
	wait "${1:-$PID}" || status=$?
}

hold() {
	local name=$1 file
	shift
	file=$BATS_TEST_TMPDIR/hold.${#HOLD_FILES[@]}
	mkfifo "$file.fifo"
	# It has the fifo open before it is up: a status that is written at once is not lost.
	# shellcheck disable=SC2016  # for the inner shell
	"$NETFLOCK" run "$@" "$name" -- sh -c 'exec 9<>"$0.fifo"; : >"$0.up"; read -r status <&9; exit "$status"' "$file" \
		>"$file.out" 2>"$file.err" 3>&- 4>&- &
	HOLDER=$!
	HOLD_FILES[$HOLDER]=$file
	if ! wait_until hold_settled "$file" "$HOLDER" || [ ! -e "$file.up" ]; then
		fail "hold $name: not held:" "$(cat "$file.err")"
	fi
}
hold_settled() { [ -e "$1.up" ] || process_gone "$2"; }

# What a holder wrote to stderr.
holder_stderr() { cat "${HOLD_FILES[${1:-$HOLDER}]}.err"; }

release_holder() {
	local pid=${1:-$HOLDER}
	echo "${2:-0}" 1<>"${HOLD_FILES[$pid]}.fifo" >&1
	finish "$pid"
}

# Dead: no such process, or a zombie.
process_gone() {
	local line
	{ read -r line <"/proc/$1/stat"; } 2>/dev/null || return 0
	case ${line##*) } in [ZX]*) return 0 ;; *) return 1 ;; esac
}
# A zombie's other threads can still have its sockets open.
threads_gone() {
	local threads=("/proc/$1/task/"*)
	process_gone "$1" && [ ${#threads[@]} -le 1 ]
}
processes_gone() {
	local pid
	for pid; do process_gone "$pid" || return 1; done
}
# PID and all its descendants, one per line: take it while they live, wait for "processes_gone" of it later.
process_tree() {
	local pid children
	! is_gvisor || grep -qsx "Tgid:.$1" "/proc/$1/status" || return 0 # gVisor lists threads as children
	echo "$1"
	children=$(cat "/proc/$1/task/"*/children 2>/dev/null) || return 0
	for pid in $children; do process_tree "$pid"; done
}

# ------------------------------------------------------------------------------------------------------------ waiting

wait_until() {
	local began=${EPOCHREALTIME/./} waited=0
	until "$@" 2>/dev/null; do
		if [ "$waited" -ge $((PATIENCE * 1000)) ] && [ "$waited" -ge "$(stretch $((PATIENCE * 1000)))" ]; then
			! "$@" || return 0 # with what it says
			echo "waited $((waited / 1000)) s in vain for: $*" >&2
			return 1
		fi
		pause $((waited < 400 ? 10 : waited < 2000 ? waited / 40 : 50))
		waited=$(((${EPOCHREALTIME/./} - began) / 1000))
	done
}
# Sleep for MS without a process: nobody ever writes there.
pause() {
	local seconds
	[ -p "$BATS_FILE_TMPDIR/never" ] || mkfifo "$BATS_FILE_TMPDIR/never"
	printf -v seconds %d.%03d $(($1 / 1000)) $(($1 % 1000))
	read -rt "$seconds" <>"$BATS_FILE_TMPDIR/never" || :
}
wait_for_line() { wait_until file_matches "$1" "$2"; }
file_matches() { [ -s "$1" ] && grep -sqE -e "$2" "$1"; } # no process is started to poll an empty file
wait_for_file() { wait_until test -e "$1"; }
wait_for_waiters() { wait_until waiters_are "$1" "${2:-$lock}"; }
waiters_are() { [ "$($R ZCARD "netflock:{$2}:queue")" = "$1" ]; }

# Milliseconds since the epoch, for differences: counted on from the beginning, since a host may set its clock meanwhile.
now() {
	local up
	read -r up _ </proc/uptime
	echo $((BOOTED + ${up/./}0))
}
has_come() { [ "$(now)" -ge "$1" ]; }
let_pass() { wait_until has_come $(($(now) + $1)); }
# Never ahead of another clock: /proc/uptime counts in 10 ms.
BOOTED=${EPOCHREALTIME/./}
read -r UPTIME _ </proc/uptime
BOOTED=$((BOOTED / 1000 - 10 - ${UPTIME/./}0))
# What the runner has measured (runner/pace.py), into the caller's $factor, $slow, $late and $stall.
measured() {
	factor=${NETFLOCK_TIME_FACTOR:-1} slow=${NETFLOCK_TIME_FACTOR:-1} late=0 stall=0
	[ ! -e "${NETFLOCK_TIME_FACTOR_FILE:-}" ] || read -r factor slow late stall <"$NETFLOCK_TIME_FACTOR_FILE"
}
# An upper bound of MS on a machine and a build as slow as this one: ask after what is bounded, since the runner measures all the time.
stretch() {
	local stretched
	stretch_into stretched "$1"
	echo "$stretched"
}
stretch_into() { # VARIABLE MS
	local factor slow late stall
	measured
	printf -v factor %.0f "${factor}e2"
	printf -v "$1" %d $(($2 * factor / 100))
}
# So long that what takes MS on an idle machine has happened here: for a wait that is spent, of which "stretch" would make too much.
lasting() {
	local factor slow late stall
	measured
	printf -v slow %.0f "${slow}e2"
	echo $(($1 * slow / 100 + 5 * late)) # some are woken up late, one after the other
}
# The runner's limit for a test is from when the job began; bats' clock starts when this file has been read.
stretch_into MIN_TEST_TIMEOUT 120
[ "${BATS_TEST_TIMEOUT:-$MIN_TEST_TIMEOUT}" -ge "$MIN_TEST_TIMEOUT" ] || BATS_TEST_TIMEOUT=$MIN_TEST_TIMEOUT
# How much later than on an idle machine somebody may be woken up: 0 there.
# Unless there was a stall, it stays within the 50 ms between $KILL_AT and the end of the lease.
lag() {
	local ms=$(($(stretch 20) - 20)) limit=$((40 + $(stall_ms)))
	echo $((ms < limit ? ms : limit))
}
# The longest stall that the runner has measured during this test.  Nothing else may extend a bound on an overlap.
stall_ms() {
	local stalls=() ms longest=0
	[ ! -e "$STALL_LOG" ] || mapfile -t -s "${EARLIER_STALLS:-0}" stalls <"$STALL_LOG"
	for ms in "${stalls[@]}"; do longest=$((ms > longest ? ms : longest)); done
	echo "$longest"
}
STALL_LOG=${NETFLOCK_TIME_FACTOR_FILE:-/dev/null}.stalls
# Options for a lease of TTL ms, and in ms from its renewal on: the next one ($RENEWAL), TERM, KILL, the end.  They have room for
# a machine that is four times slower, and for one that stands still for as long as it has already; where that is not enough they are
# longer.  (src/base/time/deadline.h has the formulas.)
terms() {
	local percent slack factor slow late stall
	measured
	stall=$((100 + 210 * stall / $1))
	stretch_into percent 25
	[ "$percent" -ge "$stall" ] || percent=$stall
	[ "$percent" -ge 100 ] || percent=100
	[ "$percent" -le 1000 ] || percent=1000 # a host that stood still for once: the test's own limit is from before that
	TTL=$(($1 * percent / 100)) KILL_AFTER=$((${2:-$1 / 6} * percent / 100)) IO_TIMEOUT=$((${3:-$1 / 10} * percent / 100))
	TERMS="-t ${TTL}ms -k ${KILL_AFTER}ms --io-timeout ${IO_TIMEOUT}ms"
	slack=$((TTL > 5000 ? TTL / 100 : 50))
	RENEWAL=$((TTL / 3)) LEASE=$((TTL - TTL / 100 - 2))
	KILL_AT=$((LEASE - slack))
	TERM_AT=$((KILL_AT - KILL_AFTER))
}

# --------------------------------------------------------------------------------------------------------- assertions

fail() {
	printf '%s\n' "$@" >&2
	return 1
}
assert_equal() {
	[ "$1" = "$2" ] || fail "${3:-value}: '$1'" "expected: '$2'"
}
assert_matches() {
	[[ $1 =~ $2 ]] || fail "${3:-value}: '$1'" "does not match: '$2'"
}
assert_status() {
	[ "$status" = "$1" ] || fail "status: $status, expected: $1" "stdout: ${output-}" "stderr: ${stderr-}"
}
assert_output() { assert_equal "$output" "$1" stdout; }
assert_stderr() { assert_equal "$stderr" "$1" stderr; }
assert_output_matches() { assert_matches "$output" "$1" stdout; }
assert_stderr_matches() { assert_matches "$stderr" "$1" stderr; }
# One line of it matches the whole REGEX.
assert_output_line() { text_has_line "$output" "$1" || fail "stdout: '$output'" "has no line: '$1'"; }
assert_stderr_line() { text_has_line "$stderr" "$1" || fail "stderr: '$stderr'" "has no line: '$1'"; }
refute_stderr_line() { ! text_has_line "$stderr" "$1" || fail "stderr: '$stderr'" "has the line: '$1'"; }
assert_stderr_lines() { assert_line_count "$stderr" "$1" stderr; }
assert_line_count() { # TEXT COUNT LABEL
	local rows
	mapfile rows <<<"$1"
	assert_equal "${#rows[@]}" "$2" "lines of $3: '$1'; how many"
}
# text_has_line TEXT REGEX: as "grep -xE".  That still handles long texts, lists of patterns, back-references, and
# whatever bash cannot compile.
text_has_line() {
	local rest=$1$'\n' regex="^($2)\$" result=1 groups=("${BASH_REMATCH[@]}")
	[[ ${#1} -lt 1000 && $2 != *$'\n'* && $2 != *\\[1-9]* ]] || result=2
	while [[ $result == 1 && -n $rest ]]; do
		# shellcheck disable=SC2319  # the status of the match is meant
		[[ ${rest%%$'\n'*} =~ $regex ]] && result=0 || result=$?
		rest=${rest#*$'\n'}
	done
	BASH_REMATCH=("${groups[@]}")
	[ "$result" = 2 ] || return "$result"
	grep -qxE -e "$2" <<<"$1"
}
# MESSAGE of tests/lib/bats/messages.txt as an extended regex for the whole line.  {WORD} is what WORD=VALUE says, a piece that stands there
# itself with WORD=@MESSAGE, or WORD~REGEX; {lock} is $lock; what is not said is anything.
sentence() { compile_sentence "$@" && printf '%s\n' "$SENTENCE_REGEX"; }
# The same into $SENTENCE_REGEX.  The last result is cached, because a poll asks for it many times.
compile_sentence() {
	local arguments=(-v begins="${BEGINS-netflock: }" -f "$TESTS/lib/tools/sentence.awk" "$TESTS/lib/bats/messages.txt" "$@" "lock=${lock-}")
	[ "${SENTENCE_KEY-}" != "${arguments[*]@Q}" ] || return 0
	SENTENCE_KEY=
	SENTENCE_REGEX=$(LC_ALL=C exec awk "${arguments[@]}") && SENTENCE_KEY=${arguments[*]@Q}
}
# How often FILE has it; whether it has (wait_until file_said "$ERR" outage).
times_said() {
	compile_sentence "${@:2}" || return 2
	grep -scxE -e "$SENTENCE_REGEX" "$1" || :
}
file_said() { [[ -s $1 || ! -f $1 ]] && compile_sentence "${@:2}" && grep -sqxE -e "$SENTENCE_REGEX" "$1"; }
holder_said() { file_said "${HOLD_FILES[$HOLDER]}.err" "$@"; }
assert_said_in() { file_said "$@" || fail "$1:" "$(cat "$1")" "has no line: '$(sentence "${@:2}")'"; }
assert_holder_said() { assert_said_in "${HOLD_FILES[$HOLDER]}.err" "$@"; }
assert_said() { compile_sentence "$@" && assert_stderr_line "$SENTENCE_REGEX"; }
# The same for what stdout has: no "netflock: " in front.
answer() { BEGINS='' sentence "$@"; }
assert_answered() { BEGINS='' compile_sentence "$@" && assert_output_line "$SENTENCE_REGEX"; }
assert_answered_only() { assert_answered "$@" && assert_line_count "$output" 1 stdout; }
# For lists of cases, MESSAGE [WORD=VALUE]... -- ARG...: these become $MESSAGE and $ARGS.
take_message() {
	MESSAGE=()
	while [ "$1" != -- ]; do
		MESSAGE+=("$1")
		shift
	done
	ARGS=("${@:2}")
}
assert_said_only() { assert_said "$@" && assert_stderr_lines 1; }
refute_said() { compile_sentence "$@" && refute_stderr_line "$SENTENCE_REGEX"; }
# Nothing on stdout and stderr.
assert_silent() {
	assert_equal "$output" "" stdout
	assert_equal "$stderr" "" stderr
}
# MIN <= VALUE <= MAX
assert_between() {
	[ "$1" -ge "$2" ] && [ "$1" -le "$3" ] || fail "${4:-value}: $1, expected: $2 to $3"
}
# As assert_between, for a duration that safety does not depend on.  If it is too long, the test fails only in common_teardown:
# its remaining checks still run, so that a retry cannot hide what they would find.
assert_took() {
	if [ "$1" -gt "$3" ]; then
		echo "line $(caller): ${4:-ms}: $1, expected: $2 to $3" >>"$MISSED_BOUNDS"
	else
		assert_between "$@"
	fi
}
# What the server keeps of a lock, as words (protocol.md): lock_text [NAME]; ... | lock_word N
lock_text() { $R GET "netflock:{${1:-$lock}}" | tr '\0' '\n' | tr -d '\r'; }
lock_word() { head -1 | cut -d' ' -f"$1"; }
lock_fence() { lock_text "$@" | lock_word 3; }
# The first line of lock_text, into the caller's $header.
read_lock_header() {
	# shellcheck disable=SC2086  # a list of words
	IFS='' read -r -d '' header < <(exec $R GET "netflock:{${1:-$lock}}") || :
	header=${header%%$'\n'*}
	header=${header//$'\r'/}
}
# Whether somebody has it alone: by its state, and the end of the lease.
lock_is_held() {
	local header state ends
	read_lock_header "$@"
	read -r _ state _ ends _ <<<"$header"
	[[ $state == [hpr] ]] && [ "$ends" -gt $((${EPOCHREALTIME/./} / 1000)) ]
}
lock_is_free() { ! lock_is_held "$@"; }
# Nobody has it any more, and the server knows that: lose_lock NAME [FENCE], of somebody who has had it since.
lose_lock() { $R SET "netflock:{$1}" "2 n ${2:-$(lock_fence "$1")} 0 0 - - 0 1 0 - 0 1 " >/dev/null; }
# The lock is free: nobody holds it, nobody waits.
assert_free() {
	local name=${1:-$lock}
	lock_is_free "$name" || fail "'$name' is held: $(lock_text "$name")" || return 1 # "wait_until assert_free", too
	assert_equal "$($R EXISTS "netflock:{$name}:queue" "netflock:{$name}:waiters" "netflock:{$name}:leases")" 0 "keys of '$name'"
}

# Make FILE its own interpreter, so that only exec finds that it cannot start (ELOOP).
looping_script() { # FILE
	printf '#!%s\n' "$1" >"$1"
	chmod +x "$1"
}
