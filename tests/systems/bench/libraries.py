#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How fast netflock is next to the Python libraries whose locks it takes: the part of the benchmark that start.c runs.

usage: libraries.py NETFLOCK ROUNDS    with the server that $NETFLOCK_URL names

All take turns, so that a busy machine is busy for all of them; medians are shown.
"""

import os
import select
import statistics
import subprocess
import sys
import time

from common import TESTS, row

PROTOCOLS = ["python-redis-lock", "redis-py", "redilock", "portalocker"]
PEER = [sys.executable, "-B", os.path.join(TESTS, "cli/interop/peer.py")]
TIME = 10  # seconds for anything that is waited for


def milliseconds(argv):
    begin = time.perf_counter()
    subprocess.run(argv, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    return (time.perf_counter() - begin) * 1000


def wrap(netflock, protocol, rounds):
    """What the lock costs a command that does nothing, without what the command itself costs."""
    ways = {
        "nothing": ["sh", "-c", "true"],
        "netflock": [netflock, "--protocol", protocol, "bench", "-c", "true"],
        "Python": [*PEER, protocol, "run", "bench", "true", "--ttl", "30"],
    }
    times = {way: [] for way in ways}
    for _ in range(rounds):
        for way, argv in ways.items():
            times[way].append(milliseconds(argv))
    nothing = statistics.median(times["nothing"])
    ours, theirs = (statistics.median(times[way]) - nothing for way in ("netflock", "Python"))
    row("python", f"{protocol}: wrap, Python", theirs, "ms")
    row("python", f"{protocol}: wrap, netflock", ours, "ms")


class Side:
    """A command under the lock that says so in a line, and ends when one comes."""

    COMMAND = "echo held; read -r line"

    def __init__(self, netflock, protocol, who):
        argv = [*PEER, protocol, "run", "bench", self.COMMAND, "--ttl", "30"]
        if who == "netflock":
            argv = [netflock, "--protocol", protocol, "bench", "-c", self.COMMAND]
        self.process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def wait(self):
        if not select.select([self.process.stdout], [], [], TIME)[0] or not self.process.stdout.readline().startswith(b"held"):
            sys.exit("a lock was not handed over")
        return time.perf_counter()

    def end(self):
        self.process.stdin.write(b"\n")
        self.process.stdin.flush()

    def finish(self):
        self.process.communicate()


def hand_over(netflock, protocol, rounds):
    """From the end of what one does under the lock to the beginning of what the next one does."""
    pairs = [(a, b) for a in ("Python", "netflock") for b in ("Python", "netflock")]
    times = {pair: [] for pair in pairs}
    for _ in range(rounds):
        for pair in pairs:
            first = Side(netflock, protocol, pair[0])
            first.wait()
            second = Side(netflock, protocol, pair[1])
            time.sleep(0.5)  # so long a Python program may take to get to waiting
            begin = time.perf_counter()
            first.end()
            times[pair].append((second.wait() - begin) * 1000)
            second.end()
            first.finish()
            second.finish()
    for pair in pairs:
        row("python", f"{protocol}: from {pair[0]} to {pair[1]}", statistics.median(times[pair]), "ms")


def main():
    netflock, rounds = os.path.abspath(sys.argv[1]), int(sys.argv[2])
    for protocol in PROTOCOLS:
        wrap(netflock, protocol, rounds)
        hand_over(netflock, protocol, rounds)


if __name__ == "__main__":
    main()
