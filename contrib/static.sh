#!/bin/sh
# SPDX-License-Identifier: MIT
# What "make static" links: hiredis, argtable2 and OpenSSL, built with musl from the distribution's own source packages, which apt
# verifies.  What is there already is not built again.   usage: CC=MUSL-COMPILER static.sh DIRECTORY    (gets lib, include, source)
# shellcheck disable=SC2086  # lists of words
set -eu
mkdir -p "$1/source/apt/lists/partial" "$1/source/apt/cache/archives/partial" "$1/source/apt/sources.list.d" "$1/lib/pkgconfig" "$1/include"
given=$1 # pkg-config would split an absolute path at its spaces
to=$(cd "$1" && pwd)
cd "$to/source"
# Nothing unwinds the stack of the stripped program.
options='-Os -ffunction-sections -fdata-sections -fno-asynchronous-unwind-tables -fstack-protector-strong'

say() { echo "static.sh: $*" >&2; }

# The machine's own servers and keys, asked for sources; its lists stay as they are.   usage: apt get|cache ARG...
apt() {
	tool=apt-$1
	shift
	"$tool" -qq -o Dir::Etc::sourcelist="$PWD/apt/sources.list" -o Dir::Etc::sourceparts="$PWD/apt/sources.list.d" \
		-o Dir::State::lists="$PWD/apt/lists" -o Dir::Cache="$PWD/apt/cache" -o APT::Sandbox::User="$(id -un)" "$@"
}
prepare_apt() {
	[ ! -e apt/ready ] || return 0
	for file in /etc/apt/sources.list /etc/apt/sources.list.d/*; do
		[ ! -f "$file" ] || sed -e 's/^deb /deb-src /' -e 's/^Types: deb$/Types: deb-src/' "$file" >"apt/${file#/etc/apt/}"
	done
	apt get update || say 'not every server has sources'
	: >apt/ready
}

# get PACKAGE [OPTION]: its source becomes PACKAGE/.
get() {
	say "$1: getting its source"
	prepare_apt
	rm -rf "$1" "$1"[-_][0-9]*
	for version in $(apt cache --only-source showsrc "$1" | sed -n 's/^Version: //p' | sort -urV) ''; do
		[ -n "$version" ] || { say "$1: no source to be had"; exit 69; }
		if apt get --only-source ${2:+"$2"} source "$1=$version" >/dev/null; then break; fi
		say "$1: the server does not have $version; trying an older version"
	done
	[ -z "${2:-}" ] || tar -xf "$1"_*.orig.tar.*
	mv "$1"-*/ "$1"
	say "$1: compiling it"
}

# library NAME VERSION LIBS: what pkg-config says of it; the last step.
library() {
	printf 'Name: %s\nDescription: for a static netflock\nVersion: %s\nCflags: -I%s\nLibs: %s\n' "$1" "$2" "$given/include" "-L$given/lib $3" \
		>"$to/lib/pkgconfig/$1.pc"
}
have() { [ -e "$to/lib/pkgconfig/$1.pc" ]; }

have hiredis || {
	get hiredis
	mkdir -p "$to/include/hiredis"
	# Debian 12's version has a function pointer of the wrong type.
	(cd hiredis && $CC -Wno-incompatible-pointer-types $options -w -c alloc.c hiredis.c net.c read.c sds.c && ar qcs "$to/lib/libhiredis.a" ./*.o && cp ./*.h "$to/include/hiredis")
	library hiredis 0 -lhiredis
}
have argtable2 || {
	get argtable2 --tar-only # Debian's own part of it is about its build
	sed -i '1i #include <ctype.h>\n#include <string.h>' argtable2/src/arg_int.c argtable2/src/getopt.c # it forgets them
	# It is not valid C23.
	(cd argtable2/src && $CC -std=gnu11 $options -w -DSTDC_HEADERS -DHAVE_STDLIB_H -DHAVE_STRING_H -DHAVE_STRINGS_H -DHAVE_UNISTD_H -c arg_*.c argtable2.c getopt.c getopt1.c &&
		ar qcs "$to/lib/libargtable2.a" ./*.o && cp argtable2.h "$to/include")
	library argtable2 0 -largtable2
}
have openssl || {
	get openssl
	cd openssl
	# What a client of TLS 1.2 and 1.3 needs, as strict as Debian's, and its files where most systems have them.
	./config --openssldir=/etc/ssl no-shared no-module no-dso no-engine no-tests no-legacy no-deprecated no-async no-comp no-secure-memory \
		no-dtls no-ssl3 no-srp no-psk no-srtp no-ct no-cms no-ts no-ocsp no-cmp no-rfc3779 no-nextprotoneg no-ui-console \
		no-aria no-bf no-blake2 no-camellia no-cast no-dsa no-ec2m no-gost no-idea no-md4 no-mdc2 no-rc2 no-rc4 no-rmd160 no-scrypt no-seed \
		no-siphash no-siv no-sm2 no-sm3 no-sm4 no-whirlpool -DOPENSSL_TLS_SECURITY_LEVEL=2 $options >config.log
	make -s -j"$(nproc)" build_generated libcrypto.a libssl.a >make.log 2>&1 || { tail make.log >&2; exit 1; }
	cp libcrypto.a libssl.a "$to/lib"
	# It would examine the processor at each start; OPENSSL_init_crypto() does that, too, when there is something to encrypt.
	objcopy --remove-section=.init --remove-section=.init_array "$to/lib/libcrypto.a"
	cp -R include/openssl "$to/include"
	version=$(sed -n 's/^# *define OPENSSL_VERSION_STR "\(.*\)"/\1/p' include/openssl/opensslv.h)
	cd ..
	library openssl "$version" '-lssl -lcrypto'
}
