# SPDX-License-Identifier: GPL-2.0-or-later
"""Cases that grow the fields of one object, and take that object through its life."""
import json
import re

import examples
from cluster import PATIENCE_SECONDS, Broken
from fields import ITEM, Builder, Repairs, shape_of
from verdicts import FACTOR, Failed, NotExercised, check_growth, message_of, named_limit

CORE = f"/api/v1/namespaces/{examples.NAMESPACE}"
CLAIMS = f"/apis/resource.k8s.io/v1/namespaces/{examples.NAMESPACE}/resourceclaims"
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
MERGE = {"Content-Type": "application/merge-patch+json"}
TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
PROBE_SIZE = 3
WORKLOADS = {"Pod", "Deployment", "ReplicaSet", "DaemonSet", "StatefulSet", "Job", "ReplicationController"}
# Each item of these lists is started or created by itself, and that reads its Pod. The work is their number, which has a limit, times the
# size of the Pod. In pairs they therefore keep one length while the rest grows, and a last run has everything at its full size.
ACTED_ON_SINGLY = {"containers", "initContainers", "ephemeralContainers", "resourceClaims", "volumeClaimTemplates"}
# The scheduler tries again after this warning. Without a wait, only the slower of the two measurements would include the Pod's start.
AWAITS_OWN_CLAIM = "waiting for ephemeral volume controller"
DEVICE_USERS = {"ResourceClaim": "resourceClaimName", "ResourceClaimTemplate": "resourceClaimTemplateName"}
STRINGS = {"type": "array", "maxItems": 1000000, "items": {"type": "string"}}
CUSTOM_SCHEMA = {"type": "object", "properties": {"spec": {"type": "object", "properties": {
    "list": STRINGS | {"x-kubernetes-validations": [{"rule": "self.all(a, a != '')"}]},
    "set": STRINGS | {"x-kubernetes-list-type": "set"}, "text": {"type": "string", "pattern": "^(v|a|[0-9])*$"},
    "map": {"type": "object", "additionalProperties": {"type": "string"}},
    "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
    "keyed": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"], "items": {
        "type": "object", "required": ["name"], "properties": {"name": {"type": "string"}, "b": {"type": "string", "default": "b"}}}}}}}}


def pod_on(node, name, **spec):
    spec |= {"containers": [examples.CONTAINER | {"name": "c"}], "nodeSelector": {"kubernetes.io/hostname": node}}
    return {"metadata": {"name": name, "labels": {"app": name.partition("-")[0]}}, "spec": examples.POD | spec}


def create_fixtures(cluster):
    """What the objects of the cases refer to, and what refers to them."""
    def create(url, name, body):
        cluster.wait_for(url, lambda: cluster.request("POST", url, {"metadata": {"name": name}} | body).status == 201, 30)

    create("/api/v1/namespaces", examples.NAMESPACE, {})
    create(CORE + "/configmaps", "source", {"data": {"a": "b"}})
    create(CORE + "/secrets", "source", {"stringData": {"a": "b"}})
    create(CORE + "/services", "resident", {"spec": {"ports": [{"name": "p000000", "port": 80}]}})
    create(CLAIMS, "resident", {"spec": {}})
    create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "", examples.definition("customs", "Custom", CUSTOM_SCHEMA))
    for kind in ("Validating", "Mutating"):
        create(f"{ADMISSION}{kind.lower()}admissionpolicies", "resident", examples.OBJECTS[kind + "AdmissionPolicy"])
        binding = examples.OBJECTS[kind + "AdmissionPolicyBinding"]["spec"] | {"policyName": examples.NAME}
        create(f"{ADMISSION}{kind.lower()}admissionpolicybindings", "resident", {"spec": binding})
    volumes = [{"name": "a", "configMap": {"name": examples.NAME, "optional": True}},
               {"name": "b", "secret": {"secretName": examples.NAME, "optional": True}}]
    for node in ("h1", "h2"):
        create(CORE + "/pods", "", pod_on(node, "resident-" + node, volumes=volumes))
    cluster.wait_for("the resident Pods", lambda: all(pod["status"]["phase"] == "Running" for pod in cluster.get(CORE + "/pods")["items"]))


def path_of(cause):
    return tuple(step for step in re.sub(r"\[[^]]*\]", "." + ITEM, cause.get("field", "")).split(".") if step)


