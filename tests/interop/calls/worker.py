# SPDX-License-Identifier: MIT
"""Process 1 of a sandbox: run some cases with both programs, and print one line of JSON for each.

usage: worker.py OLD NEW SEED START STOP STEP      (compare.py starts it)
"""

import json
import sys
import time

import sandbox
from draft import Case
from generator import generate
from normalise import normalise
from runner import Runner


def main():
    old, new, seed, *indexes = sys.argv[1:]
    sandbox.set_up()
    runner = Runner(old)
    # A call whose login is refused cannot load a script, and OLD has loaded its own when it populated the server.
    runner.run(new, Case("run", argv=["netflock", "--url", "unix:///run/test/a", "job", "/run/test/bin/probe"]))
    for index in range(*map(int, indexes)):
        case, began = generate(seed, index), time.monotonic()
        results = [normalise(case, runner.run(program, case)) for program in (old, new)]
        print(json.dumps([index, time.monotonic() - began, *results]), flush=True)


if __name__ == "__main__":
    main()
