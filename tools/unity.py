#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""unity.py PREFIX SOURCE...: groups a target's sources into unity files, PREFIX_N.cc, and prints what CMake should compile.

Most of the time for a small file goes into headers and templates that its neighbours need too. CMake's own UNITY_BUILD would
require unique names in all anonymous namespaces. Here a macro gives such a name a suffix where that is safe, and otherwise a
file only joins a group that does not change the meaning of its names.
"""
import dataclasses
import functools
import os
import re
import sys

import cpp_names

FILES_PER_GROUP = 24  # Larger groups gain little, and slow down the build after an edit.
COMMENT_OR_STRING = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|//[^\n]*', re.S)


@functools.cache
def code_of(path: str) -> str:
    """The file without comments and literals."""
    return COMMENT_OR_STRING.sub("", cpp_names.read(path))


@functools.cache
def headers_of(path: str) -> frozenset[str]:
    direct = cpp_names.included_headers(cpp_names.read(path))
    return frozenset(direct).union(*map(headers_of, direct))


@functools.cache
def declared_in(header: str) -> set[str]:
    return cpp_names.declared_names(code_of(header))


@functools.cache
def words_in(path: str) -> set[str]:
    return set(re.findall(r"[A-Za-z_]\w*", code_of(path)))


@functools.cache
def used_in(path: str) -> set[str]:
    """Every identifier that an unqualified lookup may be asked for."""
    return set(re.findall(r"(?<![\w.])(?<!->)[A-Za-z_]\w*", code_of(path)))


@functools.cache
def private_in(path: str) -> set[str]:
    local = re.findall(r"^(?:#\s*define |using (?:\w+::)*)(\w+)", code_of(path), re.M)
    return cpp_names.private_names(cpp_names.read(path)) | set(local) - {"namespace"}


@functools.cache
def renamable_in(path: str) -> set[str]:
    """Private names that mean nothing else in the file: no header has them, and they never name a member."""
    others = set(re.findall(r"(?:\.|->|::|define )\s*([A-Za-z_]\w*)", code_of(path))).union(*map(words_in, headers_of(path)))
    return {name for name in private_in(path) - others if re.match(r"k?[A-Z]|[a-z]+_", name)}  # Short words may be libc's.


@dataclasses.dataclass
class Group:
    files: list[str] = dataclasses.field(default_factory=list)
    headers: set[str] = dataclasses.field(default_factory=set)
    fixed: set[str] = dataclasses.field(default_factory=set)  # private names that keep their spelling

    def accepts(self, path: str) -> bool:
        if len(self.files) >= FILES_PER_GROUP or self.fixed & (used_in(path) - renamable_in(path)):
            return False
        if any(self.fixed & declared_in(header) for header in headers_of(path) - self.headers):
            return False
        fixed = private_in(path) - renamable_in(path)
        return not any(fixed & declared_in(header) for header in self.headers - headers_of(path))

    def add(self, path: str) -> None:
        self.files.append(path)
        self.headers |= headers_of(path)
        self.fixed |= private_in(path) - renamable_in(path)

    def text(self) -> str:
        # The kernel's network headers yield to those of the C library only if these come first.
        lines = ["#include <netinet/in.h>"] if any("<linux/" in cpp_names.read(path) for path in self.files) else []
        for number, path in enumerate(self.files):
            others = [other for other in (*self.files, *self.headers) if other != path]
            renamed = sorted(name for name in renamable_in(path) if any(name in words_in(other) for other in others))
            if renamed:  # The macros must not reach into headers.
                unconditional = re.sub(r"^#if.*?^#endif", "", cpp_names.read(path), flags=re.M | re.S)
                lines += re.findall(r"^#include [<\"].*?[>\"]", unconditional, re.M)
            lines += [f"#define {name} {name}{number}u" for name in renamed]
            lines += [f'#include "{path}"']
            lines += [f"#undef {name}" for name in renamed]
        return "\n".join(lines) + "\n"


def main() -> None:
    prefix, *sources = sys.argv[1:]
    groups: list[Group] = []
    for source in sorted(sources):
        group = next((group for group in groups if group.accepts(source)), None)
        if group is None:
            group = Group()
            groups.append(group)
        group.add(source)
    os.makedirs(os.path.dirname(prefix), exist_ok=True)
    units = []
    for number, group in enumerate(groups):
        unit = f"{prefix}_{number}.cc"
        text = group.text()
        if not os.path.exists(unit) or cpp_names.read(unit) != text:  # An unchanged group is not compiled again.
            with open(unit, "w", encoding="utf-8") as out:
                out.write(text)
        units.append(unit)
    print(";".join(units), end="")


if __name__ == "__main__":
    main()
