#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Print all keys of the server at SOCKET, or restore them from standard input.

usage: keys.py save|load SOCKET

Each line is a JSON array: the key's time to live in ms or -1, and the words of the command that creates it.
"""

import itertools
import json
import sys

import redis


def command_for(server, key):
    kind, flatten = server.type(key), itertools.chain.from_iterable
    if kind == "string":
        return ["SET", key, server.get(key)]
    if kind == "list":
        return ["RPUSH", key, *server.lrange(key, 0, -1)]
    if kind == "hash":
        return ["HSET", key, *flatten(sorted(server.hgetall(key).items()))]
    return ["ZADD", key, *flatten(map(reversed, server.zrange(key, 0, -1, withscores=True)))]


def main(action, socket):
    server = redis.Redis(unix_socket_path=socket, decode_responses=True, encoding="latin-1")
    if action == "save":
        for key in sorted(server.keys()):
            print(json.dumps([server.pttl(key), *command_for(server, key)]))
        return
    for life, *words in map(json.loads, sys.stdin):
        server.execute_command(*words)
        if life > 0:
            server.pexpire(words[1], life)


if __name__ == "__main__":
    main(*sys.argv[1:])
