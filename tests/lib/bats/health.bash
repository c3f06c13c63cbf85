# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154
# What "status --all" knows of a job.

summary_key() { echo "netflock:{${1:-$lock}}:freed:#summary"; }

# job FILTER [NAME]: the values of a jq filter on the job's object, on one line.
job() { netflock status --all --json "${2:-$lock}" | jq -r ".[] | [$1] | map(tostring) | join(\" \")"; }

# assert_job 'LAST_RESULT STATUS SUCCESSES FAILURES SKIPS' [NAME]: both by its name and in the list of all jobs.
assert_job() {
	local name=${2:-$lock} facts='.last_result, .status, .successes, .failures, .skips'
	assert_equal "$(job "$facts" "$name")" "$1" "'$name' by name" || return
	assert_equal "$(job "select(.name == \"$name\") | $facts" '*' | grep .)" "$1" "'$name' in the list"
}

# The output with AGE for each duration, and one blank between columns.
timeless() { sed -E 's/\b([0-9.]+(ms|s|m|h|d))+\b/AGE/g; s/ +/ /g' <<<"$output"; }
assert_lines() { assert_equal "$(timeless)" "$(printf '%s\n' "$@")" stdout; }

# Kill $HOLDER and all its processes, so that none of them can release the lock.
kill_holder() {
	local tree
	mapfile -t tree < <(process_tree "$HOLDER")
	kill -STOP "${tree[@]}"
	kill -KILL "${tree[@]}" 2>/dev/null || :
	finish "$HOLDER"
	wait_until processes_gone "${tree[@]}"
}
