#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""bundle_server.py ADDRESS DIRECTORY: serves NAME.raucb on port 8000, also as the artifact firmware:NAME of a private registry.
It prints the offset of each download, and stalls halfway while the directory has a file `stall`."""
import base64
import hashlib
import http.server
import json
import socket
import socketserver
import sys
import time
from pathlib import Path

DIRECTORY = Path(sys.argv[2])


def content_of(path):
    for file in DIRECTORY.glob("*.raucb"):
        data = file.read_bytes()
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        if path in ("/" + file.name, "/v2/firmware/blobs/" + digest):
            return data
        if path == "/v2/firmware/manifests/" + file.stem:
            return json.dumps({"schemaVersion": 2, "layers": [{"digest": digest, "size": len(data)}]}).encode()
    return None


class Handler(http.server.BaseHTTPRequestHandler):
    def begin(self, status, size, headers):
        self.send_response_only(status)
        for name, value in {"Content-Length": size, "Connection": "close", **headers}.items():
            self.send_header(name, value)
        self.end_headers()

    def do_GET(self):
        path = self.path.partition("?")[0]
        if path.startswith("/v2/") and self.headers["Authorization"] != "Basic " + base64.b64encode(b"fleet:secret").decode():
            return self.begin(401, 0, {"WWW-Authenticate": 'Basic realm="test"'})
        data = content_of(path)
        if data is None:
            return self.begin(404, 0, {})
        first, last = self.headers.get("Range", "bytes=0-").removeprefix("bytes=").split("-")
        first, last = int(first), int(last or len(data) - 1)
        body = data[first:last + 1]
        self.begin(206 if self.headers["Range"] else 200, len(body), {"Content-Range": f"bytes {first}-{last}/{len(data)}"})
        self.wfile.write(body[:len(body) // 2])
        if len(body) > 1 and "manifests" not in path:
            print(first, flush=True)
            while (DIRECTORY / "stall").exists():
                time.sleep(0.1)
        self.wfile.write(body[len(body) // 2:])


class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
    allow_reuse_address = True


Server((sys.argv[1], 8000), Handler).serve_forever()
