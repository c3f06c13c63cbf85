#!/usr/bin/env bats
# SPDX-License-Identifier: MIT
# suite: tier=full area=options,docs
# What exists is written in each place, and nothing else is: options, subcommands, defaults, exit statuses and variables.
# The truth is the program's own table (--dump-options), src/base/error/status.h, and the source.
# shellcheck disable=SC2154,SC2030,SC2031,SC2016,SC2034,SC2086
load ../../lib/bats/common
load ../../lib/bats/shells

README=$HERE/README.md

setup() { common_setup && shells_setup; }

# Both texts are lists of lines; what is only in one of them is named.
assert_same() {
	diff <(sort -u <<<"$1" | sed '/^$/d') <(sort -u <<<"$2" | sed '/^$/d') >"$BATS_TEST_TMPDIR/diff" && return
	echo "$3: '<' is only in $4, '>' only in $5:" >&2
	grep '^[<>]' "$BATS_TEST_TMPDIR/diff" >&2
	return 1
}

dump() { "$NETFLOCK" --dump-options; }
# "NAME<tab>METAVAR<tab>GROUP", one line for each way to write an option.
table() { dump | awk -F '\t' '$1 == "option" { n = split($2, names, ","); for (i = 1; i <= n; i++) print names[i] "\t" $6 "\t" $3 }'; }
# The options of a subcommand.
options_of() { dump | awk -F '\t' -v word="$1" '$1 == "option" && $4 == word { gsub(",", "\n", $2); print $2 }'; }

# A part of netflock(1), or of the page $3: from the line $1 to the next that begins with $2.
part() { awk -v from="$1" -v to="$2" 'on && index($0, to) == 1 { exit } on { print } $0 == from { on = 1 }' "$MAN/${3:-netflock.1}"; }
# The section with this title, and its sequel, of all pages.
sections() { awk -v title="^.Sh (MORE )?$1$" '/^\.Sh/ { on = $0 ~ title } on' "$MAN"/*.[1-8]; }
manual_subcommands() { part '.Ss Subcommands' '.El' | sed -n 's/^\.It Cm //p' | grep -oE '[a-z-]+'; }
# "NAME<tab>METAVAR<tab>PAGE" as the manual has it: .It Fl t , Fl -ttl Ar DUR
manual_table() {
	(cd "$MAN" && awk '/^\.It Fl / {
		value = ""
		if (match($0, /(Ar|Cm) .*/)) { value = substr($0, RSTART + 3); sub(/ , .*/, "", value); gsub(/ /, "", value) }
		for (i = 2; i < NF; i++) if ($i == "Fl") print "-" $(i + 1) "\t" value "\t" FILENAME
	}' netflock*.[1-8])
}
# The same from the program.  An option belongs on the page of the first subcommand that has it; those in the group of
# --url belong in netflock.conf(5).
table_with_pages() {
	(cd "$MAN" && dump | awk -F '\t' -v connection="$(table | awk -F '\t' '$1 == "--url" { print $3; exit }')" '
		BEGIN { page["run"] = "netflock.1" }
		sub(/^\.Nm netflock Cm /, "") { page[$0] = FILENAME }
		$1 == "option" && NF > 1 && !seen[$2]++ {
			n = split($2, names, ",")
			for (i = 1; i <= n; i++) print names[i] "\t" $6 "\t" ($3 == connection ? "netflock.conf.5" : page[$4])
		}' netflock*.1 -)
}
# The text of the option's item in the manual, on one line, without macros.
manual_item() {
	sections OPTIONS | awk -v name="${1#-}" '
		/^\.(It|El|Ss)/ { on = 0 }
		/^\.It Fl / { for (i = 2; i <= NF; i++) if ($i == name && $(i - 1) == "Fl") on = 1; next }
		on { sub(/^\.Fl /, "-"); sub(/^\.[A-Z][a-z] /, ""); printf "%s ", $0 }' | sed -E 's/ +([.,;])/\1/g'
}

@test "options: the manual has every one once, on the page of its subcommand, with its value" {
	assert_same "$(table_with_pages)" "$(manual_table)" options "the program" "the manual"
	assert_equal "$(manual_table | cut -f 1 | sort | uniq -d)" "" "options that are described twice"
}

@test "defaults: the manual says those of --help" {
	local option default checked=0
	while IFS=$'\t' read -r option default; do
		default=${default%%; *} # an exception for schedules follows
		# Two defaults are no values but phrases, which the manual spells out.
		case $default in
		'for ever' | forever) default='to wait forever' ;;
		'as its library') default='the interval of the library' ;;
		esac
		[[ $(manual_item "$option") == *"default is $default"[.,\;\ ]* ]] || fail "$option: '$default' in --help; in the manual: $(manual_item "$option")"
		checked=$((checked + 1))
	done < <(for word in $(subcommands); do "$NETFLOCK" help "$word"; done | sed -nE 's/^ +(-[a-zA-Z], )*(--[a-z-]+).*\(default: (.*)\)$/\2\t\3/p' | sort -u)
	[ "$checked" -ge 9 ] || fail "$checked defaults only"
}

