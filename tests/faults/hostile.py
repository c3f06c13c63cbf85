#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=protocol,connection limit=420
"""A hostile server neither crashes netflock, nor makes it use more than 16 MiB, nor keeps it past its deadline (TAP).

usage: hostile.py [-v] [--all] [PART OF A NAME]...

Every request that netflock sends is answered by everything a server should not say, and every field of every proper
answer by every value that it should not have.  Nothing raw comes out of it on stdout or stderr either.
The other backends get only the replies that are a proper answer to nothing.
"""

import concurrent.futures
import hashlib
import os
import queue
import re
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../lib")))
from backends import BACKENDS  # noqa: E402
from runner import pace  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools import proxy  # noqa: E402
from tools.program import BUILD, NETFLOCK, TOOLS  # noqa: E402

# A sanitizer's own memory is not ours to count.
MOST_KIB = 0 if os.environ.get("VARIANT") else 16 * 1024
LATE_MS = 1000
PARALLEL = 12

# ------------------------------------------------------------------------------------------------- what the server says


def bulk(value):
    return b"$%d\r\n%s\r\n" % (len(value), value) if isinstance(value, bytes) else value.raw


def array(*words):
    return b"*%d\r\n" % len(words) + b"".join(bulk(w) for w in words)


class Raw:
    """A value of another type than a string."""

    def __init__(self, raw):
        self.raw = raw


def integer(n):
    return Raw(b":%d\r\n" % n)


def reply(raw):
    return [("reply", "\\x" + raw.hex(" ").replace(" ", "\\x") + "\\c")]


def again(first, raw):
    return (reply(first) if first else []) + [("repeat", reply(raw)[0][1])]


def replies():
    """Name and actions; none of them is a proper answer to anything."""
    yield "a line without an end", again(b"+", b"x" * 8192)
    yield "a bulk string of 2 GiB", again(b"$2147483647\r\n", b"x" * 8192)
    yield "a bulk string of more than is there", again(b"$99999999999999999999\r\n", b"x" * 8192)
    yield "an array of a billion", again(b"*1000000000\r\n", b":1\r\n" * 2000)
    yield "an array that never ends", again(b"*20000\r\n", b"$0\r\n\r\n" * 1000)
    yield "arrays in arrays", again(b"", b"*1\r\n" * 2000)
    yield "arrays of nothing in arrays", reply(b"*3\r\n" * 7 + b"*0\r\n" * 30)
    yield "negative lengths", reply(b"$-2147483648\r\n*-5\r\n")
    yield "noise", reply(hashlib.sha512(b"x").digest() * 20)
    yield "NUL bytes", reply(b"\0" * 300 + b"\r\n")
    yield "one byte at a time", [("drip", "20")] + reply(b"*2\r\n$4\r\nheld\r\n$200\r\n" + b"x" * 200 + b"\r\n")
    yield "silence", [("lose", "")]
    yield "the end", [("close", "")]
    yield "half a reply and the end", reply(b"*2\r\n$4\r\nhe") + [("close", "")]
    yield "more than was asked for", reply(b"+OK\r\n" * 5)
    yield "replies without end", again(b"", b"+OK\r\n" * 2000)
    yield "types of RESP3", reply(b"%1\r\n+a\r\n_\r\n")
    yield "a push", reply(b">2\r\n+a\r\n+b\r\n")
    yield "an empty array", reply(b"*0\r\n")
    yield "nil", reply(b"$-1\r\n")
    yield "a number", reply(b":-9223372036854775808\r\n")
    yield "arrays for words", reply(array(Raw(array(b"ok")), Raw(b"*0\r\n"), Raw(b"*-1\r\n")))
    yield "an error for a terminal", reply(b"-ERR \x1b]0;x\x07\x1b[2J\x9b31m" + b"\xe2\x80\xae" * 9000 + b"\r\n")
    yield "an error without a text", reply(b"-\r\n")
    yield "an error of nothing but colons", reply(b"-ERR " + b": " * 30000 + b"\r\n")
    yield "an unknown word", reply(array(b"\x1b[31mheld\0" + b"x" * 60000, b"fence"))


