# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154  # common.bash sets $HERE
# The ACL lines of docs/security.md.

# The line for USER as it stands in the manual, a word of a shell in each line; without the words "redis-cli".
rule() {
	local command
	command=$(awk -v user="$1" '$0 ~ "^    redis-cli ACL SETUSER " user " " { on = 1 }
		on { print } !/\\$/ { on = 0 }' "$HERE/docs/security.md")
	[ -n "$command" ] || fail "no line for $1 in docs/security.md"
	eval "printf '%s\n' ${command#*redis-cli}"
}
