# SPDX-License-Identifier: GPL-2.0-or-later
"""The requests that every identity sends: each verb on each served resource and subresource. All writes are dry runs."""
import dataclasses

import fixtures
from servers import MERGE, SETS

NOTE = {"metadata": {"annotations": {"example.com/probe": "x"}}}
CONNECTING = ("attach", "exec", "log", "portforward", "proxy")
PATHS = """/ /api /api/v1 /apis /apis/apps /apis/apps/v1 /version /healthz /healthz/ping /livez /livez/ping /readyz /readyz/ping /metrics
    /metrics/slis /openapi/v2 /openapi/v3 /.well-known/openid-configuration /openid/v1/jwks /logs/
    /debug/pprof/ /flagz /statusz /other""".split()


@dataclasses.dataclass
class Probe:
    subject: str
    action: str  # one word
    method: str
    path: str
    body: object = None
    headers: dict = None
    valid: bool = False  # a cluster administrator must succeed with it: proves that it reaches admission

    def send(self, client):
        dry_run = "" if self.method == "GET" else ("&" if "?" in self.path else "?") + "dryRun=All"
        return client.send(self.method, self.path + dry_run, self.body, self.headers)


def current(server, path, otherwise):
    return server.root.must("GET", path, accept=[404]) or otherwise


def object_probes(server, resource, subject, namespace, body):
    collection, name = resource.collection(namespace), body["metadata"].get("name", namespace)
    path, selector = f"{collection}/{name}", f"fieldSelector=metadata.name%3D{name}"
    stored = "name" in body["metadata"] and resource.kind != "Binding"
    yield Probe(subject, "get", "GET", path, valid=stored)
    yield Probe(subject, "list", "GET", collection, valid=stored)
    yield Probe(subject, "watch", "GET", f"{collection}?watch=1")
    yield Probe(subject, "list-by-name", "GET", f"{collection}?{selector}")
    yield Probe(subject, "watch-by-name", "GET", f"{collection}?watch=1&{selector}")
    yield Probe(subject, "create", "POST", collection, body, valid=stored)
    yield Probe(subject, "update", "PUT", path, current(server, path, body) if stored else body, valid=stored)
    yield Probe(subject, "patch", "PATCH", path, NOTE, MERGE, valid=stored)
    applied = resource.complete(NOTE, name)
    yield Probe(subject, "apply", "PATCH", f"{path}?fieldManager=probe", applied, {"Content-Type": "application/apply-patch+yaml"}, stored)
    yield Probe(subject, "delete", "DELETE", path, valid=stored)
    yield Probe(subject, "deletecollection", "DELETE", f"{collection}?{selector}")


def subresource_probes(server, resource, subresource, subject, namespace, name, posted):
    parent = f"{resource.collection(namespace)}/{name}"
    path = f"{parent}/{subresource}"
    updated = posted is None and subresource not in CONNECTING
    body = current(server, path if subresource == "scale" else parent, {}) if updated else posted
    yield Probe(subject, "get", "GET", path)
    yield Probe(subject, "create", "POST", path, body, valid=posted is not None)
    yield Probe(subject, "update", "PUT", path, body, valid=updated)
    yield Probe(subject, "patch", "PATCH", path, {}, MERGE)
    yield Probe(subject, "delete", "DELETE", path)


def resource_probes(server, resources):
    for place, namespace in SETS.items():
        stored, unstored = fixtures.stored_objects(namespace), fixtures.unstored_bodies(namespace)
        for resource in resources:
            version = resource.prefix.split("/")[-1]
            title = resource.name + ("" if version == "v1" else f"@{version}")
            if resource.name in stored:
                body = resource.complete(stored[resource.name], namespace)
            else:
                body = resource.complete(unstored[resource.name])  # KeyError: a new resource needs a line in fixtures.py
            yield from object_probes(server, resource, f"{title}:{place}", namespace, body)
            for subresource in resource.subresources:
                yield from subresource_probes(server, resource, subresource, f"{title}/{subresource}:{place}", namespace,
                                              body["metadata"]["name"], unstored.get(f"{resource.name}/{subresource}"))
            if resource.namespaced and place == "own":
                yield Probe(f"{title}:all", "list", "GET", resource.collection(""))
                yield Probe(f"{title}:all", "watch", "GET", resource.collection("") + "?watch=1")


def path_probes():
    for path in PATHS:
        yield Probe(path, "get", "GET", path)
        yield Probe(path, "post", "POST", path)
