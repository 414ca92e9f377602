# SPDX-License-Identifier: GPL-2.0-or-later
"""The rows of the report of `make bench`.

A target for a speed is always a ratio to something of the same run, because speeds differ severalfold between machines. Only
bytes, counts and the share of a core at rest have limits of their own.
"""
from dataclasses import dataclass

CLIENTS = (1, 16, 64, 256)
PROTOBUF, JSON = "kube-apiserver, protobuf", "kube-apiserver, JSON"


@dataclass(frozen=True)
class Comparison:
    """How many times better the figure `name` is than `other`. A target below 1 allows it to be that much worse."""
    name: str
    what: str
    other: str
    other_label: str
    more_is_better: bool
    target: float | None = None
    field: str = "value"


@dataclass(frozen=True)
class Figure:
    name: str
    what: str
    limit: float | None = None
    field: str = "value"


def beside_upstream(name: str, what: str, more: bool, target: float | None = None, field: str = "value") -> list[Comparison]:
    return [Comparison(f"{name}.protobuf", what, f"protobuf.{name}", PROTOBUF, more, target, field),
            Comparison(name, f"{what}; Coracle in JSON", f"protobuf.{name}", PROTOBUF, more, None, field),
            Comparison(name, what, f"upstream.{name}", JSON, more, target, field)]


def clients(count: int) -> str:
    return "1 client" if count == 1 else f"{count} clients"


REQUESTS: list[tuple[str, str, dict[int, float]]] = [
    ("write.create", "Pod creates/s", {1: 10, 64: 10}), ("write.configmap", "creates/s of 1 KiB ConfigMaps", {}),
    ("write.apply", "server-side applies/s of 2.6 KB", {}), ("write.update", "updates/s of 2.6 KB", {}),
    ("write.merge", "merge patches/s of 2.6 KB", {}), ("read.get", "gets/s of a 6.7 KB Pod", {64: 5})]
UPDATED_LAYERS = (("large", "one file of 200 MB"), ("files", "15,000 files of 200 MB in all"))
KUBELET = "kubelet and containerd"

COMPARISONS = [
    *(row for name, what, targets in REQUESTS for n in CLIENTS
      for row in beside_upstream(f"{name}.c{n}", f"{what}, {clients(n)}", True, targets.get(n))),
    *beside_upstream("write.status.c1", "patches/s of a Pod's status, 1 client", True),
    *beside_upstream("list.10k", "ms for a list of 10,000 ConfigMaps of 1 KiB", False, 3, "p50_ms"),
    *beside_upstream("list.four", "ms for each of four such lists at once", False, 2, "p50_ms"),
    *(row for name, what in (("maps", "10,000 ConfigMaps"), ("pods", "500 Pods"))
      for part, how in (("gzip", "list {} with gzip"), ("plain", "list {} without gzip"), ("decode", "decode {}"))
      for row in beside_upstream(f"list.go.{name}.{part}", "ms for client-go to " + how.format(what), False)),
    *beside_upstream("watch.fan1k", "events/s to 1,000 watchers", True, 3),
    *(Comparison(f"write.configmap.c{n}", f"creates/s of 1 KiB ConfigMaps, {clients(n)}", f"etcd.write.configmap.c{n}", "etcd alone", True)
      for n in CLIENTS),
    *(Comparison(f"ha.write.c{n}", f"three servers: creates/s of 1 KiB, {clients(n)}", f"etcd.ha.write.c{n}", "three etcd members", True,
                 {1: 1.5, 64: 1.0}.get(n)) for n in CLIENTS),
    *(Comparison(f"ha.read.c{n}", f"three servers: linearizable gets/s, {clients(n)}", f"etcd.ha.read.c{n}", "three etcd members", True, 3)
      for n in CLIENTS),
    Comparison("flash.one.bytes", "device bytes for a single write of 512 B", "etcd.flash.one.bytes", "etcd alone", False),
    Comparison("flash.many.bytes", "device bytes for a write of 1 KiB, 64 clients", "etcd.flash.many.bytes", "etcd alone", False),
    Comparison("flash.many.rss", "MiB after 20,000 such writes", "etcd.flash.many.rss", "etcd alone", False, 4),
    Comparison("sched.1k", "Pods/s created and bound, 1,000 nodes", "upstream.sched.1k", "upstream's control plane", True),
    Comparison("sched.bind", "waiting Pods/s bound, 1,000 nodes", "upstream.sched.bind", "upstream's control plane", True),
    Comparison("node.start.output", "ms from create to the container's first output", "upstream.node.start.output", KUBELET, False),
    Comparison("node.start.one", "ms from create to Running, one Pod", "upstream.node.start.one", KUBELET, False, 5),
    Comparison("node.start.100", "ms from create to Running, 100 at once", "upstream.node.start.100", KUBELET, False, 5),
    *(Comparison(f"node.memory.{n}", f"MiB of a node beside {n} Pods", f"upstream.node.memory.{n}", KUBELET, False, 15)
      for n in (0, 30, 110)),
    Comparison("node.whole.memory", "MiB of an idle control plane and node", "upstream.node.whole.memory", "all of upstream", False),
    Comparison("node.whole.cpu", "% of a core for them", "upstream.node.whole.cpu", "all of upstream", False),
    *(Comparison(f"image.update.{layer}.{name}", f"{unit} to update 1 MB in {what}", f"podman.update.{layer}.{name}", "podman", False, None)
      for layer, what in UPDATED_LAYERS for name, unit in (("uplink", "MB"), ("time", "ms"))),
    *(Comparison(f"image.{name}.time", f"ms to pull and run an image of {what}", f"containerd.{name}.time", "containerd", False, 1.25)
      for name, what in (("large", "200 MB"), ("files", "10,000 files"))),
    *(Comparison(f"backup.{kind}.{step}.{name}", f"{unit} {action} {what}", f"restic.backup.{kind}.{step}.{name}", "restic", False,
                 None if step == "restore" else target)
      for kind, what in (("database", "a database of 400 MB"), ("files", "200,000 files"), ("random", "1 GiB of random bytes"))
      for step, action in (("first", "for the first backup of"), ("unchanged", "for a backup of unchanged"), ("restore", "to restore"))
      for name, unit, target in (("time", "s", None), ("cpu", "CPU s", 1), ("rss", "MiB", 4))),
    *(Comparison(f"services.{size}.{name}", f"{what}, {count} Services", f"kube-proxy.services.{size}.{name}", "kube-proxy", False, target)
      for size, count in (("1k", "1,000"), ("10k", "10,000"))
      for name, what, target in (("sync", "ms from the start to a connection", 10), ("change", "ms for a change of endpoints", 10),
                                 ("rss", "MiB", None))),
]

