#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Run random crontabs under Debian's cron and under netflock --crontab, and compare what the shells get.  Prints TAP.

usage: syntax.py [COUNT [FIRST_SEED]]     (default: 8 and 0; as root, or through tests/run)

Each start records the shell's arguments, environment and standard input, and the minute.  These differences are meant:
  - Lines with the same command and variables are one job, so cron's identical starts in one minute count as one.
  - A job inherits netflock's environment and directory, and gets NETFLOCK_*.
  - cron removes only one blank after a user field, and leaves the others for the shell to skip.
  - cron ignores CRON_TZ, and a whole file with a bad line or with "NAME=", so the crontabs have none of these.
"""

import collections
import dataclasses
import datetime
import os
import random
import sys
import zoneinfo

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from compare import NICKNAMES, random_field  # noqa: E402
from hosts import CRONTAB, Cron, CronPass, Host, Loop, Simulation  # noqa: E402
from model import MINUTE, utc  # noqa: E402
from runner.tap import Tap  # noqa: E402

# A real shell reads this file with ".".  As the SHELL itself, it accepts any text as a command.
RECORDER = "/etc/record"
SEPARATOR = "\x1e"
RECORD = """#!/bin/sh
LD_PRELOAD= /bin/cat /proc/$$/cmdline /etc/separator /proc/$$/environ /etc/separator - >/run/record.$$
echo "start $$ -1" >>/run/events
"""
LINES = 40
ZONES = ("UTC", "Europe/Berlin", "America/New_York", "Asia/Kathmandu")
# All nicknames are due at the first of these local times, and the others tell them apart.
TIMES = ("2023-01-01 00:00", "2025-01-01 00:00", "2024-03-01 00:00", "2025-06-15 00:00", "2024-02-29 00:00",
         "2025-08-12 13:00", "2025-11-07 09:30")
PIECES = (*"%%\\\\  \t\"'#=$`;&|<>(){}*~,a7é", "\\%", "\\%", "\\\\", "\\\\%", "\\n", "$A", "${HOME}", "word", "root")
PREFIXES = ("", "", "", "cd / && ", "X=1; ", "X='a  b'\t", "(:) ; ", "{ :; }; ", "[ -d / ] && ", "/bin/true; ", "\\")
PROGRAMS = ("7z", "backup", "./run", "~/bin/run", "$HOME/run", '"/opt/my app/run"', "A=b", "rooted")
VARIABLES = ("A", "A", "AB", "a", "_b2", "a.b", "LOGNAME", "USER")
SETTINGS = {"PATH": ("/bin", "/opt/my bin:/usr/bin", "$PATH:~/bin"), "HOME": ("/run", "/etc"), "TZ": ("Asia/Tokyo",),
            "MAILTO": ("", "ops"), "SHELL": ("/bin/sh", "/bin/bash", RECORDER, RECORDER)}

Start = collections.namedtuple("Start", "minute arguments input variables")


@dataclasses.dataclass
class Case:
    text: str
    copy: str  # what netflock reads
    user_field: bool = False
    kind: type = CronPass
    zone: str = "UTC"
    time: str = TIMES[0]  # the middle one of five minutes


class Writer:
    """Writes random lines that cron accepts."""

    def __init__(self, rng, user_field):
        self.rng, self.user_field = rng, user_field
        self.shell, self.commands = "/bin/sh", []

    def blanks(self):
        return self.rng.choice((" ", " ", " ", "\t", "   ", " \t "))

    def padding(self):
        return self.rng.choice(("", "", self.blanks()))

    def text(self):
        return "".join(self.rng.choices(PIECES, k=self.rng.randrange(12)))

    def comment(self):
        return self.rng.choice(("", f"#{self.text()}", "#A=1", f"# * * * * * . {RECORDER}", "# continued \\"))

    def assignment(self, name, value):
        bare = value.strip()[:1] not in ("", "'", '"')
        quote, name_quote = self.rng.choice(["'", '"'] + ["", ""] * bare), self.rng.choice(["'", '"'] + [""] * 8)
        value = quote + value.replace(quote, "") + quote
        return f"{name_quote}{name}{name_quote}{self.padding()}={self.padding()}{value}{self.padding()}"

    def variable(self):
        quote = self.rng.choice(("", "", "", "'", '"'))
        value = self.padding() + quote + self.text() + quote + self.padding()
        return self.assignment(self.rng.choice(VARIABLES), value)

    def setting(self):
        name = self.rng.choice([*SETTINGS, "SHELL", "SHELL"])
        value = self.rng.choice(SETTINGS[name])
        if name == "SHELL":
            self.shell = value
        return self.assignment(name, value)

    def times(self):
        if self.rng.random() < 0.25:
            return [self.rng.choice(NICKNAMES)]
        minute = self.rng.choice(("0,30", "*/2", "1-59/2", "29,59", random_field(self.rng, 0)))
        return [minute, *(random_field(self.rng, field) if self.rng.random() < 0.25 else "*" for field in range(1, 5))]

    def command(self):
        if self.commands and self.rng.random() < 0.2:
            return self.rng.choice(self.commands)
        rest = f"{self.rng.getrandbits(32):x}{self.text()}{self.padding()}"
        if self.shell == RECORDER:
            return self.rng.choice(PROGRAMS) + self.blanks() + rest
        end = self.rng.choice((" #", "%"))  # a real shell must not run the rest
        self.commands.append(f"{self.rng.choice(PREFIXES)}.{self.blanks()}{RECORDER}{end}{rest}")
        return self.commands[-1]

    def job(self):
        return "".join(word + self.blanks() for word in self.times() + ["root"] * self.user_field) + self.command()

    def line(self):
        write, = self.rng.choices((self.job, self.variable, self.setting, self.comment), (10, 5, 3, 2))
        return self.padding() + write() + "\n"


def random_case(seed):
    rng = random.Random(seed)
    writer = Writer(rng, user_field=seed % 2 == 1)
    text = "".join(writer.line() for _ in range(LINES))
    copy = rng.choice((text, text, text[:-1], "\ufeff" + text.replace("\n", "\r\n")))
    return Case(text, copy, writer.user_field, (CronPass, Loop)[seed // 2 % 2], rng.choice(ZONES),
                TIMES[seed % len(TIMES)])


def read_start(machine, event):
    record = (machine.root / f"run/record.{event.job}").read_bytes().decode(errors="surrogateescape")
    arguments, environment, text = record.split(SEPARATOR)
    inherited = ("NETFLOCK_", "PWD=", "FAKETIME_SHARED=", *(f"{name}=" for name in machine.faketime))
    variables = sorted(entry for entry in environment.split("\0")[:-1] if not entry.startswith(inherited))
    *shell, command = arguments.split("\0")[:-1]
    if machine.host.name == "cron":
        command = command.lstrip(" \t")
    return Start(utc(event.clock - event.clock % MINUTE), (*shell, command), text, tuple(variables))


def run(case):
    """Return the starts under cron, those under netflock, and netflock's complaints."""
    middle = int(datetime.datetime.fromisoformat(case.time).replace(tzinfo=zoneinfo.ZoneInfo(case.zone)).timestamp())
    with Simulation(case.zone, middle - 150, middle + 150) as simulation:
        simulation.start_server()
        cron, netflock = simulation.add(Cron, Host("cron")), simulation.add(case.kind, Host("netflock"))
        cron.write("etc/cron.d/shop" if case.user_field else "var/spool/cron/crontabs/root", case.text, 0o600)
        netflock.write(CRONTAB, case.copy)
        for machine in (cron, netflock):
            machine.write(RECORDER[1:], RECORD, 0o755)
            machine.write("etc/separator", SEPARATOR)
        simulation.run()
        expected, seen = ([read_start(machine, event) for event in simulation.events
                           if (event.kind, event.host) == ("start", machine.host.name)] for machine in (cron, netflock))
    return collections.Counter(set(expected)), collections.Counter(seen), simulation.complaints()


