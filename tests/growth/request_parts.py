# SPDX-License-Identifier: GPL-2.0-or-later
"""Cases that grow one part of a request."""
import contextlib
import http.client
import json
import socket
import struct

from cluster import PATIENCE_SECONDS, SERVER, Answer
from objects import CORE, pod_on
from verdicts import check_growth, named_limit

MAPS = CORE + "/configmaps"
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"
TOO_LARGE = (413, 414, 429, 431)
AGENT = ("172.30.0.2", 10250)


def connect(cluster, is_administrator, protocol="http/1.1", address=(SERVER, 6443)):
    context = cluster.tls(is_administrator)
    context.set_alpn_protocols([protocol])
    context.check_hostname = address[0] == SERVER
    return context.wrap_socket(socket.create_connection(address, PATIENCE_SECONDS), server_hostname=address[0])


def send(cluster, path, headers=(), is_administrator=True, address=(SERVER, 6443)):
    """A GET on a connection of its own. The server may answer before it has read everything."""
    cluster.step = "GET " + path[:60]
    with connect(cluster, is_administrator, address=address) as connection:
        with contextlib.suppress(OSError):
            connection.sendall("\r\n".join([f"GET {path} HTTP/1.1", "Host: a", *headers, "", ""]).encode())
        answer = http.client.HTTPResponse(connection)
        try:
            answer.begin()
            return Answer(answer.status, answer.read().decode(errors="replace"))
        except (OSError, http.client.HTTPException) as error:
            cluster.check_alive()
            return Answer(0, f"the connection ended without an answer: {error!r}")


def many(pattern, count, separator=","):
    return separator.join(pattern.replace("%i", f"{index * 7919 % 999_983:06}") for index in range(count))


def patch(cluster, kind, body, url=MAPS + "/source"):
    return cluster.request("PATCH", url + "?dryRun=All&fieldManager=a", body, {"Content-Type": "application/" + kind})


def json_patch(cluster, operation, count):
    return patch(cluster, "json-patch+json", "[" + many(operation, count) + "]")


def impersonate(cluster, header, count):
    return send(cluster, MAPS, ["Impersonate-User: a", *many("Impersonate-" + header, count, "\n").split("\n")])


def patch_pod_template(cluster, body, count):
    url = CORE + "/podtemplates"
    template = pod_on("h1", "a")
    template["spec"]["containers"][0]["env"] = json.loads("[" + many('{"name":"V%i"}', count) + "]")
    answer = cluster.request("POST", url, {"metadata": {"name": "patched"}, "template": template})
    if answer.status < 300:
        body = '{"template":{"spec":{"containers":[{"name":"c",' + body + "}]}}}"
        answer = patch(cluster, "strategic-merge-patch+json", body, url + "/patched")
        cluster.request("DELETE", url + "/patched")
    return answer


def add_members_twice(cluster, count):
    """Two patches can make an object that one body could not."""
    cluster.request("POST", MAPS, {"metadata": {"name": "patched"}})
    for prefix in "ab":
        body = '{"data":{' + ",".join(f'"{prefix}{index:x}":""' for index in range(count)) + "}}"
        answer = cluster.request("PATCH", MAPS + "/patched", body, {"Content-Type": "application/merge-patch+json"})
    cluster.request("DELETE", MAPS + "/patched")
    return answer


def protobuf_field(number, data):
    size, head = len(data), bytes([number << 3 | 2])
    while size >= 128:
        head, size = head + bytes([size & 127 | 128]), size >> 7
    return head + bytes([size]) + data


def create_by_protobuf(cluster, count):
    entries = b"".join(protobuf_field(2, protobuf_field(1, b"%x" % index)) for index in range(count))
    envelope = b"k8s\0" + protobuf_field(2, protobuf_field(1, protobuf_field(1, b"a")) + entries)
    return cluster.request("POST", MAPS + "?dryRun=All", envelope, {"Content-Type": "application/vnd.kubernetes.protobuf"})