# bats test_tags=long
@test "options: each shell's completion offers those of the subcommand, and no other" {
	local shell word texts=() i
	for word in $(subcommands) ''; do texts+=("netflock $word -" "netflock $word --"); done
	texts+=('netflock name -')
	for shell in $SHELLS; do
		complete_all "$shell" "${texts[@]}"
		i=1
		for word in $(subcommands) ''; do
			# -c stands behind the name.
			assert_same "$(options_of "${word:-run}" | grep -vx -e -c)" "$(offered_options $i)" \
				"options of '$word'" "the table" "the completion of $shell"
			i=$((i + 2))
		done
		offered $i
		grep -qx -e -c <<<"$output" || fail "$shell: no -c behind the name"
	done
}
# What was offered for "-" and for "--", without what stands for a value.
offered_options() {
	{
		offered "$1"
		echo "$output"
		offered $(($1 + 1))
		echo "$output"
	} | sed 's/[=+]$//' | grep -vx -e '--'
}

# bats test_tags=long
@test "options: each shell knows which of them take a value" {
	local option value word texts=() expected=() shell i
	while read -r option value; do
		case $option in -c | -h | --help | -V | --version) continue ;; esac
		word=$(subcommand_with "$option")
		# What looks like an option is its value then, and not completed.
		texts+=("netflock $word $option --vers")
		expected+=("$([ "$value" = 1 ] || echo --version)")
	done < <(table | awk -F '\t' '{ print $1, $2 != "" }' | sort -u)
	for shell in bash zsh; do
		complete_all "$shell" "${texts[@]}"
		for i in "${!texts[@]}"; do
			offered $((i + 1))
			assert_equal "$output" "${expected[i]}" "$shell: ${texts[i]}<TAB>"
		done
	done
}

subcommand_with() { dump | awk -F '\t' -v option="$1" 'index("," $2 ",", "," option ",") { print $4; exit }'; }

@test "options: fish knows which of them take a value, and where the value is another word" {
	local known
	# fish goes by what it was told (it offers options for a value, too), our functions by a list.
	known=$(PATH=$DOT/bin:$PATH fish --no-config -c 'source $argv[1]; complete -c netflock | string match -r "^complete --.*"; printf "our %s\n" $__netflock_values' -- \
		"$HERE/completions/netflock.fish" 3>&- 4>&-)
	assert_same "$(table | awk -F '\t' '$2 != "" { print $1 }')" "$(grep ^complete <<<"$known" | fish_options)" "options with a value" "the table" "the completion of fish"
	assert_same "$(table | awk -F '\t' '$2 != "" { print $1 }' | grep -vx -e -c)" "$(sed -n 's/^our //p' <<<"$known")" "options with a value" "the table" "fish's __netflock_values"
}
# "-s w -l wait" is -w and --wait.
fish_options() { grep -oE -e ' -(s [a-zA-Z]|l [a-z-]+)' | sed 's/ -s /-/; s/ -l /--/'; }

@test "options: zsh's function that finds the subcommand knows which of them take a value" {
	local options
	options=$(table | cut -f 1 | grep -vx -e -c -e --resume)
	# What follows an option is a subcommand, unless it is its value.  After --resume, it is a job.
	assert_same "$(table | awk -F '\t' '$2 != "" { print $1 }' | grep -vx -e -c)" "$(PATH=$DOT/bin:$PATH zsh -f -o extendedglob -c '
		_call_program() { eval "$argv[2,-1]"; }
		_arguments() { }
		typeset -A groups kinds most
		words=(netflock)
		source "$1"
		_netflock_load
		for name_of_option in "${@[2,-1]}"; do
			words=(netflock $name_of_option status "") CURRENT=4 word=
			_netflock_scan
			[[ $word == status ]] || print -r -- "$name_of_option"
		done' zsh "$HERE/completions/_netflock" $options 3>&- 4>&-)" "options with a value" "the table" "_netflock_scan"
}

@test "subcommands: help, the manual and each completion have those that there are, and the text says each" {
	local shell
	assert_same "$(subcommands)" "$("$NETFLOCK" --help | sed -n '/^Subcommands/,/^$/s/^  \([a-z-]*\) .*/\1/p'; echo run)" subcommands "the table" --help
	assert_same "$(subcommands)" "$(manual_subcommands)" subcommands "the table" "the manual's list"
	assert_same "$(subcommands)" "$(sections SYNOPSIS | grep -oE '\bCm [a-z-]+' | cut -d ' ' -f 2)" subcommands "the table" "the manual's SYNOPSIS"
	for shell in $SHELLS; do
		complete_in "$shell" 'netflock help '
		assert_same "$(subcommands; echo all)" "$output" subcommands "the table" "the completion of $shell"
	done
}

