#!/bin/sh
# SPDX-License-Identifier: MIT
# Install what is missing, then run make.   usage: sh bootstrap.sh [TARGET]...     (all, demo, check, lint, ...)
set -eu
[ "$(uname -s)" = Linux ] || { echo "bootstrap.sh: netflock needs Linux, and this system is $(uname -s)" >&2; exit 1; }
unset CDPATH
cd "$(dirname "$0")"

have() { command -v "$1" >/dev/null 2>&1; }
asked() { case " $targets " in *" $1 "*) ;; *) false ;; esac; }

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

# apt_get ARGUMENT...: waits while another apt runs, as it does soon after a boot.  apt's own DPkg::Lock::Timeout covers
# neither the lock of its lists nor that of its downloads.
apt_get() {
	awaited=
	until messages=$(as_root env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -qq "$@" 2>&1 >/dev/null); do
		busy=$(printf '%s\n' "$messages" | grep 'Could not get lock') || { printf '%s\n' "$messages" >&2; exit 1; }
		[ "$busy" = "$awaited" ] || echo "bootstrap.sh: waiting for another apt: ${busy#E: }" >&2
		awaited=$busy
		sleep 2
	done
	[ -z "$messages" ] || printf '%s\n' "$messages" >&2
}

install_missing() {
	missing=
	for package; do
		dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package"
	done
	[ -n "$missing" ] || return 0
	[ "$(id -u)" -eq 0 ] || have sudo || { echo "bootstrap.sh: run me as root, or install sudo, to get$missing" >&2; exit 1; }
	echo "bootstrap.sh: installing$missing" >&2
	apt_get update
	# shellcheck disable=SC2086  # a list of words
	apt_get install -y --no-install-recommends $missing
}

targets=${*:-all}
# Even a gcc that is too old for netflock brings the linker and the archiver.
packages='gcc make pkg-config libc6-dev libhiredis-dev libargtable2-dev libssl-dev'
# This is installed only if the Makefile chooses it, for lack of GCC 16.
clang='clang-22'
# redis-tools holds the server too (redis-check-rdb is the same program), and no daemon is installed and started.
server='redis-tools'
quick="$server bats jq gojq libcmocka-dev python3 python3-redis python3-portalocker mandoc mount procps strace tzdata zsh"
lint='git libcmocka-dev clang-22 clang-format-22 clang-tidy-22 cppcheck shellcheck lua-check flake8 mypy'
suite="$quick $lint openssl spin iproute2 nftables fish bash-completion musl-tools dpkg-dev sudo"
suite="$suite python3-croniter libfaketime lua5.4"
# gcc-multilib builds for 32 bits, and tcc speeds up the model checks.  Other architectures may lack them.
if [ "$(dpkg --print-architecture 2>/dev/null)" = amd64 ]; then suite="$suite gcc-multilib tcc"; fi
# For systemd-analyze. The package does not change the init system, but apt would remove elogind for it.
have systemd-analyze || have loginctl || suite="$suite systemd"
# Only the third tier needs this.  make unpacks nginx and sshd, because their packages would start a daemon.
full='ansible-core default-jdk-headless gnupg libwrap0 openssh-client rsync screen tmux'
if asked demo; then packages="$packages $server"; fi
if asked static; then packages="$packages musl-tools dpkg-dev"; fi
if asked check-offline; then packages="$packages libcmocka-dev"; fi
if asked deb; then packages="$packages build-essential clang-22 debhelper libcmocka-dev"; fi
if asked check-packages; then packages="$packages musl-tools dpkg-dev mmdebstrap mount"; fi
if asked check-readme || asked check-sid; then packages="$packages mmdebstrap mount"; fi
if asked check-arm64; then packages="$packages clang-22 e2fsprogs qemu-system-arm"; fi
if asked check-guest; then packages="$packages musl-tools dpkg-dev mmdebstrap mount e2fsprogs qemu-system-x86"; fi
if asked bench; then packages="$packages $server openssl ca-certificates strace daemontools python3-redis python3-portalocker"; fi
if asked check || asked test; then
	# T and VARIANT can select any test.
	case " $targets ${T:+T=} ${VARIANT:+VARIANT=}" in
	*" T=--ci "*) packages="$packages $suite" ;;
	*" T="* | *" VARIANT="*) packages="$packages $suite $full" ;;
	*) packages="$packages $quick" ;;
	esac
fi
if asked suite || asked mutants || asked soak || asked check-gvisor; then packages="$packages $suite"; fi
if asked suite || asked check-all; then packages="$packages $full"; fi
if asked asan || asked tsan || asked check-sanitizers || asked check-all || asked VARIANT=asan || asked VARIANT=tsan; then
	packages="$packages $suite" clang="$clang libclang-rt-22-dev llvm-22"
fi
if asked valgrind; then packages="$packages $suite valgrind libc6-dbg"; fi
if asked fuzz; then packages="$packages clang-22 libclang-rt-22-dev"; fi
if asked lint; then packages="$packages $lint"; fi

if ! have dpkg-query || ! have apt-get; then
	if have make && have pkg-config && pkg-config --exists hiredis argtable2; then exec make "$@"; fi
	echo 'bootstrap.sh: this system has no apt; install GCC 16, make, pkg-config, hiredis, argtable2 and OpenSSL, then run make' >&2
	exit 1
fi

goals=0
for word; do
	case $word in
	CC=*) export CC="${word#CC=}" ;;
	*=*) ;;
	*) goals=$((goals + 1)) ;;
	esac
done
# shellcheck disable=SC2086  # lists of words
{
	install_missing $packages
	[ "$(make -s --no-print-directory compiler VARIANT=)" != clang-22 ] || install_missing $clang
}
# Several targets, such as "clean all", must not run at the same time.
[ "$goals" -gt 1 ] || set -- -j "$(nproc)" "$@"
echo "bootstrap.sh: make -s $*" >&2
exec make -s "$@"
