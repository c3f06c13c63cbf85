# SPDX-License-Identifier: MIT
"""Random configuration files and crontabs."""

import shlex

import vocabulary
from sandbox import BIN

ODD_CONFIG_LINES = [
    "[redis]", "[netflock", "[a b]", "ttl", "= 5", "tll = 1m", "--ttl = 1m", "c2VjcmV0==", "frob = 1", "ttl =",
    "retries = 3", "report = /x", "no-fork = yes", "json = yes", "shared = maybe", "reason = 'open", "ttl = '1m' x",
    "prefix = “app”", "user = «ann»", "reason = «so»", "ttl = “1m”", "reason = a\0b", "prefix = 'a'b'",
    "ttl = 1m\nttl = 2m", "shared = yes\nexclusive = yes", "wait-all = on\nkill-all = on", "k" * 70 + " = 1",
    "prefix = app\u00a0# note", "#" * 66000]
NEUTRAL_CONFIG_LINES = ["", "# comment", "; comment", "[netflock]", " [ NetFlock ] # section"]
DUE = ["15 3 * * *", "* * * * *", "*/5 1-4 * mar wed"]
NOT_DUE = ["0 12 * * *", "@monthly", "30 6 1,15 * *", "@weekly"]
# The shell writes its error message in pieces, which would mix with the lines of another job.
JOB_COMMANDS = ["probe", "probe a 'b c'", "fail", "probe %line one%line two", "probe \\%F", "root probe",
                "missing 2>/dev/null", "probe $COLOR >/dev/null", "-n probe", "-n fail"]
CRONTAB_LINES = ["", "# comment", "COLOR=red", "COLOR = 'dark blue'", "MAILTO=ann", f"SHELL={BIN}/shell",
                 "CRON_TZ=UTC", "LOGNAME=eve", "TZ=Asia/Tokyo"]
ODD_CRONTAB_LINES = ["@reboot probe", "61 * * * * probe", "* * * *", "0 12 * * *", "0 12 * * * ann probe", "garbage",
                     "CRON_TZ=Mars/Base", "COLOR='open", "0 0 30 2 * probe", "# netflock: stray\n# @daily probe",
                     "0 0 12 * * * probe", "# netflock: job0\n@yearly probe other", "#netflock -n",
                     "# netflock: stray\n", "0 12 * * 1/2/3 probe"]
ODD_COMMENT_WORDS = ["'open", "second third", "''", "--frob", "-c probe", "-- x", "# note", "--ttl", "-é", "a/b", "-h"]


def setting(draft, option, value=None):
    if value is None:
        flag = draft.choice(["yes", "yes", "true", "On", "1", "no", "0"])
        value = draft.value(option) if option in draft.values else flag
    key = draft.choice([option] * 4 + [option.upper(), option.replace("-", "_")])
    # A comment without quotes would be part of some values.
    template = draft.choice(["{} = {}"] * 4 + ["{}={}", "\t{} =  {} ", '{} = "{}"', "{} = '{}' # note"])
    return template.format(key, value)


def config(draft, url=None, more=()):
    """(content, mode) of a configuration file with the options MORE. It either sets URL or is invalid."""
    options = dict.fromkeys(draft.some(vocabulary.IN_FILES) + list(more))
    lines = [setting(draft, option) for option in options if option not in draft.excluded]
    lines += draft.choices(NEUTRAL_CONFIG_LINES, k=draft.randrange(3))
    if url is not None:
        lines.append(setting(draft, "url", url))
    while draft.errs():
        lines.append(draft.choice(ODD_CONFIG_LINES))
    draft.shuffle(lines)
    end = draft.choice(["\n"] * 6 + ["\r\n", "\r", "\r\r\n"])
    mark = "\udcff\udcfe" if draft.errs() and draft.errs() else draft.choice([""] * 9 + ["\ufeff"])
    return mark + end.join(lines) + draft.choice([end, ""]), draft.choice([0o644, 0o666]) if draft.errs() else 0o600


def comment(draft, name):
    groups = draft.options(vocabulary.JOB)
    if draft.errs():
        groups += draft.options(vocabulary.ALL, [1])
    words = [shlex.join(group) for group in groups]
    if name is not None:
        words.insert(draft.randint(0, len(words)), name)
    if draft.errs():
        words.append(draft.choice(ODD_COMMENT_WORDS))
    return "# netflock: " + " ".join(words)


def crontab(draft, due_count):
    """(content, mode) of a crontab. Its first DUE_COUNT jobs are due, and those with a name are job0, job1, ..."""
    lines = []
    for number in range(max(due_count, draft.choice([1, 1, 2, 4]))):
        lines += draft.choices(CRONTAB_LINES, k=draft.randrange(2))
        if draft.errs():
            lines.append(draft.choice(ODD_CRONTAB_LINES))
        if draft.chance(0.7):
            lines.append(comment(draft, f"job{number}" if draft.chance(0.85) else None))
            lines += draft.choices(CRONTAB_LINES, k=draft.choice([0, 0, 0, 1]))
        lines.append(f"{draft.choice(DUE if number < due_count else NOT_DUE)} {draft.choice(JOB_COMMANDS)}")
    return "\n".join(lines) + "\n", 0o666 if draft.errs() and draft.errs() else 0o644
