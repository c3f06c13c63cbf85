#!/bin/sh
# SPDX-License-Identifier: MIT
# Put promtool at FILE: a link to the one on PATH, or else the program from Debian's package.  usage: promtool.sh FILE
# The package is only unpacked, because installing it on Debian 12 would start the Prometheus daemon.
set -eu
mkdir -p "$(dirname "$1")"
if found=$(command -v promtool); then exec ln -sf "$found" "$1"; fi
tmp=$(realpath "$1.new")
rm -rf "$tmp"
mkdir -p "$tmp/lists/partial"
trap 'rm -rf "$tmp"' EXIT

apt_get() { (cd "$tmp" && timeout 120 apt-get -qq -o Acquire::Retries=2 -o APT::Sandbox::User="$(id -un)" "$@"); }
# Since Debian 13, promtool has a package of its own.
download() { apt_get "$@" download promtool 2>/dev/null || apt_get "$@" download prometheus; }
# The system's package lists may be missing or out of date.  Private ones need no root.
download_with_new_lists() {
	set -- -o Dir::State::lists="$tmp/lists" -o Dir::Cache="$tmp"
	apt_get "$@" update || : # another source may still have the package
	download "$@"
}

download 2>/dev/null || download_with_new_lists
dpkg-deb --fsys-tarfile "$tmp"/prom*.deb | tar -xm -C "$tmp" ./usr/bin/promtool
mv "$tmp/usr/bin/promtool" "$1"
