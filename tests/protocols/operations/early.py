# SPDX-License-Identifier: MIT
"""The result of a run whose lease goes on."""

from harness import TTL, equal, key_of, test

ENDED = 'f3 400\0k100000000\0'
FORMS = ((1, 'a'), (0, 'a'), (2, 'a'), (1, 'ab'), (0, 'ab'))


def failed_job(w, limit, names):
    w.do('FLUSHALL')
    job = w.party('job', *names, limit=limit, keep=5).held()
    w.pass_ms(500)
    job.fields['notes'] = ENDED
    return job


def report(job, killed=''):
    reply = job.call('renew', job.tail(), job.fence, job.slot, killed, '', '', '', 'r3 400 0\0')
    equal((reply[0], reply[4]), ('ok', 1))


def assert_counted_once(w, job):
    equal(w.do('GET', key_of('a') + ':freed:#summary').split()[4:8],
          ['1', str(job.fence // 1000 + 400), '400', '3'])
    equal(w.do('LLEN', key_of('a') + ':freed:#failures'), 1)
    for name in job.names:
        equal([run.notes[-1] for run in w.history(name) if run.id == 'job' and run.keep != '-'], ['r3 400 0'])


@test('an early result is recorded once, however often it is sent and however the lease ends')
def _(w):
    ends = (lambda job: job.release(3, ran=400), lambda job: w.pass_ms(2 * TTL),
            lambda job: (w.reset('job'), report(job, killed=1), job.release(76)))
    for form in FORMS:
        for end in ends:
            job = failed_job(w, *form)
            report(job)
            w.pass_ms(1000)
            report(job)
            equal(w.party('rival').acquire()[0], 'busy')
            end(job)
            w.party('next', *job.names, keep=5).held()
            assert_counted_once(w, job)


@test('a release does not repeat an early result after the next holder has replaced the lease')
def _(w):
    for form in FORMS:
        job = failed_job(w, *form)
        report(job)
        w.reset('job', now=1)
        w.party('next', keep=5).held()
        job.release(3, ran=400)
        assert_counted_once(w, job)


@test('a renewal that cannot record, or that extends nothing, leaves an early result as it is')
def _(w):
    for form in FORMS:
        job = failed_job(w, *form)
        job.renew(lease=2 * TTL)
        report(job)
        job.renew(lease=3 * TTL)
        w.pass_ms(4 * TTL)
        w.party('next', *job.names, keep=5).held()
        assert_counted_once(w, job)
