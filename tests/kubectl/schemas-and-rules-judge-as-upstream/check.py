# SPDX-License-Identifier: GPL-2.0-or-later
"""Corners of schemas and rules. Each expected answer is that of kube-apiserver 1.34."""
import json
import os
from typing import Any

import api_client

PRESERVE, EMBEDDED = "x-kubernetes-preserve-unknown-fields", "x-kubernetes-embedded-resource"
LIST_TYPE, MAP_TYPE, MAP_KEYS = "x-kubernetes-list-type", "x-kubernetes-map-type", "x-kubernetes-list-map-keys"
RESOURCE = {"type": "object", EMBEDDED: True, PRESERVE: True}
POD = {"apiVersion": "v1", "kind": "Pod"}
NAMED = {"type": "object", "properties": {"name": {"type": "string"}}}


def rule(text: str) -> dict[str, Any]:
    return {"type": "string", "maxLength": 40, "x-kubernetes-validations": [{"rule": text}]}


# A schema, values that it takes, and values that it refuses.
VALUES: list[tuple[dict[str, Any], list[Any], list[Any]]] = [
    ({"type": "string", "enum": []}, ["any"], []),
    ({"type": "string", "nullable": True, "enum": ["on"]}, ["on"], [None]),
    ({"type": "string", "minLength": -1}, [""], []),
    ({"type": "object", "properties": {"description": {"type": "integer", "description": "A field, not a keyword."}}},
     [{"description": 1}], [{"description": "one"}]),
    ({"type": "integer", "maximum": 2**53}, [2**53], [2**53 + 1]),
    ({"type": "integer", "minimum": 2.5}, [2], [1]),
    ({"type": "integer", "multipleOf": 4}, [2**60], [2**60 + 1]),
    ({"type": "number", "multipleOf": 0.01}, [123456789.12], [0.015]),
    ({"type": "string", "pattern": r"^\p{Cyrillic}+\p{Decimal_Number}$"}, ["да7"], ["da7"]),
    ({"type": "object", "additionalProperties": False}, [{}], [{"more": 1}]),
    ({"type": "array", LIST_TYPE: "set", "items": {"type": "object", MAP_TYPE: "atomic", PRESERVE: True}},
     [[{"x": 1, "y": 2}, {"x": 2, "y": 1}]], [[{"x": 1, "y": 2}, {"y": 2, "x": 1}]]),
    (RESOURCE, [POD], [{**POD, "apiVersion": "x/y/z"}, {**POD, "kind": "Two words"}, {**POD, "metadata": {"labels": {"-": "x"}}}]),
    (rule("timestamp(self).getHours('Europe/Lisbon') == 12"),
     ["2031-01-15T12:00:00Z", "2031-07-15T11:00:00Z", "2099-07-15T11:00:00Z"], ["2031-07-15T12:00:00Z"]),
    (rule("timestamp('2031-01-15T12:00:00Z').getHours(self) >= 0"), ["Asia/Seoul", "3:00"], ["Asia", "Moon/Base", "Asia/../UTC"]),
    (rule("quantity(self).isInteger()"), ["3", "2.5k", "64Gi", "2e3"], ["2000m", "2.0", "0.5Gi", "1Pi"]),
]
# A schema that is refused, and the field that the answer names.
SCHEMAS = [
    ({"type": "array", "items": NAMED, LIST_TYPE: "sorted"}, LIST_TYPE),
    ({"type": "array", "items": NAMED, LIST_TYPE: "map"}, MAP_KEYS),
    ({"type": "array", "items": NAMED, LIST_TYPE: "map", MAP_KEYS: ["id"]}, MAP_KEYS),
    ({"type": "array", "items": NAMED, LIST_TYPE: "map", MAP_KEYS: ["name"]}, "items.properties[name].default"),
    ({"type": "array", "items": NAMED, MAP_KEYS: ["name"]}, LIST_TYPE),
    ({"type": "array", "items": NAMED, LIST_TYPE: "set"}, f"items.{MAP_TYPE}"),
    ({"type": "integer", MAP_TYPE: "atomic"}, "type"),
    ({"type": "object", PRESERVE: False}, PRESERVE),
    ({"type": "object", EMBEDDED: True}, "properties"),
]
# A rule about COSTLY, and upstream's estimate of its cost.
TEXT = {"type": "string", "maxLength": 50}
COSTLY = {"text": TEXT, "number": {"type": "integer"}, "texts": {"type": "array", "maxItems": 30, "items": TEXT}}
COSTS = [
    ("self.number == 1", 2),
    ("self.text in self.texts", 34),
    ("self.text.matches('^[a-z]+(-[a-z]+)*$')", 107),
    ("self.texts.exists_one(x, x == self.text)", 754),
    ("self.texts.filter(x, x != '').size() > 0", 435),
    ("self.texts.join(', ').contains('abc')", 1214),
]

