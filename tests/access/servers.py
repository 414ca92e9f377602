# SPDX-License-Identifier: GPL-2.0-or-later
"""The two servers, the identities on each, and the objects that both get."""
import dataclasses
import http.client
import json
import os
import ssl
import sys
import time

import fixtures

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import api_client  # noqa: E402

WORK = os.environ["WORK"]
SETS = {"own": "gw1", "foreign": "gw2"}
USERS = {"view": "view", "edit": "edit", "admin": "admin", "node": "system:node:gw1"}
BOOTSTRAP_ID, BOOTSTRAP_SECRET = "abcdef", "0123456789abcdef"
MERGE = {"Content-Type": "application/merge-patch+json"}


@dataclasses.dataclass(frozen=True)
class Resource:
    name: str  # resource.group
    prefix: str  # /apis/GROUP/VERSION
    kind: str
    namespaced: bool
    subresources: tuple

    def collection(self, namespace):
        return f"{self.prefix}{f'/namespaces/{namespace}' if self.namespaced and namespace else ''}/{self.name.split('.')[0]}"

    def complete(self, body, name=None):
        metadata = {**({"name": name} if name else {}), **body.get("metadata", {})}
        return {"apiVersion": self.prefix.split("/", 2)[2], "kind": self.kind, **body, "metadata": metadata}


class Client:
    def __init__(self, port, context, token=None):
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=120)
        self.headers = {"Content-Type": "application/json", **({"Authorization": f"Bearer {token}"} if token else {})}

    def send(self, method, path, body=None, headers=None):
        """Returns the status and the text; of a watch, the status only."""
        data = None if body is None else json.dumps(body).encode()
        for may_retry in (True, False):  # the server may have closed an idle connection
            try:
                self.connection.request(method, path, data, {**self.headers, **(headers or {})})
                response = self.connection.getresponse()
                break
            except (ConnectionError, ssl.SSLError):
                self.connection.close()
                if not may_retry:
                    raise
        if response.status == 200 and "watch" in path:
            self.connection.close()
            return 200, ""
        return response.status, response.read().decode("utf-8", "replace")

    def must(self, method, path, body=None, headers=None, accept=()):
        status, text = self.send(method, path, body, headers)
        if status >= 300 and status not in accept:
            sys.exit(f"FAILED: {method} {path} on port {self.connection.port}: {status} {text[:600]}")
        return json.loads(text) if status < 300 else {}


def wait_for(what, condition):
    deadline = time.monotonic() + 300
    while True:
        try:
            if condition():
                return
        except OSError:
            pass
        if time.monotonic() > deadline:
            sys.exit(f"FAILED: {what}")
        time.sleep(0.3)


