#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "jobs": the time and memory of status --all and --prometheus for 100,000 jobs, next to plain status.

usage: jobs.py NETFLOCK ROUNDS    it empties the benchmark's server, whose socket $NETFLOCK_URL names

The jobs are copies of three real ones, each with a summary and a history.
A tenth is failing, and a tenth is held.

The last rows compare status --check of yearly jobs with that of daily ones.
"""

import itertools
import json
import os
import resource
import subprocess
import sys
import time
from statistics import median

from common import row
from tools.resp import Connection

JOBS = 100_000
MODELS = ["held", "failing"] + 8 * ["good"]
HELD = JOBS // len(MODELS)
# An option of status, how each of its lines for a lock begins, and the number of those lines.
# Each job has nine metrics, and a running one also has running_seconds.
FORMS = [("", b"job/", HELD), ("--all", b"job/", JOBS), ("--prometheus", b"netflock_", 9 * JOBS + HELD)]
SCHEDULED_JOBS = 5000
ZONES = ["UTC", "Europe/Berlin"]
YEARLY_GOAL = 2


def dump(server, name):
    """{suffix: (ms to live, value)} for the lasting keys of a lock.  Those that mark a recent release are left out."""
    key = f"netflock:{{{name}}}"
    suffixes = ("", ":history", ":freed:#summary")
    return {suffix: (server.do("PTTL", key + suffix), server.do("DUMP", key + suffix)) for suffix in suffixes}


def run_models(netflock, server):
    for name in set(MODELS):
        for status in (0, 0, 0, int(name == "failing")):
            if subprocess.call([netflock, "run", name, "--", "sh", "-c", f"exit {status}"]) != status:
                sys.exit(f"{name}: the job did not run")
    with subprocess.Popen([netflock, "run", "-t", "1h", "held", "--", "sh", "-c", "echo; exec cat"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        return {name: dump(server, name) for name in set(MODELS)}


def restore(server, keys):
    """KEYS yields the name, the ms to live and the value of each."""
    while requests := [("RESTORE", *key) for key in itertools.islice(keys, 3000)]:
        if errors := [reply for reply in server.batch(requests) if reply != "OK"]:
            raise errors[0]


def copy_models(server, models):
    restore(server, ((f"netflock:{{job/{number:06}/nightly-backup}}{suffix}", *dumped) for number in range(JOBS)
                     for suffix, dumped in models[MODELS[number % len(MODELS)]].items()))


def measure(netflock, form, path):
    """(seconds, MB) of one run that writes to PATH.  Its output must be complete."""
    option, start, expected = form
    command = ["/bin/sh", "-c", 'exec "$0" status $1 >"$2"', netflock, option, path]
    report = subprocess.check_output(["build/tools/rss", "300", *command])
    status, kib, ms = map(int, report.split())
    with open(path, "rb") as output:
        lines = sum(line.startswith(start) for line in output)
    if status != 0 or lines != expected:
        sys.exit(f"status {option}: exit status {status}, {lines} of {expected} lines")
    return ms / 1000, kib * 1024 / 1e6


def store_scheduled(netflock, server, schedule):
    """Replace all keys with copies of one job that has just succeeded."""
    server.do("FLUSHALL")
    subprocess.check_call([netflock, "run", "--schedule", schedule, "model", "--", "true"])
    for suffix in ("", ":freed:#summary", ":freed:#schedule"):
        key = "netflock:{model}" + suffix
        dumped = max(server.do("PTTL", key), 0), server.do("DUMP", key)
        restore(server, ((f"netflock:{{job/{number:06}}}{suffix}", *dumped) for number in range(1, SCHEDULED_JOBS)))
    jobs = json.loads(subprocess.check_output([netflock, "status", "--all", "--json"]))
    if sum(job["schedule"] is not None for job in jobs) != SCHEDULED_JOBS:
        sys.exit(f"{schedule}: some jobs are missing or have no schedule")


def check_cost(netflock, server, schedule):
    """The client's processor seconds for status --check, a median.  The server's time would hide the search."""
    store_scheduled(netflock, server, schedule)
    costs = []
    for _ in range(5):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.check_call([netflock, "status", "--check"], stdout=subprocess.DEVNULL)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        costs.append(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)
    return median(costs)


def compare_schedules(netflock, server, rounds):
    # Late in a month and in a day, where the search takes the most steps.
    distant = f"59 23 28 {(time.gmtime().tm_mon + 5) % 12 + 1} *"
    for zone in ZONES:
        for title, yearly in (("@yearly", "@yearly"), ("due in 6 months", distant)):
            ratios = [check_cost(netflock, server, f"TZ={zone} {yearly}") /
                      check_cost(netflock, server, f"TZ={zone} @daily") for _ in range(rounds)]
            row("jobs", f"--check, {title} / @daily, {zone}", median(ratios), "x", YEARLY_GOAL)
    server.do("FLUSHALL")


def main(netflock, rounds):
    socket = os.environ["NETFLOCK_URL"][len("unix://"):]
    server = Connection(socket, 60)
    models = run_models(netflock, server)
    server.do("FLUSHALL")
    copy_models(server, models)
    results = [[measure(netflock, form, socket + ".out") for form in FORMS] for _ in range(rounds)]
    server.do("FLUSHALL")
    plain = median(each[0][0] for each in results)
    row("jobs", f"status, {JOBS:,} jobs", plain, "s")
    for (option, _, _), runs in list(zip(FORMS, zip(*results)))[1:]:
        seconds = median(took for took, _ in runs)
        row("jobs", f"status {option}, {JOBS:,} jobs", seconds, "s")
        row("jobs", f"status {option} / status", seconds / plain, "x")
        row("jobs", f"status {option}, peak memory", max(mb for _, mb in runs), "MB")
    compare_schedules(netflock, server, rounds)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
