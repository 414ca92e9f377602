# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds names in C++ files by the layout that clang-format gives them, for tools that compile several files as one."""
import os
import re

DECLARED = re.compile(r"^(?![\s}])(?:template <[^\n]*>\n)?(?:(?:struct|class|union|enum(?: class)?|using)\s+(\w+)(?= [{:=;]| final)|"
                      r"(?!using|namespace|return|#|//)[\w:<>,&*\s\[\]]*?[\s&*](\w+)(?=\(|\[|\{|;|\s*=))", re.M)


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def included_headers(text: str) -> list[str]:
    """The project's headers that a text includes directly, relative to the top of the tree."""
    targets = re.findall(r'^\s*#\s*include\s+"([^"]+)"', text, re.M)
    return [path for target in targets for path in (f"src/{target}", target) if os.path.exists(path)]


def declared_names(text: str) -> set[str]:
    """The names that a text declares at namespace scope."""
    enumerators = {name for body in re.findall(r"\benum (?!class)[^{]*\{([^}]*)", text) for name in re.findall(r"\bk[A-Z]\w*", body)}
    return {name for pair in DECLARED.findall(text) for name in pair if name} | enumerators


def private_names(text: str) -> set[str]:
    """The names that a text declares in its anonymous namespaces."""
    return {name for block in re.findall(r"^namespace \{\n(.*?)^\}  // namespace$", text, re.M | re.S) for name in declared_names(block)}
