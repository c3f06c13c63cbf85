# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

import re

ADDED_WORD = re.compile(r"(#roster' 'visit' .*) '\d+'$|(#roster' 'synced' .*) ''$")
NAMED_RESULT = re.compile(r"(#roster' 'report' .* '[-+=]\d+) .*'$")


def as_released(request):
    """A visit adds the hash of the variables, `synced` the jobs that `in_use` has found, and a result its job."""
    return NAMED_RESULT.sub(lambda match: match[1].replace(" '=", " '+") + "'", ADDED_WORD.sub(r"\1\2", request))


def connections(requests):
    return sorted(re.split(r"\n(?=connection to )", "\n".join(requests)))


def extends_crontab(case, old, new):
    """A pass tells the roster more, and its mails have X-Cron-Env."""
    known = [as_released(line) for line in new["requests"] if "}' 'in_use' " not in line]
    commands = [line for line in new["commands"] if not line.startswith("input: X-Cron-Env: <")]
    return (connections(known) == connections(old["requests"]) and
            old == dict(new, requests=old["requests"], commands=commands))


# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = [extends_crontab]
