#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=harness
# The tests do not depend on the user's language, time zone or shell: runner/environment.sh.
# shellcheck disable=SC2016  # text for other shells

load ../../lib/runner/environment.sh

setup() {
	TESTS=$BATS_TEST_DIRNAME/../..
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p elsewhere/folder folder
	echo 'export STARTUP_FILE=read' >startup
	# A caller that has sourced the start-up file itself, as bats has, passes its variable on.
	echo 'env -u STARTUP_FILE bash -c '\''cd folder; echo "${LANGUAGE-}${LANG-}${LC_TIME-}${STARTUP_FILE-}$LC_ALL $SHELL" \
		"$(date -d @0 +%H) ${TZ:+TZ}"'\' >probe
	EXPECTED='C.UTF-8 /bin/sh 00 TZ'
}

as_other_user() {
	env -i PATH="${PATH#"$BATS_LIBEXEC":}" TMPDIR="$PWD" LANGUAGE=de LANG=C.UTF-8 LC_TIME=C TZ=EAST-13 SHELL=/usr/sbin/nologin \
		BASH_ENV="$PWD/startup" CDPATH="$PWD/elsewhere" "$@" 3>&- 4>&-
}

@test "a test that bats starts directly has none of the user's settings, and keeps those of its own file" {
	printf '%s\n' "load '$TESTS/lib/bats/common'" 'setup_file() { export COLUMNS=33; }' 'setup() { :; }' 'teardown() { :; }' \
		'@''test probe { echo "$(sh probe) $(printenv COLUMNS)" >result; }' >probe.bats
	as_other_user bats probe.bats
	[ "$(<result)" = "$EXPECTED 33" ]
}

@test "a test that a runner starts has none of the user's settings" {
	as_other_user PYTHONPATH="$TESTS/lib/runner" python3 -B -c 'import environment, os
environment.reset_environment()
os.system("sh probe >result")'
	[ "$(<result)" = "$EXPECTED" ]
}

@test "every bats file loads the tests' environment" {
	run grep -rLE --include='*.bats' '^load .*(common|contract|environment\.sh)$' "$TESTS"
	[ "$output" = '' ]
}
