#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Every wound to the program makes the test fail that is there for it (TAP, then a table).

usage: make mutants [T='part of a name'...]
       make mutants T='--area AREA'...   those that a test of that area catches
       mutants.py --misplaced    only names what has lost its place in the source, or its test

A mutant is one small change to one function of src; its file is compiled anew, the rest is the program as it was built.
The tests named with it must pass with the program as it is and fail with the mutant at the first try; a wound whose place is not found any
more fails, too.  The wounds to the scripts are in tests/protocols/variants.py.
The second walk of the tree (design.md: two empty walks) has no mutant: what it would leave behind fills the process table.

environment: COMPILE, LINK, LINK_UNIT, LIBS as the Makefile has them; NETFLOCK_BUILD: where obj/ is.
"""

import argparse
import concurrent.futures
import ctypes
import glob
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(1, os.path.dirname(HERE))
from runner import pace  # noqa: E402
from runner.environment import reset_environment, search_path  # noqa: E402
from runner.tap import Tap, is_excused, total  # noqa: E402
from table import AND, MUTANTS  # noqa: E402

ROOT = os.path.join(HERE, "..", "..", "..")
BUILD = os.environ.get("NETFLOCK_BUILD", os.path.join(ROOT, "build"))
LIMIT = 120  # seconds for a test of the program as it is, on an idle machine
HANG = 10  # a mutant hangs if its test takes twice as long as without it, and so many seconds more
CHAOS = "--seed 7 --seconds 20 --only"
KILLED, SURVIVED, UNTESTED = "killed by", "SURVIVED", "UNTESTED"


class Failure(Exception):
    pass


class Skipped(Exception):
    """The test cannot run here, for a reason that tests/run accepts."""


def function(text, name):
    """(begin, end) of a function's definition: its name stands at the start of a line, its last brace, too."""
    found = re.search(rf"^{re.escape(name)}\(", text, re.MULTILINE)
    if not found:
        raise Failure(f"there is no function {name}")
    return found.start(), text.index("\n}\n", found.start()) + 3


def pattern(old):
    """OLD, however its lines are broken."""
    return r"\s*".join(re.escape(word) for word in re.findall(r"\w+|[^\w\s]", old))


def wound(path, name, old, new):
    """The text of PATH with OLD replaced by NEW in that function."""
    with open(path, encoding="utf-8") as f:
        text = f.read()
    begin, end = function(text, name)
    hurt, count = re.subn(pattern(old), lambda _: new, text[begin:end])
    if count != 1:
        raise Failure(f"{os.path.basename(path)}, {name}(): '{old}' stands there {count} times")
    return text[:begin] + hurt + text[end:]


CHILDREN, CHILDREN_LOCK = set(), threading.Lock()  # of ours: Popen reaps them


def spawn(words, **options):
    with CHILDREN_LOCK:
        child = subprocess.Popen(words, stderr=subprocess.STDOUT, **options)
        CHILDREN.add(child.pid)
    return child


def command(words, cwd=ROOT):
    child = spawn(words, cwd=cwd, stdout=subprocess.PIPE, text=True)
    said = child.communicate()[0]
    CHILDREN.discard(child.pid)
    if child.returncode != 0:
        raise Failure(said[-2000:])


class Program:
    """The netflock of one mutant, or the one that was built (no FILE)."""

    def __init__(self, directory, mutant=None):
        self.directory, self.objects = directory, {}
        os.makedirs(directory)
        built = os.path.join(BUILD, "obj")
        for entry in glob.glob("**/*.o", root_dir=built, recursive=True):
            self.objects[entry] = os.path.join(built, entry)
        for file, name, old, new in wounds(mutant) if mutant else []:
            path, out = os.path.join(directory, file), os.path.join(directory, file[:-2] + ".o")
            os.makedirs(os.path.dirname(path), exist_ok=True)
            # A second wound may be to the same file.
            hurt = wound(path if os.path.exists(path) else os.path.join(ROOT, "src", file), name, old, new)
            with open(path, "w", encoding="utf-8") as f:
                f.write(hurt)
            # Whatever a wound leaves unused.
            command([*shlex.split(os.environ["COMPILE"]), "-w", "-Isrc", "-c", "-o", out, path])
            self.objects[file[:-2] + ".o"] = out
        self.netflock = os.path.join(directory, "netflock")
        command([*shlex.split(os.environ["LINK"]), "-o", self.netflock, *self.objects.values(), *shlex.split(os.environ["LIBS"])])

    def unit(self, test):
        """Linked with an archive, as in the Makefile, so that the test's stand-ins take precedence."""
        name = os.path.basename(test)
        out = os.path.join(self.directory, name)
        command(["ar", "qcs", f"{out}.a", *(path for entry, path in self.objects.items() if entry != "main.o")])
        command([*shlex.split(os.environ["LINK_UNIT"]), "-o", out,
                 f"{BUILD}/unit/{name}.o", f"{out}.a", *shlex.split(os.environ["LIBS"]), "-lcmocka"])
        return out


