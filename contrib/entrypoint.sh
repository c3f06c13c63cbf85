#!/bin/sh
# SPDX-License-Identifier: MIT
# One migrates, the others wait and go on
# usage: entrypoint.sh COMMAND [ARG]...

# Process 1 ignores a signal that it does not handle. So handle each usual STOPSIGNAL, and send netflock a TERM.
stop() { kill $!; wait; exit 143; }
trap stop TERM INT HUP QUIT USR1
# WINCH stops httpd, but with a terminal it only reports a new window size.
[ -t 1 ] || trap stop WINCH
# For a long job, raise --ttl: it sets the outage of the lock server that the job survives.
netflock -w 30m --if-unreachable wait migrate -- ./manage.py migrate &
wait $! || exit
exec "$@"
