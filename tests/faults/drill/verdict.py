# SPDX-License-Identifier: MIT
"""Judge the records of a round.  Nothing here does I/O."""

import collections
import dataclasses
import math

from tools.overlap import Section, overlaps

UNAVAILABLE, BUSY, LOCK_LOST = 69, 75, 76
OVERLAP, DOUBLE_RUN, KILLED, STALL, OTHER = "overlap", "double run", "killed", "stall", "error"
LOST = "lost"
# A job that arrives this shortly before an outage may not have reached the server yet.
CONNECT_SECONDS = 1.0
STALL_BOUND_SECONDS = 5  # also the default of --connect-timeout


@dataclasses.dataclass
class Timeline:
    """What the operation did to the servers, in the times of time.monotonic()."""

    planned: bool
    began: float = math.inf
    durable: float = math.inf  # Redis guarantees to keep only what was written before this time
    switched: float = math.inf  # a job that arrives later must not rely on the old server ...
    settled: float = math.inf  # ... nor one whose command starts later
    recovered: float = math.inf  # a job that arrives later must not be refused, unless it is cut off
    embargo: tuple = (math.inf, math.inf)  # a quorum must not grant locks in this interval
    stall_bound: float = STALL_BOUND_SECONDS  # longer on a slow machine
    lookup: float = 0  # the seconds that a name takes to resolve, which are added to that bound


@dataclasses.dataclass
class Finding:
    kind: str
    text: str
    fails: bool = True  # False: Redis cannot prevent it, so it is only reported


@dataclasses.dataclass
class Result:
    """The outcome of one round."""

    findings: list
    runs: int = 0  # commands that started after the operation had begun
    dues: int = 0  # due times for which a scheduled job was called
    refused: int = 0  # newcomers that were rightly turned away during an outage
    stopped: int = 0  # commands that were rightly stopped on a host that was cut off
    stall: float = 0.0


def describe(job, timeline):
    events = (("arrived", job.arrived), ("started", job.started), ("ended", job.ended), ("exited", job.exited))
    times = ", ".join(f"{event} {at - timeline.began:+.1f} s" for event, at in events if at)
    status = "abandoned" if job.abandoned else f"status {job.status}"
    return f"{job}: {times}, {status}" + "".join(f"\n  {line}" for line in job.stderr.splitlines())


def is_refused(job, timeline):
    """Whether the job is a newcomer that gave up while no lock could be granted."""
    if job.started:
        return False
    slowness = timeline.stall_bound / STALL_BOUND_SECONDS
    is_newcomer = job.exited > timeline.began and (
        not job.waits or job.arrived > timeline.began - CONNECT_SECONDS * slowness)
    if timeline.planned:
        begin, end = timeline.embargo
        in_embargo = not job.waits and job.exited > begin and job.arrived < end
        # On a slow machine, a stall that is still allowed can outlast --connect-timeout.
        took = job.exited - job.arrived - timeline.lookup
        timed_out = is_newcomer and STALL_BOUND_SECONDS <= took < timeline.stall_bound
        return job.status == UNAVAILABLE and (in_embargo or timed_out)
    # After a loss of data, a newcomer may also yield to a holder that has not come back yet.
    gave_up = job.status == UNAVAILABLE or (job.status == BUSY and not job.waits and not job.may_be_busy)
    return gave_up and is_newcomer and (job.arrived < timeline.recovered or job.host.cut_off)


def is_stopped(job):
    return job.host.cut_off and bool(job.started) and job.status == LOCK_LOST


def may_lose_writes(jobs, timeline):
    """Whether one of the JOBS ran early enough to have relied on the old server through no fault of netflock."""
    return any(job.arrived < timeline.switched and job.started < timeline.settled for job in jobs)


def has_expected_status(job):
    return job.status == 0 if job.started else job.status == BUSY and job.may_be_busy


def find_killed(jobs, timeline):
    for job in jobs:
        if job.abandoned:
            # A lost release blocks a lock for one lease, but the spanning holders release after the recovery.
            fails = timeline.planned or job.lock.spanned or bool(job.started)
            yield Finding(STALL, describe(job, timeline), fails)
        elif not has_expected_status(job) and not is_refused(job, timeline) and not is_stopped(job):
            yield Finding(KILLED, describe(job, timeline))


