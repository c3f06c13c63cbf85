#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=operator,docs
# What a message suggests works as printed.
# shellcheck disable=SC2153,SC2154,SC2030,SC2031,SC2016,SC2034,SC2086  # the helpers set variables; inner shells expand their words
load ../../lib/bats/common
load ../../lib/bats/by_hand
load ../../lib/bats/process
load ../../lib/bats/suggested
load ../../lib/bats/syslog

MONTHLY=(--schedule @monthly --grace 32d)

setup() {
	common_setup
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	[ -z "${OPEN:-}" ] || rm -r "$OPEN"
	common_teardown
}

# assert_ran: the file "ran" was created since the last call.
assert_ran() { rm ran || fail "nothing ran for: $ADVICE" "$stderr"; }

# ---------------------------------------------------------------------------------------------- calls that free a lock

# hold_after_reset NAME: its command ignores the signal.
hold_after_reset() {
	hold "$1" "${AT[@]}" --signal WINCH --stop-timeout 1h
	netflock reset "${AT[@]}" -q -- "$1"
}

@test "reset --now frees a lock that is still held after a reset, whatever its name" {
	use_options --prefix app
	for name in "$lock" 'App\Job' '$(id) "x"' 'größe;' "$(printf 'x%.0s' {1..150})"; do
		hold_after_reset "$name"
		try "${AT[@]}" -n "$name" true
		follow "$CALL frees it"
		assert_obtainable "$name"
		release_holder
	done
}

@test "reset frees a lock that never expires" {
	use_options
	lock=${lock%'*'} # acquire takes no pattern
	for protocol in redis-py python-redis-lock; do
		AT=(--url "$URL" --protocol "$protocol")
		netflock acquire "${AT[@]}" --ttl none "$lock"
		try "${AT[@]}" -n "$lock" true
		follow "is gone, use $CALL\)"
		assert_obtainable
	done
}

# --------------------------------------------------------------------------------------------------------------- files

@test "chmod makes a refused file acceptable" {
	local mode content call file="it's my file"
	$R ACL SETUSER app on '>secret' '~*' '&*' +@all
	while IFS='|' read -r mode content call; do
		echo "$content" >"$file"
		chmod "$mode" "$file"
		paste_line "netflock ${call/FILE/\"$file\"}"
		assert_status 78
		follow '(chmod [^;)]*)'
		paste_line "netflock ${call/FILE/\"$file\"}"
		assert_status 0
	done <<-END
		644|secret|--user app --password-file FILE $lock true
		666|ttl = 1m|--config FILE $lock true
		644|url = unix://app:secret@$SERVER_DIR/s|--config FILE $lock true
		666|@yearly true|--crontab FILE $lock
	END
	$R ACL DELUSER app
}

@test "chmod is not suggested for a path that is another file in the user's shell" {
	echo secret >password
	try --password-file /dev/stdin "$lock" true <password
	assert_stderr_matches 'chmod 600 FILE(;|$)'
}

# -------------------------------------------------------------------------------------------------------- usage errors

@test "the call that a usage error spells out runs the command" {
	local call advice
	while IFS='|' read -r call advice; do
		paste_line "netflock $call"
		follow "$advice" "'SHELL COMMAND'='cd . && touch ran'" 'COMMAND=touch ran' "NAME=$lock" '...=ran'
		assert_ran
	done <<-'END'
		job|: (netflock NAME COMMAND)$
		release job touch ran|: (netflock run .*)
		--name job job touch ran|with a command: (.*)
		job -ctrue|: (netflock NAME .*)
		job 'touch ran'|needs -c: ([^)]*)
		'touch ran'|is missing: ([^)]*)
	END
}

@test "the calls that a usage error gives for a descriptor lock and unlock it" {
	local unlock
	exec 9>file
	for unlock in '--unlock job' '-u 9'; do
		try --name job job true
		follow 'needs a descriptor: ([^;]*)' "NAME=$lock" FD=9
		lock_is_held
		try $unlock
		follow 'a descriptor: ([^;]*)' FD=9
		wait_until assert_free
	done
	exec 9>&-
}

