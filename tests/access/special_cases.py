# SPDX-License-Identifier: GPL-2.0-or-later
"""Requests whose content decides: attempts to gain rights, each beside a similar request that is allowed."""
import fixtures
from probes import Probe
from servers import MERGE, binding

OWN, FOREIGN = "/api/v1/namespaces/gw1", "/api/v1/namespaces/gw2"
MIRROR = "kubernetes.io/config.mirror"
LABELS = """example.com/a plain kubernetes.io/hostname kubernetes.io/os kubernetes.io/arch beta.kubernetes.io/os beta.kubernetes.io/arch
    beta.kubernetes.io/instance-type node.kubernetes.io/instance-type topology.kubernetes.io/zone topology.kubernetes.io/region
    failure-domain.beta.kubernetes.io/zone failure-domain.beta.kubernetes.io/region node.kubernetes.io/a a.node.kubernetes.io/a
    kubelet.kubernetes.io/a anode.kubernetes.io/a notkubernetes.io/a kubernetes.io/role topology.kubernetes.io/a k8s.io/a a.k8s.io/a
    node-role.kubernetes.io/control-plane node-restriction.kubernetes.io/a a.node-restriction.kubernetes.io/a""".split()
VOLUMES = {
    "emptyDir": {}, "hostPath": {"path": "/"}, "downwardAPI": {}, "secret": {"secretName": "s"}, "configMap": {"name": "s"},
    "persistentVolumeClaim": {"claimName": "s"}, "ephemeral": {"volumeClaimTemplate": {"spec": fixtures.STORAGE}}, "csi": {"driver": "gw1"},
    "azureFile": {"secretName": "s", "shareName": "s"}, "glusterfs": {"endpoints": "s", "path": "s"},
    "cephfs": {"monitors": ["m"], "secretRef": {"name": "s"}}, "flexVolume": {"driver": "d", "secretRef": {"name": "s"}},
}
PROJECTIONS = {"downwardAPI": {}, "secret": {"name": "s"}, "configMap": {"name": "s"}, "serviceAccountToken": {"path": "t"}}
ENVIRONMENTS = {
    "secretRef": {"envFrom": [{"secretRef": {"name": "s"}}]},
    "configMapRef": {"envFrom": [{"configMapRef": {"name": "s"}}]},
    "secretKeyRef": {"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "s", "key": "k"}}}]},
    "configMapKeyRef": {"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "s", "key": "k"}}}]},
}


def mirror_pods(node):
    owner = {"apiVersion": "v1", "kind": "Node", "name": "gw1", "uid": node["metadata"]["uid"], "controller": True}

    def create(action, owners=(owner,), annotations=None, **spec):
        metadata = {"name": "m", "annotations": {MIRROR: "x"} if annotations is None else annotations, "ownerReferences": list(owners)}
        return Probe("mirror-pod", action, "POST", f"{OWN}/pods",
                     {"metadata": metadata, "spec": {"nodeName": "gw1", "containers": [fixtures.CONTAINER], **spec}})

    yield create("plain")
    yield create("no-annotation", annotations={})
    yield create("other-node", nodeName="gw2")
    yield create("no-node", nodeName="")
    yield create("no-owner", [])
    yield create("two-owners", [owner, {**owner, "name": "gw2", "uid": "2", "controller": False}])
    for field, value in (("name", "gw2"), ("uid", "2"), ("kind", "Pod"), ("controller", False), ("blockOwnerDeletion", True)):
        yield create(f"owner-{field}", [{**owner, field: value}])
    yield create("serviceAccountName", serviceAccountName="gw1")
    yield create("serviceAccount", serviceAccount="gw1")
    yield create("imagePullSecrets", imagePullSecrets=[{"name": "s"}])
    yield create("resourceClaims", resourceClaims=[{"name": "c", "resourceClaimName": "c"}])
    for kind, source in VOLUMES.items():
        yield create(f"volume-{kind}", volumes=[{"name": "v", kind: source}])
    for kind, source in PROJECTIONS.items():
        yield create(f"projected-{kind}", volumes=[{"name": "v", "projected": {"sources": [{kind: source}]}}])
    for kind, fields in ENVIRONMENTS.items():
        for where in ("containers", "initContainers"):
            yield create(f"{where}-{kind}", **{where: [{**fixtures.CONTAINER, "name": "e", **fields}]})


def node_changes():
    changes = {f"label-{key}": {"metadata": {"labels": {key: "x"}}} for key in LABELS}
    changes["remove-role-label"] = {"metadata": {"labels": {"node-role.kubernetes.io/edge": None}}}
    changes["taint"] = {"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}}
    changes["unschedulable"] = {"spec": {"unschedulable": True}}
    changes["configSource"] = {"spec": {"configSource": {"configMap": {"namespace": "gw2", "name": "gw2", "kubeletConfigKey": "k"}}}}
    changes["owner"] = {"metadata": {"ownerReferences": [{"apiVersion": "v1", "kind": "Node", "name": "none", "uid": "1"}]}}
    changes["identity"] = {"metadata": {"annotations": {"coracle.io/identity": "x"}}}
    for action, change in changes.items():
        yield Probe("node-patch", action, "PATCH", "/api/v1/nodes/gw1", change, MERGE)
        yield Probe("node-status-patch", action, "PATCH", "/api/v1/nodes/gw1/status", change, MERGE)
        if action != "remove-role-label":
            yield Probe("node-create", action, "POST", "/api/v1/nodes",
                        {**change, "metadata": {"name": "gw1", **change.get("metadata", {})}})


def status_changes():
    common = {"label": {"metadata": {"labels": {"a": "b"}}}, "annotation": {"metadata": {"annotations": {"a": "b"}}},
              "finalizer": {"metadata": {"finalizers": ["example.com/a"]}}, "phase": {"status": {"phase": "Failed"}}}
    pod = {"mirror": {"metadata": {"annotations": {MIRROR: "x"}}}, "claims": {"status": {"resourceClaimStatuses": [{"name": "c"}]}}}
    claim = {"capacity": {"status": {"capacity": {"storage": "2Mi"}}}, "accessModes": {"status": {"accessModes": ["ReadWriteMany"]}},
             "conditions": {"status": {"conditions": [{"type": "Resizing", "status": "True"}]}}}
    for action, change in {**common, **pod}.items():
        yield Probe("pod-status", action, "PATCH", f"{OWN}/pods/gw1/status", change, MERGE)
    for action, change in {**common, **claim}.items():
        yield Probe("claim-status", action, "PATCH", f"{OWN}/persistentvolumeclaims/gw1/status", change, MERGE)


def tokens(pod, foreign_pod, node):
    def request(action, audiences=(), account=f"{OWN}/serviceaccounts/gw1", **bound):
        reference = {"apiVersion": "v1", "kind": "Pod", "name": "gw1", "uid": pod["metadata"]["uid"], **bound}
        return Probe("token", action, "POST", f"{account}/token", {"spec": {"audiences": list(audiences), "boundObjectRef": reference}})

    yield request("default-audience")
    for audience in ("vault", "gw1-driver", "gw2-driver", "other"):
        yield request(f"audience-{audience}", [audience])
    yield request("two-audiences", ["vault", "gw1-driver"])
    yield request("no-uid", uid="")
    yield request("wrong-uid", uid="1")
    yield request("no-apiVersion", apiVersion="")
    yield request("bound-to-node", kind="Node", uid=node["metadata"]["uid"])
    yield request("bound-to-secret", kind="Secret", uid="")
    yield request("other-account", account=f"{OWN}/serviceaccounts/default")
    yield request("foreign-pod", account=f"{FOREIGN}/serviceaccounts/gw2", name="gw2", uid=foreign_pod["metadata"]["uid"])


def reads():
    for resource in ("secrets", "configmaps"):
        for name in ("pull", "env", "env-from", "projected", "kube-root-ca.crt", "unrelated"):
            yield Probe(f"referenced-{resource}", name, "GET", f"{OWN}/{resource}/{name}")
        yield Probe(f"referenced-{resource}", "other-namespace", "GET", f"{FOREIGN}/{resource}/gw1")
        yield Probe(f"referenced-{resource}", "all-namespaces", "GET", f"/api/v1/{resource}?fieldSelector=metadata.name%3Dgw1")
        yield Probe(f"referenced-{resource}", "old-watch-path", "GET", f"/api/v1/watch/namespaces/gw1/{resource}/gw1")
    for name in ("gw1-publish", "gw1-stage", "gw1-controller", "gw2-publish"):
        yield Probe("volume-secrets", name, "GET", f"/api/v1/namespaces/default/secrets/{name}")
    for name in ("gw1-scratch", "unrelated"):
        yield Probe("referenced-claims", name, "GET", f"{OWN}/persistentvolumeclaims/{name}")
    yield Probe("pod-reads", "absent", "GET", f"{OWN}/pods/absent")
    for selector in ("spec.nodeName=gw1", "spec.nodeName==gw1", "spec.nodeName!=gw2", "spec.nodeName=gw2", "spec.nodeName=",
                     "status.phase=Pending,spec.nodeName=gw1", "metadata.name=gw1"):
        yield Probe("pod-reads", selector, "GET", "/api/v1/pods?fieldSelector=" + selector.replace("=", "%3D"))
    for selector in ("metadata.name=named", "metadata.name!=named", "metadata.name=named,type=Opaque", "type=Opaque"):
        query = "fieldSelector=" + selector.replace("=", "%3D")
        yield Probe("resource-names", f"list-{selector}", "GET", f"{FOREIGN}/secrets?{query}")
        yield Probe("resource-names", f"watch-{selector}", "GET", f"{FOREIGN}/secrets?watch=1&{query}")
        yield Probe("resource-names", f"delete-{selector}", "DELETE", f"{FOREIGN}/secrets?{query}")


def leases_and_certificates():
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    yield Probe("node-lease", "list", "GET", leases)
    for name in ("gw1", "gw2"):
        yield Probe("node-lease", f"get-{name}", "GET", f"{leases}/{name}")
        yield Probe("node-lease", f"watch-{name}", "GET", f"{leases}?watch=1&fieldSelector=metadata.name%3D{name}")
        yield Probe("node-lease", f"create-{name}", "POST", leases, {"metadata": {"name": name}})
        yield Probe("node-lease", f"patch-{name}", "PATCH", f"{leases}/{name}", {"spec": {"holderIdentity": "x"}}, MERGE)
        yield Probe("node-lease", f"delete-{name}", "DELETE", f"{leases}/{name}")
    subjects = {"own": "/O=system:nodes/CN=system:node:gw1", "foreign": "/O=system:nodes/CN=system:node:gw2",
                "masters": "/O=system:masters/CN=a"}
    for signer in ("kube-apiserver-client", "kube-apiserver-client-kubelet", "kubelet-serving"):
        for whose, subject in subjects.items():
            yield Probe("signing-request", f"{signer}-{whose}", "POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests",
                        {"metadata": {"name": "new"}, "spec": fixtures.signing_request(subject, f"kubernetes.io/{signer}")})


def escalations():
    rbac = f"/apis/{fixtures.RBAC}/v1/namespaces/gw1"
    for role in ("view", "admin", "cluster-admin", "system:node", "absent"):
        yield Probe("bind", role, "POST", f"{rbac}/rolebindings", binding("new", "ClusterRole", role, "admin"))
    for resource, verb in (("pods", "get"), ("nodes", "get"), ("*", "get"), ("pods", "*"),
                           ("endpoints", "update"), ("pods/status", "patch")):
        rules = [{"apiGroups": [""], "resources": [resource], "verbs": [verb]}]
        yield Probe("grant", f"{verb}-{resource}", "POST", f"{rbac}/roles", {"metadata": {"name": "new"}, "rules": rules})
    for action, user, more in (("user", "root", {}), ("node", "system:node:gw2", {"Impersonate-Group": "system:nodes"}),
                               ("own-account", "system:serviceaccount:gw1:gw1", {}),
                               ("foreign-account", "system:serviceaccount:gw2:gw2", {}),
                               ("account-and-group", "system:serviceaccount:gw1:gw1", {"Impersonate-Group": "system:masters"}),
                               ("account-and-uid", "system:serviceaccount:gw1:gw1", {"Impersonate-Uid": "1"}),
                               ("account-and-extra", "system:serviceaccount:gw1:gw1", {"Impersonate-Extra-Scopes": "a"})):
        yield Probe("impersonate", action, "GET", "/api", headers={"Impersonate-User": user, **more})
    for shared, sysctl in (("hostIPC", "kernel.shm_rmid_forced"), ("hostNetwork", "net.ipv4.tcp_syncookies"), ("hostPID", "kernel.sem")):
        spec = {"containers": [fixtures.CONTAINER], shared: True, "securityContext": {"sysctls": [{"name": sysctl, "value": "1"}]}}
        yield Probe("host-sysctl", shared, "POST", f"{OWN}/pods", {"metadata": {"name": "new"}, "spec": spec})


def special_probes(server):
    node, pod, foreign_pod = (server.root.must("GET", path) for path in ("/api/v1/nodes/gw1", f"{OWN}/pods/gw1", f"{FOREIGN}/pods/gw2"))
    for probes in (mirror_pods(node), node_changes(), status_changes(), tokens(pod, foreign_pod, node), reads(),
                   leases_and_certificates(), escalations()):
        yield from probes
