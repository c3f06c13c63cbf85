# SPDX-License-Identifier: MIT
"""What the runner does differently in gVisor.

If a process group is orphaned and has a stopped member, gVisor sends it SIGHUP whenever another member exits.  Linux
does so only when the group becomes orphaned.  A job leads a session, so it would die as soon as it has stopped a server
or a holder.

gVisor counts the members whose parent is in another group of the session, and a group is orphaned if that count is
exactly 0.  Each orphan that a keeper reaps lowers the count without having raised it, so any positive count can reach
0.  Each job therefore begins by taking its count far below 0.  It uses another miscount: a process whose parent is
outside the group lowers the count by its number of children each time that it leaves the group and joins it again.
"""

import os

INSIDE = os.path.exists("/proc/sentry-meminfo")
KEEP_GROUP = """
sub in_child { unless (fork) { $_[0]->(); exit } wait }
$group = getpgrp;
in_child sub {
    setpgrp;
    in_child sub {
        setpgrp 0, $group;
        fork or exit for 1 .. 10;
        for (1 .. 1000) { setpgrp; setpgrp 0, $group }
    };
};
exec @ARGV or die $!;
"""


def job_prefix():
    """The words that start a job."""
    return ["perl", "-e", KEEP_GROUP, "--"] if INSIDE else []
