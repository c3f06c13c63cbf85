# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2034
# Calls for many names, whose round trips are counted.

# many_jobs COUNT: the crontab "shop", whose jobs are never due. They are $JOBS, in sorted order.
many_jobs() {
	cd "$BATS_TEST_TMPDIR" || return
	mapfile -t JOBS < <(seq -f shop/j%03g "$1")
	printf '# netflock: %s\n0 0 29 2 * true\n' "${JOBS[@]#shop/}" >shop.cron
	chmod 600 shop.cron
	netflock --crontab shop.cron shop
}
reads_of() { "$@" INFO stats | sed -n 's/^total_reads_processed:\([0-9]*\).*/\1/p'; }
# A server reads at least once for each round trip.
# shellcheck disable=SC2086  # a list of words
reads() { unset REDISCLI_AUTH; reads_of $R; }
# batched STATUS LINES WORD...: the call writes LINES in all, and takes fewer reads than half the jobs.
batched() {
	local before
	before=$(reads)
	try "${@:3}"
	assert_between $(($(reads) - before)) 1 $((${#JOBS[@]} / 2)) "reads for ${*:3:4}"
	assert_equal "$status $(printf '%s\n' "$output" "$stderr" | grep -c -- "${LINE:-shop/j}")" "$1 $2" "status and lines of ${*:3:4}"
}
paused_jobs() { netflock status --all --json | jq -r '.[] | select(.health == "paused") | .name' | sort; }

all_calls_are_batched() {
	local n=${#JOBS[@]}
	batched 0 "$n" status shop
	batched 0 0 status --check shop
	batched 0 0 status --check "${JOBS[@]}"
	batched 0 "$n" status --names "${JOBS[@]}"
	batched 0 "$n" status "${JOBS[@]/%/.unknown}"
	batched 1 0 status -q "${JOBS[@]}"
	batched 0 "$n" --pause 1h shop
	assert_equal "$(paused_jobs | xargs)" "${JOBS[*]}"
	LINE=': resumed' batched 0 "$n" --resume 'shop/*'
	LINE=': was not paused' batched 0 "$n" --resume "${JOBS[@]}"
	LINE='none of its jobs' batched 1 1 reset shop
	batched 1 "$n" reset "${JOBS[@]}"
	LINE=': retired' batched 0 "$n" reset --retire 'shop/*'
}
