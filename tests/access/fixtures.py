# SPDX-License-Identifier: GPL-2.0-or-later
"""One valid object of every served resource, in two sets.

The set "gw1" is in the namespace gw1 and belongs to the node gw1; view, edit and admin are bound there. The set "gw2" is foreign to all."""
import base64
import os
import subprocess

RBAC = "rbac.authorization.k8s.io"
CONTAINER = {"name": "c", "image": "none"}
STORAGE = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}, "storageClassName": ""}
PATCH = {"patchType": "JSONPatch", "jsonPatch": {"expression": "[]"}}
UNSERVED = {"resourceRules": [{"apiGroups": ["none.example.com"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["none"]}]}


def signing_request(subject, signer, usages=("digital signature", "client auth")):
    pem = subprocess.run(["openssl", "req", "-new", "-key", os.path.join(os.environ["WORK"], "test.key"), "-subj", subject],
                         check=True, capture_output=True).stdout
    return {"request": base64.b64encode(pem).decode(), "signerName": signer, "usages": list(usages)}


def definition(group):
    subresources = {"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"metadata": {"name": f"widgets.{group}"}, "spec": {
        "group": group, "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema, "subresources": subresources}]}}


def pod_spec(name):
    """Refers to the Secret, ConfigMap, claim and ServiceAccount of its set, and to more that only special_cases.py asks for."""
    token = {"serviceAccountToken": {"path": "token", "audience": "vault"}}
    return {
        "nodeName": name, "serviceAccountName": name, "tolerations": [{"operator": "Exists"}], "imagePullSecrets": [{"name": "pull"}],
        "resourceClaims": [{"name": "c", "resourceClaimName": name}],
        "containers": [{**CONTAINER, "envFrom": [{"secretRef": {"name": "env-from"}}, {"configMapRef": {"name": "env-from"}}]}],
        "initContainers": [{**CONTAINER, "name": "i", "env": [
            {"name": "A", "valueFrom": {"secretKeyRef": {"name": "env", "key": "k"}}},
            {"name": "B", "valueFrom": {"configMapKeyRef": {"name": "env", "key": "k"}}}]}],
        "volumes": [
            {"name": "s", "secret": {"secretName": name}}, {"name": "m", "configMap": {"name": name}},
            {"name": "c", "persistentVolumeClaim": {"claimName": name}},
            {"name": "p", "projected": {"sources": [token, {"secret": {"name": "projected"}}, {"configMap": {"name": "projected"}}]}},
            {"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": STORAGE}}}]}


def core_objects(name):
    secret = {"namespace": "default"}
    csi = {"driver": name, "volumeHandle": "h", "nodePublishSecretRef": {**secret, "name": f"{name}-publish"},
           "nodeStageSecretRef": {**secret, "name": f"{name}-stage"},
           "controllerPublishSecretRef": {**secret, "name": f"{name}-controller"}}
    return {
        "namespaces": {}, "serviceaccounts": {}, "secrets": {}, "configmaps": {}, "endpoints": {},
        "nodes": {"metadata": {"labels": {"kubernetes.io/hostname": name, "node-role.kubernetes.io/edge": ""}}},
        "events": {"involvedObject": {"kind": "Pod", "namespace": name, "name": name}},
        "limitranges": {"spec": {"limits": []}},
        "persistentvolumes": {"spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Mi"}, "csi": csi,
                                       "claimRef": {"namespace": name, "name": name}}},
        "persistentvolumeclaims": {"spec": {**STORAGE, "volumeName": name}},
        "pods": {"spec": pod_spec(name)},
        "resourcequotas": {"spec": {"hard": {"count/none.example.com": "1"}}},
        "services": {"spec": {"clusterIP": "None"}},
    }


def workloads(name):
    template = {"metadata": {"labels": {"app": "idle"}}, "spec": {"containers": [CONTAINER], "nodeSelector": {"no": "node"}}}
    selected = {"selector": {"matchLabels": {"app": "idle"}}, "template": template}
    job = {"suspend": True, "template": {"spec": {"containers": [CONTAINER], "restartPolicy": "Never"}}}
    return {
        "podtemplates": {"template": template},
        "replicationcontrollers": {"spec": {"replicas": 0, "template": template}},
        "controllerrevisions.apps": {"revision": 1, "data": {}},
        "daemonsets.apps": {"spec": selected},
        "deployments.apps": {"spec": {**selected, "replicas": 0, "paused": True}},
        "replicasets.apps": {"spec": {**selected, "replicas": 0}},
        "statefulsets.apps": {"spec": {**selected, "replicas": 0}},
        "jobs.batch": {"spec": job},
        "cronjobs.batch": {"spec": {"suspend": True, "schedule": "0 0 * * *", "jobTemplate": {"spec": job}}},
        "horizontalpodautoscalers.autoscaling": {"spec": {
            "maxReplicas": 1, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}}},
        "poddisruptionbudgets.policy": {"spec": {"selector": {"matchLabels": {"app": "idle"}}}},
        "widgets.example.com": {"spec": {"replicas": 0}},
    }