def run(words, program, directory, limit):
    """(status, output); everything that it started is killed when it ends or takes too long."""
    mark = f"MUTANT={os.getpid()}.{time.time_ns()}"
    temporary = tempfile.mkdtemp(prefix="m", dir=directory)
    environment = dict(os.environ, NETFLOCK=program.netflock, TMPDIR=temporary, PATIENCE="8", PYTHONDONTWRITEBYTECODE="1")
    environment.update([mark.split("=")])
    with open(os.path.join(temporary, "log"), "w+", encoding="utf-8", errors="replace") as log:
        child = spawn(words, cwd=ROOT, env=environment, stdin=subprocess.DEVNULL, stdout=log, start_new_session=True)
        try:
            status = child.wait(limit)
        except subprocess.TimeoutExpired:
            status = -1
        kill_marked(mark)
        child.wait()
        CHILDREN.discard(child.pid)
        log.seek(0)
        text = log.read()
    shutil.rmtree(temporary, ignore_errors=True)
    return status, text


def reap_orphans():
    """For ever: what falls to us, the subreaper, or the zombies of a fork storm leave no room for anybody's processes."""
    while True:
        with CHILDREN_LOCK:
            for tasks in glob.glob("/proc/self/task/*/children"):
                try:
                    with open(tasks, encoding="ascii") as f:
                        orphans = [int(pid) for pid in f.read().split() if int(pid) not in CHILDREN]
                    for pid in orphans:
                        os.waitpid(pid, os.WNOHANG)
                except OSError:  # a thread that has ended, a child that somebody else has reaped
                    pass
        time.sleep(0.02)


def kill_marked(mark):
    """Whatever forks meanwhile is found by the next walk."""
    empty, until = 0, time.monotonic() + 20
    while empty < 2 and time.monotonic() < until:
        found = kill_marked_once(mark)
        empty = 0 if found else empty + 1


def kill_marked_once(mark):
    found = 0
    for entry in os.listdir("/proc"):
        try:
            if entry.isdigit() and int(entry) != os.getpid():
                with open(f"/proc/{entry}/environ", "rb") as f:
                    if mark.encode() in f.read().split(b"\0"):
                        os.kill(int(entry), signal.SIGKILL)
                        found += 1
        except OSError:
            pass
    return found


def passes(test, program, directory, limit):
    """(whether TEST passes with PROGRAM, what it says of its failure)"""
    kind, _, name = test.partition(": ")
    if test.startswith("unit/"):
        status, text = run([program.unit(test)], program, directory, limit)
        lines = [line for line in text.splitlines() if "FAILED" in line or line.startswith("not ok")]
    elif kind.startswith("chaos "):
        _, text = run(["python3", "tests/faults/chaos.py", *f"{CHAOS} {kind[6:]}".split()], program, directory, limit)
        lines = [line for line in text.splitlines() if line.startswith("not ok") and name in line]
        status = 1 if lines else 0 if re.search(r"^1\.\.", text, re.MULTILINE) else -1
    else:
        file, protocol = bats(kind)
        words = ["env", f"PROTOCOL={protocol}", f"BACKEND={protocol}", f"FORM={protocol}"] if protocol else []
        status, text = run([*words, "bats", "--tap", "-f", re.escape(name), file], program, directory, limit)
        lines = [line for line in text.splitlines() if line.startswith("not ok")]
        if status != -1 and not lines and not re.search(r"^ok 1 ", text, re.MULTILINE):
            raise Failure(f"no such test: {test}\n{text[-500:]}")
        if status == 0 and (skip := re.search(r"^ok .*(# skip.*)", text, re.MULTILINE)):
            raise Skipped(skip[1]) if is_excused(skip[1]) else Failure(f"skipped: {test}")
    if status == -1 and not lines:
        return False, "did not end"
    return status == 0, text[text.find(lines[0]):][:2000] if lines else text[-300:]


def wounds(mutant):
    return filter(None, [mutant[1:5], AND.get(mutant[0])])


def bats(kind):
    """(file, word) of "cli/operator/reset", or of a file with the word of its "for each", as "cli/contract/loss/quorum"."""
    if os.path.exists(os.path.join(ROOT, f"tests/{kind}.bats")):
        return f"tests/{kind}.bats", ""
    file, _, word = kind.rpartition("/")
    return f"tests/{file}.bats", word


def misplaced(mutants):
    """What nobody would notice before the next "make mutants", a line each."""
    for mutant in mutants:
        for file, *place in wounds(mutant):
            try:
                wound(os.path.join(ROOT, "src", file), *place)
            except Failure as e:
                yield f"{mutant[0]}: {e}"
        for test in mutant[5]:
            kind, _, name = test.partition(": ")
            if name and not kind.startswith("chaos "):
                with open(os.path.join(ROOT, bats(kind)[0]), encoding="utf-8") as f:
                    if not re.search(rf'^@test ".*{re.escape(name)}', f.read(), re.MULTILINE):
                        yield f"{mutant[0]}: no such test: {test}"


