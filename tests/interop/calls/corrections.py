# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

import re

NAMED_RESULT = re.compile(r"(#roster' 'report' .* '[-+=]\d+) .*'$")
CHOICE = re.compile("can be read by every user of this machine|anyone on the network path|"
                    "this lock stays if its host dies|cannot unlock a name with a colon")

# Pairs of a pattern and its replacement, which give the advice of both versions one form.
ADVICE = [(re.compile(pattern), common) for pattern, common in [
    (r"""(chmod (600|go-w|o-w)) [^;)"\n]+""", r"\1"),
    (r"\('?netflock status --all.* lists the jobs", "(CALL lists the jobs"),
    (r"""(reset-all --match) ['\\"]*(.*?)['\\"]*; for one""", r"\1 \2; for one"),
    (r"""(for a pattern, use netflock reset-all --match).*?(","holder|$)""", r"\1\2"),
    (r"'netflock reset --now.*' frees it", "CALL frees it"),
    (r"is gone(, use 'netflock reset .*'|: netflock reset)\)", "is gone: CALL)"),
    (r"NAME and --with '?(.*?)'?, and", r"NAME and --with \1, and"),
    (r"(is held \(did you mean 'netflock [a-z-]+).*'\?\)", r"\1"),
    (r"(exact name for such a lock); -v lists the names", r"\1"),
    # This warning now has the times and the fence, which were null.
    (r'(cannot notify NOTIFY_SOCKET .*"holder":null).*(,"text")', r"\1\2"),
    (r"^  netflock --schedule .* nightly -c .*backup --full'$", "EXAMPLE"),
]]
TTL_REMARK = "  # For a long job, raise --ttl: it sets the outage that the job survives."
# The row of a lock whose protocol knows neither its age nor its waiters.
UNKNOWN_WAITERS = re.compile(r"(\? +\w+ +)\?$")


def without_choices(result):
    """The warnings about a standing choice need a terminal, and doctor has a finding for two of them."""
    return dict(result, **{aspect: [line for line in result[aspect] if not CHOICE.search(line)]
                           for aspect in ("stdout", "stderr", "syslog")})


def says_less(case, old, new):
    """A pass reports a result without the name of its job, and a call does not warn of a standing choice."""
    requests = [NAMED_RESULT.sub(r"\1'", line) for line in old["requests"]]
    return without_choices(dict(old, requests=requests)) == without_choices(new)


def with_common_advice(result):
    def rewritten(line):
        for pattern, common in ADVICE:
            line = pattern.sub(common, line)
        return UNKNOWN_WAITERS.sub(r"\g<1>0", line)

    return dict(result, **{aspect: [rewritten(line) for line in result[aspect] if TTL_REMARK not in line]
                           for aspect in ("stdout", "stderr", "syslog")})


def corrects_advice(case, old, new):
    """A suggested command has its operands and options, and an unknown number is "?".  The call may also say less."""
    return says_less(case, with_common_advice(old), with_common_advice(new))


def explains_option(case, old, new):
    """Without a terminal too, the help explains an option, or suggests the nearest one."""
    is_help = not {"help", "--help", "-h"}.isdisjoint(case.argv)
    is_explained = new["status"] == ["0"] and "".join(new["stdout"]).startswith("In ")
    is_suggested = old["status"] == new["status"] == ["64"] and "(did you mean '--" in "".join(new["stderr"])
    return is_help and (is_explained or is_suggested) and old["requests"] == new["requests"]


# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = [says_less, corrects_advice, explains_option]
