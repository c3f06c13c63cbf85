# SPDX-License-Identifier: MIT
"""The jobs of one round.  None of them sets a lease or a timeout: the drill tests the defaults.

Call start_holders(), start_traffic(), stop(), drain(), retry_once_jobs() and drain() in this order, and close() always.
"""

import itertools
import random
import threading
import time

from job import Job, Lock
from tools.program import environment
from tools.servers import wait_until
from verdict import BUSY

SHARED, NONBLOCK = ("--shared",), ("-n",)
SLOTS = 2
NEWCOMER_SECONDS = 3.0  # long enough to meet a rival that has found another master
HOSTS = 2  # that call a scheduled job on time


def schedule_options(due):
    """A round cannot wait for minutes to pass, so each call has a schedule that names one minute of the past.

    -E tells a skip from a run.
    """
    return ("--schedule", time.strftime("TZ=UTC %M %H %d %m *", time.gmtime(due)), "-E", str(BUSY))


class Load:
    def __init__(self, directory, operation):
        self.directory, self.operation = directory, operation
        self.jobs, self.holders, self.waiters, self.threads = [], [], [], []
        self.numbers = itertools.count(1)
        self.stopping = threading.Event()
        self.dues = itertools.count((int(time.time()) - 86400) // 60 * 60, 60)

    def lock(self, kind, options=(), **properties):
        return Lock(self.operation.lock_name(f"{kind}-{next(self.numbers)}"), options, **properties)

    def slots_lock(self, kind, **properties):
        return self.lock(kind, ("--slots", str(SLOTS)), slots=SLOTS, **properties)

    def in_background(self, function, *arguments, site=None):
        thread = threading.Thread(target=function, args=arguments, daemon=True)
        if site:
            site.call(thread.start)
        else:
            thread.start()
        self.threads.append(thread)
        return thread

    def submit(self, lock, options=(), seconds=0.1, may_be_busy=False, due=None):
        job = Job(lock, (*options, *(schedule_options(due) if due else ())), seconds, may_be_busy, due)
        job.host = self.operation.host_for(job)
        job.thread = self.in_background(job.run, self.directory, environment(job.host.url), site=job.host.site)
        self.jobs.append(job)
        return job

    def repeat(self, period, action, *arguments):
        """Call ACTION until stop(), with pauses of about PERIOD seconds."""

        def loop():
            while not self.stopping.wait(period * random.uniform(0.5, 1.5)):
                action(*arguments)

        self.in_background(loop)

    def protocols(self):
        return [("--protocol", name) for name in self.operation.other_protocols]

    def start_holders(self):
        """Start the holders that span the operation, and then the waiters behind them."""
        self.hold_locks(spanned=True)
        if self.operation.partitioned:
            self.hold_locks(spanned=True, cut_off=True)

    def hold_locks(self, **properties):
        wanted = [(self.lock("held", options, **properties), (), 1) for options in [(), *self.protocols()]]
        if self.operation.native:
            wanted.append((self.lock("held-shared", **properties), SHARED, 2))
            wanted.append((self.slots_lock("held-slots", **properties), (), SLOTS))
        self.holders += [self.submit(lock, options, None) for lock, options, count in wanted for _ in range(count)]
        if self.operation.native:
            self.holders.append(self.submit(self.lock("held-due", **properties), NONBLOCK, None, due=next(self.dues)))
            self.submit(self.lock("due"), NONBLOCK, due=next(self.dues)).thread.join()
        wait_until(lambda: all(job.started or job.exited for job in self.holders), "the holders run")
        self.waiters += [self.submit(lock) for lock, _, _ in wanted * 2]

    def start_traffic(self):
        self.new_locks_until = time.monotonic() + self.operation.new_locks_seconds
        self.repeat(0.7, self.try_held_lock)
        self.repeat(0.6, self.race_for_new_lock, ())
        self.contend(self.lock("queue"), [(), (), ()], 0.5)
        for options in self.protocols():
            self.repeat(1.2, self.race_for_new_lock, options)
            self.contend(self.lock("queue", options), [(), ()], 1.0)
        if self.operation.native:
            self.contend(self.slots_lock("slots"), [()] * (SLOTS + 1), 1.5)
            self.contend(self.lock("shared"), [SHARED, SHARED, ()], 1.0)
            self.repeat(0.6, self.run_once, "once-per", ("--once-per", "1d"))
            self.repeat(1.0, self.run_once, "min-hold", ("-n", "--min-hold", "1h"))
            self.repeat(1.5, self.claim_new_lock)
            self.repeat(0.6, self.call_on_all_hosts, self.lock("cron"))

    def contend(self, lock, contenders, seconds):
        """Each contender queues again when its job has ended."""

        def take_turn(options):
            self.submit(lock, options, seconds * random.uniform(0.5, 1.5)).thread.join()

        for options in contenders:
            self.repeat(0.1, take_turn, options)

    def try_held_lock(self):
        self.submit(random.choice(self.holders).lock, NONBLOCK, may_be_busy=True)

    def race_for_new_lock(self, options):
        """A newcomer acquires an unused lock, and a rival tries it while the newcomer runs."""
        if time.monotonic() > self.new_locks_until:
            return
        lock = self.lock("new", options)
        newcomer = self.submit(lock, NONBLOCK, NEWCOMER_SECONDS)

        def rival():
            if not self.stopping.wait(NEWCOMER_SECONDS * random.uniform(0.4, 0.9)) and newcomer.started:
                self.submit(lock, NONBLOCK, may_be_busy=True)

        self.in_background(rival)

    def run_once(self, kind, options):
        if time.monotonic() <= self.new_locks_until:
            self.submit(self.lock(kind, options, once=True), seconds=random.uniform(0.1, 1.5))

    def claim_new_lock(self):
        """No later claim covers up the loss of this one, which retry_once_jobs() would find."""
        if time.monotonic() <= self.new_locks_until:
            self.submit(self.lock("due"), NONBLOCK, random.uniform(0.1, 1.5), due=next(self.dues))

    def call_on_all_hosts(self, lock):
        """The hosts race for the next due time, and a late one calls when their calls have ended."""
        due = next(self.dues)
        for job in [self.submit(lock, NONBLOCK, may_be_busy=True, due=due) for _ in range(HOSTS)]:
            job.thread.join()
        job = self.submit(lock, NONBLOCK, may_be_busy=True, due=due)
        job.late = True
        job.thread.join()

    def stop(self):
        """Stop the arrivals, and end the commands of the holders."""
        self.stopping.set()
        for job in self.holders:
            job.end_command()

    def is_idle(self):
        """Whether only waiters are left."""
        return all(job.exited or (job.waits and not job.started) for job in self.jobs)

    def retry_once_jobs(self):
        """The --once-per and --schedule jobs wait, so that a lease whose release was lost cannot hide a double run."""
        for lock in {job.lock for job in self.jobs if job.lock.once and job.started}:
            self.submit(lock, may_be_busy=True)
            time.sleep(0.02)
        for lock, due in {job.lock: job.due for job in self.jobs if job.due and job.started}.items():
            self.submit(lock, ("-w", "1h"), may_be_busy=True, due=due)
            time.sleep(0.02)

    def drain(self, patience):
        """Wait for all jobs, and abandon those that are left after PATIENCE seconds without progress."""
        began = time.monotonic()
        while any(thread.is_alive() for thread in self.threads):
            progress = max([began, *(job.exited or job.started or 0 for job in self.jobs)])
            if time.monotonic() - progress > patience:
                self.close()
            time.sleep(0.1)

    def close(self):
        self.stopping.set()
        while any(thread.is_alive() for thread in self.threads):
            for job in self.jobs:
                if job.thread.is_alive():
                    job.abandon()
            time.sleep(0.1)
