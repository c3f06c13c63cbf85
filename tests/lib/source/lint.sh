#!/bin/bash
# SPDX-License-Identifier: MIT
# Lint the files that commit $LINT_BASE did not have, including untracked ones.  A moved file stays exempt.
# usage: lint.sh PREPROCESSOR-OPTION...     (make lint; environment: LINT_BASE; COMPILE, the compiler with its warnings)
# ANALYZER=no leaves out clang's static analyzer, which takes most of the time.
# Exits with 1 on a finding, a missing linter or missing history.
set -euo pipefail
cd "$(dirname "$0")/../../.."
options=("$@")
BATCH=16 # files for one start of a linter
read -ra compiler <<<"$COMPILE"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
touch "$tmp/failed"

# A private index makes untracked files visible to rename detection.
private_git() { GIT_INDEX_FILE=$tmp/index git -c core.quotePath=false "$@"; }

# Renames are followed commit by commit, so that later edits cannot make a moved file look new.
new_files() {
	local renames=(--find-renames -l0 --diff-filter=R --name-status)
	private_git read-tree HEAD
	private_git add --all --intent-to-add
	{
		private_git ls-tree -r --name-only "$LINT_BASE" | sed 's/^/old\t/'
		private_git log --reverse --topo-order --format= "${renames[@]}" "$LINT_BASE..HEAD"
		private_git diff "${renames[@]}" HEAD
		private_git ls-files | sed 's/^/current\t/'
	} | awk -F '\t' '
		$1 == "old" { old[$2] }
		$1 ~ /^R/ && $2 in old { old[$3] }
		$1 == "current" && !($2 in old) { print $2 }'
}

# Print the language of a file, from its extension or its #! line.
language() {
	case $1 in
	*.c | *.h | *.lua | *.py) echo "${1##*.}" ;;
	*.sh | *.bash | *.bats) echo sh ;;
	*) sed -nE 's/^#!.*\b(sh|bash|dash|bats)\b.*/sh/p; s/^#!.*\bpython.*/py/p; q' "$1" ;;
	esac
}

# check FILE LINTER [OPTION]...: show the linter's output only if it fails.
check() {
	local output
	output=$("${@:2}" "$1" 2>&1) && return
	flock "$tmp" cat <<<"$output"$'\n'"failed: $2: $1"
	echo >>"$tmp/failed"
}

# check_together ARRAY LINTER [OPTION]...: start the linter once for these files, and for each of them only if that fails.
check_together() {
	local -n listed=$1
	local file
	if [ ${#listed[@]} = 0 ] || "${@:2}" "${listed[@]}" &>/dev/null; then return; fi
	for file in "${listed[@]}"; do check "$file" "${@:2}"; done
}

# Included headers may be exempt.  A new header is checked as a file of its own.
clang-tidy() {
	local checks=()
	if [ "${ANALYZER:-}" = no ]; then checks=(--checks='-clang-analyzer-*'); fi
	clang-tidy-22 --quiet --header-filter='^$' "${checks[@]}" "$@" -- "${options[@]}"
}
compile() {
	local level=()
	[[ $1 != tests/unit/* ]] || level=(-Og) # as they are built
	[[ $1 == *.c ]] || set -- -include "$1" -x c /dev/null
	"${compiler[@]}" "${options[@]}" "${level[@]}" -Werror -c -o "$tmp/object.$BASHPID" "$@"
}
assembled() { sh src/assemble.sh "$1" | luacheck --no-color --filename "build/lua/$1.lua" -; }

# lint FILE...
lint() {
	local file c=() lua=() python=()
	for file; do
		case $(language "$file") in
		c | h)
			check "$file" compile
			c+=("$file")
			;;
		sh) check "$file" shellcheck --external-sources ;;
		lua) lua+=("$file") ;;
		py)
			python+=("$file")
			[[ $file == tests/* ]] || check "$file" mypy
			;;
		esac
	done
	check_together c clang-format-22 --dry-run --Werror
	check_together c clang-tidy
	check_together c cppcheck --quiet --language=c --std=c11 --enable=warning,portability,performance --inline-suppr \
		--error-exitcode=1 --suppress=ctuuninitvar --suppress=ctunullpointer -Isrc -Itests/unit -Itests/lib
	check_together lua luacheck --no-color
	check_together python flake8
}

if [ ! -e .git ] || ! git merge-base --is-ancestor "$LINT_BASE" HEAD; then
	echo "lint: cannot tell which files are new without the history since $LINT_BASE; use a full git clone" >&2
	exit 1
fi
new_files >"$tmp/files"
mapfile -t files <"$tmp/files"
# One worker for each processor claims batch after batch.  Each is waited for by its id, so that one that dies fails the run.
workers=()
for _ in $(seq "$(nproc)"); do
	for ((i = 0; i < ${#files[@]}; i += BATCH)); do
		if mkdir "$tmp/claimed.$i" 2>/dev/null; then lint "${files[@]:i:BATCH}"; fi
	done &
	workers+=($!)
done
# A script is checked as the server gets it too, whatever the age of its modules.
scripts=$(sh src/assemble.sh --list)
for name in $scripts; do check "$name" assembled; done
for worker in "${workers[@]}"; do wait "$worker"; done
failures=$(wc -l <"$tmp/failed")
echo "lint: ${#files[@]} new files, $failures failed checks"
[ "$failures" = 0 ]
