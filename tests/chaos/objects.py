# SPDX-License-Identifier: GPL-2.0-or-later
"""Parts of the objects that the test creates."""
NAMESPACE = "/namespaces/chaos"
CORE, APPS, BATCH = "/api/v1" + NAMESPACE, "/apis/apps/v1" + NAMESPACE, "/apis/batch/v1" + NAMESPACE
SERVE = "trap 'exit 0' TERM; httpd -p 80 -h /www; sleep 99999 & wait"
CLAIM_SPEC = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
MOUNTS_DATA = {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}
DATA_VOLUME = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
CLAIM_NODES, FAR_NODE = ("h2", "h6"), "h7"  # the cards with claims are never flashed


def new(version, kind, name, namespace=None, labels=None, **fields):
    metadata = {key: value for key, value in {"name": name, "namespace": namespace, "labels": labels}.items() if value}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def pod_template(app, version, script, container=None, **spec):
    main = {"name": "main", "image": f"reg.test/app:v{version}", "command": ["sh", "-c", script], **(container or {})}
    return {"metadata": {"labels": {"app": app}}, "spec": {"terminationGracePeriodSeconds": 2, "containers": [main], **spec}}


def pod_set(app, *arguments, **spec):
    return {"selector": {"matchLabels": {"app": app}}, "template": pod_template(app, *arguments, **spec)}


def on_nodes(operator, *names):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": operator, "values": names}]}
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}}


def name_of(thing):
    return thing["metadata"]["name"]


def key_of(thing):
    return "/".join(filter(None, [thing["metadata"].get("namespace"), name_of(thing)]))


def tag_of(pod):
    return pod["spec"]["containers"][0]["image"].split(":")[1]


def uid_on_node(pod):
    """A static Pod has another UID than its mirror."""
    return pod["metadata"].get("annotations", {}).get("kubernetes.io/config.mirror", pod["metadata"]["uid"])
