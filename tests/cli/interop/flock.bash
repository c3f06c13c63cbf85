# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2119,SC2154  # common.bash has optional arguments, and sets variables
# Runs one shell snippet with util-linux's flock and with netflock called as "flock".   load ../../lib/bats/common; load flock
#
#   compare [PARTIES]... <<-'EOF'
#   	SNIPPET
#   	---
#   	TRANSCRIPT
#   EOF
#
# Each run must produce TRANSCRIPT: its stdout, then its stderr with "stderr: " before each line, then "status: N" unless that
# is 0.  Events appear in the order in which they were printed.  flock/prelude.sh has the functions that a snippet may call.
#
#   PARTIES       "flock" is    "$OTHER flock" is
#   theirs        util-linux    util-linux
#   ours          netflock      netflock
#   ours-theirs   netflock      util-linux
#   theirs-ours   util-linux    netflock
#   hosts         netflock      netflock on another host
#   their-hosts   util-linux    util-linux on another host
#
# The default is "theirs ours".  These two run in dash and in bash, and the others in dash.

setup_file() { flock_setup_file; }

flock_setup_file() {
	common_setup_file
	export WORK OURS=$BATS_FILE_TMPDIR/ours THEIRS=$BATS_FILE_TMPDIR/theirs
	WORK=$(realpath "$BATS_FILE_TMPDIR")/work
	mkdir "$WORK" "$OURS" "$THEIRS"
	ln -s "$NETFLOCK" "$OURS/flock"
	ln -s "$(command -pv flock)" "$THEIRS/flock"
	assert_matches "$("$THEIRS/flock" --version)" '^flock from util-linux' "the system's flock"
}

# The other host has its own file system at $WORK, and its own network, so abstract sockets do not reach it either.
other_host_start() {
	# shellcheck disable=SC2016  # for the inner shell
	setpriv --pdeathsig KILL -- unshare --mount --net \
		sh -c 'mount -t tmpfs other "$0" && : >"$0/up" && exec sleep infinity' "$WORK" 3>&- 4>&- &
	export OTHER_HOST=$!
	wait_for_file "/proc/$OTHER_HOST/root$WORK/up"
}

# other_party PARTIES DIRECTORY: set $other to the words that run a command as the other party.
other_party() {
	case $1 in
	ours-theirs) other="env PATH=$THEIRS:$TESTS/cli/interop/flock:/usr/bin:/bin" ;;
	theirs-ours) other="env PATH=$OURS:$TESTS/cli/interop/flock:/usr/bin:/bin" ;;
	*hosts)
		mkdir "/proc/$OTHER_HOST/root$2"
		other="nsenter -t $OTHER_HOST --mount --net --root env -C $2"
		;;
	*) other='' ;;
	esac
}

# transcript PARTIES SHELL DIRECTORY: run the snippet there.  It ignores no signal, though it runs in the background.
transcript() {
	local other first=$OURS status=0 sync=$BATS_TEST_TMPDIR/${3##*/}.sync
	[[ $1 != their* ]] || first=$THEIRS
	mkdir "$3" "$sync"
	mkfifo "$sync/started"
	other_party "$1" "$3"
	timeout -s KILL "$(stretch "$PATIENCE")" env -C "$3" --default-signal PATH="$first:$TESTS/cli/interop/flock:$PATH" \
		SHELL="$(command -v "$2")" PARTIES="$1" OTHER="$other" SYNC="$sync" "$2" "$BATS_TEST_TMPDIR/snippet" \
		</dev/null >>"$sync/stdout" 2>>"$sync/stderr" || status=$?
	sed -E 's/took [0-9]+\.[0-9]{6} seconds$/took N seconds/' "$sync/stdout"
	sed 's/^/stderr: /' "$sync/stderr"
	[ "$status" = 0 ] || echo "status: $status"
}

compare() {
	local text parties shell run runs=() pids=() bad=0
	[ $# -gt 0 ] || set -- theirs ours
	text=$(cat) COMPARISONS=$((${COMPARISONS:-0} + 1))
	printf '. %q\n%s\n' "$TESTS/cli/interop/flock/prelude.sh" "${text%%$'\n---\n'*}" >"$BATS_TEST_TMPDIR/snippet"
	printf '%s\n' "${text#*$'\n---\n'}" >"$BATS_TEST_TMPDIR/expected"
	for parties; do
		for shell in dash bash; do
			[[ $shell == dash || $parties == theirs || $parties == ours ]] || continue
			run=$parties.$shell
			transcript "$parties" "$shell" "$WORK/$lock.$COMPARISONS.$run" >"$BATS_TEST_TMPDIR/$run" 3>&- 4>&- &
			runs+=("$run") pids+=($!)
		done
	done
	wait "${pids[@]}"
	for run in "${runs[@]}"; do
		diff -u --label expected --label "$run" "$BATS_TEST_TMPDIR/expected" "$BATS_TEST_TMPDIR/$run" >&2 || bad=1
	done
	return $bad
}
