#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor limit=700 plain-only short=--sample
"""Every form of holding a lock, stopped in every way, with every kind of workload (TAP).

usage: interruptions.py [--rounds N] [--jobs N] [--defaults] [--[no-]old-kernel] [--sample] [FORM/STOP/WORKLOAD]...

The operands are shell patterns that choose cells.  --defaults uses the default lease and grace instead of short ones.
--old-kernel withholds the exit status of a script, as Linux 6.1 does from all but root.
It is the default before 6.15.
--sample runs each pair of a stop and a workload in only one form.  The forms are shuffled, so each run has other cells.

In each cell a second job waits for the lock.  The oracle is outside netflock: the workers write down the time as they
work, the second job writes down when it started, and no worker's time may be later.  The second job must also get the
lock without help, except where the manual says that a survivor keeps it.  Where an old kernel cannot show that the
script was killed, its detached step must run on as a service, without the lock.

The job also has bystanders.  An interruption must leave all of them alive; a reset or a lost lease only those that have
left a script or a descriptor.
"""

import argparse
import concurrent.futures
import contextlib
import fnmatch
import itertools
import math
import multiprocessing
import os
import random
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from runner import pace, processes  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.children import send  # noqa: E402
from tools.overlap import Section, overlaps  # noqa: E402
from tools.program import NETFLOCK, TOOLS  # noqa: E402
from tools.servers import Servers  # noqa: E402

# The command line that starts the script ./job under the lock $LOCK.
FORMS = {
    "command": 'netflock "$LOCK" sh ./job',
    "-c": "netflock \"$LOCK\" -c '. ./job'",
    "--pid": "sh -c '. ./before; netflock acquire --pid $$ \"$LOCK\" >/dev/null || exit; . ./job'",
    "release": "bash -c '. ./before; token=$(netflock acquire --pid $$ \"$LOCK\") || exit; "
               "trap \"netflock release $LOCK $token\" EXIT; . ./job'",
    "descriptor": "sh -c '. ./before; exec 9>\"$LOCK\"; netflock 9 || exit; . ./job'",
    "link": 'flock "$LOCK" sh ./job',
    # Only for LOSSES.  If another program signals the script, its unlock frees the lock, as under flock(1).
    "unlock": "bash -c '. ./before; exec 9>\"$LOCK\"; netflock 9 || exit; "
              "trap \"sleep 0.1; flock -u 9\" EXIT; . ./job'",
}
# The step that the script is running when it is stopped.  The link's descriptor is 3.
WORKLOADS = {
    "pipeline": "worker clean progress | worker plain progress",
    "substitution": "x=$(worker clean progress)",
    "cleanup": "worker clean progress",
    "ignore": "worker ignore progress",
    "group": "timeout 100 worker clean progress",
    "session": "setsid worker clean progress",
    "closed-session": "setsid worker clean progress >log 2>&1 3>&- 9>&-",
    "nohup": "nohup worker clean progress >log 2>&1",
    "trap": "bash ./backup",
    "forks": "worker fork progress",
    "closed": "worker ignore progress 3>&- 9>&-",
    "closed-forks": "worker fork progress 3>&- 9>&-",
    "closed-polled": "worker clean progress 3>&- 9>&- & while kill -0 $!; do sleep 3; done; true",
    "followed": "nohup worker clean progress >log 2>&1 3>&- 9>&- & tail --pid=$! -f /dev/null; true",
    "playbook": "perl ./playbook 3>&- 9>&-",
    "sudo": f"sudo {shlex.quote(str(TOOLS / 'worker'))} clean progress",
    "unkillable": "setpriv --reuid 0 --inh-caps -all --ambient-caps -all worker ignore progress 3>&- 9>&-",
}
# "unkillable" emulates the sudo of a plain user, who may start a process of root's but not signal it.
CAPABILITIES = "-all,+setuid,+dac_override"
PLAIN_USER = f"setpriv --reuid 65534 --inh-caps {CAPABILITIES} --ambient-caps {CAPABILITIES} "
NEED_ROOT = ("sudo", "unkillable")
# A worker that ignores HUP runs as under nohup.
DETACHED = ("ignore", "closed", "session", "closed-session", "nohup", "followed", "playbook")
# Of those, these have no parent but the script.
DIRECTLY_DETACHED = ("ignore", "closed", "session", "closed-session", "nohup", "unkillable")
FAILURES = ("fail", "fail-reset")
TERMINAL_STOPS = ("ctrl-c", "hangup")
LOSSES = ("reset", "lost-lease")
# Nothing can stop that process, or keep the lock for it.
IMPOSSIBLE = ("lost-lease", "unkillable")

