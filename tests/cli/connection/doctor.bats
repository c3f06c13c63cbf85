#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# netflock doctor: each thing that can be wrong with a server, or with what we may do there, is found and told.
# shellcheck disable=SC2154,SC2034,SC2314,SC2016,SC2030,SC2031,SC2086,SC2251
load ../../lib/bats/common
load ../../lib/bats/rights
load ../../lib/bats/proxy
load ../../lib/bats/certificates

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs ENDING
	local names='subjectAltName=DNS:localhost,IP:127.0.0.1'
	mkdir "$CERTS"
	certificates_ca ca
	certificates_make good "$names"
	ENDING=$(date -u -d '+9 days' +%F) # once: midnight may come
	certificates_make ending "$names" ca 20250101000000Z "${ENDING//-/}120000Z"
	tls_setup_file
}
setup() {
	common_setup
	$R FLUSHALL >/dev/null
	server_set appendonly yes appendfsync always
}
teardown() {
	proxy_end
	server_set appendonly no
	server_shows good
	$R ACL DELUSER jobs nf-run nf-status nf-reset nf-reset-all >/dev/null
	common_teardown
}

doctor() { try doctor "$@"; }
# assert_finding CHECK LEVEL [MESSAGE [WORD=VALUE]...]: the line about CHECK says this.
assert_finding() {
	local line text='.*'
	line=$(grep -E "^[a-z]+ +$1: " <<<"$output") || fail "no finding about $1:" "$output"
	assert_equal "$(awk '{ print $1 }' <<<"$line")" "$2" "level of '$line'"
	[ $# = 2 ] || text=$(BEGINS='' sentence "${@:3}")
	[[ ${line#*: } =~ ^$text$ ]] || fail "$1: '${line#*: }'" "does not match: '$text'"
}
levels() { awk '{ print $1 }' <<<"$output" | sort | uniq -c | awk '{ print $2 $1 }' | xargs; }

@test "a server that is fit: every line is ok but for the address, which other hosts do not share; the status is 0" {
	doctor
	assert_status 0
	assert_equal "$stderr" ""
	assert_equal "$(levels)" "ok18 warning1"
	assert_equal "$(sed -E 's/^[a-z]+ +([a-z-]+): .*/\1/' <<<"$output" | xargs)" \
		"reach tls login server role latency clock memory clients eviction persistence snapshots outage run status reset reset-all history flock"
	assert_finding reach warning not-shared finding=@reached server="$SERVER_DIR/s"
	assert_finding tls ok no-tls-needed
	assert_finding login ok login-without-password user=default
	assert_finding server ok server-is kind~'redis|valkey|redict' version~'[0-9.]+' mode=standalone
	assert_finding role ok master
	assert_finding latency ok latency median~'[0-9.]+ms' count=7 most~'[0-9.]+ms'
	assert_finding clock ok clock-agrees
	assert_finding memory ok memory-unlimited
	assert_finding clients ok clients count~'[0-9]+' most~'[0-9]+'
	assert_finding eviction ok evicts-nothing
	assert_finding persistence ok logs-every-change when=always
	assert_finding outage ok survives time=21s lease=30s
	assert_finding run ok has-all-rights user=default
	assert_finding reset-all ok has-all-rights user=default
	assert_equal "$($R DBSIZE)" 0 "keys that the proof has left"
}

# Whatever keeps run from taking a lock is a problem.
assert_run_and_doctor_agree() {
	try --connect-timeout "$(lasting 200)ms" "$@" "$lock" -- true
	[ "$status" != 0 ] || fail "run works: $1"
	doctor -q --connect-timeout "$(lasting 200)ms" "$@"
	assert_status 1
	doctor --connect-timeout "$(lasting 200)ms" "$@"
	assert_output_matches "problem"
}

# bats test_tags=long
@test "whatever a server answers to run that keeps it from a lock, doctor finds it, too" {
	local answer
	# A transient error, a redirect that leads nowhere, and an unknown error.  unit/redis/test_reply.c has the rest.
	for answer in "LOADING Redis is loading the dataset in memory" "MOVED 1 127.0.0.1:$(free_port)" "WHATEVER new servers say"; do
		proxy "evalsha ([^n]|n[^o]) => reply -$answer"
		assert_run_and_doctor_agree -u "$PROXY"
	done
	proxy "evalsha => reply +OK"
	assert_run_and_doctor_agree -u "$PROXY"
	# It takes a lock, but cannot give it back.
	proxy "evalsha#3+ => reply -MISCONF no"
	doctor -q --connect-timeout "$(lasting 200)ms" -u "$PROXY"
	assert_status 1
}

@test "nothing is left on the server, and nothing of others is touched" {
	local before
	$R SET other x >/dev/null
	hold "$lock"
	background "$NETFLOCK" "$lock" -- true
	wait_for_waiters 1
	$R SET "netflock:{doctor}" x >/dev/null
	contents() { $R KEYS '*' | sort; lock_fence; $R ZRANGE "netflock:{$lock}:queue" 0 -1 WITHSCORES; }
	before=$(contents)
	doctor
	assert_status 0
	doctor "$lock"
	assert_status 0
	assert_equal "$(contents)" "$before" "what is on the server"
	release_holder
	assert_status 0
	finish
	assert_status 0
}

@test "a database that the user may not use is named, and not mistaken for missing commands (Valkey 9.1, emulated)" {
	local denied='reply -NOPERM No permissions to access database'
	proxy "(eval|type|get|set|del|pexpire|h[gsd]|z|l|scan) => $denied" "select => $denied"
	doctor -u "$PROXY"
	assert_status 1
	assert_finding run problem refuses why=@no-database-right db=0 user=default
	[[ $output != *lacks* ]] || fail "$output"
	try -u "$PROXY?db=2" "$lock" -- true
	assert_status 77
	assert_said_only lock-not-run trouble=@refuses why=@no-database-right db=2 user=default
}

# ---------------------------------------------------------------------------------------------------------------- TLS

@test "TLS: version, cipher and how long the certificate lasts" {
	local cipher=(version~'TLSv1\.[23]' cipher~'[A-Z0-9_-]+')
	use_tls
	doctor --cacert "$CERTS/ca.pem"
	assert_status 0
	assert_finding tls ok certificate-ends "${cipher[@]}" date=2045-12-31 days~'[0-9]+'
	server_shows ending
	doctor --cacert "$CERTS/ca.pem"
	assert_status 0
	assert_finding tls warning renew-certificate finding=@certificate-ends "${cipher[@]}" date="$ENDING" days~'[89]'
	doctor --insecure
	assert_status 0
	assert_finding tls warning not-verified "${cipher[@]}"
	doctor --cacert "$CERTS/ca.pem" -u "$NETFLOCK_URL?ssl_check_hostname=false"
	assert_finding tls warning not-verified "${cipher[@]}"
}
use_tls() { NETFLOCK_URL=rediss://127.0.0.1:$TLS_PORT; }

@test "TLS: a wrong password does not turn it into none" {
	use_tls
	$R ACL SETUSER jobs on '>s3cret' >/dev/null
	REDISCLI_AUTH=wr0ng doctor --user jobs --cacert "$CERTS/ca.pem" --connect-timeout 2s
	assert_status 1
	assert_finding tls ok certificate-ends version~'TLSv1\.[23]'
	assert_finding login problem refuses-user user=jobs why=@wrong-password error~'WRONGPASS .*'
}

@test "TLS: a server that is not trusted, and a file that is not there" {
	use_tls
	doctor --connect-timeout 2s
	assert_status 1
	assert_finding reach warning not-shared finding=@reached-at server="127.0.0.1:$TLS_PORT" ip=127.0.0.1
	assert_finding tls problem not-trusted server="127.0.0.1:$TLS_PORT"
	doctor --cacert /nowhere
	assert_status 1
	assert_finding tls problem unusable kind='CA certificate' file=/nowhere
}

# ------------------------------------------------------------------------------------------------------------- rights

# Those whose line the manual has; the lines for the locks of libraries are no subcommand's.
subcommands_with_rights() {
	local words
	words=$(sed -n 's/^    redis-cli ACL SETUSER nf-\([a-z-]*\) .*/\1/p' "$HERE/docs/security.md" | grep -vx -e python -e portalocker)
	[ "$(wc -w <<<"$words")" -ge 4 ] || fail "the manual's lines are not understood" >&2
	echo $words
}
as() {
	local user=$1
	shift
	REDISCLI_AUTH=PASSWORD doctor --user "$user" "$@"
}
# "LEVEL TEXT" of CHECK.
finding() { sed -nE "s/^([a-z]+) +$1: /\1 /p" <<<"$output"; }

@test "lines are wrapped at the width, except in a pipe and in JSON" {
	local whole
	$R CONFIG SET appendonly no >/dev/null
	doctor
	whole=$(grep persistence: <<<"$output")
	assert_between "${#whole}" 200 1000
	COLUMNS=60 doctor
	assert_between "$(grep -vF "$SERVER_DIR" <<<"$output" | wc -L)" 50 60
	assert_equal "$(grep -cvE '^([a-z]+ +[a-z-]+:| {9}[^ ])' <<<"$output")" 0 "lines without a level or an indent"
	assert_equal "$(sed -z 's/\n \{9\}/ /g' <<<"$output" | grep persistence:)" "$whole"
	COLUMNS=60 doctor --json
	assert_equal "$(grep -cvE '^([][]| \{.*\},?)$' <<<"$output")" 0 "lines that are no whole object"
	COLUMNS=60 doctor --show-config
	assert_between "$(grep -vF "$SERVER_DIR" <<<"$output" | wc -L)" 50 60
	assert_output_line 'ttl +30s +default'
}

@test "rights: who has a line of the manual has all that his subcommand needs" {
	local word words
	for word in $(subcommands_with_rights); do
		mapfile -t words < <(rule nf-$word)
		$R "${words[@]}" >/dev/null
		as nf-$word
		assert_finding $word ok has-all-rights user=nf-$word
	done
	as nf-run
	assert_status 0
	assert_finding eviction unknown eviction-unknown finding=@may-not-ask user=nf-run commands="CONFIG GET, INFO"
	assert_finding persistence unknown persistence-unknown finding=@may-not-ask user=nf-run commands="CONFIG GET"
	assert_finding memory unknown may-not-ask user=nf-run commands="CONFIG GET, INFO"
	assert_finding clients unknown may-not-ask user=nf-run commands="CONFIG GET, INFO"
	assert_finding server ok
	assert_finding role ok master
	assert_finding clock ok
}

# bats test_tags=long
@test "rights: what is told to grant is enough, told at once, and a shell understands it" {
	redis-cli() { command redis-cli -s "$SERVER_DIR/s" "$@"; }
	local line words rules
	mapfile -t words < <(rule nf-status)
	# Keys and channels are only seen with commands, +lpush only with +eval and what deletes.
	for rules in "+@all -del -lpush ~netflock:*" "+@all -del -pexpire -pexpireat -ltrim -lpush ~* &*" "+@all -lpush" "+@all -eval -lpush" \
		"+eval ~netflock:*" "" "${words[*]:5}"; do
		$R ACL SETUSER jobs reset on '>PASSWORD' resetchannels $rules >/dev/null
		as jobs
		line=$(finding run)
		assert_finding run problem lacks-rights user=jobs grant=@grant
		# Pasted into a shell; there is no file to save it to here.
		eval "${line##*; }" >/dev/null
		as jobs
		assert_status 0
		assert_finding run ok has-all-rights user=jobs
	done
	REDISCLI_AUTH=PASSWORD try --user jobs "$lock" -- echo ran
	assert_status 0
	assert_output ran
}

@test "rights: a user with few rights is told each right of the manual's line" {
	local word
	$R ACL SETUSER jobs reset on '>PASSWORD' '~*' '&*' +eval +del >/dev/null
	as jobs
	for word in run status reset-all; do
		assert_equal "$(finding $word | sed 's/;.*//' | grep -o '+[a-z|]*' | sort | xargs)" \
			"$(rule nf-$word | grep '^+' | grep -vx -e +eval -e +del -e +wait | sort | xargs)" "$word"
	done
	assert_equal "$($R DBSIZE)" 0 keys
}

@test "rights: with a NAME, those of one lock; and those of another prefix" {
	$R ACL SETUSER jobs on '>PASSWORD' resetkeys '~netflock:{nightly}*' resetchannels '&netflock:{nightly}*' +@all >/dev/null
	as jobs
	assert_status 1
	assert_finding run problem lacks-rights-to-all user=jobs rights='~netflock:* &netflock:*' grant=@grant \
		rules="'~netflock:*' '&netflock:*'"
	as jobs nightly
	assert_status 0
	assert_finding run ok
	as jobs --prefix jobs nightly
	assert_status 1
	assert_finding run problem lacks-rights user=jobs rights~'~jobs:[{]nightly}\* &jobs:[{]nightly}\*' grant=@grant \
		rules~"'~jobs:[{]nightly}\*' '&jobs:[{]nightly}\*'"
	as jobs 'my lock'
	assert_finding run problem lacks-rights user=jobs rights='~netflock:{my?lock}* &netflock:{my?lock}*' grant=@grant \
		rules="'~netflock:{my?lock}*' '&netflock:{my?lock}*'"
}

# ------------------------------------------------------------------------------------------------------------- output

@test "--json: an array of findings with the keys that the manual says" {
	$R CONFIG SET appendonly no >/dev/null
	doctor --json
	assert_status 0
	python3 - "$output" <<-'END'
		import json, sys
		findings = json.loads(sys.argv[1])
		assert [f["check"] for f in findings] == ["reach", "tls", "login", "server", "role", "latency", "clock", "memory", "clients", "eviction",
		    "persistence", "snapshots", "outage", "run", "status", "reset", "reset-all", "history", "flock"], findings
		assert all(list(f) == ["check", "level", "finding", "advice"] for f in findings)
		assert {f["level"] for f in findings} == {"ok", "warning"}
		assert all((f["advice"] is None) == (f["level"] == "ok") for f in findings), findings
	END
	doctor --json -u /nowhere
	assert_status 1
	python3 -c 'import json, sys; [f, _] = json.loads(sys.argv[1]); assert f["level"] == "problem" and f["check"] == "reach"' "$output"
	doctor --json --show-config
	python3 -c 'import json, sys; s = json.loads(sys.argv[1]); assert all(list(x) == ["key", "value", "from"] for x in s) and len(s) > 25' "$output"
}

@test "-q: only the status" {
	doctor -q
	assert_status 0
	assert_silent
	doctor -q -u /nowhere
	assert_status 1
	assert_silent
	doctor -q --json -u /nowhere
	assert_status 1
	assert_silent
}

@test "what the server says of itself is escaped" {
	proxy 'hello => reply *4\r\n$6\r\nserver\r\n$8\r\n\x1b[31mabc\r\n$7\r\nversion\r\n$3\r\n9.9' 'info => reply -ERR no'
	doctor -u "$PROXY"
	[[ $output != *$'\e'* ]] || fail "$output"
	assert_finding server warning server-of-another-kind finding=@server-is kind='\x1b[31mabc' version=9.9 mode~'.*'
}

@test "an output that cannot be written is an error" {
	run --separate-stderr bash -c '"$NETFLOCK" doctor 3>&- 4>&- >/dev/full'
	assert_status 71
	assert_said_only unwritable why='No space left on device'
}

@test "a key that is in the way of the lock that is named is a problem, as it is for run" {
	local found
	$R RPUSH "netflock:{$lock}" x >/dev/null
	try doctor "$lock"
	assert_status 1
	found=$(finding run)
	try "$lock" -- true
	assert_said_only no-lock key="netflock:{$lock}" type=list
	assert_equal "netflock: $lock: ${found#problem }; the command was not run" "$stderr" "what doctor found"
	$R DEL "netflock:{$lock}" >/dev/null
	hold "$lock"
	try doctor -q "$lock"
	assert_status 0
	release_holder
}
