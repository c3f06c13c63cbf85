# SPDX-License-Identifier: MIT
"""Judge a crontab by what its jobs did, and by what happened to its hosts.

Each due time did its work once, or was paused, or a message or the check reported it, or the table showed its
tolerated status.  It must start if a host could start it, and nothing alarms without a cause.

netflock does not report two kinds of loss if a later due time starts within the grace.  The summary counts them:
  - "without a host": no host completed a pass while the due time could start.
  - "quiet overrun": the previous run still held the lock, under a pass from cron without --as-cron.

A host whose runs only fail must pass the jobs on, and one with successes must keep them.

The oracle knows nothing of rosters, active hosts or versions of the file: a deployment excuses nothing.
Times are true seconds since 1970, and a period is a range of them.
"""

import collections
import dataclasses
import itertools
import math

from model import MINUTE, utc

GRACE = 5 * MINUTE
SKEW = 30  # the most by which two clocks differ
PASS_SECONDS = MINUTE  # the longest wait of a standby
LIFE = 5 * MINUTE  # for which a dead host may have seemed to be up at the last hand-over
PILE_MAX = 60  # runs that may hang without an alarm
FAILURES_MAX = 3  # since the last minute with a success, after which a host hands over

Check = collections.namedtuple("Check", "time status alarms")  # ALARMS: the sorted names of the unhealthy jobs


def overlaps(periods, begin, end):
    return any(period.start <= end and begin < period.stop for period in periods)


@dataclasses.dataclass
class Start:
    time: int
    due: int
    host: str = ""
    status: int = 0
    plain: bool = False  # its status is tolerated
    quiet: bool = False  # its host does not report an overrun
    end: float = 0  # math.inf while it hangs
    shown: bool = False  # the table had its tolerated status
    minute: int = 0  # by the clock of its host

    @property
    def failed(self):
        return self.status != 0 and not self.plain


@dataclasses.dataclass
class JobRecord:
    dues: list
    starts: list = dataclasses.field(default_factory=list)
    pauses: list = dataclasses.field(default_factory=list)
    blocks: list = dataclasses.field(default_factory=list)  # the periods in which a hanging run excludes the next
    reports: list = dataclasses.field(default_factory=list)  # when messages said that it had failed or not started
    pile_warnings: list = dataclasses.field(default_factory=list)  # their times

    def period_of(self, due):
        """When DUE may start: within the grace, and before the next due time."""
        return range(due, min([due + GRACE, *(later for later in self.dues if later > due)]))

    def is_piled_up(self, now):
        """rules.md: a pile of runs"""
        last_end = max((start.end for start in self.starts if start.end < now), default=0)
        return sum(last_end < start.time < now for start in self.starts) > PILE_MAX

    def is_excused(self, due):
        """rules.md: a pause"""
        return any(due in pause or due < pause.start <= due + GRACE and any(later in pause for later in self.dues)
                   for pause in self.pauses)

    def has_failed(self, now):
        """A success ends the alarm, and a run that has only started does not."""
        ended = [start for start in self.starts if start.time < now and start.end <= now]
        return bool(ended) and ended[-1].failed

    def needs_alarm(self, now):
        if overlaps(self.pauses, now, now):
            return False
        last = next((start for start in reversed(self.starts) if start.time < now), Start(0, 0))
        overdue = any(last.due < due < now - GRACE and not self.is_excused(due) for due in self.dues)
        return self.has_failed(now) or overdue or self.is_piled_up(now)


