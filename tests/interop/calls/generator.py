# SPDX-License-Identifier: MIT
"""Make the case of a seed and an index: its servers, settings and environment, and the errors in its words.

No case can name a server outside the sandbox, or fall back to the default one:
- A URL option and its value are one group of words, so no other word becomes a URL.
- If the environment has no URL, then each configuration file that can be read has one.
- Other URLs, or none, occur only if the command line begins with "doctor --show-config".
"""

import files
import forms
import vocabulary
from draft import Draft
from sandbox import BIN, SYSTEM_CONFIG, WORK
from vocabulary import A, B, C, DOWN, PRIVATE

ACQUIRING = ("run", "overrun", "mistake", "descriptor", "flock", "acquire", "crontab")
RESETTING = ("reset", "reset-all")
# A wait that expires is rare and not very short: a slow machine must get into the queue before it ends.
BOUNDED_WAITS = [("-n",)] * 6 + [("-w", "0")] * 3 + [("-w", "0.4")]


def populate(draft):
    """Let the call find busy locks, and make sure that it does not wait long for them."""
    case = draft.case
    case.populated = True
    draft.excluded |= {"url", "prefix"}
    if case.form in ACQUIRING and draft.chance(0.25):
        case.holder_leaves = True
        draft.excluded.add("protocol")
    elif case.form in ACQUIRING + RESETTING:
        draft.first = [("-w", "0") if case.form in RESETTING else draft.choice(BOUNDED_WAITS)]
        draft.excluded.add("wait")
    else:
        # A mutation could turn the call into one that waits.
        case.holder_leaves = True


def use_quorum(draft):
    # A quorum retries a refused login until its connect timeout.
    draft.excluded |= set(vocabulary.LOGIN)
    draft.case.environment.pop("REDISCLI_AUTH", None)
    if draft.case.form != "flock" and draft.chance(0.3):
        draft.first = [("--url", A, f"-u{B}", f"--url={C}")]


def choose_url(draft):
    """The URL of the case, and the options that its configuration file should have."""
    form = draft.case.form
    if form == "show-config":
        for option in ("url", "fallback"):
            draft.values[option] = (vocabulary.REMOTE_URLS + vocabulary.URLS[2:6], vocabulary.BAD_URLS)
        return draft.value("url"), draft.some(vocabulary.LOGIN + vocabulary.TLS, [0, 0, 1, 2, 3])
    if draft.chance(0.2 if form in ACQUIRING else 0.6):
        populate(draft)
        return A, []
    more = ["flock-paths"] if form == "flock" and draft.chance(0.5) else []
    if draft.chance(0.08):
        draft.excluded |= {"connect-timeout", "wait"}
        draft.values["if-unreachable"] = (["fail", "run"], ["skip"])
        return DOWN, more + draft.some(["fallback", "fallback", "if-unreachable"], [1])
    if draft.chance(0.08):
        return draft.choice([PRIVATE, PRIVATE, A]), more + draft.choice([vocabulary.LOGIN, ["password-file"]])
    if draft.chance(0.06):
        use_quorum(draft)
        return vocabulary.QUORUM, more
    return draft.value("url"), more


def add_config(draft, url, more):
    """Put a configuration file in one of the places that netflock reads."""
    case = draft.case
    place = draft.choice(["HOME", "XDG_CONFIG_HOME", "NETFLOCK_CONFIG", "system", "option"])
    path = {"HOME": f"{WORK}/.config/netflock.conf", "XDG_CONFIG_HOME": f"{WORK}/xdg/netflock.conf",
            "system": SYSTEM_CONFIG}.get(place, f"{WORK}/named.conf")
    case.files[path] = files.config(draft, url, more)
    if place == "XDG_CONFIG_HOME":
        case.environment[place] = "xdg" if draft.errs() else f"{WORK}/xdg"
    elif place == "NETFLOCK_CONFIG" or (place == "option" and case.form in ("flock", "help")):
        case.environment["NETFLOCK_CONFIG"] = draft.choice(["", "none"]) if draft.errs() else path
    elif place == "option":
        return [("--config", path)]
    return []


def configure(draft):
    """Name the server in the environment or in files. Returns the options that this needs."""
    case = draft.case
    if case.form == "rare":
        case.environment["NETFLOCK_URL"] = A
        draft.excluded.add("on-lost")  # with "warn", the keeper of --pid=1 would never end
        return []
    url, more = choose_url(draft)
    other = draft.value("url") if case.form == "show-config" else B
    source = draft.choice(["NETFLOCK_URL"] * 4 + ["REDIS_URL", "file", "file"])
    if source == "file":
        if case.form == "show-config" and draft.chance(0.3):
            url = None
        else:
            draft.excluded.add("config")
            case.files[SYSTEM_CONFIG] = files.config(draft, url) if draft.chance(0.3) else (f"url = {other}\n", 0o600)
        if draft.chance(0.1):
            case.environment["NETFLOCK_URL"] = ""
        return add_config(draft, url, more)
    case.environment[source] = url
    if source == "NETFLOCK_URL" and draft.chance(0.1):
        case.environment["REDIS_URL"] = other
    if draft.chance(0.1):
        add_config(draft, None, [])
    if more or draft.chance(0.4):
        return add_config(draft, draft.choice([None, None, url, url, other]), more)
    return []


def misspell(draft, option):
    """Abbreviate or mistype OPTION, or give it an empty or unwanted value."""
    cut = draft.randrange(1, len(option))
    swapped = option[:cut - 1] + option[cut] + option[cut - 1] + option[cut + 1:]
    word = draft.choice([option[:cut], option[:cut], swapped, option + "s"])
    has_value = option in draft.values
    if word in vocabulary.ALL or draft.chance(0.3):
        return (f"--{option}=" if has_value else f"--{option}=x",)
    return (f"--{word}", draft.value(option)) if has_value else (f"--{word}",)


def mutate(draft, groups):
    position = draft.randint(0, len(groups))
    kind = draft.choice(["foreign", "foreign", "odd", "odd", "odd", "misspell", "drop", "repeat", "move"])
    if kind == "foreign":
        groups[position:position] = draft.options(vocabulary.ALL, [1])
    elif kind == "odd" or not groups:
        groups.insert(position, draft.choice(vocabulary.ODD_WORDS))
    elif kind == "misspell":
        groups[position:position] = [misspell(draft, option) for option in draft.some(vocabulary.ALL, [1])]
    elif kind == "repeat":
        groups.insert(position, draft.choice(groups))
    else:
        group = groups.pop(draft.randrange(len(groups)))
        if kind == "move":
            groups.insert(position, group)


def generate(seed, index):
    draft = Draft(f"{seed}/{index}")
    draft.begin(draft.choices(list(forms.FORMS), [share for share, _ in forms.FORMS.values()])[0])
    case = draft.case
    case.environment = {"PATH": BIN, "HOME": WORK}
    for variable in draft.some(list(vocabulary.VARIABLES), [0, 0, 1, 1, 2, 3]):
        case.environment[variable] = draft.choice(vocabulary.VARIABLES[variable])
    groups = configure(draft)
    groups += forms.FORMS[case.form][1](draft)
    for _ in range(draft.choice([0] * 11 + [1, 1, 1, 2, 4])):
        mutate(draft, groups)
    if draft.chance(0.02):
        groups.append((draft.choice(vocabulary.LAST_WORDS),))
    program = "flock" if case.form == "flock" else "netflock"
    case.argv = [program] + [word for group in draft.first + groups for word in group]
    return case
