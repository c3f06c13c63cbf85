# SPDX-License-Identifier: MIT
"""Where an outcome may differ from that of 1.3.0, mostly because its two paths of a release disagreed.

Each correction has a cause, which must be present, and excuses only its own effects.
operations/paths.py has the right values.
"""

import re

from harness import Record

SUMMARY = ':freed:#summary'
# A record's KEEP and its note k; its note u; its TTL and its note t.
SETTINGS = r'(?<= )\d+(?= 12000 \d )|(?<=\\x00)k\d+'
UNCOUNTED = r'(?<=\\x00)u\\x00'
LEASE = r'(?<= )\d+(?= \d+ \d+ \S+ 12000 \d )|(?<=\\x00)t\d+\\x00'


def note(record, letter):
    return next((one[1:] for one in record.notes if one[0] == letter), '')


def settings(record, *layers):
    """KEEP and the note k of RECORD, after each of the LAYERS of settings has replaced them."""
    values = record.keep, note(record, 'k')
    for layer in layers:
        if re.fullmatch(r'\d* \d*', str(layer)):
            values = tuple(new if new and own.isdigit() else own for own, new in zip(values, layer.split(' ')))
    return values


def own_records(before, keys, id):
    texts = [before.get(key) for key in keys]
    texts += [sharers.get(id) for key in keys if isinstance(sharers := before.get(key + ':holders'), dict)]
    return [Record(text) for text in texts if re.match(rf'2 (\S+ ){{5}}{id} ', str(text))]


def causes(keys, tail, before, denied):
    """By the name of each cause that is present: the pattern of what may differ in a value."""
    sent, stored = Record('2 h 0 0 0 - ' + tail), before.get(keys[0] + ':freed:#retention')
    records = own_records(before, keys, sent.id)
    views = {settings(sent, stored), settings(sent, stored, note(sent, 'j')), *map(settings, records)}
    found = {}
    if len(views) > 1:
        found['the settings have changed'] = SETTINGS
    if isinstance(before.get(keys[0] + SUMMARY), list) or denied == 'set':
        found['the summary is unavailable'] = UNCOUNTED
    if any(note(record, 't') for record in records):
        found['the success had a longer lease'] = LEASE
    return found


def is_excused(key, was, now, found):
    if not was or not now:
        return key.endswith(SUMMARY) and SETTINGS in found.values()  # --keep-summary 0 deletes it
    patterns = [pattern for pattern in found.values() if pattern != LEASE or key.endswith(':done')]
    values = {re.sub('|'.join(patterns), '', repr(one.value)) for one in (was, now)}
    return len(values) == 1 and (was.life == now.life or set(patterns) - {LEASE})


def unquoted(outcome, keys):
    """The reply, with the key in place of a lock's record that it quotes.  That record is compared as data."""
    records = {str(outcome.data[key].value): key for key in keys if key in outcome.data}
    return [records.get(word, word) for word in outcome.reply]


def may_be_stopped(key, schedule, before):
    """Whether SCHEDULE allows several attempts, and the one that has claimed its due time holds the lock KEY."""
    due, attempts = schedule.split(' ')[:2]
    claim = re.match(rf'{due} \d+ - \d+ (\S+) ', str(before.get(key + ':freed:#schedule')))
    return int(attempts) > 1 and claim and any(one.state in 'hr' for one in own_records(before, [key], claim[1]))


def correction(request, before, denied, old, new):
    """The cause that explains why the outcomes OLD and NEW of REQUEST on the data BEFORE differ, or None."""
    op, keys, words = request
    unreadable = old.reply[0] == 'error' and (denied == 'hget' or 'WRONGTYPE' in old.reply[1])
    answers = new.reply[0] != 'error' if op == 'enlist' else (op, new.reply[0]) == ('acquire', 'foreign')
    if unreadable and answers and old.data == new.data:
        return 'a claim reads the sharers only for a retry'
    values = {key: one.value for key, one in before.items()}
    stays_open = (op, old.reply[0], new.reply[0]) == ('enlist', 'done', 'open') and old.data == new.data
    if stays_open and may_be_stopped(keys[0], words[1], values):
        return 'a shutdown may stop the last attempt'
    if op != 'release' or old.messages != new.messages:
        return None
    if old.reply[0] == new.reply[0] == 'error' and (denied in ('zrem', 'hdel') or 'WRONGTYPE' in old.reply[1]):
        return 'the queue fails after the run is recorded'  # in 1.3.0, after half of that
    if unquoted(old, keys) != unquoted(new, keys):
        return None
    found = words[2] == 'e' and causes(keys, words[0], values, denied)
    different = [key for key in {*old.data, *new.data} if old.data.get(key) != new.data.get(key)]
    if found and all(is_excused(key, old.data.get(key), new.data.get(key), found) for key in different):
        return next(iter(found))
    return None
