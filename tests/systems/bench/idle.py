#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The rows "idle": how often a holder wakes up while its job sleeps, in each form and on each set-up.

usage: idle.py NETFLOCK SECONDS    it starts servers of its own, beside the socket that $NETFLOCK_URL names

All holders run at the same time, with default settings.  Each is watched for SECONDS, once its job is AGE seconds old.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from common import TESTS, row, workplace
from crontab import avoid_minute_change
from runner.processes import adopt_orphans
from tools.children import send
from tools.servers import Servers, reserve_port, sentinel_url, url, wait_until

AGE = 10
GOAL = 3
PROTOCOLS = ("python-redis-lock", "redis-py", "redilock", "portalocker")
COMMAND = "netflock $LOCK job"
# Each is a script, and the name of its lock.  A final "exit" keeps the shell from replacing itself with the job.
FORMS = {
    "a command": (COMMAND, "command"),
    "a command with a trap": ("netflock $LOCK sh -c 'trap exit TERM; job; exit'", "trap"),
    "--keep-output": ("netflock --keep-output 4k $LOCK job", "output"),
    "--wait-all, after the command": ("netflock -q --wait-all $LOCK sh -c 'job &'", "wait-all"),
    "acquire --pid": ("netflock acquire --pid $$ $LOCK && job; exit", "pid"),
    "netflock 9": ("exec 9>$LOCK; netflock 9 && job; exit", "{}/lock"),
    "the link, a descriptor": ("exec 9>$LOCK; flock 9 && job; exit", "{}/lock"),
    "the link, FILE COMMAND": ("flock $LOCK job", "{}/lock"),
    "the link, -o": ("flock -o $LOCK job", "{}/lock"),
    "the link, -F": ("flock -F $LOCK job", "{}/lock"),
    "the link, a child after the command": ("flock $LOCK sh -c 'job &'", "{}/lock"),
    "a job of --crontab --loop": ("netflock -q --crontab ../crontab --loop shop", "shop/job"),
}


def threads(pid):
    """The folders in /proc of all threads of PID and its descendants."""
    for thread in Path(f"/proc/{pid}/task").glob("*"):
        try:
            children = (thread / "children").read_text().split()
        except (FileNotFoundError, ProcessLookupError):  # a helper thread has just ended
            continue
        yield thread
        for child in children:
            yield from threads(child)


class Holder:
    """SCRIPT runs below a sleeping subreaper, which keeps netflock's detached processes in one tree."""

    def __init__(self, what, script, lock, **settings):
        self.what, self.directory = what, Path(re.sub(r"\W", "_", what)).absolute()
        self.directory.mkdir()
        self.environment = {**os.environ, **settings, "LOCK": lock.format(self.directory)}
        self.root = subprocess.Popen(
            ["sh", "-c", 'bash -c "$0"; exec sleep infinity', script], cwd=self.directory, env=self.environment,
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, start_new_session=True, preexec_fn=adopt_orphans)

    def switches(self):
        """The job and the shells sleep throughout, so only netflock's counts change."""
        return {thread: sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", (thread / "status").read_text())))
                for thread in threads(self.root.pid)}

    def await_start(self):
        wait_until((self.directory / "started").exists, f"the job has started ({self.what})")

    def has_lock(self):
        return subprocess.call(["netflock", "status", "-q", self.environment["LOCK"]], env=self.environment) == 0

    def wake_ups_per_second(self, seconds):
        self.await_start()
        time.sleep(AGE)
        before = self.switches()
        time.sleep(seconds)
        after = self.switches()
        if before.keys() != after.keys():
            sys.exit(f"{self.what}: a thread has started or ended, so the count is incomplete")
        if not self.has_lock():
            sys.exit(f"{self.what}: the lock is not held")
        return (sum(after.values()) - sum(before.values())) / seconds

    def close(self):
        """Stop all processes first, so that none reports the death of another."""
        pids = [int(thread.name) for thread in threads(self.root.pid)]
        for number in signal.SIGSTOP, signal.SIGKILL:
            send(number, *pids)
        self.root.wait()


def tls_settings(servers):
    here, port = os.getcwd(), reserve_port(servers)
    subprocess.run(["bash", f"{TESTS}/systems/bench/certificates.sh", here], check=True)
    servers.start(f"tls-port {port}", f"tls-cert-file {here}/server.pem", f"tls-key-file {here}/server.key",
                  "tls-auth-clients no")
    return {"NETFLOCK_URL": f"rediss://localhost:{port}", "SSL_CERT_FILE": f"{here}/ca.pem"}


def protocol_settings(name):
    config = Path(f"{name}.conf").absolute()
    config.touch(0o600)
    config.write_text(f"protocol = {name}\n")
    return {"NETFLOCK_CONFIG": str(config)}


def set_ups(servers):
    """The environment variables of each.  The quorum comes first, because new servers do not vote at once."""
    urls = {
        "five servers": " ".join(url(servers.start()) for _ in range(5)),
        "Sentinels": sentinel_url(servers.sentinels(servers.start())),
        "cluster": url(*servers.cluster()),
        "a file: lock": f"file://{os.getcwd()}",
    }
    return {**{what: {"NETFLOCK_URL": text} for what, text in urls.items()}, "TLS": tls_settings(servers),
            **{f"--protocol {name}": protocol_settings(name) for name in PROTOCOLS}}


def write_programs(netflock):
    """The programs that FORMS call."""
    os.symlink(netflock, "netflock")
    os.symlink(netflock, "flock")
    Path("job").write_text("#!/bin/sh\necho $$ >started\nexec sleep infinity\n")
    os.chmod("job", 0o700)


def write_crontab():
    """Its daily job is due now."""
    avoid_minute_change()
    Path("crontab").write_text(time.strftime("# netflock: job\n%M %H * * * job\n", time.gmtime()))
    os.chmod("crontab", 0o600)


def main(netflock, seconds):
    with workplace(), Servers(".") as servers, contextlib.ExitStack() as stack:
        os.environ.update(NETFLOCK_URL=url(servers.start()), TZ="UTC", PATH=f"{os.getcwd()}:{os.environ['PATH']}")
        cases = [(what, *form, {}) for what, form in FORMS.items()]
        cases += [(what, COMMAND, f"job-{n}", settings) for n, (what, settings) in enumerate(set_ups(servers).items())]
        write_programs(netflock)
        write_crontab()
        holders = [stack.enter_context(contextlib.closing(Holder(*case, **settings))) for *case, settings in cases]
        with ThreadPoolExecutor(len(holders)) as pool:
            for holder, rate in zip(holders, pool.map(lambda each: each.wake_ups_per_second(seconds), holders)):
                row("idle", holder.what, rate, "/s", GOAL)


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), int(sys.argv[2]))
