#!/bin/bash
# SPDX-License-Identifier: MIT
# The Debian package and the container, in minimal systems that mmdebstrap(1) makes.  Needs root and a Debian mirror.
# usage: packages.sh VERSION     (make check-packages; environment: DEBIAN_MIRROR; RELEASES, by default 'bookworm trixie';
#                                 CACHE, by default build/packages, which keeps the systems and what apt has downloaded)
# shellcheck disable=SC2317,SC2016  # the steps are called by name; text for other shells
set -u
version=$1
tree=/srv/netflock-$version

# --- steps: each runs inside a system, in the unpacked tarball, and fails with its first command that fails -----------

get() { apt-get install -y -qq --no-install-recommends "$@"; }
as_nobody=(setpriv --reuid=65534 --regid=65534 --clear-groups)

bootstrap_makes_the_package() {
	sh bootstrap.sh deb
	cmp "build/netflock-$version.tar.gz" "$tree.tar.gz"
	cp build/netflock_"$version"-1_*.deb /srv
}

a_user_without_network_makes_the_same_bytes() {
	cd /tmp || return
	umask 077
	"${as_nobody[@]}" tar -xmf "$tree.tar.gz"
	unshare -n "${as_nobody[@]}" sh "netflock-$version/bootstrap.sh" deb
	cmp "netflock-$version"/build/*.deb /srv/*.deb
}

lintian_finds_nothing() {
	get lintian
	# netflock has no public address.  One Standards-Version cannot be the newest in two releases.
	"${as_nobody[@]}" lintian --pedantic --display-info --fail-on error,warning,info,pedantic \
		--suppress-tags no-homepage-field,debian-watch-file-is-missing,out-of-date-standards-version build/deb/*.changes
}

the_package_installs_and_brings_what_it_needs() {
	apt-get update -qq
	get /srv/*.deb
	dpkg-query -W -f '${Depends}\n' netflock | grep libssl3
	netflock --version | grep 'loaded on demand'
	sh tests/systems/smoke.sh netflock
	flock --version | grep util-linux
	PATH=/usr/libexec/netflock:$PATH flock --version | grep netflock
}

# It ends with the step.
start_server() {
	get redis-tools openssl ca-certificates
	CERTS=$(mktemp -d)
	# shellcheck source=tests/lib/bats/certificates.bash
	. tests/lib/bats/certificates.bash
	certificates_ca ca
	certificates_make db subjectAltName=IP:127.0.0.1
	port=$((20000 + RANDOM % 10000))
	plain=unix://$CERTS/socket secure=rediss://127.0.0.1:$port
	tests/lib/tools/redis-server.sh --port 0 --unixsocket "$CERTS/socket" --bind 127.0.0.1 --save '' --tls-port "$port" \
		--tls-cert-file "$CERTS/db.pem" --tls-key-file "$CERTS/db.key" --tls-auth-clients no &
	timeout 60 sh -c 'until redis-cli -s "$0" PING; do sleep 0.1; done' "$CERTS/socket"
}
is_refused() { "$@" 2>&1 | grep 'unknown CA'; }

it_locks_on_a_server_with_and_without_tls() {
	start_server
	sh tests/systems/smoke.sh netflock "$plain"
	NETFLOCK_URL=$plain /usr/libexec/netflock/flock /run/job netflock status -q /run/job
	is_refused netflock status --url "$secure"
	cp "$CERTS/ca.pem" /usr/local/share/ca-certificates/test.crt
	update-ca-certificates
	sh tests/systems/smoke.sh netflock "$secure"
	sh tests/systems/smoke.sh /srv/static/netflock "$secure"
}

shells_and_man_find_their_files() {
	local page
	get bash-completion zsh fish man-db
	bash -c '. /usr/share/bash-completion/bash_completion; __load_completion netflock; complete -p netflock' | grep _netflock
	zsh -fc 'autoload compinit; compinit -D; echo $_comps[netflock]' | grep -x _netflock
	fish -c 'complete -C "netflock --min-h"' | grep -e --min-hold
	for page in man/*.[1-8]; do man -w "${page##*.}" "$(basename "${page%.*}")"; done
	diff -r -x draw.py -x internals -x '*.md' docs /usr/share/doc/netflock/docs
	[ "$(ls /usr/share/doc/netflock/docs/internals)" = protocol.md ]
	# The package installs CHANGES.md as changelog.gz, and its pages must link to that.
	zcmp CHANGES.md /usr/share/doc/netflock/changelog.gz
	for page in README.md docs/*.md; do
		sed 's/CHANGES\.md[#a-z-]*)/changelog.gz)/g' "$page" | diff - "/usr/share/doc/netflock/$page"
	done
	if grep -rE 'CHANGES\.md[#)]' /usr/share/doc/netflock; then return 1; fi
}

purge_leaves_nothing() {
	apt-get purge -y -qq netflock
	[ -z "$(find /etc /usr /var/lib -name '*netflock*')" ]
}

the_container_locks_with_tls() {
	# Without --ulimit, buildah raises the limits, which not every host allows.
	local run=(buildah run --tty=false) from=(buildah from --ulimit nofile=1024:1024 --ulimit nproc=1024:1024)
	export BUILDAH_ISOLATION=chroot STORAGE_DRIVER=vfs
	get buildah netavark
	start_server
	buildah build -t netflock -f contrib/packages/Dockerfile /srv/static
	"${from[@]}" --name it netflock
	is_refused "${run[@]}" it /netflock status --url "$secure"
	"${run[@]}" -v "$CERTS/ca.pem:/etc/ssl/cert.pem:ro" -e NETFLOCK_URL="$secure" it /netflock job -- /netflock status -q job
	"${run[@]}" it /libexec/netflock/flock --version | grep '^flock from'
	{ echo 'FROM scratch' && grep '^ *COPY --from' docs/install.md; } >/tmp/Dockerfile
	buildah build -t other -f /tmp/Dockerfile /srv/static
	"${from[@]}" --name yours other
	"${run[@]}" yours /usr/local/bin/netflock --version
	"${run[@]}" yours /usr/local/libexec/netflock/flock --version | grep '^flock from'
}

if [ $# = 2 ]; then
	set -ex
	cd "$tree"
	"$2"
	exit
fi

# --- outside ----------------------------------------------------------------------------------------------------------

cd "$(dirname "$0")/../.." || exit 1
. tests/lib/tools/systems.bash
systems_setup packages

for release in ${RELEASES:-bookworm trixie}; do
	install -D -t "$work/$release/static" build/static/netflock
	cp -RP build/static/libexec "$work/$release/static"
	unpack_source
	new_system
	step bootstrap_makes_the_package || continue
	install -D -m 644 -t "build/packages/$release" "$work/$release"/*.deb
	step a_user_without_network_makes_the_same_bytes
	step lintian_finds_nothing
	new_system
	step the_package_installs_and_brings_what_it_needs || continue
	step it_locks_on_a_server_with_and_without_tls
	step shells_and_man_find_their_files
	step purge_leaves_nothing
	step the_container_locks_with_tls
done
tap_finish
