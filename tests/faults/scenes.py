#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=ci area=supervisor limit=900 plain-only short=--sample
"""Ordinary scripts with real programs, under each form of holding a lock, with each ending (TAP).

usage: scenes.py [--jobs N] [--sample] [FORM/ENDING/ROW]...

The rows are in scenes.txt, and the operands are shell patterns that choose cells.  --sample runs each row that needs
nothing special once, and each pair of a form and an ending at least once.

A cell compares whether the lock is busy after the script's end, and which programs still run.  If a descriptor or the
link ends by itself, util-linux's flock gives the expected result.  Otherwise the row does.  A success must be silent,
a lock that a failure keeps must be reported even with -q, and a result must be in the history when its call returns.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import fnmatch
import itertools
import json
import multiprocessing
import os
import random
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import typing
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from interruptions import Failure, await_survey, await_true, end_descendants, workplace  # noqa: E402
from runner import pace, processes  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.children import DIE_WITH_PARENT, send  # noqa: E402
from tools.program import BUILD, NETFLOCK  # noqa: E402
from tools.servers import HOST, Servers, reserve_port  # noqa: E402

UTIL_LINUX = "/usr/bin/flock"
SETTLE_TIME = 0.5  # netflock gives a process 0.2 s to end or to detach


@dataclasses.dataclass(frozen=True)
class Form:
    call: str = "bash ./job"
    script: str = "{}"  # the row's job takes the place of the braces
    like_flock: bool = False
    records: bool = False


FORMS = {
    "command": Form(call='netflock -q "$LOCK" bash ./job', records=True),
    "--pid": Form(script='netflock acquire -q --pid $$ "$LOCK" >/dev/null || exit\n{}'),
    "descriptor": Form(script='exec 9>"$LOCK"; $FLOCK 9 || exit\n{}', like_flock=True),
    "closed": Form(script='exec 9>"$LOCK"; $FLOCK 9 || exit\n{{\n{}\n}} 9>&-', like_flock=True),
    "link": Form(call='$FLOCK "$LOCK" bash ./job', like_flock=True, records=True),
    "link-o": Form(call='$FLOCK -o "$LOCK" bash ./job', like_flock=True, records=True),
}
# The script's last line, and its status.
ENDINGS = {"success": ("exit 0", 0), "failure": ("exit 1", 1), "term": ("echo $$ >shell; read -r _ <>never", 143)}


@dataclasses.dataclass
class Row:
    job: str = ""
    first: str = ""
    needs: str = ""
    attached: str = ""
    detached: str = ""
    dismissed: str = ""
    daemons: str = ""
    race: str = ""

    def spared(self):
        return sorted(f"{self.detached} {self.dismissed} {self.daemons}".split())

    def programs(self):
        return sorted(self.attached.split() + self.spared())


def read_rows():
    rows = {}
    for line in Path(__file__).with_suffix(".txt").read_text().splitlines():
        key, _, value = line.partition(": ")
        if line.startswith("## "):
            row = rows[line[3:]] = Row()
        elif key in Row.__annotations__:
            setattr(row, key, value)
        elif line and not line.startswith("#"):
            row.job += line + "\n"
    return rows


ROWS = read_rows()


class State(typing.NamedTuple):
    busy: bool
    programs: list


def programs():
    """What runs below this process, except netflock."""
    names = []
    for pid, _ in processes.living():
        with contextlib.suppress(OSError):
            if os.path.realpath(f"/proc/{pid}/exe") != os.path.realpath(NETFLOCK):
                names.append(program_of(pid))
    return sorted(names)


def program_of(pid):
    """/proc hides the executable of an agent that is not dumpable."""
    try:
        return Path(os.readlink(f"/proc/{pid}/exe")).name.rstrip("0123456789.")
    except PermissionError:
        return processes.read(f"{pid}/comm").strip()


class Run:
    """One script.  The calling process is a subreaper and runs nothing else, so its descendants are the script's."""

    url = None

    def __init__(self, root, cell, flock):
        self.form, self.ending, self.row = FORMS[cell[0]], cell[1], ROWS[cell[2]]
        self.directory, self.flock = Path(tempfile.mkdtemp(prefix="run", dir=root)), flock
        self.lock, self.call = str(self.directory / "lock"), None
        self.env = {"PATH": f"{root / 'bin'}:/usr/bin:/usr/sbin:{os.environ['PATH']}", "HOME": str(self.directory),
                    "LOCK": self.lock, "FLOCK": flock, "NETFLOCK_URL": self.url, "NETFLOCK_CONFIG": "/dev/null",
                    "NETFLOCK_JOB": os.environ.get("NETFLOCK_JOB", ""), "npm_config_update_notifier": "false"}

    def __enter__(self):
        for name in "cfg", "sock":
            (self.directory / name).symlink_to(f"../{name}")
        os.mkfifo(self.directory / "never")
        (self.directory / "job").write_text(f"{self.form.script.format(self.row.job)}\n{ENDINGS[self.ending][0]}\n")
        return self

    def __exit__(self, *_):
        end_descendants()

    def said(self):
        return (self.directory / "said").read_text(errors="replace")

    def play(self):
        line = f"{self.row.first}\nexec {self.form.call} >said 2>&1"
        self.call = subprocess.Popen(["env", "--default-signal", "sh", "-c", line], cwd=self.directory, env=self.env,
                                     stdin=subprocess.DEVNULL, start_new_session=True)
        if self.ending == "term":
            self.interrupt()
        await_true("the call does not return", self.end_of_call)
        end = self.end_of_call()
        threading.Timer(SETTLE_TIME * pace.factor(), self.call.wait).start()
        status = end.si_status if end.si_code == os.CLD_EXITED else 128 + end.si_status
        if status != ENDINGS[self.ending][1]:
            raise Failure(f"the call ended with {status}")

    def end_of_call(self):
        """The call is not reaped at once, so that every kernel shows a script's status."""
        return os.waitid(os.P_PID, self.call.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)

    def interrupt(self):
        shell = self.directory / "shell"
        await_true("the script does not reach its end", lambda: shell.exists() and shell.read_text())
        await_true("its programs do not start", lambda: set(self.row.programs()) <= set(programs()))
        if self.flock != UTIL_LINUX:
            await_survey()
        send(signal.SIGTERM, int(shell.read_text()) if self.form.like_flock else self.call.pid)

    def state(self):
        """The lock is tested as the next job would."""
        running = programs()
        next_job = [self.flock, "-n", "-E", "75"] if self.form.like_flock else ["netflock", "-qn"]
        status = subprocess.run([*next_job, self.lock, "true"], env=self.env).returncode
        if status not in (0, 75):
            raise Failure(f"the next job ended with {status}")
        return State(status == 75, running)

    def settle(self, expected, busy=None):
        """Return the state once the EXPECTED programs have run for a while, with the lock BUSY if that is given."""
        until = time.monotonic() + 10 * pace.factor()
        while time.monotonic() < until:
            if programs() == expected and busy in (None, (state := self.state()).busy):
                time.sleep(SETTLE_TIME)
                if self.state() == state:
                    return state
            time.sleep(0.05)
        return self.state()

    def history(self):
        output = subprocess.check_output([NETFLOCK, "history", "--json", self.lock], env=self.env)
        return [run["status"] for run in json.loads(output)]


