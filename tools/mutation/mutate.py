#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures the unit tests by mutation. A mutant negates one condition, makes it always true or always false, or removes one
statement. It is caught if a test of its module then fails. Mutants that change no behaviour count as survivors.

The seed draws the same number of mutants from each area. All are compiled into one program for each module, behind a switch."""
import argparse
import concurrent.futures
import glob
import os
import random
import re
import sys
from pathlib import Path

from program import TestProgram, build_tests
from sites import Site, find_sites, instrument

# area: (module, its files as a regular expression)
AREAS = {
    "authentication": ("apiserver", r"auth/(authenticator|impersonation|reviews|token_request|tokens)"),
    "authorization": ("apiserver", r"auth/(authorizer|node_\w+|pod_references|rbac\w*)"),
    "admission": ("apiserver", r"admission/.*"),
    "store": ("store", r".*"),
    "raft": ("raft", r".*"),
    "pruning": ("manifests", r"controller/.*"),
    "unpacking": ("archive", r"(decompress|layer\w*|space_guard|tar)"),
    "budget": ("budget", r".*"),
}
CAUGHT_PERCENT_LEAST = 90


def files_of(area: str) -> list[str]:
    module, pattern = AREAS[area]
    files = sorted(glob.glob(f"src/{module}/**/*.cc", recursive=True))
    return [file for file in files if re.fullmatch(rf"src/{module}/({pattern})\.cc", file)]


def sites_of(path: str) -> list[Site]:
    return find_sites(path, Path(path).read_text())


def prepare(build: Path, module: str, jobs: int) -> TestProgram:
    files = [file for area in AREAS if AREAS[area][0] == module for file in files_of(area)]
    sources = {file: instrument(Path(file).read_text(), sites_of(file)) for file in files}
    return TestProgram(build_tests(build, module, sources, jobs))


def draw(area: str, count: int, seed: int, only: str) -> list[tuple[Site, str]]:
    generator = random.Random(f"{seed} {area}")
    mutants = [(site, generator.choice(["negated", "true", "false"]) if site.is_condition else "removed")
               for file in files_of(area) for site in sites_of(file)]
    mutants = [mutant for mutant in mutants if re.search(only, f"{mutant[0].path}:{mutant[0].line}")]
    return sorted(generator.sample(mutants, min(count, len(mutants))), key=lambda mutant: (mutant[0].path, mutant[0].start))


def count_caught(program: TestProgram, mutants: list[tuple[Site, str]], jobs: int) -> int:
    caught = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for (site, change), catcher in zip(mutants, pool.map(lambda mutant: program.catcher(*mutant), mutants)):
            caught += catcher is not None
            if catcher is None:
                verdict = "survived" if program.affected_tests(site, "negated") else "not reached"
                print(f"{site.path}:{site.line}: {verdict}, {change}: {site.text[:100]}", flush=True)
    return caught


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--mutants", type=int, default=300)
    parser.add_argument("--area", action="append", choices=AREAS)
    parser.add_argument("--only", default="", metavar="REGEX", help="only mutants whose FILE:LINE matches")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    build, areas = options.build.resolve(), options.area or list(AREAS)
    os.chdir(Path(__file__).resolve().parents[2])

    programs: dict[str, TestProgram] = {}
    rows = []
    for index, area in enumerate(areas):
        module = AREAS[area][0]
        if mutants := draw(area, (options.mutants + index) // len(areas), options.seed, options.only):
            programs[module] = programs.get(module) or prepare(build, module, options.jobs)
            rows.append((area, count_caught(programs[module], mutants, options.jobs), len(mutants)))
    if not rows:
        sys.exit("mutation: no mutant is selected")
    rows.append((f"all, seed {options.seed}", sum(row[1] for row in rows), sum(row[2] for row in rows)))
    for name, caught, count in rows:
        print(f"{name:16} {caught:4} of {count:4} caught, {100 * caught / count:5.1f} %")
    return 0 if 100 * rows[-1][1] >= CAUGHT_PERCENT_LEAST * rows[-1][2] else 1


if __name__ == "__main__":
    sys.exit(main())
