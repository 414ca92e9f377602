# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares real packets with a model of NetworkPolicy, for seeded random policies and labels.

Usage: matrix.py FIRST_SEED SEEDS KUBECTL...   The Pods carry the label matrix=NAME and only sleep:
this process opens its sockets inside their network namespaces. The model is written from the
Kubernetes documentation and shares nothing with Coracle.
"""
import ctypes
import glob
import ipaddress
import json
import os
import random
import select
import socket
import subprocess
import sys
import time

KUBECTL = sys.argv[3:]
PORTS = [("TCP", 80), ("TCP", 81), ("TCP", 90), ("UDP", 80), ("UDP", 90)]
FAMILIES, DNS = (1, "fd43::a") if os.environ.get("FAMILY") == "6" else (2, "10.43.0.10")
TYPES = {"TCP": socket.SOCK_STREAM, "UDP": socket.SOCK_DGRAM}
DNS_QUERY = b"\0\7\1\0\0\1\0\0\0\0\0\0\7cluster\5local\0\0\6\0\1"
LIBC = ctypes.CDLL(None, use_errno=True)
HOME = os.open("/proc/self/ns/net", os.O_RDONLY)


def kubectl(*words, objects=None):
    text = None if objects is None else json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
    return subprocess.run([*KUBECTL, *words], input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def socket_in(namespace, address, protocol):
    assert LIBC.setns(namespace, 0) == 0
    made = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, TYPES[protocol])
    assert LIBC.setns(HOME, 0) == 0
    made.setblocking(False)
    return made


def namespace_with(address):
    for path in {os.readlink(path): path for path in glob.glob("/proc/[0-9]*/ns/net") if os.path.exists(path)}.values():
        try:
            namespace = os.open(path, os.O_RDONLY)
            with socket_in(namespace, address, "UDP") as trial:
                trial.bind((address, 0))
            return namespace
        except OSError:
            continue
    sys.exit(f"no network namespace has {address}")


class End:
    """A Pod, a node or the machine outside. Only Pods have a namespace."""

    def __init__(self, name, addresses, node=None, namespace=None, named_ports=()):
        self.name, self.addresses, self.node, self.namespace = name, addresses, node, namespace
        self.named_ports, self.labels, self.service = named_ports, {}, []


# --- The model

def matches(selector, labels):
    tests = {"In": lambda key, values: labels.get(key) in values, "NotIn": lambda key, values: labels.get(key) not in values,
             "Exists": lambda key, _: key in labels, "DoesNotExist": lambda key, _: key not in labels}
    return (all(labels.get(key) == value for key, value in selector.get("matchLabels", {}).items())
            and all(tests[each["operator"]](each["key"], each.get("values")) for each in selector.get("matchExpressions", [])))


def is_peer(peer, home, other, addresses, namespaces):
    if "ipBlock" in peer:
        def inside(address, cidr):
            return ipaddress.ip_address(address) in ipaddress.ip_network(cidr)
        block = peer["ipBlock"]
        return any(inside(each, block["cidr"]) and not any(inside(each, hole) for hole in block.get("except", [])) for each in addresses)
    if other.namespace is None:
        return False
    spaces = peer.get("namespaceSelector")
    in_namespace = other.namespace == home if spaces is None else matches(spaces, namespaces[other.namespace])
    return in_namespace and matches(peer.get("podSelector", {}), other.labels)


def is_port(entry, target, protocol, port):
    wanted = entry.get("port", port)
    if entry["protocol"] != protocol:
        return False
    if isinstance(wanted, str):
        return (wanted, protocol, port) in target.named_ports
    return wanted <= port <= entry.get("endPort", wanted)


def permits(world, direction, pod, other, addresses, target, protocol, port):
    policies, namespaces = world
    selecting = [each["spec"] for each in policies if each["metadata"]["namespace"] == pod.namespace
                 and direction in each["spec"]["policyTypes"] and matches(each["spec"]["podSelector"], pod.labels)]
    peers = "from" if direction == "Ingress" else "to"
    return not selecting or any(
        (not rule.get(peers) or any(is_peer(peer, pod.namespace, other, addresses, namespaces) for peer in rule[peers]))
        and (not rule.get("ports") or any(is_port(entry, target, protocol, port) for entry in rule["ports"]))
        for spec in selecting for rule in spec.get(direction.lower(), []))


def expected(world, probe):
    source, target, family, _, protocol, port = probe
    if source is target or (source.namespace is None and source.node is not None and source.node == target.node):
        return True
    to = [target.addresses[family]] if target.name != "dns" else [DNS, source.addresses[0].rstrip("0123456789abcdef") + "1"]
    return (permits(world, "Egress", source, target, to, target, protocol, port)
            and permits(world, "Ingress", target, source, [source.addresses[family]], target, protocol, port))


# --- Random policies

def random_selector(dice, key, values):
    return dice.choice([{}, {"matchLabels": {key: dice.choice(values)}}, {"matchLabels": {key: dice.choice(values)}},
                        {"matchExpressions": [{"key": key, "operator": dice.choice(["In", "NotIn"]), "values": dice.sample(values, 2)}]},
                        {"matchExpressions": [{"key": key, "operator": dice.choice(["Exists", "DoesNotExist"])}]}])


def random_peer(dice, ends):
    pods = {"podSelector": random_selector(dice, "role", list("abc"))}
    spaces = {"namespaceSelector": random_selector(dice, "tier", list("xyz"))}
    family = dice.randrange(FAMILIES)
    addresses = [end.addresses[family] for end in ends]
    lengths = [[0, 16, 24, 31], [0, 16, 64, 127]][family - FAMILIES]
    block = ipaddress.ip_network((dice.choice(addresses), dice.choice(lengths)), strict=False)
    holes = [ipaddress.ip_network((each, block.max_prefixlen - dice.choice([0, 0, 1, 8])), strict=False)
             for each in dice.sample(addresses, 3)]
    ip_block = {"ipBlock": {"cidr": str(block), "except": [str(hole) for hole in holes if hole.subnet_of(block) and hole != block]}}
    dns = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}},
           "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}
    return dice.choice([pods, spaces, {**pods, **spaces}, ip_block, ip_block, dns])


def random_policy(dice, name, namespaces, ends):
    spec = {"podSelector": random_selector(dice, "role", list("abc")),
            "policyTypes": dice.choice([["Ingress"], ["Egress"], ["Ingress", "Egress"]])}
    ports = [{}, {"port": 80}, {"port": 53}, {"port": 81, "endPort": 90}, {"port": 1, "endPort": 80}, {"port": "web"}, {"port": "log"}]
    for direction, peers in ("ingress", "from"), ("egress", "to"):
        spec[direction] = [{peers: [random_peer(dice, ends) for _ in range(dice.choice([0, 1, 1, 2, 3]))],
                            "ports": [{"protocol": dice.choice(["TCP", "TCP", "UDP"]), **dice.choice(ports)}
                                      for _ in range(dice.randrange(3))]}
                           for _ in range(dice.choice([0, 1, 2, 2]))]
    return {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": spec,
            "metadata": {"name": name, "namespace": dice.choice(namespaces)}}


# --- Real packets

class Network:
    def __init__(self, ends):
        self.servers, self.next_port = {}, 10000
        for end in ends:
            end.netns = namespace_with(end.addresses[0])
            for address in end.addresses:
                for protocol, port in PORTS:
                    server = socket_in(end.netns, address, protocol)
                    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    server.bind((address, port))
                    if protocol == "TCP":
                        server.listen(256)
                    self.servers[server.fileno()] = server

    def reached(self, probes):
        """Those that get an answer. Each has a new source port, so that no tracked flow is reused."""
        poll, clients, answered = select.epoll(), {}, set()
        for server in self.servers:
            poll.register(server, select.EPOLLIN)
        for probe in probes:
            source, _, family, address, protocol, port = probe
            client = socket_in(source.netns, address, protocol)
            self.next_port = self.next_port + 1 if self.next_port < 32000 else 10001
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
            client.bind((source.addresses[family], self.next_port))
            client.connect_ex((address, port))
            if protocol == "UDP":
                client.send(DNS_QUERY)
            clients[client.fileno()] = client, probe
            poll.register(client, (select.EPOLLIN if protocol == "UDP" else select.EPOLLOUT) | select.EPOLLONESHOT)
        while events := poll.poll(0.05):
            for number, event in events:
                if number in clients:
                    answered |= set() if event & select.EPOLLERR else {clients[number][1]}
                elif self.servers[number].type == socket.SOCK_STREAM:
                    self.servers[number].accept()[0].close()
                else:
                    self.servers[number].sendto(*self.servers[number].recvfrom(100))
        for client, _ in clients.values():
            client.close()
        poll.close()
        return answered

    def wait_for(self, what, probes, allowed):
        deadline = time.monotonic() + 60
        while wrong := self.reached(probes) ^ allowed:
            if time.monotonic() > deadline:
                for probe in list(wrong)[:20]:
                    print(probe[0].name, "->", probe[1].name, *probe[3:], "should pass" if probe in allowed else "should be dropped")
                sys.exit(f"{what}: {len(wrong)} of {len(probes)} probes differ from the model")

    def forgeries(self, sender, friend, victim):
        """What arrives when `sender` takes the address of `friend`, or sends to the victim's link-local address."""
        arrived = []
        assert LIBC.setns(victim.netns, 0) == 0
        with open("/proc/thread-self/net/if_inet6") as lines:
            link_local = [str(ipaddress.ip_address(int(line[:32], 16))) for line in lines if line.startswith("fe80")]
        for source, target in (*zip(friend.addresses, victim.addresses), ("::", link_local[0])):
            assert LIBC.setns(sender.netns, 0) == 0
            scope = (0, socket.if_nametoindex("eth0")) if source == "::" else ()
            with socket_in(victim.netns, target, "UDP") as server, socket_in(sender.netns, target, "UDP") as client:
                server.bind(("::" if ":" in target else "", 7777))
                client.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
                client.bind((source, 0))
                client.sendto(b"x", (target, 7777, *scope))
                arrived.append(bool(select.select([server], [], [], 0.3)[0]))
        return arrived


