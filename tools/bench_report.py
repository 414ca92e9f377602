#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Lines of coracle_bench in, medians out: report.json and report.md. Usage: bench_report.py LINES FOLDER --idle PERCENT
--runs N --scale PERCENT --peer TEXT"""
import argparse
import json
import os
import statistics

CLIENTS = (1, 16, 64, 256)


def by_clients(name, what, targets=()):
    """A row for each number of clients."""
    return [(f"{name}.c{n}", f"{name}.c{n}", "value", f"{what}, {n} client{'s' * (n > 1)}", dict(targets).get(n, "-")) for n in CLIENTS]


# name -> (measured as, field of it, what is shown, target). A target is a limit for this machine class; peers are
# other programs of the same run.
ROWS = [
    *by_clients("write.create", "pod creates/s", {1: "p50 <= 0.32 ms", 64: ">= 9000/s, p99 <= 15 ms"}),
    ("write.cpu", "write.create.c64", "cpu_us_per_op", "server CPU us per pod create", "<= 130 us"),
    *by_clients("write.configmap", "1 KiB ConfigMap creates/s"),
    ("flash.write", "flash.one.bytes", "value", "bytes to the device per isolated 512 B ConfigMap", "<= 8192 B"),
    ("flash.write.flushes", "flash.one.flushes", "value", "flushes of the device for one", "1"),
    ("flash.load", "flash.many.bytes", "value", "bytes to the device per 1 KiB ConfigMap, 64 clients", "<= 2560 B"),
    ("flash.load.flushes", "flash.many.flushes", "value", "flushes of the device for one", "-"),
    ("flash.load.rss", "flash.many.rss", "value", "MiB of the server behind 20,000 of them", "<= 0.25x etcd.flash.load.rss"),
    ("etcd.flash.write", "etcd.flash.one.bytes", "value", "peer: etcd alone, bytes to the device per isolated 512 B put", "-"),
    ("etcd.flash.write.flushes", "etcd.flash.one.flushes", "value", "peer: flushes of the device for one", "-"),
    ("etcd.flash.load", "etcd.flash.many.bytes", "value", "peer: bytes to the device per 1 KiB put, 64 clients", "-"),
    ("etcd.flash.load.flushes", "etcd.flash.many.flushes", "value", "peer: flushes of the device for one", "-"),
    ("etcd.flash.load.rss", "etcd.flash.many.rss", "value", "peer: MiB of etcd behind 20,000 of them", "-"),
    ("write.status", "write.status.c1", "value", "changes of a Pod's status/s, 1 client", "-"),
    *by_clients("read.get", "gets/s of a 6.7 KB pod", {64: ">= 22000/s, p99 <= 5 ms"}),
    *by_clients("write.apply", "server-side applies of 2.6 KB PodTemplates/s"),
    *by_clients("write.update", "updates of 2.6 KB PodTemplates/s"),
    *by_clients("write.merge", "merge patches of a label of 2.6 KB PodTemplates/s"),
    ("list.10k", "list.10k", "p50_ms", "ms for a LIST of 10,000 1 KiB ConfigMaps", "<= 180 ms"),
    ("list.10k.first", "list.10k", "first_byte_ms", "ms to its first byte", "<= 2 ms"),
    ("list.mem", "list.mem", "rss_growth_kib", "KiB that the server grows by 4 such LISTs at once", "<= 2048 KiB"),
    ("watch.fan1k", "watch.fan1k", "value", "events/s to 1,000 watchers of one object, 10 HTTP/2 connections",
     ">= 119000/s, p99 <= 20 ms"),
    ("pod.start", "pod.start", "p50_ms", "ms from create to Running, 20 pods in turn", "p50 <= 15 ms (50 for now), p99 <= 50 ms"),
    ("scrape.cpu", "scrape.cpu", "value", "ms of CPU for /metrics, /metrics/cadvisor and /metrics/probes, 30 Pods", "<= 10 ms"),
    ("scrape.cadvisor", "scrape.cadvisor", "value", "for /metrics/cadvisor alone", "<= 10 ms"),
    ("scrape.summary", "scrape.summary", "value", "for /stats/summary", "<= 10 ms"),
    ("node.boot", "node.boot", "value", "ms from exec to started, warm", "<= 120 ms"),
    ("node.rss", "node.rss", "value", "MiB, idle and empty", "<= 12 MiB"),
    ("node.idle", "node.idle", "value", "% of a core, idle", "<= 0.1 %"),
    ("node.rss.pod", "node.rss.pod", "value", "MiB of PSS that a pod costs beside its workload", "<= 0.2 MiB"),
    ("node.size", "node.size", "value", "MiB, stripped", "<= 5 MiB"),
    *(row for image, what in (("large", "200 MB"), ("files", "10,000 small files")) for row in (
        (f"image.{image}.time", f"image.{image}.time", "value", f"ms from create to Running, pulling an image of {what}", "-"),
        (f"containerd.{image}.time", f"containerd.{image}.time", "value", "peer: ms for ctr pull and ctr run", "-"),
        (f"image.{image}.time.ratio", f"image.{image}.time.ratio", "value", "Coracle's time over containerd's", "<= 0.8"),
        (f"image.{image}.written.ratio", f"image.{image}.written.ratio", "value", "bytes to the device, over containerd's", "<= 1.0"),
        (f"image.{image}.rss", f"image.{image}.rss", "value", "MiB that the daemon grows by at most", "<= 4 MiB"),
        (f"image.{image}.read.ratio", f"image.{image}.read.ratio", "value", "p99 of a GET during pulls, over that at rest", "<= 2"),
        (f"image.{image}.write.ratio", f"image.{image}.write.ratio", "value", "p99 of a create during pulls, over that at rest", "<= 2"))),
    ("image.zstd.rss", "image.zstd.rss", "value", "MiB that the daemon grows by for 200 MB in zstd", "<= 4 MiB + the 8 MiB window"),
    *(row for size, count in (("1k", "1,000"), ("10k", "10,000")) for figure, what, target in (
        ("sync", "ms from an agent's start to the first connection", ">= 10"),
        ("change", "ms from a change of endpoints to the first connection", ">= 10"), ("rss", "MiB of the agent", "-"))
      for name in [f"services.{size}.{figure}"] for row in (
        (name, name, "value", f"{what}, {count} Services", "-"),
        (f"kube-proxy.{name}", f"kube-proxy.{name}", "value", "peer: kube-proxy in nftables mode", "-"),
        (f"{name}.ratio", f"{name}.ratio", "value", "kube-proxy's figure over Coracle's", target))),
    ("policies.change", "policies.change", "value", "ms until a change of one of 1,000 policies over 100 Pods is in force", "<= 50 ms"),
    ("policies.throughput.ratio", "policies.throughput.ratio", "value", "TCP throughput with them, over that with none", ">= 0.95"),
    ("sched.bind", "sched.bind", "value", "waiting pods/s bound through the store, 1,000 nodes", ">= 5220/s"),
    ("sched.1k", "sched.1k", "value", "pods/s made and bound through the store, Deployment scaled to 1,000, 1,000 nodes", "-"),
    ("customs.create", "customs.create", "value", "custom objects/s of 100 kinds, 16 clients, up to 1,000 of each", "-"),
    ("customs.rss.before", "customs.rss.before", "value", "MiB of the server before them", "-"),
    ("customs.rss", "customs.rss", "value", "MiB of the server with these 100,000", "-"),
    ("customs.list", "customs.list", "p50_ms", "ms for a LIST of 1,000 of them", "-"),
    ("discovery.cold", "discovery.cold", "p50_ms", "ms for the first aggregated discovery after a start, beside 100 CRDs", "-"),
    ("openapi.cold", "openapi.cold", "p50_ms", "ms for the first OpenAPI v2 document", "-"),
    ("leader.rss.10k", "leader.rss.10k", "value", "MiB of a leader of 100 nodes with 10,000 Pods", "<= 40 MiB"),
    ("leader.peak.10k", "leader.peak.10k", "value", "the most it had while they were made", "-"),
    ("leader.fill.10k", "leader.fill.10k", "value", "s until 100 Deployments have these 10,000 Pods", "-"),
    ("namespaces.create", "namespaces.create", "value", "s for 1,000 namespaces, each with its ServiceAccount", "-"),
    ("namespaces.delete", "namespaces.delete", "value", "s until they are gone again", "-"),
    *((f"sched.{work}.n{nodes}", f"sched.{work}.n{nodes}", "value", f"pods/s scheduled in process, {what}, {nodes} nodes", target)
      for work, what, target in (("plain", "plain", ">= 20000/s"), ("owned", "of ReplicaSets", "-"), ("spread", "spread over zones", "-"),
                                 ("anti-affinity", "apart from each other", ">= 2000/s"), ("preemption", "displacing three each", "-"))
      for nodes in (100, 1000, 5000)),
    *by_clients("etcd.put", "peer: etcd alone, 1 KiB puts/s through its JSON gateway"),
    *((f"growth.create.{size}", f"growth.create.{size}", "value", f"128 B ConfigMap creates/s, 1 client, beside {size} others", "-")
      for size in ("1k", "10k", "100k")),
    ("large.size", "large.size", "value", "MiB of a store that is filled with ConfigMaps of 512 KiB", "-"),
    ("large.rss", "large.rss", "value", "MiB of its server", "<= 32 MiB"),
    ("large.create.empty", "large.create.empty", "p50_ms", "ms for a create before the store is filled", "-"),
    ("large.create.full", "large.create.full", "p50_ms", "ms for a create afterwards", "<= 1.2x large.create.empty"),
    *by_clients("write.ha", "3 servers: 1 KiB ConfigMap creates/s through the leader", {1: ">= 1.5x etcd.ha", 64: ">= 1x etcd.ha"}),
    *by_clients("etcd.ha.put", "peer: 3 members of etcd, 1 KiB puts/s through the leader"),
    *by_clients("read.ha", "3 servers: linearizable gets/s of a 1 KiB ConfigMap", dict.fromkeys(CLIENTS, ">= 3x etcd.ha.get")),
    *by_clients("etcd.ha.get", "peer: 3 members of etcd, linearizable gets/s of 1 KiB"),
    *((name, name, "value", f"3 servers: creates/s through a follower, {n} at once", "-")
      for n in (1, 64) for name in [f"write.follower.c{n}"]),
    ("flood.p99", "flood.p99", "worst", "p99 ms of another client during floods of bad requests", "<= 500 ms"),
    ("ha.failover", "ha.failover", "value", "3 servers: ms without an acknowledged write when the leader is killed", "<= 300 ms"),
    ("ha.failover.worst", "ha.failover", "worst", "the longest of them", "<= 300 ms"),
    ("node.rss.ha", "node.rss.ha", "worst", "3 servers: MiB, idle and empty, the largest of all", "<= 12 MiB"),
    ("node.idle.ha", "node.idle.ha", "worst", "3 servers: % of a core, idle, the busiest of all", "<= 0.1 %"),
]


def medians(lines):
    """name -> field -> median over the runs; "worst" is the largest value."""
    runs = {}
    for line in lines:
        runs.setdefault(line["name"], []).append(line)
    for of in runs.values():
        worst = max((line["value"] for line in of if "value" in line), default=None)
        if worst is not None:
            of[-1] = {**of[-1], "worst": worst}
    return {name: {field: statistics.median(r[field] for r in of if field in r)
                   for field in sorted({f for r in of for f in r}) if isinstance(of[-1].get(field), (int, float))}
            for name, of in runs.items()}


# What is measured with upstream's API server as well -> (field, whether more is better, how many times better it must be).
BARS = {"write.create.c1": 5, "write.create.c64": 8, "read.get.c64": 5}
BESIDE_UPSTREAM = {
    **{f"{name}.c{clients}": ("value", True, BARS.get(f"{name}.c{clients}"))
       for name in ("write.create", "write.configmap", "write.status", "write.apply", "write.update", "write.merge", "read.get") for clients in CLIENTS},
    "list.10k": ("p50_ms", False, 3), "list.mem": ("rss_growth_kib", False, None), "watch.fan1k": ("value", True, 3)}


def beside_upstream(measured):
    """Rows of a table: name, ours, upstream's, how many times better we are, and must be."""
    for name, (field, more, bar) in BESIDE_UPSTREAM.items():
        ours, theirs = (measured.get(prefix + name, {}).get(field) for prefix in ("", "upstream."))
        if ours and theirs:
            times = ours / theirs if more else theirs / ours
            yield f"| {name} | {text_of(ours)} | {text_of(theirs)} | {times:.1f}x | {f'>= {bar}x' if bar else '-'} |"


