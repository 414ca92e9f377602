# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry that makes an image for any tag, and knows the checksum of each file in it."""
import gzip
import hashlib
import http.server
import io
import json
import os
import random
import tarfile
import threading

OCI = "application/vnd.oci.image."
ADDRESS = ("172.30.0.1", 5000)
ARCHITECTURE = os.environ.get("ARCHITECTURE", "arm64")


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


class Image:
    """Two layers of files with random content."""

    def __init__(self, tag):
        self.name = f"{ADDRESS[0]}:{ADDRESS[1]}/data:{tag}"
        self.blobs, self.layers = {}, {}  # content by digest; checksums by file by diff ID
        chance = random.Random(tag)
        layers = [self.add_layer(chance, number) for number in range(2)]
        config = {"architecture": ARCHITECTURE, "os": "linux", "config": {}, "rootfs": {"type": "layers", "diff_ids": list(self.layers)}}
        self.manifest = json.dumps({"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json", "layers": layers,
                                    "config": self.add_blob("config.v1+json", json.dumps(config).encode())}).encode()

    def add_blob(self, kind, content):
        self.blobs[digest(content)] = content
        return {"mediaType": OCI + kind, "digest": digest(content), "size": len(content)}

    def add_layer(self, chance, number):
        archive, checksums = io.BytesIO(), {}
        with tarfile.open(fileobj=archive, mode="w") as tar:
            for index in range(6):
                content = chance.randbytes(chance.randrange(1, 40_000))
                entry = tarfile.TarInfo(f"file-{number}-{index}")
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))
                checksums[entry.name] = hashlib.md5(content).hexdigest()
        self.layers[digest(archive.getvalue())] = checksums
        return self.add_blob("layer.v1.tar+gzip", gzip.compress(archive.getvalue(), 1, mtime=0))


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        kind, reference = self.path.split("/")[-2:]
        image, content = self.server.image, b"{}"
        if kind == "manifests":
            content = image.manifest
            self.server.pull_began.set()
        elif kind == "blobs":
            content = image.blobs[reference]
        self.send_response(200)
        self.send_header("Content-Type", OCI + "manifest.v1+json" if kind == "manifests" else "application/octet-stream")
        self.send_header("Docker-Content-Digest", digest(content))
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class Registry(http.server.ThreadingHTTPServer):
    """Serves `image`, and sets `pull_began` when a client asks for its manifest."""

    def __init__(self):
        super().__init__(ADDRESS, Handler)
        self.image, self.pull_began = None, threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """Connections break with every power cut."""
