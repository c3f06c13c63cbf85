# SPDX-License-Identifier: MIT
"""A stand-in for Django with the two cache backends of docs/python.md.  It has their locks, and caches nothing.

Checked against Django 6.0.3, django-redis 6.0.0 and python-redis-lock 4.0.1.
"""
