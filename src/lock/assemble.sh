#!/bin/sh
# SPDX-License-Identifier: MIT
# Print the whole script of one operation, as it goes to the server: without
# comments, indentation and empty lines.   usage: assemble.sh OPERATION
set -eu
cd "$(dirname "$0")"
case $1 in
key_* | portalocker_*) cd "${1%%_*}/lua" ;;
*) cd native/lua ;;
esac

# What is needed only where others are concerned becomes one function: to make the
# many in it each time would take longer than all the rest.
others() {
	echo 'local function others(w)'
	cat "$@"
	echo 'end'
}

case $1 in
key_*) cat key.lua "$1.lua" ;;
inspect | migrate | portalocker_*) cat "$1.lua" ;;
acquire)
	cat lock.lua take.lua
	others sharers.lua line.lua acquire.others.lua
	cat acquire.lua ;;
reset) cat lock.lua take.lua sharers.lua line.lua reset.lua ;;
*)
	cat lock.lua
	others take.lua sharers.lua line.lua claim.lua "$1.others.lua"
	cat "$1.lua" ;;
esac | sed -e 's/^[[:space:]]*//' -e '/^--/d' -e '/^$/d'
