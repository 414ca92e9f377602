#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Takes the figures of bench/network.sh, as lines of JSON. Usage: bench/network.py services|policies WORK SCALE AGENT_COMMAND...

Every time ends with a real TCP connection. kube-proxy's first sync is one transaction with an anonymous map for each Service, and
the kernel's time for it grows with the square of their number: at 10,000 it blocks a core and nftables long enough for a soft
lockup. So kube-proxy gets its Services in small steps there, and that one figure needs BENCH_LARGE_TRANSACTION=1.
"""
import contextlib
import ctypes
import glob
import http.client
import json
import os
import shutil
import signal
import socket
import ssl
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

Json = dict[str, Any]
PART, WORK, SCALE, *AGENT = sys.argv[1:]
LIBC = ctypes.CDLL(None, use_errno=True)
HOME = os.open("/proc/self/ns/net", os.O_RDONLY)
SERVICES = "/api/v1/namespaces/default/services"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
PODS = "/api/v1/namespaces/default/pods"
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
STEP = 500  # Services that kube-proxy gets at a time
CHANGES = 15
PORT = 8080


def scaled(count: int) -> int:
    return max(2, count * int(SCALE) // 100)


def note(name: str, value: float, unit: str) -> None:
    print(json.dumps({"name": name, "value": round(value, 3), "unit": unit}), flush=True)


class Api:
    def __init__(self) -> None:
        pki = f"{WORK}/h1/data/pki"
        context = ssl.create_default_context(cafile=f"{pki}/ca.crt")
        context.load_cert_chain(f"{pki}/admin.crt", f"{pki}/admin.key")
        self.connection = http.client.HTTPSConnection("172.30.0.1", 6443, timeout=120, context=context)
        self.connection.connect()

    def send(self, method: str, path: str, body: Json | None = None) -> None:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(), {"Content-Type": kind})

    def answer(self) -> Json:
        response = self.connection.getresponse()
        found: Json = json.loads(response.read())
        if response.status >= 300:
            sys.exit(f"bench: the API answered {response.status}: {found.get('message')}")
        return found

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        self.send(method, path, body)
        return self.answer()


def create(path: str, objects: Sequence[Json]) -> list[Json]:
    def some(start: int) -> list[Json]:
        api = Api()
        return [api.call("POST", path, each) for each in objects[start:start + size]]

    size = (len(objects) + 3) // 4
    with ThreadPoolExecutor(4) as pool:
        return [each for part in pool.map(some, range(0, len(objects), size)) for each in part]


def socket_in(namespace: int) -> socket.socket:
    if LIBC.setns(namespace, 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")
    made = socket.socket()
    LIBC.setns(HOME, 0)
    made.setblocking(False)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    return made


def listen(namespace: int, port: int) -> socket.socket:
    listener = socket_in(namespace)
    listener.bind(("", port))
    listener.listen(128)
    return listener


def first_packet(begin: float, source: tuple[int, str], to: tuple[str, int], listener: socket.socket, at: Sequence[str]) -> float:
    """Milliseconds from `begin` until a connection arrives at one of the addresses `at`. It tries every 0.2 ms, later every 2 %."""
    while (waited := time.monotonic() - begin) < 120:
        with socket_in(source[0]) as client:
            client.bind((source[1], 0))
            client.connect_ex(to)
            time.sleep(max(0.0002, waited / 50))
            with contextlib.suppress(BlockingIOError):
                while True:
                    with listener.accept()[0] as arrived:
                        if arrived.getsockname()[0] in at:
                            return (time.monotonic() - begin) * 1000
    sys.exit(f"bench: {to} was never reached; see the logs in {WORK}")


class Proxy:
    """A program that serves Services on a test host."""

    def __init__(self, prefix: str, host: int, command: Sequence[str]) -> None:
        self.prefix, self.directory, self.command = prefix, f"{WORK}/h{host}", command
        with open(f"{self.directory}/init", encoding="ascii") as init:
            target = init.read().strip()
        self.enter = ["nsenter", "-t", target, "-n", "-m", "-p", "-u"]
        self.source = (os.open(f"/proc/{target}/ns/net", os.O_RDONLY), f"172.30.0.{host}")
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> float:
        """Without rules and without an agent's offline cache. Returns when it began."""
        subprocess.run([*self.enter, "nft", "flush", "ruleset"], check=True)
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"{self.directory}/data/memory")
        time.sleep(0.5)
        with open(f"{self.directory}/log", "ab") as log:
            begin = time.monotonic()
            self.process = subprocess.Popen([*self.enter, *self.command], stdout=log, stderr=log)
        return begin

    def pid(self) -> int:
        assert self.process is not None
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as children:
            return int(children.read())

    def stop(self) -> None:
        if self.process is not None:
            os.kill(self.pid(), signal.SIGTERM)
            self.process.wait()
        self.process = None

    def mebibytes(self) -> float:
        with open(f"/proc/{self.pid()}/status", encoding="ascii") as status:
            return next(int(line.split()[1]) for line in status if line.startswith("VmRSS")) / 1024

    def check_log(self) -> None:
        """After a failure kube-proxy would send all its rules in one transaction."""
        with open(f"{self.directory}/log", encoding="utf-8") as log:
            if "nftables sync failed" in log.read():
                self.stop()
                sys.exit(f"bench: kube-proxy failed; see {self.directory}/log")


