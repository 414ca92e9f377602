# SPDX-License-Identifier: GPL-2.0-or-later
"""What the schemas do not say: values that are valid, and that make the cluster act on an object.

In each copy of an item, %i becomes another number, %before the number of the item before it, "%port" another port above
those of replicated claims, and %address another IP address. %node is the node that runs the case's Pods."""
import base64
import functools
import re

NAMESPACE = "growth"
NAME = "subject"
IMAGE = "coracle.local/demo:1"
LABELS = {"app": NAME}
RESIDENTS = {"matchLabels": {"app": "resident"}}
CONTAINER = {"name": "c%i", "image": IMAGE, "command": ["sh", "-c", "exec sleep 9999"]}
POD = {"containers": [CONTAINER], "terminationGracePeriodSeconds": 0, "nodeSelector": {"kubernetes.io/hostname": "%node"},
       "volumes": [{"name": "data", "emptyDir": {}}]}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": POD}
WORKLOAD = {"selector": {"matchLabels": LABELS}, "template": TEMPLATE}
JOB = {"template": {"spec": POD | {"restartPolicy": "Never"}}}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
DEVICE_REQUEST = {"name": "r%i", "exactly": {"deviceClassName": "coracle.io"}}
DEVICES = {"devices": {"requests": [DEVICE_REQUEST]}}
RULE = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["podtemplates"]}
WEBHOOK = {"name": "w%i.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Ignore",
           "clientConfig": {"service": {"namespace": NAMESPACE, "name": "absent"}}, "rules": [RULE]}
MUTATION = {"patchType": "JSONPatch", "jsonPatch": {"expression": "[]"}}
ROLE_RULE = {"apiGroups": ["g%i"], "resources": ["r%i"], "verbs": ["get"]}
BINDING = {"subjects": [{"kind": "User", "name": "tester"}],
           "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}}
BACKEND = {"service": {"name": "v%i", "port": {"number": 80}}}
TIME = "2020-01-01T00:00:00Z"
ACCESS = {"spec": {"resourceAttributes": {"verb": "get", "resource": "pods", "namespace": NAMESPACE}}}
REQUEST_PEM = b"""-----BEGIN CERTIFICATE REQUEST-----
MIHHMG4CAQAwDDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
BCFPDdSpJ51JzEVr1WjJ5erL6VUqrpU0xoQoWy8uSfie1geqCN+XJnKjf0w5HHV1
15RpfgiPubsnOBbHtGLlbFagADAKBggqhkjOPQQDAgNJADBGAiEA92FVYjhF6Kfo
0zdPY4+ZDmY42SaM1QuAAHzAquT1r5ICIQCnRhl09QCTB1YZ+PybLMABBHH86YxX
tiVriqC9aavKkg==
-----END CERTIFICATE REQUEST-----
"""
SUBJECT = {"kind": "User", "user": {"name": "u%i"}}
SCALED = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "resident"}


