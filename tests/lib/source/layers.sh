#!/bin/bash
# SPDX-License-Identifier: MIT
# suite: tier=quick area=docs,build limit=120
# What is forbidden in the source and its documents, read off the objects, the includes and the files.  Prints TAP.
# Every rule is first tried on something that breaks it: a rule that finds nothing in that fails.
set -u
cd "$(dirname "$0")/../../.." || exit 1
export LC_ALL=C
build=${NETFLOCK_BUILD:-build}
tmp=$(mktemp -d "${TMPDIR:-/tmp}/layers.XXXXXX")
trap 'rm -rf "$tmp"' EXIT
. tests/lib/tools/tap.sh
objects=("$build"/obj/*.o "$build"/obj/*/*.o "$build"/obj/*/*/*.o)
sources=(src/*.[ch] src/*/*.[ch] src/*/*/*.[ch])

# check TITLE FINDINGS: passes if there are none.
check() { tap_check "$@"; }
# A rule that cannot find is no rule: FINDINGS are of a file made to break it.
check_finds() {
	if [ -n "$2" ]; then check "$1" ""; else check "$1" "found nothing where there is something"; fi
}

# ------------------------------------------------------------------------------------------------- who may call what

# "MODULE SYMBOL", for every symbol that an object uses of others, or has for others.  Fortified names are as they were written
# (__read_chk: read); script.o is made of the Lua scripts.
uses() { symbols -u "$@" | sed -e 's/@.*//' -e 's/ __isoc[0-9]*_/ /' -e 's/ __\(.*\)_chk$/ \1/'; }
exports() { symbols -g --defined-only "$@"; }
symbols() { nm -A "$@" | sed -e 's|^.*/obj/\(.*\)\.o:[^ ]* *[A-Za-z] *|\1 |' -e 's|^script |lock/script |'; }

# only "MODULES" "SYMBOLS": those who call one of SYMBOLS though they are none of MODULES (both extended regexes, whole words).
only() { grep -E "^[^ ]* ($2)\$" "$tmp/uses" | grep -vE "^($1) " | sed 's/^\([^ ]*\) \(.*\)/src\/\1.c calls \2/'; }

allocating() { grep -E "^($1) ((memory|text|strings|message)_.*|.*alloc.*|strn?dup|v?asprintf|f?(d?open)dir|fopen.*|qsort)\$" "$tmp/uses"; }

rules() {
	echo 'redis/session/reply|redis/session/session_bytes ; redis[A-Z].* ; hiredis'
	echo 'options/.* ; arg_.*|getopt.* ; argtable2 and getopt'
	echo 'options/.* ; getenv|secure_getenv ; the environment'
	echo 'redis/tls/tls_dynamic ; dlopen|dlsym ; libraries that are loaded'
	echo 'redis/tls/tls_linked ; SSL_.*|BIO_.*|X509_.*|EVP_.*|ERR_.*|OPENSSL_.* ; OpenSSL, but by a table of pointers'
	echo 'redis/session/transport|redis/url/resolve|base/syslog|run/notify|run/supervise/ping|run/descriptor/witness|run/workload/exits ; socket|connect|getaddrinfo|getnameinfo|setsockopt|getsockopt|sendto|sendmsg|recvfrom ; sockets'
	echo 'run/supervise/loop|redis/session/transport ; shutdown ; the end of a link'
	echo 'base/os/task ; pthread_(create|join|detach|timedjoin_np|cancel|mutex.*|cond.*) ; pthreads'
	echo 'run/notify|run/supervise/renewal|run/supervise/printer|run/supervise/backstop|run/descriptor/holders|lock/file/file_wait|redis/url/resolve|run/workload/relay ; task_thread ; threads'
	echo 'base/os/ampersand|base/os/task|run/workload/command|redis/url/resolve|run/supervise/front|run/supervise/sentry|run/stand_in|run/background|run/workload/launch|run/descriptor/local|run/workload/relay|crontab/jobs/process_limit|crontab/jobs/children|crontab/mail/sendmail ; task_fork|fork|vfork|_Fork|clone|posix_spawn.* ; processes'
	echo 'redis/url/resolve|base/os/descriptors|run/workload/scheduling|run/workload/script|base/os/signals|base/os/proc|run/workload/workload|run/workload/observer|run/workload/init|run/workload/script_stderr ; syscall ; system calls by their number'
	echo 'run/workload/command ; exec[lv].* ; exec'
	echo 'run/workload/command|run/workload/workload|run/workload/published|run/members/tree|redis/url/resolve|run/supervise/front|run/supervise/sentry|run/supervise/shortage|run/stand_in|run/job_run|base/os/signals|run/workload/terminal|run/workload/modes|run/descriptor/local|run/descriptor/witness|lock/file/file_operator|crontab/jobs/children|crontab/mail/sendmail ; kill|sigqueue|killpg|pidfd_send_signal|tgkill ; signals to others'
	echo 'cmd/.*|options/.*|base/message ; printf|fprintf|vprintf|vfprintf|puts|fputs|putchar|putc|fputc|fwrite|perror|stdout|stderr|dprintf|vdprintf ; the terminal'
	echo 'run/workload/scheduling ; sched_[^y].*|setpriority|nice ; policies and priorities'
	echo 'base/os/task ; sched_yield ; a yield of the processor'
	echo 'main ; setlocale ; a locale (118 system calls)'
	echo 'nobody ; system|popen|gets|sprintf|vsprintf|strcpy|strcat|strtok|atoi|atol|atof|rand|random|srand|alloca|setenv|putenv ; what is not used here'
}

