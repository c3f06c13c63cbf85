# SPDX-License-Identifier: MIT
"""Print a crontab of unnamed jobs, to compare the names that two versions give them.

usage: crontab_lines.py SEED COUNT SOURCE...

Each word in a string of the C files SOURCE is used in each of FORMS, so that a new row of a table is covered.
COUNT random lines follow.
"""

import random
import re
import sys

# Masking changes a name only if it hides the program, as in the forms with "pw" and "./job" as a value.
FORMS = ["{} ./job", "{} 5 ./job", "{} -c ./job ./other", "nice --{} ./job", "./{}=pw", "A={} nice -p ./job",
         "A={} nice -P ./job", "A={} nice -a ./job", "root -n {}"]
WRAPPERS = ["nice", "sudo", "env", "sh", "/bin/bash", "flock", "timeout", "python3.11", "php", "perl", "java",
            "runuser"]
SYNTAX = ["&&", ";", "|", ">out", "2>&1", "<<END", "(", ")", "$(date)", "`id`", "${HOME}/x", "A=1", "#", "%input",
          "\\%", "\\\\", "--", "'a  b'", '"$(a "b  c")"', "\t", "./job", "größe", "https://u:pw@host/x", "x" * 300]
VARIABLES = ["MAILTO=ops", "MAILTO=''", "MAILFROM=cron", "SHELL=/bin/bash", "A = ' 1 '", "A=2", "LOGNAME=x"]


def vocabulary(paths):
    words = set()
    for path in paths:
        with open(path, encoding="utf-8") as source:
            for string in re.findall(r'"(?:[^"\\\n]|\\.)*"', source.read()):
                words.update(re.findall(r"[A-Za-z0-9]+(?:[-_][A-Za-z0-9]+)*", string))
    return sorted(words)


def random_command(words):
    options = ["-" + letter for letter in "acdefgkmnoprsuwCDEIPUWX"]
    kinds = random.choices([WRAPPERS, options, words, SYNTAX], k=random.randint(1, 7))
    command = " ".join(random.choice(kind) for kind in kinds)
    return random.choice(["{}", "sh -c '{}'", random.choice(WRAPPERS) + " {}"]).format(command)


def main():
    random.seed(sys.argv[1])
    words = vocabulary(sys.argv[3:])
    commands = [form.format(word) for word in words for form in FORMS]
    commands += [random_command(words) for _ in range(int(sys.argv[2]))]
    for command in commands:
        if random.random() < 0.02:
            print(random.choice(VARIABLES))
        print("@daily", command)


if __name__ == "__main__":
    main()
