# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs pods.yaml on one node, and writes the facts of each Pod as JSON: its status, its Events, its logs and its control group."""
import glob
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
import time

import yaml

HERE = pathlib.Path(__file__).parent
sys.path.insert(0, str(HERE.parents[1] / "kubectl"))
from api_client import credentials, tls_context  # noqa: E402

ADDRESS, HOST_PID, NODE, CGROUP, KUBECONFIG, OUTPUT = sys.argv[1:]
PODS = "/api/v1/namespaces/default/pods"
PATIENCE = 240  # seconds
CONTEXT = tls_context(credentials(KUBECONFIG, os.path.dirname(KUBECONFIG)))
CONTEXT.check_hostname = False  # upstream's API server has the certificate of another host
SPECS = yaml.safe_load((HERE / "pods.yaml").read_text())
FACTS = {}
FIRST_BACK_OFF = []  # the Pod `crashing` in that state


def request(method, path, body=None):
    connection = http.client.HTTPSConnection(ADDRESS, 6443, timeout=60, context=CONTEXT)
    kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    connection.request(method, path, body and json.dumps(body), {"Content-Type": kind})
    response = connection.getresponse()
    return response.status, response.read().decode(errors="replace")


def call(method, path, body=None):
    status, text = request(method, path, body)
    if status >= 300:
        sys.exit(f"{NODE}: {method} {path}: {text}")
    return json.loads(text)


def on_host(script):
    return subprocess.run(["nsenter", "-t", HOST_PID, "-m", "-n", "-p", "-u", "sh", "-ec", script], check=True, stdout=-1, text=True).stdout


def kubectl(*arguments, **more):
    command = [os.environ["KUBECTL"], "--kubeconfig", KUBECONFIG, *arguments]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE, check=False, **more)
    return [*done.stdout.splitlines(), f"exit status {done.returncode}"]


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > end:
            sys.exit(f"{NODE}: waited in vain for {what}")
        time.sleep(0.5)
    return result


def complete_container(given):
    container = {"image": "coracle.local/demo:1", **given}
    script = container.pop("run", None) or f". /look/look.sh; look; {container.pop('look', ':')}; echo END; exec sleep 9999"
    container.setdefault("command", ["sh", "-c", script])
    container["volumeMounts"] = [*given.get("volumeMounts", []), {"name": "look", "mountPath": "/look"}]
    return container


def complete_pod(name, given):
    spec = {"nodeName": NODE, "terminationGracePeriodSeconds": 1, **given}
    spec.pop("until", None)
    for key in ("initContainers", "containers"):
        spec[key] = [complete_container(each) for each in given.get(key, [])]
    spec["volumes"] = [*given.get("volumes", []), {"name": "look", "hostPath": {"path": "/run/look"}}]
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": {"b": "two", "a": "one"}}, "spec": spec}


def statuses(pod):
    return [each for key in ("initContainer", "container", "ephemeralContainer") for each in pod["status"].get(key + "Statuses", [])]


def state_of(pod):
    """Such as `Running Ready main=running/0`."""
    words = [pod["status"]["phase"]]
    words += [each["type"] for each in pod["status"].get("conditions", []) if (each["type"], each["status"]) == ("Ready", "True")]
    for each in statuses(pod):
        words += [f"{each['name']}={state.get('reason', kind)}/{each['restartCount']}" for kind, state in each["state"].items()]
    return " ".join(words)


def flatten(value, path):
    if isinstance(value, dict) and value:
        return [line for key, member in value.items() for line in flatten(member, f"{path}.{key}")]
    if isinstance(value, list) and value and isinstance(value[0], dict):
        keys = [each.get("mountPath") or each.get("type") or each.get("name", "") for each in value]
        return [line for key, each in zip(keys, value) for line in flatten(each, f"{path}[{key}]")]
    return [f"{path} = {json.dumps(value)}"]


