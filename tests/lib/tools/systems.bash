# SPDX-License-Identifier: MIT
# shellcheck shell=bash disable=SC2154,SC2016  # the caller sets $version and $release; text for another shell
# Runs the steps of a test script in minimal Debian systems that mmdebstrap(1) makes.  Needs root and a Debian mirror.
# Source it at the top of the source tree, with $version set.  Call systems_setup, and then for each $release:
# unpack_source, new_system, and step for each step.  End with tap_finish.
#
# Environment: DEBIAN_MIRROR, with DEBIAN_MIRROR-security beside it; CACHE, by default build/packages, which keeps the bare systems
# and what apt has downloaded.
# shellcheck source=tests/lib/tools/tap.sh
. tests/lib/tools/tap.sh

# systems_setup NAME: the steps are in tests/systems/NAME.sh, and their logs go to build/NAME.
systems_setup() {
	suite=$1
	[ "$(id -u)" = 0 ] || { echo "check-$suite: only root can run this" >&2; exit 1; }
	umask 022
	cache=$(realpath -m "${CACHE:-build/packages}")
	mkdir -p "build/$suite" "$cache/archives"
	work=$(mktemp -d "$PWD/build/$suite/work.XXXXXX") || exit
	trap 'rm -rf --one-file-system "$work"' EXIT
}

# Put the tarball of "make dist" and its contents into $work/$release, which is /srv in each system of $release.
unpack_source() {
	install -D -m 644 -t "$work/$release" "build/netflock-$version.tar.gz" || exit
	tar -xmf "build/netflock-$version.tar.gz" -C "$work/$release" || exit
}

# A bare system of $release in $work/system.  Like an installed one, it has the security archive, which has Debian 12's clang 22.
new_system() {
	local mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian}
	local sources=("deb $mirror $release main")
	[ "$release" = sid ] || sources+=("deb $mirror-security $release-security main")
	if [ ! -e "$cache/$release.tar" ]; then
		mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io --aptopt='Acquire::Check-Valid-Until "false"' \
			"$release" "$work/new.tar" "${sources[@]}" || exit
		mv "$work/new.tar" "$cache/$release.tar"
	fi
	rm -rf --one-file-system "$work/system"
	mkdir "$work/system"
	tar -xf "$cache/$release.tar" -C "$work/system" || exit
	cp /etc/resolv.conf "$work/system/etc"
}

# step NAME: run the script in the system with the arguments VERSION and NAME.  Its mounts and processes end with it.
step() {
	local log=build/$suite/$release.$1.log started=$SECONDS
	# The system is moved to the root of the step's mount namespace, because a plain chroot has no user namespaces.
	local enter='mount --bind "$1" "$1" && cd "$1" && mount -t proc proc proc && mount --rbind /dev dev && mount --rbind /sys sys &&
		mount --bind "$2" srv && mount --bind "$3" var/cache/apt/archives && shift 3 && mount --move . / && exec chroot . "$@"'
	env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/tmp DEBIAN_FRONTEND=noninteractive unshare -mpf --kill-child \
		sh -c "$enter" sh "$work/system" "$work/$release" "$cache/archives" \
		bash "/srv/netflock-$version/tests/systems/$suite.sh" "$version" "$1" >"$log" 2>&1 </dev/null
	tap_result $? "$release: ${1//_/ } ($((SECONDS - started)) s)" "$log:"$'\n'"$(tail -n 15 "$log")"
}
