# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends seeded random sequences of writes by several managers to both servers, and compares status, object and managedFields.

field_managers.py [FIRST_SEED [SEEDS]]
"""
import copy
import json
import os
import random
import sys
import time

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import api_client  # noqa: E402

STEPS = 10
PORTS = {"upstream": 7443, "Coracle": 6443}
TEXT = {"type": "string"}
ITEM = {"type": "object", "required": ["name"], "properties": {"name": TEXT, "a": TEXT, "b": TEXT}}
PART = {"type": "object", "properties": {
    "replicas": {"type": "integer"}, "mode": {**TEXT, "default": "x"}, "map": {"type": "object", "additionalProperties": TEXT},
    "nested": {"type": "object", "properties": {"a": TEXT, "b": TEXT}}, "atomic": {"type": "array", "items": TEXT},
    "set": {"type": "array", "items": TEXT, "x-kubernetes-list-type": "set"},
    "items": {"type": "array", "items": ITEM, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}}}
DEFINITION = {"metadata": {"name": "gauges.example.com"}, "spec": {
    "group": "example.com", "scope": "Namespaced", "names": {"plural": "gauges", "kind": "Gauge"},
    "versions": [{"name": "v1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": PART, "status": PART}}},
                  "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas",
                                                           "statusReplicasPath": ".status.replicas"}}}]}}


class Bodies:
    """Objects from a few names and values, so that managers often meet."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def word(self):
        return self.random.choice("xy")

    def names(self):
        return self.random.sample("abc", self.random.randint(1, 3))

    def map(self):
        return {name: self.word() for name in self.names()}

    def some(self, **members):
        return {name: value for name, value in members.items() if self.random.random() < 0.6}

    def part(self):
        return {"replicas": self.random.randint(1, 2), **self.some(
            mode=self.word(), map=self.map(), nested={self.random.choice("ab"): self.word()}, atomic=self.names(), set=self.names(),
            items=[{"name": name, **self.some(a=self.word(), b=self.word())} for name in self.names()])}

    def container(self, name):
        return {"name": name, "image": self.word(), "resources": {"limits": {"cpu": str(self.random.randint(1, 2))}}, **self.some(
            args=self.names(), env=[{"name": each, "value": self.word()} for each in self.names()],
            ports=[{"containerPort": self.random.randint(80, 81)}])}

    def template(self):
        return {"metadata": {"labels": {"app": "a", **self.map()}}, "spec": {
            "containers": [self.container(name) for name in self.names()], **self.some(nodeSelector=self.map(), hostname=self.word())}}

    def make(self, kind, name):
        content = {
            "ConfigMap": lambda: self.some(data=self.map()),
            "Gauge": lambda: {"spec": self.part(), "status": self.part()},
            "Deployment": lambda: {"spec": {"paused": True, "selector": {"matchLabels": {"app": "a"}}, "template": self.template(),
                                            "replicas": self.random.randint(1, 2), **self.some(minReadySeconds=self.random.randint(1, 2))}},
        }[kind]()
        return {"apiVersion": KINDS[kind][0], "kind": kind, "metadata": {"name": name, **self.some(labels=self.map())}, **content}


KINDS = {"ConfigMap": ("v1", "configmaps", []), "Gauge": ("example.com/v1", "gauges", ["/status", "/scale"]),
         "Deployment": ("apps/v1", "deployments", ["/scale"])}


def send(server, method, path, body=b"", content_type="application/json"):
    api_client.PORT = PORTS[server]
    return APIS[server].request(method, path, body, [("content-type", content_type)])


def without_stale(fields):
    """Upstream may leave a manager the empty `resources` of a container. Returns None if nothing else is owned."""
    if not fields:
        return fields
    kept = {key: without_stale(below) for key, below in fields.items() if key != "f:resources" or "f:cpu" in json.dumps(below)}
    return {key: below for key, below in kept.items() if below is not None} or None


