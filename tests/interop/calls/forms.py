# SPDX-License-Identifier: MIT
"""One function for each form of the command line. Each returns its groups of words, mostly valid ones."""

import files
import vocabulary
from sandbox import WORK
from vocabulary import COMMON, OPTIONS_OF, TOKEN

FLOCK_OPTIONS = ["-s", "-x", "-e", "-n", "-o", "-F", "-u", "--shared", "--sh", "--exclusive", "--nb", "--nonblock",
                 "--close", "--no-fork", "--verbose", "--verb", "--unlock", "-E 9", "-E0", "--conflict-exit-code=42",
                 "--conf 7", "-sn", "-xnE3"]
FLOCK_WAITS = ["-w 0", "-w90", "--timeout=100.5", "--wait 1e30", "--ti 0x40"]
ODD_FLOCK_OPTIONS = ["--fcntl", "--start 1", "--length=2", "--n", "--ver", "-h", "-V", "--help", "-w x", "-w -1",
                     "-w nan", "-w 5s", "-E 256", "-E x", "--fd x", "--fd 8", "--ttl=1m", "--shared=1", "-oF"]
DESCRIPTOR_PATHS = ["job.lock", "job.lock", "locks", "deleted", "é lock", "/".join(["d" * 200] * 3)]
SUBCOMMANDS = "run status reset reset-all acquire renew release held doctor history help".split()


def name(draft):
    if draft.errs():
        return (draft.choice(vocabulary.ODD_NAMES),)
    return (draft.choice(vocabulary.POPULATED_NAMES if draft.case.populated else vocabulary.NAMES),)


def names(draft, counts):
    count = draft.choice(counts)
    return [(draft.choice(["prod/*", "*"]),) if draft.chance(0.15) else name(draft) for _ in range(count)]


def options(draft, form):
    groups = draft.options(OPTIONS_OF[form]) + draft.options(COMMON, [0, 0, 1, 1, 2])
    if draft.chance(0.06):
        groups += draft.options(vocabulary.LOGIN + vocabulary.POLLING, [1, 2])
    draft.shuffle(groups)
    return groups


def command(draft):
    if draft.errs():
        return draft.choice(vocabulary.ODD_COMMANDS)
    if draft.chance(0.25):
        return (draft.choice(["-c", "-c", "--command"]), draft.choice(vocabulary.SHELL_COMMANDS))
    return draft.choice(vocabulary.COMMANDS)


def interleave(draft, groups, operands):
    """Put OPERANDS among GROUPS, in their order."""
    positions = sorted(draft.choice([len(groups), draft.randint(0, len(groups))]) for _ in operands)
    for offset, (position, operand) in enumerate(zip(positions, operands)):
        groups.insert(position + offset, operand)
    return groups


def run(draft):
    groups = options(draft, "run")
    if draft.chance(0.3):
        groups += [draft.spell("schedule"), *draft.options(vocabulary.SCHEDULED + ["rerun"], [0, 1, 2])]
    words = command(draft)
    separator = [("--",)] if draft.chance(0.05 if words[:1] in (("-c",), ("--command",)) else 0.5) else []
    return interleave(draft, groups, [("run",)] if draft.chance(0.25) else []) + [name(draft), *separator, words]


def overrun(draft):
    """A command that has to be stopped."""
    draft.excluded.add("max-runtime")
    draft.first.append(("--max-runtime=50ms",))
    groups = draft.options(vocabulary.STOPPING + ["verbose", "report", "kill-all"])
    return [*groups, name(draft), ("nap",)]


def mistake(draft):
    """A misspelt subcommand, a forgotten name, or a command that cannot run."""
    first = draft.choice(vocabulary.ODD_NAMES + ["job"] * 8)
    separator = [("--",)] if draft.chance(0.2) else []
    return [*draft.options(COMMON, [0, 0, 1]), (first,), *separator, draft.choice(vocabulary.ODD_COMMANDS + [()] * 5)]


def rare(draft):
    return [tuple(draft.choice(vocabulary.RARE_LINES).split())]


def open_descriptor(draft):
    """Choose what the descriptor 9 is, and return the word for it."""
    usual = ["busy.lock"] if draft.case.populated else DESCRIPTOR_PATHS
    draft.case.descriptor = draft.choice([None, "pipe", "socket", "/dev/null"] if draft.errs() else usual)
    return draft.choice(["8", "09", "+9", "99999999999", "9x"]) if draft.errs() else "9"