# How each bystander is started.  It survives TERM and INT, so netflock would have to KILL it.
BYSTANDER = "#!/bin/sh\ntrap '' TERM INT; echo $$ >$1.pid; exec sleep 600\n"
OLDER = {"older": "nohup {} &", "filter": "(trap '' HUP; exec {}) &"}
SERVICES = {"daemon": "setsid -f {}", "orphan": "(nohup {} &)"}
# These leave only a job whose shell has the lock's descriptor, and would otherwise keep the lock.
DISMISSED = {"session": "setsid {} &", "service": "nohup {} &"}
BY_PID = ("--pid", "release")
WITH_DESCRIPTOR = ("descriptor", "link")
IN_PROCESS_GROUP = {"older", "filter", "service", "orphan"}


def start_lines(bystanders):
    return "".join(line.format(f"bystander {name} >/dev/null 2>&1 3>&- 9>&-") + "\n"
                   for name, line in bystanders.items())


# A cold backup.  A second signal would end bash within its trap, before the restart.  It needs the guard
# against HUP even without netflock, because the terminal's shell and the kernel each send one.
BACKUP = f"""trap 'trap "" HUP; exit 1' HUP
trap 'sleep 0.3 && {start_lines({"restarted": "setsid -f {} </dev/null"})}' EXIT
worker clean progress & wait
"""

# Like ansible-playbook, it forks a worker that detaches as a daemon does, and polls for its end.
PLAYBOOK = """use POSIX;
unless ($child = fork) { setsid; open STDIN, "+</dev/null"; system qw(worker clean progress); exit }
select undef, undef, undef, 0.05 until waitpid $child, WNOHANG;
"""


STOPS = {
    "term-group": lambda cell: os.killpg(cell.job.pid, signal.SIGTERM),
    "timeout": lambda cell: os.kill(cell.job.pid, signal.SIGALRM),  # as when its time is up
    "ctrl-c": lambda cell: os.write(cell.terminal.fileno(), b"\x03"),
    "hangup": lambda cell: cell.terminal.close(),
    "term-all": lambda cell: send(signal.SIGTERM, *sorted(cell.processes(), key=lambda pid: pid != cell.job.pid)),
    "kill-group": lambda cell: os.killpg(cell.job.pid, signal.SIGKILL),
    "kill-shell": lambda cell: send(signal.SIGKILL, int(cell.read("shell"))),
    "kill-pattern": lambda cell: cell.kill_matching("./job"),
    "fail": lambda cell: cell.fail(),
    "fail-reset": lambda cell: (cell.fail(), cell.reset()),
    "reset": lambda cell: cell.reset(),
    "lost-lease": lambda cell: cell.server.probe("ACL", "DELUSER", cell.directory.name),
}


class Failure(Exception):
    pass


def await_true(what, condition, seconds=45):
    until = time.monotonic() + seconds * pace.factor()
    while not condition():
        if time.monotonic() > until:
            raise Failure(what)
        time.sleep(0.02)


def await_survey():
    """Surveys show in the bytes that the keeper's main thread has read.  The second began after this call."""
    keeper = next(pid for pid, words in processes.living() if words.startswith("lock-"))

    def count():
        return int(Path(f"/proc/{keeper}/task/{keeper}/io").read_text().split()[1])

    def has_surveyed():
        return count() > before + 100 and ") S " in Path(f"/proc/{keeper}/stat").read_text()

    for _ in range(2):
        before = count()
        await_true("no survey", has_surveyed)


def end_descendants():
    while left := processes.living():
        send(signal.SIGKILL, *[pid for pid, _ in left])
    with contextlib.suppress(ChildProcessError):
        while os.wait():
            pass