# Coracle under a load, beside Coracle without it.
OWN_COMPARISONS = [
    Comparison("fleet.server.1000", "MiB of the largest idle server, 1,000 agents", "fleet.server.100", "100 agents", False, 1 / 10),
    Comparison("fleet.cpu.1000", "CPU us/s of the busiest of them", "fleet.cpu.100", "100 agents", False, 1 / 10),
    Comparison("fleet.traffic.1000", "bytes/min of an idle agent among 1,000", "fleet.traffic.100", "100 agents", False, 1),
    Comparison("fleet.p99.rollout", "p99 ms of an administrator while a DaemonSet reaches them", "fleet.p99.rest", "at rest", False, 1 / 5),
    Comparison("storm.p99", "p99 ms of a get during 100 handshakes, 10 % of a core", "storm.p99.rest", "at rest", False, 1 / 3),
    Comparison("cost.tokens.many", "CPU us of a request, 2,000 tokens in use", "cost.tokens.few", "16 tokens", False, 1 / 1.25),
    Comparison("cost.patch.custom", "CPU us of a patch, schema of 3,000 fields", "cost.patch.built-in", "a ConfigMap", False, 1 / 3),
    Comparison("growth.create.100k", "ms for a create beside 100,000 objects", "growth.create.1k", "1,000", False, 1 / 1.15, "p50_ms"),
    Comparison("large.create.full", "ms for a create beside 640 MiB", "large.create.empty", "an empty store", False, 1 / 1.2, "p50_ms"),
]

RELEASE_COMPARISONS = [
    Comparison(f"current.{name}", what, f"released.{name}", "the last release", more, target) for name, what, more, target in (
        *((f"{row}.c{n}", f"{text}, {clients(n)}", True, 0.9) for n in CLIENTS
          for row, text in (("write.ha", "three servers: creates/s"), ("read.ha", "three servers: gets/s"))),
        *((f"write.follower.c{n}", f"creates/s through a follower, {clients(n)}", True, 0.9) for n in (1, 64)),
        *((f"pods.create.c{n}", f"Pod creates/s, {clients(n)}", True, 0.8) for n in (1, 64)),
        ("pods.stored", "database bytes for a Pod", False, 1.05), ("lease.flash", "MB a day for one Lease", False, 1))]

ARM_COMPARISONS = [
    Comparison(f"arm.{name}{part}", f"{what}: {where}", f"released.arm.{name}{part}", "eb61e35f", False, None if part else target)
    for part, where in (("", "in `coracle`"), (".board", "on the whole board")) for name, what, target in (
        ("boot", "first boot, to the first Pod", 2), ("reboot", "reboot with 20 Pods, to the first", 2),
        ("reboot.all", "the same, to the last", None), ("handshake", "a TLS handshake with a client certificate", None),
        ("handshake.p256", "the same with P-256 for the key exchange, as between nodes", None),
        ("create", "a Pod create", None), ("start", "a Pod start", None), ("unpack", "unpacking each MiB of a gzip layer", None))]

