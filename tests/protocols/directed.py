#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# suite: tier=quick area=protocol,crontab
"""The scripts of the netflock protocol, one sentence per behaviour (TAP).

usage: directed.py [--fail-fast] [part of a sentence]...

The sentences are in operations/, a file for each operation of the protocol and
some for what concerns them all.  Time is the server's and stands still unless a
test lets it pass.
"""

import glob
import importlib
import os
import sys
import traceback

sys.dont_write_bytecode = True
from harness import HERE, TESTS, Server, Tap, World  # noqa: E402


def run(server, tap, sentence, function):
    w = World(server)
    try:
        function(w)
        tap.check(True, sentence)
    except Exception as e:
        if isinstance(e, TimeoutError):
            server.kill()  # a script that never ends: nothing else is answered
        at = traceback.extract_tb(e.__traceback__)[1]
        tap.check(False, sentence, '%s, line %d: %s: %s' % (
            os.path.basename(at.filename), at.lineno, type(e).__name__, e))
        if os.environ.get('TRACE'):
            traceback.print_exc()
    finally:
        w.close()


def load():
    for path in sorted(glob.glob(os.path.join(HERE, 'operations', '*.py'))):
        name = os.path.basename(path)[:-3]
        importlib.import_module('operations.' + name)
    return TESTS


def run_all(server, tap, tests, words):
    fail_fast = '--fail-fast' in words
    words = [word for word in words if word != '--fail-fast']
    for sentence, function in tests:
        if words and not any(word in sentence for word in words):
            continue
        run(server, tap, sentence, function)
        if fail_fast and tap.failed:
            break


def main():
    server = Server()
    tap = Tap(timed=True)
    run_all(server, tap, load(), sys.argv[1:])
    sys.exit(tap.finish())


if __name__ == '__main__':
    main()
