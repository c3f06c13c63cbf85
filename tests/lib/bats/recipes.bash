# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016,SC2034
# For the tests of docs/recipes.md, its files in contrib, and docs/cron.md:
#
#   block NAME           the example NAME of $PAGE, with this test's server and stubs
#   block NAME N         only its Nth command
#   at DAY HOUR MINUTE [SECOND]   set the server's clock; a test begins at 0 0 0
#   use_calendar         from now on 0 0 0 is a midnight in UTC, and the hosts have the server's clock
#   start HOST TEXT      a shell runs TEXT in the background, with $HOST set; ends HOST [STATUS] waits for it
#   slow NAME [BODY]     a stub that does BODY and then waits: "runs HOST" waits until it has got there,
#                        and "let_go HOST [STATUS]" ends it

PAGE=$HERE/docs/recipes.md

setup_file() { clock_setup_file; }
# The examples have their own lock names, so each test begins with an empty server.
setup() {
	common_setup
	examples_setup
	declare -gA HOSTS=()
	BEGAN=$EPOCHSECONDS
	step 0
	$R FLUSHALL
}

shown() { README=$PAGE readme_example "$1"; }
block() { here "$(shown "$1" | grep -v '^# before: ' | sed -n "${2:-}p")"; }
contrib() { here "$(<"$HERE/contrib/$1")"; }
setting() { contrib "systemd/$1" | sed -n "s/^$2=//p"; }
# The command and the arguments of the first container in a manifest.
pod_command() {
	contrib "kubernetes/$1" | sed -nE '/,$/N; s/^ *(command|args): //p' |
		jq -rs '.[0] + .[1] | map(if test(" ") then @sh else . end) | join(" ")'
}
unnamed_commands() {
	awk '/^<!-- example: / { named = 1; next } /^[^ \t]/ { named = 0 } /^(    |\t)/ && !named || /```|~~~|`netflock /' "$PAGE"
}
# The command of a block that also shows its output.
prompted() { sed -n 's/^\$ //p' <<<"$1"; }
# Of a table of "status --all": the heading, and each job's name, state, last result, health and schedule.
job_table() { sed -E '1 { s/ +/ /g; b }; s/^([^ ]+) +([a-z]+) +([^ ]+( [0-9]+)?) .* (ok|failed|overdue) .*  ([^(]+) \(.*/\1 \2 \3 \5 \6/'; }
at() { step $((((($1 * 24 + $2) * 60 + $3) * 60 + ${4:-0} - (EPOCHSECONDS - BEGAN)) * 1000)); }
use_calendar() {
	needs_glibc
	unset TZ
	BEGAN=$(((EPOCHSECONDS / 86400 + 1) * 86400))
	at 0 0 0
	rm "$STUBS/netflock"
	write_clock_wrapper "$STUBS/netflock" "$NETFLOCK" "$CLOCKSHIM" 'TZ=${TZ:-UTC}'
}
assert_ran() { assert_notes "$(printf '%s\n' "$@")"; }

on_host() { cd "$STUBS" && HOST=$1 PATH=$STUBS:/usr/bin:/bin exec sh -c "$2"; }
start() {
	background on_host "$1" "$2"
	HOSTS[$1]=$PID
}
ends() {
	finish "${HOSTS[$1]}"
	assert_equal "$status" "${2:-0}" "the status of host $1"
}
slow() {
	stub "$1" "${2:-}"'
mkfifo "$HOST.go"; exec 8<>"$HOST.go"; : >"$HOST.runs"
until read -r status <&8; do :; done
rm "$HOST.go" "$HOST.runs"; exit "$status"'
}
runs() { wait_for_file "$STUBS/$1.runs"; }
let_go() { runs "$1" && echo "${2:-0}" >"$STUBS/$1.go"; }
completes() { let_go "$@" && ends "$@"; }

# start_container HOST COMMAND: the command is process 1.
start_container() { start "$1" "exec unshare --pid --fork --mount-proc $2"; }
stop_container() { kill "-${2:-TERM}" "$(process_tree "${HOSTS[$1]}" | sed -n 2p)"; }
