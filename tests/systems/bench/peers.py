#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""How fast netflock is next to other programs and libraries that have locks: the part of the benchmark that start.c runs.

usage: peers.py NETFLOCK ROUNDS    with the server that $NETFLOCK_URL names: unix://PATH

All take turns in random order, so that a busy machine is busy for all of them.
"""

import contextlib
import glob
import importlib.util
import os
import random
import shlex
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import time

from common import TESTS, row, workplace
from tools.metronome import boottime
from tools.program import BUILD

PYTHON = [sys.executable, "-B", os.path.join(TESTS, "cli/interop/peer.py"), "--ttl", "30"]
WAITERS = 10
CONTENDERS = 8
TURNS = 24
TIME = 20  # seconds for one turn


class Failed(Exception):
    """What is said of a peer instead of numbers."""


class Peer:
    """WORDS come before the command that is run under the lock."""

    def __init__(self, name, words, installed=True):
        self.name, self.words, self.installed = name, words, installed
        self.running = set()
        self.times, self.gaps, self.swaps, self.unfairness = [], [], [], None

    def start(self, *command):
        if self.words[0] == sys.executable:
            command = [shlex.join(command)]
        argv = [*self.words, *command]
        # A session of its own, so that all of it can be killed.  Standard output is for rows.
        pid = os.posix_spawnp(argv[0], argv, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, 2, 1)], setsid=True)
        self.running.add(pid)
        return pid

    def wait_for_one(self):
        pid = None
        while pid not in self.running:
            pid, status = os.wait()
        self.running.discard(pid)
        if status != 0:
            raise Failed(f"failed with wait status {status:#x}")

    def kill(self):
        for pid in self.running:
            os.killpg(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
        self.running.clear()


def have(*programs):
    return all(map(shutil.which, programs))


def all_peers(netflock):
    redis, portalocker = map(importlib.util.find_spec, ("redis", "portalocker"))
    redlock = os.path.exists(os.path.join(BUILD, "node/node_modules/redlock"))
    return [
        Peer("flock(1)", ["flock", "lock"]),
        Peer("netflock", [netflock, "netflock"]),
        Peer("setlock", ["setlock", "lock"], have("setlock")),
        Peer("etcdctl lock", ["etcdctl", "lock", "etcd", "--"], have("etcd", "etcdctl")),
        Peer("redis-py", [*PYTHON, "redis-py", "run", "redis-py"], redis),
        Peer("portalocker", [*PYTHON, "portalocker", "run", "portalocker"], redis and portalocker),
        Peer("node redlock", ["node", os.path.join(TESTS, "cli/interop/redlock.js"), "redlock"], redlock and have("node")),
    ]


# ------------------------------------------------------------------ when commands ran


def now():
    """In ms, by the clock of the stamps."""
    return boottime() * 1000


def stamp(number):
    """A command that writes down when it starts and ends."""
    return [os.path.join(BUILD, "bench"), "--stamp", "stamps", str(number)]


def empty_stamps():
    open("stamps", "w").close()


def read_stamps():
    """Number, start and end of each command, in the order in which they ran."""
    with open("stamps") as file:
        lines = [line.split() for line in file]
    turns = []
    for start, end in zip(lines[::2], lines[1::2]):
        if [start[0], *end[:2]] != ["start", "end", start[1]]:
            raise Failed("two ran at the same time")
        turns.append((start[1], int(start[2]) / 1e6, int(end[2]) / 1e6))
    return turns


# ------------------------------------------------------------------ what is measured


def wrap(peer):
    begin = now()
    peer.start("/bin/true")
    peer.wait_for_one()
    peer.times.append(now() - begin)


def wait_until_asleep(pid):
    """Who sleeps for 20 ms, with all threads, has started and waits for the lock."""
    calm = 0
    while calm < 10:
        time.sleep(0.002)
        states = set()
        for path in glob.glob(f"/proc/{pid}/task/*/stat"):
            with contextlib.suppress(OSError), open(path) as file:
                states.add(file.read().rsplit(") ")[-1][0])
        calm = calm + 1 if states == {"S"} else 0


def hand_over(peer):
    """From the end of one command to the start of the next one.  The waiters come one after the other."""
    empty_stamps()
    peer.start(*stamp("hold"))
    while os.path.getsize("stamps") == 0:
        time.sleep(0.001)
    for number in range(WAITERS):
        wait_until_asleep(peer.start(*stamp(number)))
    with open("fifo", "w") as fifo:
        fifo.write("x")
    while peer.running:
        peer.wait_for_one()
    turns = read_stamps()
    peer.gaps += [after[1] - before[2] for before, after in zip(turns, turns[1:])]
    peer.swaps += [int(after[0]) < int(before[0]) for before, after in zip(turns[1:], turns[2:])]


def compete(peer):
    """As many contenders at any time, each replaced when it is done; from its launch to its command's start.

    Each has the lock for 0.1 s: else there would be no queue for those that take long to start.
    """
    empty_stamps()
    launched = []
    while len(launched) < TURNS or peer.running:
        if len(launched) < TURNS and len(peer.running) < CONTENDERS:
            launched.append(now())
            peer.start("sh", "-c", shlex.join(stamp(len(launched) - 1)) + "; sleep 0.1")
        else:
            peer.wait_for_one()
    waits = [start - launched[int(number)] for number, start, _ in read_stamps() if int(number) >= CONTENDERS]
    peer.unfairness = max(waits) / statistics.median(waits)


def on_alarm(*_):
    raise Failed(f"not done after {TIME} seconds")


def in_turn(peers, measure):
    """Who fails is left out from then on."""
    signal.signal(signal.SIGALRM, on_alarm)
    for peer in random.sample(peers, len(peers)):
        signal.alarm(TIME)
        try:
            measure(peer)
        except Failed as failure:
            print(f"#{peer.name}: {failure}", flush=True)
            peers.remove(peer)
        finally:
            signal.alarm(0)
            peer.kill()


def rows(peers, what, unit, values):
    for peer in peers:
        row("peers", f"{peer.name}, {what}", values(peer), unit)


def measure_all(peers, rounds):
    for _ in range(rounds):
        in_turn(peers, wrap)
    rows(peers, "/bin/true", "ms", lambda peer: statistics.median(peer.times))
    for _ in range(1 + rounds // 10):
        in_turn(peers, hand_over)
    rows(peers, f"{WAITERS} waiting, median", "ms", lambda peer: statistics.median(peer.gaps))
    rows(peers, f"{WAITERS} waiting, out of order", "%", lambda peer: 100 * statistics.mean(peer.swaps))
    if rounds >= 10:  # else it is to be quick
        in_turn(peers, compete)
        rows(peers, f"{CONTENDERS} contenders of 0.1 s, max/median", "", lambda peer: peer.unfairness)


# ------------------------------------------------------------------ the run


@contextlib.contextmanager
def private_etcd():
    with socket.create_server(("127.0.0.1", 0)) as free:
        url = os.environ["ETCDCTL_ENDPOINTS"] = f"http://127.0.0.1:{free.getsockname()[1]}"
    argv = ["etcd", "--data-dir", "etcd", "--listen-peer-urls", "http://127.0.0.1:0"]
    argv += ["--listen-client-urls", url, "--advertise-client-urls", url]
    etcd = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        subprocess.run(["etcdctl", f"--dial-timeout={TIME}s", "get", "nothing"])  # when it answers
        yield
    finally:
        etcd.kill()
        etcd.wait()


def main():
    netflock, rounds = os.path.abspath(sys.argv[1]), int(sys.argv[2])
    os.environ["PATH"] += ":" + os.path.join(BUILD, "bench-etcd/usr/bin")
    peers = all_peers(netflock)
    for peer in peers:
        if not peer.installed:
            print(f"#{peer.name}: not there: sh bootstrap.sh bench gets it, if there is a network", flush=True)
    peers = [peer for peer in peers if peer.installed]
    with workplace(), private_etcd() if have("etcd", "etcdctl") else contextlib.nullcontext():
        measure_all(peers, rounds)


if __name__ == "__main__":
    main()
