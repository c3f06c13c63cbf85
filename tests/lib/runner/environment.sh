# SPDX-License-Identifier: MIT
# shellcheck shell=sh
# The environment of every test, whatever the user's language, time zone and shell.  Source it; environment.py
# reads it for the runners.  A test that is about one of these variables sets it itself.

# LANGUAGE chooses the language of messages even against LC_ALL.
unset LANGUAGE LANG LOCPATH LC_ADDRESS LC_COLLATE LC_CTYPE LC_IDENTIFICATION LC_MEASUREMENT LC_MESSAGES LC_MONETARY \
	LC_NAME LC_NUMERIC LC_PAPER LC_TELEPHONE LC_TIME
export LC_ALL=C.UTF-8

# Without TZ, /etc/localtime would count.
unset TZDIR
export TZ=UTC

# Settings and start-up files of shells, and of the tools whose output tests read.
unset BASH_COMPAT BASH_ENV BASH_XTRACEFD CDPATH ENV FUNCNEST IGNOREEOF POSIXLY_CORRECT PROMPT_COMMAND TMOUT \
	BLOCK_SIZE COLUMNS LINES NO_COLOR QUOTING_STYLE TIME_STYLE
export SHELL=/bin/sh INPUTRC=/dev/null ZDOTDIR=/dev/null
# shellcheck disable=SC3045  # in bash, these two are read-only
if [ -n "${BASH_VERSION:-}" ]; then export -n BASHOPTS SHELLOPTS; else unset BASHOPTS SHELLOPTS; fi

# The user's own server and configuration.
unset NETFLOCK_CHAIN NETFLOCK_URL REDIS_URL REDISCLI_AUTH
export NETFLOCK_CONFIG=/dev/null
