# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the intervals that arm_counter.cc writes, and prints them as a profile."""
import subprocess
import time
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

PROGRAM_BASE = 0x400000  # of every position-independent program, with `norandmaps`
ONLY_CORACLE = range(PROGRAM_BASE + (1 << 20), PROGRAM_BASE + (16 << 20))  # the board's other such programs are below 1 MiB
PATIENCE = 900
Chain = tuple[int, ...]


@dataclass
class Counts:
    """By node of the call tree."""
    calls: Counter[int] = field(default_factory=Counter)
    user: Counter[int] = field(default_factory=Counter)
    kernel: Counter[int] = field(default_factory=Counter)


class Intervals:
    """Those of one boot, in order."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.taken = 0
        self.chains: dict[int, Chain] = {}
        self.threads: dict[int, int] = {}
        self.own_threads: set[int] = set()
        for old in directory.glob("interval.*"):
            old.unlink()

    def add_next(self, counts: Counts) -> Counts:
        file, deadline = self.directory / f"interval.{self.taken}", time.monotonic() + PATIENCE
        while not file.exists():
            if time.monotonic() > deadline:
                raise TimeoutError(f"the board did not write {file}")
            time.sleep(0.05)
        self.taken += 1
        for line in file.read_text().splitlines():
            node, parent, function, calls, user, kernel = map(int, line.split())
            self.chains[node] = () if node == parent else (*self.chains[parent], function)
            self.threads[node] = self.threads.get(parent, node)
            if function in ONLY_CORACLE:
                self.own_threads.add(self.threads[node])
            counts.calls[node] += calls
            counts.user[node] += user
            counts.kernel[node] += kernel
        return counts

    def add_until_idle(self, counts: Counts) -> Counts:
        (self.directory / "request").touch()
        return self.add_next(counts)

    def own(self, by_node: Counter[int]) -> Counter[Chain]:
        """The part of all processes that run the program `coracle`."""
        by_chain: Counter[Chain] = Counter()
        for node, count in by_node.items():
            if count and self.threads[node] in self.own_threads:
                by_chain[self.chains[node]] += count
        return by_chain


def read_symbols(file: Path, base: int, *options: str) -> dict[int, str]:
    lines = subprocess.check_output(["arm-linux-gnueabihf-nm", "-C", "--defined-only", *options, file], text=True).splitlines()
    return {base + (int(line[:8], 16) & ~1): line[11:].replace("coracle::", "").replace("(anonymous namespace)::", "")[:110]
            for line in lines}


def format_profile(intervals: Intervals, counts: Counts, symbols: dict[int, str]) -> Iterator[str]:
    """Coracle's most expensive functions, then its tree of calls down to 0.5 %."""
    calls, user, kernel = (intervals.own(part) for part in (counts.calls, counts.user, counts.kernel))
    flat: Counter[int] = Counter()
    for chain, count in user.items():
        flat[chain[-1] if chain else 0] += count
    yield "Millions of instructions in the function itself:"
    yield from (f"{count / 1e6:8.2f} {symbols.get(function, hex(function))}" for function, count in flat.most_common(30))
    callees: dict[Chain, list[Chain]] = defaultdict(list)
    for chain in sorted({chain[:end + 1] for chain in user + kernel for end in range(len(chain))}, key=len, reverse=True):
        callees[chain[:-1]].append(chain)
        user[chain[:-1]] += user[chain]
        kernel[chain[:-1]] += kernel[chain]

    def format_tree(chain: Chain) -> Iterator[str]:
        name = symbols.get(chain[-1], hex(chain[-1])) if chain else "all"
        yield f"{user[chain] / 1e6:8.2f} {kernel[chain] / 1e6:8.2f} {calls[chain]:7} {' ' * len(chain)}{name}"
        for callee in sorted(callees[chain], key=user.__getitem__, reverse=True):
            if user[callee] > user[()] / 200 or kernel[callee] > kernel[()] / 50:
                yield from format_tree(callee)

    yield "With its callees:\n    user   kernel   calls"
    yield from format_tree(())
