# SPDX-License-Identifier: GPL-2.0-or-later
"""The workloads that run from start to end, and their updates."""
import base64
import collections
import json

import records
import webhook
from client import apply, ask, insist
from devices import devices, servers
from network import LAPTOP, WEB_ADDRESS
from objects import (APPS, CLAIM_NODES, CLAIM_SPEC, CORE, FAR_NODE, MOUNTS_DATA, NAMESPACE, SERVE, new, on_nodes, pod_set,
                     pod_template)
from report import counts
from system import replace_file

versions = collections.Counter()  # what each workload must converge to
isolated_nodes = []  # behind NAT: their Pods and those of other nodes do not reach each other


def web_replicas():
    return 3 + versions["web"] % 2


def admitted_app():
    return ("each", "web")[versions["policy"] % 2]


def expected_pods():
    """{app: (number of Pods, image tag)}"""
    return {"web": (web_replicas(), f"v{versions['web']}"), "each": (len(devices), f"v{1000 + versions['each']}"),
            "static": (len(devices), f"v{2000 + versions['static']}"), "ledger": (2, "v0"), "hook": (1, "v0")}


def put_web(send):
    container = {"readinessProbe": {"httpGet": {"path": "/version", "port": 80}, "periodSeconds": 3, "timeoutSeconds": 3},
                 "lifecycle": {"preStop": {"exec": {"command": ["true"]}}}}
    pods = pod_set("web", versions["web"], SERVE, container, affinity=on_nodes("NotIn", "none", *isolated_nodes))
    spec = pods | {"replicas": web_replicas(), "revisionHistoryLimit": 2}
    apply(APPS + "/deployments", new("apps/v1", "Deployment", "web", spec=spec), send)


def put_each(send):
    script = "trap 'exit 0' TERM; httpd -p 80 -h /www; i=0; while :; do i=$((i+1)); echo line $i; sleep 2 & wait $!; done"
    volumes = [{"name": "settings", "configMap": {"name": "settings"}}, {"name": "secret", "secret": {"secretName": "settings"}},
               {"name": "scratch", "emptyDir": {}}]
    container = {"volumeMounts": [{"name": each["name"], "mountPath": "/" + each["name"]} for each in volumes],
                 "ports": [{"containerPort": 80, "hostPort": 8080}],
                 "readinessProbe": {"exec": {"command": ["true"]}, "periodSeconds": 10, "timeoutSeconds": 5}}
    spec = pod_set("each", 1000 + versions["each"], script, container, volumes=volumes)
    spec["updateStrategy"] = {"rollingUpdate": {"maxUnavailable": 3}}
    apply(APPS + "/daemonsets", new("apps/v1", "DaemonSet", "each", spec=spec), send)


def put_settings(send):
    value = str(versions["settings"])
    apply(CORE + "/configmaps", new("v1", "ConfigMap", "settings", data={"n": value}), send)
    apply(CORE + "/secrets", new("v1", "Secret", "settings", data={"n": base64.b64encode(value.encode()).decode()}), send)


def put_policy(send):
    rule = {"from": [{"podSelector": {"matchLabels": {"app": admitted_app()}}}], "ports": [{"port": 80}]}
    spec = {"podSelector": {"matchLabels": {"app": "ledger"}}, "ingress": [rule]}
    apply(f"/apis/networking.k8s.io/v1{NAMESPACE}/networkpolicies", new("networking.k8s.io/v1", "NetworkPolicy", "ledger", spec=spec), send)


def put_static(_):
    spec = pod_template("static", 2000 + versions["static"], SERVE)["spec"]
    for device in devices:
        replace_file(device.folder / "pods/static.json", json.dumps(new("v1", "Pod", "static", "chaos", {"app": "static"}, spec=spec)))


def shipped_config_maps():
    """{name: value}. Each update changes one, adds one, and leaves one to be pruned."""
    return dict.fromkeys(["shipped", f"shipped-{versions['shipped']}"], str(versions["shipped"]))


def put_shipped(_):
    maps = [new("v1", "ConfigMap", name, "chaos", {"shipped": "yes"}, data={"n": n}) for name, n in shipped_config_maps().items()]
    for server in servers():
        replace_file(server.folder / "manifests/shipped.json", json.dumps({"apiVersion": "v1", "kind": "List", "items": maps}))


# How each is written, and the mean time between its updates.
UPDATES = {"web": (put_web, 25), "each": (put_each, 50), "settings": (put_settings, 10), "policy": (put_policy, 15),
           "static": (put_static, 50), "shipped": (put_shipped, 30)}


def update(name, _):
    versions[name] += 1
    counts["updates"] += 1
    UPDATES[name][0](ask)


def put_latest():
    for put, _ in UPDATES.values():
        put(insist)


def create_ledger():
    spec = pod_set("ledger", 0, records.writer_script("$HOSTNAME"), MOUNTS_DATA, affinity=on_nodes("In", *CLAIM_NODES))
    spec |= {"replicas": 2, "serviceName": "ledger", "podManagementPolicy": "Parallel",
             "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}]}
    apply(APPS + "/statefulsets", new("apps/v1", "StatefulSet", "ledger", spec=spec))


def create_things():
    """The validating webhook is behind a Service, whose Pod on the far node relays to the laptop."""
    relay = f"trap 'exit 0' TERM; nc -ll -p {webhook.PORT} -e nc {LAPTOP} {webhook.PORT} & wait"
    apply(APPS + "/deployments", new("apps/v1", "Deployment", "hook", spec=pod_set("hook", 0, relay, affinity=on_nodes("In", FAR_NODE))))
    ports = [{"port": 443, "targetPort": webhook.PORT}]
    apply(CORE + "/services", new("v1", "Service", "hook", spec={"selector": {"app": "hook"}, "ports": ports}))
    trust = {"caBundle": webhook.ca_bundle()}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    converter = {"conversionReviewVersions": ["v1"], "clientConfig": trust | {"url": webhook.URL + "/convert"}}
    spec = {"group": "example.com", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
            "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": schema} for name in ("v1", "v2")],
            "conversion": {"strategy": "Webhook", "webhook": converter}}
    group = "apiextensions.k8s.io/v1"
    apply(f"/apis/{group}/customresourcedefinitions", new(group, "CustomResourceDefinition", "things.example.com", spec=spec))
    group = "admissionregistration.k8s.io/v1"
    rule = {"apiGroups": ["example.com"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["things"]}
    targets = {"MutatingWebhookConfiguration": {"url": webhook.URL + "/mutate"},
               "ValidatingWebhookConfiguration": {"service": {"namespace": "chaos", "name": "hook", "path": "/validate"}}}
    for kind, target in targets.items():
        hook = {"name": "hook.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 3,
                "clientConfig": trust | target, "rules": [rule]}
        apply(f"/apis/{group}/{kind.lower()}s", new(group, kind, "hook", webhooks=[hook]))


def create():
    apply("/api/v1/namespaces", new("v1", "Namespace", "chaos"))
    put_latest()
    spec = {"type": "LoadBalancer", "loadBalancerIP": WEB_ADDRESS, "selector": {"app": "web"}, "ports": [{"port": 80}]}
    apply(CORE + "/services", new("v1", "Service", "web", spec=spec))
    create_ledger()
    create_things()
