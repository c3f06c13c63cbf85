#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=build
# Who builds with flags of his own, tests and installs that program.  The compiler here only notes what it was told.
# shellcheck disable=SC2154,SC2016
load ../../lib/bats/common

setup() {
	common_setup
	tree=$BATS_TEST_TMPDIR/tree
	mkdir -p "$tree/tests/lib/runner"
	cp -r "$HERE"/{Makefile,README.md,src,man,completions} "$tree"
	find "$tree"/src/{cmd,crontab,lock,options,run} -name '*.c' -delete # each would cost three processes in every build
	cp -r "$HERE/tests/lib/runner/rules.mk" "$tree/tests/lib/runner"
	cat >"$tree/cc" <<-'END'
		#!/bin/sh
		all="built with: $*"
		while [ $# -gt 1 ]; do
			[ "$1" != -o ] || { echo "$all" >"$2"; exit; }
			shift
		done
	END
	chmod +x "$tree/cc"
	ln -s cc "$tree/other-cc"
}

# In an environment as after "sudo": nothing of ours but the PATH.
make_it() { env -i PATH="$PATH" make -s -C "$tree" "$@" 3>&- 4>&-; }
built() { cat "$tree/build/netflock"; }
assert_installs_what_was_built() {
	local root=$BATS_TEST_TMPDIR/root
	rm -rf "$root"
	make_it install DESTDIR="$root" "$@"
	assert_equal "$(cat "$root/usr/local/bin/netflock")" "$(built)"
}

@test "make install: what was built is installed, whatever it was built with, and without a compiler" {
	local before
	make_it CC=./cc LDFLAGS='-static -Wl,--x' CPPFLAGS='-DX="a b"' WITH_TLS=
	assert_matches "$(built)" ' -static -Wl,--x '
	before=$(built)
	assert_installs_what_was_built
	assert_installs_what_was_built PKG_CONFIG=false CC=false LDFLAGS=
	assert_equal "$(built)" "$before"
}

@test "make install: without a build before, or with a source that changed since, it builds" {
	assert_installs_what_was_built CC=./cc
	make_it CC=./cc LDFLAGS=-static
	rm "$tree/build/netflock"
	assert_installs_what_was_built
	assert_matches "$(built)" ' -static '
	echo old >"$tree/build/netflock"
	touch -d '1 minute ago' "$tree/build/netflock"
	assert_installs_what_was_built
	assert_matches "$(built)" ' -static '
}

@test "make: a compiler that is too old is refused in one line, before anything is built" {
	local row
	for row in '__GNUC__=15 refused' '__clang_major__=21 refused' '__GNUC__=16 accepted' '__clang_major__=22 accepted'; do
		run make_it -n CC="cc -undef -U__GNUC__ -D${row% *}"
		if [ "${row#* }" = accepted ]; then assert_equal "$status" 0 "$row" && continue; fi
		assert_equal "$status ${#lines[@]}" '2 1' "$row"
		assert_matches "$output" 'netflock needs GCC 16 or clang 22'
	done
}

@test "make: without CC, the compiler is a recent cc, or else gcc-16, or else clang-22" {
	local row versions name
	mkdir "$tree/bin"
	# The major versions of cc and of gcc-16.  With "-", the program exits as the shell does for a missing one.
	for row in '16 16 cc' '17 - cc' '15 16 gcc-16' '12 - clang-22' '- - clang-22'; do
		read -ra versions <<<"$row"
		for name in cc gcc-16; do
			printf '#!/bin/sh\nexec %s -undef -U__GNUC__ -D__GNUC__=%s "$@"\n' "$(command -v cc)" "${versions[0]}" |
				install /dev/stdin "$tree/bin/$name"
			[ "${versions[0]}" != - ] || printf '#!/bin/sh\nexit 127\n' >"$tree/bin/$name"
			versions=("${versions[@]:1}")
		done
		assert_equal "$(PATH=$tree/bin:$PATH make_it compiler)" "${row##* }" "$row"
	done
	assert_equal "$(make_it compiler CC=./cc)" ./cc
}

@test "make install and uninstall: the folders are those that make was given, unless they are given again" {
	local root=$BATS_TEST_TMPDIR/root
	make_it CC=./cc PREFIX='/my place' DATADIR=/data
	make_it install DESTDIR="$root"
	ls "$root/my place/bin/netflock" "$root"/data/{man/man1/netflock.1,doc/netflock/README.md}
	make_it uninstall DESTDIR="$root"
	assert_equal "$(find "$root" -name '*netflock*')" ""
	make_it CC=./cc BINDIR=/b MANDIR=/m DOCDIR=/d BASHDIR=/bash ZSHDIR=/zsh FISHDIR=/fish
	make_it install DESTDIR="$root"
	ls "$root"/{b/netflock,m/man1/netflock.1,d/README.md,bash/netflock.bash,zsh/_netflock,fish/netflock.fish}
	make_it install DESTDIR="$root" BINDIR=/other
	ls "$root/other/netflock"
}

@test "prefix= on the command line means PREFIX=, for make and for make install" {
	local root=$BATS_TEST_TMPDIR/root
	make_it CC=./cc prefix=/built
	make_it install DESTDIR="$root"
	make_it install DESTDIR="$root" prefix=/lower
	make_it install DESTDIR="$root" prefix=/ignored PREFIX=/upper
	env -i PATH="$PATH" prefix=/ignored make -s -C "$tree" install DESTDIR="$root"
	assert_equal "$(cd "$root" && echo */bin/netflock */share/man)" "$(echo {built,lower,upper}/bin/netflock {built,lower,upper}/share/man)"
	make_it uninstall DESTDIR="$root" prefix=/lower
	assert_equal "$(find "$root/lower" -name '*flock*')" ""
}

@test "make test runs the quick tests, and make distclean restores the tree without needing the libraries" {
	local before
	printf '#!/bin/sh\necho "run $*"\n' | install /dev/stdin "$tree/tests/run"
	before=$(find "$tree" | sort)
	assert_equal "$(make_it CC=./cc test)" 'run --quick'
	install -D /dev/null "$tree/tests/__pycache__/a.pyc"
	make_it distclean PKG_CONFIG=false
	assert_equal "$(find "$tree" | sort)" "$before"
}

@test "make install: flock is a relative link in a folder of its own, wherever the program is" {
	local root=$BATS_TEST_TMPDIR/root
	# assert_link FOLDER TARGET VARIABLE...
	assert_link() {
		make_it install DESTDIR="$root" MANDIR=/man "${@:3}"
		assert_equal "$(find "$root" -name flock -o -name 'flock.*')" "$root$1/flock"
		assert_equal "$(readlink "$root$1/flock")" "$2"
		cmp "$root$1/flock" "$tree/build/netflock"
		make_it uninstall DESTDIR="$root" MANDIR=/man "${@:3}"
		assert_equal "$(find "$root" -name '*flock*')" ""
	}
	make_it CC=./cc
	assert_link /usr/local/libexec/netflock ../../bin/netflock
	assert_link '/my [place]/libexec/netflock' '../../../my [place]2/netflock' PREFIX='/my [place]' BINDIR='/my [place]2/'
	ln -s usr/local "$root/short"
	make_it CC=./cc LIBEXECDIR=/short/lib
	assert_link /usr/local/lib/netflock ../../bin/netflock
}

@test "make install: after make static it installs the static file, and after make the usual one" {
	local root=$BATS_TEST_TMPDIR/root PATH=$tree/bin:$PATH name
	mkdir -p "$tree"/{bin,contrib,build/static/lib/pkgconfig}
	ln -s ../cc "$tree/bin/musl-gcc"
	: >"$tree/contrib/static.sh"
	for name in hiredis argtable2; do
		printf 'Name: x\nDescription: x\nVersion: 0\nLibs: -lmusl-%s\n' $name >"$tree/build/static/lib/pkgconfig/$name.pc"
	done
	make_it static install PREFIX=/opt DESTDIR="$root"
	assert_matches "$(cat "$root/opt/bin/netflock")" ' -static .* -lmusl-hiredis'
	assert_equal "$(readlink "$tree/build/static/libexec/netflock/flock")" ../../netflock "the link for the container"
	rm -r "$root" "$tree/build/static/netflock"
	make_it install DESTDIR="$root"
	assert_matches "$(cat "$root/opt/bin/netflock")" ' -static .* -lmusl-hiredis'
	make_it CC=./cc
	assert_installs_what_was_built
}

@test "make: a remembered value keeps its quotes, dollar signs and number signs" {
	make_it CC=./cc "LDFLAGS=-Wl,-rpath,'\$\$ORIGIN/#a b'"
	rm "$tree/build/netflock"
	make_it build/netflock
	assert_matches "$(built)" ' -Wl,-rpath,\$ORIGIN/#a b '
}

@test "make: an unknown value of WITH_TLS is refused" {
	run make_it CC=./cc WITH_TLS=0
	assert_status 2
	assert_matches "$output" 'WITH_TLS is 1, link or empty'
}

@test "the source compiles in a folder whose path has a space and a quote" {
	mv "$tree" "$tree of Bob's"
	tree+=" of Bob's"
	make_it build/obj/main.o
	assert_equal "$(grep -c "Bob's" "$tree/build/obj/main.o")" 0 "mentions of the folder"
}
