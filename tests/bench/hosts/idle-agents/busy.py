# SPDX-License-Identifier: GPL-2.0-or-later
"""Every 2 s, changes one of 15 further Nodes, its Lease, a Lease of an election and a Pod elsewhere.
Usage: busy.py SERVER NAMESPACE"""
import itertools
import sys
import time

import api

NODES = 15
server = api.Server(sys.argv[1], api.context(), timeout=60)


def put(collection: str, name: str, content: dict, subresource: str = "") -> None:
    body = {"metadata": {"name": name}} | content
    status, stored = server.ask("GET", f"{collection}/{name}")
    if status == 404:
        status, answer = server.ask("POST", collection, body)
    else:
        status, answer = server.ask("PUT", f"{collection}/{name}{subresource}", stored | content)
    assert status in (200, 201, 409), answer


def change(step: int) -> None:
    node = f"other-{step % NODES}"
    lease = {"spec": {"holderIdentity": "busy", "leaseTransitions": step}}
    ready = {"type": "Ready", "status": "True", "message": f"report {step}"}
    put("/api/v1/nodes", node, {"status": {"conditions": [ready]}}, "/status")
    put("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", node, lease)
    put(f"/apis/coordination.k8s.io/v1/namespaces/{sys.argv[2]}/leases", "election", lease)
    pod = {"nodeName": "other-0", "tolerations": [{"operator": "Exists"}], "containers": [{"name": "a", "image": "a"}]}
    put(f"/api/v1/namespaces/{sys.argv[2]}/pods", "elsewhere", {"spec": pod, "status": {"message": f"report {step}"}}, "/status")


for number in itertools.count():
    try:
        change(number)
    except (api.Refused, api.Unknown) as error:
        print(error, flush=True)
    time.sleep(2 if number > NODES else 0)