check_rules() {
	local modules symbols title found
	while IFS=';' read -r modules symbols title; do
		modules=${modules// /} symbols=${symbols// /} title=${title# }
		check "only ${modules//|/, } use $title" "$(only "$modules" "$symbols")"
	done < <(rules)
	# run/supervise/shortage.h
	check "the code that finds and kills processes does not allocate" "$(allocating 'run/members/.*|run/workload/(workload|published)|base/os/proc')"
	check_finds "a module that allocates is found" "$(allocating run/report)"
	echo 'base/time/duration fork' >>"$tmp/uses"
	found=$(only 'run/workload/command|redis/url/resolve|run/supervise/front|run/stand_in|run/background' 'fork|vfork')
	check_finds "a module that forks and must not is found" "$found"
}

# ------------------------------------------------------------------------------------------------------------ layers

# The folders of src from above to below, and three single files: each uses what is in it or below it, so they form no cycle.
layers() {
	echo 'main            the start of the process'
	echo 'forms           the table of all ways to call the program'
	echo 'cmd/crontab     the forms of --crontab'
	echo 'cmd             run, acquire, release, reset and most other subcommands'
	echo 'cmd/flock       the flock link, and netflock FD'
	echo 'cmd/status      status: its tables, JSON and metrics'
	echo 'cmd/hints       which lock the user may have meant'
	echo 'cmd/health      whether a job or a crontab is healthy'
	echo 'cmd/print       tables, and the texts that several subcommands print'
	echo 'cmd/call        which locks a call is about, and how it fails'
	echo 'crontab         the pass of one minute, and what happens between passes'
	echo 'crontab/jobs    the processes that run the jobs'
	echo 'crontab/mail    their output, on its way to a mail or the log'
	echo 'crontab/server  the requests of a pass'
	echo 'crontab/plan    which host starts which job, and when'
	echo 'crontab/parse   the file, its jobs and their options'
	echo 'options         the command line, the environment, configuration files'
	echo 'run             acquiring a lock for a job, and reporting the outcome'
	echo 'run/descriptor  a lock that belongs to a file descriptor'
	echo 'run/supervise   the front and the keeper: renewal, deadlines, signals'
	echo 'run/workload    the processes under a lock: finding and stopping them'
	echo 'run/members     which processes belong to a job, and what becomes of them'
	echo 'doctor          whether a server is fit for locks, and we may use it'
	echo 'lock/backends   the list of the lock protocols'
	echo 'lock/native     the default protocol, and its Lua scripts'
	echo 'lock/key        the quorum, and the locks that Python libraries store as keys'
	echo 'lock/portalocker the locks of the Python library portalocker'
	echo 'lock/file       file: locks'
	echo 'lock            a lock as its holder and an operator see it'
	echo 'redis/topology  finding the server: Sentinels, failover, cluster nodes'
	echo 'redis/session   one connection: login, requests and replies'
	echo 'redis/tls       OpenSSL, certificates and trust'
	echo 'redis/url       URLs, name resolution, the current server'
	echo 'base            messages, and who is calling'
	echo 'base/secrets    password files, and masking'
	echo 'base/os         /proc, processes, threads, programs'
	echo 'base/time       deadlines, durations, schedules, time zones'
	echo 'base/text       strings, numbers, JSON, patterns'
	echo 'base/error      failures, exit statuses, the heap, the limits of input'
}

# Files below DIRECTORY that belong to no layer.
homeless() {
	find "$1" -type f | sed "s|^$1/||" |
		grep -vE "^(rules\.md|(assemble|embed)\.sh|lock/[^/]*/lua/.*\.lua|($(layers | cut -d ' ' -f 1 | paste -sd '|'))(/[^/]*|\.[ch]))$"
}

# The folders among the arguments that have more files than a newcomer can take in.
crowded() { find "$@" -maxdepth 1 -type f -printf '%h\n' | sort | uniq -c | awk '$1 > 20 { print $2 " has " $1 " files" }'; }

# "FILE FILE WHAT", for each thing that a file uses of another one: headers, below DIRECTORY; symbols, by the lists EXPORTS and USES.
includes() { (cd "$1" && grep -ro '^#include "[^"]*' .) | sed 's|^\./\(.*\):.*"\(.*\)|\1 \2 \2|'; }
calls() { awk 'NR == FNR { home[$2] = $1; next } $2 in home && home[$2] != $1 { print $1 ".c", home[$2] ".c", $2 }' "$1" "$2"; }

# Those of such lines that lead up.
upward() {
	awk 'function floor_of(file, part) { split(file, part, /[\/.]/); return (part[1] "/" part[2]) in floor ? floor[part[1] "/" part[2]] : floor[part[1]] }
		NR == FNR { floor[$1] = NR; next }
		floor_of($2) < floor_of($1) { print "src/" $1 " uses " $3 ", which is above it" }' <(layers) -
}

# Those of such lines that lead from elsewhere in src/lock into the folder of a backend.
across() {
	awk '{ split($1, user, "/") }
		split($2, used, "/") == 3 && user[1] == "lock" && used[1] == "lock" && user[2] != used[2] && user[2] != "backends.c" { print "src/" $1 " uses " $3 }'
}

# What OBJECTS use besides the pure functions that a plan may call, and what compilers add.
impure() {
	uses "$@" | grep -vE ' (plan(_.*)?|overdue_.*|ending_.*|fate_.*|deadline_min|mem(cpy|move|set|cmp)|_GLOBAL_OFFSET_TABLE_)$' |
		grep -vE ' __(stack_chk|[a-z]*san|sanitizer|gcov|aeabi|(start|stop)_asan)_| __u?(div|mod|divmod)di[34]$' |
		sed 's/^\([^ ]*\) /src\/\1.c uses /'
}

# Files that use each other, perhaps by way of others: a line for each circle.
circles() {
	cut -d ' ' -f 1,2 | sort -u | tsort 2>&1 >/dev/null |
		awk '/loop/ { if (circle) print circle; circle = "a circle:"; next } { circle = circle " " $2 } END { if (circle) print circle }'
}

# In a new tree, LOW/low.c includes and calls HIGH/high.c, which calls it.  The calls go to $tmp/cycle: make_cycle HIGH LOW
make_cycle() {
	local file made
	rm -rf "$tmp"/{src,obj}
	mkdir -p "$tmp"/{src,obj}/{"$1","$2"}
	touch "$tmp/src/$1/high.h"
	printf '#include "%s/high.h"\nvoid high(void);\nvoid low(void) { high(); }\n' "$1" >"$tmp/src/$2/low.c"
	printf 'void low(void);\nvoid high(void) { low(); }\n' >"$tmp/src/$1/high.c"
	for file in "$1/high" "$2/low"; do cc -I"$tmp/src" -c -o "$tmp/obj/$file.o" "$tmp/src/$file.c"; done
	made=("$tmp/obj/$1/high.o" "$tmp/obj/$2/low.o")
	calls <(exports "${made[@]}") <(uses "${made[@]}") >"$tmp/cycle"
}

check_layers() {
	local folder high low
	calls "$tmp/exports" "$tmp/uses" >"$tmp/calls"
	check "every file of src belongs to a layer" "$(homeless src)"
	check "base, cmd and the native scripts have at most 20 loose files" "$(crowded src/base src/cmd src/lock/native/lua)"
	mkdir "$tmp/crowd" && touch "$tmp"/crowd/{1..21}
	check_finds "a folder with 21 files is found" "$(crowded "$tmp/crowd")"
	check "includes go down only" "$(includes src | upward)"
	check "calls go down only" "$(upward <"$tmp/calls")"
	check "no files call each other in a circle" "$(circles <"$tmp/calls")"
	check "no backend uses another, and only backends.c names one" "$({ includes src && cat "$tmp/calls"; } | across)"
	check_finds "a backend that uses another is found" "$(echo lock/key/a.c lock/file/b.h b.h | across)"
	while read -r high low; do
		make_cycle "$high" "$low"
		check_finds "an include from $low up to $high is found" "$(includes "$tmp/src" | upward | grep "^src/$low/low")"
		check_finds "a call from $low up to $high is found" "$(upward <"$tmp/cycle" | grep "^src/$low/low")"
	done <<-END
		cmd cmd/status
		run/supervise run/workload
	END
	check_finds "a circle of calls is found" "$(circles <"$tmp/cycle")"
	for folder in new redis redis/url/new; do
		mkdir -p "$tmp/src/$folder" && touch "$tmp/src/$folder/file.c"
		check_finds "a file in $folder, which is no layer, is found" "$(homeless "$tmp/src" | grep -x "$folder/file.c")"
	done
}

check_run() {
	check "the plan is a pure function" "$(impure "$build"/obj/run/supervise/{plan*,overdue}.o 2>&1)"
	check "so is the rule for a job's processes" "$(impure "$build"/obj/run/members/{ending,fate,membership}.o 2>&1)"
	check "the planner of a crontab is pure" \
		"$(impure "$build"/obj/crontab/plan/{planner,due,role}.o 2>&1 |
			grep -vE ' uses ((due|role|schedule)_.*|(name|text)_hash|crontab_schedule|host_ttl_ms|roster_find|strcmp)$')"
	check_finds "a plan that calls another module is found" "$(impure "$build/obj/run/report.o")"
}

