# SPDX-License-Identifier: MIT
"""The deliberate changes since the release that calls.bats names."""

# Each entry is a function (case, old, new) that returns whether its change explains all differences between two
# results. A result maps each aspect, such as "stderr", to its lines.
CORRECTIONS = []
