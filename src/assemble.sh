#!/bin/sh
# SPDX-License-Identifier: MIT
# Bundle lock/*/lua/NAME.lua with the modules that it requires, and print it.
#
# usage: assemble.sh NAME
#        assemble.sh --list    the scripts: the files that nobody requires
#
# Redis has no require(), so the bundle defines it: require('x') runs x.lua of
# the same folder once per request, and returns what that file returns.  The
# files are copied as they are, without their empty lines and comment lines.
set -eu
cd "$(dirname "$0")/lock"

code() { sed -E '/^ *(--|$)/d' "$@"; }
required() { code "$@" | grep -o "require('[a-z0-9_]*')" | sed "s/.*('//; s/')/.lua/" | awk '!seen[$0]++'; }

if [ "${1:?usage: assemble.sh NAME}" = --list ]; then
	for file in */lua/*.lua; do
		[ -f "$file" ] || continue
		name=$(basename "$file" .lua)
		grep -qF "require('$name')" "${file%/*}"/*.lua || echo "$name"
	done
	exit
fi

script=$1.lua
set -- */lua/"$script"
if [ $# != 1 ] || [ ! -f "$1" ]; then
	echo "assemble.sh: need exactly one file */lua/$script" >&2
	exit 1
fi
cd "${1%/*}"
modules=
# shellcheck disable=SC2086  # a list of words
while found=$(required "$script" $modules) && [ "$found" != "$modules" ]; do modules=$found; done

# This lets the script use keys that are not in KEYS on Dragonfly, and is a comment elsewhere.
echo '--!df flags=allow-undeclared-keys'
if [ -n "$modules" ]; then
	echo 'local function run_module(module_name, require) -- luacheck: no unused args'
	for file in $modules; do
		echo "if module_name == '${file%.lua}' then"
		code "$file"
		echo 'end'
	done
	# A table that grows is copied each time.  Nine entries make room for sixteen.
	cat <<-END
		end
		local modules = {$(echo "$modules" | sed 's/\.lua/ = nil,/; 9q')}
		local function require(name)
		  local module = modules[name]
		  if module then return module end
		  module = run_module(name, require)
		  modules[name] = module
		  return module
		end
	END
fi
code "$script"
