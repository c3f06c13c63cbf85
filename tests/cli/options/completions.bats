#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=options
# The completions, tried in bash, zsh and fish; that they know every option is in words.bats.  Most are for "make check-all".
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/shells

setup() { common_setup && shells_setup && $R FLUSHALL; }

UNITS='5ms 5s 5m 5h 5d 5w'
TIMES='500ms 2s 10s 30s 5m 1h'

@test "the first word is a subcommand" {
	offers 'netflock ' run help status history reset reset-all acquire renew release held doctor
	offers 'netflock res' reset reset-all
	offers 'netflock re' reset reset-all renew release
	offers 'netflock help ' all run help status history reset reset-all acquire renew release held doctor
	completes 'netflock stat' 'netflock status '
	in_every_shell
}

# bats test_tags=long
@test "values: durations, with any unit behind a number" {
	offers 'netflock -w ' $TIMES
	offers 'netflock --min-hold ' $TIMES
	offers 'netflock -w 5' $UNITS
	offers 'netflock status --interval ' $TIMES
	completes 'netflock --wait=30' 'netflock --wait=30'
	completes 'netflock --wait=500' 'netflock --wait=500'
	completes 'netflock --wait=1h' 'netflock --wait=1h '
	in_every_shell
}

# bats test_tags=long
@test "values: signals, what to do, statuses" {
	offers 'netflock --signal U' USR1 USR2
	offers 'netflock --signal SIGU' SIGUSR1 SIGUSR2
	offers 'netflock --on-lost ' kill warn
	offers 'netflock -E ' 0 75
	completes 'netflock --on-lost=w' 'netflock --on-lost=warn '
	completes 'netflock --signal=H' 'netflock --signal=HUP '
	in_every_shell
}

# bats test_tags=long
@test "values: URLs, and sockets as files" {
	: >"$BATS_TEST_TMPDIR/redis.sock"
	completes 'netflock -u rediss' 'netflock -u rediss://'
	completes 'netflock --url=uni' 'netflock --url=unix:///'
	completes "netflock -u $BATS_TEST_TMPDIR/red" "netflock -u $BATS_TEST_TMPDIR/redis.sock "
	completes "netflock --url $BATS_TEST_TMPDIR/red" "netflock --url $BATS_TEST_TMPDIR/redis.sock "
	completes "netflock --password-file $BATS_TEST_TMPDIR/red" "netflock --password-file $BATS_TEST_TMPDIR/redis.sock "
	completes "netflock --password-file=$BATS_TEST_TMPDIR/red" "netflock --password-file=$BATS_TEST_TMPDIR/redis.sock "
	in_every_shell
}

# bats test_tags=long
@test "clusters: the value of the last letter is completed, and what follows it" {
	offers 'netflock -nqw ' $TIMES
	offers 'netflock -nE 0 stat' status
	offers 'netflock -nE0 -qt5s stat' status
	offers 'netflock -n -E 0 --wait=5s stat' status
	in_every_shell
}

# bats test_tags=long
@test "options before the subcommand: its own options and names follow" {
	hold nightly
	offers 'netflock -q --prefix netflock reset --n' --now
	offers 'netflock -q status n' nightly
	offers 'netflock -- stat' ''
	offers 'netflock -- n' nightly
	in_every_shell
	release_holder
}

# bats test_tags=long
@test "names of locks: for status, reset, run and without a subcommand" {
	hold nightly
	hold other
	offers 'netflock status ' nightly other
	offers 'netflock status other n' nightly
	offers 'netflock reset --now n' nightly
	offers 'netflock run n' nightly
	offers 'netflock acquire n' nightly
	offers 'netflock release -q n' nightly
	offers 'netflock held nightly n' ''
	offers 'netflock -n n' nightly
	offers 'netflock --with n' nightly
	offers 'netflock --name n' nightly
	offers 'netflock -s --with=other --with n' nightly
	offers 'netflock reset-all n' ''
	in_every_shell
	release_holder
	release_holder "$(printf '%s\n' "${!HOLD_FILES[@]}" | grep -vx "$HOLDER")"
}

@test "idle jobs are offered, except where a holder is needed" {
	local words
	netflock --schedule @yearly job-idle true
	netflock $'x\njob-line' true
	hold job-busy
	for words in '' run acquire status 'status a' history 'reset --retire' --with; do
		offers "netflock $words j" job-busy job-idle
	done
	for words in reset release renew held; do
		offers "netflock $words j" job-busy
	done
	in_every_shell
	release_holder
}

# bats test_tags=long
@test "locks in use are offered where jobs cannot be listed" {
	local files=file:$BATS_TEST_TMPDIR
	netflock acquire --protocol python-redis-lock --ttl 1h job-python
	hold job-file -u "$files"
	echo "url = $files" >"$DOT/conf"
	unset NETFLOCK_URL
	offers "netflock status -u $SERVER_DIR/s --protocol python-redis-lock j" job-python
	offers "netflock status -u $files j" job-file
	offers "netflock status --config $DOT/conf j" job-file
	in_every_shell
	release_holder
}

