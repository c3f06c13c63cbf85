# SPDX-License-Identifier: MIT
"""Name servers that know one name (RFC 1035), and a site's resolver that asks only them."""

import os
import socket
import struct
import threading

NAME = "locks.test"
HEADER_SIZE = 12
TYPE_A, CLASS_IN = 1, 1
RESPONSE, NXDOMAIN = 0x8180, 3  # the flags QR, RD and RA; a response code
NAME_OF_QUESTION = 0xC000 | HEADER_SIZE  # a compression pointer


def end_of_name(query):
    return query.index(0, HEADER_SIZE) + 1


def has_type_a(query):
    return struct.unpack_from("!H", query, end_of_name(query)) == (TYPE_A,)


def response(query, address):
    """Answer any name with ADDRESS and a TTL of 0, or with NXDOMAIN if that is None."""
    question = query[HEADER_SIZE:end_of_name(query) + 4]
    record = b""
    if address and has_type_a(query):
        record = struct.pack("!HHHIH", NAME_OF_QUESTION, TYPE_A, CLASS_IN, 0, 4) + socket.inet_aton(address)
    flags = RESPONSE if address else RESPONSE | NXDOMAIN
    return query[:2] + struct.pack("!5H", flags, 1, bool(record), 0, 0) + question + record


class NameServer:
    """It listens on LISTEN at SITE until STACK is closed.  Its attributes may be changed at any time."""

    def __init__(self, stack, site, listen):
        self.listen = listen
        self.address = None  # of NAME
        self.delay = 0  # in seconds; None: it is dead, and drops each query
        self.queries = 0
        self.socket = stack.enter_context(site.call(socket.socket, socket.AF_INET, socket.SOCK_DGRAM))
        self.socket.bind((listen, 53))
        self.closing = threading.Event()
        thread = threading.Thread(target=self.serve, daemon=True)
        thread.start()
        stack.callback(thread.join)
        stack.callback(self.close)

    def serve(self):
        """A lookup asks for A and then for AAAA.  Both get one delay, or glibc would try its workarounds for 15 s."""
        delays = {}
        while True:
            query, client = self.socket.recvfrom(512)
            if self.closing.is_set():
                return
            self.queries += 1
            if has_type_a(query) or client not in delays:
                delays[client] = self.delay
            if delays[client] is not None:
                threading.Thread(target=self.answer, args=(query, client, delays[client]), daemon=True).start()

    def answer(self, query, client, delay):
        if not self.closing.wait(delay):
            self.socket.sendto(response(query, self.address), client)

    def close(self):
        self.closing.set()
        self.socket.sendto(b"", self.socket.getsockname())  # wakes serve()


def start_name_servers(network):
    """Return the two name servers of the near site.  Its resolver has the default timeouts."""
    site = network.near
    servers = [NameServer(network, site, listen) for listen in ("127.0.0.2", "127.0.0.3")]
    files = {"resolv.conf": [f"nameserver {server.listen}" for server in servers], "nsswitch.conf": ["hosts: dns"]}
    for name, lines in files.items():
        path = os.path.join(network.directory, name)
        with open(path, "w", encoding="ascii") as file:
            print(*lines, sep="\n", file=file)
        site.run("mount", "--no-mtab", "--bind", path, f"/etc/{name}")
    # glibc would pass each lookup to the machine's nscd.
    if os.path.isdir("/var/run/nscd"):
        site.run("mount", "--no-mtab", "-t", "tmpfs", "none", "/var/run/nscd")
    return servers
