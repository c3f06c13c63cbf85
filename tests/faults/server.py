# SPDX-License-Identifier: MIT
"""A private Redis server for chaos.py and sweep.py."""

import ctypes
import os
import shutil
import signal
import socket
import subprocess
import time

TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tools")


def die_with_parent():
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)


class Server:
    """tests/tools/server.sh, and a connection to it that is made anew for each question."""

    def __init__(self, directory):
        self.directory, self.socket = directory, os.path.join(directory, "s")
        self.append = ["--appendonly", "yes", "--appendfsync", "no"]
        self.process = subprocess.Popen(["bash", os.path.join(TOOLS, "server.sh"), directory, *self.append],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
        self.wait()

    def pid(self):
        with open(os.path.join(self.directory, "pid"), encoding="utf-8") as f:
            return int(f.read())

    def ask(self, *words):
        """The reply in Python's terms; None if there is none within a second."""
        try:
            with socket.socket(socket.AF_UNIX) as s:
                s.settimeout(1)
                s.connect(self.socket)
                text = [w if isinstance(w, bytes) else str(w).encode() for w in words]
                s.sendall(b"*%d\r\n" % len(text) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in text))
                with s.makefile("rb") as f:
                    return self.value(f)
        except (OSError, ValueError):
            return None

    def value(self, f):
        line = f.readline()
        kind, text = line[:1], line[1:-2]
        if kind == b"*":
            return [self.value(f) for _ in range(int(text))]
        if kind == b"$":
            return f.read(int(text) + 2)[:-2] if text != b"-1" else None
        return int(text) if kind == b":" else text

    def wait(self):
        until = time.monotonic() + 20
        while self.ask("PING") != b"PONG":
            if time.monotonic() > until:
                raise RuntimeError("the server does not start: " + self.directory)
            time.sleep(0.01)

    def restart(self, away, forget):
        old = self.pid()
        os.kill(old, signal.SIGKILL)
        time.sleep(away)
        if forget:
            shutil.rmtree(os.path.join(self.directory, "appendonlydir"), ignore_errors=True)
        with open(os.path.join(self.directory, "control"), "w", encoding="utf-8") as f:
            f.write("start " + " ".join(self.append) + "\n")
        while self.pid() == old:
            time.sleep(0.005)
        self.wait()

    def holders(self, lock):
        """[(pid of the front, state)]"""
        texts = [self.ask("GET", f"netflock:{{{lock}}}") or b""]
        texts += (self.ask("HGETALL", f"netflock:{{{lock}}}:holders") or [])[1::2]
        # "2 STATE FENCE ENDS ..."; the process is the first text that is a number.
        held = [text for text in texts if text[2:3] in (b"h", b"p", b"r")
                and int(text.split(b" ")[3]) > time.time() * 1000]
        return [(int(next(part for part in text.split(b"\0")[1:] if part.isdigit())), text[2:3].decode())
                for text in held]

    def stop(self):
        os.kill(self.pid(), signal.SIGCONT)
        with open(os.path.join(self.directory, "control"), "w", encoding="utf-8") as f:
            f.write("quit\n")
        self.process.wait()
