# SPDX-License-Identifier: MIT
"""The private machine in which a worker runs its cases.

It has no network, and its own processes, host name, /run, /etc and /dev. So all workers have the same paths, a case
can have a /etc/netflock.conf, and /dev/log is a socket of the test.
"""

import os
import pathlib
import shutil
import struct
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[3]
UNSHARE = ["unshare", "--map-root-user", "--mount", "--net", "--uts", "--pid", "--kill-child", "--mount-proc"]
BASE = "/run/test"
WORK = f"{BASE}/work"  # the working directory and HOME, emptied before each run
BIN = f"{BASE}/bin"  # all of PATH
LINKS = f"{BASE}/links"  # the program under test, as "netflock" and "flock"
SYSTEM_CONFIG = "/etc/netflock.conf"
NOW = 1930446920  # 2031-03-05 03:15:20 UTC, a Wednesday
FROZEN_CLOCK = {"LD_PRELOAD": f"{BASE}/frozenshim.so", "FROZENSHIM": f"{BASE}/clock"}  # variables of a process
SCRIPT_PID = 23100  # the process for "acquire --pid"; the processes of a run follow it

MOUNTS = """hostname testhost
mount -n -t tmpfs run /run
mkdir /run/dev /run/dev/shm /run/etc
for node in null zero urandom; do : >/run/dev/$node; mount -n --bind /dev/$node /run/dev/$node; done
mount -n --rbind /dev/shm /run/dev/shm
ln -s /proc/self/fd /run/dev/fd
cp /etc/ld.so.cache /run/etc
printf '%s\\n' root:x:0:0::/root:/bin/sh ann:x:1000:1000::/:/bin/sh >/run/etc/passwd
mount -n --rbind /run/dev /dev
mount -n --bind /run/etc /etc
"""
# Only built-in commands, because PATH has nothing else.
RECORD = f"""#!/bin/sh
{{
    printf '[%s]' "${{0##*/}}" "$@"
    echo
    export -p
    while read -r line; do echo "input: $line"; done
    for fd in 0 1 2 3 4 5 6 7 8 9; do [ ! -e /dev/fd/$fd ] || echo "open: $fd"; done
}} >{WORK}/seen.$$
"""
COMMANDS = {
    "probe": RECORD + "echo output",
    "fail": RECORD + "echo complaint >&2; exit 3",
    "shell": RECORD,
    "sendmail": RECORD,
    "flock": RECORD,  # stands for util-linux's
    "ls": RECORD,  # also a guess at "status"
    "nap": "#!/bin/sh\nexec /bin/sleep 600",
    "orphan": "#!/no/such/interpreter",
}
# Name: (content, mode).
FILES = {
    "password": ("secret\n", 0o600),
    "wrong-password": ("wrong\n", 0o600),
    "open-password": ("secret\n", 0o644),
    "clock": ("", 0o644),
    "empty": ("", 0o600),
    "pem": ("not a certificate\n", 0o600),
    "bin/plain": ("not executable\n", 0o644),
}


def set_clock(seconds):
    with open(FROZEN_CLOCK["FROZENSHIM"], "r+b") as file:
        file.write(struct.pack("q", seconds))


def write(path, content, mode):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(os.fsencode(content))
    os.chmod(path, mode)


def set_up():
    if os.getpid() != 1:
        raise SystemExit("a worker must be process 1 of its own namespaces")
    os.umask(0o022)
    subprocess.run(["sh", "-ec", MOUNTS], check=True)
    for name, text in COMMANDS.items():
        write(f"{BIN}/{name}", text + "\n", 0o755)
    for name, (content, mode) in FILES.items():
        write(f"{BASE}/{name}", content, mode)
    shutil.copy(ROOT / "build/tools/frozenshim.so", BASE)


def prepare(program, files):
    """Remove what the last run has left, and install PROGRAM and the FILES of a case."""
    for directory in (WORK, LINKS):
        shutil.rmtree(directory, ignore_errors=True)
        os.mkdir(directory)
    pathlib.Path(SYSTEM_CONFIG).unlink(missing_ok=True)
    os.chdir(WORK)
    os.mkdir("locks")
    for name in ("netflock", "flock"):
        os.symlink(program, f"{LINKS}/{name}")
    for path, (content, mode) in files.items():
        write(path, content, mode)


def set_next_pid(pid):
    pathlib.Path("/proc/sys/kernel/ns_last_pid").write_text(str(pid - 1))


def processes_of_run():
    return [pid for pid in map(int, filter(str.isdigit, os.listdir("/proc"))) if pid >= SCRIPT_PID]
