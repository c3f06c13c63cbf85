# SPDX-License-Identifier: MIT
"""django.conf, as far as the cache needs it."""


class Settings:
    def configure(self, CACHES):
        self.CACHES = CACHES


settings = Settings()
