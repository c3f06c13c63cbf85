#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab,base,releases
# Crontab jobs keep their released names.  The corpus, names_frozen.txt, describes its own format.

load ../../lib/runner/environment.sh

CORPUS=$BATS_TEST_DIRNAME/names_frozen.txt
NETFLOCK=${NETFLOCK:-$BATS_TEST_DIRNAME/../../../build/netflock}

# Write each section of the corpus to N.crontab and its names to N.expected, where N is the line of its heading.
split_corpus() { # USER
	LC_ALL=C awk -v user="$1" '
		function expand(text, run, count) {
			gsub(/<SPACE>/, " ", text)
			gsub(/<TAB>/, "\t", text)
			gsub(/<CR>/, "\r", text)
			gsub(/<BOM>/, "\357\273\277", text)
			gsub(/<USER>/, user, text)
			gsub(/<NUL>/, "\001", text)
			while (match(text, /<[0-9]+ x>/)) {
				count = substr(text, RSTART + 1) + 0
				for (run = "x"; length(run) < count; ) run = run run
				text = substr(text, 1, RSTART - 1) substr(run, 1, count) substr(text, RSTART + RLENGTH)
			}
			return sub(/<EOF>$/, "", text) ? text : text "\n"
		}
		/^(#|$)/ { next }
		/^==/ { section = NR; next }
		$1 != "|" { print $1 >(section ".expected") }
		{ sub(/^[^|]*\| ?/, ""); printf "%s", expand($0) >(section ".crontab") }' "$CORPUS"
}

# Whether a word is a user field depends on the programs in PATH, so the test has its own.
make_programs() { # PATH...
	local path
	for path; do
		mkdir -p "${path%/*}"
		printf '#!/bin/sh\n' >"$path"
		chmod +x "$path"
	done
}

# Print the differences between the expected and the actual names.
compare_section() { # N USER
	local status=0
	tr '\001' '\000' <"$1.crontab" >input
	LOGNAME=$2 PATH=$PWD/bin NETFLOCK_CONFIG=/dev/null "$NETFLOCK" --crontab input --dry-run corpus \
		>listing 2>errors || status=$?
	# Some sections have invalid lines, which give the status 78.
	[[ $status == 0 || $status == 78 ]] || echo "netflock exited with $status: $(tail errors)"
	sed -n 's|^corpus/\([^ ]*\).*|\1|p' listing | diff "$1.expected" - >changes && return
	echo "The section at names_frozen.txt:$1 has other names (<: released, >: now):"
	head -n 20 changes
	sed -n 's/^< //p' changes | grep -m 10 -nFf - "$CORPUS" || true
}

@test "the jobs of the corpus have their released names" {
	local user file
	cd "$BATS_TEST_TMPDIR"
	user=$(id -un 2>/dev/null) || user=corpus-caller
	make_programs bin/installed users/{root,"$user"}
	split_corpus "$user"
	for file in *.crontab; do compare_section "${file%.*}" "$user"; done >report
	[ -s report ] || return 0
	cat report - <<-EOF
		Servers store the names of crontab jobs, so a name must never change.  If two releases name a job
		differently, each due time runs twice, and the job loses its history and its pause.
		Fix the code, not the corpus.
	EOF
	return 1
}
