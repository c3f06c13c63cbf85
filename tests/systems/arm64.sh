#!/bin/bash
# SPDX-License-Identifier: MIT
# Cross-compiles for arm64 with clang, and runs the demo and the unit tests on Debian's arm64 kernel in qemu, without a network.
# A compiler's warning is a failure.  Needs root on Debian 12 for amd64, and its apt sources.
# usage: arm64.sh [ARGUMENT OF tests/run]...     (make check-arm64; the default is "unit/")
# environment: CACHE, by default build/arm64, which keeps the unpacked packages and the logs
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$(realpath -m "${CACHE:-build/arm64}")
root=$cache/root tools=$cache/tools
LIMIT=1800 # seconds for the guest

fail() {
	echo "check-arm64: $*" >&2
	exit 1
}

# unpack FOLDER ARCHITECTURE STATUS PACKAGE...: these and their dependencies, unless the dpkg database STATUS has them.
unpack() {
	local folder=$1 state=$cache/apt-$2 status=$3 package
	local apt=(apt-get -qq -o "APT::Architecture=$2" -o "APT::Architectures=$2" -o "Dir::State=$state" -o "Dir::Cache=$state"
		-o "Dir::State::status=$state/status" -o APT::Sandbox::User=root)
	shift 3
	if [ -e "$state/done" ] && [ "$(<"$state/done")" = "$*" ]; then return; fi
	rm -rf "$folder" "$state"
	mkdir -p "$state"/{lists,archives}/partial "$folder"/usr/{bin,sbin,lib}
	ln -s usr/{bin,sbin,lib} "$folder"
	cat "$status" >"$state/status"
	"${apt[@]}" update || echo 'check-arm64: not every apt source has answered' >&2
	"${apt[@]}" install -y --no-install-recommends --download-only "$@"
	for package in "$state"/archives/*.deb; do
		[ -e "$package" ] || continue
		dpkg-deb --fsys-tarfile "$package" |
			tar -x --keep-directory-symlink --exclude=./usr/share/{doc,locale} --exclude=./lib/modules -C "$folder"
		rm "$package"
	done
	echo "$*" >"$state/done"
}

# What the packages' own scripts would have done.
configure_system() {
	cp "$root/usr/share/base-passwd/passwd.master" "$root/etc/passwd"
	cp "$root/usr/share/base-passwd/group.master" "$root/etc/group"
	echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
	ln -sf /usr/share/zoneinfo/Etc/UTC "$root/etc/localtime"
	ln -sf mawk "$root/usr/bin/awk"
}

# The flags of the caller's make are for another processor, so the environment is empty.
cross_compile() {
	rm -rf "$root/src"
	mkdir "$root/src"
	tar -c --exclude=./build --exclude=./.git . | tar -x -C "$root/src"
	if ! env -i PATH="$tools/usr/bin:$PATH" LD_LIBRARY_PATH="$tools/usr/lib/x86_64-linux-gnu" PKG_CONFIG_SYSROOT_DIR="$root" \
		PKG_CONFIG_LIBDIR="$root/usr/lib/aarch64-linux-gnu/pkgconfig:$root/usr/lib/pkgconfig" \
		make -s -k -j "$(nproc)" -C "$root/src" CC="clang-22 --target=aarch64-linux-gnu --sysroot=$root" AR=aarch64-linux-gnu-ar CFLAGS=-O2 \
		programs unit-programs 2>&1 | tee "$cache/build.log"; then
		fail 'the build has failed'
	fi
	! grep -q 'warning:' "$cache/build.log" || fail 'the compiler has warned'
}

# write_init ARGUMENT...: process 1 of the guest.
write_init() {
	echo "sh contrib/demo.sh && tests/run -j 1 ${*@Q}" >"$root/command"
	install /dev/stdin "$root/init" <<-'END'
		#!/bin/bash
		export PATH=/usr/sbin:/usr/bin HOME=/root
		mount -t proc proc /proc
		mount -t sysfs sys /sys
		mountpoint -q /dev || mount -t devtmpfs dev /dev
		mkdir -p /dev/pts /dev/shm
		mount -t devpts pts /dev/pts
		mount -t tmpfs shm /dev/shm
		install -d -m 1777 /run/lock
		ln -s /proc/self/fd /dev/fd
		ln -s fd/0 /dev/stdin
		ln -s fd/1 /dev/stdout
		ln -s fd/2 /dev/stderr
		ldconfig
		hostname guest
		ip link set lo up
		uname -srm
		cd /src && setsid -w bash /command </dev/null 2>&1 | cat
		echo "guest: exit ${PIPESTATUS[0]}"
		echo o >/proc/sysrq-trigger
		sleep 60
	END
}

# The cloud kernel has NVMe and ext4 built in, so it needs no initrd.
boot() {
	trap 'rm -f "$cache/disk"' EXIT
	rm -f "$cache/disk"
	mke2fs -q -t ext4 -d "$root" "$cache/disk" 3G >/dev/null
	timeout --foreground "$LIMIT" qemu-system-aarch64 -M virt -cpu neoverse-n1 -m 2G -nodefaults -nic none -display none \
		-serial stdio -no-reboot -drive "file=$cache/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=1 \
		-kernel "$root"/boot/vmlinuz-* \
		-append 'root=/dev/nvme0n1 rootwait rw init=/init console=ttyAMA0 loglevel=1 panic=-1 mitigations=off' \
		</dev/null | tee "$cache/guest.log"
}

[ "$(id -u)" = 0 ] || fail 'only root can run this'
[ $# -gt 0 ] || set -- unit/
unpack "$tools" amd64 /var/lib/dpkg/status binutils-aarch64-linux-gnu
# tiny-initramfs is the smallest package that satisfies the kernel's dependency.
unpack "$root" arm64 /dev/null '?essential' usr-is-merged mawk mount iproute2 linux-image-cloud-arm64 tiny-initramfs \
	libc6-dev libgcc-12-dev libhiredis-dev libargtable2-dev libssl-dev libcmocka-dev redis-tools python3 procps tzdata
configure_system
cross_compile
write_init "$@"
boot || fail "qemu has failed, or has not ended within $LIMIT s"
grep -q '^guest: exit 0' "$cache/guest.log" || fail 'the demo or a test has failed'
