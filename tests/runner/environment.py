# SPDX-License-Identifier: MIT
"""Gives a runner the environment of environment.sh, which its tests then inherit."""

import os
import subprocess

RULES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "environment.sh")
OF_MAKE = (b"MAKEFLAGS", b"MAKELEVEL", b"MFLAGS")


def reset_environment():
    listing = subprocess.run(["sh", "-c", '. "$0" && exec env -0', RULES], check=True, stdout=subprocess.PIPE).stdout
    variables = dict(entry.split(b"=", 1) for entry in listing.split(b"\0") if entry)
    os.environ.clear()
    os.environb.update({name: value for name, value in variables.items() if name not in OF_MAKE})
