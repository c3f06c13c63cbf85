# SPDX-License-Identifier: MIT
"""Run one case with one program, and collect all that it does."""

import os
import pathlib
import selectors
import signal
import socket
import subprocess
import time

import sandbox
import servers
from sandbox import BASE, BIN, LINKS, WORK
from vocabulary import TOKEN

PATIENCE_SECONDS = float(os.environ.get("PATIENCE") or 60)  # spent only if a case hangs
HUNG = "hung"
MAX_LOADING_RUNS = 5
HOLD = ["acquire", "--ttl=1d", f"--token={TOKEN}"]
# Messages add the time since the reply to an age. At this age they show whole minutes, so that does not matter.
HOLDER_AGE_SECONDS = 3 * 3600 + 10
# The calls that create the locks and jobs of a populated server.
HOLDERS = [
    [*HOLD, "--reason=maintenance", "busy"],
    [*HOLD, f"{WORK}/busy.lock"],
    [*HOLD, "--slots=2", "prod/pool"],
    [*HOLD, "--protocol=redis-py", "busy"],
    [*HOLD, "--protocol=python-redis-lock", "busy"],
]
JOBS = [
    ["--schedule=15 3 * * *", "done", "probe"],
    ["--schedule=*/5 * * * *", "--keep-output=1k", "prod/failed", "fail"],
    ["--schedule=15 3 * * *", "paused", "probe"],
    ["--pause=2h", "paused"],
    [f"--crontab={WORK}/crontab", "shop"],
]
# A case with a crontab has the same path and name, so it edits this one.
CRONTAB = "# netflock: job1\n@monthly probe\n15 3 * * * fail\n"