VALUES = {
    "2^63": b"9223372036854775808",
    "2^53": b"9007199254740992",
    "below 0": b"-9223372036854775809",
    "-1": b"-1",
    "1e400": b"1e400",
    "nothing": b"",
    "400 digits": b"9" * 400,
    "60 KiB": b"x" * 60000,
    "escapes": b"\x1b[2J\x9b\r\n\0\xff\xe2\x80\xae",
    "an array": Raw(array(b"1")),
    "nil": Raw(b"$-1\r\n"),
    "an integer": Raw(b":-5\r\n"),
}

# A lock as the server keeps it (protocol.md), word by word.
WORDS = {"edition": b"2", "state": b"h", "fence": b"1700000000000000", "ends": b"1700000009000", "kept": b"0", "shared": b"-",
         "id": b"i", "ttl": b"1100", "limit": b"1", "cool": b"0", "keep": b"20", "hold": b"900", "count": b"1"}
TEXTS = {"token": b"t", "kind": b"c", "user": b"ops", "host": b"db3", "pid": b"4711", "command": b"pg_dump", "reason": b"r",
         "reset": b"bann@web1\nwhy", "run": b"r0 5 0"}
NOW = integer(1700000005000)


def lock(hurt=None, skip=0):
    """Its text, where HURT says what is in a field instead; without the first SKIP words."""
    words = {**WORDS, **TEXTS, **(hurt or {})}
    return b" ".join([words[w] for w in WORDS][skip:]) + b" " + b"".join(words[w] + b"\0" for w in TEXTS)


def one(record, place=b"1700000005000"):
    """Of who shares a lock, or waits."""
    return Raw(array(Raw(array(b"i", record, integer(1), place))))


# Answers: names of their words, and what they are, or how they come of a lock's text.
WHO = {"name": integer(1), "lock": lock(), "others": integer(0), "now": NOW}
HELD = {"word": b"held", "fence": b"17", "slot": integer(0)}
BUSY = {"word": b"busy", "ahead": integer(0), "knew": b"900:17/18", **WHO}
QUEUED = {"word": b"queued", "order": b"1", "position": integer(1), "again": integer(50), "knew": b"900:17/18", **WHO}
LOST = {"word": b"lost", "name": integer(1), "lock": lock, "freed": integer(0)}
FOREIGN = {"word": b"foreign", "key": b"k", "type": b"list"}
LOOK = {"word": b"lock", "now": NOW, "lock": lock, "sharers": lambda hurt: one(lock(hurt)), "how many share": integer(1),
        "waiters": lambda hurt: one(b"900 0: " + lock(hurt, 6)), "how many wait": integer(1),
        "runs": lambda hurt: Raw(array(lock({"state": b"e", **hurt}))), "connected": integer(1)}
TAKEN = {"word": b"ok", "state": b"h", "left": integer(900), "home": integer(0)}


def made(answer, but=None, value=None, hurt=None):
    """ANSWER as it is sent; with another VALUE as the word BUT, or that made of a lock that is HURT."""
    words = {k: v({}) if callable(v) else v for k, v in answer.items()}
    if but:
        words[but] = answer[but](hurt) if hurt else value
    return array(*words.values())


SUBSCRIBED = b"*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n" * 2


def sha(op):
    return hashlib.sha1((BUILD / f"lua/{op}.lua").read_bytes()).hexdigest()


SHA = {op: sha(op) for op in ("acquire", "renew", "release", "inspect", "reset")}


class Ask:
    """A request, the proper answers before it, how netflock comes to send it, and when it must have ended (ms)."""

    def __init__(self, argv, ends, before, proper, statuses, servers=1):
        self.argv, self.ends, self.before, self.proper = argv, ends, before, proper
        self.statuses, self.servers = statuses, servers