# What is measured with the last release as well -> the target for our figure over its figure.
BESIDE_RELEASE = {
    **{f"{row}.c{n}": ">= 0.9" for row in ("write.ha", "read.ha") for n in CLIENTS},
    "write.follower.c1": ">= 0.9", "write.follower.c64": ">= 0.9", "pods.create.c1": ">= 0.8", "pods.create.c64": ">= 0.8",
    "pods.stored": "<= 1.3", "lease.flash": "<= 1.0"}


def beside_release(measured: dict[str, dict[str, float]]) -> list[str]:
    pairs = [(name, *(measured.get(prefix + name, {}).get("value") for prefix in ("current.", "released."))) for name in BESIDE_RELEASE]
    return [f"| {name} | {text_of(ours)} | {text_of(theirs)} | {ours / theirs:.2f} | {BESIDE_RELEASE[name]} |"
            for name, ours, theirs in pairs if ours and theirs]


def ratios(measured, ours, theirs):
    """The rates of ours beside those of theirs, client count by client count."""
    found = [(clients, measured.get(f"{ours}.c{clients}", {}).get("value"), measured.get(f"{theirs}.c{clients}", {}).get("value"))
             for clients in CLIENTS]
    return ", ".join(f"{mine / peers:.2f}x with {clients} client{'s' * (clients > 1)}" for clients, mine, peers in found if mine and peers)


