# SPDX-License-Identifier: MIT
"""TAP: the writer for tests in Python, and the reader for tests/run.  Shell scripts use tools/tap.sh."""

import os
import re
import time

# A test of what an old server cannot do may be skipped, if that server was asked for by name.
NOT_ON_THIS_SERVER = "# skip not on this server: "
# So may a test that needs a privilege which is missing.
MISSING_PRIVILEGE = "missing privilege: "
# ... or a feature that the kernel lacks.
MISSING_FEATURE = "missing in this kernel: "


class Tap:
    """Call check() for each test, and exit with the result of finish().

    TIMED adds the time since the previous result.  A failure shows at most LIMIT of its details, and then HINT.
    """

    def __init__(self, timed=False, limit=None, hint=""):
        self.timed, self.limit, self.hint = timed, limit, hint
        self.count = self.failed = 0
        self.last = time.monotonic()

    def check(self, good, name, details=()):
        """DETAILS, a text or a collection, are shown only for a failure."""
        self.count += 1
        self.failed += not good
        began, self.last = self.last, time.monotonic()
        took = f" in {(self.last - began) * 1000:.0f}ms" if self.timed else ""
        print(f"{'ok' if good else 'not ok'} {self.count} - {name}{took}", flush=True)
        if not good:
            self.note(*([details] if isinstance(details, str) else list(details)[:self.limit]), self.hint)

    def note(self, *texts):
        for text in texts:
            for line in str(text).splitlines():
                print("#", line, flush=True)

    def finish(self):
        print(f"1..{self.count}", flush=True)
        return 1 if self.failed else 0


class Verdict:
    """How many passed, and a list of failures, each a few lines of text."""

    def __init__(self):
        self.passed = 0
        self.skips = []  # their reasons
        self.failures = []


def is_excused(skip):
    return (NOT_ON_THIS_SERVER in skip and "REDIS_SERVER" in os.environ) or any(
        f"# skip {reason}" in skip for reason in (MISSING_PRIVILEGE, MISSING_FEATURE))


def total(passed, failed, skipped):
    return f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else "")


def read_tap(text, skips_allowed):
    """Count the results in TEXT; several plans may follow each other (cmocka: one for each group of tests)."""
    v = Verdict()
    planned, ran, context, failing = None, 0, [], None

    def close_plan():
        if planned is not None and ran < planned:
            v.failures.append(f"only {ran} of {planned} tests ran")

    def keep():
        if failing is not None:
            v.failures.append("\n".join(failing))

    # A unit test prints its skip on the line before its result (cmocka/needs.h).
    for line in re.sub(r"^(# skip .*)\n(ok .*)", r"\2 \1", text, flags=re.MULTILINE).splitlines():
        plan = re.match(r"1\.\.(\d+)", line)
        result = re.match(r"(not )?ok\b(.*)", line)
        if plan:
            # A plan may come last (after its results) or first: only a second one of the latter kind closes the first.
            if planned is not None:
                keep()
                close_plan()
                failing, ran = None, 0
            planned = int(plan.group(1))
            if planned == 0:
                v.failures.append("a plan of no tests: " + line)
        elif line.startswith("Bail out!"):
            v.failures.append(line)
        elif result:
            keep()
            failing = None
            ran += 1
            directive = re.search(r"#\s*(?:skip|todo)\b *(.*)", line, re.I)
            if directive and not result.group(1) and (skips_allowed or is_excused(line)):
                v.skips.append(directive[1])
            elif directive:
                v.failures.append(line + "\n# neither skips nor todos pass: what is needed must be there")
            elif result.group(1):
                failing = [line]
            else:
                v.passed += 1
        elif failing is not None:
            failing.append(line)
    keep()
    if planned is None:
        v.failures.append("no plan: it printed no TAP, or died before")
    close_plan()
    return v


def times(text):
    """[(seconds, title)] of the results that say how long they took, as bats does with -T."""
    return [(int(ms) / 1e3, title) for title, ms in re.findall(r"^(?:not )?ok \d+ (?:- )?(.*) in (\d+)ms$", text, re.MULTILINE)]