def check(tap, name, case):
    """Return the number of starts under cron."""
    expected, seen, faults = run(case)
    faults += [f"only under cron: {start}" for start in sorted(expected - seen)]
    faults += [f"only under netflock: {start}" for start in sorted(seen - expected)]
    faults += [] if expected else ["cron has started nothing"]
    tap.check(not faults, name, [*faults[:12], case.text])
    return len(expected)


def check_control(tap):
    """netflock gets a copy with one difference, which must show in that part of the start alone."""
    text = f"A=' x'\n0 * * * * . {RECORDER} #a\\%b%c%d\n"
    edits = {"minute": ("0 *", "1 *"), "arguments": ("\\%", ""), "input": ("c%", "c\\%"), "variables": ("'", "")}
    for part, edit in edits.items():
        (expected,), (seen,), _ = run(Case(text, text.replace(*edit)))
        differing = [name for name in Start._fields if getattr(expected, name) != getattr(seen, name)]
        tap.check(differing == [part], f"the comparison finds a difference in the {part}", [expected, seen])


def check_rare_lines(tap):
    text = f"SHELL={RECORDER}\n@daily root > shop.log\n@daily root 2>/dev/null backup\n@daily root <list sort\n"
    check(tap, "a command may begin with a redirection after the user field", Case(text, text, user_field=True))
    text = f'SHELL={RECORDER}\n0 * * * * echo "$(ls "a b")"\n1 * * * * echo "$(ls "a  b")"\n'
    check(tap, "commands that differ in the blanks within nested quotes stay different", Case(text, text))


def main(count=8, first=0):
    tap, starts = Tap(timed=True), 0
    check_control(tap)
    check_rare_lines(tap)
    for seed in range(first, first + count):
        case = random_case(seed)
        file = "a file of cron.d" if case.user_field else "a user's crontab"
        starts += check(tap, f"seed {seed}: {file} has cron's starts, with passes from {case.kind.form}", case)
    tap.note(f"{count} random crontabs of {LINES} lines, {starts} starts")
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
