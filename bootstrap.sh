#!/bin/sh
# SPDX-License-Identifier: MIT
# Install what is missing, then run make.   usage: sh bootstrap.sh [TARGET]...     (all, demo, check, lint, ...)
set -eu
[ "$(uname -s)" = Linux ] || { echo "bootstrap.sh: netflock needs Linux, and this system is $(uname -s)" >&2; exit 1; }
unset CDPATH
cd "$(dirname "$0")"

have() { command -v "$1" >/dev/null 2>&1; }
asked() { case " $targets " in *" $1 "*) ;; *) false ;; esac; }

targets=${*:-all}
# The gcc of Debian 12 and 13 is too old for netflock, but brings the linker and the archiver.
packages='gcc make pkg-config libc6-dev libhiredis-dev libargtable2-dev libssl-dev'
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
# Only the third tier needs this.  make unpacks nginx, because its package would start a daemon.
full='ansible-core'
if asked demo; then packages="$packages $server"; fi
if asked static; then packages="$packages musl-tools dpkg-dev"; fi
if asked check-offline; then packages="$packages libcmocka-dev"; fi
if asked deb; then packages="$packages build-essential debhelper libcmocka-dev"; fi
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
if asked asan || asked tsan || asked check-sanitizers || asked check-all; then packages="$packages $suite"; fi
if asked valgrind; then packages="$packages $suite valgrind libc6-dbg"; fi
if asked fuzz; then packages="$packages clang-22 libclang-rt-22-dev"; fi
if asked lint; then packages="$packages $lint"; fi

if ! have dpkg-query || ! have apt-get; then
	if have make && have pkg-config && pkg-config --exists hiredis argtable2; then exec make "$@"; fi
	cat >&2 <<-'EOF'
	bootstrap.sh: this is no Debian or Ubuntu; install these by hand, then run make:
	    dnf install  gcc make pkgconf hiredis-devel argtable-devel openssl-devel openssl redis bats jq libcmocka-devel python3 python3-redis python3-portalocker spin mandoc strace iproute2 nftables zsh fish bash-completion
	    apk add      build-base pkgconf hiredis-dev argtable2-dev openssl-dev openssl redis bats jq cmocka-dev python3 py3-redis py3-portalocker spin mandoc strace iproute2 nftables zsh fish bash-completion
	    brew install make pkg-config hiredis argtable openssl@3 redis bats-core jq cmocka python3 spin mandoc zsh fish bash-completion
	                 (Homebrew on Linux) and, for the tests, what pip calls redis and portalocker
	The full test suite also needs git, Node.js 26, promtool, sudo, croniter, libfaketime, ansible-core, Debian's cron and nginx, and the linters that CONTRIBUTING.md lists.
	EOF
	exit 1
fi

missing=
for package in $packages; do
	dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package"
done
if [ -n "$missing" ]; then
	echo "bootstrap.sh: installing$missing" >&2
	sudo=
	if [ "$(id -u)" -ne 0 ]; then
		have sudo || { echo 'bootstrap.sh: run me as root, or install sudo' >&2; exit 1; }
		sudo=sudo
	fi
	$sudo apt-get update -qq
	# shellcheck disable=SC2086  # a list of words
	$sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing >/dev/null
fi
# Several targets, such as "clean all", must not run at the same time.
goals=0
for word; do case $word in *=*) ;; *) goals=$((goals + 1)) ;; esac; done
[ "$goals" -gt 1 ] || set -- -j "$(nproc)" "$@"
echo "bootstrap.sh: make -s $*" >&2
exec make -s "$@"
