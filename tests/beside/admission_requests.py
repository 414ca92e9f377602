# SPDX-License-Identifier: GPL-2.0-or-later
"""The requests of admission.py: each verb and subresource, and what a mutating webhook may answer to them."""
import base64
import dataclasses
import functools
import subprocess

MERGE, APPLY = "application/merge-patch+json", "application/apply-patch+yaml"
POD = {"schedulerName": "none", "containers": [{"name": "c", "image": "one:1", "resources": {"limits": {"cpu": "1"}}}]}
TEMPLATE = {"metadata": {"labels": {"app": "a"}}, "spec": POD}
WORKLOAD = {"replicas": 1, "selector": {"matchLabels": {"app": "a"}}, "template": TEMPLATE}
ENTRY = {"manager": "hook", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": {"f:data": {"f:a": {}}}}


@dataclasses.dataclass
class Step:
    name: str
    method: str
    path: str
    body: object = b""  # or a function of the stored object
    content_type: str = "application/json"
    stored: str = ""  # the path of the object that is compared afterwards
    patch: object = None  # the answer of the mutating webhook
    answer: str = ""  # the member of the answer that is compared
    message: bool = False  # whether the message of the answer is compared
    headers: tuple = ()


def add(path, value):
    return [{"op": "add", "path": path, "value": value}]


def definition(plural, kind):
    part = {"type": "object", "properties": {"replicas": {"type": "integer"}, "mode": {"type": "string", "default": "x"}}}
    version = {"served": True, "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": part, "status": part}}},
               "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}}}
    return {"metadata": {"name": f"{plural}.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
        "versions": [{**version, "name": "v1", "storage": True}, {**version, "name": "v2", "storage": False}]}}


@functools.cache
def signing_request():
    return base64.b64encode(subprocess.run(
        ["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", "-", "-subj",
         "/CN=ann"],
        check=True, capture_output=True).stdout.split(b"-----END PRIVATE KEY-----\n")[1]).decode()


