# SPDX-License-Identifier: GPL-2.0-or-later
"""What the cases by number create: many objects of each kind, and many in each relation between kinds.

Beside the placeholders of examples.py, %n is the object's own number, %owner the UID of the population's first fixture, and
%previous the UID of the object that the same connection created before."""
import dataclasses
import json

import examples
from fields import Builder

NOWHERE = "absent"  # No node has this name, so Pods that select it stay Pending.
MARK = {"many": "yes"}


@dataclasses.dataclass
class Population:
    members: list  # pairs of a kind and a body; each number gets one object of each
    fixtures: list = dataclasses.field(default_factory=list)  # likewise, but created once, before the members
    deletion: str = "namespace"  # or "collection", "collector" (by itself), or the propagationPolicy for the first fixture

    def has_overlapping_phases(self):
        """A node that has fallen behind pauses before it lists its Pods again, and may catch up only after the restart."""
        return any(body.get("spec", {}).get("nodeName") in ("h1", "h2") for _, body in self.members)

    def is_periodic(self):
        """Autoscalers are evaluated every 15 seconds, so many of them keep the server busy."""
        return any(kind.startswith("HorizontalPodAutoscaler") for kind, _ in self.members)


def named(kind, name, body=None, labels=None, **metadata):
    body = body or examples.OBJECTS.get(kind, {})
    labels = MARK | body.get("metadata", {}).get("labels", {}) | (labels or {})
    return kind, body | {"metadata": {"name": name, "labels": labels} | metadata}


def member(kind, body=None, labels=None, **metadata):
    return named(kind, "n%n", body, labels, **metadata)


def spec_of(kind, **changes):
    return {"spec": examples.OBJECTS[kind]["spec"] | changes}


def pod(labels=None, metadata=None, **spec):
    return member("Pod", spec_of("Pod", **spec), labels, **(metadata or {}))


def pod_on(node, labels=None, **spec):
    return pod(labels, nodeName=node, nodeSelector={}, **spec)


def owned_by(api_version, kind, uid="%owner", name="owner"):
    reference = {"apiVersion": api_version, "kind": kind, "name": name, "uid": uid, "controller": True, "blockOwnerDeletion": True}
    return {"ownerReferences": [reference]}


def quota(resource):
    return named("ResourceQuota", "quota", {"spec": {"hard": {resource: "1000000"}}})


def service(name, selector):
    return named("Service", name, spec_of("Service", clusterIP="None", selector=selector))


def balancer(port):
    return member("Service", spec_of("Service", type="LoadBalancer", allocateLoadBalancerNodePorts=False, ports=[{"port": port}]))


