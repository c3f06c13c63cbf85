#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=connection plain-only long-only alone
# suite: long='--tap --rounds 1 --parallel 5 --patience 15'
# It runs alone: with autogroups, the kernel gives each session an equal share, so the servers would starve in theirs,
# and each outage would last several times as long as planned.  More than five rounds at once saturate two processors.
"""Do maintenance on real servers, or break their network, while jobs run with default settings, and count the damage.

A planned operation fails on any overlap, double run, lost due time or killed job, and on a stall of 5 s more than a
lookup takes.  An unplanned one fails on a killed job, and on an overlap or a double run that no lost write explains.
The status is 1 if any round fails.  The operations *-partition and dns-* are skipped if they cannot create namespaces.

    runs           commands that started during or after the operation
    due times      for which jobs with --schedule were called, before the operation or later
    refused        newcomers that gave up while no lock could be granted, which is allowed
    stopped        commands that lost their lock on a host that was cut off, as they must
    overlaps       commands that found the local flock of their lock or slot taken
    double runs    --once-per and --min-hold jobs that ran again, and due times with a second start
    lost           due times that no punctual host started, although none was refused
    killed         jobs with an unexpected exit status, whether or not their command had started
    errors         rounds in which the operation itself failed, or nothing ran
    longest stall  the longest time in which a lock was wanted and had room, but no command started

environment: NETFLOCK (the program; default: build/netflock), REDIS_SERVER (default: the installed server)
"""

import argparse
import concurrent.futures
import multiprocessing
import os
import random
import shutil
import signal
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
import report  # noqa: E402
from clusters import ClusterDeath, ClusterFailover, Reshard, ReshardKeyByKey  # noqa: E402
from failovers import Failover, SentinelDeath, SentinelFailover  # noqa: E402
from names import AllNameServersDead, FirstNameServerDead, MissingName, MovedName, SlowNameServers  # noqa: E402
from partitions import ClusterPartition, SentinelPartition  # noqa: E402
from restarts import CleanRestart, CrashRestart, RollingRestart  # noqa: E402
from rounds import run_rounds  # noqa: E402
from runner.privileges import can_unshare, pretend_to_be_root  # noqa: E402
from runner.processes import adopt_orphans, kill_all, living  # noqa: E402
from tools.children import die_with_parent  # noqa: E402
from tools.program import NETFLOCK  # noqa: E402

# The slowest come first, so that none of them runs alone at the end.
OPERATIONS = {kind.name: kind for kind in (
    ClusterPartition, SentinelPartition, MovedName, AllNameServersDead, SlowNameServers, FirstNameServerDead,
    MissingName, SentinelFailover, SentinelDeath, ClusterDeath, CrashRestart, RollingRestart, Reshard, ReshardKeyByKey,
    ClusterFailover, Failover, CleanRestart)}
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("operations", nargs="*", metavar="OPERATION", help=", ".join(OPERATIONS) + " (default: all)")
    parser.add_argument("-r", "--rounds", type=positive, default=20, help="rounds of each operation (default: 20)")
    parser.add_argument("-j", "--parallel", type=positive, default=7, help="operations at the same time (default: 7)")
    parser.add_argument("--default-timeouts", action="store_true",
                        help="detect a dead master after 30 s (Sentinel) or 15 s (Cluster), instead of 2 s")
    parser.add_argument("--mixed", type=os.path.abspath, metavar="PROGRAM",
                        help="run every other job with this netflock, such as the last release, except on hosts "
                             "that a partition or trouble with DNS puts at risk")
    parser.add_argument("--patience", type=positive, default=45, metavar="SECONDS",
                        help="abandon the jobs of a round after this time without progress (default: 45)")
    parser.add_argument("--tap", action="store_true", help="print TAP for tests/run, and no progress")
    parser.add_argument("-v", "--verbose", action="store_true", help="show all findings, also those not judged")
    settings = parser.parse_args()
    for name in settings.operations:
        if name not in OPERATIONS:
            parser.error(f"unknown operation '{name}': choose from {', '.join(OPERATIONS)}")
    for program in filter(None, (NETFLOCK, settings.mixed, os.environ.get("REDIS_SERVER"))):
        if not shutil.which(program):
            parser.error(f"cannot execute '{program}'")
    return settings


def start_worker():
    die_with_parent()
    random.seed(os.environ.get("TEST_SEED"))
    for number in SIGNALS:
        signal.signal(number, signal.SIG_DFL)


def choose_operations(settings):
    """Return the operations that can run, and those that have to be skipped."""
    kinds = [kind for name, kind in OPERATIONS.items() if name in (settings.operations or OPERATIONS)]
    if any(kind.namespaces for kind in kinds):
        pretend_to_be_root()
    skipped = [kind for kind in kinds if kind.namespaces and not can_unshare()]
    if skipped and settings.operations:
        sys.exit(f"{skipped[0].name} needs the privilege to create namespaces")
    return [kind for kind in kinds if kind not in skipped], skipped


def run_operations(kinds, settings):
    """Each operation has a process of its own, so that a busy one does not delay the timestamps of the others."""
    pool = concurrent.futures.ProcessPoolExecutor(
        min(settings.parallel, len(kinds)), multiprocessing.get_context("fork"), start_worker)
    futures = {kind: pool.submit(run_rounds, kind, settings) for kind in kinds}
    outcomes = {kind: future.result() for kind, future in futures.items()}
    pool.shutdown()
    return outcomes


def interrupted(number, _frame):
    sys.exit(128 + number)


def clean_up(directory):
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    while descendants := living():
        kill_all(descendants)
        time.sleep(0.02)
    shutil.rmtree(directory)


def main():
    settings = parse_arguments()
    kinds, skipped = choose_operations(settings)
    os.environ.pop("REDISCLI_AUTH", None)
    if server := os.environ.get("REDIS_SERVER"):
        os.environ["REDIS_SERVER"] = os.path.abspath(shutil.which(server))
    adopt_orphans()
    for number in SIGNALS:
        signal.signal(number, interrupted)
    settings.directory = tempfile.mkdtemp(prefix="drill.")
    try:
        outcomes = run_operations(kinds, settings)
    finally:
        clean_up(settings.directory)
    if settings.tap:
        report.print_tap(outcomes, skipped, settings.verbose)
    else:
        print("", *report.table(outcomes), sep="\n")
        if skipped:
            print("skipped, because namespaces cannot be created:", *(kind.name for kind in skipped))
    return 1 if any(map(report.failed_rounds, outcomes.values())) else 0


if __name__ == "__main__":
    sys.exit(main())