def state_under_flock(root, cell):
    with Run(root, cell, UTIL_LINUX) as run:
        run.play()
        state = run.settle(run.row.programs())
    if state.programs != run.row.programs():
        raise Failure(f"the row is wrong: under util-linux, the result is {state}")
    return state


def expected_states(root, cell):
    """The usual result, and the other one of a race."""
    form, ending, row = cell[0], cell[1], ROWS[cell[2]]
    if FORMS[form].like_flock:
        state = state_under_flock(root, cell)
        # An interruption stops nothing while a process has the descriptor.
        if ending != "term" or state.busy:
            return [state]
    if ending == "term":
        usual = State(bool(row.detached or row.dismissed and form != "closed"), row.spared())
    else:
        usual = State(ending == "failure" and bool(row.attached), row.programs())
    return [usual, State(False, row.programs())] if row.race else [usual]


def check(run, expected):
    run.play()
    faults = []
    if run.form.records and (statuses := run.history()) != [ENDINGS[run.ending][1]]:
        faults.append(f"when the call has returned, the history has the statuses {statuses}")
    if (state := run.settle(expected[0].programs, expected[0].busy)) not in expected:
        faults.append(f"{state}, expected: {expected}")
    if run.ending == "success" and re.search("^(net)?flock: ", run.said(), re.MULTILINE):
        faults.append("a success is not silent")
    if run.ending == "failure" and state.busy and not run.form.like_flock and "keeping the" not in run.said():
        faults.append("no warning says that the lock is kept")
    return faults


