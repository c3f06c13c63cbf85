# SPDX-License-Identifier: MIT
"""How slow this machine is just now, next to the idle one on which every bound holds as it stands.

    pace = Pace(file, scale)     measures; pace.factor is 1 there, up to CAP elsewhere, times SCALE (a sanitizer's)
    pace.look()                  call it often: it measures again every few seconds

FILE holds the greatest factor of the last WINDOW seconds, so that a test that asks for a bound after the fact gets one for what the
machine has needed meanwhile; and what it is made of: how much longer work takes, and by how many ms somebody was woken up late, then
and since the beginning: what must live through the next time needs room for that.
Others' load counts, and so does what the suite itself does to the machine: that is allowed for.
A job in Python asks factor(); one in bash "stretch" or "lasting" (tests/lib/bats/common.bash).

The factor is for time bounds, and never excuses an overlap.  FILE.stalls gets a line for each stall: the ms by which it exceeded
a usual late wake-up.
"""

import contextlib
import os
import subprocess
import threading
import time

# Milliseconds on the idle machine.  While others run a wake-up comes a turn or two late, and where nobody does a processor has
# to be woken for a round trip: bounds leave room for that much.
IDLE = {"fork and exec": 0.6, "assertion": 0.4, "round trip": 0.5, "late wake-up": 8.0}
OWN_LOAD = 2.0  # so much longer everything takes while the suite runs, on the idle machine, too
CAP = 16.0  # the greatest factor before SCALE: what a stall of about 300 ms yields
WINDOW = 15.0
PERIOD = 2.0
FILE, FIRST = os.environ.get("NETFLOCK_TIME_FACTOR_FILE"), float(os.environ.get("NETFLOCK_TIME_FACTOR", "1"))
ASSERTIONS = """f() { echo "$1"; }
began=${EPOCHREALTIME/[.,]/}
for i in {1..10}; do x=$(f "$i"); [ "$x" = "$i" ]; done
echo $((${EPOCHREALTIME/[.,]/} - began))"""


def timed(act):
    began = time.monotonic()
    act()
    return (time.monotonic() - began) * 1e3


def fork_and_exec():
    return timed(lambda: [os.waitpid(os.posix_spawn("/bin/true", ["true"], {}), 0) for _ in range(10)]) / 10


def assertion():
    """A bash function in a command substitution, and a comparison."""
    return int(subprocess.run(["bash", "-c", ASSERTIONS], check=True, stdout=subprocess.PIPE).stdout) / 1e4


def round_trip():
    """To a process that answers."""
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as server:
        return sorted(timed(lambda: server.stdin.write(b"?") and server.stdout.read(1)) for _ in range(21))[10]


def late_wake_up():
    """The worst of some."""
    return max(timed(lambda: time.sleep(0.01)) - 10 for _ in range(10))


MEASURES = {"fork and exec": fork_and_exec, "assertion": assertion, "round trip": round_trip, "late wake-up": late_wake_up}


def factor(for_spent_time=False):
    """For a job of the suite: as it is just now; for time that is spent, without late wake-ups."""
    if not FILE:
        return FIRST
    with open(FILE, encoding="ascii") as f:
        return float(f.read().split()[1 if for_spent_time else 0])


def lateness(ms):
    """The factor that a wake-up makes that came so late: a bound of 100 ms is for five of them, one after the other."""
    return 1 + max(0, ms - IDLE["late wake-up"]) / 20


def slowness():
    return max(fork_and_exec() / IDLE["fork and exec"], assertion() / IDLE["assertion"])


class Pace:
    def __init__(self, file, scale):
        self.file, self.scale = file, scale
        self.seen = []  # (when, how much longer work takes, ms of a late wake-up) of the last WINDOW seconds
        self.worst, self.stall = 1.0, 0
        self.guard = threading.Lock()
        # Twice: what happens once is no slowness.
        self.needs = {what: min(measure(), measure()) for what, measure in MEASURES.items()}
        self.last = max(ms / IDLE[what] for what, ms in self.needs.items() if what != "late wake-up")
        self.add(self.last, self.needs["late wake-up"])
        self.measured = time.monotonic()
        threading.Thread(target=self.watch, daemon=True).start()

    def __str__(self):
        needs = ", ".join(f"{what} {ms:.3g} ms" for what, ms in self.needs.items())
        return f"this machine needs: {needs}; times are stretched by {self.factor:.2f}"

    def add(self, slow, late):
        with self.guard:
            self.note(slow, late)

    def note(self, slow, late):
        now = time.monotonic()
        # What is hardly more than 1 is the measuring.
        self.seen = [one for one in self.seen if now - one[0] < WINDOW] + [
            (now, min(slow, CAP) if slow > 1.3 else 1.0, late if lateness(late) > 1.3 else 0)]
        slow, late = (max(one[i] for one in self.seen) for i in (1, 2))
        self.factor = max(slow, min(lateness(late), CAP)) * self.scale
        self.worst, self.stall = max(self.worst, self.factor / self.scale), max(self.stall, late)
        with open(self.file + ".new", "w", encoding="ascii") as f:
            f.write(f"{self.factor:.2f} {slow * self.scale:.2f} {late:.0f} {self.stall:.0f}\n")
        os.replace(self.file + ".new", self.file)

    def watch(self):
        """Notices late wake-ups, also while something else is measured or a job judged."""
        with contextlib.suppress(OSError):  # until the file's directory is gone
            while True:
                late = timed(lambda: time.sleep(0.02)) - 20
                if lateness(late) > 1:
                    with open(self.file + ".stalls", "a", encoding="ascii") as f:
                        print(round(late - IDLE["late wake-up"]), file=f)
                if lateness(late) > 1.3 and late > self.seen[-1][2]:
                    self.add(1.0, late)

    def look(self):
        if time.monotonic() - self.measured >= PERIOD:
            before, self.last = self.last, slowness() / OWN_LOAD
            self.add(min(before, self.last), 0)
            self.measured = time.monotonic()