def definition(plural, kind, schema):
    return {"metadata": {"name": plural + ".example.com"},
            "spec": {"group": "example.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}}


# The smallest valid object of each kind, where an empty one is not.
OBJECTS = {
    "Pod": {"spec": POD}, "PodTemplate": {"template": TEMPLATE}, "Deployment": {"spec": WORKLOAD}, "ReplicaSet": {"spec": WORKLOAD},
    "DaemonSet": {"spec": WORKLOAD}, "StatefulSet": {"spec": WORKLOAD}, "Job": {"spec": JOB},
    "ReplicationController": {"spec": {"selector": LABELS, "template": TEMPLATE}},
    "CronJob": {"spec": {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": JOB}}},
    "Service": {"spec": {"selector": RESIDENTS["matchLabels"], "ports": [{"name": "p%i", "port": "%port"}]}},
    "EndpointSlice": {"metadata": {"name": NAME, "labels": {"kubernetes.io/service-name": "resident"}}, "addressType": "IPv4",
                      "ports": [{"name": "p%i", "port": "%port"}], "endpoints": [{"addresses": ["%address"]}]},
    "NetworkPolicy": {"spec": {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}},
    "Endpoints": {"metadata": {"name": "resident"}},
    "PersistentVolumeClaim": {"spec": CLAIM},
    "PersistentVolume": {"spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Mi"}, "hostPath": {"path": "/run/v"}}},
    "ControllerRevision": {"revision": 1, "data": {}}, "PodDisruptionBudget": {"spec": {"selector": RESIDENTS, "minAvailable": 1}},
    "RoleBinding": BINDING, "ClusterRoleBinding": BINDING, "PriorityClass": {"value": 1},
    "StorageClass": {"provisioner": "example.com/p"}, "VolumeAttributesClass": {"driverName": "d.example.com", "parameters": {"a": "b"}},
    "VolumeAttachment": {"spec": {"attacher": "d.example.com", "nodeName": "%node", "source": {"persistentVolumeName": "v"}}},
    "CSIDriver": {"spec": {}}, "CSINode": {"spec": {"drivers": []}}, "CSIStorageCapacity": {"storageClassName": "c"},
    "CustomResourceDefinition": definition("subjects", "Subject", {"type": "object"}),
    "APIService": {"metadata": {"name": "v1.subject.example.com"},
                   "spec": {"group": "subject.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}},
    "ValidatingAdmissionPolicy": {"spec": {"matchConstraints": {"resourceRules": [RULE]}, "validations": [{"expression": "true"}]}},
    "ValidatingAdmissionPolicyBinding": {"spec": {"policyName": "resident", "validationActions": ["Deny"]}},
    "MutatingAdmissionPolicy": {"spec": {"matchConstraints": {"resourceRules": [RULE]}, "reinvocationPolicy": "Never",
                                         "mutations": [MUTATION]}},
    "MutatingAdmissionPolicyBinding": {"spec": {"policyName": "resident"}},
    "MutatingWebhookConfiguration": {"webhooks": [WEBHOOK]}, "ValidatingWebhookConfiguration": {"webhooks": [WEBHOOK]},
    "Ingress": {"spec": {"defaultBackend": BACKEND}}, "IngressClass": {"spec": {"controller": "example.com/c"}},
    "HorizontalPodAutoscaler": {"spec": {"scaleTargetRef": SCALED, "maxReplicas": 1}},
    "IPAddress": {"metadata": {"name": "10.99.0.1"}, "spec": {"parentRef": {"resource": "services", "name": "a"}}},
    "ServiceCIDR": {"spec": {"cidrs": ["10.98.0.0/24"]}}, "RuntimeClass": {"handler": "h"},
    "UpdatePlan": {"spec": {"bundle": {"url": "http://127.0.0.1:1/a", "digest": "sha256:" + "a" * 64}, "paused": True}},
    "FlowSchema": {"spec": {"priorityLevelConfiguration": {"name": "a"}}},
    "PriorityLevelConfiguration": {"spec": {"type": "Limited", "limited": {"limitResponse": {"type": "Reject"}}}},
    "DeviceClass": {"spec": {}}, "ResourceClaim": {"spec": DEVICES}, "ResourceClaimTemplate": {"spec": {"spec": DEVICES}},
    "ResourceSlice": {"spec": {"driver": "d.example.com", "nodeName": "%node",
                               "pool": {"name": "p", "generation": 1, "resourceSliceCount": 1}}},
    "CertificateSigningRequest": {"spec": {"signerName": "example.com/s", "usages": ["client auth"],
                                           "request": base64.b64encode(REQUEST_PEM).decode()}},
    "Event": {"involvedObject": {"namespace": NAMESPACE}},
    "Event.events.k8s.io/v1": {"eventTime": "2020-01-01T00:00:00.000000Z", "type": "Normal", "action": "a", "reason": "a",
                               "reportingController": "example.com/c", "reportingInstance": "a", "regarding": {"namespace": NAMESPACE}},
    "Binding": {"target": {"kind": "Node", "name": "%node"}}, "TokenReview": {"spec": {"token": "t"}},
    "SubjectAccessReview": {"metadata": {}, "spec": ACCESS["spec"] | {"user": "tester"}},
    "LocalSubjectAccessReview": {"metadata": {}, "spec": ACCESS["spec"] | {"user": "tester"}},
    "SelfSubjectAccessReview": {"metadata": {}} | ACCESS, "SelfSubjectRulesReview": {"spec": {"namespace": NAMESPACE}},
}

# By the name of a definition.
DEFINITIONS = {
    "Quantity": "1", "IntOrString": 80, "Container": CONTAINER, "EphemeralContainer": CONTAINER,
    "Volume": {"name": "v%i", "emptyDir": {}}, "VolumeMount": {"name": "data", "mountPath": "/m/%i"},
    "EnvVar": {"name": "V%i", "value": "a"}, "EnvVarSource": {"fieldRef": {"fieldPath": "metadata.name"}},
    "EnvFromSource": {"prefix": "P%i", "configMapRef": {"name": "source"}}, "ObjectFieldSelector": {"fieldPath": "metadata.name"},
    "ResourceFieldSelector": {"resource": "limits.cpu", "containerName": "c000000"},
    "FileKeySelector": {"volumeName": "data", "path": "f", "key": "a", "optional": True},
    "ConfigMapKeySelector": {"name": "source", "key": "a", "optional": True},
    "SecretKeySelector": {"name": "source", "key": "a", "optional": True},
    "ConfigMapEnvSource": {"name": "source"}, "SecretEnvSource": {"name": "source"}, "ConfigMapVolumeSource": {"name": "source"},
    "SecretVolumeSource": {"secretName": "source"}, "ConfigMapProjection": {"name": "source", "items": [{"key": "a", "path": "c%i"}]},
    "SecretProjection": {"name": "source", "items": [{"key": "a", "path": "s%i"}]}, "KeyToPath": {"key": "a", "path": "f%i"},
    "VolumeProjection": {"configMap": {"name": "source", "items": [{"key": "a", "path": "p%i"}]}},
    "DownwardAPIVolumeFile": {"path": "d%i", "fieldRef": {"fieldPath": "metadata.name"}}, "HostPathVolumeSource": {"path": "/run/v"},
    "ImageVolumeSource": {"reference": IMAGE}, "PersistentVolumeClaimSpec": CLAIM, "NFSVolumeSource": {"server": "127.0.0.1", "path": "/a"},
    "PersistentVolumeClaim": {"metadata": {"name": "v%i"}, "spec": CLAIM}, "PersistentVolumeSpec": OBJECTS["PersistentVolume"]["spec"],
    "ContainerPort": {"name": "p%i", "containerPort": "%port"}, "ServicePort": {"name": "p%i", "port": "%port"},
    "EndpointPort": {"name": "p%i", "port": "%port"}, "EndpointAddress": {"ip": "%address"}, "Endpoint": {"addresses": ["%address"]},
    "EndpointSubset": {"addresses": [{"ip": "%address"}], "ports": [{"name": "p%i", "port": "%port"}]},
    "Probe": {"exec": {"command": ["true"]}}, "LifecycleHandler": {"exec": {"command": ["true"]}}, "ExecAction": {"command": ["true"]},
    "HostAlias": {"ip": "%address", "hostnames": ["h%i"]}, "PodDNSConfigOption": {"name": "o%i"},
    "Sysctl": {"name": "net.v%i", "value": "1"},
    "Toleration": {"key": "t%i", "operator": "Equal"}, "Taint": {"key": "t%i", "effect": "NoSchedule"},
    "LabelSelectorRequirement": {"key": "k%i", "operator": "NotIn", "values": ["v%i"]},
    "NodeSelectorRequirement": {"key": "k%i", "operator": "NotIn", "values": ["v%i"]},
    "NodeSelectorTerm": {"matchExpressions": [{"key": "k%i", "operator": "NotIn", "values": ["v%i"]}]},
    "PodAffinityTerm": {"topologyKey": "kubernetes.io/hostname", "labelSelector": RESIDENTS},
    "TopologySpreadConstraint": {"maxSkew": 1, "topologyKey": "k%i", "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": RESIDENTS},
    "PodResourceClaim": {"name": "r%i", "resourceClaimName": "resident"}, "LocalObjectReference": {"name": "v%i"},
    "OwnerReference": {"apiVersion": "v1", "kind": "ConfigMap", "name": "source", "uid": "u%i"},
    "ManagedFieldsEntry": {"manager": "m%i", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1",
                           "fieldsV1": {"f:metadata": {"f:labels": {"f:k%i": {}}}}},
    "NetworkPolicyPeer": {"ipBlock": {"cidr": "%address/32"}}, "IPBlock": {"cidr": "10.0.0.0/8"}, "NetworkPolicyPort": {"port": "%port"},
    "NetworkPolicyIngressRule": {"ports": [{"port": "%port"}]}, "NetworkPolicyEgressRule": {"ports": [{"port": "%port"}]},
    "PolicyRule": ROLE_RULE, "Subject": {"kind": "User", "name": "u%i"}, "MutatingWebhook": WEBHOOK, "ValidatingWebhook": WEBHOOK,
    "RuleWithOperations": RULE, "NamedRuleWithOperations": RULE, "Mutation": MUTATION, "ObjectReference": {"name": "v%i"},
    "ParamKind": {"apiVersion": "v1", "kind": "ConfigMap"}, "ParamRef": {"name": "source", "parameterNotFoundAction": "Allow"},
    "PolicyRulesWithSubjects": {"subjects": [SUBJECT], "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/p%i"]}]},
    "ResourcePolicyRule": ROLE_RULE | {"clusterScope": True},
    "IngressBackend": BACKEND, "HTTPIngressPath": {"path": "/p%i", "pathType": "Prefix", "backend": BACKEND},
    "DeviceRequest": DEVICE_REQUEST, "ExactDeviceRequest": DEVICE_REQUEST["exactly"], "DeviceSelector": {"cel": {"expression": "true"}},
    "DeviceAttribute": {"string": "a"}, "LimitRangeItem": {"type": "example.com/t%i"}, "CrossVersionObjectReference": SCALED,
    "MetricSpec": {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 50}}},
    "MetricTarget": {"type": "AverageValue", "averageValue": "1"}, "HPAScalingPolicy": {"type": "Pods", "value": 1, "periodSeconds": 9},
    "HPAScalingRules": {"policies": [{"type": "Pods", "value": 1, "periodSeconds": 9}]},
    "PodFailurePolicyRule": {"action": "Ignore", "onPodConditions": [{"type": "t%i", "status": "True"}]},
    "CustomResourceDefinitionVersion": {"name": "v%i", "served": True, "storage": False, "schema": {"openAPIV3Schema": {"type": "object"}}},
    "CustomResourceColumnDefinition": {"name": "c%i", "type": "string", "jsonPath": ".a"},
    "Condition": {"type": "t%i", "status": "True", "reason": "A", "message": "", "lastTransitionTime": TIME},
    "ISCSIPersistentVolumeSource": {"targetPortal": "a", "iqn": "iqn.v%i", "lun": 1, "initiatorName": "iqn.v%i",
                                    "secretRef": {"name": "a"}},
    "TypedObjectReference": {"apiGroup": "example.com", "kind": "A", "name": "v%i"},
    "IngressClassParametersReference": {"kind": "A", "name": "v%i", "scope": "Namespace", "namespace": NAMESPACE},
    "ContainerRestartRule": {"action": "Restart", "exitCodes": {"operator": "In", "values": [1]}},
    "ContainerResizePolicy": {"resourceName": "cpu", "restartPolicy": "NotRequired"}, "LoadBalancerIngress": {"ip": "%address"},
}

