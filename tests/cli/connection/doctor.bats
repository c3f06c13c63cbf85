#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection
# netflock doctor: each thing that can be wrong with a server, or with what we may do there, is found and told.
# shellcheck disable=SC2154,SC2034,SC2314,SC2016,SC2030,SC2031,SC2086,SC2251
load ../../lib/bats/common
load ../../lib/bats/rights
load ../../lib/bats/fake
load ../../lib/bats/certificates
load ../../lib/bats/examples

setup_file() {
	export CERTS=$BATS_FILE_TMPDIR/certs CLOCKSHIM=$BATS_FILE_TMPDIR/clock ENDING
	local here='subjectAltName=DNS:localhost,IP:127.0.0.1'
	mkdir "$CERTS"
	certificates_ca ca
	certificates_make good "$here"
	ENDING=$(date -u -d '+9 days' +%F) # once: midnight may come
	certificates_make ending "$here" ca 20250101000000Z "${ENDING//-/}120000Z"
	echo 0 >"$CLOCKSHIM"
	export SERVER_PRELOAD=$TOOLS/clockshim.so
	tls_setup_file
	server_tcp
}
setup() {
	common_setup
	$R FLUSHALL >/dev/null
	server_set appendonly yes appendfsync always no-appendfsync-on-rewrite no stop-writes-on-bgsave-error yes
}
teardown() {
	fake_ends
	$R REPLICAOF NO ONE >/dev/null
	server_set maxmemory 0 maxmemory-policy noeviction save '' appendonly no
	server_shows good
	$R ACL DELUSER jobs nf-run nf-status nf-reset nf-reset-all >/dev/null
	echo 0 >"$CLOCKSHIM"
	common_teardown
}