def kube_proxy() -> Proxy | None:
    """With the settings that favour it: no pause between syncs, and no other tool to clean up with."""
    program = os.environ["KUBE_PROXY"]
    if not os.access(program, os.X_OK):
        return None
    os.makedirs(f"{WORK}/h3/bin")
    os.symlink(shutil.which("nft") or "nft", f"{WORK}/h3/bin/nft")
    with open(f"{WORK}/h3/config.json", "w", encoding="ascii") as config:
        json.dump({"apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "mode": "nftables",
                   "clientConnection": {"kubeconfig": f"{WORK}/h1/kubeconfig", "qps": 1000, "burst": 1000}, "oomScoreAdj": 0,
                   "hostnameOverride": "h3", "clusterCIDR": "10.42.0.0/16", "conntrack": {"maxPerCore": 0},
                   "nftables": {"minSyncPeriod": "1ms", "syncPeriod": "30m"}}, config)
    addresses = [{"type": "InternalIP", "address": "172.30.0.3"}]
    Api().call("POST", "/api/v1/nodes", {"metadata": {"name": "h3"}, "status": {"addresses": addresses}})
    return Proxy("kube-proxy.", 3, ["env", f"PATH={WORK}/h3/bin", program, "--config", config.name])


class Services:
    """Services with one TCP port and two endpoints each, which are addresses of this namespace."""

    def __init__(self) -> None:
        self.listener = listen(HOME, PORT)
        self.addresses = (f"10.99.{i // 250}.{i % 250 + 1}" for i in range(250 * 256))
        self.cluster_ips: list[str] = []
        self.backends: list[list[str]] = []
        self.figures: dict[str, float] = {}

    def new_endpoints(self, number: int) -> list[Json]:
        self.backends[number:number + 1] = [[next(self.addresses), next(self.addresses)]]
        return [{"addresses": [each], "conditions": {"ready": True}} for each in self.backends[number]]

    def grow(self, count: int) -> None:
        numbers = range(len(self.cluster_ips), count)
        create(SLICES, [{"metadata": {"name": f"s{i}", "labels": {"kubernetes.io/service-name": f"s{i}"}}, "addressType": "IPv4",
                         "ports": [{"name": "", "port": PORT}], "endpoints": self.new_endpoints(i)} for i in numbers])
        made = create(SERVICES, [{"metadata": {"name": f"s{i}"}, "spec": {"ports": [{"port": 80}]}} for i in numbers])
        self.cluster_ips += [each["spec"]["clusterIP"] for each in made]

    def reach(self, begin: float, proxy: Proxy, number: int) -> float:
        return first_packet(begin, proxy.source, (self.cluster_ips[number], 80), self.listener, self.backends[number])

    def record(self, proxy: Proxy, name: str, value: float, unit: str) -> None:
        self.figures[proxy.prefix + name] = value
        note(proxy.prefix + name, value, unit)

    def first_sync(self, proxy: Proxy, size: str, runs: int) -> None:
        """From the start of the program until a sample of all Services has answered."""
        times = []
        for _ in range(runs):
            proxy.stop()
            begin = proxy.start()
            last = len(self.cluster_ips) - 1
            times.append(max(self.reach(begin, proxy, number) for number in (last, last // 2, 0)))
        self.record(proxy, f"services.{size}.sync", statistics.median(times), "ms")

    def changes(self, proxy: Proxy, size: str, count: int = CHANGES) -> None:
        """From sending the request that replaces a Service's endpoints until a new one gets a connection."""
        time.sleep(2)
        api, times = Api(), []
        for i in range(count):
            proxy.check_log()
            number = i * len(self.cluster_ips) // count
            patch = {"endpoints": self.new_endpoints(number)}
            begin = time.monotonic()
            api.send("PATCH", f"{SLICES}/s{number}", patch)
            times.append(self.reach(begin, proxy, number))
            api.answer()
            time.sleep(0.2)
        self.record(proxy, f"services.{size}.change", statistics.median(times), "ms")
        self.record(proxy, f"services.{size}.rss", proxy.mebibytes(), "MiB")


def bench_services(ours: Proxy) -> None:
    services, peer = Services(), kube_proxy()
    services.grow(scaled(1000))
    for proxy in filter(None, (ours, peer)):
        ours.stop()
        services.first_sync(proxy, "1k", 3)
        services.changes(proxy, "1k")
    while (count := len(services.cluster_ips)) < scaled(10000):
        services.grow(min(count + STEP, scaled(10000)))
        if peer:
            services.reach(time.monotonic(), peer, len(services.cluster_ips) - 1)
            peer.check_log()
    if peer:
        services.changes(peer, "10k", 3)  # each takes seconds
        if os.environ.get("BENCH_LARGE_TRANSACTION") == "1":
            services.first_sync(peer, "10k", 1)
        peer.stop()
    services.first_sync(ours, "10k", 3)
    services.changes(ours, "10k")
    for name, value in services.figures.items():
        if theirs := services.figures.get(f"kube-proxy.{name}"):
            note(f"{name}.ratio", theirs / value, "x")


def namespace_with(address: str) -> int:
    for path in glob.glob("/proc/[0-9]*/ns/net"):
        with contextlib.suppress(OSError), open(path, "rb") as namespace, socket_in(namespace.fileno()) as trial:
            trial.bind((address, 0))
            return os.dup(namespace.fileno())
    sys.exit(f"bench: no network namespace has {address}")


def wait_until(condition: Callable[[], bool]) -> None:
    begin = time.monotonic()
    while not condition():
        if time.monotonic() - begin > 300:
            sys.exit(f"bench: the Pods or their rules did not come; see the logs in {WORK}")
        time.sleep(0.5)


def policy(number: int, pods: int, port: int) -> Json:
    """Ten select each Pod, each with peers and ports of its own. The first two let Pod 1 reach Pod 0."""
    peer = {"podSelector": {"matchLabels": {"app": f"p{(number + 1 + number // pods) % pods}"}}}
    tier = {"podSelector": {"matchLabels": {"tier": f"t{number % 10}"}}}
    return {"metadata": {"name": f"n{number}"}, "spec": {
        "podSelector": {"matchLabels": {"app": f"p{number % pods}"}}, "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"from": [peer, {"ipBlock": {"cidr": f"198.18.{number % 256}.0/24"}}], "ports": [{"port": port}]}],
        "egress": [{"to": [tier], "ports": [{"port": 1000 + number}]}] + [{"to": [{"podSelector": {}}]}] * (number == 1)}}


class Transfer:
    """One TCP connection. One thread sends and receives, so all the kernel's work for the packets is in its time."""

    def __init__(self, client: int, address: str, listener: socket.socket) -> None:
        self.sender, self.data = socket_in(client), bytearray(1 << 18)
        self.sender.settimeout(10)
        self.sender.connect((address, listener.getsockname()[1]))
        self.sender.setblocking(False)
        time.sleep(0.05)
        self.receiver = listener.accept()[0]

    def rate(self) -> float:
        """Gbit/s for 10 ms."""
        total, begin = 0, time.monotonic()
        while (passed := time.monotonic() - begin) < 0.01 or total == 0:
            with contextlib.suppress(BlockingIOError):
                self.sender.send(self.data)
            with contextlib.suppress(BlockingIOError):
                total += self.receiver.recv_into(self.data, 0, socket.MSG_DONTWAIT)
        return total * 8 / passed / 1e9


def throughput(client: int, address: str, listener: socket.socket) -> list[tuple[float, float]]:
    """Gbit/s, and that as a share of the loopback's just afterwards: the machine's speed drifts by more than policies cost."""
    with listen(HOME, PORT) as local:
        pods, loopback = Transfer(client, address, listener), Transfer(HOME, "127.0.0.1", local)
    return [(rate := pods.rate(), rate / loopback.rate()) for _ in range(60)]


def bench_policies(agent: Proxy) -> None:
    pods, count = scaled(100), scaled(1000)
    agent.start()
    create(PODS, [{"metadata": {"name": f"p{i}", "labels": {"app": f"p{i}", "tier": f"t{i % 10}"}}, "spec": {
        "nodeName": "h2", "terminationGracePeriodSeconds": 0, "automountServiceAccountToken": False,
        "containers": [{"name": "main", "image": "coracle.local/demo:1", "command": ["sleep", "9999"]}]}} for i in range(pods)])
    wait_until(lambda: len(Api().call("GET", f"{PODS}?fieldSelector=status.phase=Running")["items"]) == pods)
    server, client = (Api().call("GET", f"{PODS}/p{i}")["status"]["podIP"] for i in (0, 1))
    server_space, client_space = namespace_with(server), namespace_with(client)
    listener = listen(server_space, PORT)

    def has_rules() -> bool:
        return b"coracle_policy" in subprocess.run([*agent.enter, "nft", "list", "tables"], capture_output=True, check=True).stdout

    rates: list[list[tuple[float, float]]] = [[], []]  # without and with policies
    times = []
    for turn in range(3):
        wait_until(lambda: not has_rules())
        time.sleep(1)
        rates[0].extend(throughput(client_space, server, listener))
        create(POLICIES, [policy(i, pods, PORT if i == 0 else 1000 + i) for i in range(count)])
        wait_until(has_rules)
        time.sleep(2)
        rates[1].extend(throughput(client_space, server, listener))
        api = Api()
        for port in range(20000 + turn * 100, 20000 + turn * 100 + CHANGES // 3):
            with listen(server_space, port) as opened:
                begin = time.monotonic()
                api.send("PATCH", f"{POLICIES}/n0", policy(0, pods, port))
                times.append(first_packet(begin, (client_space, client), (server, port), opened, [server]))
                api.answer()
            time.sleep(0.2)
        api.call("DELETE", POLICIES)
    note("policies.change", statistics.median(times), "ms")
    note("policies.change.max", max(times), "ms")
    without, policed = ([statistics.median(column) for column in zip(*samples)] for samples in rates)
    note("policies.none.throughput", without[0], "Gbit/s")
    note("policies.throughput", policed[0], "Gbit/s")
    note("policies.throughput.ratio", policed[1] / without[1], "x")
    Api().call("DELETE", PODS)
    wait_until(lambda: not os.listdir(f"{agent.directory}/data/pods"))


def main() -> None:
    agent = Proxy("", 2, AGENT)
    {"services": bench_services, "policies": bench_policies}[PART](agent)
    agent.stop()


main()
