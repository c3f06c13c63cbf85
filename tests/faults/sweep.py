#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor,protocol limit=420 plain-only
"""Every system call of every process of netflock goes wrong once, while somebody else waits for the lock (TAP).

usage: sweep.py [--backend NAME] [--all | --sample N] [--seed S] [--jobs N] [--only 'SCENARIO [ROLE [NUMBER [ACTION]]]']...

At the Nth call of a role (tests/lib/tools/inject.c) the process is killed or stopped, the call fails, or it takes longer than the
lease, before or after it was executed.  The scenarios:

    run           netflock runs a command that has a child in a session of its own
    waiting       the same, but somebody holds the lock at first
    reset         the lock is reset while the command runs
    acquire       netflock acquire --pid keeps the lock for a script that has such a child
    revoke        the same, but that lock is reset
    fd            netflock 9 locks a descriptor of such a script
    fd-reset      the same, but that lock is reset
    flock         flock FILE COMMAND runs the command of "run"
    flock-reset   the same, but that lock is reset
    interrupted   the command is a shell that is killed, and leaves work behind that has not detached

Each scenario that stops the work has a twin, such as "reset-deaf", whose work ignores TERM and must be killed.

The keeper surveys its job, and that of a descriptor polls and searches all of /proc.  Of such loops only the first round is swept.

A competitor, an ordinary netflock, gets the lock next.  It looks for a survivor (tests/lib/tools/exclusive.c): whatever of the first
one's work lives has a file locked.  What else is a finding:

    hang         the lock does not pass on, or a process of ours does not end
    silent zero  status 0, but the command did not run to its end, or the script has no token
    wrong word   a command that was never started is said to have been stopped, a script without a token is hurt, a crash,
                 an error without a word

Known, and no findings: who kills all of our processes at once leaves what the command has started; a front that is killed between
the grant and the fork of the keeper leaves the lock idle until its lease ends.  Who is stopped with nobody left to continue it
stays so: it is continued when the lock has passed on, and must end well then.

This describes the native backend.  For the others, backends.py says which scenarios apply.  Where a reset frees the lock at once,
the first one's work may outlive it by one lease.  Where a lock does not expire, a stopped process may keep it.

Every case runs once, and one finding fails the sweep.  An overlap is excused only if a stall that was measured during the same case
covers both the overlap and the slack before the end of the lease.  A line that begins with "##" is shown by tests/run.
"""

import argparse
import concurrent.futures
import contextlib
import errno
import fcntl
import functools
import os
import random
import re
import select
import signal
import subprocess
import sys
import tempfile
import threading
import time
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from backends import BACKENDS  # noqa: E402
from runner import pace  # noqa: E402
from runner.tap import Tap  # noqa: E402
from store import Store  # noqa: E402
from tools.children import send  # noqa: E402
from tools.metronome import Metronome, boottime  # noqa: E402
from tools.overlap import is_due_to_stall  # noqa: E402
from tools.program import NETFLOCK, TOOLS, environment  # noqa: E402

INJECT, EXCLUSIVE = str(TOOLS / "inject"), str(TOOLS / "exclusive")
# Milliseconds, with room for a machine that is ROOM times slower than an idle one; on a slower one all of them are longer.
ROOM = 2
TTL = 1050  # 1 s is too short for netflock
STALL = 1300
WORK = 1700  # longer than a lease after the first renewals
STOPPED = 3000  # until we continue whom we have stopped: the lock must have passed on
LIMIT = 12000  # for a run and its competitor
# Who gets no token lives for a while, and is not to be hurt.
SCRIPT = 'read -r word && $0 "$1" "$2"; exit 0'
# The shell dies when the work has begun.  The last argument is the file of its standard output.
KILLED_SHELL = '$0 "$1" "$2" & until [ -s "$3" ]; do sleep 0.02; done; sleep 0.2; kill -KILL $$'
# The script opens the lock file itself: if this process ever had the descriptor, netflock might stop it as a holder.
# Its arguments: the work (3), the lock file, the file for stderr, and the command line of inject.
# inject must not be a child of the script.  A front that takes over stops a new child as a step, even one with its own session.
# netflock would then die with its tracer, and nobody would report its status.
FD_SCRIPT = 'exec 9>"$3"; setsid --fork "${@:5}" </dev/null 2>"$4"; events=$6; exec {events}>&-; ' + SCRIPT
ALIVE = 42  # the competitor's status if the first one's tree lives
ROLES = {"run": "front,keeper", "waiting": "front,keeper", "reset": "front,keeper",
         "acquire": "acquire,front,keeper", "revoke": "acquire,front,keeper",
         "fd": "caller,front,keeper", "fd-reset": "caller,front,keeper",
         "flock": "flock,front,keeper", "flock-reset": "flock,front,keeper", "interrupted": "front,keeper"}
