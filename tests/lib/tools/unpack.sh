#!/bin/sh
# SPDX-License-Identifier: MIT
# Take one program out of a Debian package that would start a daemon if it were installed, or that is of another RELEASE.
# usage: unpack.sh PACKAGE PATH-IN-PACKAGE FILE [RELEASE]     (environment: DEBIAN_MIRROR)
set -eu
mkdir -p "$(dirname "$3")"
tmp=$(realpath "$3.new")
rm -rf "$tmp"
mkdir -p "$tmp/lists/partial" "$tmp/empty"
trap 'rm -rf "$tmp"' EXIT

apt_get() { (cd "$tmp" && timeout 120 apt-get -qq -o Acquire::Retries=2 -o APT::Sandbox::User="$(id -un)" "$@"); }
# The system's package lists may be missing or out of date.  Private ones need no root.
with_new_lists() { apt_get -o Dir::State::lists="$tmp/lists" -o Dir::Cache="$tmp" "$@"; }
from_release() { with_new_lists -o Dir::Etc::sourcelist="$tmp/sources" -o Dir::Etc::sourceparts="$tmp/empty" "$@"; }

if [ $# -eq 4 ]; then
	key=/usr/share/keyrings/debian-archive-keyring.gpg
	echo "deb [signed-by=$key] ${DEBIAN_MIRROR:-http://deb.debian.org/debian} $4 main" >"$tmp/sources"
	from_release update
	from_release download "$1/$4"
elif ! apt_get download "$1" 2>/dev/null; then
	with_new_lists update || : # another source may still have the package
	with_new_lists download "$1"
fi
dpkg-deb --fsys-tarfile "$tmp"/*.deb | tar -xm -C "$tmp" ".$2"
mv "$tmp$2" "$3"