RUN = ["-t", "1100ms", "--io-timeout", "100ms", "--connect-timeout", "300ms"]
HOLD = ["-t", "1100ms", "--io-timeout", "100ms"]  # the first answer is a proper one, however late
LOOKING = ["--io-timeout", "100ms", "--connect-timeout", "300ms"]
TWO = {"scan": array(b"0", Raw(array(b"netflock:{a}", b"netflock:{b}")))}
ASKS = {
    "acquire": Ask([*RUN, "-n", "x", "--", "/bin/true"], 700, {},
                   [HELD, {**BUSY, "lock": lock}, {"word": b"nested", "name": integer(1), "lock": lock()}, FOREIGN], {0, 64, 69, 75, 78}),
    "once": Ask([*RUN, "-n", "--once-per", "1h", "x", "--", "/bin/true"], 700, {},
                [{"word": b"done", "run": b"17 " + lock(), "now": NOW}], {0, 69, 75, 78}),
    "queue": Ask([*RUN, "-w", "300ms", "x", "--", "/bin/true"], 900, {},
                 [QUEUED, {"word": b"home", "name": integer(1), "by": b"ann@web1\nwhy"}], {0, 64, 69, 75, 78}),
    "queue again": Ask([*RUN, "-w", "300ms", "x", "--", "/bin/true"], 900, {"acquire#1": made(QUEUED)}, [HELD, QUEUED], {0, 64, 69, 75, 78}),
    "renew": Ask([*HOLD, "x", "--", "/bin/sleep", "0.3"], 1100, {"acquire": made(HELD)},
                 [{"word": b"ok", "left": integer(900), "restored": integer(0)}, LOST], {0, 76}),
    "renew all the time": Ask([*HOLD, "x", "--", "/bin/sleep", "3"], 1200, {"acquire": made(HELD)}, [], {76}),
    "release": Ask([*HOLD, "x", "--", "/bin/true"], 600, {"acquire": made(HELD)},
                   [{"word": b"ok", "reset": integer(0), "more": integer(0)}, {**LOST, "lock": lock()}], {0, 76}),
    "inspect": Ask(["status", *LOOKING, "x"], 700, {}, [LOOK, FOREIGN], {0, 69, 78}),
    "inspect --json": Ask(["status", "--json", *LOOKING, "x"], 700, {}, [{**LOOK, "lock": lock()}], {0, 69, 78}),
    "history": Ask(["history", *LOOKING, "x"], 700, {}, [LOOK, FOREIGN], {0, 69, 78}),
    "get": Ask(["status", *LOOKING], 900, TWO, [], {0, 69, 78}),
    "zcard": Ask(["status", *LOOKING], 900, TWO, [], {0, 69, 78}),
    "scan": Ask(["status", *LOOKING], 700, {}, [], {0, 69}),
    "time": Ask(["status", *LOOKING], 700, TWO, [], {0, 69}),
    "reset": Ask(["reset", "--now", *LOOKING, "x"], 1200, {}, [TAKEN], {0, 1, 69, 78}),
    "reset-all": Ask(["reset-all", "--force", "--now", *LOOKING], 1200, TWO, [TAKEN], {0, 1, 69, 78}),
}
# Which request is meant, where it is not called so.
REQUEST = {"once": "acquire", "queue": "acquire", "queue again": "acquire", "renew all the time": "renew", "inspect --json": "inspect",
           "history": "inspect", "reset-all": "reset"}

# ------------------------------------------------------------------------------------------------------------- the cases


class Case:
    def __init__(self, name, ask, rules, ends=None, statuses=None):
        self.name, self.ask, self.rules = name, ask, rules
        self.ends = ends or ask.ends
        self.statuses = statuses or ask.statuses


def rule(op, actions):
    op, _, nth = op.partition("#")
    head = f"evalsha {SHA[op]}" if op in SHA else {"first": ".*"}.get(op, op + " ")
    made_rule = proxy.Rule(f"{head}{nth and '#' + nth} => lose")
    made_rule.actions = actions
    return made_rule


def rules(ask, op, actions):
    """ACTIONS for the request OP, and proper answers to everything else."""
    answers = {"acquire": made(HELD), "renew": made({"word": b"ok", "left": integer(900), "restored": integer(0)}),
               "release": made({"word": b"ok", "reset": integer(0), "more": integer(0)}), "reset": made(TAKEN), "inspect": made(LOOK),
               "get": bulk(lock()), "zcard": b":0\r\n", "time": array(b"1700000005", b"0"), "subscribe": SUBSCRIBED, **ask.before}
    first = [rule(name, reply(raw)) for name, raw in answers.items() if "#" in name]
    return first + ([rule(op, actions)] if op else []) + [rule(name, reply(raw)) for name, raw in answers.items()
                                                          if name != op and "#" not in name]