doctor() { try doctor "$@"; }
write_config() { (umask 077 && printf '%s\n' "$@" >"$BATS_TEST_TMPDIR/conf"); }
# assert_finding CHECK LEVEL [MESSAGE [WORD=VALUE]...]: the line about CHECK says this.
assert_finding() {
	local line text='.*'
	line=$(grep -E "^[a-z]+ +$1: " <<<"$output") || fail "no finding about $1:" "$output"
	assert_equal "$(awk '{ print $1 }' <<<"$line")" "$2" "level of '$line'"
	[ $# = 2 ] || text=$(BEGINS='' sentence "${@:3}")
	[[ ${line#*: } =~ ^$text$ ]] || fail "$1: '${line#*: }'" "does not match: '$text'"
}
# The same, and there is no other.
assert_only_finding() {
	assert_finding "$@"
	assert_equal "$(grep -vc '^ok  *flock: ' <<<"$output")" 1 "findings: '$output'; how many"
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
}

# bats test_tags=long
@test "an address that leads each host to itself is a warning, in any spelling; the status is 0" {
	local host
	$R CONFIG SET bind '127.0.0.1 127.0.1.1 ::1' >/dev/null
	for host in localhost 127.0.0.1 127.0.1.1 '[::1]' '[::ffff:127.0.0.1]' 0.0.0.0; do
		doctor -u "redis://$host:$SERVER_PORT"
		assert_status 0
		assert_finding reach warning not-shared finding=@reached-at
	done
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
	local answer answers=("LOADING Redis is loading the dataset in memory" "NOREPLICAS Not enough good replicas to write."
		"MISCONF Errors writing to the AOF file: No space left on device" "READONLY You can't write against a read only replica."
		"MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'." "CLUSTERDOWN The cluster is down"
		"MOVED 1 192.0.2.1:6379" "ASK 1 192.0.2.1:6379" "TRYAGAIN Multiple keys request during rehashing of slot"
		"BUSY Redis is busy running a script." "OOM command not allowed" "ERR max number of clients reached"
		"ERR unknown command 'EVALSHA', with args beginning with: " "ERR nobody has heard of this one" "WHATEVER new servers say")
	for answer in "${answers[@]}"; do
		fake "evalsha ([^n]|n[^o]) => reply -$answer"
		assert_run_and_doctor_agree -u "$FAKE"
	done
	fake "evalsha => reply +OK"
	assert_run_and_doctor_agree -u "$FAKE"
	# It takes a lock, but cannot give it back.
	fake "evalsha#3+ => reply -MISCONF no"
	doctor -q --connect-timeout "$(lasting 200)ms" -u "$FAKE"
	assert_status 1
}

# bats test_tags=long
@test "a server that wants more replicas than it has: a problem, as for run" {
	local found
	needs_min_replicas
	$R CONFIG SET min-replicas-to-write 1 >/dev/null
	assert_run_and_doctor_agree
	found=$(finding run)
	try --connect-timeout "$(lasting 200)ms" "$lock" -- true
	assert_said_only no-replicas server="'$SERVER_DIR/s'"
	assert_equal "netflock: $lock: ${found#problem }; the command was not run" "$stderr" "what doctor found"
	$R CONFIG SET min-replicas-to-write 0 >/dev/null
	doctor -q
	assert_status 0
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

@test "no key is left, not even of the lock that is taken to prove that it can be" {
	$R CONFIG RESETSTAT >/dev/null
	doctor
	assert_status 0
	assert_equal "$($R DBSIZE)" 0 keys
	assert_matches "$($R INFO commandstats | grep -c '^cmdstat_hset:')" 1 "a lock was taken"
}

# bats test_tags=long
@test "a server that cannot be reached is a problem, and the address comes with where it was said" {
	local port
	port=$(free_port)
	doctor -u /nowhere/s
	assert_status 1
	assert_equal "$stderr" ""
	assert_only_finding reach problem not-reached server=/nowhere/s why='no such file or directory' question=@does-it-run \
		source='command line'
	NETFLOCK_URL=redis://127.0.0.1:$port doctor
	assert_status 1
	assert_only_finding reach problem not-reached server="127.0.0.1:$port" why='connection refused' question=@does-it-run \
		source='environment NETFLOCK_URL'
	doctor -u redis://localhost:$port
	assert_status 1
	assert_only_finding reach problem not-reached question=@tried ips~'.*127\.0\.0\.1 \(Connection refused\).*' question=@does-it-run
	doctor -u redis://no.such.host.invalid --connect-timeout 2s
	assert_status 1
	assert_only_finding reach problem not-reached server=no.such.host.invalid:6379 question=@is-the-name-right source='command line'
}

@test "over TCP the address is told" {
	doctor -u "redis://localhost:$SERVER_PORT"
	assert_status 0
	# Behind a name there may be addresses that do not answer.
	assert_finding reach warning not-shared finding=@reached-at server="localhost:$SERVER_PORT" ip~'(127\.0\.0\.1|::1).*'
	assert_finding tls ok no-tls-needed
}

@test "a password that is wrong, missing, or not asked for" {
	$R ACL SETUSER jobs on '>s3cret' '~*' '&*' +@all >/dev/null
	REDISCLI_AUTH=wr0ng doctor --user jobs
	assert_status 1
	assert_finding reach warning
	assert_finding login problem refuses-user server="$SERVER_DIR/s" user=jobs why=@wrong-password error~'WRONGPASS .*'
	[[ $output != *wr0ng* ]] || fail "$output"
	REDISCLI_AUTH=s3cret doctor --user jobs
	assert_status 0
	assert_finding login ok login-with-password user=jobs
	[[ $output != *s3cret* ]] || fail "$output"
	$R CONFIG SET requirepass s3cret >/dev/null
	doctor
	redis-cli -s "$SERVER_DIR/s" -a s3cret --no-auth-warning CONFIG SET requirepass '' >/dev/null
	assert_status 1
	assert_finding login problem refuses server="$SERVER_DIR/s" why=@wrong-password error~'NOAUTH [^.]*'
}

@test "what is no Redis server, and one that stops to answer" {
	fake '.* => reply HTTP/1.1 400 Bad Request'
	doctor -u "$FAKE"
	assert_status 1
	assert_finding server problem not-redis text='HTTP/1.1 400 Bad Request'
	fake 'time#3+ => close'
	doctor -u "$FAKE"
	assert_status 1
	assert_finding server problem stopped-to-answer finding=@closed
	fake 'hello => lose'
	doctor -u "$FAKE" --connect-timeout 100ms
	assert_status 1
	assert_finding server problem no-reply time=100ms
}

# bats test_tags=long
@test "a server that is too old, another kind, a Sentinel, a cluster, one that says nothing" {
	hello() { printf '*8\\r\\n$6\\r\\nserver\\r\\n$%d\\r\\n%s\\r\\n$7\\r\\nversion\\r\\n$%d\\r\\n%s\\r\\n$4\\r\\nmode\\r\\n$%d\\r\\n%s\\r\\n$4\\r\\nrole\\r\\n$6\\r\\nmaster' ${#1} "$1" ${#2} "$2" ${#3} "$3"; }
	# says KIND VERSION MODE LEVEL [MESSAGE]: what HELLO says, what is said of it.
	says() {
		fake "hello => reply $(hello "$1" "$2" "$3")" 'info => reply -ERR no'
		doctor -u "$FAKE"
		assert_finding server "$4" "${5:-server-is}" finding=@server-is kind="$1" version="$2" mode="$3"
	}
	says redis 5.0.14 standalone problem server-too-old
	assert_status 1
	says redis 6.0.16 standalone ok
	says redis 10.0.0 standalone ok
	says valkey 8.0.1 standalone ok
	says redict 7.3.6 standalone ok
	says fancy 1.0.0 standalone warning server-of-another-kind
	says redis 7.0.0 cluster ok
	says redis 7.0.0 sentinel problem server-without-keys
	fake 'hello => reply -ERR unknown command' 'info => reply -ERR no'
	doctor -u "$FAKE"
	assert_status 0
	assert_finding server unknown server-says-nothing
	assert_finding role unknown role-unsaid
	fake 'info => reply +valkey_version:8.1.0'
	doctor -u "$FAKE"
	assert_status 0
}

# bats test_tags=long
@test "a replica takes no locks" {
	$R REPLICAOF 127.0.0.1 1 >/dev/null
	doctor
	assert_status 1
	assert_finding role problem replica master=127.0.0.1:1
	assert_finding run problem server-says text~'READONLY.*'
}

@test "a server that evicts keys" {
	$R CONFIG SET maxmemory-policy allkeys-lru >/dev/null
	doctor
	assert_status 0
	assert_finding eviction warning would-evict policy=allkeys-lru
	$R CONFIG SET maxmemory 1gb >/dev/null
	doctor
	assert_status 1
	assert_finding eviction problem evicts policy=allkeys-lru
	assert_finding memory ok memory-used percent~'[0-9]+'
}

# bats test_tags=long
@test "a server that is full" {
	$R CONFIG SET maxmemory 1 >/dev/null
	doctor
	assert_status 1
	assert_finding memory problem memory-full
	assert_finding run problem server-says text~'OOM.*'
}

# bats test_tags=long
@test "what a restart forgets" {
	$R CONFIG SET appendonly no >/dev/null
	doctor
	assert_status 0
	assert_finding persistence warning may-overlap finding=@saves-nothing time=10s
	$R CONFIG SET save '3600 1' >/dev/null
	doctor
	assert_finding persistence warning may-overlap finding=@saves-snapshots time=10s
}

# bats test_tags=long
@test "a log that a power failure can cut is a warning" {
	local when
	for when in everysec no; do
		server_set appendfsync "$when"
		doctor
		assert_status 0
		assert_finding persistence warning logs-late setting="appendfsync $when" cure='appendfsync always'
	done
	server_set appendfsync always no-appendfsync-on-rewrite yes
	doctor
	assert_finding persistence warning logs-late setting=no-appendfsync-on-rewrite cure='no-appendfsync-on-rewrite no'
}

@test "snapshots whose failure would stop all jobs are a warning" {
	doctor
	assert_finding snapshots ok
	server_set save '3600 1'
	doctor
	assert_status 0
	assert_finding snapshots warning snapshot-stops-jobs
	server_set stop-writes-on-bgsave-error no
	doctor
	assert_finding snapshots ok
}

@test "a database that the user may not use is named, and not mistaken for missing commands (Valkey 9.1, emulated)" {
	local denied='reply -NOPERM No permissions to access database'
	fake "(eval|type|get|set|del|pexpire|h[gsd]|z|l|scan) => $denied" "select => $denied"
	doctor -u "$FAKE"
	assert_status 1
	assert_finding run problem refuses why=@no-database-right db=0 user=default
	[[ $output != *lacks* ]] || fail "$output"
	try -u "$FAKE?db=2" "$lock" -- true
	assert_status 77
	assert_said_only lock-not-run trouble=@refuses why=@no-database-right db=2 user=default
}

# bats test_tags=long
@test "the server's clock is ahead or behind: told, and no problem" {
	echo 5000 >"$CLOCKSHIM"
	doctor
	assert_status 0
	assert_finding clock ok clock-differs time~'5s|4\.99[0-9]s|5\.00[0-9]s' where='ahead of'
	echo -7200000 >"$CLOCKSHIM"
	doctor
	assert_status 0
	assert_finding clock ok clock-far-off finding=@clock-differs time~'2h|1h59m|1h59m59s' where=behind
}

# bats test_tags=long
@test "a single slow reply is reported as the slowest" {
	local timeout_ms
	timeout_ms=$(stretch 2000)
	write_config "io-timeout = ${timeout_ms}ms"
	fake "time#4 => delay $((timeout_ms * 55 / 100)); forward"
	doctor -u "$FAKE" --config "$BATS_TEST_TMPDIR/conf"
	assert_finding latency warning slow finding=@latency most~'[1-9][.0-9]*s'
}

# bats test_tags=long
@test "a slow server" {
	fake 'time => delay 60; forward'
	doctor -u "$FAKE"
	assert_finding latency ok
	write_config 'io-timeout = 500ms'
	doctor -u "$FAKE" --config "$BATS_TEST_TMPDIR/conf"
	assert_status 0
	assert_finding latency warning slow time=500ms finding=@latency median~'([6-9][0-9]|[0-9]{3}).*ms'
}

@test "the direction and the size of a clock's difference are reported" {
	echo 5430000 >"$CLOCKSHIM"
	doctor
	assert_finding clock ok clock-far-off finding=@clock-differs time=1h30m where='ahead of'
	echo -5430000 >"$CLOCKSHIM"
	doctor
	assert_finding clock ok clock-far-off finding=@clock-differs time=1h30m where=behind
}

# microseconds CHECK N: the Nth duration in that finding, which is below a minute.
microseconds() {
	finding "$1" | grep -oE '[0-9.]+m?s' | awk -v n="$2" 'NR == n { printf "%.0f\n", $0 * (/ms/ ? 1e3 : 1e6) }'
}

@test "latency is the median and the slowest request, and the fastest one reads the clock" {
	local median
	# Requests 4, 6 and 7 are fast.
	fake 'time#1 => delay 90; forward' 'time#3 => forward' 'time#4+ => forward' 'time => delay 30; forward'
	doctor -u "$FAKE"
	median=$(microseconds latency 1)
	assert_between "$median" 30000 60000000 median
	assert_between "$(microseconds latency 2)" 90000 60000000 slowest
	assert_finding clock ok clock-agrees
	assert_between "$(microseconds clock 1)" 1 $((median / 2 + 1000)) "the error of the clock"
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
@test "rights: each one of the manual's lines that is missing is named, with the line that gives it" {
	local word right words bad=0 told grant message lacks=$BATS_TEST_TMPDIR/lacks
	for word in $(subcommands_with_rights); do
		# faults/sentinel has +wait, which is needed only there.
		for right in $(rule nf-$word | grep '^[+~&]' | grep -vx +wait); do
			mapfile -t words < <(rule nf-$word | grep -vxF -e "$right")
			$R "${words[@]}" >/dev/null
			as nf-$word
			told=$(finding $word)
			# What cannot be tried without it is granted along.
			case "$word $right" in
			'run +eval' | 'reset +eval' | 'reset-all +eval') grant='+eval +lpush' ;;
			reset*' +publish') grant="'&netflock:*' +publish" ;;
			*[\~\&\|]*) grant="'$right'" ;;
			*) grant=$right ;;
			esac
			for message in lacks-rights lacks-good-rights lacks-rights-to-all; do
				BEGINS='' sentence $message user=nf-$word rights="$right" grant=@grant rules="$grant"
			done >"$lacks"
			grep -qxE -f "$lacks" <<<"${told#* }" || { echo "nf-$word without $right: $told" >&2; bad=1; }
			$R ACL SETUSER nf-$word "$right" >/dev/null
		done
		as nf-$word
		assert_finding $word ok
	done
	assert_equal "$bad" 0 "rights that were not told"
}

# bats test_tags=long
@test "a missing permission is one line, with the command that grants it" {
	examples_setup
	$R ACL SETUSER jobs on '>PASSWORD' resetkeys '~netflock:*' '&*' +@all -hset >/dev/null
	REDISCLI_AUTH=PASSWORD as_shell "netflock doctor --user jobs | grep '^problem'"
	assert_output "problem  run: user 'jobs' lacks +hset; redis-cli ACL SETUSER jobs +hset && redis-cli ACL SAVE"
}

@test "rights: what run cannot do without is a problem, the rest is a warning" {
	$R ACL SETUSER jobs on '>PASSWORD' resetkeys '~netflock:*' '&*' +@all -hset -subscribe >/dev/null
	as jobs
	assert_status 1
	assert_finding run problem lacks-rights user=jobs rights='+hset +subscribe' grant=@grant rules='+hset +subscribe'
	assert_finding status ok
	assert_finding reset warning lacks-rights user=jobs rights=+hset grant=@grant rules=+hset
	$R ACL SETUSER jobs +hset +subscribe -client >/dev/null
	as jobs
	assert_status 0
	assert_finding run warning lacks-good-rights user=jobs rights='+client|setname' grant=@grant rules="'+client|setname'"
}

@test "rights: a user that cannot recall or be recalled has a problem" {
	local rule
	needs_setting acl-pubsub-default
	for rule in resetchannels -subscribe -publish -pubsub; do
		$R ACL SETUSER jobs on '>PASSWORD' resetkeys '~netflock:*' allchannels +@all "$rule" >/dev/null
		as jobs
		assert_status 1
		assert_finding run problem lacks-rights user=jobs grant=@grant
	done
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

# bats test_tags=long
@test "a server that has not all commands" {
	fake 'eval none|evalsha => reply -ERR unknown command '\''EVALSHA'\'', with args beginning with: '
	doctor -u "$FAKE"
	assert_status 1
	assert_finding run problem has-no-command command=evalsha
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
	fake 'hello => reply *4\r\n$6\r\nserver\r\n$8\r\n\x1b[31mabc\r\n$7\r\nversion\r\n$3\r\n9.9' 'info => reply -ERR no'
	doctor -u "$FAKE"
	[[ $output != *$'\e'* ]] || fail "$output"
	assert_finding server warning server-of-another-kind finding=@server-is kind='\x1b[31mabc' version=9.9 mode~'.*'
}

@test "two names, an unknown option, a place where nothing can be written" {
	doctor a b
	assert_status 64
	assert_said_only too-many-words command=doctor word=b
	doctor --slots 2
	assert_status 64
	assert_said_only no-such-option command=doctor option=--slots
	run --separate-stderr bash -c '"$NETFLOCK" doctor 3>&- 4>&- >/dev/full'
	assert_status 71
	assert_said_only unwritable why='No space left on device'
}

# ----------------------------------------------------------------------------------------------------- the configuration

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

# bats test_tags=long
@test "--show-config: every setting, its value and where it comes from; no server is asked, no secret shown" {
	local file=$BATS_TEST_TMPDIR/netflock.conf none=$BATS_TEST_TMPDIR/none message
	(umask 077 && printf '%s\n' '# ours' 'ttl = 1m' 'nonblock = no' 'url = redis://me:s3cret@db1:1/2' >"$file")
	unset NETFLOCK_URL
	try doctor --show-config --config "$file" --prefix jobs
	assert_status 0
	assert_equal "$stderr" ""
	shows() { assert_equal "$(grep "^$1 " <<<"$output" | tr -s ' ')" "$*"; }
	shows ttl 1m "$file:2"
	shows nonblock no "$file:3"
	shows url 'redis://me:***@db1:1/2' "$file:4"
	shows password '***' "$file:4"
	shows prefix jobs command line
	shows kill-after ttl/6, 5s at most default
	shows signal TERM default
	shows connect-timeout 5s default
	[[ $output != *s3cret* ]] || fail "$output"
	# Every option that a file may have, and no other; two that are none show that this is seen.
	for message in unknown-key no-such-key not-in-a-file; do sentence not-run trouble=@$message place="$file:1"; done >"$none"
	assert_equal "$({ awk '$1 != "password" { print $1 }' <<<"$output"; printf '%s\n' frob json; } | while read -r key; do
		echo "$key = x" >"$file"
		chmod 600 "$file"
		! "$NETFLOCK" --config "$file" --connect-timeout 1ms x -- true 2>&1 | grep -qxE -f "$none" || echo "$key"
	done | xargs)" "frob json" "keys that are none"
	NETFLOCK_URL=redis://:s3cret@h REDISCLI_AUTH=s3cret try doctor --show-config
	shows url 'redis://:***@h' environment NETFLOCK_URL
	shows password '***' environment NETFLOCK_URL
	NETFLOCK_URL=redis://h REDISCLI_AUTH=s3cret try doctor --show-config
	shows password '***' environment REDISCLI_AUTH
	(umask 077 && echo s3cret >"$BATS_TEST_TMPDIR/pw")
	NETFLOCK_URL=redis://h try doctor --show-config --password-file "$BATS_TEST_TMPDIR/pw"
	shows password '***' "$BATS_TEST_TMPDIR/pw"
	try doctor --show-config
	shows url none default
	shows password none default
}

@test "--show-config: the configuration that run would refuse is refused here" {
	local file=$BATS_TEST_TMPDIR/netflock.conf
	printf '%s\n' 'ttl = 10s' 'kill-after = 9s' >"$file"
	chmod 600 "$file"
	try doctor --show-config --config "$file"
	assert_status 78
	assert_said_only in-file place="$file:1" trouble=@no-room-to-stop trouble=@short-of-room lease='--ttl 10s' times='--kill-after 9s'
}
