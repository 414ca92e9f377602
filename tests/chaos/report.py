# SPDX-License-Identifier: GPL-2.0-or-later
"""The log of a run, its counters and its violations."""
import collections
import time

BEGAN = time.monotonic()
counts = collections.Counter()
violations = []


def say(*words):
    print(f"{time.strftime('%T', time.gmtime())} {time.monotonic() - BEGAN:6.1f} " + " ".join(map(str, words)), flush=True)


def violation(text):
    if text not in violations:
        violations.append(text)
        say("VIOLATION", text)
