#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""gtest_results.py FILE: prints a line for each test of GoogleTest's XML report: "passed NAME", "failed NAME: WHY" or "skipped REASON"."""
import sys
from xml.etree import ElementTree


def result_of(test: ElementTree.Element) -> str:
    name = f"{test.get('classname')}.{test.get('name')}"
    skip = test.find("skipped")
    failure = test.find("failure")
    if failure is not None:
        return f"failed {name}: {' '.join(failure.get('message', '').split())[:400]}"
    if skip is not None:
        _, *message = skip.get("message", "").strip().split("\n")  # The first line is the location.
        return "skipped " + (" ".join(message).removeprefix("skipped: ") or f"{name} gave no reason")
    return f"passed {name}" if test.get("status") == "run" else "skipped disabled"


if __name__ == "__main__":
    for case in ElementTree.parse(sys.argv[1]).iter("testcase"):
        print(result_of(case))
