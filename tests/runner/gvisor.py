# SPDX-License-Identifier: MIT
"""What the runner does differently in gVisor.

If a process group is orphaned and has a stopped member, gVisor sends it SIGHUP whenever another member exits.  Linux
does so only when the group becomes orphaned.  A job leads a session, so it would die as soon as it has stopped a server
or a holder.

gVisor counts the members whose parent is in another group of the session, and does not update that count when a parent
dies.  So each job begins by leaving such members behind.  It needs many, because each orphan that a keeper reaps lowers
the count.
"""

import os

INSIDE = os.path.exists("/proc/sentry-meminfo")
KEEP_GROUP = "unless (fork) { fork or exit for 1 .. 100; setpgrp; exit } wait; exec @ARGV or die $!"


def job_prefix():
    """The words that start a job."""
    return ["perl", "-e", KEEP_GROUP, "--"] if INSIDE else []
