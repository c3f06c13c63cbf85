#!/bin/bash
# SPDX-License-Identifier: MIT
# suite: tier=full area=build early plain-only long-only limit=300
# Another libc (musl: Alpine) and a processor of 32 bits: everything compiles there without a warning, and what needs neither
# hiredis nor argtable2 passes its unit tests.  Prints TAP.
set -u
shopt -s globstar
cd "$(dirname "$0")/../.." || exit 1
export LC_ALL=C
build=${NETFLOCK_BUILD:-build}
tmp=$(mktemp -d "${TMPDIR:-/tmp}/builds.XXXXXX")
trap 'rm -rf "$tmp"' EXIT
. tests/lib/tools/tap.sh

# The libraries' headers, but no others of this machine's libc.
mkdir -p "$tmp/include/openssl"
ln -s /usr/include/hiredis /usr/include/argtable2.h "$tmp/include"
ln -s /usr/include/openssl/*.h "/usr/include/$(dpkg-architecture -q DEB_HOST_MULTIARCH)"/openssl/*.h "$tmp/include/openssl"

# With the warnings that the program is built with.
mapfile -t options < <(grep -oE -- ' -W[a-z][^ ]*' "$build/flags" | grep -v -- -Wl, | tr -d ' ' | sort -u)
options+=(-O0 -std=c23 -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 '-DNETFLOCK_VERSION="test"' '-DNETFLOCK_TLS="3"' -iquote tests/unit -Isrc
	-iquote tests/lib -isystem tests/lib/tools -isystem "$tmp/include")

# with_library NAME: that unit test, as this machine has built it, calls hiredis or argtable2, or loads OpenSSL.
with_library() { [ "$1" = test_tls ] || nm -Du "$build/unit/$1" | grep -qE ' (redis[A-Z]|freeReplyObject|sds|arg_)'; }

# compile SOURCE COMMAND...: only the simulation of the plan runs long enough to repay optimisation.
compile() {
	case $1 in
	*/test_plan.c | */supervise/plan.c | */base/time/deadline.c) "${@:2}" "${options[@]}" -O2 ;;
	*) "${@:2}" "${options[@]}" ;;
	esac
}

# build DIRECTORY COMPILER...: what it says goes to DIRECTORY/said, and what the tests say that fail to DIRECTORY/failed.
build() {
	local dir=$1 source name
	shift
	mkdir "$dir"
	for source in src/*.c src/*/*.c src/*/*/*.c build/script.c; do
		name=${source%.c} name=${name//\//.}
		compile "$source" "$@" -c -o "$dir/$name.o" "$source" || echo "$source does not compile"
	done >"$dir/said" 2>&1
	rm -f "$dir/src.main.o"
	ar rcs "$dir/all.a" "$dir"/*.o
	for source in tests/unit/**/test_*.c; do
		name=$(basename "$source" .c)
		with_library "$name" && continue
		compile "$source" "$@" -o "$dir/$name" "$source" "$dir/all.a" -pthread -Wl,-z,muldefs >"$dir/$name.said" 2>&1 &&
			"$dir/$name" >>"$dir/$name.said" 2>&1 && continue
		echo "$name:"
		tail -n 5 "$dir/$name.said"
	done >"$dir/failed"
}

read -ra musl < <(make -s compiler VARIANT=static)
build "$tmp/musl" "${musl[@]}" -static &
case $(cc -dumpmachine) in
[!x]*) echo "## 32 bits: does not apply here, where the compiler has no mode for them" ;;
*)
	# A gcc that was built without multilib cannot link for 32 bits.
	build "$tmp/32" clang-22 -m32 -Wno-atomic-alignment
	tap_check "32 bits: everything compiles without a warning" "$(<"$tmp/32/said")"
	# Not every kernel for 64 bits runs programs for 32.
	echo 'int main(void) { return 0; }' >"$tmp/run.c"
	clang-22 -m32 -o "$tmp/run" "$tmp/run.c"
	if "$tmp/run" 2>"$tmp/run.said" || ! grep -q 'Exec format error' "$tmp/run.said"; then
		tap_check "32 bits: the unit tests pass" "$(<"$tmp/32/failed")"
	else
		echo "## 32 bits: built only, since this kernel runs no such program"
	fi
	# A rule that cannot find is no rule.
	echo 'unsigned long cut(unsigned long long n); unsigned long cut(unsigned long long n) { return n; }' >"$tmp/cut.c"
	clang-22 -m32 "${options[@]}" -c -o "$tmp/cut.o" "$tmp/cut.c" >"$tmp/cut.said" 2>&1
	grep -q 'loses integer precision' "$tmp/cut.said"
	tap_result $? "32 bits: a number that is cut is found"
	;;
esac
# clang has warnings of its own.
tap_check "clang: everything compiles without a warning" \
	"$(clang-22 "${options[@]}" -fsyntax-only src/*.c src/*/*.c src/*/*/*.c 2>&1)"
wait "$!"
tap_check "musl: everything compiles without a warning" "$(<"$tmp/musl/said")"
tap_check "musl: the unit tests pass" "$(<"$tmp/musl/failed")"
tap_finish
