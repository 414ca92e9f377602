#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""layers.py [TREE]: checks the includes of src/ and port/ against src/layers.txt, and that no folders include each other in a cycle."""
import graphlib
import os
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

FEATURES = {"backup", "image", "manifests", "network", "storage", "update"}
# The subfolders of these layers sort the files of one component by topic, so each layer counts as a single folder.
SINGLE_COMPONENTS = {"api", "apiserver", "controllers", "daemon", "http", "port/linux", "store"}

Table = dict[str, list[str]]


def read_table() -> Table:
    text = re.sub(r"\n +", " ", re.sub(r"#.*", "", Path("src/layers.txt").read_text()))
    return {name: allowed.split() for name, allowed in re.findall(r"^(\S+):(.*)", text, re.M)}


def file_of(name: str) -> Path:
    """`name` is written as in an include."""
    return Path(name if name.split("/")[0] == "port" else f"src/{name}")


def layer_of(name: str, table: Table) -> str:
    while name and name not in table:
        name = os.path.dirname(name)
    return name


def folder_of(name: str, table: Table) -> str:
    layer = layer_of(name, table)
    return layer if layer in SINGLE_COMPONENTS else os.path.dirname(name)


def check_table(table: Table) -> Iterator[str]:
    for module in sorted({layer.split("/")[0] for layer in table}):
        if not (file_of(module) / "README.md").exists():
            yield f"{file_of(module)}/README.md: missing"
    earlier = set()
    for layer, allowed in table.items():
        module = layer.split("/")[0]
        for name in allowed:
            other = name.split("/")[0]
            if layer_of(name, table) not in earlier or not file_of(name).exists():
                yield f"src/layers.txt: {layer} names {name}, which is not in an earlier row"
            elif module in FEATURES and other in FEATURES - {module} and name != f"{other}/api" and not name.endswith(".h"):
                yield f"src/layers.txt: {layer} names {name}, but a feature may use only the api of another"
        earlier.add(layer)


def include_problem(layer: str, target: str, is_quoted: bool, table: Table) -> str:
    """The project's headers are written in one way only, so that this check sees them all."""
    if os.path.isabs(target) or os.path.normpath(target) != target or target.startswith("../"):
        return "an include path must not be absolute or contain . or .."
    if not is_quoted:
        return "include the project's headers with quotes" if file_of(target).exists() or os.path.exists(target) else ""
    if not file_of(target).is_file() or not target.endswith(".h"):
        return "not a header of src/ or port/; name it as MODULE/PATH.h"
    allowed = {layer, "base", *table[layer]} | (set() if layer == "base" else {"port"})
    return "" if allowed & {target, layer_of(target, table)} else f"{layer} must not include it; see src/layers.txt"


def check_includes(table: Table) -> Iterator[str]:
    edges: dict[str, dict[str, str]] = defaultdict(dict)  # from folder to folder, with one include as the evidence
    for file in sorted(file for top in ("src", "port") for file in Path(top).rglob("*") if file.suffix in (".h", ".cc")):
        name = str(file).removeprefix("src/")
        layer = layer_of(name, table)
        if not layer:
            yield f"{file}: in no layer; add a row to src/layers.txt"
            continue
        for bracket, target in re.findall(r'^\s*#\s*include\s*(["<])([^">]+)[">]', file.read_text(), re.M):
            if problem := include_problem(layer, target, bracket == '"', table):
                yield f"{file}: {target}: {problem}"
            elif bracket == '"' and folder_of(target, table) != folder_of(name, table):
                edges[folder_of(name, table)].setdefault(folder_of(target, table), f"{file} includes {target}")
    try:
        graphlib.TopologicalSorter(edges).prepare()
    except graphlib.CycleError as error:
        cycle = error.args[1]
        yield "folders include each other in a cycle: " + "; ".join(edges[user][used] for used, user in zip(cycle, cycle[1:]))


def main() -> int:
    os.chdir(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)
    table = read_table()
    problems = [*check_table(table), *check_includes(table)]
    print("\n".join([*problems, f"layers: {len(table)} layers, {len(problems)} problems"]))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
