# SPDX-License-Identifier: GPL-2.0-or-later
"""Sends the requests of admission_requests.py to both servers, first with webhooks and then also with policies.

Compares the AdmissionReviews, what the policies see, the answers and what is stored after a webhook's patch.
"""
import base64
import hashlib
import http.server
import json
import os
import re
import ssl
import subprocess
import sys
import threading

sys.path.append(os.path.join(os.environ["TOP"], "tests", "kubectl"))
import admission_requests  # noqa: E402
import api_client  # noqa: E402

PORTS = {"upstream": 7443, "Coracle": 6443}
HOOK_ADDRESS = ("172.30.0.1", 9443)
WORK = os.environ["WORK"]
CREDENTIALS = api_client.credentials(os.environ["KUBECONFIG"], WORK)
REGISTRATION = "/apis/admissionregistration.k8s.io/"
# Only v1 of the last two groups, so that requests in another version are converted.
RULES = [{"operations": ["*"], "apiGroups": groups, "apiVersions": versions, "resources": ["*/*"]} for groups, versions in [
    (["", "apps", "batch", "policy", "certificates.k8s.io", "apiextensions.k8s.io", "rbac.authorization.k8s.io", "authentication.k8s.io",
      "authorization.k8s.io", "admissionregistration.k8s.io"], ["*"]), (["example.com", "autoscaling"], ["v1"])]]
IS_CLIENT = "'system:masters' in request.userInfo.groups && !request.userInfo.username.startsWith('system:')"


def keys(value, condition="true"):
    return f"({condition} ? dyn({value}).map(key, string(key)).join(',') : '-')"


def describe(name):
    """An expression with the members of `object` or `oldObject`, its version and the members of its metadata."""
    return (f"({name} == null ? '-' : {keys(name)} + ' ' + dyn({name}).?apiVersion.orValue('') + ' ' + "
            f"{keys(f'dyn({name}).metadata', f'has(dyn({name}).metadata)')})")


PROBES = {"object": describe("object"), "oldObject": describe("oldObject"), "namespaceObject": describe("namespaceObject"),
          "attributes": f"{keys('request')} + ' ' + request.kind.version + ' ' + request.kind.kind + ' ' + request.resource.version",
          "options": keys("request.options", "has(request.options) && request.options != null"),
          "userInfo": keys("request.userInfo") + " + ' ' + " + keys("request.userInfo.extra", "has(request.userInfo.extra)")}


class Hook(http.server.BaseHTTPRequestHandler):
    """Records the client's requests and answers them with `patch`. Denies those of controllers, which would change the objects."""
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    reviews, patch = [], None

    def log_message(self, *_):
        pass

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        phase = self.path.split("?")[0][1:]
        of_client = not request["userInfo"]["username"].startswith("system:")
        response = {"uid": request["uid"], "allowed": of_client or request["resource"]["resource"] == "customresourcedefinitions"}
        if of_client:
            Hook.reviews.append((phase, request))
        if of_client and phase == "mutating" and Hook.patch:
            response.update(patchType="JSONPatch", patch=base64.b64encode(json.dumps(Hook.patch).encode()).decode())
        data = json.dumps({"kind": "AdmissionReview", "apiVersion": "admission.k8s.io/v1", "response": response}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


def start_hook():
    """Returns the caBundle."""
    certificate, key = f"{WORK}/hook.crt", f"{WORK}/hook.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=hook",
                    "-keyout", key, "-out", certificate, "-addext", f"subjectAltName=IP:{HOOK_ADDRESS[0]}"], check=True,
                   capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = http.server.ThreadingHTTPServer(HOOK_ADDRESS, Hook)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.handle_error = lambda *_: None  # a server may drop a connection at any time
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with open(certificate, "rb") as pem:
        return base64.b64encode(pem.read()).decode()


