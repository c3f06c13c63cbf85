# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2016,SC2034,SC2086
# Two sides of a network, each in namespaces of its own, with a cable and a packet filter between them.  Nothing of it is
# seen outside, and it goes when its processes do.   load ../lib/bats/common; load sides
#
#   sides_begin       in setup_file: sets $WHY_NOT if this machine can have none
#   in_left CMD...    in_right CMD...    side_up in_left ADDRESS...
#   netflock_in "$IN_LEFT" FILE    makes it a program that runs netflock on that side
#   partition         until network_whole; filter RULE... for what a network does besides
# Its teardown_file ends them.

why_not() {
	may_create_namespaces || { echo "missing privilege: namespaces"; return 0; }
	command -v ip >/dev/null || { echo "needs iproute2"; return 0; }
	command -v nft >/dev/null || { echo "needs nftables"; return 0; }
	return 1
}

sides_begin() {
	WHY_NOT=$(why_not) || WHY_NOT=
	export WHY_NOT
	[ -z "$WHY_NOT" ] || return 0
	export LEFT RIGHT IN_LEFT IN_RIGHT
	namespace -n
	LEFT=$PID
	namespace -nm
	RIGHT=$PID
	IN_LEFT="nsenter -t $LEFT -n"
	IN_RIGHT="nsenter -t $RIGHT -n -m --root" # else it would leave a chroot
	in_left ip link add cable type veth peer name cable netns "$RIGHT"
}
teardown_file() {
	[ -z "$WHY_NOT" ] || return 0
	common_teardown_file
	kill "$LEFT" "$RIGHT" || :
}
# A process in namespaces of its own ($PID), which live as long as it does.
namespace() {
	setpriv --pdeathsig KILL -- unshare "$1" sleep infinity 3>&- 4>&- &
	PID=$!
	wait_until namespace_is_new "$PID"
}
namespace_is_new() { [ "$(readlink "/proc/$1/ns/net")" != "$(readlink /proc/self/ns/net)" ]; }
in_left() { $IN_LEFT "$@"; }
in_right() { $IN_RIGHT "$@"; }
netflock_in() {
	printf '#!/bin/sh\nexec %s --wd="$PWD" "%s" "$@"\n' "$1" "$NETFLOCK" >"$2"
	chmod +x "$2"
}
side_up() {
	local side=$1 address
	shift
	$side ip link set lo up
	for address; do $side ip address add "$address" dev cable; done
	$side ip link set cable up
}

# What the client's filter does from now on, instead of what it did: one rule an argument, for packets out or in.
filter() {
	local out='' in='' rule
	for rule; do
		case $rule in out*) out+="${rule#out}"$'\n' ;; in*) in+="${rule#in}"$'\n' ;; esac
	done
	in_right nft -f - <<-EOF
		flush ruleset
		table inet f {
			chain out {
				type filter hook output priority 0
				$out
			}
			chain in {
				type filter hook input priority 0
				$in
			}
		}
	EOF
}
network_whole() { in_right nft flush ruleset; }
# Both directions, silently.
partition() { filter 'out oifname "cable" counter drop' 'in iifname "cable" drop'; }
somebody_was_not_heard() { in_right nft list ruleset | grep -q 'counter packets [1-9]'; }
