#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=operator
# status --prometheus, the alert rules in contrib/prometheus, and the recipe for the textfile collector.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034
load ../../lib/bats/common
load ../../lib/bats/clock
load ../../lib/bats/examples
load ../../lib/bats/recipes

promtool() {
	[ -x "$HERE/build/promtool" ] || fail "promtool is missing: 'sh bootstrap.sh suite' fetches it" || return
	TMPDIR=$BATS_TEST_TMPDIR "$HERE/build/promtool" "$@" 3>&- 4>&-
}

# scrape [ARG]...: $METRICS is the output and $SAMPLES its samples.  promtool has no remark, and no series is repeated.
scrape() {
	METRICS=$BATS_TEST_TMPDIR/metrics
	netflock status --prometheus "$@" >"$METRICS" 2>"$METRICS.err"
	assert_equal "$(<"$METRICS.err")" "" stderr
	run promtool check metrics <"$METRICS"
	assert_status 0
	assert_output ""
	SAMPLES=$(sed '/^#/d' "$METRICS")
	# promtool does not look for these.
	assert_equal "$(sed '/^#/d; s/ [^ ]*$//' "$METRICS" | LC_ALL=C sort | LC_ALL=C uniq -d)" "" "repeated series"
}

# The label sets of all exported locks.
assert_locks() {
	assert_equal "$(sed -n 's/^netflock_holders{\(.*\)} [0-9]*$/\1/p' "$METRICS" | LC_ALL=C sort)" \
		"$(printf '%s\n' "$@" | LC_ALL=C sort)" locks
}

server_ms() { $R TIME | { read -r s && read -r us && echo $((s * 1000 + us / 1000)); }; }

@test "awkward names are valid labels, and no two of them share a series" {
	local name long names
	printf -v long '%512s' ''
	names=('say "hi"' 'a\b' "end\\" $'two\nlines' 'two\nlines' $'cr\rx' $'tab\tx' '{a}' 'a",b="c"} 1' '# HELP x' 'größe/日本'
		$'bad\xff' 'bad\xff' $'bad\\xff\xfe' $'bad\xff\\xfe' $'bad\xff\xfe' $'\xed\xa0\x80' $'\xc0\xaf' "${long// /\"}" "${long// /$'\xff'}")
	for name in "${names[@]}"; do netflock run -- "$name" true; done
	scrape
	assert_locks 'lock="say \"hi\""' 'lock="a\\b"' 'lock="end\\"' 'lock="two\nlines"' 'lock="two\\nlines"' \
		$'lock="cr\rx"' $'lock="tab\tx"' 'lock="{a}"' 'lock="a\",b=\"c\"} 1"' 'lock="# HELP x"' 'lock="größe/日本"' \
		'lock="bad\\xff",escaped="true"' 'lock="bad\\xff"' 'lock="bad\\\\xff\\xfe",escaped="true"' \
		'lock="bad\\xff\\\\xfe",escaped="true"' 'lock="bad\\xff\\xfe",escaped="true"' \
		'lock="\\xed\\xa0\\x80",escaped="true"' 'lock="\\xc0\\xaf",escaped="true"' \
		"lock=\"${long// /'\"'}\"" "lock=\"${long// /'\\xff'}\",escaped=\"true\""
	mv "$METRICS" "$METRICS.all"
	scrape -- "${names[@]}"
	cmp "$METRICS" "$METRICS.all"
}

