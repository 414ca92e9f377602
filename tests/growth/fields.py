# SPDX-License-Identifier: GPL-2.0-or-later
"""The lists, maps and strings of each kind, from the OpenAPI documents that the server derives from its kind tables, and objects
in which some of them are large."""
import copy
import dataclasses
import functools
import json
import re

import examples

ITEM = "[]"  # in a path: an item of a list, or a value of a map


@dataclasses.dataclass
class Kind:
    name: str
    api_version: str
    kind: str
    url: str  # of its collection
    schema: dict
    definitions: dict
    subresources: set
    repairs: dict = dataclasses.field(default_factory=dict)  # by field, as far as they are known
    sizes: dict = dataclasses.field(default_factory=dict)  # the largest, by field and bytes

    def resolve(self, schema):
        """The schema behind a reference, and the last part of its name."""
        reference = schema.get("$ref") or schema.get("allOf", [{}])[0].get("$ref")
        if not reference:
            return schema, ""
        return self.definitions[reference.rpartition("/")[2]], reference.rpartition(".")[2]

    def child(self, schema, step):
        inner = schema.get("items") or schema.get("additionalProperties") if step == ITEM else schema.get("properties", {}).get(step)
        return self.resolve(inner) if isinstance(inner, dict) else ({}, "")


@dataclasses.dataclass(frozen=True)
class Field:
    path: tuple
    shape: str  # list, map or string
    definitions: tuple = ()  # of the objects on the way
    variant: str = ""  # a key of examples.VARIANTS

    def __str__(self):
        return ".".join(self.path).replace("." + ITEM, ITEM) + (f"({self.variant})" if self.variant else "")


@dataclasses.dataclass
class Repairs:
    """What the server's refusals have shown about one field's surroundings."""
    added: list = dataclasses.field(default_factory=list)  # paths that are required after all
    values: dict = dataclasses.field(default_factory=dict)  # path -> a valid value

    @staticmethod
    def around(field):
        found = ((pattern.match(".".join(field.path)), values) for pattern, values in examples.CONTEXTS)
        return Repairs(values={tuple(match.expand(path).split(".")): value
                               for match, values in found if match for path, value in values.items()})


def read_kinds(cluster):
    kinds = []
    for group in sorted(cluster.get("/openapi/v3")["paths"]):
        listing = cluster.get("/" + group) or {}
        if "resources" not in listing:
            continue
        definitions = cluster.get("/openapi/v3/" + group).get("components", {}).get("schemas", {})
        api_version = listing["groupVersion"]
        names = {resource["name"] for resource in listing["resources"]}
        for resource in listing["resources"]:
            if "/" in resource["name"] or "create" not in resource["verbs"]:
                continue
            wanted = {"group": api_version.rpartition("/")[0], "version": api_version.rpartition("/")[2], "kind": resource["kind"]}
            schema = next((each for each in definitions.values() if wanted in each.get("x-kubernetes-group-version-kind", [])), {})
            url = f"/{group}/{'namespaces/' + examples.NAMESPACE + '/' if resource['namespaced'] else ''}{resource['name']}"
            name = resource["kind"] + ("" if all(each.kind != resource["kind"] for each in kinds) else "." + api_version)
            subresources = {each.partition("/")[2] for each in names if each.startswith(resource["name"] + "/")}
            kinds.append(Kind(name, api_version, resource["kind"], url, schema, definitions, subresources))
    return kinds


def shape_of(schema):
    if schema.get("type") == "array":
        return "list"
    if "properties" in schema:
        return "object"
    if schema.get("type") == "object":
        return "map"
    return "string" if schema.get("type") == "string" or "oneOf" in schema else "scalar"


def fields_of(kind):
    def walk(schema, path, definitions):
        shape = shape_of(schema)
        if shape in ("list", "map", "string"):
            yield Field(path, shape, definitions)
        steps = {"object": list(schema.get("properties", ())), "list": [ITEM], "map": [ITEM]}.get(shape, [])
        for step in steps:
            child, name = kind.child(schema, step)
            if path + (step,) not in (("kind",), ("apiVersion",)) and not (name and name in definitions):
                yield from walk(child, path + (step,), definitions + ((name,) if name else ()))

    fields = list(walk(kind.schema, (), ()))
    for variant, (kind_name, path, _) in examples.VARIANTS.items():
        if kind_name == kind.name:
            fields.append(Field(tuple(path.replace(ITEM, "." + ITEM).split(".")), "list", variant=variant))
    return fields


def numbered(text, index):
    """Fills in the placeholders of examples.py. The numbers are not in order, as a client's need not be."""
    number = index * 7919 % 999_983
    text = text.replace("%i", f"{number:06}")
    if "%" not in text:
        return text
    return (text.replace("%before", f"{(index - 1) * 7919 % 999_983:06}").replace('"%port"', str(8192 + index * 7919 % 57_331))
            .replace("%address", f"10.{100 + (number >> 16)}.{number >> 8 & 255}.{number & 255}"))


@functools.lru_cache(maxsize=64)
def numbered_copies(item):
    """A list that repeated() extends. Most fields have the same few items, and a case needs each many times."""
    return []


def repeated(item, count):
    copies = numbered_copies(item)
    copies.extend(numbered(item, index) for index in range(len(copies) + 1, count + 1))
    return ",".join(copies[:count])


