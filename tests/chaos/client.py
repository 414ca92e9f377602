# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator's API client. Each request goes to any server or to the virtual address, unless it names one."""
import base64
import contextlib
import http.client
import json
import random
import re
import ssl
import threading

from devices import servers
from network import API_VIP
from report import counts
from system import WORK, replace_file, until

NOT_SENT, NO_ANSWER = 0, 1  # in place of an HTTP status
tls = None
per_thread = threading.local()


def log_in(server):
    """Gets a new kubeconfig, for this client and for kubectl."""
    global tls
    outcome = server.coracle("kubeconfig --ttl 300d", 30)
    if not outcome:
        return False
    for key, value in re.findall(r'([a-z-]+)-data: *"?([^\s"]+)', outcome.out):
        (WORK / key).write_bytes(base64.b64decode(value))
    context = ssl.create_default_context(cafile=WORK / "certificate-authority")
    context.load_cert_chain(WORK / "client-certificate", WORK / "client-key")
    replace_file(WORK / "kubeconfig", outcome.out + "\n")
    tls = context
    return True


def any_address():
    return random.choice([API_VIP] + [server.ip for server in servers()])


def connect(address):
    connection = http.client.HTTPSConnection(address, 6443, timeout=3, context=tls)
    connection.connect()
    connection.sock.settimeout(10)
    return connection


def content_type(method, path):
    if method != "PATCH":
        return "application/json"
    return "application/apply-patch+yaml" if "fieldManager" in path else "application/merge-patch+json"


def ask(method, path, body=None, address=None):
    """Returns the status and the object. A thread keeps its connections, and repeats a read if one has ended meanwhile."""
    address = address or any_address()
    connections, key = vars(per_thread), (address, tls)
    was_open = key in connections
    try:
        if not was_open:
            connections[key] = connect(address)
        connections[key].request(method, path, body and json.dumps(body), {"Content-Type": content_type(method, path)})
        answer = connections[key].getresponse()
        text = answer.read()
    except (OSError, http.client.HTTPException) as error:
        status = NO_ANSWER if connections.pop(key, None) else NOT_SENT
        return ask(method, path, body, address) if was_open and method == "GET" else (status, {"message": repr(error)})
    counts["API requests"] += 1
    return answer.status, json.loads(text) if text.startswith(b"{") else {"text": text.decode(errors="replace")}


def insist(method, path, body=None, good=(200, 201, 202)):
    answers = []

    def attempt():
        answers.append(ask(method, path, body))
        return answers[-1][0] in good
    assert until(180, attempt), f"{method} {path}: {answers[-1]}"
    return answers[-1][1]


def items(path):
    return insist("GET", path)["items"]


def delete(path):
    insist("DELETE", path, good=(200, 202, 404))


def apply(collection, thing, send=insist):
    return send("PATCH", f"{collection}/{thing['metadata']['name']}?fieldManager=chaos&force=true", thing)


def watch(path, version):
    """Yields the events after a resourceVersion, for a few seconds or until the connection fails."""
    with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connect(any_address())) as connection:
        connection.request("GET", f"{path}?watch=1&timeoutSeconds=5&resourceVersion={version}")
        answer = connection.getresponse()
        if answer.status == 410:
            yield {"type": "ERROR", "object": {"code": 410}}
        while answer.status == 200 and (line := answer.readline()).endswith(b"\n"):
            yield json.loads(line)
