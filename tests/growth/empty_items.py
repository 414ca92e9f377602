# SPDX-License-Identifier: GPL-2.0-or-later
"""Lists of empty objects. They are seldom valid, but they are the shortest text for the most defaults and validation errors."""
import json

import examples
from fields import ITEM, shape_of
from verdicts import Failed, message_of

VALUES_MAX = 258_000  # docs/bounds.md


def has_object_items(subject, field):
    return field.shape == "list" and not field.variant and shape_of(subject.schema_at(field.path + (ITEM,))) == "object"


def with_empty_items(subject, field, count):
    value = "@"
    for at, step in reversed(list(enumerate(field.path))):
        if step != ITEM:
            value = {step: value}
        else:
            value = [value] if shape_of(subject.schema_at(field.path[:at])) == "list" else {"a": value}
    value.setdefault("metadata", {})["name"] = examples.NAME
    value |= {"apiVersion": subject.kind.api_version, "kind": subject.kind.kind}
    return json.dumps(value).replace('"@"', "[" + ",".join(["{}"] * count) + "]")


def check(subject, field, object_bytes):
    """Shortens the list until it passes the limits of size, so that the later stages get the longest one too."""
    for values_per_item in range(1, 32):
        count = min(VALUES_MAX, object_bytes // 3) // values_per_item
        answer = subject.cluster.request("POST", subject.kind.url + "?dryRun=All", with_empty_items(subject, field, count))
        if answer.status >= 500:
            raise Failed(message_of(answer)[:400])
        if answer.status not in (413, 429):
            break
    return {"size": count}
