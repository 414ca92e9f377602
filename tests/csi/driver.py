#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The node service of a CSI driver, on Debian's gRPC library: driver.py KUBELET_DIR STORE NODE

A volume is the directory or the device file STORE/ID. The driver prints each call as JSON. It fails a call while
STORE/ID.METHOD.fail exists, does not answer while STORE/ID.METHOD.hang does, and refuses calls in an order that CSI forbids.
It does not know the volume while STORE/ID.deleted exists."""
import concurrent.futures
import json
import os
import subprocess
import sys
import time

import grpc
from google.protobuf import json_format

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(__file__) + "/../lib")
from proto_types import make_types  # noqa: E402

TYPES = make_types({
    "Empty": "", "Entry": "string key, string value", "Number": "int64 value",
    "PluginInfo": "string type, string name, string endpoint, *string versions", "Registration": "bool registered, string error",
    "Rpc": "Number rpc", "Capabilities": "*Rpc capabilities", "Topology": "*Entry segments",
    "Info": "string node_id, int64 max_volumes, Topology topology",
    "Mount": "string fs_type, *string flags, string group", "Capability": "Empty block, Mount mount, Number mode",
    "Stage": "string id, *Entry publish_context, string staging, Capability capability, *Entry secrets, *Entry context",
    "Publish": "string id, *Entry publish_context, string staging, string path, Capability capability, bool readonly, "
               "*Entry secrets, *Entry context",
    "Path": "string id, string path", "Expand": "string id, string path, Number bytes, string staging",
    "Usage": "int64 available, int64 total, int64 used, int32 unit", "Stats": "*Usage usage",
})
NAME = "test.coracle.io"
KUBELET, STORE, NODE = sys.argv[1:4]


def on_node(path):
    """A driver in a Pod has its hostPath volumes for this."""
    assert path.startswith("/var/lib/kubelet/"), path
    return KUBELET + path.removeprefix("/var/lib/kubelet")


def mounts():
    with open("/proc/self/mountinfo") as table:
        return {fields[4]: fields[3] for fields in map(str.split, table)}


def bind(source, target):
    if target not in mounts():
        subprocess.run(["mount", "--bind", source, target], check=True)


def stage(request):
    if not request.capability.HasField("block"):
        os.makedirs(f"{STORE}/{request.id}", exist_ok=True)
        bind(f"{STORE}/{request.id}", on_node(request.staging))


def publish(request):
    target, source = on_node(request.path), f"{STORE}/{request.id}"
    if request.capability.HasField("block"):
        if not os.path.exists(target):
            os.mknod(target)
    else:
        assert not request.staging or on_node(request.staging) in mounts(), "published before it was staged"
        os.makedirs(source, exist_ok=True)
        if not os.path.exists(target):
            os.mkdir(target)
    bind(source, target)


def unpublish(request):
    if on_node(request.path) in mounts() and not os.path.exists(f"{STORE}/{request.id}.stay"):
        subprocess.run(["umount", on_node(request.path)], check=True)


def unstage(request):
    assert not any("/pods/" in point and root.endswith("/" + request.id) for point, root in mounts().items()), "still published"
    unpublish(request)


def handler(method, request_type, function, reply_type="Empty"):
    def call(request, context):
        fields = json_format.MessageToDict(request)
        for name, value in fields.items():
            if isinstance(value, list):
                fields[name] = {entry["key"]: entry.get("value") for entry in value}
        os.write(1, f"{method} {json.dumps(fields, sort_keys=True)}\n".encode())
        fault = f"{STORE}/{fields.get('id')}.{method}"
        while os.path.exists(fault + ".hang"):
            time.sleep(0.1)
        if os.path.exists(fault + ".fail"):
            context.abort(grpc.StatusCode.INTERNAL, "the array is offline")
        if os.path.exists(f"{STORE}/{fields.get('id')}.deleted"):
            context.abort(grpc.StatusCode.NOT_FOUND, "no such volume")
        return TYPES[reply_type](**function(request) or {})
    return method, grpc.unary_unary_rpc_method_handler(call, TYPES[request_type].FromString, lambda reply: reply.SerializeToString())


server = grpc.server(concurrent.futures.ThreadPoolExecutor(16), [
    grpc.method_handlers_generic_handler("pluginregistration.Registration", dict([
        handler("GetInfo", "Empty", lambda _: {
            "type": "CSIPlugin", "name": NAME, "endpoint": "/var/lib/kubelet/plugins/test.sock", "versions": ["1.0.0"]}, "PluginInfo"),
        handler("NotifyRegistrationStatus", "Registration", lambda _: None)])),
    grpc.method_handlers_generic_handler("csi.v1.Node", dict([
        handler("NodeGetCapabilities", "Empty", lambda _: {"capabilities": [{"rpc": {"value": n}} for n in (1, 2, 3)]}, "Capabilities"),
        handler("NodeGetInfo", "Empty", lambda _: {
            "node_id": NODE, "max_volumes": 3, "topology": {"segments": [{"key": NAME + "/rack", "value": "a"}]}}, "Info"),
        handler("NodeStageVolume", "Stage", stage), handler("NodeUnstageVolume", "Path", unstage),
        handler("NodePublishVolume", "Publish", publish), handler("NodeUnpublishVolume", "Path", unpublish),
        handler("NodeExpandVolume", "Expand", lambda _: None),
        handler("NodeGetVolumeStats", "Path", lambda _: {"usage": [{"available": 70, "total": 100, "used": 25, "unit": 1}]}, "Stats")]))])
for directory in ("plugins", "plugins_registry"):
    os.makedirs(f"{KUBELET}/{directory}", exist_ok=True)
    server.add_insecure_port(f"unix:{KUBELET}/{directory}/test.sock")
with open(f"{KUBELET}/driver.pid", "w") as file:
    print(os.getpid(), file=file)
server.start()
server.wait_for_termination()
