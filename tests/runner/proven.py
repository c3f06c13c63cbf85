# SPDX-License-Identifier: MIT
"""The jobs whose long form need not run again, because its subject is unchanged since a commit that has passed."""

import subprocess

LUA = ("src/lock/native/lua", "src/assemble.sh", "tests/protocols")
COMPLETIONS = ("completions", "src/options", "src/cmd", "tests/cli/shells.bash")
# What the long form of each job tests, and the job's own files.  After any other change only its short form runs.
SUBJECTS = {
    "builds": ("src", "Makefile", "tests/unit", "tests/tools/cmocka.h", "tests/builds.sh"),
    "model": ("tests/model",),
    "protocols/agree": LUA,
    "protocols/histories": LUA,
    "protocols/variants": LUA,
    "faults/interruptions": ("src/run", "src/base", "tests/faults/interruptions.py"),
    "cli/completions": (*COMPLETIONS, "tests/cli/completions.bats"),
    "cli/completions_quoting": (*COMPLETIONS, "tests/cli/completions_quoting.bats"),
    "cli/words": (*COMPLETIONS, "tests/cli/words.bats"),
}


def git(root, *words):
    """Return the output, or None if git fails or is missing."""
    try:
        return subprocess.run(["git", "-C", root, *words], check=True, capture_output=True, text=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def is_unchanged(root, commit, paths):
    """False in any doubt, for example if a path has been renamed or the history is missing."""
    exist = git(root, "ls-files", "--error-unmatch", "--", *paths) is not None
    edited = git(root, "diff", "--name-only", commit, "--", *paths)
    untracked = git(root, "ls-files", "--others", "--exclude-standard", "--", *paths)
    return exist and edited == "" and untracked == ""


def jobs_since(root, commit):
    return [name for name, paths in SUBJECTS.items() if is_unchanged(root, commit, paths)]