def log_of(pod, status):
    def read():
        code, text = request("GET", f"{PODS}/{pod['metadata']['name']}/log?container={status['name']}")
        lines = text.splitlines() if code == 200 else [f"answer {code}: {json.loads(text)['message']}"]
        return (lines,) if "END" in lines or not prints_end else None
    container = next(each for key in ("initContainers", "containers", "ephemeralContainers") for each in pod["spec"].get(key, [])
                     if each["name"] == status["name"])
    prints_end = "running" in status["state"] and "echo END" in container["command"][-1]
    return wait_for(f"the log of {pod['metadata']['name']}", read)[0]


def cgroup_values(group):
    files = ["cpu.shares", "cpu.cfs_quota_us", "memory.limit_in_bytes", "cpu.weight", "cpu.max", "memory.max"]
    places = [f"/sys/fs/cgroup/{controller}{CGROUP}/{group}" for controller in ("cpu/", "memory/", "")]
    paths = [pathlib.Path(path) for place in places for file in files for path in glob.glob(f"{place}/{file}", recursive=True)]
    return [f"group {path.name} {path.read_text().strip()}" for path in paths]


def record(title, pod, lines):
    """Keeps the lines, without what differs by chance."""
    own = {pod["metadata"]["uid"]: "UID", ADDRESS: "NODE_IP", NODE: "NODE"}
    own.setdefault(pod["status"].get("podIP", ADDRESS), "POD_IP")
    own.update({each: each.split(":")[0] + " of the node" for each in HOST_NAMESPACES})
    patterns = [(rf"(?<!\w){re.escape(text)}(?!\w)", word) for text, word in own.items()]
    patterns += [(r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"), (r"\w+://[0-9a-f-]{12,}[^\"]*", "ID"), (r"kube-api-access-\w+", "kube-api-access"),
                 (r"(namespace \w+):\[\d+\]", r"\1 of its own"), (r"\s+", " ")]
    for line in lines:
        for pattern, word in patterns:
            line = re.sub(pattern, word, line)
        FACTS.setdefault(title, []).append(line.strip())


def record_pod(title, pod):
    lines = flatten(pod["status"], "status")
    if "running" in state_of(pod):
        lines += cgroup_values("**/pod" + pod["metadata"]["uid"])
    record(title, pod, lines)
    for status in statuses(pod):
        record(f"{title}/{status['name']}", pod, log_of(pod, status))


def watch_for_first_back_off():
    """That state lasts 10 s. On a busy machine, creating the other Pods or one poll can take longer."""
    connection = http.client.HTTPSConnection(ADDRESS, 6443, context=CONTEXT)
    connection.request("GET", PODS + "?watch=1&resourceVersion=0&fieldSelector=metadata.name=crashing")
    events = connection.getresponse()

    def read():
        pods = (json.loads(line)["object"] for line in events)
        FIRST_BACK_OFF.append(next(pod for pod in pods if re.search(SPECS["crashing"]["until"], state_of(pod))))
    threading.Thread(target=read, daemon=True).start()


def create_all():
    base = "/api/v1/namespaces/default/"
    wait_for("the ServiceAccount", lambda: request("GET", base + "serviceaccounts/default")[0] == 200)
    call("POST", base + "configmaps", {"metadata": {"name": "settings"}, "data": {"color": "red", "a.b": "dotted", "1st": "digit"}})
    call("POST", base + "secrets", {"metadata": {"name": "keys"}, "stringData": {"USER": "ann"}})
    ports = [{"name": "web-port", "port": 80}, {"name": "dns", "port": 53, "protocol": "UDP"}]
    call("POST", base + "services", {"metadata": {"name": "my-web"}, "spec": {"clusterIP": "10.43.0.80", "ports": ports}})
    overhead = {"podFixed": {"cpu": "50m", "memory": "8Mi"}}
    call("POST", "/apis/node.k8s.io/v1/runtimeclasses", {"metadata": {"name": "heavy"}, "handler": "runc", "overhead": overhead})
    time.sleep(2)  # for the caches of upstream's admission and of its kubelet
    watch_for_first_back_off()
    for name, spec in SPECS.items():
        call("POST", PODS, complete_pod(name, spec))


def provoke_back_off_report(pod):
    """The kubelet reports a back-off only when something makes it sync the Pod, and a busy one may miss the first."""
    if any(each["restartCount"] > 1 for each in statuses(pod)):
        call("DELETE", f"{PODS}/crashing?gracePeriodSeconds=0")
        call("POST", PODS, complete_pod("crashing", SPECS["crashing"]))
    call("PATCH", f"{PODS}/crashing", {"metadata": {"annotations": {"poll": str(time.monotonic())}}})


def record_all():
    """Takes each Pod in the state that it waits for, as some leave that state again."""
    reached, latest = {}, {}
    end = time.monotonic() + PATIENCE
    while len(reached) < len(SPECS) and time.monotonic() < end:
        time.sleep(1)
        latest = {pod["metadata"]["name"]: pod for pod in call("GET", PODS)["items"]}
        for name, pod in latest.items():
            if name != "crashing" and re.search(SPECS[name].get("until", "Ready"), state_of(pod)):
                reached.setdefault(name, pod)
        if FIRST_BACK_OFF:
            reached["crashing"] = FIRST_BACK_OFF[0]
        elif pathlib.Path(OUTPUT).stem == "kubelet":
            provoke_back_off_report(latest["crashing"])
    for name, pod in latest.items():
        if name not in reached:
            record(name, pod, [f"stays {state_of(pod)}"])
        record_pod(name, reached[name] if name == "crashing" and name in reached else pod)
    for event in call("GET", "/api/v1/namespaces/default/events")["items"]:
        about = event["involvedObject"]
        if (pod := latest.get(about["name"])) and about["uid"] == pod["metadata"]["uid"]:
            record(about["name"], pod, [f"event {event['type']} {event['reason']} {about.get('fieldPath', '')}"])
    FACTS["node"] = [f"{group} {line}" for group in (".", "burstable", "besteffort") for line in cgroup_values(group)]


def pod_when(name, pattern):
    def read():
        pod = call("GET", f"{PODS}/{name}")
        return pod if re.search(pattern, f"{state_of(pod)} {flatten(pod['status'], '')}") else None
    return wait_for(f"{name} to match {pattern}", read)


def record_exec(title, name, script, container="main"):
    record(title, call("GET", f"{PODS}/{name}"), kubectl("exec", name, "-c", container, "--", "sh", "-c", ". /look/look.sh; " + script))


def record_changes():
    record_exec("exec", "restricted", "look; exit 5")
    record_exec("exec-of-image", "image-user", "look")
    on_host("mount -t tmpfs later /run/media/later; echo plugged > /run/media/later/file")
    record_exec("propagation", "privileged", "cd /media; mount -t tmpfs own from-pod; echo mounted > from-pod/file; show later/file")
    record_exec("propagation", "host-paths", "show /private/later/file /follows/later/file /private/from-pod/file /follows/from-pod/file")

    larger = {"requests": {"cpu": "70m", "memory": "24Mi"}, "limits": {"cpu": "400m", "memory": "48Mi"}}
    containers = [{"name": name, "resources": larger} for name in ("main", "restarted")]
    call("PATCH", f"{PODS}/resized/resize", {"spec": {"containers": containers}})
    pod = pod_when("resized", r"(?!.*(PodResize|200m))^Running Ready.*restarted=running/1")
    record("after-resize", pod, flatten(pod["status"], "status") + cgroup_values("**/pod" + pod["metadata"]["uid"]))
    record_exec("after-resize/main", "resized", "cgroup")

    debugger = complete_container({"name": "debugger", "targetContainerName": "main", "look": "echo target $(cat /proc/1/comm)"})
    call("PATCH", f"{PODS}/plain/ephemeralcontainers", {"spec": {"ephemeralContainers": [debugger]}})
    record_pod("debugged", pod_when("plain", "debugger=running"))

    call("DELETE", f"{PODS}/stopping")
    wait_for("the deletion", lambda: request("GET", f"{PODS}/stopping")[0] == 404)
    FACTS["stopping"].append("order: " + ", ".join(on_host("cat /run/media/order").splitlines()))


HOST_NAMESPACES = on_host("for each in net ipc uts pid cgroup user; do readlink /proc/self/ns/$each; done").split()
create_all()
record_all()
record_changes()
pathlib.Path(OUTPUT).write_text(json.dumps(FACTS, indent=1))