def other_objects(name):
    number = name[-1]
    admission = "admissionregistration.k8s.io"
    return {
        f"roles.{RBAC}": {}, f"clusterroles.{RBAC}": {},
        f"rolebindings.{RBAC}": {"roleRef": {"apiGroup": RBAC, "kind": "Role", "name": name}},
        f"clusterrolebindings.{RBAC}": {"roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": name}},
        f"mutatingwebhookconfigurations.{admission}": {}, f"validatingwebhookconfigurations.{admission}": {},
        f"validatingadmissionpolicies.{admission}": {"spec": {"matchConstraints": UNSERVED, "validations": [{"expression": "true"}]}},
        f"validatingadmissionpolicybindings.{admission}": {"spec": {"policyName": name, "validationActions": ["Deny"]}},
        f"mutatingadmissionpolicies.{admission}": {"spec": {
            "matchConstraints": UNSERVED, "reinvocationPolicy": "Never", "mutations": [PATCH]}},
        f"mutatingadmissionpolicybindings.{admission}": {"spec": {"policyName": name}},
        "customresourcedefinitions.apiextensions.k8s.io": definition(f"{name}.example.com"),
        "apiservices.apiregistration.k8s.io": {"metadata": {"name": f"v1.{name}.example.org"}, "spec": {
            "group": f"{name}.example.org", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}},
        "certificatesigningrequests.certificates.k8s.io": {"spec": signing_request(f"/CN={name}", "example.com/signer")},
        "leases.coordination.k8s.io": {},
        "endpointslices.discovery.k8s.io": {"addressType": "IPv4", "endpoints": []},
        "events.events.k8s.io": {
            "metadata": {"name": f"{name}.new"}, "eventTime": "2026-01-01T00:00:00.000000Z", "reportingController": "example.com/test",
            "reportingInstance": "i", "action": "a", "reason": "r", "type": "Normal", "regarding": {"namespace": name}},
        "flowschemas.flowcontrol.apiserver.k8s.io": {"spec": {"priorityLevelConfiguration": {"name": name}}},
        "prioritylevelconfigurations.flowcontrol.apiserver.k8s.io": {"spec": {
            "type": "Limited", "limited": {"limitResponse": {"type": "Reject"}}}},
        "ingressclasses.networking.k8s.io": {"spec": {"controller": "example.com/none"}},
        "ingresses.networking.k8s.io": {"spec": {"defaultBackend": {"service": {"name": name, "port": {"number": 80}}}}},
        "ipaddresses.networking.k8s.io": {
            "metadata": {"name": f"10.99.{number}.1"}, "spec": {"parentRef": {"resource": "none", "name": name}}},
        "servicecidrs.networking.k8s.io": {"spec": {"cidrs": [f"10.99.{number}.0/24"]}},
        "networkpolicies.networking.k8s.io": {"spec": {"podSelector": {"matchLabels": {"app": "idle"}}}},
        "runtimeclasses.node.k8s.io": {"handler": "crun"},
        "deviceclasses.resource.k8s.io": {"spec": {}}, "resourceclaims.resource.k8s.io": {"spec": {}},
        "resourceclaimtemplates.resource.k8s.io": {"spec": {"spec": {}}},
        "resourceslices.resource.k8s.io": {"spec": {
            "driver": "coracle.io", "nodeName": name, "pool": {"name": name, "generation": 1, "resourceSliceCount": 1}}},
        "priorityclasses.scheduling.k8s.io": {"value": 1},
        "csidrivers.storage.k8s.io": {"spec": {"tokenRequests": [{"audience": f"{name}-driver"}]}},
        "csinodes.storage.k8s.io": {"spec": {"drivers": []}},
        "csistoragecapacities.storage.k8s.io": {"storageClassName": name},
        "storageclasses.storage.k8s.io": {"provisioner": "example.com/none"},
        "volumeattachments.storage.k8s.io": {"spec": {"attacher": name, "nodeName": name, "source": {"persistentVolumeName": name}}},
        "volumeattributesclasses.storage.k8s.io": {"driverName": name, "parameters": {"a": "b"}},
    }


def stored_objects(name):
    """By resource.group, in an order in which they can be created."""
    return {**core_objects(name), **workloads(name), **other_objects(name)}


def unstored_bodies(name):
    """What is posted to resources and subresources that store no object of their own."""
    access = {"resourceAttributes": {"verb": "get", "resource": "pods", "namespace": name}}
    binding = {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": name}, "target": {"kind": "Node", "name": name}}
    return {
        "bindings": binding, "pods/binding": binding,
        "pods/eviction": {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}},
        "serviceaccounts/token": {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}},
        "tokenreviews.authentication.k8s.io": {"spec": {"token": "none"}},
        "selfsubjectreviews.authentication.k8s.io": {},
        "selfsubjectaccessreviews.authorization.k8s.io": {"spec": access},
        "selfsubjectrulesreviews.authorization.k8s.io": {"spec": {"namespace": name}},
        "subjectaccessreviews.authorization.k8s.io": {"spec": {**access, "user": "u"}},
        "localsubjectaccessreviews.authorization.k8s.io": {"spec": {**access, "user": "u"}},
        "componentstatuses": {}, "nodes.metrics.k8s.io": {}, "pods.metrics.k8s.io": {},
    }
