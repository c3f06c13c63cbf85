#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=quick area=supervisor,protocol limit=420 plain-only short='--seconds 14'
"""Twelve contenders on four locks, while whoever holds one is stopped, killed, cut off or robbed (TAP).

usage: chaos.py [--backend NAME] [--seconds S] [--seed N] [--only SCENE]... [--fault NAME]
       (also: CHAOS_BACKEND, CHAOS_SECONDS, TEST_SEED)

The scenes, one after the other, each with a private server behind a proxy of its own:

    calm     nothing happens: strict order, hardly an idle moment
    faults   processes are stopped, killed and frozen, requests and replies delayed, lost and cut, the server stops, restarts with
             its data and resets: never two at once
    forgets  as well, but the server loses its data or the lock, now and then twice in a row, and --now frees locks; newcomers
             take them: two at once no longer than renewal + I/O timeout + grace, and nobody who was run into calls it a success
             (checker.py says what cannot be known if the server forgets again before it was asked)
    cache    the server is flushed, or a cache fills it and it evicts keys, while newcomers ask: never two at once, and no job is
             stopped, unless its lock was taken in its first 0.1 s, before it had subscribed

This describes the native backend.  For the others, backends.py says which faults and checks apply.  A fault that frees a held
lock at once, such as the reset of a key, occurs only in "forgets".

The leases are short (TTL_MS), so a fault of a second is longer than one.  Faults are aimed at holders: the server's record
says whose front it is.  What the scheduler cannot do is not held against netflock: two metronomes, one on each of two
processors, note when they were woken late; an overlap counts unless one of them was as late just then.  A line that begins with
"##" is shown by tests/run.
"""

import argparse
import collections
import math
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from backends import BACKENDS  # noqa: E402
from runner import gvisor, pace  # noqa: E402
from runner.processes import children_of  # noqa: E402
from runner.tap import Tap  # noqa: E402
from store import Store  # noqa: E402
from tools import checker, proxy  # noqa: E402
from tools.children import die_with_parent, send  # noqa: E402
from tools.metronome import Metronome, boottime  # noqa: E402
from tools.overlap import is_due_to_stall  # noqa: E402
from tools.program import NETFLOCK, TOOLS, environment  # noqa: E402
from tools.servers import wait_until  # noqa: E402

CONTENDERS, LOCKS = 12, ("l0", "l1", "l2", "l3")
SCALE = 4 if gvisor.INSIDE else 1  # there, twelve contenders can delay a reply by more than 100 ms
TTL_MS, KILL_MS, IO_MS = 1200 * SCALE, 150 * SCALE, 100 * SCALE
OPTIONS = ["-t", f"{TTL_MS}ms", "-k", f"{KILL_MS}ms"]
RECALL_MS = 400 * SCALE  # the I/O timeout in the scene "cache": a newcomer waits that long for a forgotten holder
RENEW_MS = TTL_MS / 3
# Seconds.  docs/guarantees.md, "Data loss": another call can get the lock of "a job in its first 0.1 s".  A holder
# begins to subscribe at PLAN_WARM_UP, which leaves it 25 ms for that.
UNPROTECTED = 0.1
WAKE_UPS_TO_SUBSCRIBE = 4  # the holder's timer, its renewal thread, and the server for the connection and the request
WAIT = 10  # seconds: the -w of a contender
ROUND = 120  # seconds: a longer run is several, with the seeds that follow
MARK = (1 << 32) + random.SystemRandom().getrandbits(32)  # see tools/marked.c
WITH_MARK = ["prlimit", f"--rss={MARK * 1024}:", "--"]


# ------------------------------------------------------------------------------------------------------- its own tools


class Nuisance(proxy.Proxy):
    """The proxy of the other tests, but what it does to a request is drawn."""

    def __init__(self, server, seed, disconnects):
        super().__init__(server)
        self.random, self.disconnects = random.Random(seed), disconnects

    def actions(self, _connection, name, _text):
        actions = "" if name == "connect" else self.draw(name)
        if not actions or ("close" in actions and not self.disconnects):
            return None
        return proxy.parse_actions(actions)

    def draw(self, name):
        p = self.random.random()
        if name == "subscribe":  # lost is lost for 30 s there: not in so short a run
            return "forward; close" if p < 0.03 else ""
        if name.endswith("acquire") and p < 0.01:
            return f"forward; delay {TTL_MS}"  # too late to begin
        if p < 0.06:
            return f"forward; delay {self.random.randint(5, 3 * IO_MS)}"
        return "forward; close" if p < 0.08 else "forward; mute" if p < 0.09 else "close" if p < 0.10 else ""


