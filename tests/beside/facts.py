# SPDX-License-Identifier: GPL-2.0-or-later
"""What objects say, one line a fact, without what chance and the clock decide."""
import collections
import json
import re

RANDOM = "[bcdfghjklmnpqrstvwxz2456789]"
BLURS = [(re.compile(pattern), word) for pattern, word in (
    (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"),
    (r"\b10\.4[23]\.\d+\.\d+", "IP"),
    (r"-\d{8}\b", "-HASH"),
    (rf"\b{RANDOM}{{7,10}}\b", "HASH"),
    (rf"-{RANDOM}{{5}}\b", "-ANY"),
    (r"\(combined from similar events\): ", ""),
    (r'-(?=\\?" is forbidden)', "-ANY"),  # refused before upstream has drawn its name
    # A roll-out that is stuck at its first pod says either upstream, as its caches happen to be.
    ("NewReplicaSetCreated", "ReplicaSetUpdated"),
    (r'Created new replica set (\S+)"$', r'ReplicaSet \1 is progressing."'),
    ("controllermanager", "disruption-controller"),
    (r"\(selector: .*\) were", "were"),  # as Go prints a struct
    # Not named since 1.35.
    (r"untolerated taint \{.*?\}", "untolerated taint(s)"),
)]
UNSAID = {"resourceVersion", "managedFields", "kubectl.kubernetes.io/last-applied-configuration", "ca.crt", "token", "nodePort", "podCIDR", "podCIDRs"}


def leaves(path, value):
    if isinstance(value, dict):
        for key, member in value.items():
            if key not in UNSAID:
                yield from leaves(f"{path}.{key}", member)
    elif isinstance(value, list):
        for item in value:
            yield from leaves(f"{path}[{item.get('type', '') if isinstance(item, dict) else ''}]", item)
    elif value is not None:
        yield f"{path} = {json.dumps(value)}"


def blur(line, shows_places):
    for pattern, word in BLURS:
        line = pattern.sub(word, line)
    return line if shows_places else re.sub(r"\b(gw|zone-)\d\b", r"\1N", line)


def facts_of(objects, shows_places):
    """How often each is said; an Event counts once."""
    facts = collections.Counter()
    for each in objects:
        if each["kind"] == "Event":
            about, source = each["involvedObject"], each.get("reportingComponent") or each["source"].get("component")
            facts[blur(f"Event {about['kind']}/{about['name']} {source} {each['type']} {each['reason']}: {each.get('message')}", shows_places)] = 1
        else:
            facts.update(blur(line, shows_places) for line in leaves(f"{each['kind']}/{each['metadata']['name']} ", each))
    return facts