class Runner:
    def __init__(self, reference):
        """The program REFERENCE creates the locks that cases find, and releases them for waiters."""
        self.reference = reference
        # A quorum distrusts servers that are younger than the lease.
        sandbox.set_clock(sandbox.NOW - 2 * 365 * 86400)
        self.servers = [servers.Server(name) for name in servers.NAMES]
        self.selector = selectors.DefaultSelector()
        self.proxy = servers.Proxy(self.servers, self.selector)
        self.logged = []
        log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        log.bind("/dev/log")
        self.proxy.watch(log, lambda: self.logged.append(log.recv(1 << 16)))
        wakeup, notifier = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.set_wakeup_fd(notifier, warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        self.proxy.watch(wakeup, os.read, wakeup, 4096)
        self.populate()

    def call_reference(self, arguments):
        environment = {"NETFLOCK_URL": servers.direct_url("a"), "NETFLOCK_CONFIG": "/dev/null", "PATH": BIN}
        subprocess.run([self.reference, *arguments], env={**environment, **sandbox.FROZEN_CLOCK},
                       stdin=subprocess.DEVNULL, capture_output=True)

    def populate(self):
        sandbox.prepare(self.reference, {f"{WORK}/crontab": (CRONTAB, 0o644)})
        for age_seconds, calls in ((HOLDER_AGE_SECONDS, HOLDERS), (10, JOBS)):
            sandbox.set_clock(sandbox.NOW - age_seconds)
            for arguments in calls:
                self.call_reference(arguments)
        sandbox.set_clock(sandbox.NOW)
        self.servers[0].take_snapshot()
        if not self.servers[0].snapshot:
            raise SystemExit(f"{self.reference} has created no locks")

    def run(self, program, case):
        """Returns what PROGRAM did, by aspect.

        A run that had to load a script does not count, whatever its result. It has made other requests, because it
        took the server for a restarted one.
        """
        for _ in range(MAX_LOADING_RUNS):
            result = self.run_once(program, case)
            if not self.proxy.lacked_script:
                break
        return result

    def run_once(self, program, case):
        sandbox.prepare(program, case.files)
        for server in self.servers:
            server.reset(case.populated and server.name == "a")
        self.logged = []
        self.proxy.forget()
        sandbox.set_next_pid(sandbox.SCRIPT_PID)
        script = start_script() if any(word.startswith("--pid") for word in case.argv) else None
        descriptor = open_descriptor(case.descriptor)
        sandbox.set_next_pid(sandbox.SCRIPT_PID + 1)
        deadline = time.monotonic() + PATIENCE_SECONDS
        status = self.wait_for_exit(start(case, descriptor), case, deadline)
        # Either of these ends the keeper of a lock.
        for fd in (descriptor, script):
            if fd is not None:
                os.close(fd)
        if not self.wait_for_rest(deadline):
            status = HUNG
        return {"status": status, "stdout": read(f"{BASE}/stdout"), "stderr": read(f"{BASE}/stderr"),
                "syslog": self.logged, "requests": self.proxy.requests(), "has_queued": self.proxy.has_queued,
                **collect_files(case)}

    def serve(self, timeout):
        events = self.selector.select(timeout)
        for key, _ in events:
            if self.selector.get_map().get(key.fd) is key:
                key.data()
        return bool(events)

    def wait_for_exit(self, pid, case, deadline):
        must_release = case.holder_leaves
        while time.monotonic() < deadline:
            ended, status = os.waitpid(pid, os.WNOHANG)
            if ended:
                return os.waitstatus_to_exitcode(status)
            self.serve(1)
            if must_release and self.proxy.has_queued:
                must_release = False
                for name in ("busy", f"{WORK}/busy.lock", "prod/pool"):
                    self.call_reference(["release", name, TOKEN])
        return HUNG

    def wait_for_rest(self, deadline):
        """Wait for the remaining processes and connections. Returns False if a process had to be killed."""
        in_time = True
        while True:
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
            left = sandbox.processes_of_run()
            if left and time.monotonic() > deadline:
                in_time = False
                kill(left)
            busy = bool(left or self.proxy.connections)
            if not self.serve(0.05 if busy else 0) and not busy:
                return in_time


def kill(pids):
    for pid in pids:
        try:
            os.kill(pid, signal.SIGKILL)
        except ProcessLookupError:
            pass


def read(path):
    return pathlib.Path(path).read_bytes()


def start_script():
    """Start a process that lives until the returned descriptor is closed."""
    source, sink = os.pipe()
    pid = os.posix_spawn("/bin/cat", ["cat"], {}, file_actions=[(os.POSIX_SPAWN_DUP2, source, 0)])
    os.close(source)
    # posix_spawn returns before the kernel has stored the arguments, which netflock sends to the server.
    while not pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().startswith(b"cat"):
        os.sched_yield()
    return sink


def open_descriptor(target):
    if target is None:
        return None
    if target == "pipe":
        source, sink = os.pipe()
        os.close(sink)
        return source
    if target == "socket":
        return socket.socket(socket.AF_UNIX).detach()
    os.makedirs(os.path.dirname(target) or ".", exist_ok=True)
    fd = os.open(target, os.O_RDONLY if os.path.isdir(target) else os.O_RDWR | os.O_CREAT, 0o644)
    if target == "deleted":
        os.unlink(target)
    return fd


def start(case, descriptor):
    output = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND
    actions = [] if descriptor is None else [(os.POSIX_SPAWN_DUP2, descriptor, 9)]
    actions += [(os.POSIX_SPAWN_OPEN, 0, "/dev/null", os.O_RDONLY, 0),
                (os.POSIX_SPAWN_OPEN, 1, f"{BASE}/stdout", output, 0o600),
                (os.POSIX_SPAWN_OPEN, 2, f"{BASE}/stderr", output, 0o600)]
    sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    environment = {**case.environment, **sandbox.FROZEN_CLOCK, **sanitizers}
    return os.posix_spawn(f"{LINKS}/{case.argv[0]}", case.argv, environment, file_actions=actions, setsid=True,
                          setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])


def collect_files(case):
    """What the commands have recorded, and the other new files. Of a file: lock, only the name is compared."""
    commands, files = [], {}
    for directory, _, names in os.walk(WORK):
        for path in (f"{directory}/{name}" for name in names):
            if path.startswith(f"{WORK}/seen."):
                commands.append(read(path))
            elif path not in case.files:
                files[path] = b"" if directory.startswith(f"{WORK}/locks") else read(path)
    return {"commands": commands, "files": files}
