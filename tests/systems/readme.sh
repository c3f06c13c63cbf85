#!/bin/bash
# SPDX-License-Identifier: MIT
# Runs the commands of README.md as an ordinary user with sudo, in fresh Debian systems.  Needs root and a Debian mirror.
# The quick tests also run without user namespaces, and as root in an emulated container.  The logs are in build/readme.
# usage: readme.sh VERSION     (make check-readme; environment: RELEASES, by default 'bookworm trixie'; see tools/systems.bash)
# shellcheck disable=SC2317,SC2016  # the steps are called by name; text for other shells
set -u
version=$1
cd "$(dirname "$0")/../.." || exit 1

# --- steps: each runs inside a system, and fails with its first command that fails ------------------------------------

# Run a command line in a login shell of the user, in the user's copy of the source.
as_user() { runuser --login newcomer -c "cd netflock-$version && $1"; }

# Print the line of the README's first example whose command has this word.
readme_line() { readme_example start | sed 's/ *#.*//' | grep -w "$1"; }

# Run that line.  The output also goes to /tmp/output.
run_readme_line() {
	local line
	line=$(readme_line "$1")
	as_user "$line" 2>&1 | tee /tmp/output
}

# The README asks for nothing else.
a_user_has_sudo_and_the_source() {
	echo "127.0.0.1 localhost $HOSTNAME" >/etc/hosts
	apt-get update -qq
	apt-get install -y -qq --no-install-recommends sudo
	rm -r /var/lib/apt/lists/* # bootstrap.sh must fetch them itself
	echo 'newcomer:*:1000:1000::/newcomer:/bin/bash' >>/etc/passwd
	install -d -o 1000 -g 1000 /newcomer
	echo 'newcomer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/newcomer
	runuser --login newcomer -c "tar -xmf /srv/netflock-$version.tar.gz"
}

# hold_apt_lock FILE: lock it as another apt does, until /tmp/output names it.
hold_apt_lock() {
	exec 3< <(perl -MFcntl -e 'open(my $file, ">>", $ARGV[0]) or die;
		fcntl($file, F_SETLKW, my $lock = pack("s x30", F_WRLCK)) or die;
		syswrite(STDOUT, "locked\n");
		sleep 1 while system("grep", "-qs", "waiting.*$ARGV[0]", "/tmp/output")' "$1")
	read -r <&3
	exec 3<&-
}

the_demo_waits_for_another_apt_and_runs() {
	local lock
	for lock in /var/lib/apt/lists/lock /var/lib/dpkg/lock-frontend /var/cache/apt/archives/lock; do hold_apt_lock "$lock"; done
	run_readme_line demo
	[ "$(grep -c '^bootstrap.sh: waiting for another apt' /tmp/output)" = 3 ]
	grep 'orders begins' /tmp/output
}

the_quick_tests_pass() {
	run_readme_line check
	assert_passed_with_few_skips
}

# The summary in /tmp/output has no failure, and fewer than 20 skips.
assert_passed_with_few_skips() { grep -xE '[1-9][0-9]* passed, 0 failed(, 1?[0-9] skipped)?' /tmp/output; }

# Run the quick tests through a function that takes a command line, and that must withhold namespaces and ptrace.
check_without_privileges() {
	"$1" 'unshare --map-root-user true; [ $? = 1 ]'
	"$1" 'unshare --mount true; [ $? = 1 ]'
	"$1" 'build/tools/may_trace; [ $? = 1 ]'
	"$1" "$(readme_line check)" | tee /tmp/output
	assert_passed_with_few_skips
}
as_restricted_user() { as_user "build/tools/refuse EPERM unshare -- sh -c ${1@Q}"; }
as_container_root() { env -C /srv/container tests/lib/tools/container.sh sh -c "$1"; }

the_quick_tests_pass_without_user_namespaces() { check_without_privileges as_restricted_user; }

the_quick_tests_pass_as_root_in_a_container() {
	cp -r --preserve=timestamps ~newcomer/"netflock-$version" /srv/container
	check_without_privileges as_container_root
}

the_program_and_its_manual_install() {
	run_readme_line install
	[ "$(as_user 'command -v netflock')" = /usr/local/bin/netflock ]
	as_user 'netflock --version' | grep -F "netflock $version"
	# "sudo make install" must leave nothing in the source that the user cannot build again.
	[ -z "$(find ~newcomer ! -user newcomer)" ]
	apt-get install -y -qq --no-install-recommends man-db
	as_user 'man netflock && man netflock.conf && man man/netflock.1' >/dev/null
}

# This uses bats itself, because tests/run would make the user root in a user namespace.
the_examples_run_with_the_installed_program() {
	local bats='NETFLOCK=$(command -v netflock) bats --tap'
	as_user "$bats tests/cli/docs/readme.bats"
	as_user "$bats -f README tests/cli/docs/recipes.bats" | tee /tmp/output
	grep '^ok 1 ' /tmp/output
}

if [ $# = 2 ]; then
	HERE=$PWD
	# shellcheck source=tests/lib/bats/examples.bash
	. tests/lib/bats/examples.bash
	set -ex -o pipefail
	"$2"
	exit
fi

# --- outside ----------------------------------------------------------------------------------------------------------

# shellcheck source=tests/lib/tools/systems.bash
. tests/lib/tools/systems.bash
systems_setup readme
for release in ${RELEASES:-bookworm trixie}; do
	unpack_source
	new_system
	step a_user_has_sudo_and_the_source || continue
	step the_demo_waits_for_another_apt_and_runs
	step the_quick_tests_pass
	step the_quick_tests_pass_without_user_namespaces
	step the_quick_tests_pass_as_root_in_a_container
	step the_program_and_its_manual_install || continue
	step the_examples_run_with_the_installed_program
done
tap_finish
