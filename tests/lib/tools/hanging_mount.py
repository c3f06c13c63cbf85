#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A FUSE file system that hangs while this process is stopped, as a network mount does without its server.

usage: hanging_mount.py DIRECTORY

It prints "mounted".  Every name in DIRECTORY is then a file, which discards what is written.
The layouts are those of <linux/fuse.h>, version 7.31.
"""

import errno
import os
import stat
import struct
import subprocess
import sys

LOOKUP, FORGET, GETATTR, SETATTR, OPEN, READ, WRITE, RELEASE, FLUSH, INIT, INTERRUPT, BATCH_FORGET = (
    1, 2, 3, 4, 14, 15, 16, 18, 25, 26, 36, 42)
REQUEST = struct.Struct("IIQQ16x")
ROOT, SIZE, KEEP_CACHE = 1, 65536, 2
nodes = {}


def attributes(node):
    mode = (stat.S_IFDIR if node == ROOT else stat.S_IFREG) | 0o755
    return struct.pack("QQ44xII20x", node, SIZE, mode, 1)


def answer(operation, node, body):
    """The body of the reply, or None for an operation that does not exist here."""
    if operation == INIT:
        return struct.pack("II12xI40x", 7, 31, SIZE)
    if operation == LOOKUP:
        node = nodes.setdefault(body, len(nodes) + 2)
        return struct.pack("Q32x", node) + attributes(node)
    if operation in (GETATTR, SETATTR):
        return bytes(16) + attributes(node)
    if operation in (READ, WRITE):
        size, = struct.unpack_from("16xI", body)
        return bytes(size) if operation == READ else struct.pack("I4x", size)
    return {OPEN: struct.pack("8xI4x", KEEP_CACHE), RELEASE: b"", FLUSH: b""}.get(operation)


def serve(device):
    while True:
        request = os.read(device, 4 * SIZE)
        _, operation, number, node = REQUEST.unpack_from(request)
        if operation in (FORGET, INTERRUPT, BATCH_FORGET):
            continue
        body = answer(operation, node, request[REQUEST.size:])
        error, body = (-errno.ENOSYS, b"") if body is None else (0, body)
        try:
            os.write(device, struct.pack("IiQ", 16 + len(body), error, number) + body)
        except FileNotFoundError:  # the caller was killed meanwhile
            pass


if __name__ == "__main__":
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode=40000,user_id=0,group_id=0"
    subprocess.run(["mount", "-i", "-t", "fuse", "-o", options, "hanging", sys.argv[1]], pass_fds=[fuse], check=True)
    print("mounted", flush=True)
    serve(fuse)
