# bash completion for netflock(1)                          -*- shell-script -*-
# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2207,SC2034,SC2154
# What there is, the program itself tells: netflock --dump-options.

# Sets $commands and, for each of them, ${most[...]} words that it takes; $options and, for each way to write one, ${takers[...]}, the
# subcommands that have it; ${groups[...]}; ${kinds[...]}, what its value is, and ${choices[...]}.
_netflock_load()
{
	local row names group users help value kind words name

	while IFS=$'\t' read -r row names group users help value kind words; do
		case $row in
		command) commands+=("$names") most[$names]=$group ;;
		option)
			for name in ${names//,/ }; do
				[[ -n ${takers[$name]} || $name == -c ]] || options+=("$name")
				takers[$name]+=" $users "
				groups[$name]=$group kinds[$name]=$kind choices[$name]=$words
			done
			;;
		esac
	done < <("$program" --dump-options 2>/dev/null)
}

# A word of the command line without its quotes; nothing in it is evaluated.
_netflock_unquoted()
{
	local text=$1

	case $text in
	\"*) text=${text#\"} text=${text%\"} ;;
	\'*) text=${text#\'} text=${text%\'} ;;
	*) text=${text//\\/} ;;
	esac
	printf '%s' "$text"
}

# Remember option $1, and $2 if there is its value, if it says which server to ask.
_netflock_remember()
{
	[[ ${groups[$1]} == Connection ]] && server+=("$1" ${2+"$(_netflock_unquoted "$2")"})
}

# An option in the word $1: sets $pending if its value is the next word.
_netflock_option()
{
	local i

	if [[ $1 == --*=* ]]; then
		_netflock_remember "${1%%=*}" "${1#*=}"
	elif [[ $1 == --* ]]; then
		if [[ -n ${kinds[$1]} ]]; then pending=$1; else _netflock_remember "$1"; fi
	else
		for ((i = 1; i < ${#1}; i++)); do
			[[ -n ${kinds[-${1:i:1}]} ]] || continue
			if ((i + 1 < ${#1})); then
				_netflock_remember "-${1:i:1}" "${1:i+1}"
			else
				pending=-${1:i:1}
			fi
			return
		done
	fi
}

# Read the words before the cursor.  Sets $word, the subcommand; $operand, the
# index of the lock's name (run only, 0: not there); $names, how many words of
# other subcommands there are; $pending; $ended, by "--".
_netflock_scan()
{
	local i

	for ((i = 1; i < cword; i++)); do
		if [[ -n $pending ]]; then
			_netflock_remember "$pending" "${words[i]}"
			pending=
		elif [[ -z $ended && ${words[i]} == -- ]]; then
			ended=1
		elif [[ -z $ended && ${words[i]} == -?* ]]; then
			_netflock_option "${words[i]}"
		elif [[ -z $word && -z $ended && " ${commands[*]} " == *" ${words[i]} "* ]]; then
			word=${words[i]}
		elif [[ -z $word || $word == run ]]; then
			operand=$i
			return
		else
			names=$((names + 1))
		fi
	done
}

# Offer the words behind $1 that begin with it.
_netflock_offer()
{
	local begin=$1

	shift
	COMPREPLY+=($(compgen -W "$*" -- "$begin"))
}

# readline replaces only what follows the last ":" or "=" of the word $1.
_netflock_trim()
{
	local i last

	[[ $1 == [\"\']* ]] && return
	last=${1##*["${COMP_WORDBREAKS//[^:=]/}"]}
	[[ $COMP_WORDBREAKS == *[:=]* ]] || return
	for i in "${!COMPREPLY[@]}"; do
		COMPREPLY[i]=${COMPREPLY[i]#"${1%"$last"}"}
	done
}

# The value $2 of option $1.
_netflock_value()
{
	case ${kinds[$1]} in
	duration)
		if [[ $2 =~ ^[0-9]+$ ]]; then
			_netflock_offer "$2" "$2"{ms,s,m,h,d,w}
		else
			_netflock_offer "$2" 500ms 2s 10s 30s 5m 1h
		fi
		;;
	'name of a lock') _netflock_names "$2" ;;
	path | URL)
		if [[ ${kinds[$1]} == path || $2 == /* ]]; then
			compopt -o filenames
			COMPREPLY=($(compgen -f -- "$2"))
		else
			compopt -o nospace
			_netflock_offer "$2" redis:// rediss:// unix:///
		fi
		;;
	*) _netflock_offer "$2" "${choices[$1]}" ;;
	esac
}

# Names of the locks that there are, that begin with $1: asks the server,
# silently, and for 300 ms at most.
_netflock_names()
{
	local name begin

	begin=$(_netflock_unquoted "$1")
	while IFS= read -r name; do
		[[ $name == "$begin"* ]] || continue
		[[ $1 == [\"\']* ]] || printf -v name %q "$name"
		COMPREPLY+=("$name")
	done < <(timeout 0.3 "$program" status --names "${server[@]}" --connect-timeout 300ms 2>/dev/null)
}

# The wrapped command, from word $1 on: its own completion.  COMP_WORDS has
# more words than $words, since it is split at ":" and "=", too.
_netflock_command()
{
	local i j=0 whole

	for ((i = 0; i < $1; i++)); do
		whole=
		while [[ $whole != "${words[i]}" ]]; do
			((j < COMP_CWORD)) || return
			whole+=${COMP_WORDS[j++]}
		done
	done
	_command_offset "$j"
}

# Behind the lock's name.
_netflock_behind()
{
	local first=$((operand + 1))

	if ((cword == first)) && [[ $cur == -* ]]; then
		_netflock_offer "$cur" -c --
	elif [[ ${words[first]} == -- ]]; then
		_netflock_command $((first + 1))
	elif [[ ${words[first]} != -c ]]; then
		_netflock_command "$first"
	fi
}

_netflock()
{
	local cur prev words cword name IFS=$' \t\n'
	local program word='' operand=0 names=0 pending='' ended='' server=() commands=() options=()
	local -A most=() takers=() groups=() kinds=() choices=()

	_init_completion -n := || return
	program=${words[0]/#\~/$HOME}
	_netflock_load
	_netflock_scan
	if ((operand > 0)); then
		_netflock_behind
	elif [[ -n $pending ]]; then
		_netflock_value "$pending" "$cur"
		_netflock_trim "$cur"
	elif [[ -z $ended && $cur == --*=* ]]; then
		_netflock_value "${cur%%=*}" "${cur#*=}"
		_netflock_trim "${cur#*=}"
	elif [[ -z $ended && $cur == -* ]]; then
		for name in "${options[@]}"; do
			[[ $name == "$cur"* && ${takers[$name]} == *" ${word:-run} "* ]] && COMPREPLY+=("$name")
		done
	elif [[ $word == help ]]; then
		_netflock_offer "$cur" "${commands[@]}" all
	elif [[ -z $word || $word == run ]] || ((${most[$word]} < 0 || ${most[$word]} > 0 && names == 0)); then
		[[ -n $word || -n $ended ]] || _netflock_offer "$cur" "${commands[@]}"
		_netflock_names "$cur"
		_netflock_trim "$cur"
	fi
} &&
	complete -F _netflock netflock
