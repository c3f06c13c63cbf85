#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=connection,options
# netflock does not guess its server: without a clear choice, every form exits with 78 and connects nowhere.
# shellcheck disable=SC2154,SC2086,SC2016,SC2030,SC2031  # bats sets variables; a form is a list of words
load ../../lib/bats/common

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
	server=$NETFLOCK_URL
	export NETFLOCK_URL='' NETFLOCK_CONFIG=conf
	: >conf
	echo '* * * * * touch ran' >shop.cron
	ln -s "$NETFLOCK" netflock
	ln -s "$NETFLOCK" flock
}

# isolated PROGRAM ARG...: run it without a network, so that a wrong guess cannot reach a server of this machine.
isolated() { run --separate-stderr unshare --net "./$1" "${@:2}" 9>file 3>&- 4>&-; }
connections() { $R INFO stats | tr -d '\r' | sed -n 's/^total_connections_received://p'; }

forms() {
	cat <<-END
		netflock -q job touch ran
		netflock --if-unreachable run job touch ran
		netflock --if-unreachable wait job touch ran
		netflock --fallback $server job touch ran
		netflock --schedule @daily job touch ran
		netflock --crontab shop.cron shop
		netflock --crontab shop.cron --loop shop
		netflock 9
		netflock acquire --ttl 1h job
		netflock renew job token
		netflock held job token
		netflock release job token
		netflock status
		netflock status --names
		netflock history job
		netflock reset job
		netflock --pause 1h job
		netflock reset-all --dry-run
		netflock doctor
		flock file touch ran
		flock 9
	END
}

@test "without a URL, every form that needs a server is refused" {
	needs_namespaces
	local form before
	before=$(connections)
	while read -r form; do
		isolated $form </dev/null
		assert_equal "$status" 78 "status of '$form'"
		assert_output ''
		stderr=${stderr%; the command was not run}
		BEGINS="${form%% *}: " assert_said_only no-server file=conf
	done < <(forms)
	[ ! -e ran ] || fail "a command was run"
	assert_equal "$(connections)" $((before + 1)) "connections, with that of this question"
}

@test "the assignment that the message shows for REDIS_URL works" {
	export REDIS_URL=$server
	try job true
	[[ $stderr =~ set\ ([^ ]*)\ if ]] || fail "$stderr"
	assert_equal "$(sh -c "${BASH_REMATCH[1]} ./netflock job echo ran")" ran
}

@test "the forms that need no server work without a URL" {
	local form
	needs_namespaces
	echo 'flock-paths = /elsewhere/*' >conf
	while read -r form; do
		isolated $form </dev/null
		assert_equal "$status $stderr" '0 ' "$form"
	done <<-END
		netflock --help
		netflock --version
		netflock help status
		netflock doctor --show-config
		netflock --crontab shop.cron --dry-run shop
		netflock --url file:. job true
		netflock --unlock 9
		flock --version
		flock file true
		flock -u 9
	END
}

# Runs in a network namespace, which has the port 6379 to itself.
with_local_server() {
	ip link set lo up
	"$TESTS/lib/tools/redis-server.sh" --bind 127.0.0.1 --save '' >server.log &
	trap 'kill $!; wait' EXIT
	./netflock --if-unreachable wait --wait 60 job echo ran
}

@test "the line that the message shows for a local server works" {
	needs_namespaces
	isolated netflock job true
	[[ $stderr =~ add\ \'(.*)redis://HOST\'\ to\ conf\ \(([^ ]*) ]] || fail "$stderr"
	echo "${BASH_REMATCH[1]}${BASH_REMATCH[2]}" >conf
	export -f with_local_server
	run --separate-stderr unshare --net bash -ec with_local_server 3>&- 4>&-
	assert_status 0
	assert_output ran
}
