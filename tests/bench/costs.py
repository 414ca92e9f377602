#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes the figures of bench/costs.sh, as lines of JSON.
Usage: bench/costs.py PKI tokens|patch|churn SERVER_PID, or bench/costs.py PKI storm LEADER_ADDRESS SERVER_ADDRESS...
"""
import asyncio
import glob
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from client import Api, Json, note, scaled, tls_context

PKI, PART, *ARGUMENTS = sys.argv[1:]
SERVER = "172.30.0.1"
NAMESPACE = "/api/v1/namespaces/default"


def server_cpu_us(count: int, request: Callable[[int], object]) -> float:
    """For one request."""
    def total() -> int:
        nanoseconds = 0
        for path in glob.glob(f"/proc/{ARGUMENTS[0]}/task/*/schedstat"):
            with open(path, encoding="utf-8") as file:
                nanoseconds += int(file.read().split()[0])
        return nanoseconds

    before = total()
    for index in range(count):
        request(index)
    return (total() - before) / 1000 / count


def tokens() -> None:
    admin, pod = Api(SERVER, tls_context(PKI)), Api(SERVER, tls_context(PKI, as_admin=False))
    request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest"}
    issued = [admin.call("POST", f"{NAMESPACE}/serviceaccounts/default/token", {**request, "spec": {"expirationSeconds": 3600 + i}})
              ["status"]["token"] for i in range(scaled(2000))]
    for name, used in (("few", issued[:16]), ("many", issued)):
        for count in (len(used), scaled(4000)):  # the first use of a token checks its signature
            cost = server_cpu_us(count, lambda i: pod.call("GET", "/api", token=used[i % len(used)]))
        note(f"cost.tokens.{name}", cost, "us")


def large_definition() -> Json:
    """About as large as those of Prometheus's operator: 3,000 properties with descriptions."""
    leaf = {"type": "string", "maxLength": 253, "description": "A setting, explained at the usual length. " * 4}
    section = {"type": "object", "properties": {f"setting{i}": leaf for i in range(50)}}
    spec = {"type": "object", "properties": {f"section{i}": section for i in range(60)}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "larges.example.com"},
            "spec": {"group": "example.com", "scope": "Namespaced", "names": {"kind": "Large", "plural": "larges"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}]}}


def patch() -> None:
    api, larges = Api(SERVER, tls_context(PKI)), "/apis/example.com/v1/namespaces/default/larges"
    api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", large_definition())
    while "example.com" not in [group["name"] for group in api.call("GET", "/apis")["groups"]]:
        time.sleep(0.1)
    api.call("POST", larges, {"apiVersion": "example.com/v1", "kind": "Large", "metadata": {"name": "one"}, "spec": {}})
    api.call("POST", f"{NAMESPACE}/configmaps", {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "one"}})
    note("cost.patch.built-in", server_cpu_us(
        scaled(1000), lambda i: api.call("PATCH", f"{NAMESPACE}/configmaps/one", {"data": {"setting1": str(i)}})), "us")
    note("cost.patch.custom", server_cpu_us(
        scaled(1000), lambda i: api.call("PATCH", f"{larges}/one", {"spec": {"section1": {"setting1": str(i)}}})), "us")


def churn() -> None:
    api, jobs = Api(SERVER, tls_context(PKI)), "/apis/batch/v1/namespaces/default/jobs"
    spec = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "coracle.local/demo:1", "command": ["true"]}]}
    api.call("POST", jobs, {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "churn"},
                            "spec": {"completions": scaled(1000), "parallelism": 10, "template": {"spec": spec}}})
    while not (conditions := api.call("GET", f"{jobs}/churn")["status"].get("conditions")):
        time.sleep(1)
    if conditions[0]["type"].startswith("Fail"):
        sys.exit(f"bench: the Job has failed: {conditions[0]}")
    api.call("DELETE", f"{jobs}/churn?propagationPolicy=Background")
    while api.call("GET", f"{NAMESPACE}/pods?limit=1")["items"]:
        time.sleep(1)
    time.sleep(60)
    with open(f"/proc/{ARGUMENTS[0]}/status", encoding="utf-8") as file:
        note("cost.churn.rss", int(file.read().split("VmRSS:")[1].split()[0]) / 1024, "MiB")


def p99_ms(api: Api, is_over: Callable[[int], bool]) -> float:
    times: list[float] = []
    while not times or not is_over(len(times)):
        time.sleep(0.02)
        began = time.monotonic()
        api.call("GET", NAMESPACE)
        times.append(time.monotonic() - began)
    return sorted(times)[len(times) * 99 // 100] * 1000


async def connect_all(servers: list[str]) -> float:
    """Each client has an address of its own, and tries until it has an answer."""
    context = tls_context(PKI)

    async def connect(index: int) -> asyncio.StreamWriter:
        while True:
            try:
                reader, writer = await asyncio.open_connection(servers[index % len(servers)], 6443, ssl=context,
                                                               local_addr=(f"172.30.0.{100 + index}", 0))
                writer.write(b"GET /api HTTP/1.1\r\nHost: bench\r\n\r\n")
                if b" 200 " in await reader.readline():
                    return writer
                writer.close()
            except OSError:
                pass
            await asyncio.sleep(1)

    began = time.monotonic()
    await asyncio.wait_for(asyncio.gather(*(connect(index) for index in range(min(100, scaled(100))))), 300)
    return time.monotonic() - began


def storm() -> None:
    api = Api(ARGUMENTS[0], tls_context(PKI))
    api.call("GET", NAMESPACE)
    note("storm.p99.rest", p99_ms(api, lambda count: count >= 300), "ms")
    with ThreadPoolExecutor(1) as pool:
        connected = pool.submit(lambda: asyncio.run(connect_all(ARGUMENTS[1:])))
        note("storm.p99", p99_ms(api, lambda _: connected.done()), "ms")
    note("storm.time", connected.result(), "s")


{"tokens": tokens, "patch": patch, "churn": churn, "storm": storm}[PART]()
