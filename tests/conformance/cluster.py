# SPDX-License-Identifier: GPL-2.0-or-later
"""What a replay does with the cluster: requests as client-go makes them, Pods of the one image there is here, and
waiting by condition."""
import base64
import contextlib
import functools
import itertools
import json
import os
import struct
import subprocess
import sys
import threading
import time
import urllib.parse

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import api_client  # noqa: E402

IMAGE, OTHER_IMAGE = "coracle.local/tools:1", "coracle.local/says:1"  # see images.py
FOREVER = ["sh", "-c", "trap exit TERM; while :; do sleep 1000 & wait; done"]
PATCHES = {"merge": "merge-patch", "strategic": "strategic-merge-patch", "json": "json-patch", "apply": "apply-patch"}
_numbers = itertools.count(1)
_lock = threading.Lock()
_resources = {}  # plural or plural.group -> (path of the group version, is it namespaced)


@functools.cache
def tls_context():
    """Made on first use, so that the replays can be listed without a cluster."""
    return api_client.tls_context(api_client.credentials(os.environ["KUBECONFIG"], os.environ["WORK"]))


class Refused(Exception):
    """An answer that is not 2xx."""

    def __init__(self, answer):
        super().__init__(f"{answer.status} {answer.reason}: {answer.message[:600]}")
        self.status, self.reason, self.message, self.body = answer.status, answer.reason, answer.message, answer.json()


