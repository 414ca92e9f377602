# SPDX-License-Identifier: GPL-2.0-or-later
"""Short-lived work during the faults. Each function does one piece, and does not mind a request that fails."""
import collections
import time

from client import NO_ANSWER, apply, ask, delete, items
from devices import devices, servers
from network import POOL, WEB_ADDRESS
from objects import BATCH, CLAIM_SPEC, CORE, DATA_VOLUME, MOUNTS_DATA, NAMESPACE, SERVE, name_of, new, on_nodes, pod_template
from report import counts, violation
from system import in_parallel
from workloads import versions

SHORT_NAMESPACES = "/api/v1/namespaces?labelSelector=short"
acknowledged_size = {}  # of each Thing, the last one
unanswered_sizes = collections.defaultdict(set)  # a paused server may carry out such a write even after later ones


def run_job(rng):
    counts["Jobs"] += 1
    script = rng.choice(["sleep 1", "sleep 4", "[ $((RANDOM % 3)) = 0 ]"])
    pod = pod_template("job", versions["web"], script, restartPolicy=rng.choice(["Never", "OnFailure"]))
    spec = {"completions": 2, "parallelism": 2, "backoffLimit": 1, "ttlSecondsAfterFinished": 5, "template": pod}
    ask("POST", BATCH + "/jobs", {"metadata": {"generateName": "job-"}, "spec": spec})


def delete_pod(rng):
    if pods := ask("GET", CORE + "/pods")[1].get("items"):
        counts["Pods deleted"] += 1
        ask("DELETE", f"{CORE}/pods/{name_of(rng.choice(pods))}" + rng.choice(["", "", "?gracePeriodSeconds=0"]))


def use_namespace(rng):
    """A namespace with a claim, a Service with a pool address and a policy, deleted at any moment."""
    counts["namespaces"] += 1
    name = f"short-{rng.getrandbits(24)}"
    core = "/api/v1/namespaces/" + name
    ask("POST", "/api/v1/namespaces", new("v1", "Namespace", name, labels={"short": "yes"}))
    ask("POST", core + "/persistentvolumeclaims", new("v1", "PersistentVolumeClaim", "data", spec=CLAIM_SPEC))
    service = {"type": "LoadBalancer", "externalTrafficPolicy": "Local", "sessionAffinity": "ClientIP", "selector": {"app": "short"},
               "ports": [{"port": 80}]}
    ask("POST", core + "/services", new("v1", "Service", "short", spec=service))
    policy = new("networking.k8s.io/v1", "NetworkPolicy", "short", spec={"podSelector": {}, "policyTypes": ["Ingress", "Egress"]})
    ask("POST", f"/apis/networking.k8s.io/v1/namespaces/{name}/networkpolicies", policy)
    pod = pod_template("short", 3000 + rng.randrange(50), "echo x > /data/x; " + SERVE, MOUNTS_DATA, volumes=DATA_VOLUME,
                       affinity=on_nodes("NotIn", "h1", "h3"))
    ask("POST", core + "/pods", new("v1", "Pod", "short", labels={"app": "short"}, spec=pod["spec"]))
    time.sleep(rng.uniform(0, 10))
    ask("DELETE", core)


def contend_for_addresses(rng):
    """All servers are asked at once for Services with the same cluster IP, node port or pool address, or with any."""
    counts["contests for addresses"] += 1
    spec, port = {"type": "LoadBalancer"}, {"port": 80}
    wish = rng.choice(["clusterIP", "nodePort", "loadBalancerIP", "status", "any"])
    if wish == "nodePort":
        port[wish] = 30010 + rng.randrange(2)
    elif wish in ("clusterIP", "loadBalancerIP"):
        spec[wish] = rng.choice(["10.43.0.50", "10.43.0.51"] if wish == "clusterIP" else POOL[:3])
    names = {server.ip: f"rival-{server.name}" for server in servers()}
    in_parallel(lambda address=address, name=name: ask(
        "POST", CORE + "/services", new("v1", "Service", name, spec=spec | {"ports": [port]}), address) for address, name in names.items())
    if wish == "status":  # as another controller of load balancers might
        status = {"status": {"loadBalancer": {"ingress": [{"ip": WEB_ADDRESS}]}}}
        ask("PATCH", f"{CORE}/services/{rng.choice(sorted(names.values()))}/status", status)
    time.sleep(rng.uniform(0, 2))
    for name in names.values():
        ask("DELETE", f"{CORE}/services/{name}")


def write_thing(rng):
    name, size, version = f"t{rng.randrange(8)}", rng.randrange(-10**8, 10**9), "example.com/" + rng.choice(["v1", "v2"])
    status, answer = apply(f"/apis/{version}{NAMESPACE}/things", new(version, "Thing", name, spec={"size": size}), ask)
    if status in (200, 201):
        counts["custom writes"] += 1
        acknowledged_size[name] = size
        if size < 0 or not answer["spec"].get("seen"):
            violation(f"a write passed a webhook: {answer}")
    elif status in (NO_ANSWER, 500, 504) and size >= 0 and "failed calling webhook" not in answer.get("message", ""):
        unanswered_sizes[name].add(size)


def read_page(rng):
    pages = [f"/apis/example.com/v2{NAMESPACE}/things", "/metrics", "/apis/metrics.k8s.io/v1beta1/pods", "/openapi/v3", "/api/v1/events"]
    node = rng.choice(devices).name
    pages += [f"/api/v1/nodes/{node}/proxy/{page}" for page in ("metrics", "metrics/cadvisor", "stats/summary", "pods")]
    ask("GET", rng.choice(pages))


def write_ballast(rng):
    """Fills the Raft log, so that it is compacted and absent servers need snapshots."""
    apply("/api/v1/namespaces/default/configmaps", new("v1", "ConfigMap", "ballast", data={"x": rng.randbytes(200_000).hex()}), ask)


# With the mean pause between two pieces, in seconds.
ACTIVITIES = {run_job: 20, delete_pod: 12, use_namespace: 12, contend_for_addresses: 3, write_thing: 0.7, read_page: 3, write_ballast: 3}


def remove_leftovers():
    for namespace in items(SHORT_NAMESPACES):
        if "deletionTimestamp" not in namespace["metadata"]:
            delete("/api/v1/namespaces/" + name_of(namespace))
    for server in servers():
        delete(f"{CORE}/services/rival-{server.name}")


def check_things():
    stored = {name_of(thing): thing["spec"]["size"] for thing in items(f"/apis/example.com/v1{NAMESPACE}/things")}
    stored.pop("probe", None)
    for name in set(stored) | set(acknowledged_size):
        if stored.get(name) not in unanswered_sizes[name] | {acknowledged_size.get(name)}:
            violation(f"Thing {name} has the size {stored.get(name)}, but {acknowledged_size.get(name)} was acknowledged")
