#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""slow_tests.py BUILD SEED PERCENT PROGRAM: prints the unit tests of PROGRAM that a sample leaves out.

The sample has every test that was fast in the last run in BUILD, and each slow one with this probability.
It has none of the longest, which take many minutes in an emulator."""
import random
import sys
from xml.etree import ElementTree

SLOW_SECONDS = 0.1
LONGEST_SECONDS = 3


def main(build: str, seed: str, percent: str, program: str) -> None:
    for test in ElementTree.parse(f"{build}/test-{program}.xml").iter("testcase"):
        name = f"{test.get('classname')}.{test.get('name')}"
        seconds = float(test.get("time", "0"))
        is_drawn = random.Random(f"{seed} {name}").randrange(100) < int(percent)
        if seconds >= (LONGEST_SECONDS if is_drawn else SLOW_SECONDS):
            print(name)


if __name__ == "__main__":
    main(*sys.argv[1:])
