# SPDX-License-Identifier: MIT
"""The jobs of the suite: what there is, in which order it is started, and what only "make check-long" runs in full."""

import glob
import os
import re

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LOGS = os.path.join(ROOT, "build", "test-logs")
VALGRIND = ["valgrind", "-q", "--leak-check=full", "--show-leak-kinds=definite", "--errors-for-leak-kinds=definite", "--error-exitcode=9"]
EXPECTED = ("protocols/directed", "protocols/histories", "protocols/variants", "protocols/agree", "faults/hostile",
            "faults/network", "faults/strictness", "model")
# The long proofs, and their arguments in a short run; None: they are not in it.  Tests in bats are long if they have the tag: "# bats test_tags=long".
SHORT = {
    "model": ["lose-lock", "limits-late", "lease-prompt", "NOHOLD", "LIMITS_OWN", "LEASE_FRONT"],
    "protocols/variants": ["renew does not look at the attempt", "a restore although somebody", "nobody holds back", "a reset frees a held lock at once"],
    "protocols/histories": ["100", "1", "2"],  # seed 2: the full run has seeds 0 and 1
    "protocols/agree": ["250"],
    "faults/chaos": ["--seconds", "11"],
    "faults/interruptions": ["--sample"],
    "builds": None,
    "static": None,
    "drill": None,
}
# The arguments that --long alone adds to these jobs, because CI has no time for them.
LONGER = {"schedule/compare": ["20", "2"], "schedule/cron": ["--all-zones"], "schedule/syntax": ["150", "100"],
          "schedule/fleet": ["--long"], "schedule/month": ["--long"]}
# --rest leaves these out, because CI has no time to compile OpenSSL.
NOT_IN_CI = ("static",)
# The jobs of "make check" begin with one of these. With installing and building they must take less than four minutes on two processors.
# They may use only the packages of $quick in bootstrap.sh, and no released program.
QUICK = ("unit/", "fuzz/", "layers", "protocols/directed", "protocols/histories", "protocols/page", "faults/chaos", "faults/matrix",
         "cli/config", "cli/deaths", "cli/help", "cli/history", "cli/holding", "cli/names", "cli/once",
         "cli/readme", "cli/recipes", "cli/report", "cli/reset", "cli/signals", "cli/status", "cli/transparency",
         "cli/advice", "cli/migrate", "cli/bystanders/command",
         "cli/crontab_as_cron", "cli/crontab_edits", "cli/crontab_file", "cli/crontab_hosts", "cli/crontab_mail", "cli/crontab_pass")
# The jobs of "make asan T=--sanitizers" begin with one of these.
SANITIZED = ("unit/", "sanitizers/backends", "sanitizers/descriptor", "sanitizers/reports", "cli/migrate", "cli/health", "cli/interpreter")
TAG = "# bats test_tags=long"
# bats parses a file almost twice as fast in this locale.  cli/common.bash sets UTF-8 for the tests.
BATS_LOCALE = {"LC_ALL": "C"}
# A bats file with such a line is run once for each of these words, which it finds in that variable of the environment.
FOR_EACH = re.compile(r"^# for each ([A-Z]+): (.*)$", re.MULTILINE)
# No other job starts while this one runs, and it is the first of SLOW.  With autogroups, the kernel gives each session an equal
# share, so the drill's servers would starve in their one, and each outage would last several times as long as planned.
ALONE = "drill"
# These take longest: they begin first, so that none of them is alone at the end.
SLOW = (ALONE, "faults/replies", "faults/network", "cli/waiting",
        "protocols/variants", "builds", "model", "static", "faults/interruptions", "protocols/histories", "faults/chaos", "faults/sweep", "cli/completions", "cli/scripts", "cli/doctor",
        "faults/stopping", "cli/reset", "cli/acl", "cli/reset-all", "faults/refusals",
        "cli/deaths", "cli/holding", "cli/interrupted", "cli/completions_quoting", "cli/build", "cli/comparison", "cli/lint")


class Job:
    def __init__(self, name, argv, limit, env=None):
        self.name = name
        self.argv = argv
        self.limit = limit  # seconds on an idle machine
        self.env = env or {}
        self.process = None
        self.tmp = None
        self.started = self.took = 0.0
        self.began = 0.0  # by the runner's slow clock
        self.cpu = 0.0
        self.used = 0.0  # this part of its limit
        self.failures = []
        self.log = os.path.join(LOGS, name.replace("/", ".") + ".tap")


# It runs alone: a mutant may spin or fork, which would disturb other jobs.
MUTANTS = Job("mutants", ["make", "-s", "mutants", "T=--sample 3"], 300)


def named(path):
    return os.path.splitext(os.path.basename(path))[0]


def text_of(path):
    with open(path, encoding="utf-8") as f:
        return f.read()