# "foo.c" exports "foo_*" or "foo"; files of a family (options/scan.c) may use the family's name.
strangers() {
	awk '{ last = split($1, part, "/"); split(part[last], family, "_") }
		$1 != "main" && $2 !~ "^(__|(" part[1] "|" family[1] ")(_|$))" { print "src/" $1 ".c exports " $2 }' "$tmp/exports"
}

# ------------------------------------------------------------------------------------------------------------ files

long_functions() {
	awk 'FNR == 1 { start = 0 }
		/^{/ { start = FNR }
		/^}/ { if (start && FNR - start + 1 > 60) print FILENAME ":" start ": " FNR - start + 1 " lines"; start = 0 }' "$@"
}

without_licence() {
	find . -name .git -prune -o -path ./build -prune -o -name __pycache__ -prune -o -type f \
		! -name COPYING ! -name '.[!.]*' ! -name '*.md' ! -path './tests/unit/fuzz/corpus/*' -exec grep -L 'SPDX-License-Identifier: MIT' {} +
}

# Paths of one machine and marks of unfinished work.
private_paths() {
	find "$@" -name .git -prune -o -path ./build -prune -o -type f -exec grep -nE '/(home|work|root)/[a-z]|FIX''ME|TO''DO:' /dev/null {} +
}

