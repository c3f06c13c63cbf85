#!/bin/sh
# SPDX-License-Identifier: MIT
# Makes build/netflock-VERSION.tar.gz.  Its bytes depend only on the names and contents of the files, and on which are
# executable.  Needs GNU tar.   usage: dist.sh VERSION DATE     (make dist)
set -eu
export LC_ALL=C
unset GZIP TAR_OPTIONS POSIXLY_CORRECT
name=netflock-$1
mkdir -p build
trap 'rm -f "build/$name.files" "build/$name.tar"' EXIT

# In a clone, a file that git does not know stays out.
if ! { [ -e .git ] && git ls-files -z 2>/dev/null; }; then
	find .ci .clang-format .clang-tidy .flake8 .gitignore .luacheckrc .mypy.ini CHANGES.md CONTRIBUTING.md COPYING \
		Makefile README.md bootstrap.sh completions contrib docs man src tests -name __pycache__ -prune -o ! -type d -print0
fi >"build/$name.files"
# In the format ustar, tar 1.34 and 1.35 write different headers.
sort -z "build/$name.files" | tar -cf "build/$name.tar" --format=gnu --hard-dereference --transform="s|^|$name/|S" \
	--mtime="$2 00:00 UTC" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --null -T -
gzip -9nf "build/$name.tar"
sha256sum "build/$name.tar.gz"