def culprits(job, runs):
    """Return those of RUNS that had the flock which JOB found taken.

    Threads note the times, and may be late.  If the times show no overlap, the run that comes closest is the culprit.
    """
    rivals = [other for other in runs if job.excludes(other)]
    certain = [other for other in rivals if overlaps(Section(each.started, each.ended) for each in (job, other))]
    return certain or sorted(rivals, key=lambda other: max(other.started - job.ended, job.started - other.ended))[:1]


def find_conflicts(jobs, timeline):
    """Find the overlaps and the double runs among the JOBS of one lock."""
    runs = sorted((job for job in jobs if job.started), key=lambda job: job.started)
    for job in runs:
        if job.overlapped:
            others = culprits(job, runs)
            durable = timeline.planned or not others or any(
                other.started < timeline.durable or not may_lose_writes([job, other], timeline) for other in others)
            yield Finding(OVERLAP, "\n".join(describe(each, timeline) for each in [job, *others[:2]]), durable)
    # A run that was killed is not a success, so it may be repeated.
    if len(runs) > 1 and runs[0].lock.once and runs[0].status == 0:
        text = "\n".join(describe(job, timeline) for job in runs)
        yield Finding(DOUBLE_RUN, text, runs[0].exited < timeline.durable or not may_lose_writes(runs, timeline))


def find_wrong_starts(jobs, timeline):
    """Each due time among the JOBS of one lock has one start."""
    for due in sorted({job.due for job in jobs if job.due}):
        calls = [job for job in jobs if job.due == due]
        runs = sorted((job for job in calls if job.started), key=lambda job: job.started)
        text = "\n".join(describe(job, timeline) for job in calls)
        if len(runs) > 1:
            yield Finding(DOUBLE_RUN, text, runs[0].started < timeline.durable or not may_lose_writes(runs, timeline))
        # The late host must not hide that those on time have all skipped.
        if all(run.late for run in runs) and not any(is_refused(job, timeline) for job in calls):
            yield Finding(LOST, text, timeline.planned)
        for run in runs:
            if run.reported_due != due:
                yield Finding(OTHER, f"NETFLOCK_DUE is {run.reported_due}, not {due}\n{describe(run, timeline)}")


def longest_stall(jobs, timeline):
    """Return the length and the start of the longest time in which the lock of JOBS was wanted and had room."""
    changes = [(timeline.embargo[0], "embargo", 1), (timeline.embargo[1], "embargo", -1)]
    for job in jobs:
        changes += [(job.arrived, "waiting", 1), (job.started or job.exited, "waiting", -1)]
        if job.started:
            changes += [(job.started, "running", 1), (job.ended, "running", -1)]
    count, since, longest = collections.Counter(), None, (0.0, timeline.began)
    for at, state, step in sorted(changes):
        if since is not None:
            longest = max(longest, (at - since, since))
        count[state] += step
        if count["embargo"] or not count["waiting"] or count["running"] >= jobs[0].lock.slots:
            since = None
        elif since is None or (state, step) == ("running", 1):
            since = at
    return longest


def judge(jobs, timeline):
    result = Result(list(find_killed(jobs, timeline)))
    result.runs = sum(job.started > timeline.began for job in jobs if job.started)
    result.dues = len({job.due for job in jobs if job.due})
    result.refused = sum(is_refused(job, timeline) for job in jobs)
    result.stopped = sum(map(is_stopped, jobs))
    by_lock = collections.defaultdict(list)
    for job in jobs:
        by_lock[job.lock].append(job)
    bound = timeline.stall_bound + timeline.lookup
    for its_jobs in by_lock.values():
        result.findings += find_conflicts(its_jobs, timeline)
        result.findings += find_wrong_starts(its_jobs, timeline)
        seconds, since = longest_stall(its_jobs, timeline)
        result.stall = max(result.stall, seconds)
        if timeline.planned and seconds >= bound:
            lines = [f"{seconds:.1f} s from {since - timeline.began:+.1f} s; the bound is {bound:.1f} s"]
            lines += [describe(job, timeline) for job in its_jobs if job.arrived <= since <= job.exited]
            result.findings.append(Finding(STALL, "\n".join(lines)))
    if not result.runs:
        result.findings.append(Finding(OTHER, "no command started after the operation had begun"))
    return result
