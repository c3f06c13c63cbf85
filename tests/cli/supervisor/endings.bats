#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,operator
# However a run ends, its exit status, report, history, summary, metrics and --once-per agree.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load ../../lib/bats/health

# STATUS|OUTCOME|OPTIONS|COMMAND; the outcome - means that netflock cannot write a report.
ENDINGS='0|ended||./job true
3|ended||./job exit 3
127|ended||./job /no/such
143|ended||./job kill $$
137|ended||./job kill -9 $$
143|ended||./job kill $front; exec sleep 100
137|-||./job kill -9 $front; exec sleep 100
70|failed||./job kill -9 $PPID; exec sleep 100
124|timed_out|-T 50ms|./job exec sleep 100
76|lost||./job $NETFLOCK reset -q $NETFLOCK_NAME
76|lost||./job $NETFLOCK reset -q --now $NETFLOCK_NAME; exec sleep 100
76|lost|--on-lost warn|./job steal $NETFLOCK_NAME
76|lost|--with db|./job steal db
76|lost|--with db -s|./job steal db
127|not_started||./missing
126|not_started||./plain
127|not_started||./bad-interpreter
126|not_started||./own-interpreter
78|-|--report /no/such/report|./job true'

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	cat >job <<-'EOF'
		#!/bin/sh
		front=$(cut -d' ' -f4 /proc/$PPID/stat)
		steal() { $R EVAL 'redis.call("DEL", KEYS[1])
			redis.call("SET", KEYS[1], "2 n 9000000000000000 0 0 - - 0 1 0 - 0 1 ")' 1 "netflock:{$1}"; }
		eval "$*"
	EOF
	echo '#!/no/such' >bad-interpreter
	echo '#!./own-interpreter' >own-interpreter
	chmod +x job bad-interpreter own-interpreter
	touch plain
}

metric() { netflock status --prometheus "$lock" | sed -n "s/^netflock_$1{.*} //p"; }

# check_endings OPTION...: each ending follows an earlier success.
check_endings() {
	local expected outcome options command failed
	while IFS='|' read -r -u 7 expected outcome options command; do
		echo "case: $expected $options $command"
		failed=$((expected != 0))
		$R FLUSHALL
		rm -f report
		netflock "$lock" true
		pause 2
		background "$NETFLOCK" --report report --keep-output 1k "$@" $options "$lock" $command 7<&-
		finish
		assert_status "$expected"
		wait_until no_process_left
		[ "$outcome" = - ] || assert_equal "$(jq -r '"\(.exit_status) \(.outcome)"' report)" "$expected $outcome" report
		assert_equal "$(netflock history --json "$lock" | jq -c 'map(.status)')" "[$expected,0]" history
		assert_equal "$(netflock history --failed --json "$lock" | jq length)" $failed failures
		assert_equal "$(job '.status, .successes, .failures, .host')" "$expected $((2 - failed)) $failed $(uname -n)" summary
		assert_equal "$(metric last_status)" "$expected" metrics
		assert_matches "$(netflock history --output "$lock" 2>&1)" "latest (run|failure): status $expected on"
		if [ "$1" = --schedule ]; then
			assert_equal "$(metric failed)" $failed health
		else
			try -n "$@" "$lock" true
			assert_status $((failed ? 0 : 75))
		fi
	done 7<<<"$ENDINGS"
}

@test "all records of a run agree with its exit status, with --once-per" { check_endings --once-per 1h; }

@test "all records of a run agree with its exit status, with --schedule" { check_endings --schedule @yearly; }
