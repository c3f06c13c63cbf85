#!/bin/sh
# SPDX-License-Identifier: MIT
# Print the script */lua/NAME.lua with the modules that it requires, as it goes
# to the server: without comments, indentation and empty lines.
#
# usage: assemble.sh NAME
#        assemble.sh --list    the scripts: the files that nobody requires
#
# A module is a file in the same folder.  Its last statement is a `return` at
# the start of a line.  Redis has no require(), and runs the whole script for
# each request, so every function definition costs time.  Therefore:
#
#     local x = require('x')   at the start of a line: x runs before this file
#     require('x')             anywhere else: x runs when this is first reached
set -eu
cd "$(dirname "$0")"

if [ "${1:?usage: assemble.sh NAME}" = --list ]; then
	for file in */lua/*.lua; do
		name=$(basename "$file" .lua)
		grep -qF "require('$name')" "${file%/*}"/*.lua || echo "$name"
	done
	exit
fi

# The native scripts are not modules yet.
others() { echo 'local function others(w)'; cat "$@"; echo end; }
case $1 in
acquire | renew | release | reset)
	cd native/lua
	case $1 in
	acquire) cat lock.lua take.lua; others sharers.lua line.lua acquire.others.lua ;;
	reset) cat lock.lua take.lua sharers.lua line.lua ;;
	*) cat lock.lua; others take.lua sharers.lua line.lua claim.lua "$1.others.lua" ;;
	esac | cat - "$1.lua" | sed -e 's/^[[:space:]]*//' -e '/^--/d' -e '/^$/d'
	exit ;;
esac

set -- "$1" ./*/lua/"$1".lua
if [ $# != 2 ] || [ ! -f "$2" ]; then
	echo "assemble.sh: need exactly one file */lua/$1.lua" >&2
	exit 1
fi

exec awk -v script="$1" -v folder="${2%/*}" -v q="'" '
function fail(message) {
	print "assemble.sh: " message | "cat >&2"
	exit 1
}

# The first module that LINE requires, or "".  Sets RSTART and RLENGTH.
function required(line) {
	if (!match(line, "require[(]" q "[a-z0-9_]+" q "[)]")) return ""
	return substr(line, RSTART + 9, RLENGTH - 11)
}

# Read NAME and all that it requires into text[], and list them in found[].
function read(name,    file, line, status, i) {
	if (name in size) return
	file = folder "/" name ".lua"
	size[name] = 0
	found[++found_count] = name
	while ((status = (getline line <file)) > 0)
		if (line !~ /^[ \t]*(--|$)/) text[name, ++size[name]] = line
	if (status < 0) fail("cannot read " file)
	close(file)
	for (i = 1; i <= size[name]; i++)
		for (line = text[name, i]; required(line) != "";) {
			file = required(line)
			line = substr(line, RSTART + RLENGTH)
			read(file)
		}
}

# List in order[] what must run before NAME, and then NAME.
function sort(name,    i) {
	if (name in eager) return
	if (name in visited) fail(name ".lua requires itself")
	visited[name] = 1
	for (i = 1; i <= size[name]; i++)
		if (text[name, i] ~ /^local [A-Za-z0-9_]+ = require[(]/)
			sort(required(text[name, i]))
	eager[name] = 1
	order[++order_count] = name
}

# Print NAME.  A module that has run already is in the variable module_NAME.
function emit(name,    i, j, line) {
	for (i = 1; i <= size[name]; i++) {
		line = text[name, i]
		if (name in eager && name != script)
			sub(/^return /, "module_" name " = ", line)
		for (j = 1; j < order_count; j++)
			gsub("require[(]" q order[j] q "[)]", "module_" order[j], line)
		sub(/^[ \t]+/, "", line)
		print line
	}
}

# All lazy modules share one function, so that together they cost one closure.
function emit_lazy(    i) {
	print "local modules"
	print "local function require(module_name)"
	print "modules = modules or {}"
	print "modules[module_name] = modules[module_name] or (function()"
	for (i = 1; i <= found_count; i++) {
		if (found[i] in eager) continue
		print "if module_name == " q found[i] q " then"
		emit(found[i])
		print "end"
	}
	print "end)()"
	print "return modules[module_name]"
	print "end"
}

BEGIN {
	read(script)
	sort(script)
	for (n = 1; n < order_count; n++) print "local module_" order[n]
	if (found_count > order_count) emit_lazy()
	for (n = 1; n < order_count; n++) {
		print "do"
		emit(order[n])
		print "end"
	}
	emit(script)
}'