def comparable(answer):
    """Without what differs by chance, and without what the Deployment controller writes."""
    if answer.status != 200:
        return answer.status
    found = answer.json()
    managers = {f"{entry['manager']} {entry['operation']} {entry.get('subresource', '')}": without_stale(entry["fieldsV1"])
                for entry in found["metadata"].get("managedFields", []) if entry["manager"] != "kube-controller-manager"}
    found["metadata"] = {"labels": found["metadata"].get("labels"), "managedFields": {name: own for name, own in managers.items() if own}}
    if found["kind"] == "Deployment":
        del found["status"]
    return found


def differences(left, right, path=""):
    if isinstance(left, dict) and isinstance(right, dict):
        return [line for key in sorted({*left, *right})
                for line in differences(left.get(key, "absent"), right.get(key, "absent"), f"{path}/{key}")]
    return [] if left == right else [f"{path}: upstream {json.dumps(left)}, Coracle {json.dumps(right)}"]


def next_write(bodies, kind, name, step):
    """(method, subresource and query, body, content type)

    Two writes are left out, in which upstream takes a field from its manager although the field stays as it is: a scale to the
    present number, and a write to a custom resource's status with other labels.
    """
    choose = bodies.random.choice
    body = bodies.make(kind, name)
    subresource = choose(["", "", "", ""] + KINDS[kind][2])
    target = f"{subresource}?fieldManager={choose(['ann', 'bob', 'eve'])}"
    if subresource == "/scale":
        return "PATCH", target, {"spec": {"replicas": 3 + step}}, "application/merge-patch+json"
    way = choose(["apply", "apply", "force", "force", "put", "merge", "json", "merge" if kind == "Gauge" else "strategic-merge"])
    if subresource == "/status":
        way = "merge" if way in ("put", "json") else way
        body["metadata"].pop("labels", None)
    if way in ("apply", "force"):
        return "PATCH", target + ("&force=true" if way == "force" else ""), body, "application/apply-patch+yaml"
    if way == "json":
        return "PATCH", target, [{"op": "add", "path": "/metadata/labels", "value": bodies.map()}], "application/json-patch+json"
    return ("PUT", target, body, "application/json") if way == "put" else ("PATCH", target, body, f"application/{way}-patch+json")


def run_seed(seed):
    bodies = Bodies(seed)
    kind = list(KINDS)[seed % len(KINDS)]
    version, plural, _ = KINDS[kind]
    collection = f"/{'apis' if '/' in version else 'api'}/{version}/namespaces/default/{plural}"
    name = f"seed-{seed}"
    path = f"{collection}/{name}"
    writes = [("POST", collection + "?fieldManager=ann", bodies.make(kind, name), "application/json")] * (seed % 2)
    writes += [(method, path + target, *rest) for method, target, *rest in (next_write(bodies, kind, name, n) for n in range(STEPS))]
    for step, (method, target, body, content_type) in enumerate(writes):
        seen = {}
        for server in PORTS:
            own = copy.deepcopy(body)
            if method == "PUT" and kind == "Gauge":  # a custom resource needs its version
                own["metadata"]["resourceVersion"] = send(server, "GET", path).json()["metadata"].get("resourceVersion", "1")
            status = send(server, method, target, own, content_type).status
            seen[server] = {"status": status, "object": comparable(send(server, "GET", path))}
        if seen["upstream"]["status"] == 422 and kind == "Gauge" and "apply" in content_type:
            lines = []  # where an apply empties a list or map, upstream makes it null and then refuses that
            break
        lines = differences(*seen.values())
        if lines:
            print(f"seed {seed}, step {step}: {method} {target} {content_type} {json.dumps(body)}", *lines, sep="\n  ")
            break
    for server in PORTS:
        send(server, "DELETE", path)
    return not lines


CONTEXT = api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"]))
APIS = {server: api_client.Api(CONTEXT, timeout=120) for server in PORTS}

if __name__ == "__main__":
    first, count = [int(each) for each in sys.argv[1:]] + [0, 60][len(sys.argv) - 1:]
    for each in PORTS:
        send(each, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", DEFINITION)
        while send(each, "GET", "/apis/example.com/v1/gauges").status == 404:
            time.sleep(0.2)
    agreed = sum(run_seed(seed) for seed in range(first, first + count))
    print(f"field-managers: {agreed} of {count} sequences agree" + (" ok" if agreed == count else ""))
    sys.exit(agreed != count)
