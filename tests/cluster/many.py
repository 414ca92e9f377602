# SPDX-License-Identifier: GPL-2.0-or-later
"""many.py SERVER NAMESPACE SHAPE COUNT [ARGUMENT]: creates COUNT objects of one of the shapes below, and prints how many
were stored. It stops at the first refusal (403), which it prints too. Any other failure is an error."""
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from api import Refused, Server, Unknown, context

CONTAINER = {"name": "main", "image": "coracle.local/demo:1", "command": ["true"]}
WRITERS = 8


def owned(_number, uid):
    return "configmaps", {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid}]}}


def pending(number, _argument):
    return "pods", {"metadata": {"labels": {"number": str(number)}}, "spec": {"nodeSelector": {"camera": "yes"}, "containers": [CONTAINER]}}


def bound(_number, node):
    container = CONTAINER | {"resources": {"requests": {"cpu": "1000"}}}
    return "pods", {"metadata": {}, "spec": {"nodeName": node, "restartPolicy": "Never", "containers": [container]}}


def labelled(number, _argument):
    """Takes much room in the index of labels."""
    labels = {f"l{each}": f"{number}-{each}" for each in range(24)}
    metadata = {"name": f"{number}-" + "x" * 240, "labels": labels}
    return "pods", {"metadata": metadata, "spec": {"schedulerName": "none", "containers": [CONTAINER]}}


def node(_number, _argument):
    images = [{"names": [f"example.com/image-{each}:1", f"example.com/image-{each}@sha256:{each:064}"]} for each in range(50)]
    return "nodes", {"metadata": {}, "spec": {"unschedulable": True}, "status": {"images": images}}


def widget(_number, _argument):
    """The caller defines the kind."""
    return "widgets", {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {}}


def create(server, path, body):
    """Returns the refusal, if there is one."""
    for _ in range(60):
        try:
            status, answer = server.ask("POST", path, body)
        except (Refused, Unknown):
            time.sleep(0.5)
            continue
        if status == 403:
            return answer["message"]
        if status in (201, 409):
            return None
        sys.exit(f"{path}: {status} {answer}")
    sys.exit(f"{path}: the server does not answer")


def main(address, namespace, shape, count, argument=None):
    make = {each.__name__: each for each in (owned, pending, bound, labelled, node, widget)}[shape]
    tls, refusals = context(), []

    def write(first):
        server, stored = Server(address, tls, timeout=30), 0
        for number in range(first, int(count), WRITERS):
            resource, body = make(number, argument)
            body["metadata"].setdefault("name", f"{shape}-{number}")
            prefix = "/apis/" + body["apiVersion"] if "apiVersion" in body else "/api/v1"
            scope = "" if resource == "nodes" else f"/namespaces/{namespace}"
            if refusal := create(server, f"{prefix}{scope}/{resource}", body):
                refusals.append(refusal)
            if refusals:
                break
            stored += 1
        return stored

    with ThreadPoolExecutor(WRITERS) as writers:
        print(sum(writers.map(write, range(WRITERS))), *refusals[:1])


if __name__ == "__main__":
    main(*sys.argv[1:])
