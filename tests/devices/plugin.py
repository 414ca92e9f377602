#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A device plugin on Debian's gRPC and protobuf libraries: plugin.py DIRECTORY RESOURCE DEVICES [VERSION [ENDPOINT]]

The file DEVICES has a line "ID HEALTH PATH" for each device, and is followed. Allocate fails while DEVICES.fail exists, and answers
with CDI devices while DEVICES.cdi does. The plugin prefers the last IDs, prints each call, and registers again when its socket is
removed, as generic-device-plugin does."""
import concurrent.futures
import os
import sys
import time
from typing import Any, Iterator

import grpc

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(__file__) + "/../lib")
from proto_types import make_types  # noqa: E402

# The fields of k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1.
MESSAGES = {
    "Empty": "", "Options": "bool pre_start_required, bool get_preferred_allocation_available",
    "RegisterRequest": "string version, string endpoint, string resource_name, Options options",
    "Device": "string id, string health", "Devices": "*Device devices", "Ids": "*string ids",
    "Wish": "*string available, *string must_include, int32 size", "Wishes": "*Wish containers", "IdLists": "*Ids containers",
    "Entry": "string key, string value", "Mount": "string container_path, string host_path, bool read_only",
    "DeviceSpec": "string container_path, string host_path, string permissions", "Cdi": "string name",
    "Response": "*Entry envs, *Mount mounts, *DeviceSpec devices, *Entry annotations, *Cdi cdi_devices",
    "Responses": "*Response containers",
}
TYPES = make_types(MESSAGES)
DIRECTORY, RESOURCE, DEVICES = sys.argv[1:4]
VERSION = sys.argv[4] if len(sys.argv) > 4 else "v1beta1"
ENDPOINT = sys.argv[5] if len(sys.argv) > 5 else RESOURCE.replace("/", "-") + ".sock"


def devices() -> list[list[str]]:
    with open(DEVICES) as file:
        return [line.split() for line in file]


def options(_request: Any, _context: Any) -> Any:
    return TYPES["Options"](pre_start_required=True, get_preferred_allocation_available=True)


def list_and_watch(_request: Any, context: Any) -> Iterator[Any]:
    sent = None
    while context.is_active():
        now = devices()
        if now != sent:
            yield TYPES["Devices"](devices=[{"id": name, "health": health} for name, health, _ in now])
        sent = now
        time.sleep(0.1)


def prefer(request: Any, _context: Any) -> Any:
    wish = request.containers[0]
    print("GetPreferredAllocation", ",".join(sorted(wish.available)), "with", ",".join(wish.must_include), wish.size, flush=True)
    others = sorted(set(wish.available) - set(wish.must_include), reverse=True)
    return TYPES["IdLists"](containers=[{"ids": [*wish.must_include, *others][:wish.size]}])


def allocate(request: Any, context: Any) -> Any:
    ids = sorted(request.containers[0].ids)
    print("Allocate", ",".join(ids), flush=True)
    if os.path.exists(DEVICES + ".fail"):
        context.abort(grpc.StatusCode.INTERNAL, "the firmware is not loaded")
    if os.path.exists(DEVICES + ".cdi"):
        return TYPES["Responses"](containers=[{
            "cdi_devices": [{"name": "example.com/camera=0"}],
            "annotations": [{"key": "cdi.k8s.io/camera", "value": "example.com/camera=0,example.com/lens=wide"}]}])
    return TYPES["Responses"](containers=[{
        "envs": [{"key": "CAMERAS", "value": ",".join(ids)}],
        "mounts": [{"container_path": "/etc/cameras", "host_path": DEVICES, "read_only": True}],
        "devices": [{"container_path": f"/dev/{name}", "host_path": path, "permissions": "r"}
                    for name, _, path in devices() if name in ids]}])


def pre_start(request: Any, _context: Any) -> Any:
    print("PreStartContainer", ",".join(sorted(request.ids)), flush=True)
    return TYPES["Empty"]()


def serve() -> Any:
    def handler(function: Any, request: str, kind: Any = grpc.unary_unary_rpc_method_handler) -> Any:
        return kind(function, TYPES[request].FromString, lambda message: message.SerializeToString())

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("v1beta1.DevicePlugin", {
        "GetDevicePluginOptions": handler(options, "Empty"),
        "ListAndWatch": handler(list_and_watch, "Empty", grpc.unary_stream_rpc_method_handler),
        "GetPreferredAllocation": handler(prefer, "Wishes"), "Allocate": handler(allocate, "IdLists"),
        "PreStartContainer": handler(pre_start, "Ids")})])
    server.add_insecure_port(f"unix:{DIRECTORY}/{os.path.basename(ENDPOINT)}")
    server.start()
    return server


def register() -> None:
    with grpc.insecure_channel(f"unix:{DIRECTORY}/kubelet.sock") as channel:
        request = TYPES["RegisterRequest"](version=VERSION, endpoint=ENDPOINT, resource_name=RESOURCE)
        try:
            channel.unary_unary("/v1beta1.Registration/Register")(request.SerializeToString(), wait_for_ready=True)
        except grpc.RpcError as error:
            sys.exit(f"{error.code().name}: {error.details()}")
    print("registered", flush=True)


while True:
    running = serve()
    register()
    while os.path.exists(f"{DIRECTORY}/{ENDPOINT}"):
        time.sleep(0.1)
    running.stop(0).wait()
