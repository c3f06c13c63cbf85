# fish completion for netflock(1)
# SPDX-License-Identifier: MIT
# What there is, the program itself tells: netflock --dump-options.

# The subcommands, and those with one NAME, or any number; the options that take a value, and those that say which server to ask.
set -g __netflock_commands
set -g __netflock_one
set -g __netflock_many
set -g __netflock_values
set -g __netflock_connection

# The words before the cursor.  Prints the subcommand ("run" if it is left out, "any" if nothing is there yet, "crontab" after
# --crontab), how many words of it there are, then the options that say which server to ask; with "rest" what stands behind
# the name of the lock, as it is, instead.
function __netflock_scan
    set -l words (commandline -opc)
    set -l sub any
    set -l names 0
    set -l ended no
    set -l only_names no
    set -l server
    set -e words[1]
    while test (count $words) -gt 0
        set -l word $words[1]
        set -l option
        set -e words[1]
        if test $ended = no; and test "$word" = --
            set ended yes
            test $sub = any; and set sub run
        else if test $ended = no; and string match -q -- '--*=*' $word
            set option (string split -m 1 = -- $word)
        else if test $ended = no; and string match -q -- '--*' $word
            set option $word
        else if test $ended = no; and string match -qr -- '^-.' $word
            # A cluster; the first letter with a value takes the rest: "-nw5m" is -w and 5m.
            for i in (seq 2 (string length -- $word))
                set option -(string sub -s $i -l 1 -- $word) (string sub -s (math $i + 1) -- $word)
                contains -- $option[1] $__netflock_values; and break
            end
            test -z "$option[2]"; and set -e option[2]
        else if test $sub = any; and contains -- $word $__netflock_commands
            set sub $word
        else if test $only_names = no
            test $sub = any; and set sub run
            set names (math $names + 1)
            test $sub = run; and break
        end
        # With these options, run takes any number of names and no command, so the names are not counted.
        if contains -- "$option[1]" --pause --resume; and contains -- $sub any run
            set sub run
            set only_names yes
        else if test "$option[1]" = --crontab; and contains -- $sub any run
            set sub crontab
        end
        if contains -- "$option" $__netflock_values
            set -a option $words[1]
            set -e words[1]
        end
        contains -- "$option[1]" $__netflock_connection; and set -a server $option
    end
    if test "$argv" = rest
        string join -- \n $words
    else
        printf '%s\n' $sub $names $server
    end
end

# Whether the subcommand is one of the arguments, and, of run, no name is there yet.
function __netflock_in
    set -l found (__netflock_scan)
    contains -- $found[1] $argv; and begin
        test $found[1] != run; or test $found[2] = 0
    end
end

# Whether the next word is a lock's name.
function __netflock_at_name
    set -l found (__netflock_scan)
    contains -- $found[1] any run crontab $__netflock_one; and test $found[2] = 0
    or contains -- $found[1] $__netflock_many
end

# Behind the name: whether it is a command's word, and, with "first", the first one.
function __netflock_in_command
    set -l found (__netflock_scan)
    set -l rest (__netflock_scan rest)
    test "$found[1..2]" = 'run 1'; and test "$rest[1]" != -c
    and test "$argv" != first -o (count $rest) = 0
end

# The lines of "status --names": asks the server, silently, and for 300 ms at most.
# If the backend or the ACL refuses a leading --all, asks again without it.
function __netflock_ask
    set -l found (__netflock_scan)
    set -l lines (timeout 0.3 netflock status --names $found[3..] $argv --connect-timeout 300ms 2>/dev/null)
    if contains -- "$status:$argv[1]" 64:--all 77:--all
        __netflock_ask $argv[2..]
    else
        string join -- \n $lines
    end
end