def run_proxy(listen, server, seed, disconnects):
    """In a process of its own; returns its pid."""
    pid = os.fork()
    if pid:
        return pid
    die_with_parent()
    made = Nuisance(server, seed, disconnects)
    made.load_scripts()
    made.serve(proxy.listen(listen)[0])
    os._exit(0)


def marked():
    """Processes of this run: {pid: command}"""
    found = {}
    search = subprocess.run([TOOLS / "marked", str(MARK)], stdout=subprocess.PIPE, text=True)
    if search.returncode != 1:
        search.check_returncode()
    for entry in search.stdout.split():
        try:
            with open(f"/proc/{entry}/cmdline", "rb") as f:
                found[int(entry)] = f.read().replace(b"\0", b" ").decode(errors="replace")
        except OSError:
            pass
    return found


# ------------------------------------------------------------------------------------------------------ the contenders


class Contender(threading.Thread):
    """Runs netflock again and again on its lock; a newcomer (LOCK is given) once, without waiting."""

    def __init__(self, scene, number, lock=None):
        super().__init__(daemon=True)
        self.scene, self.number, self.lock = scene, number, lock or LOCKS[number % len(LOCKS)]
        self.newcomer = lock is not None
        self.random = random.Random(f"{scene.seed}.{number}")

    def job(self, file, ms):
        """A single process, or a tree of three; some ignore TERM."""
        deaf = ["-t"] if self.random.random() < 0.3 else []
        beat = [TOOLS / "beat", *deaf, file, str(ms)]
        if self.random.random() < 0.6:
            return [], beat
        tree = 'setsid "$@" & "$@" & wait'
        return [self.random.choice(["--wait-all", "--kill-all"])], ["sh", "-c", tree, "sh", *beat]

    def run(self):
        count = 0
        while not self.scene.over.is_set() and not (self.newcomer and count):
            count += 1
            ms = self.random.randint(5, 60) if self.random.random() < 0.6 else self.random.randint(200, 2000)
            file = os.path.join(self.scene.directory, f"{self.lock}.{self.number}.{count}")
            options, job = self.job(file, ms)
            options += ["-n"] if self.newcomer else ["-w", f"{WAIT}s"]
            options += self.scene.options
            env = environment(self.scene.url)
            with open(file + ".err", "w+", encoding="utf-8") as err:
                began = boottime()
                process = subprocess.Popen([*WITH_MARK, NETFLOCK, *OPTIONS, *options, self.lock, "--", *job], env=env,
                                           stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=err)
                run = checker.Run(self.lock, f"{self.lock}.{self.number}.{count}", process.pid, ms, began)
                self.scene.add(run)
                run.status = process.wait()
                run.ended = boottime()
                err.seek(0)
                run.said = " / ".join(err.read().splitlines())
            self.scene.done(run)


# ---------------------------------------------------------------------------------------------------------- the faults


