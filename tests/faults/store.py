# SPDX-License-Identifier: MIT
"""Where a backend keeps its locks during a test: private servers, or a directory."""

import contextlib
import fcntl
import os
import subprocess

from server import Server

# The keys of the native backend that exist only while a lock has holders or waiters.
BUSY_KEYS = (b":queue", b":waiters", b":leases", b":holders")


def is_locked(path):
    with open(path, "rb") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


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
        sockets = sockets or [server.socket for server in self.servers]
        return " ".join("unix://" + path for path in sockets) or "file:" + self.files

    def wait_until_usable(self, netflock, ttl_ms):
        """A new quorum grants nothing at first (rules.md: the young do not count)."""
        if self.backend.distrusts_restarts:
            subprocess.run([netflock, "-t", f"{ttl_ms}ms", "-w", "60s", "warm-up", "--", "true"], check=True,
                           env=dict(os.environ, NETFLOCK_URL=self.url()), stderr=subprocess.DEVNULL)

    def delete(self, lock):
        """Remove the key or the file of LOCK without telling its holder."""
        for server in self.servers:
            server.ask("DEL", self.backend.key.format(lock))
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(self.files, lock))

    def leftovers(self, locks):
        """The names of everything that shows a holder or a waiter."""
        if not self.servers:
            return [name for name in os.listdir(self.files) if is_locked(os.path.join(self.files, name))]
        if self.backend.records_holder:
            server = self.servers[0]
            keys = server.ask("KEYS", "netflock:*:*") or []
            held = [lock for lock in locks if server.holders(lock)]
            return held + [key.decode() for key in keys if key.endswith(BUSY_KEYS)]
        return [name.decode() for server in self.servers for request in (("KEYS", "*"), ("PUBSUB", "CHANNELS"))
                for name in server.ask(*request) or []]

    def stop(self):
        for server in self.servers:
            server.stop()
