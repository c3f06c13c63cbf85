#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A Python program that uses one of the lock libraries, for the tests of --protocol.  $NETFLOCK_URL is its server, too.

usage: peer.py PROTOCOL hold NAME [--ttl S] [--wait S] [--token T]
       peer.py PROTOCOL run NAME COMMAND [--ttl S]
       peer.py PROTOCOL soak NAME --hold MS [--ttl S]
       peer.py PROTOCOL release NAME --token T
       peer.py PROTOCOL locked NAME | reset NAME

hold    prints "held TOKEN" when it has the lock, keeps it until a line comes on its standard input, or its end, and prints "released",
        or "lost" if somebody else has it by then.  Without --ttl it never runs out, without --wait it waits for ever.
run     runs the shell's COMMAND under the lock.
soak    takes the lock again and again, until there is a key enough:NAME.  Whoever has it counts guard:NAME up to 1, and down again when
        he leaves; what he found there goes to the list journal:NAME as "WHO FOUND MILLISECONDS".
release gives back what somebody else has taken under this token; prints as hold does.
locked  prints "yes" or "no".

The status is as netflock's: 0; 75, not in time; 76, lost.

redis-py is the library itself.  Debian has no python-redis-lock and no redilock: theirs is what those send, command by command, with
their habits, good and bad (checked against 4.0.1 and 0.5.0).
"""

import argparse
import base64
import os
import random
import subprocess
import sys
import time
import uuid

import redis
import redis.exceptions
import redis.lock

BUSY, LOST = 75, 76


class RedisPy:
    """redis.lock.Lock."""

    def __init__(self, server, name, ttl=None, token=None):
        self.lock = redis.lock.Lock(server, name, timeout=ttl, thread_local=False)
        self.lock.local.token = self.chosen = token and token.encode()

    @property
    def token(self):
        return self.lock.local.token.decode()

    def acquire(self, wait=None):
        return self.lock.acquire(blocking_timeout=wait, token=self.chosen)

    def release(self):
        try:
            self.lock.release()
        except redis.exceptions.LockNotOwnedError:
            return False
        return True

    def locked(self):
        return self.lock.locked()


class PythonRedisLock:
    """What redis_lock.Lock sends.  Who waits sleeps until there is an element in a list."""

    SIGNAL_MS = 1000
    WAKE = "redis.call('del', KEYS[2]) redis.call('lpush', KEYS[2], 1) redis.call('pexpire', KEYS[2], ARGV[2]) "
    OURS = "if redis.call('get', KEYS[1]) ~= ARGV[1] then return 1 end "
    RELEASE = OURS + WAKE + "redis.call('del', KEYS[1]) return 0"
    EXTEND = OURS + "if redis.call('ttl', KEYS[1]) < 0 then return 2 end redis.call('expire', KEYS[1], ARGV[2]) return 0"
    RESET = WAKE + "return redis.call('del', KEYS[1])"

    def __init__(self, server, name, ttl=None, token=None):
        self.server = server
        self.keys = ["lock:" + name, "lock-signal:" + name]
        self.ttl = int(ttl) if ttl else None
        self.token = token or base64.b64encode(os.urandom(18)).decode()

    def call(self, script, *args):
        return self.server.register_script(script)(keys=self.keys, args=[self.token, *args])

    def acquire(self, wait=None):
        if self.server.get(self.keys[0]) == self.token.encode():
            raise RuntimeError("already acquired under this token")
        in_time = True
        while not self.server.set(self.keys[0], self.token, nx=True, ex=self.ttl):
            if not in_time or wait == 0:
                return False
            # Whoever has it may die, and then nobody signals: only its own ttl wakes it up.  Each signal begins the time anew.
            signalled = self.server.blpop(self.keys[1], int(wait or self.ttl or 0))
            in_time = signalled or not wait
        return True

    def renew(self):
        if self.call(self.EXTEND, self.ttl) != 0:
            raise RuntimeError("not acquired, or it never runs out")

    def release(self):
        return self.call(self.RELEASE, self.SIGNAL_MS) == 0

    def locked(self):
        return self.server.exists(self.keys[0]) == 1

    def reset(self):
        self.call(self.RESET, self.SIGNAL_MS)


class Redilock:
    """What redilock.DistributedLock sends.  It always has a ttl."""

    INTERVAL = 0.25
    RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

    def __init__(self, server, name, ttl=None, token=None):
        self.server = server
        self.name = name
        self.ttl_ms = int((ttl or 0) * 1000)  # the server refuses 0
        self.token = token or f"_LOCK:{name}:{uuid.uuid4().hex}"

    def acquire(self, wait=None):
        self.server.ping()
        until = wait and time.time() + wait
        while not self.server.set(self.name, self.token, px=self.ttl_ms, nx=True):
            if wait == 0 or (until and time.time() >= until):
                return False
            time.sleep(self.INTERVAL)
        return True

    def release(self):
        """The name is what the token says: with a ":" in it there is none, and the lock stays."""
        words = self.token.split(":")
        if len(words) != 3 or words[0] != "_LOCK":
            return False
        return self.server.register_script(self.RELEASE)(keys=[words[1]], args=[self.token]) == 1


class Redlock:
    """The algorithm of node-redlock, redsync and pottery: one token, on most of the servers that $NETFLOCK_URL names."""

    def __init__(self, server, name, ttl=None, token=None):
        self.ttl, self.token = ttl or 30, token or uuid.uuid4().hex
        servers = [redis.Redis.from_url(url, socket_timeout=0.2) for url in os.environ["NETFLOCK_URL"].split()]
        self.locks = [RedisPy(server, name, self.ttl, self.token) for server in servers]

    def on_most(self, act):
        count = 0
        for lock in self.locks:
            try:
                count += act(lock)
            except (redis.exceptions.ConnectionError, redis.exceptions.TimeoutError, redis.exceptions.LockError):
                pass
        return count > len(self.locks) / 2

    def acquire(self, wait=None):
        until = wait is not None and time.time() + wait
        while True:
            began = time.time()
            if self.on_most(lambda lock: lock.acquire(0)) and time.time() - began < self.ttl * 0.99:
                return True
            self.release()
            if until and time.time() >= until:
                return False
            time.sleep(random.uniform(0.05, 0.2))

    def release(self):
        return self.on_most(lambda lock: lock.release())


class Portalocker:
    """portalocker.RedisLock, for the benchmark; portalocker.bats has its own programs.  It has no ttl, and no token that it tells."""

    token = "-"

    def __init__(self, server, name, ttl=None, token=None):
        import portalocker  # it takes long to load

        self.busy = portalocker.AlreadyLocked
        self.lock = portalocker.RedisLock(name, server, thread_sleep_time=0.01)

    def acquire(self, wait=None):
        try:
            self.lock.acquire(timeout=3600 if wait is None else wait)
        except self.busy:
            return False
        return True

    def release(self):
        self.lock.release()
        return True


PEERS = {"redis-py": RedisPy, "python-redis-lock": PythonRedisLock, "redilock": Redilock, "portalocker": Portalocker,
         "redlock": Redlock}


def renew_until(ended, lock, ttl):
    """As a thread: ends with a traceback when the lock is lost, which the program does not notice."""
    while not ended.wait(ttl * 2 / 3):
        lock.renew()


def hold(lock, options):
    if not lock.acquire(options.wait):
        return BUSY
    print("held", lock.token, flush=True)
    sys.stdin.readline()
    return release(lock)


def run(lock, options):
    lock.acquire()
    subprocess.run(["sh", "-c", options.command], check=True)
    return 0 if lock.release() else LOST


def release(lock):
    ours = lock.release()
    print("released" if ours else "lost", flush=True)
    return 0 if ours else LOST


def soak(new_lock, server, options):
    who = f"python{os.getpid()}"
    while not server.exists("enough:" + options.name):
        lock = new_lock()
        lock.acquire()
        found = server.incr("guard:" + options.name)
        server.rpush("journal:" + options.name, f"{who} {found} {int(time.time() * 1000)}")
        time.sleep(options.hold / 1000)
        server.decr("guard:" + options.name)
        if not lock.release():
            return LOST
        # Something else to do: who asks only now and then would never find the lock free.
        time.sleep(options.hold / 1000 * random.uniform(2, 10))
    return 0


def parse_arguments():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("protocol", choices=PEERS)
    parser.add_argument("verb", choices=("hold", "run", "soak", "release", "locked", "reset"))
    parser.add_argument("name", nargs="?")
    parser.add_argument("command", nargs="?")
    parser.add_argument("--ttl", type=float)
    parser.add_argument("--wait", type=float)
    parser.add_argument("--token")
    parser.add_argument("--hold", type=float)
    return parser.parse_args()


def main():
    options = parse_arguments()
    server = redis.Redis.from_url(os.environ["NETFLOCK_URL"].split()[0])
    peer = PEERS[options.protocol]

    def new_lock():
        return peer(server, options.name, options.ttl, options.token)

    if options.verb == "hold":
        return hold(new_lock(), options)
    if options.verb == "run":
        return run(new_lock(), options)
    if options.verb == "soak":
        return soak(new_lock, server, options)
    if options.verb == "release":
        return release(new_lock())
    if options.verb == "locked":
        print("yes" if new_lock().locked() else "no")
    else:
        new_lock().reset()
    return 0


if __name__ == "__main__":
    sys.exit(main())
