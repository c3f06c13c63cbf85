#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=ci area=build
# The program and the tests' tools compile with headers that lack the system calls added after Linux 4.18.

load ../../lib/runner/environment.sh

# Since then, the numbers of new calls begin at 403.
new_calls() { cc -E -dM -include sys/syscall.h - </dev/null | sed -nE 's/^#define __NR_(\w+) (4[0-9]{2})$/\1 \2/p' | awk '$2 >= 403'; }

@test "with old headers, every user of a new system call compiles, and has the kernel's number for it" {
	local old=$BATS_TEST_TMPDIR calls name number users
	cd "$BATS_TEST_DIRNAME/../../.."
	calls=$(new_calls)
	mkdir "$old/sys"
	{
		echo '#include_next <sys/syscall.h>'
		while read -r name _; do printf '#undef %s\n' {SYS,__NR}_"$name"; done <<<"$calls"
	} >"$old/sys/syscall.h"
	while read -r name number; do
		printf '#ifdef SYS_%s\n_Static_assert(SYS_%s == %s, "wrong number");\n#endif\n' "$name" "$name" "$number"
	done <<<"$calls" >"$old/numbers.c"
	mapfile -t users < <(grep -rlE --include='*.c' "\b(SYS|__NR)_($(cut -d ' ' -f 1 <<<"$calls" | paste -sd '|'))\b" src tests/lib/tools)
	[ ${#users[@]} -gt 0 ]
	cc -std=c23 -D_GNU_SOURCE -isystem "$old" -Isrc -fsyntax-only "${users[@]}"
	cc -std=c23 -isystem "$old" -fsyntax-only -include src/base/os/syscalls.h "$old/numbers.c"
}
