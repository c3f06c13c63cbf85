#!/bin/sh
# SPDX-License-Identifier: MIT
# Give a Debian 12 or 13 system conda-forge's GCC 16 and Node.js 26, with their commands in /usr/local/bin.  Needs micromamba.
# usage: toolchain.sh ROOT CACHE     (the folder CACHE keeps the download)
set -eu
root=$1 cache=$2
if [ ! -e "$cache/complete" ]; then
	command -v micromamba >/dev/null || { echo 'toolchain.sh: micromamba is missing' >&2; exit 69; }
	rm -rf "$cache"
	micromamba create -q -y -p "$cache" --override-channels -c conda-forge gcc_impl_linux-64=16 nodejs=26
	# Programs are to use Debian's libraries: not conda's sysroot, nor the run path that its specs add.
	rm -r "$cache"/x86_64-conda-linux-gnu/sysroot "$cache"/lib/gcc/*/*/specs
	touch "$cache/complete"
fi
cp -a "$cache" "$root/opt/toolchain"
cd "$root/usr/local/bin"
printf '#!/bin/sh\nexec /opt/toolchain/bin/x86_64-conda-linux-gnu-gcc --sysroot=/ "$@"\n' | install /dev/stdin gcc
ln -s gcc cc
ln -s /opt/toolchain/bin/node /opt/toolchain/bin/npm .
