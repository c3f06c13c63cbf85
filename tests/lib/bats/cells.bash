# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154  # bats sets output
# Single columns of a table, so that a test does not depend on the others.  unit/cmd/test_cmd_tables.c has the layouts.

# cells 'TITLE|TITLE...': these cells of each row of the table in $output, in the same form.  The table is ASCII, and has two
# blanks between its columns.  A cell is aligned with its title on the left or on the right.
cells() {
	awk -v titles="$1" '
		BEGIN { count = split(titles, title, "|") }
		{
			split("", from)
			split("", to)
			for (at = 0; match(substr($0, at + 1), /[^ ]+( [^ ]+)*/); at += RSTART + RLENGTH - 1) {
				cell = substr($0, at + RSTART, RLENGTH)
				from[at + RSTART] = to[at + RSTART + RLENGTH] = cell
				if (NR == 1) { left[cell] = at + RSTART; right[cell] = at + RSTART + RLENGTH }
			}
			for (i = 1; NR > 1 && i <= count; i++)
				printf "%s%s", (left[title[i]] in from) ? from[left[title[i]]] : to[right[title[i]]], i < count ? "|" : "\n"
		}' <<<"$output"
}

# assert_cells 'TITLE|TITLE...' ROW...
assert_cells() { assert_equal "$(cells "$1")" "$(printf '%s\n' "${@:2}")" "$1 of: $output; these cells"; }
