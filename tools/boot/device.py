# SPDX-License-Identifier: GPL-2.0-or-later
"""An emulated device that runs an image of tools/boot/build.sh."""
import base64
import json
import os
import re
import shlex
import signal
import socket
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

MIB = 1 << 20
PATIENCE = 900.0  # seconds; an emulator on a busy machine is slow
KERNEL_OPTIONS = "quiet panic=5 cgroup_no_v1=all mitigations=off cryptomgr.notests nokaslr cma=0 swiotlb=noforce no_timer_check"


@dataclass(frozen=True)
class Machine:
    emulator: str
    console: str
    bus: str


MACHINES = {
    "qemu-armv7": Machine("qemu-system-arm -M virt,highmem=off -cpu cortex-a7", "ttyAMA0", "device"),
    "qemu-aarch64": Machine("qemu-system-aarch64 -M virt -cpu cortex-a53", "ttyAMA0", "device"),
    "qemu-x86_64": Machine("qemu-system-x86_64 -M pc", "ttyS0", "pci"),
}


class DeviceError(Exception):
    pass


class Device:
    accelerator = "tcg"

    def __init__(self, directory: Path) -> None:
        self.directory = directory.resolve()
        self.disk = self.directory / "disk.img"

    def require_off(self) -> None:
        if self.pid():
            raise DeviceError(f"{self.directory} is running; power it off first")

    def link_image(self, image: Path) -> None:
        self.directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        (self.directory / "image").unlink(missing_ok=True)
        (self.directory / "image").symlink_to(image.resolve())

    def machine(self) -> Machine:
        return MACHINES[(self.directory / "image/board").read_text().strip()]

    def flash(self, image: Path, size_mib: int = 1024) -> None:
        """Writes the image to a new disk. On a disk that exists it replaces the system, and keeps data and provisioning."""
        self.require_off()
        content = (image / "disk.img").read_bytes()
        self.link_image(image)
        if not self.disk.exists():
            with self.disk.open("wb") as disk:
                disk.write(content)
                disk.truncate(max(size_mib * MIB, len(content)))
            return
        provisioning = subprocess.run(["mtype", "-i", self.boot_partition(), "::coracle.yaml"], capture_output=True)
        with self.disk.open("r+b") as disk:
            table = disk.read(512)
            if any(table[start:start + 8] != content[start:start + 8] for start in (454, 470)):  # extents of partitions 1 and 2
                raise DeviceError(f"the image's partitions differ from those of {self.disk}; remove that file to start without data")
            disk.write(content[512:])
        if provisioning.returncode == 0:
            self.provision(provisioning.stdout)

    def boot_partition(self) -> str:
        table = subprocess.run(["/sbin/sfdisk", "--json", self.disk], stdout=subprocess.PIPE, check=True).stdout
        return f"{self.disk}@@{512 * json.loads(table)['partitiontable']['partitions'][0]['start']}"

    def provision(self, content: bytes, name: str = "coracle.yaml") -> None:
        self.require_off()
        subprocess.run(["mcopy", "-o", "-i", self.boot_partition(), "-", f"::{name}"], input=content, check=True)

    def boot_options(self, machine: Machine, append: str) -> list[str]:
        # QEMU acts as the boot loader, with the files of the boot partition.
        subprocess.run(["mcopy", "-n", "-i", self.boot_partition(), "::vmlinuz", "::initrd", self.directory], check=True)
        return ["-kernel", "vmlinuz", "-initrd", "initrd", "-append", f"console={machine.console} {KERNEL_OPTIONS} {append}"]

    def power_on(self, memory_mib: int = 128, clock: str = "utc", tap: str = "", port: int = 0, mac: str = "", append: str = "",
                 qemu: str = "") -> None:
        if self.pid():
            raise DeviceError(f"{self.directory} is already running")
        machine = self.machine()
        network = f"tap,ifname={tap},script=no,downscript=no" if tap else "user"
        if port and not tap:
            network += f",hostfwd=tcp:127.0.0.1:{port}-:6443"
        command = [
            *machine.emulator.split(), "-accel", self.accelerator, "-m", str(memory_mib), "-nodefaults", "-display", "none", "-daemonize",
            "-pidfile", str(self.directory / "qemu.pid"), "-rtc", f"base={clock}", *self.boot_options(machine, append),
            "-drive", "file=disk.img,if=none,id=disk,format=raw,discard=unmap", "-device", f"virtio-blk-{machine.bus},drive=disk",
            "-netdev", f"{network},id=net", "-device", f"virtio-net-{machine.bus},netdev=net,mac={mac or self.own_mac()}",
            "-chardev", "socket,id=console,path=console.sock,server=on,wait=off,logfile=console.log", "-serial", "chardev:console",
            "-chardev", "socket,id=shell,path=shell.sock,server=on,wait=off", "-device", f"virtio-serial-{machine.bus},max_ports=2",
            "-device", "virtconsole,chardev=shell", "-device", f"virtio-rng-{machine.bus}", *shlex.split(qemu)]
        started = subprocess.run(command, cwd=self.directory, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if started.returncode:
            raise DeviceError(f"QEMU did not start: {started.stderr.strip()}")

    def own_mac(self) -> str:
        file = self.directory / "mac"
        if not file.exists():
            file.write_text("52:54:00:" + os.urandom(3).hex(":"))
        return file.read_text()

    def pid(self) -> int:
        """QEMU's process ID, or 0 if the device is off."""
        file = self.directory / "qemu.pid"
        try:
            pid = int(file.read_text())
            return pid if bytes(file) in Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0") else 0
        except (OSError, ValueError):
            return 0

    def connect(self, name: str) -> socket.socket:
        if not self.pid():
            raise DeviceError(f"{self.directory} is not running")
        connection = socket.socket(socket.AF_UNIX)
        directory = os.open(self.directory, os.O_PATH)  # a socket's path is limited to 108 bytes
        try:
            connection.connect(f"/proc/self/fd/{directory}/{name}")
        finally:
            os.close(directory)
        return connection

    def exchange(self, connection: socket.socket, request: bytes, script: str, timeout: float) -> tuple[int, bytes]:
        connection.sendall(b"\n" + request + b" " + base64.b64encode(script.encode()) + b"\n")
        received, deadline = b"", time.monotonic() + timeout
        while not (reply := re.search(b"\n" + request + rb" (\d+) (\S*)\n", received)):
            connection.settimeout(max(deadline - time.monotonic(), 0.001))
            data = connection.recv(65536)
            if not data:
                raise DeviceError(f"{self.directory} went off")
            received += data
        return int(reply[1]), base64.b64decode(reply[2])

    def run(self, script: str, timeout: float = PATIENCE) -> tuple[int, bytes]:
        """Runs a shell script on the device, as soon as that has booted. Returns its status and output."""
        deadline = time.monotonic() + timeout
        ping, request = (os.urandom(4).hex().encode() for _ in range(2))
        with self.connect("shell.sock") as connection:
            while time.monotonic() < deadline:
                try:
                    self.exchange(connection, ping, "", 1)  # input is lost until the device has opened its console
                    return self.exchange(connection, request, script, deadline - time.monotonic())
                except TimeoutError:
                    continue
        raise DeviceError(f"no reply within {timeout:.0f} s; see {self.directory}/console.log")

    def check(self, script: str, timeout: float = PATIENCE) -> str:
        status, output = self.run(script, timeout)
        if status:
            raise DeviceError(f"`{script}` ended with status {status}: {output.decode(errors='replace')}")
        return output.decode()

    def wait_until_off(self) -> None:
        deadline = time.monotonic() + PATIENCE
        while self.pid():
            if time.monotonic() > deadline:
                raise DeviceError(f"{self.directory} did not power off; see its console.log")
            time.sleep(0.05)

    def power_off(self) -> None:
        if self.pid():
            self.check("(sleep 1; poweroff) > /dev/null 2>&1 &")
            self.wait_until_off()

    def cut_power(self) -> None:
        if pid := self.pid():
            os.kill(pid, signal.SIGKILL)
            self.wait_until_off()
        (self.directory / "qemu.pid").unlink(missing_ok=True)
