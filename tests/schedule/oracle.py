# SPDX-License-Identifier: MIT
"""Judge the starts and alarms of a crontab by what happened to its hosts.

The oracle knows nothing of rosters, active hosts or versions of the file: a deployment excuses nothing.
Times are true seconds since 1970, and a period is a range of them.
"""

import collections
import dataclasses

from model import MINUTE, utc

GRACE = 5 * MINUTE
SKEW = 30  # the most by which two clocks differ
PASS_SECONDS = MINUTE  # the longest wait of a standby

Start = collections.namedtuple("Start", "time due failed")
Check = collections.namedtuple("Check", "time status alarms")  # ALARMS: the sorted names of the unhealthy jobs


def overlaps(periods, begin, end):
    return any(period.start <= end and begin < period.stop for period in periods)


@dataclasses.dataclass
class JobRecord:
    dues: list
    starts: list = dataclasses.field(default_factory=list)
    pauses: list = dataclasses.field(default_factory=list)

    def is_excused(self, due):
        """rules.md: a pause"""
        return any(due in pause or due < pause.start <= due + GRACE and any(later in pause for later in self.dues)
                   for pause in self.pauses)

    def needs_alarm(self, now):
        if overlaps(self.pauses, now, now):
            return False
        last = max((start for start in self.starts if start.time < now), default=Start(0, 0, False))
        return last.failed or any(last.due < due < now - GRACE and not self.is_excused(due) for due in self.dues)


class Oracle:
    """Steps of use: append to the members, and to those of each job; faults()."""

    def __init__(self, dues, hosts):
        self.jobs = {name: JobRecord(times) for name, times in dues.items()}
        self.downtimes = {host: [] for host in hosts}
        self.outages, self.checks = [], []

    def could_start(self, job, due):
        """Whether some host had an undisturbed pass within the grace, and before the next due time."""
        limit = min([due + GRACE, *(later for later in job.dues if later > due)])
        for minute in range(due, limit, MINUTE):
            begin, end = minute - SKEW, minute + SKEW + PASS_SECONDS
            has_host = not all(overlaps(periods, begin, end) for periods in self.downtimes.values())
            if has_host and not overlaps(self.outages + job.pauses, begin, end):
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
        return [*(fault for name, job in self.jobs.items() for fault in self.start_faults(name, job)),
                *self.alarm_faults()]

    def summary(self):
        starts = [start for job in self.jobs.values() for start in job.starts]
        return (f"{sum(len(job.dues) for job in self.jobs.values())} due times, {len(starts)} starts, "
                f"{sum(start.failed for start in starts)} failed; {len(self.checks)} checks, "
                f"{sum(bool(check.alarms) for check in self.checks)} with an alarm")
