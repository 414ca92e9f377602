# SPDX-License-Identifier: GPL-2.0-or-later
"""Splits a Markdown page into prose and fenced code blocks."""
import dataclasses
import re


@dataclasses.dataclass
class Block:
    line: int  # of the opening fence
    language: str
    text: str
    before: str  # the prose since the previous block


def parse(path):
    """Returns the page's blocks, and its prose with the lines of the blocks emptied."""
    blocks, prose, pending, block = [], [], [], None
    with open(path, encoding="utf-8") as page:
        for number, line in enumerate(page, 1):
            fence = re.match(r"\s*```(\w*)\s*$", line)
            prose.append("\n" if fence or block else line)
            if fence and block:
                blocks.append(block)
                block, pending = None, []
            elif fence:
                block = Block(number, fence.group(1), "", "".join(pending))
            elif block:
                block.text += line
            else:
                pending.append(line)
    if block:
        raise SystemExit(f"{path}:{block.line}: the code block is not closed")
    return blocks, "".join(prose)


def indented_code(prose):
    """Yields (line number, text) for the lines of code blocks that are marked by indentation."""
    inside, previous = False, ""
    for number, line in enumerate(prose.split("\n"), 1):
        if line.strip():
            inside = line.startswith("    ") and (inside or not previous.strip())
            if inside:
                yield number, line.strip()
        previous = line
