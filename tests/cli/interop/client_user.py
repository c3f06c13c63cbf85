# SPDX-License-Identifier: MIT
"""A program that uses contrib/client.py, for client.bats:  client_user.py NAME LABEL MODE [OPTION=MS]...

With the lock, it takes flock(2) on the file $TURNS without waiting, and appends "FENCE LABEL" or "0 OVERLAP".

    once    one short turn                      linger  one turn, then the process lives for another ttl
    again   turns until $TURNS.end exists       raise   one turn that ends with an exception
    hold    holds until $TURNS.end exists       blind   like hold, but it never calls check()
    hang    holds forever, in a call into C that blocks all threads
"""
import ctypes
import fcntl
import os
import sys
import time

from client import Lock, LockError

name, label, mode, *options = sys.argv[1:]
options = {key: int(value) for key, value in (option.split("=") for option in options)}
options["scripts"] = os.path.dirname(__file__) + "/../../../build/lua"  # Not those of an installed netflock.
TURNS = os.environ["TURNS"]


def turn():
    with Lock(os.environ["NETFLOCK_URL"], name, **options) as lock, open(TURNS, "a", buffering=1) as turns:
        try:
            fcntl.flock(turns, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            turns.write("0 OVERLAP\n")
        turns.write(f"{lock.fence} {label}\n")
        time.sleep(0.02)
        if mode == "hang":
            ctypes.PyDLL(None).pause()
        if mode == "raise":
            sys.exit(3)
        while mode in ("hold", "blind") and not os.path.exists(TURNS + ".end"):
            if mode == "hold":
                lock.check()
            time.sleep(0.02)


try:
    turn()
    while mode == "again" and not os.path.exists(TURNS + ".end"):
        turn()
    if mode == "linger":
        time.sleep(options["ttl"] / 1000)
except LockError as error:
    sys.exit(f"{type(error).__name__}: {error}")
