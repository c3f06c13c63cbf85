# SPDX-License-Identifier: MIT
"""What the benchmark's programs in Python share.  Import it before any module of tests/lib, which it makes visible."""

import contextlib
import os
import signal
import sys
import tempfile

TESTS = os.path.abspath(os.path.join(__file__, "../../.."))
sys.path.insert(1, os.path.join(TESTS, "lib"))


def row(name, what, value, unit, goal=""):
    """Print a result in the format that bench_by_script() reads."""
    print(f"{name}|{what}|{value:.3f}|{unit}|{goal}", flush=True)


@contextlib.contextmanager
def workplace():
    """Work in a temporary directory, which has the fifo of "bench --stamp"."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    os.environ["BENCH_FIFO"] = "fifo"
    # Beside the server's socket: the benchmark removes that directory even if all of this is killed.
    beside = os.path.dirname(os.environ["NETFLOCK_URL"].replace("unix://", ""))
    with tempfile.TemporaryDirectory(dir=beside) as directory:
        os.chdir(directory)
        os.mkfifo("fifo")
        yield
