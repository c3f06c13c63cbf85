#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=options early
# Completed names stay text.  The cases are in keystrokes.py, which types them into each shell and presses Enter.
# shellcheck disable=SC2154,SC2016
load ../../lib/bats/common
load ../../lib/bats/shells

setup() {
	common_setup
	shells_setup
	# Only the requests of the completion reach the program.  Any other call records its arguments.
	mv "$DOT/bin/netflock" "$DOT/netflock"
	cat >"$DOT/bin/netflock" <<-'EOF'
	#!/bin/sh
	case "$1 $2" in '--dump-options ' | 'status --names') exec "$DOT/netflock" "$@" ;; esac
	printf '%s\0' "$@" >"$DOT/arguments"
	EOF
	chmod +x "$DOT/bin/netflock"
	# Ctrl-T shows that the shell has done all that was typed before.
	cat >>"$DOT/bashrc" <<-'EOF'
	complete -F _netflock netflock
	bind '"\C-n": menu-complete'
	bind -x '"\C-t": echo DO""NE'
	EOF
	cat >>"$DOT/.zshrc" <<-'EOF'
	unfunction compadd
	bindkey -e
	# The default, expand-or-complete, expands the word at the cursor before it calls any completion.
	bindkey '^I' complete-word '^N' menu-complete '^T' _line
	_line() { print DONE }
	EOF
	cat >>"$DOT/config.fish" <<-'EOF'
	function fish_prompt; echo 'READY> '; end
	set -g fish_autosuggestion_enabled 0
	fish_default_key_bindings
	bind \ct 'echo DONE'
	EOF
	mkdir "$BATS_TEST_TMPDIR/cwd"
	cd "$BATS_TEST_TMPDIR/cwd" || return
}

# GROUP...
type_cases() {
	local shell bad=0
	for shell in $SHELLS; do
		env DOT="$DOT" PATH="$DOT/bin:$PATH" TERM=xterm ZDOTDIR="$DOT" HOME="$DOT" HISTFILE= INPUTRC=/dev/null TMPDIR="$DOT" \
			python3 "$TESTS/cli/options/keystrokes.py" "$shell" "$@" >"$DOT/terminal.$shell" 3>&- 4>&- || bad=1
	done
	[ $bad = 0 ] || fail "a completed line was wrong"
}

@test "a name stays text in every quoting state" {
	type_cases states
}

# bats test_tags=long
@test "a name may begin or end with a quote or another special character" {
	type_cases edges
}

# bats test_tags=long
@test "a name stays text as the value of an option, and after a colon, an equal sign or an at sign" {
	type_cases values breaks
}

# bats test_tags=long
@test "the common part of several names stays text, and so does a name from the menu" {
	type_cases several
}

# bats test_tags=long
@test "control characters and invalid UTF-8 in a name do not reach the terminal" {
	type_cases unprintable
}

@test "a line of a name is not offered, nor a name that netflock would take for an option" {
	type_cases newlines dashes
}

# bats test_tags=long
@test "the name of a file stays text" {
	type_cases files
}

# bats test_tags=long
@test "a name stays text inside a command substitution" {
	type_cases substitutions
}

# bats test_tags=long
@test "TAB runs nothing that I have typed" {
	type_cases typed
}
