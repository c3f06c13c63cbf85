#!/bin/bash
# SPDX-License-Identifier: MIT
# The project with the libraries of the next releases of Debian: no warning, and the suite passes.  One line for each.
# usage: releases.sh [ARGUMENT OF tests/run]...     (make check-trixie; environment: DEBIAN_MIRROR; RELEASES, by default 'trixie sid')
#
# Nothing is installed here: mmdebstrap(1) makes a system in a directory, in which ./bootstrap.sh does the rest, and removes it.  Who
# is not root needs the package uidmap.  GCC and Node.js come from tools/toolchain.sh.
# build/releases keeps the packages, and what was said.
# shellcheck disable=SC2016  # for the shells that are started
set -u
cd "$(dirname "$0")/../.." || exit 1
mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian}
export SAID BUILD=$PWD/build/releases ARGUMENTS=$*
mkdir -p "$BUILD/packages"

# It is one Perl script, which works where it is unpacked.
if ! mmdebstrap=$(command -v mmdebstrap || ls "$BUILD/usr/bin/mmdebstrap" 2>/dev/null); then
	mmdebstrap=$BUILD/usr/bin/mmdebstrap
	(cd "$BUILD" && apt-get -qq download mmdebstrap && dpkg-deb -x mmdebstrap_*.deb .) >"$BUILD/log" 2>&1 || {
		echo "check-trixie: mmdebstrap cannot be fetched: $(grep -m 1 '^E: ' "$BUILD/log")" >&2
		exit 69
	}
fi

# There, as root.
export INSIDE='cd /netflock && make="-s -k -j$(nproc) suite" && CC=clang-22 sh bootstrap.sh $make && make -s clean && sh bootstrap.sh $make &&
	echo "with gcc $(gcc -dumpfullversion), clang $(clang-22 -dumpversion), hiredis $(pkg-config --modversion hiredis)" &&
	exec tests/run "$@"'
# Its directory, $1, becomes a file system of its own: without one nobody can mount anything there, and some tests do.  Some write
# to /proc, which mmdebstrap mounts read-only.
export ROOT='mount --rbind "$1" "$1" && cd "$1" && mount -t proc proc proc && shift && exec chroot . sh -c "$@"'
# Here, with its directory as $1.
hook='exec >>"$SAID" 2>&1 </dev/null
	mkdir "$1/netflock" && tar -c --exclude=./build . | tar -x --no-same-owner -C "$1/netflock"
	tests/lib/tools/toolchain.sh "$1" "$BUILD/toolchain"
	cp "$BUILD"/packages/*.deb "$1/var/cache/apt/archives" 2>/dev/null
	env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root CFLAGS="-O2 -g -Werror" unshare -m sh -c "$ROOT" sh "$1" "$INSIDE" sh $ARGUMENTS
	cp -n "$1"/var/cache/apt/archives/*.deb "$BUILD/packages"'

failed=0
for release in ${RELEASES:-trixie sid}; do
	SAID=$BUILD/$release.log
	: >"$SAID"
	nice "$mmdebstrap" --variant=apt --include=clang-22 --dpkgopt=force-unsafe-io --aptopt='Acquire::Check-Valid-Until "false"' \
		--customize-hook="$hook" "$release" /dev/null "$mirror" >>"$SAID" 2>&1
	result=$(grep -E '^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$' "$SAID" || grep -m 1 -E '(^E|error): ' "$SAID")
	echo "$release$(sed -n 's/^with / with /p' "$SAID"): $result"
	[[ $result == *" passed, 0 failed"* ]] || failed=1
done
exit "$failed"