class Builder:
    """Builds the JSON text of one object. What is repeated stays a marker until the end, so that large objects are cheap."""

    def __init__(self, kind, repairs, node):
        self.kind = kind
        self.values = {path: value for each in repairs for path, value in each.values.items()}
        self.added = [path for each in repairs for path in each.added]
        self.root = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": examples.NAME}}
        self.root |= json.loads(json.dumps(examples.OBJECTS.get(kind.name) or examples.OBJECTS.get(kind.kind, {})).replace("%node", node))
        self.markers = []
        self.slots = {}

    def example(self, schema, name, path):
        """The smallest value that may be valid."""
        shape = shape_of(schema)
        known = examples.value_for(name, path)
        if path in self.values and shape in ("string", "scalar"):
            return self.values[path]
        if shape == "object":
            value = copy.deepcopy(known) if isinstance(known, dict) else {}
            added = [each[-1] for each in self.added if each[:-1] == path]
            repaired = [each[-1] for each in self.values if each[:-1] == path and each[-1] in value]
            for key in [key for key in schema.get("required", []) + added if key not in value] + repaired:
                value[key] = self.example(*self.kind.child(schema, key), path + (key,))
            return value
        if known is not None and isinstance(known, {"list": list, "map": dict}.get(shape, (str, int))):
            return copy.deepcopy(known)
        if shape == "list":
            return [self.example(*self.kind.child(schema, ITEM), path + (ITEM,))]
        if shape == "map":
            return {examples.key_for(path): self.example(*self.kind.child(schema, ITEM), path + (ITEM,))}
        if "enum" in schema:
            return next(each for each in schema["enum"] if each)
        by_format = examples.FORMATS.get(schema.get("format"))
        return by_format or {"integer": 1, "number": 1, "boolean": False}.get(schema.get("type"), "v%i")

    def locate(self, path):
        """Creates the parents of `path`. Returns its container, its key there, and its schema with that schema's name."""
        value, (schema, name) = self.root, (self.kind.schema, "")
        for at, step in enumerate(path):
            child, child_name = self.kind.child(schema, step)
            key = step
            if step == ITEM and isinstance(value, list):
                key = self.slot(value, child_name, path[:at + 2], lambda: self.example(child, child_name, path[:at + 1]))
            elif step == ITEM:
                key = next(iter(value), examples.key_for(path[:at]))
            elif name in examples.ONE_OF and step not in examples.ONE_OF[name] and step not in value:
                for other in [other for other in value if other not in examples.ONE_OF[name] and (id(value), other) not in self.slots]:
                    del value[other]
                if name in examples.DISCRIMINATORS:
                    value[examples.DISCRIMINATORS[name]] = step[0].upper() + step[1:]
            self.slots.setdefault((id(value), step), value)
            if isinstance(value, dict) and key not in value:
                value[key] = self.example(child, child_name, path[:at + 1])
            if at + 1 == len(path):
                return value, key, child, child_name
            value, schema, name = value[key], child, child_name

    def slot(self, items, name, path, make):
        """The index of the item to descend into. Members that exclude each other get an item each."""
        member = path[-1] if name in examples.ONE_OF and path[-1] not in examples.ONE_OF[name] and path[-1] != ITEM else None
        if not items:
            items.append(make())
        owners = self.slots.setdefault((id(items), "owners"), [])
        if member is not None and member not in owners:
            owners.append(member)
            if len(owners) > len(items):
                items.append(json.loads(numbered(json.dumps(make()), -len(owners))))
        return owners.index(member) if member else 0

    def marker(self, render):
        self.markers.append(render)
        return f"@{len(self.markers) - 1}@"

    def grow(self, field, size):
        """Returns the bytes that each unit of `size` adds."""
        if field.variant:
            return self.grow_variant(field, size)
        parent, key, schema, _ = self.locate(field.path)
        if field.shape == "string":
            if size == 0:
                return 1
            before, unit, after = examples.padding_for(field.path, str(self.values.get(field.path, parent[key])), schema)
            rest = max(size - len(numbered(before + after, 0)), len(unit))
            parent[key] = self.marker(lambda: json.dumps(numbered(before, 0) + unit * (rest // len(unit)) + after))
            return 1
        item = json.dumps(self.example(*self.kind.child(schema, ITEM), field.path + (ITEM,)), separators=(",", ":"))
        if field.shape == "map":
            item = f'"{examples.key_for(field.path)}":{item}'
        return self.repeat(parent[key], item, size - len(parent[key]))

    def grow_variant(self, field, size):
        self.root.get("spec", {}).update(examples.VARIANT_SPECS.get(field.variant, {}))
        parent = self.root
        for at, step in enumerate(field.path[:-1]):
            parent = parent[0] if step == ITEM else parent.setdefault(step, [{}] if field.path[at + 1] == ITEM else {})
        first, item = examples.VARIANTS[field.variant][2]
        container = parent.setdefault(field.path[-1], type(first)())
        container.extend(copy.deepcopy(first)) if isinstance(first, list) else container.update(copy.deepcopy(first))
        return self.repeat(container, item, size)

    def repeat(self, container, item, count):
        if count > 0:
            marker = self.marker(lambda: repeated(item, count))
            container.append(marker) if isinstance(container, list) else container.update({marker: "@"})
        return len(numbered(item, 1)) + 1

    def build(self, sizes):
        """`sizes` has the number of items or characters of each field."""
        for path in self.added:
            if ITEM not in path or any(field.path[:path.index(ITEM)] == path[:path.index(ITEM)] for field in sizes):
                self.locate(path)
        for path in sorted((field.path for field in sizes if not field.variant), key=len):
            self.locate(path)
        for path, value in self.values.items():
            parent, key, _, _ = self.locate(path)
            parent[key] = value
        self.unit_bytes = {field: self.grow(field, sizes[field]) for field in sorted(sizes, key=lambda field: -len(field.path))}
        text = numbered(json.dumps(self.root, separators=(",", ":")), 0)
        return re.sub(r'"@(\d+)@"(?::"@")?', lambda found: self.markers[int(found[1])](), text)
