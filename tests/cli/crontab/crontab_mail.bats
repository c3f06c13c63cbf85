#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# The output of jobs under --as-cron: mails, and the log.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119,SC2120
load ../../lib/bats/common
load ../../lib/bats/crontab

# By default, each mail becomes a file in inbox/, whose first line has the arguments.
STORE='{ printf "[%s]" "$@"; echo; cat; } >new.$$ && mv new.$$ inbox/'
use_sendmail() {
	unset MAILTO MAILFROM
	mkdir -p bin inbox
	printf '#!/bin/sh\n%s\n' "${1:-$STORE}" >bin/sendmail
	chmod +x bin/sendmail
	PATH=$PWD/bin:$PATH
}
# Sets $NO_SENDMAIL, which runs its arguments where every sendmail of the machine is hidden.
needs_no_sendmail() {
	NO_SENDMAIL=(env)
	PATH=$PATH:/usr/sbin type -P sendmail >/dev/null || return 0
	needs_namespaces
	NO_SENDMAIL=(unshare --mount bash -c
		'for file in $(PATH=$PATH:/usr/sbin type -aP sendmail); do mount --bind /dev/null "$file" || exit; done; exec "$@"' -)
}
AS_CRON=(--crontab shop.cron --as-cron)
named() { printf '# netflock: %s\n* * * * * %s\n' "$1" "$2"; }
has_mails() { [ "$(find inbox -type f | wc -l)" = "$1" ]; }
bodies() { find inbox -type f -exec sed -s '1,/^$/d' {} +; }
# The bodies as a mail reader shows them.  Fails for a mail that Exim or Postfix would refuse by default.
decoded() {
	python3 -c 'import email, sys
for path in sys.argv[1:]:
    mail = open(path, "rb").read().split(b"\n", 1)[1]
    assert max(map(len, mail.split(b"\n"))) <= 998 and len(mail) <= 10240000
    sys.stdout.buffer.write(email.message_from_bytes(mail).get_payload(decode=True))' inbox/*
}
header() { sed -n "1,/^\$/s/^$1: //p" inbox/*; }
mail_with() { grep -rlx -e "$1" inbox | xargs cat; }

@test "a job's output is one mail as from cron, handed over before the pass exits" {
	use_sendmail "sleep 0.2; $STORE"
	crontab "$(named job 'echo a; echo . >/dev/stderr; printf b # --password=secret')" '* * * * * true'
	HOME=/ USER=me PATH=$PWD/bin:/usr/bin:/bin PASSWORD=secret quiet_pass --as-cron
	assert_equal "$(cat inbox/*)" "[-FCronDaemon][-i][-B8BITMIME][-oem][$(id -un)]
From: root (Cron Daemon)
To: $(id -un)
Subject: Cron <$(id -un)@${HOSTNAME%%.*}> shop/job - echo a; echo . >/dev/stderr; printf b # --password=***
MIME-Version: 1.0
Content-Type: text/plain; charset=UTF-8
Content-Transfer-Encoding: 8bit
Auto-Submitted: auto-generated
X-Cron-Env: <SHELL=/bin/sh>
X-Cron-Env: <HOME=/>
X-Cron-Env: <PATH=$PWD/bin:/usr/bin:/bin>
X-Cron-Env: <USER=me>
X-Cron-Env: <LOGNAME=$(id -un)>

a
.
b"
	try --crontab "$FILE" --as-cron --rerun shop/job
	assert_equal "$output" $'a\nb'
	has_mails 1
}

@test "a header is ASCII text, and cannot begin another" {
	local word=größenänderungsübersichtsprüfung
	use_sendmail
	crontab "$(named job "echo a # $word"$'\rBcc: b')"
	HOME=/$word USER=$'a>\nBcc: b' MAILFROM=$'a\nBcc: b' CONTENT_TYPE=$'text/plain\nBcc: b' quiet_pass --as-cron
	LC_ALL=C run -1 grep -E '^Bcc|[^ -~]' inbox/*
	run -0 python3 -X utf8 -c 'import email.policy, sys
print(email.message_from_file(sys.stdin, policy=email.policy.default)["Subject"])' < <(sed 1d inbox/*)
	assert_equal "${output#*> }" "shop/job - echo a # $word Bcc: b"
}

@test "output is encoded only if 8bit cannot carry it" {
	local variable format encoding n=0
	use_sendmail
	crontab '* * * * * cat output'
	while IFS='|' read -r variable format encoding; do
		# shellcheck disable=SC2059
		printf "$format" >output
		CONTENT_TRANSFER_ENCODING=$variable try --crontab "$FILE" --as-cron "shop$((++n))"
		assert_equal "$(header Content-Transfer-Encoding)" "$encoding" "$variable|$format"
		decoded | cmp - output
		rm inbox/*
	done <<-'EOF'
		auto|a=41 ä \n.\n%998d\n|8bit
		8bit|a=41 ä \n.\n%999d\n|quoted-printable
		binary|a\0b|quoted-printable
	EOF
}

@test "a reader sees the report that a job has encoded, and then its failure" {
	local variable encode n=0
	use_sendmail
	seq -s 'ä=' 3000 >report
	crontab "$(named job 'eval "$ENCODE" <report; exit 3')"
	while IFS='|' read -r variable encode; do
		CONTENT_TRANSFER_ENCODING=$variable ENCODE=$encode try --crontab "$FILE" --as-cron "shop$((++n))"
		assert_equal "$(header Content-Transfer-Encoding)" "${variable,,}"
		decoded >shown
		sed '$d' shown | cmp - report
		assert_said_in shown job-failed job="shop$n/job" status=3
		rm inbox/*
	done <<-'EOF'
		BASE64|base64 -w0
		Quoted-Printable|sed 's/=/=3D/g; s/ä/=C3=A4/g'
	EOF
}

@test "a job's base64 stays within the size of a mail, and is readable behind its gap" {
	use_sendmail
	crontab CONTENT_TRANSFER_ENCODING=base64 "$(named job '-n seq 3200000 | base64 -w0; exit 3')"
	pass --as-cron
	decoded >all
	assert_equal "$(($(grep -x '[0-9]*' all | wc -c) + $(flooded <all)))" "$(seq 3200000 | wc -c)"
}

@test "a type with parts is kept unless the output is encoded" {
	local type width shown n=0
	use_sendmail
	crontab '* * * * * printf "\%${WIDTH}d" 1'
	while IFS='|' read -r type width shown; do
		CONTENT_TYPE=$type WIDTH=$width try --crontab "$FILE" --as-cron "shop$((++n))"
		assert_equal "$(header Content-Type)" "$shown"
		rm inbox/*
	done <<-'EOF'
		text/html|999|text/html
		multipart/mixed; boundary=b|998|multipart/mixed; boundary=b
		Multipart/mixed; boundary=b|999|text/plain; charset=UTF-8
		message/rfc822|999|text/plain; charset=UTF-8
	EOF
}

@test "output that the encoding triples stays within the size of a mail, with its failure and the size of its gap" {
	use_sendmail
	crontab "$(named job 'head -c 7000000 /dev/zero; exit 3')"
	pass --as-cron
	decoded >all
	assert_equal "$(($(tr -cd '\0' <all | wc -c) + $(tr -d '\0' <all | flooded)))" 7000000
	assert_equal "$(grep -ac 'failed with' all)" 1
}

@test "a failure goes into its job's mail only, also with --keep-output" {
	use_sendmail
	crontab "$(named '--keep-output 1k job' 'printf text; exit 3')" "$(named '-T 0.1 slow' 'exec sleep 600')" SHELL=/missing '* * * * * true'
	pass --as-cron
	assert_equal "$status:$output:$stderr" 1::
	has_mails 3
	mail_with text >mail
	assert_said_in mail job-failed job=shop/job status=3
	assert_equal "$(netflock history --output shop/job)" text
}

start_loop() { background "$NETFLOCK" "${AS_CRON[@]}" --loop "$@"; }
have_ended() { [ "$(grep -c 'ended after' "$ERR")" = "$1" ]; }
stop_loop_after() { # RUNS
	wait_until have_ended "$1"
	kill "$PID"
	finish
	assert_status 0
}

@test "without MAILTO, a loop logs a line while its job runs, and mails it too" {
	local options n=0
	use_sendmail
	for options in '' '--keep-output 1k'; do
		rm -f inbox/*
		crontab "$(named "$options job" "echo first; printf sec >&2; $BLOCK; printf ond; exit 3")"
		start_loop "shop$((++n))"
		wait_for_line "$OUT" first
		has_mails 0
		open_gate
		stop_loop_after 1
		assert_equal "$(<"$OUT")" "$(printf "shop$n/job: %s\n" first second)"
		has_mails 1
		assert_equal "$(bodies)" "$(echo first && echo second && grep 'failed with' "$ERR")"
	done
	assert_equal "$(netflock history --output shop2/job)" $'first\nsecond'
}

@test "if sendmail fails, a loop logs no line twice, even of more than one mail" {
	local count
	use_sendmail 'exit 75'
	for count in 2 9000; do
		crontab "$(named a "seq -f '\%0999g' $count")" MAILTO=ops "$(named b "seq -f '\%0999g' $count")"
		start_loop "shop$count"
		stop_loop_after 2
		cmp <(sort -s -k 1,1 "$OUT") <(seq -f "shop$count/a: %0999g" $count; seq -f "shop$count/b: %0999g" $count)
		assert_said_in "$ERR" only-logged job="shop$count/a"
		assert_said_in "$ERR" not-mailed job="shop$count/b"
	done
}

@test "a background process holds neither the pass nor its pipe, and its output joins the mail" {
	use_sendmail
	crontab "* * * * * echo early; ($BLOCK; echo late) &"
	run -0 "$NETFLOCK" "${AS_CRON[@]}" shop
	has_mails 0
	open_gate
	wait_until has_mails 1
	assert_equal "$output:$(bodies)" $':early\nlate'
}

@test "if sendmail fails or does not read the mail, the output is printed" {
	local script n=0
	crontab "$(named job 'seq 2')"
	for script in 'sleep 0.1' 'kill $$' 'cat >/dev/null; echo no queue; exit 75'; do
		use_sendmail "$script"
		try --crontab "$FILE" --as-cron -q "shop$((++n))"
		assert_equal "$status:$output" "0:$(seq -f "shop$n/job: %g" 2)"
	done
	assert_said not-mailed cause='sendmail failed with status 75: no queue'
}

@test "as process 1, a loop stops without losing output, despite a daemon and a sendmail that hangs" {
	not_in_gvisor 'a nested PID namespace that ends with its process 1'
	needs_namespaces
	use_sendmail 'sleep 600'
	crontab MAILTO=ops "$(named job 'printf last; setsid -f sleep 600')"
	background unshare --pid --kill-child --mount-proc "$NETFLOCK" "${AS_CRON[@]}" --loop shop
	wait_for_line "$ERR" ended
	kill "$(pgrep -P "$PID")"
	finish
	assert_equal "$status:$(<"$OUT")" '0:shop/job: last'
	assert_said_in "$ERR" not-mailed cause='sendmail did not finish in time'
}

FLOOD='yes flooding | head -n 3000000'
# The bytes of the flood in the input, and those that it declares omitted.
flooded() { awk '/flooding$/ { n += 9 } /bytes are omitted$/ { n += $(NF - 3) } END { print n + 0 }'; }

@test "a flood that is too large for memory is mailed with a wider gap, and its job goes on" {
	needs_data_limit
	use_sendmail
	crontab "$(named job "echo first; $FLOOD; echo last; exit 3")"
	run -1 prlimit --data=$((8 << 20)) "$NETFLOCK" "${AS_CRON[@]}" shop
	assert_output ''
	has_mails 1
	assert_equal "$(bodies | grep -cxE 'first|last|.*failed with status 3.*'):$(bodies | flooded)" 3:27000000
}

@test "without a sendmail, whole lines are printed at once with their job's name" {
	needs_no_sendmail
	crontab 'MAILTO=""' "$(named a '-n seq 20000')" "$(named b "seq 20000 >&2; $BLOCK")"
	background "${NO_SENDMAIL[@]}" sh -c '"$@" | cat' - "$NETFLOCK" "${AS_CRON[@]}" -q shop
	wait_for_line "$OUT" 'b: 20000'
	open_gate
	finish
	cmp <(sort -s -k 1,1 "$OUT") <(seq -f 'shop/a: %g' 20000; seq -f 'shop/b: %g' 20000)
}

@test "with --log json, any output becomes valid events" {
	needs_no_sendmail
	printf '€"\1%.0s' {1..5000} >long
	crontab "$(named long 'cat long')" "$(named binary 'head -c 50000 "$PROGRAM"')"
	PROGRAM=$NETFLOCK "${NO_SENDMAIL[@]}" "$NETFLOCK" "${AS_CRON[@]}" --log json shop 2>log
	jq -Rj 'fromjson | select(.event == "output" and .name == "shop/long") | .message' log | cmp - long
	assert_equal "$(jq -r .name log | sort -u | xargs)" 'shop/binary shop/long'
}
