# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that released.py names."""

ACTIVE, DISPATCHED = 1, 3  # a line of the roster's state, and a word of its first line


def without_members(outcome):
    """The data of OUTCOME without the hosts of a roster, and without its expiry, which only a change renews."""
    return {name: {field: text for field, text in key.value.items() if field != 'members'}
            if name.endswith('#roster') else key for name, key in outcome.data.items()}


def expires_no_later(old, new):
    return all(key.life <= old.data[name].life for name, key in new.data.items() if name.endswith('#roster'))


def counts_by_minute(request, old, new):
    """No failure counts in a minute with a success, and only a host with failures is shown all the others."""
    operation, _, words = request
    if operation != 'roster' or words[0] != 'report' or {old.reply[0], new.reply[0]} != {'ok'}:
        return False
    others_are_same = (old.reply[:4], old.reply[6:], old.messages) == (new.reply[:4], new.reply[6:], new.messages)
    own = [line.split() for line in new.reply[5].splitlines() if line.endswith(' ' + words[1])]
    has_no_failure = not own or own[0][3] == '0'
    return (others_are_same and has_no_failure and without_members(old) == without_members(new) and
            expires_no_later(old, new))


def awaits_pass(request, old, new):
    """A host does not hand over while it starts its jobs."""
    operation, _, words = request
    if operation != 'roster' or words[0] != 'hand_over' or new.reply[0] != 'stale':
        return False
    state = new.reply[3].split('\n')
    return state[ACTIVE] == words[1] and state[0].split()[DISPATCHED] == '0'


def reads_leases(request, old, new):
    """A job runs where it has a lease, whoever has its last claim."""
    operation, _, words = request
    return (operation == 'enlist' and words[0] == 'running' and new.reply in (['open'], ['done']) and
            new._replace(reply=old.reply) == old)


# Each entry is a function (request, old, new) that returns whether its change explains all differences between two
# outcomes (comparison.Outcome). A request is (operation, keys, words).
CORRECTIONS = [counts_by_minute, awaits_pass, reads_leases]