# Each script as it is embedded, against its file and sha1sum.
wrong_scripts() {
	local op sum
	{
		echo '#include <stdio.h>'
		echo '#include <string.h>'
		echo '#include "lock/key/key_client.h"'
		echo '#include "lock/native/netflock.h"'
		echo '#include "lock/portalocker/portalocker.h"'
		echo 'int main(int argc, char *argv[]) { const struct script *all[] = {'
		printf '&script_%s, ' "$@"
		echo '}; (void)argc; for (unsigned i = 0; i < sizeof all / sizeof *all; i++)'
		echo 'if (!strcmp(all[i]->name, argv[1])) fputs(argv[2][0] == 115 ? all[i]->sha1 : all[i]->source, stdout); return 0; }'
	} >"$tmp/dump.c"
	cc -std=c23 -Isrc -o "$tmp/dump" "$tmp/dump.c" build/script.c || { echo "does not compile"; return; }
	for op; do
		"$tmp/dump" "$op" text | cmp -s - "build/lua/$op.lua" || echo "$op: the text is not build/lua/$op.lua"
		sum=$(sha1sum <"build/lua/$op.lua")
		[ "$("$tmp/dump" "$op" sha1)" = "${sum%% *}" ] || echo "$op: the sha1 is not that of build/lua/$op.lua"
	done
}

