#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "burst": all hosts of a fleet call each of 100 scheduled jobs at once.

usage: burst.py NETFLOCK CALLS    it starts servers of its own, beside the socket that $NETFLOCK_URL names

Each call is a process with default settings.  IN_FLIGHT of them run at a time, at idle priority, since real hosts would
not take the servers' processors.  Each burst is also run with a tenth of the calls.  Each job must start once.
"""

import os
import re
import subprocess
import sys
import threading
import time

from common import row, workplace
from tools.resp import Connection
from tools.servers import Servers, url

JOBS = 100
IN_FLIGHT = 200


class Bystander(threading.Thread):
    """Another client of SERVER, which sends PING every millisecond."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.connection = Connection(server.address, None)
        self.worst, self.stopped = 0, threading.Event()
        self.start()

    def run(self):
        while not self.stopped.wait(0.001):
            sent = time.monotonic()
            self.connection.ask("PING")
            self.worst = max(self.worst, time.monotonic() - sent)

    def finish(self):
        """Return the worst latency in seconds."""
        self.stopped.set()
        self.join()
        self.connection.close()
        return self.worst


def call_all(netflock, nodes, jobs, hosts):
    """Return the names of the jobs that started, and the lines of the calls' errors."""
    xargs = ["xargs", "-P", str(IN_FLIGHT), "-I", "JOB", "chrt", "--idle", "0"]
    call = [netflock, "-q", "--url", url(nodes[0]), "--schedule", "0 0 1 1 *", "-E0", "JOB", "--", "/bin/echo", "JOB"]
    names = "".join(f"{job}\n" * hosts for job in jobs)
    done = subprocess.run(xargs + call, input=names, capture_output=True, text=True)
    return done.stdout.split(), done.stderr.splitlines() or ["a call failed silently"] * (done.returncode != 0)


def seconds_in_scripts(node):
    statistics = (text for name, text in node.info("commandstats").items() if name.startswith("cmdstat_eval"))
    return sum(int(re.search(r",usec=(\d+)", text)[1]) for text in statistics) / 1e6


def burst(netflock, nodes, what, calls, empty):
    """Print the rows of one burst, and return its seconds in scripts."""
    jobs = [f"job-{time.monotonic_ns()}-{number}" for number in range(JOBS)]
    for node in nodes:
        node.call("CONFIG", "RESETSTAT")
        if empty:
            node.call("SCRIPT", "FLUSH")
    bystanders, began = [Bystander(node) for node in nodes], time.monotonic()
    starts, errors = call_all(netflock, nodes, jobs, calls // JOBS)
    drained, worst = time.monotonic() - began, max(each.finish() for each in bystanders)
    in_scripts = sum(map(seconds_in_scripts, nodes))
    received = sum(int(node.info("stats")["total_net_input_bytes"]) for node in nodes)
    rows = [("starts", len(starts), "", JOBS), ("errors", len(errors), "", 0), ("drained in", drained, "s", ""),
            ("in scripts", in_scripts * 1000, "ms", ""), ("received", received / 1e6, "MB", ""),
            ("worst PING", worst * 1000, "ms", "")]
    for name, value, unit, goal in rows:
        row("burst", f"{what}, {calls} calls, {name}", value, unit, goal)
    if sorted(starts) != sorted(jobs) or errors:
        sys.exit(f"{what}: {len(set(starts))} jobs started {len(starts)} times; errors: {errors[:3]}")
    return in_scripts


def main(netflock, calls):
    with workplace(), Servers(".") as servers:
        for name, nodes in ("one server", [servers.start()]), ("cluster", servers.cluster()):
            # Every node gets the scripts, and keys: only a server with keys may have lost locks.
            call_all(netflock, nodes, [f"first-{number}" for number in range(JOBS)], 1)
            for cache in "warm", "empty":
                what = f"{name}, {cache}"
                tenth, whole = (burst(netflock, nodes, what, size, cache == "empty") for size in (calls // 10, calls))
                row("burst", f"{what}, scripts' time for 10 times the calls", whole / tenth, "x", 10)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), int(sys.argv[2]))
