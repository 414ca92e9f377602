#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""slow_tests.py BUILD SEED PERCENT PROGRAM: prints the unit tests of PROGRAM that a sample leaves out.

The tests of all programs are ranked by their time in the last run in BUILD, so the size of the sample does not depend on the
machine's speed. It has all fast tests, PERCENT of the slow ones, and none of the slowest, which take many minutes in an emulator."""
import random
import sys
from pathlib import Path
from xml.etree import ElementTree

SLOW_FROM_PERCENTILE = 85
SLOWEST_FROM_PERCENTILE = 97


def main(build: str, seed: str, percent: str, program: str) -> None:
    ranked = sorted((float(test.get("time", "0")), f"{test.get('classname')}.{test.get('name')}", report.name)
                    for report in Path(build).glob("test-*_test.xml") for test in ElementTree.parse(report).iter("testcase"))
    first_slow, first_slowest = (len(ranked) * percentile // 100 for percentile in (SLOW_FROM_PERCENTILE, SLOWEST_FROM_PERCENTILE))
    slow = sorted(ranked[first_slow:first_slowest], key=lambda test: random.Random(f"{seed} {test[1]}").random())
    for _, name, report_name in slow[len(slow) * int(percent) // 100:] + ranked[first_slowest:]:
        if report_name == f"test-{program}.xml":
            print(name)


if __name__ == "__main__":
    main(*sys.argv[1:])
