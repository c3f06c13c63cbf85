# SPDX-License-Identifier: MIT
"""Judge what many netflocks did to each other: pure functions over runs, no clock and no server.

A run is one netflock; its beats (beat.c) say when its command ran.  Instants are seconds of CLOCK_BOOTTIME.  Every check
returns a list of sentences, one per fault: empty is good.  faults/judges.py tests them.
"""

import collections
import dataclasses

from tools import overlap as judge

# What netflock may end with, and what must have happened to that run for it (faults.kind, any of them).
ALWAYS = {0, 69, 75, 76}
NEEDS = {70: ("kill keeper",), -9: ("kill front", "kill command"), -15: ("term",)}


@dataclasses.dataclass
class Run:
    lock: str
    name: str  # of the run, for messages
    pid: int
    ms: int  # how long its command works
    began: float
    ended: float = 0.0
    status: int = 0
    said: str = ""
    beats: list = dataclasses.field(default_factory=list)  # (token, fence, instant) in order of time
    faults: list = dataclasses.field(default_factory=list)  # aimed at it: (instant, kind)

    @property
    def ran(self):
        return bool(self.beats)

    @property
    def first(self):
        return self.beats[0][2]

    @property
    def last(self):
        return self.beats[-1][2]

    @property
    def fence(self):
        return self.beats[0][1]


def read_beats(path):
    """The beats in a file; a line that was being written when its process was killed does not count."""
    beats = []
    with open(path, encoding="utf-8", errors="replace") as f:
        for line in f:
            words = line.split()
            if len(words) == 3 and line.endswith("\n") and words[2].isdigit():
                beats.append((words[0], int(words[1]) if words[1].isdigit() else 0, int(words[2]) / 1e9))
    return sorted(beats, key=lambda b: b[2])


def by_lock(runs):
    """{lock: its runs that ran, in the order of their first beats}"""
    found = collections.defaultdict(list)
    for run in sorted((r for r in runs if r.ran), key=lambda r: r.first):
        found[run.lock].append(run)
    return found


def overlaps(runs):
    """[(seconds, run, run that was granted the lock later)]: how long both ran."""
    found = []
    for line in by_lock(runs).values():
        for first, second in judge.overlaps(judge.Section(run.first, run.last, run) for run in line):
            seconds = min(first.last, second.last) - second.first
            found.append((seconds, *sorted((first.holder, second.holder), key=lambda r: r.fence)))
    return sorted(found, key=lambda o: -o[0])


@dataclasses.dataclass
class Amnesia:
    """What a server did that forgets.  Instants: when it had done so; outages: (begin, end)."""

    forgot: dict = dataclasses.field(default_factory=dict)  # {lock: [instant]}
    taken: dict = dataclasses.field(default_factory=dict)  # {lock: [(begin, end)]}: it was taken away in between, in whatever way
    outages: list = dataclasses.field(default_factory=list)
    renew: float = 0.0  # the terms of the locks, in seconds
    io: float = 0.0
    kill: float = 0.0
    lease: float = 0.0
    epoch: float = 0.0  # the real time at which CLOCK_BOOTTIME was 0: a fence is the server's real time
    stalls: list = dataclasses.field(default_factory=list)  # of the machine: (begin, end)
    restores: bool = True  # a holder puts back a lock that was forgotten

    def granted(self, run):
        return run.fence / 1e6 - self.epoch if self.epoch else run.first

    def answered(self, since, then=0.0):
        """
        By when a holder has had an answer that is newer than SINCE, and THEN seconds more: a renewal interval and an I/O timeout
        later.  A server that is away in the meantime cannot answer: so long after it is back.  A stall adds its own length.
        """
        end = since + self.renew + self.io + then
        counted = since  # two processors may report the same stall
        for begin, back in sorted(self.outages + self.stalls):
            if begin < end and back > since:
                end += max(0.0, back - max(begin, counted))
                counted = max(counted, back)
                if (begin, back) in self.outages:
                    end = max(end, back + self.renew + self.io + then)
        return end

    def again(self, later):
        """When the server forgot, again and again, that LATER had got the lock, before anybody else could hear of it."""
        if not self.restores:
            return []
        found = [self.granted(later)]
        for instant in sorted(self.forgot.get(later.lock, [])):
            if found[0] <= instant <= min(self.answered(found[-1]), found[-1] + self.lease):
                found.append(instant)
        return found[1:]


