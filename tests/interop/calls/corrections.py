# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

import re

ADDED_WORD = re.compile(r"(#roster' 'visit' .*) '\d+'$|(#roster' 'synced' .*) ''$")


def extends_roster_requests(case, old, new):
    """A visit ends with the hash of the variables, and `synced` with the jobs that `in_use` has found."""
    known = [ADDED_WORD.sub(r"\1\2", line) for line in new["requests"] if "}' 'in_use' " not in line]
    return old == dict(new, requests=known)


# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = [extends_roster_requests]
