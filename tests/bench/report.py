#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Turns the lines of the benchmarks into report.json, report.md and report.svg, with the rows of rows.py.

Usage: bench/report.py LINES FOLDER [--idle PERCENT] --runs N --scale PERCENT [--peer TEXT]
       bench/report.py --check-rows ROW...
"""
import argparse
import html
import json
import math
import pathlib
import statistics
import sys
from typing import Any

sys.dont_write_bytecode = True
from rows import ARM_COMPARISONS, COMPARISONS, FIGURES, JSON, OWN_COMPARISONS, PROTOBUF, RELEASE_COMPARISONS, Comparison  # noqa: E402

Json = dict[str, Any]
Medians = dict[str, dict[str, float]]


def medians(lines: list[Json]) -> Medians:
    """name -> field -> median over the runs; the field "worst" is the largest value. A run with failures does not count."""
    samples: dict[str, dict[str, list[float]]] = {}
    for line in lines:
        for field, value in line.items():
            if isinstance(value, (int, float)) and not line.get("failed"):
                samples.setdefault(line["name"], {}).setdefault(field, []).append(value)
    return {name: {**{field: statistics.median(values) for field, values in fields.items()}, "worst": max(fields.get("value", [0]))}
            for name, fields in samples.items()}


def compare(measured: Medians, comparisons: list[Comparison]) -> list[Json]:
    rows = []
    for row in comparisons:
        ours, other = (measured.get(name, {}).get(row.field) for name in (row.name, row.other))
        if ours and other:
            rows.append({"name": row.name, "what": row.what, "value": ours, "other": row.other_label, "other_value": other,
                         "better_by": ours / other if row.more_is_better else other / ours, "target": row.target})
    return rows


def text_of(number: float) -> str:
    return f"{number:,.0f}" if number >= 100 else f"{number:.3g}"


def comparison_table(title: str, rows: list[Json]) -> list[str]:
    text = ["", title, "", "| Row | What | Coracle | Beside | Its figure | Times better | Target |", "|---|---|---|---|---|---|---|"]
    for row in rows:
        target = "" if row["target"] is None else text_of(row["target"]) + (", **missed**" if row["better_by"] < row["target"] else "")
        text.append(f"| `{row['name']}` | {row['what']} | {text_of(row['value'])} | {row['other']} | {text_of(row['other_value'])} | "
                    f"{text_of(row['better_by'])} | {target} |")
    return text if rows else []


def figure_table(rows: list[Json]) -> list[str]:
    text = ["", "Without a peer:", "", "| Row | What | Coracle | Limit |", "|---|---|---|---|"]
    for row in rows:
        limit = "" if row["limit"] is None else text_of(row["limit"]) + (", **missed**" if row["value"] > row["limit"] else "")
        text.append(f"| `{row['name']}` | {row['what']} | {text_of(row['value'])} | {limit} |")
    return text if rows else []


def chart(rows: list[Json]) -> str:
    """One bar for each comparison, on a logarithmic axis. Of the numbers of clients, only 1 and 64 are shown."""
    rows = [row for row in rows if not {"c16", "c256"} & set(row["name"].split("."))] or rows
    left, width, step = 520, 330, 22
    values = [row["better_by"] for row in rows] + [1, 10]
    low, high = math.floor(math.log10(min(values))), math.ceil(math.log10(max(values)))
    bottom = 30 + step * len(rows)

    def x_of(ratio: float) -> float:
        return round(left + width * (math.log10(ratio) - low) / (high - low), 1)

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{left + width + 70}" height="{bottom + 25}" font-family="sans-serif" '
             'font-size="12">', '<rect width="100%" height="100%" fill="white"/>',
             f'<text x="{left}" y="16" font-weight="bold">Times better than the peer</text>']
    for power in range(low, high + 1):
        x = x_of(10 ** power)
        parts += [f'<path d="M{x} 26V{bottom}" stroke="#ccc"/>',
                  f'<text x="{x}" y="{bottom + 16}" text-anchor="middle">{10 ** power:g}</text>']
    for index, row in enumerate(rows):
        y, ends = 30 + step * index, sorted((x_of(1), x_of(row["better_by"])))
        colour = "#d95f02" if row["better_by"] < 1 else "#1b7eb3"
        parts += [f'<text x="{left - 8}" y="{y + 12}" text-anchor="end">{html.escape(row["what"])} ({html.escape(row["other"])})</text>',
                  f'<rect x="{ends[0]}" y="{y}" width="{ends[1] - ends[0]:.1f}" height="16" fill="{colour}"/>',
                  f'<text x="{left + width + 12}" y="{y + 12}">{text_of(row["better_by"])}</text>']
    return "\n".join(parts) + "\n</svg>\n"


def check_rows(wanted: list[str]) -> None:
    names = ["release", *(row.name for row in COMPARISONS + OWN_COMPARISONS + ARM_COMPARISONS), *(row.name for row in FIGURES)]
    names = [name.removesuffix(".protobuf") for name in names]  # A row is always measured in both encodings.
    for prefix in wanted:
        if not any(f"{name}.".startswith(f"{prefix}.") for name in names):
            sys.exit(f"bench: there is no row {prefix}; rows begin with {', '.join(sorted({name.split('.')[0] for name in names}))}")


def main() -> None:
    if sys.argv[1:2] == ["--check-rows"]:
        return check_rows(sys.argv[2:])
    parser = argparse.ArgumentParser()
    for name in ("lines", "folder"):
        parser.add_argument(name, type=pathlib.Path)
    for name in ("--idle", "--runs", "--scale"):
        parser.add_argument(name, type=int)
    parser.add_argument("--peer", default="")
    options = parser.parse_args()
    lines = [json.loads(line) for line in options.lines.read_text(encoding="utf-8").splitlines() if line.strip()]
    measured = medians(lines)
    peers, own, arm, release = (compare(measured, rows) for rows in (COMPARISONS, OWN_COMPARISONS, ARM_COMPARISONS, RELEASE_COMPARISONS))
    figures = [{"name": row.name, "what": row.what, "value": measured[row.name][row.field], "limit": row.limit}
               for row in FIGURES if row.field in measured.get(row.name, {})]
    failures = sorted({f"{line['name']}: {line['failed']} failed: {line.get('failure', '')}" for line in lines if line.get("failed")})
    report = {"idle_percent_before": options.idle, "runs": options.runs, "scale_percent": options.scale, "peer": options.peer,
              "failures": failures, "comparisons": peers + own + arm + release, "rows": figures, "lines": lines}

    text = ["# Benchmark report", "", f"Medians of {options.runs} alternating runs at {options.scale} % of the operations. "
            "Clients and servers share this machine." + (f" Peers: {options.peer}." if options.peer else "")]
    if options.idle is not None and options.idle < 85:
        text += ["", f"**The machine was only {options.idle} % idle: the times are not reliable.**"]
    text += ["", "![Chart of the comparisons](report.svg)"] if peers else []
    headline, in_json = ([row for row in peers if row["other"] == label] for label in (PROTOBUF, JSON))
    others = [row for row in peers if row["other"] not in (PROTOBUF, JSON)]
    text += comparison_table("Beside kube-apiserver with protobuf, which upstream's own clients use:", headline)
    text += comparison_table("Beside the other peers:", others) + comparison_table("Beside kube-apiserver with JSON:", in_json)
    text += comparison_table("Beside itself with less load:", own) + figure_table(figures)
    text += comparison_table("Millions of instructions on an emulated ARMv7 board:", arm)
    text += comparison_table("Beside the last release:", release)
    text += ["", "Failures:", *(f"- {failure}" for failure in failures)] if failures else []
    svg = chart([row for row in headline if row["name"].endswith(".protobuf")] + others or peers)
    for name, content in (("json", json.dumps(report, indent=1)), ("md", "\n".join(text) + "\n"), ("svg", svg)):
        (options.folder / f"report.{name}").write_text(content, encoding="utf-8")


main()