# What an attacker of PROGRAM would find easier than it has to be.
soft() {
	local program=$1
	readelf -hW "$program" | grep -q 'Type: *DYN' || echo "$program: not position independent"
	readelf -lW "$program" | grep -q 'GNU_RELRO' || echo "$program: no RELRO"
	readelf -lW "$program" | grep -qE 'GNU_STACK.* RW ' || echo "$program: the stack can be executed"
	readelf -dW "$program" | grep -qE 'BIND_NOW|Flags: .*NOW' || echo "$program: not bound at the start"
	readelf -dW "$program" | grep -E 'RPATH|RUNPATH'
	nm -u "$program" | grep -q __stack_chk_fail || echo "$program: no stack protector"
	nm -u "$program" | grep -q '__.*_chk' || echo "$program: not fortified"
}

# ------------------------------------------------------------------------------------------------------------ the run

uses "${objects[@]}" >"$tmp/uses"
exports "${objects[@]}" >"$tmp/exports"
if [ "$(wc -l <"$tmp/uses")" -lt 100 ]; then check "there are objects to look at" "none in $build/obj"; fi
check_layers
check_run
check "the picture of the layers shows the includes (make pictures T=layers)" \
	"$(python3 -B docs/pictures/draw.py layers 2>&1 | diff docs/internals/layers.svg -)"
check "only the session and version include hiredis" \
	"$(grep -l '#include <hiredis' "${sources[@]}" | grep -vE '/(session_bytes|reply|version)\.c$')"
check "only options include argtable2" "$(grep -l '#include <argtable' "${sources[@]}" | grep -v '/options/')"
check "only task includes pthread.h" "$(grep -l '#include <pthread.h>' "${sources[@]}" | grep -vx src/base/os/task.c)"
check "foo.c exports foo_* only" "$(strangers)"
check_rules
check "the verdict on a job is a pure function" "$(impure "$build"/obj/cmd/health/view.o 2>&1 | grep -vE ' (snapshot_last_run|snapshot_no_event|imaxabs)$')"
spelled_notes() { grep -nE "(%z|\\\\0|'\^)[a-z]" "$@" /dev/null; }
check "only tails.lua and tail_writer.lua spell a note" "$(spelled_notes src/lock/native/lua/{,*/}*.lua | grep -vE "/tail(s|_writer)\.lua:|'\^h:")"
echo "tail:find('%zk')" >"$tmp/note.lua"
check_finds "a note that is spelled is found" "$(spelled_notes "$tmp/note.lua")"
max_ahead() { grep -oP 'MAX_AHEAD_MS[ =]+\K\d+' "$1" || echo "no MAX_AHEAD_MS in $1"; }
check "status and the scripts agree on how far ahead a claim may be" \
	"$(diff <(max_ahead src/cmd/health/view.c) <(max_ahead src/lock/native/lua/storage/clock.lua))"
