#!/bin/sh
# SPDX-License-Identifier: MIT
# Makes build/netflock_VERSION-1_ARCH.deb from the tarball of "make dist".  The source package and the debug symbols
# stay in build/deb.   usage: deb.sh VERSION DATE     (make deb)
set -eu
version=$1 date=$2
if ! command -v dh >/dev/null; then
	echo 'deb.sh: debhelper is missing; "sh bootstrap.sh deb" installs all that is needed' >&2
	exit 1
fi
unset MAKEFLAGS MAKELEVEL VARIANT
umask 022
rm -rf build/deb
mkdir build/deb
cp "build/netflock-$version.tar.gz" "build/deb/netflock_$version.orig.tar.gz"
tar -xmf "build/netflock-$version.tar.gz" -C build/deb
cd "build/deb/netflock-$version"

cp -R contrib/packages/debian .
mkdir -p debian/source
echo '3.0 (quilt)' >debian/source/format
cat >debian/changelog <<END
netflock ($version-1) unstable; urgency=medium

  * Package of netflock $version. CHANGES.md says what is new.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -uR -d "$date")
END
{
	printf '%s\n' 'Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/' 'Upstream-Name: netflock' '' 'Files: *'
	sed -n 's/^Copyright (c) /Copyright: /p' COPYING
	echo 'License: Expat'
	sed '/^Permission/,$!d; s/^$/./; s/^/ /' COPYING
} >debian/copyright

dpkg-buildpackage --no-sign
package=netflock_$version-1_$(dpkg-architecture -q DEB_HOST_ARCH).deb
cp "../$package" ../..
echo "To install it: apt install ./build/$package"