def read_ends():
    pods, nodes = [], {}
    for pod in json.loads(kubectl("get", "pods", "-A", "-l", "matrix", "-o", "json"))["items"]:
        node = pod["spec"]["nodeName"]
        ports = [(each["name"], each["protocol"], each["containerPort"]) for each in pod["spec"]["containers"][0]["ports"]]
        addresses = [each["ip"] for each in pod["status"]["podIPs"]]
        pods.append(End(pod["metadata"]["name"], addresses, node, pod["metadata"]["namespace"], ports))
        nodes[node] = End(node, [each["ip"] for each in pod["status"]["hostIPs"]], node)
    for service in json.loads(kubectl("get", "services", "-A", "-l", "matrix", "-o", "json"))["items"]:
        next(pod for pod in pods if pod.name == service["metadata"]["name"]).service = service["spec"]["clusterIPs"]
    return pods, [*nodes.values(), End("outside", ["172.30.0.254", "fd30::254"][-FAMILIES:])]


def main():
    pods, others = read_ends()
    dns = End("dns", [DNS], namespace="kube-system", named_ports=[("dns", "UDP", 53), ("dns-tcp", "TCP", 53)])
    dns.labels = {"k8s-app": "kube-dns"}
    network, names = Network(pods + others), sorted({pod.namespace for pod in pods})
    probes = [(source, target, family, address, *port)
              for source in pods + others for target in pods + others if source in pods or target in pods
              for family in range(FAMILIES) for port in PORTS
              for address in [target.addresses[family], *(target.service[family:family + 1] if source in pods else [])]]
    probes += [(pod, dns, 0, DNS, protocol, 53) for pod in pods for protocol in TYPES]
    network.wait_for("without policies", probes, set(probes))
    sender, friend, victim = [pod for pod in pods if pod.node == pods[0].node][:3]
    while network.forgeries(sender, friend, victim) != [True] * (FAMILIES + 1):  # link-local addresses take a second
        time.sleep(0.2)
    outcomes = []
    for seed in range(int(sys.argv[1]), int(sys.argv[1]) + int(sys.argv[2])):
        dice = random.Random(seed)
        namespaces = {name: {"kubernetes.io/metadata.name": name, **dice.choice([{}, {"tier": "x"}, {"tier": "y"}])} for name in names}
        policies = [random_policy(dice, f"p{index}", names, pods + others) for index in range(6)]
        # A policy that selects nothing takes the place of each one that this seed does not have.
        unused = [{**each, "metadata": {**each["metadata"], "namespace": name}, "spec": {"podSelector": {"matchLabels": {"role": "none"}}}}
                  for each in policies for name in names if name != each["metadata"]["namespace"]]
        objects = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}
                   for name, labels in namespaces.items()]
        for pod in pods:
            pod.labels = dice.choice([{}, {"role": "a"}, {"role": "b"}, {"role": "c"}])
            objects.append({"apiVersion": "v1", "kind": "Pod",
                            "metadata": {"name": pod.name, "namespace": pod.namespace, "labels": pod.labels}})
        kubectl("apply", "--server-side", "--validate=false", "--field-manager=matrix", "-f", "-", objects=objects + policies + unused)
        world = policies, {**namespaces, "kube-system": {"kubernetes.io/metadata.name": "kube-system"}}
        allowed = {probe for probe in probes if expected(world, probe)}
        network.wait_for(f"seed {seed}", probes, allowed)
        outcomes.append(len(allowed))
    print(len(probes), "probes; allowed for each seed:", *outcomes)
    assert 0.2 < sum(outcomes) / len(outcomes) / len(probes) < 0.9, "the policies allow and drop a fair share"
    kubectl("delete", "networkpolicies", "-A", "--field-selector", "metadata.name!=p0", "--wait=false")
    kubectl("apply", "--server-side", "--validate=false", "--field-manager=matrix", "-f", "-",
            objects=[{**unused[0], "metadata": {"name": "p0", "namespace": name}} for name in names])
    network.wait_for("with a policy that selects nothing", probes, set(probes))
    assert network.forgeries(sender, friend, victim) == [False] * (FAMILIES + 1), "a forged or link-local packet arrived"


main()