def job_of(test):
    """The job of tests/run that has TEST."""
    kind = test.partition(": ")[0]
    if kind.startswith("chaos "):
        return "faults/chaos"
    return re.sub(r"^cli/contract/\w+", "cli/contract", kind)


def of_areas(mutants, areas):
    listing = [os.path.join(ROOT, "tests/run"), "--list", "--all", *(f"--area={area}" for area in areas)]
    jobs = subprocess.run(listing, check=True, stdout=subprocess.PIPE, text=True).stdout.split()
    jobs += map(os.path.dirname, list(jobs))  # a mutant need not name the word of a "for each"
    return [(*m[:5], tests) for m in mutants if (tests := [test for test in m[5] if job_of(test) in jobs])]


class Campaign:
    """Tests the program as it is, and then the mutants.  The results are reported by the main thread."""

    def __init__(self, directory):
        self.directory, self.whole = directory, Program(os.path.join(directory, "whole"))
        self.tap, self.table = Tap(), []
        self.baselines = {}  # {test: future of baseline()}
        self.seconds = {}  # of each test that passes without a mutant
        self.skips = {}

    def baseline(self, test):
        """Returns what went wrong, or None."""
        began = time.monotonic()
        try:
            good, found = passes(test, self.whole, self.directory, LIMIT * pace.factor())
        except Skipped as e:
            self.skips[test] = f" {e}"
            return None
        except Failure as e:
            return str(e)
        if not good:
            return found
        self.seconds[test] = time.monotonic() - began
        return None

    def attempt(self, mutant, test):
        """(KILLED, SURVIVED or UNTESTED, why)"""
        try:
            program = Program(os.path.join(tempfile.mkdtemp(dir=self.directory), "m"), mutant)
            self.baselines[test].result()
            if test not in self.seconds:
                raise Failure("its test does not pass without it")
            survived, found = passes(test, program, self.directory, 2 * self.seconds[test] + HANG)
        except (Failure, Skipped) as e:
            return UNTESTED, str(e)
        return SURVIVED if survived else KILLED, found

    def report(self, mutant, test, verdict, found):
        self.table.append((mutant[0], test, verdict))
        skip = self.skips.get(test, "")
        self.tap.check(verdict == KILLED or bool(skip), f"killed: {mutant[0]} -> {test}{skip}", f"{verdict}: {found}")

    def run(self, mutants):
        pairs = [(m, test) for m in mutants for test in m[5]]
        pairs.sort(key=lambda pair: not pair[1].startswith("chaos "))  # the longest first
        tests = list(dict.fromkeys(test for _, test in pairs))
        # Mostly they wait: two for each processor.
        with concurrent.futures.ThreadPoolExecutor(2 * max(2, len(os.sched_getaffinity(0)))) as pool:
            self.baselines = {test: pool.submit(self.baseline, test) for test in tests}
            results = pool.map(lambda pair: self.attempt(*pair), pairs)
            for test in tests:
                trouble = self.baselines[test].result()
                self.tap.check(trouble is None, f"the program as it is passes {test}{self.skips.get(test, '')}", trouble)
            for pair, result in zip(pairs, results):
                self.report(*pair, *result)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--misplaced", action="store_true")
    parser.add_argument("--area", action="append")
    parser.add_argument("words", nargs="*")
    options = parser.parse_args()
    if options.misplaced:
        print("".join(line + "\n" for line in misplaced(MUTANTS)), end="")
        return 0
    reset_environment()
    named = [m for m in MUTANTS if not options.words or any(word in m[0] for word in options.words)]
    chosen = of_areas(named, options.area) if options.area else named
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):  # the tests send these, and nohup or "&" ignores them
        if signal.getsignal(number) == signal.SIG_IGN:
            signal.signal(number, lambda *_: None)  # unlike SIG_IGN, a handler ends at exec
    ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)  # a subreaper: orphans are killed by their mark and must not hang about
    threading.Thread(target=reap_orphans, daemon=True).start()
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="nfm", dir="/tmp", ignore_cleanup_errors=True) as directory:
        os.environ["PATH"] = search_path(os.path.join(directory, "toolchain"))
        campaign = Campaign(directory)
        campaign.run(chosen)
    width = max((len(row[0]) for row in campaign.table), default=0)
    for name, test, verdict in sorted(campaign.table):
        print(f"## {name:{width}}  {verdict:9} {test}")
    survived = sum(row[2] == SURVIVED for row in campaign.table)
    print(f"## {len(chosen)} mutants, {survived} survived, {campaign.tap.failed} failed, {time.monotonic() - began:.0f} s")
    tap = campaign.tap
    skipped = len(campaign.skips) + sum(row[1] in campaign.skips for row in campaign.table)
    status = tap.finish()
    print(total(tap.count - tap.failed - skipped, tap.failed, skipped))
    return status or not named


if __name__ == "__main__":
    sys.exit(main())
