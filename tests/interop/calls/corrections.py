# SPDX-License-Identifier: MIT
"""The deliberate changes since 1.3.0 that cases can reach."""

import re

from runner import HUNG

URL_LINE = re.compile(r"\burl\s*=\s*['\"]?\w+://(?:\S*@)?([^\s?'\"]+)", re.IGNORECASE)
LOGIN = re.compile(r"password[-_]file\s*=|\buser\s*=|://\S+@|password=", re.IGNORECASE)
BLAMES_PAUSE = re.compile(r"is not possible with --(pause|resume)")
LISTED_JOB = re.compile(r"(.+?)  +(.+)\n +command: (.*)\n(?: +options: .*\n)? +next: +(.*)\n")
NOTE = re.compile(r"^Note[^:]*:", re.MULTILINE)
STILL_HELD = re.compile(r"(reset, but still held by \S+ pid \d+) for \w+ more at most( \([^)]*\))")


def repeats_url_of_login(case):
    """Whether the environment or the command line names the server of a configuration file that has a login."""
    words = [*case.environment.values(), *case.argv]
    for content, _ in case.files.values():
        url = URL_LINE.search(content)
        if url and LOGIN.search(content) and any(url[1] in word for word in words):
            return True
    return False


def failed_on_login(result):
    text = "".join(result["stdout"] + result["stderr"] + result["syslog"])
    blames_login = re.search(r"password file|WRONGPASS|ERR AUTH", text) is not None
    return result["status"] == ["77"] or (result["status"] != ["0"] and blames_login)


def undid_record(old, new):
    """Whether the only difference is the request that 1.3.0 sent after it had recorded a failed start."""
    return old["status"][0] in ("126", "127") and dict(old, requests=old["requests"][:-1]) == new


def with_advice_to_waiter(result):
    """RESULT as it is now: a waiter names "reset --now" instead of the time that a reset holder has left."""
    advised = r"\1\2; 'netflock reset --now' frees it"
    return {aspect: [STILL_HELD.sub(advised, line) for line in lines] for aspect, lines in result.items()}


def with_blame_on_crontab(result):
    """RESULT as it is now if --pause or --resume follows the NAME of a crontab."""
    blamed = "is not possible with --crontab"
    return {aspect: [BLAMES_PAUSE.sub(blamed, line) for line in lines] for aspect, lines in result.items()}


def without_as_cron(result):
    """RESULT without --as-cron in the help or in the table of options, and with the old pointer to crontabs."""
    lines = [line.replace(" [--as-cron]", "").replace("netflock help crontab", "man netflock-crontab")
             for line in result["stdout"] if not re.match(r"(option)?\s+--as-cron\s", line)]
    return dict(result, stdout=lines)


def lists_same_jobs(old, new):
    """Whether a dry run differs only in its layout, and in added options and notes."""
    before, after = "".join(old["stdout"]), "".join(new["stdout"])
    jobs = [tuple(re.split("  +", row, maxsplit=3)) for row in before.split("\n\n")[0].splitlines()[1:]]
    blocks = [(name, times.replace(" (starts once)", ""), due, command)
              for name, times, command, due in LISTED_JOB.findall(re.sub(r"\n {13}", " ", after))]
    keeps_notes = set(NOTE.findall(before)) <= set(NOTE.findall(after))
    return jobs == blocks and keeps_notes and dict(old, stdout=new["stdout"]) == new


def explains(case, old, new):
    if new == with_advice_to_waiter(old) or old == without_as_cron(new):
        return True
    if case.form == "crontab" and "--dry-run" in case.argv and lists_same_jobs(old, new):
        return True
    if any(word.startswith("--crontab") for word in case.argv) and new == with_blame_on_crontab(old):
        return True
    # A repeated URL now does without the file's login if that is refused, or if its password file is invalid.
    return repeats_url_of_login(case) and (failed_on_login(old) and new["status"] != [HUNG] or undid_record(old, new))