def growth(measured):
    """What a create costs beside the most objects that were there, beside what it costs where there are 1,000."""
    first, most = measured.get("growth.create.1k"), None
    for size in ("10k", "100k"):
        most = measured.get(f"growth.create.{size}") and (size, measured[f"growth.create.{size}"]) or most
    if not first or not most:
        return ""
    told = [f"{what} {most[1][field] / first[field]:.2f}x" for what, field in (("p50", "p50_ms"), ("CPU", "cpu_us_per_op"))
            if first.get(field) and most[1].get(field)]
    return f"A create beside {most[0]} objects instead of 1k (target <= 1.15x): " + ", ".join(told) + "." if told else ""


def text_of(number):
    return f"{number:,.0f}" if number >= 1000 else f"{number:.4g}"


def cpu_of(measured):
    """A value below the tick of the clock is no value."""
    return text_of(measured["cpu_us_per_op"]) if measured.get("cpu_us_per_op") else "-"


def main():
    parser = argparse.ArgumentParser()
    for name in ("lines", "folder"):
        parser.add_argument(name)
    for name in ("--idle", "--runs", "--scale", "--peer"):
        parser.add_argument(name, default="")
    options = parser.parse_args()
    lines = [json.loads(line) for line in open(options.lines, encoding="utf-8") if line.strip()]
    measured = medians(lines)
    failures = sorted({f"{line['name']}: {line['failed']} failed: {line.get('failure', '')}" for line in lines if line.get("failed")})

    rows = []
    for name, source, field, what, target in ROWS:
        found = measured.get(source)
        if found is None or field not in found:
            continue
        rows.append({"name": name, "value": found[field], "what": what, "target": target,
                     **{k: found[k] for k in ("p50_ms", "p99_ms", "cpu_us_per_op", "device_bytes_per_op", "flushes_per_op") if k in found}})
    report = {"idle_percent_before": int(options.idle or 0), "runs": int(options.runs), "scale_percent": int(options.scale),
              "peer": options.peer, "failures": failures, "rows": rows, "lines": lines}
    with open(os.path.join(options.folder, "report.json"), "w", encoding="utf-8") as out:
        json.dump(report, out, indent=1)

    text = ["# Benchmark report", "",
            f"Median of {options.runs} runs at {options.scale} % of the operations; the machine was {options.idle} % idle before.",
            "Client and server share this machine and its block device. "
            + (f"Peer in the same run: {options.peer}." if options.peer else "No peer on this machine."), ""]
    if int(options.idle or 0) < 85:
        text += ["**Forced on a busy machine: these figures prove nothing.**", ""]
    text += ["| name | what | target | measured | p50 ms | p99 ms | CPU us/op |", "|---|---|---|---|---|---|---|"]
    for row in rows:
        latency = [text_of(row[k]) if row.get(k) else "-" for k in ("p50_ms", "p99_ms")]
        text.append(f"| {row['name']} | {row['what']} | {row['target']} | {text_of(row['value'])} | {latency[0]} | {latency[1]} | {cpu_of(row)} |")
    if rows_beside := list(beside_upstream(measured)):
        text += ["", "The same requests to kube-apiserver with etcd (/s; list.10k: ms; list.mem: KiB):", "",
                 "| name | Coracle | upstream | better by | target |", "|---|---|---|---|---|", *rows_beside]
    if rows_beside := beside_release(measured):
        text += ["", "Beside the last release (/s; pods.stored: database bytes for a Pod; lease.flash: MB a day for one Lease):", "",
                 "| name | this build | release | ratio | target |", "|---|---|---|---|---|", *rows_beside]
    for sentence, ours, theirs in (
            ("1 KiB creates through the whole API beside puts into etcd alone", "write.configmap", "etcd.put"),
            ("The same with three servers beside three members of etcd (CPU of the leaders)", "write.ha", "etcd.ha.put"),
            ("Linearizable reads of three servers beside those of three members of etcd", "read.ha", "etcd.ha.get")):
        if ratios(measured, ours, theirs):
            text += ["", f"{sentence}: {ratios(measured, ours, theirs)}."]
    if growth(measured):
        text += ["", growth(measured)]
    if failures:
        text += ["", "Failures:"] + [f"- {failure}" for failure in failures]
    with open(os.path.join(options.folder, "report.md"), "w", encoding="utf-8") as out:
        out.write("\n".join(text) + "\n")


main()
