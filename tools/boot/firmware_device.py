# SPDX-License-Identifier: GPL-2.0-or-later
"""An emulated device that runs an unchanged image of a build system such as Buildroot. It is reached over SSH, with a key that is put
on its boot partition, at the IP address in the file DEVICE/address."""
import os
import subprocess
import tempfile
import time
from pathlib import Path

from device import MACHINES, MIB, PATIENCE, Device, DeviceError, Machine

BOARDS_BY_KERNEL = {"Image": "qemu-aarch64", "zImage": "qemu-armv7", "bzImage": "qemu-x86_64"}
SSH_OPTIONS = ["BatchMode=yes", "IdentitiesOnly=yes", "IdentityAgent=none", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null",
               "LogLevel=ERROR", "KexAlgorithms=curve25519-sha256", "ServerAliveInterval=5", "ServerAliveCountMax=60"]
STARTED = b"the script has started"


def find_kernel(image: Path) -> str:
    for name in BOARDS_BY_KERNEL:
        if (image / name).exists():
            return name
    raise DeviceError(f"{image} has none of the kernels {', '.join(BOARDS_BY_KERNEL)}")


class FirmwareDevice(Device):
    # QEMU 7.2 translates a library again for each process, and takes quadratic time to discard those copies when the guest reuses
    # the page. With the default cache of 1 GiB, that stalls the guest until its watchdog expires.
    accelerator = "tcg,tb-size=64"

    def flash(self, image: Path, size_mib: int = 1024) -> None:
        self.require_off()
        find_kernel(image)
        if self.disk.exists():
            raise DeviceError(f"this image would erase the data of {self.disk}; remove that file first")
        self.link_image(image)
        subprocess.run(["cp", "--sparse=always", "--no-preserve=mode", image / "disk.img", self.disk], check=True)
        os.truncate(self.disk, max(size_mib * MIB, self.disk.stat().st_size))
        if not (self.directory / "key").exists():
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.directory / "key"], check=True)
        self.provision((self.directory / "key.pub").read_bytes(), "authorized_keys")

    def machine(self) -> Machine:
        return MACHINES[BOARDS_BY_KERNEL[find_kernel(self.directory / "image")]]

    def boot_options(self, machine: Machine, append: str) -> list[str]:
        image, watchdog = self.directory / "image", ["-device", "i6300esb"]
        if append:
            raise DeviceError("this image has a boot loader, which sets the kernel command line")
        return [*watchdog, "-bios", "image/u-boot.bin"] if (image / "boot.scr").exists() else watchdog

    def ssh(self, script: str, deadline: float) -> tuple[int, bytes]:
        address = (self.directory / "address").read_text().strip()
        command = ["ssh", "-F", "none", "-i", "key", *(f"-o{option}" for option in SSH_OPTIONS), f"root@{address}", script]
        pid = self.pid()
        with tempfile.TemporaryFile() as output:
            with subprocess.Popen(command, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as client:
                while client.poll() is None and pid and self.pid() == pid and time.monotonic() < deadline:
                    time.sleep(0.05)
                client.kill()  # a device without power closes no connection
            output.seek(0)
            return client.returncode, output.read()

    def run(self, script: str, timeout: float = PATIENCE) -> tuple[int, bytes]:
        deadline, output = time.monotonic() + timeout, b""
        while time.monotonic() < deadline:
            if not self.pid():
                raise DeviceError(f"{self.directory} is not running")
            status, output = self.ssh(f"exec 2>&1; echo {STARTED.decode()}\n{script}", deadline)
            if STARTED in output and status >= 0:
                return status, output.partition(STARTED + b"\n")[2]
            time.sleep(0.5)
        raise DeviceError(f"no reply within {timeout:.0f} s; see {self.directory}/console.log. {output.decode(errors='replace')}")


def open_device(directory: Path, new_image: Path | None = None) -> Device:
    """The images of tools/boot/build.sh name their board in a file."""
    return Device(directory) if ((new_image or directory / "image") / "board").exists() else FirmwareDevice(directory)
