# SPDX-License-Identifier: MIT
"""Judge a crontab by what its jobs did, and by what happened to its hosts.

Each due time did its work once, or was paused, or a message, the check or the history reported it.  It must start if a
host could start it.

The check must fail exactly while a job is not paused, and its latest own run has failed, or it is overdue or piled up.
Own runs are those for a due time, and reruns.  Only they count in the metrics, unlike an unrelated command under the
job's lock.  The last release is judged by the same rules.

netflock does not report two kinds of loss if a later due time starts within the grace.  The summary counts them:
  - "without a host": no host completed a pass while the due time could start.
  - "quiet overrun": the previous run still held the lock, under a pass from cron without --as-cron.

A line with flock must not start while its run goes on on another host.  Those due times are skipped without an alarm.

period_faults() judges one job whose hosts are in several time zones: each period has exactly one run.

A host whose runs only fail must pass the jobs on, and one with successes must keep them.

The oracle knows nothing of rosters, active hosts or versions of the file: a deployment excuses no loss and no alarm.
Times are true seconds since 1970, and a period is a range of them.
"""

import collections
import dataclasses
import itertools
import math
import re

from model import MINUTE, utc

GRACE = 5 * MINUTE
SKEW = 30  # the most by which two clocks differ
PASS_SECONDS = MINUTE  # the longest wait of a standby
LIFE = 5 * MINUTE  # for which a dead host may have seemed to be up at the last hand-over
PILE_MAX = 60  # runs that may hang without an alarm
FAILURES_MAX = 3  # since the last minute with a success, after which a host hands over
ZONE_WARNING = re.compile("time zone|the schedule is now")


# The situations in which the verdict of a check depends on the rules for runs.
PLAIN_FAILURE = "a plain line's failure"
FALSE_REPAIR = "an unrelated success after a failure"
FALSE_FAILURE = "an unrelated failure after a success"
REPAIR = "a rerun that repairs"
FAILED_RERUN = "a rerun that fails"
SITUATIONS = {PLAIN_FAILURE, FALSE_REPAIR, FALSE_FAILURE, REPAIR, FAILED_RERUN}

# ALARMS: the sorted names of the unhealthy jobs.  METRICS: those of each job.  OLD: from the last release.
Check = collections.namedtuple("Check", "time status alarms metrics old")
# PERIODS: each needs one run.  DUES: those of the starts.  CLOCKS: one value for each set of due times that a host has.
# COEXIST: hosts with different due times are up at the CHECK, which is a CompletedProcess.
Day = collections.namedtuple("Day", "periods dues complaints clocks coexist check")
Metrics = collections.namedtuple("Metrics", "failed successes failures last_success")


def overlaps(periods, begin, end):
    return any(period.start <= end and begin < period.stop for period in periods)


def period_faults(days):
    for number, day in enumerate(days):
        when = utc(day.periods[0].start)
        for period in day.periods:
            dues = [due for due in day.dues if due in period]
            if not dues:
                yield f"lost period: {utc(period.start)}"
            elif len(dues) > 1:
                yield f"repeated period: runs for {list(map(utc, dues))}"
        # A host counts until it has missed its next call.
        agree = len(set().union(*(each.clocks for each in days[max(number - 2, 0):number + 1]))) == 1
        if day.coexist and day.check.returncode != 1:
            yield f"missing alarm: the zones differ at {when}"
        if agree and day.check.returncode != 0:
            yield f"false alarm: {day.check.stdout} at {when}"
        yield from (f"false complaint: {text}" for text in day.complaints if agree or not ZONE_WARNING.search(text))


@dataclasses.dataclass
class Run:
    time: int
    due: int = 0  # 0: by hand
    host: str = ""
    status: int = 0
    own: bool = True  # as opposed to an unrelated command
    plain: bool = False  # a plain line of --as-cron
    renamed: bool = False  # an edit has renamed its job while it was hanging
    quiet: bool = False  # its host does not report an overrun
    end: float = 0  # math.inf while it hangs
    recorded_by: float = 0  # the server's clock, which runs on during a step, soon after the end
    minute: int = 0  # by the clock of its host

    @property
    def failed(self):
        return self.status != 0


