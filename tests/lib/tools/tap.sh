# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# The TAP writer for shell scripts.  Source it, report each test, and end with tap_finish.
tap_count=0 tap_failed=0

# tap_result STATUS TITLE [DETAILS]: the test passes if STATUS is 0.  DETAILS are shown only for a failure.  Returns STATUS.
tap_result() {
	tap_count=$((tap_count + 1))
	if [ "$1" = 0 ]; then
		printf 'ok - %s\n' "$2"
	else
		tap_failed=1
		printf 'not ok - %s\n' "$2"
		[ -z "${3:-}" ] || printf '%s\n' "$3" | sed 's/^/# /'
	fi
	return "$1"
}

# tap_check TITLE FINDINGS: the test passes if FINDINGS is empty.
tap_check() { tap_result $((${#2} > 0)) "$1" "$2"; }

# Print the plan, and exit with 1 if a test has failed.
tap_finish() {
	echo "1..$tap_count"
	exit "$tap_failed"
}
