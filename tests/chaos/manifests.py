# SPDX-License-Identifier: GPL-2.0-or-later
"""Applications that ship as manifests, each a Namespace, a claim and a Deployment that writes records, and the moves of their files."""
import json
import time

import records
from client import ask, insist
from devices import servers
from objects import CLAIM_NODES, CLAIM_SPEC, DATA_VOLUME, MOUNTS_DATA, new, on_nodes, pod_set
from report import counts, say, violation
from system import replace_file


class Application:
    def __init__(self, name):
        self.name = name
        self.deployment = f"/apis/apps/v1/namespaces/{name}/deployments/{name}"
        pods = pod_set(name, 0, records.writer_script(name), MOUNTS_DATA, volumes=DATA_VOLUME, affinity=on_nodes("In", *CLAIM_NODES))
        self.objects = [new("v1", "Namespace", name), new("v1", "PersistentVolumeClaim", "data", name, spec=CLAIM_SPEC),
                        new("apps/v1", "Deployment", name, name, spec=pods)]
        self.files = {}  # {name: objects}, the same on all servers
        self.deployment_uid = None

    def write(self, files):
        for server in servers():
            for name, objects in files.items():
                path = server.folder / "manifests" / name
                path.parent.mkdir(exist_ok=True)
                replace_file(path, "".join(f"---\n{json.dumps(each)}\n" for each in objects) or "# nothing\n")
        self.files |= files

    def remove(self, names):
        for name in list(names):
            del self.files[name]
            for server in servers():
                (server.folder / "manifests" / name).unlink()

    def any_layout(self, rng):
        """The objects in one to three files, which may have been in use before."""
        names = rng.sample([f"{folder}{self.name}-{n}.yaml" for folder in ("", "more/") for n in range(3)], rng.choice([1, 2, 3]))
        files = {}
        for each in self.objects:
            files.setdefault(rng.choice(names), []).append(each)
        return files

    def install(self, rng):
        files = self.any_layout(rng)
        self.write(files)
        self.remove(set(self.files) - set(files))

    def withdraw(self, rng):
        """The files go, or stay without their objects."""
        if rng.random() < 0.7:
            self.remove(self.files)
        else:
            self.write(dict.fromkeys(self.files, []))

    def move(self, rng):
        """Leaves the objects undefined for much less than the minute after which they are pruned."""
        kind, gap, before = rng.choice(["remove", "rename", "move", "truncate"]), rng.choice([0.3, 2, 10]), dict(self.files)
        counts["manifest moves"] += 1
        say(f"manifests: {kind} {sorted(before)}" + f", {gap} s" * (kind != "rename"))
        if kind == "rename":
            old, name = rng.choice(sorted(before)), f"{self.name}-{rng.getrandbits(24):x}.yaml"
            for server in servers():
                (server.folder / "manifests" / old).rename(server.folder / "manifests" / name)
            self.files[name] = self.files.pop(old)
        elif kind == "move":
            self.withdraw(rng)
            time.sleep(gap)
            self.install(rng)
        else:
            if kind == "remove":
                self.remove(before)
            else:
                for name in before:
                    replace_file(rng.choice(servers()).folder / "manifests" / name, "")
            time.sleep(gap)
            self.write(before)

    def is_installed(self):
        return any(self.files.values())

    def remember_deployment(self):
        self.deployment_uid = insist("GET", self.deployment)["metadata"]["uid"]

    def check_deployment_is_the_same(self):
        if insist("GET", self.deployment)["metadata"]["uid"] != self.deployment_uid:
            violation(f"Deployment {self.name} was pruned, though it was never absent from the manifests for a minute")

    def problems(self):
        status, _ = ask("GET", self.deployment)
        if status != (200 if self.is_installed() else 404):
            yield f"Deployment {self.name} has the status {status} with the files {sorted(self.files)}"


# The files of the first are only ever absent for seconds. Those of the second go until it has been pruned.
moved, pruned = Application("moved"), Application("pruned")
applications = [moved, pruned]


def move_then_withdraw(rng, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(rng.uniform(2, 8))
        pruned.move(rng)
    say(f"manifests: withdraw {sorted(pruned.files)} until they are pruned")
    pruned.withdraw(rng)
