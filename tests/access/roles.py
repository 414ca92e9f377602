# SPDX-License-Identifier: GPL-2.0-or-later
"""The default roles and bindings of a server as a set of single facts, and their comparison with upstream's."""
import collections
import fnmatch
import itertools
import os
from typing import Any, Iterator

RECORDING = os.path.join(os.path.dirname(os.path.abspath(__file__)), "upstream_roles.txt")
RBAC = "rbac.authorization.k8s.io"
# Upstream's controllers run as ServiceAccounts with a role each. Coracle's run inside the server.
SINGLE_CONTROLLERS = "system:controller:"
# What only Coracle grants, as patterns of "OBJECT THING VERB".
MORE = (
    "clusterroles//system:aggregate-to-view metrics.k8s.io/* *",  # metrics-server adds this to view
    "clusterroles//system:node events.k8s.io/events *",  # the same Events as in the core group
)
Facts = set[tuple[str, str, str]]


def facts_of(item: dict[str, Any]) -> Iterator[tuple[str, str]]:
    for name, value in item["metadata"]["labels"].items():
        yield "label", f"{name}={value}"
    for selector in item.get("aggregationRule", {}).get("clusterRoleSelectors", []):
        yield from (("aggregates", f"{name}={value}") for name, value in selector["matchLabels"].items())
    for rule in [] if "aggregationRule" in item else item.get("rules") or []:
        names = [f"[{name}]" for name in rule.get("resourceNames", [])] or [""]
        things = [f"{group}/{resource}{name}" for group in rule.get("apiGroups", []) for resource in rule["resources"] for name in names]
        yield from itertools.product(things + [f"url:{url}" for url in rule.get("nonResourceURLs", [])], rule["verbs"])
    if "roleRef" in item:
        yield "role", "{kind}/{name}".format(**item["roleRef"])
    for subject in item.get("subjects", []):
        yield "subject", f"{subject['kind']}/{subject.get('namespace', '')}/{subject['name']}"


def read(client: Any) -> Facts:
    facts: Facts = set()
    for resource in ("clusterroles", "clusterrolebindings", "roles", "rolebindings"):
        for item in client.must("GET", f"/apis/{RBAC}/v1/{resource}?labelSelector=kubernetes.io/bootstrapping%3Drbac-defaults")["items"]:
            metadata = item["metadata"]
            if not metadata["name"].startswith(SINGLE_CONTROLLERS):
                facts |= {(f"{resource}/{metadata.get('namespace', '')}/{metadata['name']}", *fact) for fact in facts_of(item)}
    return facts


def record(facts: Facts) -> None:
    verbs = collections.defaultdict(list)
    for name, thing, verb in sorted(facts):
        verbs[name, thing].append(verb)
    things = collections.defaultdict(list)
    for (name, thing), each in verbs.items():
        things[name, ",".join(each)].append(thing)
    with open(RECORDING, "w", encoding="utf-8") as file:
        file.write("# Written by `run.sh BUILD --record`: what kube-apiserver's default roles and bindings say, as OBJECT VERBS THING...\n")
        file.writelines(f"{name} {each} {' '.join(listed)}\n" for (name, each), listed in things.items())


def recorded() -> Facts:
    with open(RECORDING, encoding="utf-8") as file:
        rows = [line.split() for line in file if not line.startswith("#")]
    return {(name, thing, verb) for name, verbs, *things in rows for verb in verbs.split(",") for thing in things}


def compare(ours: Facts, theirs: Facts) -> list[str]:
    more = sorted(" ".join(fact) for fact in ours - theirs)
    return ([f"only upstream: {' '.join(fact)}" for fact in sorted(theirs - ours)]
            + [f"only Coracle: {fact}" for fact in more if not any(fnmatch.fnmatchcase(fact, pattern) for pattern in MORE)]
            + [f"no such difference: {pattern}" for pattern in MORE if not fnmatch.filter(more, pattern)])
