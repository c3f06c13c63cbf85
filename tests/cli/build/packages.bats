#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=build
# What packages are made of.  The packages themselves are for "make check-packages" (tests/systems/packages.sh).
# shellcheck disable=SC2154
load ../../lib/bats/common

setup() {
	common_setup
	version=$(sed -n 's/^VERSION *:= //p' "$HERE/Makefile")
	cd "$BATS_TEST_TMPDIR" || return
}

make_in() { env -i PATH="$PATH" TZ="${TZ:-UTC}" make -s -C "$@" 3>&- 4>&-; }

@test "make dist: the unpacked tarball gives the same bytes, with other times, modes and owners" {
	local name=netflock-$version
	mkdir first
	tar -c -C "$HERE" --exclude=./build --exclude=./.git . | tar -x -C first
	make_in first dist
	(umask 077 && tar -xmf "first/build/$name.tar.gz" --no-same-permissions)
	diff -r -x __pycache__ first/tests "$name/tests"
	[ -x "$name/tests/run" ]
	mkdir "$name/tests/__pycache__"
	touch "$name/tests/__pycache__/x.pyc" "$name/notes"
	if is_root; then chown -R 65534:65534 "$name"; fi
	TZ=EAST-13 make_in "$name" dist
	cmp {first,"$name"}/"build/$name.tar.gz"
	assert_equal "$(tar -tvf "$name/build/$name.tar.gz" | cut -d ' ' -f 2 | sort -u)" 0/0 owners
	assert_equal "$(od -An -j4 -N4 -tu4 "$name/build/$name.tar.gz" | xargs)" 0 "gzip's time"
}

@test "the program, CHANGES.md and docs/install.md have the version of the Makefile" {
	cd "$HERE"
	assert_equal "$(netflock --version | sed -n 1p)" "netflock $version"
	assert_matches "$(grep -m 1 '^## [0-9]' CHANGES.md)" "^## $version \([0-9]{4}-[0-9]{2}-[0-9]{2}\)$"
	assert_equal "$(grep -ohE 'netflock[-_][0-9.]+[0-9]' README.md docs/install.md | cut -c 10- | sort -u)" "$version"
}

@test "make check-offline: its runs pass with netflock, and fail with another program" {
	sh "$TESTS/systems/smoke.sh" "$NETFLOCK" 3>&- 4>&-
	run sh "$TESTS/systems/smoke.sh" true
	assert_status 1
}
