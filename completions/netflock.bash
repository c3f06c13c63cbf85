# bash completion for netflock(1)                          -*- shell-script -*-
# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2034,SC2154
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

# Read the typed text $1 without evaluating it.  Sets $plain, the text without its quoting; $quote, the quote that is still open
# (", ' or $'); and $unsure, if the shell would expand a part of it, or if it ends in the middle of an escape.
_netflock_unquote()
{
	local rest=$1 piece escape='^\\(x[[:xdigit:]]{1,2}|[0-7]{1,3}|[abeEfnrtv])'

	plain='' quote='' unsure=''
	while [[ -n $rest ]]; do
		piece=${rest:0:1}
		case $quote:$rest in
		:\$\'*) piece=\$\' quote=$piece ;;
		:[\"\']*) quote=$piece ;;
		\":\"* | \':\'* | \$\':\'*) quote='' ;;
		\':*) plain+=$piece ;;
		:\\ | \":\\ | \$\':\\) unsure=1 ;;
		:\\* | \":\\[\$\`\"\\]* | \$\':\\[\'\"\\]*) piece=${rest:0:2} plain+=${rest:1:1} ;;
		\$\':\\*)
			[[ $rest =~ $escape ]] && piece=${BASH_REMATCH[0]}
			printf -v plain '%s%b' "$plain" "$piece"
			;;
		:[\$\`\!*?[\{~\(\<\>\&]* | \":[\$\`\!]*) plain+=$piece unsure=1 ;;
		*) plain+=$piece ;;
		esac
		rest=${rest:${#piece}}
	done
}

# Sets $quoted to the text $1, written so that it stays text after the open $quote, which it leaves open.
_netflock_quote()
{
	local i char

	quoted=$1
	[[ $1 == *[![:alnum:]_./:=@+-]* ]] || return
	if [[ -z $quote && $1 != *[![:print:]]* ]]; then
		printf -v quoted %q "$1"
		return
	fi
	quoted=''
	for ((i = 0; i < ${#1}; i++)); do
		char=${1:i:1}
		case $quote:$char in
		:* | *:[![:print:]] | \":\! | \':\' | \$\':[\'\\!])
			printf -v char %q "$char"
			char=${quote: -1}$char$quote
			;;
		\":[\$\`\"\\]) char=\\$char ;;
		esac
		quoted+=$char
	done
}

# Remember option $1, and $2 if there is its value, if it says which server to ask.
_netflock_remember()
{
	local plain quote unsure

	_netflock_unquote "${2-}"
	[[ ${groups[$1]} == Connection ]] && server+=("$1" ${2+"$plain"})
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
# other subcommands there are; $pending; $ended, by "--"; $only_names, if run takes no command.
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
			# With these options, run takes names and no command.
			case ${words[i]%%=*} in
			--pause | --resume) word=${word:-run} only_names=1 most[run]=-1 ;;
			--crontab) word=${word:-run} only_names=1 most[run]=1 ;;
			esac
		elif [[ -z $word && -z $ended && " ${commands[*]} " == *" ${words[i]} "* ]]; then
			word=${words[i]}
		elif [[ -z $word || $word == run && -z $only_names ]]; then
			operand=$i
			return
		else
			names=$((names + 1))
		fi
	done
}

# Add those of the arguments to $offers that begin with $begin.
_netflock_offer()
{
	local offer

	for offer; do
		[[ $offer == "$begin"* ]] && offers+=("$offer")
	done
}

# Make COMPREPLY of $offers.  readline inserts a reply as it is, in place of $1: the part of the word that follows an open quote or
# a character of COMP_WORDBREAKS.  $lead is the "--option=" before a value.
_netflock_reply()
{
	local plain quote unsure quoted offer common=$lead${offers[0]} end

	[[ $cur == *"$1" ]] || return
	_netflock_unquote "${cur%"$1"}"
	[[ -z $unsure ]] || return
	end=${quote: -1}
	for offer in "${offers[@]}"; do
		offer=$lead$offer
		[[ $offer == "$plain"* ]] || continue
		while [[ $offer != "$common"* ]]; do common=${common%?}; done
		_netflock_quote "${offer#"$plain"}"
		# readline takes a quote at the start of a reply for the opening one, and a quote at its end for the closing one.
		[[ -n $end && $quoted == "$end"* ]] && quoted=$end$quoted
		[[ -n $end && $quoted == *"$end" ]] && quoted+=$end
		COMPREPLY+=("$quoted")
	done
	# TAB inserts what the replies have in common.  One more reply keeps that from ending in the middle of an escape.
	((${#COMPREPLY[@]} > 1 && COMP_TYPE == 9)) || return
	_netflock_quote "${common#"$plain"}"
	[[ -n $end && $quoted == "$end"* ]] && quoted=$end$quoted
	for offer in "${COMPREPLY[@]}"; do
		[[ $offer == "$quoted"[\\\$\"\']* ]] || return
	done
	COMPREPLY+=("$quoted")
}

# Files that begin with $begin, which was typed as $1.  A leading ~, ~user or $VARIABLE is replaced with its value.
_netflock_files()
{
	local file root='^(~[[:alnum:]_.-]*)/|^"?(\$[[:alpha:]_][[:alnum:]_]*|\$\{[[:alpha:]_][[:alnum:]_]*\})/' begin=$begin

	[[ $1 =~ $root ]] && eval "begin=${BASH_REMATCH[1]}${BASH_REMATCH[2]}/\${begin#*/}"
	# The options for globs are set in a subshell.
	while IFS= read -r -d '' file; do
		[[ -d $file ]] && file+=/
		_netflock_offer "$file"
	done < <(set +f; shopt -u failglob; shopt -s nullglob dotglob; for file in "$begin"*; do printf '%s\0' "$file"; done)
	[[ ${#offers[@]} == 1 && ${offers[0]} == */ ]] && compopt -o nospace
}

# The value of option $1, which was typed as $2.
_netflock_value()
{
	case ${kinds[$1]} in
	duration)
		if [[ $begin =~ ^[0-9]+$ ]]; then
			_netflock_offer "$begin"{ms,s,m,h,d,w}
		else
			_netflock_offer 500ms 2s 10s 30s 5m 1h
		fi
		;;
	'name of a lock') _netflock_names value ;;
	path | URL)
		if [[ ${kinds[$1]} == path || $begin == /* ]]; then
			_netflock_files "$2"
		else
			compopt -o nospace
			_netflock_offer redis:// rediss:// unix:///
		fi
		;;
	*)
		# shellcheck disable=SC2086  # a list of words
		_netflock_offer ${choices[$1]}
		;;
	esac
}

# The sorted lines of "status --names": asks the server, silently, and for 300 ms at most.  If the backend or the ACL refuses a
# leading --all, asks again without it.
_netflock_ask()
{
	local lines

	lines=$(timeout 0.3 "$program" status --names "${server[@]}" "$@" --connect-timeout 300ms)
	case $?:${1-} in
	64:--all | 77:--all) _netflock_ask "${@:2}" ;;
	*) printf %s "$lines" | LC_ALL=C sort ;;
	esac
} 2>/dev/null

# Names of the crontabs, which only the metrics list.  One that they escape is left out.
_netflock_crontabs()
{
	timeout 0.3 "$program" status --prometheus --match '*/' "${server[@]}" --connect-timeout 300ms |
		LC_ALL=C sed -n 's/^netflock_crontab_hosts{crontab="\([^\]*\)"}.*/\1/p'
} 2>/dev/null

# Names of the locks in use and, unless the subcommand needs a holder, of idle jobs; of crontabs where one is taken.
# One that looks like an option is offered only if $1 is not empty.  The lines of a name that
# contains a newline are not names, so they are subtracted.
_netflock_names()
{
	local name lines all=(--all)

	case $word in release | renew | held | reset) [[ " ${words[*]} " == *' --retire '* ]] || all=() ;; esac
	mapfile -t lines < <(LC_ALL=C comm -23 <(_netflock_ask "${all[@]}") <(_netflock_ask "${all[@]}" --match $'*\n*'))
	if [[ ${lines[*]} == */* && $1 != value && ($word == status || $word == history || -n $only_names) ]]; then
		mapfile -t -O "${#lines[@]}" lines < <(_netflock_crontabs)
	fi
	for name in "${lines[@]}"; do
		[[ $name == "$begin"* && (-n $1 || $name != -*) ]] && offers+=("$name")
	done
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
		_netflock_offer -c --
	elif [[ ${words[first]} == -- ]]; then
		_netflock_command $((first + 1))
	elif [[ ${words[first]} != -c ]]; then
		_netflock_command "$first"
	fi
}

_netflock()
{
	local cur prev words cword name IFS=$' \t\n'
	local program word='' operand=0 names=0 pending='' ended='' only_names='' server=() commands=() options=()
	local plain quote unsure begin lead='' offers=()
	local -A most=() takers=() groups=() kinds=() choices=()

	_init_completion -n :=@ || return
	program=${words[0]/#\~/$HOME}
	_netflock_load
	_netflock_scan
	_netflock_unquote "$cur"
	begin=$plain
	if ((operand > 0)); then
		_netflock_behind
	elif [[ -n $pending ]]; then
		_netflock_value "$pending" "$cur"
	elif [[ -z $ended && $cur == --*=* ]]; then
		lead=${cur%%=*}= begin=${begin#*=}
		_netflock_value "${cur%%=*}" "${cur#*=}"
	elif [[ -z $ended && $cur == -* ]]; then
		for name in "${options[@]}"; do
			[[ ${takers[$name]} == *" ${word:-run} "* ]] && _netflock_offer "$name"
		done
	elif [[ $word == help ]]; then
		_netflock_offer "${commands[@]}" all
	elif [[ -z $word || $word == run && -z $only_names ]] || ((${most[$word]} < 0 || ${most[$word]} > 0 && names == 0)); then
		[[ -n $word || -n $ended ]] || _netflock_offer "${commands[@]}"
		_netflock_names "$ended"
	fi
	((${#offers[@]} == 0)) || _netflock_reply "${2-$cur}"
	return 0
} &&
	complete -F _netflock netflock
