#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=ci area=crontab early plain-only namespaces long='150 $SEED'
"""Run random crontabs under Debian's cron and under netflock --crontab, and compare what the shells get.  Prints TAP.

usage: syntax.py [COUNT [FIRST_SEED]]     (default: 8 and 0; as root, or through tests/run)

Each start records the shell's arguments, environment, directory and standard input, and the minute.  With --as-cron,
jobs also print, and each mail records its recipients, its body and the minute.  These differences are meant:
  - Without --as-cron, cron's identical starts in one minute count as one, and HOME does not set the directory.
  - A job inherits netflock's environment and directory, and gets NETFLOCK_*.
  - cron removes only one blank after a user field, and leaves the others for the shell to skip.
  - cron ignores CRON_TZ, and a whole file with a bad line or with "NAME=", so the crontabs have none of these.
"""

import collections
import dataclasses
import datetime
import fcntl
import os
import random
import re
import sys
import zoneinfo

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
from compare import NICKNAMES, random_field  # noqa: E402
from hosts import CRONTAB, Cron, CronPass, Host, Loop, Simulation, wait_for  # noqa: E402
from model import MINUTE, utc  # noqa: E402
from runner.tap import Tap  # noqa: E402

# A real shell reads this file with ".".  As the SHELL itself, it accepts any text as a command.
RECORDER = "/etc/record"
SEPARATOR = "\x1e"
RECORD = """#!/bin/sh
LD_PRELOAD= /bin/cat /proc/$$/cmdline /etc/separator /proc/$$/environ /etc/separator - /etc/separator >/run/record.$$
pwd -P >>/run/record.$$
echo "start $$ -1" >>/run/events
"""
PRINT = '[ -z "$A" ] || { printf "%s\\n" "$A" . ""; echo "$HOME" >&2; echo end; }\n'
SENDMAIL = """#!/bin/sh
LD_PRELOAD= /bin/cat /proc/$$/cmdline /etc/separator - >/run/record.$$
echo "mail $$ 0" >>/run/events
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
            "MAILTO": ("", "ops", "a@example.com,b"), "SHELL": ("/bin/sh", "/bin/bash", RECORDER, RECORDER)}

Start = collections.namedtuple("Start", "minute arguments input variables directory")
Mail = collections.namedtuple("Mail", "minute recipients body")


@dataclasses.dataclass
class Case:
    text: str
    copy: str  # what netflock reads
    user_field: bool = False
    kind: type = CronPass
    zone: str = "UTC"
    time: str = TIMES[0]  # the middle one of five minutes
    as_cron: bool = False
    play: object = Simulation.run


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
                TIMES[seed % len(TIMES)], as_cron=seed // 4 % 2 == 1)


def read_start(machine, minute, parts):
    arguments, environment, text, directory = parts
    inherited = ("NETFLOCK_", "PWD=", "FAKETIME_SHARED=", *(f"{name}=" for name in machine.faketime))
    variables = sorted(entry for entry in environment.split("\0")[:-1] if not entry.startswith(inherited))
    *shell, command = arguments.split("\0")[:-1]
    if machine.host.name == "cron":
        command = command.lstrip(" \t")
    return Start(minute, (*shell, command), text, tuple(variables), directory if machine.host.as_cron else None)


def read_mail(minute, parts):
    arguments, (header, body) = parts[0].split("\0")[2:-1], parts[1].split("\n\n", 1)
    lists = [word for previous, word in zip(["", *arguments], arguments) if word[0] != "-" and previous != "-f"]
    if "-t" in arguments:
        lists += re.findall("^To:(.*)", header, re.M)
    return Mail(minute, tuple(address.strip() for each in lists for address in each.split(",")), body)


def read_records(machine, events):
    for event in events:
        if event.host == machine.host.name and event.kind in ("start", "mail"):
            record = (machine.root / f"run/record.{event.job}").read_bytes().decode(errors="surrogateescape")
            minute, parts = utc(event.clock - event.clock % MINUTE), record.split(SEPARATOR)
            yield read_start(machine, minute, parts) if event.kind == "start" else read_mail(minute, parts)


def run(case):
    """Return the starts and mails under cron, those under netflock, and netflock's complaints."""
    middle = int(datetime.datetime.fromisoformat(case.time).replace(tzinfo=zoneinfo.ZoneInfo(case.zone)).timestamp())
    with Simulation(case.zone, middle - 150, middle + 150) as simulation:
        simulation.start_server()
        cron, netflock = (simulation.add(kind, Host(name, as_cron=case.as_cron))
                          for kind, name in ((Cron, "cron"), (case.kind, "netflock")))
        cron.write("etc/cron.d/shop" if case.user_field else "var/spool/cron/crontabs/root", case.text, 0o600)
        netflock.write(CRONTAB, case.copy)
        for machine in (cron, netflock):
            machine.write(RECORDER[1:], RECORD + PRINT * case.as_cron, 0o755)
            machine.write("usr/sbin/sendmail", SENDMAIL, 0o755)
            machine.write("etc/separator", SEPARATOR)
        case.play(simulation)
        expected, seen = (collections.Counter(read_records(machine, simulation.events)) for machine in (cron, netflock))
    # A loop also logs the lines of its jobs; cli/crontab/crontab_mail checks which.
    logs = case.as_cron and case.kind is Loop
    complaints = [event for event in simulation.complaints() if not (logs and str(event.value).startswith("shop/"))]
    return expected if case.as_cron else collections.Counter(set(expected)), seen, complaints