api = api_client.Api(api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"])), timeout=120)
checks = api_client.Checks()
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
PROBES = "/apis/schemas.example.com/v1/probes"


def define(properties: dict[str, Any], query: str = "") -> api_client.Answer:
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "properties": properties}}}
    return api.request("POST", DEFINITIONS + query, {
        "metadata": {"name": "probes.schemas.example.com"},
        "spec": {"group": "schemas.example.com", "scope": "Cluster", "names": {"plural": "probes", "kind": "Probe"},
                 "versions": [version]}})


def offer(name: str, value: Any) -> api_client.Answer:
    body = {"apiVersion": "schemas.example.com/v1", "kind": "Probe", "metadata": {"name": "a"}, name: value}
    return api.request("POST", f"{PROBES}?dryRun=All", body)


for schema, field in SCHEMAS:
    checks.answer(str(schema), define({"spec": schema}), 422, "Invalid", f"properties[spec].{field}:")
for text, cost in COSTS:  # a rule may cost ten million for all items together
    item = {"type": "object", "properties": COSTLY, "x-kubernetes-validations": [{"rule": text}]}
    fits, exceeds = ({"spec": {"type": "array", "items": item, "maxItems": 10**7 // cost + more}} for more in (0, 1))
    checks.answer(f"{text} within the budget", define(fits, "?dryRun=All"), 201)
    checks.answer(f"{text} above the budget", define(exceeds, "?dryRun=All"), 422, "Invalid", "estimated rule cost exceeds budget")
checks.answer("eleven such rules", define({f"field{at}": fits["spec"] for at in range(11)}), 422, "Invalid", "total for entire")
kept = {"type": "object", "additionalProperties": False, "default": {}, "maxProperties": 0}
answer = define({"spec": {**kept, "description": "", "nullable": False, "required": [], "items": None, "$ref": None}}, "?dryRun=All")
checks.answer("null and empty keywords", answer, 201)
checks.that("are left out", json.dumps(kept, separators=(",", ":")) in answer.body.decode(), answer.message)
checks.answer("the definition", define({"template": RESOURCE, **{f"field{at}": row[0] for at, row in enumerate(VALUES)}}), 201)
checks.that("it is served", api_client.until(60, lambda: api.request("GET", PROBES).status == 200))
for at, (schema, good, bad) in enumerate(VALUES):
    for value in good:
        checks.answer(f"{value} for {schema}", offer(f"field{at}", value), 201)
    for value in bad:
        checks.answer(f"{value} for {schema}", offer(f"field{at}", value), 422, "Invalid", f"field{at}")
stored = offer("template", {**POD, "metadata": {"name": "a", "creationTimestamp": None, "colour": "red"}}).json().get("template")
checks.that("embedded metadata is pruned", stored == {**POD, "metadata": {"name": "a"}}, str(stored))
change = [{"op": "add", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/field0/maxLength", "value": 2}]
api.request("PATCH", f"{DEFINITIONS}/probes.schemas.example.com", change, [("content-type", "application/json-patch+json")])
checks.answer("a changed schema applies at once", offer("field0", "any"), 422, "Invalid", "field0")
api.request("POST", PROBES, {"apiVersion": "schemas.example.com/v1", "kind": "Probe", "metadata": {"name": "a"}})
for path, typed in ((PROBES, True), (DEFINITIONS, False), ("/api/v1/namespaces?limit=1", False)):
    first = api.request("GET", path).json()["items"][0]
    checks.that(f"only custom items have a type: {path}", ("kind" in first, "apiVersion" in first) == (typed, typed), str(list(first)))
for group in ("api/v1", "apis/schemas.example.com/v1"):
    document = api.request("GET", f"/openapi/v3/{group}")
    checks.that(f"OpenAPI of {group} has no empty parameters", document.status == 200 and b'"parameters":[]' not in document.body)
checks.finish()
