# SPDX-License-Identifier: MIT
"""django.core.cache: the default cache of the settings."""

import redis

import redis_lock
from django.conf import settings


class DjangoRedisCache:
    """Uses redis-py's Lock, under the name that a cache entry would have."""

    def __init__(self, options):
        self.server = redis.Redis.from_url(options["LOCATION"])
        self.prefix = f"{options.get('KEY_PREFIX', '')}:{options.get('VERSION', 1)}:"

    def lock(self, name):
        return self.server.lock(self.prefix + name)


class RedisLockCache(DjangoRedisCache):
    """Uses python-redis-lock, and ignores the prefix."""

    def lock(self, name):
        return redis_lock.Lock(self.server, name)

    def locked_get_or_set(self, name, create):
        with self.lock(f"get_or_set:{name}"):
            return create()


BACKENDS = {"django_redis.cache.RedisCache": DjangoRedisCache, "redis_lock.django_cache.RedisCache": RedisLockCache}
cache = BACKENDS[settings.CACHES["default"]["BACKEND"]](settings.CACHES["default"])
