#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""objects.py BEFORE AFTER: compares two outputs of `kubectl get -o json`. Every object of BEFORE must be in AFTER with its
UID, generation and contents; fields may be added, and status may change. In the namespace `shop` nothing may be new, so
a workload that rolls is found by its new ReplicaSet, ControllerRevision or Pod."""
import json
import sys

KEPT_METADATA = ("uid", "generation", "labels", "ownerReferences", "creationTimestamp", "deletionTimestamp")


def load(path):
    objects = {}
    with open(path, encoding="utf-8") as file:
        for item in json.load(file)["items"]:
            metadata = item["metadata"]
            item["metadata"] = {name: metadata.get(name) for name in KEPT_METADATA}
            item.pop("status", None)
            if item["kind"] == "Node":
                item["spec"].pop("taints", None)
            objects[item["kind"], metadata.get("namespace", ""), metadata["name"]] = item
    return objects


def differences(before, after, place):
    if isinstance(before, dict) and isinstance(after, dict):
        for name, value in before.items():
            yield from differences(value, after.get(name), f"{place}.{name}")
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for index, (old, new) in enumerate(zip(before, after)):
            yield from differences(old, new, f"{place}[{index}]")
    elif before != after:
        yield f"{place}: was {str(before)[:60]}, is {str(after)[:60]}"


def main():
    before, after = load(sys.argv[1]), load(sys.argv[2])
    problems = [] if before else ["there are no objects to compare"]
    for key, item in before.items():
        problems += differences(item, after.get(key), "/".join(key))
    problems += ["/".join(key) + ": is new" for key in after if key not in before and key[1] == "shop"]
    print("\n".join(problems[:20]) or f"{len(before)} objects are unchanged")
    return 1 if problems else 0


sys.exit(main())
