#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=supervisor limit=420 plain-only short=--sample
"""Real ansible-playbook, nginx, node and Python, interrupted under each form of holding a lock (TAP).

usage: programs.py [--rounds N] [--jobs N] [--defaults] [--[no-]old-kernel] [--sample] [FORM/STOP/WORKLOAD]...

The options and the oracle are those of interruptions.py.  In each cell, the job starts all DAEMONS and then runs one of
the WORKLOADS.  That work must not overlap the next job.  The daemons must not keep the lock, and must survive unless
the manual says that a reset or a lost lease stops them.
"""

import contextlib
import os
import shlex
import shutil
import socket
import sys

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
import interruptions  # noqa: E402
from interruptions import LOSSES, Failure, await_true  # noqa: E402
from tools.program import BUILD  # noqa: E402

NGINX = str(BUILD / "nginx")
FORMS = ("command", "--pid", "descriptor", "link")
STOPS = ("term-group", "ctrl-c", "kill-shell", "fail", "reset", "lost-lease")
PROGRESS_BEFORE_STOP = 100  # lines, of which a worker writes one every 10 ms
# As root, nginx switches to the user nobody, which the user namespace of tests/run lacks.
WITHOUT_ROOT = "unshare --map-user=1 " * ("PRETENDED_ROOT" in os.environ)


def python(code):
    return shlex.join(["python3", "-c", f"from subprocess import DEVNULL, Popen, run; {code}"])


def node(code):
    return shlex.join(["node", "-e", f"const {{spawn}} = require('child_process'); {code}"])


# Each launcher writes NAME.pid and exits.  Unlike nginx, node and Python do not pass on the locked descriptor.
DAEMONS = {
    "nginx": f'{WITHOUT_ROOT}{shlex.quote(NGINX)} -p "$PWD" -c nginx.conf 3>&- 9>&-',
    "node": node("const daemon = spawn('sleep', ['600'], {detached: true, stdio: 'ignore'}); daemon.unref(); "
                 "require('fs').writeFileSync('node.pid', String(daemon.pid))"),
    "python": python("daemon = Popen(['sleep', '600'], start_new_session=True, stdin=DEVNULL, stdout=DEVNULL, "
                     "stderr=DEVNULL); print(daemon.pid, file=open('python.pid', 'w'), flush=True)"),
}
WORKLOADS = {
    "ansible": "ansible-playbook --connection local --inventory localhost, playbook.yml >log",
    "node": node("spawn('worker', ['clean', 'progress'], {stdio: 'inherit'})"),
    "node-detached": node("spawn('worker', ['clean', 'progress'], {detached: true, stdio: 'inherit'})"),
    "node-piped": node("spawn('worker', ['clean', 'progress'], {detached: true})"),
    "python": python("run(['worker', 'clean', 'progress'], start_new_session=True)"),
    "python-timeout": python("run(['worker', 'clean', 'progress'], start_new_session=True, timeout=3600)"),
}
# All others have a process with a session of its own, which keeps the lock after an interruption.
ATTACHED = ("node",)

FILES = {
    "ansible.cfg": """[defaults]
interpreter_python = /usr/bin/python3
remote_tmp = $HOME/tmp
no_target_syslog = true
""",
    "playbook.yml": """- hosts: all
  gather_facts: false
  tasks:
    - command: worker clean progress
""",
    "nginx.conf": """pid nginx.pid;
error_log nginx.log;
events {}
http {
    access_log off;
    client_body_temp_path temp;
    fastcgi_temp_path temp;
    proxy_temp_path temp;
    scgi_temp_path temp;
    uwsgi_temp_path temp;
    server {
        listen unix:nginx.sock;
        return 200 served;
    }
}
""",
}


class ProgramCell(interruptions.Cell):
    def settings(self):
        return {**super().settings(), "HOME": str(self.directory), "LANG": "C.UTF-8"}

    def write_scripts(self):
        """The program runs in the foreground, so that its own handler gets Ctrl-C."""
        step = f"{WORKLOADS[self.workload]}; true"
        if self.stop == "fail":
            step = self.in_failing_script(step)
        job = ["echo $$ >shell", *DAEMONS.values(), "read -r _ <go", step, ""]
        for name, text in {**FILES, "before": "", "job": "\n".join(job)}.items():
            (self.directory / name).write_text(text)
        os.mkfifo(self.directory / "go")

    def await_discovery(self):
        """The step has to stay in the job through several surveys."""
        await_true("the work stalls", lambda: len(self.read("progress").split()) >= PROGRESS_BEFORE_STOP)
        interruptions.await_survey()

    def survivor_keeps_lock(self):
        """The program has the descriptor, and survives if only its shell is killed."""
        has_descriptor = self.form in interruptions.WITH_DESCRIPTOR and self.stop == "kill-shell"
        keeps = has_descriptor or self.status_is_hidden() or self.workload not in ATTACHED or self.stop == "fail"
        return keeps and self.stop not in LOSSES

    def bystanders(self):
        return set(DAEMONS)

    def nginx_answers(self):
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as client, client.makefile("rb") as reply:
            client.settimeout(5)
            client.connect(str(self.directory / "nginx.sock"))
            client.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return reply.read().endswith(b"served")
        return False

    def check_bystanders(self):
        alive = set(filter(self.is_alive, DAEMONS))
        expected = set() if self.stop in LOSSES and self.is_command() else set(DAEMONS)
        if alive != expected:
            raise Failure(f"stopped: {sorted(expected - alive)}; left alive: {sorted(alive - expected)}")
        if "nginx" in expected:
            await_true("nginx does not answer", self.nginx_answers)
            # Its master would replace a worker that was stopped.
            if log := self.read("nginx.log"):
                raise Failure(f"nginx was disturbed: {log!r}")
        elif self.nginx_answers():
            raise Failure("a worker of nginx was left alive")


def main():
    if missing := [name for name in ("ansible-playbook", "node", NGINX) if not shutil.which(name)]:
        sys.exit(f"missing: {', '.join(missing)}; 'sh bootstrap.sh suite' fetches them")
    # The driver of interruptions.py runs this matrix instead of its own.
    interruptions.__doc__, interruptions.Cell, interruptions.WORKLOADS = __doc__, ProgramCell, WORKLOADS
    interruptions.FORMS = {name: interruptions.FORMS[name] for name in FORMS}
    interruptions.STOPS = {name: interruptions.STOPS[name] for name in STOPS}
    return interruptions.main()


if __name__ == "__main__":
    sys.exit(main())
