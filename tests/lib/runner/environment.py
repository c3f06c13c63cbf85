# SPDX-License-Identifier: MIT
"""Gives a runner the environment of environment.sh, which its tests then inherit."""

import os
import shutil
import subprocess

RULES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "environment.sh")
TREE = os.path.join(os.path.dirname(RULES), "../../..")
OF_MAKE = (b"MAKEFLAGS", b"MAKELEVEL", b"MFLAGS")


def reset_environment():
    listing = subprocess.run(["sh", "-c", '. "$0" && exec env -0', RULES], check=True, stdout=subprocess.PIPE).stdout
    variables = dict(entry.split(b"=", 1) for entry in listing.split(b"\0") if entry)
    os.environ.clear()
    os.environb.update({name: value for name, value in variables.items() if name not in OF_MAKE})


def compiler():
    """The compiler that the Makefile chooses.  A guest has no make, and the runner's own tests have no Makefile."""
    script = "make -s compiler VARIANT= 2>/dev/null || echo cc"
    return subprocess.check_output(script, shell=True, cwd=TREE, text=True).strip()


def search_path(folder):
    """A PATH with the system's programs first: a version manager's python3 has no redis-py, and is slow to start.

    The system's toolchain can be too old, so the new FOLDER comes before them, with links to the user's.
    """
    os.mkdir(folder)
    for name, command in {"cc": compiler(), "gcc": "gcc", "node": "node"}.items():
        if program := shutil.which(command):
            os.symlink(os.path.abspath(program), os.path.join(folder, name))
    return f"{folder}:/usr/bin:/bin:/usr/sbin:/sbin:{os.environ.get('PATH', '')}"
