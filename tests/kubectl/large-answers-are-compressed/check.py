# SPDX-License-Identifier: GPL-2.0-or-later
"""Answers above 128 KiB are compressed for a client that accepts gzip, and say the same as the plain ones."""
import gzip
import os
import random

import api_client

api = api_client.Api(api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"])), timeout=120)
checks = api_client.Checks()
MAPS = f"/api/v1/namespaces/{os.environ['NS']}/configmaps"
noise = random.Random(1)
for size, count in (("small", 1), ("medium", 4), ("large", 40)):
    for number in range(count):
        text = noise.randbytes(100_000 if (size, number) == ("large", 0) else 11_000).hex()
        body = {"metadata": {"name": f"{size}-{number}", "labels": {"size": size}}, "data": {"text": text}}
        checks.answer("create", api.request("POST", MAPS, body), 201)
version = api.request("GET", f"{MAPS}?limit=1").json()["metadata"]["resourceVersion"]
LIST = f"{MAPS}?resourceVersion={version}&resourceVersionMatch=Exact&labelSelector=size%3D"

for accept in ("application/json", "application/vnd.kubernetes.protobuf"):
    for path, is_large in ((LIST + "small", False), (LIST + "medium", False), (LIST + "large", True),
                           (f"{MAPS}/small-0", False), (f"{MAPS}/large-0", True)):
        plain = api.request("GET", path, headers=[("accept", accept)])
        checks.that(f"{path} is plain", plain.status == 200 and "content-encoding" not in dict(plain.headers), str(plain.headers))
        for encoding in ("gzip", "gzip;q=0"):
            answer = api.request("GET", path, headers=[("accept", accept), ("accept-encoding", encoding)])
            headers, what = dict(answer.headers), f"{path} as {accept} with {encoding}"
            compressed = headers.get("content-encoding") == "gzip"
            checks.that(what, compressed == (is_large and encoding == "gzip") and headers["content-type"] == accept, str(headers))
            checks.that(f"content of {what}", (gzip.decompress(answer.body) if compressed else answer.body) == plain.body)
checks.finish()