class Test:
    """One test: its namespace and its connection."""

    def __init__(self):
        self.api = api_client.Api(tls_context(), 60)
        self.number = next(_numbers)
        self.namespace = f"c-{self.number}"
        self.extra = []  # what lives in no namespace and has to go
        self.at_end = []  # calls that undo what else was changed

    def open(self):
        self.create("namespaces", {"metadata": {"name": self.namespace, "labels": {"conformance": self.namespace}}})
        self.until("the service account", lambda: self.exists("serviceaccounts", "default"))

    def beside(self, *headers):
        """The same test on a connection of its own; all requests carry the headers."""
        other = Test()
        other.namespace, other.api.headers = self.namespace, list(headers)
        return other

    def close(self):
        for call in reversed(self.at_end):
            call()
        for plural, name in [*self.extra, ("namespaces", self.namespace)]:
            self.api.request("DELETE", self.path(plural, name))
        if self.api.connection:
            self.api.connection.close()

    def told(self):
        """What the cluster says about the Pods of a test that failed."""
        lines = []
        for pod in self.list("pods"):
            status = pod.get("status", {})
            lines.append(json.dumps([pod["metadata"]["name"], status.get("phase"), status.get("message"),
                                     [c.get("state") for c in status.get("containerStatuses", [])]]))
        lines += [f"{e.get('reason')}: {e.get('message')}" for e in self.list("events")]
        return "\n".join(lines[-12:])

    # Requests. `plural` is a resource as kubectl names it: pods, leases.coordination.k8s.io.

    def path(self, plural, name="", sub="", namespace=None, **query):
        prefix, namespaced = resources(self)[plural]
        path = prefix + (f"/namespaces/{namespace or self.namespace}" if namespaced and namespace != "*" else "")
        path += "/" + plural.split(".")[0] + (f"/{name}" if name else "") + (f"/{sub}" if sub else "")
        return path + ("?" + urllib.parse.urlencode(query, doseq=True) if query else "")

    def request(self, method, path, body=b"", headers=()):
        answer = self.api.request(method, path, body, headers)
        if not 200 <= answer.status < 300:
            raise Refused(answer)
        return answer

    def ask(self, method, path, body=b"", headers=(), **query):
        """Any request; what it answers as an object, or as text."""
        answer = self.request(method, path + ("?" + urllib.parse.urlencode(query) if query else ""), body, headers)
        return answer.json() or answer.body.decode()

    def create(self, plural, body, name="", sub="", **where):
        return self.request("POST", self.path(plural, name, sub, **where), body).json()

    def get(self, plural, name, sub="", **where):
        return self.request("GET", self.path(plural, name, sub, **where)).json()

    def exists(self, plural, name, **where):
        return self.api.request("GET", self.path(plural, name, **where)).status == 200

    def list(self, plural, labels="", **where):
        where.update({"labelSelector": labels} if labels else {})
        return self.request("GET", self.path(plural, **where)).json()["items"]

    def update(self, plural, body, sub="", **where):
        return self.request("PUT", self.path(plural, body["metadata"]["name"], sub, **where), body).json()

    def change(self, plural, name, function, sub="", **where):
        """Reads, changes and writes until nobody came between."""
        while True:
            body = self.get(plural, name, **where)
            function(body)
            try:
                return self.update(plural, body, sub, **where)
            except Refused as refused:
                if refused.status != 409:
                    raise

    def patch(self, plural, name, body, kind="merge", sub="", **where):
        headers = [("content-type", f"application/{PATCHES[kind]}+{'yaml' if kind == 'apply' else 'json'}")]
        return self.request("PATCH", self.path(plural, name, sub, **where), body, headers).json()

    def delete(self, plural, name, seconds=None, options=None, **where):
        body = {**(options or {}), **({} if seconds is None else {"gracePeriodSeconds": seconds})}
        return self.request("DELETE", self.path(plural, name, **where), body).json()

    def delete_all(self, plural, labels="", **where):
        where.update({"labelSelector": labels} if labels else {})
        return self.request("DELETE", self.path(plural, **where)).json()

    def refused(self, status, part, function, *arguments, **named):
        """The call has to fail with that status and say that."""
        try:
            function(*arguments, **named)
        except Refused as refused:
            if refused.status != status or part not in str(refused):
                raise AssertionError(f"expected {status} {part!r}, got {refused}") from None
            return
        raise AssertionError(f"was accepted, expected {status} {part!r}")

    @contextlib.contextmanager
    def refuses(self, status, *parts):
        """The request within has to fail with that status (None: any) and say all parts."""
        try:
            yield
        except Refused as refused:
            if status not in (None, refused.status) or not all(part in refused.message for part in parts):
                raise AssertionError(f"expected {status} {parts}, got {refused}") from None
            return
        raise AssertionError(f"was accepted, expected {status} {parts}")

    def kubectl(self, *arguments, given=None, fails=False):
        """What it prints; of a failure, which has to be as foreseen unless that is None, what it complains about."""
        done = subprocess.run([os.environ["KUBECTL"], "-n", self.namespace, *arguments], input=given, capture_output=True, text=True, timeout=120, check=False)
        if fails not in (None, done.returncode != 0):
            raise AssertionError(f"kubectl {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return done.stderr if done.returncode else done.stdout

    def knows(self, plural, path, namespaced):
        """A resource that has come since."""
        resources(self)[plural] = (path, namespaced)

    def events(self, plural, **where):
        return Events(self.path(plural, watch=1, **where))

    def watch(self, plural, since="", **where):
        """The events of a watch as (type, object), from a resourceVersion on."""
        connection = api_client.Connection(tls_context(), timeout=60)
        path = self.path(plural, watch=1, resourceVersion=since, **where)
        connection.send(f"GET {path} HTTP/1.1\r\nhost: test\r\n\r\n".encode())
        connection.head()
        text = b""
        while size := int(connection._line(), 16):
            text += connection._take(size)
            connection._take(2)
            *lines, text = text.split(b"\n")
            for event in map(json.loads, lines):
                yield event["type"], event["object"]

    # Waiting.

    def until(self, what, condition, seconds=60):
        """The first value of the condition that is true; machines are slow when they build beside."""
        end, pause = time.monotonic() + seconds, 0.03
        while not (value := condition()):
            if time.monotonic() > end:
                raise AssertionError(f"did not come true in {seconds} s: {what}")
            time.sleep(pause)
            pause = min(pause * 1.3, 0.3)
        return value

    def gone(self, plural, name, **where):
        self.until(f"{plural} {name} is gone", lambda: not self.exists(plural, name, **where))

    # Pods.

    def pod(self, command=None, name="", labels=None, annotations=None, more=None, **spec):
        """A Pod with one container `main`; `more` are other fields of the container, the rest those of the Pod."""
        container = {"name": "main", "image": IMAGE, "command": ["sh", "-c", command] if isinstance(command, str) else command or FOREVER}
        container.update(more or {})
        container = {key: value for key, value in container.items() if value is not None}
        metadata = {"name": name or f"pod-{next(_numbers)}", "labels": labels or {}, "annotations": annotations or {}}
        spec = {"containers": [container], "terminationGracePeriodSeconds": 1, **spec}
        return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}

    def ended(self, pod, phase="Succeeded"):
        """Creates the Pod, waits for its end; it has to be this one."""
        pod["spec"].setdefault("restartPolicy", "Never")
        name = self.create("pods", pod)["metadata"]["name"]
        pod = self.until(f"pod {name} ends", lambda: self.in_phase(name, "Succeeded", "Failed"))
        if pod["status"]["phase"] != phase:
            raise AssertionError(f"pod {name} is {pod['status']['phase']}, says {self.logs(name, pod['spec']['containers'][0]['name'])!r}")
        return pod

    def output(self, pod, phase="Succeeded"):
        """What the first container of the Pod says until its end."""
        pod = self.ended(pod, phase)
        return self.logs(pod["metadata"]["name"], pod["spec"]["containers"][0]["name"])

    def in_phase(self, name, *phases):
        pod = self.get("pods", name)
        return pod if pod["status"].get("phase") in phases else None

    def ready(self, pod):
        """Creates the Pod, waits until it is ready."""
        name = self.create("pods", pod)["metadata"]["name"]
        return self.until(f"pod {name} is ready", lambda: self.is_ready(name))

    def is_ready(self, name):
        pod = self.get("pods", name)
        return pod if condition(pod, "Ready") == "True" else None

    def logs(self, name, container="main", **query):
        return self.request("GET", self.path("pods", name, "log", container=container, **query)).body.decode()

    def exec(self, name, command, container="main"):
        """What the command says in the container; its failure is one of the test."""
        command = ["sh", "-c", command] if isinstance(command, str) else command
        path = self.path("pods", name, "exec", container=container, command=command, stdout=1, stderr=1)
        out = {1: b"", 2: b"", 3: b""}
        for message in self.websocket(path, "v4.channel.k8s.io"):
            out[message[0]] += message[1:]
        if json.loads(out[3] or b"{}").get("status") != "Success":
            raise AssertionError(f"{command}: {out[3].decode()} {out[2].decode()} {out[1].decode()}")
        return out[1].decode()

    def websocket(self, path, protocol):
        """The messages of a WebSocket until it ends."""
        connection = api_client.Connection(tls_context(), timeout=60)
        key = base64.b64encode(os.urandom(16)).decode()
        connection.send((f"GET {path} HTTP/1.1\r\nhost: test\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n"
                         f"sec-websocket-key: {key}\r\nsec-websocket-protocol: {protocol}\r\n\r\n").encode())
        status, headers = connection.head()
        if status != 101 or ("sec-websocket-protocol", protocol) not in headers:
            raise AssertionError(f"no WebSocket: {status} {headers}")
        while True:
            first, size = connection._take(2)
            if size == 126:
                size = struct.unpack(">H", connection._take(2))[0]
            elif size == 127:
                size = struct.unpack(">Q", connection._take(8))[0]
            message = connection._take(size)
            if first & 15 == 8:
                return connection.close()
            if first & 15 <= 2 and message:
                yield message