# bats test_tags=long
@test "after --pause or --resume, every operand is a job and options may follow" {
	local words
	netflock --schedule @yearly fro-job true
	for words in '--pause 2h' '--pause=2h a' '--pause 2h --reason x a b' '--pause 2h a --reason x' 'run --resume a b' \
		'--resume -- a'; do
		offers "netflock $words fro" fro-job
	done
	offers 'netflock --resume a --prefix other fro' ''
	offers 'netflock --resume ' fro-job
	offers 'netflock --pause 5' $UNITS
	offers 'netflock --pause 2h a --reas' --reason
	offers 'netflock --rerun fro' fro-job
	offers 'netflock --rerun a fro' frob
	offers 'netflock --reason --resume a fro' frob
	offers 'netflock a frob --resume b' beta
	in_every_shell
}

# bats test_tags=long
@test "after --crontab come a file, options and one name, but no command or subcommand" {
	netflock fro-job true
	: >"$BATS_TEST_TMPDIR/shop.cron"
	completes "netflock --crontab $BATS_TEST_TMPDIR/sho" "netflock --crontab $BATS_TEST_TMPDIR/shop.cron "
	offers 'netflock --crontab file ' fro-job
	offers 'netflock run --crontab=file --rerun fro' fro-job
	offers 'netflock --crontab file shop --loo' --loop
	offers 'netflock --crontab file --as' --as-cron
	offers 'netflock --crontab file shop fro' ''
	offers 'netflock --crontab file status fro' ''
	in_every_shell
}

# bats test_tags=long
@test "the name of a crontab is offered where one is taken" {
	local words
	printf '%s\n' '# netflock: job' '0 0 29 2 * true' >"$DOT/cron"
	netflock --crontab "$DOT/cron" shop
	netflock --prefix app --crontab "$DOT/cron" 'ship *'
	netflock show/job true
	for words in status history '--pause 2h' '--resume a' '--crontab file'; do
		offers "netflock $words sho" shop shop/job show/job
	done
	for words in run acquire 'reset --retire' '--crontab file --with'; do
		offers "netflock $words sho" shop/job show/job
	done
	completes 'netflock status --prefix app shi' 'netflock status --prefix app ship\ \*'
	in_every_shell
}

@test "names of locks: from the server that the line names" {
	hold nightly
	local url=$NETFLOCK_URL
	NETFLOCK_URL="$url?db=1" # nothing is there
	offers 'netflock status n' ''
	offers "netflock status -u $url n" nightly
	offers "netflock -nqu $url status n" nightly
	offers "netflock run -u $url n" nightly
	offers "netflock --url=$url reset n" nightly
	offers "netflock --prefix other -u $url reset n" ''
	in_every_shell
	NETFLOCK_URL=$url
	release_holder
}

# bats test_tags=long
@test "names of locks: nothing is said without a server, and a hanging one costs 300 ms" {
	local began shell
	hurry
	hold nightly
	server_stop
	for shell in $SHELLS; do
		began=$(now)
		complete_in "$shell" 'netflock status n'
		assert_output ''
		# Besides, the shell's own start and end.
		assert_took $(($(now) - began)) 300 "$(stretch 4000)" "$shell: ms"
		grep -qi 'netflock:' "$DOT/terminal" && fail "$shell: $(cat -v "$DOT/terminal")"
	done
	server_cont
	release_holder
	server_kill
	for shell in $SHELLS; do
		complete_in "$shell" 'netflock status n'
		assert_output ''
		grep -qi 'netflock:' "$DOT/terminal" && fail "$shell: $(cat -v "$DOT/terminal")"
	done
	server_restart
}

@test "behind the name: -c, --, or the command with its own completion" {
	local shell
	for shell in $SHELLS; do
		complete_in "$shell" 'netflock nightly -'
		grep -qx -e -c <<<"$output" || fail "$shell: no -c"
	done
	offers 'netflock nightly fro' frob
	offers 'netflock nightly frob ' alpha beta
	offers 'netflock nightly frob a' alpha
	offers 'netflock -n -w 5s nightly -- frob a' alpha
	offers 'netflock run nightly frob alpha b' beta
	offers 'netflock nightly frob --g' --gamma
	offers 'netflock -- status frob --g' --gamma
	offers 'netflock run status frob b' beta
	in_every_shell
}

# bats test_tags=long
@test "nothing of netflock's is offered behind the name, or for the string of -c" {
	offers 'netflock nightly frob --non' ''
	offers 'netflock nightly -c "--non' ''
	in_every_shell
}
