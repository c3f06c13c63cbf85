# SPDX-License-Identifier: MIT
"""A case, and the random choices from which its parts are made."""

import dataclasses
import random
import typing

import vocabulary


@dataclasses.dataclass
class Case:
    form: str
    argv: list = dataclasses.field(default_factory=list)
    environment: dict = dataclasses.field(default_factory=dict)
    files: dict = dataclasses.field(default_factory=dict)  # path: (content, mode)
    descriptor: typing.Optional[str] = None  # what is open as 9: a path, "pipe" or "socket"
    populated: bool = False  # the server "a" has locks and jobs
    holder_leaves: bool = False  # the busy locks are released once the call is in a queue
    concurrent: bool = False  # several jobs print at the same time


class Draft(random.Random):
    """A case in the making. Its command line is a list of groups of words, which mutations never split."""

    def begin(self, form):
        self.case = Case(form)
        self.error_rate = self.choice([0, 0, 0, 0, 0.1, 0.3])
        self.excluded = set()  # options that would make this case slow, or reach the default server
        self.first = []  # the groups that precede all others, so that no mutation can disable them
        self.values = dict(vocabulary.VALUES)

    def chance(self, probability):
        return self.random() < probability

    def errs(self):
        return self.chance(self.error_rate)

    def value(self, option):
        valid, invalid = self.values[option]
        return self.choice(invalid if self.errs() else valid)

    def some(self, options, counts=(0, 1, 1, 2, 2, 3, 5)):
        return [option for option in self.choices(options, k=self.choice(counts)) if option not in self.excluded]

    def spell(self, option, value=None):
        """The words of OPTION, in any of its spellings."""
        word = "--" + self.choice([option, option, *vocabulary.SYNONYMS.get(option, [])])
        letters = vocabulary.LETTERS.get(option)
        if letters and self.chance(0.6):
            word = "-" + self.choice(["", "", "", "", "v"]) + self.choice(letters)
        if option not in self.values:
            return (word,)
        value = self.value(option) if value is None else value
        if self.chance(0.5):
            return (word, value)
        return (word + ("=" if word.startswith("--") else "") + value,)

    def options(self, options, counts=(0, 1, 1, 2, 2, 3, 5)):
        return [self.spell(option) for option in self.some(options, counts)]
