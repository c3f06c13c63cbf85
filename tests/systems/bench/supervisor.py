#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "supervisor": the processor time of a survey, an idle holder and an outage, relative to the last release.

usage: supervisor.py NETFLOCK ROUNDS [survey | holders]
It starts a server of its own, beside the socket that $NETFLOCK_URL names.  "holders" are the idle and outage rows.

Both versions run at the same time, with default settings.  Each round has new holders, and a row is the median of the
rounds' ratios.
"""

import contextlib
import itertools
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import mean, median

import outage
from idle import AGE, FORMS, Holder, write_programs
from common import row, workplace
from tools.program import BUILD
from tools.servers import Servers, url

RELEASED = str(BUILD / "optimised/b99aa3eb/build/netflock")
VERSIONS = ("current", "released")
GOAL = 1.10  # no slower, within the noise

CHILDREN = 1000
KINDS = {"plain": "sleep infinity", "setsid": "setsid sleep infinity"}
SURVEYED_FORMS = ("a command", "netflock 9")
WARM_UP_SURVEYS = 2
SURVEYS = 5
POLL_SECONDS = 0.05
# A survey needs more than this to read /proc, and a renewal far less.
SHORTEST_SURVEY_SECONDS = CHILDREN * 2e-6
LONGEST_PAUSE_SECONDS = 60

HOLDERS = 10  # of each form and version
IDLE_SECONDS = 15  # a multiple of the time between renewals
OUTAGE_SECONDS = 10

serial_numbers = itertools.count()


def write_version(version, netflock):
    os.mkdir(version)
    os.chdir(version)
    write_programs(netflock)
    os.chdir("..")


def write_large_job(kind):
    os.mkdir(kind)
    job = Path(kind, "job")
    job.write_text(f"#!/bin/sh\nfor _ in $(seq {CHILDREN}); do {KINDS[kind]} & done\necho $$ >started\nwait\n")
    job.chmod(0o700)


def start_holder(stack, form, folders):
    """It takes "netflock" and "job" from FOLDERS.  Its warnings would bury the table."""
    (script, lock), number = FORMS[form], next(serial_numbers)
    path = ":".join([*map(os.path.abspath, folders), os.environ["PATH"]])
    holder = Holder(f"{form} {number}", f"exec 2>/dev/null; {script}", f"{lock}-{number}", PATH=path)
    return stack.enter_context(contextlib.closing(holder))


def is_asleep(pid):
    return all(") S " in stat.read_text() for stat in Path(f"/proc/{pid}/task").glob("*/stat"))


def survey_times(holder):
    """Yield the processor time of each survey: a burst of work between two polls that find netflock asleep."""
    programs = [os.path.realpath(f"{version}/netflock") for version in VERSIONS]
    pids = [pid for pid in outage.pids_of([holder]) if os.path.realpath(f"/proc/{pid}/exe") in programs]
    at_rest = used = outage.processor_seconds(pids)
    last_survey = time.monotonic()
    while time.monotonic() - last_survey < LONGEST_PAUSE_SECONDS:
        time.sleep(POLL_SECONDS)
        previous, used = used, outage.processor_seconds(pids)
        if at_rest < previous == used and all(map(is_asleep, pids)):
            if used - at_rest > SHORTEST_SURVEY_SECONDS:
                last_survey = time.monotonic()
                yield used - at_rest
            at_rest = used
    sys.exit(f"{holder.what}: no survey was seen for {LONGEST_PAUSE_SECONDS} s")


def seconds_per_survey(holder):
    times = list(itertools.islice(survey_times(holder), WARM_UP_SURVEYS + SURVEYS))
    if not holder.has_lock():
        sys.exit(f"{holder.what}: the lock is not held")
    return mean(times[WARM_UP_SURVEYS:])


def survey_round():
    """{(kind, form, version): seconds per survey}.  The pauses are long, so all cases run at the same time."""
    cases, holders = list(itertools.product(KINDS, SURVEYED_FORMS, VERSIONS)), []
    random.shuffle(cases)
    with ThreadPoolExecutor(len(cases)) as pool, contextlib.ExitStack() as stack:
        for kind, form, version in cases:
            holders.append(start_holder(stack, form, [kind, version]))
            holders[-1].await_start()
        return dict(zip(cases, pool.map(seconds_per_survey, holders)))


def seconds_during(groups, event):
    """{(form, version): seconds per holder}"""
    pids = {key: outage.pids_of(holders) for key, holders in groups.items()}
    before = {key: outage.processor_seconds(pids[key]) for key in groups}
    event()
    return {key: (outage.processor_seconds(pids[key]) - before[key]) / HOLDERS for key in groups}


def holders_round(server):
    groups = {key: [] for key in itertools.product(outage.MEASURED, VERSIONS)}
    with contextlib.ExitStack() as stack:
        for _ in range(HOLDERS):
            for form, version in random.sample(list(groups), len(groups)):
                groups[form, version].append(start_holder(stack, form, [version]))
        holders = list(itertools.chain(*groups.values()))
        for holder in holders:
            holder.await_start()
        time.sleep(AGE)
        used = {"idle": seconds_during(groups, lambda: time.sleep(IDLE_SECONDS)),
                "outage": seconds_during(groups, lambda: outage.suspend(server, OUTAGE_SECONDS))}
        outage.check_recovery(holders)
        return used


def print_ratio(what, rounds, case):
    ratios = sorted(used[(*case, "current")] / used[(*case, "released")] for used in rounds)
    released_ms = median(used[(*case, "released")] for used in rounds) * 1e3
    row("supervisor", what, median(ratios), "x", GOAL)
    print(f"#          from {ratios[0]:.2f} to {ratios[-1]:.2f}; the release takes {released_ms:.1f} ms", flush=True)


def survey_rows(_server, rounds):
    for kind in KINDS:
        write_large_job(kind)
    results = [survey_round() for _ in range(rounds)]
    for kind, form in itertools.product(KINDS, SURVEYED_FORMS):
        print_ratio(f"a survey of {CHILDREN} {kind} children, {form}", results, (kind, form))


def holders_rows(server, rounds):
    with outage.bystanders():
        results = [holders_round(server) for _ in range(rounds)]
    for phase, form in itertools.product(results[0], outage.MEASURED):
        print_ratio(f"{phase}, {form}", [used[phase] for used in results], (form,))


PARTS = {"survey": survey_rows, "holders": holders_rows}


def main(netflock, rounds, parts):
    if not os.path.exists(RELEASED):
        print("#the last release is not built: use a full git clone")
        return
    with workplace(), Servers(".") as servers:
        server = servers.start()
        os.environ["NETFLOCK_URL"] = url(server)
        for version, program in zip(VERSIONS, (netflock, RELEASED)):
            write_version(version, program)
        for part in parts or PARTS:
            PARTS[part](server, rounds)


if __name__ == "__main__":
    outage.enter_pid_namespace()
    main(os.path.abspath(sys.argv[1]), int(sys.argv[2]), sys.argv[3:])
