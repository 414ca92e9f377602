# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks the pages that case.sh has saved. Usage: pages.py measured FOLDER NAMESPACE | check FOLDER NAMESPACE RULES"""
import json
import re
import sys
import time
from pathlib import Path
from typing import Any

MODE, FOLDER, NAMESPACE = sys.argv[1], Path(sys.argv[2]), sys.argv[3]
LIMIT = 32 << 20


def value(page: str, name: str, **labels: str) -> float:
    """Of the only series that has these labels."""
    found = [float(line.rsplit(" ", 1)[1]) for line in (FOLDER / page).read_text().splitlines()
             if re.match(name + "[{ ]", line) and all(f'{key}="{text}"' in line for key, text in labels.items())]
    assert len(found) == 1, (page, name, labels, found)
    return found[0]


def document(page: str) -> Any:
    return json.loads((FOLDER / page).read_text())


def check_summary() -> None:
    node = document("summary")["node"]
    assert 0 < node["memory"]["workingSetBytes"] <= node["memory"]["usageBytes"] and node["memory"]["availableBytes"] > 0, node
    assert 0 < node["fs"]["availableBytes"] <= node["fs"]["capacityBytes"] == node["runtime"]["imageFs"]["capacityBytes"], node
    assert 0 < node["rlimit"]["curproc"] < node["rlimit"]["maxpid"] and node["network"]["interfaces"], node
    assert [each["name"] for each in node["systemContainers"]] == ["kubelet", "pods"], node
    pod, = (each for each in document("summary")["pods"] if each["podRef"]["namespace"] == NAMESPACE)
    container, = pod["containers"]
    volumes = {each["name"]: each for each in pod["volume"]}
    assert container["memory"]["availableBytes"] + container["memory"]["workingSetBytes"] == LIMIT, container
    assert 200_000 <= container["rootfs"]["usedBytes"] < 300_000 and container["logs"]["usedBytes"] > 0, container
    assert 300_000 <= volumes["scratch"]["usedBytes"] < 400_000 and volumes["scratch"]["inodesUsed"] == 2, volumes
    assert volumes["data"]["pvcRef"] == {"name": "data", "namespace": NAMESPACE}, volumes
    assert 500_000 <= pod["ephemeral-storage"]["usedBytes"] < 700_000, pod
    assert pod["network"]["name"] == "eth0" and pod["network"]["txBytes"] > 0 and pod["process_stats"]["process_count"] > 0, pod


def check_node() -> None:
    main = {"namespace": NAMESPACE, "pod": "busy", "container": "main"}
    assert 0 < value("cadvisor", "container_cpu_usage_seconds_total", **main) < 60
    assert 0 < value("cadvisor", "container_memory_rss", **main) <= value("cadvisor", "container_memory_usage_bytes", **main) <= LIMIT
    assert value("cadvisor", "container_cpu_cfs_periods_total", **main) > 0
    assert value("cadvisor", "container_spec_cpu_quota", **main) == 50_000
    assert value("cadvisor", "container_spec_memory_limit_bytes", **main, image="coracle.local/demo:1") == LIMIT
    assert value("cadvisor", "container_network_transmit_packets_total", namespace=NAMESPACE, interface="eth0") > 0
    assert 0 < value("cadvisor", "container_memory_working_set_bytes", id="/") < value("cadvisor", "machine_memory_bytes")
    assert value("probes", "prober_probe_total", **main, probe_type="Readiness", result="successful") > 0
    assert value("metrics", "kubelet_node_name", node="node-1") == 1
    assert value("metrics", "kubelet_volume_stats_capacity_bytes", namespace=NAMESPACE, persistentvolumeclaim="data") > 0
    assert value("metrics", "kubelet_certificate_manager_server_ttl_seconds") > 0
    assert value("metrics", "coredns_dns_requests_total", proto="udp", type="A") > 0
    assert value("metrics", "coredns_dns_responses_total", rcode="NOERROR") > 0
    for name in ("kubelet_running_pods", "kubelet_pod_start_duration_seconds_count", "kubeproxy_sync_proxy_rules_duration_seconds_count"):
        assert value("metrics", name) > 0, name
    assert [each["metadata"]["name"] for each in document("pods")["items"] if each["metadata"]["namespace"] == NAMESPACE] == ["busy"]
    assert document("configz")["kubeletconfig"]["clusterDNS"] == ["10.43.0.10"]


def check_server() -> None:
    for name in ("etcd_server_has_leader", "etcd_server_is_leader", "coracle_raft_voters"):
        assert value("server", name) == 1, name
    for name in ("etcd_disk_wal_fsync_duration_seconds_count", "etcd_disk_wal_write_bytes_total", "process_resident_memory_bytes"):
        assert value("server", name) > 0, name
    assert value("server", "apiserver_storage_objects", resource="pods") > 0
    assert value("server", "apiserver_request_sli_duration_seconds_count", resource="pods", scope="resource", verb="POST") > 0
    assert value("server", "scheduler_schedule_attempts_total", profile="default-scheduler", result="scheduled") > 0
    assert value("server", "coracle_certificate_expiration_timestamp_seconds", certificate="ca") > time.time()
    assert 0 < value("server", "process_start_time_seconds") < time.time() + 2
    depths = re.findall(r"^workqueue_depth\S* (\d+)$", (FOLDER / "server").read_text(), re.MULTILINE)
    assert depths and all(int(depth) < 10_000 for depth in depths), depths


def check_rules_name_our_metrics() -> None:
    # These need other servers, a failing controller, a block device and a logged problem.
    absent = {"coracle_raft_member_active", "workqueue_retries_total", "coracle_data_disk_written_bytes_total", "coracle_problems_total"}
    absent |= {"coracle_replica_in_sync", "coracle_replica_suspended"}  # tests/replication has DRBD
    absent.add("coracle_update_plan_phase")  # tests/cluster has an UpdatePlan
    served = set(re.findall(r"^\w+", (FOLDER / "server").read_text() + (FOLDER / "metrics").read_text(), re.MULTILINE))
    expressions = "\n".join(re.findall("expr: (.*)", Path(sys.argv[4]).read_text()))
    named = set(re.findall(r"\b[a-z]+_\w+\b(?!\()", expressions))
    assert named and named <= served | absent, named - served - absent


check_summary()
if MODE == "check":
    check_node()
    check_server()
    check_rules_name_our_metrics()