# By the end of a path; these come before DEFINITIONS.
PATHS = [(re.compile(pattern + "$"), value) for pattern, value in {
    r"initContainers\.\[\]": CONTAINER | {"name": "i%i", "command": ["true"]}, r"ephemeralContainers\.\[\]": CONTAINER | {"name": "e%i"},
    r"podAntiAffinity\.\w+\.\[\](\.podAffinityTerm)?(?<!preferredDuringSchedulingIgnoredDuringExecution\.\[\])":
        {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "v%i"}}},
    r"spec\.rules\.\[\]\.subjects\.\[\]": SUBJECT,
    r"matchFields\.\[\]": {"key": "metadata.name", "operator": "NotIn", "values": ["v%i"]},
    r"[eE]xpression": "true", r"finalizers\.\[\]": "example.com/f%i", r"except\.\[\]": "%address/32",
    r"(externalIPs|nameservers|endpoints\.\[\]\.addresses)\.\[\]|\.ip|IP": "%address",
    r"SourceRanges\.\[\]": "%address/32", r"(supplementalGroups|[eE]xitCodes\.values)\.\[\]": "%port", r"(add|drop)\.\[\]": "CHOWN",
    r"[cC]onditions\.\[\]\.status": "True", r"\.port": 80, r"resources\.(limits|requests)\.\[\]": "0",
    r"accessModes\.\[\]": "ReadWriteOnce",
    r"[pP]ath": "/p%i", r"workingDir": "/tmp", r"sub[pP]ath": "p%i", r"signerName": "example.com/s",
}.items()]