class Oracle:
    """Steps of use: append to the members, and to those of each job; faults()."""

    def __init__(self, dues, hosts):
        self.jobs = {name: JobRecord(times) for name, times in dues.items()}
        self.downtimes = {host: [] for host in hosts}
        self.defects = {host: [] for host in hosts}  # the periods in which a job fails there
        self.takeovers = {host: [] for host in hosts}  # the other periods in which it may lose the jobs to another
        self.outages = []  # only those that may cost a due time
        self.passes = set()  # the minutes for which some host has completed one
        self.checks = []

    def could_start(self, job, due):
        """Whether some host had an undisturbed pass in time."""
        for minute in job.period_of(due)[::MINUTE]:
            begin, end = minute - SKEW, minute + SKEW + PASS_SECONDS
            has_host = not all(overlaps(periods, begin, end) for periods in self.downtimes.values())
            if has_host and not overlaps(self.outages + job.pauses + job.blocks, begin, end):
                return not job.is_excused(due)
        return False

    def start_faults(self, name, job):
        counts = collections.Counter(start.due for start in job.starts)
        for due in job.dues:
            if counts[due] > 1:
                yield f"repeated start: {name} has {counts[due]} for {utc(due)}"
            if counts[due] == 0 and self.could_start(job, due):
                yield f"missing start: {name} for {utc(due)}"
        for start in job.starts:
            timely = -SKEW <= start.time - start.due <= GRACE + SKEW + PASS_SECONDS
            paused = any(start.due in pause and start.time >= pause.start for pause in job.pauses)
            if start.due not in job.dues or not timely or paused:
                yield f"unwanted start: {name} for {utc(start.due)} at {utc(start.time)}"

    def outcome(self, name, due):
        job = self.jobs[name]
        period = job.period_of(due)
        start = next((start for start in job.starts if start.due == due), None)
        if start and start.status == 0 and start.end < math.inf:
            return "done"
        if start and start.shown:
            return "shown"
        if not start and overlaps(job.pauses, due, period[-1]):
            return "paused"
        if any(when in period for when in job.reports):
            return "reported"
        resumed = min((later.time for later in job.starts if later.due > due), default=math.inf)
        if any(name in check.alarms and due < check.time <= resumed for check in self.checks):
            return "alarmed"
        return "silent failure" if start else self.kind_of_loss(job, period)

    def kind_of_loss(self, job, period):
        if self.passes.isdisjoint(period[::MINUTE]):
            return "without a host"
        last_pass = period.stop - MINUTE - SKEW
        if any(start.quiet and start.due < period.start and max(start.time, last_pass) < start.end
               for start in job.starts):
            return "quiet overrun"
        return "silent loss"

    def work_faults(self, name, job):
        for due in job.dues:
            if (outcome := self.outcome(name, due)).startswith("silent"):
                yield f"{outcome}: {name} for {utc(due)}"

    def pile_faults(self, name, job):
        """The pass that starts one run too many warns, or the next one."""
        warnings = list(job.pile_warnings)
        for start in job.starts:
            if job.is_piled_up(start.time + 1) and not job.is_piled_up(start.time):
                if timely := [when for when in warnings if 0 <= when - start.time < MINUTE + PASS_SECONDS]:
                    warnings.remove(timely[0])
                else:
                    yield f"missing warning: {name} has piled up at {utc(start.time)}"
        yield from (f"false warning: {name} at {utc(when)}" for when in warnings)

    def is_undisturbed(self, host, begin, end):
        return not overlaps(self.outages + self.downtimes[host] + self.takeovers[host], begin, end)

    def has_successor(self, begin, end):
        """A host that has just died may be named in vain."""
        if any(end - LIFE <= period.start <= end for periods in self.downtimes.values() for period in periods):
            return False
        return any(not overlaps(self.outages + self.downtimes[host] + self.defects[host], begin, end)
                   for host in self.downtimes)

    def host_faults(self):
        """rules.md: a failing host hands over"""
        starts = sorted((start for job in self.jobs.values() for start in job.starts), key=lambda start: start.time)
        host, success, failures = None, None, []  # the last success of the host in its turn, and what failed since
        for (next_host, _), group in itertools.groupby(starts, lambda start: (start.host, start.minute)):
            group = list(group)
            now, is_failing = group[0].time, len(failures) >= FAILURES_MAX
            if next_host == host and is_failing and self.has_successor(failures[-FAILURES_MAX].time, now):
                yield f"missing hand-over: {host} has failed {len(failures)} runs, and starts another at {utc(now)}"
            if next_host != host and success and not is_failing and self.is_undisturbed(host, success.time, now):
                yield f"false hand-over: {host} has a success at {utc(success.time)}, but {next_host} starts the next"
            if next_host != host:
                host, success, failures = next_host, None, []
            if any(start.status == 0 for start in group):
                success, failures = group[0], []
            else:
                failures += [start for start in group if start.failed]

    def alarm_faults(self):
        """Of a series of checks with the same fault, only the first is reported."""
        previous = set()
        for check in self.checks:
            needed = collections.Counter(name for name, job in self.jobs.items() if job.needs_alarm(check.time))
            raised = collections.Counter(check.alarms)
            faults = {*(f"missing alarm: {name}" for name in needed - raised),
                      *(f"false alarm: {name}" for name in raised - needed)}
            if check.status != bool(raised):
                faults.add(f"wrong status: {check.status} with the alarms {check.alarms}")
            yield from (f"{fault} at {utc(check.time)}" for fault in sorted(faults - previous))
            previous = faults

    def faults(self):
        """Each begins with its kind and a colon."""
        judges = (self.start_faults, self.work_faults, self.pile_faults)
        return [*(fault for judge in judges for name, job in self.jobs.items() for fault in judge(name, job)),
                *self.host_faults(), *self.alarm_faults()]

    def summary(self):
        starts = [start for job in self.jobs.values() for start in job.starts]
        outcomes = collections.Counter(self.outcome(name, due) for name, job in self.jobs.items() for due in job.dues)
        return (f"{outcomes.total()} due times {dict(outcomes)}, {len(starts)} starts, "
                f"{sum(start.failed for start in starts)} failed; {len(self.checks)} checks, "
                f"{sum(bool(check.alarms) for check in self.checks)} with an alarm")
