# SPDX-License-Identifier: GPL-2.0-or-later
"""floods.py TOKEN_FILE NAMESPACE AGENT SERVER...: everything at once that strangers and a namespace's user can send.

Prints "sent" when all has been sent once, and then holds its connections and repeats the cheap floods until it is ended.
"""
import contextlib
import http.client
import json
import socket
import ssl
import struct
import sys
import threading
import time

TOKEN, NAMESPACE, AGENT, SERVERS = open(sys.argv[1]).read().strip(), sys.argv[2], sys.argv[3], sys.argv[4:]
CORE = f"/api/v1/namespaces/{NAMESPACE}"
IMAGE = "box:1"
STRANGER = "172.30.0.253"
held = []


def connect(host, port=6443, protocol="http/1.1", source=None):
    context = ssl._create_unverified_context()
    context.set_alpn_protocols([protocol])
    line = context.wrap_socket(socket.create_connection((host, port), 20, source and (source, 0)))
    line.settimeout(1)
    return line


def hold(data, *where, **options):
    """The daemon may refuse the connection, stop reading, or drop it."""
    with contextlib.suppress(OSError):
        held.append(line := connect(*where, **options))
        line.sendall(data)


def create(path, body, may_be_refused=False):
    for attempt in range(60):
        line = http.client.HTTPSConnection(SERVERS[attempt % len(SERVERS)], 6443, timeout=60, context=ssl._create_unverified_context())
        line.request("POST", path, json.dumps(body), {"authorization": "Bearer " + TOKEN})
        answer = line.getresponse()
        text = answer.read()
        line.close()
        if answer.status == 201 or (may_be_refused and answer.status in (413, 422)):
            return
        assert answer.status in (429, 503), (path, answer.status, text[:300])
        time.sleep(1)
    raise AssertionError(path + " stays refused")


def string(data):
    size, head = len(data), b""
    if size >= 127:
        size, head = size - 127, b"\x7f"
        while size >= 128:
            size, head = size >> 7, head + bytes([size & 127 | 128])
    return head + bytes([size]) + data


def requests(blocks, is_complete):
    """A new HTTP/2 connection's bytes, with one stream for each block of header fields."""
    frames = (struct.pack(">I", len(block))[1:] + struct.pack(">BBI", 1, 4 + is_complete, 2 * index + 1) + block
              for index, block in enumerate(blocks))
    return b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + struct.pack(">IBI", 4, 0, 0) + b"".join(frames)


def fields(method, path, **more):
    pairs = {":method": method, ":scheme": "https", ":authority": "a", ":path": path, **more}
    return b"".join(b"\0" + string(name.encode()) + string(value.encode()) for name, value in pairs.items())


def open_streams(host, port):
    indexed = b"\x40" + string(b"a") + string(b"a" * 3900)  # The byte 0xbe repeats it.
    blocks = [fields("POST", "/") + (b"\xbe" if index else indexed) + b"\xbe" * 14 for index in range(100)]
    for _ in range(12):
        hold(requests(blocks, False), host, port, "h2", STRANGER)


def stranger_at_server(host):
    open_streams(host, 6443)
    hold(b"GET /coracle/v1/authority HTTP/1.1\r\nhost: a\r\n\r\n" * 50_000, host, source=STRANGER)
    hold(b"GET /coracle/v1/authority?" + b"token=a&" * 100 + b" HTTP/1.1\r\nhost: a\r\n\r\n", host, source=STRANGER)
    hold((b"POST /api/v1/namespaces/" + b"n" * 500 + b"/secrets HTTP/1.1\r\nhost: a\r\n\r\n") * 3000, host, source=STRANGER)
    for _ in range(3):
        hold(b"POST /a HTTP/1.1\r\nhost: a\r\ncontent-length: 3100000\r\n\r\n" + b"a" * 3_000_000, host, source=STRANGER)
    for port in (6443, 6444, 10250, 10256) * 40:
        with contextlib.suppress(OSError):
            held.append(socket.create_connection((host, port), 5, (STRANGER, 0)))