class Events:
    """A watch that one can wait for; bookmarks are left out."""

    def __init__(self, path):
        self.path, self.text, self.connection = path, b"", api_client.Connection(tls_context(), timeout=60)
        self.connection.send(f"GET {path} HTTP/1.1\r\nhost: test\r\n\r\n".encode())
        if self.connection.head()[0] != 200:
            raise AssertionError(f"no watch: {path}")

    def next(self, seconds=30):
        """(type, object) of the next event, None if none comes in time."""
        self.connection.socket.settimeout(seconds)
        while True:
            while b"\n" not in self.text:
                try:
                    size = int(self.connection._line(), 16)
                except TimeoutError:
                    return None
                self.text += self.connection._take(size)
                self.connection._take(2)
            line, self.text = self.text.split(b"\n", 1)
            event = json.loads(line)
            if event["type"] != "BOOKMARK":
                return event["type"], event["object"]

    def until(self, kind, holds=lambda _: True, seconds=60):
        """The object of the first event of this type of which that holds."""
        end = time.monotonic() + seconds
        while event := self.next(max(0.1, end - time.monotonic())):
            if event[0] == kind and holds(event[1]):
                return event[1]
        raise AssertionError(f"no {kind} event as expected: {self.path}")

    def close(self):
        self.connection.close()


def condition(item, kind):
    """The status of a condition of an object, or None."""
    return next((c["status"] for c in item.get("status", {}).get("conditions", []) if c["type"] == kind), None)


def resources(test):
    """All resources that the server has, asked for once."""
    with _lock:
        if not _resources:
            groups = [("", "v1", "/api/v1")]
            for group in test.request("GET", "/apis").json()["groups"]:
                version = group["preferredVersion"]["version"]
                groups.append((group["name"], version, f"/apis/{group['name']}/{version}"))
            for group, _, path in groups:
                for resource in test.request("GET", path).json()["resources"]:
                    where = (path, resource["namespaced"])
                    _resources.setdefault(resource["name"], where)
                    _resources[f"{resource['name']}.{group}"] = where
    return _resources
