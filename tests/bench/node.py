#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes the figures of bench/node.sh for one side, as lines of JSON. Usage: bench/node.py PREFIX PKI SERVER_HOST NODE_HOST

Memory is the RSS of each daemon, the PSS of the shims, which share their program, and the bytes in /run. Workloads do not count,
and neither do pause containers.
"""
import glob
import os
import statistics
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from client import Api, Json, note, scaled, tls_context

PREFIX, PKI, SERVER, NODE = sys.argv[1:]
CONTEXT = tls_context(PKI)
PODS = "/api/v1/namespaces/default/pods"
NODE_DAEMONS = ("coracle", "kubelet", "containerd")
SHIMS = ("coracle-shim", "containerd-shim")
# As /proc/PID/comm has them, cut to 15 characters.
OTHER_DAEMONS = ("etcd", "kube-apiserver", "kube-scheduler", "kube-controller", "kube-proxy")


def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def init_of(host: str) -> str:
    return "/proc/" + read(f"{os.environ['WORK']}/h{host}/init").strip()


def processes(host: str, names: Sequence[str]) -> Iterator[str]:
    namespace = os.readlink(f"{init_of(host)}/ns/pid")
    for process in glob.glob("/proc/[0-9]*"):
        try:
            is_zombie = ") Z " in read(f"{process}/stat")  # the init process of a test host reaps nothing
            if read(f"{process}/comm").strip() in names and os.readlink(f"{process}/ns/pid") == namespace and not is_zombie:
                yield process
        except OSError:
            continue


def mebibytes(host: str, names: Sequence[str], field: str) -> float:
    return sum(int(read(f"{process}/smaps_rollup").split(f"\n{field}:")[1].split()[0]) for process in processes(host, names)) / 1024


def note_node_memory(pods: int) -> None:
    time.sleep(15)
    run = os.statvfs(f"{init_of(NODE)}/root/run")
    in_run = (run.f_blocks - run.f_bfree) * run.f_frsize / 2**20
    note(f"{PREFIX}node.memory.{pods}", mebibytes(NODE, NODE_DAEMONS, "Rss") + mebibytes(NODE, SHIMS, "Pss") + in_run, "MiB")


def note_idle_cost() -> None:
    """Of a control plane and a node: Coracle's server is both."""
    hosts, names = (SERVER, NODE) if PREFIX else (SERVER,), NODE_DAEMONS + OTHER_DAEMONS
    seconds = max(10, scaled(60))

    def cpu_seconds() -> float:
        stats = [read(f"{process}/stat").split() for host in hosts for process in processes(host, names)]
        return sum(int(stat[13]) + int(stat[14]) for stat in stats) / os.sysconf("SC_CLK_TCK")

    time.sleep(seconds / 2)
    before = cpu_seconds()
    time.sleep(seconds)
    note(f"{PREFIX}node.whole.cpu", 100 * max(cpu_seconds() - before, 0.01) / seconds, "% of a core")  # one tick at least
    note(f"{PREFIX}node.whole.memory", sum(mebibytes(host, names, "Rss") for host in hosts), "MiB")


def connect() -> Api:
    return Api(f"172.30.0.{SERVER}", CONTEXT)


def pod(name: str) -> Json:
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
            "spec": {"nodeSelector": {"kubernetes.io/hostname": f"h{NODE}"}, "terminationGracePeriodSeconds": 1,
                     "containers": [{"name": "main", "image": "coracle.local/demo:1",
                                     "command": ["sh", "-c", "echo started; exec sleep 100000"]}]}}


def start(names: Sequence[str]) -> tuple[float, float]:
    """The wall time of the first create, and the milliseconds from then until a watch has shown all these Pods as Running."""
    events, waiting = connect().watch(PODS), set(names)
    clients = [connect() for _ in names[:4]]
    for client in clients:
        client.call("GET", "/version")

    def create_share(index: int) -> None:
        for name in names[index::len(clients)]:
            clients[index].call("POST", PODS, pod(name))

    with ThreadPoolExecutor(len(clients)) as pool:
        created, began = time.time(), time.monotonic()
        creates = pool.map(create_share, range(len(clients)))
        for event in events:
            status = event["object"].get("status", {})
            if status.get("phase") == "Failed":
                sys.exit(f"bench: a Pod has failed: {status.get('message')}")
            if status.get("phase") == "Running":
                waiting.discard(event["object"]["metadata"]["name"])
            if not waiting:
                break
        took = time.monotonic() - began
        list(creates)
    if waiting:
        sys.exit(f"bench: {len(waiting)} Pods did not start")
    return created, took * 1000


def first_output(name: str) -> float:
    """The wall time at which the runtime logged the Pod's first line. Unlike the status, it does not wait for the kubelet's poll."""
    for _ in range(600):
        for path in glob.glob(f"{init_of(NODE)}/root/var/log/pods/default_{name}_*/main/0.log"):
            if (line := read(path)).endswith(" started\n"):
                return datetime.fromisoformat(line.split()[0]).timestamp()
        time.sleep(0.1)
    sys.exit(f"bench: the Pod {name} has logged nothing")


def delete(names: Sequence[str]) -> None:
    api = connect()
    for name in names:
        api.call("DELETE", f"{PODS}/{name}")
    while any(each["metadata"]["name"] in names for each in api.call("GET", PODS)["items"]):
        time.sleep(1)


def main() -> None:
    note_idle_cost()
    note_node_memory(0)
    singles = [f"single-{i}" for i in range(max(3, scaled(10)))]
    times, outputs = [], []
    for index, name in enumerate(singles):
        time.sleep(0.5 + index / len(singles))  # the kubelet looks at its containers once a second
        created, running_ms = start([name])
        times.append(running_ms)
        outputs.append((first_output(name) - created) * 1000)
    note(f"{PREFIX}node.start.output", statistics.median(outputs), "ms")
    note(f"{PREFIX}node.start.one", statistics.median(times), "ms")
    many = [f"many-{i}" for i in range(scaled(100))]
    note(f"{PREFIX}node.start.100", start(many)[1], "ms")
    note_node_memory(110)
    delete(many[scaled(20):])
    note_node_memory(30)


main()