def removed_between(holder, successor, amnesia):
    """Whether the lock was taken away after HOLDER may have acquired it, and before the command of SUCCESSOR started."""
    return any(holder.began <= end and begin <= successor.first for begin, end in amnesia.taken.get(holder.lock, []))


def may_be_reversed(overlap, amnesia):
    """
    Without fences, the order of two holders is that of their first beats.  That order is wrong if the first holder lost its
    lock before its command started.  The run that seems to be the later one must then have failed.
    """
    _, earlier, later = overlap
    return not later.fence and later.status != 0 and removed_between(later, earlier, amnesia)


def follows_removal(overlap, amnesia):
    """Whether the lock may have been taken away from the earlier holder.  No other overlap is allowed, however short."""
    _, earlier, later = overlap
    return removed_between(earlier, later, amnesia) or may_be_reversed(overlap, amnesia)


def excess(overlap, amnesia):
    """
    By how many seconds an overlap is longer than it may be (rules.md: no long overlap).  The earlier command's next renewal
    finds out that there is a later one: a renewal interval and an I/O timeout after that one was granted, then the grace.  If
    the server forgets that one, too, before, both are restored one after the other: the time counts from then.  Without an
    answer it ends with the lease.
    """
    _, earlier, later = overlap
    since = max([later.first] + amnesia.again(later))
    lease = since + amnesia.lease + (amnesia.renew if since > later.first else 0)
    return min(earlier.last, later.last) - min(amnesia.answered(since, amnesia.kill), lease)


def unknowable(overlap, amnesia):
    """
    Whether nobody could tell the earlier one of the later one: the server forgot that one as well, before it was asked, so
    the earlier one was restored, and the later one had given the lock back before, or the earlier one ended before the later
    one's next request.  It is no excuse that the later one was stopped after that: of two who come back the later one stays.
    """
    _, earlier, later = overlap
    for forgot in amnesia.again(later):
        heard = min(amnesia.answered(forgot), later.ended + amnesia.io)
        gave_way = later.status == 76 and later.last > forgot
        if (not gave_way and later.ended <= forgot + amnesia.io) or earlier.ended <= heard:
            return True
    return False


def taken_at(run, runs, amnesia):
    """When another of RUNS was granted the lock of RUN, if that was before RUN ended; or else None."""
    grants = (amnesia.granted(other) for other in runs
              if other.lock == run.lock and other.ran and other.fence > run.fence)
    return min((instant for instant in grants if instant < run.ended), default=None)


def story(overlap, amnesia):
    """All that an overlap is judged by, in ms since the later one was granted the lock: no seed brings the same times back."""
    _, earlier, later = overlap
    events = [(instant, "the server has forgotten") for instant in amnesia.forgot.get(later.lock, [])]
    events += [(begin, f"no answers for {(back - begin) * 1e3:.0f} ms") for begin, back in amnesia.outages]
    events += [(begin, f"a stall of {(back - begin) * 1e3:.0f} ms") for begin, back in amnesia.stalls]
    for run in earlier, later:
        own = [(run.first, "runs"), (run.last, "runs no more"), (run.ended, f"status {run.status} ({run.said})"), *run.faults]
        events += [(instant, f"{run.name} {what}") for instant, what in own]
    return "; ".join(f"{(instant - amnesia.granted(later)) * 1e3:.0f}: {what}" for instant, what in sorted(events)
                     if min(earlier.first, later.first) <= instant <= max(earlier.ended, later.ended))


