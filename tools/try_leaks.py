#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""try_leaks.py [FILE...]: finds each TRY that returns from the middle of a construction. GCC then neither destroys the members that a
braced initializer has made so far, nor frees the memory of a `new`. Without arguments it checks src/ and port/."""
import dataclasses
import re
import sys
from collections.abc import Iterator
from pathlib import Path

COMMENT_OR_LITERAL = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)\'(?:\\.|[^\'\\\n])\'|//[^\n]*', re.S)
TOKEN = re.compile(r"\bTRY\b|\bnew\b|[(){}\[\],;]")
# What stands before the brace of a block. A TRY in a lambda returns only from that.
BLOCK_HEAD = re.compile(r"([)\];{}:]|\b(else|do|const|mutable|noexcept|override)|\)\s*(mutable\s*)?->[\w\s:<>*&,]+)\s*$")


@dataclasses.dataclass
class Bracket:
    is_block: bool = False
    is_initializer: bool = False
    is_unfinished: bool = False  # Something in it has been allocated or constructed.


def leaking_lines(text: str) -> Iterator[int]:
    code = COMMENT_OR_LITERAL.sub(lambda match: re.sub(r"[^\n]", "_", match[0]) if match[0][0] != "/" else "", text)
    brackets = [Bracket(is_block=True)]
    for token in TOKEN.finditer(code):
        innermost = brackets[-1]
        if token[0] == "{":
            head = code[max(token.start() - 200, 0):token.start()]
            is_element = not innermost.is_block and head.rstrip()[-1:] == "{"
            is_block = not is_element and bool(BLOCK_HEAD.search(head))
            brackets.append(Bracket(is_block, not is_block))
        elif token[0] in "([":
            brackets.append(Bracket())
        elif token[0] in ")]}":
            brackets.pop()
        elif token[0] == ";":
            innermost.is_unfinished = False
        elif token[0] == "TRY":
            block = max(index for index, bracket in enumerate(brackets) if bracket.is_block)
            if any(bracket.is_unfinished for bracket in brackets[block:]):
                yield code.count("\n", 0, token.start()) + 1
        elif token[0] == "new" or innermost.is_initializer:
            innermost.is_unfinished = True


def main() -> int:
    top = Path(__file__).resolve().parent.parent
    files = [Path(name) for name in sys.argv[1:]]
    files = files or sorted(file for folder in ("src", "port") for file in (top / folder).rglob("*") if file.suffix in (".h", ".cc"))
    problems = [f"{file}:{line}: this TRY can leak; give its value a name in a statement before"
                for file in files if "TRY(" in (text := file.read_text()) for line in leaking_lines(text)]
    print("\n".join([*problems, f"try: {len(files)} files, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