class Contest:
    """A job in DIRECTORY, and the next one, which waits for its lock.  ROOT is a workplace()."""

    def __init__(self, server, root, directory):
        self.server, self.directory, self.lock = server, directory, str(directory / "lock")
        self.next = None
        self.env = {"PATH": f"{root / 'bin'}:{TOOLS}:{os.environ['PATH']}", "LOCK": self.lock,
                    "NETFLOCK_URL": f"unix://{server.address}", "NETFLOCK_CONFIG": "/dev/null", "HISTFILE": "",
                    "NETFLOCK_JOB": os.environ.get("NETFLOCK_JOB", ""), "TERM": "dumb"}

    def read(self, name):
        path = self.directory / name
        return path.read_text(errors="replace") if path.exists() else ""

    def times(self, name):
        return [int(word) / 1e9 for word in self.read(name).split()]

    def queue_next(self, *options, then=""):
        """The next job writes down when it starts, and runs the commands THEN."""
        await_true("the job did not start", lambda: self.read("progress"))
        self.next = subprocess.Popen([NETFLOCK, *options, self.lock, "-c", f"boottime >next; {then}"],
                                     cwd=self.directory, env=self.env)
        await_true("the next job did not queue", lambda: self.server.probe("ZCARD", f"netflock:{{{self.lock}}}:queue"))

    def overlap(self):
        """Return a complaint if a worker has worked since the next job started, and otherwise ""."""
        sections = Section(-math.inf, max(self.times("progress"))), Section(self.times("next")[0], math.inf)
        return "".join(f"the job worked {each.overrun * 1e3:.1f} ms into the next one" for each in overlaps(sections))

    def reset(self, *options):
        subprocess.run([NETFLOCK, "reset", "-q", *options, self.lock], env=self.env, check=True)


