# SPDX-License-Identifier: MIT
"""Where a backend keeps its locks during a test: private servers, or a directory."""

import contextlib
import fcntl
import os
import re
import shutil
import subprocess
import time

import launcher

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


class Server(launcher.Server):
    """A running server whose data survives a restart."""

    def __init__(self, directory):
        super().__init__(directory, "appendonly yes", "appendfsync no")
        self.start()

    def restart(self, away, forget):
        self.kill()
        time.sleep(away)
        if forget:
            shutil.rmtree(os.path.join(self.directory, "appendonlydir"), ignore_errors=True)
        self.start()

    @contextlib.contextmanager
    def evicting(self, policy):
        """Leave room for half of what fill() writes."""
        used = int(re.search(r"used_memory:(\d+)", self.probe("INFO", "memory"))[1])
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


class Store:
    """Starts the servers of BACKEND below DIRECTORY.  The caller must call stop(), and remove the directory."""

    def __init__(self, backend, directory):
        self.backend = backend
        self.files = os.path.join(directory, "locks")
        homes = [os.path.join(directory, str(number)) for number in range(backend.servers)]
        for path in homes or [self.files]:
            os.mkdir(path)
        self.servers = [Server(home) for home in homes]

    def url(self, sockets=()):
        """The value of NETFLOCK_URL.  SOCKETS, one for each server, are used instead of the servers' own."""
        sockets = sockets or [server.address for server in self.servers]
        return " ".join("unix://" + path for path in sockets) or "file:" + self.files

    def wait_until_usable(self, netflock, ttl_ms):
        """A new quorum grants nothing at first (rules.md: the young do not count)."""
        if self.backend.distrusts_restarts:
            subprocess.run([netflock, "-t", f"{ttl_ms}ms", "-w", "60s", "warm-up", "--", "true"], check=True,
                           env=dict(os.environ, NETFLOCK_URL=self.url()), stderr=subprocess.DEVNULL)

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

    def stop(self):
        for server in self.servers:
            server.kill()
