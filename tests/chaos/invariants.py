# SPDX-License-Identifier: GPL-2.0-or-later
"""What must hold at every moment, also during faults: nothing is held twice, and no claim is lost."""
import collections
import re
import threading
import time

import client
from devices import devices
from network import POOL
from objects import key_of
from report import counts, violation
from system import background, read, read_link

PROTECTED_COLLECTIONS = ["/api/v1/persistentvolumeclaims", "/api/v1/persistentvolumes", "/api/v1/namespaces"]
protected = {}  # {UID: description} of claims, with their volumes and Namespaces
stop = threading.Event()


def duplicates(pairs):
    """Of (value, holder) pairs, the values with several holders."""
    holders = collections.defaultdict(set)
    for value, holder in pairs:
        holders[value].add(holder)
    return {value: sorted(each) for value, each in holders.items() if len(each) > 1}


def held_by_node(node):
    return ["Pod range " + each for each in node.get("spec", {}).get("podCIDRs", [])]


def held_by_service(service):
    spec, ingress = service["spec"], service.get("status", {}).get("loadBalancer", {}).get("ingress", [])
    ports = [port.get("nodePort") for port in spec.get("ports", [])] + [spec.get("healthCheckNodePort")]
    return (["cluster IP " + each for each in spec.get("clusterIPs", []) if each != "None"]
            + [f"node port {port}" for port in ports if port]
            + ["pool address " + each["ip"] for each in ingress if each.get("ip") in POOL])


def unique(held_by):
    def check(objects, _):
        for value, holders in duplicates((value, key_of(each)) for each in objects.values() for value in held_by(each)).items():
            violation(f"{value} is held by {holders}")
    return check


def nothing_protected_is_deleted(objects, gone):
    for uid in gone | {uid for uid, each in objects.items() if "deletionTimestamp" in each["metadata"]}:
        if uid in protected:
            violation(f"{protected[uid]} was deleted")


def follow(path, check):
    """Calls check(objects by UID, UIDs that have just gone) for each state of a collection."""
    objects, version = {}, None
    while not stop.wait(0.2):
        if version is None:
            status, listing = client.ask("GET", path)
            if status != 200:
                continue
            before, version = set(objects), listing["metadata"]["resourceVersion"]
            objects = {each["metadata"]["uid"]: each for each in listing["items"]}
            check(objects, before - set(objects))
        for event in client.watch(path, version):
            if event["type"] == "ERROR":
                if event["object"].get("code") == 410:
                    counts["gaps in watches"] += 1
                    version = None
                break
            uid, version = (event["object"]["metadata"][key] for key in ("uid", "resourceVersion"))
            objects[uid] = event["object"]
            gone = {uid} if event["type"] == "DELETED" else set()
            if gone:
                del objects[uid]
            counts["states checked"] += 1
            check(objects, gone)


def pod_addresses(device):
    """(address, holder) from the kernel. The status of a Pod on a device that is off or cut off says nothing about the present."""
    namespaces = {read_link(f"/proc/{pid}/ns/net"): pid for pid in device.processes()}
    for namespace in set(namespaces) - {"", read_link(f"/proc/{device.init}/ns/net")}:
        for address in re.findall(r"(10\.42\.\d+\.\d+)\n +/32 host LOCAL", read(f"/proc/{namespaces[namespace]}/net/fib_trie")):
            yield (address, device.name if device.has_stale_range else ""), f"{device.name} {namespace}"


def sample_pod_addresses():
    """A sample takes time, in which an address can pass to another Pod. So a duplicate must be in two of them."""
    before = {}
    while not stop.is_set():
        pairs = [pair for device in devices for pair in pod_addresses(device)]
        counts["Pod addresses checked"] += len(pairs)
        found = duplicates(pairs)
        for value, holders in found.items():
            if before.get(value) == holders:
                violation(f"Pod address {value[0]} is held by {holders}")
        before = found
        time.sleep(2)


def protect_claims():
    """From now on, the present claims must stay."""
    claims = client.items("/api/v1/persistentvolumeclaims")
    for claim in claims:
        volume = client.insist("GET", "/api/v1/persistentvolumes/" + claim["spec"]["volumeName"])
        namespace = client.insist("GET", "/api/v1/namespaces/" + claim["metadata"]["namespace"])
        for kind, each in {"claim": claim, "volume": volume, "Namespace": namespace}.items():
            protected[each["metadata"]["uid"]] = f"{kind} {key_of(each)}"


def release_claims():
    """Checks them once more, in case the watches lag."""
    present = {each["metadata"]["uid"]: each for path in PROTECTED_COLLECTIONS for each in client.items(path)}
    nothing_protected_is_deleted(present, set(protected) - set(present))
    protected.clear()


def start():
    background(follow, "/api/v1/nodes", unique(held_by_node))
    background(follow, "/api/v1/services", unique(held_by_service))
    for path in PROTECTED_COLLECTIONS:
        background(follow, path, nothing_protected_is_deleted)
    background(sample_pod_addresses)
