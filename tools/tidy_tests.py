#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""tidy_tests.py FILE...: runs clang-tidy on these sources and headers, which tools/tidy.py does not cover.

Most of the time for one test goes into GoogleTest's and the library's headers, so files are concatenated into a few units.
Unlike #include, concatenation keeps the checks that look only at the main file.
"""
import concurrent.futures
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
import cpp_names  # noqa: E402
import unity  # noqa: E402

FOLDER = "build/tidy"
FLAGS = ["-std=c++2b", "-fno-exceptions", "-fno-rtti", "-Isrc", "-I."]
ENTRY_POINT = re.compile(r"(?<=int )(main|LLVMFuzzerTestOneInput|LLVMFuzzerInitialize)(?=\()")
PRIVATE_TO_THE_END = re.compile(
    r"^namespace \{$((?:(?!^\}  // namespace$).)*)^\}  // namespace$(?=\s*\}  // namespace \S+\s*\Z)", re.M | re.S)


def isolate(text: str, index: int) -> str:
    """Gives a file's private names a namespace of their own. A clash would make the unit fail, and be checked again in halves."""
    text = ENTRY_POINT.sub(f"entry_point_{index}", text)
    return PRIVATE_TO_THE_END.sub(lambda match: f"namespace file_{index} {{ namespace {{{match[1]}}}}}", text)


def concatenate(path: str, files: list[str]) -> list[str]:
    """Writes the unit and returns the origin of each of its lines."""
    lines, origins = [], []
    for index, file in enumerate(files):
        text = f'#include "{file}"' if file.endswith(".h") else isolate(cpp_names.read(file), index)
        for number, line in enumerate(text.split("\n"), 1):
            lines.append(line)
            origins.append(f"{file}:{number}")
    with open(path, "w", encoding="utf-8") as out:
        out.write("\n".join(lines))
    return origins


def tidy(name: str, files: list[str], header_filter: str) -> list[str]:
    path = os.path.abspath(f"{FOLDER}/{name}.cc")
    origins = concatenate(path, files)
    run = subprocess.run(["clang-tidy-22", "--quiet", "--checks=-clang-analyzer-*,-readability-function-size",
                          f"--header-filter={header_filter}", path, "--", *FLAGS], capture_output=True, text=True, check=False)
    if "[clang-diagnostic-error]" in run.stdout and len(files) > 1:  # Their names may clash, which is no finding.
        half = len(files) // 2
        return tidy(name, files[:half], header_filter) + tidy(name, files[half:], header_filter)
    output = re.sub(rf"^{re.escape(path)}:(\d+)", lambda match: origins[int(match[1]) - 1], run.stdout, flags=re.M)
    findings = [line for line in output.split("\n") if ": error:" in line or ": warning:" in line]
    return findings or ([f"clang-tidy failed on {' '.join(files)}: {run.stderr}"] if run.returncode else [])


def group(files: list[str]) -> list[list[str]]:
    """Unit tests share units, and so do the files of each other folder. A header that no source includes is added to one."""
    sources = [file for file in files if file.endswith(".cc")]
    included = {header for source in sources for header in unity.headers_of(source)}
    groups: dict[str, list[unity.Group]] = {}
    for file in sorted(set(files) - included):
        candidates = groups.setdefault("/".join(file.split("/")[:2]), [])
        chosen = next((each for each in candidates if each.accepts(file)), None)
        if chosen is None:
            chosen = unity.Group()
            candidates.append(chosen)
        chosen.add(file)
    return [each.files for candidates in groups.values() for each in candidates]


def main() -> int:
    files = sys.argv[1:]
    os.makedirs(FOLDER, exist_ok=True)
    header_filter = "(^|/)(" + "|".join(re.escape(file) for file in files if file.endswith(".h")) + "|none)$"
    units = group(files)
    with concurrent.futures.ThreadPoolExecutor(max_workers=2) as pool:
        results = pool.map(lambda number: tidy(f"tests{number}", units[number], header_filter), range(len(units)))
        findings = sorted({finding for result in results for finding in result})
    print("\n".join([*findings, f"tidy of tests: {len(files)} files in {len(units)} units, {len(findings)} findings"]))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