def blurred(value, key=""):
    """Without what differs by chance. Whether such a value is there still counts."""
    if isinstance(value, dict):
        return {name: blurred(member, name) for name, member in value.items()}
    if isinstance(value, list) and key == "managedFields":  # without their order and times
        return {f"{each['manager']} {each['operation']} {each.get('subresource', '')}": {**each, "time": ""} for each in value}
    if isinstance(value, list):
        return [blurred(each, key) for each in value]
    if isinstance(value, str) and value and key in ("resourceVersion", "token", "clusterIP", "clusterIPs", "request"):
        return f"<{key}>"
    if isinstance(value, str) and key in PROBES:
        return " ".join(",".join(sorted(names.split(","))) for names in value.rstrip('"').split(" "))
    if isinstance(value, str):
        value = re.sub(r"^\w{8}(-\w{4}){3}-\w{12}$", "<uid>", re.sub(r"^2\d{3}-\d\d-\d\dT[\d:.]+Z$", "<time>", value))
        return re.sub(r"(kube-api-access|generated)-\w{5}", r"\1-xxxxx", value.replace(FINGERPRINT, "<fingerprint>"))
    return value


def differences(left, right, path=""):
    if isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
        left, right = dict(enumerate(left)), dict(enumerate(right))
    if isinstance(left, dict) and isinstance(right, dict):
        return [line for key in sorted({*left, *right})
                for line in differences(left.get(key, "absent"), right.get(key, "absent"), f"{path}/{key}")]
    return [] if left == right else [f"{path}: upstream {json.dumps(left)}, Coracle {json.dumps(right)}"]


