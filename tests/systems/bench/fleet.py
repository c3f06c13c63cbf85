#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "fleet": what an idle pass costs the server among 1,000 hosts, relative to one among 3.

usage: fleet.py NETFLOCK ROUNDS [HOSTS]    its servers are beside the socket that $NETFLOCK_URL names, if that is set

Each fleet has its own server, so that neither pays for the other's garbage.  In a round, all clocks step to the next
minute and every host makes a pass, the active one first: repeated passes would hide work that is done once a minute.
The hosts in a group take turns with those of the small fleet, and its rows compare medians.  The rows "all" compare
the means of all passes, which include rare expensive ones.  Bytes are those of requests and replies.
"""

import collections
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import mean, median

from crontab import HEADS, IDLE_HOURS, MINUTE
from common import row, workplace
from tools.program import TOOLS
from tools.resp import Connection, parse_info
from tools.servers import Servers, url

SMALL, LARGE = 3, 1000
JOBS = 10
WARM_UP_ROUNDS = 3
GOAL = 3
# Slices of the hosts, in the order in which they have joined.
GROUPS = {"active": slice(0, 1), "early standby": slice(1, 6), "later standby": slice(20, 25),
          "last standby": slice(-5, None)}
UNITS = {"time": "us", "bytes": "B"}


class Clock:
    """The wall clock of all hosts and servers."""

    def __init__(self):
        self.file, self.offset = Path("clock").resolve(), 0
        self.file.write_text("0")

    def step_to_next_minute(self):
        self.offset += MINUTE + 1 - (time.time() + self.offset) % MINUTE
        with self.file.open("r+") as mapped:
            mapped.write(str(round(self.offset * 1000)))


class Fleet:
    """A server, and SIZE hosts with unnamed jobs that are not due.  Each file begins with HEAD for its host."""

    def __init__(self, servers, clock, size, head):
        shim = {"CLOCKSHIM": str(clock.file)}
        server = servers.start(environment={**os.environ, **shim, "SERVER_PRELOAD": f"{TOOLS}/fastclockshim.so"})
        self.client = Connection(server.address, 30)
        self.schedstat = Path(f"/proc/{server.info('server')['process_id']}/schedstat")
        self.environment = {**shim, "LD_PRELOAD": f"{TOOLS}/clockshim.so:{TOOLS}/hostshim.so", "TZ": "UTC",
                            "NETFLOCK_URL": url(server), "NETFLOCK_CONFIG": os.devnull}
        self.hosts, self.head = [f"web-{number:04}" for number in range(size)], head
        hour = (time.gmtime().tm_hour + IDLE_HOURS) % 24
        self.jobs = "".join(f"{number} {hour} * * * echo {number}\n" for number in range(JOBS))
        self.costs = collections.defaultdict(list)  # for each group
        self.client.do("CONFIG", "RESETSTAT")
        self.own_bytes = self.traffic()

    def traffic(self):
        stats = parse_info(self.client.do("INFO", "stats"))
        return int(stats["total_net_input_bytes"]) + int(stats["total_net_output_bytes"])

    def processor_us(self):
        return int(self.schedstat.read_text().split()[0]) / 1000

    def call(self, host, *words):
        done = subprocess.run([NETFLOCK, *words], env={**self.environment, "HOSTSHIM": host}, text=True,
                              capture_output=True)
        if done.returncode != 0 or done.stderr:
            sys.exit(f"{host}: {' '.join(words)}: status {done.returncode}\n{done.stderr[:500]}")
        return done.stdout

    def make_pass(self, host):
        Path("shop.cron").write_text(self.head.format(host) + self.jobs)
        if self.call(host, "--crontab", "shop.cron", "shop"):
            sys.exit(f"{host}: an idle pass has started a job")

    def measure_pass(self, host, group):
        self.client.do("CONFIG", "RESETSTAT")
        before = self.processor_us()
        self.make_pass(host)
        cost = {"time": self.processor_us() - before, "bytes": self.traffic() - self.own_bytes}
        for name in {group, "all"}:
            self.costs[name].append(cost)

    def verify(self):
        listed = json.loads(self.call("observer", "status", "--json", "shop"))[0]["crontab"]["hosts"]
        expected = [(host, "active" if host == self.hosts[0] else "standby") for host in self.hosts]
        if sorted((each["host"], each["role"]) for each in listed) != expected:
            roles = dict(collections.Counter(each["role"] for each in listed))
            sys.exit(f"status shop: expected {len(self.hosts)} hosts with the first one active, but found {roles}")


def measure_round(small, large):
    groups = {host: group for group, part in GROUPS.items() for host in large.hosts[part]}
    for number, host in enumerate(large.hosts):
        turns = [(large, host)]
        if host in groups:
            turns.append((small, small.hosts[1 + number % (SMALL - 1) if number else 0]))
        for fleet, name in random.sample(turns, len(turns)):
            fleet.measure_pass(name, groups.get(host, "all"))


def print_rows(files, small, large):
    for quantity, unit in UNITS.items():
        for group in (*GROUPS, "all"):
            average = mean if group == "all" else median
            few, many = (average(cost[quantity] for cost in fleet.costs[group]) for fleet in (small, large))
            row("fleet", f"{files}, {group}, {quantity}, {len(large.hosts)} / {SMALL}", many / few, "x", GOAL)
            if group == "all":
                row("fleet", f"{files}, {quantity}, {SMALL} hosts", few, unit)


def compare(files, size, rounds):
    with workplace(), Servers(".") as servers:
        Path("shop.cron").touch(0o600)
        clock = Clock()
        fleets = [Fleet(servers, clock, count, HEADS[files]) for count in (SMALL, size)]
        for _ in range(WARM_UP_ROUNDS):
            clock.step_to_next_minute()
            for fleet in fleets:
                for host in fleet.hosts:
                    fleet.make_pass(host)
        for _ in range(rounds):
            clock.step_to_next_minute()
            measure_round(*fleets)
        for fleet in fleets:
            fleet.verify()
        print_rows(files, *fleets)


def main(rounds, size=LARGE):
    os.environ.setdefault("NETFLOCK_URL", f"unix://{tempfile.gettempdir()}/")
    for files in HEADS:
        compare(files, size, rounds)


if __name__ == "__main__":
    NETFLOCK = os.path.abspath(sys.argv[1])
    main(*map(int, sys.argv[2:]))
