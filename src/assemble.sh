#!/bin/sh
# SPDX-License-Identifier: MIT
# Print lock/*/lua/NAME.lua with the modules that it requires, as it goes
# to the server: without comments, indentation and empty lines.  Its first line
# lets it use keys that are not in KEYS on Dragonfly, and is a comment elsewhere.
#
# usage: assemble.sh NAME
#        assemble.sh --list    the scripts: the files that nobody requires
#
# A module is a file in the same folder.  Its last statement is a `return` at
# the start of a line.  Redis has no require(), and runs the whole script for
# each request, so every function and table entry costs time.  Therefore:
#
#     local x = require('x')   at the start of a line: x runs before this file
#     require('x')             anywhere else: x runs when this is first reached
#     NAME = 'text',           on a line of its own in the table of x: a constant,
#                              text or an integer, which replaces each x.NAME
#
# A module's top-level `local` and `function x.name` statements are left out
# unless the script reaches them by name.  Indent their further lines.
#
# If x runs before the script, all files share one variable for it, so a file that
# does not require x must not use that name either.  "make lint" reports a clash.
# Each `function x.name` is then the variable x_name, which saves a table entry.
# Lua allows the other modules to use 60 such variables together.
set -eu
cd "$(dirname "$0")/lock"

if [ "${1:?usage: assemble.sh NAME}" = --list ]; then
	for file in */lua/*.lua; do
		[ -f "$file" ] || continue
		name=$(basename "$file" .lua)
		grep -qF "require('$name')" "${file%/*}"/*.lua || echo "$name"
	done
	exit
fi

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

# Whether LINE requires NAME under its own name.
function imports(line, name) {
	return line ~ "^ *local " name " = require[(]" q name q "[)]$"
}

# Add LINE to NAME.  A statement is known by its first line, and defined[] has it for each name.
function add(name, line,    n, i, head, word) {
	text[name, n = ++size[name]] = line
	statement[name, n] = line ~ /^([ }]|end$)/ ? statement[name, n - 1] : n
	if (name == script || !match(line, "^(local [A-Za-z0-9_, ]+|function " name "[.][a-z0-9_]+)")) return
	optional[name, n] = 1
	head = substr(line, 1, RLENGTH)
	gsub(/^local function |^local |^function | $/, "", head)
	for (i = split(head, word, /[ ,]+/); i > 0; i--) defined[name, word[i]] = n
}

# Read NAME and all that it requires into text[].
function read(name,    file, line, status, in_table, word, value, other, i) {
	if (name in size) return
	file = folder "/" name ".lua"
	size[name] = 0
	while ((status = (getline line <file)) > 0) {
		if (line ~ /^[^ ]/) in_table = line ~ "^(return|local " name " =) [{]$"
		if (in_table && match(line, "^ +[A-Z_]+ = ([0-9]+|" q "[^" q "]*" q "),")) {
			split(line, word, " ")
			value = substr(line, 1, RLENGTH - 1)
			sub(/^[^=]*= /, "", value)
			has_constants[name] = 1
			constant[name "." word[1]] = value
		} else if (line !~ /^[ \t]*(--|$)/) {
			add(name, line)
		}
	}
	if (status < 0) fail("cannot read " file)
	close(file)
	for (i = 1; i <= size[name]; i++)
		for (line = text[name, i]; (other = required(line)) != "";) {
			line = substr(line, RSTART + RLENGTH)
			read(other)
			if (imports(text[name, i], other))
				named[other] = 1
			else if (line ~ /^([.][a-z]|[(])/)
				continue
			else if (other in has_constants)
				fail(file ": " other " has constants, so it must keep its name")
			else
				renamed[other] = 1
		}
}

# LINE with the values of its constants.
function expand(line,    done, name) {
	while (match(line, /[a-z0-9_]+[.][A-Z_]+/)) {
		name = substr(line, RSTART, RLENGTH)
		done = done substr(line, 1, RSTART - 1) (name in constant ? constant[name] : name)
		line = substr(line, RSTART + RLENGTH)
	}
	return done line
}

# Keep the statement of NAME that begins at line FIRST, and all that it mentions.
function keep(name, first,    n, line, other, i, word, part) {
	if ((name, first) in kept) return
	for (n = first; n <= size[name] && statement[name, n] == first; n++) {
		kept[name, n] = 1
		line = expand(text[name, n])
		while ((other = required(line)) != "") {
			line = substr(line, 1, RSTART - 1) other substr(line, RSTART + RLENGTH)
			use(other)
		}
		for (i = split(line, word, /[^A-Za-z0-9_.]+|[.][.]/); i > 0; i--) {
			split(word[i], part, ".")
			if ((name, part[1]) in defined) keep(name, defined[name, part[1]])
			if ((part[1], part[1] "." part[2]) in defined) keep(part[1], defined[part[1], part[1] "." part[2]])
			else if (part[2] != "") has_data[part[1]] = 1
		}
	}
}

# List NAME in found[], and keep what it runs.  Under another name, any of its functions may be used.
function use(name,    n) {
	if (name in used) return
	used[name] = 1
	found[++found_count] = name
	for (n = 1; n <= size[name]; n++)
		if (statement[name, n] == n && (name in renamed || !((name, n) in optional))) keep(name, n)
}

# List in order[] what must run before NAME, and then NAME.
function sort(name,    i) {
	if (name in eager) return
	if (name in visited) fail(name ".lua requires itself")
	visited[name] = 1
	for (i = 1; i <= size[name]; i++)
		if ((name, i) in kept && text[name, i] ~ /^local [A-Za-z0-9_]+ = require[(]/)
			sort(required(text[name, i]))
	eager[name] = 1
	order[++order_count] = name
}

# Where module NAME is kept.
function variable(name) {
	return !(name in eager) ? "modules." name : name in named ? name : "module_" name
}

# Whether the functions of NAME are variables.
function is_flat(name) {
	return variable(name) == name && !(name in renamed)
}

# LINE with the variables of such functions.
function flatten(line,    done, name, part) {
	while (match(line, /[A-Za-z0-9_]+([.][A-Za-z0-9_]+)+/)) {
		split(name = substr(line, RSTART, RLENGTH), part, ".")
		done = done substr(line, 1, RSTART - 1) ((part[1], name) in defined && is_flat(part[1]) ? part[1] "_" part[2] : name)
		line = substr(line, RSTART + RLENGTH)
	}
	return done line
}

# Declare the variables of NAME.  A flat module needs its table only for data.
function declare(name,    i, word, unused) {
	for (i = 1; is_flat(name) && i <= size[name]; i++) {
		if ((name, i) in kept && split(text[name, i], word, /[ (]/) && word[1] == "function") print "local " flatten(word[2])
		if (index(text[name, i], "local " name " = {") == 1 && !(name in has_data)) unused = i
	}
	for (i = unused; unused && statement[name, i] == unused; i++) delete kept[name, i]
	if (!unused) print "local " variable(name)
}

# The fields that NAME adds to its table.  A table that grows is copied.
function fields(name,    i, word, list) {
	for (i = 1; i <= size[name]; i++)
		if ((name, i) in kept && split(text[name, i], word, /[ .(]/) > 3 && word[1] == "function" && word[2] == name)
			list = list "\n" word[3] " = nil,"
	return list
}

# Print NAME.  The final return of a module sets its variable.
function emit(name,    i, j, line, other) {
	for (i = 1; i <= size[name]; i++) {
		if (!((name, i) in kept)) continue
		line = expand(text[name, i])
		other = required(line)
		if (imports(line, other) && other in eager) continue
		if (index(line, "local " name " = {") == 1) {
			if (!is_flat(name)) sub(/[{]/, "{" fields(name) "\n", line)
			if (variable(name) == name) sub(/^local /, "", line)
		}
		if (variable(name) == name && line == "return " name) continue
		if (name != script) sub(/^return /, variable(name) " = ", line)
		for (j = 1; j < order_count; j++)
			gsub("require[(]" q order[j] q "[)]", variable(order[j]), line)
		sub(/^[ \t]+/, "", line)
		print flatten(line)
	}
}

# Until they are required, all lazy modules together cost one closure and one table.
function emit_lazy(    i) {
	print "local modules = {}"
	print "local function require(module_name)"
	print "if modules[module_name] then return modules[module_name]"
	for (i = 1; i <= found_count; i++) {
		if (found[i] in eager) continue
		print "elseif module_name == " q found[i] q " then"
		emit(found[i])
	}
	print "end"
	print "return modules[module_name]"
	print "end"
}

BEGIN {
	read(script)
	use(script)
	sort(script)
	print "--!df flags=allow-undeclared-keys"
	for (n = 1; n < order_count; n++) declare(order[n])
	if (found_count > order_count) emit_lazy()
	for (n = 1; n < order_count; n++) {
		print "do"
		emit(order[n])
		print "end"
	}
	emit(script)
}'
