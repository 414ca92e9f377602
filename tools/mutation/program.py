# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds a module's unit tests with instrumented sources, and runs them with one mutant at a time."""
import collections
import concurrent.futures
import functools
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

from sites import Site

# CPU time decides that a mutant loops for ever, so a busy machine catches no more than an idle one.
CPU_FACTOR = 5
CPU_SECONDS_LEAST = 10
MEMORY_BYTES_MAX = 4 << 30
RECENT_CATCHERS = 8
BATCH_TESTS_MAX = 16


def compile_unit(build: Path, command: list[str], source: Path, output: Path, overlay: Path) -> Path:
    """Compiles `source` with the options of `command`, unless no file that it reads has changed."""
    depends = output.with_suffix(".d")
    if output.exists():
        files = [build / name for name in depends.read_text().split()[1:] if name != "\\"]
        if all(file.exists() and file.stat().st_mtime < output.stat().st_mtime for file in files):
            return output
    options = command[:command.index("-o")] + ["-w", "-iquote", str(overlay), "-MMD", "-MF", str(depends)]
    subprocess.run(options + ["-o", str(output), "-c", str(source)], cwd=build, check=True)
    return output


def build_tests(build: Path, module: str, sources: dict[str, str], jobs: int) -> Path:
    """`sources` has the instrumented text by path. The linker takes their objects instead of those in the module's library."""
    target, work = f"{module}_test", build / "mutation" / module
    subprocess.run(["ninja", "-C", build, target], check=True, stdout=sys.stderr)
    for path, text in sources.items():
        copy = work / path
        copy.parent.mkdir(parents=True, exist_ok=True)
        if not copy.exists() or copy.read_text() != text:
            copy.write_text(text)
    units = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file, command = Path(entry["file"]), shlex.split(entry["command"])
        if not re.search(rf"CMakeFiles/{module}(_(?!test)\w+)?\.dir/", command[command.index("-o") + 1]):
            continue
        if os.path.relpath(file) in sources:
            units.append((command, work / os.path.relpath(file)))
        elif sources.keys() & set(re.findall(r'#include "(.*)"', file.read_text())):  # a unity file
            units.append((command, file))
    units.append((units[0][0], Path(__file__).resolve().with_name("switch.cc")))
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        objects = list(pool.map(lambda unit: compile_unit(build, unit[0], unit[1], work / f"{unit[1].stem}.o", work), units))
    link = subprocess.check_output(["ninja", "-C", build, "-t", "commands", "-s", target], text=True)
    link = link.replace(f" -o {target} ", f" {shlex.join(map(str, objects))} -o {shlex.quote(str(work / target))} ")
    subprocess.run(link, shell=True, cwd=build, check=True)
    return work / target


class TestProgram:
    def __init__(self, path: Path) -> None:
        """Runs all tests once, to learn which sites each reaches."""
        self.path = path
        coverage, report = path.with_name("coverage.txt"), path.with_name("report.json")
        run = subprocess.run([path, "--gtest_brief=1", f"--gtest_output=json:{report}"], capture_output=True,
                             env=self.environment(MUTANT_COVERAGE=str(coverage)))
        if run.returncode != 0:
            sys.exit(f"{run.stdout.decode(errors='replace')}mutation: {path.name} fails without a mutant")
        self.seconds = {f"{suite['name']}.{test['name']}": float(test["time"].rstrip("s"))
                        for suite in json.loads(report.read_text())["testsuites"] for test in suite["testsuite"]}
        self.tests: dict[tuple[int, bool], set[str]] = collections.defaultdict(set)  # by site and value
        self.catchers: dict[str, list[str]] = collections.defaultdict(list)  # by file, the latest last
        for line in coverage.read_text().splitlines():
            number, value, test = line.split()
            self.tests[int(number), value == "1"].add(test)

    @staticmethod
    def environment(**variables: str) -> dict[str, str]:
        """Without data from outside the repository, which CI lacks too."""
        return {"PATH": os.environ["PATH"], **variables}

    def first_failure(self, tests: list[str], **variables: str) -> str | None:
        seconds = int(CPU_SECONDS_LEAST + CPU_FACTOR * sum(self.seconds[test] for test in tests))
        command = ["prlimit", f"--cpu={seconds}", f"--as={MEMORY_BYTES_MAX}", "--core=0", str(self.path),
                   "--gtest_break_on_failure", "--gtest_filter=" + ":".join(tests)]
        result = subprocess.run(command, env=self.environment(**variables), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        if result.returncode == 0:
            return None
        started = re.findall(r"^\[ RUN      \] (\S+)", result.stdout.decode(errors="replace"), re.M)
        return str((started or tests)[-1])

    @functools.cache
    def require_to_pass_alone(self, test: str) -> None:
        if self.first_failure([test]):
            sys.exit(f"mutation: {test} fails without a mutant when it runs alone")

    def affected_tests(self, site: Site, change: str) -> set[str]:
        """A test in which a condition is always true runs the same way if it is made always true."""
        values = {"true": [False], "false": [True]}.get(change, [False, True])
        return {test for value in values for test in self.tests[site.number, value]}

    def catcher(self, site: Site, change: str) -> str | None:
        """The test that fails with this mutant. Those that caught its neighbours run first, and then the fastest."""
        recent = self.catchers[site.path][-RECENT_CATCHERS:]
        tests = sorted(self.affected_tests(site, change), key=lambda test: (test not in recent, self.seconds[test], test))
        count = 1
        while tests:
            batch, tests, count = tests[:count], tests[count:], min(2 * count, BATCH_TESTS_MAX)
            if failed := self.first_failure(batch, MUTANT_SITE=str(site.number), MUTANT_CHANGE=change):
                self.require_to_pass_alone(failed)
                self.catchers[site.path].append(failed)
                return failed
        return None
