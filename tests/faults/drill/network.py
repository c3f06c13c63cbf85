# SPDX-License-Identifier: MIT
"""Two sites and the link between them.  tests/faults/sides.bash is the counterpart for bats.

Each site has a network namespace and a mount namespace of its own, and no route to anything but the other site.
"""

import concurrent.futures
import ctypes
import os
import subprocess
import threading

from tools.servers import HOST, Server, ServerError, Servers

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
DROP_ALL = """table inet cut {
    chain in { type filter hook input priority 0; iifname wan drop; }
    chain out { type filter hook output priority 0; oifname wan drop; }
}"""


def unshare():
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET):
        raise ServerError(f"cannot create namespaces: {os.strerror(ctypes.get_errno())}")


class Site:
    """One thread is in the site's namespaces.  The sockets, threads and processes that it creates are there too."""

    def __init__(self, stack, address):
        self.address = address
        self.thread = stack.enter_context(concurrent.futures.ThreadPoolExecutor(1))
        self.call(unshare)
        self.run("mount", "--make-rprivate", "/")  # or later mounts would propagate to the machine
        self.run("ip", "link", "set", "lo", "up")

    def call(self, function, *arguments):
        """Call FUNCTION at this site, and return its result."""
        return self.thread.submit(function, *arguments).result()

    def run(self, *words):
        command = ["env", f"PATH={os.environ['PATH']}:/usr/sbin:/sbin", *words]  # an ordinary user's PATH lacks nft
        done = self.call(lambda: subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True))
        if done.returncode:
            raise ServerError(f"{' '.join(words)}: status {done.returncode}: {done.stderr.strip()}")


class SiteServer(Server):
    """The drill reaches it from within its site, so also while the link is cut."""

    def __init__(self, site, directory, *lines, **properties):
        super().__init__(directory, f"bind {site.address} {HOST}", "protected-mode no", *lines, **properties)
        self.site, self.host = site, site.address

    def start(self, *options):
        self.site.call(super().start, *options)

    def call(self, *words):
        return self.site.call(super().call, *words)


class Network(Servers):
    """The sites .near and .far.  A new server goes to the next site in .placement, or else to the near one."""

    def __init__(self, directory):
        super().__init__(directory)
        self.placement = []

    def connect_sites(self):
        self.near, self.far = Site(self, "192.0.2.1"), Site(self, "192.0.2.2")
        far_thread = str(self.far.call(threading.get_native_id))
        self.near.run("ip", "link", "add", "wan", "type", "veth", "peer", "name", "wan", "netns", far_thread)
        for site in (self.near, self.far):
            site.run("ip", "address", "add", f"{site.address}/24", "dev", "wan")
            site.run("ip", "link", "set", "wan", "up")

    def create(self, directory, *lines, **properties):
        return SiteServer(self.placement.pop(0) if self.placement else self.near, directory, *lines, **properties)

    def cut(self):
        """Drop the packets of both directions, without telling the senders."""
        self.far.run("nft", DROP_ALL)

    def heal(self):
        self.far.run("nft", "delete table inet cut")
