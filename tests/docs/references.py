#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that what the manual names exists, and that it names all pages, make targets and cited decisions.

Usage: references.py CORACLE, in the top directory.
"""
import functools
import glob
import os
import re
import subprocess
import sys

import markdown

PAGES = ["README.md"] + sorted(glob.glob("docs/*.md"))
FOLDERS = ["src", "port", "tests", "tools", "docs", "board-configs", "rootfs-overlay", "packaging"]
MODULE_PAGES = sorted(page for top in FOLDERS for page in glob.glob(f"{top}/**/README.md", recursive=True))
REPOSITORY_PATH = re.compile(r"(?<![\w/.$-])(?:" + "|".join(FOLDERS) + r")/[\w./*-]*(?![\w./*<{-])")
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*")
problems = []


def read(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


@functools.cache
def anchors(page):
    headings = re.findall(r"^#+ (.*)", markdown.parse(page)[1], re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@functools.cache
def help_text(*command):
    return subprocess.run([sys.argv[1], *command, "--help"], check=True, capture_output=True, text=True).stdout


@functools.cache
def commands():
    return re.findall(r"^  ([a-z][a-z-]+)  ", help_text(), re.M)


@functools.cache
def flags(command):
    return {"--help", *FLAG.findall(help_text(command))}


@functools.cache
def make_targets():
    return {target for line in re.findall(r"^\.PHONY:([a-z -]*)$", read("Makefile"), re.M) for target in line.split()}


def code_of(page):
    """Yields (line number, text) for each code span and each line of a command block."""
    blocks, prose = markdown.parse(page)
    for span in re.finditer(r"`([^`]+)`", prose):
        yield prose.count("\n", 0, span.start()) + 1, " ".join(span.group(1).split())
    yield from markdown.indented_code(prose)
    for block in blocks:
        if block.language in ("sh", ""):
            yield from enumerate(block.text.split("\n"), block.line + 1)


def check_links(page):
    prose = markdown.parse(page)[1]
    for link in re.finditer(r"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)", prose):
        where = f"{page}:{prose.count(chr(10), 0, link.start()) + 1}"
        target = os.path.normpath(os.path.join(os.path.dirname(page), link.group(1))) if link.group(1) else page
        if not os.path.exists(target):
            problems.append(f"{where}: link to {target}, which does not exist")
        elif link.group(2) and link.group(2) not in anchors(target):
            problems.append(f"{where}: {target} has no heading #{link.group(2)}")


def check_paths(where, code):
    for path in REPOSITORY_PATH.findall(code):
        path = path.rstrip(".")
        is_placeholder = re.search(r"/(?!README|S60)[A-Z]{2}", path)
        if not is_placeholder and not glob.glob(path) and not glob.glob(path + ".h"):
            problems.append(f"{where}: {path} does not exist")


def check_make(where, code):
    for arguments in re.findall(r"(?:^|[;&] *|=\S* )make ([^#;&|]*)", code):
        for word in arguments.split():
            if re.fullmatch(r"[a-z][a-z-]*", word) and word not in make_targets():
                problems.append(f"{where}: the Makefile has no target {word}")
            elif re.fullmatch(r"NAME=[a-z0-9-]{2,}", word) and not re.search(rf"^{word[5:]} ", read("tests/suites.txt"), re.M):
                problems.append(f"{where}: tests/suites.txt has no suite {word[5:]}")


def check_flags(where, code):
    for command, arguments in re.findall(r"(?:^|[;&|(] *|ssh \S+ )coracle ([a-z][a-z-]*)([^#;&|)]*)", code):
        if command not in commands():
            problems.append(f"{where}: coracle has no command {command}")
            continue
        for flag in set(FLAG.findall(arguments)) - flags(command):
            problems.append(f"{where}: coracle {command} has no flag {flag}")
    # A span that begins with a flag means one of Coracle's. Write the flags of other programs with the program's name.
    if FLAG.match(code):
        for flag in set(FLAG.findall(code)).difference(*map(flags, commands())):
            problems.append(f"{where}: no command of coracle has the flag {flag}")


def check_completeness():
    for page in PAGES[1:]:
        if f"]({page})" not in read("README.md"):
            problems.append(f"README.md: {page} is missing from the table of pages")
    described = subprocess.check_output(["make", "help"], text=True)
    for target in sorted(make_targets()):
        if not re.search(rf"make {target}[ `]", described):
            problems.append(f"Makefile: `make {target}` is not described by `make help`")
    decisions = re.findall(r"^### ([DS]\d+):", read("docs/architecture.md"), re.M)
    for path in (path for top in ("src", "port") for path in glob.glob(f"{top}/**/*.[ch]*", recursive=True)):
        for cited in re.findall(r"(?:\(|ARCHITECTURE |reliability |// )([DS]\d{1,2})\)", read(path)):
            if cited not in decisions:
                problems.append(f"{path}: cites {cited}, which docs/architecture.md lacks")


def check_pages_named_in_sources():
    for path in (path for top in ("src", "port", "tools", "rootfs-overlay") for path in glob.glob(f"{top}/**", recursive=True)):
        for page in re.findall(r"docs/[a-z-]+\.md", read(path) if os.path.isfile(path) else ""):
            if page not in PAGES:
                problems.append(f"{path}: names {page}, which does not exist")


def check_scope():
    for page in set(PAGES) - {"docs/upgrades.md", "docs/formats.md"}:
        if re.search(r"[Rr]elease\s+\d+\.\d", read(page)):
            problems.append(f"{page}: names an old release; that belongs in docs/upgrades.md")


def check_deletion_tests():
    units = "".join(read(path) for path in glob.glob("tests/unit/**/*.cc", recursive=True))
    for row in re.findall(r"<!-- (.*) --> \|$", read("docs/deletions.md"), re.M):
        for name in row.split():
            if not glob.glob(f"tests/*/{name}/case.sh") and f"({name.replace('.', ', ')})" not in units:
                problems.append(f"docs/deletions.md: the test {name} does not exist")


def main():
    for page in PAGES + MODULE_PAGES:
        check_links(page)
        for number, code in code_of(page):
            check_paths(f"{page}:{number}", code)
            check_make(f"{page}:{number}", code)
            if page in PAGES:
                check_flags(f"{page}:{number}", code)
    check_completeness()
    check_deletion_tests()
    check_pages_named_in_sources()
    check_scope()
    print("\n".join(problems + [f"{len(PAGES + MODULE_PAGES)} pages, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
