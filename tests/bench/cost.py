#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "cost": the server's processor time for one call, relative to one new connection with one SET NX.

usage: cost.py NETFLOCK ROUNDS    it starts a server of its own, beside the socket that $NETFLOCK_URL names

Every call is a new process with default settings and a TCP connection.  In each round, every kind of call is made once
for each of JOBS jobs that have run before.  The kinds take turns in random order; a row is the median of its ratios.
"""

import ast
import os
import random
import re
import socket
import subprocess
import sys
from statistics import median

from peers import TESTS, workplace

sys.path.insert(0, TESTS)
from tools.topology import HOST, Servers, url  # noqa: E402

JOBS = 40
DAY_MS = 86_400_000
YEARLY = ["--schedule", "0 0 1 1 *"]
SKIPPED = 99


def make_due(server, names):
    """Move the claims of these scheduled jobs back by a day."""
    for name in names:
        key = f"netflock:{{{name}}}:freed:#schedule"
        due, rest = server.call("GET", key).split(" ", 1)
        server.call("SET", key, f"{int(due) - DAY_MS} {rest}")


class Calls:
    """netflock with OPTIONS, which must exit with STATUS.  FIRST has the words of each job's first call."""

    def __init__(self, what, goal, status, options, first=None):
        self.what, self.goal, self.status = what, goal, status
        self.words = ["run", *options]
        self.names = [f"job-{random.getrandbits(32):08x}" for _ in range(JOBS)]
        for name in self.names:
            self.call(name, first or self.words, 0)

    def call(self, name, words, expected):
        command = ["--", "/bin/true"] if words[0] == "run" else []
        argv = [NETFLOCK, *words, "-q", "-E", str(SKIPPED), name, *command]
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

    goal = ""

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
    with socket.create_connection((HOST, server.port)) as monitor, monitor.makefile() as lines:
        monitor.sendall(b"MONITOR\r\n")
        lines.readline()
        calls.run(server, 1)
        server.call("PING")
        while '"PING"' not in (line := lines.readline()):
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


def all_kinds(server):
    def with_floor(*arguments):
        return Calls(*arguments), floor(server, Calls(*arguments))

    return [
        unit(server),
        Calls("a skip, -n", 1.25, SKIPPED, ["-n"], ["acquire", "--ttl", "1h"]),
        Calls("a skip, --min-hold", 1.25, SKIPPED, ["-n", "--min-hold", "1h"]),
        Calls("a skip, --once-per", 1.25, SKIPPED, ["--once-per", "1d"]),
        *with_floor("a skip, --schedule", 1.25, SKIPPED, YEARLY),
        *with_floor("a run", 1.7, 0, []),
        Calls("a run, --min-hold and --once-per", 2.2, 0, ["-n", "--min-hold", "1ms", "--once-per", "1ms"]),
        *with_floor("a run, --schedule", 2.2, 0, YEARLY),
        Calls("a run, --protocol redis-py", "", 0, ["--protocol", "redis-py"]),
    ]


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


def main(rounds):
    with workplace(), Servers(".") as servers:
        server = servers.start()
        os.environ["NETFLOCK_URL"] = url(server)
        yardstick, *others = kinds = all_kinds(server)
        results = in_random_order(server, kinds, rounds)
    print(f"cost|{yardstick.what}|{median(took[yardstick] for took in results):.3f}|us|")
    for kind in others:
        print(f"cost|{kind.what}|{median(took[kind] / took[yardstick] for took in results):.3f}|x|{kind.goal}")


if __name__ == "__main__":
    NETFLOCK = os.path.abspath(sys.argv[1])
    main(int(sys.argv[2]))
