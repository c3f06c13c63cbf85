# SPDX-License-Identifier: MIT
"""The program under test, and the other products of the build."""

import os
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
BUILD = ROOT / "build"
TOOLS = BUILD / "tools"
NETFLOCK = os.path.abspath(os.environ.get("NETFLOCK") or BUILD / "netflock")
RELEASED = str(BUILD / "released/b99aa3eb/build/netflock")


def environment(url):
    """Return our environment with URL as the only setting.  By NETFLOCK_JOB, tests/run finds left-over processes."""
    kept = {name: value for name, value in os.environ.items()
            if name == "NETFLOCK_JOB" or not name.startswith(("NETFLOCK_", "REDIS_URL", "REDISCLI_AUTH"))}
    return dict(kept, NETFLOCK_URL=url, NETFLOCK_CONFIG=os.devnull)
