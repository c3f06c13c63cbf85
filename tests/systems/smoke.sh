#!/bin/sh
# SPDX-License-Identifier: MIT
# A few runs of a built or installed netflock.  Without a URL it locks a file, and needs no server, network or root.
# usage: smoke.sh PROGRAM [URL]     (make check-offline)
# shellcheck disable=SC2016  # for the shell that netflock starts
set -u
# shellcheck source=tests/lib/tools/tap.sh
. "$(dirname "$0")/../lib/tools/tap.sh"
# shellcheck source=tests/lib/runner/environment.sh
. "$(dirname "$0")/../lib/runner/environment.sh"
netflock=$1
tmp=$(mktemp -d) || exit
trap 'rm -rf "$tmp"' EXIT
export NETFLOCK_URL="${2:-file:$tmp}"

# expect TITLE STATUS TEXT ARG...: netflock ends with STATUS, and has printed TEXT.
expect() {
	title=$1 status=$2 text=$3
	shift 3
	said=$("$netflock" "$@" 2>&1)
	ended=$?
	case $ended:$said in "$status":*"$text"*) ;; *) false ;; esac
	tap_result $? "$title" "status $ended: $said" || exit
}

expect 'a command runs, and its status comes back' 7 'under job' job -- sh -c 'echo "under $NETFLOCK_NAME"; exit 7'
# This holder ends when its reader is gone.
"$netflock" job -- yes 2>/dev/null | { read -r _ && expect 'a lock that is held is busy' 75 busy -n job -- true; } || exit
expect 'a command that takes too long is stopped' 124 '' --max-runtime 0.1 job -- sleep 600
expect 'the lock is free again' 0 ran -n job -- echo ran
# OpenSSL reads this file before there is any connection.
"$netflock" --version | grep -q '^no TLS' ||
	expect 'OpenSSL starts' 78 'CA certificate' --url rediss://localhost --cacert /dev/null job -- true
