#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The part of bench/run.sh that counts instructions on an emulated ARMv7 board. Usage: arm.py current|released, after arm_images.sh,
with tools/boot in PYTHONPATH and in a network namespace of its own. It leaves build/bench-arm/BUILD/ROW.profile for each row.

A row counts the user-mode instructions of all processes of the program `coracle`, with their libraries and the dynamic loader.
ROW.board counts everything: also the kernel, modprobe, crun and the shim. The board's clock advances 1 ns for each instruction.
"""
import json
import shutil
import ssl
import subprocess
import sys
import time
from pathlib import Path

from arm_profile import PROGRAM_BASE, Counts, Intervals, format_profile, read_symbols
from client import Api, Json, note, tls_context
from device import Device

WORK = Path(__file__).resolve().parents[2] / "build/bench-arm"
PODS = "/api/v1/namespaces/default/pods"
POD_SPEC = {"terminationGracePeriodSeconds": 1, "containers": [{"name": "wait", "image": "coracle.local/wait:1", "command": ["/wait"]}]}
AWAIT_BOOT = "until [ -e /run/services-started ] && ip route | grep -q default; do sleep 1; done"


def deployment(name: str, replicas: int) -> Json:
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "default"},
            "spec": {"replicas": replicas, "selector": {"matchLabels": {"app": name}},
                     "template": {"metadata": {"labels": {"app": name}}, "spec": POD_SPEC}}}


class Board:
    def __init__(self, build: str) -> None:
        self.prefix = "" if build == "current" else f"{build}."
        self.image = WORK / build
        shutil.rmtree(self.image / "device", ignore_errors=True)
        self.device = Device(self.image / "device")
        self.intervals = Intervals(self.device.directory)
        self.symbols: dict[int, str] = {}
        self.plugin = f"{WORK}/counter.so,directory={self.device.directory},pod_entry=70000000"

    def install(self) -> None:
        """Leaves a data partition with nothing but the manifest of a Deployment, and finds the kernel's functions."""
        self.device.flash(self.image)
        self.device.power_on(256)
        found = self.device.check("grep -E ' (__switch_to|ret_from_fork|begin_new_exec|arch_cpu_idle)$' /proc/kallsyms")
        self.plugin += "".join(f",{name}={address}" for address, _, name in map(str.split, found.splitlines()))
        self.device.check(f"umask 077; mkdir -p /var/lib/coracle/manifests && echo '{json.dumps(deployment('first', 1))}' "
                          "> /var/lib/coracle/manifests/first.yaml")

    def boot_to_first_pod(self) -> Counts:
        """From the init script to the first instruction of a container."""
        self.device.power_off()
        self.intervals = Intervals(self.device.directory)
        self.device.power_on(256, port=6443, append="norandmaps", qemu=f"-icount shift=0 -plugin {self.plugin}")
        self.device.check(AWAIT_BOOT)
        self.intervals.add_until_idle(Counts())
        self.device.check("/root/S60coracle start")
        return self.intervals.add_next(Counts())

    def settle(self, counts: Counts) -> Counts:
        """Adds what follows, until the daemon has done almost nothing for half a second."""
        while True:
            before = counts.user.total()
            time.sleep(0.5)
            if self.intervals.add_until_idle(counts).user.total() - before < 100_000:
                return counts

    def load_symbols(self) -> None:
        self.symbols = read_symbols(self.image / "coracle", PROGRAM_BASE)
        copy = self.device.directory / "library"
        for line in self.device.check("grep ' 00000000 .*/usr/lib/l' /proc/$(pidof coracle | cut -d' ' -f1)/maps").splitlines():
            copy.write_bytes(subprocess.check_output(["unsquashfs", "-cat", self.image / "root.squashfs", line.split()[-1]]))
            self.symbols |= read_symbols(copy, int(line[:8], 16), "-D")

    def credentials(self) -> ssl.SSLContext:
        for name in ("ca.crt", "admin.crt", "admin.key"):
            (self.device.directory / name).write_text(self.device.check(f"cat /var/lib/coracle/pki/{name}"))
        return tls_context(str(self.device.directory))

    def report(self, row: str, counts: Counts, operations: float = 1) -> None:
        for suffix, total in (("", self.intervals.own(counts.user).total()), (".board", counts.user.total() + counts.kernel.total())):
            note(f"{self.prefix}arm.{row}{suffix}", total / operations / 1e6, "million instructions")
        (self.image / f"{row}.profile").write_text("\n".join(format_profile(self.intervals, counts, self.symbols)) + "\n")


def count_handshakes(board: Board, row: str, context: ssl.SSLContext, count: int = 5) -> None:
    """Full handshakes with a client certificate. A small request shows that the server has accepted each."""
    board.settle(Counts())
    for _ in range(count):
        Api("127.0.0.1", context).call("GET", "/version")
    board.report(row, board.settle(Counts()), count)


def count_creates(board: Board, api: Api, count: int = 20) -> None:
    api.call("GET", "/version")
    board.settle(Counts())
    for n in range(count):
        api.call("POST", PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"unplaced-{n}", "labels": {"app": "unplaced"}},
                                "spec": {**POD_SPEC, "schedulerName": "none"}})
    board.report("create", board.settle(Counts()), count)
    api.call("DELETE", PODS + "?labelSelector=app%3Dunplaced")


def count_starts(board: Board, api: Api, count: int) -> None:
    """A Deployment grows by one Pod at a time. Each counts until its status is stored and the board is quiet."""
    deployments = "/apis/apps/v1/namespaces/default/deployments"
    api.call("POST", deployments, deployment("more", 0))
    board.settle(Counts())
    counts = Counts()
    for n in range(count):
        api.call("PATCH", f"{deployments}/more/scale", {"spec": {"replicas": n + 1}})
        board.settle(board.intervals.add_next(counts))
    board.report("start", counts, count)


def count_unpacking(board: Board) -> None:
    board.settle(Counts())
    board.device.check("coracle image load /root/layer.tar")
    board.report("unpack", board.settle(Counts()), (WORK / "layer/layer.tar").stat().st_size / (1 << 20))


def count_all(board: Board) -> None:
    board.install()
    counts = board.boot_to_first_pod()
    board.load_symbols()
    board.report("boot", counts)
    context = board.credentials()
    count_handshakes(board, "handshake", context)  # OpenSSL prefers X25519, as kubectl does
    context.set_ecdh_curve("prime256v1")
    count_handshakes(board, "handshake.p256", context)
    api = Api("127.0.0.1", context)
    count_creates(board, api)
    count_starts(board, api, 19)
    count_unpacking(board)
    counts = board.boot_to_first_pod()
    board.report("reboot", counts)
    for _ in range(19):
        board.intervals.add_next(counts)
    board.report("reboot.all", counts)


def main() -> None:
    board = Board(sys.argv[1])
    try:
        count_all(board)
    finally:
        board.device.cut_power()


if __name__ == "__main__":
    main()
