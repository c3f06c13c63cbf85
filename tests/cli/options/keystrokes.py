# SPDX-License-Identifier: MIT
"""Type lines into an interactive shell, press Enter, and check the last argument that netflock gets.

usage: keystrokes.py SHELL GROUP...     (in an empty directory; completions_quoting.bats prepares $DOT)

A GROUP is a function in GROUPS.  Each case has its own key prefix, so it sees only its own locks.
"""

import itertools
import os
import re
import runpy
import subprocess
import sys

PTY = runpy.run_path(os.path.join(os.environ["TESTS"], "lib/tools/pty.py"))
DOT = os.environ["DOT"]
COMMANDS = {
    "bash": ["bash", "--noprofile", "--rcfile", f"{DOT}/bashrc", "-i"],
    "zsh": ["zsh", "-d", "-i"],
    "fish": ["fish", "--no-config", "-i", "-C", f"source {DOT}/config.fish"],
}
MENU = "\x0e"  # menu-complete in bash and zsh

# Nothing that these names and words could run does more than create the file "ran".
ALL = "job $(:>ran) `:>ran` (touch ran) ${x} $x !! !x \"q\" 'q' \\ \\\\ \\n * ? [a] {a,b} ~ # ; & | < > % ^ a:b=c@d é日本"
EDGES = [char + "job" + char for char in "\"'\\!$ "]
STARTS = ["#job", "=job", "%job", "~/job"]  # special only at the start of an unquoted word
UNPRINTABLE = ["job\tx", "job\x1b]0;RAW\x07", "job\x9bRAW", "job\udcffRAW", "job\udcc3$(:>ran)", "job\rRAW\x7f"]


def quotes(shell):
    """The quotes that can be open, each with what closes it."""
    return [("", ""), ('"', '"'), ("'", "'")] + ([] if shell == "fish" else [("$'", "'")])


# A case is the names of the locks, the keys after "netflock ", and the last arguments that are right.

def states(shell):
    for typed in [q + "jo" for q, _ in quotes(shell)] + ["job\\ ", 'j"ob ', "j'ob ", '"jo"b', "'j'\"o", '"jo"', "'jo'"]:
        yield [ALL], f"status {typed}\t", [ALL]
    yield [ALL], "status job\\\t ", [ALL, "job "]
    yield [ALL], 'status "job \\$\t', [ALL]
    yield [ALL], "status 'job $\t", [ALL]
    if shell == "bash":
        yield [ALL], 'status "job $\t', [ALL]
        yield [ALL], "status $'job\\x20\t", [ALL]
        yield [ALL], 'status "jo"\x02\t', [ALL]


def edges(shell):
    for name, (quote, _) in itertools.product(EDGES, quotes(shell)):
        yield [name], f"status {quote}\t", [name]
    for name in STARTS:
        yield [name], "status \t", ["status" if (shell, name[0]) == ("fish", "~") else name]


def values(shell):
    for option, (quote, _) in itertools.product(["--with ", "--with=", "--name ", "--name="], quotes(shell)):
        yield [ALL], f"{option}{quote}jo\t", [option + ALL if "=" in option else ALL]
    for option, (quote, end) in itertools.product(["--match ", "--match="], quotes(shell)):
        yield [ALL], f"status {option}{quote}jo\t{end}", ["jo", "--match=jo"]


def breaks(shell):
    name = "a:b=c@d $(:>ran)'\"!x"
    for typed, (quote, _) in itertools.product(["a:", "a:b=", "a:b=c@", "a:b=c@d"], quotes(shell)):
        yield [name], f"status {quote}{typed}\t", [name]
    for quote, _ in quotes(shell):
        yield [name], f"--with=a:{quote}b\t", ["--with=" + name]


def several(shell):
    for quote, end in quotes(shell):
        for common in ALL, "job!":
            yield [common + "1", common + "2"], f"status {quote}jo\t1{end}", [common + "1"]
        for common, tails in ("job", "$`"), ("job'", '\\"'), ("job!", ["", "!"]):
            yield [common + tail for tail in tails], f"status {quote}jo\t{end}", [common, "jo"]
        names = ["job $(:>ran) !1", "job $(:>ran) !2"]
        if (shell, quote) != ("zsh", "$'"):  # zsh does not match the escapes that it has inserted there
            yield names, f"status {quote}jo\t2\t", names[1:]
        if shell != "fish":
            yield names, f"status {quote}jo{MENU}{MENU}", names


def unprintable(shell):
    for name, (quote, end) in itertools.product(UNPRINTABLE, quotes(shell)):
        if shell == "bash" or (shell, quote) == ("zsh", ""):
            yield [name], f"status {quote}jo\t", [name]
        else:
            yield [name], f"status {quote}jo\t{end}", ["jo"]
    yield UNPRINTABLE + ["job1", "job2"], "status job\t\t\t\x05 x", ["x"]