class Subject:
    """One kind on one node."""

    def __init__(self, cluster, kind, node):
        self.cluster, self.kind, self.node = cluster, kind, node

    def text(self, sizes, repairs):
        return Builder(self.kind, repairs, self.node).build(sizes)

    def subresource_for(self, field):
        if field.path[:2] == ("spec", "ephemeralContainers") and self.kind.kind == "Pod":
            return "ephemeralcontainers"
        return "status" if field.path[0] == "status" and "status" in self.kind.subresources else ""

    def create(self, sizes, repairs, query="", with_finalizer=False):
        """Returns the last answer. What a create ignores is written through its subresource."""
        subresources = sorted({self.subresource_for(field) for field in sizes} - {""})
        text = self.text(sizes, repairs)
        if not subresources:
            return self.cluster.request("POST", self.kind.url + query, text)
        direct = {field: size for field, size in sizes.items() if not self.subresource_for(field)}
        own = [each for field, each in zip(sizes, repairs) if field in direct]
        body = self.text(direct, own)
        if with_finalizer:
            body = json.loads(body)
            body["metadata"].setdefault("finalizers", ["example.com/keep"])
        answer = created = self.cluster.request("POST", self.kind.url, body)
        if answer.status < 300:
            url = f"{self.kind.url}/{json.loads(answer.text)['metadata']['name']}"
            for subresource in subresources:
                if answer.status < 300:
                    self.cluster.end_step()  # A status may stop the object's Pod, which must have come equally far at both sizes.
                    whole = json.loads(text)
                    if "hostIP" in whole.get("status", {}):  # It must agree with the list, which the node may have written by now.
                        whole["status"].setdefault("hostIPs", None)
                    part = ({"status": whole["status"]} if subresource == "status" else
                            {"spec": {"ephemeralContainers": whole["spec"]["ephemeralContainers"]}})
                    answer = self.cluster.request("PATCH", f"{url}/{subresource}{query}", json.dumps(part, separators=(",", ":")), MERGE)
            if answer.status == 404:  # It has been collected as garbage, as a Pod on an unknown node is.
                # A dry run must tell whether the subresource accepts the fields, whenever the collector runs.
                return self.create(sizes, repairs, query, True) if query and not with_finalizer else created
            if query or answer.status >= 300:
                self.remove(url)
        return answer

    def dry_run(self, sizes, repairs):
        return self.create(sizes, repairs, "?dryRun=All")

    def schema_at(self, path):
        schema = self.kind.schema
        for step in path:
            schema = self.kind.child(schema, step)[0]
        return schema

    def find_repairs(self, field):
        if field not in self.kind.repairs:
            try:
                self.kind.repairs[field] = self.follow_causes(field)
            except NotExercised as error:
                self.kind.repairs[field] = error
        if isinstance(self.kind.repairs[field], NotExercised):
            raise self.kind.repairs[field]
        return self.kind.repairs[field]

    def follow_causes(self, field):
        """Follows the causes of refusals until a small object with this field is accepted. A string may stay at its example."""
        repairs, tried, first = Repairs.around(field), {}, None
        size = 0 if field.shape == "string" else PROBE_SIZE
        for _ in range(30):
            answer = self.dry_run({field: size}, [repairs])
            if answer.status < 300:
                return repairs, size
            first = first or answer
            causes = json.loads(answer.text).get("details", {}).get("causes", [])
            if any(self.repair(cause, repairs, tried) for cause in causes):
                continue
            if size <= 1:
                break
            repairs, tried, size = Repairs.around(field), {}, 1
        raise NotExercised(message_of(first)[:300])

    def repair(self, cause, repairs, tried):
        path = path_of(cause)
        schema = self.schema_at(path)
        if not schema or not path:
            return False
        if cause["reason"] == "FieldValueRequired" and path not in repairs.added:
            repairs.added.append(path)
            return True
        if shape_of(schema) == "list":
            path, schema = path + (ITEM,), self.schema_at(path + (ITEM,))
        supported = re.findall(r'"([^"]+)"', cause["message"].partition("supported values")[2])
        candidates = supported or (examples.ALTERNATIVES if shape_of(schema) == "string" and cause["reason"] == "FieldValueInvalid" else [])
        tried[path] = tried.get(path, -1) + 1
        if tried[path] >= len(candidates):
            return False
        repairs.values[path] = candidates[tried[path]]
        return True

    def largest_size(self, field, repairs, least, object_bytes):
        """The size that fills `object_bytes` or reaches a limit; 0 for a field of fixed form. Also the size that was refused."""
        builder = Builder(self.kind, [repairs], self.node)
        builder.build({field: 1})
        size = top = object_bytes // builder.unit_bytes[field]
        if field.shape == "string":
            least = 1 if self.dry_run({field: 24}, [repairs]).status >= 300 else 24
        if least <= 1:
            return 0, top
        while (answer := self.dry_run({field: size}, [repairs])).status >= 300:
            if size <= least:
                return 0, top
            # The server has run out of free memory, or the generator of values, such as port numbers.
            if answer.status == 429 or "Duplicate value" in answer.text[:4000]:
                size = max(size * 3 // 4, least)
                continue
            limit = named_limit(answer)
            size = max(limit if least <= limit < size else size - 1 if size == limit else size * 3 // 4, least)
        return size, top if size < top else 0

    def pods(self):
        return self.cluster.get(CORE + "/pods?labelSelector=app!=resident")["items"]

    def warnings(self, uid):
        events = self.cluster.get(f"{CORE}/events?fieldSelector=involvedObject.uid={uid},type=Warning")["items"]
        return next((f"{event['reason']}: {event['message'][:200]}" for event in events if AWAITS_OWN_CLAIM not in event["message"]), None)

    def progress(self, url):
        """How far the object's Pod has come, or None while that is open."""
        for pod in self.pods():
            status = pod["status"]
            states = [each.get("state", {}) for each in status.get("containerStatuses", [])]
            if states and all("running" in state or "terminated" in state for state in states):
                return "running"
            unscheduled = [each for each in status.get("conditions", []) if each["type"] == "PodScheduled" and each["status"] == "False"]
            if unscheduled or status.get("phase") in ("Failed", "Succeeded"):
                return (unscheduled[0] if unscheduled else status).get("message", "ended")[:200]
            spec = pod["spec"]
            if spec["schedulerName"] != "default-scheduler" or spec.get("nodeName", self.node) != self.node:
                return "meant for another scheduler or node"
            return self.warnings(pod["metadata"]["uid"])
        owner = self.cluster.get(url)
        if owner is None:
            return "collected as garbage"
        sets = self.cluster.get(f"/apis/apps/v1/namespaces/{examples.NAMESPACE}/replicasets")["items"]
        status = owner.get("status", {})
        if owner.get("spec", {}).get("managedBy") or status.get("desiredNumberScheduled") == 0 and status.get("observedGeneration"):
            return "no Pod is wanted"
        return next(filter(None, (self.warnings(each["metadata"]["uid"]) for each in [owner] + sets)), None)

    def use(self, url):
        """Makes the cluster act on the object, and waits for that."""
        request = self.cluster.request
        pod = pod_on(self.node, "user")
        request("POST", CORE + "/pods?dryRun=All", pod)
        request("POST", CORE + "/podtemplates?dryRun=All", {"metadata": {"name": "user"}, "template": pod})
        request("GET", CORE + "/configmaps/source", headers={"Impersonate-User": "tester"})
        if self.kind.kind == "CustomResourceDefinition":
            self.cluster.wait_until_idle()
            request("POST", f"/apis/example.com/v1/namespaces/{examples.NAMESPACE}/subjects?dryRun=All",
                    {"apiVersion": "example.com/v1", "kind": "Subject", "metadata": {"name": "user"}})
        if self.kind.kind in DEVICE_USERS:
            claim = {"name": "a", DEVICE_USERS[self.kind.kind]: examples.NAME}
            request("POST", CORE + "/pods", pod_on(self.node, "user", resourceClaims=[claim]))
        elif self.kind.kind not in WORKLOADS:
            return "running"

        def final_progress():
            progress = self.progress(url)
            return None if AWAITS_OWN_CLAIM in (progress or "") else progress

        # The daemons are idle while an init container runs, so a Pod with many of them gets all the time that it needs.
        with self.cluster.not_counted():
            has_many_init_containers = any(len(each["spec"].get("initContainers", [])) > 16 for each in self.pods())
        seconds = PATIENCE_SECONDS if has_many_init_containers else 3
        return self.cluster.wait_for("a Pod to run, or a warning", final_progress, seconds, "the daemons became idle before")

    def remove(self, url):
        request = self.cluster.request
        has_pods = self.kind.kind in WORKLOADS or self.kind.kind in DEVICE_USERS
        if self.kind.kind in DEVICE_USERS:
            request("DELETE", CORE + "/pods/user?gracePeriodSeconds=0")
        request("DELETE", url + "?propagationPolicy=Background&gracePeriodSeconds=0")

        def is_gone(each):
            found = self.cluster.get(each)
            if found and found["metadata"].get("deletionTimestamp"):
                request("PATCH", each, {"metadata": {"finalizers": None}}, MERGE)
                if self.kind.kind == "Namespace":
                    request("PUT", each + "/finalize", {"metadata": {"name": found["metadata"]["name"]}, "spec": {}})
            elif found:
                request("DELETE", each + "?propagationPolicy=Background&gracePeriodSeconds=0")
            return found is None

        def leftovers():
            for collection in (CORE + "/pods", CORE + "/persistentvolumeclaims") if has_pods else ():
                for item in self.cluster.get(collection + "?labelSelector=app!=resident")["items"]:
                    yield f"{collection}/{item['metadata']['name']}"

        self.cluster.wait_for("the object to be deleted", lambda: all([is_gone(each) for each in [url, *leftovers()]]), 60)

    def live(self, sizes, repairs):
        """Creates, watches, uses, changes, prints, lists, applies and deletes the object. Returns how far it came."""
        answer = self.create(sizes, repairs)
        if answer.status >= 300:
            named_limit(answer)
            return "refused: " + message_of(answer)[:200]
        metadata = json.loads(answer.text).get("metadata", {})
        if "uid" not in metadata or self.kind.kind.endswith("Review"):
            return "running"
        url = f"{self.kind.url}/{metadata['name']}"
        self.cluster.end_step()
        self.cluster.first_event(f"{self.kind.url}?watch=1&timeoutSeconds=5&resourceVersion={int(metadata['resourceVersion']) - 1}", TABLE)
        progress = self.use(url)
        self.cluster.request("PATCH", url, {"metadata": {"labels": {"changed": "yes"}}}, MERGE)
        self.cluster.end_step()
        if self.cluster.request("GET", url, headers=TABLE).status == 200:
            self.cluster.request("GET", self.kind.url, headers=TABLE)
            self.cluster.request("PATCH", url + "?fieldManager=applier&force=true", self.text(sizes, repairs),
                                 {"Content-Type": "application/apply-patch+yaml"})
        self.cluster.wait_until_idle()
        self.remove(url)
        return progress

    def check(self, sizes, repairs):
        top = max(sizes.values())

        acted_on = [field for field in sizes if len(sizes) > 1 and field.shape == "list" and field.path[-1] in ACTED_ON_SINGLY]

        def scaled(size):
            return {field: -(-full * (top // FACTOR + 1 if field in acted_on else size) // top) for field, full in sizes.items()}

        progress, growth = check_growth(self.cluster, lambda size: self.live(scaled(size), repairs), top)
        if acted_on:
            self.live(sizes, repairs)
        return {"growth": round(growth, 1)} | ({} if progress == "running" else {"stopped": progress})

    def check_single(self, field, object_bytes):
        repairs, least = self.find_repairs(field)
        size, refused = self.largest_size(field, repairs, least, object_bytes)
        if refused:  # A refusal must be cheap too.
            check_growth(self.cluster, lambda size: self.dry_run({field: size}, [repairs]), refused)
        return {"size": size} | (self.check({field: size}, [repairs]) if size else {})

    def check_together(self, fields, object_bytes):
        """Grows all of `fields` that one object can have together. Lists and maps get five times the bytes of a string."""
        repairs, sizes, left_out = {}, {}, []
        weights = {field: 1 if field.shape == "string" else 5 for field in fields}
        for field in fields:
            try:
                repair, least = self.find_repairs(field)
                share = object_bytes // 4 * weights[field] // sum(weights.values())
                if (field, share) not in self.kind.sizes:
                    self.kind.sizes[field, share] = self.largest_size(field, repair, least, share)[0]
                size = self.kind.sizes[field, share]
            except (NotExercised, Failed):  # The field's own case reports it.
                continue
            if size:
                repairs[field], sizes[field] = repair, size

        def accepts(some, divisor):
            least = {field: min(sizes[field], 24 if field.shape == "string" else PROBE_SIZE) for field in some}
            small = {field: max(sizes[field] // divisor, least[field]) for field in some}
            return self.dry_run(small, [repairs[field] for field in some]).status < 300

        chosen = list(sizes)
        if not accepts(chosen, object_bytes):
            chosen = []
            for field in sizes:
                (chosen if accepts(chosen + [field], object_bytes) else left_out).append(field)
        if not chosen:
            raise NotExercised("none of the fields can grow")
        divisor = next((each for each in (1, 2, 4, 16, 256) if accepts(chosen, each)), None)
        if divisor is None:
            raise Broken("the fields are refused together at every size")
        result = self.check({field: max(sizes[field] // divisor, 1) for field in chosen}, [repairs[field] for field in chosen])
        return result | ({"left out": [str(field) for field in left_out]} if left_out else {})
