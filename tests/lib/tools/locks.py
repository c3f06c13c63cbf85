#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Locks as netflock writes them, of a host that is not there: commands for redis-cli --pipe.

usage: locks.py [--count N] NAME ID [FIELD VALUE]...     N locks: NAME00000 and so on

FIELD: state (h), since and kept (ms ago, ms from now), limit, user, host, command, reason.  Who does not have a lock alone (limit
0, 2 ...) is added to those who share it.
"""

import sys
import time


def command(*words):
    words = [word if isinstance(word, bytes) else str(word).encode("utf-8", "surrogateescape") for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def commands(name, token, fields):
    now = int(time.time() * 1000)
    f = {"state": "h", "since": 5000, "kept": 0, "limit": 1, "user": "ops", "host": "db3", "command": "pg_dump", "reason": "", **fields}
    fence = (now - int(f["since"])) * 1000
    ends = now if f["state"] == "e" else now + 3600000
    kept = now + int(f["kept"]) if f["kept"] else 0
    tail = "%s 7200000 %s 7200000 20 12000 1 " % (token, f["limit"])
    tail += "".join(word + "\0" for word in ("", "c", f["user"], f["host"], "4711", f["command"], f["reason"]))
    text = "2 %s %d %d %d - %s" % (f["state"], fence, ends, kept, tail)
    key = "netflock:{%s}" % name
    if str(f["limit"]) == "1":
        yield command("SET", key, text)
        return
    # Those who were there before are counted by the server only.
    yield command("SET", key, "2 n %d 0 0 0:0:,%s=2: - 0 1 0 - 0 1 " % (fence, f["limit"]))
    yield command("HSET", key + ":holders", token, text)
    yield command("ZADD", key + ":leases", ends, token)


def main():
    words = sys.argv[1:]
    count = 0
    if words[0] == "--count":
        count, words = int(words[1]), words[2:]
    name, token = words[:2]
    fields = dict(zip(words[2::2], words[3::2]))
    names = ["%s%05d" % (name, i) for i in range(count)] if count else [name]
    for one in names:
        for line in commands(one, token, fields):
            sys.stdout.buffer.write(line)


if __name__ == "__main__":
    main()
