# SPDX-License-Identifier: MIT
"""Turn what a run did into lines of text, without what must differ between two runs.

The sandbox makes paths, the host name and the wall clock the same, and with the clock all due times, fences and ages.
What remains is random or measured, or names the version.
"""

import itertools
import re

from sandbox import SCRIPT_PID

EVERYWHERE = [
    (r"(?<![0-9a-f])[0-9a-f]{32}(?![0-9a-f])", "<token>"),
    # The main process always has the same ID. Those of its children depend on the order in which they start.
    (rf"(?<!\d)(?!{SCRIPT_PID}|{SCRIPT_PID + 1}){SCRIPT_PID // 100}\d\d(?!\d)", "<pid>"),
]
DURATION = r"\d[\d.]*m?s"
IN_REQUESTS = [
    (r"(\x1f(?:REDIRECT|UNBLOCK)\x1f)\d+", r"\1<client>"),
    # How long a run took and waited, in the note of its release.
    (r"(\x1fr\d+) \d+ \d+(?=[ \0])", r"\1 <ran> <waited>"),
    (r"(\x1fr\d+) - \d+\0", r"\1 - <waited>\000"),
]
# A renewal has a fence and a slot. The request of a waiter has a fence in place of the slot.
RENEWAL = re.compile(r"""^'EVALSHA' .* (?:'<token> (?:[^'\\]|\\.)*'|"<token> [^"]*") '\d+' '(?:-|\d{1,4})'""")
NOTIFICATION = re.compile(r"(.*:#roster' '(progress|report)'(?: '[^']*'){3}) (.*)")
GREETING = ("connection to ", "'AUTH' ", "'SELECT' ", "'CLIENT' 'SETNAME' ")
BEFORE_SUBSCRIPTION = (*GREETING, "'TYPE' ", "'CLIENT' 'ID'")
IN_TEXT = [
    (r"(?<=netflock )\d+\.\d+\.\d+\S*(?=\n|$)", "<version>"),
    # With redilock, the chain has a hash of the random token.
    (r"(export NETFLOCK_CHAIN='(?:.*,)?)[0-9a-f]{16}'", r"\1<token>'"),
    (r"(?<=NETFLOCK_WAITED_MS=')\d+", "<ms>"),
    (r'("(?:waited|held|ran)_ms":)\d+', r"\1<ms>"),
    (rf"((?:locked|ended|released|held|gave up) after |sleeping for ){DURATION}", r"\1<duration>"),
    # A report subtracts measured durations from the wall clock.
    (r'("(?:began|acquired|started|ended)":")2031-03-05T03:1[45]:[\d.]+Z', r"\1<time>"),
    (r"(?<=getting lock took )[\d.]+", "<seconds>"),
    # The length of a measured duration decides where doctor wraps its line.
    (r"(?m)^\w+ +(?:latency|clock):.*(?:\n {9}.*)*", lambda finding: " ".join(finding[0].split())),
    (rf"{DURATION}(, the median of \d+ requests, ){DURATION}", r"<duration>\1<duration>"),
    (rf"(?<=agree within ){DURATION}", "<duration>"),
]


def replace(rules, text):
    for pattern, replacement in rules:
        text = re.sub(pattern, replacement, text)
    return text


def lines(data):
    return replace(EVERYWHERE + IN_TEXT, data.decode(errors="backslashreplace")).splitlines(keepends=True)


def script_arguments(arguments):
    """With --once-per, acquire and release have ONCE, and then WANTED: how many ms ago the call began."""
    has_tail = len(arguments) > 5 and arguments[0].endswith(b"\0")
    wanted = 6 if has_tail and arguments[2] in (b"e", b"n") else 5
    if has_tail and len(arguments) > wanted and arguments[wanted].isdigit():
        arguments[wanted] = b"<wanted>"
    return arguments


