# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends each list, map and string of each kind, singly and in pairs, and each part of a request, at one size and at ten times that
size. --number grows the number of objects instead, and --fuzz any piece of a request. A case fails if a daemon dies, if a refusal
names no limit, or if counted work or peak memory grows more than 15 times."""
import argparse
import collections
import itertools
import hashlib
import json
import os
import random
import re
import sys
import time
import zlib

import by_number
import empty_items
import objects
import request_fuzzer
import request_parts
from cluster import WORK, Broken, Cluster
from fields import fields_of, read_kinds
from verdicts import Failed, NotExercised

OBJECT_BYTES = 1984 * 1024  # docs/limits.md
BLOCK_SIZES = {"collections": 6, "strings": 40}


def blocks_of(fields):
    """Each two blocks grow in one object, which covers all pairs of fields with few objects."""
    for group, size in BLOCK_SIZES.items():
        members = [field for field in fields if (field.shape == "string") == (group == "strings")]
        for first in range(0, len(members), size):
            yield members[first:first + size]


def is_shared(kind, field):
    """Metadata and Pod specs go through the same code in all kinds. They grow singly in a Pod, and elsewhere only in blocks."""
    if field.path == ("metadata", "name"):  # Each kind has its own rule for names.
        return False
    return kind.name != "Pod" and not field.variant and bool({"ObjectMeta", "PodSpec"} & set(field.definitions))


def object_cases(cluster, kind, options):
    def case(name, method, argument):
        node = f"h{1 + zlib.crc32(f'{options.seed} {name}'.encode()) % 2}"
        return name, lambda: method(objects.Subject(cluster, kind, node), argument, options.bytes)

    fields = fields_of(kind)
    for field in fields:
        if options.exhaustive or not is_shared(kind, field):
            yield case(f"{kind.name} {field.shape} {field}", objects.Subject.check_single, field)
            if empty_items.has_object_items(objects.Subject(cluster, kind, None), field):
                yield case(f"{kind.name} empty {field}", empty_items.check, field)
    in_template = [field for field in fields if kind.name != "Pod" and "PodSpec" in field.definitions and not options.exhaustive]
    own = list(blocks_of([field for field in fields if field not in in_template]))
    pairs = list(itertools.combinations(own, 2)) or [(block, []) for block in own]
    pairs += [(block, own[at % len(own)]) for at, block in enumerate(blocks_of(in_template))]
    for first, second in pairs:
        name = " + ".join(f"{block[0]}..{block[-1].path[-1]}" for block in (first, second) if block)
        yield case(f"{kind.name} pairs {name}", objects.Subject.check_together, first + second)


def size_cases(cluster, options):
    cases = {f"request {name}": lambda name=name: request_parts.check_part(cluster, name) for name in request_parts.PARTS}
    for kind in read_kinds(cluster):
        cases.update(object_cases(cluster, kind, options))
    return cases


def all_cases(cluster, options):
    if options.number:
        cases = by_number.cases(cluster, read_kinds(cluster), options.number)
    elif options.fuzz:
        cases = request_fuzzer.cases(cluster, read_kinds(cluster), options.seed, options.fuzz)
    else:
        cases = size_cases(cluster, options)
    return {name: case for name, case in cases.items() if re.search(options.only, name)}


def start(cluster):
    cluster.start()
    objects.create_fixtures(cluster)
    cluster.resident_watches = cluster.wait_for("the agent's watches", cluster.open_watches)


def run_case(cluster, case):
    try:
        for daemon in cluster.daemons:
            daemon.take_peak()
        result = case()
        cluster.check_released()
        peaks = {daemon.role: daemon.take_peak() >> 20 for daemon in cluster.daemons}
        return {"result": "passed", "heap": cluster.daemons[0].heap() >> 20, "peaks": peaks} | result
    except NotExercised as error:
        return {"result": "not exercised", "why": str(error)}
    except Failed as error:
        return {"result": "FAILED", "why": f"{error} (last request: {cluster.step})"}
    except (Broken, OSError) as error:
        why = f"{error} (last request: {cluster.step})"
        start(cluster)
        return {"result": "FAILED", "why": why}


def report(results):
    """Writes what was not exercised, or not to the end, into a file, and prints the totals. Returns whether all is well."""
    lines = []
    for name, result in sorted(results.items()):
        if result["result"] == "not exercised":
            lines.append(f"not accepted: {name}: {result['why']}")
        if "stopped" in result:
            lines.append(f"no Pod ran: {name}: {result['stopped']}")
        if "left out" in result:
            lines.append(f"not accepted together: {name}: {', '.join(result['left out'])}")
    with open(WORK + "/not-exercised.txt", "w") as out:
        out.writelines(line + "\n" for line in lines)
    kinds = collections.Counter(line.partition(":")[0] for line in lines)
    print("; ".join(f"{what}: {count}" for what, count in kinds.items()) or "all was exercised", f"(see {WORK}/not-exercised.txt)")
    counts = collections.Counter(result["result"] for result in results.values())
    if counts["not exercised"]:
        print(f"skipped {counts['not exercised']}: the growth test found no value of the field that the server accepts")
    print(f"growth: {counts['passed']} passed, {counts['FAILED']} failed, {counts['not exercised']} skipped")
    return counts["passed"] > 0 and counts["FAILED"] == 0


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="chooses the order, the sample and each case's node")
    parser.add_argument("--sample", type=int, help="run only this many cases")
    parser.add_argument("--shard", default="1/1", help="I/N: run every Nth case, starting at the Ith")
    parser.add_argument("--only", default="", help="run only the cases whose names match this regular expression")
    parser.add_argument("--bytes", type=int, default=OBJECT_BYTES, help="the size of the large objects")
    parser.add_argument("--number", type=int, help="grow the number of objects up to this, instead of their size")
    parser.add_argument("--fuzz", type=int, help="send this many mutated requests instead; the seed chooses them")
    parser.add_argument("--results", help="append the results to this file, and do not repeat the cases that this program has passed there")
    parser.add_argument("--exhaustive", action="store_true", help="treat metadata and Pod specs in each kind as in a Pod")
    return parser.parse_args()


def main():
    options = parse_options()
    cluster = Cluster()
    start(cluster)
    cases = all_cases(cluster, options)
    names = sorted(cases)
    random.Random(options.seed).shuffle(names)
    shard, shards = map(int, options.shard.split("/"))
    names = names[:options.sample][shard - 1::shards]
    print(f"{len(names)} of {len(cases)} cases, SEED={options.seed}")
    with open(os.environ["CORACLE"], "rb") as binary:
        program = hashlib.file_digest(binary, "sha256").hexdigest()
    with open(options.results or os.devnull, "a+") as file:
        file.seek(0)
        earlier = {row["case"]: row for row in map(json.loads, file)}
        earlier = {name: result for name, result in earlier.items() if result.get("program") == program}
        results = {name: earlier[name] for name in names if name in earlier and earlier[name]["result"] != "FAILED"}
        for name in [name for name in names if name not in results]:
            begin = time.monotonic()
            print(name, file=cluster.progress, flush=True)
            results[name] = run_case(cluster, cases[name])
            if name in earlier and results[name]["result"] != "FAILED":
                results[name] = {"result": "FAILED", "why": f"flaky: this program failed in an earlier run: {earlier[name]['why']}"}
            results[name]["program"] = program
            print(json.dumps({"case": name, "seconds": round(time.monotonic() - begin, 2)} | results[name]), file=file, flush=True)
            if results[name]["result"] == "FAILED":
                print(f"{name}: FAILED\n    {results[name]['why']}")
    return report(results)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
