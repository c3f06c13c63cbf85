# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor
# shellcheck shell=bash disable=SC2016,SC2030,SC2031,SC2154,SC2028  # quotes for inner shells; bats' subshells are meant
load ../../lib/bats/common
load ../../lib/bats/process

no_key() { assert_equal "$($R EXISTS "netflock:{$lock}")" 0 "keys of the lock"; }

@test "the command's exit status comes back silently, also if netflock uses that number itself" {
	local n
	for n in 0 1 64 69 70 71 75 76 77 78 124 126 127 128 129 143 255; do
		try "$lock" -- sh -c "exit $n"
		assert_status "$n"
		assert_silent
	done
	assert_free
}

@test "a command that dies of a signal makes netflock die of the same, without a core" {
	mkdir "$BATS_TEST_TMPDIR/cwd"
	cd "$BATS_TEST_TMPDIR/cwd"
	# All that end a process by default, real-time ones included; the command's own core is not wanted either.
	run script "$lock" <<-'EOF'
		import os, resource, signal, subprocess, sys
		harmless = {signal.SIGCHLD, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH,
		            signal.SIGSTOP, signal.SIGTSTP, signal.SIGTTIN, signal.SIGTTOU,
		            32, 33}  # libc's own
		hard = resource.getrlimit(resource.RLIMIT_CORE)[1]
		resource.setrlimit(resource.RLIMIT_CORE, (hard, hard))
		for n in range(1, 65):
		    if n in harmless:
		        continue
		    p = subprocess.Popen([os.environ["NETFLOCK"], sys.argv[1], "--", "sh", "-c",
		                          "ulimit -c 0; kill -$0 $$; exit 9", str(n)],
		                         restore_signals=True)
		    status = os.waitpid(p.pid, 0)[1]
		    if not os.WIFSIGNALED(status) or os.WTERMSIG(status) != n or os.WCOREDUMP(status):
		        print(f"signal {n}: status {status:#x}")
	EOF
	assert_status 0
	assert_output ""
	assert_equal "$(ls)" "" "files left"
	assert_free
}

@test "as PID 1 of a container it exits with 128+N instead" {
	needs_namespaces
	local n
	for n in TERM:143 KILL:137 INT:130 SEGV:139; do
		run unshare --pid --fork --mount-proc "$NETFLOCK" "$lock" -- sh -c "kill -${n%:*} \$\$" 3>&- 4>&-
		assert_status "${n#*:}"
	done
	run unshare --pid --fork --mount-proc "$NETFLOCK" "$lock" -- sh -c 'exit 7' 3>&- 4>&-
	assert_status 7
	assert_free
}

@test "a command that cannot be executed gives 126 before anything is locked" {
	local file=$BATS_TEST_TMPDIR/plain
	echo 'exit 0' >"$file"
	try "$lock" "$file"
	assert_status 126
	assert_said_only cannot-run command="$file" why="Permission denied"
	try "$lock" "$BATS_TEST_TMPDIR"
	assert_status 126
	PATH=$BATS_TEST_TMPDIR:$PATH try "$lock" plain
	assert_status 126
	no_key
}

@test "a script without #! is run by /bin/sh, with its arguments" {
	local file=$BATS_TEST_TMPDIR/script
	echo 'echo "$0" "$#" "$1" "$2"; tr "\0" " " </proc/$$/cmdline; exit 5' >"$file"
	chmod +x "$file"
	try "$lock" "$file" 'a b' ''
	assert_status 5
	assert_output "$file 2 a b "$'\n'"/bin/sh $file a b  "
}

@test "exec that fails after the lock was taken leaves no lock" {
	local file=$BATS_TEST_TMPDIR/script
	looping_script "$file"
	try "$lock" "$file"
	assert_status 126
	assert_said_only cannot-run command="$file" why="Too many levels of symbolic links"
	assert_free
	try --min-hold 1h "$lock" "$file"
	assert_status 126
	assert_free
	printf '\x7fELF garbage' >"$file"
	try "$lock" "$file" # as execvp(3): the shell then cannot make sense of it
	assert_matches "$status" '^(2|126|127)$'
	assert_free
}

@test "--max-runtime stops the command and gives 124" {
	local begin
	begin=$(now)
	try -T 200ms "$lock" sleep 600
	assert_status 124
	assert_output ""
	assert_said_only ran-longer time=200ms
	assert_took $(($(now) - begin)) 200 $((200 + $(stretch 400)))
	assert_free
	try -T 5m "$lock" sh -c 'exit 4'
	assert_status 4
	try -T 0 "$lock" sh -c 'exit 4'
	assert_status 4
}
