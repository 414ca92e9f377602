# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry with outages. It has every tag of reg.test/app: BusyBox, and a layer with /www/version and /www/blob."""
import gzip
import hashlib
import io
import json
import random
import re
import tarfile
import threading
import time

from http_server import Handler, serve
from network import LAPTOP
from report import counts
from system import WORK, until

PORT, CHUNK, MEDIA = 5000, 65536, "application/vnd.oci.image."
OUTAGES = ["503", "hang", "cut", "slow", "garbage"]


def blob_of(tag):
    return random.Random(tag).randbytes(300_000)


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Images:
    def __init__(self):
        self.blobs, self.tags, self.lock = {}, {}, threading.Lock()
        with tarfile.open(WORK / "demo.tar") as archive:
            self.config = json.load(archive.extractfile("config.json"))
            self.base = self.add_layer(archive.extractfile("layer.tar").read())

    def add(self, data, kind):
        self.blobs[digest_of(data)] = data
        return {"mediaType": MEDIA + kind, "digest": digest_of(data), "size": len(data)}

    def add_layer(self, tar):
        return self.add(gzip.compress(tar, 1), "layer.v1.tar+gzip")

    def build(self, tag):
        layer = io.BytesIO()
        with tarfile.open(fileobj=layer, mode="w") as tar:
            for name, data in {"www/version": tag.encode(), "www/blob": blob_of(tag)}.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(data)
                tar.addfile(entry, io.BytesIO(data))
        rootfs = {"type": "layers", "diff_ids": self.config["rootfs"]["diff_ids"] + [digest_of(layer.getvalue())]}
        manifest = {"schemaVersion": 2, "mediaType": MEDIA + "manifest.v1+json", "layers": [self.base, self.add_layer(layer.getvalue())],
                    "config": self.add(json.dumps(self.config | {"rootfs": rootfs}).encode(), "config.v1+json")}
        return self.add(json.dumps(manifest).encode(), "manifest.v1+json")["digest"]

    def resolve(self, reference):
        with self.lock:
            if reference not in self.blobs and reference not in self.tags:
                self.tags[reference] = self.build(reference)
            return self.tags.get(reference, reference)


class Registry(Handler):
    images, outage = None, None

    def do_GET(self):
        counts["registry requests"] += 1
        reference = self.path.split("?")[0].rsplit("/", 1)[1]
        until(120, lambda: Registry.outage != "hang")
        if Registry.outage == "503" or not reference:
            self.send_head(503 if reference else 200)
            return
        digest = self.images.resolve(reference)
        data, start = self.images.blobs[digest], int(re.search(r"\d+", self.headers.get("Range", "0"))[0])
        headers = {"Content-Type": MEDIA + "manifest.v1+json", "Docker-Content-Digest": digest}
        if start:
            headers["Content-Range"] = f"bytes {start}-{len(data) - 1}/{len(data)}"
        self.send_head(206 if start else 200, len(data) - start, headers)
        if self.command == "GET":
            self.send_body(data, start)

    do_HEAD = do_GET

    def send_body(self, data, start):
        for at in range(start, len(data), CHUNK):
            if Registry.outage == "cut" and at > start:
                self.close_connection = True
                return
            time.sleep(2 if Registry.outage == "slow" else 0.1)  # so that faults meet pulls
            chunk = data[at:at + CHUNK]
            self.wfile.write(chunk[::-1] if Registry.outage == "garbage" and at else chunk)


def start():
    Registry.images = Images()
    (WORK / "registries.yaml").write_text(f"mirrors:\n  reg.test:\n    endpoint: ['http://{LAPTOP}:{PORT}']\n")
    serve(PORT, Registry)
