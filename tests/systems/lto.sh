#!/bin/bash
# SPDX-License-Identifier: MIT
# suite: tier=full area=build early plain-only long-only limit=600
# Link-time optimisation, the default for Ubuntu's and Fedora's packages: what their recipes run builds without a warning, and
# passes.  Prints TAP.
set -u
cd "$(dirname "$0")/../.." || exit 1
tmp=$(mktemp -d "${TMPDIR:-/tmp}/lto.XXXXXX")
trap 'rm -rf "$tmp"' EXIT
. tests/lib/tools/tap.sh

# Those distributions add -ffat-lto-objects, but others do not.
settings=(CFLAGS='-O2 -flto=auto' LDFLAGS=-flto=auto VARIANT=)
cp -r Makefile man src tests "$tmp"
cd "$tmp" || exit 1

# Other tests run beside it, and measure time.
nice -n 19 make -s -k "${settings[@]}" all unit-programs >log 2>&1
tap_result $? 'the program and all unit tests build' "$(tail -n 20 log)"
tap_check 'there is no warning' "$(grep 'warning:' log)"
grep -qE '\.(gnu\.lto_|llvm\.lto)' build/obj/main.o
tap_result $? 'the objects are compiled for link-time optimisation'
make -s "${settings[@]}" check-offline >log 2>&1
tap_result $? 'make check-offline passes' "$(tail -n 20 log)"
tap_finish