def newlines(shell):
    yield ["job\nother"], "status jo\t", ["jo"]
    yield ["job\nother"], "status ot\t", ["ot"]
    yield ["job\nother", "job"], "status jo\t", ["job"]


def dashes(shell):
    yield ["--force"], "reset \t", ["reset"]
    yield ["--force"], "reset '--fo\t'", ["--fo"]
    yield ["--force"], "reset -- \t", ["--force"]
    yield ["--force"], "--with=\t", ["--with=--force"]


def files(shell):
    name = "file $(:>ran) `:>ran` ${x} !x \"q\" \\ * ; & a:b=c@d é"
    pair, nested = "pair$(:>ran)`:>ran`", "dir $(:>ran)/a b"
    os.makedirs(os.path.dirname(nested), exist_ok=True)
    for path in name, pair + "1", pair + "2", nested:
        open(path, "w").close()
    for quote, _ in quotes(shell):
        yield [], f"status --cacert {quote}fi\t", [name]
        yield [], f"status --cacert={quote}fi\t", ["--cacert=" + name]
        yield [], f"status --cacert {quote}pa\t1\t", [pair + "1"]
        if (shell, quote) != ("zsh", "$'"):
            yield [], f"status --cacert {quote}di\t\t", [nested]
    if shell != "fish":
        yield [], "status --cacert $'dir $(:>ran)/\t\x15netflock x", ["x"]
    for root in "~", "$HOME":
        yield [], f"status --cacert {root}/bashr\t", [f"{DOT}/bashrc"]


def typed(shell):
    """Ctrl-U discards the line, so only TAB could have run something."""
    words = ['"$(touch ran)"', "(touch ran)" if shell == "fish" else "`touch ran`"]
    lines = ["status --url {} jo", "status --url={} jo", "-u{} jo", "status {}", "--{} jo", "--{}=", "-w {}",
             "--signal {}", "--cacert {}/", "{} fro", "job frob {} a", "\x15{}/netflock st"]
    for word, line in itertools.product(words, lines):
        yield ["job"], line.format(word) + "\t\x05\x15netflock x", ["x"]


def substitutions(shell):
    """Ctrl-A and Ctrl-E move to the start and the end of the line.  Offering nothing is right here too."""
    for name in "job`:>ran`", "job\\;:>ran", "job $(:>ran)":
        for start, end in [("$(", ")")] + ([] if shell == "fish" else [("`", "`")]):
            yield [name], f"\x01echo {start}\x05status jo\t{end}", [name, "jo"]
            for quote in "\"'":
                yield [name], f"\x01echo {start}\x05status {quote}jo{quote}\x02\t\x05{end}", [name, "jo"]


GROUPS = {group.__name__: group for group in (
    states, edges, values, breaks, several, unprintable, newlines, dashes, files, typed, substitutions)}


class Shell(PTY["Terminal"]):
    def __init__(self, name):
        super().__init__(COMMANDS[name], PTY["size"]("200x400"), 30 * PTY["pace"].factor())
        self.expect("READY> ")

    def enter(self, keys):
        """Return the arguments of netflock, or None if it did not run, and what the terminal showed."""
        os.write(self.fd, os.fsencode(keys) + b"\n\x14")
        self.until("Ctrl-T", lambda: b"DONE" in self.shown)
        shown, self.shown = self.shown, b""
        if not os.path.exists(f"{DOT}/arguments"):
            return None, shown
        with open(f"{DOT}/arguments", "rb") as f:
            arguments = os.fsdecode(f.read()).split("\0")[:-1]
        os.remove(f"{DOT}/arguments")
        return arguments, shown

    def close(self):
        self.kill()
        os.waitpid(self.pid, 0)
        os.close(self.fd)


def key_prefix(names, known):
    if names not in known:
        known[names] = f"p{os.getpid()}-{len(known)}"
        for name in names:
            subprocess.run([os.environ["NETFLOCK"], "run", "--prefix", known[names], "--min-hold", "1h", "--", name,
                            "true"], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return known[names]


def main(name, *groups):
    shell, known, failures = Shell(name), {}, 0
    try:
        for names, keys, right in itertools.chain(*(GROUPS[group](name) for group in groups)):
            arguments, shown = shell.enter(f"netflock --prefix {key_prefix(tuple(names), known)} {keys}")
            problem = None
            if os.path.exists("ran"):
                os.remove("ran")
                problem = "the shell ran a command"
            elif re.search(rb"(\x1b]0;|\x9b|\xff|\r)RAW", shown):
                problem = "control characters reached the terminal"
            elif not arguments or arguments[-1] not in right:
                problem = f"netflock got {arguments!a}"
            if problem:
                failures += 1
                print(f"{name}: {keys!a} with {names!a}: {problem}", file=sys.stderr)
                shell.close()  # it may be waiting for a closing quote
                shell = Shell(name)
    finally:
        shell.close()
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
