#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""slice.py SEED [SECONDS]: prints the cases of tests/slice.txt that this seed selects, as lines "SUITE CASE".

The suites take turns in an order that the seed decides, and each offers one case. So a suite with few cases comes up
as often as one with many. A case is left out if the recorded durations would then exceed SECONDS."""
import hashlib
import sys
from collections import defaultdict
from pathlib import Path
from typing import NamedTuple

TABLE = Path(__file__).resolve().parent.parent / "tests/slice.txt"
SLICE_SECONDS = 180


class Case(NamedTuple):
    name: str
    seconds: int


def read_table() -> dict[str, list[Case]]:
    suites = defaultdict(list)
    for line in TABLE.read_text().splitlines():
        if line and not line.startswith("#"):
            suite, seconds, name = line.split(maxsplit=2)
            if seconds != "-":
                suites[suite].append(Case(name, int(seconds)))
    return suites


def select(suites: dict[str, list[Case]], seed: str, seconds: int) -> list[tuple[str, str]]:
    def rank(name: str) -> bytes:
        return hashlib.sha256(f"{seed} {name}".encode()).digest()

    selected = []
    for suite in sorted(suites, key=rank):
        case = min(suites[suite], key=lambda each: rank(f"{suite} {each.name}"))
        if case.seconds <= seconds:
            selected.append((suite, case.name))
            seconds -= case.seconds
    return selected


def main(seed: str, seconds: str = "") -> None:
    for suite, case in select(read_table(), seed, int(seconds or SLICE_SECONDS)):
        print(suite, case)


if __name__ == "__main__":
    main(*sys.argv[1:])
