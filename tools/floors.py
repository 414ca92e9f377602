#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Rules that the compiler does not check: where each C library and the OS headers may be used, banned constructs, SPDX lines, and the
sizes of lines and functions. layers.py checks the includes of the project's own headers."""
import os
import re
import subprocess
import sys

LIBRARY_ROOMS = {
    r"yaml\.h": {"src/json"},
    r"sqlite3\.h": {"src/store", "port/sim"},
    r"uv\.h|libmnl/|libnftnl/|linux/": {"port/linux"},
    r"mbedtls/|psa/": {"src/http", "src/pki"},
    r"nghttp2/": {"src/http"},
    r"zlib\.h": {"src/http", "src/archive", "src/image", "src/store"},
    r"zstd": {"src/archive", "src/backup"},
}
OS_HEADERS = re.compile(r"sys/|unistd\.h|fcntl\.h|sched\.h|signal\.h|pthread\.h|netinet/|arpa/|net/if|dirent\.h|poll\.h|thread$|mutex$|atomic$|condition_variable$|filesystem$")
OS_HEADER_EXCEPTIONS = {
    ("src/api/quarantine/quarantine.cc", "atomic"),  # Jobs note their Pod too.
    ("src/pki/library.cc", "mutex"),  # Jobs use TLS too.
}

# word -> (where it is banned, what to use instead)
BANNED = {
    r"dynamic_cast\b": "a virtual function or an enum",
    r"std::function\b": "an interface or a function pointer",
    r"std::regex\b": "a hand-written scanner",
    r"std::(cout|cerr|clog|ostringstream|stringstream|ifstream|ofstream)\b": "std::string and base/log.h",
    r"std::thread\b": "a JobQueue of port/jobs.h",
    r"co_(await|return|yield)\b": "a step(Input, Effects&) state machine",
    r"\.at\(\s*[\"']": "find or operator[]",
    r"std::sto(i|l|ll|ul|ull|f|d)\b": "base/bytes.h parse_unsigned",
    r"\bshrink_to_fit\b": "a copy: without exceptions libstdc++ shrinks nothing",
    r"using namespace (?!std::string_view_literals)": "names",
    r"\b(usleep|nanosleep|sleep_for)\b|\bsleep\(": "port/clock.h",
    r"\b(time\(nullptr\)|gettimeofday|clock_gettime|system_clock|steady_clock)\b": "port/clock.h",
    r"\bthrow\b|\btry\s*\{|\bcatch\s*\(": "Result",
    r"\bFIXME\b|\bXXX\b|\bHACK\b": "a fix",
    r"\bTODO\b": "nothing: finish it or leave it out",
    # Names of the compiler's own; clang-tidy's check of this took a tenth of its time.
    r"\b(?!__(\w+__|(NR|builtin|kernel|has|get|wrap)_\w+|lsan_ignore_object|riscv)\b|_IOW\b)(_[A-Z]|\w*__)\w*": "a name that is not reserved",
}
BANNED_EVERYWHERE_BUT = {"port/linux": {r"std::thread\b", r"\b(time\(nullptr\)|gettimeofday|clock_gettime|system_clock|steady_clock)\b",
                                        r"\b(usleep|nanosleep|sleep_for)\b|\bsleep\("}}
FORBIDDEN_SUFFIX = re.compile(r"^\s*(?:class|struct)\s+(\w*(?:Manager|Helper|Utils?|Impl))\b")
FORBIDDEN_FILE = re.compile(r"/(util|utils|common|misc|helpers?)(\.|/|$)")
COLUMNS = 120


def room_of(path):
    parts = path.split("/")
    if parts[0] == "src" and path != "src/README.md":
        return parts[1]
    if parts[0] == "port":
        return "port" if len(parts) == 2 else "port/" + parts[1]
    return None


def folder_of(path):
    parts = path.split("/")
    return "/".join(parts[:2])