FIGURES = [
    Figure("server.size", "MiB of the stripped program", 8),
    Figure("server.boot", "ms for a start on existing data"),
    Figure("server.rss", "MiB of an idle server", 14),
    Figure("server.idle", "% of a core for it", 0.1),
    Figure("ha.rss", "MiB of the largest of three idle servers", 14, "worst"),
    Figure("ha.idle", "% of a core for the busiest of them", 0.1, "worst"),
    Figure("ha.failover", "ms without an acknowledged write when the leader is killed"),
    Figure("ha.failover", "the longest of them", field="worst"),
    *(Figure(f"ha.follower.c{n}", f"creates/s through a follower, {clients(n)}") for n in (1, 64)),
    Figure("storm.elections", "elections during 100 handshakes, 10 % of a core", 0, "worst"),
    Figure("burst.turn", "CPU ms of the longest turn while 1,337 replicas come and go, 25 % of a core", 50, "worst"),
    Figure("burst.failed", "failed reads meanwhile", 0, "worst"),
    Figure("burst.elections", "elections meanwhile", 0, "worst"),
    Figure("storm.time", "s until all 100 have an answer"),
    Figure("cost.churn.rss", "MiB of a server a minute after 1,000 Job Pods", 14),
    Figure("pod.start", "ms from create to Running on a single server", field="p50_ms"),
    Figure("pod.memory", "MiB of a Pod's shim", 0.2),
    Figure("scrape.cpu", "CPU ms for /metrics, /metrics/cadvisor and /metrics/probes, 30 Pods", 10),
    Figure("scrape.cadvisor", "for /metrics/cadvisor alone", 10),
    Figure("scrape.summary", "for /stats/summary", 10),
    Figure("list.10k", "ms to the first byte of a list of 10,000", field="first_byte_ms"),
    Figure("list.four", "KiB of growth for four such lists at once", 2048, "rss_growth_kib"),
    Figure("flash.one.bytes", "device bytes for a single write of 512 B", 8192),
    Figure("flash.one.flushes", "device flushes for it"),
    Figure("flash.many.bytes", "device bytes for a write of 1 KiB, 64 clients", 2560),
    *(Figure(f"flash.{name}.{role}", f"{what}, on {where}", limit)
      for role, where in (("agent", "an agent"), ("server", "a single server"))
      for name, what, limit in (("job", "device KB for each Pod of a Job of 50", 100), ("job.alone", "device KB for a Job of one Pod", 100),
                                ("crash", "device MB a day for a Pod in CrashLoopBackOff", 10))),
    *(Figure(f"image.{image}.{name}", f"pull of {what}: {text}", limit)
      for image, what in (("large", "200 MB"), ("files", "10,000 files"))
      for name, text, limit in (("written.ratio", "device bytes over containerd's", 1), ("rss", "MiB of growth", 4),
                                ("read.ratio", "p99 of a get over that at rest", 2), ("write.ratio", "the same for a create", 2))),
    Figure("image.zstd.rss", "pull of 200 MB in zstd, whose window is 8 MiB: MiB of growth", 12),
    *(Figure(f"image.update.{layer}.{name}", f"update of 1 MB in {what}: {text}", limit)
      for layer, what in UPDATED_LAYERS for name, text, limit in (("uplink", "MB on the uplink", 3), ("rss", "MiB of growth", 12))),
    Figure("policies.change", "ms until a change of one of 1,000 policies is in force"),
    Figure("policies.throughput.ratio", "TCP throughput with them over that without (target: at least 0.95)"),
    *(Figure(f"sched.{name}.n{nodes}", f"Pods/s of the scheduler alone, {what}, {nodes} nodes")
      for name, what in (("plain", "plain"), ("owned", "of ReplicaSets"), ("spread", "spread over zones"),
                         ("anti-affinity", "with anti-affinity"), ("preemption", "preempting three each")) for nodes in (100, 1000, 5000)),
    Figure("customs.create", "creates/s of 100 custom kinds, 16 clients"),
    Figure("customs.rss.before", "MiB of the server before them"),
    Figure("customs.rss", "MiB with 100,000 of them"),
    Figure("customs.list", "ms for a list of 1,000 of them", field="p50_ms"),
    Figure("discovery.cold", "ms for the first discovery after a start, with 100 CRDs", field="p50_ms"),
    Figure("openapi.cold", "ms for the first OpenAPI v2 document", field="p50_ms"),
    Figure("fleet.agent.1000", "MiB of the largest real agent among 1,000", 12),
    Figure("fleet.anonymous.1000", "MiB of anonymous memory of a real agent, at most"),
    Figure("fleet.rollout", "s until a DaemonSet runs on all of them"),
    *(row for name, what in (("failover", "after the leader's death"), ("return", "after an outage of all their links")) for row in (
        Figure(f"fleet.{name}", f"s until all are up to date {what}"),
        Figure(f"fleet.elections.{name}", "elections meanwhile", 1 if name == "failover" else 0),
        Figure(f"fleet.peak.{name}", "peak MiB of a server until then", 128))),
    Figure("leader.rss.10k", "MiB of a leader of 100 nodes with 10,000 Pods", 40),
    Figure("leader.peak.10k", "its peak while they were created"),
    Figure("leader.fill.10k", "s until 100 Deployments have these Pods"),
    Figure("namespaces.create", "s to create 1,000 namespaces"),
    Figure("namespaces.delete", "s to delete them"),
    Figure("large.size", "MiB of a store of large ConfigMaps"),
    Figure("large.rss", "MiB of its server", 32),
    Figure("flood.p99", "p99 ms of another client during floods of bad requests", field="worst"),
]
