# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# Runs the stages of a tier, also after a failure.  Source it, call stage for each, and end with stages_finish.
# With SKIPS_FAIL=yes, a skipped test counts as failed.
tmp=$(mktemp -d) || exit
trap 'rm -rf "$tmp"' EXIT
passed=0 failed=0 skipped=0

# stage COMMAND...: add its test counts to the total.  If it fails without a failed test, count one failure.
stage() {
	echo "== $*"
	began=$(date +%s)
	rm -f "$tmp/succeeded"
	{ "$@" 2>&1 && touch "$tmp/succeeded"; } | tee "$tmp/log"
	read -r passes failures skips <<-END
		$(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$/\1 \2 \4/p' "$tmp/log" | tail -n 1)
	END
	: "${passes:=0}" "${failures:=0}" "${skips:=0}"
	[ "${SKIPS_FAIL:-}" != yes ] || failures=$((failures + skips)) skips=0
	[ -e "$tmp/succeeded" ] || [ "$failures" -gt 0 ] || failures=1
	passed=$((passed + passes)) failed=$((failed + failures)) skipped=$((skipped + skips))
	echo "== $*: $failures failures, $(($(date +%s) - began)) s" >>"$tmp/summary"
	sed -nE '/^(failed|skipped): /p' "$tmp/log" >>"$tmp/summary"
}

# The last line is the total, as tests/run prints it.
stages_finish() {
	cat "$tmp/summary"
	echo "$passed passed, $failed failed$([ "$skipped" = 0 ] || echo ", $skipped skipped")"
	[ "$passed" -gt 0 ] && [ "$failed" = 0 ]
}