@test "the word that a hint offers for a mistyped one is accepted" {
	local word rest token
	netflock "${MONTHLY[@]}" "$lock" true
	token=$(netflock acquire -t 30s "$lock.token")
	while read -r word rest; do
		by_hand "$word"
		suggested "did you mean '([^']*)'"
		[[ $ADVICE == netflock* ]] || ADVICE="netflock $ADVICE"
		paste_line "${ADVICE/DUR/1h} $rest"
		assert_status 0 || fail "of: $ADVICE $rest"
	done <<-END
		stauts --all
		--status --all
		ls
		logs $lock
		disable $lock
		unpause $lock
		extend $lock.token $token
		lock $lock.other
		unlock $lock.other
		start $lock true
		version
		retire $lock
		--nonblok $lock true
	END
	try status --al1
	suggested "did you mean '([^']*)'"
	netflock status "$ADVICE"
	try status --name x
	suggested "takes no option .*did you mean '([^']*)'"
	netflock status "$ADVICE"
	try unlock "$lock.token" "$token"
	suggested "or '([^']*)'"
	paste_line "$ADVICE $lock.token $token"
	assert_status 0
	try help stauts
	suggested "did you mean '([^']*)'"
	netflock help "$ADVICE"
	try --schedule daily "$lock" true
	suggested "did you mean '([^']*)'"
	netflock --schedule "$ADVICE" --grace 2d "$lock" true
	echo 'tttl = 1m' >conf
	try --config conf "$lock" true
	suggested "did you mean '([^']*)'"
	echo "$ADVICE = 1m" >conf
	netflock --config conf "$lock" true
}

@test "the help that a message points to exists" {
	local call advice
	while IFS='|' read -r call advice; do
		paste_line "netflock $call 2>&1"
		stderr=$output
		follow "$advice" SUBCOMMAND=status
		assert_output_matches '^Usage: netflock'
	done <<-'END'
		-n|see (netflock .*)
		status --attempts 2|see (netflock .*)
		--help|\('(netflock --help [^']*)'
		--help|\('(netflock help [^']*)'
		--help|see '(netflock help [^']*)'
	END
}

# ------------------------------------------------------------------------------------------------------ options to add

@test "the smallest --ttl that works does, and a shorter one does not" {
	for times in '-k 1m' '--io-timeout 20s' '-k 1500ms --io-timeout 777ms'; do
		try --ttl 2s $times "$lock" touch ran
		suggested 'the smallest --ttl that works is ([0-9]+m?s)'
		try --ttl "$ADVICE" $times "$lock" touch ran
		assert_ran
		try --ttl "$((${ADVICE%%[ms]*} - 1))${ADVICE##*[0-9]}" $times "$lock" true
		assert_status 64
	done
}

@test "the --url that the help of -h gives leads to the server" {
	server_tcp
	NETFLOCK_URL=unix://$PWD/absent
	by_hand -h db1 status
	suggested 'to name a server, use (.*)'
	paste_line "netflock ${ADVICE/HOST:PORT/127.0.0.1:$SERVER_PORT} status"
	assert_status 0
}

@test "--rerun runs a job that was skipped, or called without its schedule" {
	netflock "${MONTHLY[@]}" "$lock" true
	by_hand "${MONTHLY[@]}" "$lock" touch ran
	suggested 'add (--[a-z]+) to run it now'
	try "$ADVICE" "${MONTHLY[@]}" "$lock" touch ran
	assert_ran
	try --rerun "$lock" touch ran
	suggested 'add (--[a-z]+) to its unchanged line'
	try "$ADVICE" "${MONTHLY[@]}" "$lock" touch ran
	assert_ran
}

@test "with another NAME and --with, two programs run in turn for one due time" {
	lock="$lock it's"
	netflock "${MONTHLY[@]}" "$lock" uname
	try "${MONTHLY[@]}" "$lock" touch ran
	suggested 'another NAME and (--with .*), and give both (-w [0-9a-z]+)'
	ADVICE+=" ${BASH_REMATCH[2]}"
	hold "$lock"
	background paste_line "netflock ${MONTHLY[*]} $ADVICE second touch ran"
	wait_for_waiters 1
	[ ! -e ran ]
	release_holder
	finish
	assert_ran
}

