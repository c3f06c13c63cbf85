#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Compare docs/troubleshooting.md with the strings in src/.  Prints each difference; the status is 1 if there is one.

usage: troubleshooting.py PAGE SRC

1. Each line in a ```text block of the page consists of whole strings of the source, and of <placeholders>.  What stands
   for a %s or %d in such a string consists of the same.
2. Each message of the source is used in such a line.  A message is a string of more than one word in a statement that
   reports something, or any string of three words or more, because many messages are put together from parts.
3. If that statement names one exit status, the entry gives it, too, or calls the line a warning.

It cannot know which parts the program really combines: cli/troubleshooting.bats runs the program for the common lines.
"""
import functools
import pathlib
import re
import sys

REPORTS = re.compile(r"\b(failure_set|options_refuse|url_bad|keeper_say|message_(error|always|say|tell))\(|\.refusal\b")
# These files make the standard output (help, tables, findings).  There, only a statement that reports counts.
# mask.c has lists of words.
OUTPUT = re.compile(r"cmd/(?!token)|doctor/|main\.c|options/(table|show)\.c|base/(version|mask)\.c")
# Statements whose strings are not for the user: what is searched in a reply, a script, or told to the compiler or to systemd.
SILENT = re.compile(r"\b(strstr|_Static_assert|notify_status)\(|REPLY_RIGHT_|\.source =|^\s*@,\s*$")

STRING = r'"(?:\\.|[^"\\])*"'
TOKEN = re.compile(rf"/\*.*?\*/|'(?:\\.|[^'\\])'|(?:{STRING}[\s\\]*)+|\w+|\s+|.", re.S)
DEFINE = re.compile(rf"^#define (\w+)[\s\\]+((?:{STRING}[ \t]*(?:\\\n\s*)?)+)", re.M)
HOLE = re.compile(r"(?:%[-.*\d]*(?:ll|l|z)?[sdumc])+")
PLACEHOLDER = re.compile(r"<[a-z]+>")


def statements(source):
    """(code, strings) of each statement.  In the code, @ stands for a string."""
    macros = dict(DEFINE.findall(source), PRId64='"d"')
    source = "".join(macros.get(token, token) for token in TOKEN.findall(DEFINE.sub("", source)))
    code, strings = "", []
    for token in TOKEN.findall(source + ";"):
        if token in ";{}":
            yield code, strings
            code, strings = "", []
        elif token[0] == '"':
            strings.append("".join(part[1:-1] for part in re.findall(STRING, token)).replace('\\"', '"'))
            code += "@"
        elif not token.startswith("/*"):
            code += token


def pieces(string):
    """The fixed parts of a format."""
    return tuple(part.replace("\0", "%") for part in HOLE.split(string.replace("%%", "\0")) if part)


def read_source(src):
    """The pieces of all strings; and (file, string, status or None) of each message."""
    numbers = dict(re.findall(r"(STATUS_\w+) = (\d+)", (src / "base/status.h").read_text()))
    numbers["options_refuse"] = numbers["STATUS_USAGE"]
    known, messages = set(), []
    for path in sorted(src.rglob("*.[ch]")):
        name, source = str(path.relative_to(src)), path.read_text()
        known.update(pieces(text.strip()[1:-1]) for _, text in DEFINE.findall(source))
        for code, strings in statements(source):
            if ".refusal" in code:  # the other strings of that row are help
                strings = strings[-1:]
            known.update(map(pieces, strings))
            report = REPORTS.search(code)
            if not report and (OUTPUT.match(name) or SILENT.search(code)):
                continue
            named = {numbers[word] for word in re.findall(r"\w+", code) if word in numbers}
            status = named.pop() if report and len(named) == 1 and not name.startswith("doctor/") else None
            for string in strings:
                words = [word for word in HOLE.sub("", string).split() if re.search("[A-Za-z]", word)]
                if len(words) >= 3 or report and words and " " in string.strip():
                    messages.append((name, string, status))
    # The letters of the short options could spell anything; "s" makes a plural.
    return {p for p in known if p and not re.fullmatch("[A-Za-rt-z]", "".join(p))}, messages


def strings_in(line, known):
    """The strings that LINE can be made of, or None if it cannot be made."""
    candidates = [p for p in known if p[0] in line and p[-1] in line]

    def join(ways):
        ends = {}
        for end, used in ways:
            ends.setdefault(end, set()).update(used)
        return ends

    def one(string, at):
        ends = {at + len(string[0]): {string}}
        for piece in string[1:]:
            ends = join((end + len(piece), used | more) for start, used in ends.items()
                        for end, more in several(start).items() if line.startswith(piece, end))
        return ends

    @functools.cache
    def several(at):
        """Where a row of strings that begins AT can end, and which strings it has then."""
        first = [way for p in candidates if line.startswith(p[0], at) for way in one(p, at).items()]
        if placeholder := PLACEHOLDER.match(line, at):
            first.append((placeholder.end(), set()))
        return join([(at, set())] + [(end, used | more) for start, used in first for end, more in several(start).items()])

    return several(0).get(len(line))


def differences(page, src):
    known, messages = read_source(src)
    listed = {}
    for block, status in re.findall(r"^```text\n(.*?)^```\s*(?:\*\*Status (.*?)\*\*)?", page.read_text(), re.M | re.S):
        if not status:
            yield f"{page.name}: no **Status ...** follows: {block.splitlines()[0]}"
        for line in block.splitlines():
            used = strings_in(line, known) or strings_in(" " + line, known)  # a hint begins with a blank
            if not used:
                yield f"{page.name}: netflock cannot say this; correct or remove it: {line}"
            for string in used or ():
                listed.setdefault(string, set()).update(re.findall(r"\w+", status))
    for name, string, status in messages:
        given = listed.get(pieces(string))
        if given is None:
            yield f"src/{name}: add this message to {page.name}, with a <word> for each %s: {string}"
        elif status and not given & {status, "unchanged", "reason"}:
            yield f"src/{name}: {page.name} does not give status {status} for: {string}"


if __name__ == "__main__":
    sys.exit("\n".join(differences(*map(pathlib.Path, sys.argv[1:]))) or 0)
