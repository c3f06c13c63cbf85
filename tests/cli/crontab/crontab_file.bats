#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=quick area=crontab
# --crontab: the file, the names and options of its jobs, --dry-run and --rerun.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2119
load ../../lib/bats/common
load ../../lib/bats/crontab

@test "the whole line runs in the shell under the lock, with netflock's directory and streams" {
	crontab '# netflock: job' "* * * * * pwd && cd / && '$NETFLOCK' status --names | tr a-z A-Z; echo \$0 \$SHELL >&2 # remark"
	SHELL=/bin/false pass
	assert_status 0
	assert_output "$PWD"$'\nSHOP/JOB'
	assert_stderr '/bin/sh /bin/sh'
}

@test "a job has the variables above it, and they do not configure netflock" {
	crontab 'A = " one two"' 'B=old' "B='\$HOME'" 'EMPTY=' 'SHELL=/bin/bash' 'TZ=Asia/Tokyo' 'NETFLOCK_URL=unix:///nowhere' \
		'NETFLOCK_NAME=forged' '# netflock: --scrub-env job' \
		'15 3 * * * echo "$A|$B|$C|${EMPTY-unset}|$BASH|$NETFLOCK_URL|$NETFLOCK_NAME"' 'C=later'
	A=outer C=outer pass
	assert_output ' one two|$HOME|outer||/bin/bash|unix:///nowhere|shop/job'
}

@test "a percent sign begins the input, and a job never reads that of netflock" {
	crontab '* * * * * echo 5\% >a; cat >>a%one%two \% three' '* * * * * cat >b' "* * * * * wc -c >c%$(printf '%060000d' 0)"
	quiet_pass <<<outer
	assert_equal "$(cat a b c)" $'5%\none\ntwo % three\n60001'
}

@test "a comment goes before the command line, and that before the configuration" {
	printf 'ttl = 50s\nreason = file\nonce-per = 1h\nslots = 2\n' >conf
	show="'$NETFLOCK' status --json \$NETFLOCK_NAME | jq -r '.[0].holders[0].reason' >\${NETFLOCK_NAME#*/}; ./note \$NETFLOCK_TTL_MS"
	crontab "# netflock: -x --ttl 40s --reason 'my own' own # remark" "* * * * * $show" '#netflock:plain' "* * * * * $show"
	quiet_pass --config conf --reason line
	assert_equal "$(cat own plain)" $'my own\nline'
	assert_noted {4,5}'0000 02 03:15'
}

@test "a bad line gets its place and cause, and the other lines run" {
	bad() { # CAUSE LINE...
		crontab "${@:2}" "$(entry good '* * * * *')"
		$R FLUSHALL
		: >"$STARTS"
		clock 03:15
		pass -q
		assert_status 78
		assert_stderr_lines 1
		assert_stderr_matches "^netflock: shop.cron:$1"
		[[ $stderr != *hunter2* ]]
		assert_noted 'good 02 03:15'
	}
	bad '1: invalid day of week' '* * * * ./note hunter2'
	bad "1: 'nobody' is another user" '* * * * * nobody true; ./note bad'
	bad '1: expected' 'export PASSWORD=hunter2'
	bad '1: .*quote' 'PASSWORD="hunter2'
	bad "1: unknown option '--atempts'" "$(entry bad '* * * * *' '--atempts 2')"
	bad '1: --url is not possible' "$(entry bad '* * * * *' '--url unix:///hunter2')"
	bad "2: 'no-such-user' is another user" "@yearly $(id -un) true" '* * * * * no-such-user ./note bad'
}

@test "a file that is unsafe, too large or missing is refused as a whole" {
	refused() {
		pass "${@:2}"
		assert_status 78
		assert_stderr_lines 1
		assert_stderr_matches "^netflock: $FILE: .*$1"
		assert_equal "$($R DBSIZE)" 0
	}
	refused 'No such file'
	refused 'No such file' --loop
	FILE=. refused 'regular file'
	printf '* * * * * true\n#%01048560d' 0 >"$FILE"
	chmod 664 "$FILE"
	assert_equal "$(wc -c <"$FILE") $(names | wc -l)" '1048576 1'
	echo >>"$FILE"
	refused '1 MiB'
	echo '* * * * * true' | iconv -t UTF-16 >"$FILE"
	refused UTF-16
	crontab '* * * * * true'
	chmod 666 "$FILE"
	refused 'chmod o-w'
}

@test "--dry-run lists the jobs and its notes, and needs no server" {
	crontab MAILTO=ops '# netflock: dump' '@daily mysqldump -phunter2 db' '* * * * * ./note $(date +%F)' '@daily deployer \mv a b'
	NETFLOCK_URL=unix://$PWD/none pass --dry-run
	assert_status 0
	assert_stderr ''
	assert_matches "${lines[*]:0:3}" '^shop/dump +@daily +command: mysqldump -p\*\*\* db +next: +2026-03-03 00:00 UTC$'
	assert_output_line 'Note on line 1: MAILTO .*'
	assert_output_line 'Note on line 4: an unescaped % .*'
	assert_output_line ' +command: deployer \\mv a b'
	assert_output_line "Note on line 5: 'deployer' is taken for a program.*"
	assert_output_line 'Note: editing the command .* changes its name.'
	crontab '# netflock: day' '@daily date +\%F' '@reboot true'
	pass --dry-run
	assert_equal "$status ${#lines[@]} $($R DBSIZE)" '78 3 0'
	assert_noted
}

@test "--rerun runs one job now with its options, returns its status and clears its alarm" {
	crontab "$(entry db/backup '15 3 * * *' '--keep-output 1k' 'echo said; exit ${EXIT:-0}')" "$(entry backup '* 9 * * *')"
	EXIT=3 pass
	clock 09:00
	EXIT=4 try --crontab "$FILE" --rerun shop/db/backup
	assert_equal "$status:$stderr" 4:
	assert_alarms db/backup
	assert_matches "$(netflock history --output shop/db/backup)" said
	netflock --crontab "$FILE" --rerun shop/db/backup
	assert_alarms
	assert_noted 'db/backup 02 03:15'{,,}
	try --crontab "$FILE" --rerun shpo/backup
	assert_said_only unlisted-job job=shpo/backup
}
