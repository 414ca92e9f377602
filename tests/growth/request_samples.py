# SPDX-License-Identifier: GPL-2.0-or-later
"""The whole requests from which the fuzzer starts. Writes are dry runs, so that no case changes what the next one finds."""
import dataclasses
import json

import examples
from fields import Builder, numbered
from objects import CORE
from request_parts import AGENT, MAPS, protobuf_field


@dataclasses.dataclass(frozen=True)
class Sample:
    """The parts are text in Latin-1, so that a binary body fits too."""
    method: str
    path: str
    query: str = "pretty=false"
    headers: str = "Accept: application/json, */*;q=0.5\r\nUser-Agent: a/1 (b) c\r\n"
    body: str = ""
    address: tuple = ()  # empty: the API server


def write(method, path, media_type, body, query=""):
    text = body if isinstance(body, str) else json.dumps(body, separators=(",", ":"))
    return Sample(method, path, "dryRun=All&fieldManager=a" + query, f"Content-Type: application/{media_type}\r\n", text)


def read(path, query="pretty=false", **headers):
    lines = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in headers.items())
    return Sample("GET", path, query, lines or Sample.headers)


POD = CORE + "/pods/resident-h2"
CUSTOMS = f"/apis/example.com/v1/namespaces/{examples.NAMESPACE}/customs"
SELECTORS = "labelSelector=a%3Db,c+in+(d,e),!f,g!%3Dh&fieldSelector=metadata.name!%3Da,metadata.namespace%3Db&limit=5"
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
UPGRADE = {"Connection": "keep-alive, Upgrade", "Upgrade": "websocket", "Sec_WebSocket_Version": "13",
           "Sec_WebSocket_Key": "AAAAAAAAAAAAAAAAAAAAAA==", "Sec_WebSocket_Protocol": "v0.channel.k8s.io, v1.channel.k8s.io"}
OPERATIONS = [{"op": "add", "path": "/data/k", "value": "a"}, {"op": "copy", "from": "/data/a", "path": "/data/b"},
              {"op": "test", "path": "/data/a", "value": "b"}, {"op": "move", "from": "/data/b", "path": "/data/c~1d"},
              {"op": "remove", "path": "/data/c~1d"}]
YAML = """apiVersion: v1
kind: ConfigMap
metadata:
  name: source
  labels: &l {a: b, c: "d\\n"}
  annotations: {<<: *l, e: !!str f}
  finalizers:
  - example.com/a  # comment
data:
  k: |
    line
  m: [a, [b], {c: d}, *l]
"""
PROTOBUF = b"k8s\0" + protobuf_field(2, protobuf_field(1, protobuf_field(1, b"a")) + protobuf_field(2, protobuf_field(1, b"k")))
CUSTOM = {"apiVersion": "example.com/v1", "kind": "Custom", "metadata": {"name": "a"},
          "spec": {"list": ["a", "b"], "set": ["a", "b"], "text": "a", "map": {"a": "b", "c": "d"}, "free": {"a": [{"b": [1.5e3, None]}]},
                   "keyed": [{"name": "a"}, {"name": "b"}]}}
MERGED = {"metadata": {"labels": {"a": "b", "c": None}, "$deleteFromPrimitiveList/finalizers": ["a", "b"]},
          "spec": {"$setElementOrder/containers": [{"name": "c"}], "containers": [{"name": "c", "image": "a"}],
                   "tolerations": [{"key": "a", "operator": "Exists"}, {"key": "b", "operator": "Exists"}]}}

FIXED = [
    read(MAPS, SELECTORS), read(MAPS, SELECTORS, Accept=TABLE), read(MAPS, Accept="application/vnd.kubernetes.protobuf"),
    read(MAPS, "watch=1&timeoutSeconds=1&resourceVersion=0&" + SELECTORS), read(MAPS, "continue=eyJ2IjoibWV0YSJ9&limit=1"),
    read(MAPS + "/source", "resourceVersion=1&drop=metadata.managedFields", Accept_Encoding="gzip, br;q=0.5"),
    read(MAPS, Impersonate_User="a", Impersonate_Group="b", Impersonate_Extra_a="b", Impersonate_Uid="c"),
    read(MAPS, Authorization="Bearer eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJhIn0.AAAA"),
    read("/livez", "verbose=1&exclude=etcd&exclude=a"), read("/readyz/etcd"), read("/version"), read("/metrics"),
    read("/apis", Accept="application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList", If_None_Match='"a", "b"'),
    read("/openapi/v3/apis/apps/v1", "hash=a"), read("/openapi/v2"), read("/.well-known/openid-configuration"),
    read("/apis/metrics.k8s.io/v1beta1/pods", SELECTORS),
    read(POD + "/log", "container=c&tailLines=1&sinceTime=2020-01-01T00:00:00Z&timestamps=true"),
    read(POD + "/exec", "stdout=1&command=true&command=a", **UPGRADE), read(POD + "/portforward", "ports=80,81&ports=82", **UPGRADE),
    read("/api/v1/nodes/h2/proxy/healthz/a/../b", "a=b&c=d", X_Forwarded_For="10.0.0.1, 10.0.0.2", Connection="a, b"),
    Sample("GET", "/pods", address=AGENT), Sample("GET", "/metrics/resource", address=AGENT),
    Sample("GET", f"/containerLogs/{examples.NAMESPACE}/resident-h2/c", "tailLines=1&timestamps=true", address=AGENT),
    Sample("GET", f"/exec/{examples.NAMESPACE}/resident-h2/c", "output=1&command=true&command=a", address=AGENT),
    write("PATCH", MAPS + "/source", "json-patch+json", OPERATIONS),
    write("PATCH", MAPS + "/source", "merge-patch+json", {"data": {"k": "\u00e4\n", "a": None}, "b": {"c": [1, {"d": 2}]}}),
    write("PATCH", MAPS + "/source", "apply-patch+yaml", YAML.replace("  m:", "  #"), "&force=true"),
    write("PATCH", POD, "strategic-merge-patch+json", MERGED),
    write("POST", MAPS, "yaml", YAML, "&fieldValidation=Strict"),
    write("POST", MAPS, "vnd.kubernetes.protobuf", PROTOBUF.decode("latin-1")),
    write("POST", CUSTOMS, "json", CUSTOM), write("PATCH", CUSTOMS + "/a", "apply-patch+yaml", CUSTOM),
    write("DELETE", MAPS + "/source", "json", {"dryRun": ["All", "All"], "preconditions": {"uid": "a"}, "propagationPolicy": "Orphan"}),
    write("DELETE", MAPS, "json", {"dryRun": ["All"]}, "&" + SELECTORS),
    write("POST", CORE + "/serviceaccounts/default/token", "json", {"spec": {"audiences": ["a", "b"], "expirationSeconds": 600}}),
    write("POST", POD + "/eviction", "json", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "resident-h2"},
                                              "deleteOptions": {"dryRun": ["All"]}}),
]


def creates(kinds):
    return [write("POST", kind.url, "json", numbered(json.dumps(Builder(kind, [], "h1").root, separators=(",", ":")), 0)) for kind in kinds]
