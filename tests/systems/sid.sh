#!/bin/bash
# SPDX-License-Identifier: MIT
# Builds and tests in a minimal Debian sid, which has the newest compilers and libraries.  Needs root and a Debian mirror.
# usage: sid.sh VERSION     (make check-sid; environment: see tools/systems.bash)
# shellcheck disable=SC2317  # the steps are called by name
set -u
version=$1
cd "$(dirname "$0")/../.." || exit 1

# --- steps: each runs inside the system, and fails with its first command that fails ----------------------------------

# logged LOG COMMAND...: the output is also appended to /tmp/LOG.
logged() { "${@:2}" 2>&1 | tee -a "/tmp/$1"; }
refute_warning() { if grep 'warning:' "/tmp/$1"; then return 1; fi; }
compile_all() { logged "$1" make -s -k -j "$(nproc)" CC="$1" programs unit-programs build/due-times build/bench; }

# This comes first, because a package of a later step could hide one that bootstrap.sh forgets.
the_quick_tests_pass() {
	logged cc sh bootstrap.sh check
	grep -xE '[1-9][0-9]* passed, 0 failed' /tmp/cc
}

gcc_has_no_warning() {
	compile_all cc
	refute_warning cc
}

the_static_program_builds_and_runs() {
	logged static sh bootstrap.sh static
	refute_warning static
	sh tests/systems/smoke.sh build/static/netflock
}

clang_has_no_warning() {
	apt-get install -y -qq --no-install-recommends clang-22
	make -s clean
	compile_all clang-22
	refute_warning clang-22
}

if [ $# = 2 ]; then
	set -ex -o pipefail
	"$2"
	exit
fi

# --- outside ----------------------------------------------------------------------------------------------------------

# shellcheck source=tests/lib/tools/systems.bash
. tests/lib/tools/systems.bash
systems_setup sid
release=sid
rm -f "$cache/$release.tar" # sid changes daily
unpack_source
new_system
step the_quick_tests_pass
step gcc_has_no_warning
step the_static_program_builds_and_runs
step clang_has_no_warning
tap_finish
