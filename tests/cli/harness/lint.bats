#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=harness
# "make lint" in a scratch repository whose first commit is the exempt one.
# shellcheck disable=SC2154,SC2016  # bats sets $output; the samples are literal text
load ../../lib/bats/common

setup() {
	common_setup
	mkdir -p "$BATS_TEST_TMPDIR/tree/src/"{a/b,lock}
	cd "$HERE" || return
	cp --parents Makefile src/assemble.sh tests/lib/{runner/rules.mk,source/lint.sh} \
		.{clang-format,clang-tidy,flake8,gitignore,luacheckrc,mypy.ini} "$BATS_TEST_TMPDIR/tree"
	cd "$BATS_TEST_TMPDIR/tree" || return
	seq -f 'old%g = 1' 20 >src/old.lua
	echo '#define TWICE(x) x * 2' >src/old.h
	git init -q
	commit
	base=$(git rev-parse HEAD)
}

git() { env -i PATH="$PATH" git -c user.name=test -c user.email=test@example.com "$@"; }
commit() { git add -A && git commit -qm test; }
lint() { run env -i PATH="$PATH" make -s lint LINT_BASE="$base" ANALYZER="${analyzer:-}" 3>&- 4>&-; }

# assert_rejected 'LINTER: FILE'...: exactly these checks fail.
assert_rejected() {
	lint
	assert_equal "$(sed -n 's/^failed: //p' <<<"$output" | sort)" "$(printf '%s\n' "$@" | sort)" "$output"
	assert_status $(($# ? 2 : 0))
}

@test "each linter rejects a bad new file, committed or untracked" {
	echo 'static int unused;' >src/a/b/warning.c
	echo 'int static misplaced(void);' >src/a/b/warning.h
	echo 'int  spaces;' >tests/format.c
	echo '#define NEXT(x) x + 1' >src/a/b/macro.h
	printf 'static inline int\nnever(int n)\n{\n\treturn n == 1 && n %% 2 == 3;\n}\n' >src/modulo.h
	commit
	echo 'return undefined' >src/a/b/global.lua
	printf '#!/usr/bin/env bash\necho $1\n' | tee tests/quote.{sh,bash,bats} >'tests/a script'
	printf 'text = "%0112d"\n' 0 >tests/long.py
	printf '#!/usr/bin/env python3\ndef untyped():\n    pass\n' >untyped
	assert_rejected 'compile: src/a/b/warning.'{c,h} 'clang-format-22: tests/format.c' 'clang-tidy: src/a/b/macro.h' \
		'cppcheck: src/modulo.h' 'luacheck: src/a/b/global.lua' 'shellcheck: tests/'{quote.{sh,bash,bats},'a script'} \
		'flake8: tests/long.py' 'mypy: untyped'
}

@test "ANALYZER=no leaves out the static analyzer, and no other check" {
	printf 'int divide(int n);\nint\ndivide(int n)\n{\n\tint zero[1] = { n > 0 };\n\n\treturn n > 0 ? 1 : 1 / *zero;\n}\n' >src/divide.c
	echo '#define NEXT(x) x + 1' >src/macro.h
	assert_rejected 'clang-tidy: src/'{divide.c,macro.h}
	analyzer=no assert_rejected 'clang-tidy: src/macro.h'
}

@test "a Lua script is also checked after it is assembled" {
	mkdir -p src/lock/a/lua
	printf 'return {\n  ONE = %s,\n  two = 2,\n}\n' "'1'" >src/lock/a/lua/numbers.lua
	printf "local numbers = require('numbers')\nreturn numbers.ONE + numbers.two\n" >src/lock/a/lua/good.lua
	assert_rejected
	# Each file is clean, but the first has a name that the bundle uses.
	printf "local modules = require('numbers')\nreturn modules\n" >src/lock/a/lua/clash.lua
	echo "return require('absent')" >src/lock/a/lua/incomplete.lua
	assert_rejected 'assembled: '{clash,incomplete}
}

@test "an assembled script has the code of its modules unchanged, and runs each once, when it is first required" {
	mkdir -p src/lock/a/lua
	cat >src/lock/a/lua/words.lua <<-'END'
		local words = {
		  FIRST = 'a',
		}
		function words.used() return require('late') end
		function words.unused() return require('never') end
		return words
	END
	printf "%s\n" "-- require('unrelated')" "return 'late'" >src/lock/a/lua/late.lua
	echo "error('never')" >src/lock/a/lua/never.lua
	echo "return 'unrelated'" >src/lock/a/lua/unrelated.lua
	printf "%s\n" "local other = require('words')" "return other == require('words') and other.FIRST .. other.used()" >src/lock/a/lua/main.lua
	sh src/assemble.sh main >main.lua
	run $R --eval main.lua
	assert_equal "$output" alate
	[[ $(<main.lua) == *"$(<src/lock/a/lua/words.lua)"* ]] || fail 'words.lua is changed'
	run grep -c unrelated main.lua
	assert_equal "$output" 0
}

@test "an old file stays exempt when it is moved and edited, but a copy is new" {
	mv src/old.lua src/a/moved.lua
	echo 'edited = 1' >>src/a/moved.lua
	assert_rejected
	commit
	seq -f 'rewritten%g = 2' 20 >src/a/moved.lua
	commit
	mv src/a/moved.lua src/a/b
	cp src/old.h src/copy.h
	assert_rejected 'clang-tidy: src/copy.h'
}

@test "in a shallow clone or a tarball, lint fails and names the reason" {
	git commit -qm second --allow-empty
	git clone -q --depth 1 "file://$PWD" ../shallow
	rm -rf .git
	for directory in . ../shallow; do
		cd "$directory"
		lint
		assert_status 2
		assert_output_matches 'cannot tell which files are new'
	done
}