def check_file(path, errors):
    room = room_of(path)
    text = open(path, encoding="utf-8").read()
    lines = text.split("\n")

    def complain(message, number=0):
        errors.append(f"{path}:{number + 1}: {message}")

    if not re.search(r"SPDX-License-Identifier: GPL-2.0-or-later", "\n".join(lines[:3])):
        complain("no SPDX line")
    if FORBIDDEN_FILE.search(path):
        complain("file or folder name says nothing; find the noun")
    shim = path.startswith("port/linux/shim/")
    suspects = {} if room is None else {p: instead for p, instead in BANNED.items()
                                        if p not in BANNED_EVERYWHERE_BUT.get(folder_of(path), ()) and re.search(p, text)}
    for number, line in enumerate(lines):
        directive = room and re.match(r"\s*#\s*(include|import)", line)
        include = directive and re.match(r'\s*#\s*include\s*(["<])([^">]+)[">]', line)
        if directive and not include:
            complain("an include must name its header literally", number)
        if include:
            target = include.group(2)
            for pattern, rooms in LIBRARY_ROOMS.items():
                if re.match(pattern, target) and folder_of(path) not in rooms:
                    complain(f"{target} has one room: {', '.join(sorted(rooms))}", number)
            if OS_HEADERS.match(target) and folder_of(path) != "port/linux" and room not in ("daemon", "cli", "control") and not shim \
                    and (path, target) not in OS_HEADER_EXCEPTIONS:
                complain(f"OS header {target} outside port/linux", number)
        if len(line) > COLUMNS and "http" not in line and path.startswith(("src/", "port/")):  # tests hold data
            complain(f"line of {len(line)} columns", number)
        if suspects:
            code = re.sub(r'"(\\.|[^"\\])*"', '""', line).split("//")[0]
            comment = line[len(line.split("//")[0]):]
        for pattern, instead in suspects.items():
            found = re.search(pattern, code + (comment if "TODO" in pattern or "FIXME" in pattern else ""))
            if found:
                complain(f"banned: {found.group(0)}; use {instead}", number)
        suffix = room and FORBIDDEN_SUFFIX.match(line)
        if suffix:
            complain(f"{suffix.group(1)}: no noun fits, so the split is wrong", number)


def check_function_sizes(path, errors, longest=70):
    """Counts the lines of function bodies by clang-format's layout: a body opens at the end of a line of column 0 (or 2
    inside a class) and closes with a brace in the same column."""
    start, indent = None, None
    for number, line in enumerate(open(path, encoding="utf-8").read().split("\n")):
        if start is None:
            opened = re.match(r"^( {0,4})\S.*\)[^;=]*\{$|^( {0,4})\S.*\{$", line)
            if opened and "(" in line and not re.match(r"^\s*(namespace|class|struct|enum|extern|if|for|while|switch|do|else|constexpr .*\[\])", line) and "= {" not in line:
                start, indent = number, len(line) - len(line.lstrip())
                if line.startswith("    : "):  # the initializers of a constructor, whose body closes in column 0
                    indent = 0
        elif re.match(r"^ {%d}\}" % indent, line):
            if number - start - 1 > longest:
                errors.append(f"{path}:{start + 1}: function of {number - start - 1} lines (most: {longest})")
            start = None


def main():
    os.chdir(subprocess.check_output(["git", "rev-parse", "--show-toplevel"], text=True).strip())
    files = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "src", "port", "tests", "tools", "CMakeLists.txt", "Makefile", ".ci"],
                                    text=True).split()
    errors = []
    files = [path for path in files if os.path.exists(path)]
    for path in files:
        if path.endswith((".cc", ".h")):
            check_file(path, errors)
            if path.startswith(("src/", "port/")):
                check_function_sizes(path, errors)
        elif path.endswith((".py", ".sh", "Makefile", "CMakeLists.txt")):
            if "SPDX-License-Identifier" not in open(path, encoding="utf-8").read(400):
                errors.append(f"{path}:1: no SPDX line")
    wanted = {"Makefile", "CMakeLists.txt", "README.md", "LICENSE", "src", "port", "board-configs", "rootfs-overlay", "tests", "tools", "docs"}
    top = {p.split("/")[0] for p in subprocess.check_output(["git", "ls-files"], text=True).split()}
    for extra in sorted(t for t in top - wanted if not t.startswith(".")):
        errors.append(f"{extra}: not part of the agreed top level")
    for error in errors:
        print(error)
    print(f"floors: {len(files)} files, {len(errors)} problems")
    return 1 if errors else 0


sys.exit(main())