class Server:
    def __init__(self, port, anonymous_context, clients):
        self.port, self.context, self.clients = port, anonymous_context, clients
        self.root = clients["root"]
        self.create_definition()

    def create_definition(self):
        kind = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
        self.root.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {**kind, **fixtures.definition("example.com")})
        wait_for("the custom resource is served", lambda: self.root.send("GET", "/apis/example.com/v1/widgets")[0] == 200)

    def discover(self):
        # Upstream has no NetworkAttachmentDefinitions. tests/cluster/pods-get-second-interfaces checks the access to them.
        # tests/cluster/an-update-plan-updates-a-site does so for UpdatePlans.
        groups = [each for each in self.root.must("GET", "/apis")["groups"] if each["name"] not in ("k8s.cni.cncf.io", "coracle.io")]
        resources = []
        for prefix in ["/api/v1"] + [f"/apis/{version['groupVersion']}" for group in groups for version in group["versions"]]:
            listed = self.root.must("GET", prefix)["resources"]
            suffix = "" if prefix == "/api/v1" else "." + prefix.split("/")[2]
            for each in listed:
                below = sorted(other["name"].split("/")[1] for other in listed if other["name"].startswith(each["name"] + "/"))
                if "/" not in each["name"]:
                    resources.append(Resource(each["name"] + suffix, prefix, each["kind"], each["namespaced"], tuple(below)))
        return resources

    def populate(self, resources):
        by_name = {each.name: each for each in reversed(resources)}  # the preferred version
        for name in SETS.values():
            for resource, body in fixtures.stored_objects(name).items():
                # 404: a resource that is newer than the upstream server. Its authorizer still answers for it.
                self.root.must("POST", by_name[resource].collection(name), by_name[resource].complete(body, name), accept=[404])
            self.root.must("POST", "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", {"metadata": {"name": name}})
        for role in ("view", "edit", "admin"):
            self.root.must("POST", f"/apis/{fixtures.RBAC}/v1/namespaces/gw1/rolebindings", binding(role, "ClusterRole", role, role))
        # Allows the user view to follow one Secret, as many controllers are allowed to.
        rule = {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["named"], "verbs": ["list", "watch", "deletecollection"]}
        self.root.must("POST", f"/apis/{fixtures.RBAC}/v1/namespaces/gw2/roles", {"metadata": {"name": "named"}, "rules": [rule]})
        self.root.must("POST", f"/apis/{fixtures.RBAC}/v1/namespaces/gw2/rolebindings", binding("named", "Role", "named", "view"))
        self.add_token_identities()
        for identity, path in (("node", "gw1/persistentvolumeclaims/gw1"), ("admin", "gw1/pods"),
                               ("view", "gw2/secrets?fieldSelector=metadata.name%3Dnamed")):
            if self.port != 6443:  # upstream's authorizers read caches
                wait_for(f"{identity} reads {path}", lambda: self.clients[identity].send("GET", f"/api/v1/namespaces/{path}")[0] == 200)

    def add_token_identities(self):
        accounts = "/api/v1/namespaces/gw1/serviceaccounts"
        self.root.must("POST", accounts, {"metadata": {"name": "default"}}, accept=[409])
        token = self.root.must("POST", f"{accounts}/default/token", {"spec": {}})["status"]["token"]
        self.root.must("POST", "/api/v1/namespaces/kube-system/secrets", {
            "metadata": {"name": f"bootstrap-token-{BOOTSTRAP_ID}"}, "type": "bootstrap.kubernetes.io/token",
            "stringData": {"token-id": BOOTSTRAP_ID, "token-secret": BOOTSTRAP_SECRET, "usage-bootstrap-authentication": "true"}})
        self.clients["serviceaccount"] = Client(self.port, self.context, token)
        self.clients["bootstrap-token"] = Client(self.port, self.context, f"{BOOTSTRAP_ID}.{BOOTSTRAP_SECRET}")
        self.clients["anonymous"] = Client(self.port, self.context)


def binding(name, kind, role, user):
    return {"metadata": {"name": name}, "roleRef": {"apiGroup": fixtures.RBAC, "kind": kind, "name": role},
            "subjects": [{"apiGroup": fixtures.RBAC, "kind": "User", "name": user}]}


def coracle():
    def context(kubeconfig, with_certificate=True):
        return api_client.tls_context(api_client.credentials(kubeconfig, WORK), with_certificate)

    clients = {identity: Client(6443, context(f"{WORK}/{user}.kubeconfig")) for identity, user in USERS.items()}
    clients["root"] = Client(6443, context(os.environ["KUBECONFIG"]))
    return Server(6443, context(os.environ["KUBECONFIG"], False), clients)


def upstream():
    certificate = f"{WORK}/upstream/apiserver.crt"
    wait_for("kube-apiserver is ready",
             lambda: Client(7443, ssl.create_default_context(cafile=certificate), "root").send("GET", "/readyz")[0] == 200)
    context = ssl.create_default_context(cafile=certificate)
    server = Server(7443, context, {identity: Client(7443, context, user) for identity, user in {**USERS, "root": "root"}.items()})
    # What kube-controller-manager would do: fill the aggregated roles.
    roles = f"/apis/{fixtures.RBAC}/v1/clusterroles"
    for role in ("view", "edit", "admin"):
        parts = server.root.must("GET", f"{roles}?labelSelector={fixtures.RBAC}/aggregate-to-{role}%3Dtrue")["items"]
        server.root.must("PATCH", f"{roles}/{role}", {"rules": [rule for part in parts for rule in part["rules"]]}, MERGE)
    return server
