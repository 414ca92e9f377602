# SPDX-License-Identifier: GPL-2.0-or-later
"""What the devices hold. Whatever belongs to a Pod or volume that the API does not have is a leak."""
import glob
import re

from client import items
from devices import DATA, devices
from objects import name_of, uid_on_node
from report import say, violation
from system import WORK, read, read_link, until

UID_IN_PATH = re.compile(r"(?:pods/|pod|logs/|running/|pvc-|pods/\w+_[\w-]+_)([0-9a-f]{8}-[0-9a-f-]{27}|[0-9a-f]{32})\b")


class Inventory:
    def __init__(self, device):
        self.device, self.daemon = device, device.daemon()
        self.held = {
            "files": device.run(f"find {DATA} /run /var/log -path '*/images/layers/*/*' -prune -o -printf '%p %s\\n'").out.splitlines(),
            "cgroups": device.cgroups(),
            "mounts": read(f"/proc/{device.init}/mountinfo").splitlines(),
            "descriptors": [read_link(path) for path in glob.glob(f"/proc/{self.daemon}/fd/*")],
            "links": device.run("ip -o link show master coracle0").out.splitlines(),
            "shims": [str(pid) for pid in device.shims()],
            "zombies": [stat for pid in device.processes() if re.search(r"\(coracle.*\) Z", stat := read(f"/proc/{pid}/stat"))],
            "lines of rules": device.run("nft list ruleset").out.splitlines()}

    def leaks(self):
        pods = items("/api/v1/pods?fieldSelector=spec.nodeName%3D" + self.device.name)
        known = {uid_on_node(pod) for pod in pods} | {name_of(each).removeprefix("pvc-") for each in items("/api/v1/persistentvolumes")}
        for what in ("files", "cgroups", "mounts", "descriptors"):
            if stray := [line for line in self.held[what] if set(UID_IN_PATH.findall(line)) - known]:
                yield f"{len(stray)} {what}: {stray[:3]}"
        running = sum(pod["status"]["phase"] == "Running" for pod in pods)
        for what, expected in {"links": running, "shims": running, "zombies": 0}.items():
            if len(self.held[what]) != expected:
                yield f"{what}: it has {len(self.held[what])} for {running} Pods"

    def record(self, phase):
        """For comparisons between the phases."""
        status = dict(re.findall(r"(\w+):\s+(\d+)", read(f"/proc/{self.daemon}/status")))
        sizes = ", ".join(f"{len(lines)} {what}" for what, lines in self.held.items())
        say(f"{phase}: {self.device.name} has {status.get('Threads')} threads, RssAnon {status.get('RssAnon')} kB, {sizes}")
        lines = [line for each in self.held.values() for line in each] + [self.device.run("ip route; ss -tanp; ps -ef").out]
        (WORK / self.device.name / f"{phase}.txt").write_text("\n".join(lines))


def check(phase):
    for device in devices:
        until(60, lambda: not list(Inventory(device).leaks()), 2)  # a node cleans up after the API object has gone
        inventory = Inventory(device)
        inventory.record(phase)
        for leak in inventory.leaks():
            violation(f"{phase}: {device.name} leaks {leak}")


def check_stop(device):
    """`coracle stop` leaves no link, rule or cgroup, and nothing that keeps the card in use."""
    stopped = device.coracle("stop")
    holders = f"find /proc/[0-9]*/cwd /proc/[0-9]*/fd -lname '{DATA}*' -printf '%p %l\\n'; grep {DATA}/ /proc/mounts; ps -e"
    left = device.run(f"ip -o link | grep -v 'lo:\\|eth0'; nft list tables; umount {DATA} 2>&1 || ({holders})").out.splitlines()
    left += [folder for folder in device.cgroups() if not folder.endswith(device.cgroup)]
    if not stopped or left:
        violation(f"{device.name} after coracle stop: {stopped}, left: {left[:20]}")
