#!/bin/sh
# SPDX-License-Identifier: MIT
# Bundle NAME.lua, from below lock/*/lua, with the modules that it requires, and
# print it.
#
# usage: assemble.sh NAME
#        assemble.sh --list    the scripts: the files that nobody requires
#
# Redis has no require(), so the bundle defines it: require('NAME') runs
# lua/NAME.lua once per request, and returns what that file returns.  The files
# are copied as they are, without their empty lines and comment lines.
set -eu
cd "$(dirname "$0")/lock"

code() { sed -E '/^ *(--|$)/d' "$@"; }
required() { code "$@" | grep -o "require('[a-z0-9_/]*')" | sed "s/.*('//; s/')/.lua/" | awk '!seen[$0]++'; }

if [ "${1:?usage: assemble.sh NAME}" = --list ]; then
	for file in */lua/*.lua */lua/*/*.lua; do
		[ -f "$file" ] || continue
		module=${file#*/lua/}
		grep -rqF "require('${module%.lua}')" "${file%%/*}/lua" || basename "$file" .lua
	done
	exit
fi

path=$(find . -path './*/lua/*' -name "$1.lua")
if [ ! -f "$path" ]; then
	echo "assemble.sh: need exactly one file $1.lua below */lua" >&2
	exit 1
fi
cd "${path%/lua/*}/lua"
script=${path#*/lua/}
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
		local modules = {$(echo "$modules" | sed 's|.*/||; s/\.lua/ = nil,/; 9q')}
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