def stranger_at_agent():
    open_streams(AGENT, 10250)
    for size in (900_000, 30_000) * 15:
        hold(b"GET /pods HTTP/1.1\r\nhost: a\r\nauthorization: Bearer " + b"a" * size + b"\r\n\r\n", AGENT, 10250, source=STRANGER)


def user_at_server(host):
    for path, connections in (("/configmaps/large", 1), ("/configmaps", 1), ("/configmaps?watch=1", 1), ("/services?watch=1", 21)):
        for _ in range(connections):
            hold(requests([fields("GET", CORE + path, authorization="Bearer " + TOKEN)] * 100, True), host, protocol="h2")


def pod(spec=None, **container):
    security = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "runAsNonRoot": True, "runAsUser": 1000,
                "seccompProfile": {"type": "RuntimeDefault"}}
    return {"terminationGracePeriodSeconds": 1, "containers": [{"name": "a", "image": IMAGE, "securityContext": security, **container}],
            **(spec or {})}


def costly_objects():
    create(CORE + "/configmaps", {"metadata": {"name": "large"}, "data": {"a": "a" * 1_000_000}})
    blocks = [{"ipBlock": {"cidr": f"198.18.{n // 100}.{n % 100 * 2}/32"}} for n in range(2000)]
    create(f"/apis/networking.k8s.io/v1/namespaces/{NAMESPACE}/networkpolicies", {"metadata": {"name": "square"}, "spec": {
        "podSelector": {}, "ingress": [{"from": blocks, "ports": [{"port": 2 * n + 1000} for n in range(2000)]}]}})
    variables = [{"name": "V0", "value": "a" * 16}] + [{"name": f"V{n + 1}", "value": f"$(V{n})" * 2} for n in range(26)]
    volumes = [{"name": f"v{n}", "configMap": {"name": "large"}} for n in range(20)]
    for node in ("h1", "h2", "h3", "h4"):
        create(CORE + "/pods", {"metadata": {"name": "doubles-" + node}, "spec": pod({"nodeName": node}, env=variables)}, True)
        create(CORE + "/pods", {"metadata": {"name": "volumes-" + node}, "spec": pod({"nodeName": node, "volumes": volumes})})
    numbers = str(list(range(40)))
    selectors = [{"cel": {"expression": f"{numbers}.all(a, {numbers}.all(b, {numbers}.all(c, a + b + c >= 0)))"}}] * 32
    create(f"/apis/resource.k8s.io/v1/namespaces/{NAMESPACE}/resourceclaims", {"metadata": {"name": "a"}, "spec": {"devices": {
        "requests": [{"name": "a", "exactly": {"deviceClassName": "coracle.io", "selectors": selectors}}]}}}, True)
    create(CORE + "/pods", {"metadata": {"name": "device"}, "spec": pod({"resourceClaims": [{"name": "a", "resourceClaimName": "a"}]})})
    managers = [{"manager": f"m{n}", "operation": "Apply", "apiVersion": "v1", "fieldsType": "FieldsV1",
                 "fieldsV1": {"f:data": {"f:a": {}}}} for n in range(8000)]
    create(CORE + "/configmaps", {"metadata": {"name": "managed", "managedFields": managers}, "data": {"a": "a"}}, True)
    create(f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments", {"metadata": {"name": "many"}, "spec": {
        "replicas": 190, "selector": {"matchLabels": {"app": "many"}},
        "template": {"metadata": {"labels": {"app": "many"}}, "spec": pod()}}})


def run_together(jobs):
    threads = [threading.Thread(target=job[0], args=job[1:]) for job in jobs]
    for each in threads:
        each.start()
    for each in threads:
        each.join()


silent_name_server = socket.socket(type=socket.SOCK_DGRAM)
silent_name_server.bind(("172.30.0.254", 53))
costly_objects()
run_together([(stranger_at_agent,)] + [(flood, host) for flood in (stranger_at_server, user_at_server) for host in SERVERS])
print("sent", flush=True)
while True:
    for host in SERVERS:
        open_streams(host, 6443)
    time.sleep(2)
