#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=options,releases
# The settings, exit statuses, environment and JSON of the last release still work. Its program gives the expected values.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../../lib/bats/common
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release
	cd "$BATS_TEST_TMPDIR" || return
}

settings() { netflock doctor --show-config --json --config "$PWD/conf"; }

# try_setting KEY: if the release accepts ./conf, append its settings to before/KEY, and the current program's to after/KEY.
try_setting() {
	NETFLOCK_URL='' old settings >accepted 2>/dev/null || return 0
	echo "$(<accepted)" >>"before/$1"
	NETFLOCK_URL='' settings >>"after/$1"
}

# from_file DIRECTORY/KEY...: {KEY: [each of its settings that is no default]}.  jq is slow to start, so it gets all files at once.
from_file() {
	jq -cn 'reduce (inputs | (input_filename | split("/")[1]) as $key | .[] | select(.key == $key and .from != "default")) as $setting
		({}; .[$setting.key] += [$setting])' "$@"
}

@test "every setting that a configuration file could have keeps its value" {
	mkdir before after
	(umask 077 && echo secret >file && : >conf)
	keys=$(old settings | jq -r '.[].key' | grep -vx password)
	assert_equal "$(wc -l <<<"$keys")" 50 keys
	for key in $keys; do
		other=''
		case $key in
		poll) other=protocol=redis-py ;;
		user) other=password-file=$PWD/file ;;
		signal-expire) other=protocol=python-redis-lock ;;
		cacert | sni | insecure) other=url=rediss://db ;;
		cert) other=$'url=rediss://db\n'key=$PWD/file ;;
		key) other=$'url=rediss://db\n'cert=$PWD/file ;;
		esac
		for value in yes no 3 1.5 2m skip run warn json HUP redis-py "$PWD/file" rediss://u:p@db:7000/2 'a # b'; do
			printf '# comment\n\n %s =\t%s \n%s' "$key" "$value" "$other" >conf
			try_setting "$key"
		done
	done
	before=$(from_file before/*)
	assert_equal "$(jq -r 'keys[]' <<<"$before" | sort)" "$(sort <<<"$keys")" "keys with an accepted value"
	assert_json_kept "$before" "$(from_file after/*)"
}

check_statuses() {
	local expected args
	$R FLUSHALL
	hold busy
	$R SADD 'netflock:{set}' member
	while read -r expected args; do
		status=0
		eval "netflock $args" </dev/null || status=$?
		assert_equal "$status" "$expected" "$NETFLOCK $args"
	done <<-'EOF'
		0 job -- true
		3 job -c 'exit 3'
		143 job -c 'kill $$'
		64 --no-such-option job -- true
		64 job -- "$NETFLOCK" job -- true
		69 -u "unix://$PWD/none" --connect-timeout 100ms job -- true
		75 -n busy -- true
		9 -w 0 -E 9 busy -- true
		76 job -- sh -c '"$0" reset job; exec sleep 100' "$NETFLOCK"
		77 -u "unix://nobody:wrong@$SERVER_DIR/s" job -- true
		78 set -- true
		78 --config none job -- true
		124 -T 50ms job -- sleep 100
		126 job -- /dev/null
		127 job -- ./none
		0 status -q busy
		1 status -q job
		1 reset job
		1 held job token
		1 renew job token
		1 release job token
		75 acquire -t 30s -n busy
	EOF
	release_holder
}

@test "exit statuses are the same" {
	old check_statuses
	new check_statuses
}

@test "the command's environment is the same" {
	environment() { netflock -t 1m --slots 2 "$lock" -- env | grep ^NETFLOCK_ | sed -E 's/(TOKEN|FENCE|WAITED_MS|CHAIN)=.+/\1/' | sort; }
	old environment >before
	grep -x NETFLOCK_FENCE before
	assert_equal "$(environment | comm -23 before -)" ""
}

@test "the JSON of doctor, --report and --log keeps its fields" {
	old netflock acquire -t 1h --reason why "$lock"
	for side in old new; do
		$side netflock doctor --json | jq 'INDEX(.check) | map_values(.advice |= tostring)' >$side.doctor
		$side netflock -v --log json --report $side.ran free -- true 2>$side.lines
		$side netflock -v --log json --report $side.busy -n -E 0 "$lock" -- true 2>>$side.lines
		jq -s 'INDEX(.event)' $side.lines >$side.log
	done
	for file in doctor ran busy log; do
		assert_json_kept "$(<old.$file)" "$(<new.$file)" finding advice level message text time pid fence token \
			began acquired started ended renewals {waited,held,ran}_ms
	done
}
