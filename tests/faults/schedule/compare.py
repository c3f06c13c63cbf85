#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# suite: tier=full area=schedule short='1 $SEED' long='20 $SEED'
"""Compare netflock's due times for random schedules with those of croniter and of model.py.  Prints TAP.

usage: compare.py [SCALE [SEED]]     (default: 1 and 1)

netflock follows cron, and croniter 1.3.5 does not in these cases, so only the model judges them:
  - A day field that begins with "*", such as "*/2", makes cron require both day fields.  croniter accepts either.
  - croniter takes a day field that has all values, such as "1-31", for "*".  cron still accepts either field.
  - croniter gives up on "0 0 29 2 *", and on "0 0 30 2 mon", which cron runs on the Mondays of February.
  - In "0 0 2,31 * *", croniter counts on to 31 February, and so passes over 2 March.
  - croniter has no rule for fixed-time jobs at a clock change, so it is asked only about zones without one.
It also accepts much that cron refuses, such as "5/10" and "L", so unit/base/test_schedule lists what is invalid.
"""

import bisect
import calendar
import dataclasses
import datetime
import os
import random
import subprocess
import sys
import time

import croniter

sys.dont_write_bytecode = True
sys.path.insert(1, os.path.abspath(os.path.join(__file__, "../../../lib")))
import model  # noqa: E402
from model import BOUNDS, DAY, HOUR, MINUTE, NAMES, Entry  # noqa: E402
from runner.tap import Tap  # noqa: E402
from tools.program import BUILD  # noqa: E402

PROGRAM = os.path.join(os.environ.get("NETFLOCK_BUILD", BUILD), "due-times")
STEADY_ZONES = {"UTC": 0, "Asia/Kolkata": 330, "<+0545>-5:45": 345, "Etc/GMT+12": -720, "Etc/GMT-14": 840}  # minutes
NICKNAMES = ("@hourly", "@daily", "@midnight", "@weekly", "@monthly", "@yearly", "@annually")
TIMES = (1_500_000_000, 4_300_000_000)  # 2017 to 2106, so with 2038 and with 2100, which is no leap year
YEARS = 41  # so long can 29 February avoid a weekday
NEVER = -1


@dataclasses.dataclass
class Case:
    zone: str
    text: str
    ms: int
    latest: range  # the right answers, in seconds: one, or all that lie outside of what the model has seen
    next: range


def exactly(at):
    return range(at, at + 1)


def random_value(rng, field, value):
    index = value - BOUNDS[field][0]
    if index < len(NAMES[field]) and rng.random() < 0.3:
        return rng.choice((str.lower, str.upper, str.title))(NAMES[field][index])
    return rng.choice(("{}", "{}", "{:02}")).format(value)


def random_item(rng, field):
    low, high = BOUNDS[field]
    first, last = (random_value(rng, field, value) for value in sorted(rng.choices(range(low, high + 1), k=2)))
    step = rng.randint(1, rng.choice((3, high + 2)))
    return rng.choice((first, last, last, f"{first}-{last}", f"{first}-{last}/{step}", f"*/{step}"))


def random_field(rng, field):
    if rng.random() < 0.3:
        return rng.choice(["*"] * 7 + ["{}-{}".format(*BOUNDS[field])])
    return ",".join(random_item(rng, field) for _ in range(rng.choice((1, 1, 1, 2, 3))))


def random_schedule(rng):
    return " ".join(random_field(rng, field) for field in range(5))


def croniter_has_other_days(text):
    entry, (_, _, days, _, weekdays) = Entry(text), text.split()
    full = len(entry.days) == 31 or len(entry.weekdays) == 7
    rare = min(entry.days) > max(calendar.monthrange(2023, month)[1] for month in entry.months)
    overshoots = min(entry.days) <= 2 and max(entry.days) >= 30 and 29 not in entry.days and {2, 3} <= set(entry.months)
    return rare or overshoots or "*" not in (days, weekdays) and (entry.both_days or full)


def ask_croniter(text, zone, at):
    """Return the latest due time and the next one.

    get_prev() can jump over 29 February, which get_next() finds, so it only supplies a time to walk forward from.
    """
    shift = STEADY_ZONES[zone] * MINUTE
    start = datetime.datetime.fromtimestamp(at - at % MINUTE + shift, datetime.timezone.utc)
    times = croniter.croniter(text, start, max_years_between_matches=YEARS)
    latest = following = round(times.get_prev(float)) - shift
    while following <= at:
        latest, following = following, round(times.get_next(float)) - shift
    return latest, following