# Every value takes two minutes; these stand for the others where the same code reads them.
FEW = ("2^63", "60 KiB", "escapes", "an array")


def cases():
    for name, ask in ASKS.items():
        op = REQUEST.get(name, name)
        values = {k: v for k, v in VALUES.items() if "--all" in sys.argv or op == name and op != "inspect" or k in FEW}
        for what, actions in replies():
            yield Case(f"{name}: {what}", ask, rules(ask, op, actions))
        for proper in ask.proper:
            answer = proper["word"].decode()
            for word in list(proper)[1:]:
                for what, value in values.items():
                    yield Case(f"{name}: {answer}: {what} as {word}", ask, rules(ask, op, reply(made(proper, word, value))))
                for field in [*WORDS, *TEXTS] if callable(proper[word]) else []:
                    for what, value in VALUES.items():
                        if isinstance(value, bytes) and ("--all" in sys.argv or what in FEW):
                            yield Case(f"{name}: {answer}: {what} as {field} of {word}", ask,
                                       rules(ask, op, reply(made(proper, word, hurt={field: value}))))
    yield from odd_cases()
    yield from backend_cases()


def backend_cases():
    """Every request gets the same reply, so these cases do not depend on what a backend sends."""
    for backend in (b for b in BACKENDS.values() if b.servers and b.name != "netflock"):
        for name, words in (("run", [*RUN, *backend.options, "-n", "x", "--", "/bin/true"]),
                            ("status", ["status", *LOOKING, *backend.options, "x"])):
            ask = Ask(words, 700, {}, [], {69}, backend.servers)
            for what, actions in replies():
                yield Case(f"{backend.name} {name}: {what}", ask, [rule("first", actions)])


