# SPDX-License-Identifier: MIT
"""python-redis-lock as docs/python.md uses it, for a system that does not have it: what it sends is that of ../peer.py."""

import threading

import peer


class Lock:
    def __init__(self, redis_client, name, expire=None, auto_renewal=False):
        self.lock = peer.PythonRedisLock(redis_client, name, expire)
        self.expire = expire
        self.auto_renewal = auto_renewal
        self.ended = threading.Event()

    def acquire(self, blocking=True):
        acquired = self.lock.acquire(None if blocking else 0)
        if acquired and self.auto_renewal:
            threading.Thread(target=peer.renew_until, args=(self.ended, self.lock, self.expire), daemon=True).start()
        return acquired

    def release(self):
        self.ended.set()
        if not self.lock.release():
            raise RuntimeError("it is not acquired, or has expired")

    def __enter__(self):
        self.acquire()
        return self

    def __exit__(self, *exception):
        self.release()
