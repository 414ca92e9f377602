# SPDX-License-Identifier: GPL-2.0-or-later
"""What must come true in a cluster without faults. Each check yields what is not so yet."""
import collections
import contextlib
import ipaddress
import json
import pathlib
import random
import re
import time

import manifests
import network
import records
import workloads
from churn import SHORT_NAMESPACES
from client import apply, ask, insist, items
from devices import devices, named, servers
from invariants import duplicates
from network import API_VIP, WEB_ADDRESS, fetch, holders
from objects import BATCH, CORE, NAMESPACE, key_of, name_of, new, tag_of, uid_on_node
from registry import blob_of
from report import say, violation
from system import WORK, read, run

CLAIMS = 4  # two of the ledger, and one of each application in the manifests


class Survey:
    """One look at the cluster. Its checks are in the order of their cost, and each relies on those before it."""

    def __init__(self, is_empty):
        self.is_empty = is_empty
        self.ranges, self.pods, self.apps, self.pids = {}, [], collections.defaultdict(list), {}

    def problems(self):
        checks = [self.daemons, self.nodes, self.leftovers, self.pod_states, self.shipped_objects, self.containers, self.members,
                  self.virtual_addresses]
        if not self.is_empty:
            checks += [self.claims, self.pod_addresses, self.encryption, self.services, self.files_of_pods, self.pod_network,
                       self.webhooks, self.logs]
        return next((found for check in checks if (found := list(check()))), [])

    def daemons(self):
        yield from (f"{device.name} has no daemon" for device in devices if not device.daemon())
        for address in [server.ip for server in servers()] + [API_VIP]:
            status, answer = ask("GET", "/readyz", None, address)
            if status != 200:
                yield f"/readyz at {address}: {status} {str(answer)[:200]}"

    def nodes(self):
        nodes = items("/api/v1/nodes")
        if sorted(map(name_of, nodes)) != sorted(device.name for device in devices):
            yield f"the Nodes are {list(map(name_of, nodes))}"
        for node in nodes:
            name, status = name_of(node), node.get("status", {})
            self.ranges[name] = node.get("spec", {}).get("podCIDR")
            for each in status.get("conditions", []):
                is_expected = workloads.isolated_nodes and each.get("reason") == "NoRouteToNode"
                if each["status"] != str(each["type"] == "Ready") and not is_expected:
                    yield f"{name}: {each['type']}={each['status']} {each.get('reason')} {each.get('message')}"
            yield from (f"{name} has the taint {taint['key']}" for taint in node.get("spec", {}).get("taints", []))
            if named(name).ip not in [each["address"] for each in status.get("addresses", [])] or not self.ranges[name]:
                yield f"{name} has the addresses {status.get('addresses')} and the range {self.ranges[name]}"

    def leftovers(self):
        namespaces = items(SHORT_NAMESPACES)
        if self.is_empty:
            namespaces = [each for each in items("/api/v1/namespaces") if not re.match("default|kube-", name_of(each))]
        yield from (f"Namespace {name_of(each)} is left: {each['status']}" for each in namespaces)
        yield from (f"Job {name_of(job)} is left: {job['status']}" for job in items(BATCH + "/jobs"))
        volumes = [(each["spec"]["claimRef"]["namespace"], each["status"]["phase"]) for each in items("/api/v1/persistentvolumes")]
        if len(volumes) > (0 if self.is_empty else CLAIMS):
            yield f"volumes are left: {volumes}"

    def pod_states(self):
        for pod in items("/api/v1/pods"):
            app, status, is_deleted = pod["metadata"]["labels"]["app"], pod["status"], "deletionTimestamp" in pod["metadata"]
            has_deployment = app in ("web", "hook", "moved", "pruned")
            if has_deployment and not is_deleted and status["phase"] in ("Failed", "Succeeded"):
                continue  # a ReplicaSet leaves evicted Pods
            is_ready = any(each["type"] == "Ready" and each["status"] == "True" for each in status.get("conditions", []))
            if is_deleted or not is_ready:
                states = [each["state"] for each in status.get("containerStatuses", [])]
                yield f"Pod {key_of(pod)} on {pod['spec'].get('nodeName')}: {status['phase']}, deleted: {is_deleted}, {states}"[:330]
            self.pods.append(pod)
            self.apps[app].append(pod)
        expected = {} if self.is_empty else workloads.expected_pods()
        expected |= {each.name: (1, "v0") for each in manifests.applications if each.is_installed()}
        for app in sorted(set(expected) | set(self.apps)):
            (number, tag), tags = expected.get(app, (0, "any")), [tag_of(pod) for pod in self.apps[app]]
            if tags != [tag] * number:
                yield f"{app} has the Pods {tags}, expected {number} of {tag}"

    def shipped_objects(self):
        for application in manifests.applications:
            yield from application.problems()
        maps = {name_of(each): each["data"]["n"] for each in items(CORE + "/configmaps?labelSelector=shipped")}
        if not self.is_empty and maps != workloads.shipped_config_maps():
            yield f"the manifests' ConfigMaps are {maps}, expected {workloads.shipped_config_maps()}"

    def containers(self):
        for device in devices:
            running = device.containers()
            bound = {uid_on_node(pod): pod for pod in self.pods if pod["spec"]["nodeName"] == device.name}
            yield from (f"{device.name} runs Pod {uid}, which the API does not have" for uid in set(running) - set(bound))
            for uid, pod in bound.items():
                if len(running[uid]) == 1:
                    self.pids[name_of(pod)] = min(*running[uid].values())
                else:
                    yield f"{device.name}: {name_of(pod)} has the containers {list(running[uid])}"

    def members(self):
        listing = servers()[-1].coracle("member list")
        if not all(re.search(rf"{server.name} .*voter +{server.ip}:", listing.out) for server in servers()):
            yield f"the members are {listing}"

    def virtual_addresses(self):
        for address, expected in {API_VIP: 1, WEB_ADDRESS: 0 if self.is_empty else 1}.items():
            if len(found := holders(address)) != expected:
                yield f"{address} is held by {found}"

    def claims(self):
        for pod in self.apps["ledger"]:
            yield from records.problems(name_of(pod), self.pids[name_of(pod)])
        for application in manifests.applications:
            for pod in self.apps[application.name]:
                yield from records.problems(application.name, self.pids[name_of(pod)])

    def pod_addresses(self):
        for address, names in duplicates((pod["status"]["podIP"], name_of(pod)) for pod in self.pods).items():
            yield f"Pod address {address} is in the status of {names}"
        for pod in self.pods:
            address, node = pod["status"]["podIP"], pod["spec"]["nodeName"]
            if ipaddress.ip_address(address) not in ipaddress.ip_network(self.ranges[node]):
                yield f"{name_of(pod)} has {address}, but {node} has {self.ranges[node]}"

    def encryption(self):
        for device in devices if network.is_encrypted else []:
            for pod in self.apps["each"]:
                route = device.run("ip route get " + pod["status"]["podIP"])
                if pod["spec"]["nodeName"] != device.name and " dev wg.coracle0 " not in route.out:
                    yield f"{device.name} does not encrypt for {pod['spec']['nodeName']}: {route}"

    def services(self):
        wanted = {NAMESPACE + "/endpointslices?labelSelector=kubernetes.io/service-name%3Dweb":
                  [pod["status"]["podIP"] for pod in self.apps["web"]],
                  "/namespaces/default/endpointslices": [server.ip for server in servers()]}
        for path, expected in wanted.items():
            found = [end["addresses"][0] for each in items("/apis/discovery.k8s.io/v1" + path) for end in each["endpoints"] or []]
            if sorted(found) != sorted(expected):
                yield f"the endpoints are {found}, expected {expected}"
        if any(fetch(WEB_ADDRESS) != tag_of(self.apps["web"][0]).encode() for _ in range(12)):
            yield "the pool address does not serve"
        yield from (f"the host port of {device.name} does not serve" for device in devices if not fetch(device.ip, port=8080))

    def files_of_pods(self):
        for pod in self.pods:
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{self.pids[name_of(pod)]}/root/www/blob").read_bytes() == blob_of(tag_of(pod)):
                    continue
            yield f"{name_of(pod)}: the content of the image is wrong"
        for pod in self.apps["each"]:
            root, who = f"/proc/{self.pids[name_of(pod)]}/root", f"{name_of(pod)} on {pod['spec']['nodeName']}"
            for volume in ("settings", "secret"):
                if (value := read(f"{root}/{volume}/n")) != str(workloads.versions["settings"]):
                    yield f"{who}: /{volume}/n is {value!r}, expected {workloads.versions['settings']}"
            token = read(root + "/var/run/secrets/kubernetes.io/serviceaccount/token") or "none"
            review = insist("POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": token}})["status"]
            if not review.get("authenticated"):
                yield f"{who}: its token is refused: {review}"

    def pod_network(self):
        cluster_ip, page = insist("GET", CORE + "/services/web")["spec"]["clusterIP"], tag_of(self.apps["web"][0]).encode()
        for pod in self.apps["each"] + self.apps["web"]:
            pid, node = self.pids[name_of(pod)], pod["spec"]["nodeName"]
            who = f"{name_of(pod)} on {node}"
            if cluster_ip not in run(f"nsenter -t {pid} -n busybox nslookup -type=a web.chaos.svc.cluster.local 10.43.0.10").out:
                yield f"{who} cannot resolve the Service"
            if node in workloads.isolated_nodes:
                continue
            if any(fetch(cluster_ip, pid=pid) != page for _ in range(6)):
                yield f"{who} does not reach the Service"
            is_admitted = pod["metadata"]["labels"]["app"] == workloads.admitted_app()
            for ledger in self.apps["ledger"]:
                if (fetch(ledger["status"]["podIP"], "/records", pid, timeout=3 if is_admitted else 0.1) is not None) != is_admitted:
                    yield f"{who} {'does not reach' if is_admitted else 'reaches'} {name_of(ledger)} on {ledger['spec']['nodeName']}"

    def webhooks(self):
        for server in servers():
            thing = new("example.com/v2", "Thing", "probe", spec={"size": random.randrange(10**9)})
            status, answer = apply(f"/apis/example.com/v2{NAMESPACE}/things", thing, lambda *request: ask(*request, server.ip))
            if status not in (200, 201):
                yield f"webhooks through {server.name}: {status} {answer.get('message')}"

    def logs(self):
        for server in servers():
            for pod in self.apps["each"]:
                status, answer = ask("GET", f"{CORE}/pods/{name_of(pod)}/log?tailLines=1", None, server.ip)
                if status != 200 or "line" not in answer["text"]:
                    yield f"logs of {pod['spec']['nodeName']} through {server.name}: {answer}"


def settle(phase, seconds, is_empty=False):
    """Waits until all checks pass. What is still wrong after that time is a violation."""
    start, next_message = time.monotonic(), 0
    while (problems := Survey(is_empty).problems()) and time.monotonic() < start + seconds:
        if time.monotonic() > next_message:
            say(f"{phase}: waiting for", problems[:6])
            next_message = time.monotonic() + 15
        time.sleep(2)
    say(f"{phase}: {'not ' * bool(problems)}converged after {time.monotonic() - start:.0f} s")
    for problem in problems:
        violation(f"{phase}: {problem}")
    if problems:
        for name in ("pods", "nodes", "events", "persistentvolumes", "namespaces/kube-system/configmaps"):
            (WORK / f"{phase}-{name.split('/')[-1]}.json").write_text(json.dumps(ask("GET", "/api/v1/" + name)[1], indent=1))
    return not problems