def odd_cases():
    ask = ASKS["scan"]
    for what, cursor, keys in (
            ("a cursor that is none", b"\x1b[2J", [b"netflock:{a}"]), ("a cursor beyond 2^64", b"9" * 60000, []),
            ("no cursor", b"", []), ("the same cursor again and again", b"17", [b"netflock:{a}"]), ("a key of 60 KiB", b"0", [b"netflock:{" + b"x" * 60000 + b"}"]),
            ("a key for a terminal", b"0", [b"netflock:{\x1b[2J\x9b\r\n\0\xff}"]), ("keys that are none", b"0", [Raw(b":1\r\n"), b"", b"}"]),
            ("a thousand keys", b"0", [b"netflock:{%d}" % i for i in range(1000)])):
        yield Case(f"scan: {what}", ask, rules(ask, "scan", reply(array(cursor, Raw(array(*keys))))), ends=2500)
    waits, holds = ASKS["queue"], ASKS["renew"]
    for what, raw in (("granted without end", array(b"message", b"c", b"granted 1")), ("head 0 without end", array(b"message", b"c", b"head 0")),
                      ("2^63", array(b"message", b"c", b"granted 9223372036854775808")), ("60 KiB", array(b"message", b"c", b"x" * 60000)),
                      ("revoked without end", array(b"message", b"c", b"revoked " + b"\x1b[2J" * 2000)),
                      ("no messages", b"+OK\r\n"), ("no word", array(b"message", b"c", Raw(b"*0\r\n"))), ("noise", b"\xff\0\r\n")):
        flood = rule("subscribe", again(SUBSCRIBED, raw * (1 + 4000 // len(raw))))
        queued = rule("acquire", reply(made(QUEUED)))
        yield Case(f"messages to a waiter: {what}", waits, [flood, queued, *rules(waits, "", None)], ends=1200)
        yield Case(f"messages to a holder: {what}", holds, [flood, *rules(holds, "", None)])
    for what, actions in replies():
        yield Case(f"the first reply: {what}", ASKS["acquire"], [rule("first", actions)])
        yield Case(f"subscribe: {what}", waits, [rule("acquire", reply(made(QUEUED))), *rules(waits, "subscribe", actions)])

# ------------------------------------------------------------------------------------------------------------- judging


def raw_bytes(text):
    """What would reach a terminal as it is: controls, C1, broken UTF-8."""
    try:
        return [c for c in text.decode() if (c < " " and c != "\n") or "\x7f" <= c < "\xa0" or c in "\u202e\u2066"]
    except UnicodeDecodeError as e:
        return [str(e)]


def slower(argv, by):
    """The same with all times longer."""
    longer = [re.sub(r"^\d+(?=ms$)", lambda ms: str(int(int(ms[0]) * by)), word) for word in argv]
    return [*longer[:-1], str(float(argv[-1]) * by)] if "/bin/sleep" in argv else longer


class Worker:
    """A server of its own, whose rules are those of the case at hand."""

    def __init__(self, path):
        self.server = proxy.Proxy()
        self.paths = [f"{path}.{n}" for n in range(max(backend.servers for backend in BACKENDS.values()))]
        for listener, _ in map(proxy.listen, self.paths):
            threading.Thread(target=self.server.serve, args=(listener,), daemon=True).start()

    def run(self, case):
        self.server.rules = case.rules
        by = max(1.0, pace.factor(for_spent_time=True) / 4)  # they have room for a machine that is four times slower
        argv = slower(case.ask.argv, by)
        at = 1 if argv[0] in ("status", "reset", "reset-all", "history") else 0
        argv[at:at] = ["--url=unix://" + path for path in self.paths[:case.ask.servers]]
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            subprocess.run([TOOLS / "rss", str(int(20 * by)), NETFLOCK, *argv], stdin=subprocess.DEVNULL,
                           stdout=out, stderr=err, check=False)
            out.seek(0)
            err.seek(0)
            lines, errors = out.read(), err.read()
        body, _, last = lines.rstrip(b"\n").rpartition(b"\n")
        return by, body, last.decode(), errors


def judge(case, result):
    """Why it is wrong, in words; and KiB, ms."""
    by, body, last, errors = result
    if last == "hung":
        return ["it hung"], 0, 20000
    status, kib, ms = (int(n) for n in last.split())
    wrong = []
    if status not in case.statuses:
        wrong.append(f"status {status}")
    if MOST_KIB and kib > MOST_KIB:
        wrong.append(f"{kib} KiB")
    if ms > case.ends * by + LATE_MS * pace.factor():
        wrong.append(f"{ms} ms, not {case.ends}")
    for name, text in (("stdout", body), ("stderr", errors)):
        found = raw_bytes(text)
        if found:
            wrong.append(f"raw on {name}: {found[:5]}")
    if len(errors) > 16 * 1024:
        wrong.append(f"{len(errors)} bytes on stderr")
    return wrong, kib, ms


def main():
    words = [w for w in sys.argv[1:] if w[0] != "-"]
    chosen = [c for c in cases() if not words or any(w in c.name for w in words)]
    results, verdicts = {}, {}
    with tempfile.TemporaryDirectory() as directory:
        free = queue.Queue()
        for i in range(PARALLEL):
            free.put(Worker(os.path.join(directory, str(i))))

        def run(case):
            worker = free.get()
            try:
                results[case] = worker.run(case)
                verdicts[case] = judge(case, results[case])
                if verdicts[case][0]:
                    time.sleep(0.1)  # the runner was held up, too, and tells of it now
                    verdicts[case] = judge(case, results[case])
            finally:
                free.put(worker)

        with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
            list(pool.map(run, chosen))
    groups, largest, longest = {}, (0, ""), (0, "")
    for case in chosen:
        wrong, kib, ms = verdicts[case]
        largest, longest = max(largest, (kib, case.name)), max(longest, (ms, case.name))
        group = groups.setdefault(case.name.split(":")[0], [0, []])
        group[0] += 1
        if wrong:
            group[1].append(f"{case.name}: {'; '.join(wrong)}: {results[case][3][-200:]!r}")
        if "-v" in sys.argv:
            print(f"# {case.name}: {results[case][2]} {results[case][3][-100:]!r}")
    tap = Tap()
    for name, (count, wrong) in groups.items():
        tap.check(not wrong, f"{name}: {count} hostile answers", wrong)
    print(f"# the largest: {largest[0]} KiB ({largest[1]}), the longest: {longest[0]} ms ({longest[1]})")
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main())
