#!/bin/sh
# SPDX-License-Identifier: MIT
# One migrates, the others wait and go on
# usage: entrypoint.sh COMMAND [ARG]...

# Process 1 ignores a signal that it does not handle, so pass it on to netflock.
trap 'kill $!; wait; exit 143' TERM INT
netflock -w 30m migrate -- ./manage.py migrate &
wait $! || exit
exec "$@"