class Server:
    def __init__(self, name):
        api_client.PORT = PORTS[name]
        self.api = api_client.Api(api_client.tls_context(CREDENTIALS), timeout=120)
        self.api.headers = [("user-agent", "client")]
        self.policy_version = "v1beta1" if name == "upstream" else "v1"

    def create(self, path, body):
        answer = self.api.request("POST", path, body)
        assert answer.status in (201, 409), f"{path}: {answer.message}"

    def wait_until(self, in_force):
        """Configurations take effect a moment after their creation."""
        def attempt():
            Hook.reviews, Hook.patch = [], None
            return in_force(self.api.request("POST", "/api/v1/namespaces/default/configmaps?dryRun=All", {"metadata": {"name": "probe"}}))
        assert api_client.until(60, attempt), "the configuration did not take effect"

    def prepare(self, ca_bundle):
        self.create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", admission_requests.definition("gauges", "Gauge"))
        for namespace in ("webhooks", "policies"):
            self.create("/api/v1/namespaces", {"metadata": {"name": namespace, "annotations": {"a": "b"}}})
            self.create(f"/api/v1/namespaces/{namespace}/serviceaccounts", {"metadata": {"name": "default"}})
        assert api_client.until(60, lambda: self.api.request("GET", "/apis/example.com/v2/gauges").status == 200)
        for phase in ("mutating", "validating"):
            client = {"url": f"https://{HOOK_ADDRESS[0]}:{HOOK_ADDRESS[1]}/{phase}", "caBundle": ca_bundle}
            self.create(f"{REGISTRATION}v1/{phase}webhookconfigurations", {"metadata": {"name": "all"}, "webhooks": [{
                "name": "all.example.com", "clientConfig": client, "rules": RULES, "sideEffects": "None",
                "admissionReviewVersions": ["v1"]}]})
        self.wait_until(lambda _: len({phase for phase, _ in Hook.reviews}) == 2)

    def add_policies(self):
        """The validating one reports what it sees as warnings, the mutating one as annotations."""
        match = {"matchConstraints": {"resourceRules": RULES}, "matchConditions": [{"name": "client", "expression": IS_CLIENT}]}
        self.create(REGISTRATION + "v1/validatingadmissionpolicies", {"metadata": {"name": "p"}, "spec": {**match, "validations": [
            {"expression": "false", "messageExpression": f"'{name}: ' + {probe}"} for name, probe in PROBES.items()]}})
        self.create(REGISTRATION + "v1/validatingadmissionpolicybindings",
                    {"metadata": {"name": "p"}, "spec": {"policyName": "p", "validationActions": ["Warn"]}})
        seen = ", ".join(f"'{name}': {probe}" for name, probe in PROBES.items())
        mutation = (f"has(dyn(object).metadata) ? [JSONPatch{{op: 'add', path: '/metadata/annotations', value: {{{seen}}}}}] : "
                    "[JSONPatch{op: 'add', path: '/container', value: 'chosen'}]")
        # Upstream cannot apply a policy's patch to an autoscaler of another version, or to the Scale of a custom resource.
        custom = {**RULES[1], "apiGroups": ["example.com"], "resources": ["gauges", "gauges/status"]}
        rules = [{**rule, "operations": ["CREATE", "UPDATE", "CONNECT"]} for rule in (RULES[0], custom)]
        self.create(f"{REGISTRATION}{self.policy_version}/mutatingadmissionpolicies", {"metadata": {"name": "p"}, "spec": {
            **match, "matchConstraints": {"resourceRules": rules}, "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": mutation}}]}})
        self.create(f"{REGISTRATION}{self.policy_version}/mutatingadmissionpolicybindings",
                    {"metadata": {"name": "p"}, "spec": {"policyName": "p"}})
        self.wait_until(lambda answer: "annotations" in answer.json()["metadata"] and "warning" in dict(answer.headers))

    def send(self, step):
        body = step.body
        if callable(body):
            before = self.api.request("GET", step.stored)
            body = body(before.json()) if before.status == 200 else {}
        Hook.reviews, Hook.patch = [], step.patch
        answer = self.api.request(step.method, step.path, body, [("content-type", step.content_type), *step.headers])
        seen = {"code": answer.status, "message": answer.message if step.message else "", "warnings": {}}
        for warning in (value for name, value in answer.headers if name == "warning"):
            name, _, text = re.sub(r"^.*with binding 'p': ", "", warning).partition(": ")
            seen["warnings"][name] = text if name in PROBES else ""
        for phase, request in Hook.reviews:
            if request not in seen.setdefault(phase, []):
                seen[phase].append(request)
        for phase in ("mutating", "validating"):  # upstream repeats a review if its cache was stale, and for each step of a deletion
            if phase in seen:
                seen[phase] = seen[phase][0] if step.method == "DELETE" else seen[phase][-1]
        if answer.status >= 400 and os.environ.get("VERBOSE"):
            print(f"{step.name}: {answer.status} {answer.message}", flush=True)
        if step.answer:
            seen["answer"] = answer.json().get(step.answer)
        if step.stored:
            stored = self.api.request("GET", step.stored)
            seen["stored"] = stored.json() if stored.status == 200 else stored.status
        return blurred(seen)

    def run(self, ca_bundle):
        self.prepare(ca_bundle)
        seen = {f"webhooks: {step.name}": self.send(step) for step in admission_requests.steps("webhooks", patches=True)}
        self.add_policies()
        return seen | {f"policies: {step.name}": self.send(step) for step in admission_requests.steps("policies", patches=False)}


def report(upstream, coracle):
    with open(os.path.join(os.path.dirname(__file__), "admission_known.txt"), encoding="utf-8") as text:
        known = [re.compile(line.rstrip("\n")) for line in text if line.strip() and not line.startswith("#")]
    found = [line for name in upstream for line in differences(upstream[name], coracle[name], name + " ")]
    unknown = [line for line in found if not any(pattern.search(line) for pattern in known)]
    reviews = sum(phase in seen for seen in upstream.values() for phase in ("mutating", "validating"))
    print(*unknown,
          f"admission: {len(upstream)} requests, {reviews} reviews, {len(unknown)} unknown differences" + ("" if unknown else " ok"),
          sep="\n")
    return not unknown


with open(CREDENTIALS["client-certificate"], encoding="ascii") as own:
    FINGERPRINT = hashlib.sha256(base64.b64decode(own.read().split("-----")[2])).hexdigest()

if __name__ == "__main__":
    bundle = start_hook()
    sys.exit(not report(*(Server(name).run(bundle) for name in PORTS)))
