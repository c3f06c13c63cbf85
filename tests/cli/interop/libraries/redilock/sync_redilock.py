# SPDX-License-Identifier: MIT
"""python-redilock as docs/python.md uses it, for a system that does not have it: what it sends is that of ../../peer.py."""

import redis

import peer


class DistributedLock:
    def __init__(self, redis_host="localhost", redis_port=6379, ttl=None):
        self.server = redis.Redis(redis_host, redis_port)
        self.ttl = ttl

    def lock(self, name, block=True):
        lock = peer.Redilock(self.server, name, self.ttl)
        return lock.acquire(None if block else 0) and lock.token

    def unlock(self, token):
        return peer.Redilock(self.server, "", self.ttl, token).release()
