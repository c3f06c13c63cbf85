#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# What was stored by netflock 1.0.0, or written for it, still works. The released program gives the expected values.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086
load ../cli/common
load released

setup() {
	common_setup
	$R FLUSHALL
	use_release 02ab648
	cd "$BATS_TEST_TMPDIR" || return
}

PROTOCOLS="python-redis-lock redis-py redilock portalocker"

# The released client_user.py loads the released Lua scripts.
python_turn() {
	PYTHONPATH=$RELEASED/contrib background /usr/bin/python3 -B "$RELEASED/tests/interop/client_user.py" "$lock" "$1" once
}
turn_by() { if [ "$1" = python ]; then python_turn "$2"; else "$1" take_turn "$2"; fi; }

@test "history, --once-per, --min-hold, slots and tokens open in both directions" {
	for sides in "old new" "new old"; do
		read -r writer reader <<<"$sides"
		$R FLUSHALL
		$writer netflock --once-per 1d --reason why daily -- true
		$writer try daily -- false
		$writer netflock --min-hold 1h kept -- true
		token=$($writer netflock acquire -t 1h --slots 2 --with other slots)
		assert_same_json history
		assert_same_json status daily kept slots other
		for args in "--once-per 1d daily" kept slots other; do
			$reader try -n $args -- true
			assert_status 75
		done
		assert_equal "$($reader netflock -n --slots 2 slots -c 'echo $NETFLOCK_SLOT')" 1
		$reader netflock renew -t 2h slots "$token"
		$reader netflock release slots "$token"
		$writer netflock -n other -- true
	done
}

@test "both programs and the old Python client get one lock in order of arrival" {
	local pids=() labels=()
	old hold "$lock"
	# Each kind of client hands over to each other kind.
	for side in new python old python new old new; do
		labels+=("$side${#pids[@]}")
		turn_by $side "${labels[-1]}"
		pids+=("$PID")
		wait_for_waiters ${#pids[@]}
	done
	[ ! -e "$TURNS" ]
	release_holder
	assert_exits 0 "${pids[@]}"
	assert_turns "${labels[@]}"
	assert_free
}

@test "they do not overlap when they all arrive together" {
	local pids=() labels=()
	for side in {,,,,,,,}{python,old,new}; do
		turn_by $side turn
		pids+=("$PID") labels+=(turn)
	done
	assert_exits 0 "${pids[@]}"
	assert_turns "${labels[@]}"
}

@test "each program excludes the other with every protocol and with files, and resets its lock" {
	for option in $(printf -- '--protocol=%s ' netflock $PROTOCOLS) "--url=file:$PWD"; do
		for sides in "old new" "new old"; do
			read -r first second <<<"$sides"
			$first hold "$lock" "$option"
			$second try -n "$option" "$lock" -- true
			assert_status 75
			release_holder
			assert_status 0
		done
	done
	for sides in "old new" "new old"; do
		read -r first second <<<"$sides"
		$first hold "$lock"
		$second netflock reset "$lock"
		assert_exits 76 "$HOLDER"
	done
}

# One line for each subcommand, spelling of an option, and suggested value.
options() {
	netflock --dump-options | awk -F '\t' '$1 == "option" {
		split($2, names, ","); split($8, values, " ")
		for (n in names) {
			print $4, names[n], ($6 == "" ? "flag" : "value")
			for (v in values) print $4, names[n], "=" values[v]
		}
	}' | sort
}

@test "every subcommand keeps its options, and no lock name has become a subcommand" {
	old options | grep -x 'run --timeout value'
	assert_equal "$(comm -23 <(old options) <(options))" ""
	assert_equal "$(subcommands | sort)" "$(old subcommands | sort)"
}

@test "every setting that a configuration file could have keeps its value" {
	settings() { netflock doctor --show-config --json --config "$PWD/conf"; }
	(umask 077 && echo secret >file && : >conf)
	keys=$(old settings | jq -r '.[].key' | grep -vx password)
	assert_equal "$(wc -l <<<"$keys")" 44 keys
	for key in $keys; do
		before='' after='' other=''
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
			accepted=$(NETFLOCK_URL='' old settings 2>/dev/null) || continue
			before+=$accepted
			after+=$(NETFLOCK_URL='' settings)
		done
		from_file="map(.[] | select(.key == \"$key\" and .from != \"default\"))"
		assert_json_kept "$(jq -s "$from_file" <<<"$before")" "$(jq -s "$from_file" <<<"$after")" || fail "key: $key"
	done
}

@test "exit statuses are the same" {
	local expected args
	hold busy
	$R SADD 'netflock:{set}' member
	while read -r expected args; do
		for side in old new; do
			status=0
			eval "$side netflock $args" </dev/null || status=$?
			assert_equal "$status" "$expected" "$side $args"
		done
	done <<-'EOF'
		0 job -- true
		3 job -c 'exit 3'
		143 job -c 'kill $$'
		64 --no-such-option job -- true
		64 job -- "$OLD" job -- true
		69 -u "unix://$PWD/none" --connect-timeout 100ms job -- true
		75 -n busy -- true
		9 -w 0 -E 9 busy -- true
		76 job -- sh -c '"$0" reset job; exec sleep 100' "$OLD"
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
		75 acquire -n busy
	EOF
	release_holder
}

@test "the command's environment is the same" {
	environment() { netflock -t 1m --slots 2 "$lock" -- env | grep ^NETFLOCK_ | sed -E 's/(TOKEN|FENCE|WAITED_MS|CHAIN)=.+/\1/' | sort; }
	old environment >before
	grep -x NETFLOCK_FENCE before
	assert_equal "$(environment | comm -23 before -)" ""
}

@test "the JSON of status, doctor, --report and --log keeps its fields" {
	netflock "$lock" -- true
	token=$(netflock acquire -t 1h --reason why "$lock")
	take_turn waiter
	wait_for_waiters 1
	assert_same_json status
	for side in old new; do
		$side netflock doctor --json | jq 'INDEX(.check) | map_values(.advice |= tostring)' >$side.doctor
		$side netflock -v --log json --report $side.ran free -- true 2>$side.lines
		$side netflock -v --log json --report $side.busy -n -E 0 "$lock" -- true 2>>$side.lines
		jq -s 'INDEX(.event)' $side.lines >$side.log
	done
	for file in doctor ran busy log; do
		assert_json_kept "$(<old.$file)" "$(<new.$file)" finding advice level message time pid fence token \
			began acquired started ended renewals {waited,held,ran}_ms
	done
	netflock release "$lock" "$token"
	assert_exits 0 "$PID"
}

@test "the documented ACL lines suffice" {
	create_released_users netflock-security.7
	exercise_users new
	as_user nf-run --once-per 1d --min-hold 1m --with other daily -- true
	token=$(as_user nf-run acquire --pid $$ "$lock")
	for command in renew held release; do as_user nf-run $command "$lock" "$token"; done
	for protocol in $PROTOCOLS; do
		user=nf-python
		[ "$protocol" != portalocker ] || user=nf-portalocker
		terms 3000
		REDISCLI_AUTH=PASSWORD hold "$lock" $TERMS --user $user --protocol "$protocol"
		background as_user $user --protocol "$protocol" "$lock" -- true
		as_user $user status -q --protocol "$protocol" "$lock"
		as_user $user reset --protocol "$protocol" "$lock"
		assert_exits 76 "$HOLDER"
		assert_exits 0 "$PID"
	done
}