NOBODY = "nobody"  # no process has this role, so its case runs without a fault and is not traced
DEAF = "-deaf"
ROLES.update({name + DEAF: ROLES[name] for name in ("reset", "revoke", "fd-reset", "flock-reset", "interrupted")})


def with_twins(*names):
    return tuple(name for name in ROLES if name.removesuffix(DEAF) in names)


RESETS, SCRIPTS = with_twins("reset", "revoke", "fd-reset", "flock-reset"), with_twins("acquire", "revoke")
FDS, FLOCKS, INTERRUPTED = with_twins("fd", "fd-reset"), with_twins("flock", "flock-reset"), with_twins("interrupted")
# These roles are part of the work, so they keep the lock while they are stopped.
WORKERS = ("acquire", "caller", "flock")
ERRORS = ("ENOMEM", "EMFILE", "EINTR", "EIO", "EPERM")
STALLS = ("stop", "before", "after")
# What never returns; and a command that is stopped keeps its lock.
POINTLESS = (("after", "exit"), ("after", "exit_group"), ("after", "rt_sigreturn"), ("stop", "execve"))
KINDS = ("survivor", "hang", "silent zero", "wrong word")


class Case(NamedTuple):
    scenario: str
    role: str
    number: int
    action: str  # kill, stop, before, after, or the error's name

    def __str__(self):
        return " ".join(str(word) for word in self)