def check(tap, name, case):
    """Return the numbers of starts and mails under cron."""
    expected, seen, faults = run(case)
    faults += [f"only under cron: {record}" for record in sorted(expected - seen)]
    faults += [f"only under netflock: {record}" for record in sorted(seen - expected)]
    faults += [] if expected else ["cron has started nothing"]
    tap.check(not faults, name, [*faults[:12], case.text])
    return collections.Counter(map(type, expected.elements()))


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


def check_as_cron_control(tap):
    text = f"A=x\nHOME=/run\nMAILTO=ops\n0 * * * * . {RECORDER}\n"
    copy = f"A=x\nHOME=/etc\nMAILTO=dev\n1 * * * * . {RECORDER}\n"
    expected, seen, _ = run(Case(text, copy, as_cron=True))
    equal = [name for one, other in zip(expected, seen) for name, a, b in zip(one._fields, one, other) if a == b]
    tap.check(len(expected) == len(seen) == 2 and equal == ["arguments", "input"],
              "the comparison finds a difference in the directory, and in each part of a mail", [expected, seen])


def check_as_cron_lines(tap):
    text = f"""0 * * * * . {RECORDER}; exit 1
        A=text
        1 * * * * . {RECORDER}; exit 2
        HOME=/run
        MAILTO=a@example.com,b
        0 * * * * . {RECORDER} # three times
        0 * * * * . {RECORDER} # three times
        @hourly . {RECORDER} # three times
        59,0 * * * * . {RECORDER} # twice in one of three minutes
        0,1 * * * * . {RECORDER} # twice in one of three minutes
        MAILTO=""
        0 * * * * . {RECORDER} # three times\n"""
    counts = check(tap, "with --as-cron, repeated lines, HOME, MAILTO and exit statuses have cron's effects",
                   Case(text, text, as_cron=True))
    tap.check(counts == {Start: 10, Mail: 8}, "cron has started and mailed each of those lines", [counts])


def await_mail(simulation, machine, minutes):
    """Wait until each of MINUTES has had its two starts and its mail."""
    def arrived():
        simulation.events += [dataclasses.replace(event, clock=machine.resumed) for event in machine.new_events()]
        kinds = [event.kind for event in simulation.events if event.host == machine.host.name]
        return kinds.count("start") >= 2 * minutes and kinds.count("mail") >= minutes

    wait_for(arrived, f"{machine.host.name} has started both jobs and mailed the short one's output {minutes} times")


def play_overlap(simulation):
    """A job that waits for the lock on /run/overlap runs until the last minute."""
    simulation.run(simulation.begin + MINUTE)  # the server learns of the jobs
    simulation.servers.advance(simulation.end)  # a later step would expire the leases
    gates = [simulation.enter_context(open(machine.root / "run/overlap", "w")) for machine in simulation.machines]
    for gate in gates:
        fcntl.flock(gate, fcntl.LOCK_EX)
    for minutes in (1, 2, 3):
        simulation.run(simulation.begin + (1 + minutes) * MINUTE)
        for machine in simulation.machines:
            await_mail(simulation, machine, minutes)
    for gate in gates:
        os.unlink(gate.name)
        gate.close()
    simulation.run()


def check_overlap(tap):
    text = (f"A=text\n59,0,1 * * * * exec 9</run/overlap; . {RECORDER}; flock -s 9; echo long\n"
            f"59,0,1 * * * * . {RECORDER}\n")
    check(tap, "with --as-cron, three runs of a line overlap, and each mail is sent when its own job ends",
          Case(text, text, as_cron=True, play=play_overlap))


def main(count=8, first=0):
    tap, counts = Tap(timed=True), collections.Counter()
    check_control(tap)
    check_rare_lines(tap)
    check_as_cron_control(tap)
    check_as_cron_lines(tap)
    check_overlap(tap)
    for seed in range(first, first + count):
        case = random_case(seed)
        file = "a file of cron.d" if case.user_field else "a user's crontab"
        effects = "starts and mails under --as-cron" if case.as_cron else "starts"
        counts += check(tap, f"seed {seed}: {file} has cron's {effects}, with passes from {case.kind.form}", case)
    tap.note(f"{count} random crontabs of {LINES} lines, {counts[Start]} starts, {counts[Mail]} mails")
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
