# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

import re

ADDED_WORD = re.compile(r"(#roster' 'visit' .*) '\d+'$|(#roster' 'synced' .*) ''$")
NAMED_RESULT = re.compile(r"(#roster' 'report' .* '[-+=]\d+) .*'$")
COUNTERPART_WARNING = re.compile(r"shop/\S+ is taken for shop/\S+, which has the same times")
# The released wording and the new one.
REWORDINGS = [
    (r"out-of-range (?:text|name of a lock) '.*' \(at most \d+ bytes\)",
     r"the (?:text|name of a lock) is too long: \d+ bytes, at most \d+"),
    (r"'reset-all' does not take (?s:.*) reset-all COMMAND", r"'reset-all' takes a pattern only (?s:.*) reset NAME"),
    (r"; failure(?: \d+|, vanished) on \S+ \S+ ago", r"; last run \S+ ago on [^;\n]+"),
]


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


def without_wording(result, side):
    """RESULT with a number in place of each reworded text. SIDE is 0 for the release, and 1 for this version."""
    def replace(line):
        for number, wordings in enumerate(REWORDINGS):
            line = re.sub(wordings[side], f"<rewording {number}>", line)
        return line

    return dict(result, **{aspect: list(map(replace, result[aspect])) for aspect in ("stdout", "stderr", "syslog")})


def without_counterpart_warnings(result):
    """RESULT without those warnings, and without the connection on which the roster records them."""
    requests = [line for connection in connections(result["requests"]) if "#roster' 'guesses' " not in connection
                for line in connection.splitlines()]
    if len(requests) == len(result["requests"]):
        return result
    messages = {aspect: [line for line in result[aspect] if not COUNTERPART_WARNING.search(line)]
                for aspect in ("stderr", "syslog")}
    return dict(result, requests=requests, **messages)


def changes_messages(case, old, new):
    """A pass warns of a counterpart, and three messages have a new wording. A job's comment can cause one of them."""
    old, new = without_wording(old, 0), without_wording(without_counterpart_warnings(new), 1)
    return old == new or extends_crontab(case, old, new)


# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = [extends_crontab, changes_messages]
