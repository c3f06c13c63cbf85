# SPDX-License-Identifier: MIT
"""Run the rounds of one operation."""

import subprocess
import tempfile
import time

from load import Load
from report import print_round
from runner.pace import factor
from tools.servers import ServerError
from verdict import OTHER, Finding, Result, Timeline, judge

LEAD_SECONDS = 2  # traffic before the operation
TAIL_SECONDS = 3  # traffic after the servers have recovered
# The age of the holders differs from round to round, so that the operation meets each phase of their renewals.
AGE_STEP_SECONDS, AGE_LIMIT_SECONDS = 3.7, 10
SERVER_ERRORS = (ServerError, subprocess.TimeoutExpired)


def run_round(operation, number, settings):
    operation.prepare()
    timeline, errors = Timeline(operation.planned), []
    load = Load(tempfile.mkdtemp(dir=operation.servers.directory), operation)
    try:
        load.start_holders()
        time.sleep((number - 1) * AGE_STEP_SECONDS % AGE_LIMIT_SECONDS)
        load.start_traffic()
        time.sleep(LEAD_SECONDS)
        timeline.began = time.monotonic()
        try:
            operation.perform(timeline)
            operation.recover(timeline, load)
        except SERVER_ERRORS as error:
            errors.append(Finding(OTHER, str(error)))
        slowness = factor()
        time.sleep(TAIL_SECONDS)
        load.stop()
        if not errors:
            operation.finish(timeline, load)
        load.drain(settings.patience * slowness)
        load.retry_once_jobs()
        load.drain(settings.patience * slowness)
    finally:
        load.close()
    timeline.stall_bound *= max(slowness, factor())
    result = judge(load.jobs, timeline)
    result.findings += errors
    return result


def run_on_new_servers(kind, numbers, settings):
    """Yield the result of each round in NUMBERS, up to the first one that may have left the servers broken."""
    with tempfile.TemporaryDirectory(dir=settings.directory) as directory, kind.servers_class(directory) as servers:
        operation = kind(servers, settings)
        try:
            operation.set_up()
            for number in numbers:
                result = run_round(operation, number, settings)
                yield result
                if not kind.repeatable or any(finding.kind == OTHER for finding in result.findings):
                    return
        except SERVER_ERRORS as error:
            yield Result([Finding(OTHER, str(error))])


def run_rounds(kind, settings):
    results = []
    while len(results) < settings.rounds:
        for result in run_on_new_servers(kind, range(len(results) + 1, settings.rounds + 1), settings):
            results.append(result)
            if not settings.tap:
                print_round(kind.name, len(results), result, settings.verbose)
    return results