FORMATS = {"date-time": TIME, "byte": "YWJj"}

# Definitions whose members exclude each other, with the members that do not.
ONE_OF = {
    "Volume": {"name"}, "EnvVar": {"name"}, "EnvVarSource": set(), "EnvFromSource": {"prefix"}, "VolumeProjection": set(),
    "Probe": set(), "LifecycleHandler": set(), "DownwardAPIVolumeFile": {"path"}, "NetworkPolicyPeer": set(), "IngressBackend": set(),
    "PodResourceClaim": {"name"}, "DeviceRequest": {"name"}, "DeviceAttribute": set(), "WebhookClientConfig": {"caBundle"},
    "ParamRef": {"namespace", "parameterNotFoundAction"}, "MetricSpec": {"type"}, "Mutation": {"patchType"},
    "PodFailurePolicyRule": {"action"}, "VolumeAttachmentSource": set(), "ServiceBackendPort": set(),
    "PersistentVolumeSpec": {"accessModes", "capacity", "claimRef", "mountOptions", "nodeAffinity", "persistentVolumeReclaimPolicy",
                             "storageClassName", "volumeAttributesClassName", "volumeMode"},
}

# Of those, the ones that name the chosen member in another.
DISCRIMINATORS = {"MetricSpec": "type", "Mutation": "patchType"}

