#!/bin/bash
# SPDX-License-Identifier: MIT
# Build the guest's disk, kernel and initrd: Debian 12 with systemd, cron, Docker and sshd.  Needs root and a Debian mirror.
# usage: image.sh DIRECTORY     (environment: DEBIAN_MIRROR; by default the mirror and the proxy of this host's apt)
# DIRECTORY keeps a copy of this script, and is built again only if that differs.
# shellcheck disable=SC2016  # text for apt and for other shells
set -eu
umask 022
to=$(realpath -m "$1")
root=$to/root
packages=(linux-image-amd64 systemd-sysv dbus cron docker.io apparmor openssh-server redis-server
	libhiredis0.14 libargtable2-0 bats busybox-static jq procps python3 python3-redis strace sudo zsh)

install_debian() {
	local mirror proxy
	mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed q)}
	proxy=$(apt-config dump | sed -n '/^Acquire::https\?::Proxy/Ip')
	# The default initrd has all drivers, and an emulator needs long to unpack it.
	mmdebstrap --variant=apt --architectures=amd64 --include="${packages[*]}" --dpkgopt=force-unsafe-io \
		--aptopt="$proxy"' Acquire::Check-Valid-Until "false";' \
		--setup-hook='echo MODULES=list | install -D -m 644 /dev/stdin "$1/etc/initramfs-tools/conf.d/guest"' \
		--customize-hook='printf "%s\n" virtio_pci virtio_blk ext4 >"$1/etc/initramfs-tools/modules"' \
		--customize-hook='chroot "$1" update-initramfs -u' \
		--customize-hook='chroot "$1" ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519' \
		bookworm "$root" "${mirror:-http://deb.debian.org/debian}"
}

put() { install -D -m 644 /dev/stdin "$root$1"; }

configure() {
	rm -rf "$root"/etc/{apt,resolv.conf,systemd/system/timers.target.wants}
	put /etc/hostname <<<netflock-guest
	# The examples name these hosts.
	put /etc/hosts <<<'127.0.0.1 localhost netflock-guest locks.example.com db1'
	put /etc/fstab <<<'host /mnt 9p ro,trans=virtio,msize=262144'
	put /etc/docker/daemon.json <<<'{"iptables": false, "bip": "172.17.0.1/16"}'
	put /root/.ssh/authorized_keys <"$root/root/.ssh/id_ed25519.pub"
	put /root/.ssh/known_hosts <<<"db1 $(<"$root/etc/ssh/ssh_host_ed25519_key.pub")"
	put /root/.ssh/config <<<'KexAlgorithms curve25519-sha256'
	# Containers reach the server over Docker's bridge.  The guest has no network device, so nobody else can.
	printf '%s\n' 'bind 0.0.0.0' 'protected-mode no' 'appendonly yes' >>"$root/etc/redis/redis.conf"
	put /etc/systemd/system/agent.service <<-'EOF'
		[Unit]
		After=cron.service docker.service redis-server.service ssh.service
		[Service]
		User=root
		ExecStart=bash /mnt/agent.sh
		IgnoreSIGPIPE=false
	EOF
	ln -s ../agent.service "$root/etc/systemd/system/multi-user.target.wants"
}

if cmp -s "$0" "$to/recipe"; then exit; fi
[ "$(id -u)" = 0 ] || { echo 'image.sh: only root can build the guest' >&2; exit 1; }
echo "## building the guest; the log is $to/image.log"
mkdir -p "$to"
rm -rf --one-file-system "$root" "$to"/{recipe,disk}
trap 'rm -rf --one-file-system "$root"' EXIT
install_debian >"$to/image.log" 2>&1 || { tail "$to/image.log" >&2; exit 1; }
configure
install -m 644 "$root/vmlinuz" "$root/initrd.img" "$to"
mke2fs -q -t ext4 -d "$root" "$to/disk" 3G >>"$to/image.log"
cp "$0" "$to/recipe"
