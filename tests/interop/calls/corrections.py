# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

import re

NAMED_RESULT = re.compile(r"(#roster' 'report' .* '[-+=]\d+) .*'$")
CHOICE = re.compile("can be read by every user of this machine|anyone on the network path|"
                    "this lock stays if its host dies|cannot unlock a name with a colon")

# Suggested commands as they are now, and as they were without their operands and options.
ADVICE = [(re.compile(now), before) for now, before in [
    (r"(chmod (600|go-w|o-w)) [^;)]+", r"\1"),
    (r"\('netflock status --all.*' lists the jobs", "(netflock status --all lists the jobs"),
    (r"""reset-all --match "(.*)"; for one""", r"reset-all --match '\1'; for one"),
    (r"'netflock reset --now .*' frees it", "'netflock reset --now' frees it"),
    (r"is gone, use 'netflock reset .*'\)", "is gone: netflock reset)"),
]]


def without_choices(result):
    """The warnings about a standing choice need a terminal, and doctor has a finding for two of them."""
    return dict(result, **{aspect: [line for line in result[aspect] if not CHOICE.search(line)]
                           for aspect in ("stdout", "stderr", "syslog")})


def says_less(case, old, new):
    """A pass reports a result without the name of its job, and a call does not warn of a standing choice."""
    requests = [NAMED_RESULT.sub(r"\1'", line) for line in old["requests"]]
    return without_choices(dict(old, requests=requests)) == without_choices(new)


def as_advised_before(line):
    for now, before in ADVICE:
        line = now.sub(before, line)
    return line


def completes_advice(case, old, new):
    """A suggested command has its operands and options.  The same call may also say less."""
    return says_less(case, old, dict(new, **{aspect: [as_advised_before(line) for line in new[aspect]]
                                             for aspect in ("stderr", "syslog")}))


# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = [says_less, completes_advice]