@test "with the --ttl of acquire, renew extends the lease" {
	local token
	token=$(netflock acquire --protocol redis-py --ttl 1h "$lock")
	$R EXPIRE "$lock" 600
	try renew --protocol redis-py "$lock" "$token"
	suggested 'give renew the same (--[a-z]+) as acquire'
	try renew --protocol redis-py "$ADVICE" 1h "$lock" "$token"
	assert_silent
	assert_between "$($R TTL "$lock")" 601 3600
}

@test "doctor with a NAME accepts a user who has only that lock" {
	$R ACL SETUSER one on '>secret' "~netflock:{$lock}*" '&*' +@all
	export NETFLOCK_URL=unix://one:secret@$SERVER_DIR/s
	try doctor
	assert_status 1
	stderr=$output
	follow 'name one: ([^)]*)' "NAME=$lock"
	$R ACL DELUSER one
}

# ------------------------------------------------------------------------------------------------------- other users

# bats test_tags=long
@test "reset --now frees a lock that a hidden process keeps" {
	needs_root
	needs_preload
	local agent='import ctypes, os, time; ctypes.CDLL(None).prctl(4, 0, 0, 0, 0); print(os.getpid(), flush=True); time.sleep(600)'
	server_tcp
	NETFLOCK_URL=$SERVER_TCP
	use_options --prefix app
	OPEN=$(mktemp -d /tmp/log.XXXXXX)
	BATS_TEST_TMPDIR=$OPEN logger_start
	chmod 777 "$OPEN" "$LOGSHIM"
	mkfifo go
	# That user may not search our directories.  Like ssh-agent, the process makes itself undumpable.
	AGENT=$agent background setpriv --reuid 65534 --regid 65534 --clear-groups sh -c \
		'LD_PRELOAD=/proc/self/fd/8 /proc/self/fd/7 -k 100ms "$@" 9 && read -r _ <&6 && setsid -f /usr/bin/python3 -c "$AGENT" | head -n 1' \
		sh "${AT[@]}" --name "$lock" 6<>go 7<"$NETFLOCK" 8<"$TOOLS/logshim.so" 9>file
	wait_until eval '! no_keeper'
	wait_for_survey
	unseen eval 'echo >go; finish'
	netflock reset "${AT[@]}" -q "$lock"
	wait_for_line "$LOG" 'let other hosts in'
	stderr=$(grep 'let other hosts in' "$LOG")
	follow "let other hosts in with $CALL"
	assert_obtainable
	wait_until no_keeper
	kill "$(<"$OUT")"
	logger_end
}

# bats test_tags=long
@test "sudo before netflock or the link keeps the lock and can stop the command, on the conditions that are named" {
	needs_namespaces
	needs_root
	server_tcp
	cat >system <<-'END'
		# Private copies of what is changed.
		mkdir layers
		mount -t tmpfs layers layers
		for directory in /etc /usr; do
			mkdir "layers$directory" "layers$directory.work"
			mount -t overlay -o "lowerdir=$directory,upperdir=layers$directory,workdir=layers$directory.work" own "$directory"
		done
		install -D "$1" /usr/local/bin/netflock
		install -d -m 777 /usr/job /usr/link
		ln -s ../local/bin/netflock /usr/link/flock
		echo 'nobody ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/test
		user() { PATH=/usr/link:$PATH setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
		cd /usr/job
		user sh -c 'netflock job sudo sh -c "until [ -s said ]; do sleep 0.05; done" 2>said'
		cat said >&2

		echo "url = $NETFLOCK_URL" >"$(grep -o '/etc/[a-z.]*' said)"
		echo 'Defaults secure_path=/usr/link:/usr/local/bin:/usr/bin:/bin' >>/etc/sudoers.d/test
		user sudo netflock -n /usr/job/held true 2>/dev/null || echo $?
		user sudo flock -n /usr/job/held true || echo $?
		user sudo netflock -q -T 100ms job sleep 600 || echo $?
	END
	hold /usr/job/held
	run --separate-stderr unshare --mount env -u NETFLOCK_CONFIG "NETFLOCK_URL=$SERVER_TCP" PATH=/usr/local/bin:/usr/bin:/bin \
		sh -e system "$NETFLOCK" 3>&- 4>&-
	release_holder
	assert_said unkillable lock=job what=command
	assert_output $'75\n1\n124'
}