class Scene:
    def __init__(self, backend, plan, seconds, seed):
        self.backend, self.seconds, self.seed = backend, seconds, seed
        self.name, self.forgets = plan.name, plan.forgets
        io_ms = RECALL_MS if plan.name == "cache" else IO_MS
        self.options = [*backend.options, "--io-timeout", f"{io_ms}ms"]
        self.overlap = (RENEW_MS + io_ms + KILL_MS) / 1e3  # seconds (rules.md: no long overlap)
        self.faults = [fault for fault in plan.faults if applies(backend, fault, plan.forgets)]
        # Whether a fault may end a subscription.
        self.disconnects = plan.forgets or not backend.ends_with_connection
        self.random = random.Random(f"{seed}.{plan.name}")
        self.directory = tempfile.mkdtemp(prefix="c", dir=os.environ.get("TMPDIR", "/tmp"))
        self.store = Store(backend, self.directory)
        # Without interference nothing stands between: what is to be exact is not to depend on a proxy's speed.
        proxied = self.store.servers if plan.nuisance else []
        self.proxy_sockets = [server.address + ".proxy" for server in proxied]
        self.proxies = [run_proxy(path, server.address, seed + (n << 32), self.disconnects)
                        for n, (path, server) in enumerate(zip(self.proxy_sockets, proxied))]
        self.url = self.store.url(self.proxy_sockets)
        self.over, self.guard = threading.Event(), threading.Lock()
        self.runs, self.living, self.events, self.newcomers = [], {}, [], []
        self.subscribed = {}  # {token: when the server first showed its subscription}
        self.amnesia = checker.Amnesia(renew=RENEW_MS / 1e3, io=io_ms / 1e3, kill=KILL_MS / 1e3, lease=TTL_MS / 1e3,
                                       restores=backend.restores)
        self.began = self.ended = 0.0

    def add(self, run):
        with self.guard:
            self.runs.append(run)
            self.living[run.pid] = run

    def done(self, run):
        with self.guard:
            if self.living.get(run.pid) is run:
                del self.living[run.pid]

    def candidates(self, lock):
        """The fronts that may hold LOCK.  One that does has a keeper with a command."""
        if self.backend.records_holder:
            return [front for front, state in self.store.servers[0].holders(lock) if state == "h"]
        with self.guard:
            return [run.pid for run in self.living.values() if run.lock == lock]

    # Whom to hit: (front, keeper, [command and what is below it]) of somebody who holds a lock.
    def victim(self):
        locks = list(LOCKS)
        self.random.shuffle(locks)
        for lock in locks:
            for front in self.candidates(lock):
                keeper = children_of(front)[:1]
                command = children_of(keeper[0]) if keeper else []
                if command and (run := self.living.get(front)):
                    return run, front, keeper[0], command
        return None

    def some(self, nodes):
        """The servers or proxies that a fault hits: usually one, and sometimes a majority."""
        return self.random.sample(nodes, self.random.choice([1, 1, len(nodes) // 2 + 1]))

    def hit(self, run, kind):
        run.faults.append((boottime(), kind))
        self.events.append((boottime(), kind, run.lock))

    def happen(self, kind):
        """All locks are concerned."""
        for lock in LOCKS:
            self.events.append((boottime(), kind, lock))

    def pause(self, low, high):
        time.sleep(self.random.uniform(low, high))

    def fault(self, kind):
        getattr(self, "do_" + kind)()

    def aimed(self, kind, act):
        victim = self.victim()
        if victim:
            self.hit(victim[0], kind)
            act(*victim[1:])

    def do_kill_front(self):
        self.aimed("kill front", lambda front, keeper, command: send(signal.SIGKILL, front))

    def do_kill_keeper(self):
        self.aimed("kill keeper", lambda front, keeper, command: send(signal.SIGKILL, keeper))

    def do_kill_command(self):
        self.aimed("kill command", lambda front, keeper, command: send(signal.SIGKILL, *command))

    def do_term(self):
        self.aimed("term", lambda front, keeper, command: send(signal.SIGTERM, front))

    def do_stop_front(self):
        def act(front, keeper, command):
            send(signal.SIGSTOP, front)
            self.pause(0.1, 1.7)
            send(signal.SIGCONT, front)
        self.aimed("stop front", act)

    def do_stop_keeper(self):
        """Once it is continued, twice it is killed."""
        def act(front, keeper, command):
            for _ in range(self.random.choice([1, 1, 3])):
                send(signal.SIGSTOP, keeper)
                self.pause(0.01, 0.1)
        self.aimed("stop keeper", act)

    def do_stop_command(self):
        def act(front, keeper, command):
            send(signal.SIGSTOP, *command)
            self.pause(0.1, 1.7)
            send(signal.SIGCONT, *command)
        self.aimed("stop command", act)

    def do_freeze(self):
        """All of them, as a frozen host; longer than the lease, the command is never to go on."""
        def act(front, keeper, command):
            below = command + [p for c in command for p in children_of(c)]
            long = self.random.random() < 0.6
            send(signal.SIGSTOP, front, keeper, *below)
            time.sleep(TTL_MS / 1e3 * (self.random.uniform(1.1, 1.5) if long else self.random.uniform(0.1, 0.3)))
            send(signal.SIGCONT, keeper, front, *([] if long and self.backend.lease else below))
        self.aimed("freeze", act)

    def do_waiter(self):
        """Somebody who waits is killed, or stopped for a while."""
        with self.guard:
            waiting = [r for r in self.living.values() if not children_of(r.pid)]
        if not waiting:
            return
        run = self.random.choice(waiting)
        if self.random.random() < 0.5:
            self.hit(run, "kill front")
            send(signal.SIGKILL, run.pid)
        else:
            self.hit(run, "stop front")
            send(signal.SIGSTOP, run.pid)
            self.pause(0.05, 1.5)
            send(signal.SIGCONT, run.pid)

    def do_connections(self):
        self.happen("connections cut")
        begin, kind = boottime(), self.random.choice(["normal", "pubsub"] if self.disconnects else ["normal"])
        for server in self.some(self.store.servers):
            server.probe("CLIENT", "KILL", "TYPE", kind)
        if kind == "pubsub" and self.backend.ends_with_connection:
            self.forgotten(begin, *LOCKS)

    def do_network(self):
        self.happen("network away")
        proxies = self.some(self.proxies)
        send(signal.SIGSTOP, *proxies)
        self.pause(0.1, 2.0)
        send(signal.SIGCONT, *proxies)

    def do_server_stop(self):
        self.happen("server stopped")
        servers, begin = self.some(self.store.servers), boottime()
        pids = [server.process.pid for server in servers]
        send(signal.SIGSTOP, *pids)
        self.pause(0.1, 1.6)
        send(signal.SIGCONT, *pids)
        for server in servers:
            server.wait()
        self.amnesia.outages.append((begin, boottime()))

    def do_restart(self):
        self.happen("server restarted")
        for server in self.some(self.store.servers):
            server.restart(self.random.uniform(0.0, 0.7), forget=False)

    def do_restart_empty(self):
        self.happen("server restarted empty")
        for server in self.some(self.store.servers):
            server.restart(0.0, forget=True)

    def netflock(self, *words):
        subprocess.run([NETFLOCK, *words, *self.backend.options], env=environment(self.store.url()),
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False, timeout=60)

    def do_reset(self):
        victim = self.victim()
        if not victim:
            return
        self.hit(victim[0], "reset")
        lock, begin = victim[0].lock, boottime()
        if not self.backend.reset_waits:
            self.netflock("reset", lock)
            self.taken(begin, lock)
        elif self.backend.reset_looks_like_term:
            self.netflock("reset", lock)
            for run in list(self.runs):  # the lock may have had another holder by then
                if run.lock == lock and not 0 < run.ended < begin:
                    run.faults.append((begin, "term"))
        else:
            threading.Thread(target=self.netflock, args=("reset", lock), daemon=True).start()

    def do_reset_now(self):
        victim = self.victim()
        if victim:
            self.hit(victim[0], "reset --now")
            begin = boottime()
            self.netflock("reset", "--now", victim[0].lock)
            self.taken(begin, victim[0].lock)

    def taken(self, begin, lock):
        self.amnesia.taken.setdefault(lock, []).append((begin, boottime()))

    def forgotten(self, begin, *locks):
        """They are, since BEGIN; somebody who knows nothing of their holders comes at once to most of them."""
        for lock in locks:
            self.taken(begin, lock)
            self.amnesia.forgot.setdefault(lock, []).append(boottime())
            if self.random.random() < 0.7:
                self.newcomers.append(Contender(self, 100 + len(self.newcomers), lock))
                self.newcomers[-1].start()

    def settled(self):
        """Until everybody has heard of the last forgetting; but one in four comes into that time."""
        last = max((instants[-1] for instants in self.amnesia.forgot.values()), default=0.0)
        if self.random.random() < 0.75:
            time.sleep(max(0.0, last + self.overlap - boottime()))

    def do_forget(self):
        self.settled()
        self.happen("all is forgotten")
        begin = boottime()
        if self.backend.key and self.random.random() < 0.5:
            for server in self.store.servers:
                server.probe("FLUSHALL")
        else:
            for server in self.store.servers:
                server.restart(self.random.uniform(0.0, 0.3), forget=True)
            self.amnesia.outages.append((begin, boottime()))
        self.forgotten(begin, *LOCKS)

    def note_subscribers(self):
        for channel in self.store.servers[0].probe("PUBSUB", "CHANNELS", "netflock:*:*") or []:
            self.subscribed.setdefault(channel.rsplit(":", 1)[1], boottime())

    def do_flush(self):
        self.settled()
        self.happen("server flushed")
        begin = boottime()
        self.store.servers[0].probe("FLUSHDB")
        self.note_subscribers()
        self.forgotten(begin, *LOCKS)

    def do_evict(self):
        """A cache fills the server for a while, so that a restored lock is evicted again."""
        self.settled()
        self.happen("keys evicted")
        server, begin = self.store.servers[0], boottime()
        with server.evicting(self.random.choice(["volatile-lru", "allkeys-random"])):
            for _ in range(self.random.randint(1, 8)):
                server.fill()
                self.note_subscribers()
                self.forgotten(begin, *LOCKS)
                self.pause(0.0, 0.1)
        for lock in LOCKS:  # the locks' own writes have caused evictions until now
            self.taken(begin, lock)
            self.amnesia.forgot[lock].append(boottime())

    def do_delete(self):
        self.settled()
        victim = self.victim()
        if victim:
            self.hit(victim[0], "lock deleted")
            begin = boottime()
            self.store.delete(victim[0].lock)
            self.forgotten(begin, victim[0].lock)

    # ------------------------------------------------------------------------------------------------ from start to end

    def play(self):
        wait_until(lambda: all(map(os.path.exists, self.proxy_sockets)), "the proxies listen")
        self.store.wait_until_usable(TTL_MS)
        contenders = [Contender(self, n) for n in range(CONTENDERS)]
        self.began = boottime()
        for contender in contenders:
            contender.start()
            time.sleep(0.02)
        end = time.monotonic() + self.seconds
        bag = []
        # On a busy machine, all faults of a short scene may miss.
        while time.monotonic() < end or (self.faults and time.monotonic() < end + 20 and not self.has_hit()):
            if not self.faults:
                time.sleep(0.05)
                continue
            if not bag:  # each kind comes: a run has power against all of them
                bag = self.random.sample(self.faults, len(self.faults))
            self.fault(bag.pop())
            self.pause(0.02, 0.25)
        self.over.set()
        self.ended = boottime()
        for contender in contenders + self.newcomers:
            contender.join(60 * pace.factor())
        self.stuck = [r.name for r in self.runs if not r.ended]
        time.sleep(0.3)  # who was killed last may be dying
        self.left = marked()
        send(signal.SIGCONT, *self.left)
        send(signal.SIGKILL, *self.left)
        self.read_beats()
        self.keys = self.left_keys()
        for pid in self.proxies:
            send(signal.SIGKILL, pid)
            os.waitpid(pid, 0)
        self.store.close()
        shutil.rmtree(self.directory, ignore_errors=True)

    def read_beats(self):
        for run in list(self.runs):
            path = os.path.join(self.directory, run.name)
            run.beats = checker.read_beats(path) if os.path.exists(path) else []

    def has_hit(self):
        self.read_beats()
        return any(self.hits().values())

    def left_keys(self):
        """What is there after the last lease: nobody holds, nobody waits."""
        until = time.monotonic() + TTL_MS / 1e3 + 1
        while True:
            left = self.store.leftovers(LOCKS)
            if not left or time.monotonic() > until:
                return left
            time.sleep(0.05)

    def hits(self):
        """{kind: how often it hit somebody who held a lock}"""
        found = {}
        lines = checker.by_lock(self.runs)
        for instant, kind, lock in self.events:
            found.setdefault(kind, 0)
            found[kind] += any(r.first <= instant <= r.last for r in lines.get(lock, []))
        return found


# --------------------------------------------------------------------------------------------------------- the verdict


def excused(metronome, seconds, later):
    """Whether a stall within the last two leases explains an overlap that is SECONDS too long."""
    late = metronome.worst(later.first - 2 * TTL_MS / 1e3, later.first + seconds)
    return is_due_to_stall(seconds * 1e3, late * 1e3)


def judge_overlaps(scene, amnesia, metronome, tap):
    """Returns all overlaps, and those that are findings."""
    def excess(pair):
        if not checker.follows_removal(pair, amnesia):
            return checker.excess(pair, checker.Amnesia())
        return checker.excess(pair, amnesia) if scene.backend.lease else 0.0

    pairs = checker.overlaps(scene.runs)
    counted = [p for p in pairs if (over := excess(p)) > 0 and not excused(metronome, over, p[2])]
    bound = f" for longer than {scene.overlap * 1e3:.0f} ms" if scene.backend.lease else " unless the lock was deleted"
    tap.check(not counted, f"{scene.name}: never two at once" + (bound if scene.forgets else ""),
              [f"{p[0] * 1e3:.1f} ms: {checker.story(p, amnesia)}" for p in counted])
    return pairs, counted


def judge_cache(scene, pairs, metronome, tap):
    def is_exposed(run):
        """On a busy host, a job subscribes late (docs/guarantees.md, "Data loss").  Only the measured delay is allowed."""
        taken = checker.taken_at(run, scene.runs, scene.amnesia)
        if taken is None:
            return False
        has_subscribed = scene.subscribed.get(run.beats[0][0], math.inf) < taken
        delay = 0.0 if has_subscribed else metronome.delay(run.first, taken, WAKE_UPS_TO_SUBSCRIBE)
        return taken - run.first < UNPROTECTED * SCALE + delay

    def is_excused(run):
        """The release of an exposed run can also free the lock of its successor, if the server has lost that too."""
        return is_exposed(run) or any(later is run and is_exposed(earlier) for _, earlier, later in pairs)

    def was_stalled(begin, end):
        """A holder must answer a recall within the I/O timeout.  It and the server may each be held up once."""
        return metronome.worst(begin, end) >= RECALL_MS / 2e3

    counted = [p for p in pairs if not is_excused(p[1]) and not was_stalled(p[2].began, p[2].first)]
    tap.check(not counted, "cache: no call gets the lock of a running job",
              [f"{p[0] * 1e3:.1f} ms: {checker.story(p, scene.amnesia)}" for p in counted])
    stopped = [f"{r.name}: {r.said}" for r in scene.runs
               if r.status == 76 and r.ran and not is_excused(r) and not was_stalled(r.first, r.ended)]
    tap.check(not stopped, "cache: no job is stopped", stopped)


def judge_calm(scene, metronome, tap):
    if scene.backend.queue:
        overtaken = checker.order(scene.runs, 0.3 * pace.factor() + metronome.worst(scene.began, scene.ended))
        tap.check(not overtaken, "calm: first come, first served", overtaken)
    # Without a queue, a waiter may be overtaken until its -w runs out.
    starved = [] if scene.backend.queue else [r for r in scene.runs if r.status == 75 and r.ended - r.began >= WAIT]
    # A machine that is away for as long as a request may take can cost a lease.
    odd = [f"{r.name}: {r.status} {r.said}" for r in scene.runs
           if r.status != 0 and r not in starved and metronome.worst(r.began, r.ended) < IO_MS / 1e3]
    tap.check(not odd, "calm: everybody succeeds, without a word", odd)


def judge(scene, metronome, tap):
    runs, name = scene.runs, scene.name
    amnesia = scene.amnesia if scene.forgets else checker.Amnesia()
    if scene.forgets:
        amnesia.epoch = time.time() - boottime() if scene.backend.fences else 0.0
        amnesia.stalls = metronome.stalls(IO_MS / 4)
        amnesia.outages += metronome.stalls(IO_MS)  # long enough to make a request time out
    pairs, counted = judge_overlaps(scene, amnesia, metronome, tap)
    if name == "cache":
        judge_cache(scene, pairs, metronome, tap)
    ran = [r for r in runs if r.ran]
    if scene.backend.fences:
        fallen = checker.fences(runs, amnesia)
        tap.check(not fallen, f"{name}: fences rise", fallen)
    for what, faults in (("who was run into never says success", checker.silent_successes(runs, amnesia)),
                         ("every attempt has a token of its own", checker.tokens(runs)),
                         ("every exit status has its reason", checker.statuses(runs)), ("everybody ends", scene.stuck),
                         ("no process is left", [f"{p} {c}" for p, c in scene.left.items()]),
                         ("nobody holds a lock or waits for one at the end", scene.keys)):
        tap.check(not faults, f"{name}: {what}", faults)
    late, worst = checker.outlived(runs, 0.1 * pace.factor() + metronome.worst(scene.began, scene.ended))
    tap.check(not late, f"{name}: a command is dead 0.1 s after its front or keeper", late)
    gaps = checker.idle(runs, scene.ended)
    longest = max((g[0] for g in gaps.values()), default=0.0)
    hand_over = scene.backend.poll + 0.5 * pace.factor() + metronome.worst(scene.began, scene.ended)
    # A waiter that has missed a message asks again after 30 s (NETFLOCK_ASK_AGAIN_MS).
    allowed = hand_over if name == "calm" else 30.0 + 5 * pace.factor()
    tap.check(longest <= allowed, f"{name}: no lock is idle for more than {allowed:.1f} s while somebody waits",
              [f"{lock}: {gap:.2f} s before {at - scene.began:.2f} s" for lock, (gap, at) in gaps.items()])
    # A fault costs a lock two leases at most, and comes more seldom than once a second; the machine may be slow.
    floor = max(1, int(scene.seconds / (4 * pace.factor()) / (TTL_MS / 1e3)))
    few = {lock: n for lock in LOCKS if (n := sum(r.lock == lock for r in ran)) < floor}
    tap.check(not few, f"{name}: every lock is got at least {floor} times", [few])
    if name == "calm":
        judge_calm(scene, metronome, tap)
    else:
        hits = scene.hits()
        tap.check(sum(hits.values()) > 0, f"{name}: faults hit holders", [hits])
    statuses = collections.Counter(run.status for run in runs)
    print(f"## {name}: {scene.seconds:.0f} s, {len(ran)} acquisitions in {len(runs)} runs, {sum(scene.hits().values())} faults hit "
          f"a holder, {len(pairs)} overlaps ({len(counted)} count), worst {pairs[0][0] * 1e3 if pairs else 0:.1f} ms")
    print(f"# {name}: faults that hit a holder {dict(sorted(scene.hits().items()))}")
    print(f"# {name}: statuses {dict(sorted(statuses.items()))}, longest idle {longest:.2f} s, longest life after a kill "
          f"{worst * 1e3:.0f} ms, machine late by {metronome.worst(scene.began, scene.ended) * 1e3:.0f} ms")


SAFE = ["kill_front", "kill_keeper", "kill_command", "term", "stop_front", "stop_keeper", "stop_command", "freeze", "waiter",
        "waiter", "connections", "network", "server_stop", "restart", "restart_empty", "reset", "reset"]
FORGETFUL = ["kill_front", "kill_keeper", "stop_front", "stop_command", "connections", "server_stop", "reset", "forget", "forget",
             "delete", "reset_now", "reset_now"]
CACHE = ["flush", "evict"]
# Its name, its share of the time, its faults, whether a proxy interferes, and whether held locks may be freed.
Plan = collections.namedtuple("Plan", "name share faults nuisance forgets")
SCENES = [Plan("calm", 1, [], False, False), Plan("faults", 5, SAFE, True, False), Plan("forgets", 5, FORGETFUL, False, True),
          Plan("cache", 3, CACHE, False, True)]


def applies(backend, fault, forgets):
    """Whether BACKEND can have FAULT.  One that frees a held lock at once is allowed only in a scene that FORGETS."""
    if fault in ("connections", "network", "server_stop", "restart", "forget") and not backend.servers:
        return False
    return {"restart": forgets or not backend.ends_with_connection,
            "restart_empty": backend.distrusts_restarts,
            "reset": forgets or backend.reset_waits,
            "reset_now": backend.reset_now,
            "delete": not backend.ends_with_connection}.get(fault, True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS)
    parser.add_argument("--backend", choices=BACKENDS, default=os.environ.get("CHAOS_BACKEND") or "netflock")
    parser.add_argument("--seconds", type=float, default=float(os.environ.get("CHAOS_SECONDS") or 84))
    parser.add_argument("--seed", type=int, default=int(os.environ.get("TEST_SEED") or random.SystemRandom().randrange(1 << 31)))
    parser.add_argument("--only", action="append", choices=[s.name for s in SCENES])
    parser.add_argument("--fault", choices=sorted({*SAFE, *FORGETFUL, *CACHE}), metavar="NAME", help="no other fault than this one")
    options = parser.parse_args()
    print(f"## seed {options.seed}, {options.seconds:.0f} s: --backend {options.backend} --seed {options.seed} "
          f"--seconds {options.seconds:.0f} draws the same again")
    tap, metronome = Tap(limit=12, hint=f"TEST_SEED={options.seed}"), Metronome()
    scenes = [s for s in SCENES if not options.only or s.name in options.only]
    if not BACKENDS[options.backend].restores:
        scenes = [s for s in scenes if s.name != "cache"]
    if options.fault:
        scenes = [s._replace(faults=[options.fault]) for s in scenes if options.fault in s.faults]
    share = sum(s.share for s in scenes)
    rounds = math.ceil(options.seconds / ROUND)
    for n in range(rounds):
        for plan in scenes:
            scene = Scene(BACKENDS[options.backend], plan, SCALE * options.seconds / rounds * plan.share / share, options.seed + n)
            scene.play()
            judge(scene, metronome, tap)
    metronome.close()
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