@functools.cache
def call_names():
    """{number: name}, by the compiler's headers; without a compiler numbers must do."""
    try:
        text = subprocess.run(["cc", "-E", "-dM", "-include", "sys/syscall.h", "-xc", "/dev/null"], stdout=subprocess.PIPE,
                              check=True, text=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return {}
    return {int(number): name for name, number in re.findall(r"#define __NR_(\w+) (\d+)$", text, re.MULTILINE)}


def slowness():
    return max(1.0, pace.factor() / ROOM)


class Run:
    """One of them, from start to end."""

    count = 0
    guard = threading.Lock()

    def __init__(self, sweep, case):
        with Run.guard:
            Run.count += 1
            self.lock = f"l{Run.count}"
        self.backend, self.case, self.metronome, self.env = sweep.backend, case, sweep.metronome, sweep.env
        self.began = self.ended = boottime()
        self.files = {kind: os.path.join(sweep.directory, f"{self.lock}.{kind}")
                      for kind in ("out", "err", "token", "lock", "rival", "name", "conf")}
        self.flock = os.path.join(sweep.directory, "flock")
        if case.scenario in FDS + FLOCKS:
            self.lock = os.path.realpath(self.files["name"])
        self.processes, self.calls, self.timers = [], [], []
        self.competitor = self.script = self.status = self.struck = None
        self.token, self.hung, self.hurt = "", "", False
        self.said, self.did, self.late, self.alive = "", [], 0, False
        self.executed = False  # a command may be killed after exec, but before it prints "began"
        self.stderr_failed = False
        self.slow = slowness()
        # The injected fault may keep the holder from noticing the reset, so the bound is the end of its lease.
        self.allowed_overlap_ms = self.ms(TTL) if case.scenario in RESETS and not self.backend.reset_waits else 0

    def ms(self, least):
        return int(least * self.slow)

    def start(self, *argv, stdout=subprocess.DEVNULL, env=None, **more):
        process = subprocess.Popen(argv, stdout=stdout, env=env or self.env, **more)
        self.processes.append(process)
        return process

    def netflock(self, *words):
        """The command line for WORDS and this run's lock."""
        return [NETFLOCK, *words, *self.backend.options, self.lock]

    def read(self, kind):
        with open(self.files[kind], encoding="utf-8", errors="replace") as f:
            return f.read()

    def work(self, least):
        return [EXCLUSIVE, self.files["lock"], str(self.ms(least))]

    def first_work(self):
        """A detached child of an interrupted job would keep the lock, and no fault of the keeper would stop it."""
        options = ["-t"] * self.case.scenario.endswith(DEAF) + ["-a"] * (self.case.scenario in INTERRUPTED)
        return [EXCLUSIVE, *options, *self.work(WORK)[1:]]

    def shell_work(self):
        """The same for a shell, which splits $0 into the program and its options."""
        *program, file, ms = self.first_work()
        return [" ".join(program), file, ms]

    def fault(self):
        case = self.case
        value = getattr(errno, case.action, self.ms(STALL))
        return f"{case.role} {case.number} {'fail' if case.action in ERRORS else case.action} {value}" if case.role else ""

    def begin(self):
        """Returns where the events come from."""
        case, ttl = self.case, f"{self.ms(TTL)}ms"
        argv = [*self.netflock("-t", ttl), "--", *self.first_work()]
        if case.scenario in INTERRUPTED:
            argv = [*self.netflock("-t", ttl), "--", "sh", "-c", KILLED_SHELL, *self.shell_work(), self.files["out"]]
        if case.scenario == "waiting":
            holder = self.start(*self.netflock(*self.rival_terms()), "--", "sh", "-c", "echo; sleep 0.2", stdout=subprocess.PIPE)
            holder.stdout.readline()
            holder.stdout.close()
        read, low = os.pipe()
        write = fcntl.fcntl(low, fcntl.F_DUPFD_CLOEXEC, 10)  # 9 is for the lock
        os.close(low)
        inject, env = [INJECT, str(write), ROLES[case.scenario], self.fault()], None
        if case.scenario in FLOCKS:
            argv, env = [self.flock, self.lock, *self.first_work()], self.configure(ttl)
        with open(self.files["out"], "wb") as out, open(self.files["err"], "wb") as err, open(self.files["token"], "wb") as token:
            if case.scenario in SCRIPTS:
                self.script = self.start("sh", "-c", SCRIPT, *self.shell_work(), stdin=subprocess.PIPE, bufsize=0, stdout=out,
                                         stderr=subprocess.DEVNULL)
                argv = self.netflock("acquire", "-t", ttl, "--pid", str(self.script.pid))
            if case.scenario in FDS:
                self.script = self.start("bash", "-c", FD_SCRIPT, *self.shell_work(), self.lock, self.files["err"], *inject,
                                         NETFLOCK, "-t", ttl, *self.backend.options, "9", stdin=subprocess.PIPE,
                                         bufsize=0, stdout=out, stderr=subprocess.DEVNULL, pass_fds=[write])
            else:
                self.start(*inject, *argv, stdin=subprocess.DEVNULL, stdout=token if self.script else out, stderr=err,
                           pass_fds=[write], env=env)
        os.close(write)
        return read

    def configure(self, ttl):
        """The environment for flock, which has no options for the lease and the protocol."""
        with open(self.files["conf"], "w", encoding="utf-8") as f:
            f.write(f"ttl = {ttl}\nprotocol = {self.backend.protocol or 'netflock'}\n")
        return {**self.env, "NETFLOCK_CONFIG": self.files["conf"]}

    def rival_terms(self):
        """The default lease of 30 s is longer than a case.  That matters where a waiter may have to wait it out."""
        return ["-t", f"{self.ms(TTL)}ms"] if self.backend.distrusts_restarts or self.backend.wakes_one else []

    def compete(self):
        """Who was stalled may start too late: whoever has the lock keeps it for as long."""
        stay = 400 if self.case.action in STALLS else 0
        patience = str(self.allowed_overlap_ms + 1000)  # what was too late is judged at the end
        with open(self.files["rival"], "wb") as rival:
            self.competitor = self.start(*self.netflock(*self.rival_terms()), "--", *self.work(stay), patience, stdout=rival,
                                         stderr=subprocess.DEVNULL)

    def hear(self, word, *more):
        if word == "call":
            self.calls.append((more[0], int(more[1]), int(more[2])))
            return
        if word == "stderr":
            self.stderr_failed = self.case.action in ERRORS
            return
        if word == "struck":
            self.struck = [int(n) for n in more]
            if self.case.action == "stop":
                self.later(self.proceed)
        elif more[0] == "keeper" and self.case.scenario in RESETS:
            self.start("sh", "-c", 'sleep "$0"; exec "$@"', str(self.ms(400) / 1e3), *self.netflock("reset"), stderr=subprocess.DEVNULL)
        elif word == "executed":
            self.executed = True
        elif word == "ended":
            self.status = int(more[0])
            if self.script:
                self.hand_over()
        if self.competitor is None:
            self.compete()

    def later(self, act):
        self.timers.append(threading.Timer(self.ms(STOPPED) / 1e3, act))
        self.timers[-1].start()

    def hand_over(self):
        # The descriptor form prints no token.  If it is killed, nobody knows whether the descriptor is locked.
        marked = self.case.scenario in FDS and self.status in (0, 137, 143)
        self.token = "descriptor" if marked else self.read("token").strip()
        self.hurt = self.script.poll() is not None
        if self.status == 0 and self.token and not self.hurt:
            with contextlib.suppress(BrokenPipeError):  # killed just now
                self.script.stdin.write(b"work\n")
        else:
            self.later(self.script.stdin.close)

    def proceed(self):
        """A script that is stopped while it asks for its token keeps the lock; nobody else does."""
        with contextlib.suppress(subprocess.TimeoutExpired):  # time that was lost to stalls does not count
            self.competitor.wait(sum(end - begin for begin, end in self.metronome.stalls() if end > self.began))
        if self.competitor.poll() is None and self.case.role not in WORKERS and not self.is_command() and self.backend.expires:
            self.hung = "the lock does not pass on while it is stopped"
        send(signal.SIGCONT, self.struck[0])

    def is_command(self):
        return self.case.scenario in FLOCKS and self.case.role == "command"

    def play(self):
        until = time.monotonic() + self.ms(LIMIT) / 1e3
        events = self.begin()
        with open(events, "rb") as file:
            for line in lines(file.fileno(), until):
                self.hear(*line.split())
        if time.monotonic() >= until and self.case.scenario in FDS:  # inject is a child of the script
            self.hung = self.hung or "netflock does not end"
        self.end(until)
        return self

    def end(self, until):
        names = {id(self.competitor): "the lock does not pass on"}
        if self.script:
            self.script.stdin.close()
        for timer in self.timers:
            timer.cancel()
        for process in self.processes:
            try:
                process.wait(max(0.1, until - time.monotonic()))
            except subprocess.TimeoutExpired:
                self.hung = self.hung or names.get(id(process), "netflock does not end")
                process.kill()
                process.wait()
        self.said, self.did = self.read("err"), self.read("out").split()
        late = re.match(r"late (\d+)", self.read("rival") if self.competitor else "")
        self.late = int(late[1]) if late else 0
        self.alive = self.competitor and self.competitor.returncode == ALIVE
        self.ended = boottime()
        for path in self.files.values():
            if os.path.exists(path):
                os.unlink(path)

    # --------------------------------------------------------------------------------------------------- the verdict

    def stall_ms(self):
        return self.metronome.worst(self.began, self.ended) * 1e3

    def findings(self):
        """[(kind, what was seen)]"""
        began, whole = self.executed or "began" in self.did, "whole" in self.did
        excess = self.late - self.allowed_overlap_ms
        # A command that starts after its lock was freed finds the competitor at work.
        intruded = "overlap" in self.did and not self.allowed_overlap_ms
        if self.alive or intruded or (excess > 0 and not is_due_to_stall(excess, self.stall_ms())):
            yield "survivor", "something of it lives while the next one has the lock"
        if self.status == 0 and not (self.token if self.script else whole):
            yield "silent zero", "no token" if self.script else "the command was killed" if began else "nothing ran"
        if self.hung:
            yield "hang", self.hung
            return
        if self.status in (124, 76) and not began and not self.script and not re.search("lock (was )?lost", self.said):
            yield "wrong word", "nothing ran"
        # What was printed is the script's, whether it has come to read it or not.
        told = self.token and (self.status in (0, 137) or self.case.scenario in FDS)
        if self.script and not told and (self.hurt or self.script.returncode != 0):
            yield "wrong word", "a script without a token was killed"
        # glibc aborts if rseq fails in a new thread.  With a file, the front waits in such a thread.
        if self.status in (132, 134, 135, 136, 139) and "glibc error: rseq" not in self.said:
            yield "wrong word", "a crash"
        terminated = self.status == 143 and self.case.scenario in RESETS and self.backend.reset_looks_like_term
        # A caller that is late is still a holder of the descriptor, and is stopped with the others.
        terminated |= self.status == 143 and self.case.role == "caller"
        # Unless it was just what would have written it.
        if self.status not in (0, 137) and not terminated and not self.said and not self.stderr_failed:
            yield "wrong word", "no word about it"

    def call(self):
        return call_names().get(self.struck[1], str(self.struck[1])) if self.struck else "never reached"

    def describe(self, kind, what):
        said = self.said.strip().replace("\n", " / ")
        did = " ".join(self.did) or "not begun"
        what += f"; overlap {self.late} ms, longest stall {self.stall_ms():.0f} ms"
        return f"{self.case} ({self.call()}): {kind}: {what}; status {self.status}, {did}, '{said}'; --backend {self.backend.name} --only '{self.case}'"


def lines(descriptor, until):
    """What comes there, until its end; or until it is too late."""
    poll, rest = select.poll(), ""
    poll.register(descriptor)
    while poll.poll(max(0, until - time.monotonic()) * 1000):
        data = os.read(descriptor, 65536).decode()
        *whole, rest = (rest + data).split("\n")
        yield from whole
        if not data:
            return


def repetitions(calls):
    """{(role, number)} of the calls that their role has made before, after the same three calls."""
    seen, recent, found = set(), {}, set()
    for role, number, name in calls:
        recent[role] = (*recent.get(role, ())[-3:], name)
        if (role, recent[role]) in seen:
            found.add((role, number))
        seen.add((role, recent[role]))
    return found


class Sweep:
    def __init__(self, options, directory, metronome, env):
        self.options, self.directory, self.metronome, self.env = options, directory, metronome, env
        self.backend = BACKENDS[options.backend]
        self.runs = self.missed = self.late = 0
        self.findings = {}  # {(kind, case): what was seen}

    def cases(self, scenario):
        """By the calls of a run in which nothing goes wrong, from main() on.

        That run is not judged, because it traces both the keeper and the front.  On a busy host, each of them can then need more
        than a lease to search /proc.  A case traces only one of them.
        """
        calls = Run(self, Case(scenario, "", 0, "")).play().calls
        calls = [(role, number, call_names().get(call, "")) for role, number, call in calls]
        names = [name for _, _, name in calls]
        # The last that the loader does is to give back what it knows of libraries.
        loaded, asked = (names.index(name) if name in names else 0 for name in ("munmap", "connect" if self.backend.servers else "flock"))
        found, repeated = [], repetitions(calls) if scenario in FDS + FLOCKS + SCRIPTS else ()
        for place, (role, number, name) in enumerate(calls[loaded + 1:], loaded + 1):
            if (role, number) in repeated:
                continue
            actions = ["kill", *ERRORS]
            actions += [s for s in STALLS if (s, name) not in POINTLESS]
            # Before the lock is asked for a stall is a later start, and the scenarios are the same: but what was prepared
            # badly shows only where something must be killed.
            if place < asked:
                actions = [a for a in actions if a not in STALLS and scenario in RESETS]
            found += [Case(scenario, role, number, action) for action in actions]
        return found

    def chosen(self):
        only = self.options.only
        if only and all(len(words.split()) == 4 for words in only):
            return [Case(w[0], w[1], int(w[2]), w[3]) for w in (words.split() for words in only)]
        scenarios = [scenario for scenario in ROLES if self.backend.scripts or scenario not in SCRIPTS]
        scenarios = [scenario for scenario in scenarios if self.backend.servers or scenario not in FDS + FLOCKS]
        with concurrent.futures.ThreadPoolExecutor(len(scenarios)) as pool:
            found = [case for cases in pool.map(self.cases, scenarios) for case in cases]
        if only:
            return [c for c in found if any(f"{c} ".startswith(words + " ") for words in only)]
        random.Random(self.options.seed).shuffle(found)
        faultless = [Case(scenario, NOBODY, 0, "kill") for scenario in scenarios]
        return faultless + (found if self.options.all else found[:self.options.sample])

    def play(self, case):
        run = Run(self, case).play()
        for kind, what in run.findings():
            self.findings[kind, case] = run.describe(kind, what)
            print("# found: " + self.findings[kind, case], flush=True)
        return run

    def go(self):
        cases = self.chosen()
        print(f"# {len(cases)} cases", flush=True)
        with concurrent.futures.ThreadPoolExecutor(self.options.jobs) as pool:
            for run in pool.map(self.play, cases):
                self.runs += 1
                self.missed += run.struck is None and run.case.role != NOBODY
                self.late = max(self.late, run.late)

    def report(self):
        options, counts = self.options, []
        again = f"--backend {self.backend.name} --sample {options.sample} --seed {options.seed}: the same again"
        tap = Tap(hint="" if options.all or options.only else again)
        for kind in KINDS:
            found = [text for (one, _), text in self.findings.items() if one == kind]
            counts.append(f"{kind}s {len(found)}")
            tap.check(not found, f"no {kind}", found)
        tap.note(f"{self.missed} calls were not reached; the latest was dead {self.late} ms after the next one had the lock")
        print(f"## {self.runs} runs, {', '.join(counts)}")
        return tap.finish()


def keep_pace(directory):
    """As tests/run does for its jobs."""
    measured = pace.Pace(os.path.join(directory, "factor"), 1.0)
    pace.FILE = measured.file
    print(f"# {measured}", flush=True)

    def go_on():
        with contextlib.suppress(OSError):  # until the directory is gone
            while True:
                time.sleep(0.1)
                measured.look()
    threading.Thread(target=go_on, daemon=True).start()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--backend", choices=BACKENDS, default="netflock")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--sample", type=int, default=150)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("TEST_SEED") or random.SystemRandom().randrange(1 << 31)))
    parser.add_argument("--jobs", type=int, default=24)
    parser.add_argument("--only", action="append", default=[])
    options = parser.parse_args()
    print(f"# seed {options.seed}", flush=True)
    metronome = Metronome()
    # The threads of keep_pace() may write a file while the directory is being removed.
    with tempfile.TemporaryDirectory(prefix="sweep", ignore_cleanup_errors=True) as directory:
        if not pace.FILE:
            keep_pace(directory)
        os.symlink(NETFLOCK, os.path.join(directory, "flock"))
        with Store(BACKENDS[options.backend], directory) as store, contextlib.closing(metronome):
            sweep = Sweep(options, directory, metronome, environment(store.url()))
            store.wait_until_usable(int(TTL * slowness()))
            sweep.go()
    return sweep.report()


if __name__ == "__main__":
    sys.exit(main())