def request(words):
    if words[0] in (b"EVAL", b"EVALSHA"):
        keys_end = 3 + (int(words[2]) if words[2].isdigit() else 0)
        words = [words[0], b"<script>", *words[2:keys_end], *script_arguments(words[keys_end:])]
    text = replace(EVERYWHERE + IN_REQUESTS, "\x1f".join(word.decode(errors="backslashreplace") for word in words))
    return " ".join(map(repr, text.split("\x1f")))


def without_polling(transcripts):
    """A waiter with --replace looks at the lock on a new connection and asks again, as often as time allows."""
    kept = [transcript for transcript in transcripts if not transcript[-1].endswith(":freed:' '100' '0' ''")]
    return [[line for line, _ in itertools.groupby(transcript)] for transcript in kept]


def is_subscriber(transcript, transcripts):
    """The command may end before the keeper has subscribed on its second connection to the server."""
    is_unfinished = all(line.startswith(BEFORE_SUBSCRIPTION) for line in transcript)
    is_second = any(other[0] == transcript[0] and "<token>" in "".join(other) for other in transcripts)
    return transcript[-1].startswith("'SUBSCRIBE' ") or (is_unfinished and is_second)


def without_listening(transcripts):
    """Only a command that lasts long enough, as on a busy host, makes its keeper subscribe and then renew."""
    kept = [transcript for transcript in transcripts if not is_subscriber(transcript, transcripts)]
    return [[line for line in transcript if not RENEWAL.search(line)] for transcript in kept]


def split_notification(match):
    """A report has the results that came within a second. Only a slow pass shows progress before it has served."""
    head, operation, arguments = match.groups()
    if operation == "report":
        results = re.findall(r"[-+=]\d+(?: .*?\\n)?", arguments)
        return [f"{head} '{result}'" for result in results]
    return [] if arguments.startswith("'0' ") else [match[0]]


def with_separate_notifications(transcript):
    """Give each notification of a roster its own transcript, because a pass reconnects whenever it has waited."""
    greeting = [line for line in transcript if line.startswith(GREETING)]
    others = [line for line in transcript if not NOTIFICATION.match(line)]
    matches = list(filter(None, map(NOTIFICATION.match, transcript)))
    separate = [[*greeting, line] for match in matches for line in split_notification(match)]
    return separate if matches and others == greeting else [others, *separate]


def requests(case, connections, has_queued):
    """The order within a connection counts. The order of the connections does not."""
    transcripts = [[f"connection to {server}", *map(request, sent)] for server, sent in connections]
    transcripts = [part for transcript in transcripts for part in with_separate_notifications(transcript)]
    if not (case.holder_leaves and has_queued):
        transcripts = without_listening(transcripts)
    if case.populated and "--replace" in case.argv:
        transcripts = without_polling(transcripts)
    return [line for transcript in sorted(transcripts) for line in transcript]


def is_from_command(line):
    """The command's own complaints race with the message that it has started."""
    return line.startswith(("complaint", "/bin/sh: "))


def with_start_before_overrun(messages):
    """On a busy host, a short --max-runtime can expire before the start of the command is logged."""
    for i in range(len(messages) - 1):
        if "the command ran longer" in messages[i] and "started as process" in messages[i + 1]:
            messages[i], messages[i + 1] = messages[i + 1], messages[i]
    return messages


def normalise(case, result):
    """{aspect: lines}"""
    order = sorted if case.concurrent and "--dry-run" not in case.argv else with_start_before_overrun
    return {
        "status": [str(result["status"])],
        "stdout": order(lines(result["stdout"])),
        "stderr": sorted(order(lines(result["stderr"])), key=is_from_command),
        "syslog": order(lines(b"".join(line + b"\n" for line in result["syslog"]))),
        "commands": [line for record in sorted(map(lines, result["commands"])) for line in record],
        "files": [line for path, data in sorted(result["files"].items()) for line in [ascii(path), *lines(data)]],
        "requests": requests(case, result["requests"], result["has_queued"]),
    }
