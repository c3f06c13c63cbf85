# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that released.py names."""


def shows_fewer_hosts(request, old, new):
    """The reply to a pass has its own lines and those of the active host, but may lack the others."""
    operation, _, words = request
    if operation != 'roster' or words[1] == '' or {old.reply[0], new.reply[0]} - {'ok', 'stale'}:
        return False
    needed = words[1], old.reply[3].split('\n')[1]
    reply = list(old.reply)
    for index, words_before_name in ((4, 2), (5, 12)):
        shown = new.reply[index].split('\n')
        reply[index] = ''.join(line + '\n' for line in reply[index].split('\n')[:-1]
                               if line in shown or line.split(' ', words_before_name)[-1] in needed)
    return old._replace(reply=reply) == new


def appends_results(request, old, new):
    """Three replies end with `draining` or `variables`, which the requests of the release leave empty."""
    operation, _, words = request
    if operation != 'roster' or words[0] not in ('watched', 'pause', 'list') or old.reply[0] != 'ok':
        return False
    known, added = new.reply[:len(old.reply)], new.reply[len(old.reply):]
    return not any(added) and (old == new._replace(reply=known) or
                               shows_fewer_hosts(request, old, new._replace(reply=known)))


def describes_import(request, old, new):
    """The reply to an import also has the pause and the claim that the job inherits."""
    operation, _, words = request
    return operation == 'enlist' and words[0] == 'import' and new._replace(reply=new.reply[:1]) == old


# Each entry is a function (request, old, new) that returns whether its change explains all differences between two
# outcomes (comparison.Outcome). A request is (operation, keys, words).
CORRECTIONS = [shows_fewer_hosts, appends_results, describes_import]