SELECTED = {"matchLabels": examples.LABELS}
OWN = {"own": "n%n"}
OWN_TEMPLATE = examples.TEMPLATE | {"metadata": {"labels": OWN}}
MAP_OWNER = named("ConfigMap", "owner")
OWNED_MAP = member("ConfigMap", **owned_by("v1", "ConfigMap"))
CLAIM = member("PersistentVolumeClaim", spec_of("PersistentVolumeClaim", storageClassName="manual"))
VOLUME = member("PersistentVolume", spec_of("PersistentVolume", storageClassName="manual"))
LOCAL_CLASS = named("StorageClass", "manual", {"provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"})
LOCAL_VOLUME = member("PersistentVolume", spec_of("PersistentVolume", storageClassName="manual", nodeAffinity={"required": {
    "nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [NOWHERE]}]}]}}))
CSI_VOLUME = member("PersistentVolume", spec_of("PersistentVolume", hostPath=None, csi={"driver": "d.example.com", "volumeHandle": "%n"}))
ATTACHMENT = member("VolumeAttachment", spec_of("VolumeAttachment", nodeName="h2", source={"persistentVolumeName": "n%n"}))
TOO_LARGE = [examples.CONTAINER | {"resources": {"requests": {"cpu": "1000"}}}]
APART = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
    {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": OWN}}]}}
SPREAD = [{"maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": SELECTED}]
SCALED = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "n%n"}


def with_claim(name, **spec):
    return pod(volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}], **spec)


RELATIONS = {
    "owned ConfigMaps, deleted in the background": Population([OWNED_MAP], [MAP_OWNER], "Background"),
    "owned ConfigMaps, deleted in the foreground": Population([OWNED_MAP], [MAP_OWNER], "Foreground"),
    "owned ConfigMaps, orphaned": Population([OWNED_MAP], [MAP_OWNER], "Orphan"),
    "owned ConfigMaps in chains": Population([member("ConfigMap", **owned_by("v1", "ConfigMap", "%previous", "%previousname"))],
                                             [MAP_OWNER], "Background"),
    "owned ConfigMaps whose owner is gone": Population([member("ConfigMap", **owned_by("v1", "ConfigMap", "u%n", "gone"))]),
    "owned Jobs of a CronJob": Population([member("Job", **owned_by("batch/v1", "CronJob"))], [named("CronJob", "owner")], "Background"),
    "owned Pods of a Job": Population([pod(metadata=owned_by("batch/v1", "Job"), labels=examples.LABELS)], [named("Job", "owner", spec_of(
        "Job", manualSelector=True, parallelism=1, selector=SELECTED,
        template=examples.JOB["template"] | {"metadata": {"labels": examples.LABELS}}))], "Foreground"),
    "owned ReplicaSets of a Deployment": Population(
        [member("ReplicaSet", spec_of("ReplicaSet", replicas=0), examples.LABELS, **owned_by("apps/v1", "Deployment"))],
        [named("Deployment", "owner", spec_of("Deployment", revisionHistoryLimit=1_000_000))], "Background"),
    "owned revisions of a StatefulSet": Population(
        [member("ControllerRevision", None, examples.LABELS, **owned_by("apps/v1", "StatefulSet"))],
        [named("StatefulSet", "owner", spec_of("StatefulSet", revisionHistoryLimit=1_000_000))], "Background"),
    "owned custom resources of a definition": Population([member("Custom", {"spec": {"text": "%n"}})], deletion="definition"),
    "owned tokens of a ServiceAccount": Population(
        [member("Secret", {"type": "kubernetes.io/service-account-token"}, annotations={"kubernetes.io/service-account.name": "owner"})],
        [named("ServiceAccount", "owner")], "Background"),

    "selected Pods of a Service": Population([pod(examples.LABELS)], [service("all", examples.LABELS)]),
    "selected Pods of a disruption budget": Population(
        [pod(examples.LABELS)], [named("PodDisruptionBudget", "all", spec_of("PodDisruptionBudget", selector=SELECTED))]),
    "selected Pods of a NetworkPolicy": Population([pod(examples.LABELS)], [named("NetworkPolicy", "all")]),
    "selected Pods that a ReplicaSet adopts": Population([pod(examples.LABELS)], [named("ReplicaSet", "all")]),
    "selected Pods, each of its own Service": Population([service("n%n", OWN), pod(OWN)]),
    "selected Pods, each of its own disruption budget": Population(
        [member("PodDisruptionBudget", spec_of("PodDisruptionBudget", selector={"matchLabels": OWN})), pod(OWN)]),
    "selected Pods, each of its own NetworkPolicy": Population(
        [member("NetworkPolicy", spec_of("NetworkPolicy", podSelector={"matchLabels": OWN})), pod(OWN)]),
    "selected Deployments, each of its own autoscaler": Population(
        [member("Deployment", spec_of("Deployment", selector={"matchLabels": OWN}, template=OWN_TEMPLATE)),
         member("HorizontalPodAutoscaler", spec_of("HorizontalPodAutoscaler", scaleTargetRef=SCALED))]),
    "selected ports of LoadBalancers, all the same": Population([balancer(8080)]),
    "selected ports of LoadBalancers, each its own": Population([balancer("%ownport")]),
    "selected ClusterRoles that one aggregates": Population(
        [member("ClusterRole", {"rules": [examples.ROLE_RULE | {"resources": ["r%n"]}]})],
        [("ClusterRole", {"metadata": {"name": "all"}, "aggregationRule": {"clusterRoleSelectors": [{"matchLabels": MARK}]}})]),

    "pending Pods with anti-affinity": Population([pod(OWN, affinity=APART)]),
    "pending Pods with a spread constraint": Population([pod(examples.LABELS, topologySpreadConstraints=SPREAD)]),
    "pending Pods with a scheduling gate": Population([pod(schedulingGates=[{"name": "example.com/gate"}])]),
    "pending Pods that may preempt": Population([pod(nodeSelector={}, containers=TOO_LARGE, priorityClassName="high")],
                                                [named("PriorityClass", "high")]),
    "pending Pods for which the nodes are full": Population([pod(nodeSelector={}, schedulerName="default-scheduler", containers=[
        examples.CONTAINER | {"resources": {"requests": {"cpu": "500m"}}}])]),
    "pending Pods of one claim": Population([with_claim("shared")], [named("PersistentVolumeClaim", "shared")]),
    "pending Pods, each with its own claim": Population([member("PersistentVolumeClaim"), with_claim("n%n")]),
    "pending Pods, each with an ephemeral claim": Population(
        [pod(volumes=[{"name": "data", "ephemeral": {"volumeClaimTemplate": {"spec": examples.CLAIM}}}])]),
    "pending Pods, each with a device claim": Population([pod(resourceClaims=[{"name": "a", "resourceClaimTemplateName": "all"}])],
                                                         [named("ResourceClaimTemplate", "all")]),
    "pending Pods, each in its own namespace": Population([member("Namespace"), pod(metadata={"namespace": "n%n"})]),
    "pending claims, each with a volume": Population([VOLUME, CLAIM]),
    "pending claims, each selecting its volume": Population([named(VOLUME[0], "n%n", VOLUME[1], OWN), member(
        "PersistentVolumeClaim", spec_of("PersistentVolumeClaim", storageClassName="manual", selector={"matchLabels": OWN}))]),
    "pending Pods, each with a claim that waits for a local volume": Population(
        [LOCAL_VOLUME, CLAIM, with_claim("n%n", nodeSelector={})], [LOCAL_CLASS]),
    "pending claims that no volume fits": Population([VOLUME, member("PersistentVolumeClaim", spec_of(
        "PersistentVolumeClaim", storageClassName="manual", resources={"requests": {"storage": "1Ti"}}))]),
    "pending claims that each volume almost fits": Population([VOLUME, member("PersistentVolumeClaim", spec_of(
        "PersistentVolumeClaim", storageClassName="manual", resources={"requests": {"storage": "1025Ki"}}))]),
    "pending claims with an access mode that no volume has": Population([VOLUME, member("PersistentVolumeClaim", spec_of(
        "PersistentVolumeClaim", storageClassName="manual", accessModes=["ReadWriteOnce", "ReadWriteMany"]))]),

    "bound Pods that the agent rejects": Population([pod_on("h2", containers=TOO_LARGE)]),
    "bound Pods that the server's node rejects": Population([pod_on("h1", containers=TOO_LARGE)]),
    "bound Pods of a node that does not exist": Population([pod_on(NOWHERE)], deletion="collector"),
    "bound Pods of a node that is down": Population([pod_on("down", OWN)], [named("Node", "down")]),
    "bound Pods, each on its own node": Population([member("Node"), pod_on("n%n")]),
    "bound Pods of a DaemonSet, on many nodes": Population([member("Node", labels={"kubernetes.io/hostname": NOWHERE})],
                                                           [named("DaemonSet", "all")]),
    "bound attachments of one node": Population([CSI_VOLUME, ATTACHMENT], [named("CSIDriver", "d.example.com")]),

    "quota on ConfigMaps": Population([member("ConfigMap")], [quota("count/configmaps")]),
    "quota on Jobs": Population([member("Job")], [quota("count/jobs.batch")]),
    "quota on Pods": Population([pod()], [quota("pods")]),
    "quota on claims": Population([CLAIM], [quota("persistentvolumeclaims")]),
    "quota in each of many namespaces": Population([member("Namespace"), member("ResourceQuota", quota("pods")[1], namespace="n%n")]),
}

# Kinds whose objects need a name of a certain form, and a body that agrees with it.
SPECIAL_MEMBERS = {
    "CustomResourceDefinition": named("CustomResourceDefinition", "n%ns.example.com",
                                      examples.definition("n%ns", "N%n", {"type": "object"})),
    "APIService": named("APIService", "v1.n%n.example.com", spec_of("APIService", group="n%n.example.com")),
    "IPAddress": named("IPAddress", "%ownaddress"),
}


def of_kind(kind, are_distinct):
    """Identical objects differ only in their names. Distinct ones also differ in labels, selectors, ports and containers."""
    _, body = SPECIAL_MEMBERS.get(kind.name) or member(kind.name, Builder(kind, [], NOWHERE).root)
    text = json.dumps(body)
    if are_distinct:
        text = text.replace(f'"{examples.NAME}"', '"s%n"').replace("%i", "%n").replace('"many"', '"own": "n%n", "many"', 1)
        text = text.replace("%address", "%ownaddress").replace("%port", "%ownport")
    return Population([(kind.name, json.loads(text))], deletion="namespace" if are_distinct else "collection")
