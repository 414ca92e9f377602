# SPDX-License-Identifier: GPL-2.0-or-later
"""One of the two clusters: all that it holds, as watches tell it, and the agents of nodes that are only objects.

A pod runs and is ready at once, unless its image says `unready` or `exit-N`; the annotation `does` says the same later on.
One with the annotation `lingers` does not end when it is deleted. A node with the annotation `silent` has no agent."""
import concurrent.futures
import http.client
import json
import os
import queue
import sys
import threading
import time

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import api_client  # noqa: E402

WATCHED = {
    "/api/v1": "pods nodes services endpoints events configmaps secrets serviceaccounts namespaces resourcequotas "
               "replicationcontrollers persistentvolumes persistentvolumeclaims",
    "/apis/apps/v1": "deployments replicasets statefulsets daemonsets controllerrevisions",
    "/apis/batch/v1": "jobs cronjobs",
    "/apis/policy/v1": "poddisruptionbudgets",
    "/apis/autoscaling/v2": "horizontalpodautoscalers",
    "/apis/discovery.k8s.io/v1": "endpointslices",
    "/apis/rbac.authorization.k8s.io/v1": "clusterroles",
}
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"
REAL_NODE = "node-1"  # Coracle's own: tainted, and upstream gets one of its name
ROOM = {"cpu": "4", "memory": "4Gi", "pods": "40", "example.com/modem": "2"}
_context = api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"]))


def now(fraction=""):
    return time.strftime(f"%Y-%m-%dT%H:%M:%S{fraction}Z", time.gmtime())


class Side:
    def __init__(self, port, kubeconfig):
        self.port, self.kubeconfig = port, kubeconfig
        self.objects = {}  # by uid
        self.changed = time.monotonic()
        self.work = queue.Queue()
        self.addresses = 0
        self.agents = self.connect()
        paths = [f"{prefix}/{plural}" for prefix, plurals in WATCHED.items() for plural in plurals.split()]
        with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:  # All connect at once, and a failure is raised here.
            for connection in pool.map(self.open_watch, paths):
                threading.Thread(target=self.watch, args=(connection,), daemon=True).start()
        threading.Thread(target=self.serve, daemon=True).start()

    def connect(self):
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=_context)

    def open_watch(self, path):
        connection = self.connect()
        connection.request("GET", path + "?watch=1&resourceVersion=0&timeoutSeconds=3600")
        return connection

    def watch(self, connection):
        for line in connection.getresponse():
            event = json.loads(line)
            uid = event["object"]["metadata"]["uid"]
            if event["object"]["kind"] == "Event":  # upstream tells similar ones in one, each in place of the last
                uid += event["object"].get("message", "")
            self.changed = time.monotonic()
            if event["type"] == "DELETED":
                self.objects.pop(uid, None)
            else:
                self.objects[uid] = event["object"]
                self.work.put(uid)

    def all(self, kind=None):
        return [each for each in list(self.objects.values()) if kind in (None, each["kind"])]

    def send(self, method, path, body, form="strategic-merge-patch+json"):
        self.agents.request(method, path, json.dumps(body).encode(), {"Content-Type": "application/" + form})
        self.agents.getresponse().read()

    def live_nodes(self):
        return [node["metadata"]["name"] for node in self.all("Node") if "silent" not in node["metadata"].get("annotations", {})]

    def serve(self):
        renewed = 0
        while True:
            if time.monotonic() - renewed > 5:
                renewed = time.monotonic()
                for name in self.live_nodes():
                    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {"renewTime": now(".000000")}}
                    self.send("PATCH", f"{LEASES}{name}?fieldManager=agent&force=true", {**lease, "metadata": {"name": name}}, "apply-patch+yaml")
            try:
                each = self.objects.get(self.work.get(timeout=1), {})
            except queue.Empty:
                continue
            if each.get("kind") == "Pod" and each["spec"].get("nodeName") in self.live_nodes():
                self.run_pod(each)
            if each.get("kind") == "Node" and not each.get("status", {}).get("conditions"):
                status = {"capacity": ROOM, "allocatable": ROOM, "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": now()}]}
                self.send("PATCH", f"/api/v1/nodes/{each['metadata']['name']}/status", {"status": status})

    def run_pod(self, pod):
        metadata, status, container = pod["metadata"], pod["status"], pod["spec"]["containers"][0]
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
        notes = metadata.get("annotations", {})
        leaves = "deletionTimestamp" in metadata and "lingers" not in notes
        if status["phase"] in ("Succeeded", "Failed"):
            if leaves and metadata["deletionGracePeriodSeconds"]:
                self.send("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}}, "json")
            return
        does = "exit-137" if leaves else notes.get("does", container["image"])
        if status.get("message") == does:
            return
        phase, state, ready = "Running", {"running": {"startedAt": now()}}, does != "unready"
        if does.startswith("exit-"):
            phase, ready = "Succeeded" if does == "exit-0" else "Failed", False
            state = {"terminated": {"exitCode": int(does[5:]), "finishedAt": now()}}
        self.addresses += 1
        address = status.get("podIP", f"10.42.{self.addresses // 250}.{self.addresses % 250 + 1}")
        self.send("PATCH", path + "/status", {"metadata": {"resourceVersion": metadata["resourceVersion"]}, "status": {
            "phase": phase, "message": does, "podIP": address, "podIPs": [{"ip": address}], "startTime": status.get("startTime", now()),
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now()}],
            "containerStatuses": [{"name": container["name"], "image": "x", "imageID": "", "ready": ready, "restartCount": 0, "state": state}]}})
