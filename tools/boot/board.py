#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Emulated devices that run an image of `make image` or of Buildroot. A DEVICE is a directory with its disk and QEMU's sockets."""
import argparse
import subprocess
import sys
from pathlib import Path

from device import PATIENCE, Device, DeviceError
from firmware_device import open_device


def attach_console(device: Device) -> None:
    """Connects the terminal to the serial console, line by line, until end of input."""
    with device.connect("console.sock") as connection:
        print("Press Enter for a root shell, and Ctrl-D to leave.", flush=True)
        with subprocess.Popen(["cat"], stdin=connection.fileno()) as reader:
            for line in sys.stdin.buffer:
                connection.sendall(line)
            reader.terminate()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)

    def add(name: str, description: str) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=description, description=description)
        command.add_argument("device", type=Path, metavar="DEVICE")
        return command

    flash = add("flash", "write an image to the disk; an existing disk keeps its data and its coracle.yaml")
    flash.add_argument("image", type=Path, help="a directory such as build/boot/qemu-armv7")
    flash.add_argument("--size", type=int, default=1024, metavar="MIB", help="of a new disk, if the image is smaller (1024)")
    add("provision", "copy a file to the boot partition as coracle.yaml").add_argument("file", type=Path)
    on = add("on", "power on")
    on.add_argument("--memory", type=int, default=128, metavar="MIB", help="(128)")
    on.add_argument("--clock", default="utc", metavar="TIME", help="such as 1970-01-01T00:00:10 (this machine's time)")
    on.add_argument("--tap", default="", metavar="LINK", help="attach to this tap link (QEMU's NAT)")
    on.add_argument("--port", type=int, default=0, help="with NAT: the port of 127.0.0.1 that leads to the API")
    on.add_argument("--mac", default="", help="(chosen once, at random)")
    on.add_argument("--append", default="", metavar="WORDS", help="for the kernel command line")
    on.add_argument("--qemu", default="", metavar="OPTIONS", help="more options for QEMU")
    run = add("run", "run a shell script on the device, once it has booted")
    run.add_argument("script")
    run.add_argument("--timeout", type=float, default=PATIENCE, metavar="SECONDS")
    add("boot-partition", "print the boot partition, as the option -i of mtools takes it")
    add("console", "attach to the serial console")
    add("running", "succeed if the device is on")
    add("off", "shut down, and wait for the end")
    add("cut", "cut the power")
    return parser.parse_args()


def main() -> int:
    arguments = parse_arguments()
    device = open_device(arguments.device, getattr(arguments, "image", None))
    match arguments.command:
        case "flash":
            device.flash(arguments.image, arguments.size)
        case "provision":
            device.provision(arguments.file.read_bytes())
        case "on":
            device.power_on(arguments.memory, arguments.clock, arguments.tap, arguments.port, arguments.mac, arguments.append,
                            arguments.qemu)
        case "run":
            status, output = device.run(arguments.script, arguments.timeout)
            sys.stdout.buffer.write(output)
            return status
        case "boot-partition":
            print(device.boot_partition())
        case "console":
            attach_console(device)
        case "running":
            return 0 if device.pid() else 1
        case "off":
            device.power_off()
        case "cut":
            device.cut_power()
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (DeviceError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"board: {error}")
