#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A Python program with a lock of portalocker's RedisLock, for portalocker.bats.  $NETFLOCK_URL is its server, too.

usage: subscriber.py GENERATION hold NAME [--shared] [--wait S]
       subscriber.py GENERATION soak NAME --hold MS

GENERATION 2 is Debian's portalocker itself, as up to 3.2.  4 is what 4.0 and 4.1 send, command by command, with their habits, good and
bad; that one knows shared locks, too.

hold prints "held", keeps it until a line comes on its standard input, and prints "released"; the status is 75 if it was not in time, and
76 if its thread died meanwhile.  soak takes it again and again until there is a key enough:NAME; whoever has it counts guard:NAME up
to 1, and down again.  It prints "ACQUIRED n OVERLAPS n".
"""

import argparse
import json
import os
import random
import signal
import sys
import time
import uuid

import portalocker
import redis

BUSY, LOST = 75, 76
UNAVAILABLE = 1  # seconds in which every subscriber must have answered
STEP = 0.1       # seconds between two looks at its messages


class Generation2:
    def __init__(self, server, name, _shared):
        self.lock = portalocker.RedisLock(name, connection=server)

    def acquire(self, wait):
        try:
            self.lock.acquire(timeout=wait)
        except portalocker.AlreadyLocked:
            return False
        return True

    def release(self):
        self.lock.release()


class Generation4:
    def __init__(self, server, name, shared):
        self.server, self.name, self.shared = server, name, shared
        self.id = uuid.uuid4().hex
        self.subscription = None

    def acquire(self, wait):
        self.mode, elected = "shared" if self.shared else "pending", False
        until = time.monotonic() + wait
        while True:
            time.sleep(0.25 * random.uniform(0.5, 1.5))
            if self.subscription is None:
                self.subscribe()
            count = self.count()
            answers = [] if count == 1 else self.ask(count)
            if count == 1 or (answers and self.decide(answers)):
                self.mode = "shared" if self.shared else "exclusive"
                return True
            elected = self.is_elected(answers) if answers is not None else elected
            if not elected or time.monotonic() >= until:
                self.release()
            if time.monotonic() >= until:
                return False

    def subscribe(self):
        self.subscription = self.server.pubsub()
        self.subscription.execute_command("CLIENT", "SETNAME", f"{self.name}-lock-{self.id}")
        self.subscription.parse_response()
        self.subscription.subscribe(**{self.name: self.answer})
        self.thread = self.subscription.run_in_thread(sleep_time=STEP, daemon=True)
        time.sleep(0.01)

    def answer(self, message):
        try:
            channel = json.loads(message["data"])["response_channel"]
        except (ValueError, TypeError, KeyError):
            return
        if isinstance(channel, str) and channel:
            self.server.publish(channel, json.dumps({"holder_id": self.id, "mode": self.mode, "protocol": 1}))

    def count(self):
        return self.server.pubsub_numsub(self.name)[0][1]

    def ask(self, count):
        """{id: mode} of all who have subscribed; None if they have changed, or one did not answer: then that one's connection is ended."""
        channel = f"{self.name}-{uuid.uuid4().hex}"
        answers = {}
        pubsub = self.server.pubsub()
        pubsub.subscribe(channel)
        pubsub.get_message(timeout=UNAVAILABLE)
        self.server.publish(self.name, json.dumps({"message": "ping", "response_channel": channel}))
        until = time.monotonic() + UNAVAILABLE
        while len(answers) < count and time.monotonic() < until:
            time.sleep(STEP * random.uniform(0.5, 1.5))  # so it hears of ten at most
            message = pubsub.get_message(timeout=STEP)
            if message:
                answers.update([self.read(message["data"], len(answers))])
        pubsub.close()
        if self.count() != count:
            return None
        if len(answers) < count:
            self.reap(answers)
            return None
        return answers

    @staticmethod
    def read(text, number):
        answer = json.loads(text)
        if isinstance(answer, dict) and answer.get("protocol") == 1:
            return answer["holder_id"], answer["mode"]
        return f"legacy-{number}", "exclusive"

    def reap(self, answers):
        old, new = f"{self.name}-lock", f"{self.name}-lock-"
        legacy = any(i.startswith("legacy-") for i in answers)
        for client in self.server.client_list():
            name = client["name"]
            if (name == old and not legacy) or (name.startswith(new) and name[len(new):] not in answers):
                self.server.client_kill_filter(client["id"])

    def is_elected(self, answers):
        pending = sorted(i for i, mode in answers.items() if mode == "pending")
        return not self.shared and "exclusive" not in answers.values() and pending[:1] == [self.id]

    def decide(self, answers):
        if self.shared:
            return set(answers.values()) == {"shared"}
        return self.is_elected(answers) and "shared" not in answers.values()

    def release(self):
        if self.subscription is not None:
            self.thread.stop()
            self.thread.join()
            self.subscription.close()
            self.subscription = None


def hold(lock, options):
    if not lock.acquire(options.wait):
        return BUSY
    print("held", flush=True)
    try:
        sys.stdin.readline()
    except KeyboardInterrupt:  # from the library's thread
        return LOST
    lock.release()
    print("released", flush=True)
    return 0


def soak(lock, server, options):
    acquired = overlaps = 0
    while not server.exists("enough:" + options.name):
        if not lock.acquire(3):
            continue
        acquired += 1
        overlaps += server.incr("guard:" + options.name) != 1
        time.sleep(options.hold / 1000)
        server.decr("guard:" + options.name)
        lock.release()
    print(f"ACQUIRED {acquired} OVERLAPS {overlaps}")
    return 0


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("generation", choices="24")
    parser.add_argument("verb", choices=("hold", "soak"))
    parser.add_argument("name")
    parser.add_argument("--shared", action="store_true")
    parser.add_argument("--wait", type=float, default=30)
    parser.add_argument("--hold", type=float)
    options = parser.parse_args()
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background has it ignored
    server = redis.Redis.from_url(os.environ["NETFLOCK_URL"], decode_responses=True)
    lock = (Generation2 if options.generation == "2" else Generation4)(server, options.name, options.shared)
    return hold(lock, options) if options.verb == "hold" else soak(lock, server, options)


if __name__ == "__main__":
    sys.exit(main())