@test "README: it names no option that there is not, and a default as it is" {
	local ours option default
	# In prose what is marked as code and begins with an option; in blocks what follows our name, up to the command.
	ours=$(
		grep -v '^    ' "$README" | grep -oE '`(netflock[^`]* )?-[^`]*`'
		sed -nE '/^    /s/.*\bnetflock( .*)/\1/p' "$README" | sed -E 's/ -[-c] .*//; s/ #.*//'
	)
	ours=$(grep -oE '(^|[ `])--?[a-zA-Z][a-z-]*' <<<"$ours" | tr -d ' `')
	[ -n "$ours" ] || fail "README.md is not understood: no option was found"
	while read -r option; do
		table | cut -f 1 | grep -qx -- "$option" || fail "README.md: $option"
	done <<<"$(sort -u <<<"$ours")"
	while IFS=$'\t' read -r option default; do
		"$NETFLOCK" --help all | grep -- " $option" | grep -qF "(default: $default)" || fail "README.md: $option ($default)"
	done < <(grep -oE '`--[a-z-]+` \([^)]*\)' "$README" | sed -E 's/`(.*)` \((.*)\)/\1\t\2/')
}

# "NUMBER", one per line; without those that only the name flock has.
status_h() { sed -nE '/as flock:/d; s/^\tSTATUS_[A-Z]+ = ([0-9]+),?.*/\1/p' "$HERE/src/base/error/status.h" | grep -vx 0; }

@test "exit statuses: status.h, the manual and --help have the same ones" {
	local help
	help=$("$NETFLOCK" --help | sed -n '/^Exit status/,/^$/p')
	[ "$(status_h | wc -l)" -ge 11 ] || fail "status.h is not understood"
	assert_same "$(status_h)" "$(part '.Sh EXIT STATUS' '.Sh' | sed -nE 's/^\.It ([0-9]+)$/\1/p')" "exit statuses" status.h "the manual"
	assert_same "$(status_h)" "$(sed -nE 's/^ +([0-9]+)  .*/\1/p' <<<"$help")" "exit statuses" status.h --help
}

@test "exit statuses: netflock-flock(1) has 1 and all of status.h below 124, except for 75" {
	assert_same "$(echo 1; sed -nE 's/^\tSTATUS_[A-Z]+ = ([67][0-9]),.*/\1/p' "$HERE/src/base/error/status.h" | grep -vx 75)" \
		"$(part '.Sh EXIT STATUS' '.Sh' netflock-flock.1 | sed -nE 's/^\.It ([0-9]+)$/\1/p')" "exit statuses" status.h "the manual"
}

# What the program reads, by "options_variable()", and what it gives the command.
variables_read() { grep -ohE 'options_(raw_)?variable\([^)]*"[A-Z_]+"\)' "$HERE"/src/*/*.c | grep -oE '"[A-Z_]+"' | tr -d '"'; }
variables_given() { env -i "$NETFLOCK" -u "$NETFLOCK_URL" --schedule @daily "$lock/$BASHPID" -- env | cut -d = -f 1 | grep '^NETFLOCK_'; }

# What it changes if it names us.
variables_changed() { sed -nE '/ pids\[\] = /,/;/p' "$HERE/src/run/environment.c" | grep -oE '"[A-Z_]+"' | tr -d '"'; }

@test "variables: the manual's ENVIRONMENT has those that are read, and those that are given" {
	local read_here given said
	said=$(sections ENVIRONMENT | sed -n 's/^\.It Ev //p' | grep -oE '[A-Z_]{2,}')
	assert_equal "$(grep -lE '\b(secure_)?getenv *\(' "$HERE"/src/*/*.c "$HERE"/src/*/*/*.c)" "$HERE/src/options/values.c" "who calls getenv"
	assert_equal "$(grep -cE '\bgetenv *\(' "$HERE/src/options/values.c")" 1 "calls of getenv besides options_variable()"
	assert_same "$(variables_read; variables_given; variables_changed)" "$said" variables "the program" "the manual"
	assert_same "$(sed -nE '/ours\[\] = /,/;/p' "$HERE/src/run/environment.c" | grep -oE '"[A-Z_]+"' | tr -d '"')" "$(variables_given)" variables environment.c "the command's environment"
	assert_same "$(sed -nE '/secrets\[\] = /,/;/p' "$HERE/src/run/environment.c" | grep -oE '"[A-Z_]+"' | tr -d '"')" \
		"$(manual_item --scrub-env | grep -oE '\b[A-Z_]{4,}')" "hidden variables" environment.c "the manual, --scrub-env"
	assert_equal "$(grep -oE 'NETFLOCK_[A-Z_]+' "$README" | grep -vxF "$said")" "" "variables of README.md that do not exist"
}