check "no function is longer than 60 lines" "$(long_functions "${sources[@]}")"
{ echo '{'; yes ';' | head -70; echo '}'; } >"$tmp/long.c"
check_finds "a long function is found" "$(long_functions "$tmp/long.c")"
check "every file states its licence" "$(without_licence)"
# Among a test's children is bats' own watch over its limit.
waits() { grep -nE '^[[:space:]]*wait$' "$@" /dev/null; }
check "every wait of a test says for whom" "$(waits tests/*/*.bats tests/*/*/*.bats)"
printf '\twait\n' >"$tmp/wait.bats"
check_finds "a wait for everybody is found" "$(waits "$tmp/wait.bats")"
# A merge keeps both of two lines.
repeated() { sed -nE 's/^([a-z-]+) +.*/\1/p' "$@" | sort | uniq -d; }
check "every message in tests/lib/bats/messages.txt has a name of its own" "$(repeated tests/lib/bats/messages.txt)"
printf 'busy  x\nbusy  y\n' >"$tmp/messages"
check_finds "a name that stands there twice is found" "$(repeated "$tmp/messages")"
check "no paths of one machine, no unfinished marks" "$(private_paths .)"
echo 'cd /ho''me/somebody' >"$tmp/private"
check_finds "a path of one machine is found" "$(private_paths "$tmp/private")"
operations=$(sh src/assemble.sh --list)
# shellcheck disable=SC2086  # a list of words
check "every Lua script is embedded, with its sha1" "$(wrong_scripts $operations 2>&1)"
# A sanitizer does without, and so does who asks for no optimisation.
if [ -z "${VARIANT:-}" ] && ! grep -q -e ' -O0' "$build/flags"; then
	check "the program is hardened" "$(soft "$build/netflock")"
	echo 'int main(void) { return 0; }' >"$tmp/soft.c"
	cc -no-pie -z norelro -z execstack -o "$tmp/soft" "$tmp/soft.c" 2>"$tmp/said"
	check_finds "a program that is not hardened is found" "$(soft "$tmp/soft")"
fi
# A rule is cited by its document and label, on one line.
labels() { sed -nE -e 's/^\| \*\*(.*)\*\* \|.*/\1/p' -e 's/^- \*\*([^*]*)\*\*: .*/\1/p' "$1" | paste -sd '|'; }
lost_citations() {
	local citation='(rules|design)\.md:( |$)'
	grep -rnIE --exclude-dir={.git,build,corpus} "$citation" "$@" |
		sed -E -e "s/rules\.md: ($(labels src/rules.md))\b//g" \
			-e "s/design\.md: ($(labels docs/internals/design.md))\b//g" | grep -E "$citation"
}
check "every rule that is cited is in src/rules.md or docs/internals/design.md" "$(lost_citations .)"
echo '# rules.md'': one limits' >"$tmp/citation"
check_finds "a citation that leads nowhere is found" "$(lost_citations "$tmp/citation")"
# A file is cited by its path, or by the end of it.  These are files of cron and of Linux, and an example:
FOREIGN_FILES='(cron|do_command|entry|env|foo)\.c|(linux/netlink|connector|cn_proc|filter)\.h'
lost_files() {
	grep -rnoIP '(?<![\w./*<$}-])[a-z][a-z0-9_/-]*\.(c|h|lua|py|bats|bash)\b(?![(/]|\.\w)' "$@" | grep -vE ":($FOREIGN_FILES)\$" |
		awk -F : 'NR == FNR { for (path = $0; !(path in known); sub(/^[^\/]*\//, "", path)) known[path]; next }
			!($3 in known) { print $1 ":" $2 " cites " $3 }' <(find src tests docs contrib completions build/script.c -type f) -
}
check "every source file that is cited exists" "$(lost_files src docs/internals CONTRIBUTING.md)"
echo '/* See lua/tails.lua. */' >"$tmp/citation"
check_finds "a cited file that does not exist is found" "$(lost_files "$tmp/citation" /dev/null)"
check "every mutant has its place in the source, and its test" "$(python3 -B tests/lib/mutants/mutants.py --misplaced 2>&1)"
check_finds "a mutant that has lost both is found" "$(python3 -B -c 'import sys
sys.path.insert(0, "tests/lib/mutants")
import mutants
print(*mutants.misplaced([("lost", "main.c", "main", "no such text", "", ["cli/operator/reset: no such test"])]), sep="\n")')"
check "the manual is clean mdoc" "$(mandoc -T lint -W warning man/*.[1-8] 2>&1)"
tap_finish
