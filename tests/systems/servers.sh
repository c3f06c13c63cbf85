#!/bin/bash
# SPDX-License-Identifier: MIT
# The suite on every Redis, Valkey and Redict that Debian's archive has today: one line for each.  Where there is micromamba, also on
# the versions of Redis that lie between those, from conda-forge.
# usage: servers.sh [ARGUMENT OF tests/run]...     (make check-servers)
# environment: DEBIAN_MIRROR; SERVERS, an extended regex that picks some by NAME-VERSION: 'valkey|redis-6.2'
#
# Nothing is installed: the packages are fetched and verified, and stay unpacked in build/servers/NAME-VERSION, with a program
# "redis-server" for REDIS_SERVER.
set -u
cd "$(dirname "$0")/../.." || exit 1
mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian}
releases='bullseye bookworm bookworm-backports trixie trixie-backports sid experimental'
between='6.2.6 7.2.11'
servers=$PWD/build/servers
apt=$servers/apt

die() {
	echo "check-servers: $*" >&2
	exit 69
}

# apt with lists of its own, for which no package is installed:   apt get update
apt() {
	"apt-$1" -q -o Dir::Etc::sourcelist="$apt/sources" -o Dir::Etc::sourceparts="$apt/none" -o Dir::Etc::preferencesparts="$apt/none" \
		-o Dir::State="$apt" -o Dir::State::status="$apt/status" -o Dir::Cache="$apt" -o APT::Sandbox::User="$(id -un)" \
		-o Acquire::Check-Valid-Until=false "${@:2}"
}

update() {
	local release key=/usr/share/keyrings/debian-archive-keyring.gpg
	{ [ -e "$key" ] && command -v apt-get >/dev/null; } || die "it needs apt and Debian's keys (package debian-archive-keyring)"
	mkdir -p "$apt/none" "$apt/lists/partial" "$apt/archives/partial"
	: >"$apt/status"
	for release in $releases; do echo "deb [signed-by=$key] $mirror $release main"; done >"$apt/sources"
	apt get update >"$apt/log" 2>&1
}

# Each version once, with the first release that has it:   redis 8.0.6 5:8.0.6-3 sid
list_debian() {
	apt cache madison redis-tools valkey-tools redict-tools 2>>"$apt/log" |
		sed -E 's/^ *([a-z]+)-tools \| *(([0-9]+:)?([0-9.]+)[^ ]*) \| [^ ]+ ([a-z-]+).*/\1 \4 \2 \5/' | tac | sort -suk 1,2 | sort -V
}

list_conda() {
	local version
	if command -v micromamba >/dev/null; then
		for version in $between; do echo "redis $version $version conda-forge"; done
	else
		echo "check-servers: Redis $between are left out: they need micromamba" >&2
	fi
}

# fetch_debian DIR NAME PACKAGE-VERSION.  The libraries are the newest that it can use, libc above all: the suite preloads some of its own.
fetch_debian() {
	local dir=$1 tools=$2-tools=$3 check=$2-check-rdb package
	rm -rf "$dir" "$apt"/archives/*.deb
	mkdir -p "$dir/usr/lib"
	ln -s usr/lib "$dir/lib"
	apt get install -y --no-install-recommends --download-only "$tools" >"$apt/log" 2>&1 || return
	for package in "$apt"/archives/*.deb; do dpkg-deb -x "$package" "$dir" || return; done
	rm -rf "${dir:?}/usr/share" "$apt"/archives/*.deb
	# The server is the same program as this one: it looks at what it was called as.
	printf '#!/bin/sh\nexec %s --library-path %s --argv0 redis-server %s "$@"\n' \
		"$(echo "$dir"/usr/lib/*/ld-linux*)" "$(echo "$dir"/usr/lib/*-linux-*)" "$dir/usr/bin/$check" >"$dir/new"
	chmod +x "$dir/new"
	mv "$dir/new" "$dir/redis-server"
}

fetch_conda() {
	rm -rf "$1"
	HOME=$servers/conda micromamba create -q -y -r "$servers/conda" -p "$1" --override-channels -c conda-forge "$2-server=$3" \
		>"$apt/log" 2>&1 && ln -s bin/redis-server "$1/redis-server"
}

# fetch RELEASE DIR NAME PACKAGE-VERSION
fetch() {
	[ ! -x "$2/redis-server" ] || return 0
	if [ "$1" = conda-forge ]; then fetch_conda "${@:2}"; else fetch_debian "${@:2}"; fi
}

# Which jobs have a server: those of NAME-VERSION.  Redis 6.0 can neither be told later to listen on a port, nor take rules for
# channels: what sets up its server so does without it.
jobs() {
	case $1 in
	redis-6.0.*)
		echo protocols/ faults/chaos faults/hostile faults/sweep
		grep -rLE --include='*.bats' "server_tcp|channels|'&" --exclude-dir=contract tests/{cli,faults} | sed 's,^tests/,,; s/.bats$//'
		;;
	*) echo protocols/ faults/ cli/ ;;
	esac
}

failed=0 found='' asked=$*
update
debian=$(list_debian)
[ -n "$debian" ] || die "$mirror cannot be reached: $(sed -n '/^Err:/{n;s/^ *//p;q}' "$apt/log")"
while read -r name version package release; do
	[[ $name-$version =~ ${SERVERS:-.} ]] || continue
	found=yes dir=$servers/$name-$version
	if fetch "$release" "$dir" "$name" "$package" </dev/null; then
		# shellcheck disable=SC2086  # a list of words
		REDIS_SERVER=$dir/redis-server tests/run ${asked:-$(jobs "$name-$version")} >"$dir/log" 2>&1 </dev/null || failed=1
		echo "$name $version ($release): $(tail -n 1 "$dir/log")"
	else
		echo "$name $version ($release): cannot be fetched: $(grep -m 1 -E '^(E:|error|critical) ' "$apt/log")"
		failed=1
	fi
done < <(echo "$debian" && list_conda)
[ -n "$found" ] || die "no server matches '$SERVERS'"
exit "$failed"
