#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""What Sentinels, a cluster and a quorum cost, next to the plain URL of one server: the part of the benchmark that start.c runs.

usage: topologies.py NETFLOCK ROUNDS    it starts servers of its own, beside the socket that $NETFLOCK_URL names

All take turns in random order, on this machine and over a slow link.  A hand-over is what comes after the discovery: all who take
part in it have found their server before.
"""

import os
import sys
from statistics import median

from common import row, workplace
from peers import Peer, hand_over, in_turn, wrap
from tools.servers import Servers, sentinel_url, url
from tools.slow_link import Link

RTT = 200  # ms; so long that the start of a process hardly counts
LOCK = "foo"  # its slot, 12182, is in the last third
TTL = "10s"  # for so long servers that vote are not believed after their start


def set_ups(netflock, servers):
    """One server, Sentinels, a cluster, a quorum; each has been used once."""
    quorum, one = " ".join(url(servers.start()) for _ in range(5)), servers.start()
    sentinels = sentinel_url(servers.sentinels(one))
    cluster = url(*servers.cluster()[:2])  # the worst case: only nodes that do not have the lock
    urls = {"one server": url(one), "Sentinels": sentinels, "cluster": cluster, "five servers": quorum}
    ways = [Peer(name, [netflock, *(f"--url={each}" for each in text.split()), "-t", TTL, LOCK]) for name, text in urls.items()]
    repeat(ways, wrap, 1)
    for way in ways:
        way.times.clear()
    return ways


def repeat(ways, measure, rounds):
    left = list(ways)
    for _ in range(rounds):
        in_turn(left, measure)
    if left != ways:
        sys.exit(1)


def goal(way, most):
    """Sentinels have none: they confirm each script, which takes another round trip."""
    return "" if way.name == "Sentinels" else most


def on_this_machine(ways, rounds):
    one, *found, five = ways
    repeat(ways, wrap, 30 * rounds)
    repeat([one, *found], hand_over, 8 * rounds)
    row("topologies", "one server, /bin/true", median(one.times), "ms")
    row("topologies", "one server, hand-over", median(one.gaps), "ms")
    for way in found:
        row("topologies", f"{way.name}, /bin/true, with the discovery", median(way.times) / median(one.times), "x")
        row("topologies", f"{way.name}, hand-over, after the discovery",
            median(way.gaps) / median(one.gaps), "x", goal(way, 1.05))
    row("topologies", "five servers, /bin/true", median(five.times) / median(one.times), "x", 1.5)


def over_a_link(ways, rounds):
    one, *found, five = ways
    repeat(ways, wrap, 1 + rounds // 3)
    row("topologies", "one server over a link, take and give back", median(one.times) / RTT, "RTT")
    for way in found:
        row("topologies", f"{way.name} over a link, round trips of the discovery",
            round((median(way.times) - median(one.times)) / RTT), "", goal(way, 2))
    row("topologies", "five servers over a link, take and give back", median(five.times) / RTT, "RTT")


def main():
    netflock, rounds = os.path.abspath(sys.argv[1]), int(sys.argv[2])
    for measure, link in (on_this_machine, None), (over_a_link, Link(RTT)):
        with workplace(), Servers(".", link) as servers:
            measure(set_ups(netflock, servers), rounds)


if __name__ == "__main__":
    main()
