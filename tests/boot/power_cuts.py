# SPDX-License-Identifier: GPL-2.0-or-later
"""power_cuts.py DEVICE CUTS SEED: cuts a board's power CUTS times while it writes objects and pulls images, and checks it after
each boot. It adds cuts during the boot itself: several in the first one, and before every tenth of the others."""
import base64
import os
import pathlib
import random
import socket
import sys
import threading
import time

import api
from device import PATIENCE, DeviceError
from firmware_device import open_device
from registry import Image, Registry

ADDRESS = "172.30.0.11"
PATH = "/api/v1/namespaces/default/"


def wait_for(what, condition, pause=0.01):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        time.sleep(pause)


class Writer:
    """Creates, replaces and deletes objects of one kind. After a cut, only the request in flight may have either outcome."""

    def __init__(self, resource, seed):
        self.resource, self.chance = resource, random.Random(f"{seed} {resource}")
        self.values, self.in_flight, self.acknowledged = {}, None, 0

    def write(self, server):
        name = f"object-{self.chance.randrange(12)}"
        value = base64.b64encode(self.chance.randbytes(self.chance.randrange(1, 3000))).decode()
        body = {"metadata": {"name": name, "labels": {"test": "cuts"}}, "data": {"value": value}}
        if name not in self.values:
            request = ("POST", PATH + self.resource, body)
        elif self.chance.random() < 0.2:
            request, value = ("DELETE", f"{PATH}{self.resource}/{name}"), None
        else:
            request = ("PUT", f"{PATH}{self.resource}/{name}", body)
        self.in_flight = {key: one for key, one in {**self.values, name: value}.items() if one}
        status, reply = server.ask(*request)
        assert status in (200, 201), reply
        self.values, self.in_flight = self.in_flight, None
        self.acknowledged += 1

    def verify(self, server):
        status, reply = server.ask("GET", f"{PATH}{self.resource}?labelSelector=test%3Dcuts")
        assert status == 200, reply
        found = {item["metadata"]["name"]: item["data"]["value"] for item in reply["items"]}
        differing = sorted({name for name, _ in found.items() ^ self.values.items()})
        assert found in (self.values, self.in_flight), f"{self.resource} differ from what was acknowledged: {differing}"
        self.values, self.in_flight = found, None


class Puller:
    """Pulls one new image after the other. A pull that was interrupted is repeated."""

    def __init__(self, device, seed):
        self.device, self.registry, self.seed = device, Registry(), seed
        self.images, self.current, self.acknowledged, self.interrupted = [], Image(f"{seed}-0"), 0, 0
        self.seconds = 4.0  # of the last pull, from the manifest to the end of the command
        self.began = 0.0

    def work(self):
        while True:
            self.registry.image = self.current
            self.device.check(f"coracle image pull {self.current.name}")
            if self.began:
                self.seconds, self.began = time.monotonic() - self.began, 0.0
            self.images.append(self.current)
            self.acknowledged += 1
            self.current = Image(f"{self.seed}-{self.acknowledged}")

    def verify(self, everything):
        """Every acknowledged image is listed, and the files of the latest, or of all, are intact."""
        recent = (self.images if everything else self.images[-3:]) + [self.current]
        layers = "*" if everything else " ".join(diff_id[7:39] for image in recent for diff_id in image.layers)
        output = self.device.check(f"coracle image ls && cd /var/lib/coracle/images/layers && for layer in {layers}; do "
                                   "echo $layer/*; done | xargs md5sum 2> /dev/null; true").splitlines()
        words = {line.split()[0] for line in output}
        missing = [image.name for image in self.images if image.name not in words]
        assert not missing, f"acknowledged images are gone: {missing}\n{output}"
        self.interrupted += self.current.name not in words
        for image in recent:
            for diff_id, checksums in image.layers.items():
                expected = {f"{checksum}  {diff_id[7:39]}/{name}" for name, checksum in checksums.items()}
                found = {line for line in output if f"  {diff_id[7:39]}/" in line}
                # A layer of an unfinished pull may be absent, but the next pull would reuse a damaged one.
                assert found == expected or (not found and image.name not in words), f"{image.name} is corrupt: {found ^ expected}"