def hpack_literal(name, value):
    def text(data):
        rest, head = len(data) - 127, b"\x7f"
        if rest < 0:
            return bytes([len(data)]) + data
        while rest >= 128:
            head, rest = head + bytes([rest & 127 | 128]), rest >> 7
        return head + bytes([rest]) + data
    return b"\0" + text(name.encode()) + text(value.encode())


def streams(cluster, count, path, method="GET", is_administrator=True, padding=0, connections=1):
    """Opens `count` streams on each connection and reads no answer. A POST's body never comes."""
    fields = {":method": method, ":scheme": "https", ":authority": "a", ":path": path, "content-type": "application/json",
              "a": "a" * padding}
    block = b"".join(hpack_literal(name, value) for name, value in fields.items())
    head = struct.pack(">I", len(block))[1:] + bytes([1, 5 if method == "GET" else 4])
    frames = b"".join(head + struct.pack(">I", 2 * index + 1) + block for index in range(count))
    return hold(cluster, connections, lambda: connect(cluster, is_administrator, "h2"), PREFACE + frames)


def hold(cluster, count, open_one, data=b""):
    """Keeps `count` connections until the server has dealt with them. It may refuse or drop them, and stop reading."""
    cluster.step = f"{count} open connections"
    with contextlib.ExitStack() as connections:
        for _ in range(count):
            with contextlib.suppress(OSError):
                connection = connections.enter_context(open_one())
                connection.settimeout(0.05)
                connection.sendall(data)
        cluster.wait_until_idle()
    cluster.wait_until_idle()
    return cluster.request("GET", "/version")


def plain(port, host=SERVER):
    return lambda: socket.create_connection((host, port), 5)


