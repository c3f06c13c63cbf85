# SPDX-License-Identifier: MIT
"""What the runner may do with namespaces.  lib/bats/privileges.bash is the counterpart for single bats tests."""

import functools
import os
import subprocess
import sys


@functools.cache
def can_unshare(*options):
    """Try it, because seccomp or AppArmor can refuse what the capabilities allow."""
    words = ["unshare", *options, "--uts", "--net", "--pid", "--fork", "--mount-proc", "true"]
    return subprocess.run(words, stderr=subprocess.DEVNULL).returncode == 0


def pretend_to_be_root():
    """Start again as root of a user namespace where that is allowed, so that fewer tests are skipped."""
    if os.geteuid() != 0 and can_unshare("--map-root-user"):
        os.execvpe("unshare", ["unshare", "--map-root-user", sys.executable, *sys.argv],
                   dict(os.environ, PRETENDED_ROOT="yes", TAR_OPTIONS="--no-same-owner"))
