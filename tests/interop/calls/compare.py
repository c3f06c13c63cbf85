#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Run seeded calls with two netflock programs, and report each call for which they differ.

A call is a command line, an environment, configuration files and a crontab, valid or not. The comparison covers the
exit status, stdout, stderr, the system log, what the command sees, new files such as reports, and all requests.
The status is 1 if a call differs or hangs. It needs build/tools/frozenshim.so, and dynamically linked programs.

generator.py makes a case from forms.py, files.py and vocabulary.py. worker.py runs it with runner.py, inside
sandbox.py and against servers.py, and passes the results through normalise.py.
"""

import argparse
import collections
import concurrent.futures
import difflib
import json
import os
import pathlib
import shlex
import subprocess
import sys

import sandbox
from corrections import CORRECTIONS
from generator import generate
from runner import HUNG

SHOWN_WIDTH = 1000


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=os.path.abspath, help="the program that gives the expected results")
    parser.add_argument("new", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=os.environ.get("TEST_SEED") or 1, help="default: $TEST_SEED, or 1")
    parser.add_argument("--count", type=int, default=1000)
    parser.add_argument("--only", type=int, metavar="INDEX", help="run one case, and show all that it does")
    parser.add_argument("--allow-corrections", action="store_true", help="accept the changes in corrections.py")
    parser.add_argument("--jobs", type=int, default=2, help="the number of workers")
    return parser.parse_args()


def run_worker(arguments, indexes):
    """[index, seconds, old result, new result] for each of INDEXES."""
    argv = [*sandbox.UNSHARE, sys.executable, "-B", pathlib.Path(__file__).with_name("worker.py"), arguments.old,
            arguments.new, *map(str, (arguments.seed, indexes.start, indexes.stop, indexes.step))]
    # If this process is killed, the sandbox ends with it.
    worker = subprocess.run(["setpriv", "--pdeathsig", "KILL", *argv], stdout=subprocess.PIPE)
    if worker.returncode != 0:
        raise SystemExit(f"a worker has failed with status {worker.returncode}")
    return [json.loads(line) for line in worker.stdout.splitlines()]


def run_cases(arguments):
    indexes = range(arguments.count) if arguments.only is None else range(arguments.only, arguments.only + 1)
    shares = [indexes[first::arguments.jobs] for first in range(min(arguments.jobs, len(indexes)))]
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        return sorted(row for rows in pool.map(lambda share: run_worker(arguments, share), shares) for row in rows)


def show(line):
    text = "".join(c if c.isprintable() else ascii(c)[1:-1] for c in line.removesuffix("\n"))
    print("    " + text[:SHOWN_WIDTH] + "..." * (len(text) > SHOWN_WIDTH))


def show_case(case):
    show(shlex.join(f"{name}={value}" for name, value in case.environment.items()))
    show(shlex.join(case.argv) + (f" 9<>{shlex.quote(case.descriptor)}" if case.descriptor else ""))
    if case.populated:
        show("on a populated server" + ", whose holders leave for a waiter" * case.holder_leaves)
    for path, (content, mode) in case.files.items():
        show(f"{path}, mode {mode:o}:")
        for line in content.split("\n"):
            show("  | " + line)


def show_difference(old, new, in_full):
    for aspect in old:
        if old[aspect] != new[aspect]:
            print(f"  {aspect} differs:")
            for line in list(difflib.unified_diff(old[aspect], new[aspect], n=1000 if in_full else 0))[2:]:
                show(line)
        elif in_full and old[aspect]:
            print(f"  {aspect}:")
            for line in old[aspect]:
                show(line)


def show_counts(title, counter):
    print(f"{title}: " + ", ".join(f"{key}={count}" for key, count in counter.most_common()))


def main():
    arguments = parse_arguments()
    rows = run_cases(arguments)
    forms, statuses, effects, differences = (collections.Counter() for _ in range(4))
    failed, corrected = 0, []
    for index, _, old, new in rows:
        case = generate(arguments.seed, index)
        problems = [aspect for aspect in old if old[aspect] != new[aspect]] + [HUNG] * (old["status"] == [HUNG])
        if problems and arguments.allow_corrections and any(explains(case, old, new) for explains in CORRECTIONS):
            corrected.append(index)
            problems = []
        forms[case.form] += 1
        statuses[old["status"][0]] += 1
        effects.update(aspect for aspect in old if old[aspect] and aspect != "status")
        differences.update(problems)
        failed += bool(problems)
        if problems or arguments.only is not None:
            print(f"--seed {arguments.seed} --only {index}: {', '.join(problems) or 'ok'}")
            show_case(case)
            show_difference(old, new, arguments.only is not None)
    show_counts("forms", forms)
    show_counts("statuses", statuses)
    show_counts("cases with", effects)
    print("slowest: " + ", ".join(f"{row[0]} ({row[1]:.1f} s)" for row in sorted(rows, key=lambda row: -row[1])[:5]))
    if corrected:
        print("deliberate changes:", *corrected)
    if failed:
        show_counts("differences", differences)
    print(f"{failed} of {len(rows)} cases differ")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
