# SPDX-License-Identifier: MIT
"""Where a backend keeps its locks during a test: private servers, or a directory."""

import contextlib
import fcntl
import os
import shutil
import subprocess
import time

from tools.program import NETFLOCK, environment
from tools.servers import Server, Servers

# The keys of the native backend that exist only while a lock has holders or waiters.
BUSY_KEYS = (":queue", ":waiters", ":leases", ":holders")
CACHE_KEYS, CACHE_BYTES = 40, 1 << 20


def is_locked(path):
    with open(path, "rb") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


class FaultyServer(Server):
    """A server with the faults that chaos.py causes."""

    def restart(self, away, forget):
        self.kill()
        time.sleep(away)
        if forget:
            shutil.rmtree(os.path.join(self.directory, "appendonlydir"), ignore_errors=True)
        self.start()

    @contextlib.contextmanager
    def evicting(self, policy):
        """Leave room for half of what fill() writes."""
        used = int(self.info("memory")["used_memory"])
        self.probe("CONFIG", "SET", "maxmemory-policy", policy)
        self.probe("CONFIG", "SET", "maxmemory", str(used + CACHE_BYTES // 2))
        yield
        self.probe("CONFIG", "SET", "maxmemory", "0")

    def fill(self):
        """Write as a cache does."""
        for _ in range(CACHE_KEYS):
            self.probe("SET", f"cache:{time.monotonic_ns()}", "x" * (CACHE_BYTES // CACHE_KEYS), "EX", "2")

    def holders(self, lock):
        """[(pid of the front, state)]"""
        texts = [self.probe("GET", f"netflock:{{{lock}}}") or ""]
        texts += (self.probe("HGETALL", f"netflock:{{{lock}}}:holders") or [])[1::2]
        # "2 STATE FENCE ENDS ..."; the process is the first text that is a number.
        held = [text for text in texts if text[2:3] in ("h", "p", "r") and int(text.split(" ")[3]) > time.time() * 1000]
        return [(int(next(part for part in text.split("\0")[1:] if part.isdigit())), text[2]) for text in held]


class Store(Servers):
    """Starts the servers of BACKEND below DIRECTORY, and kills them on exit.  Their data survives a restart."""

    def __init__(self, backend, directory):
        super().__init__(directory)
        self.backend = backend
        self.files = os.path.join(directory, "locks")
        os.mkdir(self.files)
        self.servers = [self.start("appendonly yes", "appendfsync no", unix=True) for _ in range(backend.servers)]

    def create(self, directory, *lines, **properties):
        return FaultyServer(directory, *lines, **properties)

    def url(self, sockets=()):
        """The value of NETFLOCK_URL.  SOCKETS, one for each server, are used instead of the servers' own."""
        sockets = sockets or [server.address for server in self.servers]
        return " ".join("unix://" + path for path in sockets) or "file:" + self.files

    def wait_until_usable(self, ttl_ms):
        """A new quorum grants nothing at first (rules.md: the young do not count)."""
        if self.backend.distrusts_restarts:
            subprocess.run([NETFLOCK, "-t", f"{ttl_ms}ms", "-w", "60s", "warm-up", "--", "true"], check=True,
                           env=environment(self.url()), stderr=subprocess.DEVNULL)

    def delete(self, lock):
        """Remove the key or the file of LOCK without telling its holder."""
        for server in self.servers:
            server.probe("DEL", self.backend.key.format(lock))
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(self.files, lock))

    def leftovers(self, locks):
        """The names of everything that shows a holder or a waiter."""
        if not self.servers:
            return [name for name in os.listdir(self.files) if is_locked(os.path.join(self.files, name))]
        if self.backend.records_holder:
            server = self.servers[0]
            keys = server.probe("KEYS", "netflock:*:*") or []
            held = [lock for lock in locks if server.holders(lock)]
            return held + [key for key in keys if key.endswith(BUSY_KEYS)]
        return [name for server in self.servers for request in (("KEYS", "*"), ("PUBSUB", "CHANNELS"))
                for name in server.probe(*request) or []]
