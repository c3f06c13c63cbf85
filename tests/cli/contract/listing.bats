#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# status shows which locks are held, and by whom.
# shellcheck disable=SC2154,SC2086,SC2016,SC2034  # the helpers set variables; $AS and $TERMS are lists of words
load contract

@test "status shows a lock as held, with its token, and as free after the release" {
	hold "$lock" $AS --token web1
	try status $AS "$lock"
	assert_status 0
	assert_output_line "$lock: held"
	assert_output_matches web1
	try status $AS --json "$lock"
	assert_equal "$(jq -c '.[] | [.name, .state, .holders[].token]' <<<"$output")" "[\"$lock\",\"held\",\"web1\"]"
	try status $AS --quiet "$lock"
	assert_status 0
	assert_silent
	release_holder
	try status $AS "$lock"
	assert_status 0
	assert_output_line "$lock: free"
	try status $AS --quiet "$lock"
	assert_status 1
}

@test "status --match lists each held lock that matches once, and no other" {
	local name pid holders=()
	for name in "$lock.a" "$lock.b" "other.$lock"; do
		hold "$name" $AS
		holders+=("$HOLDER")
	done
	try status $AS --names --match "$lock.*"
	assert_status 0
	assert_equal "$(sort <<<"$output")" "$lock.a"$'\n'"$lock.b"
	assert_stderr ""
	for pid in "${holders[@]}"; do
		release_holder "$pid"
		assert_status 0
	done
}

# bats test_tags=owners
@test "status and the busy message name the holder and its reason" {
	hold "$lock" $AS --reason backup
	try status $AS "$lock"
	assert_output_line "  holder   .*@.* pid $HOLDER"
	assert_output_line " +reason +backup"
	assert_busy
	assert_stderr_matches "pid $HOLDER for .* \(backup\)"
	release_holder
}

# bats test_tags=bare-key
@test "a search says how many matching keys it skipped and why, and nothing if it skipped none" {
	local words expected
	netflock acquire $AS -t 10m "$lock.random" >/dev/null
	for words in "status --names" "reset-all --dry-run"; do
		each_server DEL "$lock.a" "$lock.b"
		try $words $AS --match "$lock.*"
		assert_status 0
		assert_stderr ""
		expected=$(cut -d' ' -f1 <<<"$output")
		each_server SET "$lock.a" web1 EX 600
		each_server SET "$lock.b" web2 EX 600
		try $words $AS --match "$lock.*"
		assert_status 0
		assert_equal "$(cut -d' ' -f1 <<<"$output")" "$expected" "first words of stdout"
		assert_stderr_matches 'skipped 2 matching keys.+[a-z]'
		assert_stderr_lines 1
	done
	each_server DEL "$lock.b"
	try reset-all $AS --force --match "$lock.*"
	assert_status 0
	assert_answered reset-all count=1 "locks=1 lock"
	assert_stderr_matches 'skipped 1 matching key.+[a-z]'
	assert_stderr_lines 1
	assert_equal "$(ask GET "$lock.a")" web1
	KEY=$lock.random wait_until key_is_gone
}

# bats test_tags=flock
@test "status finds a holder while other file locks on the host come and go" {
	local others
	hold "$lock" $AS
	background python3 -c 'import fcntl, os, sys
files = [os.open(f"{sys.argv[1]}/other{i}", os.O_CREAT) for i in range(30)]
print("up", flush=True)
while True:
    for how in fcntl.LOCK_EX, fcntl.LOCK_UN:
        for file in files:
            fcntl.flock(file, how)' "$DIR"
	others=$PID
	wait_for_line "$OUT" up
	for _ in {1..150}; do netflock status -q $AS "$lock"; done
	kill "$others"
	finish "$others"
	release_holder
}
