#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "slow-link" of the calls that look at many names or pause them: their round trips.

usage: many.py NETFLOCK JOBS    it starts servers of its own, beside the socket that $NETFLOCK_URL names

Each call is made twice, and the second counts, when the servers have its scripts.
"""

import os
import subprocess
import sys
from pathlib import Path

from common import row, workplace
from tools.servers import Servers, sentinel_url, url
from tools.slow_link import Link

RTT = 30  # ms; so long that a batch is written before its first reply comes
NETFLOCK, JOBS = os.path.abspath(sys.argv[1]), int(sys.argv[2])
NAMES = [f"shop/{n}" for n in range(JOBS)]
# The words, and the exit status.  NAMES stands for those of all jobs.
CALLS = (
    ("status --all", 0),
    ("status shop", 0),
    ("status --check shop", 0),
    ("status --prometheus shop", 0),
    ("status --check NAMES", 0),
    ("status NAMES", 0),
    ("history shop", 0),
    ("--pause 1h shop", 0),
    ("--resume shop/*", 0),
    ("--pause 1h NAMES", 0),
    ("reset shop", 1),
    ("reset NAMES", 1),
)


def call(address, words, status):
    argv = [NETFLOCK, *(part for word in words.split() for part in (NAMES if word == "NAMES" else [word]))]
    done = subprocess.run(argv, env={**os.environ, "NETFLOCK_URL": address}, capture_output=True, text=True)
    if done.returncode != status:
        sys.exit(f"{words}: status {done.returncode}\n{done.stderr[:500]}")


def measure(link, what, address, nodes, sentinels=()):
    call(address, "--crontab shop.cron shop", 0)
    for words, status in CALLS:
        call(address, words, status)
        link.trips.clear()
        call(address, words, status)
        # The Sentinels are asked side by side.
        trips = sum(link.trips[n.port] for n in nodes) + max((link.trips[s.port] for s in sentinels), default=0)
        row("slow-link", f"{JOBS} jobs, {what}: {words}", trips, "RTT")


def main():
    link = Link(RTT)
    with workplace(), Servers(".", link) as servers:
        Path("shop.cron").write_text("".join(f"# netflock: {n}\n0 0 29 2 * true\n" for n in range(JOBS)))
        os.chmod("shop.cron", 0o600)
        one, master, cluster = servers.start(), servers.start(), servers.cluster()
        sentinels = servers.sentinels(master)
        measure(link, "one server", url(one), [one])
        measure(link, "cluster", url(cluster[0]), cluster)
        measure(link, "Sentinels", sentinel_url(sentinels), [master], sentinels)


if __name__ == "__main__":
    main()
