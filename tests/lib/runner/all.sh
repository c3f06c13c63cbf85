#!/bin/sh
# SPDX-License-Identifier: MIT
# The third tier of docs/internals/testing.md: everything, or all of some areas, with a fresh seed.
# usage: all.sh [AREA]...     (make check-all; environment: MAKE; TEST_SEED repeats a run)
set -u
cd "$(dirname "$0")/../../.." || exit
. tests/lib/tools/stages.sh
: "${MAKE:=make}" "${TEST_SEED:=$(shuf -i 2-999999999 -n 1)}"
export TEST_SEED
areas=
for area; do areas="$areas --area $area"; done
# shellcheck disable=SC2086  # a list of words
sanitized=$(VARIANT=asan tests/run --list --sanitizers $areas) || exit

[ -n "$areas" ] || stage "$MAKE" -s lint
stage "$MAKE" -s check T="--all$areas"
[ -z "$sanitized" ] || stage "$MAKE" -s check-sanitizers T="$areas"
stage "$MAKE" -s mutants T="$areas"
[ -n "$areas" ] || stage "$MAKE" -s check-gvisor
echo "== TEST_SEED=$TEST_SEED repeats this run"
stages_finish
