#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "cost": the server's processor time for one call, relative to one new connection with one SET NX.

usage: cost.py NETFLOCK ROUNDS    it starts a server of its own, beside the socket that $NETFLOCK_URL names

Every call is a new process with default settings and a TCP connection.  In each round, every kind of call is made once
for each of JOBS jobs that have run before.  The kinds take turns in random order; a row is the median of its ratios.
Then each kind takes turns with the same calls of the last release, if that is built.
"""

import ast
import contextlib
import os
import random
import re
import subprocess
import sys
from collections import namedtuple
from itertools import cycle, islice
from statistics import median

from common import row, workplace
from tools.program import RELEASED
from tools.resp import Connection
from tools.servers import HOST, Servers, url

JOBS = 40
DAY_MS = 86_400_000
YEARLY = ["--schedule", "0 0 1 1 *"]
SKIPPED = 99
Case = namedtuple("Case", "what status options first has_floor", defaults=(None, False))
CASES = [
    Case("a skip, -n", SKIPPED, ["-n"], first=["acquire", "--ttl", "1h"]),
    Case("a skip, --min-hold", SKIPPED, ["-n", "--min-hold", "1h"]),
    Case("a skip, --once-per", SKIPPED, ["--once-per", "1d"]),
    Case("a skip, --schedule", SKIPPED, YEARLY, has_floor=True),
    Case("a run", 0, [], has_floor=True),
    Case("a run, --min-hold and --once-per", 0, ["-n", "--min-hold", "1ms", "--once-per", "1ms"]),
    Case("a run, --schedule", 0, YEARLY, has_floor=True),
    Case("a run, --protocol redis-py", 0, ["--protocol", "redis-py"]),
]


def make_due(server, names):
    """Move the claims of these scheduled jobs back by a day."""
    for name in names:
        key = f"netflock:{{{name}}}:freed:#schedule"
        due, rest = server.call("GET", key).split(" ", 1)
        server.call("SET", key, f"{int(due) - DAY_MS} {rest}")


class Calls:
    """PROGRAM with the options of CASE, which must exit with its status.  `first` replaces each job's first call."""

    def __init__(self, program, server, case):
        self.program, self.server, self.what, self.status = program, server, case.what, case.status
        self.words = ["run", *case.options]
        self.names = [f"job-{random.getrandbits(32):08x}" for _ in range(JOBS)]
        for name in self.names:
            self.call(name, case.first or self.words, 0)

    def call(self, name, words, expected):
        command = ["--", "/bin/true"] if words[0] == "run" else []
        argv = [self.program, *words, "--url", url(self.server), "-q", "-E", str(SKIPPED), name, *command]
        status = subprocess.call(argv, stdout=subprocess.DEVNULL)
        if status != expected:
            sys.exit(f"{self.what}: exit status {status}")

    def prepare(self, server):
        if self.status == 0 and YEARLY[0] in self.words:
            make_due(server, self.names)

    def run(self, _server, count=JOBS):
        for name in self.names[:count]:
            self.call(name, self.words, self.status)


class OtherClient:
    """The program whose arguments COMMAND() returns."""

    def __init__(self, what, command):
        self.what, self.command = what, command

    def prepare(self, server):
        pass

    def run(self, _server):
        for _ in range(JOBS):
            subprocess.run(self.command(), stdout=subprocess.DEVNULL, check=True)


def floor(server, calls):
    """Scripts that only make the Redis calls of one of CALLS, with constant arguments."""
    calls.prepare(server)
    scripts = []
    with contextlib.closing(Connection(server.address, 30)) as monitor:
        monitor.do("MONITOR")
        calls.run(server, 1)
        server.call("PING")
        while '"PING"' not in (line := monitor.read()):
            words = [ast.literal_eval("b" + word) for word in re.findall(r'"(?:[^"\\]|\\.)*"', line)]
            if words[0] == b"EVALSHA":
                scripts.append("")
            elif " lua] " in line:
                literals = ("'" + "".join(f"\\{byte}" for byte in word) + "'" for word in words)
                scripts[-1] += f"redis.call({', '.join(literals)})\n"
    # Given several requests, redis-cli would first ask for the server's manual.
    steps = [f"exec 3<>/dev/tcp/{HOST}/{server.port}"]
    for script in scripts:
        steps += [f"echo EVALSHA {server.call('SCRIPT', 'LOAD', script)} 0 >&3", "read -r <&3", "[[ $REPLY != -* ]]"]
    return OtherClient(f"{calls.what}: only its commands", lambda: ["bash", "-c", " && ".join(steps)])


def unit(server):
    def set_nx():
        return f"redis-cli -h {HOST} -p {server.port} SET {random.getrandbits(64)} 1 NX PX 30000".split()

    return OtherClient("a new connection with one SET NX", set_nx)


def microseconds_per_call(server, kind):
    def used():
        cpu = server.info("cpu")
        return float(cpu["used_cpu_sys"]) + float(cpu["used_cpu_user"])

    kind.prepare(server)
    before = used()
    kind.run(server)
    return (used() - before) * 1e6 / JOBS


def in_random_order(server, kinds, rounds):
    """For each round, {kind: microseconds per call}."""
    return [{kind: microseconds_per_call(server, kind) for kind in random.sample(kinds, len(kinds))}
            for _ in range(rounds)]


def print_ratio(what, results, kind, reference):
    row("cost", what, median(took[kind] / took[reference] for took in results), "x")


def in_units(netflock, server, rounds):
    yardstick, kinds = unit(server), []
    for case in CASES:
        kinds.append(Calls(netflock, server, case))
        if case.has_floor:
            kinds.append(floor(server, Calls(netflock, server, case)))
    results = in_random_order(server, [yardstick, *kinds], rounds)
    row("cost", yardstick.what, median(took[yardstick] for took in results), "us")
    for kind in kinds:
        print_ratio(kind.what, results, kind, yardstick)


def against_release(netflock, servers, rounds):
    # On one server, each release would pay for the garbage that the other's scripts leave.  Equal server processes
    # differ by a few per cent, so each release gets several.
    ours, theirs = ([servers.start() for _ in range(4)] for _ in range(2))
    for case in CASES:
        pairs = [(Calls(netflock, one, case), Calls(RELEASED, other, case)) for one, other in zip(ours, theirs)]
        results = [{calls.program: microseconds_per_call(calls.server, calls) for calls in random.sample(pair, 2)}
                   for pair in islice(cycle(pairs), rounds)]
        print_ratio(f"{case.what} / 3.0.0", results, netflock, RELEASED)


def main(netflock, rounds):
    with workplace(), Servers(".") as servers:
        in_units(netflock, servers.start(), rounds)
        if os.path.exists(RELEASED):
            against_release(netflock, servers, 2 * rounds)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), int(sys.argv[2]))
