# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the conditions and statements of a C++ file, and puts each behind a switch. It relies on the project's formatting."""
import dataclasses
import re
import zlib
from collections.abc import Iterator

TEXT_OR_COMMENT = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)\'(?:\\.|[^\'\\\n])+\'|//[^\n]*|/\*.*?\*/', re.S)
# A call, an assignment or an increment at the start of a line. A declaration has a type before its name, and does not match.
STATEMENT = re.compile(r"(?<=[;{}])\s*\n +((?:\+\+|--|\*)?(?:TRY|[a-z_][\w:]*)(?=[.(\[]|->|\+\+|--|;| [-+|&]?=\s))")
KEYWORDS = {"return", "static_assert", "operator"}
# Logging decides nothing, and the simulator's injected faults are compiled out.
UNOBSERVABLE = re.compile(r"\s*(\{\s*)?(LOG|log_\w+)\([^;]*;(?(1)\s*\})(?!\s*else)|!?bites\([\w:]+\)$")


@dataclasses.dataclass(frozen=True)
class Site:
    path: str
    line: int
    start: int
    end: int
    is_condition: bool
    text: str

    @property
    def number(self) -> int:
        return zlib.crc32(f"{self.path}:{self.start}".encode())


def end_of(code: str, start: int, terminators: str = ";)]}") -> int:
    """The next terminator that is outside the brackets which open from `start` on."""
    depth = 0
    for at in range(start, len(code)):
        if depth == 0 and code[at] in terminators:
            return at
        depth += (code[at] in "([{") - (code[at] in ")]}")
    raise ValueError(f"unbalanced brackets after {code[start:start + 40]!r}")


def outside_brackets(code: str) -> str:
    while (shorter := re.sub(r"[(\[{][^()\[\]{}]*[)\]}]", "", code)) != code:
        code = shorter
    return code


def conditions(code: str) -> Iterator[tuple[int, int]]:
    for match in re.finditer(r"\b(?:if|while) \(", code):
        start, end = match.end(), end_of(code, match.end())
        if code[end] == ";":  # an initializer
            start, end = end + 1, end_of(code, end + 1)
        if not re.search(r" =\s", outside_brackets(code[start:end])) and not UNOBSERVABLE.match(code, end + 1):
            yield start, end
    for match in re.finditer(r"\b(?:return|const bool \w+ =)\s", code):
        end = end_of(code, match.end())
        value = outside_brackets(code[match.end():end])
        if "?" not in value and re.search(r" (&&|\|\||[=!<>]=|[<>])\s", value):
            yield match.end(), end


def statements(code: str) -> Iterator[tuple[int, int]]:
    for match in STATEMENT.finditer(code):
        end = end_of(code, match.start(1))
        if match[1] not in KEYWORDS and code[end] == ";":
            yield match.start(1), end + 1


def find_sites(path: str, text: str) -> list[Site]:
    code = TEXT_OR_COMMENT.sub(lambda match: re.sub(r"[^\n]", " ", match[0]), text)
    at_compile_time = [range(match.end(), end_of(code, match.end(), "}"))
                       for match in re.finditer(r"\bconst(expr|eval) [^;{=(]+(\(|= \[)[^;]*?\s\{", code)]
    return [Site(path, text.count("\n", 0, start) + 1, start, end, finder is conditions, " ".join(text[start:end].split()))
            for finder in (conditions, statements) for start, end in finder(code)
            if not UNOBSERVABLE.match(code[start:end]) and not any(start in body for body in at_compile_time)]


def instrument(text: str, sites: list[Site]) -> str:
    insertions = []
    for site in sites:
        if site.is_condition:
            insertions += [(site.start, f"::mutate_condition({site.number}u, static_cast<bool>("), (site.end, "))")]
        else:
            insertions.append((site.start, f"if (::mutate_condition({site.number}u, true)) "))
    for at, inserted in sorted(insertions, reverse=True):
        text = text[:at] + inserted + text[at:]
    return "bool mutate_condition(unsigned site, bool value);" + text