class Trial:
    def __init__(self, device, seed):
        self.device, self.chance = device, random.Random(seed)
        self.writers, self.puller = [Writer("configmaps", seed), Writer("secrets", seed)], Puller(device, seed)
        self.tls, self.boot_seconds, self.boot_cuts = None, 0.0, 0

    def power_on(self):
        # With -icount the board's clock counts its instructions, so a busy machine causes no more timer interrupts and timeouts.
        self.device.power_on(clock="1970-01-01T00:00:10", tap="tap1", mac="52:54:00:00:00:01", qemu="-icount shift=0")

    def cut_first_boot(self):
        """While the partition is created or grows, then while the server creates its keys and its store."""
        console = self.device.directory / "console.log"
        for _ in range(3):
            self.power_on()
            wait_for("the first boot", lambda: any(text in console.read_text() for text in ("the data partition", "Starting coracle")))
            self.cut_within(2)
        for _ in range(3):
            self.power_on()
            self.device.check("until [ -e /var/lib/coracle/pki ]; do sleep 0.1; done")
            self.cut_within(2)

    def cut_within(self, seconds):
        time.sleep(self.chance.uniform(0, seconds))
        self.device.cut_power()
        self.boot_cuts += 1

    def boot_and_verify(self, everything=False):
        began = time.monotonic()
        self.power_on()
        if not self.tls:
            kubeconfig = self.device.check("file=/var/lib/coracle/admin.kubeconfig; until [ -s $file ]; do sleep 1; done; cat $file")
            pathlib.Path(os.environ["KUBECONFIG"]).write_text(kubeconfig)
            self.tls = api.context()
        self.device.check("true")
        server = api.Server(ADDRESS, self.tls, PATIENCE)
        wait_for("the API", lambda: is_ready(server), 0.2)
        self.boot_seconds = time.monotonic() - began
        for writer in self.writers:
            writer.verify(server)
        self.puller.verify(everything)
        return server

    def work_and_cut(self, server):
        failures, is_cut = [], threading.Event()

        def until_cut(work):
            try:
                work()
            except (AssertionError, api.Unknown, api.Refused, DeviceError, OSError) as error:
                if not is_cut.is_set():
                    failures.append(error)

        def write():
            while not is_cut.is_set():
                random.choice(self.writers).write(server)
                time.sleep(0.05)  # leaves the board time to pull

        connection = server.connection.sock
        before = sum(writer.acknowledged for writer in self.writers)
        self.puller.registry.pull_began.clear()
        threads = [threading.Thread(target=until_cut, args=(work,), daemon=True) for work in (write, self.puller.work)]
        for thread in threads:
            thread.start()
        wait_for("a write", lambda: failures or sum(writer.acknowledged for writer in self.writers) > before)
        wait_for("a pull", lambda: failures or self.puller.registry.pull_began.is_set())
        assert not failures, failures
        self.puller.began = time.monotonic()
        time.sleep(self.chance.uniform(0, 1.5 * self.puller.seconds))
        is_cut.set()
        self.device.cut_power()
        if self.puller.began:  # the first pull was interrupted: allow more time in the next round
            self.puller.seconds, self.puller.began = 1.5 * self.puller.seconds, 0.0
        shut_down(connection)
        for thread in threads:
            thread.join()
        assert not failures, failures


def shut_down(connection):
    """Ends a read in another thread: a board without power resets no connection."""
    try:
        socket.socket.shutdown(connection, socket.SHUT_RDWR)
    except OSError:
        pass


def is_ready(server):
    try:
        return server.ask("GET", "/api/v1/namespaces/default")[0] == 200
    except (api.Refused, api.Unknown):
        return False


def main():
    device, cuts, seed = open_device(pathlib.Path(sys.argv[1])), int(sys.argv[2]), int(sys.argv[3])
    print(f"SEED={seed}")
    trial = Trial(device, seed)
    trial.cut_first_boot()
    for cut in range(1, cuts + 1):
        trial.work_and_cut(trial.boot_and_verify())
        writes = sum(writer.acknowledged for writer in trial.writers)
        print(f"cut {cut}: booted in {trial.boot_seconds:.0f} s; {writes} writes and {trial.puller.acknowledged} pulls so far")
        if cut % 10 == 0:
            trial.power_on()
            trial.cut_within(trial.boot_seconds)
    trial.boot_and_verify(everything=True)
    assert writes and trial.puller.acknowledged and trial.puller.interrupted, "too few cuts to prove anything"
    device.power_off()
    print(f"summary: {cuts} cuts at work and {trial.boot_cuts} at boot; {writes} writes and {trial.puller.acknowledged} images intact")


if __name__ == "__main__":
    main()
