# SPDX-License-Identifier: GPL-2.0-or-later
"""What bench/node.py and bench/costs.py share: an API client, and the lines of the report."""
import http.client
import json
import os
import ssl
import sys
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]


def scaled(count: int) -> int:
    return (count * int(os.environ["SCALE"]) + 99) // 100


def note(name: str, value: float, unit: str) -> None:
    print(json.dumps({"name": name, "value": round(value, 3), "unit": unit}), flush=True)


def tls_context(pki: str, as_admin: bool = True) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=f"{pki}/ca.crt")
    context.check_hostname = False  # upstream's API server has the certificate of another host
    if as_admin:
        context.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")
    return context


class Api:
    def __init__(self, address: str, context: ssl.SSLContext) -> None:
        self.connection = http.client.HTTPSConnection(address, 6443, timeout=600, context=context)

    def open(self, method: str, path: str, body: Json | None = None, token: str = "") -> http.client.HTTPResponse:
        headers = {"Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(), headers)
        response = self.connection.getresponse()
        if response.status >= 300:
            sys.exit(f"bench: {method} {path}: {response.status} {response.read()[:300]!r}")
        return response

    def call(self, method: str, path: str, body: Json | None = None, token: str = "") -> Json:
        answer: Json = json.loads(self.open(method, path, body, token).read())
        return answer

    def watch(self, path: str) -> Iterator[Json]:
        """The watch is open when this returns, and takes the connection."""
        return (json.loads(line) for line in self.open("GET", path + "?watch=1"))
