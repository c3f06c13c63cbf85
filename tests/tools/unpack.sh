#!/bin/sh
# SPDX-License-Identifier: MIT
# Take one program out of a Debian package that would start a daemon if it were installed.
# usage: unpack.sh PACKAGE PATH-IN-PACKAGE FILE
set -eu
mkdir -p "$(dirname "$3")"
tmp=$(realpath "$3.new")
rm -rf "$tmp"
mkdir -p "$tmp/lists/partial"
trap 'rm -rf "$tmp"' EXIT

apt_get() { (cd "$tmp" && timeout 120 apt-get -qq -o Acquire::Retries=2 -o APT::Sandbox::User="$(id -un)" "$@"); }
# The system's package lists may be missing or out of date.  Private ones need no root.
with_new_lists() { apt_get -o Dir::State::lists="$tmp/lists" -o Dir::Cache="$tmp" "$@"; }

if ! apt_get download "$1" 2>/dev/null; then
	with_new_lists update || : # another source may still have the package
	with_new_lists download "$1"
fi
dpkg-deb --fsys-tarfile "$tmp"/*.deb | tar -xm -C "$tmp" ".$2"
mv "$tmp$2" "$3"
