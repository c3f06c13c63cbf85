# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A test that needs a privilege calls one of these on its first line, and is skipped where the privilege is missing.
# common.bash loads this file.
#
#   needs_root         it acts as another user, or gives files to one; root in a user namespace cannot
#   needs_namespaces   it creates or enters namespaces, or mounts something
#   needs_ptrace       it attaches to netflock, or reads its private entries in /proc, such as fd, maps and environ
#
# Each probe tries the operation, because seccomp, AppArmor and Yama can refuse what the uid and the capabilities allow.

is_root() { setpriv --reuid 65534 --regid 65534 --clear-groups true 2>/dev/null; }
may_create_namespaces() { unshare --net --pid --fork --mount-proc true 2>/dev/null; }

needs_root() { is_root || skip "missing privilege: root"; }
needs_namespaces() { may_create_namespaces || skip "missing privilege: namespaces"; }
needs_ptrace() { "$TOOLS/may_trace" || skip "missing privilege: ptrace"; }
