# SPDX-License-Identifier: GPL-2.0-or-later
"""fill.py SERVER RESOURCE FIRST END: creates the objects sFIRST and following in $NS.

Secrets, custom resources and their definitions take about 512 KiB each, Pods 2 KiB."""
import base64
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "cluster"))
from api import Server, context  # noqa: E402

NAMESPACE = f"namespaces/{os.environ['NS']}"
LARGE = base64.b64encode(os.urandom(384 * 1024)).decode()


def definition(name):
    schema = {"type": "object", "description": LARGE, "properties": {"data": {"type": "string"}}}
    return {"metadata": {"name": f"{name}.example.com"},
            "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": name, "kind": "K" + name},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}


def pod(name):
    container = {"name": "c", "image": "none", "env": [{"name": "A", "value": LARGE[:1000]}]}
    return {"metadata": {"name": name, "labels": {"app": "many"}}, "spec": {"nodeSelector": {"no": "node"}, "containers": [container]}}


RESOURCES = {
    "secrets": (f"/api/v1/{NAMESPACE}/secrets", lambda name: {"metadata": {"name": name}, "data": {"release": LARGE}}),
    "pods": (f"/api/v1/{NAMESPACE}/pods", pod),
    "definitions": ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition),
    "customs": (f"/apis/example.com/v1/{NAMESPACE}/s0",
                lambda name: {"apiVersion": "example.com/v1", "kind": "Ks0", "metadata": {"name": name}, "data": LARGE}),
}

server = Server(sys.argv[1], context(), 60)
path, make = RESOURCES[sys.argv[2]]
for number in range(int(sys.argv[3]), int(sys.argv[4])):
    status, answer = server.ask("POST", path, make(f"s{number}"))
    if status != 201:
        sys.exit(f"s{number}: {status} {answer}")