def croniter_cases(rng, count):
    for number in range(count):
        text = NICKNAMES[number] if number < len(NICKNAMES) else random_schedule(rng)
        while text not in NICKNAMES and croniter_has_other_days(text):
            text = random_schedule(rng)
        zone, at = rng.choice(list(STEADY_ZONES)), rng.randrange(*TIMES)
        latest, following = ask_croniter(text, zone, at)
        for ms in (latest * 1000, at * 1000, following * 1000 - 1):
            yield Case(zone, text, ms, exactly(latest), exactly(following))


def walk_days(entry, at, step):
    """The nearest due time in UTC: at or before AT if STEP is -1, and after it if STEP is 1."""
    times = sorted(hour * HOUR + minute * MINUTE for hour in entry.hours for minute in entry.minutes)[::step]
    for day in range(at - at % DAY, max(0, at + step * YEARS * 366 * DAY), step * DAY):
        if entry.has_day(time.gmtime(day)):
            for each in times:
                if (day + each > at) == (step == 1):
                    return day + each
    return NEVER


def day_cases(rng, count):
    """Every second schedule is one that croniter cannot judge."""
    for number in range(count):
        text = random_schedule(rng)
        while number % 2 and not croniter_has_other_days(text):
            text = random_schedule(rng)
        at = rng.randrange(*TIMES)
        yield Case("UTC", text, at * 1000, *(exactly(walk_days(Entry(text), at, step)) for step in (-1, 1)))


def schedule_near(rng, zone, change):
    """A schedule that is likely to name a time that the clock skips or repeats, or one next to it."""
    shifts = sorted(model.offset(zone, at) for at in (change - MINUTE, change))
    edges = [change + shift + step * MINUTE for shift in shifts for step in (-1, 0, 1)]
    local = time.gmtime(rng.choice((rng.choice(edges), rng.randint(edges[0], edges[-1]))))
    near = (local.tm_min, local.tm_hour, local.tm_mday, local.tm_mon, (local.tm_wday + 1) % 7)
    return " ".join(rng.choices((str(value), random_field(rng, field), "*"), (5, 3, 1) if field < 2 else (2, 1, 9))[0]
                    for field, value in enumerate(near))


def change_cases(rng, count, zone, change):
    begin, end = change - 26 * HOUR, change + 26 * HOUR
    looks = list(model.main_loop(zone, begin, end))
    for _ in range(count):
        text = schedule_near(rng, zone, change)
        dues = model.due_times(Entry(text), looks)
        middle = bisect.bisect(dues, change)
        probes = {*dues[max(0, middle - 3):middle + 2], change, change + rng.randint(-3 * HOUR, 3 * HOUR),
                  change + rng.randint(0, HOUR), rng.randint(begin + MINUTE, end)}
        for ms in (at * 1000 - before for at in sorted(probes) for before in (1, 0)):
            index = bisect.bisect(dues, ms // 1000)
            yield Case(zone, text, ms, exactly(dues[index - 1]) if index else range(NEVER, begin + 1),
                       exactly(dues[index]) if index < len(dues) else range(end + 1, 2 ** 40))


def differences(cases):
    questions = "".join(f"{case.ms} {case.zone} {case.text}\n" for case in cases)
    answers = subprocess.run([PROGRAM], input=questions, stdout=subprocess.PIPE, text=True, check=True).stdout
    for case, answer in zip(cases, answers.splitlines(), strict=True):
        where = f"'{case.text}' in {case.zone} at {model.utc(case.ms // 1000)} UTC"
        if answer == "invalid":
            yield f"{where}: netflock refuses it"
            continue
        for what, right, ms in zip(("latest", "next"), (case.latest, case.next), map(int, answer.split())):
            # The model has not seen whether a schedule is ever due.
            if ms // 1000 not in right and not (ms == NEVER and len(right) > 1):
                expected = model.utc(right[0]) if len(right) == 1 else "a time more than a day from the change"
                yield f"{where}: the {what} due time is {model.utc(ms // 1000)}, expected {expected}"


def main(scale=1, seed=1):
    tap = Tap(timed=True, limit=8, hint=f"to repeat: tests/faults/schedule/compare.py {scale} {seed}")

    def check(name, cases):
        cases = list(cases)
        found = list(differences(cases))
        tap.check(cases and not found, name, found)
        tap.note(f"{len({case.text for case in cases})} schedules, {len(cases)} times, {len(found)} differences")

    rng = random.Random(seed)
    check("the due times are those of croniter", croniter_cases(rng, 1000 * scale))
    check("the two day fields combine as in cron", day_cases(rng, 1000 * scale))
    for zone, year in model.ZONES:
        check(f"the due times at the clock changes of {year} in {zone} are those of cron's main loop",
              (case for at in model.clock_changes(zone, year) for case in change_cases(rng, 60 * scale, zone, at)))
    return tap.finish()


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