def proofs():
    """Programs that print TAP, without their arguments: [(name, argv, limit)]"""
    found = [("model", ["sh", f"{ROOT}/tests/model/check.sh"], 420),
             ("schedule/compare", [f"{ROOT}/tests/schedule/compare.py"], 300)]
    if not os.environ.get("VARIANT"):
        found.append(("builds", ["bash", f"{ROOT}/tests/builds.sh"], 120))
        found.append(("static", ["bash", f"{ROOT}/tests/static.sh"], 600))
        # One round of each operation.  More at once would saturate two processors.  "make drill" runs twenty.
        one_round = ["--tap", "--rounds", "1", "--parallel", "5", "--patience", "15"]
        found.append(("drill", [f"{ROOT}/tests/drill/drill.py", *one_round], 300))
        # A sanitizer's library or a static program would keep libfaketime out.
        for name, limit in (("cron", 300), ("syntax", 300), ("fleet", 600), ("month", 600)):
            found.append((f"schedule/{name}", [f"{ROOT}/tests/schedule/{name}.py"], limit))
    longest = 420 + float(os.environ.get("CHAOS_SECONDS") or 0)
    for group in ("protocols", "faults"):
        for path in sorted(glob.glob(f"{ROOT}/tests/{group}/*.py")):
            # Sanitizers make every process slow to start, and dislike to be traced: chaos with its short leases only if it is asked for.
            skipped = os.environ.get("VARIANT") and (
                path.endswith(("/sweep.py", "/interruptions.py")) or path.endswith("/chaos.py") and not os.environ.get("CHAOS_SECONDS"))
            # Not a module that others import.
            if "__main__" in text_of(path) and not skipped:
                found.append((f"{group}/{named(path)}", ["/usr/bin/env", "python3", "-u", path], longest))
    return found


def find_proofs(short, long):
    for name, argv, limit in proofs():
        some = SHORT.get(name, [])
        if long and name in SHORT:
            yield Job(name, argv, limit)
        elif short and some is not None:
            yield Job(name, argv + some, limit)
        elif not short and name in LONGER:
            yield Job(name, argv + LONGER[name], limit)


def find_bats(short, long):
    asan_only = ["sanitizers"] if os.environ.get("VARIANT") == "asan" else []
    for group in ("faults", "interop", "cli", *asan_only):
        for path in sorted(glob.glob(f"{ROOT}/tests/{group}/*.bats"), key=os.path.getsize, reverse=True):
            text = text_of(path)
            tagged = TAG in text
            # All of it, or what has the tag, or what has not.
            only = [] if short and (long or not tagged) else ["--filter-tags", "long" if long else "!long"]
            if short or tagged:
                for name, env in each_of(f"{group}/{named(path)}", text):
                    yield Job(name, ["bats", "--tap", "-T", *only, path], 300, {**BATS_LOCALE, **env})


def each_of(name, text):
    """[(name, environment)]: one, or one for each word that the file asks for."""
    each = FOR_EACH.search(text)
    return [(f"{name}/{word}", {each[1]: word}) for word in each[2].split()] if each else [(name, {})]


def find_contract():
    """One job for each backend in the table of the contract."""
    for name in re.findall(r"^[a-z][a-z-]*", text_of(f"{ROOT}/tests/contract/backends.txt"), re.MULTILINE):
        yield Job(f"contract/{name}", [f"{ROOT}/tests/contract/run", name, "--tap", "-T"], 300, BATS_LOCALE)


def find_programs(build):
    under = VALGRIND if os.environ.get("VARIANT") == "valgrind" else []
    yield Job("layers", ["bash", f"{ROOT}/tests/layers.sh"], 120)
    for source in sorted(glob.glob(f"{ROOT}/tests/unit/test_*.c")):
        name = named(source)
        yield Job(f"unit/{name}", under + [f"{build}/unit/{name}"], 60, {"CMOCKA_MESSAGE_OUTPUT": "TAP"})
    for source in sorted(glob.glob(f"{ROOT}/tests/fuzz/fuzz_*.c")):
        name = named(source)[5:]
        yield Job(f"fuzz/{name}", under + [f"{build}/targets/{name}", "-n", "300", f"{ROOT}/tests/fuzz/corpus/{name}"], 120)


def find_jobs(build, short, long):
    """The jobs of a SHORT run, of a LONG one, or of both in one; and what should be there but is not."""
    jobs = [*find_proofs(short, long), *(find_contract() if short else []), *find_bats(short, long),
            *(find_programs(build) if short else [])]

    names = [j.name for j in jobs]
    groups = ("unit", "cli", "contract", "faults", "interop", "fuzz") if short else ()
    lost = [f"{e}: there is no such test" for e in EXPECTED if e not in names and (short or e in SHORT)]
    lost += [f"{g}/: there are no tests" for g in groups if not any(n.startswith(g) for n in names)]
    return sorted(jobs, key=lambda j: SLOW.index(j.name) if j.name in SLOW else len(SLOW)), lost
