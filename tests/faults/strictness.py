#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=ci area=harness
"""Test that the test harness neither retries nor excuses a safety finding (TAP)."""

import contextlib
import io
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from types import SimpleNamespace
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
import chaos  # noqa: E402
import sweep  # noqa: E402
from runner import pace  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.metronome import Metronome  # noqa: E402

TESTS = pathlib.Path(__file__).resolve().parent.parent
PRELUDE = f"""load '{TESTS}/lib/bats/common'
stall() {{ echo "$1" >>"$NETFLOCK_TIME_FACTOR_FILE.stalls"; }}
setup() {{ stall 9000; common_setup; }}
miss() {{ assert_took 11 5 10; }}
"""
# (name, the body of a bats test on its first try, whether the test passes). A second try would always pass.
BATS_CASES = [
    ("a missed time bound is retried after a stall", "stall 500; miss", True),
    ("a missed time bound fails after a short stall", "stall 100; miss", False),
    ("a stall before the test causes no retry", "miss", False),
    ("a duration that is too short is not retried", "stall 500; assert_took 4 5 10", False),
    ("a missed safety bound is not retried", "stall 500; assert_between 11 5 10", False),
    ("a failure after a missed time bound is not retried", "stall 500; miss; false", False),
    ("a leftover process is not retried",
     "stall 500; miss; background sh -c 'echo up; sleep 99'; wait_for_line $OUT up; PATIENCE=0", False),
    ("a sanitizer report is not retried", "stall 500; miss; echo report >$REPORTS/asan.1", False),
    ("the time factor excuses no overlap", '[ "$(stall_ms) $(lag)" = "0 40" ]', True),
]


def check_retries(tap, directory):
    file = directory / "cases.bats"
    file.write_text(PRELUDE + "".join(f'@test "{name}" {{\n[ $BATS_TEST_TRY_NUMBER = 1 ] || return 0\n{body}\n}}\n'
                                      for name, body, _ in BATS_CASES))
    env = dict(os.environ, NETFLOCK_TIME_FACTOR="16", NETFLOCK_TIME_FACTOR_FILE=str(directory / "fake"))
    output = subprocess.run(["bats", "--tap", file], env=env, stdout=subprocess.PIPE, text=True).stdout.splitlines()
    for number, (name, _, passes) in enumerate(BATS_CASES, 1):
        tap.check(f"{'ok' if passes else 'not ok'} {number} {name}" in output, name, output)


def sweep_findings(stalls=(), backend="netflock", scenario="run", **first_run):
    """The kinds of findings of a sweep whose first run ends as FIRST_RUN says. Any further run would be clean."""
    outcomes = [first_run]

    def play(run):
        vars(run).update(status=0, did=["began", "whole"], began=10, ended=12)
        vars(run).update(outcomes.pop() if outcomes else {})
        return run

    metronome = Metronome.__new__(Metronome)  # without its processes
    metronome.late = stalls
    options = SimpleNamespace(backend=backend, only=[f"{scenario} keeper 1 kill"], jobs=1)
    subject = sweep.Sweep(options, "unused", metronome, env={})
    with mock.patch.object(sweep.Run, "play", play), mock.patch.object(sweep, "slowness", lambda: 1), \
            contextlib.redirect_stdout(io.StringIO()):
        subject.go()
    return [kind for kind, _ in subject.findings]


def check_sweep(tap):
    for name, found, expected in [
        ("a clean run passes", sweep_findings(), []),
        ("one survivor fails despite a stall", sweep_findings([(11, 5)], alive=True), ["survivor"]),
        ("one false success fails despite a stall", sweep_findings([(11, 5)], did=["began"]), ["silent zero"]),
        ("one overlap of 1 ms fails", sweep_findings(late=1), ["survivor"]),
        ("a stall that covers an overlap excuses it", sweep_findings([(11, 0.1)], late=40), []),
        ("a shorter stall excuses nothing", sweep_findings([(11, 0.1)], late=60), ["survivor"]),
        ("a stall in another run excuses nothing", sweep_findings([(9, 5)], late=1), ["survivor"]),
    ]:
        tap.check(found == expected, "sweep: " + name, found)


def check_backends(tap):
    """Only the reset of a key allows an overlap, and only for one lease."""
    keys = {"redis-py", "redilock", "python-redis-lock", "quorum"}
    for name, scenario, late, expected in [
        ("without a reset, an overlap of 1 ms fails on every backend", "run", 1, set()),
        ("after a reset, an overlap passes only on a key", "reset", 1, keys),
        ("after a reset, an overlap beyond the lease fails on every backend", "reset", sweep.TTL + 1, set()),
    ]:
        passing = {backend for backend in sweep.BACKENDS if not sweep_findings((), backend, scenario, late=late)}
        tap.check(passing == expected, "sweep: " + name, passing)
    native = sweep.BACKENDS["netflock"]
    omitted = [fault for plan in chaos.SCENES for fault in plan.faults
               if not chaos.applies(native, fault, plan.forgets)]
    tap.check(omitted == ["restart_empty"], "chaos: the native backend gets every fault but that of a quorum", omitted)


def check_cap(tap, directory):
    with mock.patch.object(pace.Pace, "watch"):
        measured = pace.Pace(str(directory / "factor"), 3)
    measured.add(1000, 60000)
    factors = [float(word) for word in (directory / "factor").read_text().split()[:2]]
    tap.check(factors == [3 * pace.CAP] * 2, "the time factor has a cap", factors)


def unchecked_statements(script):
    """Lines of the form "a && b" or "! a", whose failure errexit ignores unless they end a function."""
    lines = re.sub(r"<<-?'?(\w+)'?.*?\n\t*\1$", "", script, flags=re.S | re.M).replace("\\\n", "").splitlines()
    for line, following in zip(lines, lines[1:]):
        code = re.sub(r"""\\.|'[^']*'|"(\\.|[^"\\])*"?|\[\[.*?\]\]|\s#.*""", "_", line)
        code = re.sub(r"\(.*\)|\b(if|elif|while|until) [^;]*", "_", code)
        if line.startswith("\t") and not re.match(r"}|\s*do\b", following) and not re.search(r"\|\||[{']|&&$", code):
            if re.search(r"(^|;|\bdo|\bthen)\s+! |&& (?!fail|return|continue|break)", code):
                yield line.strip()


def check_assertions(tap):
    sample = "f() {\n\t[ -e a ] && [ -e b ]\n\t! grep a b\n\ta && b || fail\n\ta && b\n}\n"
    found = list(unchecked_statements(sample))
    tap.check(found == ["[ -e a ] && [ -e b ]", "! grep a b"], "an assertion that cannot fail is detected", found)
    found = [f"{file.name}: {line}" for pattern in ("*.bats", "*.bash") for file in TESTS.rglob(pattern)
             for line in unchecked_statements(file.read_text(encoding="utf-8"))]
    tap.check(not found, 'no test has "a && b" or "! a" as a statement: split it, or add "|| fail"', found)


def main():
    tap = Tap()
    with tempfile.TemporaryDirectory() as directory:
        check_retries(tap, pathlib.Path(directory))
        check_cap(tap, pathlib.Path(directory))
    check_sweep(tap)
    check_backends(tap)
    check_assertions(tap)
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