@test "the alert rules pass their test cases, and use only metrics that netflock prints" {
	local name rules=$HERE/contrib/prometheus
	run promtool test rules "$rules/alerts_test.yml"
	assert_status 0
	netflock --schedule @daily "$lock" true
	netflock --crontab <(echo) shop
	hold "$lock" --schedule @daily --rerun
	scrape
	release_holder
	run grep -ohE '\bnetflock_\w+' "$rules"/*
	assert_status 0
	for name in "${lines[@]}"; do
		grep -qE "^$name\{(lock|crontab)=" "$METRICS" || fail "$name: netflock does not print it"
	done
}

# assert_alerts ALERT MINUTES [LOCK SUMMARY]...: these fire if Prometheus reads $METRICS for that long.
# promtool's clock starts at 0, so the due times are counted from now.
assert_alerts() {
	local file=$BATS_TEST_TMPDIR/alerts_test.json
	jq -Rn --arg rules "$HERE/contrib/prometheus/alerts.yml" --arg alert "$1" --arg minutes "$2" --argjson now "$(server_ms)" '
		def sample: capture("^(?<series>.*) (?<value>.*)$")
			| ((.value | tonumber) - (if .series | test("next_due") then $now / 1000 else 0 end)) as $value
			| {series, values: "\($value)x\($minutes)"};
		def alerts: range(0; length; 2) as $i
			| {exp_labels: {lock: .[$i], severity: "warning"}, exp_annotations: {summary: .[$i + 1]}};
		{rule_files: [$rules], tests: [{interval: "1m", input_series: [inputs | sample],
			alert_rule_test: [{alertname: $alert, eval_time: "\($minutes)m", exp_alerts: [$ARGS.positional | alerts]}]}]}
		' --args "${@:3}" <<<"$SAMPLES" >"$file"
	promtool test rules "$file"
}

@test "netflock's own output raises the alerts for overdue and failing jobs, and none for a lock that was used once" {
	local name
	use_calendar
	in_place env netflock --schedule @hourly late true
	at 0 1 6
	in_place env netflock --schedule @hourly hourly true
	for name in failed repaired; do run -3 in_place env netflock --schedule @daily "$name" sh -c 'exit 3'; done
	in_place env netflock --schedule @daily spoiled true
	in_place env netflock --schedule @daily --rerun repaired true
	for name in failed once-good unscheduled; do netflock "$name" true; done
	for name in spoiled once-bad unscheduled; do try "$name" false; done
	scrape
	assert_alerts NetflockJobOverdue 5 late 'late is overdue'
	assert_alerts NetflockJobOverdue 80 late 'late is overdue' hourly 'hourly is overdue'
	assert_alerts NetflockJobFailing 15 failed 'The last run of failed failed with status 3' \
		unscheduled 'The last run of unscheduled failed with status 1'
}

# assert_data_alerts FILE_TIMES ALERT: only ALERT, or none, fires after 30 minutes of $SAMPLES in a file with these times.
assert_data_alerts() {
	local file=$BATS_TEST_TMPDIR/alerts_test.json
	jq -Rn --arg rules "$HERE/contrib/prometheus/alerts.yml" --arg times "$1" --arg alert "$2" '
		(if $times | test("stale") then "x9 stale" else "x30" end) as $span
		| {rule_files: [$rules], tests: [{interval: "1m",
			input_series: [(inputs | capture("^(?<series>.*) (?<values>.*)$") | .values += $span),
				{series: "node_textfile_mtime_seconds{file=\"netflock.prom\"}", values: $times}],
			promql_expr_test: [{expr: "count by (alertname) (ALERTS{alertstate=\"firing\"})", eval_time: "30m",
				exp_samples: [$alert | select(. != "") | {labels: "{alertname=\"\(.)\"}", value: 1}]}]}]}
		' <<<"$SAMPLES" >"$file"
	promtool test rules "$file"
}

@test "a failing job's alert gives way to another when the server is down or flushed, or the exporter is down" {
	netflock "$lock" true
	scrape
	assert_data_alerts 0+60x30 ''
	try "$lock" /no/such
	scrape
	assert_data_alerts 0+60x30 NetflockJobFailing
	assert_data_alerts 0x30 NetflockDataOld
	assert_data_alerts '0+60x9 stale' NetflockDataOld
	$R FLUSHALL
	scrape
	assert_data_alerts 0+60x30 NetflockNoJobs
}

@test "the recipe replaces the collector's file at once, and keeps the old one when the server is down" {
	local text dir=$BATS_TEST_TMPDIR/collector
	mkdir "$dir"
	echo old >"$dir/netflock.prom"
	ln "$dir/netflock.prom" "$dir.old"
	text=$(block prometheus)
	text=${text//'/var/lib/prometheus/node-exporter'/$dir}
	assert_matches "$text" "$dir" "the example 'prometheus' in docs/recipes.md"
	netflock "$lock" true
	scrape
	as_cron "$text"
	assert_status 0
	assert_silent
	cmp "$dir/netflock.prom" "$METRICS"
	assert_equal "$(<"$dir.old")" old "what a reader of the old file sees"
	text=${text/ --prometheus / --prometheus --connect-timeout 100ms }
	as_cron "${text/"$NETFLOCK_URL"/unix://$BATS_TEST_TMPDIR/down}"
	assert_status 69
	assert_equal "$(cat "$dir"/*.prom)" "$(<"$METRICS")" "what the collector reads"
}