@dataclasses.dataclass
class JobRecord:
    dues: list
    starts: list = dataclasses.field(default_factory=list)  # the runs for due times
    by_hand: list = dataclasses.field(default_factory=list)  # reruns and unrelated commands
    pauses: list = dataclasses.field(default_factory=list)
    blocks: list = dataclasses.field(default_factory=list)  # the periods in which a hanging run excludes the next
    skips: list = dataclasses.field(default_factory=list)  # those in which its flock is held on another host
    reports: list = dataclasses.field(default_factory=list)  # when messages said that it had failed or not started
    pile_warnings: list = dataclasses.field(default_factory=list)  # their times

    def period_of(self, due):
        """When DUE may start: within the grace, and before the next due time."""
        return range(due, min([due + GRACE, *(later for later in self.dues if later > due)]))

    def is_piled_up(self, now):
        """As in schedule/pile.lua."""
        last_end = max((start.end for start in self.starts if start.end < now), default=0)
        return sum(last_end < start.time < now for start in self.starts) > PILE_MAX

    def is_excused(self, due):
        """By a skip, or a pause (lock/native/pauses.c)."""
        return overlaps(self.skips, due, due) or any(
            due in pause or due < pause.start <= due + GRACE and any(later in pause for later in self.dues)
            for pause in self.pauses)

    def ended(self, now):
        """The runs that have ended, in that order."""
        runs = (run for run in self.by_hand + self.starts if run.time < now and run.end <= now)
        return sorted(runs, key=lambda run: run.recorded_by)

    def latest(self, now):
        """Return the last two own runs that have ended, and the unrelated commands since."""
        previous, last, unrelated = Run(0), Run(0), []
        for run in self.ended(now):
            previous, last, unrelated = (last, run, []) if run.own else (previous, last, [*unrelated, run])
        return previous, last, unrelated

    def is_overdue(self, now):
        last = next((start for start in reversed(self.starts) if start.time < now), Run(0))
        return any(last.due < due < now - GRACE and not self.is_excused(due) for due in self.dues)

    def has_failed(self, now):
        return not overlaps(self.pauses, now, now) and (self.latest(now)[1].failed or self.is_piled_up(now))

    def has_alarm(self, now):
        return self.has_failed(now) or not overlaps(self.pauses, now, now) and self.is_overdue(now)

    def situations(self, now):
        """There are none while something else decides the verdict."""
        if overlaps(self.pauses, now, now) or self.is_overdue(now) or self.is_piled_up(now):
            return []
        previous, last, unrelated = self.latest(now)
        is_rerun = last.time and not last.due
        applies = {PLAIN_FAILURE: last.plain and last.failed,
                   REPAIR: is_rerun and previous.failed and not last.status, FAILED_RERUN: is_rerun and last.failed}
        for run in unrelated:
            if last.time and run.failed != last.failed:
                applies[FALSE_REPAIR if last.failed else FALSE_FAILURE] = True
        return [situation for situation in applies if applies[situation]]

    def wrong_metrics(self, now, metrics):
        """Return the names of those that are wrong."""
        # A renamed job gets a copy of the old name's counters before it first starts (crontab/transfers.lua).  A
        # plain line does not wait for its runs to end, and their releases count them under the old name: the new one
        # may be on another node, out of the script's reach (netflock-crontab(5), CHANGING THE FILE).
        runs = [run for run in self.ended(now) if run.own and not run.renamed]
        successes = [run for run in runs if not run.failed]
        last = successes[-1] if successes else Run(0)
        right = Metrics(failed=metrics.failed == self.has_failed(now),
                        successes=metrics.successes == len(successes),
                        failures=metrics.failures == len(runs) - len(successes),
                        last_success=last.end - 1 <= metrics.last_success <= last.recorded_by)
        return [name for name, is_right in right._asdict().items() if not is_right]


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
            if overlaps(job.skips, start.time, start.time):
                yield f"overlap: {name} starts on {start.host} at {utc(start.time)}"

    def outcome(self, name, due):
        job = self.jobs[name]
        period = job.period_of(due)
        start = next((start for start in job.starts if start.due == due), None)
        if start and start.status == 0 and start.end < math.inf:
            return "done"
        if start and start.status and start.plain:  # month.py looks for its status at once
            return "shown"
        if not start and overlaps(job.pauses, due, period[-1]):
            return "paused"
        if not start and overlaps(job.skips, due, due):
            return "skipped"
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
        """As role_successor() in crontab/plan/role.c."""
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
                failures += [start for start in group if start.status and not start.plain]

    def check_faults(self, check):
        if check.status != bool(check.alarms):
            yield f"wrong status: {check.status} with the alarms {check.alarms}"
        yield from (f"false alarm: {name}" for name in check.alarms if name not in self.jobs)
        for name, job in self.jobs.items():
            if (count := check.alarms.count(name)) != job.has_alarm(check.time):
                yield f"{'false' if count else 'missing'} alarm: {name} with {job.situations(check.time)}"
            if name not in check.metrics:
                yield f"missing metrics: {name}"
            elif wrong := job.wrong_metrics(check.time, check.metrics[name]):
                yield f"wrong metrics: {name} has {wrong}"

    def alarm_faults(self):
        """Of a series of checks with the same fault, only the first is reported."""
        previous = collections.defaultdict(set)
        for check in self.checks:
            faults = set(self.check_faults(check))
            yield from (f"{fault} at {utc(check.time)}" + ", by the check of the last release" * check.old
                        for fault in sorted(faults - previous[check.old]))
            previous[check.old] = faults

    def faults(self):
        """Each begins with its kind and a colon."""
        judges = (self.start_faults, self.work_faults, self.pile_faults)
        return [*(fault for judge in judges for name, job in self.jobs.items() for fault in judge(name, job)),
                *self.host_faults(), *self.alarm_faults()]

    def situations(self):
        """How often the check of this build has met each."""
        return collections.Counter(situation for check in self.checks if not check.old
                                   for job in self.jobs.values() for situation in job.situations(check.time))

    def summary(self):
        starts = [start for job in self.jobs.values() for start in job.starts]
        outcomes = collections.Counter(self.outcome(name, due) for name, job in self.jobs.items() for due in job.dues)
        return (f"{outcomes.total()} due times {dict(outcomes)}, {len(starts)} starts, "
                f"{sum(start.failed for start in starts)} failed; {len(self.checks)} checks, "
                f"{sum(bool(check.alarms) for check in self.checks)} with an alarm {dict(self.situations())}")