def kinds():
    """(apiVersion, kind, plural, content, a status or None)"""
    target = {"scaleTargetRef": {"kind": "Deployment", "name": "none", "apiVersion": "apps/v1"}, "maxReplicas": 3}
    claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": "none", "resources": {"requests": {"storage": "1Gi"}}}
    signing = {"request": signing_request(), "signerName": "example.com/own", "usages": ["client auth"]}
    return [
        ("v1", "ConfigMap", "configmaps", {"data": {"a": "1"}}, None),
        ("v1", "Secret", "secrets", {"stringData": {"a": "1"}}, None),
        ("v1", "Pod", "pods", {"spec": POD}, {"message": "sent"}),
        ("v1", "Service", "services", {"spec": {"ports": [{"port": 80}]}}, {"conditions": [
            {"type": "A", "status": "True", "reason": "B", "message": "", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}),
        ("v1", "PersistentVolumeClaim", "persistentvolumeclaims", {"spec": claim}, {"phase": "Lost"}),
        ("v1", "ReplicationController", "replicationcontrollers", {"spec": {**WORKLOAD, "selector": {"app": "a"}}}, {"replicas": 2}),
        ("v1", "Namespace", "namespaces", {}, {"phase": "Active"}),
        ("v1", "Node", "nodes", {"spec": {"unschedulable": True}}, {"capacity": {"cpu": "1"}}),
        ("apps/v1", "Deployment", "deployments", {"spec": WORKLOAD}, {"replicas": 2}),
        ("apps/v1", "StatefulSet", "statefulsets", {"spec": {**WORKLOAD, "serviceName": "a", "updateStrategy": {"type": "OnDelete"}}},
         {"replicas": 2}),
        ("autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", {"spec": target}, {"desiredReplicas": 2}),
        ("certificates.k8s.io/v1", "CertificateSigningRequest", "certificatesigningrequests", {"spec": signing}, {}),
        ("rbac.authorization.k8s.io/v1", "Role", "roles", {"rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]}, None),
        ("example.com/v1", "Gauge", "gauges", {"spec": {"replicas": 1}}, {"replicas": 2}),
        ("example.com/v2", "Gauge", "gauges", {"spec": {"replicas": 1}}, {"replicas": 2}),
    ]


class Requests:
    def __init__(self, namespace, version, kind, plural, content, status):
        self.kind, self.status, self.label = kind, status, f"{kind}.{version.split('/')[-1]}"
        self.name = f"{namespace}-{version.split('/')[-1]}"
        self.namespaced = kind not in ("Namespace", "Node", "CertificateSigningRequest")
        place = f"namespaces/{namespace}/" if self.namespaced else ""
        self.collection = f"/{'apis' if '/' in version else 'api'}/{version}/{place}{plural}"
        self.path = f"{self.collection}/{self.name}"
        self.content = {"apiVersion": version, "kind": kind, **content}

    def object(self, status=False, **metadata):
        return {**self.content, "metadata": {"name": self.name, **metadata}, **({"status": self.status} if status and self.status else {})}

    def step(self, name, method, suffix="", *arguments, **more):
        path = self.collection + suffix if method == "POST" and not suffix.startswith("/") else self.path + suffix
        return Step(f"{self.label} {name}", method, path, *arguments, **{"stored": self.path, **more})

    def changed(self, label, status=False):
        """The stored object with a label."""
        return lambda stored: {**stored, "metadata": {**stored["metadata"], "labels": {"step": label}},
                               **({"status": {**stored.get("status", {}), **self.status}} if status and self.status else {})}

    def writes(self):
        system = {"uid": "sent", "creationTimestamp": "2020-01-01T00:00:00Z"}
        yield self.step("dry create", "POST", "?dryRun=All&fieldValidation=Strict", self.object(name="", generateName="generated-"))
        yield self.step("dry apply", "PATCH", "?dryRun=All&fieldManager=ann", self.object(status=True), APPLY)
        yield self.step("create", "POST", "?fieldManager=ann", self.object(status=True, **system))
        yield self.step("update", "PUT", "", self.changed("update", status=True))
        if self.kind not in ("Pod", "Gauge", "PersistentVolumeClaim"):  # these need their version, or what admission added
            yield self.step("bare update", "PUT", "", self.object())
        yield self.step("patch", "PATCH", "", {"metadata": {"labels": {"step": "patch"}}, "status": self.status or None}, MERGE)
        yield self.step("empty patch", "PATCH", "", [], "application/json-patch+json")
        yield self.step("apply", "PATCH", "?fieldManager=bob&force=true", self.object(status=True, labels={"step": "apply"}), APPLY)
        if self.status is not None:
            yield self.step("status update", "PUT", "/status", self.changed("apply", status=True))
            yield self.step("status patch", "PATCH", "/status", {"spec": {"replicas": 5}, "status": self.status}, MERGE)
            yield self.step("status apply", "PATCH", "/status?fieldManager=eve&force=true", {
                "apiVersion": self.content["apiVersion"], "kind": self.kind, "metadata": {"name": self.name}, "status": self.status}, APPLY)

    def scales(self, patches):
        scale = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": self.name}, "spec": {"replicas": 2}}
        yield self.step("scale update", "PUT", "/scale", scale)
        yield self.step("scale patch", "PATCH", "/scale", {"spec": {"replicas": 3}}, MERGE)
        if self.kind != "Gauge":  # upstream answers 500 if a custom resource has two versions
            yield self.step("scale apply", "PATCH", "/scale?fieldManager=cat&force=true", {**scale, "spec": {"replicas": 4}}, APPLY)
        for name, patch in {"replicas": add("/spec/replicas", 7), "negative": add("/spec/replicas", -1),
                            "labels": add("/metadata/labels", {"a": "b"}),
                            "version": add("/metadata/resourceVersion", "1")}.items() if patches else ():
            yield self.step(f"scale, hook sets {name}", "PATCH", "/scale", {"spec": {"replicas": 5}}, MERGE, patch=patch, answer="spec")

    def patches(self):
        members = {"namespace": "default", "name": "other", "uid": "other", "resourceVersion": "1", "generation": 9, "generateName": "a-",
                   "creationTimestamp": "2020-01-01T00:00:00Z", "deletionTimestamp": "2020-01-01T00:00:00Z", "labels": {"by": "hook"}}
        patches = {name: add(f"/metadata/{name}", value) for name, value in members.items()}
        patches |= {"no namespace": add("/metadata/namespace", ""), "an unknown field": add("/unknown", 1),
                    "a wrong type": add("/metadata/labels", 1),
                    "a missing path": add("/a/b/c", 1),
                    "an entry": add("/metadata/managedFields/-", {**ENTRY, "apiVersion": self.content["apiVersion"]}),
                    "a bad entry": add("/metadata/managedFields/0/operation", "Other"), "no entries": add("/metadata/managedFields", [])}
        if self.kind == "Gauge":  # upstream stores it without the metadata that it cannot read
            del patches["a wrong type"]
        if self.status:
            patches = {"a status": add("/status", self.status), **patches}
        for name, patch in patches.items():
            if name not in ("resourceVersion", "deletionTimestamp", "generation"):
                yield self.step(f"create, hook sets {name}", "POST", "?dryRun=All", self.object(name="new"), patch=patch,
                                answer="metadata", stored="")
            if self.kind == "Gauge" and name == "an unknown field":  # upstream counts a new generation, although it prunes the field
                continue
            yield self.step(f"patch, hook sets {name}", "PATCH", "", {"metadata": {"annotations": {"step": name}}}, MERGE, patch=patch)
        if self.status:
            patch = add("/spec/replicas", 9) + add("/status/replicas", 3) + add("/metadata/annotations", {"by": "hook"})
            yield self.step("status, hook sets all", "PATCH", "/status", {"status": self.status}, MERGE, patch=patch)

    def deletions(self):
        yield self.step("dry delete", "DELETE", "?dryRun=All&gracePeriodSeconds=5")
        yield self.step("delete, hook patches", "DELETE", "", patch=add("/metadata/labels", {}), message=True)
        yield self.step("delete with options", "DELETE", "", lambda stored: {
            "dryRun": ["All"], "propagationPolicy": "Background", "preconditions": {"uid": stored["metadata"]["uid"]}})
        if self.kind not in ("Namespace", "Pod"):
            yield Step(f"{self.label} deletecollection", "DELETE", f"{self.collection}?fieldSelector=metadata.name%3D{self.name}",
                       stored=self.path)

    def of_pod(self, patches):
        resized = {"spec": {"containers": [{"name": "c", "image": "ignored", "resources": {"limits": {"cpu": "2"}}}]}}
        strategic = "application/strategic-merge-patch+json"
        yield self.step("resize", "PATCH", "/resize", resized, strategic,
                        patch=patches and add("/spec/containers/0/resources/limits/cpu", "3"))
        debug = {"spec": {"hostname": "ignored", "ephemeralContainers": [{"name": "debug", "image": "one:1"}]}}
        yield self.step("debug", "PATCH", "/ephemeralcontainers", debug, strategic,
                        patch=patches and add("/spec/ephemeralContainers/0/image", "two:1") + add("/spec/subdomain", "ignored"))
        for method in ("GET", "POST"):
            yield self.step(f"exec by {method}", method, "/exec?command=ls&command=-l&stdout=true&tty=false&unknown=1&container=c",
                            stored="")
        yield self.step("attach", "POST", "/attach?stdin=1&stderr=0", stored="")
        yield self.step("portforward", "POST", "/portforward?ports=80,81", stored="")
        yield self.step("proxy", "DELETE", ":80/proxy/a/b?c=d", stored="")
        binding = {"metadata": {"name": self.name}, "target": {"name": "asked"}}
        yield Step(f"{self.label} old binding", "POST", self.collection.replace("pods", "bindings") + "?dryRun=All", binding)
        yield self.step("binding", "POST", "/binding", binding,
                        patch=patches and add("/target/name", "node-1") + add("/metadata/annotations", {"a": "b"}))
        yield self.step("second binding", "POST", "/binding", binding)
        if patches:
            yield self.step("exec, hook sets container", "POST", "/exec?command=ls&stdout=1&container=c", patch=add("/container", "other"),
                            stored="", message=True)

    def evictions(self, patches):
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": self.name}}
        yield self.step("dry eviction", "POST", "/eviction?dryRun=All", eviction)
        yield Step(f"{self.label} eviction of a missing Pod", "POST", f"{self.collection}/none/eviction",
                   {**eviction, "metadata": {"name": "none"}})
        yield self.step("eviction", "POST", "/eviction", eviction, patch=patches and add("/deleteOptions", {"gracePeriodSeconds": 77}))


def others(namespace, patches):
    token = f"/api/v1/namespaces/{namespace}/serviceaccounts/default/token"
    yield Step("token", "POST", token, {"spec": {"audiences": ["a"]}}, answer="spec", patch=patches and add("/spec/expirationSeconds", 700))
    yield Step("bare token", "POST", token, {})
    yield Step("short token", "POST", token, {"spec": {"expirationSeconds": 1}})
    yield Step("token of a missing account", "POST", token.replace("default", "none"), {})
    access = {"spec": {"user": "ann", "resourceAttributes": {"verb": "get", "resource": "pods", "namespace": namespace}}}
    yield Step("access review", "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", access, answer="spec",
               patch=patches and add("/spec/user", "bob"))
    yield Step("local access review", "POST", f"/apis/authorization.k8s.io/v1/namespaces/{namespace}/localsubjectaccessreviews", access)
    yield Step("self review", "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {}, answer="status")
    yield Step("token review", "POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": "none"}})
    yield Step("impersonation", "POST", f"/api/v1/namespaces/{namespace}/configmaps?dryRun=All", {"metadata": {"name": "a"}}, headers=[
        ("impersonate-user", "ann"), ("impersonate-group", "system:masters"), ("impersonate-uid", "7"), ("impersonate-extra-a", "1"),
        ("impersonate-extra-b%2Fc", "2"), ("impersonate-extra-a", "3")])
    yield Step("definition", "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions?dryRun=All", definition("dials", "Dial"))
    yield Step("policy binding", "POST", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings?dryRun=All",
               {"metadata": {"name": "none"}, "spec": {"policyName": "none", "validationActions": ["Deny"]}})


def steps(namespace, patches):
    for row in kinds():
        requests = Requests(namespace, *row)
        yield from requests.writes()
        if requests.kind in ("ReplicationController", "Deployment", "StatefulSet", "Gauge"):
            yield from requests.scales(patches)
        if patches and requests.kind in ("ConfigMap", "Deployment", "Gauge"):
            yield from requests.patches()
        if requests.kind == "Pod":
            yield from requests.of_pod(patches)
        if requests.kind == "Namespace":
            yield requests.step("finalize", "PUT", "/finalize", lambda stored: {**stored, "spec": {"finalizers": ["kubernetes", "a/b"]}},
                                patch=patches and add("/spec/finalizers/-", "a/c"))
        if requests.kind == "CertificateSigningRequest":
            yield requests.step("approval", "PATCH", "/approval", {"status": {"conditions": [{"type": "Approved", "status": "True"}]}},
                                MERGE)
        yield from requests.deletions()
        if requests.kind == "Pod":
            yield from requests.evictions(patches)
    yield from others(namespace, patches)
