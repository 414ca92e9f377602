# SPDX-License-Identifier: GPL-2.0-or-later
"""Sets each field of each type to its zero value, to null, to nothing and to a wrong value, and compares what both servers would store.

zero_values.py ENCODER [KIND,KIND...]

The types come from upstream's OpenAPI documents, and the objects around them from examples.yaml. Each variant is sent as a dry run,
in JSON and in the protobuf that client-go makes of it. ENCODER is the program of tests/client-go.
"""
import base64
import collections
import copy
import json
import os
import re
import subprocess
import sys

import yaml

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import api_client  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
PORTS = {"upstream": 7443, "Coracle": 6443}
JSON, PROTOBUF = "application/json", "application/vnd.kubernetes.protobuf"
ABSENT = "absent"
ATTEMPTS = 2  # places in which a variant is tried, until upstream accepts it
SCALARS = {"Time": [], "MicroTime": [], "Quantity": ["0"], "IntOrString": [0, ""], "RawExtension": [{}], "FieldsV1": [{}], "JSON": [],
           "JSONSchemaPropsOrArray": [{}], "JSONSchemaPropsOrBool": [False], "JSONSchemaPropsOrStringArray": []}
ZEROS = {"string": "", "integer": 0, "number": 0, "boolean": False, "array": [], "object": {}}
WRONG_TEXT = "../Not valid!"
SET_BY_SERVER = ("uid", "resourceVersion", "creationTimestamp", "managedFields")
BY_CHANCE = [(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"), (r"(?!2001)\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
             (r"kube-api-access-\w+", "TOKEN"), (r"10\.43\.\d+\.\d+", "ADDRESS"), (r'(odePort": ?)3\d{4}', r"\g<1>30000")]

CONTEXT = api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"]))
APIS = {server: api_client.Api(CONTEXT, timeout=120) for server in PORTS}


def send(server, method, path, body=b"", sends=JSON, accepts=JSON):
    api_client.PORT = PORTS[server]
    try:
        return APIS[server].request(method, path, body, [("content-type", sends), ("accept", accepts)])
    except EOFError:
        if server != "upstream":
            raise
        return api_client.Answer(500, [], b"panic: closed the connection")  # as for selectableFields without a schema


class Types:
    """Upstream's schemas."""

    def __init__(self):
        self.schemas, self.loaded = {}, set()

    def of_kind(self, root, example):
        if root not in self.loaded:
            self.loaded.add(root)
            self.schemas.update(send("upstream", "GET", "/openapi/v3" + root).json()["components"]["schemas"])
        group, _, version = example["apiVersion"].rpartition("/")
        wanted = {"group": group, "version": version, "kind": example["kind"]}
        return next({"$ref": name} for name, each in self.schemas.items() if wanted in each.get("x-kubernetes-group-version-kind", []))

    @staticmethod
    def name(schema):
        return schema.get("allOf", [schema])[0].get("$ref", "").rpartition("/")[2]

    def resolve(self, schema):
        return self.schemas.get(self.name(schema), schema)

    def zeros(self, schema):
        short = self.name(schema).rpartition(".")[2]
        return SCALARS[short] if short in SCALARS else [ZEROS[self.resolve(schema)["type"]]]

    def wrong(self, schema):
        """Values of the right type that hardly any rule allows."""
        short, schema = self.name(schema).rpartition(".")[2], self.resolve(schema)
        if short in SCALARS:
            return {"Quantity": ["-1"], "IntOrString": [-1, WRONG_TEXT]}.get(short, [])
        if schema.get("type") == "array":
            return [[each] for each in self.wrong(schema["items"])]
        if schema.get("additionalProperties"):
            return [{WRONG_TEXT: each} for each in self.wrong(schema["additionalProperties"])]
        return [] if schema.get("format") == "byte" else {"string": [WRONG_TEXT], "integer": [-1]}.get(schema.get("type"), [])

    def below(self, schema, key):
        schema = self.resolve(schema)
        return schema.get("properties", {}).get(key) or schema.get("items") or schema.get("additionalProperties") or {}

    def places(self, schema, value, path=()):
        """Yields (path, type) for each object in the value."""
        if "properties" in self.resolve(schema):
            yield path, self.name(schema)
        if isinstance(value, (dict, list)):
            for key, child in value.items() if isinstance(value, dict) else enumerate(value):
                yield from self.places(self.below(schema, key), child, (*path, key))

    def reachable(self, schema, found):
        name = self.name(schema)
        if name in found:
            return
        schema = self.resolve(schema)
        if name and "properties" in schema:
            found.add(name)
        for each in [*schema.get("properties", {}).values(), schema.get("items"), schema.get("additionalProperties")]:
            if each:
                self.reachable(each, found)

    def differences(self, schema, upstream, own, path="", required=False):
        """Go writes null for nil, and zeros for what is no pointer. Only a required field must be spelled out."""
        if upstream in (None, ABSENT) and own in (None, ABSENT) or upstream is None and own in ([], {}):
            return []
        if own == ABSENT and not required and schema.get("default", ABSENT) in (0, "", {}):
            own = schema["default"]
        if isinstance(upstream, dict) and isinstance(own, dict):
            needed = self.resolve(schema).get("required", [])
            return [line for key in sorted({*upstream, *own}) for line in self.differences(
                self.below(schema, key), upstream.get(key, ABSENT), own.get(key, ABSENT), f"{path}.{key}", key in needed)]
        if isinstance(upstream, list) and isinstance(own, list) and len(upstream) == len(own):
            return [line for pair in zip(upstream, own) for line in self.differences(self.below(schema, 0), *pair, path + "[]")]
        return [] if upstream == own else [f"{path}: upstream {json.dumps(upstream)[:100]}, Coracle {json.dumps(own)[:100]}"]


def root_of(example):
    return ("/apis/" if "/" in example["apiVersion"] else "/api/") + example["apiVersion"]


def collection_of(example):
    served = send("upstream", "GET", root_of(example)).json()["resources"]
    found = next(each for each in served if each["kind"] == example["kind"] and "/" not in each["name"])
    return root_of(example) + ("/namespaces/examples/" if found["namespaced"] else "/") + found["name"]


def variant(example, path, field, value):
    changed = place = copy.deepcopy(example)
    for key in path:
        place = place[key]
    if value == ABSENT:
        return changed if place.pop(field, ABSENT) != ABSENT else None
    place[field] = value
    return changed


def wire_field(number, content):
    head, size = [number << 3 | 2], len(content)
    while size >= 128:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes([*head, size]) + content


def with_identity(envelope, uid, version):
    """Protobuf's readers merge a second metadata into the first."""
    type_end = 6 + envelope[5]
    length_end = next(at for at in range(type_end + 1, len(envelope)) if envelope[at] < 128)
    metadata = wire_field(1, wire_field(5, uid.encode()) + wire_field(6, version.encode()))
    return envelope[:type_end] + wire_field(2, envelope[length_end + 1:] + metadata)


class Trial:
    """Varies one part of an example: all but its status by a create, or `part` by an update of a subresource."""

    def __init__(self, run, example, path, part=()):
        self.run, self.example, self.path, self.part = run, example, path, part
        self.schema = run.types.of_kind(root_of(example), example)
        self.metadata, self.encodings = {}, set()

    def encode(self, body, sends):
        """If client-go is too old for a new object, upstream encodes it, which also fills in its defaults."""
        if sends == JSON:
            return json.dumps(body).encode()
        encoded = self.run.encode(body)
        if encoded or self.part:
            return encoded
        answer = send("upstream", "POST", self.path + "?dryRun=All", body, JSON, PROTOBUF)
        return answer.body if answer.status == 201 else b""

    def update(self, server, body, sends, accepts=JSON):
        while True:
            if server not in self.metadata:
                self.metadata[server] = send(server, "GET", self.path.rpartition("/")[0]).json()["metadata"]
                self.metadata[server].pop("managedFields", None)
            encoded = self.encode({**body, "metadata": self.metadata[server]}, sends)
            answer = send(server, "PUT", self.path + "?dryRun=All", encoded, sends, accepts)
            if answer.status != 409:
                return answer
            del self.metadata[server]

    def stored(self, answer):
        text = answer.body.decode()
        for pattern, instead in BY_CHANCE:
            text = re.sub(pattern, instead, text)
        found = json.loads(text)
        for key in SET_BY_SERVER:
            found["metadata"].pop(key, None)
        return {self.part[0]: found.get(self.part[0], {})} if self.part else found

    def compare(self, body, sends):
        """Returns whether upstream accepts the object, and the differences; None if Coracle refuses it by name."""
        encoded = self.encode(body, sends)
        if not encoded or encoded in self.encodings:
            return False, []
        self.encodings.add(encoded)
        upstream, own = (self.update(server, body, sends) if self.part else send(server, "POST", self.path + "?dryRun=All", encoded, sends)
                         for server in PORTS)
        self.run.counts[sends] += 1
        if "not supported by Coracle" in own.message and own.status == 422:
            return upstream.status < 300, None
        if upstream.status >= 300:
            return False, [] if own.status >= 300 else [f"only upstream refuses it: {upstream.message.partition(': ')[2][:160]}"]
        if own.status >= 300:
            return True, [f"only Coracle refuses it: {own.message[:200]}"]
        for line in self.compare_answers(body, own.json()) if sends == JSON else []:
            print(f"{self.example['kind']}, Coracle's answer in protobuf: {line}", flush=True)
            self.run.counts["unexpected"] += 1
        return True, self.run.types.differences(self.schema, self.stored(upstream), self.stored(own))

    def compare_answers(self, body, text):
        """Upstream must read the same object from Coracle's answers in JSON and in protobuf."""
        method, path = "PUT" if self.part else "POST", self.path + "?dryRun=All"
        binary = self.update("Coracle", body, JSON, PROTOBUF) if self.part else send("Coracle", method, path, body, JSON, PROTOBUF)
        if not binary.body.startswith(b"k8s\0"):
            return [f"it is {binary.body[:2000]}"]
        identity = {key: self.metadata["upstream"][key] if self.part else "" for key in ("uid", "resourceVersion")}
        text["metadata"].update(identity)
        read = [send("upstream", method, path, text),
                send("upstream", method, path, with_identity(binary.body, *identity.values()), PROTOBUF)]
        if max(each.status for each in read) >= 300:
            return [] if read[0].status == read[1].status else [f"upstream refuses only one: {read[0].message}{read[1].message}"]
        self.run.counts["answers"] += 1
        return self.run.types.differences(self.schema, *map(self.stored, read))

    def vary_all(self):
        title = f"{self.example['kind']}/{self.example['metadata']['name']}"
        accepted, usual = self.compare(self.example, JSON)
        if not accepted:
            return self.run.report(title, [f"upstream does not accept the example {usual}"])
        if usual is None:
            print(f"not compared: {title} is refused by name")
            return self.run.refused.update(name for _, name in self.run.types.places(self.schema, self.example))
        self.run.report(title, usual)
        binary = self.compare(self.example, PROTOBUF)[1] or []
        self.run.report(title + " in protobuf", [line for line in binary if line not in usual])
        for path, name in self.run.types.places(self.schema, self.example):
            if path[:len(self.part)] == self.part and (self.part or path[:1] != ("status",)):
                self.run.varied.add(name)
                for field, schema in self.run.types.schemas[name]["properties"].items():
                    if path or field not in ("apiVersion", "kind", "metadata"):
                        values = [*self.run.types.zeros(schema), None, ABSENT, *self.run.types.wrong(schema)]
                        self.vary(path, name, field, values, usual + binary)

    def vary(self, path, name, field, values, usual):
        for value in values:
            title = f"{'.'.join(name.split('.')[-3:])}.{field}={value if value == ABSENT else json.dumps(value)}"
            body = variant(self.example, path, field, value) if self.run.attempts[title] < ATTEMPTS else None
            if body is None:
                continue
            accepted, lines = self.compare(body, JSON)
            lines = lines or []
            self.run.attempts[title] += ATTEMPTS if accepted else 1
            self.run.report(title, [line for line in lines if line not in usual])
            if value is not None:  # which has the encoding of absence
                binary = self.compare(body, PROTOBUF)[1] or []
                self.run.report(title + " in protobuf", [line for line in binary if line not in usual + lines])


class Run:
    def __init__(self, encoder):
        self.encoder = subprocess.Popen([encoder, "encode"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.types, self.counts, self.attempts = Types(), collections.Counter(), collections.Counter()
        self.varied, self.refused, self.reachable, self.laxer = set(), set(), set(), set()
        with open(os.path.join(HERE, "zero_values_known.txt"), encoding="utf-8") as known:
            self.known = [re.compile(line.rstrip("\n")) for line in known if line.strip() and not line.startswith("#")]
        self.excused = {pattern: set() for pattern in self.known if "only upstream refuses" in pattern.pattern}

    def encode(self, body):
        print(json.dumps(body), file=self.encoder.stdin, flush=True)
        return base64.b64decode(self.encoder.stdout.readline())

    def report(self, title, lines):
        for line in (f"{title}: {each}" for each in lines):
            refused = "only upstream refuses" in line  # which a pattern must say, so that none covers it by chance
            matching = {each for each in self.known if each.search(line) and (not refused or "only upstream refuses" in each.pattern)}
            is_known = bool(matching)
            if refused:
                for pattern in matching:
                    self.excused[pattern].add(title.partition("=")[0])
                self.laxer.add(title.partition("=")[0])
            self.counts["known" if is_known else "unexpected"] += 1
            if not is_known:
                print(line, flush=True)

    def try_example(self, example, ephemeral):
        collection, bare = collection_of(example), {key: value for key, value in example.items() if key != "status"}
        Trial(self, bare, collection).vary_all()
        self.types.reachable(self.types.of_kind(root_of(example), example), self.reachable)
        if "status" not in example:
            return
        path = f"{collection}/{example['metadata']['name']}"
        if [send(server, "POST", collection, bare).status for server in PORTS] != [201, 201]:  # the create has reported why
            self.refused.update(name for _, name in self.types.places(self.types.of_kind(root_of(example), example), example))
        else:
            Trial(self, example, path + "/status", ("status",)).vary_all()
            if path.endswith("/pods/a"):
                debugged = variant(bare, ("spec",), "ephemeralContainers", ephemeral)
                Trial(self, debugged, path + "/ephemeralcontainers", ("spec", "ephemeralContainers")).vary_all()
        for server in PORTS:
            send(server, "DELETE", path)


def main(encoder, kinds=""):
    with open(os.path.join(HERE, "examples.yaml"), encoding="utf-8") as file:
        examples = json.loads(json.dumps(yaml.safe_load(file)))  # aliases become copies
    for server in PORTS:
        send(server, "POST", "/api/v1/namespaces", {"metadata": {"name": "examples"}})
        send(server, "POST", "/api/v1/namespaces/examples/serviceaccounts", {"metadata": {"name": "default"}})
    run = Run(encoder)
    for example in examples["objects"]:
        if not kinds or example["kind"] in kinds.split(","):
            run.try_example(example, examples["ephemeralContainers"])
    for name in sorted(run.reachable - run.varied - run.refused) if not kinds else []:
        run.report(name, ["no example has this type"])
    for pattern, excused in run.excused.items():
        if len(excused) > 1 or not (excused or kinds):
            print(f"zero_values_known.txt: {pattern.pattern} must excuse exactly one field, not {len(excused)}")
            run.counts["unexpected"] += 1
    fields, counts = sum(len(run.types.schemas[name]["properties"]) for name in run.varied), run.counts
    print(f"zero-values: {fields} fields of {len(run.varied)} types, {counts[JSON]} objects in JSON and {counts[PROTOBUF]} in protobuf; "
          f"{counts['answers']} answers in protobuf; "
          f"{len(run.refused - run.varied)} types refused by name, {len(run.laxer)} fields that only upstream refuses, "
          f"{counts['known']} known differences, {counts['unexpected']} others"
          + ("" if counts["unexpected"] else " ok"))
    return 1 if counts["unexpected"] else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
