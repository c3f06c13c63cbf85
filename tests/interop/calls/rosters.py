# SPDX-License-Identifier: MIT
"""The requests to the roster of a crontab are no part of the protocol, and differ from those of 1.3.0."""

import re

ENLIST = re.compile(r"^('EVAL.* '(?:replace|amend|keep)' '[^']*' '\d+') '\d+' ''$")
GREETING = ("connection to ", "'AUTH' ", "'SELECT' ", "'CLIENT' 'SETNAME' ")


def without_roster(result):
    """RESULT without those requests, the connections that had no others, and the revision in a definition."""
    connections = []
    for line in result["requests"]:
        if line.startswith("connection to "):
            connections.append([])
        connections[-1].append(ENLIST.sub(r"\1", line))
    kept = []
    for lines in connections:
        others = [line for line in lines if ":freed:#roster'" not in line]
        if others == lines or not all(line.startswith(GREETING) for line in others):
            kept.append(others)
    return dict(result, requests=[line for lines in sorted(kept) for line in lines])
