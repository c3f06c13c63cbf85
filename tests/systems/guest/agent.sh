#!/bin/bash
# SPDX-License-Identifier: MIT
# The guest's side of "run".  It reads lines "ID COMMAND" from a serial port, and answers with the output and "@@ ID STATUS".
export NETFLOCK=/usr/local/bin/netflock

# The port can be opened only once, so /dev/stderr must be a pipe.
exec <>/dev/virtio-ports/agent 3>&0
exec > >(cat >&3) 2>&1 3>&-
mkdir -p /netflock
cd /netflock || exit
echo '@@ boot 0'
while read -r id command; do
	bash -c "$command" </dev/null
	echo "@@ $id $?"
done