class Cell(Contest):
    """One run.  The calling process is a subreaper and runs nothing else, so its descendants are the cell's."""

    server = options = None

    def __init__(self, name, directory):
        super().__init__(self.server, directory.parent, directory)
        form, self.stop, self.workload = name.split("/")
        self.line, self.form = FORMS[form], "descriptor" if form == "unlock" else form
        self.job = self.terminal = None

    def processes(self):
        """{pid: command line} of the first job, with netflock's own processes."""
        return {pid: words for pid, words in processes.living() if pid != self.next.pid}

    def kill_matching(self, text):
        """As pkill -9 -f does, but in its worst case: no victim runs between the first kill and the last."""
        victims = [pid for pid, words in self.processes().items() if text in words]
        send(signal.SIGSTOP, *victims)
        send(signal.SIGKILL, *victims)

    def fail(self):
        """The script exits with 3 beside its step."""
        (self.directory / "fail").write_text("\n")
        status = [NETFLOCK, "status", self.lock]
        if self.form == "descriptor":  # on a slow host, the search for a moved descriptor ends before it has a name
            await_true("the script does not end", lambda: self.job.poll() is not None)
        else:
            await_true("no step keeps the lock", lambda: b"kept for" in subprocess.check_output(status, env=self.env))

    def stop_unseen(self):
        """The script is reaped before the keeper can read its status from the zombie."""
        ours = [pid for pid, words in self.processes().items() if words.startswith(("netflock", "lock-"))]
        send(signal.SIGSTOP, *sorted(ours))
        STOPS[self.stop](self)
        await_true("the script is not reaped", lambda: not Path(f"/proc/{self.read('shell').strip()}").exists())
        send(signal.SIGCONT, *sorted(ours, reverse=True))

    def settings(self):
        """The first job has a user of its own, so that it alone can be cut off from the server."""
        self.server.probe("ACL", "SETUSER", self.directory.name, "on", "nopass", "allkeys", "allcommands")
        self.server.probe("ACL", "SETUSER", self.directory.name, "allchannels")  # unknown to Redis 6.0
        env = {**self.env, "NETFLOCK_URL": f"unix://{self.directory.name}:any@{self.server.address}"}
        if not self.options.defaults:
            lease = f"ttl = {int(3000 * max(1, pace.factor() / 2))}ms"
            conf = self.directory / "conf"
            conf.write_text((lease if self.stop == "lost-lease" else "kill-after = 1200ms") + "\n")
            conf.chmod(0o644)
            env["NETFLOCK_CONFIG"] = str(conf)
        return env

    def write_scripts(self):
        # After INT a shell waits for a step in the foreground, so it would not die first.
        rest = "& wait $!" if self.stop == "ctrl-c" else "; true"
        step = f"{WORKLOADS[self.workload]} {rest}"
        # A detached step that a holder of the descriptor starts with "9>&- &" would leave the job.
        if "9>&- &" in step:
            step = f"sh -c {shlex.quote(step)} 3>&- 9>&-; true"
        if self.stop in FAILURES:
            step = self.in_failing_script(step)
        (self.directory / "before").write_text(start_lines(OLDER))
        (self.directory / "backup").write_text(BACKUP)
        (self.directory / "playbook").write_text(PLAYBOOK)
        (self.directory / "job").write_text(f"echo $$ >shell\n{start_lines(self.services())}sh ./pause\n{step}\n")
        (self.directory / "pause").write_text("read -r _ <go\n")
        os.mkfifo(self.directory / "go")

    def in_failing_script(self, step):
        """Under a descriptor, the subshell keeps the lock because it has inherited that."""
        os.mkfifo(self.directory / "fail")
        return f"({step}) & read -r _ <fail; exit 3"

    def start_job(self):
        self.write_scripts()
        line = PLAIN_USER * (self.workload == "unkillable") + self.line
        line = "refuse ENOSYS pidfd_info process_events -- " * self.options.old_kernel + line
        common = {"cwd": self.directory, "env": self.settings()}
        if self.stop in TERMINAL_STOPS:
            master, slave = os.openpty()
            self.terminal = os.fdopen(master, "rb", 0)
            self.job = subprocess.Popen(["env", "--default-signal", "setsid", "--ctty", "bash", "--norc", "-i"],
                                        stdin=slave, stdout=slave, stderr=slave, **common)
            os.close(slave)
            os.write(master, f"{line} 2>said\n".encode())
            return
        line = "timeout 100 " * (self.stop == "timeout") + line
        self.job = subprocess.Popen(["env", "--default-signal", "sh", "-c", f"exec {line} 2>said"],
                                    stdin=subprocess.DEVNULL, start_new_session=True, **common)
        threading.Thread(target=self.job.wait).start()  # a real parent reaps at once, which hides the status

    def services(self):
        return {**SERVICES, **(DISMISSED if self.form in WITH_DESCRIPTOR or self.stop in FAILURES else {})}

    def survivor_keeps_lock(self):
        """As with flock(1), a process that has the descriptor is stopped only if the lock is taken away."""
        has_descriptor = self.form in WITH_DESCRIPTOR and not self.workload.startswith("closed")
        keeps = has_descriptor or self.status_is_hidden() or self.workload in DETACHED or self.stop == "fail"
        return self.workload == "unkillable" or (keeps and self.stop not in (*LOSSES, "fail-reset"))

    def step_passes_for_service(self):
        """Without a status and a signal, a script that is killed looks like one that leaves a service behind."""
        killed_unseen = self.status_is_hidden() and self.form != "link" and self.stop in ("kill-shell", "kill-pattern")
        has_descriptor = self.form == "descriptor" and "9>&-" not in WORKLOADS[self.workload]
        hides_nohup = self.workload == "nohup" and self.form != "release"  # dash does, from a worker that handles HUP
        return killed_unseen and self.workload in DIRECTLY_DETACHED and not has_descriptor and not hides_nohup

    def status_is_hidden(self):
        return self.options.old_kernel and not self.is_command()

    def is_command(self):
        return self.form in ("command", "-c")

    def workers(self):
        return {pid for pid, words in self.processes().items() if words.split()[0].endswith("worker")}

    def end_workers(self):
        """Forking ones are stopped first: a new child without the descriptor would outlive the lock."""
        stopped = set()
        while self.workload.endswith("forks") and (new := self.workers() - stopped):
            send(signal.SIGSTOP, *new)
            stopped |= new
        send(signal.SIGKILL, *(workers := self.workers()))
        return not workers

    def play(self):
        self.start_job()
        await_true("a bystander did not start", lambda: all(map(self.is_alive, self.bystanders())))
        await_survey()
        (self.directory / "go").write_text("\n")
        self.queue_next(then="sleep 0.15")  # long enough for a worker that still runs to show itself
        self.await_discovery()
        is_limit = self.step_passes_for_service()
        self.stop_unseen() if is_limit else STOPS[self.stop](self)
        if self.survivor_keeps_lock() and not is_limit:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.next.wait(6 if self.options.defaults else 1.5)
            await_true("the workers do not die", self.end_workers)
        await_true("the lock did not pass on", lambda: self.next.poll() is not None)
        if self.next.returncode != 0:
            raise Failure(f"the next job ended with {self.next.returncode}")
        if is_limit:
            await_true("the step does not run on", self.overlap)
        elif overlap := self.overlap():
            raise Failure(overlap)
        self.check_bystanders()

    def bystanders(self):
        return set(self.services()) | set(OLDER if self.form in (*BY_PID, "descriptor") else ())

    def is_alive(self, name):
        pid = self.read(f"{name}.pid").strip()
        with contextlib.suppress(OSError):
            return bool(pid) and ") Z " not in Path(f"/proc/{pid}/stat").read_text()
        return False

    def check_bystanders(self):
        alive, expected = set(filter(self.is_alive, self.bystanders())), self.bystanders()
        if self.stop in LOSSES:
            expected -= set(OLDER if self.form in BY_PID else SERVICES if self.is_command() else ())
            if self.line == FORMS.get("unlock"):  # bash resets the signals of "&" in a subshell, so it is not dismissed
                expected.remove("filter")
        elif self.stop == "kill-group":
            expected -= IN_PROCESS_GROUP
        if alive != expected:
            raise Failure(f"stopped: {sorted(expected - alive)}; left alive: {sorted(alive - expected)}")
        if self.workload == "trap" and self.stop not in (*LOSSES, "fail-reset", "kill-group", "kill-pattern"):
            await_true("the trap's daemon was stopped", lambda: self.is_alive("restarted"), 5)

    def await_discovery(self):
        """An untagged orphan is found only if the keeper has seen it before, or the script leads its group."""
        untagged = self.workload in NEED_ROOT or self.form == "link"
        if self.workload == "unkillable" and self.form not in (*BY_PID, "descriptor"):
            await_true("no warning", lambda: "cannot be killed" in self.read("said"))
        elif self.workload == "trap" or (untagged and (self.stop == "timeout" or self.workload in DETACHED)):
            await_survey()  # only a survey shows a trap

    def clean_up(self):
        end_descendants()
        if self.terminal:
            self.terminal.close()