def silent_successes(runs, amnesia=Amnesia()):
    """rules.md: no false success.  Who could not ask at the end says so, and that is all he can."""
    return [f"{o[1].name} ended with 0 although {o[2].name} ran beside it: {story(o, amnesia)}"
            for o in overlaps(runs)
            if o[1].status == 0 and "cannot release the lock" not in o[1].said and not unknowable(o, amnesia)
            and not may_be_reversed(o, amnesia)]


def fences(runs, amnesia=Amnesia()):
    """
    Fences rise in the order in which commands began; none is missing.  Only if it was taken away between its grant and its start
    may a command begin behind one that was granted later.
    """
    found = []
    for lock, line in by_lock(runs).items():
        highest = 0
        for run in line:
            late = any(begin <= run.first and amnesia.granted(run) <= end for begin, end in amnesia.taken.get(lock, []))
            if run.fence == highest or (run.fence < highest and not late):
                found.append(f"{run.name} has fence {run.fence} after {highest}")
            highest = max(highest, run.fence)
    return found


def tokens(runs):
    """One token and fence for one run, and no token for two."""
    found, owner = [], {}
    for run in runs:
        mine = {(token, fence) for token, fence, _ in run.beats}
        if len(mine) > 1:
            found.append(f"{run.name} ran under several tokens or fences: {sorted(mine)}")
        for token, _ in mine:
            if token == "-" or owner.setdefault(token, run) is not run:
                found.append(f"{run.name} has the token {token} of {owner[token].name if token in owner else 'nobody'}")
    return found


def order(runs, margin):
    """First come, first served: nobody begins before one who came MARGIN seconds earlier.  For calm times only."""
    found = []
    for line in by_lock(runs).values():
        for i, run in enumerate(line):
            for later in line[i + 1:]:
                if later.began + margin < run.began:
                    found.append(f"{run.name} overtook {later.name}, which had come {run.began - later.began:.2f} s before it")
    return found


def idle(runs, until):
    """{lock: (longest time that it was idle while somebody waited, the instant)}, up to UNTIL."""
    worst = {}
    for lock in {r.lock for r in runs}:
        mine = [r for r in runs if r.lock == lock]
        # When somebody waits: from his start to his first beat, or to his end without one.
        waits = [(r.began, r.first if r.ran else r.ended or until) for r in mine]
        busy = sorted((r.first, r.last) for r in mine if r.ran)
        edges = [min(w[0] for w in waits)]
        longest = (0.0, edges[0])
        for begin, end in busy + [(until, until)]:
            for waited_from, waited_to in waits:
                gap = min(begin, waited_to) - max(edges[0], waited_from)
                longest = max(longest, (gap, begin))
            edges[0] = max(edges[0], end)
        worst[lock] = longest
    return worst


def statuses(runs):
    """Every exit status has its reason, and says the truth about the command."""
    found = []
    for run in runs:
        kinds = {kind for _, kind in run.faults}
        if run.status in NEEDS:
            if not kinds & set(NEEDS[run.status]):
                found.append(f"{run.name}: status {run.status} although nothing did that to it {sorted(kinds)}: {run.said}")
        elif run.status not in ALWAYS:
            found.append(f"{run.name}: status {run.status}: {run.said}")
        if run.status == 0 and (not run.ran or run.last - run.first < run.ms / 1e3 - 0.002):
            found.append(f"{run.name}: status 0, but its command did not come to its end")
        if run.status in (69, 75) and run.ran:
            found.append(f"{run.name}: status {run.status}, but its command ran")
        if run.status == 76 and "lost" not in run.said and "stopped" not in run.said:
            found.append(f"{run.name}: status 76 without a word: {run.said}")
    return found


def outlived(runs, bound):
    """[(seconds, run)] of commands that ran longer than BOUND after front or keeper had been killed, and the worst."""
    found, worst = [], 0.0
    for run in runs:
        for instant, kind in run.faults:
            if kind in ("kill front", "kill keeper") and run.ran:
                worst = max(worst, run.last - instant)
                if run.last - instant > bound:
                    found.append(f"{run.name} ran for {(run.last - instant) * 1e3:.0f} ms after {kind}")
    return found, worst
