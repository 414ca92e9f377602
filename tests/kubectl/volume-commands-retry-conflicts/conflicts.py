# SPDX-License-Identifier: GPL-2.0-or-later
"""A replicated volume changes between a command's read and its write: conflicts.py CORACLE KUBECONFIG WORK

The API is a mock, which places that change exactly and needs no DRBD. tests/replication runs the commands on real nodes."""
import http.server
import json
import re
import ssl
import subprocess
import sys
import threading
from pathlib import Path

CORACLE, KUBECONFIG, WORK = sys.argv[1:]
ANNOTATION = "coracle.io/replication"


class Cluster:
    """Only node a has a current replica, and it is down. Another writer precedes each of the first `conflicts` patches."""

    def __init__(self, conflicts, node_returns, transfer):
        self.conflicts, self.node_returns, self.transfer = conflicts, node_returns, transfer
        self.version = 10
        self.ready = {"a": False, "b": True, "c": True}
        self.record = {"format": 1, "index": 0, "revision": 0, "replicas": [
            {"node": "a", "id": 1, "current": True, "session": "a1"}, {"node": "b", "id": 2, "current": False, "session": "b1"}]}
        self.written = None

    def get(self, path):
        if self.written and self.written.get("needsImport"):
            return 403, {"message": "the mock creates no replicas"}
        if "/persistentvolumeclaims/" in path:
            return 200, {"spec": {"volumeName": "volume"}, "status": {"phase": "Bound"}}
        if "/persistentvolumes/" in path:
            metadata = {"name": "volume", "resourceVersion": str(self.version), "annotations": {ANNOTATION: json.dumps(self.record)}}
            if self.transfer:
                metadata["annotations"]["coracle.io/transfer"] = json.dumps(self.transfer)
            return 200, {"metadata": metadata, "spec": {"csi": {"driver": "replicated.coracle.io"}}}
        if path == "/api/v1/nodes":
            return 200, {"items": [
                {"metadata": {"name": name, "annotations": {ANNOTATION: "available"}},
                 "status": {"conditions": [{"type": "Ready", "status": str(ready)}]}} for name, ready in self.ready.items()]}
        return 200, {}

    def patch(self, metadata):
        if self.conflicts > 0:
            self.conflicts -= 1
            self.version += 1
            self.record["revision"] += 1
            self.ready["a"] = self.node_returns
        if metadata["resourceVersion"] != str(self.version):
            return 409, {"message": "the object has been modified"}
        self.written = self.record = json.loads(metadata["annotations"][ANNOTATION])
        return 200, {}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.respond(*self.server.cluster.get(self.path.partition("?")[0]))

    def do_PATCH(self):
        self.respond(*self.server.cluster.patch(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["metadata"]))

    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{WORK}/data/pki/server.crt", f"{WORK}/data/pki/server.key")
server.socket = context.wrap_socket(server.socket, server_side=True)
threading.Thread(target=server.serve_forever, daemon=True).start()
kubeconfig = Path(WORK, "conflicts", "admin.kubeconfig")
kubeconfig.parent.mkdir(exist_ok=True)
kubeconfig.write_text(re.sub(r'https://[^\s"]+', f"https://127.0.0.1:{server.server_port}", Path(KUBECONFIG).read_text()))


def run(command, expected_output, conflicts, node_returns=False, transfer=None):
    """Returns the record that the command wrote."""
    server.cluster = Cluster(conflicts, node_returns, transfer)
    on_device = ["--data-dir", kubeconfig.parent]  # With --kubeconfig, it would ask a server to run the command.
    result = subprocess.run([CORACLE, "volume", *command.split(), "--force", *on_device], capture_output=True, text=True)
    assert expected_output in result.stdout + result.stderr, result
    return server.cluster.written


record = run("import data /dev/null", "the mock creates no replicas", conflicts=2)
assert record["revision"] == 2 and record["needsImport"], record
record = run("move data --to b", "is now the current one", conflicts=2)
assert record["revision"] == 2 and [replica["current"] for replica in record["replicas"]] == [False, True], record
assert run("move data --to b", "follows its Pod", conflicts=1, node_returns=True) is None, "the writes of node a were given up"
assert run("move data --to b", "has been modified", conflicts=100) is None
moving = {"kind": "Move", "phase": "Copying", "id": "01", "from": "b", "to": "c"}
assert run("move data --to b", "has been modified", conflicts=100, transfer=moving) is None