def run_cell(root, cell):
    """Return what went wrong."""
    try:
        expected = expected_states(root, cell)
        with Run(root, cell, str(root / "bin/flock")) as run:
            faults = check(run, expected)
            return faults and [*faults, f"said: {run.said()!r}"]
    except Failure as failure:
        return [str(failure)]


def start_sshd(root, stack):
    """It admits our user with a key of its own.  "h2" is the same server, for a jump through "h"."""
    port, key = reserve_port(stack), root / "key"
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", key], check=True)
    (root / "cfg").write_text(f"Host h h2\nHostName {HOST}\nPort {port}\nIdentityFile {key}\nLogLevel ERROR\n"
                              "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nBatchMode yes\n"
                              "KexAlgorithms curve25519-sha256\n")
    (root / "sshd.conf").write_text(f"ListenAddress {HOST}:{port}\nHostKey {key}\nAuthorizedKeysFile {key}.pub\n"
                                    f"StrictModes no\nPidFile {root}/sshd.pid\nMaxStartups 100\nLogLevel ERROR\n")
    # Its package would have created a user and a directory for the separation of privileges.
    (root / "passwd").write_text(f"root:*:0:0::{root}:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n")
    private = f'mount --bind {root}/passwd /etc/passwd; mount -t tmpfs run /run; mkdir -m755 /run/sshd; exec "$@"'
    sshd = subprocess.Popen([*DIE_WITH_PARENT, "unshare", "-m", "sh", "-ec", private, "sh",
                             BUILD / "sshd", "-Def", root / "sshd.conf"])
    stack.callback(sshd.wait)
    stack.callback(sshd.kill)
    await_true("sshd does not start", (root / "sshd.pid").exists)


def start_logger_socket(root, stack):
    receiver = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    receiver.bind(str(root / "sock"))
    threading.Thread(target=lambda: list(iter(lambda: receiver.recv(1), None)), daemon=True).start()


def choose_cells(options):
    cells = list(itertools.product(FORMS, ENDINGS, ROWS))
    if options.sample:
        pairs, shuffled = list(itertools.product(FORMS, ENDINGS)), random.Random(os.environ.get("TEST_SEED")).sample
        plain = [name for name, row in ROWS.items() if not row.needs]
        cells = [(*pair, name) for pair, name in zip(itertools.cycle(pairs), shuffled(plain, len(plain)))]
    patterns = options.cells or ["*"]
    return [cell for cell in cells if any(fnmatch.fnmatchcase("/".join(cell), pattern) for pattern in patterns)]


def run_all(cells, jobs, root, stack):
    tap, is_root = Tap(), os.getuid() == 0 and "PRETENDED_ROOT" not in os.environ
    possible = [cell for cell in cells if is_root or "root" not in ROWS[cell[2]].needs.split()]
    if any("ssh" in ROWS[cell[2]].needs.split() for cell in possible):
        start_sshd(root, stack)
    start_logger_socket(root, stack)
    context = multiprocessing.get_context("fork")
    with concurrent.futures.ProcessPoolExecutor(jobs, context, processes.adopt_orphans) as pool:
        runs = {cell: pool.submit(run_cell, root, cell) for cell in possible}
        for cell in cells:
            faults = runs[cell].result() if cell in runs else []
            tap.check(not faults, "/".join(cell) + " # skip missing privilege: root" * (cell not in runs), faults)
    return tap.finish() or not cells


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     usage=argparse.SUPPRESS)
    parser.add_argument("--jobs", type=int, default=12)
    parser.add_argument("--sample", action="store_true")
    parser.add_argument("cells", nargs="*")
    options = parser.parse_args()
    with workplace("scenes") as root, Servers(root) as servers, contextlib.ExitStack() as stack:
        (root / "bin/redis-server").symlink_to("/usr/bin/redis-check-rdb")
        Run.url = f"unix://{servers.start(unix=True).address}"
        return run_all(choose_cells(options), options.jobs, root, stack)


if __name__ == "__main__":
    sys.exit(main())