# Values to try for a string that the server calls invalid.
ALTERNATIVES = ["v%i", "/p%i", "example.com/v%i", "v%i.example.com", "%address", "%address/32", "https://example.com/v%i", "1", "v1", "A%i",
                "2020-01-01T00:00:00.000000Z", ".spec.a"]

SCHEMA = "spec.versions[].schema.openAPIV3Schema."
COSTLY = "{0}.all(a, {0}.all(b, {0}.all(c, a + b + c >= 0)))".format(list(range(12)))
# Lists and maps whose cost depends on their content, or that a schema leaves open: the kind, the path, the first entries and an entry.
VARIANTS = {
    "doubling": ("Pod", "spec.containers[].env", ([{"name": "V%i", "value": "ab"}], '{"name":"V%i","value":"$(V%before)$(V%before)"}')),
    "chained": ("Pod", "spec.containers[].env", ([{"name": "V%i", "value": "ab"}], '{"name":"V%i","value":"$(V%before)a"}')),
    "from keys": ("Pod", "spec.containers[].env", ([], '{"name":"K%i","valueFrom":{"configMapKeyRef":{"name":"source","key":"a"}}}')),
    "expanded": ("Pod", "spec.containers[].args", ([], '"$(V000000)$(V%i)"')),
    "host ports": ("Pod", "spec.containers[].ports", ([], '{"containerPort":"%port","hostPort":"%port"}')),
    "ConfigMaps": ("Pod", "spec.volumes", ([], '{"name":"m%i","configMap":{"name":"source"}}')),
    "missing Secrets": ("Pod", "spec.volumes", ([], '{"name":"s%i","secret":{"secretName":"s%i","optional":true}}')),
    "claims": ("Pod", "spec.volumes", ([], '{"name":"c%i","persistentVolumeClaim":{"claimName":"c%i"}}')),
    "tokens": ("Pod", "spec.volumes",
               ([], '{"name":"t%i","projected":{"sources":[{"serviceAccountToken":{"path":"t","audience":"%i"}}]}}')),
    "hard": ("Pod", "spec.topologySpreadConstraints", ([], '{"maxSkew":1,"topologyKey":"h%i","whenUnsatisfiable":"DoNotSchedule"}')),
    "appliers": ("ConfigMap", "metadata.managedFields", ([], '{"manager":"a%i","operation":"Apply","apiVersion":"v1",'
                                                             '"fieldsType":"FieldsV1","fieldsV1":{"f:data":{"f:a%i":{}}}}')),
    "node ports": ("Service", "spec.ports", ([], '{"name":"n%i","port":"%port"}')),
    "selectors": ("NetworkPolicy", "spec.ingress[].from", ([], '{"podSelector":{"matchLabels":{"a":"v%i"}}}')),
    "named": ("NetworkPolicy", "spec.ingress[].ports", ([], '{"port":"p%i"}')),
    "costly": ("ResourceClaim", "spec.devices.requests[].exactly.selectors", ([], '{"cel":{"expression":"' + COSTLY + '"}}')),
    "properties": ("CustomResourceDefinition", SCHEMA + "properties", ({}, '"p%i":{"type":"string","default":"a","pattern":"^a+$"}')),
    "required": ("CustomResourceDefinition", SCHEMA + "required", ([], '"p%i"')),
    "enum": ("CustomResourceDefinition", SCHEMA + "enum", ([], '{"a":"%i"}')),
    "anyOf": ("CustomResourceDefinition", SCHEMA + "anyOf", ([], '{"required":["p%i"]}')),
    "rules": ("CustomResourceDefinition", SCHEMA + "x-kubernetes-validations", ([], '{"rule":"\'%i\' != \'\'"}')),
}
# What some fields need beside them: by the start of their path, the values of other paths.
CONTEXTS = [(re.compile(pattern), values) for pattern, values in {
    r"((.*\.)?spec\.initContainers\.\[\])\.(\w+Probe|lifecycle)": {r"\1.restartPolicy": "Always"},
    r"spec\.conversion\.webhook": {"spec.conversion.strategy": "Webhook", "spec.conversion.webhook.conversionReviewVersions.[]": "v1",
                                   "spec.conversion.webhook.clientConfig.service.name": "a"},
    r"(spec|status)\.loadBalancer(Class|SourceRanges|IP|\.ingress\.\[\]\.ipMode)": {"spec.type": "LoadBalancer"},
}.items()]
# What a variant adds to the spec.
VARIANT_SPECS = {"node ports": {"type": "NodePort"}}


@functools.cache
def value_for(name, path):
    text = ".".join(path)
    known = DEFINITIONS.get(name)
    fitting = (value for pattern, value in reversed(PATHS) if (known is None or type(value) is type(known)) and pattern.search(text))
    return next(fitting, known)


def key_for(path):
    if path[-1] == "fieldsV1":
        return "f:k%i"
    return "k%i" if path[-1] in ("data", "binaryData", "stringData", "attributes") else "example.com/k%i"


def padding_for(path, value, schema):
    """A long string is the first part, the second many times, and the third."""
    if schema.get("format") == "byte":
        return "", "YWJj", ""
    if path[-1].lower().endswith("expression"):
        return "", "  ", value
    if path[-1] == "schedule":
        return "", "0,", value
    return value, "a", ""