PIPELINED = f"GET {MAPS}/source HTTP/1.1\r\nHost: a\r\n\r\n".encode()
UNFINISHED = b"GET / HTTP/1.1\r\nA: " + b"a" * 1_000_000
YAML_START = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: source}\ndata:\n"
# Each part with the largest size that docs/bounds.md allows, and a function of the cluster and a size.
PARTS = {
    "path: name": (1_000_000, lambda c, n: send(c, MAPS + "/" + "a" * n)),
    "path: segments": (500_000, lambda c, n: send(c, MAPS + "/a" * n)),
    "path: escapes": (330_000, lambda c, n: send(c, MAPS + "/" + "%61" * n)),
    "path: of a stranger": (500_000, lambda c, n: send(c, "/a" * n, is_administrator=False)),
    "path: at the agent": (500_000, lambda c, n: send(c, "/containerLogs" + "/a" * n, address=AGENT)),
    "query: parameters": (100_000, lambda c, n: send(c, MAPS + "?" + many("p%i=a", n, "&"))),
    "query: repeated parameter": (90_000, lambda c, n: send(c, MAPS + "?" + "dryRun=All&" * n)),
    "query: value": (1_000_000, lambda c, n: send(c, MAPS + "?continue=" + "a" * n)),
    "query: label requirements": (256, lambda c, n: send(c, MAPS + "?labelSelector=" + many("k%i!=a", n))),
    "query: label values": (256, lambda c, n: send(c, MAPS + "?labelSelector=" + many(f"k%i+in+({many('%i', n)})", 256))),
    "query: field terms": (64, lambda c, n: send(c, MAPS + "?fieldSelector=" + many("metadata.name!=%i", n))),
    "query: exec arguments": (60_000, lambda c, n: send(c, CORE + "/pods/resident-h2/exec?stdout=1&" + many("command=%i", n, "&"))),
    "headers: fields": (1000, lambda c, n: send(c, MAPS, many("X-%i: a", n, "\n").split("\n"))),
    "headers: value": (1_000_000, lambda c, n: send(c, MAPS, ["User-Agent: " + "a" * n])),
    "headers: media types": (60_000, lambda c, n: send(c, MAPS, ["Accept: " + many("a/%i;q=0.5", n) + ",*/*"])),
    "headers: impersonated groups": (1000, lambda c, n: impersonate(c, "Group: %i", n)),
    "headers: impersonated extras": (1000, lambda c, n: impersonate(c, "Extra-%i: a", n)),
    "headers: token": (1_000_000, lambda c, n: send(c, MAPS, ["Authorization: Bearer a." + "a" * n + ".a"], False)),
    "headers: token at the agent": (1_000_000, lambda c, n: send(c, "/pods", ["Authorization: Bearer " + "a" * n], False, AGENT)),
    "patch: added members": (10_000, lambda c, n: json_patch(c, '{"op":"add","path":"/data/%i","value":""}', n)),
    "patch: tests": (10_000, lambda c, n: json_patch(c, '{"op":"test","path":"/data/a","value":"b"}', n)),
    "patch: copies": (10_000, lambda c, n: json_patch(c, '{"op":"copy","from":"/data/a","path":"/data/%i"}', n)),
    "patch: merged members": (50_000, lambda c, n: patch(c, "merge-patch+json", '{"data":{' + many('"%i":""', n) + "}}")),
    "patch: removed members": (100_000, lambda c, n: patch(c, "strategic-merge-patch+json", '{"data":{' + many('"%i":null', n) + "}}")),
    "patch: unknown members": (100_000, lambda c, n: patch(c, "merge-patch+json", "{" + many('"%i":1', n) + "}")),
    "patch: members of two patches": (65_000, add_members_twice),
    "body: map in protobuf": (130_000, create_by_protobuf),
    "patch: depth": (250, lambda c, n: patch(c, "merge-patch+json", '{"a":' * n + "1" + "}" * n)),
    "patch: merged items": (10_000, lambda c, n: patch_pod_template(c, '"env":[' + many('{"name":"V%i","value":"a"}', n) + "]", n)),
    "patch: deleted items": (10_000, lambda c, n: patch_pod_template(c, '"env":[' + many('{"name":"V%i","$patch":"delete"}', n) + "]", n)),
    "patch: ordered items": (10_000, lambda c, n: patch_pod_template(c, '"$setElementOrder/env":[' + many('{"name":"V%i"}', n) + "]", n)),
    "patch: YAML": (50_000, lambda c, n: patch(c, "apply-patch+yaml", YAML_START + many("  k%i: a", n, "\n"))),
    "streams: watches": (100, lambda c, n: streams(c, n, MAPS + "?watch=1")),
    "streams: watches of many connections": (20, lambda c, n: streams(c, 100, MAPS + "?watch=1", connections=n)),
    "streams: unread answers": (100, lambda c, n: streams(c, n, "/openapi/v3/api/v1")),
    "streams: unfinished bodies": (100, lambda c, n: streams(c, n, MAPS, "POST")),
    "streams: headers of strangers": (60, lambda c, n: streams(c, 100, MAPS, "POST", False, 15_000, n)),
    "streams: pipelined requests": (50_000, lambda c, n: hold(c, 1, lambda: connect(c, True), PIPELINED * n)),
    "connections: authenticated": (120, lambda c, n: hold(c, n, lambda: connect(c, True), PIPELINED)),
    "connections: unfinished headers": (60, lambda c, n: hold(c, n, lambda: connect(c, False), UNFINISHED)),
    "connections: silent": (500, lambda c, n: hold(c, n, plain(6443))),
    "connections: to the peer port": (500, lambda c, n: hold(c, n, plain(6444))),
    "connections: to the agent": (500, lambda c, n: hold(c, n, plain(AGENT[1], AGENT[0]))),
}


def check_part(cluster, name):
    """Within the limit the cost must be linear. Beyond it the answer must stay the same, or name the limit."""
    size, action = PARTS[name]
    usual = action(cluster, 3)
    answer, growth = check_growth(cluster, lambda size: action(cluster, size), size)
    beyond = [] if name.startswith(("streams", "connections")) else [action(cluster, size * 11 // 10 + 30)]
    for each in [answer] + beyond:
        if each.status != usual.status or each.status in TOO_LARGE:
            named_limit(each)
    return {"size": size, "growth": round(growth, 1)}
