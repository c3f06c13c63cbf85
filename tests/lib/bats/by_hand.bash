# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034  # bats sets output; the assertions read stderr
# A call that a person types.

# by_hand ARG...: as "try", on a terminal of $WIDTH or 80 columns.  Both $output and $stderr are all that it shows.
by_hand() {
	run env -u COLUMNS TERM=dumb python3 -S "$TESTS/lib/tools/pty.py" --size "24x${WIDTH:-80}" -- "$NETFLOCK" "$@" 3>&- 4>&-
	output=${output//$'\r'/}
	stderr=$output
}
