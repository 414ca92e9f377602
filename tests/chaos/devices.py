# SPDX-License-Identifier: GPL-2.0-or-later
"""A device: namespaces of its own, a supervised daemon, and an ext4 card whose unsynced data a power cut drops."""
import collections
import contextlib
import fcntl
import glob
import json
import os
import re
import signal
import struct
import subprocess
import threading
import time
import uuid

import network
from system import WORK, background, must, read, replace_file, run, send_signal, until

DATA = "/var/lib/coracle"
FIFREEZE, FITHAW, EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0xC0045877, 0xC0045878, 0x8004587D, 2
devices = []


def servers():
    return [device for device in devices if device.role == "server"]


def named(name):
    return next(device for device in devices if device.name == name)


class Device:
    def __init__(self, number, role, subnet=network.LAN):
        self.number, self.role, self.subnet, self.host = number, role, subnet, number
        self.name, self.port = f"h{number}", f"p{number}"
        self.folder, self.card = WORK / self.name, WORK / "cards" / self.name
        self.cgroup = f"{os.environ['CGROUP_PARENT']}-{self.name}"
        self.busy = threading.Lock()  # held by the fault or task that has the device
        self.has_stale_range = False  # its Node was deleted, and it cannot know that yet
        self.stalls = 0  # faults after which the watchdog may end the daemon
        self.options, self.keeper, self.init = {}, None, None
        for name in ("pods", "manifests"):
            (self.folder / name).mkdir(parents=True)
        (self.folder / "clock-shift").touch()
        self.shift_clock(0)
        self.delay_syncs(0)
        self.flash()
        background(self.copy_log)

    @property
    def ip(self):
        return f"{self.subnet}.{self.host}"

    def path(self, path):
        return f"/proc/{self.init}/root{path}"

    def run(self, script, timeout=120):
        return run(["nsenter", "-t", str(self.init), "-n", "-m", "-p", "-u", "sh", "-c", script], timeout)

    # Power

    def flash(self):
        must(run(f"rm -f {self.card} && truncate -s 400M {self.card} && mkfs.ext4 -q -m 0 {self.card}"))

    def boot(self):
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        init = ["bash", "-c", "echo; while :; do sleep 999; done"]  # bash reaps orphans
        self.keeper = subprocess.Popen("unshare -n -m -p -u -f --kill-child --mount-proc".split() + init,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with self.keeper.stdout as started:
            started.readline()
        self.init = int(read(f"/proc/{self.keeper.pid}/task/{self.keeper.pid}/children"))
        must(run(f"ip link add {self.port} up master {network.BRIDGES[self.subnet]} type veth "
                 f"peer name eth0 address 02:00:00:00:00:{self.number:02x} netns {self.init}"))
        must(self.run(f"""set -e; hostname {self.name}
            for folder in /run /var/lib /var/log; do mount -t tmpfs tmpfs $folder; done
            resolv=$(readlink -m /etc/resolv.conf); case $resolv in /run/*) install -D /dev/null $resolv; esac
            mount --bind /dev/null /etc/resolv.conf; mount --bind {self.folder}/boot_id /proc/sys/kernel/random/boot_id
            mkdir {DATA}; mount -o loop {self.card} {DATA}
            ip link set lo up; ip link set eth0 up; ip addr add {self.ip}/24 dev eth0; ip route add default via {self.subnet}.254"""))

    def cut_power(self):
        run(f"ip link del {self.port}")
        for pid in self.processes():
            send_signal(pid, signal.SIGSTOP)
        self.control_card(EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH)
        os.kill(self.init, signal.SIGKILL)
        self.keeper.wait()
        assert until(120, lambda: not run(["losetup", "-j", self.card]).out, 0.2), f"the card of {self.name} stays in use"
        for folder in reversed(self.cgroups()):
            with contextlib.suppress(OSError):
                os.rmdir(folder)

    def power_on(self, **options):
        self.boot()
        self.start(**options)

    # The daemon

    def coracle(self, words, timeout=120):
        environment = (f"CORACLE_CONFIG={self.folder}/config.yaml CLOCK_SHIFT={self.folder}/clock-shift "
                       f"SYNC_DELAY={self.folder}/sync-delay SYNC_FAILS={self.folder}/sync-fails "
                       f"LD_PRELOAD={WORK.parent}/shifted_clock.so:{WORK.parent}/slow_sync.so")
        return self.run(f"{environment} {os.environ['CORACLE']} {words}", timeout)

    def start(self, **options):
        """The options stay for later starts."""
        self.options |= options
        config = {"role": self.role, "cgroup-parent": self.cgroup, "log-file": f"{self.folder}/supervisor.log",
                  "pod-manifest-path": f"{self.folder}/pods", "private-registry": f"{WORK}/registries.yaml", "shutdown-grace-period": "5s"}
        if self.role == "server":
            config |= {"api-vip": network.API_VIP, "load-balancer-pool": [f"{network.POOL[0]}-{network.POOL[-1]}"],
                       "firmware-manifests": f"{self.folder}/manifests", "backup-interval": "1m", "backup-retention": 3}
        replace_file(self.folder / "config.yaml", "".join(f"{key}: {json.dumps(each)}\n" for key, each in (config | self.options).items()))
        must(self.coracle("supervisor start"))

    def daemon(self):
        """Its process ID as the test sees it, or None."""
        inner = read(self.path("/run/coracle/coracle.pid")).strip()
        return next((pid for pid in self.processes() if f"NSpid:\t{pid}\t{inner}\n" in read(f"/proc/{pid}/status")), None)

    def copy_log(self):
        """The supervisor keeps only the end of the daemon's log. This keeps all of it."""
        path = self.folder / "supervisor.log"
        with open(self.folder / "log", "ab", 0) as whole:
            while until(float("inf"), path.exists):
                with contextlib.suppress(FileNotFoundError), open(path, "rb") as part:
                    is_current = True
                    while is_current:
                        time.sleep(1)
                        is_current = path.exists() and path.stat().st_ino == os.fstat(part.fileno()).st_ino
                        whole.write(part.read())

    # The card and the clock

    def control_card(self, request, value=0):
        folder = os.open(self.path(DATA), os.O_RDONLY)
        try:
            fcntl.ioctl(folder, request, struct.pack("I", value))
        finally:
            os.close(folder)

    def freeze(self):
        self.control_card(FIFREEZE)

    def thaw(self):
        with contextlib.suppress(OSError):  # it is not frozen
            self.control_card(FITHAW)

    def delay_syncs(self, milliseconds):
        replace_file(self.folder / "sync-delay", str(milliseconds))

    def shift_clock(self, seconds):
        with open(self.folder / "clock-shift", "r+") as mapped:
            mapped.write(f"{seconds:<12}")

    # What runs on it

    def processes(self):
        found, due = [], [self.init]
        while due:
            children = [int(pid) for file in glob.glob(f"/proc/{due.pop()}/task/*/children") for pid in read(file).split()]
            found += children
            due += children
        return found

    def shims(self):
        return [pid for pid in self.processes() if re.search(r"\(coracle-shim\) [^Z]", read(f"/proc/{pid}/stat"))]

    def containers(self):
        """{Pod UID: {cgroup of a container: its processes}}"""
        found, shims = collections.defaultdict(dict), self.shims()
        for pid in self.processes():
            place = re.search(r"^\d+:(?:memory)?:.*pod([0-9a-f-]{32,36})/?(.*)", read(f"/proc/{pid}/cgroup"), re.M)
            if place and pid not in shims:
                found[place[1]].setdefault(place[2], []).append(pid)
        return found

    def cgroups(self):
        """Parents come first."""
        roots = glob.glob(f"/sys/fs/cgroup/{self.cgroup}") + glob.glob(f"/sys/fs/cgroup/*/{self.cgroup}")
        return [folder for root in roots for folder, _, _ in os.walk(root)]