def run_cell(name, root):
    """Returns what went wrong, or None."""
    cell = Cell(name, Path(tempfile.mkdtemp(prefix="cell", dir=root)))
    try:
        cell.play()
    except Failure as failure:
        return f"{failure}; said: {cell.read('said')!r}"
    finally:
        cell.clean_up()
    return None


@contextlib.contextmanager
def workplace(prefix):
    """Yield a temporary directory, whose folder "bin" has the programs that jobs call."""
    with tempfile.TemporaryDirectory(prefix=prefix) as directory:
        root = Path(directory).resolve()
        (root / "bin").mkdir()
        for name in "netflock", "flock":
            (root / "bin" / name).symlink_to(NETFLOCK)
        (root / "bin" / "bystander").write_text(BYSTANDER)
        (root / "bin" / "bystander").chmod(0o755)
        yield root


def sample_cells():
    """As in a Latin square, each form meets each stop and each workload."""
    general = [form for form in FORMS if form != "unlock"]
    forms = random.Random(os.environ.get("TEST_SEED")).sample(general, len(general))
    square = [(forms[(i + j) % len(forms)], stop, workload)
              for i, stop in enumerate(STOPS) for j, workload in enumerate(WORKLOADS)]
    return square + list(itertools.product(FORMS.keys() - general, ["reset"], WORKLOADS))


def choose_cells(options):
    cells, patterns = sample_cells() if options.sample else itertools.product(FORMS, STOPS, WORKLOADS), options.cells
    names = ["/".join(cell) for cell in cells
             if cell[1:] != IMPOSSIBLE and (cell[0] != "unlock" or cell[1] in LOSSES)]
    return [name for name in names if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns or ["*"])]


def run_all(options, root):
    names, failed, tap = choose_cells(options), 0, Tap(limit=3)
    is_root = os.getuid() == 0 and "PRETENDED_ROOT" not in os.environ
    context = multiprocessing.get_context("fork")
    with concurrent.futures.ProcessPoolExecutor(options.jobs, context, processes.adopt_orphans) as pool:
        runs = {name: [pool.submit(run_cell, name, root) for _ in range(options.rounds)]
                for name in names if is_root or not name.endswith(NEED_ROOT)}
        for name in names:
            failures = [text for run in runs.get(name, ()) if (text := run.result())]
            failed += len(failures)
            result = f": {len(failures)} of {options.rounds} failed"
            note = result if name in runs else " # skip missing privilege: root"
            tap.check(not failures, name + note, failures)
    print(f"## {len(runs) * options.rounds} runs, {failed} failed")
    return tap.finish() or not names


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     usage=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=16)
    parser.add_argument("--defaults", action="store_true")
    parser.add_argument("--old-kernel", action=argparse.BooleanOptionalAction,
                        default=tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) < (6, 15))
    parser.add_argument("--sample", action="store_true")
    parser.add_argument("cells", nargs="*")
    options = parser.parse_args()
    with workplace("interruptions") as root, Servers(root) as servers:
        Cell.server, Cell.options = servers.start(unix=True), options
        return run_all(options, root)


if __name__ == "__main__":
    sys.exit(main())
