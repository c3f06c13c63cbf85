# SPDX-License-Identifier: MIT
"""When Debian's cron 3.0pl1-162 starts a job, found as cron finds it: by waking up once a minute.

netflock searches for due times instead, and shares no code with this model.  Times are seconds since 1970.
"""

import dataclasses
import datetime
import time
import zoneinfo

MINUTE, HOUR, DAY = 60, 3600, 86400
BOUNDS = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 7))
NAMES = ([], [], [], "jan feb mar apr may jun jul aug sep oct nov dec".split(), "sun mon tue wed thu fri sat".split())
# Zones, and a year in which their clocks changed.  The years are past, so that a new tzdata has the same changes.
ZONES = (
    ("Europe/Berlin", 2024),
    ("America/New_York", 2024),
    ("Australia/Lord_Howe", 2024),  # by 30 minutes
    ("America/Santiago", 2024),  # at midnight, and back into the day before
    ("America/Havana", 2024),  # midnight is skipped, and repeated
    ("Africa/Casablanca", 2024),  # back first, and by no POSIX rule
    ("Antarctica/Troll", 2024),  # by two hours
    ("Antarctica/Casey", 2020),  # by three hours, which is cron's limit in one direction and beyond it in the other
    ("Pacific/Chatham", 2024),  # at 02:45
    ("Pacific/Apia", 2011),  # 30 December is skipped
)


def values_of(text, field):
    low, high = BOUNDS[field]
    values = set()
    for item in text.lower().split(","):
        span, _, step = item.partition("/")
        ends = [low, high] if span == "*" else [
            int(end) if end.isdigit() else low + NAMES[field].index(end) for end in span.split("-")]
        values.update(range(ends[0], ends[-1] + 1, int(step or 1)))
    return values


class Entry:
    """The five fields of a valid line.  LOCAL is the struct_time of a reading of the local clock."""

    def __init__(self, text):
        self.text, words = text, text.split()
        self.minutes, self.hours, self.days, self.months, weekdays = map(values_of, words, range(5))
        self.weekdays = {day % 7 for day in weekdays}
        self.wild = words[0][0] == "*" or words[1][0] == "*"
        self.both_days = words[2][0] == "*" or words[4][0] == "*"

    def has_day(self, local):
        days = (local.tm_mday in self.days, (local.tm_wday + 1) % 7 in self.weekdays)
        return local.tm_mon in self.months and (all(days) if self.both_days else any(days))

    def has(self, local):
        return local.tm_min in self.minutes and local.tm_hour in self.hours and self.has_day(local)


@dataclasses.dataclass
class Look:
    """At the time AT, cron looks for the wildcard jobs, the fixed-time jobs or both that match LOCAL."""

    at: int
    local: time.struct_time
    wild: bool
    fixed: bool


def offset(zone, at):
    return int(datetime.datetime.fromtimestamp(at, zoneinfo.ZoneInfo(zone)).utcoffset().total_seconds())


def main_loop(zone, begin, end):
    """Yield the looks of a cron that starts in the minute BEGIN and runs until the minute END."""
    done = begin + offset(zone, begin)  # the reading up to which all fixed-time jobs have run
    for at in range(begin + MINUTE, end + 1, MINUTE):
        clock = at + offset(zone, at)
        minutes = (clock - done) // MINUTE
        missed = range(done + MINUTE, clock + 1, MINUTE)
        if not -180 < minutes <= 180:  # somebody has corrected the clock
            yield Look(at, time.gmtime(clock), wild=True, fixed=True)
            done = clock
        elif 0 < minutes <= 5:
            yield from (Look(at, time.gmtime(each), wild=True, fixed=True) for each in missed)
            done = clock
        else:
            yield Look(at, time.gmtime(clock), wild=True, fixed=False)
            yield from (Look(at, time.gmtime(each), wild=False, fixed=True) for each in missed)
            done = max(done, clock)


def due_times(entry, looks):
    """cron starts a job once for each of its times in a skipped hour.  For netflock, these are one due time."""
    return sorted({look.at for look in looks if (look.wild if entry.wild else look.fixed) and entry.has(look.local)})


def clock_changes(zone, year):
    """Return the first minute after each change."""
    begin = int(datetime.datetime(year, 1, 1, tzinfo=datetime.timezone.utc).timestamp())
    changes = [next(at for at in range(day, day + DAY + 1, MINUTE) if offset(zone, at) != offset(zone, day))
               for day in range(begin, begin + 366 * DAY, DAY) if offset(zone, day) != offset(zone, day + DAY)]
    if len(changes) < 2:
        raise LookupError(f"tzdata has no two clock changes for {zone} in {year}")
    return changes


def utc(at):
    return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(at))
