#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# Examples cannot notice a new row in a table, so this pins the code that generated job names depend on.

# A checksum, a file in src, and its functions or macros that count.  Without any, the whole file counts.
FROZEN='594792789 base/mask.c
122710371 base/programs.c
667762599 base/programs.h PROGRAMS_SIZE
3739828763 base/span.c
1744337452 base/span.h SPAN_SPACE
3824690272 base/text.c text_hash
4192412205 base/text.h TEXT_HASH
168897641 crontab/comment.c KEYWORD comment_is_directive skip is_month comment_is_disabled_job
3338666051 crontab/crontab.c set_variable name_job enter_job apply_preamble read_job read_comment read_statement read_line take_line crontab_parse
599955003 crontab/line.c QUOTES begins_with line_take_word line_take_token take_quoted line_variable line_is_field line_take_times copy_input line_split_input
1204099965 crontab/line.h LINE_BLANKS
1273586296 crontab/name.c
3130392616 crontab/name.h NAME_SIZE
1038395041 crontab/user.c
1153314904 crontab/variables.c compare_names add_hash variables_set'

source_of() { # FILE [NAME]...
	local name
	[ $# -gt 1 ] || cat "$1"
	for name in "${@:2}"; do sed -n "/^#define $name /p; /^$name(/,/^}/p" "$1"; done
}

# The checksum of the C tokens on standard input, so that comments and layout do not count.
checksum() {
	LC_ALL=C grep -zoE '/\*([^*]|\*+[^*/])*\*+/|"([^"\]|\\.)*"|'"'([^'\\]|\\\\.)*'"'|\w+|\S' |
		LC_ALL=C grep -zv '^/\*' | cksum | cut -d' ' -f1
}

@test "the code that generates the names of jobs is unchanged" {
	local pinned file names actual changed=
	while read -r pinned file names; do
		# shellcheck disable=SC2086  # a list of words
		actual=$(source_of "$BATS_TEST_DIRNAME/../../src/$file" $names | checksum)
		[ "$actual" = "$pinned" ] || changed+="src/$file has the checksum $actual, not $pinned."$'\n'
	done <<<"$FROZEN"
	[ -n "$changed" ] || return 0
	cat <<-EOF
		${changed}The generated names of crontab jobs depend on this code, and servers store those names.
		If two versions name a job differently, each due time runs twice, and the job loses its history and its pause.
		- If the edit changes a result for any input, as a new row in a table does, then names must keep the old
		  behaviour: give src/crontab a copy of the old code, and pin that copy instead.
		- Otherwise run "make check T=interop/crontab", which compares names with 1.3.0, and update the checksum.
	EOF
	return 1
}