def descriptor(draft):
    return interleave(draft, options(draft, "descriptor"), [("run",)] if draft.chance(0.1) else []) + [
        (open_descriptor(draft),)]


def flock(draft):
    usual = FLOCK_OPTIONS + ([] if "wait" in draft.excluded else FLOCK_WAITS)
    groups = [tuple(draft.choice(ODD_FLOCK_OPTIONS if draft.errs() else usual).split())
              for _ in range(draft.randrange(4))]
    if draft.chance(0.25):
        return groups + [(open_descriptor(draft),)]
    if draft.chance(0.2):
        return groups + [("--fd", open_descriptor(draft)), command(draft)]
    paths = ["busy.lock"] if draft.case.populated else ["job.lock", f"{WORK}/job", "locks", "./locks/../x.lock"]
    return groups + [(draft.choice(["none/x", "", "n" * 300] if draft.errs() else paths),), command(draft)]


def crontab(draft):
    due_count = draft.choice([0, 1, 1, 1, 1, 2])
    if due_count > 1:
        # Jobs that share a lock or a file would race for it.
        draft.excluded |= {"with", "report"}
        draft.case.concurrent = True
    draft.case.files[f"{WORK}/crontab"] = files.crontab(draft, due_count)
    mode = draft.choice([[], [], [], [("--dry-run",)], [("--rerun",)]])
    operand = draft.choice(["shop/job0"] * 4 + ["shop/job1", "shop"]) if mode == [("--rerun",)] else "shop"
    groups = [draft.spell("crontab"), *mode, *options(draft, "crontab")]
    if draft.chance(0.4):
        groups.append(draft.spell("as-cron"))
    return interleave(draft, groups, [name(draft) if draft.errs() else (operand,)])


def pause(draft):
    groups = [draft.spell(draft.choice(["pause", "pause", "resume"])), *options(draft, "pause")]
    return groups[:1] + interleave(draft, groups[1:], names(draft, [0, 1, 1, 1, 1, 2, 3]))


def subcommand(draft):
    form = draft.case.form
    groups = options(draft, form)
    if form in ("renew", "release", "held"):
        operands = [name(draft), (draft.choice(["", "a b"] if draft.errs() else [TOKEN, TOKEN, "other"]),)]
    elif form == "reset-all":
        operands = []
        groups += [("--force",)] if draft.chance(0.8) else []
    elif form == "acquire":
        operands = [name(draft)]
    else:
        operands = names(draft, {"status": [0, 0, 1, 1, 2, 3], "reset": [1, 1, 1, 2]}.get(form, [0, 1, 1]))
    position = draft.choice([0, 0, draft.randint(0, len(groups))])
    return groups[:position] + [(form,)] + interleave(draft, groups[position:], operands)


def show_config(draft):
    draft.first = [("doctor", "--show-config")]
    return options(draft, "doctor") + draft.options(vocabulary.LOGIN + vocabulary.TLS + ["url"], [0, 0, 1, 2])


def help_text(draft):
    word = (draft.choice(SUBCOMMANDS),)
    option = (draft.choice(["crontab", "pause", draft.choice(vocabulary.ALL)]),)
    topic = draft.choice([[], [("all",)], [name(draft)], [word], [word], [option]])
    if draft.chance(0.4):
        return [("help",), *topic, *draft.options(OPTIONS_OF["help"], [0, 0, 1])]
    flags = [draft.spell(option) for option in draft.some(["help", "help", "version", "dump-options"], [1, 1, 2])]
    return interleave(draft, flags + draft.options(vocabulary.ALL, [0, 0, 1]), topic)


# Form: (share of the cases, function).
FORMS = {
    "run": (24, run),
    "overrun": (1, overrun),
    "mistake": (4, mistake),
    "descriptor": (7, descriptor),
    "flock": (10, flock),
    "crontab": (15, crontab),
    "pause": (3, pause),
    "status": (6, subcommand),
    "reset": (3, subcommand),
    "reset-all": (2, subcommand),
    "acquire": (5, subcommand),
    "renew": (2, subcommand),
    "release": (2, subcommand),
    "held": (2, subcommand),
    "doctor": (2, subcommand),
    "history": (3, subcommand),
    "show-config": (10, show_config),
    "help": (3, help_text),
    "rare": (3, rare),
}
