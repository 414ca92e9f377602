# SPDX-License-Identifier: GPL-2.0-or-later
"""kubectl's exec, cp, logs and port-forward. What it reports as a success must be whole. Its errors go to streams.log."""
import contextlib
import hashlib
import os
import re
import subprocess
import tempfile
import time

from client import any_address, ask
from devices import devices
from network import fetch
from objects import CORE, name_of, tag_of
from registry import blob_of
from report import counts, violation
from system import WORK, read, until

COMMANDS = {"download": "cp {pod}:/www/blob {folder}/copy",
            "upload": "exec -i {pod} -- md5sum",
            "slow": "exec {pod} -- sh -c 'for i in 1 2 3 4 5; do cat /www/blob; sleep 1; done'",
            "terminal": "exec -t {pod} -- sh -c 'for i in 1 2 3 4 5; do echo $i; sleep 1; done'",
            "logs": "logs -f --tail=20 {pod}",
            "forward": "port-forward {pod} :80"}
ENDLESS = ("logs", "forward")


class Stream:
    def __init__(self, kind, pod, is_spdy):
        self.kind, self.pod, self.is_spdy = kind, pod, is_spdy
        self.address, self.blob = any_address(), blob_of(tag_of(pod))
        self.code, self.out, self.errors, self.copy, self.pages = None, b"", "", b"", []

    def __str__(self):
        protocol = "SPDY" if self.is_spdy else "WebSocket"
        return (f"{self.kind} of {name_of(self.pod)} on {self.pod['spec']['nodeName']} through {self.address} ({protocol}) "
                f"ended with {self.code} after {len(self.out)} bytes: {self.errors[-400:]!r}")

    def run(self, seconds):
        """Kills kubectl after that time."""
        switches = dict.fromkeys(["KUBECTL_REMOTE_COMMAND_WEBSOCKETS", "KUBECTL_PORT_FORWARD_WEBSOCKETS"], str(not self.is_spdy).lower())
        with tempfile.TemporaryDirectory(dir=WORK) as name:
            folder = WORK / name
            (folder / "in").write_bytes(self.blob if self.kind == "upload" else b"")
            (folder / "copy").touch()
            words = COMMANDS[self.kind].format(pod=name_of(self.pod), folder=folder)
            kubectl = subprocess.Popen(f'exec "$KUBECTL" -s https://{self.address}:6443 -n chaos {words} < in > out 2> errors',
                                       shell=True, cwd=folder, env=os.environ | switches)
            if self.kind == "forward" and (port := until(10, lambda: re.search(r"127.0.0.1:(\d+)", read(folder / "out")))):
                self.pages = [fetch("127.0.0.1", "/blob", port=int(port[1]), timeout=10) for _ in range(2)]
            with contextlib.suppress(subprocess.TimeoutExpired):
                kubectl.wait(seconds)
            kubectl.kill()
            self.code, self.errors = kubectl.wait(), read(folder / "errors").strip()
            self.out, self.copy = (folder / "out").read_bytes(), (folder / "copy").read_bytes()

    def has_right_data(self):
        numbers = [int(each) for each in re.findall(rb"^line (\d+)\n", self.out, re.M)]
        return {"download": self.copy == self.blob,
                "upload": self.out.startswith(hashlib.md5(self.blob).hexdigest().encode()),
                "slow": self.out == self.blob * 5,
                "terminal": self.out.split() == b"1 2 3 4 5".split(),
                "logs": all(after == before + 1 for before, after in zip(numbers, numbers[1:])),
                "forward": all(page in (None, self.blob) for page in self.pages)}[self.kind]

    def judge(self):
        """True if it worked."""
        # kubectl takes the end of an SPDY connection for a success, and a daemon that dies cannot prevent that.
        claims_success = self.kind in ENDLESS or (self.code == 0 and not self.is_spdy)
        if claims_success and not self.has_right_data():
            violation(f"wrong data: {self}")
        has_ended_well = {"logs": bool(self.out), "forward": self.pages == [self.blob] * 2}.get(self.kind, self.code == 0)
        has_worked = has_ended_well and self.has_right_data()
        counts["whole streams" if has_worked else "failed streams"] += 1
        if not has_worked:
            with open(WORK / "streams.log", "a") as log:
                print(time.strftime("%T", time.gmtime()), self, file=log)
        return has_worked


def running_pods():
    return [pod for pod in ask("GET", CORE + "/pods?labelSelector=app%3Deach")[1].get("items", []) if pod["status"]["phase"] == "Running"]


def use_stream(rng):
    """A third of the clients are killed early."""
    if pods := running_pods():
        stream = Stream(rng.choice(sorted(COMMANDS)), rng.choice(pods), rng.random() < 0.3)
        stream.run(rng.uniform(0.3, 4) if rng.random() < 0.33 else 4 if stream.kind in ENDLESS else 20)
        stream.judge()


def check_every_node(rng):
    """In a quiet cluster the first attempt must work."""
    pods = {pod["spec"]["nodeName"]: pod for pod in until(60, running_pods)}
    for device in devices:
        if device.name in pods:
            stream = Stream(rng.choice(["download", "upload"]), pods[device.name], rng.random() < 0.3)
            stream.run(60)
            if not stream.judge():
                violation(f"without faults, the {stream}")