# Names of the crontabs, where one is taken.  Only the metrics list them, and one that they escape is left out.
function __netflock_crontabs
    set -l found (__netflock_scan)
    contains -- $found[1] status history crontab
    or string match -qr -- '^--(pause|resume)(=|$)' (commandline -opc)
    or return
    timeout 0.3 netflock status --prometheus --match '*/' $found[3..] --connect-timeout 300ms 2>/dev/null |
        string replace -rf -- '^netflock_crontab_hosts\{crontab="([^\x5c]*)"\}.*' '$1'
end

# Names of the locks in use and, unless the subcommand needs a holder, of idle jobs.
# One that looks like an option is offered only with the argument "value" or after "--".
function __netflock_names
    set -l all --all
    contains -- (__netflock_scan)[1] release renew held reset; and not contains -- --retire (commandline -op); and set all
    set -l names (__netflock_ask $all)
    set -q names[1]; or return
    # The lines of a name that contains a newline are not names.
    for line in (__netflock_ask $all --match \*\n\*)
        set -l at (contains -i -- $line $names); and set -e names[$at]
    end
    test "$argv" != value; and string match -q -- '*/*' $names; and set -a names (__netflock_crontabs)
    # fish would insert a leading "~", control characters and invalid UTF-8 unescaped, and cut a name at a tab.
    set -l unsafe '^~|\p{C}'
    test "$argv" = value; or contains -- -- (commandline -opc); or set unsafe "^-|$unsafe"
    set -q names[1]; and string match -rv -- $unsafe $names
end

# A number may be of any unit.
function __netflock_durations
    set -l typed (string replace -r '^(--[a-z-]+=|-[a-zA-Z]+)' '' -- (commandline -ct))
    if string match -qr '^[0-9]+$' -- $typed
        printf '%s\n' $typed{ms,s,m,h,d,w}
    else
        printf '%s\n' 500ms 2s 10s 30s 5m 1h
    end
end

# Behind the name: what the command itself completes.
function __netflock_command
    set -l words (__netflock_scan rest)
    test "$words[1]" = --; and set -e words[1]
    complete -C "$(string join ' ' -- (string escape -- $words) (commandline -ct))"
end

complete -c netflock -f
complete -c netflock -n __netflock_at_name -a '(__netflock_names)' -d Lock
complete -c netflock -n __netflock_in_command -a '(__netflock_command)'

set -l program (commandline -opc 2>/dev/null)[1]
command -q -- $program; or set program netflock
command -q $program; and $program --dump-options 2>/dev/null | while read -l -d \t row names group users help value kind choices
    if test $row = command
        set -a __netflock_commands $names
        test $group -lt 0; and set -a __netflock_many $names
        test $group -gt 0; and test $names != help; and set -a __netflock_one $names
        complete -c netflock -n '__netflock_in any help' -a $names -d $users
        continue
    else if test $row != option
        continue
    end
    set -l names (string split , -- $names)
    set -l spec
    for name in $names
        if string match -q -- '--*' $name
            set -a spec -l (string sub -s 3 -- $name)
        else
            set -a spec -s (string sub -s 2 -- $name)
        end
    end
    switch $kind
        case ''
        case path
            set -a spec -r -F
        case URL
            set -a spec -r -a 'redis:// rediss:// unix:///'
        case duration
            set -a spec -x -a '(__netflock_durations)'
        case 'name of a lock'
            set -a spec -x -a '(__netflock_names value)'
        case process
            set -a spec -x -a '(__fish_complete_pids)'
        case '*'
            set -a spec -x -a $choices
    end
    # -c stands behind the lock's name.
    if test $names[1] = -c
        complete -c netflock -n '__netflock_in_command first' $spec -d $help
        continue
    end
    string match -q 'run *' "$users "; and set users any crontab $users
    complete -c netflock -n "__netflock_in $users" $spec -d $help
    test -n "$kind"; and set -a __netflock_values $names
    test $group = Connection; and set -a __netflock_connection $names
end
complete -c netflock -n '__netflock_in help' -a all -d 'List all options'
