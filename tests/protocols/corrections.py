# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that released.py names."""

# Each entry is a function (request, old, new) that returns whether its change explains all differences between two
# outcomes (comparison.Outcome). A request is (operation, keys, words).
CORRECTIONS = []
