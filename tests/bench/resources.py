#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""resources.py NAME PID COMMAND...: runs the command, and prints its time, CPU time and peak memory as lines of the benchmarks.

Unless PID is 0, that process does the command's work. Its CPU time meanwhile is added, and the larger of the two peaks counts.
"""
import json
import os
import sys
import time
from pathlib import Path


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def peak_kib(pid: int) -> int:
    return int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0])


def main() -> None:
    name, daemon, command = sys.argv[1], int(sys.argv[2]), sys.argv[3:]
    if daemon:
        Path(f"/proc/{daemon}/clear_refs").write_text("5")
    cpu = -cpu_seconds(daemon) if daemon else 0.0
    began = time.monotonic()
    child = os.posix_spawnp(command[0], command, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, 2, 1)])
    _, status, usage = os.wait4(child, 0)
    if status != 0:
        sys.exit(f"{name}: {command[0]} has failed")
    seconds = time.monotonic() - began
    cpu += usage.ru_utime + usage.ru_stime + (cpu_seconds(daemon) if daemon else 0)
    peak = max(usage.ru_maxrss, peak_kib(daemon) if daemon else 0) / 1024
    for part, value, unit in (("time", seconds, "s"), ("cpu", cpu, "s"), ("rss", peak, "MiB")):
        print(json.dumps({"name": f"{name}.{part}", "value": round(value, 3), "unit": unit}))


main()
